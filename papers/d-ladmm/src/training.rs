//! Training: backpropagation through the layers, and Adam updates of the trainable parameters.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary::sigmoid;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;
use kit_optimisers::{Adam, Betas};

use crate::layer::{Layer, Problem, State, transpose};

/// The lower bound on all parameters except the matrices.
pub(crate) const MIN_PARAMETER: f64 = 1e-3;

// The indices of parameter groups in `Layer::parts`.
pub(crate) const MATRIX: usize = 0;
const THETA1: usize = 1;
const THETA2: usize = 2;
const B1: usize = 3;

/// The trainable parameters of a layer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// All parameters.
    Free,
    /// All but the matrix.
    FixedMatrices,
    /// All but the thresholds.
    FixedThresholds,
    /// The s and β of [`Layer::matched`].
    Matched,
}

/// A training loss without targets, averaged over the problems.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// F(Z) = α‖Z‖₁ + ‖X − AZ‖₁, summed over the layers.
    Objective,
    /// The terms of the authors' loss, summed: α‖Z‖₁ + ‖E‖₁ + ⟨L, X⟩ + Σ ln(1 + exp(±AᵀL − α)) + Σ ln(1 +
    /// exp(±L − 1)), summed over the layers. It does not penalise violations of AZ + E = X.
    Released,
    /// The same for the last layer alone. This is equation 8, with the script's penalties on L.
    FinalGap,
}

/// Trains `depth` layers initialised to `start`, with one step per batch and a step size that
/// decays linearly to 0.
pub fn train<T: Real>(
    problem: &Problem<T>,
    start: &Layer<T>,
    depth: usize,
    (family, loss): (Family, Loss),
    step_size: f64,
    batches: impl ExactSizeIterator<Item = Vec<T>>,
) -> Vec<Layer<T>> {
    let mut layers = vec![start.clone(); depth];
    let mut gradients = None;
    let mut optimiser = Optimiser::new(start, depth, [step_size; 2]);
    let steps = batches.len() as f64;

    for (step, x) in batches.enumerate() {
        let gradients = gradients.get_or_insert_with(|| Gradients::new(problem, &layers, &x));
        gradients.find(problem, &x, &layers, loss);

        optimiser.begin(T::from_f64(1.0 - step as f64 / steps));
        for (index, layer) in layers.iter_mut().enumerate() {
            optimiser.update_layer(problem, family, index, layer, &mut gradients.layers[index]);
        }
    }
    layers
}

/// Adam with a decaying step size and a lower bound on the parameters.
pub(crate) struct Optimiser<T> {
    /// One optimiser per parameter group, which covers all layers.
    adams: [Adam<T>; 5],
    /// The current multiple of the initial step size.
    factor: T,
    /// A buffer for Adam's update.
    change: Vec<T>,
}

impl<T: Real> Optimiser<T> {
    pub(crate) fn new(start: &Layer<T>, depth: usize, [matrices, vectors]: [f64; 2]) -> Self {
        let mut adams = start
            .clone()
            .parts()
            .map(|part| Adam::new(depth * part.len(), vectors, Betas::DEFAULT, 1e-8));
        adams[MATRIX].set_step_size(matrices);
        Self {
            adams,
            factor: T::ONE,
            change: start.matrix.clone(),
        }
    }

    pub(crate) fn begin(&mut self, factor: T) {
        self.adams.iter_mut().for_each(Adam::begin);
        self.factor = factor;
    }

    /// Updates the parameters that the family trains in the layer with the given index.
    pub(crate) fn update_layer(
        &mut self,
        problem: &Problem<T>,
        family: Family,
        index: usize,
        layer: &mut Layer<T>,
        gradient: &mut Layer<T>,
    ) {
        if family == Family::Matched {
            let [mut s, mut beta] = layer.matched_parameters(problem);
            let [g_s, g_beta] = matched_gradient(problem, gradient, &beta);
            // s and β borrow the optimisers of the groups with their shapes.
            self.update_group(THETA1, index, &mut s, &g_s);
            self.update_group(B1, index, &mut beta, &g_beta);
            *layer = Layer::matched(problem, &s, &beta);
            return;
        }

        let fixed: &[usize] = match family {
            Family::FixedMatrices => &[MATRIX],
            Family::FixedThresholds => &[THETA1, THETA2],
            Family::Free | Family::Matched => &[],
        };
        let parts = layer.parts().into_iter().zip(gradient.parts()).enumerate();
        for (group, (parameters, gradient)) in parts {
            if !fixed.contains(&group) {
                self.update_group(group, index, parameters, gradient);
            }
        }
    }

    fn update_group(&mut self, group: usize, index: usize, parameters: &mut [T], gradient: &[T]) {
        let lower_bound = T::from_f64(if group == MATRIX {
            f64::NEG_INFINITY
        } else {
            MIN_PARAMETER
        });
        let factor = self.factor;
        let change = &mut self.change[..parameters.len()];

        vectorised_call(
            #[inline(always)]
            || {
                change.fill(T::ZERO);
                self.adams[group].update(index * change.len(), change, gradient);
                for (parameter, change) in parameters.iter_mut().zip(&*change) {
                    let updated = *parameter + factor * *change;
                    *parameter = if updated < lower_bound {
                        lower_bound
                    } else {
                        updated
                    };
                }
            },
        );
    }
}

/// Returns the gradient with respect to s and β of a matched layer, given the gradient with respect
/// to its parameters.
pub fn matched_gradient<T: Real>(
    problem: &Problem<T>,
    gradient: &Layer<T>,
    beta: &[T],
) -> [Vec<T>; 2] {
    // θ₁ = αs and W = diag(s)Aᵀ
    let mut g_s: Vec<T> = gradient
        .theta1
        .iter()
        .map(|derivative| problem.weight * *derivative)
        .collect();
    let rows = gradient.matrix.chunks_exact(problem.columns);
    for (row, a_row) in rows.zip(problem.matrix.chunks_exact(problem.columns)) {
        for ((g_s, derivative), a) in g_s.iter_mut().zip(row).zip(a_row) {
            *g_s += *derivative * *a;
        }
    }

    // b₂ = θ₂ = 1/β
    let inverse = |i: usize| (gradient.b2[i] + gradient.theta2[i]) / (beta[i] * beta[i]);
    let g_beta = gradient.b1.iter().enumerate();
    [g_s, g_beta.map(|(i, b1)| *b1 - inverse(i)).collect()]
}

/// The gradient of a loss with respect to all parameters, with buffers for both passes.
#[derive(Clone, Debug)]
pub struct Gradients<T> {
    /// The gradients, each with the shape of its layer.
    pub layers: Vec<Layer<T>>,
    /// The input of the first layer and the outputs of all layers.
    states: Vec<State<T>>,
    /// The gradient with respect to a layer's state. The component for R is negated.
    g: State<T>,
    /// The transposes of the gradients with respect to Z and −V.
    transposed: [Vec<T>; 2],
    /// `AᵀL`, for the released loss.
    products: Vec<T>,
    /// The weight in the loss of the terms with one entry per column of A, relative to the others.
    pub(crate) column_weight: T,
}

/// Returns −1, 0 or 1.
#[inline(always)]
fn sign<T: Real>(x: T) -> T {
    let negative = if x < T::ZERO { -T::ONE } else { T::ZERO };
    if x > T::ZERO { T::ONE } else { negative }
}

impl<T: Real> Gradients<T> {
    /// Allocates buffers for the given layers and batch size.
    pub fn new(problem: &Problem<T>, layers: &[Layer<T>], x: &[T]) -> Self {
        let state = State::new(problem, x);
        Self {
            layers: layers.to_vec(),
            states: vec![state.clone(); layers.len() + 1],
            transposed: [state.z.clone(), state.l.clone()],
            products: state.z.clone(),
            g: state,
            column_weight: T::ONE,
        }
    }

    /// Computes the gradients with a forward and a backward pass.
    pub fn find(&mut self, problem: &Problem<T>, x: &[T], layers: &[Layer<T>], loss: Loss) {
        self.forward(problem, x, layers);
        vectorised_call(
            #[inline(always)]
            || {
                for (index, layer) in layers.iter().enumerate().rev() {
                    let is_scored = loss != Loss::FinalGap || index + 1 == layers.len();
                    if is_scored && loss != Loss::Objective {
                        self.add_released_gradient(problem, x, index + 1);
                    }
                    self.backward_layer(problem, layer, index, is_scored.then_some(loss));
                }
            },
        );
    }

    /// Computes the gradients of equation 9, ‖Z − Z*‖² + ‖E − E*‖² after the last layer, with a weight
    /// for each of the two terms.
    pub fn find_supervised(
        &mut self,
        problem: &Problem<T>,
        [x, z, e]: [&[T]; 3],
        layers: &[Layer<T>],
        weights: [f64; 2],
    ) {
        self.forward(problem, x, layers);
        let last = &self.states[layers.len()];
        for (gradient, outputs, targets, weight) in [
            (&mut self.g.z, &last.z, z, weights[0]),
            (&mut self.g.e, &last.e, e, weights[1]),
        ] {
            for ((gradient, output), target) in gradient.iter_mut().zip(outputs).zip(targets) {
                *gradient = T::from_f64(2.0 * weight) * (*output - *target);
            }
        }

        vectorised_call(
            #[inline(always)]
            || {
                for (index, layer) in layers.iter().enumerate().rev() {
                    self.backward_layer(problem, layer, index, None);
                    self.g.e.fill(T::ZERO);
                }
            },
        );
    }

    /// Stores the output of every layer, and clears the gradient with respect to the last.
    fn forward(&mut self, problem: &Problem<T>, x: &[T], layers: &[Layer<T>]) {
        self.states[0] = State::new(problem, x);
        for gradient in [&mut self.g.z, &mut self.g.l, &mut self.g.t] {
            gradient.fill(T::ZERO);
        }

        for (index, layer) in layers.iter().enumerate() {
            let (before, after) = self.states.split_at_mut(index + 1);
            let (old, new) = (&before[index], &mut after[0]);
            new.z.copy_from_slice(&old.z);
            new.l.copy_from_slice(&old.l);
            new.t.copy_from_slice(&old.t);
            new.step(problem, x, layer);
        }
    }

    /// Backpropagates from a layer's output to its parameters and its input, and adds that layer's `loss`.
    #[inline(always)]
    fn backward_layer(
        &mut self,
        problem: &Problem<T>,
        layer: &Layer<T>,
        index: usize,
        loss: Option<Loss>,
    ) {
        let (m, d) = (problem.rows, problem.columns);
        let (old, new) = (&self.states[index], &self.states[index + 1]);
        let g = &mut self.g;
        let count = new.r.len() / m;
        let factor = T::from_f64(1.0 / count as f64);
        let on_z = factor * problem.weight * self.column_weight;
        let (on_z, on_r, on_e) = match loss {
            Some(Loss::Objective) => (on_z, factor, T::ZERO),
            Some(Loss::Released | Loss::FinalGap) => (on_z, T::ZERO, factor),
            None => (T::ZERO, T::ZERO, T::ZERO),
        };

        let parts = self.layers[index].parts();
        let [g_matrix, g_theta1, g_theta2, g_b1, g_b2] = parts.map(|part| {
            part.fill(T::ZERO);
            part.as_mut_slice()
        });
        let (g_theta2, g_b1, g_b2) = (&mut g_theta2[..m], &mut g_b1[..m], &mut g_b2[..m]);
        let (b1, b2) = (&layer.b1[..m], &layer.b2[..m]);

        // L = L_old + b₁T, T = E − R, E = S(Q), Q = R − b₂L_old
        for start in (0..count * m).step_by(m) {
            let row = start..start + m;
            let (r, e) = (&new.r[row.clone()], &new.e[row.clone()]);
            let (t, old_l) = (&new.t[row.clone()], &old.l[row.clone()]);
            let (g_l, g_t) = (&mut g.l[row.clone()], &g.t[row.clone()]);
            let (from_target, minus_g_r) = (&g.e[row.clone()], &mut g.r[row]);
            for i in 0..m {
                let sign_e = sign(e[i]);
                let g_e = g_t[i] + b1[i] * g_l[i];
                // sign² is 1 where E is not 0.
                let g_q = sign_e * sign_e * (g_e + on_e * sign_e + from_target[i]);
                g_b1[i] += g_l[i] * t[i];
                g_b2[i] -= g_q * old_l[i];
                g_theta2[i] -= g_q * sign_e;
                g_l[i] -= b2[i] * g_q;
                minus_g_r[i] = g_e - g_q - on_r * sign(r[i]);
            }
        }

        // R = X − AZ, Z = S(P)
        add_product(View::rows(&g.r, m), &problem.matrix, m, d, &mut g.z);
        for (g_z, z) in g.z.chunks_exact_mut(d).zip(new.z.chunks_exact(d)) {
            for ((g_z, z), g_theta1) in g_z.iter_mut().zip(z).zip(&mut *g_theta1) {
                let sign = sign(*z);
                *g_z = sign * sign * (*g_z + on_z * sign);
                *g_theta1 -= *g_z * sign;
            }
        }

        // P = Z_old − WV, V = L_old + b₁T_old
        add_product(View::transposed(&new.minus_v, m), &g.z, count, d, g_matrix);
        // Transposing the batch is much cheaper than transposing W.
        let [g_z, g_minus_v] = &mut self.transposed;
        transpose(&g.z, d, g_z);
        g_minus_v.fill(T::ZERO);
        add_product(View::rows(&layer.matrix, d), g_z, d, count, g_minus_v);
        transpose(g_minus_v, count, &mut g.minus_v);
        for start in (0..count * m).step_by(m) {
            let row = start..start + m;
            let (g_minus_v, old_t) = (&g.minus_v[row.clone()], &old.t[row.clone()]);
            let (g_l, g_t) = (&mut g.l[row.clone()], &mut g.t[row]);
            for i in 0..m {
                g_b1[i] -= g_minus_v[i] * old_t[i];
                g_l[i] -= g_minus_v[i];
                g_t[i] = -(b1[i] * g_minus_v[i]);
            }
        }
    }

    /// Adds the released loss's contribution to the gradient with respect to a state's L.
    #[inline(always)]
    fn add_released_gradient(&mut self, problem: &Problem<T>, x: &[T], index: usize) {
        let (m, d) = (problem.rows, problem.columns);
        let l = &self.states[index].l;
        let factor = T::from_f64(m as f64 / x.len() as f64);
        // The derivative of ln(1 + exp(y − a)) + ln(1 + exp(−y − a)).
        let derivative = |y: T, a: f64| {
            let y = y.to_f64();
            factor * T::from_f64(sigmoid(y - a) - sigmoid(-y - a))
        };

        self.products.fill(T::ZERO);
        add_product(View::rows(l, m), &problem.matrix, m, d, &mut self.products);
        for product in &mut self.products {
            *product = -derivative(*product, problem.weight.to_f64()) * self.column_weight;
        }
        let minus_gradient = View::rows(&self.products, d);
        add_product(
            minus_gradient,
            &problem.minus_transposed,
            d,
            m,
            &mut self.g.l,
        );

        for ((g_l, l), x) in self.g.l.iter_mut().zip(l).zip(x) {
            *g_l += derivative(*l, 1.0) + factor * *x;
        }
    }
}
