//! Private federated averaging: clients take local steps and bound their updates, and the server
//! adds noise to the mean.
//!
//! Numbered comments quote the pseudo-code of the paper's page. Each implementation of [`Clients`]
//! takes the local steps for its own loss.

use std::iter::once;

use harness_numerics::kernels::axpy;

impl Round {
    /// Computes w ← w − β (mean update + σCz) for a standard normal z, which is empty if there is
    /// no noise.
    pub fn run(&self, clients: &mut impl Clients, weights: &mut [f64], z: &[f64]) {
        // 2: for each client i = 1, …, n:
        // 3: v ← w
        // 4: repeat E times:  v ← v − η·∇fᵢ(v)
        // 5: u ← (w − v)/η, which the client scales by `Bound::factor`
        let mean = clients.mean_message(weights, self.bound);
        self.apply(mean, weights, z);
    }

    /// Like [`Round::run`], given the mean update.
    pub fn apply(&self, mean: &[f64], weights: &mut [f64], z: &[f64]) {
        // 7: w ← w − β·(mean of the gᵢ + σ·C·z),  with z ~ N(0, I)
        axpy(-self.step_size, mean, weights);
        let noise = self.noise * self.bound.length;
        axpy(-self.step_size * noise, z, weights);
    }

    /// Returns the weights after `rounds` rounds without noise.
    pub fn repeat(&self, clients: &mut impl Clients, start: &[f64], rounds: u64) -> Vec<f64> {
        let mut weights = start.to_vec();
        for _ in 0..rounds {
            self.run(clients, &mut weights, &[]);
        }
        weights
    }

    /// Creates a round without noise.
    pub const fn exact(bound: Bound, step_size: f64) -> Self {
        Self {
            bound,
            step_size,
            noise: 0.0,
        }
    }
}

impl Bound {
    /// Returns the scale factor for an update with the given ‖u‖². A zero update stays zero.
    #[inline(always)]
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into loops that are compiled for wider vectors"
    )]
    pub fn factor(self, squared_length: f64) -> f64 {
        // 6: gᵢ ← C·u/‖u‖, or u·min(1, C/‖u‖) for clipping
        let ratio = self.length / squared_length.sqrt();
        let ratio = if squared_length > 0.0 { ratio } else { 0.0 };
        if ratio > self.max_factor {
            self.max_factor
        } else {
            ratio
        }
    }

    /// Clipping: u · min(1, C/‖u‖). With C = ∞ this is federated averaging.
    pub const fn clip(length: f64) -> Self {
        Self {
            length,
            max_factor: 1.0,
        }
    }

    /// Normalisation: C · u/‖u‖.
    pub const fn normalise(length: f64) -> Self {
        Self {
            length,
            max_factor: f64::INFINITY,
        }
    }
}

/// The parameters of a training round.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Round {
    /// The bound on updates.
    pub bound: Bound,
    /// The server's step size β.
    pub step_size: f64,
    /// The noise scale σ, in units of C.
    pub noise: f64,
}

/// The rule by which a client bounds its update u before sending it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bound {
    /// The norm bound C.
    pub length: f64,
    /// The largest factor by which an update may be scaled.
    max_factor: f64,
}

/// The number of training runs processed together, so that the data is read once for all of them.
pub const TOGETHER: usize = 8;

/// A set of clients, each with its own data.
pub trait Clients {
    /// Returns the mean of the clients' bounded updates after their local steps from w.
    fn mean_message(&mut self, weights: &[f64], bound: Bound) -> &[f64];

    /// Performs one round in each of 1 to [`TOGETHER`] runs, which have separate weights and the
    /// same bound.
    fn rounds(&mut self, trainings: &mut [(Round, Vec<f64>)], z: &[f64]) {
        for (round, weights) in trainings {
            round.apply(self.mean_message(weights, round.bound), weights, z);
        }
    }
}

/// A training configuration without its step size.
#[derive(Clone, Debug)]
pub struct Training<'a, C> {
    /// The clients.
    pub clients: C,
    /// The initial weights `w_0`.
    pub start: &'a [f64],
    /// The bound on updates.
    pub bound: Bound,
    /// The noise scale σ.
    pub noise: f64,
    /// The noise draws over which losses are averaged. Each holds z for all rounds.
    pub draws: &'a [Vec<f64>],
}

/// The result of training with the best step size.
#[derive(Clone, Debug, PartialEq)]
pub struct Tuned {
    /// γ = βC, the maximum length of a noise-free server step.
    pub reach: f64,
    /// The final loss, averaged over the draws.
    pub loss: f64,
    /// The final weights for each draw.
    pub ends: Vec<Vec<f64>>,
}

impl<C: Clients> Training<'_, C> {
    /// Trains with 1 to [`TOGETHER`] step sizes at once. Returns the final weights by step size and draw.
    fn run_together(&mut self, step_sizes: &[f64]) -> Vec<Vec<Vec<f64>>> {
        let mut ends = vec![Vec::new(); step_sizes.len()];
        for draw in self.draws {
            let mut trainings = Vec::with_capacity(step_sizes.len());
            for &step_size in step_sizes {
                let round = Round {
                    bound: self.bound,
                    step_size,
                    noise: self.noise,
                };
                trainings.push((round, self.start.to_vec()));
            }

            // 1: for each of K rounds:
            for z in draw.chunks_exact(self.start.len()) {
                self.clients.rounds(&mut trainings, z);
            }
            for (ends, (_, weights)) in ends.iter_mut().zip(trainings) {
                ends.push(weights);
            }
        }
        ends
    }

    /// Returns the γ in `step_lengths` with the lowest mean final loss, ignoring runs that diverge.
    pub fn tune(
        &mut self,
        mut step_lengths: impl Iterator<Item = f64>,
        loss: impl Fn(&[f64]) -> f64,
    ) -> Option<Tuned> {
        let mut results = Vec::new();
        while let Some(first) = step_lengths.next() {
            let group: Vec<f64> = once(first)
                .chain(&mut step_lengths)
                .take(TOGETHER)
                .collect();
            let step_sizes: Vec<f64> = group
                .iter()
                .map(|length| length / self.bound.length)
                .collect();
            for (reach, ends) in group.into_iter().zip(self.run_together(&step_sizes)) {
                let loss = ends.iter().map(|end| loss(end)).sum::<f64>() / ends.len() as f64;
                results.push(Tuned { reach, loss, ends });
            }
        }

        results
            .into_iter()
            .filter(|tuned| tuned.loss.is_finite())
            .min_by(|one, other| one.loss.total_cmp(&other.loss))
    }
}
