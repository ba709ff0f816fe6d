//! Counts the oracle calls of an optimiser on the points that replace the data, in either form.

use harness_cell::CellContext;

use crate::experiments::instance::{Calls, Instance};
use crate::experiments::pursuit::{Progress, Pursuit};
use crate::fast::catalyst::{self, Catalyst};
use crate::fast::optimisers::{Method, Rule};
use crate::method::adapter::{Iterates, Surrogate};

/// The code that takes the steps.
#[derive(Clone, Copy)]
pub(super) enum Form {
    /// The page's pseudo-code and its accelerations, in [`method`](crate::method).
    Plain,
    Optimised,
}

/// An optimiser with full gradients.
#[derive(Clone, Copy)]
pub(super) enum Optimiser {
    Rule(Rule),
    /// Catalyst with the best of these settings.
    Catalyst(&'static [catalyst::Parameters]),
}

impl Optimiser {
    /// Returns the oracle calls until descent on `surrogate` brings the true loss within `target`.
    pub(super) fn calls(
        self,
        form: Form,
        surrogate: &Surrogate<'_>,
        instance: &Instance,
        target: f64,
        cell: &CellContext<'_>,
    ) -> Calls {
        let calls_per_step = surrogate.points.count() as u64;
        if let Form::Plain = form
            && let Some(runs) = self.plain_runs(surrogate)
        {
            // An edited plain form may never arrive, and would be slow to use up its budget.
            let progress = Progress::new(instance.loss.condition);
            let runs = runs.into_iter().map(|run| (run, progress));
            let advance = |(run, progress): &mut (Iterates<'_>, Progress), count: u64| {
                let theta = run.nth(count as usize - 1)?;
                let has_stalled = progress.has_stalled(count, || instance.mean.excess(&theta));
                (!has_stalled).then_some(theta)
            };
            return instance.fewest_calls(runs, advance, calls_per_step, target, cell);
        }

        let Surrogate { sum, constants, .. } = *surrogate;
        let parameters = surrogate.parameters();
        match self {
            Self::Rule(rule) => {
                let mut run = Pursuit::new(Method::new(rule, constants, parameters));
                instance.descend(&mut run, sum, calls_per_step, target, cell)
            }
            Self::Catalyst(settings) => {
                let runs = settings
                    .iter()
                    .map(|setting| Catalyst::new(*setting, constants, parameters));
                let advance = |run: &mut Catalyst, count| {
                    for _ in 0..count {
                        run.step(|theta, out| sum.gradient(theta, out));
                    }
                    Some(run.iterate.clone())
                };
                instance.fewest_calls(runs, advance, calls_per_step, target, cell)
            }
        }
    }

    /// Starts the plain form with each setting. The restarted method has no plain form.
    fn plain_runs<'a>(self, surrogate: &'a Surrogate<'_>) -> Option<Vec<Iterates<'a>>> {
        match self {
            Self::Rule(Rule::Gd) => Some(vec![surrogate.descent()]),
            Self::Rule(Rule::Agd) => Some(vec![surrogate.nesterov()]),
            Self::Rule(Rule::Stm) => Some(vec![surrogate.similar_triangles()]),
            Self::Rule(Rule::Ragd) => None,
            Self::Catalyst(settings) => {
                let runs = settings.iter().map(|setting| surrogate.catalyst(*setting));
                Some(runs.collect())
            }
        }
    }
}
