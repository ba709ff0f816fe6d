//! A linear layer without bias. `weights` is outputs × `inputs`, `x` is rows × `inputs`, and `y` is
//! rows × outputs.

#[cfg(target_arch = "x86_64")]
mod avx512;

use self::Finish::{Identity, Relu, WherePositive};
use crate::lanes::{LANES, Lanes, ZERO};
use crate::tiles::{DEPTH, Panel, add_columns, add_rows, for_each_tile};
use crate::vector::{Cpu, Vector, dispatch};

/// Calls [`apply`] or its AVX-512 form. As a macro, it keeps `$finish` a constant inside the dispatched code.
///
/// The first flag uses the transpose of the weights. The second adds to `$y` instead of overwriting it.
macro_rules! product {
    (<$transposed:literal, $adds:literal> $weights:ident, $shape:expr, $x:ident, $finish:expr, $y:ident) => {
        #[cfg(target_arch = "x86_64")]
        {
            let [from, to] = $shape;
            let product = avx512::Product {
                weights: $weights,
                from,
                to,
                x: $x,
                adds: $adds,
                finish: $finish,
            };
            if avx512::try_apply::<$transposed>(&product, $y) {
                return;
            }
        }
        dispatch!(|cpu| apply::<_, $transposed, $adds>(cpu, $weights, $shape, $x, $finish, $y));
    };
}

/// Computes y ← W x for each row.
pub fn forward(weights: &[f32], inputs: usize, x: &[Lanes], y: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, x, y);
    product!(<false, false> weights, [inputs, outputs], x, Identity, y);
}

/// Computes y ← y + W x for each row.
pub fn add_forward(weights: &[f32], inputs: usize, x: &[Lanes], y: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, x, y);
    product!(<false, true> weights, [inputs, outputs], x, Identity, y);
}

/// Computes dx ← Wᵀ dy for each row.
pub fn backward(weights: &[f32], inputs: usize, dy: &[Lanes], dx: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, dx, dy);
    product!(<true, false> weights, [outputs, inputs], dy, Identity, dx);
}

/// Computes dx ← dx + Wᵀ dy for each row.
pub fn add_backward(weights: &[f32], inputs: usize, dy: &[Lanes], dx: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, dx, dy);
    product!(<true, true> weights, [outputs, inputs], dy, Identity, dx);
}

/// Computes y ← ReLU(W x) for each row, in one pass.
pub fn relu_forward(weights: &[f32], inputs: usize, x: &[Lanes], y: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, x, y);
    product!(<false, false> weights, [inputs, outputs], x, Relu, y);
}

/// Computes [`backward`] and then the backward pass of the ReLU whose output was `x`, in one pass.
pub fn relu_backward(weights: &[f32], inputs: usize, x: &[Lanes], dy: &[Lanes], dx: &mut [Lanes]) {
    let outputs = outputs(weights, inputs, dx, dy);
    assert_eq!(x.len(), dx.len());
    product!(<true, false> weights, [outputs, inputs], dy, WherePositive(x), dx);
}

/// Adds dy xᵀ to the weights' `gradient`, row by row and within a row example by example.
pub fn add_gradient(inputs: usize, x: &[Lanes], dy: &[Lanes], gradient: &mut [f32]) {
    let outputs = outputs(gradient, inputs, x, dy);
    dispatch!(|cpu| add_outer_products(cpu, inputs, outputs, x, dy, gradient));
}

/// Checks the shapes and returns the number of outputs.
fn outputs(weights: &[f32], inputs: usize, x: &[Lanes], y: &[Lanes]) -> usize {
    let outputs = weights.len() / inputs;
    let rows = x.len() / inputs;
    assert_eq!(
        [weights.len(), x.len(), y.len()],
        [outputs * inputs, rows * inputs, rows * outputs],
        "the shapes of a linear layer do not match"
    );
    outputs
}

/// The operation applied to a sum before it is stored.
#[derive(Clone, Copy)]
enum Finish<'a> {
    Identity,
    Relu,
    /// The backward pass of a ReLU: keeps the sum where this output is positive, and stores 0 elsewhere.
    WherePositive(&'a [Lanes]),
}

impl Finish<'_> {
    #[inline(always)]
    fn apply<C: Cpu>(self, cpu: C, index: usize, sum: Vector<C>) -> Vector<C> {
        let zero = cpu.splat(0.0);
        match self {
            Identity => sum,
            Relu => zero.max(sum),
            WherePositive(x) => zero.if_less(cpu.load(&x[index]), sum, zero),
        }
    }
}

/// Sets y ← finish(W x) for each row, or y ← finish(y + W x) with `ADD`. `TRANSPOSED` uses the
/// transpose of W. A row of `x` has `from` entries, and a row of `y` has `to`.
#[inline(always)]
fn apply<C: Cpu, const TRANSPOSED: bool, const ADD: bool>(
    cpu: C,
    weights: &[f32],
    [from, to]: [usize; 2],
    x: &[Lanes],
    finish: Finish<'_>,
    y: &mut [Lanes],
) {
    for (row, (x, y)) in x.chunks_exact(from).zip(y.chunks_exact_mut(to)).enumerate() {
        for_each_tile!(to, |first, ROWS| {
            let y = &mut y[first..][..ROWS];
            let mut sums = [cpu.splat(0.0); ROWS];
            if ADD {
                for (sum, y) in sums.iter_mut().zip(&*y) {
                    *sum = cpu.load(y);
                }
            }

            if TRANSPOSED {
                add_columns(cpu, weights, to, first, x, &mut sums);
            } else {
                add_rows(cpu, &weights[first * from..], from, x, &mut sums);
            }

            for (index, (y, sum)) in y.iter_mut().zip(&sums).enumerate() {
                *y = finish.apply(cpu, row * to + first + index, *sum).lanes();
            }
        });
    }
}

/// Adds dy xᵀ to `gradient` for every row and example.
///
/// Transposes `x` so that the lanes run over inputs, which avoids sums across lanes.
#[inline(always)]
fn add_outer_products<C: Cpu>(
    cpu: C,
    inputs: usize,
    outputs: usize,
    x: &[Lanes],
    dy: &[Lanes],
    gradient: &mut [f32],
) {
    let mut panel = Panel::new();
    let rows = DEPTH / LANES;
    for (x, dy) in x.chunks(rows * inputs).zip(dy.chunks(rows * outputs)) {
        let squares = &mut panel.0.as_chunks_mut::<LANES>().0[..x.len() / inputs];
        for column in (0..inputs).step_by(LANES) {
            let width = LANES.min(inputs - column);
            for (row, square) in squares.iter_mut().enumerate() {
                let x = &x[row * inputs + column..][..width];
                match x.first_chunk::<LANES>() {
                    Some(x) => cpu.transpose(|input| &x[input], square),
                    None => cpu.transpose(|input| x.get(input).unwrap_or(&ZERO), square),
                }
            }

            for_each_tile!(outputs, |first, ROWS| {
                let gradient = &mut gradient[first * inputs + column..];
                let mut sums = [cpu.splat(0.0); ROWS];
                for (index, sum) in sums.iter_mut().enumerate() {
                    *sum = cpu.load_prefix(&gradient[index * inputs..][..width]);
                }

                for (row, square) in squares.iter().enumerate() {
                    let dy = &dy[row * outputs + first..][..ROWS];
                    for (lane, x) in square.iter().enumerate() {
                        let x = cpu.load(x);
                        for (sum, dy) in sums.iter_mut().zip(dy) {
                            *sum = cpu.splat(dy[lane]).fma(x, *sum);
                        }
                    }
                }

                for (index, sum) in sums.iter().enumerate() {
                    sum.store_prefix(&mut gradient[index * inputs..][..width]);
                }
            });
        }
    }
}
