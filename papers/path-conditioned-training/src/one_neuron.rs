//! The one-neuron figure of the authors' poster: gradient descent fits u·ReLU(vx + w) to ReLU(x).
//!
//! The settings are those of `expes/toy_illustration.py` in `Artim436/pathcond` at 368e9c5.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment};
use kit_nets::{Targets, Workspace};
use kit_optimisers::descend;
use kit_training::Examples;
use serde::Deserialize;

use crate::criterion::Criterion;
use crate::network::{ReluNetwork, shape};
use crate::training::to_f32;

/// The 100 standard normal inputs that PyTorch draws from the script's seed, 36. The loss depends
/// strongly on the draw.
const INPUTS: &str = include_str!("one_neuron_inputs.txt");

/// The three initial values of v, w and u.
const STARTS: [[f64; 3]; 3] = [[4.0, 3.0, 1.0], [2.0, 4.0, 1.0], [4.0, -2.0, 1.0]];

const WIDTHS: [usize; 3] = [1, 1, 1];

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Original,
    PathCond,
}

/// Records the mean squared error during gradient descent, in single precision like the script.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct OneNeuron {
    method: Method,
    start: BoundedInt<1, 3>,
    step_size: Positive,
}

impl Experiment for OneNeuron {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let inputs: Result<Vec<f32>, _> = INPUTS.split_whitespace().map(str::parse).collect();
        let inputs = inputs.map_err(|error| CellError::Bug(format!("the inputs: {error}")))?;
        let targets: Vec<f32> = inputs.iter().map(|x| x.max(0.0)).collect();
        let examples = Examples {
            width: 1,
            inputs: &inputs,
            targets: Targets::Values(&targets),
        };

        let original = ReluNetwork {
            widths: WIDTHS.to_vec(),
            shape: shape(&WIDTHS),
            parameters: STARTS[self.start.size() - 1].to_vec(),
        };
        let start = match self.method {
            Method::Original => original,
            Method::PathCond => original.rescaled(&Criterion::of(&original).path_cond()),
        };

        // The kit's loss is half the squared error, hence the factors of 2.
        let network = shape::<f32>(&WIDTHS);
        cell.run_steps(
            &mut (to_f32(&start.parameters), Workspace::default()),
            |(parameters, workspace)| {
                let mut gradient = [0.0; 3];
                network.forward(parameters, &inputs, workspace);
                workspace.set_loss_gradient(examples.targets, 1, 2.0 / inputs.len() as f32);
                network.backward(parameters, &inputs, workspace, &mut gradient);
                descend(*self.step_size as f32, parameters, &gradient);
            },
            |(parameters, workspace), _step| {
                network.forward(parameters, &inputs, workspace);
                [("loss", 2.0 * examples.mean_loss(workspace))]
            },
        )
    }
}
