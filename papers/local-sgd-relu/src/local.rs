//! Local SGD: every client takes some steps on its own examples, then their weights are averaged.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_nets::{Network, Workspace};
use kit_optimisers::descend;
use kit_training::{Batch, Batches, Examples};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

/// How the clients train.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Method {
    /// η.
    pub step_size: f64,
    /// τ, the steps between two averages. With 1 this is synchronous gradient descent.
    pub local_steps: usize,
    /// β, the share of its last change that the average makes again.
    pub momentum: f64,
    /// When the weights are averaged.
    pub averages: Averages,
}

/// When the clients' weights are averaged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Averages {
    /// In every round, and each client goes on from the average.
    #[default]
    EveryRound,
    /// At the end only: each client goes on from its own weights.
    Once,
}

impl Method {
    /// Without momentum, with an average in every round.
    pub const fn plain(step_size: f64, local_steps: usize) -> Self {
        Self {
            step_size,
            local_steps,
            momentum: 0.0,
            averages: Averages::EveryRound,
        }
    }
}

/// A client with its own examples and weights.
#[derive(Clone, Debug)]
pub struct Client<'a, T> {
    /// What only this client sees.
    pub examples: Examples<'a, T>,
    /// `W_k`, after its last step.
    pub weights: Vec<T>,
}

/// Clients that train one network together.
#[derive(Clone, Debug)]
pub struct LocalSgd<'a, T> {
    /// The shape of the network.
    pub network: &'a Network<T>,
    /// The clients, which hold equally many examples.
    pub clients: Vec<Client<'a, T>>,
    /// W, from which the next round starts.
    pub weights: Vec<T>,
    /// How many weights are trained: the first ones. The others stay.
    pub trained: usize,
    method: Method,
    batches: Option<(Batches, ChaCha8Rng)>,
    change: Vec<T>,
    average: Vec<T>,
    gradient: Vec<T>,
    batch: Batch<T>,
    workspace: Workspace<T>,
}

impl<'a, T: Real> LocalSgd<'a, T> {
    /// All clients start from the same weights and take full gradients.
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

    /// From now on each step takes a few of the client's examples, drawn with replacement.
    pub fn draw_batches(&mut self, size: usize, rng: ChaCha8Rng) {
        let rows = self.clients[0].examples.rows();
        self.batches = Some((Batches::with_replacement(rows, size), rng));
    }

    /// τ steps of every client, then one average.
    pub fn round(&mut self) {
        self.average.fill(T::ZERO);
        let share = T::from_f64(1.0 / self.clients.len() as f64);
        for place in 0..self.clients.len() {
            if self.method.averages == Averages::EveryRound {
                self.clients[place].weights.copy_from_slice(&self.weights);
            }
            for _ in 0..self.method.local_steps {
                self.step(place);
            }
            let own = &self.clients[place].weights;
            for (average, weight) in self.average.iter_mut().zip(own) {
                *average += share * *weight;
            }
        }
        let momentum = T::from_f64(self.method.momentum);
        let changes = self.change.iter_mut().zip(&self.average);
        for (weight, (change, average)) in self.weights.iter_mut().zip(changes) {
            let next = *average + momentum * *change;
            *change = next - *weight;
            *weight = next;
        }
    }

    /// `W_k` ← `W_k` − η ∇`F_k(W_k)`.
    fn step(&mut self, place: usize) {
        let client = &mut self.clients[place];
        let examples = match &mut self.batches {
            None => client.examples,
            Some((batches, rng)) => {
                self.batch.gather(client.examples, batches.draw(rng));
                self.batch.examples()
            }
        };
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

    /// The mean loss of W over all examples, and the share of them that W classifies correctly.
    pub fn loss_and_accuracy(&mut self) -> [f64; 2] {
        let share = 1.0 / self.clients.len() as f64;
        let mut means = [0.0; 2];
        for Client { examples, .. } in &self.clients {
            let workspace = &mut self.workspace;
            self.network
                .forward(&self.weights, examples.inputs, workspace);
            means[0] += share * examples.mean_loss(workspace);
            means[1] += share * examples.accuracy(workspace);
        }
        means
    }

    /// The mean loss of W over all examples.
    pub fn loss(&mut self) -> f64 {
        self.loss_and_accuracy()[0]
    }
}
