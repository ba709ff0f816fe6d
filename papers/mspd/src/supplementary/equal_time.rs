//! Comparisons of the worst node's error at equal simulated time.

use std::marker::PhantomData;

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Shared};
use kit_optimisers::StepSizes;
use serde::Deserialize;

use crate::experiments::trial::Budget;
use crate::fast::fused::{Descent, PrimalDual, decreasing, simulation};
use crate::fast::gossip::Gossip;
use crate::fast::primal_dual::equal_counts;
use crate::method::{Iterates, Mspd};
use crate::problems::LocalFunctions;
use crate::problems::network::Graph;

/// Measures the worst node's error on the problem `S`. The time budget is that of `descent_steps`
/// steps of plain decentralised descent.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", bound = "")]
pub(crate) struct EqualTime<S> {
    method: Method,
    delay: Within<0, 1_000_000>,
    descent_steps: BoundedInt<1, 100_000>,
    #[serde(skip)]
    on: PhantomData<S>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// T = M, as large as the budget allows.
    Mspd,
    /// The best of M = T, 1, 4 and 16, and of six factors on η.
    TunedMspd,
    /// The journal's MSPD: plain gossip and M = γT, as large as the budget allows.
    Journal,
    /// The same, but each node returns its last iterate.
    JournalLast,
    /// The best of the journal's M, 1, 4 and 16, and of six factors on η.
    TunedJournal,
    /// One round and one subgradient per step, with the best of twelve step-size schedules.
    Descent,
    /// Descent with the best of one or two Chebyshev gossips and 1, 4 or 16 local steps.
    ChebyshevDescent,
}

/// The factors on the theorem's η over which MSPD is tuned.
const CONFERENCE_FACTORS: [f64; 6] = [0.1, 0.3, 1.0, 3.0, 10.0, 30.0];
/// The journal's η is smaller by about √γ, which is near 0.1 on the paths tested.
const JOURNAL_FACTORS: [f64; 6] = [1.0, 3.0, 10.0, 30.0, 100.0, 300.0];

impl<P: LocalFunctions, S: Shared<Made = (Graph, P)>> Experiment for EqualTime<S> {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<S>()?;
        let budget = Budget::new(problem, *self.descent_steps, *self.delay, cell);
        self.method.measure(graph, &budget)
    }
}

impl Method {
    /// Runs the method, and records its error.
    fn measure<P: LocalFunctions>(self, graph: &Graph, budget: &Budget<'_, '_, P>) -> CellResult {
        let Budget { problem, cell, .. } = *budget;
        let gossip = Gossip::chebyshev(graph);
        let averaging = || gossip.clone().averaging();
        let equal = equal_counts(budget.time, gossip.rounds as f64 * budget.delay);
        let journal = Mspd::journal_within(&simulation(graph, problem), budget.time, budget.delay);

        let error = match self {
            Self::Mspd => budget.mspd(&gossip, equal, equal)?,
            Self::TunedMspd => budget.tuned_mspd(&gossip, equal.max(1), CONFERENCE_FACTORS)?,
            Self::Journal => budget.mspd(&Gossip::plain(graph), journal.outer, journal.inner)?,
            Self::JournalLast => budget.last_iterate(&Gossip::plain(graph), journal)?,
            Self::TunedJournal => {
                budget.tuned_mspd(&Gossip::plain(graph), journal.inner, JOURNAL_FACTORS)?
            }
            Self::Descent => budget.descent(&Gossip::plain(graph).averaging(), &[1])?,
            Self::ChebyshevDescent => {
                let once = budget.descent(&averaging(), &[1, 4, 16])?;
                once.min(budget.descent(&averaging().twice(), &[1, 4, 16])?)
            }
        };

        if error.is_infinite() {
            return Ok(Outcome::OutOfBudget { step: 0 });
        }
        cell.scalar("worst-error", error)?;
        Ok(Outcome::Done)
    }
}

impl<P: LocalFunctions> Budget<'_, '_, P> {
    /// Returns the error of MSPD with the theorem's step sizes, or infinity if no
    /// iteration fits.
    fn mspd(&self, gossip: &Gossip, outer: u64, inner: u64) -> Result<f64, CellError> {
        let iterates = self.run_mspd(gossip, outer, inner)?;
        let error = iterates.errors(self.problem).worst;
        Ok(if outer > 0 { error } else { f64::INFINITY })
    }

    /// Like [`mspd`](Self::mspd), for the last iterate instead of the average.
    fn last_iterate(&self, gossip: &Gossip, schedule: Mspd) -> Result<f64, CellError> {
        let iterates = self.run_mspd(gossip, schedule.outer, schedule.inner)?;
        let error = iterates.last_errors(self.problem).worst;
        Ok(if schedule.outer > 0 {
            error
        } else {
            f64::INFINITY
        })
    }

    fn run_mspd(&self, gossip: &Gossip, outer: u64, inner: u64) -> Result<Iterates, CellError> {
        let mut method = PrimalDual::new(self.problem, gossip, inner);
        for _ in 0..outer {
            self.cell.check_stop()?;
            method.step();
        }
        Ok(method.iterates)
    }

    /// Returns the lowest error of MSPD over M = 1, 4, 16 and `scheduled`, six step sizes, and the
    /// averaged and last iterates.
    fn tuned_mspd(
        &self,
        gossip: &Gossip,
        scheduled: u64,
        factors: [f64; 6],
    ) -> Result<f64, CellError> {
        let mut best = f64::INFINITY;
        for inner in [1, 4, 16, scheduled] {
            for factor in factors {
                let mut method = PrimalDual::with_steps(self.problem, gossip, inner, factor);
                for _ in 0..self.iterations(gossip.rounds, inner) {
                    self.cell.check_stop()?;
                    method.step();
                }
                if method.iterates.count > 0 {
                    best = best.min(method.iterates.error(self.problem));
                }
            }
        }
        Ok(best)
    }

    /// Returns the lowest error of descent over the given numbers of local steps, twelve schedules,
    /// and the averaged and last iterates. Six schedules decay like 1/√t and six linearly to 0.
    fn descent(&self, averaging: &Gossip, locals: &[u64]) -> Result<f64, CellError> {
        let mut best = f64::INFINITY;
        for &local in locals {
            let count = self.iterations(averaging.rounds, local);
            let linear_decay = |first| StepSizes::Ramp {
                first,
                last: 0.0,
                from: 0.0,
                to: count as f64,
            };
            let inverse_root = [0.01, 0.03, 0.1, 0.3, 1.0, 3.0].map(decreasing);
            let linear = [0.03, 0.1, 0.3, 1.0, 3.0, 10.0].map(linear_decay);

            for sizes in inverse_root.into_iter().chain(linear) {
                let factor = 1.0 / local as f64;
                let mut method = Descent::new(self.problem, averaging, local, factor, sizes);
                for _ in 0..count {
                    self.cell.check_stop()?;
                    method.step();
                }
                if count > 0 {
                    best = best.min(method.iterates.error(self.problem));
                }
            }
        }
        Ok(best)
    }
}
