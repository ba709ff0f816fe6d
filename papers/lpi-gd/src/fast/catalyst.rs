//! Catalyst (Lin, Mairal and Harchaoui, JMLR 18, 2018) around gradient descent. With interpolated
//! gradients it is our reading of one of the paper's accelerated methods, whose text we did not have.

use harness_numerics::kernels::squared_norm;

/// The stopping rule of the inner loop.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Inner {
    /// Catalyst's relative criterion `h(z) − min h ≤ δ(κ/2)‖z − y‖²`, with δ = √q/(2 − √q).
    Relative,
    /// A fixed number of steps.
    Steps(u64),
}

/// A multiple of the theoretical κ, and a stopping rule.
pub(crate) type Parameters = (f64, Inner);

/// The setting of Catalyst's theory.
pub(crate) const THEORY: Parameters = (1.0, Inner::Relative);

/// The tuning grid, which has as many settings as SGD has schedules.
pub(crate) const GRID: [Parameters; 8] = [
    (1.0, Inner::Steps(1)),
    (1.0, Inner::Steps(2)),
    (1.0, Inner::Steps(4)),
    THEORY,
    (0.25, Inner::Steps(1)),
    (0.25, Inner::Steps(2)),
    (0.25, Inner::Steps(4)),
    (0.25, Inner::Relative),
];

/// Returns the κ of Catalyst's theory: L − 2μ, and at least μ.
pub(crate) fn theoretical_kappa([l, mu]: [f64; 2]) -> f64 {
    (l - 2.0 * mu).max(mu)
}

/// Optimiser state. Each outer iteration minimises `h(z) = F(z) + (κ/2)‖z − y‖²` by gradient descent
/// from y, and then extrapolates y with the momentum (1 − √q)/(1 + √q), where q = μ/(μ + κ).
#[derive(Clone, Debug)]
pub(crate) struct Catalyst {
    smoothness: f64,
    convexity: f64,
    kappa: f64,
    inner: Inner,
    /// The number of gradient evaluations so far, including those that only test the stopping rule.
    pub(crate) steps: u64,
    /// The outer iterate θ.
    pub(crate) iterate: Vec<f64>,
    /// The proximal centre y.
    centre: Vec<f64>,
    /// The inner iterate z.
    point: Vec<f64>,
    gradient: Vec<f64>,
}

impl Catalyst {
    /// Starts at θ = 0, for the constants L and μ.
    pub(crate) fn new(
        (factor, inner): Parameters,
        [smoothness, convexity]: [f64; 2],
        dimension: usize,
    ) -> Self {
        let zero = vec![0.0; dimension];
        Self {
            smoothness,
            convexity,
            kappa: factor * theoretical_kappa([smoothness, convexity]),
            inner,
            steps: 0,
            iterate: zero.clone(),
            centre: zero.clone(),
            point: zero.clone(),
            gradient: zero,
        }
    }

    /// Evaluates one gradient. `oracle(point, out)` must write the gradient of F at `point` to `out`.
    pub(crate) fn step(&mut self, mut oracle: impl FnMut(&[f64], &mut [f64])) {
        self.steps += 1;
        oracle(&self.point, &mut self.gradient);
        for ((g, z), y) in self.gradient.iter_mut().zip(&self.point).zip(&self.centre) {
            *g += self.kappa * (z - y);
        }

        if matches!(self.inner, Inner::Relative) && self.is_accurate() {
            return self.extrapolate();
        }

        for (z, g) in self.point.iter_mut().zip(&self.gradient) {
            *z -= g / (self.smoothness + self.kappa);
        }
        if matches!(self.inner, Inner::Steps(count) if self.steps.is_multiple_of(count)) {
            self.extrapolate();
        }
    }

    fn root_q(&self) -> f64 {
        (self.convexity / (self.convexity + self.kappa)).sqrt()
    }

    /// Tests the relative criterion through the bound `h(z) − min h ≤ ‖∇h(z)‖²/(2(μ + κ))`.
    fn is_accurate(&self) -> bool {
        let delta = self.root_q() / (2.0 - self.root_q());
        let offsets = self.point.iter().zip(&self.centre).map(|(z, y)| z - y);
        let squared_distance: f64 = offsets.map(|offset| offset * offset).sum();
        let bound = squared_norm(&self.gradient) / (self.convexity + self.kappa);
        bound <= delta * self.kappa * squared_distance
    }

    /// Accepts z as the next outer iterate, and starts the next inner loop at the new centre.
    fn extrapolate(&mut self) {
        let momentum = (1.0 - self.root_q()) / (1.0 + self.root_q());
        for ((y, theta), z) in self
            .centre
            .iter_mut()
            .zip(&mut self.iterate)
            .zip(&self.point)
        {
            *y = z + momentum * (z - *theta);
            *theta = *z;
        }
        self.point.copy_from_slice(&self.centre);
    }
}

#[cfg(test)]
mod tests {
    use super::{Catalyst, GRID, Inner, THEORY};
    use crate::fast::optimisers::{Method, Rule};

    /// The curvatures of `F(θ) = Σ λ_i (θ_i − 1)²/2`.
    const CURVATURES: [f64; 3] = [1.0, 0.1, 0.001];
    const CONSTANTS: [f64; 2] = [1.0, 0.001];

    fn gradient(theta: &[f64], out: &mut [f64]) {
        for ((out, x), curvature) in out.iter_mut().zip(theta).zip(CURVATURES) {
            *out = curvature * (x - 1.0);
        }
    }

    fn loss(theta: &[f64]) -> f64 {
        let term = |(x, curvature): (&f64, f64)| 0.5 * curvature * (x - 1.0) * (x - 1.0);
        theta.iter().zip(CURVATURES).map(term).sum()
    }

    #[test]
    fn the_tuning_grid_has_each_kappa_with_each_stopping_rule() {
        let settings = GRID.map(|(factor, inner)| match inner {
            Inner::Steps(count) => (factor, Some(count)),
            Inner::Relative => (factor, None),
        });
        for factor in [1.0, 0.25] {
            for steps in [Some(1), Some(2), Some(4), None] {
                assert!(settings.contains(&(factor, steps)), "{factor}, {steps:?}");
            }
        }
    }

    #[test]
    fn one_inner_step_is_nesterovs_method() {
        let mut catalyst = Catalyst::new((1.0, Inner::Steps(1)), CONSTANTS, 3);
        // κ = 0.998, so the step size is 1/1.998 and q = 1/999.
        let mut nesterov = Method::new(Rule::Agd, [1.998, 1.998 / 999.0], 3);
        for _ in 0..100 {
            catalyst.step(gradient);
            nesterov.step(gradient);
            for (a, b) in catalyst.iterate.iter().zip(nesterov.iterate()) {
                assert!((a - b).abs() < 1e-12);
            }
        }
    }

    /// The gap after k outer iterations is at most `2(1 − √q/2)^k` times the initial one.
    #[test]
    fn the_relative_criterion_gives_the_accelerated_rate() {
        let mut catalyst = Catalyst::new(THEORY, CONSTANTS, 3);
        let mut bound = 2.0 * loss(&catalyst.iterate);
        for _ in 0..400 {
            let (centre, first_step) = (catalyst.centre.clone(), catalyst.steps);
            while catalyst.centre == centre {
                catalyst.step(gradient);
                assert!(
                    catalyst.steps - first_step <= 6,
                    "h has a condition number of 2"
                );
            }
            let h = |z: &[f64]| loss(z) + 0.499 * squared_distance(z, &centre);
            let proximal = |(y, c): (&f64, f64)| (c + 0.998 * y) / (c + 0.998);
            let exact: Vec<f64> = centre.iter().zip(CURVATURES).map(proximal).collect();
            let root_q = 999.0_f64.sqrt().recip();
            let allowed = 0.499 * squared_distance(&catalyst.iterate, &centre);
            assert!(h(&catalyst.iterate) - h(&exact) <= root_q / (2.0 - root_q) * allowed);
            bound *= 1.0 - 0.5 * root_q;
            assert!(loss(&catalyst.iterate) <= bound);
        }
    }

    fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
        a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum()
    }
}
