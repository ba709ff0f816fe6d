//! The interpolation weights against NumPy 2.4.6. No authors' code is known.

use lpi_gd::fast::interpolation::Grid;

use crate::close;

/// The input is `exp(sin 5y₁ + y₁ y_d)` at the nodes y, with Epanechnikov weights of bandwidth
/// (l + 2)/m. The expected values are the intercepts of `numpy.polyfit` in one dimension and of
/// `numpy.linalg.lstsq` in two.
#[test]
fn weights_give_the_weighted_least_squares_fit() {
    let cases: [(&[f64], usize, usize, f64); 4] = [
        (&[0.37], 12, 1, 2.647_793_902_869_08),
        (&[0.11], 12, 3, 1.726_469_020_620_71),
        (&[0.37, 0.82], 10, 2, 3.358_022_420_632),
        (&[0.13, 0.56], 14, 5, 1.962_809_259_514_08),
    ];
    for (x, per_axis, degree, expected) in cases {
        let grid = Grid::new(per_axis, x.len(), degree).expect("a valid grid");
        let (nodes, mut fit) = (grid.nodes(), 0.0);
        grid.weights(x, |node, weight| {
            let y = nodes.get(node);
            fit += weight * libm::exp(libm::sin(5.0 * y[0]) + y[0] * y[y.len() - 1]);
        });
        close(fit, expected, 1e-11);
    }
}
