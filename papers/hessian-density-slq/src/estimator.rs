//! Experiments on the accuracy of Lanczos quadrature, against exact spectra.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use harness_numerics::order::nan_last;
use kit_spectra::{Lanczos, Measure};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::density::{Chebyshev, Grid, density, expected_distance};
use crate::method::quadrature;
use crate::setups::{Spectrum, on_spectrum};

impl Spectrum {
    /// Returns the kernel width of the authors' code, whose constant is a variance.
    fn authors_width(&self) -> f64 {
        (1e-5 * self.range().max(1.0)).sqrt()
    }

    /// Returns the kernel width of [`Resolution::Coarse`].
    fn coarse_width(&self) -> f64 {
        0.01 * self.range()
    }

    /// Draws a probe in the eigenbasis, where it has the same distribution and products are cheap.
    fn draw(&self, rng: &mut ChaCha8Rng) -> Vec<f64> {
        normal_vector(rng, 1.0, self.exact.nodes.len())
    }

    /// Writes H x in the eigenbasis.
    fn multiply(&self, x: &[f64], out: &mut [f64]) {
        for (out, (value, x)) in out.iter_mut().zip(self.exact.nodes.iter().zip(x)) {
            *out = value * x;
        }
    }

    /// Returns the Lanczos quadrature rule of a probe in the eigenbasis.
    fn rule(&self, probe: &[f64], products: u64, orthogonalised: bool) -> Measure {
        quadrature(probe, products, orthogonalised, |x, out| {
            self.multiply(x, out);
        })
    }

    /// Returns the Chebyshev moments of a probe in the eigenbasis.
    fn moments(&self, probe: &[f64], products: u64) -> Chebyshev {
        let mut moments = Chebyshev::new(probe, self.extreme_eigenvalues());
        for _ in 0..products {
            moments.step(|x, out| self.multiply(x, out));
        }
        moments
    }
}

/// The density estimator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Lanczos quadrature.
    Lanczos,
    /// Lanczos quadrature without reorthogonalisation.
    Unorthogonalised,
    /// Chebyshev moments, with or without damping, whichever has the smaller error.
    Chebyshev,
}

/// The error against the exact spectral density of the estimator's own probe.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct QuadratureError {
    method: Method,
}

impl Experiment for QuadratureError {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        on_spectrum(cell, |spectrum| self.record_errors(cell, spectrum))
    }
}

impl QuadratureError {
    /// Records the distance between the estimated density and the exact density of the same probe.
    /// The Chebyshev method scores the better of its plain and damped estimates.
    fn record_errors(&self, cell: &CellContext<'_>, spectrum: &Spectrum) -> CellResult {
        let width = spectrum.authors_width();
        let grid = Grid::around(spectrum.extreme_eigenvalues(), width);
        let exact = density(&spectrum.probe_measure, width, &grid);
        let noise = expected_distance(&spectrum.exact, width, &grid);
        let error = |rule: &Measure| grid.distance(&density(rule, width, &grid), &exact);

        // `copies` counts the Ritz values near the largest eigenvalue, and `noise` is the expected
        // sampling error of one probe.
        let values = |error: f64, copies: f64| {
            [
                ("error", error),
                ("copies", copies),
                ("noise", noise),
                ("noise-of-ten", noise / 10.0_f64.sqrt()),
            ]
        };

        let mut landscape = spectrum.landscape();
        let mut multiply = |x: &[f64], out: &mut [f64]| landscape.multiply(x, out);
        if self.method == Method::Chebyshev {
            return cell.run_steps(
                &mut Chebyshev::new(&spectrum.probe, spectrum.extreme_eigenvalues()),
                |moments| moments.step(&mut multiply),
                |moments, _| {
                    let [plain, damped] =
                        [false, true].map(|damped| error(&moments.measure(width, damped)));
                    // The Chebyshev method has no Ritz values.
                    values(plain.min(damped), f64::NAN)
                },
            );
        }

        let [_, largest] = spectrum.extreme_eigenvalues();
        let threshold = largest - 1e-3 * spectrum.range();
        cell.run_steps(
            &mut Lanczos::new(&spectrum.probe, self.method == Method::Lanczos),
            |lanczos| lanczos.step(&mut multiply),
            |lanczos, _| {
                let rule = lanczos.rule();
                let copies = rule.nodes.iter().filter(|node| **node > threshold).count();
                values(error(&rule), copies as f64)
            },
        )
    }
}

/// The weights of a rule's nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NodeWeights {
    /// The Gauss quadrature weights.
    Gauss,
    /// Equal weights, which the authors' code uses for raw eigenvalues.
    Equal,
}

impl NodeWeights {
    /// Gives these weights to a Gauss quadrature rule.
    pub(crate) fn apply(self, rule: Measure) -> Measure {
        match self {
            Self::Gauss => rule,
            Self::Equal => Measure::uniform(rule.nodes),
        }
    }
}

/// The width of the smoothing kernel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Resolution {
    /// A hundredth of the spectrum's range.
    Coarse,
    /// The width in the authors' code.
    Fine,
}

/// The error of one and of several probes against the true spectral density.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ProbeSamplingError {
    products: BoundedInt<1, 1000>,
    weights: NodeWeights,
    /// The total number of probes. They are also averaged in groups, whose sizes are the recorded
    /// steps.
    draws: BoundedInt<1, 10_000>,
    /// Defaults to Lanczos quadrature.
    method: Option<Method>,
    /// Defaults to coarse.
    resolution: Option<Resolution>,
}

impl ProbeSamplingError {
    /// Returns one measure for each variant of the method, from one probe.
    fn estimates(&self, spectrum: &Spectrum, probe: &[f64], width: f64) -> Vec<Measure> {
        let method = self.method.unwrap_or(Method::Lanczos);
        if method == Method::Chebyshev {
            let moments = spectrum.moments(probe, *self.products);
            return Vec::from([false, true].map(|damped| moments.measure(width, damped)));
        }

        let rule = spectrum.rule(probe, *self.products, method == Method::Lanczos);
        vec![self.weights.apply(rule)]
    }

    /// Draws the probes and returns their densities, indexed by variant and then by probe.
    fn densities(
        &self,
        cell: &CellContext<'_>,
        spectrum: &Spectrum,
        width: f64,
        grid: &Grid,
    ) -> Result<Vec<Vec<Vec<f64>>>, CellError> {
        let mut rng = cell.substream("probe", "several")?;
        let mut variants: Vec<Vec<Vec<f64>>> = Vec::new();
        for _ in 0..*self.draws {
            cell.check_stop()?;
            let estimates = self.estimates(spectrum, &spectrum.draw(&mut rng), width);
            variants.resize(estimates.len(), Vec::new());
            for (draws, estimate) in variants.iter_mut().zip(&estimates) {
                draws.push(density(estimate, width, grid));
            }
        }
        Ok(variants)
    }
}

impl Experiment for ProbeSamplingError {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        on_spectrum(cell, |spectrum| {
            let width = match self.resolution {
                None | Some(Resolution::Coarse) => spectrum.coarse_width(),
                Some(Resolution::Fine) => spectrum.authors_width(),
            };
            let grid = Grid::around(spectrum.extreme_eigenvalues(), width);
            let exact = density(&spectrum.exact, width, &grid);

            // Keep the variant that is most accurate with all probes.
            let pooled_error = |draws: &[Vec<f64>]| grid.distance(&mean(draws), &exact);
            let draws = self
                .densities(cell, spectrum, width, &grid)?
                .into_iter()
                .min_by(|a, b| nan_last(&pooled_error(a), &pooled_error(b)))
                .unwrap_or_default();

            let error = |probes| mean_group_error(&draws, probes, &exact, &grid);
            for probes in cell.checkpoints() {
                cell.at(*probes, &[("error", error(*probes as usize))])?;
            }

            let expected = expected_distance(&spectrum.exact, width, &grid);
            cell.scalars(&[
                ("error-of-one", error(1)),
                ("error-of-all", error(draws.len())),
                ("expected-error", expected),
                ("relative-error", error(1) / expected),
            ])?;
            Ok(Outcome::Done)
        })
    }
}

/// Averages the densities in groups of `probes`, and returns the groups' mean error.
fn mean_group_error(draws: &[Vec<f64>], probes: usize, exact: &[f64], grid: &Grid) -> f64 {
    let groups = draws.chunks_exact(probes);
    let count = groups.len() as f64;
    let errors = groups.map(|group| grid.distance(&mean(group), exact));
    errors.sum::<f64>() / count
}

/// Returns the mean of densities on one grid.
fn mean(densities: &[Vec<f64>]) -> Vec<f64> {
    let sum_at = |index: usize| densities.iter().map(|density| density[index]).sum::<f64>();
    let count = densities.len() as f64;
    (0..densities[0].len())
        .map(|index| sum_at(index) / count)
        .collect()
}
