//! Maxwell's equations in one dimension: plane waves meet six layers of a lossy dielectric at a right angle.
//! From what they reflect, the layers' permittivities are to be found.

use harness_numerics::random::{standard_normal, uniform};
use libm::{cos, exp, sin};
use rand::Rng;

/// Layers of a stack.
pub const LAYERS: usize = 6;
/// Frequencies of the waves: 1, 2, ….
pub const FREQUENCIES: usize = 8;

const THICKNESS: f64 = 0.25;
/// Imaginary part of a layer's permittivity over its real part.
const LOSS: f64 = 0.6;
const RANGE: [f64; 2] = [1.5, 6.0];
/// Deviation of the noise on each real number that is measured.
const NOISE: f64 = 0.003;

/// Real and imaginary part.
type Complex = [f64; 2];

fn product([a, b]: Complex, [c, d]: Complex) -> Complex {
    [a * c - b * d, a * d + b * c]
}

fn quotient(a: Complex, [c, d]: Complex) -> Complex {
    product(a, [c, -d]).map(|part| part / (c * c + d * d))
}

/// What is reflected at the border of two media of these refractive indices.
fn border([a, b]: Complex, [c, d]: Complex) -> Complex {
    quotient([a - c, b - d], [a + c, b + d])
}

/// The reflection at each frequency, of layers from front to back. There is air in front of them, and a
/// medium of refractive index √2 behind.
pub fn reflections(permittivities: &[f64; LAYERS]) -> [Complex; FREQUENCIES] {
    // √(1 + i LOSS).
    let size = (1.0 + LOSS * LOSS).sqrt();
    let root = [0.5 * (size + 1.0), 0.5 * (size - 1.0)].map(f64::sqrt);
    let mut indices = [[1.0, 0.0]; LAYERS + 2];
    for (index, permittivity) in indices[1..].iter_mut().zip(permittivities) {
        *index = root.map(|part| permittivity.sqrt() * part);
    }
    indices[LAYERS + 1] = [std::f64::consts::SQRT_2, 0.0];
    // There and back through a layer at frequency 1; higher ones are powers of it.
    let passages = indices.map(|[a, b]| {
        let (angle, decay) = (2.0 * THICKNESS * a, exp(-2.0 * THICKNESS * b));
        [decay * cos(angle), decay * sin(angle)]
    });
    // Layer by layer from the back: the frequencies do not wait for each other.
    let mut reflections = [border(indices[LAYERS], indices[LAYERS + 1]); FREQUENCIES];
    for layer in (1..=LAYERS).rev() {
        let outer = border(indices[layer - 1], indices[layer]);
        let mut power = passages[layer];
        for reflection in &mut reflections {
            let inner = product(*reflection, power);
            let [re, im] = product(outer, inner);
            *reflection = quotient([outer[0] + inner[0], outer[1] + inner[1]], [1.0 + re, im]);
            power = product(power, passages[layer]);
        }
    }
    reflections
}

/// Noisy reflections of random stacks, and their permittivities with mean 0 and deviation 1; row by row.
pub fn draw(count: usize, rng: &mut impl Rng) -> [Vec<f64>; 2] {
    let [low, high] = RANGE;
    let deviation = (high - low) / 12.0_f64.sqrt();
    let mut rows = [Vec::new(), Vec::new()];
    for _ in 0..count {
        let stack = [(); LAYERS].map(|()| uniform(rng, low, high));
        let exact = reflections(&stack).into_iter().flatten();
        rows[0].extend(exact.map(|part| part + NOISE * standard_normal(rng)));
        rows[1].extend(stack.map(|permittivity| (permittivity - 0.5 * (low + high)) / deviation));
    }
    rows
}
