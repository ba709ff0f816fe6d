//! Checks that every named value of every axis runs, and that different methods differ.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::{Paper, Size};
use harness_scheduler::{Datasets, par_map};

use crate::conformance::{datasets_folder, valid_manifest};
use crate::probe::{Group, Point, SetupCache, digest, points, tables_for};

/// The most smoke points at which two values are compared, before one of size quick.
const SMOKE_POINTS: usize = 8;
/// Step counts can agree by chance in one replicate.
const QUICK_REPLICATES: u32 = 4;

/// Values of an axis that are known to give identical results.
#[derive(Clone, Copy, Debug)]
pub struct Identical {
    /// `PAPER/CODE`, where `CODE` is what the experiments name in `runs`.
    pub experiment: &'static str,
    /// The axis.
    pub axis: &'static str,
    /// The values, any two of which may agree.
    pub values: &'static [&'static str],
    /// The reason why they agree.
    pub reason: &'static str,
}

impl Identical {
    fn covers(&self, experiment: &str, axis: &str, pair: [&str; 2]) -> bool {
        self.experiment == experiment
            && self.axis == axis
            && pair.iter().all(|value| self.values.contains(value))
    }
}

/// The results for one paper.
#[derive(Default)]
struct Findings {
    /// The number of pairs of values that differ.
    compared: usize,
    faults: Vec<String>,
    /// The indices of the declarations that were needed.
    used: BTreeSet<usize>,
}

/// Runs every value that `show` offers for an axis with named values, at size smoke.
///
/// # Panics
/// With every panic or failure, every two values that give identical results and are not `declared`,
/// and every declaration that is not needed; also if nothing was compared.
pub fn named_values_run(papers: &[&Paper], declared: &[Identical]) {
    let all = par_map(papers, |paper| check_paper(paper, declared));
    let mut faults: Vec<String> = all.iter().flat_map(|paper| paper.faults.clone()).collect();
    for (index, identical) in declared.iter().enumerate() {
        if identical.reason.is_empty() || !all.iter().any(|paper| paper.used.contains(&index)) {
            faults.push(format!("{identical:?} has no reason, or its values differ"));
        }
    }

    assert!(faults.is_empty(), "{}", faults.join("\n"));
    let compared: usize = all.iter().map(|paper| paper.compared).sum();
    assert!(compared > 0, "no axis has two named values");
}

/// Compares the results of each pair of named values of an axis. A pair is a fault if its
/// results are identical at both the smoke and the quick size and it is not `declared`.
fn check_paper(paper: &Paper, declared: &[Identical]) -> Findings {
    let manifest = valid_manifest(paper);
    let [smoke, quick] = [Size::Smoke, Size::Quick].map(|size| points(paper, &manifest, size));
    let mut axes = BTreeSet::new();
    for point in &smoke {
        for axis in point.named_axes() {
            axes.insert((point.spec.runs.as_str(), axis));
        }
    }

    let mut runs = Runs {
        library: Datasets::new(datasets_folder()),
        setups: SetupCache::default(),
        digests: BTreeMap::new(),
    };
    let mut findings = Findings::default();
    for (code, axis) in axes {
        let smoke = points_with_axis(&smoke, code, axis);
        let quick = points_with_axis(&quick, code, axis);
        let values = runs.runnable_values(&smoke, axis);

        let experiment = format!("{}/{code}", paper.slug);
        for (index, first) in values.iter().enumerate() {
            for second in &values[..index] {
                let pair = [first.as_str(), second.as_str()];
                let declaration = declared
                    .iter()
                    .position(|known| known.covers(&experiment, axis, pair));
                if !runs.are_identical(&smoke, SMOKE_POINTS, 0, axis, pair) {
                    findings.compared += 1;
                } else if let Some(declaration) = declaration {
                    findings.used.insert(declaration);
                } else if (0..QUICK_REPLICATES)
                    .all(|replicate| runs.are_identical(&quick, 1, replicate, axis, pair))
                {
                    let fault =
                        format!("{experiment}: {axis}={second} and {first} give identical results");
                    findings.faults.push(fault);
                }
            }
        }
    }

    for (label, result) in runs.digests {
        if let Err(problem) = result {
            findings.faults.push(format!("{label}: {problem}"));
        }
    }
    findings
}

/// Returns the points that run this code and have this axis.
fn points_with_axis<'p, 'a>(points: &'p [Point<'a>], code: &str, axis: &str) -> Vec<&'p Point<'a>> {
    points
        .iter()
        .filter(|point| point.spec.runs == code && point.axes.get(axis).is_some())
        .collect()
}

/// Runs each point once.
struct Runs {
    library: Datasets,
    setups: SetupCache,
    digests: BTreeMap<String, Result<String, String>>,
}

impl Runs {
    /// Runs each value that an axis offers at the first point that accepts it, and returns those that do not fail.
    fn runnable_values(&mut self, points: &[&Point<'_>], axis: &str) -> Vec<String> {
        let offered: BTreeSet<String> = points
            .iter()
            .flat_map(|point| point.offered(axis))
            .collect();

        let mut values = Vec::new();
        for value in offered {
            // A value that no point accepts is refused with a reason, which is fine.
            if let Some(point) = points.iter().find_map(|point| point.with(axis, &value))
                && self.digest(&point, 0).is_some()
            {
                values.push(value);
            }
        }
        values
    }

    /// Returns the digest of one replicate of a point, or `None` if it fails.
    fn digest(&mut self, point: &Point<'_>, replicate: u32) -> Option<String> {
        let label = format!("{} #{replicate}", point.label());
        if !self.digests.contains_key(&label) {
            let run = match point.datasets()[..] {
                [name] if self.is_optional(name) => {
                    point.run_on(replicate, &tables_for(name)[0], &self.setups)
                }
                _ => point.run(replicate, &self.datasets(point), &self.setups),
            };
            self.digests
                .insert(label.clone(), run.map(|run| digest(&run)));
        }
        self.digests[&label].clone().ok()
    }

    fn is_optional(&self, name: &str) -> bool {
        self.library.meta(name).is_ok_and(|meta| meta.optional)
    }

    /// Loads a point's datasets. Optional ones are generated, so that every machine tests the same.
    fn datasets(&self, point: &Point<'_>) -> Group {
        let mut group = Group::new();
        for name in point.datasets() {
            let dataset = if self.is_optional(name) {
                tables_for(name)[0].table.clone()
            } else {
                (*self.library.load(name).expect("a shipped dataset")).clone()
            };
            group.insert(name.to_owned(), dataset);
        }
        group
    }

    /// Returns whether two values agree at up to `max_points` points, spread over those that accept both.
    fn are_identical(
        &mut self,
        points: &[&Point<'_>],
        max_points: usize,
        replicate: u32,
        axis: &str,
        [first, second]: [&str; 2],
    ) -> bool {
        let mut seen = BTreeSet::new();
        let pairs: Vec<[Point<'_>; 2]> = points
            .iter()
            .filter(|point| seen.insert(point.axes.without(&[axis.to_owned()]).to_string()))
            .filter_map(|point| Some([point.with(axis, first)?, point.with(axis, second)?]))
            .collect();
        if pairs.is_empty() {
            return false;
        }

        pairs
            .iter()
            .step_by(pairs.len().div_ceil(max_points))
            .all(|[a, b]| self.digest(a, replicate) == self.digest(b, replicate))
    }
}
