//! Private federated averaging: clients take local steps, bound their messages, and the server adds
//! noise to the mean.

use std::iter::once;

use harness_numerics::kernels::axpy;

/// How a client bounds its message u before it is sent.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bound {
    /// C.
    pub length: f64,
    /// By how much a message may be stretched.
    most: f64,
}

impl Bound {
    /// Clipping: u · min(1, C/‖u‖). With C = ∞ this is federated averaging.
    pub const fn clip(length: f64) -> Self {
        Self { length, most: 1.0 }
    }

    /// Normalising: C · u/‖u‖.
    pub const fn normalise(length: f64) -> Self {
        Self {
            length,
            most: f64::INFINITY,
        }
    }

    /// What a message with this ‖u‖² is multiplied by. A message of length 0 stays 0.
    #[inline(always)]
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into loops that are compiled for wider vectors"
    )]
    pub fn factor(self, squared_length: f64) -> f64 {
        let ratio = self.length / squared_length.sqrt();
        let ratio = if squared_length > 0.0 { ratio } else { 0.0 };
        if ratio > self.most { self.most } else { ratio }
    }
}

/// Trainings that run side by side, so that the data are read once for all of them.
pub const TOGETHER: usize = 8;

/// Clients with data of their own.
pub trait Clients {
    /// Each client takes its local steps from w and bounds what it has accumulated: the mean.
    fn mean_message(&mut self, weights: &[f64], bound: Bound) -> &[f64];

    /// A round in each of one to [`TOGETHER`] trainings, which have their own w and the same bound.
    fn rounds(&mut self, trainings: &mut [(Round, Vec<f64>)], z: &[f64]) {
        for (round, weights) in trainings {
            round.apply(self.mean_message(weights, round.bound), weights, z);
        }
    }
}

/// A round of training.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Round {
    /// How messages are bounded.
    pub bound: Bound,
    /// β.
    pub step_size: f64,
    /// σ, in units of C.
    pub noise: f64,
}

impl Round {
    /// Without noise.
    pub const fn exact(bound: Bound, step_size: f64) -> Self {
        Self {
            bound,
            step_size,
            noise: 0.0,
        }
    }

    /// w ← w − β (mean message + σCz) for standard normal z, which is empty if there is no noise.
    pub fn run(&self, clients: &mut impl Clients, weights: &mut [f64], z: &[f64]) {
        self.apply(clients.mean_message(weights, self.bound), weights, z);
    }

    /// The same, given the mean message.
    pub fn apply(&self, mean: &[f64], weights: &mut [f64], z: &[f64]) {
        axpy(-self.step_size, mean, weights);
        let noise = self.noise * self.bound.length;
        axpy(-self.step_size * noise, z, weights);
    }

    /// Where so many rounds without noise end.
    pub fn repeat(&self, clients: &mut impl Clients, start: &[f64], rounds: u64) -> Vec<f64> {
        let mut weights = start.to_vec();
        (0..rounds).for_each(|_| self.run(clients, &mut weights, &[]));
        weights
    }
}

/// A training whose step size is still to be chosen.
#[derive(Clone, Debug)]
pub struct Training<'a, C> {
    /// Who trains.
    pub clients: C,
    /// `w_0`.
    pub start: &'a [f64],
    /// How messages are bounded.
    pub bound: Bound,
    /// σ.
    pub noise: f64,
    /// The draws over which losses are averaged: for each, z of all rounds.
    pub draws: &'a [Vec<f64>],
}

/// What a training came to with its best step size.
#[derive(Clone, Debug, PartialEq)]
pub struct Tuned {
    /// γ = βC, the longest way of a round without noise.
    pub reach: f64,
    /// The mean loss.
    pub loss: f64,
    /// The last weights of every draw.
    pub ends: Vec<Vec<f64>>,
}

impl<C: Clients> Training<'_, C> {
    /// The last weights of every draw.
    pub fn run(&mut self, step_size: f64) -> Vec<Vec<f64>> {
        self.run_together(&[step_size]).remove(0)
    }

    /// The same for each of one to [`TOGETHER`] step sizes.
    fn run_together(&mut self, step_sizes: &[f64]) -> Vec<Vec<Vec<f64>>> {
        let (bound, noise) = (self.bound, self.noise);
        let mut ends = vec![Vec::new(); step_sizes.len()];
        for draw in self.draws {
            let begin = |&step_size| {
                (
                    Round {
                        bound,
                        step_size,
                        noise,
                    },
                    self.start.to_vec(),
                )
            };
            let mut trainings: Vec<_> = step_sizes.iter().map(begin).collect();
            for z in draw.chunks_exact(self.start.len()) {
                self.clients.rounds(&mut trainings, z);
            }
            for (ends, (_, weights)) in ends.iter_mut().zip(trainings) {
                ends.push(weights);
            }
        }
        ends
    }

    /// Chooses γ from a list by the mean loss at the end. A step size that diverges is not chosen.
    pub fn tune(
        &mut self,
        mut reaches: impl Iterator<Item = f64>,
        loss: impl Fn(&[f64]) -> f64,
    ) -> Option<Tuned> {
        let mut all = Vec::new();
        while let Some(first) = reaches.next() {
            let group: Vec<f64> = once(first).chain(&mut reaches).take(TOGETHER).collect();
            let step_sizes: Vec<f64> = group.iter().map(|it| it / self.bound.length).collect();
            for (reach, ends) in group.into_iter().zip(self.run_together(&step_sizes)) {
                let loss = ends.iter().map(|end| loss(end)).sum::<f64>() / ends.len() as f64;
                all.push(Tuned { reach, loss, ends });
            }
        }
        let finite = all.into_iter().filter(|tuned| tuned.loss.is_finite());
        finite.min_by(|one, other| one.loss.total_cmp(&other.loss))
    }
}
