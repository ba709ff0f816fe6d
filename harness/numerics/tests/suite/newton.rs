use harness_numerics::newton::{Smooth, minimise};

/// Σ (eˣ − aᵢ x) + b (x₁ − x₂)²/2: convex, not quadratic.
struct Coupled([f64; 2], f64);

impl Smooth for Coupled {
    fn value(&mut self, x: &[f64]) -> f64 {
        let gap = x[0] - x[1];
        let terms = x.iter().zip(self.0).map(|(x, a)| libm::exp(*x) - a * x);
        terms.sum::<f64>() + 0.5 * self.1 * gap * gap
    }

    fn gradient(&mut self, x: &[f64], out: &mut [f64]) {
        let pull = self.1 * (x[0] - x[1]);
        out[0] = libm::exp(x[0]) - self.0[0] + pull;
        out[1] = libm::exp(x[1]) - self.0[1] - pull;
    }

    fn hessian(&mut self, x: &[f64], out: &mut [f64]) {
        let b = self.1;
        out.copy_from_slice(&[libm::exp(x[0]) + b, -b, -b, libm::exp(x[1]) + b]);
    }
}

#[test]
fn the_minimiser_is_found_to_rounding() {
    // Without coupling the minimiser is ln a. Distant starting points need damping.
    for start in [[0.0, 0.0], [-8.0, 5.0]] {
        let found = minimise(&mut Coupled([2.0, 0.5], 0.0), start.to_vec()).expect("convex");
        assert!(
            (found[0] - core::f64::consts::LN_2).abs() < 1e-15,
            "{found:?}"
        );
        assert!(
            (found[1] + core::f64::consts::LN_2).abs() < 1e-15,
            "{found:?}"
        );
    }
    let mut coupled = Coupled([2.0, 0.5], 3.0);
    let found = minimise(&mut coupled, vec![0.0; 2]).expect("convex");
    let mut gradient = [0.0; 2];
    coupled.gradient(&found, &mut gradient);
    assert!(gradient.iter().all(|g| g.abs() < 1e-14), "{gradient:?}");
}

#[test]
fn what_is_not_convex_is_refused() {
    assert_eq!(minimise(&mut Coupled([1.0, 1.0], -4.0), vec![0.0; 2]), None);
}
