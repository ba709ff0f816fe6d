//! The solvers. Each function does its set-up, and returns a closure that takes one step. All start at x = 0.

use std::collections::VecDeque;

use faer::linalg::solvers::Solve;
use faer::{Col, Mat, Side, unzip, zip};
use harness_cell::Choices;

use crate::problem::Oracle;

/// One step of a solver, which updates the iterate in place.
pub type Step = Box<dyn FnMut(&mut Oracle<'_>, &mut Col<f64>)>;

/// The function that sets a solver up.
#[derive(Clone, Copy, Debug)]
pub enum Solver {
    /// It takes a step size α, which the manifest tunes.
    Tuned(fn(&mut Oracle<'_>, f64) -> Step),
    /// It chooses its own step sizes.
    Untuned(fn(&mut Oracle<'_>) -> Step),
}

/// The values of the axis `method`.
impl Choices<Self> for Solver {
    const CHOICES: &[(&str, Self)] = &[
        ("gd", Self::Tuned(gradient_descent)),
        ("nesterov", Self::Tuned(nesterov)),
        ("sgd", Self::Tuned(sgd)),
        ("svrg", Self::Tuned(svrg)),
        ("lbfgs", Self::Untuned(lbfgs)),
        ("newton", Self::Untuned(newton)),
    ];
}

impl Solver {
    /// Sets the solver up. Returns `None` if it needs a step size and has none, or the reverse.
    pub fn start(self, f: &mut Oracle<'_>, step_size: Option<f64>) -> Option<Step> {
        match (self, step_size) {
            (Self::Tuned(start), Some(alpha)) => Some(start(f, alpha)),
            (Self::Untuned(start), None) => Some(start(f)),
            _ => None,
        }
    }
}

/// Gradient descent: x ← x − α∇f(x).
pub fn gradient_descent(f: &mut Oracle<'_>, alpha: f64) -> Step {
    let mut g = Col::zeros(f.d);
    Box::new(move |f, x| {
        f.gradient(x, &mut g);
        add_multiple(x, -alpha, &g);
    })
}

/// Nesterov's method for a λ-strongly convex function: x⁺ = y − α∇f(y), and y ← x⁺ + β(x⁺ − x).
pub fn nesterov(f: &mut Oracle<'_>, alpha: f64) -> Step {
    let q = (alpha * f.lambda).sqrt();
    let beta = (1.0 - q) / (1.0 + q);
    let (mut y, mut g) = (Col::zeros(f.d), Col::zeros(f.d));
    Box::new(move |f, x| {
        f.gradient(&y, &mut g);
        zip!(x, &mut y, &g).for_each(|unzip!(x, y, g)| {
            let next = *y - alpha * g;
            *y = next + beta * (next - *x);
            *x = next;
        });
    })
}

/// Stochastic gradient descent. Step k visits all examples in a new random order, with the step size α/k.
pub fn sgd(f: &mut Oracle<'_>, alpha: f64) -> Step {
    let mut order: Vec<usize> = (0..f.n).collect();
    let mut k = 0.0;
    Box::new(move |f, x| {
        k += 1.0;
        let (rate, lambda) = (alpha / k, f.lambda);
        f.shuffle(&mut order);
        for &i in &order {
            let (a, r) = f.example(i, x);
            zip!(&mut *x, a).for_each(|unzip!(x, a)| *x -= rate * (r * a + lambda * *x));
        }
    })
}

/// SVRG. A step computes the gradient at the snapshot y = x. It then visits all examples in a new
/// random order, with x ← x − α(∇fᵢ(x) − ∇fᵢ(y) + ∇f(y)).
pub fn svrg(f: &mut Oracle<'_>, alpha: f64) -> Step {
    let mut order: Vec<usize> = (0..f.n).collect();
    let mut g = Col::zeros(f.d);
    Box::new(move |f, x| {
        let lambda = f.lambda;
        f.gradient(x, &mut g);
        // The regulariser's gradient λy cancels in ∇f(y) − ∇fᵢ(y).
        add_multiple(&mut g, -lambda, x);

        f.shuffle(&mut order);
        for &i in &order {
            let (a, r) = f.example(i, x);
            let change = r - f.stored_derivative(i);
            zip!(&mut *x, a, &g)
                .for_each(|unzip!(x, a, g)| *x -= alpha * (change * a + g + lambda * *x));
        }
    })
}

/// The number of pairs that L-BFGS keeps, as in `scipy.optimize`.
const MEMORY: usize = 10;

/// A step s of L-BFGS, the change y of the gradient, and ρ = 1/sᵀy.
struct Pair {
    s: Col<f64>,
    y: Col<f64>,
    rho: f64,
}

/// L-BFGS with the two-loop recursion (Nocedal and Wright, Algorithm 7.4).
pub fn lbfgs(f: &mut Oracle<'_>) -> Step {
    let mut search = LineSearch::new(f);
    let mut pairs: VecDeque<Pair> = VecDeque::with_capacity(MEMORY);
    let mut p = Col::zeros(f.d);
    let mut gamma = 1.0 / search.g.norm_l2();
    Box::new(move |f, x| {
        let mut alpha = [0.0; MEMORY];
        zip!(&mut p, &search.g).for_each(|unzip!(p, g)| *p = -g);
        for (i, Pair { s, y, rho }) in pairs.iter().enumerate().rev() {
            alpha[i] = rho * (s.transpose() * &p);
            add_multiple(&mut p, -alpha[i], y);
        }
        p *= gamma;
        for (i, Pair { s, y, rho }) in pairs.iter().enumerate() {
            let beta = rho * (y.transpose() * &p);
            add_multiple(&mut p, alpha[i] - beta, s);
        }

        // The oldest pair's buffers are reused.
        let oldest = if pairs.len() == MEMORY {
            pairs.pop_front()
        } else {
            None
        };
        let (mut s, mut y) =
            oldest.map_or_else(|| (Col::zeros(f.d), Col::zeros(f.d)), |it| (it.s, it.y));
        y.copy_from(&search.g);
        let t = search.advance(f, x, &p);
        zip!(&mut s, &p).for_each(|unzip!(s, p)| *s = t * p);
        zip!(&mut y, &search.g).for_each(|unzip!(y, g)| *y = g - *y);

        // Strong convexity makes sᵀy positive, until rounding errors dominate.
        let sy = s.transpose() * &y;
        if sy > 0.0 {
            gamma = sy / y.squared_norm_l2();
            pairs.push_back(Pair {
                s,
                y,
                rho: 1.0 / sy,
            });
        }
    })
}

/// Newton's method with a line search: solve ∇²f(x) p = −∇f(x), and move along p.
pub fn newton(f: &mut Oracle<'_>) -> Step {
    let mut search = LineSearch::new(f);
    let (mut h, mut p) = (Mat::zeros(f.d, f.d), Col::zeros(f.d));
    Box::new(move |f, x| {
        f.hessian(&mut h);
        zip!(&mut p, &search.g).for_each(|unzip!(p, g)| *p = -g);
        // If a tiny λ leaves the Hessian numerically singular, this becomes a gradient step.
        if let Ok(cholesky) = h.llt(Side::Lower) {
            cholesky.solve_in_place(&mut p);
        }
        search.advance(f, x, &p);
    })
}

/// A backtracking line search, with the value and the gradient at the current iterate.
struct LineSearch {
    value: f64,
    g: Col<f64>,
}

impl LineSearch {
    /// The fraction of the predicted decrease that Armijo's condition demands.
    const SUFFICIENT: f64 = 1e-4;
    /// The increase of f that counts as a rounding error.
    const ROUNDING: f64 = 1e-14;
    /// The step size at which it gives up.
    const SHORTEST: f64 = 1e-9;

    fn new(f: &mut Oracle<'_>) -> Self {
        let mut g = Col::zeros(f.d);
        let value = f.value_and_gradient(&Col::zeros(f.d), &mut g);
        Self { value, g }
    }

    /// Moves x to x + tp for the first t of 1, 1/2, 1/4, … that decreases f enough, and returns t.
    fn advance(&mut self, f: &mut Oracle<'_>, x: &mut Col<f64>, p: &Col<f64>) -> f64 {
        let (start, slope) = (self.value, self.g.transpose() * p);
        let mut t = 1.0;
        add_multiple(x, t, p);
        loop {
            self.value = f.value_and_gradient(x, &mut self.g);
            if self.value <= start + Self::SUFFICIENT * t * slope + Self::ROUNDING
                || t < Self::SHORTEST
            {
                return t;
            }
            t /= 2.0;
            add_multiple(x, -t, p);
        }
    }
}

/// Computes x ← x + cv. Unlike `*x += c * v`, it allocates nothing.
fn add_multiple(x: &mut Col<f64>, c: f64, v: &Col<f64>) {
    zip!(x, v).for_each(|unzip!(x, v)| *x += c * v);
}
