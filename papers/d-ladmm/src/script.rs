//! The initialisation and training of the authors' script, `main_lena.py`.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;
use kit_optimisers::{Adam, Betas};
use libm::{exp, log1p};

use crate::layer::{Layer, Problem, State, size};
use crate::training::{Gradients, Loss};

/// The number of problems per training step.
pub(crate) const BATCH: usize = 20;

/// The regularisation weight α.
pub(crate) const WEIGHT: f64 = 0.45;
const STEP_SIZE: f64 = 2e-4;

/// The number of steps in an epoch. The script creates a new optimiser for each.
const EPOCH: usize = 500;

/// Returns the initial layer: W = Aᵀ, unit penalties, and the thresholds that are never trained.
pub(crate) fn start<T: Real>(problem: &Problem<T>) -> Layer<T> {
    Layer {
        matrix: problem.matrix.clone(),
        theta1: vec![T::from_f64(0.025); problem.columns],
        theta2: vec![T::from_f64(0.06); problem.rows],
        b1: vec![T::ONE; problem.rows],
        b2: vec![T::ONE; problem.rows],
    }
}

/// Returns the loss that the script prints for a layer's state: the duality gap, with each term averaged over its
/// entries.
pub(crate) fn loss<T: Real>(problem: &Problem<T>, x: &[T], state: &State<T>) -> f64 {
    let (m, d) = (problem.rows, problem.columns);
    let weight = problem.weight.to_f64();
    let mut products = vec![T::ZERO; state.z.len()];
    add_product(
        View::rows(&state.l, m),
        &problem.matrix,
        m,
        d,
        &mut products,
    );

    let dual: f64 = state.l.iter().zip(x).map(|(l, x)| (*l * *x).to_f64()).sum();
    let of_columns = weight * size(&state.z) + barrier(&products, weight);
    let of_rows = size(&state.e) + barrier(&state.l, 1.0) + dual;
    of_columns / products.len() as f64 + of_rows / x.len() as f64
}

/// Returns a smooth penalty on the entries whose magnitude exceeds `limit`.
fn barrier<T: Real>(values: &[T], limit: f64) -> f64 {
    let softplus = |y: f64| y.max(0.0) + log1p(exp(-y.abs()));
    values
        .iter()
        .map(|y| y.to_f64())
        .map(|y| softplus(y - limit) + softplus(-y - limit))
        .sum()
}

/// Trains the matrices and penalties of `depth` layers with Adam, on the duality gap with each term
/// averaged over its entries.
pub(crate) fn train<T: Real>(
    problem: &Problem<T>,
    start: &Layer<T>,
    depth: usize,
    batches: impl Iterator<Item = Vec<T>>,
) -> Vec<Layer<T>> {
    let (m, d) = (problem.rows, problem.columns);
    // `Gradients` sums over the m rows where the script averages, so Adam's ε grows likewise.
    let epsilon = 1e-8 * m as f64;
    let fresh_adam = Adam::new(depth * m * (d + 2), STEP_SIZE, Betas::DEFAULT, epsilon);

    let mut layers = vec![start.clone(); depth];
    let mut adam = fresh_adam.clone();
    let mut gradients = None;
    for (step, x) in (1..).zip(batches) {
        let gradients = gradients.get_or_insert_with(|| Gradients::new(problem, &layers, &x));
        gradients.column_weight = T::from_f64(m as f64 / d as f64);
        gradients.find(problem, &x, &layers, Loss::Released);

        adam.begin();
        let mut offset = 0;
        for (layer, gradient) in layers.iter_mut().zip(&gradients.layers) {
            for (parameters, gradient) in [
                (&mut layer.matrix, &gradient.matrix),
                (&mut layer.b1, &gradient.b1),
                (&mut layer.b2, &gradient.b2),
            ] {
                vectorised_call(
                    #[inline(always)]
                    || adam.update(offset, parameters, gradient),
                );
                offset += parameters.len();
            }
        }

        if step % EPOCH == 0 {
            adam.clone_from(&fresh_adam);
        }
    }
    layers
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::{WEIGHT, loss, start, train};
    use crate::layer::{Problem, states};

    /// The values are from the network and loss of `zzs1994/D-LADMM` at 4e83a63, with `PyTorch` 2.13 in double
    /// precision, Z₀ = 0 and W = Aᵀ. With batches of one problem, its penalties have the same shape as ours.
    #[test]
    fn training_into_a_second_epoch_matches_the_authors_code() {
        let entry = |index: usize| (index * index % 1009) as f64 / 1009.0;
        let atoms: Vec<f64> = (0..28)
            .map(|index| 0.4 * (entry(index + 50) - 0.5))
            .collect();
        let problem = Problem::<f64>::new(4, &atoms, WEIGHT);
        let x = |step: usize| {
            (0..4)
                .map(|i| entry(100 + 4 * step + i))
                .collect::<Vec<_>>()
        };
        let layers = train(&problem, &start(&problem), 3, (0..600).map(x));
        let [first, second, third] = [0, 1, 2].map(|k| &layers[k]);
        let ours = [
            first.matrix[0],
            second.matrix[1],
            first.b1[0],
            third.b1[1],
            second.b2[2],
        ];
        near(
            &ours,
            &[
                -0.043_307_471_411,
                0.139_205_778_089,
                0.938_366_458_306,
                1.087_805_215_587,
                0.891_584_070_562,
            ],
            1e-9,
        );
        let last = &states(&problem, &x(600), &layers)[3];
        near(&[loss(&problem, &x(600), last)], &[1.787_499_612_525], 1e-9);
    }
}
