//! Batch normalisation with its first and second derivatives.

use std::ops::Range;

use kit_layers::lanes::{Buffer, Lanes};

use super::channel::{Channel, channels};

/// Added to the variance, as in PyTorch.
const EPSILON: f32 = 1e-5;

/// Computes u = s (z − mean z) for each channel, where s = 1/√(variance + ε).
///
/// Its Jacobian is symmetric: J v = s (v − mean v − u · mean(u v)).
#[derive(Clone)]
pub(super) struct Normalisation {
    /// The factor s of each channel.
    scales: Vec<f32>,
    /// The mean of u ż in each channel. The tangent of s is −s² times this.
    stretches: Vec<f32>,
    u: Buffer,
    u_tangent: Buffer,
    /// The gradient with respect to u.
    du: Buffer,
}

fn copy(from: &[Lanes], to: &mut Buffer) {
    to.reuse(from.len());
    to.copy_from_slice(from);
}

impl Normalisation {
    pub(super) fn new(channels: usize) -> Self {
        Self {
            scales: vec![0.0; channels],
            stretches: vec![0.0; channels],
            u: Buffer::default(),
            u_tangent: Buffer::default(),
            du: Buffer::default(),
        }
    }

    /// Replaces z by u.
    pub(super) fn forward(&mut self, z: &mut [Lanes]) {
        for (channel, scale) in channels(self.scales.len()).zip(&mut self.scales) {
            let mean = channel.mean([z], |[z]| z);
            let variance = channel.mean([z], |[z]| (z - mean) * (z - mean));
            let s = 1.0 / (variance + EPSILON).sqrt();
            channel.update(z, [], |z, []| s * (z - mean));
            *scale = s;
        }
        copy(z, &mut self.u);
    }

    /// Replaces the gradient du by dz = J du.
    pub(super) fn backward(&mut self, gradient: &mut [Lanes]) {
        copy(gradient, &mut self.du);
        for channel in channels(self.scales.len()) {
            self.apply_jacobian(channel, gradient);
        }
    }

    /// Replaces the tangent ż by u̇ = J ż.
    pub(super) fn forward_tangent(&mut self, tangent: &mut [Lanes]) {
        for channel in channels(self.scales.len()) {
            self.stretches[channel.index] = self.apply_jacobian(channel, tangent);
        }
        copy(tangent, &mut self.u_tangent);
    }

    /// Replaces the tangent of du by that of dz = J du, which has a term for the change in J.
    pub(super) fn backward_tangent(&self, dz: &[Lanes], tangent: &mut [Lanes]) {
        let (u, u_tangent, du) = (&*self.u, &*self.u_tangent, &*self.du);
        for channel in channels(self.scales.len()) {
            let s = self.scales[channel.index];
            let stretch = self.stretches[channel.index];
            let along = channel.mean([du, u], |[du, u]| du * u);
            let along_tangent = channel.mean([du, u_tangent], |[du, u_tangent]| du * u_tangent);
            self.apply_jacobian(channel, tangent);
            channel.update(tangent, [dz, u, u_tangent], |first, [dz, u, u_tangent]| {
                first - s * (stretch * dz + along * u_tangent + along_tangent * u)
            });
        }
    }

    /// Replaces v by J v in one channel, and returns mean(u v).
    fn apply_jacobian(&self, channel: Channel, v: &mut [Lanes]) -> f32 {
        let s = self.scales[channel.index];
        let mean = channel.mean([v], |[v]| v);
        let along = channel.mean([&self.u, v], |[u, v]| u * v);
        channel.update(v, [&self.u], |v, [u]| s * (v - mean - along * u));
        along
    }
}

/// Multiplies each normalised channel u by a learned scale γ. Each method acts in place, like those
/// of the [`Normalisation`] that supplies u.
#[derive(Clone)]
pub(super) struct Scales {
    /// The indices of γ among the parameters.
    pub(super) range: Range<usize>,
    /// The gradient with respect to γ.
    pub(super) gradient: Vec<f32>,
    /// The gradient with respect to y = γ u.
    dy: Buffer,
}

impl Scales {
    pub(super) fn new(range: Range<usize>) -> Self {
        Self {
            gradient: vec![0.0; range.len()],
            range,
            dy: Buffer::default(),
        }
    }

    /// Replaces u by γ u.
    pub(super) fn forward(&self, parameters: &[f32], u: &mut [Lanes]) {
        for (channel, &scale) in channels(self.range.len()).zip(&parameters[self.range.clone()]) {
            channel.update(u, [], |u, []| scale * u);
        }
    }

    /// Replaces dy by du = γ dy, and stores dγ = Σ u dy.
    pub(super) fn backward(&mut self, parameters: &[f32], input: &Normalisation, dy: &mut [Lanes]) {
        copy(dy, &mut self.dy);
        for (channel, sum) in channels(self.range.len()).zip(&mut self.gradient) {
            *sum = channel.sum([&input.u, dy], |[u, dy]| u * dy);
        }
        self.forward(parameters, dy);
    }

    /// Replaces u̇ by γ u̇ + γ̇ u.
    pub(super) fn forward_tangent(
        &self,
        point: [&[f32]; 2],
        input: &Normalisation,
        tangent: &mut [Lanes],
    ) {
        self.product_rule(point, &input.u, tangent);
    }

    /// Replaces the tangent of dy by that of du, and writes that of dγ to its place in `out`.
    pub(super) fn backward_tangent(
        &self,
        point: [&[f32]; 2],
        input: &Normalisation,
        tangent: &mut [Lanes],
        out: &mut [f32],
    ) {
        for (channel, sum) in channels(self.range.len()).zip(&mut out[self.range.clone()]) {
            let factors = [&*input.u, &*tangent, &*input.u_tangent, &*self.dy];
            *sum = channel.sum(factors, |[u, dy_tangent, u_tangent, dy]| {
                u * dy_tangent + u_tangent * dy
            });
        }
        self.product_rule(point, &self.dy, tangent);
    }

    /// Replaces ẋ by the tangent of γ x.
    fn product_rule(
        &self,
        [parameters, direction]: [&[f32]; 2],
        x: &[Lanes],
        tangent: &mut [Lanes],
    ) {
        for (channel, index) in channels(self.range.len()).zip(self.range.clone()) {
            let (scale, change) = (parameters[index], direction[index]);
            channel.update(tangent, [x], |tangent, [x]| scale * tangent + change * x);
        }
    }
}
