//! A logistic regression problem, with the runs that are shared between target accuracies.

use std::f64::consts::TAU;
use std::iter::repeat_n;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use harness_cell::ranges::AtLeastOne;
use harness_cell::{AxisError, CellContext, CellError, Setup, Shared};
use harness_numerics::elementary::sigmoid;
use harness_numerics::newton::minimise;
use harness_numerics::order::nan_last;
use harness_numerics::random::{shuffle, standard_normal, uniform, uniform_below, unit};
use libm::sin;
use rand::Rng;
use serde::Deserialize;

use crate::bug;
use crate::experiments::pursuit::{Pursuit, until_next_test};
use crate::experiments::weights::Weights;
use crate::fast::catalyst::Catalyst;
use crate::fast::optimisers::{Method, Rule};
use crate::fast::stochastic::sampling::{Compressed, Source};
use crate::fast::stochastic::tuning::SvrgGrid;
use crate::fast::stochastic::{ITERATES, Sgd, Svrg, Terms, checkpoints};
use crate::problems::Smoothed;
use crate::problems::axes::{Condition, Samples};
use crate::problems::data::{Data, colours, read};
use crate::problems::field::Field;
use crate::problems::logistic::{Label, Logistic, Mean, Sum};
use crate::problems::points::{MARGIN, Points};
use crate::problems::table;

/// The choice of features and labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Loss {
    /// Five features whose squared scales range from 1 to 10/σ, with labels from a model on them.
    IllConditioned,
    /// Ten features, and labels that they fit almost exactly.
    Fitted,
    /// Labels that the features cannot fit.
    Varied,
    /// Labels of Hölder order ½.
    Rough,
    /// Labels that are the last coordinate of the data.
    Coordinate,
}

/// The axes that define an instance.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Setting {
    loss: Loss,
    data: Data,
    samples: Samples,
    condition: Condition,
    /// The oracle budget of SGD; 100,000 by default.
    budget: Option<AtLeastOne>,
}

/// Returns the dimension d of the data.
///
/// # Errors
/// If the data do not match the axes or do not suit the loss.
pub(crate) fn dimension(loss: Loss, data: &Data, samples: Samples) -> Result<usize, AxisError> {
    let synthetic = if loss == Loss::Coordinate { 2 } else { 1 };
    let dimension = data.dimension(*samples)?.unwrap_or(synthetic);
    let fits = match loss {
        _ if *data == Data::Table => loss == Loss::Coordinate,
        Loss::IllConditioned => dimension == 1,
        Loss::Coordinate => dimension > 1 && *data != Data::Clusters,
        Loss::Fitted | Loss::Varied | Loss::Rough => true,
    };
    let error = || AxisError::invalid("loss", "it does not go with these data");
    fits.then_some(dimension).ok_or_else(error)
}

impl Setting {
    fn draw_points(&self, rng: &mut impl Rng) -> Points {
        let clusters = if self.data == Data::Clusters { 8 } else { 0 };
        if self.loss != Loss::Coordinate {
            return Points::draw(rng, self.samples.size(), 1, clusters);
        }
        let mut points = Points::draw(rng, self.samples.size(), 2, 0);
        for x in points.coordinates.chunks_exact_mut(2) {
            let mean = sigmoid(2.0 * sin(3.0 * x[0] + 0.5));
            let label = (mean + 0.3 * standard_normal(rng)).clamp(0.0, 1.0);
            x[1] = MARGIN + (1.0 - 2.0 * MARGIN) * label;
        }
        points
    }

    fn draw_loss(&self, rng: &mut impl Rng, dimension: usize) -> Logistic {
        let condition = *self.condition;
        let label = match self.loss {
            Loss::IllConditioned => {
                let mut waves = [1.0, 2.0, 3.0, 4.0, 5.0];
                for wave in &mut waves {
                    *wave = 0.8 * (*wave + uniform(rng, -0.25, 0.25));
                }
                shuffle(rng, &mut waves);
                let phases = waves.map(|_| TAU * unit(rng));
                let size = |_| uniform(rng, 0.5, 1.0) * [-1.0, 1.0][usize::from(unit(rng) < 0.5)];
                return Logistic::spread(&waves, &phases, &waves.map(size), condition);
            }
            Loss::Fitted => Label::Fitted,
            Loss::Varied => Label::Wave(uniform(rng, 9.0, 12.0), TAU * unit(rng)),
            Loss::Rough => Label::Rough(Field::draw(rng, 0.5, 1, dimension)),
            Loss::Coordinate => Label::Coordinate,
        };
        let inputs = dimension - usize::from(self.loss == Loss::Coordinate);
        Logistic::even(Field::cosines(rng, 10, inputs), label, condition)
    }
}

impl Shared for Setting {
    const STREAMS: &'static [&'static str] = &["points", "loss", "draws"];

    type Made = Instance;

    fn validate(&self) -> Result<(), AxisError> {
        dimension(self.loss, &self.data, self.samples).map(|_| ())
    }

    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            Data::Photograph(name) => vec![name],
            Data::Table => vec![table::DATASET],
            _ => Vec::new(),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let once = |points: Points| (vec![1; points.count()], points);
        let (copies, points) = match &self.data {
            Data::Photograph(name) => {
                let colours = colours(setup.dataset(name)?, self.samples.size());
                colours.ok_or_else(|| bug("a photograph has pixels"))?
            }
            Data::File(path) => once(read(path, *self.samples).map_err(bug)?),
            Data::Table => {
                let points = table::points(setup.dataset(table::DATASET)?, *self.samples);
                once(points.map_err(bug)?)
            }
            _ => once(self.draw_points(&mut setup.stream("points")?)),
        };
        let total: f64 = copies.iter().copied().map(f64::from).sum();
        let weights = copies.iter().map(|copies| f64::from(*copies) / total);
        let weights: Vec<f64> = weights.collect();
        let loss = self.draw_loss(&mut setup.stream("loss")?, points.dimension());
        let (width, terms) = (loss.scales.len(), OnceLock::new());
        // If green is the label, the features depend on red alone.
        let by_red = matches!(
            (&self.data, self.loss),
            (Data::Photograph(_), Loss::Coordinate)
        );
        let groups = by_red.then(|| loss.grouped_rows(&points)).flatten();
        let rows = || &terms.get_or_init(|| terms_of(&loss, &points, &copies)).rows;
        let sum = match &groups {
            Some(groups) => loss.grouped_sum(groups, &weights),
            None => loss.sum(rows(), &weights),
        };
        let mean = Mean::new(sum, width);
        let mean = mean.ok_or_else(|| bug("Newton's method found no minimum of the mean loss"))?;
        let method = |rule| Method::new(rule, loss.constants(), width);
        let rules = [Rule::Gd, Rule::Agd, Rule::Stm];
        let shape = [points.count(), width];
        let svrg = Svrg::grid_for(&setup.substream("draws", "svrg")?, shape, loss.constants());
        let sgd = (0..RUNS).map(|run| -> Result<_, CellError> {
            let rng = setup.substream("draws", &format!("sgd={run}"))?;
            Ok(Sgd::new(rng, loss.constants(), width))
        });
        Ok(Instance {
            initial_gap: mean.excess(&vec![0.0; width]),
            runs: rules.map(|rule| Mutex::new(Pursuit::new(method(rule)))),
            svrg: Mutex::new(Pursuit::new(SvrgGrid::new(&svrg))),
            sgd: Mutex::new(vec![sgd.collect::<Result<_, _>>()?]),
            interpolated: Weights::default(),
            budget: self.budget.map_or(100_000, |budget| *budget),
            compressed: groups.and_then(|groups| Compressed::new(groups, &copies)),
            terms,
            copies,
            points,
            loss,
            weights,
            mean,
        })
    }

    fn bytes(instance: &Instance) -> usize {
        8 * instance.weights.len() * (2 * instance.loss.scales.len() + 8)
            + 4 * instance.copies.iter().sum::<u32>() as usize
            + instance.compressed.as_ref().map_or(0, Compressed::bytes)
    }
}

/// Returns the terms of data in which point k occurs `copies[k]` times.
fn terms_of(loss: &Logistic, points: &Points, copies: &[u32]) -> Terms {
    let mut order = Vec::with_capacity(copies.iter().sum::<u32>() as usize);
    for (copies, index) in copies.iter().zip(0..) {
        order.extend(repeat_n(index, *copies as usize));
    }
    let rows = loss.rows(points);
    Terms { rows, order }
}

/// The mean loss F with its minimum, and the runs of the methods that use all data. A run is
/// extended whenever a smaller target needs it.
pub(crate) struct Instance {
    pub(crate) loss: Logistic,
    /// The distinct data points.
    pub(crate) points: Points,
    /// How often each occurs.
    copies: Vec<u32>,
    /// Their weights in the mean.
    pub(crate) weights: Vec<f64>,
    pub(crate) mean: Mean,
    /// The initial suboptimality Δ₀ = F(0) − F*.
    pub(crate) initial_gap: f64,
    /// Computed on first use, since most methods do not need them on a photograph.
    terms: OnceLock<Terms>,
    /// A compact form of `terms`, if most of their features repeat.
    compressed: Option<Compressed>,
    /// The oracle budget of SGD.
    pub(crate) budget: u64,
    runs: [Mutex<Pursuit<Method>>; 3],
    svrg: Mutex<Pursuit<SvrgGrid>>,
    /// The SGD runs at the start and at each checkpoint so far.
    sgd: Mutex<Vec<Vec<Sgd>>>,
    /// The cached node weights, for synthetic data.
    pub(crate) interpolated: Weights,
}

/// The number of SGD runs over which the suboptimality is averaged.
const RUNS: usize = 5;

/// Ignores poisoning: a cell is interrupted only between steps, so the state stays consistent.
fn lock<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Instance {
    fn terms(&self) -> &Terms {
        let compute = || terms_of(&self.loss, &self.points, &self.copies);
        self.terms.get_or_init(compute)
    }

    /// Returns the oracle calls that a method with exact gradients needs to reach `target`.
    pub(crate) fn exact(&self, rule: Rule, target: f64, cell: &CellContext<'_>) -> Calls {
        let count = self.weights.len() as u64;
        let run = &mut *lock(&self.runs[rule as usize]);
        self.descend(run, &self.mean.sum, count, target, cell)
    }

    /// Returns the oracle calls that a method needs to reach `target` with the gradients of `sum`,
    /// each of which costs `terms` calls.
    pub(crate) fn descend(
        &self,
        run: &mut Pursuit<Method>,
        sum: &Sum,
        terms: u64,
        target: f64,
        cell: &CellContext<'_>,
    ) -> Calls {
        run.calls_to((&self.mean, target), terms * self.max_steps(), |method| {
            cell.check_stop()?;
            for _ in 0..until_next_test(method.steps) {
                method.step(|theta, out| sum.gradient(theta, out));
            }
            Ok((terms * method.steps, method.iterate().to_vec()))
        })
    }

    /// Like [`Instance::descend`], for the best of several Catalyst runs.
    pub(crate) fn best_catalyst(
        &self,
        runs: impl Iterator<Item = Catalyst>,
        sum: &Sum,
        terms: u64,
        target: f64,
        cell: &CellContext<'_>,
    ) -> Calls {
        let mut best = None;
        for run in runs {
            let max_calls = best.unwrap_or_else(|| terms * self.max_steps());
            let calls = Pursuit::new(run).calls_to((&self.mean, target), max_calls, |run| {
                cell.check_stop()?;
                for _ in 0..until_next_test(run.steps) {
                    run.step(|theta, out| sum.gradient(theta, out));
                }
                Ok((terms * run.steps, run.iterate.clone()))
            })?;
            best = calls.or(best);
        }
        Ok(best)
    }

    /// Returns the number of gradients after which a deterministic method is stopped.
    fn max_steps(&self) -> u64 {
        (100.0 * self.loss.condition + 1000.0) as u64
    }

    /// Returns the oracle calls of the best SVRG setting, within a hundred passes over the data.
    pub(crate) fn svrg(&self, target: f64, cell: &CellContext<'_>) -> Calls {
        let max_calls = 100 * self.weights.len() as u64;
        lock(&self.svrg).calls_to((&self.mean, target), max_calls, |grid| {
            cell.check_stop()?;
            Ok(grid.advance(self.terms(), &self.mean.sum))
        })
    }

    /// Passes the SGD runs at each checkpoint to `is_last`, until it returns true or the budget is
    /// spent.
    pub(crate) fn sgd(
        &self,
        cell: &CellContext<'_>,
        mut is_last: impl FnMut(u64, &[Sgd]) -> Result<bool, CellError>,
    ) -> Result<(), CellError> {
        let source = match &self.compressed {
            Some(compressed) => Source::Compressed(compressed),
            None => Source::Plain(self.terms()),
        };
        let history = &mut *lock(&self.sgd);
        for (index, calls) in checkpoints(self.budget).enumerate() {
            if index + 1 == history.len() {
                let mut runs = history[index].clone();
                cell.check_stop()?;
                Sgd::run_all_to(&mut runs, source, calls);
                history.push(runs);
            }
            if is_last(calls, &history[index + 1])? {
                break;
            }
        }
        Ok(())
    }

    /// Returns the oracle calls until one of SGD's schedules reaches a mean suboptimality of
    /// `target`, within the budget.
    pub(crate) fn sgd_to(&self, target: f64, cell: &CellContext<'_>) -> Calls {
        let mut hit = None;
        self.sgd(cell, |calls, runs| {
            let is_within = |index| {
                let [lower, upper] = self.mean_gap_range(runs, index);
                upper <= target || (lower <= target && self.mean_gap(runs, index) <= target)
            };
            hit = (0..ITERATES).any(is_within).then_some(calls);
            Ok(hit.is_some())
        })?;
        Ok(hit)
    }

    /// Returns the suboptimality of one of SGD's iterates, averaged over the runs.
    pub(crate) fn mean_gap(&self, runs: &[Sgd], index: usize) -> f64 {
        let gaps = runs.iter().map(|run| self.mean.excess(&run.iterate(index)));
        gaps.sum::<f64>() / RUNS as f64
    }

    /// Returns bounds on [`Instance::mean_gap`] without a pass over the data.
    fn mean_gap_range(&self, runs: &[Sgd], index: usize) -> [f64; 2] {
        let mut sums = [0.0; 2];
        for run in runs {
            let range = self.mean.excess_range(&run.iterate(index));
            for (sum, end) in sums.iter_mut().zip(range) {
                *sum += end / RUNS as f64;
            }
        }
        sums
    }

    /// Returns the lowest mean suboptimality of any schedule.
    pub(crate) fn best_gap(&self, runs: &[Sgd]) -> f64 {
        let lower = |index| self.mean_gap_range(runs, index)[0];
        let mut candidates: Vec<_> = (0..ITERATES).map(|index| (lower(index), index)).collect();
        // Try the lowest bounds first, so that few candidates need a pass over the data.
        candidates.sort_by(|a, b| nan_last(&a.0, &b.0));
        candidates
            .iter()
            .fold(f64::INFINITY, |best, (lower, index)| {
                if *lower <= best {
                    best.min(self.mean_gap(runs, *index))
                } else {
                    best
                }
            })
    }

    /// Returns the surrogate Σ_i w_i f(x_i; ·) over other points and its error floor, the
    /// suboptimality F(θ̃) − F* of its minimiser. The floor is infinite if the surrogate is not
    /// convex.
    pub(crate) fn surrogate(&self, points: &Points, weights: &[f64]) -> (Sum, f64) {
        let mut sum = self.loss.sum(&self.loss.rows(points), weights);
        let limit = minimise(&mut sum, self.mean.minimiser.clone());
        let floor = limit.map_or(f64::INFINITY, |theta| self.mean.excess(&theta).max(0.0));
        (sum, floor)
    }

    /// Returns whether the surrogate's floor is at most `gap`. This rarely needs a pass over the
    /// data.
    pub(crate) fn is_floor_within(&self, gap: f64, points: &Points, weights: &[f64]) -> bool {
        let mut sum = self.loss.sum(&self.loss.rows(points), weights);
        let limit = minimise(&mut sum, self.mean.minimiser.clone());
        limit.is_some_and(|theta| self.mean.is_within(gap, &theta))
    }

    /// Samples `count` data points with replacement and returns them with uniform weights.
    pub(crate) fn subset(&self, count: usize, rng: &mut impl Rng) -> (Points, Vec<f64>) {
        let order = &self.terms().order;
        let draw = |_| order[uniform_below(rng, order.len() as u32) as usize] as usize;
        let points = self.points.select((0..count).map(draw));
        let weights = points.equal_weights();
        (points, weights)
    }
}

impl Smoothed for Instance {
    fn data(&self) -> (&Points, &[f64]) {
        (&self.points, &self.weights)
    }

    fn first(&self) -> f64 {
        self.initial_gap
    }

    fn floor(&self, points: &Points, weights: &[f64]) -> f64 {
        self.surrogate(points, weights).1
    }
}

/// A number of oracle calls, or `None` if the method did not reach the target.
pub(crate) type Calls = Result<Option<u64>, CellError>;
