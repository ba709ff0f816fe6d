//! Convergence rates, and step counts relative to tuned gradient descent.
//!
//! κ is the condition number of the data, and ρ the factor by which the error shrinks per step.

use harness_cell::follow::End;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::norm;
use libm::pow;
use serde::Deserialize;

use crate::descent::{Method, Training, distance, diverges};
use crate::parameters::Choice as MethodChoice;
use crate::setup::{InitialisedNetwork, RandomSetup, extreme_eigenvalues};

/// The convergence statistics of one run.
#[derive(Clone, Copy, Debug)]
struct RunStats {
    /// The numbers of steps after which the error stays at or below 0.1/√κ, 1e-5 and 1e-6/√κ.
    steps: [f64; 3],
    /// The final distance from initialisation, √Σ‖W − W(0)‖².
    movement: f64,
    /// The ratio of the Gram matrix's final to its initial smallest eigenvalue.
    eigenvalue_ratio: f64,
    /// The reason and step at which the run failed, if it did.
    failure: Option<(End, u64)>,
}

impl RunStats {
    /// Runs several methods, abandoning each once it needs more steps than the best so far.
    fn measure_all(initial: &InitialisedNetwork, methods: Vec<Method>) -> Vec<Self> {
        let mut max_steps = 60.0 * initial.spectral_info.condition + 200.0;
        let mut runs = Vec::new();
        for method in methods {
            let stats = Self::measure(initial, method, max_steps);
            max_steps = max_steps.min(stats.steps[2]);
            runs.push(stats);
        }
        runs
    }

    /// Counts the steps after which the error stays at or below 0.1/√κ, 10⁻⁵ and 10⁻⁶/√κ, where κ
    /// is the condition number. The counts are infinite if the run diverges or exceeds `max_steps`.
    ///
    /// The run ends 1 % below the last level, so an oscillating error may cross that level again later.
    fn measure(initial: &InitialisedNetwork, method: Method, max_steps: f64) -> Self {
        let sqrt_condition = initial.spectral_info.condition.sqrt();
        let levels = [0.1 / sqrt_condition, 1e-5, 1e-6 / sqrt_condition];

        let mut training = Training::new(&initial.network, method);
        let mut steps = [0.0; 3];
        let mut steps_taken = 0;
        let failure = loop {
            let error = training.error();
            if error < 0.99 * levels[2] {
                break None;
            }
            if diverges(error) {
                break Some((End::Diverged, steps_taken));
            }
            if steps_taken as f64 > max_steps {
                break Some((End::OutOfBudget, steps_taken));
            }

            training.step();
            steps_taken += 1;
            for (steps, level) in steps.iter_mut().zip(levels) {
                if error > level {
                    *steps = steps_taken as f64;
                }
            }
        };
        if failure.is_some() {
            steps = [f64::INFINITY; 3];
        }

        let layers = training
            .network
            .weights
            .iter()
            .zip(&initial.network.weights);
        let movements: Vec<f64> = layers.map(|(end, before)| distance(end, before)).collect();
        let [initial_min_eigenvalue, _] = initial.spectral_info.ends;
        let min_eigenvalue =
            extreme_eigenvalues(&training.network.gram()).map_or(f64::NAN, |[min, _]| min);
        Self {
            steps,
            movement: norm(&movements),
            eigenvalue_ratio: min_eigenvalue / initial_min_eigenvalue,
            failure,
        }
    }

    /// Returns the rate 1 − ρ. It is measured over the same decay of the slowest mode for every κ,
    /// because that mode starts at about 1/√κ of the residual.
    fn rate(&self) -> f64 {
        1.0 - pow(1e-5, 1.0 / (self.steps[2] - self.steps[0]))
    }
}

/// An initialised network with the results of tuned gradient descent on it.
pub(crate) struct NetworkWithBaselines {
    pub(crate) initial: InitialisedNetwork,
    baselines: Vec<RunStats>,
}

impl NetworkWithBaselines {
    pub(crate) fn new(initial: InitialisedNetwork) -> Self {
        let baselines = RunStats::measure_all(
            &initial,
            MethodChoice::TunedDescent.methods(&initial.spectral_info),
        );
        Self { initial, baselines }
    }

    /// Runs a method and records its statistics.
    pub(crate) fn run(&self, cell: &CellContext<'_>, method: MethodChoice) -> CellResult {
        let Self { initial, baselines } = self;
        let runs = match method {
            MethodChoice::Descent => baselines[..1].to_vec(),
            MethodChoice::TunedDescent => baselines.clone(),
            method => RunStats::measure_all(initial, method.methods(&initial.spectral_info)),
        };

        let faster = |a: RunStats, b: RunStats| if b.steps[2] < a.steps[2] { b } else { a };
        let stats = runs[1..].iter().copied().fold(runs[0], faster);
        let baseline_steps = baselines
            .iter()
            .map(|baseline| baseline.steps[1])
            .fold(f64::INFINITY, f64::min);

        cell.scalars(&[
            ("rate", stats.rate()),
            (
                "scaled-rate",
                stats.rate() * initial.spectral_info.condition.sqrt(),
            ),
            ("steps", stats.steps[1]),
            ("long-steps", stats.steps[2]),
            // The speed-up over tuned gradient descent.
            ("gain", baseline_steps / stats.steps[1]),
            ("movement", stats.movement),
            ("eigenvalue-kept", stats.eigenvalue_ratio),
        ])?;
        Ok(stats
            .failure
            .map_or(Outcome::Done, |(end, step)| end.at(step)))
    }
}

/// A set-up for comparing methods on random data.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct RandomSetupWithBaselines(RandomSetup);

impl Shared for RandomSetupWithBaselines {
    const STREAMS: &'static [&'static str] = RandomSetup::STREAMS;

    type Made = NetworkWithBaselines;

    fn validate(&self) -> Result<(), AxisError> {
        self.0.validate()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<NetworkWithBaselines, CellError> {
        Ok(NetworkWithBaselines::new(
            self.0.make(setup)?.swap_remove(0),
        ))
    }

    fn bytes(with_baselines: &NetworkWithBaselines) -> usize {
        with_baselines.initial.bytes()
    }
}

/// Measures a method's convergence rate and its speed-up over gradient descent.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ConvergenceRates {
    method: MethodChoice,
}

impl Experiment for ConvergenceRates {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        cell.shared::<RandomSetupWithBaselines>()?
            .run(cell, self.method)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::Network;
    use crate::parameters::Known as SpectralInfo;
    use crate::start::Architecture;

    /// Builds one layer with two modes, whose eigenvalues are 1 and 1/κ and whose initial values
    /// are 1 and κ^−½.
    fn two_modes(condition: f64) -> InitialisedNetwork {
        let small = condition.sqrt().recip();
        let network = Network {
            widths: vec![2, 1],
            inputs: vec![1.0, 0.0, 0.0, small],
            weights: vec![vec![0.0; 2]],
            readout: vec![1.0],
            target: vec![1.0, small],
        };
        InitialisedNetwork {
            gram: network.gram(),
            network,
            architecture: Architecture::FullyConnected,
            spectral_info: SpectralInfo {
                condition,
                nominal: 1.0,
                ends: [condition.recip(), 1.0],
            },
        }
    }

    #[test]
    fn two_modes_need_the_steps_that_were_foreseen() {
        for (condition, fast, slow) in [
            (10.0, [10.0, 61.0, 80.0], [16.0, 54.0, 71.0]),
            (30.0, [18.0, 108.0, 115.0], [37.0, 159.0, 224.0]),
            (100.0, [33.0, 195.0, 212.0], [127.0, 507.0, 761.0]),
            (300.0, [59.0, 331.0, 368.0], [383.0, 1439.0, 2296.0]),
        ] {
            let initial = two_modes(condition);
            let stats = |choice: MethodChoice| {
                RunStats::measure(&initial, choice.methods(&initial.spectral_info)[0], 1e5)
            };
            let (nesterov, descent) = (stats(MethodChoice::Nesterov), stats(MethodChoice::Descent));
            assert!(distance(&nesterov.steps, &fast) < 0.5, "{nesterov:?}");
            assert!(distance(&descent.steps, &slow) < 0.5, "{descent:?}");
            // The rate of the slow mode.
            assert!((descent.rate() / (1.8 / condition) - 1.0).abs() < 0.06);
            assert!(
                (nesterov.eigenvalue_ratio - 1.0).abs() < 1e-6,
                "one layer is linear"
            );
        }
    }
}
