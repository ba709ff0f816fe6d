//! Momentum and warm-up on the server, which cost no bytes.

use harness_numerics::kernels::vectorised_call;
use kit_race::Stop;

use crate::codec::{Decoder, Problem};

/// The fraction of the run over which the step size warms up.
const WARM_UP: f64 = 0.1;

/// A decoder whose outputs, summed over the nodes, make SGD take Nesterov steps with a warm-up.
///
/// For the sum g of a step's decoded messages, v ← βv + (1 − β)g and the direction is
/// βv + (1 − β)g. A constant g gives the direction g, so β does not shift the best step size.
pub(super) struct Momentum {
    inner: Box<dyn Decoder>,
    beta: f64,
    velocity: Vec<f64>,
    max_steps: u64,
    max_bytes: u64,
    /// The steps and bytes that node 0 has used.
    steps: u64,
    bytes: u64,
}

impl Momentum {
    /// Wraps a decoder, which must then receive each step's messages starting with node 0.
    pub(super) fn wrap(inner: Box<dyn Decoder>, problem: &Problem, beta: f64) -> Box<dyn Decoder> {
        Box::new(Self {
            inner,
            beta,
            velocity: vec![0.0; problem.dimension()],
            max_steps: problem.steps,
            max_bytes: problem.budget,
            steps: 0,
            bytes: 0,
        })
    }
}

impl Decoder for Momentum {
    fn decode(&mut self, node: usize, message: &[u8], out: &mut [f64]) -> Result<(), Stop> {
        self.inner.decode(node, message, out)?;

        let beta = self.beta;
        // The old velocity decays and enters the direction once per step.
        let (decay, carried) = if node == 0 {
            self.steps += 1;
            self.bytes += message.len() as u64;
            (beta, beta * beta)
        } else {
            (1.0, 0.0)
        };

        let progress = f64::max(
            self.steps as f64 / self.max_steps as f64,
            self.bytes as f64 / self.max_bytes as f64,
        );
        let factor = (progress / WARM_UP).min(1.0);

        vectorised_call(
            #[inline(always)]
            || {
                for (out, v) in out.iter_mut().zip(&mut self.velocity) {
                    let g = *out;
                    *out = factor * (carried * *v + (1.0 - beta * beta) * g);
                    *v = decay * *v + (1.0 - beta) * g;
                }
            },
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    #[test]
    fn the_nodes_outputs_sum_to_a_nesterov_direction_with_warm_up() {
        let problem = Problem {
            shapes: vec![vec![1]],
            nodes: 2,
            node: 0,
            budget: 40,
            steps: 100,
            seed: 0,
        };
        let byte = |message: &[u8], out: &mut [f64]| out[0] = message[0].into();
        let mut decoder = Momentum::wrap(Box::new(byte), &problem, 0.8);
        let mut velocity = 0.0;
        // The bytes run out first, so the warm-up lasts for four steps.
        for (step, factor) in (0..).zip([0.25, 0.5, 0.75, 1.0, 1.0]) {
            let (mut first, mut second) = ([0.0], [0.0]);
            decoder.decode(0, &[step], &mut first).expect("built in");
            decoder.decode(1, &[7], &mut second).expect("built in");
            let gradient = f64::from(step) + 7.0;
            velocity = 0.8 * velocity + 0.2 * gradient;
            let expected = factor * (0.8 * velocity + 0.2 * gradient);
            near(&[first[0] + second[0]], &[expected], 1e-14);
        }
    }
}
