//! Data-parallel SGD with every compressor, on dense vectors.

use std::f64::consts::E;

use harness_numerics::random::{select_front, shuffle, uniform_below};
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use super::stream;
use super::vector::{add, mean, norm, scale};

/// A function that returns the mean gradient at a point over some rows.
pub(super) type Gradient<'a> = &'a mut dyn FnMut(&[f64], &[u32]) -> Vec<f64>;

/// Partitions the rows at random.
pub(super) fn random_shards(rows: usize, nodes: usize) -> Vec<Vec<u32>> {
    let mut order: Vec<u32> = (0..rows as u32).collect();
    shuffle(&mut stream("split", ""), &mut order);
    shards(order, nodes)
}

/// Cuts the rows into nearly equal parts, with the longer ones first.
pub(super) fn shards(mut order: Vec<u32>, nodes: usize) -> Vec<Vec<u32>> {
    let mut shards = Vec::new();
    for remaining in (1..=nodes).rev() {
        shards.push(order.drain(..order.len().div_ceil(remaining)).collect());
    }
    shards
}

/// Returns the bits of one value with its index.
fn entry_bits(n: f64) -> f64 {
    32.0 + libm::log2(n).ceil()
}

pub(super) struct Compressor {
    /// A value of the axis `method`, or `signs-ef` for compact top-k.
    pub(super) method: &'static str,
    pub(super) k: usize,
    rng: ChaCha8Rng,
    order: Vec<usize>,
}

impl Compressor {
    pub(super) fn new(method: &'static str, k: usize, n: usize, substream: &str) -> Self {
        let mut rng = stream("compressor", substream);
        let mut order: Vec<usize> = (0..n).collect();
        if method == "cyclic-ef" {
            shuffle(&mut rng, &mut order);
        }
        Self {
            method,
            k,
            rng,
            order,
        }
    }

    /// Returns the compressed vector and its bits.
    pub(super) fn compress(&mut self, a: &[f64]) -> (Vec<f64>, f64) {
        let n = a.len() as f64;
        let k = self.k as f64;
        match self.method {
            "dense" => (a.to_vec(), 32.0 * n),
            "topk-ef" | "topk-noef" => (top_k(a, self.k), k * entry_bits(n)),
            "signs-ef" => {
                let kept = top_k(a, self.k);
                let magnitude = kept.iter().map(|x| x.abs()).sum::<f64>() / k;
                let signs: Vec<f64> = kept
                    .iter()
                    .map(|x| f64::from(*x > 0.0) - f64::from(*x < 0.0))
                    .collect();
                (scale(magnitude, &signs), coded_bits(k, n, 1.0))
            }
            "randk-ef" | "randk-noef" | "randk-unbiased" => {
                select_front(&mut self.rng, &mut self.order, self.k);
                let factor = if self.method == "randk-unbiased" {
                    n / k
                } else {
                    1.0
                };
                (
                    scale(factor, &keep(a, &self.order[..self.k])),
                    32.0 * k + 64.0,
                )
            }
            "cyclic-ef" => {
                let sent = keep(a, &self.order[..self.k]);
                self.order.rotate_left(self.k);
                (sent, 32.0 * k + 64.0)
            }
            "onebit-ef" => {
                let (negative, positive): (Vec<f64>, Vec<f64>) = a.iter().partition(|x| **x < 0.0);
                let means = [mean(&positive), mean(&negative)];
                (
                    a.iter().map(|x| means[usize::from(*x < 0.0)]).collect(),
                    n + 64.0,
                )
            }
            "qsgd-1" => self.quantise(a, 1.0, 1.0),
            "qsgd-7" => self.quantise(a, 7.0, 4.0),
            other => panic!("unknown method {other}"),
        }
    }

    /// Rounds stochastically. The tests' messages are sparse enough for the sparse encoding.
    fn quantise(&mut self, a: &[f64], levels: f64, value_bits: f64) -> (Vec<f64>, f64) {
        let unit = norm(a) / levels;
        let mut sent = Vec::new();
        for x in a {
            let dither = f64::from(self.rng.next_u32()) / libm::exp2(32.0);
            sent.push(x.signum() * unit * (x.abs() / unit + dither).floor());
        }
        let count = sent.iter().filter(|x| **x != 0.0).count();
        (sent, coded_bits(count as f64, a.len() as f64, value_bits))
    }
}

/// Returns the bits of one magnitude, and of `count` values with entropy-coded gaps.
fn coded_bits(count: f64, n: f64, value_bits: f64) -> f64 {
    32.0 + (count * (libm::log2(E * n / count.max(1.0)) + value_bits)).ceil()
}

pub(super) fn top_k(a: &[f64], k: usize) -> Vec<f64> {
    let mut order: Vec<usize> = (0..a.len()).collect();
    order.sort_by(|&i, &j| a[j].abs().total_cmp(&a[i].abs()));
    keep(a, &order[..k])
}

pub(super) fn keep(a: &[f64], indices: &[usize]) -> Vec<f64> {
    let mut kept = vec![0.0; a.len()];
    for &i in indices {
        kept[i] = a[i];
    }
    kept
}

pub(super) struct Node {
    pub(super) compressor: Compressor,
    pub(super) residual: Vec<f64>,
    pub(super) sent: Vec<f64>,
    velocity: Vec<f64>,
    shard: Vec<u32>,
    unread: Vec<u32>,
    rng: ChaCha8Rng,
}

impl Node {
    fn draw_row(&mut self, reshuffles: bool) -> u32 {
        if !reshuffles {
            return self.shard[uniform_below(&mut self.rng, self.shard.len() as u32) as usize];
        }
        if self.unread.is_empty() {
            shuffle(&mut self.rng, &mut self.shard);
            self.unread.clone_from(&self.shard);
        }
        self.unread.pop().expect("a row")
    }
}

#[derive(Default)]
pub(super) struct Sgd {
    pub(super) v: Vec<f64>,
    /// The auxiliary iterate, which applies the uncompressed updates.
    pub(super) x: Vec<f64>,
    pub(super) nodes: Vec<Node>,
    pub(super) steps: u64,
    pub(super) batch: usize,
    pub(super) momentum: f64,
    pub(super) reshuffles: bool,
    /// The weight λ of a penalty (λ/2)‖v‖², whose gradient the nodes add in turn.
    pub(super) shared_ridge: f64,
    /// The bits that the average node has sent and received.
    pub(super) bits_up: f64,
    pub(super) bits_down: f64,
}

impl Sgd {
    pub(super) fn new(start: &[f64], shards: &[Vec<u32>], method: &'static str, k: usize) -> Self {
        let n = start.len();
        let mut nodes = Vec::new();
        for (p, shard) in shards.iter().enumerate() {
            let name = format!("node={p}");
            nodes.push(Node {
                compressor: Compressor::new(method, k, n, &name),
                residual: vec![0.0; n],
                sent: Vec::new(),
                velocity: vec![0.0; n],
                shard: shard.clone(),
                unread: Vec::new(),
                rng: stream("batch", &name),
            });
        }
        Self {
            v: start.to_vec(),
            x: start.to_vec(),
            nodes,
            batch: 1,
            ..Self::default()
        }
    }

    /// Takes one step, and returns the mean of the compressors' inputs.
    pub(super) fn step(&mut self, alpha: f64, gradient: Gradient<'_>) -> Vec<f64> {
        let v = self.v.clone();
        let count = self.nodes.len() as f64;
        let turn = self.steps as usize % self.nodes.len();
        let mut mean_input = vec![0.0; v.len()];

        for (p, node) in self.nodes.iter_mut().enumerate() {
            let rows: Vec<u32> = (0..self.batch)
                .map(|_| node.draw_row(self.reshuffles))
                .collect();
            let mut g = gradient(&v, &rows);
            if p == turn {
                g = add(&g, count * self.shared_ridge, &v);
            }
            node.velocity = add(&g, self.momentum, &node.velocity);

            let input = add(&node.residual, alpha, &node.velocity);
            let (sent, bits) = node.compressor.compress(&input);
            if node.compressor.method.ends_with("-ef") {
                node.residual = add(&input, -1.0, &sent);
            }

            self.v = add(&self.v, -1.0 / count, &sent);
            self.x = add(&self.x, -alpha / count, &node.velocity);
            mean_input = add(&mean_input, 1.0 / count, &input);
            self.bits_up += bits / count;
            node.sent = sent;
        }

        self.bits_down += self.broadcast_bits();
        self.steps += 1;
        mean_input
    }

    /// Returns the bits of the mean message, as a sparse or a dense vector.
    fn broadcast_bits(&self) -> f64 {
        let n = self.v.len() as f64;
        if self.nodes[0].compressor.method == "dense" {
            return 32.0 * n;
        }
        let support =
            (0..self.v.len()).filter(|&i| self.nodes.iter().any(|node| node.sent[i] != 0.0));
        (support.count() as f64 * entry_bits(n)).min(32.0 * n)
    }
}
