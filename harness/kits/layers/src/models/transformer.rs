//! A language model on bytes.

mod block;

use std::ops::Range;

use block::{Block, Norm, Scratch, spans};
use rand::Rng;

use super::finite_or_nan;
use super::tensor::{Kind, Layout, Tensor};
use crate::lanes::{Buffer, LANES, ZERO};
use crate::{cross_entropy, embedding, linear};

const EMBEDDING_SCALE: f32 = 8.0;

/// A decoder with pre-RMSNorm, rotary positions, causal attention, a ReLU MLP of four times the
/// width, no biases and an untied head. The embedding is multiplied by 8.
///
/// A batch consists of rows of context + 1 tokens, and each token predicts the next.
#[derive(Clone, Debug)]
pub struct Transformer {
    vocabulary: usize,
    width: usize,
    context: usize,
    layout: Layout,
    embedding: Range<usize>,
    blocks: Vec<Block>,
    norm: Norm,
    head: Range<usize>,
    /// The current group's tokens, by position.
    tokens: Vec<[u8; LANES]>,
    /// The residual stream in the forward pass, and its gradient in the backward pass.
    stream: Buffer,
    logits: Buffer,
    scratch: Scratch,
}

impl Transformer {
    /// Allocates a model. Panics unless `width` is a multiple of twice the number of `heads`.
    pub fn new(
        vocabulary: usize,
        width: usize,
        layers: usize,
        heads: usize,
        context: usize,
    ) -> Self {
        assert!(context > 0, "the context must be positive");
        assert!(
            width.is_multiple_of(2 * heads),
            "width {width} is not a multiple of 2 × {heads} heads"
        );

        let mut layout = Layout::default();
        let table = [vocabulary, width];
        let deviation = 0.5 / (width as f64).sqrt();
        let inverse_scale = 1.0 / f64::from(EMBEDDING_SCALE);
        Self {
            vocabulary,
            width,
            context,
            embedding: layout.push("embedding", Kind::Embedding, &table, inverse_scale),
            blocks: (0..layers)
                .map(|index| Block::new(&mut layout, index, width, heads, context))
                .collect(),
            norm: Norm::new(&mut layout, "gain", width, context),
            head: layout.push("head", Kind::Head, &table, deviation),
            layout,
            tokens: vec![[0; LANES]; context + 1],
            stream: Buffer::new(context * width),
            logits: Buffer::new(context * vocabulary),
            scratch: Scratch::new(width, heads, context),
        }
    }

    /// Returns the tensors, in the order of the parameters.
    pub fn tensors(&self) -> &[Tensor] {
        &self.layout.tensors
    }

    /// Returns the number of parameters.
    pub fn parameters(&self) -> usize {
        self.layout.parameters()
    }

    /// Draws normal initial parameters. The deviation is 1/8 for the embedding, 1/(2√width) for the
    /// attention's output and the head, 1/(4√width) for the MLP's second matrix, and 1/√width for
    /// the other matrices. Gains are 1.
    pub fn initial(&self, rng: &mut impl Rng) -> Vec<f32> {
        self.layout.initial(rng)
    }

    /// Returns the floating-point operations in the matrix products of one row's gradient.
    pub fn flops(&self) -> f64 {
        // Attention has 4 width² weights and the MLP 8. Scores and mixing each span (context + 1)/2 positions.
        let per_block = 12 * self.width + self.context + 1;
        (6 * self.context * self.width * (self.blocks.len() * per_block + self.vocabulary)) as f64
    }

    /// Returns the mean cross-entropy per token, or NaN if it or a parameter is not finite.
    pub fn loss(&mut self, parameters: &[f32], tokens: &[u8]) -> f64 {
        self.evaluate(parameters, tokens, None)
    }

    /// Returns the [`loss`](Self::loss) and writes its gradient to `out`.
    pub fn gradient(&mut self, parameters: &[f32], tokens: &[u8], out: &mut [f32]) -> f64 {
        assert_eq!(out.len(), self.parameters(), "wrong length of gradient");
        out.fill(0.0);
        self.evaluate(parameters, tokens, Some(out))
    }

    fn evaluate(&mut self, parameters: &[f32], tokens: &[u8], mut out: Option<&mut [f32]>) -> f64 {
        assert_eq!(
            parameters.len(),
            self.parameters(),
            "wrong number of parameters"
        );
        let row = self.context + 1;
        assert!(
            !tokens.is_empty() && tokens.len().is_multiple_of(row),
            "a batch must consist of rows of {row} tokens"
        );
        assert!(
            tokens
                .iter()
                .all(|token| usize::from(*token) < self.vocabulary),
            "a token is outside the vocabulary"
        );

        let count = (tokens.len() / row * self.context) as f64;
        let mut sum = 0.0;
        for group in tokens.chunks(LANES * row) {
            self.tokens.fill([0; LANES]);
            for (lane, row) in group.chunks(row).enumerate() {
                for (tokens, token) in self.tokens.iter_mut().zip(row) {
                    tokens[lane] = *token;
                }
            }

            sum += self.forward(parameters, group.len() / row, (1.0 / count) as f32);
            if let Some(out) = &mut out {
                self.backward(parameters, out);
            }
        }
        finite_or_nan(sum / count, parameters, out)
    }

    /// Returns the group's summed loss, and leaves `scale` times its gradient in the logits.
    fn forward(&mut self, parameters: &[f32], examples: usize, scale: f32) -> f64 {
        let width = self.width;
        let vocabulary = self.vocabulary;
        let stream = &mut *self.stream;

        let table = &parameters[self.embedding.clone()];
        let inputs = &self.tokens[..self.context];
        embedding::forward(table, width, EMBEDDING_SCALE, inputs, stream);
        for block in &mut self.blocks {
            block.forward(parameters, stream, &mut self.scratch);
        }

        let mut sum = 0.0;
        for span in spans(self.context) {
            let x = self
                .norm
                .forward(parameters, span, stream, &mut self.scratch.normalised);
            let logits = &mut self.logits[span.of(vocabulary)];
            linear::forward(&parameters[self.head.clone()], width, x, logits);
            for (logits, labels) in logits
                .chunks_mut(vocabulary)
                .zip(&self.tokens[span.first + 1..])
            {
                sum += cross_entropy::loss_and_gradient(logits, &labels[..examples], scale);
            }
        }
        sum
    }

    fn backward(&mut self, parameters: &[f32], out: &mut [f32]) {
        let width = self.width;
        let stream = &mut *self.stream;
        let scratch = &mut self.scratch;

        stream.fill(ZERO);
        for span in spans(self.context) {
            let dlogits = &self.logits[span.of(self.vocabulary)];
            let x = self.norm.output(parameters, span, &mut scratch.normalised);
            linear::add_gradient(width, x, dlogits, &mut out[self.head.clone()]);
            linear::backward(&parameters[self.head.clone()], width, dlogits, x);
            self.norm.add_backward(parameters, span, x, stream);
        }
        self.norm.flush_gradient(out);

        for block in self.blocks.iter_mut().rev() {
            block.backward(parameters, stream, scratch, out);
        }

        let table = &mut out[self.embedding.clone()];
        let inputs = &self.tokens[..self.context];
        embedding::add_gradient(width, EMBEDDING_SCALE, inputs, stream, table);
    }
}
