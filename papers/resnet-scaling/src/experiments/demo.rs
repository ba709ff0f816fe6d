//! The plain form of the paper's experiment: train networks of growing depth, and fit α and β. A
//! neural ODE has α = 1 and β = 0.
//!
//! To add an activation, write a function like [`relu`] and list it in [`ACTIVATIONS`]. Then run
//! `just reproduce resnet-scaling/demo --set activation=tanh,NAME`.

use faer::Mat;
use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::random::{standard_normal, uniform};
use serde::{Deserialize, Deserializer, de};

use crate::method::plain::{self, Batch, ResNet};

/// An activation returns its value and its derivative.
type Activation = fn(f64) -> [f64; 2];

const ACTIVATIONS: &[(&str, Activation)] = &[
    ("tanh", plain::tanh_and_derivative),
    ("relu", relu),
    ("identity", |z| [z, 1.0]),
];

/// The training set has this many batches of 32 samples.
const BATCHES: usize = 32;

fn relu(z: f64) -> [f64; 2] {
    if z > 0.0 { [z, 1.0] } else { [0.0, 0.0] }
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "by_name")]
    activation: Activation,
    max_depth: BoundedInt<6, 10_000>,
    learning_rate: Positive,
    epochs: BoundedInt<0, 10_000>,
    width: BoundedInt<1, 100>,
}

impl Experiment for Demo {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (d, rng) = (self.width.size(), &mut cell.stream("data")?);
        let inputs = (0..BATCHES).map(|_| Mat::from_fn(32, d, |_, _| uniform(rng, -1.0, 1.0)));
        let batches: Vec<Batch> = inputs.map(|x| plain::synthetic_batch(&x)).collect();

        // The depths double, from at least 3 up to `max-depth`.
        let halves = (0..16).rev().map(|times| *self.max_depth >> times);
        let mut networks = Vec::new();
        for depth in halves.filter(|depth| *depth >= 3) {
            let rng = &mut cell.substream("init", &format!("depth={depth}"))?;
            let mut network = ResNet::new(depth as usize, d, || standard_normal(rng));
            network.activation = self.activation;
            network.learning_rate = *self.learning_rate;
            network.train(&batches, self.epochs.size());

            let error =
                |[x, y]: &Batch| (&network.forward(x)[depth as usize] - y).squared_norm_l2();
            let loss = batches.iter().map(error).sum::<f64>() / (BATCHES * 32 * d) as f64;
            if !loss.is_finite() {
                return Ok(Outcome::Diverged { step: depth });
            }
            cell.at(depth, &[("scale", network.delta.abs()), ("loss", loss)])?;
            networks.push(network);
        }
        // The networks are trained already, so the fit takes no further epochs.
        let [alpha, _, beta] = plain::scaling_exponents(networks, &batches, 0);
        cell.scalars(&[("alpha", alpha), ("beta", beta)])?;
        Ok(Outcome::Done)
    }
}

/// Looks up the value of the axis `activation` in [`ACTIVATIONS`].
fn by_name<'de, D: Deserializer<'de>>(value: D) -> Result<Activation, D::Error> {
    let name = String::deserialize(value)?;
    let (names, functions): (Vec<&str>, Vec<Activation>) = ACTIVATIONS.iter().copied().unzip();
    match names.iter().position(|known| *known == name) {
        Some(index) => Ok(functions[index]),
        None => Err(de::Error::unknown_variant(&name, names.leak())),
    }
}
