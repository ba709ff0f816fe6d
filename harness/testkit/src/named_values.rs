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
    let mut faults: Vec<String> = all.iter().flat_map(|found| found.faults.clone()).collect();
    for (index, identical) in declared.iter().enumerate() {
        if identical.reason.is_empty() || !all.iter().any(|found| found.used.contains(&index)) {
            faults.push(format!("{identical:?} has no reason, or its values differ"));
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    let compared: usize = all.iter().map(|found| found.compared).sum();
    assert!(compared > 0, "no axis has two named values");
}

fn check_paper(paper: &Paper, declared: &[Identical]) -> Findings {
    let manifest = valid_manifest(paper);
    let [smoke, quick] = [Size::Smoke, Size::Quick].map(|size| points(paper, &manifest, size));
    let mut axes = BTreeSet::new();
    for point in &smoke {
        axes.extend(
            point
                .named_axes()
                .map(|axis| (point.spec.runs.as_str(), axis)),
        );
    }
    let mut runs = Runs {
        library: Datasets::new(datasets_folder()),
        setups: SetupCache::default(),
        digests: BTreeMap::new(),
    };
    let mut found = Findings::default();
    for (code, axis) in axes {
        let [smoke, quick] = [&smoke, &quick].map(|points| {
            let has_axis = |point: &&Point<'_>| point.axes.get(axis).is_some();
            let own = points.iter().filter(|point| point.spec.runs == code);
            own.filter(has_axis).collect::<Vec<_>>()
        });
        let offered: BTreeSet<String> =
            smoke.iter().flat_map(|point| point.offered(axis)).collect();
        // A value that no point accepts is refused with a reason, which is fine.
        let runs_cleanly = |value: &&String| {
            let point = smoke.iter().find_map(|point| point.with(axis, value));
            point.is_some_and(|point| runs.digest(&point, 0).is_some())
        };
        let values: Vec<&String> = offered.iter().filter(runs_cleanly).collect();
        let experiment = format!("{}/{code}", paper.slug);
        for (index, first) in values.iter().enumerate() {
            for second in &values[..index] {
                let pair = [first.as_str(), second.as_str()];
                let declaration = declared.iter().position(|known| {
                    (known.experiment, known.axis) == (experiment.as_str(), axis)
                        && pair.iter().all(|value| known.values.contains(value))
                });
                if !runs.are_identical(&smoke, SMOKE_POINTS, 0, axis, pair) {
                    found.compared += 1;
                } else if let Some(declaration) = declaration {
                    found.used.insert(declaration);
                } else if (0..QUICK_REPLICATES)
                    .all(|replicate| runs.are_identical(&quick, 1, replicate, axis, pair))
                {
                    let fault =
                        format!("{experiment}: {axis}={second} and {first} give identical results");
                    found.faults.push(fault);
                }
            }
        }
    }
    let failed = runs.digests.into_iter();
    let failed = failed.filter_map(|(label, run)| Some(format!("{label}: {}", run.err()?)));
    found.faults.extend(failed);
    found
}

/// Runs each point once.
struct Runs {
    library: Datasets,
    setups: SetupCache,
    digests: BTreeMap<String, Result<String, String>>,
}

impl Runs {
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
        let load = |name: &str| {
            if self.is_optional(name) {
                return tables_for(name)[0].table.clone();
            }
            (*self.library.load(name).expect("a shipped dataset")).clone()
        };
        let names = point.datasets().into_iter();
        names.map(|name| (name.to_owned(), load(name))).collect()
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
        let mut spread = pairs
            .iter()
            .step_by(pairs.len().div_ceil(max_points).max(1));
        !pairs.is_empty()
            && spread.all(|[a, b]| self.digest(a, replicate) == self.digest(b, replicate))
    }
}
