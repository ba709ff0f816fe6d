//! Comparisons of descent on quadratics with its closed forms.

use harness_cell::ranges::{AtLeastOne, BoundedInt, OpenFraction};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::normal::Paired;
use libm::{ceil, log, log1p, pow};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::grid;
use crate::extremes::max_or_nan;
use crate::fast::interpolation::Grid;
use crate::fast::optimisers::{Method, Rule};
use crate::problems::axes::{Condition, Degree, PerAxis, Samples};
use crate::problems::field::Field;
use crate::problems::points::Points;
use crate::supplementary::quadratic_loss::{Quadratic, amplification, curvatures};

/// The number of parameters p.
const PARAMETERS: usize = 20;
/// The standard deviation of [`GradientError::Noise`].
const NOISE: f64 = 1e-3;
/// The fraction of the initial suboptimality at which steps are counted.
const ACCURACY: f64 = 1e-6;

/// A random problem instance.
struct Problem {
    field: Field,
    points: Points,
    mean: Quadratic,
}

impl Problem {
    fn new(
        samples: Samples,
        condition: Condition,
        cell: &CellContext<'_>,
    ) -> Result<Self, CellError> {
        let points = Points::draw(&mut cell.stream("points")?, samples.size(), 1, 0);
        let field = Field::cosines(&mut cell.stream("loss")?, PARAMETERS, 1);
        let mean = Quadratic::new(&field, *condition, &points, &points.equal_weights());
        Ok(Self {
            field,
            points,
            mean,
        })
    }

    fn surrogate(&self, grid: &Grid, condition: Condition) -> Quadratic {
        let weights = grid.mean_weights(&self.points, &self.points.equal_weights());
        Quadratic::new(&self.field, *condition, &grid.nodes(), &weights)
    }
}

/// The source of error in the gradients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum GradientError {
    /// Interpolation error, which is a fixed function of θ.
    Interpolation,
    /// Independent N(0, 10⁻⁶) noise in every coordinate and step.
    Noise,
}

/// Runs of descent with inexact gradients. They draw their noise from one stream, in turn.
struct InexactRuns<'a, 'cell> {
    mean: &'a Quadratic,
    surrogate: &'a Quadratic,
    fault: GradientError,
    normal: Paired,
    rng: ChaCha8Rng,
    cell: &'a CellContext<'cell>,
}

impl InexactRuns<'_, '_> {
    /// Takes one step, and returns the suboptimality.
    fn advance(&mut self, method: &mut Method) -> Result<f64, CellError> {
        self.cell.check_stop()?;
        method.step(|theta, out| match self.fault {
            GradientError::Interpolation => self.surrogate.gradient(theta, out),
            GradientError::Noise => {
                self.mean.gradient(theta, out);
                for entry in out {
                    *entry += NOISE * self.normal.draw(&mut self.rng);
                }
            }
        });
        Ok(self.mean.excess(method.iterate()))
    }

    /// Returns the steps until the suboptimality reaches `target`, and at most `max_steps`.
    fn steps_to(&mut self, rule: Rule, target: f64, max_steps: u64) -> Result<f64, CellError> {
        let mut method = self.mean.method(rule);
        let mut gap = f64::INFINITY;
        while method.steps < max_steps && (gap > target || gap.is_nan()) {
            gap = self.advance(&mut method)?;
        }
        Ok(method.steps as f64)
    }

    /// Returns the final iterate, and the summed suboptimality over the second half of the run.
    fn run(&mut self, rule: Rule, steps: f64) -> Result<(Vec<f64>, f64), CellError> {
        let mut method = self.mean.method(rule);
        let mut sum = 0.0;
        while (method.steps as f64) < steps {
            let is_late = 2.0 * method.steps as f64 >= steps;
            let gap = self.advance(&mut method)?;
            if is_late {
                sum += gap;
            }
        }
        Ok((method.iterate().to_vec(), sum))
    }
}

/// Checks closed-form properties of descent on a quadratic with inexact gradients.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Descent {
    samples: Samples,
    condition: Condition,
    per_axis: PerAxis,
    degree: Degree,
    fault: GradientError,
    /// The length of the runs whose error floors are compared.
    steps: AtLeastOne,
}

impl Experiment for Descent {
    fn validate(&self) -> Result<(), AxisError> {
        grid("per-axis", self.per_axis.size(), 1, self.degree).map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = Problem::new(self.samples, self.condition, cell)?;
        let mean = &problem.mean;
        let sigma = *self.condition;
        let grid = grid("per-axis", self.per_axis.size(), 1, self.degree).map_err(bug)?;
        let surrogate = &problem.surrogate(&grid, self.condition);
        let mut runs = InexactRuns {
            mean,
            surrogate,
            fault: self.fault,
            normal: Paired::default(),
            rng: cell.stream("draws")?,
            cell,
        };

        let initial_gap = mean.excess(&[0.0; PARAMETERS]);
        let max_steps = (20.0 * sigma) as u64;
        let gd = runs.steps_to(Rule::Gd, ACCURACY * initial_gap, max_steps)?;
        let agd = runs.steps_to(Rule::Agd, ACCURACY * initial_gap, max_steps)?;
        let stm = runs.steps_to(Rule::Stm, ACCURACY * initial_gap, max_steps)?;

        // Both lengths shrink the distance from the limit by about e³⁰ or more.
        let (gd_end, _) = runs.run(Rule::Gd, 30.0 * sigma)?;
        let (agd_end, _) = runs.run(Rule::Agd, 60.0 * sigma.sqrt())?;
        let difference: Vec<f64> = gd_end.iter().zip(&agd_end).map(|(x, y)| x - y).collect();

        let limit = surrogate.minimiser();
        let mut gradient = vec![0.0; PARAMETERS];
        mean.gradient(&limit, &mut gradient);
        let bound = 0.5 * sigma * norm(&gradient) * norm(&gradient);

        let (_, agd_floor) = runs.run(Rule::Agd, *self.steps as f64)?;
        let (_, gd_floor) = runs.run(Rule::Gd, *self.steps as f64)?;
        let amplified = agd_floor / gd_floor;
        let exact = amplification(&curvatures(sigma, PARAMETERS));

        // `apart` is the relative distance between the limits of GD and AGD, `fold` the e-folding
        // time over its prediction, and `amplified` the error floor of AGD over that of GD.
        cell.scalars(&[
            ("gd", gd),
            ("agd", agd),
            ("stm", stm),
            ("speed-up", gd / max_or_nan(agd, stm)),
            ("apart", norm(&difference) / norm(&limit)),
            ("floor-over-bound", mean.excess(&limit) / bound),
            (
                "fold",
                e_folding_steps(mean, initial_gap) * -2.0 * log1p(-1.0 / sigma),
            ),
            ("amplified", amplified),
            ("relative-amplified", amplified / exact),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns the steps that gradient descent needs to reduce the suboptimality by a factor of e,
/// measured between 1e-6 and 1e-10 of its initial value. One step multiplies the slowest
/// coordinate's contribution by (1 − 1/σ)².
fn e_folding_steps(mean: &Quadratic, initial_gap: f64) -> f64 {
    let mut method = mean.method(Rule::Gd);
    let mut steps_to = |fraction: f64| {
        while mean.excess(method.iterate()) > fraction * initial_gap {
            method.step(|theta, out| mean.gradient(theta, out));
        }
        method.steps as f64
    };
    let early = steps_to(1e-6);
    (steps_to(1e-10) - early) / log(1e4)
}

/// Checks that the m given by the theory reaches the target.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Priori {
    samples: Samples,
    condition: Condition,
    degree: BoundedInt<1, 4>,
    /// The target ε as a fraction of Δ₀.
    target: OpenFraction,
}

impl Experiment for Priori {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.target < 1e-12 {
            return Err(AxisError::invalid("target", "it is below 1e-12"));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = Problem::new(self.samples, self.condition, cell)?;
        let target = *self.target * problem.mean.excess(&[0.0; PARAMETERS]);
        let Field::Cosines(frequencies, _) = &problem.field else {
            return Err(bug("the field is smooth"));
        };

        // ‖e‖² ≤ C (Λ h^(l+1)/l!)² for the error e of a gradient and the Lebesgue constant Λ.
        let order = *self.degree as f64 + 1.0;
        let curvatures = problem.mean.0.iter().zip(frequencies);
        let constant = curvatures.map(|((l, _), w)| 0.25 * l * pow(w.abs(), 2.0 * order));
        let factorial: f64 = (1..=*self.degree).map(|k| k as f64).product();
        let error = (constant.sum::<f64>() * *self.condition / target).sqrt() / factorial;
        let grid = |lebesgue: f64| {
            let per_axis = ceil((order + 1.0) * pow(lebesgue * error, 1.0 / order));
            Grid::new(per_axis as usize, 1, self.degree.size()).map_err(bug)
        };

        // Λ depends on the grid, so a first guess is refined twice.
        let mut fine = grid(1.5)?;
        for _ in 0..2 {
            fine = grid(lebesgue_constant(&fine, &problem.points))?;
        }

        let limit = problem.surrogate(&fine, self.condition).minimiser();
        cell.scalars(&[
            ("nodes", fine.nodes().count() as f64),
            ("floor", 2.0 * problem.mean.excess(&limit) / target),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns the largest sum of absolute weights at any of the points.
fn lebesgue_constant(grid: &Grid, points: &Points) -> f64 {
    let mut largest = 0.0_f64;
    for x in points.iter() {
        let mut sum = 0.0;
        grid.weights(x, |_, weight| sum += weight.abs());
        largest = max_or_nan(largest, sum);
    }
    largest
}
