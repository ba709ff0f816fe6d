//! Our variant of MSPD with a decaying step size, as plain Rust. No experiment runs it; it is the
//! reference for the `decay` of [`Mspd`](super::Mspd).

use faer::Mat;
use kit_linalg::ordered::product;

use super::plain::{Schedule, project};

/// Returns X after each round, for the arguments of [`minimise`](super::plain::minimise).
///
/// The step size of round t is η·(1 − t/T)ᵖ for p = `decay`. The paper has p = 0. Our variant with p > 0
/// has no guarantee, and its result is the last X.
pub fn iterates(
    w: &Mat<f64>,
    g: impl Fn(&Mat<f64>) -> Mat<f64>,
    d: usize,
    radius: f64,
    schedule: Schedule,
    decay: f64,
) -> Vec<Mat<f64>> {
    let mut eta = schedule.eta;
    let zero = Mat::<f64>::zeros(w.nrows(), d);
    let (mut x, mut p, mut y) = (zero.clone(), zero.clone(), zero);

    let mut records = Vec::new();
    for t in 0..schedule.outer {
        y -= product(w, 2.0 * &x - &p);
        p.clone_from(&x);
        for m in (0..schedule.inner).map(|m| m as f64) {
            x = (m * &x + 2.0 * (&p + &y - eta * g(&x))) / (m + 2.0);
            x.row_iter_mut().for_each(|row| project(row, radius));
        }
        records.push(x.clone());

        // Y balances η·G(X), so it decays with η.
        let factor = libm::pow(1.0 - 1.0 / (schedule.outer - t) as f64, decay);
        eta *= factor;
        y *= factor;
    }
    records
}
