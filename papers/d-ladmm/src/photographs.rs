//! Denoising patches of two photographs corrupted by salt-and-pepper noise.

use std::f64::consts::PI;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Dataset, Experiment, Outcome};
use harness_numerics::random::{uniform_below, unit};
use kit_tables::unit_rows;
use rand::Rng;
use serde::Deserialize;

use crate::layer::{Problem, State, grid, states, tuned_ladmm};
use crate::script;

/// The width of a photograph in pixels.
pub(crate) const WIDTH: usize = 640;
const HEIGHT: usize = 427;

/// The fraction of pixels that the noise turns black or white, half of them each.
const CORRUPTED: f64 = 0.1;

/// Measures the denoising quality (PSNR) after each layer.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Photographs {
    /// The side length p of a patch in pixels.
    side: BoundedInt<2, 100>,
    /// The number q of dictionary frequencies in each direction.
    frequencies: BoundedInt<1, 100>,
    training_steps: BoundedInt<1, 1_000_000>,
    /// The number of patches per training step.
    batch: BoundedInt<1, 1000>,
    /// The number of patches in each of the tuning and test sets.
    patches: BoundedInt<1, 100_000>,
    method: Method,
    dictionary: Atoms,
}

/// A stand-in for the authors' learned dictionary, with atoms of unit norm.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Atoms {
    Cosines,
    /// Clean patches from the training halves of the photographs.
    Patches,
}

/// The denoising method. Centred LADMM subtracts each patch's median and adds it back afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Tuned LADMM.
    Ladmm,
    CentredLadmm,
    /// The initialisation of the authors' script.
    ReleasedStart,
    /// The initialisation and training of the authors' script.
    ReleasedScript,
    /// A 3 × 3 median filter.
    MedianFilter,
}

/// Clean patches and the noisy versions that a method sees, one per row.
#[derive(Default)]
pub(crate) struct Patches {
    pub(crate) clean: Vec<f32>,
    pub(crate) x: Vec<f32>,
}

impl Photographs {
    /// Samples patches from the half of each photograph that starts at `first_column`.
    fn draw(
        &self,
        photographs: [&Dataset; 2],
        first_column: usize,
        count: usize,
        rng: &mut impl Rng,
    ) -> Patches {
        let side = self.side.size();
        // Include a one-pixel border for the median filter.
        let padded = side + 2;
        let mut patches = Patches::default();
        for photograph in photographs.into_iter().cycle().take(count) {
            let window = draw_window(photograph, first_column, padded, rng);
            let start = patches.x.len();
            for corner in (0..side * side).map(|index| index / side * padded + index % side) {
                let neighbour = |k: usize| window[corner + k / 3 * padded + k % 3];
                let [clean, noisy] = neighbour(4);
                patches.clean.push(clean);
                patches.x.push(match self.method {
                    Method::MedianFilter => median((0..9).map(|k| neighbour(k)[1]).collect()),
                    _ => noisy,
                });
            }

            if self.method == Method::CentredLadmm {
                let median = median(patches.x[start..].to_vec());
                let pixels = patches.x[start..]
                    .iter_mut()
                    .chain(&mut patches.clean[start..]);
                pixels.for_each(|pixel| *pixel -= median);
            }
        }
        patches
    }

    fn problem(
        &self,
        cell: &CellContext<'_>,
        photographs: [&Dataset; 2],
    ) -> Result<Problem<f32>, CellError> {
        let side = self.side.size();
        let frequencies = self.frequencies.size();
        let area = side * side;
        Ok(match self.dictionary {
            Atoms::Cosines => Problem::new(area, &dictionary(side, frequencies), script::WEIGHT),
            Atoms::Patches => {
                let rng = &mut cell.substream("patches", "dictionary")?;
                let clean = self
                    .draw(photographs, 0, frequencies * frequencies, rng)
                    .clean;
                let mut atoms: Vec<f64> = clean.into_iter().map(f64::from).collect();
                unit_rows(&mut atoms, area);
                Problem::new(area, &atoms, script::WEIGHT)
            }
        })
    }

    /// Tunes or trains the method, and returns its states on the test patches `x`.
    fn denoise(
        &self,
        problem: &Problem<f32>,
        x: &[f32],
        depth: usize,
        tuning: &Patches,
        batches: impl ExactSizeIterator<Item = Vec<f32>>,
    ) -> Vec<State<f32>> {
        let error = |state: &State<f32>| -tuning.psnr(&state.r);

        let layers = match self.method {
            Method::Ladmm | Method::CentredLadmm => {
                let candidates = grid(-2.0, 10.0, &[1.0, 0.75]);
                vec![tuned_ladmm(problem, &tuning.x, depth, candidates, error); depth]
            }
            Method::ReleasedStart => vec![script::start(problem); depth],
            Method::ReleasedScript => {
                script::train(problem, &script::start(problem), depth, batches)
            }
            Method::MedianFilter => {
                // `draw` has already filtered the patches, so nothing more is subtracted.
                let mut state = State::new(problem, x);
                state.r.fill(0.0);
                return vec![state; depth + 1];
            }
        };
        states(problem, x, &layers)
    }
}

/// Draws a square from one half of a photograph, and returns each pixel's clean and noisy grey value.
pub(crate) fn draw_window(
    photograph: &Dataset,
    first_column: usize,
    side: usize,
    rng: &mut impl Rng,
) -> Vec<[f32; 2]> {
    let top = uniform_below(rng, (photograph.rows / WIDTH - side + 1) as u32) as usize;
    let left = first_column + uniform_below(rng, (WIDTH / 2 - side + 1) as u32) as usize;

    let mut window = Vec::with_capacity(side * side);
    for row in top..top + side {
        for column in left..left + side {
            let colours = photograph.row(row * WIDTH + column);
            let grey = 0.299 * colours[0] + 0.587 * colours[1] + 0.114 * colours[2];
            let clean = (grey / 255.0) as f32;

            let draw = unit(rng);
            let corrupted = if draw < CORRUPTED / 2.0 { 0.0 } else { 1.0 };
            window.push([clean, if draw < CORRUPTED { corrupted } else { clean }]);
        }
    }
    window
}

fn median(mut values: Vec<f32>) -> f32 {
    values.sort_unstable_by(f32::total_cmp);
    let last = values.len() - 1;
    0.5 * (values[last / 2] + values[last.div_ceil(2)])
}

impl Patches {
    /// Returns the PSNR: −10 log₁₀ of the mean squared error of AZ = X − R.
    pub(crate) fn psnr(&self, r: &[f32]) -> f64 {
        let pixels = self.x.iter().zip(r).zip(&self.clean);
        let errors = pixels.map(|((x, r), clean)| [x, r, clean].map(|value| f64::from(*value)));
        let squares = errors.map(|[x, r, clean]| (x - r - clean) * (x - r - clean));
        -10.0 * libm::log10(squares.sum::<f64>() / self.x.len() as f64)
    }
}

/// Returns the columns of the 2-D cosine dictionary D ⊗ D, where D is p × q. The columns of D have
/// unit norm, and all but the first have mean 0.
pub fn dictionary(side: usize, frequencies: usize) -> Vec<f64> {
    let mut cosines = vec![0.0; frequencies * side];
    for (j, column) in cosines.chunks_exact_mut(side).enumerate() {
        for (r, entry) in column.iter_mut().enumerate() {
            *entry = libm::cos((r as f64 + 0.5) * j as f64 * PI / frequencies as f64);
        }
        if j > 0 {
            let mean = column.iter().sum::<f64>() / side as f64;
            for entry in column {
                *entry -= mean;
            }
        }
    }
    unit_rows(&mut cosines, side);

    let area = side * side;
    let columns = frequencies * frequencies;
    (0..area * columns)
        .map(|index| {
            let (column, pixel) = (index / area, index % area);
            cosines[column / frequencies * side + pixel / side]
                * cosines[column % frequencies * side + pixel % side]
        })
        .collect()
}

impl Experiment for Photographs {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["china", "flower"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let depth = cell.last_step() as usize;
        let photographs = [cell.dataset("china")?, cell.dataset("flower")?];
        let problem = self.problem(cell, photographs)?;

        // Tuning and training use the left halves, and testing the right ones.
        let rng = &mut cell.substream("patches", "tuning")?;
        let tuning = self.draw(photographs, 0, self.patches.size(), rng);
        let rng = &mut cell.substream("patches", "test")?;
        let test = self.draw(photographs, WIDTH / 2, self.patches.size(), rng);
        let rng = &mut cell.substream("patches", "training")?;
        let batches = (0..self.training_steps.size())
            .map(|_| self.draw(photographs, 0, self.batch.size(), rng).x);
        let states = self.denoise(&problem, &test.x, depth, &tuning, batches);

        for (step, state) in states.iter().enumerate() {
            cell.at(step as u64, &[("psnr", test.psnr(&state.r))])?;
        }
        let loss = script::loss(&problem, &test.x, &states[depth]);
        cell.scalar("script-loss", loss)?;
        Ok(Outcome::Done)
    }
}

/// Rejects a user's photograph of another size, because a table of pixels does not store its width.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        for name in ["china", "flower"] {
            let pixels = cell.dataset(name)?.rows;
            if pixels != WIDTH * HEIGHT {
                let reason = format!(
                    "`{name}` has {pixels} pixels; resize it to {HEIGHT} lines of {WIDTH} pixels"
                );
                return Ok(Outcome::Skipped { reason });
            }
        }
        Ok(Outcome::Done)
    }
}
