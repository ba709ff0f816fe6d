//! Table 2: salt-and-pepper noise is removed from patches of photographs (Section 5.2).
//!
//! The paper gives the noise, the patch size, the dictionary's size, α and the depth. The photographs,
//! the method that learns the dictionary, and LADMM's penalty and step size are ours.

use std::iter::repeat_n;

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    CellContext, CellError, CellResult, Dataset, Experiment, Outcome, Setup, Shared,
};
use rand::Rng;
use serde::Deserialize;

use crate::dictionary;
use crate::layer::{Layer, Problem, grid, output, size, tuned_ladmm};
use crate::photographs::{Patches, WIDTH, draw_window};
use crate::printed::{self, Update, select};
use crate::script::{self, BATCH};
use crate::training::Loss;

/// The regularisation weight α, which the paper calls λ.
const WEIGHT: f64 = 0.5;

const PHOTOGRAPHS: [&str; 2] = ["china", "flower"];

/// The number of clean patches per atom from which the dictionary is learned, and the number of rounds.
const PATCHES_PER_ATOM: usize = 8;
const ROUNDS: usize = 20;

/// The number of patches on which LADMM's penalty is tuned, and the most iterations for which it is.
const VALIDATION: usize = 64;
const MAX_TUNING_DEPTH: usize = 150;

/// A dictionary with twice as many atoms as a patch has pixels.
#[derive(Debug, Deserialize)]
pub(crate) struct LearnedDictionary {
    side: BoundedInt<2, 32>,
}

impl Shared for LearnedDictionary {
    const STREAMS: &'static [&'static str] = &["patches"];

    type Made = Problem<f32>;

    fn datasets(&self) -> Vec<&'static str> {
        PHOTOGRAPHS.to_vec()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem<f32>, CellError> {
        let side = self.side.size();
        let (area, atoms) = (side * side, 2 * side * side);
        let photographs = [setup.dataset("china")?, setup.dataset("flower")?];
        let rng = &mut setup.substream("patches", "dictionary")?;
        let patches = draw(photographs, 0, side, PATCHES_PER_ATOM * atoms, rng);
        let clean: Vec<f64> = patches.clean.into_iter().map(f64::from).collect();
        Ok(Problem::new(
            area,
            &dictionary::learn(&clean, area, atoms, ROUNDS),
            WEIGHT,
        ))
    }

    fn bytes(problem: &Problem<f32>) -> usize {
        8 * problem.matrix.len()
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Ladmm,
    /// The network, with the initial layers, the loss and the optimiser of the authors' script.
    ReleasedScript,
    /// The network, which starts as LADMM and is trained by SGD on its last layer's duality gap.
    Sgd,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Table2 {
    method: Method,
    /// The number of layers or iterations.
    depth: BoundedInt<1, 10_000>,
    side: BoundedInt<2, 32>,
    training_problems: BoundedInt<{ BATCH as u64 }, 100_000>,
    test_problems: BoundedInt<10, 100_000>,
    epochs: BoundedInt<0, 1000>,
}

impl Experiment for Table2 {
    fn datasets(&self) -> Vec<&'static str> {
        PHOTOGRAPHS.to_vec()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = &*cell.shared::<LearnedDictionary>()?;
        let (depth, count) = (self.depth.size(), self.training_problems.size());

        // Learning, tuning and training use the left halves, and testing the right ones.
        let photographs = [cell.dataset("china")?, cell.dataset("flower")?];
        let patches = |name, first_column, count| -> Result<Patches, CellError> {
            let rng = &mut cell.substream("patches", name)?;
            Ok(draw(
                photographs,
                first_column,
                self.side.size(),
                count,
                rng,
            ))
        };
        let validation = patches("tuning", 0, VALIDATION)?;
        let training = patches("training", 0, count)?.x;
        let test = patches("test", WIDTH / 2, self.test_problems.size())?;

        let rng = &mut cell.substream("patches", "order")?;
        let batches = printed::batches(count, self.epochs.size(), rng);
        let noisy = |batch: &_| select(&training, problem.rows, batch);
        let state = match self.method {
            Method::Ladmm => output(
                problem,
                &test.x,
                repeat_n(&ladmm(problem, &validation, depth), depth),
            ),
            Method::ReleasedScript => {
                let layers = script::train(
                    problem,
                    &script::start(problem),
                    depth,
                    batches.iter().map(noisy),
                );
                output(problem, &test.x, &layers)
            }
            Method::Sgd => {
                let start = ladmm(problem, &validation, depth).with_unit_penalties();
                let layers = printed::train(
                    problem,
                    &start,
                    depth,
                    Update::Sgd,
                    &batches,
                    |gradients, layers, batch| {
                        gradients.find(problem, &noisy(batch), layers, Loss::FinalGap);
                        cell.check_stop()
                    },
                )?;
                output(problem, &test.x, &layers)
            }
        };

        let psnr = test.psnr(&state.r);
        if !psnr.is_finite() {
            return Ok(Outcome::Diverged { step: depth as u64 });
        }
        cell.scalars(&[
            ("psnr", psnr),
            ("residual", size(&state.t) / size(&test.x)),
            ("script-loss", script::loss(problem, &test.x, &state)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Draws patches from the half of each photograph that starts at `first_column`.
fn draw(
    photographs: [&Dataset; 2],
    first_column: usize,
    side: usize,
    count: usize,
    rng: &mut impl Rng,
) -> Patches {
    let sources = photographs.into_iter().cycle().take(count);
    let pixels = sources.flat_map(|photograph| draw_window(photograph, first_column, side, rng));
    let (clean, x) = pixels.map(|[clean, noisy]| (clean, noisy)).unzip();
    Patches { clean, x }
}

/// Returns the iteration of LADMM whose penalty gives the best PSNR. Its step size is the limit of equation 4.
fn ladmm(problem: &Problem<f32>, validation: &Patches, depth: usize) -> Layer<f32> {
    let (depth, penalties) = (depth.min(MAX_TUNING_DEPTH), grid(-4.0, 7.0, &[1.0]));
    tuned_ladmm(problem, &validation.x, depth, penalties, |state| {
        -validation.psnr(&state.r)
    })
}
