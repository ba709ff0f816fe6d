//! MSPD from the `mspd` crate, with the published schedules that fit the budget.

use harness_numerics::kernels::axpy;
use kit_race::{Settings, Stop};
use mspd::method::Mspd;

use crate::oracle::{Facts, Oracle};

/// The conference version; returns each node's average iterate.
pub(super) fn conference(
    oracle: &mut dyn Oracle,
    settings: &Settings<'_>,
) -> Result<Vec<f64>, Stop> {
    let mut network = OracleAdapter::new(oracle, |_| ());
    let Facts { budget, delay, .. } = network.facts;
    let mut method = Mspd::conference_within(&network, budget as f64, delay as f64);
    method.step_factor = settings["rate"];
    let answer = method.run(&mut network).averages();
    network.status.map(|()| answer)
}

/// The journal version; returns each node's average iterate.
pub(super) fn journal(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let method = journal_schedule(oracle, settings);
    let mut network = OracleAdapter::new(oracle, |_| ());
    let answer = method.run(&mut network).averages();
    network.status.map(|()| answer)
}

/// Our variant of the journal version; returns each node's average of the second half of its
/// iterates, with weights 1, 2, 3, ….
pub(super) fn tail(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let method = journal_schedule(oracle, settings);
    let count = method.outer.div_ceil(2).max(1);
    let total = (count * (count + 1) / 2) as f64;
    let weight = |iterate: u64| (iterate + count).saturating_sub(method.outer) as f64 / total;

    let facts = oracle.facts();
    let mut average = vec![0.0; facts.nodes * facts.dimension];
    let mut queries = 0;
    // Each outer iteration makes its first query at the iterate of the one before.
    let mut network = OracleAdapter::new(oracle, |x| {
        if queries % method.inner == 0 {
            axpy(weight(queries / method.inner), x, &mut average);
        }
        queries += 1;
    });

    let last = method.run(&mut network).last;
    network.status?;
    axpy(weight(method.outer), &last, &mut average);
    Ok(average)
}

/// Our variant of the journal version with the options of descent with plain gossip: the step size
/// decays as (1 − t/T)², and each node returns its last iterate.
pub(super) fn decay(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let mut method = journal_schedule(oracle, settings);
    method.decay = 2.0;
    let mut network = OracleAdapter::new(oracle, |_| ());
    let answer = method.run(&mut network).last;
    network.status.map(|()| answer)
}

fn journal_schedule(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Mspd {
    let network = OracleAdapter::new(oracle, |_| ());
    let Facts { budget, delay, .. } = network.facts;
    let mut method = Mspd::journal_within(&network, budget as f64, delay as f64);
    method.step_factor = settings["rate"];
    method
}

/// Presents the race's oracle as the infallible one of `mspd`. After a stop, calls do nothing.
struct OracleAdapter<'a, F> {
    oracle: &'a mut dyn Oracle,
    facts: Facts,
    status: Result<(), Stop>,
    /// Receives the point of every subgradient query.
    observe: F,
}

impl<'a, F: FnMut(&[f64])> OracleAdapter<'a, F> {
    fn new(oracle: &'a mut dyn Oracle, observe: F) -> Self {
        Self {
            facts: oracle.facts(),
            oracle,
            status: Ok(()),
            observe,
        }
    }
}

impl<F: FnMut(&[f64])> mspd::method::Oracle for OracleAdapter<'_, F> {
    fn nodes(&self) -> usize {
        self.facts.nodes
    }

    fn dimension(&self) -> usize {
        self.facts.dimension
    }

    fn radius(&self) -> f64 {
        self.facts.radius
    }

    fn lipschitz(&self) -> f64 {
        self.facts.lipschitz
    }

    fn eigengap(&self) -> f64 {
        self.facts.gap
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) {
        if self.status.is_ok() {
            (self.observe)(x);
            self.status = self.oracle.subgradients(x, out);
        }
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) {
        if self.status.is_ok() {
            self.status = self.oracle.gossip(x, out);
        }
    }
}
