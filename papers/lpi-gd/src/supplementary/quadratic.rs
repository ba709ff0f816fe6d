//! Comparisons of descent on quadratics with its closed forms.

use harness_cell::ranges::{AtLeastOne, BoundedInt, OpenFraction};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::normal::Paired;
use libm::{ceil, log, log1p, pow};
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::grid;
use crate::fast::interpolation::Grid;
use crate::fast::optimisers::{Method, Rule};
use crate::problems::axes::{Condition, Degree, PerAxis, Samples};
use crate::problems::field::Field;
use crate::problems::points::Points;
use crate::supplementary::quadratic_loss::{Quadratic, amplification, curvatures};

/// The number of parameters p.
const PARAMETERS: usize = 20;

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

    fn on(&self, grid: &Grid, condition: Condition) -> Quadratic {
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
        let (mean, sigma) = (&problem.mean, *self.condition);
        let grid = grid("per-axis", self.per_axis.size(), 1, self.degree).map_err(bug)?;
        let surrogate = problem.on(&grid, self.condition);
        let (mut normal, mut rng) = (Paired::default(), cell.stream("draws")?);
        let mut advance = |method: &mut Method| -> Result<f64, CellError> {
            cell.check_stop()?;
            method.step(|theta, out| match self.fault {
                GradientError::Interpolation => surrogate.gradient(theta, out),
                GradientError::Noise => {
                    mean.gradient(theta, out);
                    for entry in out {
                        *entry += 1e-3 * normal.draw(&mut rng);
                    }
                }
            });
            Ok(mean.excess(method.iterate()))
        };
        let first = mean.excess(&[0.0; PARAMETERS]);
        let mut steps = [0.0; 3];
        for (steps, rule) in steps.iter_mut().zip([Rule::Gd, Rule::Agd, Rule::Stm]) {
            let mut method = mean.method(rule);
            let max_steps = (20.0 * sigma) as u64;
            while method.steps < max_steps && advance(&mut method)? > 1e-6 * first {}
            *steps = method.steps as f64;
        }
        // Returns the final iterate and the summed suboptimality over the second half of a run.
        let mut run = |rule, steps: f64| -> Result<(Vec<f64>, f64), CellError> {
            let (mut method, mut sum) = (mean.method(rule), 0.0);
            while (method.steps as f64) < steps {
                let is_late = 2.0 * method.steps as f64 >= steps;
                let excess = advance(&mut method)?;
                sum += if is_late { excess } else { 0.0 };
            }
            Ok((method.iterate().to_vec(), sum))
        };
        let (plain, _) = run(Rule::Gd, 30.0 * sigma)?;
        let (fast, _) = run(Rule::Agd, 60.0 * sigma.sqrt())?;
        let difference: Vec<f64> = plain.iter().zip(&fast).map(|(x, y)| x - y).collect();
        let limit = surrogate.minimiser();
        let mut gradient = vec![0.0; PARAMETERS];
        mean.gradient(&limit, &mut gradient);
        let bound = 0.5 * sigma * norm(&gradient) * norm(&gradient);
        let last = *self.steps as f64;
        let amplified = run(Rule::Agd, last)?.1 / run(Rule::Gd, last)?.1;
        let exact = amplification(&curvatures(sigma, PARAMETERS));
        let [gd, agd, stm] = steps;
        // `apart` is the relative distance between the limits of GD and AGD, `fold` the e-folding
        // time over its prediction, and `amplified` the error floor of AGD over that of GD.
        cell.scalars(&[
            ("gd", gd),
            ("agd", agd),
            ("stm", stm),
            ("speed-up", gd / agd.max(stm)),
            ("apart", norm(&difference) / norm(&limit)),
            ("floor-over-bound", mean.excess(&limit) / bound),
            (
                "fold",
                e_folding_steps(mean, first) * -2.0 * log1p(-1.0 / sigma),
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
fn e_folding_steps(mean: &Quadratic, first: f64) -> f64 {
    let mut method = mean.method(Rule::Gd);
    let mut steps_to = |fraction: f64| {
        while mean.excess(method.iterate()) > fraction * first {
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
        let too_small = || AxisError::invalid("target", "it is below 1e-12");
        (*self.target >= 1e-12).then_some(()).ok_or_else(too_small)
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
        let mut fine = grid(1.5)?;
        for _ in 0..2 {
            let mut lebesgue = 0.0_f64;
            for x in problem.points.iter() {
                let mut absolute = 0.0;
                fine.weights(x, |_, weight| absolute += weight.abs());
                lebesgue = lebesgue.max(absolute);
            }
            fine = grid(lebesgue)?;
        }
        let limit = problem.on(&fine, self.condition).minimiser();
        cell.scalars(&[
            ("nodes", fine.nodes().count() as f64),
            ("floor", 2.0 * problem.mean.excess(&limit) / target),
        ])?;
        Ok(Outcome::Done)
    }
}
