//! Measures the error rates of the rule for repeated figures: `just bench-figures`.
//!
//! One of our own runs plays the paper, and ten others give the band. Its curves are then distorted, all together
//! and one at a time.

use std::collections::BTreeMap;
use std::error::Error;

use harness_core::manifest::{PublishedCurve, PublishedPoints};
use harness_core::published::rule::{Coverage, Curve, Design, Outcome, RunCurve, judge, summarise};
use harness_core::size::PerSize;
use harness_formats::reduce::ExperimentRuns;
use harness_project::{Config, Project, RunRequest, Size};
use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;

/// The paper, experiment and source of each figure.
const FIGURES: [(&str, &str, &str); 3] = [
    ("sgd-max-margin", "figure-2", "Figure 2"),
    ("sparsified-sgd", "figure-3b", "Figure 3b"),
    ("bn-gd-ols", "figure-2", "Figure 2"),
];
/// The number of runs of each figure. Each plays the paper in turn.
const POOL: usize = 20;
/// The number of runs that give a band.
const RUNS: usize = 10;
/// The number of sets of those that each played paper meets.
const DRAWS: usize = 10;
const FACTORS: [f64; 4] = [0.5, 1.0 / 1.5, 1.5, 2.0];
/// A distortion is visible if it moves a point by more than this fraction of the height.
const VISIBLE: f64 = 0.05;

/// A published curve, with the runs of each of its series.
struct Pool<'a> {
    declared: &'a PublishedCurve,
    series: Vec<(Design, Vec<RunCurve>)>,
}

impl Pool<'_> {
    /// Returns the curve that a run would have published, with its x and y multiplied by these factors. A point that the
    /// run does not reach has no finite value.
    fn played(&self, run: usize, [x_factor, y_factor]: [f64; 2]) -> PublishedPoints {
        let data = &self.declared.data;
        let mut values = Vec::new();
        for ((_, points), (design, runs)) in data.series().zip(&self.series) {
            let positions: Vec<f64> = points.iter().map(|(x, _)| x / x_factor).collect();
            values.extend(summarise(data, &positions, *design, &runs[run..=run]));
        }

        let mut played = data.clone();
        for (point, value) in played.points.iter_mut().zip(values) {
            let y = match value.coverage {
                Coverage::Beyond => f64::NAN,
                _ if data.picture_scales().y_log => libm::exp(value.mean),
                _ => value.mean,
            };
            point.y = y_factor * y;
        }
        played
    }

    /// Sets the finite points of a played curve beside some of the runs.
    fn beside(&self, played: &PublishedPoints, others: &[usize]) -> Curve {
        let mut published = played.clone();
        published.points.retain(|point| point.y.is_finite());
        published.scales = self.declared.data.picture_scales();

        let mut ours = Vec::new();
        for ((series, _), (design, runs)) in played.series().zip(&self.series) {
            let own = published.points.iter().filter(|it| it.series == *series);
            let positions: Vec<f64> = own.map(|it| it.x).collect();
            let runs: Vec<RunCurve> = others.iter().map(|run| runs[*run].clone()).collect();
            ours.extend(summarise(&published, &positions, *design, &runs));
        }
        Curve {
            published,
            ours,
            averaged: 1,
            reading_error: self.declared.reading_tolerance(),
        }
    }
}

/// Returns the largest distance between the points of two curves, in the picture's scale.
fn distance(one: &PublishedPoints, other: &PublishedPoints, is_log: bool) -> f64 {
    let pairs = one.points.iter().zip(&other.points);
    let distances = pairs.map(|(a, b)| {
        if is_log {
            libm::log(a.y / b.y)
        } else {
            a.y - b.y
        }
    });
    distances.map(f64::abs).fold(0.0, f64::max)
}

/// The outcomes of one figure's trials.
#[derive(Default)]
struct Trials {
    undistorted: Vec<Outcome>,
    /// Those with a visible distortion of all curves.
    all: Vec<Outcome>,
    /// Those with a visible distortion of one curve, by its id.
    single: BTreeMap<String, Vec<Outcome>>,
    /// Those with a smaller distortion of one curve.
    smaller: Vec<Outcome>,
}

fn trials(pools: &[Pool<'_>]) -> Trials {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut trials = Trials::default();
    for player in (0..POOL).flat_map(|player| [player; DRAWS]) {
        let mut others: Vec<usize> = (0..POOL).filter(|run| *run != player).collect();
        others.shuffle(&mut rng);
        others.truncate(RUNS);

        let played: Vec<_> = pools.iter().map(|it| it.played(player, [1.0; 2])).collect();
        let curves = pools.iter().zip(&played);
        let figure: Vec<Curve> = curves.map(|(pool, it)| pool.beside(it, &others)).collect();
        trials.undistorted.push(judge(&figure).outcome);

        for factors in FACTORS.into_iter().flat_map(|it| [[it, 1.0], [1.0, it]]) {
            let (mut all, mut is_visible) = (Vec::new(), false);
            for (index, pool) in pools.iter().enumerate() {
                let distorted = pool.played(player, factors);
                let is_log = pool.declared.data.picture_scales().y_log;
                let size = distance(&distorted, &played[index], is_log) / figure[index].height();

                let mut single = figure.clone();
                single[index] = pool.beside(&distorted, &others);
                let outcomes = if size > VISIBLE {
                    trials.single.entry(pool.declared.id.clone()).or_default()
                } else {
                    &mut trials.smaller
                };
                outcomes.push(judge(&single).outcome);
                all.push(single.swap_remove(index));
                is_visible |= size > VISIBLE;
            }
            trials.all.extend(is_visible.then(|| judge(&all).outcome));
        }
    }
    trials
}

/// Formats the fraction of trials with one of these outcomes.
fn rate(trials: &[Outcome], outcomes: &[Outcome]) -> String {
    let count = trials.iter().filter(|it| outcomes.contains(it)).count();
    match trials.len() {
        0 => "–".to_owned(),
        all => format!("{:.1} % of {all}", 100.0 * count as f64 / all as f64),
    }
}

#[expect(clippy::print_stdout, reason = "the table is the output")]
fn main() -> Result<(), Box<dyn Error>> {
    // With the program's build facts, this shares the cache of `just reproduce`.
    let papers = [
        &sgd_max_margin::PAPER,
        &sparsified_sgd::PAPER,
        &bn_gd_ols::PAPER,
    ];
    let project = Project::discover(Config::new(&papers, harness_cli::facts!()))?;

    println!(
        "| Figure | False alarms | Inconclusive | Not tested | All curves distorted | One curve distorted | One curve slightly distorted |"
    );
    println!("| :-- | --: | --: | --: | --: | --: | --: |");
    for (slug, experiment, source) in FIGURES {
        let mut request = RunRequest::new(&format!("{slug}/{experiment}"), Size::Paper);
        request.replicates = Some(POOL as u32);
        let table = &project.run_cells(&request)?.tables[slug];

        let manifest = project.load_one(slug)?.manifest;
        let mut spec = manifest.experiment(experiment).ok_or(experiment)?.clone();
        spec.replicates = PerSize::same(POOL as u32);
        let runs = ExperimentRuns::new(&manifest, &spec, Size::Paper, table);

        let curves = manifest.curves.iter().filter(|it| it.source == source);
        let pools = curves.map(|declared| {
            let sources = declared.sources(&manifest, Size::Paper).into_iter();
            let series = sources.map(|it| (it.design, runs.repeating(&declared.data, &it)));
            let series = series.collect();
            Pool { declared, series }
        });
        let trials = trials(&pools.collect::<Vec<_>>());
        let matches = |outcomes: &[Outcome]| rate(outcomes, &[Outcome::Matched]);
        let single = trials.single.iter();
        let single: Vec<String> = single
            .map(|(id, it)| format!("`{id}`: {}", matches(it)))
            .collect();
        let rates = [
            rate(&trials.undistorted, &[Outcome::Close, Outcome::Missed]),
            rate(&trials.undistorted, &[Outcome::Inconclusive]),
            rate(&trials.undistorted, &[Outcome::Untested]),
            matches(&trials.all),
            single.join("<br>"),
            matches(&trials.smaller),
        ];
        println!("| {slug}, {source} | {} |", rates.join(" | "));
    }
    Ok(())
}
