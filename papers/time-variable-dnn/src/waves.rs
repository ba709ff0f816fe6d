//! Maxwell's equations in one dimension. Plane waves hit six layers of a lossy dielectric at normal
//! incidence, and the task is to recover the layers' permittivities from the reflections.

use harness_numerics::random::{standard_normal, uniform};
use libm::{cos, exp, sin};
use rand::Rng;

/// The number of layers in a stack.
pub const LAYERS: usize = 6;
/// The number of frequencies, which are 1, 2, ….
pub const FREQUENCIES: usize = 8;

const THICKNESS: f64 = 0.25;
/// The loss tangent: the imaginary part of a layer's permittivity divided by its real part.
const LOSS_TANGENT: f64 = 0.6;
const PERMITTIVITY_RANGE: [f64; 2] = [1.5, 6.0];
/// The standard deviation of the noise on each measured real number.
const NOISE: f64 = 0.003;

/// Real and imaginary parts.
type Complex = [f64; 2];

fn product([a, b]: Complex, [c, d]: Complex) -> Complex {
    [a * c - b * d, a * d + b * c]
}

fn quotient(a: Complex, [c, d]: Complex) -> Complex {
    product(a, [c, -d]).map(|part| part / (c * c + d * d))
}

/// Returns the reflection coefficient at the interface between media with the given refractive
/// indices.
fn interface([a, b]: Complex, [c, d]: Complex) -> Complex {
    quotient([a - c, b - d], [a + c, b + d])
}

/// Returns the reflection coefficient at each frequency, for layers listed from front to back.
/// There is air in front, and a medium of refractive index √2 behind.
pub fn reflections(permittivities: &[f64; LAYERS]) -> [Complex; FREQUENCIES] {
    // √(1 + i · loss tangent).
    let size = (1.0 + LOSS_TANGENT * LOSS_TANGENT).sqrt();
    let root = [0.5 * (size + 1.0), 0.5 * (size - 1.0)].map(f64::sqrt);
    let mut indices = [[1.0, 0.0]; LAYERS + 2];
    for (index, permittivity) in indices[1..].iter_mut().zip(permittivities) {
        *index = root.map(|part| permittivity.sqrt() * part);
    }
    indices[LAYERS + 1] = [std::f64::consts::SQRT_2, 0.0];

    // The round-trip factor of each layer at frequency 1. Higher frequencies use its powers.
    let round_trips = indices.map(|[a, b]| {
        let angle = 2.0 * THICKNESS * a;
        let decay = exp(-2.0 * THICKNESS * b);
        [decay * cos(angle), decay * sin(angle)]
    });

    // Recurse from the back layer, with the independent frequencies in the inner loop.
    let mut reflections = [interface(indices[LAYERS], indices[LAYERS + 1]); FREQUENCIES];
    for layer in (1..=LAYERS).rev() {
        let outer = interface(indices[layer - 1], indices[layer]);
        let mut power = round_trips[layer];
        for reflection in &mut reflections {
            let inner = product(*reflection, power);
            let [re, im] = product(outer, inner);
            *reflection = quotient([outer[0] + inner[0], outer[1] + inner[1]], [1.0 + re, im]);
            power = product(power, round_trips[layer]);
        }
    }
    reflections
}

/// Draws random stacks. Returns their noisy reflections and their standardised permittivities, both
/// row-major.
pub fn draw(count: usize, rng: &mut impl Rng) -> [Vec<f64>; 2] {
    let [low, high] = PERMITTIVITY_RANGE;
    let deviation = (high - low) / 12.0_f64.sqrt();

    let mut inputs = Vec::new();
    let mut targets = Vec::new();
    for _ in 0..count {
        let stack = [(); LAYERS].map(|()| uniform(rng, low, high));
        let exact = reflections(&stack).into_iter().flatten();
        inputs.extend(exact.map(|part| part + NOISE * standard_normal(rng)));
        targets.extend(stack.map(|permittivity| (permittivity - 0.5 * (low + high)) / deviation));
    }
    [inputs, targets]
}
