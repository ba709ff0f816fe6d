//! Bounds on a network's Lipschitz constant: AutoLip (AL) for any computation graph, and SeqLip
//! (SL) and related bounds for sequential networks.
//!
//! Numbered comments quote the pseudo-code of the paper's page. An [`Interface`] is the maximisation
//! over σ between two consecutive layers.

use harness_numerics::kernels::{axpy, dot, squared_norm};
use kit_spectra::{Matrix, Svd};
use libm::{exp, ldexp, lgamma};

use crate::interface::Interface;

/// A chain with SeqLip's bound on its Lipschitz constant.
#[derive(Clone, Debug)]
pub struct SeqLip {
    /// The layers.
    pub chain: Chain,
    /// The result of [`Chain::interfaces`].
    pub interfaces: Vec<Interface>,
    /// The maximum norm over all patterns, for each interface.
    pub maxima: Vec<f64>,
}

impl SeqLip {
    /// Solves the problem of each interface exactly.
    pub fn new(chain: Chain) -> Self {
        let interfaces = chain.interfaces();
        Self {
            // 6: max over σ of ‖Sₖ₊₁·Vₖ₊₁ᵀ·diag(σ)·Uₖ·Sₖ‖₂
            maxima: interfaces.iter().map(Interface::exact).collect(),
            interfaces,
            chain,
        }
    }

    /// Returns SL.
    pub fn bound(&self) -> f64 {
        // 4–6: the bound is the product of these maxima.
        self.maxima.iter().product()
    }

    /// Returns AL/SL.
    pub fn gain(&self) -> f64 {
        self.chain.autolip() / self.bound()
    }

    /// Returns the fraction by which a search underestimates SL.
    pub fn loss(&self, search: impl FnMut(&Interface) -> f64) -> f64 {
        1.0 - self.interfaces.iter().map(search).product::<f64>() / self.bound()
    }
}

/// Returns the interface between two layers. `full_values` selects each layer's singular values
/// instead of their square roots.
pub fn interface([earlier, later]: [&Svd; 2], full_values: [bool; 2]) -> Interface {
    // The two sides of diag(σ) in line 6: Sₖ₊₁·Vₖ₊₁ᵀ and Uₖ·Sₖ.
    Interface::new(
        scale_vectors(&later.right, &later.values, full_values[1]),
        scale_vectors(&earlier.left, &earlier.values, full_values[0]),
    )
}

/// Multiplies singular vectors by their values, or by the square roots, and returns one row per unit.
pub(crate) fn scale_vectors(vectors: &Matrix, values: &[f64], full_values: bool) -> Matrix {
    let factors: Vec<f64> = values
        .iter()
        .map(|s| if full_values { *s } else { s.sqrt() })
        .collect();
    vectors.scaled(&factors).transposed()
}

/// The linear layers `W₁`, …, `W_K` of a network whose activations have derivatives in [0, 1].
#[derive(Clone, Debug)]
pub struct Chain {
    /// The layers, from input to output.
    pub layers: Vec<Svd>,
}

impl Chain {
    /// Creates a chain from matrices with one row per output.
    pub fn new(matrices: &[Matrix]) -> Self {
        // 2: Uₖ, Sₖ, Vₖᵀ ← svd(Wₖ)
        Self {
            layers: matrices.iter().map(Matrix::svd).collect(),
        }
    }

    /// Returns the K − 1 problems whose maxima multiply to SL. An inner layer contributes the
    /// square roots of its singular values to each of its two interfaces.
    pub fn interfaces(&self) -> Vec<Interface> {
        let last = self.layers.len() - 1;
        (0..last)
            .map(|k| {
                // 3: if 1 < k < K:  Sₖ ← √Sₖ
                let full_values = [k == 0, k + 1 == last];
                interface([&self.layers[k], &self.layers[k + 1]], full_values)
            })
            .collect()
    }

    /// Returns AL = Π ‖`W_k`‖, which is [`autolip`] for a chain.
    pub fn autolip(&self) -> f64 {
        let layers = self.layers.iter().enumerate();
        let nodes: Vec<_> = layers.map(|(k, layer)| vec![(k, layer.norm())]).collect();
        autolip(&nodes)
    }

    /// Returns the product of the Frobenius norms.
    pub fn frobenius(&self) -> f64 {
        self.layers
            .iter()
            .map(|layer| layer.values.iter().map(|s| s * s).sum::<f64>())
            .product::<f64>()
            .sqrt()
    }

    /// Returns the bound of the authors' released function with its transpose corrected, given the
    /// exact maxima of [`Chain::interfaces`]. It takes square roots at both ends too, and skips the
    /// search before a layer of rank 1. See [`crate::released`] for the function as released.
    pub fn released(&self, maxima: &[f64]) -> f64 {
        let last = self.layers.len() - 1;
        let outer_factor = (self.layers[0].norm() * self.layers[last].norm()).sqrt();
        let factors = maxima.iter().enumerate().map(|(k, maximum)| {
            let pair = [&self.layers[k], &self.layers[k + 1]];
            if pair[1].values.len() == 1 {
                (pair[0].norm() * pair[1].norm()).sqrt()
            } else if k == 0 || k + 1 == last {
                interface(pair, [false; 2]).exact()
            } else {
                *maximum
            }
        });
        outer_factor * factors.product::<f64>()
    }

    /// Returns the search-free bound AV = 2^(1−K) `t_K`, with `t₀ = 1` and `t_m = Σ_{k<m} t_k
    /// ‖W_m⋯W_{k+1}‖`. It follows from writing each activation's derivative as ½ ± ½.
    pub fn searchless(&self) -> f64 {
        // W_m⋯W_{k+1} for every k < m.
        let mut products: Vec<Matrix> = Vec::new();
        average_over_splits(self.layers.len(), |last| {
            let matrix = self.layers[last].matrix();
            products = products
                .iter()
                .map(|product| matrix.times(product))
                .collect();
            products.push(matrix);
            products.iter().map(Matrix::norm).collect()
        })
    }

    /// Returns, for each interface, the theorem's factor √((1−r−r′)m² + r + r′ + rr′) and its limit
    /// m for r, r′ → 0. Here r and r′ are each layer's ratio of the second singular value to the
    /// first, and m is [`largest_partial_sum`] of their top singular vectors.
    pub fn theorem(&self) -> Vec<[f64; 2]> {
        self.layers
            .windows(2)
            .map(|pair| {
                let second = |layer: &Svd| layer.values.get(1).map_or(0.0, |s| s / layer.norm());
                let (r, s) = (second(&pair[0]), second(&pair[1]));
                let m = largest_partial_sum(pair[0].left.row(0), pair[1].right.row(0));
                [((1.0 - r - s) * m * m + r + s + r * s).sqrt(), m]
            })
            .collect()
    }

    /// Keeps the `rank` largest singular values of each layer, which is the authors' heuristic for
    /// wide layers. Values computed from the result are no longer bounds.
    #[must_use]
    pub fn truncated(&self, rank: usize) -> Self {
        let layers = self.layers.iter().map(|layer| {
            let kept: Vec<usize> = (0..rank.min(layer.values.len())).collect();
            Svd {
                values: layer.values[..kept.len()].to_vec(),
                left: layer.left.select(&kept),
                right: layer.right.select(&kept),
            }
        });
        Self {
            layers: layers.collect(),
        }
    }

    /// Returns the greedy estimate of SL, which may be too small.
    pub fn greedy(&self) -> f64 {
        self.interfaces().iter().map(Interface::greedy).product()
    }

    /// Returns the aligned network: each layer's inputs are reflected so that its top right
    /// singular vector equals the top left one of the previous layer. The singular values are
    /// unchanged, and the activation pattern σ = 1 attains AL, so SL = AL.
    #[must_use]
    pub fn aligned(&self) -> Self {
        let mut aligned = self.clone();
        for k in 1..self.layers.len() {
            let target = self.layers[k - 1].left.row(0);
            let right = &mut aligned.layers[k].right;
            let mirror: Vec<f64> = right
                .row(0)
                .iter()
                .zip(target)
                .map(|(v, u)| v - u)
                .collect();

            let square = squared_norm(&mirror);
            if square > 0.0 {
                for row in 0..right.rows {
                    let row = right.row_mut(row);
                    axpy(-2.0 * dot(row, &mirror) / square, &mirror, row);
                }
            }
        }
        aligned
    }
}

/// Returns AutoLip's bound for the last node: `L_k = Σ max‖∂ᵢg_k‖ Lᵢ`, with `L₀ = 1` for the input.
/// Each node lists its parents and the maximum norm of its derivative with respect to each. A node
/// without parents is a constant.
pub fn autolip(nodes: &[Vec<(usize, f64)>]) -> f64 {
    let mut constants = vec![1.0];
    for parents in nodes {
        let terms = parents.iter().map(|(node, norm)| norm * constants[*node]);
        constants.push(terms.sum());
    }
    constants[constants.len() - 1]
}

/// Returns the bound of [`Chain::searchless`]. `norms` is called for each layer in turn, and returns
/// the norms of the blocks that end there, longest first.
pub(crate) fn average_over_splits(layers: usize, mut norms: impl FnMut(usize) -> Vec<f64>) -> f64 {
    let mut sums: Vec<f64> = vec![1.0];
    for last in 0..layers {
        let terms = sums.iter().zip(norms(last));
        sums.push(terms.map(|(sum, norm)| sum * norm).sum());
    }
    ldexp(sums[layers], 1 - layers as i32)
}

/// Returns m = `max_σ` |Σ σᵢuᵢvᵢ|: the larger of the sums of the positive and of the negative
/// terms.
pub fn largest_partial_sum(u: &[f64], v: &[f64]) -> f64 {
    let mut positive = 0.0;
    let mut negative = 0.0;
    for (u, v) in u.iter().zip(v) {
        let term = u * v;
        positive += term.max(0.0);
        negative -= term.min(0.0);
    }
    f64::max(positive, negative)
}

/// Returns `f_n`, the mean of [`largest_partial_sum`] over independent uniform unit vectors in Rⁿ,
/// n ≥ 2. It is 5/8 at n = 3 and tends to 1/π.
pub fn mean_partial_sum(n: f64) -> f64 {
    // The mean of |uᵢ|.
    let entry = exp(lgamma(0.5 * n) - lgamma(0.5 * (n + 1.0))) / std::f64::consts::PI.sqrt();
    0.5 * entry + 0.5 * n * entry * entry
}
