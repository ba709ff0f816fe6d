//! One transformer block: attention and an MLP, each on a normalised copy of the residual stream.

use std::ops::Range;

use crate::attention::Attention;
use crate::lanes::{Buffer, Lanes, ZERO, total};
use crate::models::tensor::{Kind, Layout};
use crate::rotary::Rotary;
use crate::{linear, rms_norm};

/// Number of positions that pass through consecutive layers together, so that they stay in the
/// cache. It does not affect the results.
const SPAN: usize = 16;

/// The width of the MLP's hidden layer, relative to the stream.
const MLP_RATIO: usize = 4;

/// Consecutive positions.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub(super) first: usize,
    count: usize,
}

impl Span {
    /// Returns the span's indices in a matrix with `width` columns.
    pub(super) fn of(self, width: usize) -> Range<usize> {
        self.first * width..(self.first + self.count) * width
    }
}

pub(super) fn spans(context: usize) -> impl Iterator<Item = Span> {
    (0..context).step_by(SPAN).map(move |first| Span {
        first,
        count: SPAN.min(context - first),
    })
}

/// The data that all blocks share.
#[derive(Clone, Debug)]
pub(super) struct Scratch {
    rotary: Rotary,
    /// A span's normalised stream, and then its gradient.
    pub(super) normalised: Buffer,
    dhidden: Buffer,
    dmixed: Buffer,
    dprojections: [Buffer; 3],
}

impl Scratch {
    pub(super) fn new(width: usize, heads: usize, context: usize) -> Self {
        Self {
            rotary: Rotary::new(context, heads, width / heads),
            normalised: Buffer::new(SPAN * width),
            dhidden: Buffer::new(SPAN * MLP_RATIO * width),
            dmixed: Buffer::new(context * width),
            dprojections: [(); 3].map(|()| Buffer::new(context * width)),
        }
    }
}

/// An RMS normalisation that saves its input.
#[derive(Clone, Debug)]
pub(super) struct Norm {
    gains: Range<usize>,
    input: Buffer,
    dgains: Buffer,
}

impl Norm {
    pub(super) fn new(layout: &mut Layout, name: &str, width: usize, context: usize) -> Self {
        Self {
            gains: layout.push(name, Kind::Gain, &[width], 0.0),
            input: Buffer::new(context * width),
            dgains: Buffer::new(width),
        }
    }

    pub(super) fn forward<'a>(
        &mut self,
        parameters: &[f32],
        span: Span,
        stream: &[Lanes],
        buffer: &'a mut [Lanes],
    ) -> &'a mut [Lanes] {
        let rows = span.of(self.gains.len());
        self.input[rows.clone()].copy_from_slice(&stream[rows]);
        self.output(parameters, span, buffer)
    }

    /// Computes a span's output from the saved input.
    pub(super) fn output<'a>(
        &self,
        parameters: &[f32],
        span: Span,
        buffer: &'a mut [Lanes],
    ) -> &'a mut [Lanes] {
        let x = &self.input[span.of(self.gains.len())];
        let y = &mut buffer[..x.len()];
        rms_norm::forward(&parameters[self.gains.clone()], x, y);
        y
    }

    pub(super) fn add_backward(
        &mut self,
        parameters: &[f32],
        span: Span,
        dy: &[Lanes],
        dstream: &mut [Lanes],
    ) {
        let gains = &parameters[self.gains.clone()];
        let rows = span.of(self.gains.len());
        let (x, dx) = (&self.input[rows.clone()], &mut dstream[rows]);
        rms_norm::add_backward(gains, x, dy, dx, &mut self.dgains);
    }

    /// Moves the gains' gradient, which the spans have accumulated, into `out`.
    pub(super) fn flush_gradient(&mut self, out: &mut [f32]) {
        for (out, lanes) in out[self.gains.clone()].iter_mut().zip(&mut *self.dgains) {
            *out += total(std::mem::replace(lanes, ZERO));
        }
    }
}

/// A block's ranges of parameters and its activations in the last forward pass.
#[derive(Clone, Debug)]
pub(super) struct Block {
    width: usize,
    attention_norm: Norm,
    /// The query, key and value matrices.
    projectors: [Range<usize>; 3],
    output: Range<usize>,
    mlp_norm: Norm,
    up: Range<usize>,
    down: Range<usize>,
    attention: Attention,
    projections: [Buffer; 3],
    mixed: Buffer,
    hidden: Buffer,
}

impl Block {
    pub(super) fn new(
        layout: &mut Layout,
        index: usize,
        width: usize,
        heads: usize,
        context: usize,
    ) -> Self {
        let norm = |layout: &mut Layout, part: &str| {
            let name = format!("blocks.{index}.{part}.gain");
            Norm::new(layout, &name, width, context)
        };
        let matrix = |layout: &mut Layout, name: &str, shape: [usize; 2], factor: f64| {
            let name = format!("blocks.{index}.{name}");
            let deviation = factor / (width as f64).sqrt();
            layout.push(&name, Kind::Matrix, &shape, deviation)
        };

        Self {
            width,
            attention_norm: norm(layout, "attention"),
            projectors: ["attention.query", "attention.key", "attention.value"]
                .map(|name| matrix(layout, name, [width, width], 1.0)),
            output: matrix(layout, "attention.output", [width, width], 0.5),
            mlp_norm: norm(layout, "mlp"),
            up: matrix(layout, "mlp.up", [MLP_RATIO * width, width], 1.0),
            down: matrix(layout, "mlp.down", [width, MLP_RATIO * width], 0.25),
            attention: Attention::new(context, heads, width / heads),
            projections: [(); 3].map(|()| Buffer::new(context * width)),
            mixed: Buffer::new(context * width),
            hidden: Buffer::new(context * MLP_RATIO * width),
        }
    }

    /// Adds the block's output to `stream`.
    pub(super) fn forward(
        &mut self,
        parameters: &[f32],
        stream: &mut [Lanes],
        scratch: &mut Scratch,
    ) {
        let width = self.width;
        let hidden_width = MLP_RATIO * width;
        let context = stream.len() / width;
        let weights = |range: &Range<usize>| &parameters[range.clone()];

        // Queries, keys and values. Only the first two are rotated.
        for span in spans(context) {
            let x = self
                .attention_norm
                .forward(parameters, span, stream, &mut scratch.normalised);
            for (index, projector) in self.projectors.iter().enumerate() {
                let y = &mut self.projections[index][span.of(width)];
                linear::forward(weights(projector), width, x, y);
                if index < 2 {
                    scratch.rotary.forward(span.first, y);
                }
            }
        }

        let [q, k, v] = &self.projections;
        self.attention.forward([q, k, v], &mut self.mixed);

        // The attention's output projection, and then the MLP.
        for span in spans(context) {
            let mixed = &self.mixed[span.of(width)];
            let hidden = &mut self.hidden[span.of(hidden_width)];
            linear::add_forward(
                weights(&self.output),
                width,
                mixed,
                &mut stream[span.of(width)],
            );

            let x = self
                .mlp_norm
                .forward(parameters, span, stream, &mut scratch.normalised);
            linear::relu_forward(weights(&self.up), width, x, hidden);
            linear::add_forward(
                weights(&self.down),
                hidden_width,
                hidden,
                &mut stream[span.of(width)],
            );
        }
    }

    /// Turns the gradient of the block's output into that of its input, and adds the parameters'
    /// gradient to `out`.
    pub(super) fn backward(
        &mut self,
        parameters: &[f32],
        dstream: &mut [Lanes],
        scratch: &mut Scratch,
        out: &mut [f32],
    ) {
        let width = self.width;
        let hidden_width = MLP_RATIO * width;
        let context = dstream.len() / width;
        let weights = |range: &Range<usize>| &parameters[range.clone()];

        // The MLP, and then the attention's output projection.
        for span in spans(context) {
            let hidden = &self.hidden[span.of(hidden_width)];
            let dy = &dstream[span.of(width)];
            let dhidden = &mut scratch.dhidden[..hidden.len()];
            linear::relu_backward(weights(&self.down), hidden_width, hidden, dy, dhidden);
            linear::add_gradient(hidden_width, hidden, dy, &mut out[self.down.clone()]);

            let x = self
                .mlp_norm
                .output(parameters, span, &mut scratch.normalised);
            linear::add_gradient(width, x, dhidden, &mut out[self.up.clone()]);
            linear::backward(weights(&self.up), width, dhidden, x);
            self.mlp_norm.add_backward(parameters, span, x, dstream);

            let mixed = &self.mixed[span.of(width)];
            let dy = &dstream[span.of(width)];
            linear::add_gradient(width, mixed, dy, &mut out[self.output.clone()]);
            linear::backward(
                weights(&self.output),
                width,
                dy,
                &mut scratch.dmixed[span.of(width)],
            );
        }

        let [q, k, v] = &self.projections;
        let [dq, dk, dv] = &mut scratch.dprojections;
        self.attention
            .backward([q, k, v], &scratch.dmixed, [dq, dk, dv]);

        // The projections to queries, keys and values.
        for span in spans(context) {
            scratch.rotary.backward(span.first, &mut dq[span.of(width)]);
            scratch.rotary.backward(span.first, &mut dk[span.of(width)]);
            let gradients = [&dq, &dk, &dv].map(|gradient| &gradient[span.of(width)]);
            let x = self
                .attention_norm
                .output(parameters, span, &mut scratch.normalised);
            for (projector, dy) in self.projectors.iter().zip(gradients) {
                linear::add_gradient(width, x, dy, &mut out[projector.clone()]);
            }

            x.fill(ZERO);
            for (projector, dy) in self.projectors.iter().zip(gradients) {
                linear::add_backward(weights(projector), width, dy, x);
            }
            self.attention_norm
                .add_backward(parameters, span, x, dstream);
        }

        self.mlp_norm.flush_gradient(out);
        self.attention_norm.flush_gradient(out);
    }
}
