//! Vector fields of known smoothness on the unit cube.

use std::f64::consts::{PI, TAU};

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{standard_normal, unit};
use libm::{cos, exp2, pow, sin, sincos};
use rand::Rng;

use crate::fast::cosine::cos_in_place;
use crate::problems::points::Points;

/// The number of terms in a Weierstrass sum.
const TERMS: usize = 24;
/// The order η from which a field consists of cosines, which are infinitely smooth.
const SMOOTH_ORDER: f64 = 4.0;
/// The standard deviation of those cosines' frequencies.
const FREQUENCY_DEVIATION: f64 = 3.0;

/// A field W: [0, 1]ᵈ → ℝᵀ. The formulas describe one component.
#[derive(Clone, Debug, PartialEq)]
pub enum Field {
    /// cos(⟨w, x⟩ + b), which is infinitely smooth. Holds T rows of frequencies w and T phases b.
    /// Coordinates of x beyond the length of w are ignored.
    Cosines(Vec<f64>, Vec<f64>),
    /// d^(−½) Σ_{k ≤ d} Σ_{j < 24} 2^(−jη) cos(2ʲπx_k + φ_kj), whose Hölder order is exactly η.
    Weierstrass {
        /// The number of components T.
        components: usize,
        /// The coefficients of cos 2ʲπx_k, by axis, term and component.
        cosines: Vec<f64>,
        /// The coefficients of −sin 2ʲπx_k, in the same order.
        sines: Vec<f64>,
    },
}

impl Field {
    /// Draws a field of order η with random phases; for η ≥ 4, cosines with w ~ N(0, 9I). A field
    /// with fewer components is a prefix of one with more.
    pub fn draw(rng: &mut impl Rng, order: f64, components: usize, dimension: usize) -> Self {
        if order >= SMOOTH_ORDER {
            return Self::cosines(rng, components, dimension);
        }
        let phases = (0..components * dimension * TERMS).map(|_| TAU * unit(rng));
        Self::weierstrass(order, dimension, &phases.collect::<Vec<f64>>())
    }

    /// Draws cosines with w ~ N(0, 9I) and uniform b.
    pub fn cosines(rng: &mut impl Rng, components: usize, dimension: usize) -> Self {
        let mut frequencies = Vec::new();
        let mut phases = Vec::new();
        for _ in 0..components {
            frequencies.extend((0..dimension).map(|_| FREQUENCY_DEVIATION * standard_normal(rng)));
            phases.push(TAU * unit(rng));
        }
        Self::Cosines(frequencies, phases)
    }

    /// Creates a Weierstrass sum from phases φ ordered by component, axis and term.
    pub fn weierstrass(order: f64, dimension: usize, phases: &[f64]) -> Self {
        let rows = dimension * TERMS;
        let components = phases.len() / rows;

        let mut cosines = Vec::with_capacity(phases.len());
        let mut sines = Vec::with_capacity(phases.len());
        for row in 0..rows {
            let j = (row % TERMS) as f64;
            let amplitude = exp2(-j * order) / (dimension as f64).sqrt();
            for component in 0..components {
                let phase = phases[component * rows + row];
                cosines.push(amplitude * cos(phase));
                sines.push(amplitude * sin(phase));
            }
        }
        Self::Weierstrass {
            components,
            cosines,
            sines,
        }
    }

    /// Returns the number of components T.
    pub const fn components(&self) -> usize {
        match self {
            Self::Cosines(_, phases) => phases.len(),
            Self::Weierstrass { components, .. } => *components,
        }
    }

    /// Writes W(x) to `out`.
    pub fn evaluate(&self, x: &[f64], out: &mut [f64]) {
        match self {
            Self::Cosines(frequencies, phases) => {
                write_angles(x, frequencies, phases, out);
                for out in out.iter_mut().take(phases.len()) {
                    *out = cos(*out);
                }
            }
            Self::Weierstrass { cosines, sines, .. } => vectorised_call(
                #[inline(always)]
                || add_waves(x, cosines, sines, out),
            ),
        }
    }

    /// Returns W(x_i) for each point, in rows of `width` values.
    pub(crate) fn table(&self, points: &Points, width: usize) -> Vec<f64> {
        match self {
            Self::Cosines(frequencies, phases) if phases.len() == width => {
                cosine_table(points, frequencies, phases)
            }
            _ => {
                let mut table = vec![0.0; points.count() * width];
                let rows = points.iter().zip(table.chunks_exact_mut(width));
                rows.for_each(|(x, row)| self.evaluate(x, row));
                table
            }
        }
    }

    /// Returns Σ_i w_i W(x_i).
    pub fn sum(&self, points: &Points, weights: &[f64]) -> Vec<f64> {
        let mut sum = vec![0.0; self.components()];
        let mut term = sum.clone();
        for (x, weight) in points.iter().zip(weights) {
            self.evaluate(x, &mut term);
            for (sum, term) in sum.iter_mut().zip(&term) {
                *sum += weight * term;
            }
        }
        sum
    }
}

/// Returns cos(⟨w, x⟩ + b) for each point and component. Consecutive points share one evaluation if
/// they differ only in coordinates that the field ignores.
fn cosine_table(points: &Points, frequencies: &[f64], phases: &[f64]) -> Vec<f64> {
    let width = phases.len();
    let inputs = frequencies.len() / width;
    let is_new =
        |index: usize| index == 0 || differ(points.get(index - 1), points.get(index), inputs);

    let mut table = vec![0.0; points.count() * width];
    let mut distinct = 0;
    for index in (0..points.count()).filter(|index| is_new(*index)) {
        let row = &mut table[distinct * width..][..width];
        write_angles(points.get(index), frequencies, phases, row);
        distinct += 1;
    }
    cos_in_place(&mut table[..distinct * width]);

    // Spread the distinct rows from the back, until the remaining ones are in place.
    let mut index = points.count();
    while index > distinct {
        index -= 1;
        table.copy_within((distinct - 1) * width..distinct * width, index * width);
        distinct -= usize::from(is_new(index));
    }
    table
}

/// Returns whether two points differ in any of their first `count` coordinates.
fn differ(x: &[f64], y: &[f64], count: usize) -> bool {
    x.iter()
        .zip(y)
        .take(count)
        .any(|(x, y)| x.to_bits() != y.to_bits())
}

/// Writes the angle ⟨w, x⟩ + b of each component to `out`.
#[inline(always)]
fn write_angles(x: &[f64], frequencies: &[f64], phases: &[f64], out: &mut [f64]) {
    let dimension = frequencies.len() / phases.len();
    let rows = frequencies.chunks_exact(dimension);
    for (out, (row, phase)) in out.iter_mut().zip(rows.zip(phases)) {
        *out = row.iter().zip(x).fold(*phase, |sum, (w, x)| sum + w * x);
    }
}

/// Evaluates a Weierstrass sum by angle doubling. The angle's error doubles too, from 1e-16 to
/// 1e-9, but the last term has the coefficient 2^(−23η).
#[inline(always)]
fn add_waves(x: &[f64], cosines: &[f64], sines: &[f64], out: &mut [f64]) {
    out.fill(0.0);
    let width = out.len();
    let mut rows = cosines.chunks_exact(width).zip(sines.chunks_exact(width));
    for x in x {
        let (mut sine, mut cosine) = sincos(PI * x);
        for (cosines, sines) in rows.by_ref().take(TERMS) {
            for (out, (c, s)) in out.iter_mut().zip(cosines.iter().zip(sines)) {
                *out += cosine * c - sine * s;
            }
            (sine, cosine) = (2.0 * sine * cosine, cosine * cosine - sine * sine);
        }
    }
}

/// Returns the Hölder constant L₂ of a Weierstrass sum of order η, in the class of degree l = ⌈η⌉ −
/// 1.
pub fn hoelder_constant(order: f64, degree: usize) -> f64 {
    let rest = order - degree as f64;
    let sums = 1.0 / (1.0 - exp2(rest - 1.0)) + 1.0 / (1.0 - exp2(-rest));
    pow(PI, order) * exp2(1.0 - rest) * sums
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn a_table_with_repeated_inputs_has_the_bits_of_single_evaluations() {
        let firsts = [0.1, 0.2, 0.2, 0.2, 0.5, 0.2, 0.7, 0.7];
        let coordinates = (0..)
            .zip(firsts)
            .flat_map(|(i, x)| [x, f64::from(i / 2) / 8.0]);
        let points = Points::new(2, coordinates.collect()).expect("points");
        for inputs in [1, 2] {
            let field = Field::cosines(&mut ChaCha8Rng::seed_from_u64(1), 3, inputs);
            for (x, row) in points
                .iter()
                .zip(field.table(&points, 3).as_chunks::<3>().0)
            {
                let mut expected = [0.0; 3];
                field.evaluate(x, &mut expected);
                assert_eq!(row.map(f64::to_bits), expected.map(f64::to_bits));
            }
        }
    }
}
