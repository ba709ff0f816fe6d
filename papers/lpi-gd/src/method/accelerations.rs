//! Two alternatives to Nesterov momentum as plain Rust. Both start at 0 with p parameters, and evaluate
//! the interpolated gradient `g` of an L-smooth, μ-strongly convex loss F once per step.

use std::iter::repeat_with;

use faer::Col;
use kit_linalg::ordered::squared_norm;

/// Yields θ after each step of the method of similar triangles.
pub fn similar_triangles(
    mut g: impl FnMut(&Col<f64>) -> Col<f64>,
    p: usize,
    [l, mu]: [f64; 2],
) -> impl Iterator<Item = Col<f64>> {
    let zero = Col::<f64>::zeros(p);
    let (mut theta, mut u) = (zero.clone(), zero);
    // The step's weight a and the sum A of earlier weights are divided by 1 + μA, to stay bounded.
    let mut sum = 0.0_f64;

    repeat_with(move || {
        let a = (1.0 + (1.0 + 4.0 * l * sum).sqrt()) / (2.0 * l);
        let tau = a / (sum + a);
        let scale = 1.0 + mu * a;
        let y = tau * &u + (1.0 - tau) * &theta;
        u = (&u + a * (mu * &y - g(&y))) / scale;
        theta = tau * &u + (1.0 - tau) * &theta;
        sum = (sum + a) / scale;
        theta.clone()
    })
}

/// Yields θ after each step of Catalyst (Lin, Mairal and Harchaoui, JMLR 18, 2018). Without
/// `inner_steps`, each inner loop stops by Catalyst's relative criterion.
pub fn catalyst(
    mut g: impl FnMut(&Col<f64>) -> Col<f64>,
    p: usize,
    [l, mu]: [f64; 2],
    kappa: f64,
    inner_steps: Option<u64>,
) -> impl Iterator<Item = Col<f64>> {
    let root_q = (mu / (mu + kappa)).sqrt();
    let beta = (1.0 - root_q) / (1.0 + root_q);
    let delta = root_q / (2.0 - root_q);
    let zero = Col::<f64>::zeros(p);
    let (mut theta, mut y, mut z) = (zero.clone(), zero.clone(), zero);

    (1_u64..).map(move |step| {
        // The inner loop is gradient descent on h(z) = F(z) + (κ/2)‖z − y‖².
        let offset = &z - &y;
        let gradient = g(&z) + kappa * &offset;
        let is_accurate = inner_steps.is_none()
            && squared_norm(&gradient) / (mu + kappa) <= delta * kappa * squared_norm(&offset);
        if !is_accurate {
            z -= gradient / (l + kappa);
        }

        // The outer loop accepts z and extrapolates the centre y.
        if is_accurate || inner_steps.is_some_and(|count| step.is_multiple_of(count)) {
            y = &z + beta * (&z - &theta);
            theta.clone_from(&z);
            z.clone_from(&y);
        }
        theta.clone()
    })
}
