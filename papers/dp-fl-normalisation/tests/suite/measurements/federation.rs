//! The pseudo-code of the paper's page, without closed forms, Gram matrices or SIMD.

use dp_fl_normalisation::privacy::Epsilon;
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::normal::normal_vector;
use harness_testkit::Cells;

/// Returns x + a·y.
pub(super) fn add(x: &[f64], a: f64, y: &[f64]) -> Vec<f64> {
    let mut sum = x.to_vec();
    axpy(a, y, &mut sum);
    sum
}

pub(super) fn mean<T>(items: &[T], value: impl Fn(&T) -> f64) -> f64 {
    items.iter().map(value).sum::<f64>() / items.len() as f64
}

/// Returns u = (w − v)/η, where v is the result of gradient descent from w.
pub(super) fn local_update(
    w: &[f64],
    eta: f64,
    steps: usize,
    gradient: impl Fn(&[f64]) -> Vec<f64>,
) -> Vec<f64> {
    let v = (0..steps).fold(w.to_vec(), |v, _| add(&v, -eta, &gradient(&v)));
    w.iter().zip(v).map(|(w, v)| (w - v) / eta).collect()
}

/// A value of the axis `method`, with its norm bound C.
#[derive(Clone, Copy)]
pub(super) struct Rule {
    pub(super) method: &'static str,
    pub(super) bound: f64,
}

impl Rule {
    pub(super) const AVERAGING: Self = Self {
        method: "clip",
        bound: f64::INFINITY,
    };

    pub(super) fn factor(self, update: &[f64]) -> f64 {
        if self.method == "clip" && norm(update) <= self.bound {
            1.0
        } else {
            self.bound / norm(update)
        }
    }
}

/// Returns σz for each draw and round. Without privacy, it is zero.
pub(super) fn noise(
    cells: &Cells,
    epsilon: Option<Epsilon>,
    clients: usize,
    [draws, rounds, dimension]: [usize; 3],
) -> Vec<Vec<f64>> {
    let sigma = epsilon.map_or(0.0, |epsilon| epsilon.noise(clients, rounds));
    let rng = &mut cells.stream("noise");
    (0..draws)
        .map(|_| normal_vector(rng, sigma, rounds * dimension))
        .collect()
}

/// The runs with one server step length βC.
pub(super) struct Candidate {
    /// Its position in the grid.
    pub(super) index: usize,
    pub(super) loss: f64,
    pub(super) ends: Vec<Vec<f64>>,
}

pub(super) trait Federation {
    fn start(&self) -> Vec<f64>;

    fn updates(&self, w: &[f64]) -> Vec<Vec<f64>>;

    /// Returns the loss on which step sizes are tuned.
    fn loss(&self, w: &[f64]) -> f64;

    fn update_norms(&self, w: &[f64]) -> Vec<f64> {
        self.updates(w).iter().map(|update| norm(update)).collect()
    }

    /// Returns the weights after one round without noise.
    fn round(&self, w: &[f64], rule: Rule, beta: f64) -> Vec<f64> {
        let updates = self.updates(w);
        let mut next = w.to_vec();
        for update in &updates {
            axpy(
                -beta * rule.factor(update) / updates.len() as f64,
                update,
                &mut next,
            );
        }
        next
    }

    fn best(&self, rule: Rule, reaches: &[f64], noise: &[Vec<f64>]) -> Candidate {
        let candidates = reaches.iter().enumerate().map(|(index, reach)| {
            let mut ends = vec![self.start(); noise.len()];
            for (w, draw) in ends.iter_mut().zip(noise) {
                for sigma_z in draw.chunks(w.len()) {
                    *w = add(&self.round(w, rule, reach / rule.bound), -reach, sigma_z);
                }
            }
            Candidate {
                index,
                loss: mean(&ends, |w| self.loss(w)),
                ends,
            }
        });
        candidates
            .min_by(|a, b| a.loss.total_cmp(&b.loss))
            .expect("the grid is not empty")
    }
}

/// Returns `count` values that double from `first`.
pub(super) fn doubling(first: f64, count: u32) -> Vec<f64> {
    (0..count)
        .map(|index| first * f64::from(1 << index))
        .collect()
}
