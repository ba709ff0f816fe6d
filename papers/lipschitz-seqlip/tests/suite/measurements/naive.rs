//! The bounds of the fact sheet's section 3, for weight matrices in the order from input to output.

use kit_spectra::Matrix;
use libm::pow;
use lipschitz_seqlip::interface::Interface;

/// Returns all vectors of zeros and ones.
pub(super) fn patterns(units: usize) -> impl Iterator<Item = Vec<f64>> {
    (0..1_u32 << units).map(move |bits| (0..units).map(|i| f64::from(bits >> i & 1)).collect())
}

/// Returns the maximum of ‖later · diag(σ) · earlier‖.
pub(super) fn max_over_patterns([earlier, later]: &[Matrix; 2]) -> f64 {
    patterns(earlier.rows)
        .map(|sigma| later.times(&earlier.scaled(&sigma)).norm())
        .fold(0.0, f64::max)
}

/// Returns U·Sᵖ and Sᵖ·Vᵀ around each activation, with at most `rank` singular values.
///
/// The exponent p is ½ for the inner layers, and `outer_exponent` for the first and the last.
pub(super) fn factors(maps: &[Matrix], outer_exponent: f64, rank: usize) -> Vec<[Matrix; 2]> {
    let mut halves = Vec::new();
    for (k, svd) in maps.iter().map(Matrix::svd).enumerate() {
        let p = if k == 0 || k + 1 == maps.len() {
            outer_exponent
        } else {
            0.5
        };
        let powers: Vec<f64> = svd.values.iter().take(rank).map(|s| pow(*s, p)).collect();
        let kept: Vec<usize> = (0..powers.len()).collect();
        halves.push(svd.right.select(&kept).scaled(&powers));
        halves.push(svd.left.select(&kept).scaled(&powers).transposed());
    }
    halves[1..].as_chunks().0.to_vec()
}

pub(super) fn autolip(maps: &[Matrix]) -> f64 {
    maps.iter().map(Matrix::norm).product()
}

pub(super) fn seqlip(maps: &[Matrix]) -> f64 {
    factors(maps, 1.0, usize::MAX)
        .iter()
        .map(max_over_patterns)
        .product()
}

/// Returns the estimate of a heuristic search, with at most `rank` singular values per layer.
pub(super) fn estimate(maps: &[Matrix], rank: usize, search: fn(&Interface) -> f64) -> f64 {
    factors(maps, 1.0, rank)
        .into_iter()
        .map(|[earlier, later]| search(&Interface::new(later.transposed(), earlier)))
        .product()
}

/// Returns the authors' function with its transpose corrected.
pub(super) fn corrected(maps: &[Matrix]) -> f64 {
    let mut bound = (maps[0].norm() * maps[maps.len() - 1].norm()).sqrt();
    for pair in factors(maps, 0.5, usize::MAX) {
        let has_scalar_output = pair[1].rows == 1;
        bound *= if has_scalar_output {
            autolip(&pair)
        } else {
            max_over_patterns(&pair)
        };
    }
    bound
}

/// Returns the product of the blocks' norms, averaged over all ways to cut the layers into blocks.
pub(super) fn searchless(maps: &[Matrix]) -> f64 {
    let [first, second, rest @ ..] = maps else {
        return maps[0].norm();
    };
    let merged = [&[second.times(first)], rest].concat();
    f64::midpoint(first.norm() * searchless(&maps[1..]), searchless(&merged))
}

/// Returns the bound of Theorem 3, relative to the product of the norms.
pub(super) fn theorem(maps: &[Matrix]) -> f64 {
    let factor = |pair: &[Matrix]| {
        let layers = [pair[0].svd(), pair[1].svd()];
        let m = max_over_patterns(&[
            layers[0].left.select(&[0]).transposed(),
            layers[1].right.select(&[0]),
        ]);
        let [r, s] = layers.map(|svd| svd.values.get(1).unwrap_or(&0.0) / svd.values[0]);
        (m * m + (r + s) * (1.0 - m * m) + r * s).sqrt()
    };
    maps.windows(2).map(factor).product()
}
