//! Dictionary learning: minimises ½‖X − YD‖² + μ‖Y‖₁ over the codes Y and the atoms D of unit norm.
//!
//! Patches, codes and atoms are rows.

use harness_numerics::kernels::{axpy, widest_call};
use harness_numerics::products::{View, add_product};
use kit_tables::unit_rows;

use crate::layer::{soft_threshold, transpose};

/// The weight μ, for pixels between 0 and 1.
const WEIGHT: f64 = 0.05;

/// The number of coordinate steps on each patch's code in a round.
const CODING_STEPS: usize = 32;

/// Returns `count` atoms of `area` pixels. They start as the first patches, and each round improves
/// first the codes and then the atoms.
pub fn learn(patches: &[f64], area: usize, count: usize, rounds: usize) -> Vec<f64> {
    let mut atoms = patches[..count * area].to_vec();
    unit_rows(&mut atoms, area);
    let mut codes = vec![0.0; patches.len() / area * count];
    let mut residuals = patches.to_vec();

    for _ in 0..rounds {
        improve_codes(&atoms, area, &mut codes, &mut residuals);
        improve_atoms(&mut atoms, area, &codes, &mut residuals);
    }
    atoms
}

/// Takes greedy coordinate steps on each code.
fn improve_codes(atoms: &[f64], area: usize, codes: &mut [f64], residuals: &mut [f64]) {
    let count = atoms.len() / area;
    let mut transposed = atoms.to_vec();
    transpose(atoms, area, &mut transposed);
    let correlate = |rows: &[f64]| {
        let mut products = vec![0.0; rows.len() / area * count];
        add_product(
            View::rows(rows, area),
            &transposed,
            area,
            count,
            &mut products,
        );
        products
    };
    let (gram, mut correlations) = (correlate(atoms), correlate(residuals));

    let rows = codes
        .chunks_exact_mut(count)
        .zip(correlations.chunks_exact_mut(count));
    for ((code, correlations), residual) in rows.zip(residuals.chunks_exact_mut(area)) {
        for _ in 0..CODING_STEPS {
            let (best, change) = largest_step(code, correlations);
            code[best] += change;
            axpy(-change, &gram[best * count..][..count], correlations);
            axpy(-change, &atoms[best * area..][..area], residual);
        }
    }
}

/// Returns the first coordinate whose exact minimisation changes the code most, and that change.
fn largest_step(code: &[f64], correlations: &[f64]) -> (usize, f64) {
    let change = |(y, correlation): (&f64, &f64)| soft_threshold(y + correlation, WEIGHT) - y;
    // The bits of non-negative numbers have their order, and an integer maximum is vectorised.
    let sizes = || {
        code.iter()
            .zip(correlations)
            .map(|pair| change(pair).abs().to_bits())
    };
    let largest = widest_call(
        #[inline(always)]
        || sizes().fold(0, u64::max),
    );
    let best = sizes().position(|size| size == largest).unwrap_or(0);
    (best, change((&code[best], &correlations[best])))
}

/// Replaces each atom in turn by the best unit vector for the patches that use it.
fn improve_atoms(atoms: &mut [f64], area: usize, codes: &[f64], residuals: &mut [f64]) {
    let count = atoms.len() / area;
    for (j, atom) in atoms.chunks_exact_mut(area).enumerate() {
        let column = codes[j..].iter().step_by(count);
        let rows = column.zip(residuals.chunks_exact_mut(area));
        let mut users: Vec<_> = rows.filter(|(y, _)| y.abs() > 0.0).collect();
        if users.is_empty() {
            continue;
        }

        let mut best = vec![0.0; area];
        for (y, residual) in &mut users {
            axpy(**y, atom, residual);
            axpy(**y, residual, &mut best);
        }
        unit_rows(&mut best, area);
        atom.copy_from_slice(&best);
        for (y, residual) in users {
            axpy(-y, atom, residual);
        }
    }
}
