//! Two alternatives to Nesterov momentum as plain Rust. Both start at 0 with p parameters, and evaluate
//! the interpolated gradient `g` of an L-smooth, μ-strongly convex loss F `steps` times.

use super::plain::{combine, dot};

/// Runs the method of similar triangles.
pub fn similar_triangles(
    g: impl Fn(&[f64]) -> Vec<f64>,
    p: usize,
    [l, mu]: [f64; 2],
    steps: u64,
) -> Vec<f64> {
    let (mut theta, mut u) = (vec![0.0; p], vec![0.0; p]);
    // The step's weight a and the sum A of earlier weights are divided by 1 + μA, to stay bounded.
    let mut sum = 0.0_f64;
    for _ in 0..steps {
        let a = (1.0 + (1.0 + 4.0 * l * sum).sqrt()) / (2.0 * l);
        let (tau, scale) = (a / (sum + a), 1.0 + mu * a);
        let y = combine(tau, &u, 1.0 - tau, &theta);
        u = combine(1.0 / scale, &u, a / scale, &combine(mu, &y, -1.0, &g(&y)));
        theta = combine(tau, &u, 1.0 - tau, &theta);
        sum = (sum + a) / scale;
    }
    theta
}

/// Runs Catalyst (Lin, Mairal and Harchaoui, JMLR 18, 2018). Without `inner_steps`, each inner loop
/// stops by Catalyst's relative criterion.
pub fn catalyst(
    g: impl Fn(&[f64]) -> Vec<f64>,
    p: usize,
    [l, mu]: [f64; 2],
    (kappa, inner_steps): (f64, Option<u64>),
    steps: u64,
) -> Vec<f64> {
    let root_q = (mu / (mu + kappa)).sqrt();
    let (beta, delta) = ((1.0 - root_q) / (1.0 + root_q), root_q / (2.0 - root_q));
    let (mut theta, mut y, mut z) = (vec![0.0; p], vec![0.0; p], vec![0.0; p]);
    for step in 1..=steps {
        // The inner loop is gradient descent on h(z) = F(z) + (κ/2)‖z − y‖².
        let offset = combine(1.0, &z, -1.0, &y);
        let gradient = combine(1.0, &g(&z), kappa, &offset);
        let is_accurate = inner_steps.is_none()
            && dot(&gradient, &gradient) / (mu + kappa) <= delta * kappa * dot(&offset, &offset);
        if !is_accurate {
            z = combine(1.0, &z, -1.0 / (l + kappa), &gradient);
        }
        // The outer loop accepts z and extrapolates the centre y.
        if is_accurate || inner_steps.is_some_and(|count| step.is_multiple_of(count)) {
            y = combine(1.0 + beta, &z, -beta, &theta);
            (theta, z) = (z, y.clone());
        }
    }
    theta
}
