//! Distributed SGD on decoded messages.

use harness_cell::CellError;
use harness_numerics::kernels::axpy;
use kit_race::problem::{Batch, Objective};
use kit_race::{Attempt, Stop, finite};

use crate::codec::{Decoder, Encoder, Problem};

/// Larger gradients count as a divergence, before they overflow the single precision that encoders commonly use.
const MAX_GRADIENT: f64 = 1e30;

fn has_exploded(gradient: &[f64]) -> bool {
    // No early exit, so that the loop is vectorised.
    gradient
        .iter()
        .fold(false, |any, g| any | g.is_nan() | (g.abs() > MAX_GRADIENT))
}

/// SGD whose step size decays linearly to 0 as the steps or the bytes run out, whichever is faster.
pub(crate) struct Sgd<'a> {
    pub(crate) problem: &'a Problem,
    pub(crate) step_size: f64,
    pub(crate) check_stop: &'a dyn Fn() -> Result<(), CellError>,
}

impl Sgd<'_> {
    /// Trains until a node's next message would exceed its budget, and returns the final error.
    pub(crate) fn run(
        &self,
        objective: &mut dyn Objective,
        mut encoders: Vec<Box<dyn Encoder + '_>>,
        decoder: &mut dyn Decoder,
        attempt: &mut Attempt<'_>,
    ) -> Result<f64, Stop> {
        let Problem {
            nodes,
            budget,
            steps,
            ..
        } = *self.problem;
        attempt.begin(|| objective.initial_error())?;

        let mut x = objective.start().to_vec();
        let mut vector = x.clone();
        let mut messages = vec![Vec::new(); nodes];
        let mut bytes_sent = vec![0; nodes];
        let mut max_bytes_sent = 0;

        for step in 0..steps {
            (self.check_stop)()?;
            let progress = f64::max(
                step as f64 / steps as f64,
                max_bytes_sent as f64 / budget as f64,
            );

            for (node, (encoder, message)) in encoders.iter_mut().zip(&mut messages).enumerate() {
                let batch = Batch {
                    seed: attempt.seeds.batches,
                    index: step,
                    node,
                    nodes,
                };
                objective.gradient(&x, batch, &mut vector)?;
                if has_exploded(&vector) {
                    return Err(Stop::Diverged);
                }

                message.clear();
                encoder.encode(&vector, message)?;
                bytes_sent[node] += message.len() as u64;
                max_bytes_sent = max_bytes_sent.max(bytes_sent[node]);
            }

            if max_bytes_sent > budget {
                if step == 0 {
                    return Err(Stop::Overspent);
                }
                break;
            }
            let bits_per_parameter = 8.0 * max_bytes_sent as f64 / x.len() as f64;
            attempt.observe(bits_per_parameter, || objective.error(&x))?;

            let weight = -self.step_size * (1.0 - progress) / nodes as f64;
            for (node, message) in messages.iter().enumerate() {
                vector.fill(0.0);
                decoder.decode(node, message, &mut vector)?;
                axpy(weight, &vector, &mut x);
            }
            finite(&x)?;
        }

        attempt.record_accuracy(|| objective.accuracy(&x));
        Ok(objective.error(&x)?)
    }
}
