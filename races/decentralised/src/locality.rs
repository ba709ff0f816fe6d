//! Detects methods that mix the nodes' rows without paying for gossip.
//!
//! The final run is recorded and then replayed with one node's replies changed, while all other
//! nodes get their recorded replies. No message can reach those nodes, so their rows must keep their
//! bits in every request and in the answer.

use kit_race::Stop;

use crate::oracle::{Facts, Oracle};

struct Call {
    is_gossip: bool,
    request: Vec<f64>,
    reply: Vec<f64>,
}

/// An oracle that records all calls to another.
pub(crate) struct Recording<'a> {
    oracle: &'a mut dyn Oracle,
    calls: Vec<Call>,
}

impl<'a> Recording<'a> {
    pub(crate) fn new(oracle: &'a mut dyn Oracle) -> Self {
        Self {
            oracle,
            calls: Vec::new(),
        }
    }

    fn record(&mut self, is_gossip: bool, request: &[f64], reply: &[f64]) {
        self.calls.push(Call {
            is_gossip,
            request: request.to_vec(),
            reply: reply.to_vec(),
        });
    }

    /// Replays the run with `node` cut off, and describes the first sign that rows were mixed.
    pub(crate) fn violation(
        self,
        node: usize,
        answer: &[f64],
        run: impl FnOnce(&mut dyn Oracle) -> Result<Vec<f64>, Stop>,
    ) -> Result<Option<String>, Stop> {
        let mut replay = Replay {
            facts: self.facts(),
            calls: &self.calls,
            next: 0,
            node,
        };

        let evidence = match run(&mut replay) {
            Err(Stop::Failed(error)) => return Err(error.into()),
            Err(_) => format!("oracle call {}", replay.next + 1),
            Ok(other) if replay.next == self.calls.len() && replay.others_agree(answer, &other) => {
                return Ok(None);
            }
            Ok(_) => "the returned answer".to_owned(),
        };

        Ok(Some(format!(
            "refused: the method mixes nodes without communicating. When only node {node}'s replies were \
             changed, other nodes' rows changed in {evidence}. Combine rows only through `gossip`, take \
             norms and means per row, and draw random numbers from a seeded generator"
        )))
    }
}

impl Oracle for Recording<'_> {
    fn facts(&self) -> Facts {
        self.oracle.facts()
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.oracle.subgradients(x, out)?;
        let is_gossip = false;
        self.record(is_gossip, x, out);
        Ok(())
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.oracle.gossip(x, out)?;
        let is_gossip = true;
        self.record(is_gossip, x, out);
        Ok(())
    }
}

struct Replay<'a> {
    facts: Facts,
    calls: &'a [Call],
    next: usize,
    node: usize,
}

impl Replay<'_> {
    fn others_agree(&self, recorded: &[f64], replayed: &[f64]) -> bool {
        recorded
            .iter()
            .zip(replayed)
            .enumerate()
            .all(|(index, (a, b))| {
                a.to_bits() == b.to_bits() || index / self.facts.dimension == self.node
            })
    }

    fn reply(&mut self, is_gossip: bool, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        // The recorded run may have ended by exceeding its budget.
        let call = self.calls.get(self.next).ok_or(Stop::Overspent)?;
        if call.is_gossip != is_gossip || !self.others_agree(&call.request, x) {
            // Any stop ends the replay; `violation` reports where.
            return Err(Stop::Diverged);
        }
        out.copy_from_slice(&call.reply);
        self.next += 1;

        let dimension = self.facts.dimension;
        // Changes sign and size, so that neither signs nor norms of the row can leak unnoticed.
        for entry in &mut out[self.node * dimension..][..dimension] {
            *entry = 1e-3 - 1.25 * *entry;
        }
        Ok(())
    }
}

impl Oracle for Replay<'_> {
    fn facts(&self) -> Facts {
        self.facts
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        let is_gossip = false;
        self.reply(is_gossip, x, out)
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        let is_gossip = true;
        self.reply(is_gossip, x, out)
    }
}

#[cfg(test)]
mod tests {
    use kit_race::{Attempt, Baseline as _, Seeds, Settings, seeded};
    use mspd::problems::Median;
    use mspd::problems::network::Graph;

    use super::*;
    use crate::baselines::Algorithm;
    use crate::oracle::MeteredOracle;
    use crate::problems::Instance;

    fn violation(run: impl Fn(&mut dyn Oracle) -> Result<Vec<f64>, Stop>) -> Option<String> {
        let instance = Instance {
            graph: Graph::from_edges(4, &[(0, 1), (1, 2), (2, 3)]).expect("connected"),
            functions: Box::new(Median::random(
                &[true, true, false, false],
                3,
                &mut seeded(1, 0),
            )),
        };
        let mut attempt = Attempt::trial(
            200,
            Seeds {
                start: 0,
                batches: 0,
                method: 0,
            },
        );
        let mut oracle =
            MeteredOracle::new(&instance, 2, &mut attempt, &|| Ok(())).expect("a trial");
        let mut recording = Recording::new(&mut oracle);
        let answer = run(&mut recording).expect("within the budget");
        recording.violation(1, &answer, run).expect("no failure")
    }

    #[test]
    fn all_baselines_are_local() {
        for baseline in Algorithm::ALL {
            let settings = Settings::new(baseline.tune, vec![1.0; baseline.tune.len()]);
            let found = violation(|oracle| (baseline.method)(oracle, &settings));
            assert_eq!(found, None, "{}", baseline.name);
        }
    }

    #[test]
    fn mixing_is_found_during_the_run_and_in_the_answer() {
        for (mixed_at, evidence) in [(3, "oracle call 9."), (49, "the returned answer")] {
            let found = violation(|oracle| {
                let (mut x, mut out) = (vec![0.0; 12], vec![0.0; 12]);
                for step in 0..50 {
                    oracle.subgradients(&x, &mut out)?;
                    x.iter_mut().zip(&out).for_each(|(x, g)| *x -= 0.01 * g);
                    oracle.gossip(&x, &mut out)?;
                    if step == mixed_at {
                        x[9] += 1e-6 * x[3];
                    }
                }
                Ok(x)
            });
            assert!(
                found.as_ref().is_some_and(|text| text.contains(evidence)),
                "{found:?}"
            );
        }
    }
}
