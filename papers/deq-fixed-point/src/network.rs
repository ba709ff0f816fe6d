//! The update cell z ← f(z) whose fixed point is sought, and its vector–Jacobian products.
//!
//! Let u = z·v be the flow at a pixel, and φ(p) = p/√(1 + p²). Then
//!
//! `f(z)_i = φ(z_{i−1} K₋ + z_i K₀ + z_{i+1} K₊ + (m_i u_i − y_i) a + m_i U₀ + y_i U₁ + U₂)`
//!
//! A state has c channels per pixel, and is padded with a zero pixel at each end. m is the texture
//! mask and y the observed flow; v, K, a and U are parameters.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::standard_normal;
use harness_numerics::real::Real;
use rand::Rng;

use crate::frames::Frames;
use crate::lanes::{LANES, Lanes, add_products, lanes, weighted};

/// The update cell and its parameters.
#[derive(Clone, Debug)]
pub struct Network<T> {
    channels: usize,
    /// For each output channel, its entries of K₋, K₀, K₊, a, U₀, U₁ and U₂. The read-out v
    /// follows.
    pub parameters: Vec<T>,
    /// For each input channel, its entries of K₊, K₀ and K₋. The vector a follows.
    transposed: Vec<T>,
}

impl<T: Real> Network<T> {
    /// Creates a cell with the given parameters.
    pub fn new(channels: usize, parameters: Vec<T>) -> Self {
        let mut network = Self {
            channels,
            parameters,
            transposed: vec![T::ZERO; channels * (3 * channels + 1)],
        };
        network.change(|_| ());
        network
    }

    /// Creates a randomly initialised cell.
    pub fn random(channels: usize, rng: &mut impl Rng) -> Self {
        let mut parameters = Vec::new();
        let mut draw = |count: usize, variance: f64| {
            let normal = (0..count).map(|_| variance.sqrt() * standard_normal(rng));
            parameters.extend(normal.map(T::from_f64));
        };

        let c = channels as f64;
        for _ in 0..channels {
            draw(3 * channels, 0.25 / (3.0 * c)); // K₋, K₀ and K₊
            draw(3, 0.09); // a, U₀ and U₁
            draw(1, 0.0); // U₂
        }
        draw(channels, 0.25 / c); // v
        Self::new(channels, parameters)
    }

    /// Modifies the parameters with `change` and refreshes their transposed copy.
    pub fn change(&mut self, change: impl FnOnce(&mut [T])) {
        change(&mut self.parameters);

        let c = self.channels;
        let (kernels, lookup) = self.transposed.split_at_mut(3 * c * c);
        for (to, row) in self.parameters.chunks_exact(3 * c + 4).take(c).enumerate() {
            for (index, weight) in row[..3 * c].iter().enumerate() {
                let (side, from) = (index / c, index % c);
                kernels[from * 3 * c + (2 - side) * c + to] = *weight;
            }
            lookup[to] = row[3 * c];
        }
    }

    /// Returns a zero state.
    pub fn state(&self, pixels: usize) -> Vec<Lanes<T>> {
        vec![Lanes::default(); (pixels + 2) * self.channels]
    }

    fn read_out(&self) -> &[T] {
        &self.parameters[self.parameters.len() - self.channels..]
    }

    /// Writes the flow u that a state predicts.
    pub fn flow(&self, state: &[Lanes<T>], flow: &mut [Lanes<T>]) {
        let pixels = state.chunks_exact(self.channels).skip(1);
        for (flow, pixel) in flow.iter_mut().zip(pixels) {
            *flow = weighted(Lanes::default(), self.read_out(), pixel);
        }
    }

    /// Computes next ← f(state).
    pub fn step(&self, frames: &Frames<T>, state: &[Lanes<T>], next: &mut [Lanes<T>]) {
        let c = self.channels;
        vectorised_call(
            #[inline(always)]
            || {
                let pixels = next[c..].chunks_exact_mut(c);
                let observed = frames.texture.iter().zip(&frames.seen);
                let windows = state.windows(3 * c).step_by(c).zip(observed);
                for (pixel, (neighbours, (texture, observed))) in pixels.zip(windows) {
                    let flow = weighted(Lanes::default(), self.read_out(), &neighbours[c..]);
                    let mismatch = lanes(|f| texture[f] * flow[f] - observed[f]);
                    let rows = self.parameters.chunks_exact(3 * c + 4);
                    for (channel, row) in pixel.iter_mut().zip(rows) {
                        let (kernels, rest) = row.split_at(3 * c);
                        let inner = weighted([rest[3]; LANES], kernels, neighbours);
                        *channel = weighted(inner, rest, &[mismatch, *texture, *observed]);
                    }
                }

                // A separate loop, so that the square roots do not wait for the sums.
                for p in next[c..].iter_mut().take(frames.texture.len() * c) {
                    *p = lanes(|f| p[f] / (T::ONE + p[f] * p[f]).sqrt());
                }
            },
        );
    }

    /// Backpropagates from f(z) to the pre-activation p, multiplying by φ′ = (1 − φ²)^(3/2).
    pub fn back_through_unit(after: &[Lanes<T>], upstream: &mut [Lanes<T>]) {
        vectorised_call(
            #[inline(always)]
            || {
                for (derivative, after) in upstream.iter_mut().zip(after) {
                    let rest = lanes(|f| T::ONE - after[f] * after[f]);
                    *derivative = lanes(|f| derivative[f] * rest[f] * rest[f].sqrt());
                }
            },
        );
    }

    /// Backpropagates from the pre-activation p to the input state z.
    pub fn back(&self, frames: &Frames<T>, upstream: &[Lanes<T>], before: &mut [Lanes<T>]) {
        let c = self.channels;
        let (kernels, lookup) = self.transposed.split_at(3 * c * c);
        vectorised_call(
            #[inline(always)]
            || {
                let windows = upstream.windows(3 * c).step_by(c).zip(&frames.texture);
                for (pixel, (neighbours, texture)) in before[c..].chunks_exact_mut(c).zip(windows) {
                    let mismatch = weighted(Lanes::default(), lookup, &neighbours[c..]);
                    let flow = lanes(|f| texture[f] * mismatch[f]);
                    let rows = kernels.chunks_exact(3 * c).zip(self.read_out());
                    for (channel, (row, v)) in pixel.iter_mut().zip(rows) {
                        *channel =
                            weighted(weighted(Lanes::default(), row, neighbours), &[*v], &[flow]);
                    }
                }
            },
        );
    }

    /// Adds the parameter gradient of one step from the state `before` to each frame's gradient,
    /// given the gradient with respect to p. `scratch` has one entry per pixel.
    pub fn add_gradient(
        &self,
        frames: &Frames<T>,
        before: &[Lanes<T>],
        upstream: &[Lanes<T>],
        scratch: &mut [Lanes<T>],
        gradient: &mut [Lanes<T>],
    ) {
        let c = self.channels;
        self.flow(before, scratch);
        vectorised_call(
            #[inline(always)]
            || {
                let observed = frames.texture.iter().zip(&frames.seen);
                for (mismatch, (texture, observed)) in scratch.iter_mut().zip(observed) {
                    *mismatch = lanes(|f| texture[f] * mismatch[f] - observed[f]);
                }

                // Each output channel has c triples of kernel entries, then (a, U₀, U₁), then U₂.
                let rows = gradient.chunks_exact_mut(3 * c + 4).take(c);
                for (to, row) in rows.enumerate() {
                    let upstream = || upstream[c..].chunks_exact(c).map(|pixel| &pixel[to]);
                    let (triples, rest) = row.as_chunks_mut::<3>();
                    for (index, triple) in triples[..c].iter_mut().enumerate() {
                        let neighbours = before
                            .windows(3 * c)
                            .step_by(c)
                            .map(|neighbours| &neighbours[3 * index..][..3])
                            .map(|z| [&z[0], &z[1], &z[2]]);
                        add_products(triple, upstream(), neighbours);
                    }

                    let observed = scratch.iter().zip(frames.texture.iter().zip(&frames.seen));
                    add_products(
                        &mut triples[c],
                        upstream(),
                        observed.map(|(mismatch, (m, y))| [mismatch, m, y]),
                    );
                    for constant in rest {
                        *constant = upstream().fold(*constant, |sum, x| lanes(|f| sum[f] + x[f]));
                    }
                }

                // The cell reads its own flow, so v contributes here too.
                let lookup = &self.transposed[3 * c * c..];
                let pixels = upstream[c..].chunks_exact(c).zip(&frames.texture);
                for (flow, (pixel, texture)) in scratch.iter_mut().zip(pixels) {
                    let mismatch = weighted(Lanes::default(), lookup, pixel);
                    *flow = lanes(|f| texture[f] * mismatch[f]);
                }
            },
        );
        self.add_read_out_gradient(before, scratch, gradient);
    }

    /// Adds the gradient of `weight` times the loss ½ mean (u − u*)². The part for the state goes
    /// to `upstream`, and the part for v goes to each frame's `gradient`.
    pub fn add_loss(
        &self,
        (frames, weight): (&Frames<T>, T),
        state: &[Lanes<T>],
        scratch: &mut [Lanes<T>],
        upstream: &mut [Lanes<T>],
        gradient: &mut [Lanes<T>],
    ) {
        let scale = weight / T::from_f64((frames.count * frames.flow.len()) as f64);
        let scales = lanes(|f| if f < frames.count { scale } else { T::ZERO });

        self.flow(state, scratch);
        let pixels = upstream[self.channels..].chunks_exact_mut(self.channels);
        for ((error, truth), pixel) in scratch.iter_mut().zip(&frames.flow).zip(pixels) {
            *error = lanes(|f| scales[f] * (error[f] - truth[f]));
            for (derivative, v) in pixel.iter_mut().zip(self.read_out()) {
                *derivative = weighted(*derivative, &[*v], &[*error]);
            }
        }
        self.add_read_out_gradient(state, scratch, gradient);
    }

    fn add_read_out_gradient(
        &self,
        state: &[Lanes<T>],
        flow_gradient: &[Lanes<T>],
        gradient: &mut [Lanes<T>],
    ) {
        let c = self.channels;
        let first = gradient.len() - c;
        for (channel, entry) in gradient[first..].iter_mut().enumerate() {
            let pixels = state[c..].chunks_exact(c).map(|pixel| &pixel[channel]);
            *entry = pixels
                .zip(flow_gradient)
                .fold(*entry, |sum, (z, derivative)| {
                    lanes(|f| sum[f] + z[f] * derivative[f])
                });
        }
    }
}
