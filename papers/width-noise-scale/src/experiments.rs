//! The experiment: networks of one width, trained at learning rates spaced by factors of 2.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::shuffle;
use libm::ldexp;
use serde::Deserialize;

use crate::network::{Network, Parameterisation};
use crate::sweep::{best_setting, train};
use crate::tasks::{Examples, Task, place_of_largest as argmax};

/// The number of hidden units.
type Width = BoundedInt<1, 100_000>;

/// A set-up that runs the learning-rate sweep. Controls that only evaluate it differently share it.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct LearningRateSweep {
    task: Task,
    /// The input dimension.
    inputs: BoundedInt<2, 1000>,
    /// The number of training examples.
    examples: BoundedInt<1, 100_000>,
    tests: BoundedInt<1, 1_000_000>,
    epochs: BoundedInt<10, 100_000>,
    parameterisation: Parameterisation,
    width: Width,
    /// σ0², the variance of the initial weights times their layer's fan-in.
    variance: Positive,
    batch: BatchSize,
    /// The smallest noise scale: the learning rate divided by the batch size, times the width in
    /// the standard parameterisation.
    smallest: Positive,
    /// The number of learning rates.
    rates: BoundedInt<1, 60>,
    /// The minimum number of networks that are averaged.
    networks: BoundedInt<1, 1000>,
    /// A divisor for the width, set by controls.
    narrower: Option<Width>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(
    untagged,
    expecting = "a batch size is an integer from 1 to 100000, or `all`"
)]
enum BatchSize {
    Size(BoundedInt<1, 100_000>),
    Word(Keyword),
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Keyword {
    /// All training examples.
    All,
}

/// The results of a sweep. The first entries describe the untrained network.
pub(crate) struct SweepResults {
    scales: Vec<f64>,
    rates: Vec<f64>,
    accuracies: Vec<f64>,
}

/// The random inputs of one network's training, which all learning rates share.
struct Instance<const CLASSES: usize> {
    /// The training and test examples.
    data: [Examples; 2],
    start: Network<CLASSES>,
    /// The order of the examples, over all epochs.
    order: Vec<usize>,
}

impl Shared for LearningRateSweep {
    const STREAMS: &'static [&'static str] = &["data", "starts", "orders"];
    type Made = SweepResults;

    fn validate(&self) -> Result<(), AxisError> {
        if !self.epochs.is_multiple_of(10) {
            let message = format!("{} is not a multiple of 10", *self.epochs);
            return Err(AxisError::invalid("epochs", message));
        }
        let examples = self.examples.size();
        let batch = self.batch();
        if !examples.is_multiple_of(batch) {
            let message =
                format!("cannot split `examples` = {examples} into equal batches of {batch}");
            return Err(AxisError::invalid("batch", message));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<SweepResults, CellError> {
        match self.task {
            Task::Product => self.run::<2>(setup),
            Task::Teacher => self.run::<3>(setup),
        }
    }

    fn bytes(results: &SweepResults) -> usize {
        24 * results.scales.len()
    }
}

impl LearningRateSweep {
    fn batch(&self) -> usize {
        match self.batch {
            BatchSize::Size(size) => size.size(),
            BatchSize::Word(Keyword::All) => self.examples.size(),
        }
    }

    fn width(&self) -> usize {
        let width = self.width.size() / self.narrower.map_or(1, BoundedInt::size);
        width.max(1)
    }

    fn draw_instance<const CLASSES: usize>(
        &self,
        setup: &Setup<'_, '_>,
        index: usize,
    ) -> Result<Instance<CLASSES>, CellError> {
        let name = format!("network={index}");
        let inputs = self.inputs.size();
        let counts = [self.examples.size(), self.tests.size()];
        let data = self
            .task
            .draw(inputs, counts, &mut setup.substream("data", &name)?);
        let start = Network::random(
            [inputs, self.width()],
            *self.variance,
            &mut setup.substream("starts", &name)?,
        );

        let mut rng = setup.substream("orders", &name)?;
        let mut epoch: Vec<usize> = (0..self.examples.size()).collect();
        let mut order = Vec::new();
        for _ in 0..*self.epochs {
            shuffle(&mut rng, &mut epoch);
            order.extend_from_slice(&epoch);
        }

        Ok(Instance { data, start, order })
    }

    /// Measures the mean test accuracy of the same networks at successively doubled learning rates.
    /// The first entry, at rate 0, is that of the untrained networks.
    fn run<const CLASSES: usize>(&self, setup: &Setup<'_, '_>) -> Result<SweepResults, CellError> {
        let width = self.width();
        let batch = self.batch();
        // Narrow networks vary more, so average more of them.
        let count = self.networks.size().max((128 / width).min(8));
        let instances = (0..count)
            .map(|index| self.draw_instance::<CLASSES>(setup, index))
            .collect::<Result<Vec<_>, _>>()?;

        let untrained = instances.iter().map(|instance| {
            let [_, tests] = &instance.data;
            instance.start.clone().accuracy(tests).unwrap_or(f64::NAN)
        });
        let mut results = SweepResults {
            scales: vec![0.0],
            rates: vec![0.0],
            accuracies: vec![untrained.sum::<f64>() / count as f64],
        };

        for doublings in 0..*self.rates as i32 {
            let scale = ldexp(*self.smallest, doublings);
            let rate = match self.parameterisation {
                Parameterisation::Ntk => scale * batch as f64,
                Parameterisation::Standard => scale * batch as f64 / width as f64,
            };
            let rates = self.parameterisation.rates(rate, self.inputs.size(), width);
            let accuracies = instances.iter().map(|Instance { data, start, order }| {
                train(start.clone(), data, order, batch, rates)
            });

            results.scales.push(scale);
            results.rates.push(rate);
            results
                .accuracies
                .push(accuracies.sum::<f64>() / count as f64);
        }
        Ok(results)
    }
}

/// Records the accuracy against the learning rate, and the best rate.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BestRate {
    /// The number of grid points below the best learning rate at which the accuracy is reported.
    /// Set by controls.
    below_best: Option<BoundedInt<0, 60>>,
}

impl Experiment for BestRate {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sweep = cell.shared::<LearningRateSweep>()?;
        let SweepResults {
            scales,
            rates,
            accuracies,
        } = &*sweep;

        for (metric, values) in [("scale", scales), ("rate", rates), ("accuracy", accuracies)] {
            for (index, value) in values.iter().enumerate() {
                cell.at(index as u64, &[(metric, *value)])?;
            }
        }

        let accuracies = &accuracies[1..];
        let points_below_best = self.below_best.map_or(0, BoundedInt::size);
        let index = argmax(accuracies).saturating_sub(points_below_best);
        cell.scalars(&[
            ("best-scale", best_setting(&scales[1..], accuracies)),
            ("best-rate", best_setting(&rates[1..], accuracies)),
            ("best-accuracy", accuracies[index]),
        ])?;
        Ok(Outcome::Done)
    }
}
