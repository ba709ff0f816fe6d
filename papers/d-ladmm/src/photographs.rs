//! Denoising patches of two photographs corrupted by salt-and-pepper noise.

use std::f64::consts::PI;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Dataset, Experiment, Outcome};
use harness_numerics::random::{uniform_below, unit};
use kit_tables::unit_rows;
use rand::Rng;
use serde::Deserialize;

use crate::exact_admm;
use crate::layer::{Problem, State, grid, states, tuned_ladmm};
use crate::script;
use crate::training::{Family, Loss, train};

/// The width of a photograph in pixels.
const WIDTH: usize = 640;
const HEIGHT: usize = 427;

/// The regularisation weight α.
const WEIGHT: f64 = 1.0;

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
    /// The dictionary for the setting of the authors' script. Without it, the atoms are
    /// cosines, and α is [`WEIGHT`].
    dictionary: Option<Atoms>,
}

/// A stand-in for the authors' learned dictionary, with atoms of unit norm.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Atoms {
    Cosines,
    /// Clean patches from the training halves of the photographs.
    Patches,
}

/// The denoising method. Centred methods subtract each patch's median and add it back afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Tuned LADMM.
    Ladmm,
    CentredLadmm,
    /// Tuned exact ADMM.
    ExactAdmm,
    /// The network at initialisation.
    Untrained,
    /// A network with all parameters trainable.
    Free,
    CentredFree,
    /// The initialisation of the authors' script.
    ReleasedStart,
    /// The initialisation and training of the authors' script.
    ReleasedScript,
    /// A 3 × 3 median filter.
    MedianFilter,
}

/// Clean patches and the noisy versions that a method sees, one per row.
#[derive(Default)]
struct Patches {
    clean: Vec<f32>,
    x: Vec<f32>,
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
        let (mut patches, side) = (Patches::default(), self.side.size());
        let padded = side + 2;
        for photograph in photographs.into_iter().cycle().take(count) {
            let mut start =
                |length: usize| uniform_below(rng, (length - padded + 1) as u32) as usize;
            let (top, left) = (start(photograph.rows / WIDTH), start(WIDTH / 2));
            // Include a one-pixel border for the median filter.
            let window = (0..padded * padded).map(|index| {
                let (row, column) = (top + index / padded, first_column + left + index % padded);
                let colours = photograph.row(row * WIDTH + column);
                let grey = 0.299 * colours[0] + 0.587 * colours[1] + 0.114 * colours[2];
                let (clean, draw) = ((grey / 255.0) as f32, unit(rng));
                let corrupted = if draw < 0.05 { 0.0 } else { 1.0 };
                [clean, if draw < 0.1 { corrupted } else { clean }]
            });
            let window: Vec<[f32; 2]> = window.collect();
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
            if let Method::CentredLadmm | Method::CentredFree = self.method {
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
        let (side, frequencies) = (self.side.size(), self.frequencies.size());
        let (area, cosines) = (side * side, || dictionary(side, frequencies));
        Ok(match self.dictionary {
            None => Problem::new(area, &cosines(), WEIGHT),
            Some(Atoms::Cosines) => Problem::new(area, &cosines(), script::WEIGHT),
            Some(Atoms::Patches) => {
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
}

fn median(mut values: Vec<f32>) -> f32 {
    values.sort_unstable_by(f32::total_cmp);
    let last = values.len() - 1;
    0.5 * (values[last / 2] + values[last.div_ceil(2)])
}

impl Patches {
    /// Returns the PSNR: −10 log₁₀ of the mean squared error of AZ = X − R.
    fn psnr(&self, r: &[f32]) -> f64 {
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
        let mean = column.iter().sum::<f64>() / side as f64;
        for entry in column.iter_mut().filter(|_| j > 0) {
            *entry -= mean;
        }
    }
    unit_rows(&mut cosines, side);
    let (area, columns) = (side * side, frequencies * frequencies);
    let entry = |index: usize| {
        let (column, pixel) = (index / area, index % area);
        cosines[column / frequencies * side + pixel / side]
            * cosines[column % frequencies * side + pixel % side]
    };
    (0..area * columns).map(entry).collect()
}

impl Experiment for Photographs {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["china", "flower"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let depth = cell.last_step() as usize;
        let photographs = [cell.dataset("china")?, cell.dataset("flower")?];
        let sample = |name, first_column| {
            let rng = &mut cell.substream("patches", name)?;
            Ok::<_, CellError>(self.draw(photographs, first_column, self.patches.size(), rng))
        };
        let (tuning, test) = (sample("tuning", 0)?, sample("test", WIDTH / 2)?);
        let problem = self.problem(cell, photographs)?;
        // The best penalty depends on the dictionary, so other dictionaries get a wider grid.
        let largest = if self.dictionary.is_some() { 10.0 } else { 5.5 };
        let rng = &mut cell.substream("patches", "training")?;
        let batch = |_| self.draw(photographs, 0, self.batch.size(), rng).x;
        let batches = (0..self.training_steps.size()).map(batch);
        let quality = |state: &State<f32>| -tuning.psnr(&state.r);
        let ladmm = |e: &[f64], score: &dyn Fn(&State<f32>) -> f64| {
            tuned_ladmm(&problem, &tuning.x, depth, grid(-2.0, largest, e), score)
        };
        let start = || ladmm(&[1.0], &|state| state.objective(&problem));
        let solve = |layers: &[_]| states(&problem, &test.x, layers);
        let states = match self.method {
            Method::Ladmm | Method::CentredLadmm => {
                solve(&vec![ladmm(&[1.0, 0.75], &quality); depth])
            }
            Method::Untrained => solve(&vec![start(); depth]),
            Method::Free | Method::CentredFree => {
                let kind = (Family::Free, Loss::Objective);
                solve(&train(&problem, &start(), depth, kind, 0.005, batches))
            }
            Method::ReleasedStart => solve(&vec![script::start(&problem); depth]),
            Method::ReleasedScript => solve(&script::train(
                &problem,
                &script::start(&problem),
                depth,
                batches,
            )),
            Method::ExactAdmm => {
                let parameters = exact_admm::tuned(&problem, &tuning.x, depth, quality);
                exact_admm::states(&problem, &test.x, depth, parameters)
            }
            Method::MedianFilter => {
                let mut state = State::new(&problem, &test.x);
                state.r.fill(0.0);
                vec![state; depth + 1]
            }
        };
        for (step, state) in states.iter().enumerate() {
            cell.at(step as u64, &[("psnr", test.psnr(&state.r))])?;
        }
        if self.dictionary.is_some() {
            let loss = script::loss(&problem, &test.x, &states[depth]);
            cell.scalar("script-loss", loss)?;
        }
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
