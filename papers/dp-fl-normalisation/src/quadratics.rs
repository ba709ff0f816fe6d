//! Clients with quadratic losses, whose local steps have a closed form.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use libm::sqrt;

use crate::server::{Bound, Clients};

/// Losses `f_i(w) = ½ Σ_j h_ij (w_j − m_ij)²`.
#[derive(Clone, Debug, PartialEq)]
pub struct Quadratics {
    /// The dimension d.
    pub dimension: usize,
    /// The curvatures `h_ij`, grouped by client.
    pub curvatures: Vec<f64>,
    /// The minimisers `m_ij`, grouped by client.
    pub minimisers: Vec<f64>,
}

/// The mean of quadratics, up to a constant.
#[derive(Clone, Debug, PartialEq)]
pub struct Mean {
    /// The mean of `h_ij` over clients.
    pub curvatures: Vec<f64>,
    /// The minimiser of the mean.
    pub minimiser: Vec<f64>,
}

impl Mean {
    /// Returns f(w) − f*, computed as a sum of squares to avoid cancellation near the minimiser.
    pub fn gap(&self, weights: &[f64]) -> f64 {
        self.curvatures
            .iter()
            .zip(&self.minimiser)
            .zip(weights)
            .map(|((h, m), w)| 0.5 * h * (w - m) * (w - m))
            .sum()
    }
}

impl Quadratics {
    /// Returns the number of clients n.
    pub fn clients(&self) -> usize {
        self.curvatures.len() / self.dimension
    }

    /// Returns the quadratics whose gradients equal the sum of the gradients over E local steps of
    /// size η. Each h becomes (1 − (1 − ηh)^E)/η.
    #[must_use]
    pub fn after(&self, step_size: f64, steps: usize) -> Self {
        let accumulated = |h: &f64| {
            let remaining = (0..steps).fold(1.0, |remaining, _| remaining * (1.0 - step_size * h));
            (1.0 - remaining) / step_size
        };
        Self {
            curvatures: self.curvatures.iter().map(accumulated).collect(),
            ..self.clone()
        }
    }

    /// Returns the mean loss over the clients.
    pub fn mean(&self) -> Mean {
        let mut curvatures = vec![0.0; self.dimension];
        let mut minimiser = vec![0.0; self.dimension];
        let scale = 1.0 / self.clients() as f64;
        for (index, (h, m)) in self.curvatures.iter().zip(&self.minimisers).enumerate() {
            curvatures[index % self.dimension] += scale * h;
            minimiser[index % self.dimension] += scale * h * m;
        }

        for (m, h) in minimiser.iter_mut().zip(&curvatures) {
            *m /= h;
        }
        Mean {
            curvatures,
            minimiser,
        }
    }

    /// Yields `f_i(w)` − `f_i`* and ‖∇`f_i(w)`‖ for each client.
    pub fn each(&self, weights: &[f64]) -> impl Iterator<Item = (f64, f64)> {
        let curvatures = self.curvatures.chunks_exact(self.dimension);
        let clients = curvatures.zip(self.minimisers.chunks_exact(self.dimension));
        clients.map(move |(curvatures, minimisers)| {
            let mut gap = 0.0;
            let mut square = 0.0;
            for ((h, m), w) in curvatures.iter().zip(minimisers).zip(weights) {
                let derivative = h * (w - m);
                gap += 0.5 * derivative * (w - m);
                square += derivative * derivative;
            }
            (gap, sqrt(square))
        })
    }
}

/// The number of clients processed together.
const LANES: usize = 16;

/// Quadratics in a SIMD-friendly layout.
#[derive(Clone, Debug)]
pub struct Packed {
    clients: usize,
    /// The curvatures `h_ij` by group of 16 clients and then by j. Unused lanes are 0.
    curvatures: Vec<[f64; LANES]>,
    /// The products `h_ij` `m_ij`, or empty if all are 0.
    offsets: Vec<[f64; LANES]>,
    sums: Vec<[f64; LANES]>,
    mean: Vec<f64>,
}

/// Returns one coordinate of the gradients of 16 clients.
#[inline(always)]
fn gradients<const HAS_OFFSETS: bool>(
    h: &[f64; LANES],
    offset: &[f64; LANES],
    w: f64,
) -> [f64; LANES] {
    let mut gradients = [0.0; LANES];
    for lane in 0..LANES {
        gradients[lane] = h[lane] * w - if HAS_OFFSETS { offset[lane] } else { 0.0 };
    }
    gradients
}

/// Arranges one value per client and coordinate in the layout of [`Packed`].
fn pack(quadratics: &Quadratics, value: impl Fn(usize) -> f64) -> Vec<[f64; LANES]> {
    let dimension = quadratics.dimension;
    let groups = quadratics.clients().div_ceil(LANES);
    let mut packed = vec![[0.0; LANES]; groups * dimension];
    for index in 0..quadratics.curvatures.len() {
        let (client, coordinate) = (index / dimension, index % dimension);
        packed[client / LANES * dimension + coordinate][client % LANES] = value(index);
    }
    packed
}

impl Packed {
    /// Packs the given quadratics.
    pub fn new(quadratics: &Quadratics) -> Self {
        let dimension = quadratics.dimension;
        let Quadratics {
            curvatures,
            minimisers,
            ..
        } = quadratics;
        let has_offsets = minimisers.iter().any(|m| m.abs() > 0.0);
        Self {
            clients: quadratics.clients(),
            curvatures: pack(quadratics, |index| curvatures[index]),
            offsets: if has_offsets {
                pack(quadratics, |index| curvatures[index] * minimisers[index])
            } else {
                Vec::new()
            },
            sums: vec![[0.0; LANES]; dimension],
            mean: vec![0.0; dimension],
        }
    }

    /// Sums the bounded gradients.
    #[inline(always)]
    fn sum<const HAS_OFFSETS: bool>(&mut self, weights: &[f64], bound: Bound) {
        self.sums.fill([0.0; LANES]);
        let dimension = weights.len();
        // Without offsets, any slice of the right length will do, because it is not read.
        let offsets = if HAS_OFFSETS {
            &self.offsets
        } else {
            &self.curvatures
        };

        let groups = self.curvatures.chunks_exact(dimension);
        for (curvatures, offsets) in groups.zip(offsets.chunks_exact(dimension)) {
            // The first pass finds each client's squared norm, and from it the factor.
            let mut factors = [0.0; LANES];
            for ((h, offset), w) in curvatures.iter().zip(offsets).zip(weights) {
                let gradients = gradients::<HAS_OFFSETS>(h, offset, *w);
                for lane in 0..LANES {
                    factors[lane] += gradients[lane] * gradients[lane];
                }
            }
            for factor in &mut factors {
                *factor = bound.factor(*factor);
            }

            let entries = curvatures.iter().zip(offsets).zip(weights);
            for (sum, ((h, offset), w)) in self.sums.iter_mut().zip(entries) {
                let gradients = gradients::<HAS_OFFSETS>(h, offset, *w);
                for lane in 0..LANES {
                    sum[lane] += factors[lane] * gradients[lane];
                }
            }
        }
    }
}

impl Clients for Packed {
    fn mean_message(&mut self, weights: &[f64], bound: Bound) -> &[f64] {
        vectorised_call(
            #[inline(always)]
            || {
                if self.offsets.is_empty() {
                    self.sum::<false>(weights, bound);
                } else {
                    self.sum::<true>(weights, bound);
                }
            },
        );

        let clients = self.clients as f64;
        for (mean, sums) in self.mean.iter_mut().zip(&self.sums) {
            *mean = sums.iter().sum::<f64>() / clients;
        }
        &self.mean
    }
}
