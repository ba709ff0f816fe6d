//! The algorithm of [`crate::local`] for the sparse [`Network`], without server momentum.
//!
//! Numbered comments quote the pseudo-code of the paper's page.

use harness_numerics::kernels::widest_call;
use kit_layers::lanes::{Buffer, ZERO};
use kit_training::Batches;
use rand_chacha::ChaCha8Rng;

use super::network::{Example, Network, Tally};
use crate::local::{Averages, Method};

/// A client's images, from which it draws batches with replacement.
pub(super) struct Client<'a> {
    images: Vec<&'a Example>,
    batches: Batches,
    rng: ChaCha8Rng,
}

impl<'a> Client<'a> {
    pub(super) fn new(images: Vec<&'a Example>, batch: usize, rng: ChaCha8Rng) -> Self {
        Self {
            batches: Batches::with_replacement(images.len(), batch),
            images,
            rng,
        }
    }
}

/// The state of clients that train one classifier together.
pub(super) struct Federation<'a> {
    method: Method,
    network: Network,
    clients: Vec<Client<'a>>,
    /// The server's weights W.
    weights: Buffer,
    /// The clients' weights `W_k`. If they start each round from W, they share one buffer.
    copies: Vec<Buffer>,
    average: Buffer,
}

impl<'a> Federation<'a> {
    pub(super) fn new(
        method: Method,
        network: Network,
        weights: Buffer,
        clients: Vec<Client<'a>>,
    ) -> Self {
        let copies = match method.averages {
            Averages::EveryRound => 1,
            Averages::Once => clients.len(),
        };
        Self {
            method,
            network,
            clients,
            copies: vec![weights.clone(); copies],
            average: weights.clone(),
            weights,
        }
    }

    /// Runs τ steps on every client, then averages the weights.
    pub(super) fn round(&mut self) {
        self.average.fill(ZERO);
        let scale = 1.0 / self.clients.len() as f32;
        let copies = self.copies.len();

        // 2: for each client k = 1, …, K:
        for (index, client) in self.clients.iter_mut().enumerate() {
            // 3: Wₖ ← W
            let copy = &mut self.copies[index % copies];
            if self.method.averages == Averages::EveryRound {
                copy.copy_from_slice(&self.weights);
            }

            // 4: repeat τ times:
            for _ in 0..self.method.local_steps {
                // 5: Wₖ ← Wₖ − η·(gradient at Wₖ on a batch of k's data)
                let rows = client.batches.draw(&mut client.rng).iter();
                let batch = rows.map(|row| client.images[*row as usize]);
                self.network.step(copy, batch, self.method.step_size);
            }

            let (average, copy) = (self.average.as_flattened_mut(), copy.as_flattened());
            widest_call(
                #[inline(always)]
                || {
                    for (average, weight) in average.iter_mut().zip(copy) {
                        *average += scale * weight;
                    }
                },
            );
        }

        // 6: W ← mean of all Wₖ
        std::mem::swap(&mut self.weights, &mut self.average);
    }

    /// Scores the server's weights.
    pub(super) fn score<'b>(&mut self, images: impl Iterator<Item = &'b Example>) -> Tally {
        self.network.score(&self.weights, images)
    }
}
