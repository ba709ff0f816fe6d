//! Diagonal linear networks, β = w₊v₊ − w₋v₋ in each coordinate, trained by gradient descent.
//!
//! A second task has its own readouts u on the same w: α = w₊u₊ − w₋u₋. With u = 0 and the target α
//! = 0 it has no effect, so one update rule serves all methods.
//!
//! Numbered comments quote the pseudo-code of the paper's page, whose √ρ is s here. Finetuning
//! passes the result of [`finetuned`] to [`Descent::train`].

#![expect(clippy::inline_always, reason = "must be inlined into vectorised code")]

use std::hint::black_box;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use libm::sqrt;

/// Returns the initial weights for finetuning: the pretrained weights times s, with the readouts
/// reset to s g.
pub fn finetuned(auxiliary: &[f64], g: f64, s: f64) -> Vec<Weights> {
    auxiliary
        .iter()
        .map(|a| {
            // 3: train w and v on the auxiliary task
            let [plus, minus] = pretrained(*a, g);
            // 4: w ← √ρ·w;  v ← √ρ·g
            [s * plus, s * minus, s * g, s * g, 0.0, 0.0]
        })
        .collect()
}

impl Descent {
    /// Trains from `start` with the auxiliary target α = a.
    pub fn train<T: Real>(self, samples: &Samples, start: &[Weights], a: &[f64]) -> Trained {
        // 5: train w and v on the main task, if a and u are 0
        self.train_weighted::<T>(samples, start, a, 1.0)
    }

    /// Like [`Descent::train`], with the main loss multiplied by `main_weight`. The stopping rule
    /// and the reported loss are not weighted.
    pub fn train_weighted<T: Real>(
        self,
        samples: &Samples,
        start: &[Weights],
        a: &[f64],
        main_weight: f64,
    ) -> Trained {
        // 7: train a shared w and one v per task on the pooled samples, if `main_weight` is the
        // ratio of the tasks' sample counts
        let mut training = TrainingState::<T>::new(self, samples, start, a);
        training.factor *= T::from_f64(main_weight);
        let auxiliary_goal = self.tolerance * a.iter().map(|a| a * a).sum::<f64>();

        let mut steps = 0;
        let mut auxiliary_loss = f64::INFINITY;
        loop {
            let squares = training.residuals.iter().map(|r| r.to_f64() * r.to_f64());
            let loss = squares.sum::<f64>() / samples.targets.len() as f64;
            let has_converged = loss < self.tolerance && auxiliary_loss <= auxiliary_goal;
            if has_converged || steps == self.most_steps || !loss.is_finite() {
                let solution = training.solution.as_flattened().as_flattened();
                let solution = solution.iter().take(samples.dimension());
                return Trained {
                    solution: solution.map(|beta| beta.to_f64()).collect(),
                    steps,
                    loss,
                };
            }

            auxiliary_loss = training.step();
            steps += 1;
        }
    }

    /// Creates gradient descent without momentum or weight decay.
    pub const fn new(step_size: f64, tolerance: f64, max_steps: usize) -> Self {
        Self {
            step_size,
            momentum: 0.0,
            decay: 0.0,
            tolerance,
            most_steps: max_steps,
        }
    }
}

/// Returns the weights w₊ and w₋ that a coordinate learns for the auxiliary target a. They are the
/// limit of gradient flow on |β − a|² from w = v = g.
pub fn pretrained(a: f64, g: f64) -> [f64; 2] {
    let large = 0.5 * (a.abs() + sqrt(a * a + 4.0 * g * g * g * g));
    let [large, small] = [large, g * g * g * g / large].map(sqrt);
    if a >= 0.0 {
        [large, small]
    } else {
        [small, large]
    }
}

/// Like [`finetuned`], but with w₊ = w₋ = s √|a|.
pub(crate) fn symmetric(auxiliary: &[f64], g: f64, s: f64) -> Vec<Weights> {
    let sizes = auxiliary.iter().map(|a| s * sqrt(a.abs()));
    sizes.map(|w| [w, w, s * g, s * g, 0.0, 0.0]).collect()
}

/// w₊, w₋, v₊, v₋, u₊ and u₋ of one coordinate.
pub type Weights = [f64; 6];

/// Samples of the main task, y = Xβ.
#[derive(Clone, Debug)]
pub struct Samples {
    /// The design matrix X, with one row per sample.
    pub inputs: Vec<f64>,
    /// The targets y.
    pub targets: Vec<f64>,
    /// λ = 2 |X|²/n, the largest curvature of the loss |Xβ − y|²/n in β.
    pub curvature: f64,
}

impl Samples {
    /// Returns the number of coordinates D.
    pub fn dimension(&self) -> usize {
        self.inputs.len() / self.targets.len()
    }
}

/// Gradient descent on the sum of both tasks' losses.
#[derive(Clone, Copy, Debug)]
pub struct Descent {
    /// The step size.
    pub step_size: f64,
    /// The heavy-ball momentum.
    pub momentum: f64,
    /// The weight decay: the coefficient of half the sum of all squared weights.
    pub decay: f64,
    /// Training stops when the main loss is below this, and the auxiliary loss is below this times
    /// |a|².
    pub tolerance: f64,
    /// The maximum number of steps.
    pub most_steps: usize,
}

/// The result of training.
#[derive(Clone, Debug, Default)]
pub struct Trained {
    /// The learnt coefficients β.
    pub solution: Vec<f64>,
    /// The number of steps taken.
    pub steps: usize,
    /// The final loss of the main task.
    pub loss: f64,
}

/// Eight coordinates in one SIMD vector.
type Lanes<T> = [T; 8];

/// The number of SIMD vectors processed together.
const GROUPS: usize = 4;

/// Training state in SIMD layout. Padding coordinates have zero weights.
struct TrainingState<T> {
    step_size: T,
    momentum: T,
    decay: T,
    /// 2/n, times the weight of the main loss.
    factor: T,
    /// Whether there is a second task, that is, u or a is non-zero.
    is_joint: bool,
    /// The rows of X, grouped by block of coordinates.
    inputs: Vec<[Lanes<T>; GROUPS]>,
    targets: Vec<T>,
    /// Xβ − y.
    residuals: Vec<T>,
    /// β.
    solution: Vec<[Lanes<T>; GROUPS]>,
    /// Xβ as eight partial sums.
    outputs: Vec<Lanes<T>>,
    /// The auxiliary loss as eight partial sums.
    auxiliary_loss: Lanes<T>,
    coordinates: Vec<[Coordinates<T>; GROUPS]>,
}

/// Eight coordinates.
#[derive(Clone, Copy, Default)]
struct Coordinates<T> {
    weights: [Lanes<T>; 6],
    velocities: [Lanes<T>; 6],
    /// The auxiliary target a.
    target: Lanes<T>,
}

#[inline(always)]
fn lanes_from_fn<T>(entry: impl FnMut(usize) -> T) -> Lanes<T> {
    std::array::from_fn(entry)
}

/// Returns the values of one group of a block, with zeros beyond the `dimension`.
fn load_group<T: Real>(
    block: usize,
    group: usize,
    dimension: usize,
    value: impl Fn(usize) -> f64,
) -> Lanes<T> {
    lanes_from_fn(|lane| {
        let index = (block * GROUPS + group) * 8 + lane;
        T::from_f64(if index < dimension { value(index) } else { 0.0 })
    })
}

impl<T: Real> TrainingState<T> {
    /// Packs the inputs and weights into blocks of `8 * GROUPS` coordinates, and computes the
    /// initial residuals.
    fn new(descent: Descent, samples: &Samples, start: &[Weights], a: &[f64]) -> Self {
        let (n, d) = (samples.targets.len(), samples.dimension());
        let blocks = d.div_ceil(8 * GROUPS);

        let mut inputs = Vec::with_capacity(blocks * n);
        let mut coordinates = Vec::with_capacity(blocks);
        for block in 0..blocks {
            for x in samples.inputs.chunks_exact(d) {
                inputs.push(std::array::from_fn(|group| {
                    load_group(block, group, d, |index| x[index])
                }));
            }
            coordinates.push(std::array::from_fn(|group| Coordinates {
                weights: std::array::from_fn(|part| {
                    load_group(block, group, d, |index| start[index][part])
                }),
                velocities: Default::default(),
                target: load_group(block, group, d, |index| a[index]),
            }));
        }

        let mut training = Self {
            step_size: T::ZERO,
            momentum: T::ZERO,
            decay: T::ZERO,
            factor: T::from_f64(2.0 / n as f64),
            is_joint: a
                .iter()
                .chain(start.iter().flat_map(|weights| &weights[4..]))
                .any(|x| x.abs() > 0.0),
            inputs,
            targets: samples.targets.iter().map(|y| T::from_f64(*y)).collect(),
            residuals: vec![T::ZERO; n],
            solution: vec![Default::default(); blocks],
            outputs: vec![Lanes::default(); n],
            auxiliary_loss: Lanes::default(),
            coordinates,
        };

        // A step of size 0 only computes the residuals.
        training.step();
        training.step_size = T::from_f64(descent.step_size);
        training.momentum = T::from_f64(descent.momentum);
        training.decay = T::from_f64(descent.decay);
        training
    }

    /// Updates all weights and returns the auxiliary loss before the step.
    fn step(&mut self) -> f64 {
        vectorised_call(
            #[inline(always)]
            || {
                if self.is_joint {
                    self.update::<6>();
                } else {
                    self.update::<4>();
                }
            },
        );

        let outputs = self.outputs.iter().zip(&self.targets);
        for (residual, (output, target)) in self.residuals.iter_mut().zip(outputs) {
            *residual = sum(*output) - *target;
        }
        sum(self.auxiliary_loss).to_f64()
    }

    /// For each block, computes the gradient, updates the first `KINDS` kinds of weights, and adds
    /// the block's contribution to Xβ.
    #[inline(always)]
    fn update<const KINDS: usize>(&mut self) {
        let Self {
            step_size,
            momentum,
            decay,
            factor,
            ..
        } = *self;
        let two = T::ONE + T::ONE;
        let count = self.targets.len();
        // The second task contributes only if its readouts are trained.
        let add_if_joint = |first: T, second: T| if KINDS == 6 { first + second } else { first };

        let mut auxiliary_loss: Lanes<T> = Lanes::default();
        let outputs = &mut self.outputs[..];
        outputs.fill(Lanes::default());
        let blocks = self.coordinates.iter_mut().zip(&mut self.solution);
        for (rows, (block, solution)) in self.inputs.chunks_exact(count).zip(blocks) {
            // Compute this block of Xᵀ(Xβ − y).
            let mut gradient: [Lanes<T>; GROUPS] = [Lanes::default(); GROUPS];
            for (row, residual) in rows.iter().zip(&self.residuals) {
                for k in 0..GROUPS {
                    gradient[k] = lanes_from_fn(|l| gradient[k][l] + row[k][l] * *residual);
                }
            }

            for ((group, derivative), solution) in
                block.iter_mut().zip(gradient).zip(&mut *solution)
            {
                let [wp, wm, vp, vm, up, um] = group.weights;
                let error = lanes_from_fn(|l| wp[l] * up[l] - wm[l] * um[l] - group.target[l]);
                auxiliary_loss =
                    lanes_from_fn(|l| add_if_joint(auxiliary_loss[l], error[l] * error[l]));

                // Compute the gradients with respect to β and α, then with respect to the weights.
                let beta = lanes_from_fn(|l| factor * derivative[l]);
                let alpha = lanes_from_fn(|l| two * error[l]);
                let mut changes = [
                    lanes_from_fn(|l| add_if_joint(beta[l] * vp[l], alpha[l] * up[l])),
                    lanes_from_fn(|l| -add_if_joint(beta[l] * vm[l], alpha[l] * um[l])),
                    lanes_from_fn(|l| beta[l] * wp[l]),
                    lanes_from_fn(|l| -(beta[l] * wm[l])),
                    lanes_from_fn(|l| alpha[l] * wp[l]),
                    lanes_from_fn(|l| -(alpha[l] * wm[l])),
                ];

                if momentum > T::ZERO || decay > T::ZERO {
                    let old = group.velocities.iter().zip(&group.weights);
                    for (change, (old, weight)) in changes.iter_mut().zip(old) {
                        let decayed = lanes_from_fn(|l| decay * weight[l]);
                        *change = lanes_from_fn(|l| momentum * old[l] + (change[l] + decayed[l]));
                    }
                    group.velocities = changes;
                }
                for (weight, change) in group.weights.iter_mut().zip(&changes[..KINDS]) {
                    *weight = lanes_from_fn(|l| weight[l] - step_size * change[l]);
                }

                // 1: predict xᵀβ, with β = w₊∘v₊ − w₋∘v₋
                let [wp, wm, vp, vm, _, _] = group.weights;
                *solution = lanes_from_fn(|l| wp[l] * vp[l] - wm[l] * vm[l]);
            }

            let [a, b, c, d] = *solution;
            for (sums, row) in outputs.iter_mut().zip(rows) {
                // Without `black_box`, the compiler vectorises across rows and gathers entries one
                // by one.
                let [p, q, r, s] = black_box(row);
                *sums = lanes_from_fn(|l| {
                    sums[l] + ((p[l] * a[l] + q[l] * b[l]) + (r[l] * c[l] + s[l] * d[l]))
                });
            }
        }
        self.auxiliary_loss = auxiliary_loss;
    }
}

fn sum<T: Real>([a, b, c, d, e, f, g, h]: Lanes<T>) -> T {
    ((a + e) + (c + g)) + ((b + f) + (d + h))
}
