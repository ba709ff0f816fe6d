//! Local SGD: each client takes several steps on its own examples, and the weights are then
//! averaged.
//!
//! Numbered comments quote the pseudo-code of the paper's page.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_nets::{Network, Workspace};
use kit_optimisers::descend;
use kit_training::{Batch, Batches, Examples};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

impl<'a, T: Real> LocalSgd<'a, T> {
    /// Runs τ steps on every client, then averages the weights.
    pub fn round(&mut self) {
        self.average.fill(T::ZERO);
        let scale = T::from_f64(1.0 / self.clients.len() as f64);

        // 2: for each client k = 1, …, K:
        for index in 0..self.clients.len() {
            // 3: Wₖ ← W
            if self.method.averages == Averages::EveryRound {
                self.clients[index].weights.copy_from_slice(&self.weights);
            }

            // 4: repeat τ times:
            for _ in 0..self.method.local_steps {
                self.step(index);
            }

            let client_weights = &self.clients[index].weights;
            for (average, weight) in self.average.iter_mut().zip(client_weights) {
                *average += scale * *weight;
            }
        }

        // 6: W ← mean of all Wₖ. The standard method has no momentum.
        let momentum = T::from_f64(self.method.momentum);
        let changes = self.change.iter_mut().zip(&self.average);
        for (weight, (change, average)) in self.weights.iter_mut().zip(changes) {
            let next = *average + momentum * *change;
            *change = next - *weight;
            *weight = next;
        }
    }

    /// Takes one local step on the client with the given index.
    fn step(&mut self, index: usize) {
        let client = &mut self.clients[index];
        let examples = match &mut self.batches {
            None => client.examples,
            Some((batches, rng)) => {
                self.batch.gather(client.examples, batches.draw(rng));
                self.batch.examples()
            }
        };

        // 5: Wₖ ← Wₖ − η·(gradient at Wₖ on a batch of k's data)
        self.gradient.fill(T::ZERO);
        self.network.add_gradient(
            &client.weights,
            examples.inputs,
            examples.targets,
            T::from_f64(1.0 / examples.rows() as f64),
            &mut self.workspace,
            &mut self.gradient,
        );
        let step_size = T::from_f64(self.method.step_size);
        let trained = &mut client.weights[..self.trained];
        vectorised_call(
            #[inline(always)]
            || descend(step_size, trained, &self.gradient),
        );
    }

    /// Creates clients that start from the same weights and use full gradients.
    pub fn new(
        method: Method,
        network: &'a Network<T>,
        weights: &[T],
        examples: Vec<Examples<'a, T>>,
    ) -> Self {
        let client = |examples| Client {
            examples,
            weights: weights.to_vec(),
        };
        Self {
            network,
            clients: examples.into_iter().map(client).collect(),
            weights: weights.to_vec(),
            trained: weights.len(),
            method,
            batches: None,
            change: vec![T::ZERO; weights.len()],
            average: vec![T::ZERO; weights.len()],
            gradient: vec![T::ZERO; weights.len()],
            batch: Batch::default(),
            workspace: Workspace::default(),
        }
    }

    /// Switches to mini-batches of `size` examples, drawn with replacement.
    pub fn draw_batches(&mut self, size: usize, rng: ChaCha8Rng) {
        let rows = self.clients[0].examples.rows();
        self.batches = Some((Batches::with_replacement(rows, size), rng));
    }

    /// Returns the mean loss and the accuracy of W over all examples.
    pub fn loss_and_accuracy(&mut self) -> [f64; 2] {
        let scale = 1.0 / self.clients.len() as f64;
        let mut loss = 0.0;
        let mut accuracy = 0.0;
        for Client { examples, .. } in &self.clients {
            let workspace = &mut self.workspace;
            self.network
                .forward(&self.weights, examples.inputs, workspace);
            loss += scale * examples.mean_loss(workspace);
            accuracy += scale * examples.accuracy(workspace);
        }
        [loss, accuracy]
    }

    /// Returns the mean loss of W over all examples.
    pub fn loss(&mut self) -> f64 {
        self.loss_and_accuracy()[0]
    }
}

/// The state of clients that train one network together.
#[derive(Clone, Debug)]
pub struct LocalSgd<'a, T> {
    /// The network architecture.
    pub network: &'a Network<T>,
    /// The clients, which all hold the same number of examples.
    pub clients: Vec<Client<'a, T>>,
    /// The server's weights W, from which the next round starts.
    pub weights: Vec<T>,
    /// The number of leading weights that are trained. The rest are fixed.
    pub trained: usize,
    method: Method,
    batches: Option<(Batches, ChaCha8Rng)>,
    /// The change of W in the last round, for momentum.
    change: Vec<T>,
    average: Vec<T>,
    gradient: Vec<T>,
    batch: Batch<T>,
    workspace: Workspace<T>,
}

/// A client with its own examples and weights.
#[derive(Clone, Debug)]
pub struct Client<'a, T> {
    /// The client's private examples.
    pub examples: Examples<'a, T>,
    /// The weights `W_k` after the client's last step.
    pub weights: Vec<T>,
}

/// The hyperparameters of local SGD.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Method {
    /// The local step size η.
    pub step_size: f64,
    /// The number of local steps τ per round. With 1, this is synchronous gradient descent.
    pub local_steps: usize,
    /// The server momentum β.
    pub momentum: f64,
    /// The averaging schedule.
    pub averages: Averages,
}

/// The schedule for averaging the clients' weights.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Averages {
    /// In every round, with each client continuing from the average.
    #[default]
    EveryRound,
    /// Only at the end, with each client continuing from its own weights.
    Once,
}

impl Method {
    /// Creates the standard method: no momentum, and averaging in every round.
    pub const fn plain(step_size: f64, local_steps: usize) -> Self {
        Self {
            step_size,
            local_steps,
            momentum: 0.0,
            averages: Averages::EveryRound,
        }
    }
}
