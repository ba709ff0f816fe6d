//! Figures 1 and 17: the estimated density and a Chebyshev expansion, against the whole spectrum.
//!
//! The paper diagonalises the Hessian. We use a [`Reference`], whose noise is independent of the
//! estimate and therefore only raises the expected error.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use kit_spectra::Measure;
use rand::Rng;
use serde::Deserialize;

use super::mnist::{self, Hidden, Samples};
use crate::density::{Chebyshev, Grid, density};
use crate::method::slq;
use crate::reference::Reference;
use crate::training::{Landscape, Problem};

/// The eigenvalues over which the density is drawn: the visible part of the paper's bulk.
const DRAWN: [f64; 2] = [-0.03, 0.33];
/// The smallest density that is drawn, as in the paper.
const FLOOR: f64 = 1e-6;

/// The trained network with its reference spectrum.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct WholeSpectrum {
    samples: Samples,
    hidden: Hidden,
    loss: Positive,
    step_limit: AtLeastOne,
    /// The kernel's variance σ².
    variance: Positive,
    reference_nodes: BoundedInt<10, 1000>,
}

#[derive(Debug)]
pub(crate) struct Known {
    pub(super) problem: Problem,
    pub(super) reference: Reference,
    width: f64,
    loss: f64,
}

impl Shared for WholeSpectrum {
    const STREAMS: &'static [&'static str] = mnist::STREAMS;

    type Made = Result<Known, Outcome>;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.substream("probe", "reference")?;
        let (steps, width) = (self.reference_nodes.size(), self.variance.sqrt());
        let trained = mnist::trained(setup, self.samples, self.hidden, self.loss, self.step_limit)?;
        Ok(trained.map(|problem| {
            let freeze_batch_statistics = false;
            let mut landscape = Landscape::new(&problem, freeze_batch_statistics);
            let loss = landscape.visit(&problem.start);
            let multiply = |x: &[f64], out: &mut [f64]| landscape.multiply(x, out);
            let reference = Reference::new(problem.start.len(), steps, width, &mut rng, multiply);
            Known {
                problem,
                reference,
                width,
                loss,
            }
        }))
    }

    fn bytes(made: &Self::Made) -> usize {
        made.as_ref().map_or(0, |known| known.problem.bytes())
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Algorithm 1.
    Lanczos,
    /// The undamped expansion of Appendix D, which is given the reference's moments and range.
    Chebyshev,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure1 {
    method: Method,
    /// The number of quadrature nodes, or the degree of the expansion, rounded up to an even number.
    nodes: BoundedInt<1, 1000>,
    probes: BoundedInt<1, 1000>,
}

impl Experiment for Figure1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<WholeSpectrum>()?;
        let known = match &*shared {
            Ok(known) => known,
            Err(outcome) => return Ok(outcome.clone()),
        };
        let (reference, width) = (&known.reference, known.width);
        let exact = reference.measure();
        let estimate = match self.method {
            Method::Lanczos => self.lanczos(&known.problem, cell.stream("probe")?.next_u64()),
            Method::Chebyshev => self.chebyshev(&exact, reference.ends, width),
        };

        let grid = Grid::around(reference.ends, width);
        let distance = |a, b| grid.distance(&density(a, width, &grid), &density(b, width, &grid));
        let [first, second] = &reference.halves;
        cell.scalars(&[
            ("density-error", distance(&estimate, &exact)),
            ("reference-error", 0.5 * distance(first, second)),
            ("converged", reference.converged as f64),
            ("training-loss", known.loss),
            ("smallest", reference.ends[0]),
            ("largest", reference.ends[1]),
        ])?;

        for &point in cell.checkpoints() {
            let fraction = point as f64 / cell.last_step() as f64;
            let at = Grid {
                first: DRAWN[0] + fraction * (DRAWN[1] - DRAWN[0]),
                spacing: width,
                count: 1,
            };
            let drawn = |measure| density(measure, width, &at)[0].max(FLOOR);
            let values = [
                ("eigenvalue", at.first),
                ("estimate", drawn(&estimate)),
                ("reference", drawn(&exact)),
            ];
            cell.at(point, &values)?;
        }
        Ok(Outcome::Done)
    }
}

impl Figure1 {
    fn lanczos(&self, problem: &Problem, seed: u64) -> Measure {
        let freeze_batch_statistics = false;
        let mut landscape = Landscape::new(problem, freeze_batch_statistics);
        let (nodes, probes) = (self.nodes.size(), self.probes.size());
        let estimate = slq(problem.start.len(), nodes, probes, seed, |x, out| {
            landscape.multiply(x, out);
        });
        Measure {
            nodes: estimate.nodes().to_vec(),
            weights: estimate.weights().to_vec(),
        }
    }

    /// Expands a measure, as the spectral measure of √weights under the diagonal matrix of its nodes.
    fn chebyshev(&self, exact: &Measure, ends: [f64; 2], width: f64) -> Measure {
        let start: Vec<f64> = exact.weights.iter().map(|weight| weight.sqrt()).collect();
        let mut moments = Chebyshev::new(&start, ends);
        for _ in 0..self.nodes.size().div_ceil(2) {
            moments.step(|x, out| {
                for ((out, node), x) in out.iter_mut().zip(&exact.nodes).zip(x) {
                    *out = node * x;
                }
            });
        }
        let damped = false;
        moments.measure(width, damped)
    }
}
