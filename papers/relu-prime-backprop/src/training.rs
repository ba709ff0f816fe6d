//! The effect of ReLU′(0) on training: twin runs that differ only in it.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::random::uniform_below;
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_optimisers::descend;
use kit_training::{Batch, Batches, Examples};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Bits, Double, FewBits};
use crate::draws::Draw as WeightDistribution;
use crate::network::{AtZero, BATCH, HIDDEN, Model, Rule, task};
use crate::programs::{Dual, relu2, relu3};

/// The step size of SGD.
pub(crate) const STEP_SIZE: f64 = 0.1;

/// The activation of the second twin. The first uses relu with s = 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum SecondTwin {
    /// relu with s = 1.
    Slope,
    /// relu2 or relu3 with s = 0, chosen by a fair coin for each unit.
    Program,
}

impl SecondTwin {
    fn at_zero<T: Real>(self, rng: &mut ChaCha8Rng) -> AtZero<T> {
        let mut at_zero = AtZero::all(Rule::Chain, 1.0);
        if self == Self::Program {
            let zero = Dual::variable(0.0);
            let programs = [relu2(zero, 0.0).derivative, relu3(zero, 0.0).derivative];
            for slope in at_zero.slopes.as_flattened_mut() {
                *slope = T::from_f64(programs[uniform_below(rng, 2) as usize]);
            }
        }
        at_zero
    }
}

/// Tests whether two runs that differ only in ReLU′(0) stay bit-identical (E4).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Twins {
    other: SecondTwin,
    /// The precision of the forward pass.
    bits: Bits,
    draw: WeightDistribution,
    /// The number of pairs, each with fresh images, initialisation and batches.
    pairs: BoundedInt<1, 1000>,
    examples: BoundedInt<1, 1_000_000>,
    most_steps: BoundedInt<0, 10_000_000>,
}

impl Twins {
    /// Runs both twins from the same start on the same batches, until their parameters first
    /// differ.
    ///
    /// Returns the number of steps, ‖θ − θ′‖, the number of zeros in the last forward pass, and the
    /// first twin's training accuracy.
    fn run_pair<A: Arithmetic>(
        &self,
        arithmetic: A,
        cell: &CellContext<'_>,
        pair: u64,
    ) -> Result<[f64; 4], CellError> {
        let name = format!("pair={pair}");
        let pixels = self.draw.pixels();
        let examples = task(
            self.examples.size(),
            pixels,
            &mut cell.substream("data", &name)?,
        );
        // `kept_all` rounds to the simulated precision.
        let inputs = arithmetic.kept_all(&examples.inputs);
        let examples = Examples {
            width: examples.width,
            inputs: &inputs,
            targets: Targets::Classes(&examples.classes),
        };

        let mut start = cell.substream("start", &name)?;
        let batch_norm = false;
        let mut model = Model::new(arithmetic, examples.width, batch_norm);
        let parameters = self.draw.parameters(&model.shape, &mut start);
        let parameters: Vec<_> = parameters.into_iter().map(A::Number::from_f64).collect();
        let plain = AtZero::all(Rule::Chain, 0.0);
        let rules = [plain, self.other.at_zero(&mut start)];
        let mut twins = [parameters.clone(), parameters];

        let mut rng = cell.substream("batches", &name)?;
        let mut batches = Batches::with_replacement(examples.rows(), BATCH);
        let mut batch = Batch::default();
        let step_size = A::Number::from_f64(STEP_SIZE);

        let mut steps = 0;
        let mut zeros = 0;
        let mut are_same = true;
        while steps < self.most_steps.get() && are_same {
            cell.check_stop()?;
            batch.gather(examples, batches.draw(&mut rng));
            let batch = batch.examples();

            // While the twins are identical, they share one forward pass.
            model.forward(&twins[0], batch.inputs);
            steps += 1;
            zeros = model.zeros();

            for (twin, at_zero) in twins.iter_mut().zip(&rules) {
                descend(step_size, twin, model.backward(batch.targets, at_zero));
            }
            are_same = have_same_bits(&twins[0], &twins[1]);
        }

        let differences: Vec<f64> = twins[0]
            .iter()
            .zip(&twins[1])
            .map(|(a, b)| a.to_f64() - b.to_f64())
            .collect();
        let distance = norm(&differences);
        let accuracy = model.accuracy(&twins[0], examples);
        Ok([steps as f64, distance, zeros as f64, accuracy])
    }
}

fn have_same_bits<T: Real>(one: &[T], other: &[T]) -> bool {
    one.iter()
        .zip(other)
        .all(|(a, b)| a.to_f64().to_bits() == b.to_f64().to_bits())
}

impl Experiment for Twins {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let scale = 1.0 / self.pairs.get() as f64;
        let mut means = [0.0; 4];
        for pair in 0..self.pairs.get() {
            let results = match self.bits {
                Bits::DOUBLE => self.run_pair(Double, cell, pair),
                Bits(..=11) => self.run_pair(FewBits::<f32>::new(self.bits), cell, pair),
                Bits(_) => self.run_pair(FewBits::<f64>::new(self.bits), cell, pair),
            };
            axpy(scale, &results?, &mut means);
        }

        let [steps, distance, zeros, accuracy] = means;
        cell.scalars(&[
            ("distance", distance),
            ("accuracy", accuracy),
            // log₂ of the number of pre-activations computed until the twins differ.
            ("doublings", libm::log2(steps * (2 * HIDDEN * BATCH) as f64)),
            ("zeros", zeros),
        ])?;
        Ok(Outcome::Done)
    }
}
