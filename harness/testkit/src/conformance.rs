//! The conformance suite, which checks a paper with one call.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::num::NonZeroUsize;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use harness_core::claims::{self, Measured};
use harness_core::manifest::{self, Manifest};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::{Cell, CellId, Dataset, Outcome, Paper, RunTable, Size, Value, grid};
use harness_race_core::RacePlugin;
use harness_scheduler::{BuildFacts, Datasets, Engine, Options, Order, Work, par_map};

use crate::one;

/// The readers of the tables that a compiled paper may have.
pub(crate) const PLUGINS: manifest::Plugins<'_> = &[&RacePlugin];

/// Returns the repository's `datasets` folder.
pub fn datasets_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../datasets")
}

/// Loads one of the repository's datasets.
///
/// # Panics
/// If it is absent or damaged.
pub fn dataset(name: &str) -> Dataset {
    match Datasets::new(datasets_folder()).load(name) {
        Ok(dataset) => (*dataset).clone(),
        Err(error) => panic!("{error}"),
    }
}

/// Returns a paper's manifest, validated against its code.
///
/// # Panics
/// With all problems of the manifest, if there are any.
pub fn valid_manifest(paper: &Paper) -> Manifest {
    let file = format!("papers/{}/paper.toml", paper.slug);
    let datasets = Datasets::new(datasets_folder()).names();
    let options = manifest::Options {
        plugins: PLUGINS,
        ..manifest::Options::with_datasets(&datasets)
    };
    match manifest::check(paper, &file, options) {
        Ok(manifest) => manifest,
        Err(problems) => panic!("{problems}"),
    }
}

/// Runs all cells of size `smoke` in a temporary store.
///
/// # Panics
/// If the cells cannot be planned or run at all.
pub fn smoke_table(paper: &Paper, manifest: &Manifest, threads: usize, order: Order) -> RunTable {
    let engine = <Engine>::open("", datasets_folder(), BuildFacts::UNSTATED)
        .expect("a temporary store can be made");
    let plan = engine
        .plan([Work::whole(paper, manifest, Size::Smoke, ROOT_SEED)])
        .expect("a checked manifest can be planned");

    let stop = AtomicBool::new(false);
    let options = Options {
        threads: NonZeroUsize::new(threads).unwrap_or(NonZeroUsize::MIN),
        order,
        snapshot_interval: Duration::from_hours(1),
        ..Options::new(&stop)
    };
    let mut execution = engine
        .execute(&plan, &options)
        .expect("a temporary store can be written");
    execution.tables.remove(paper.slug).unwrap_or_default()
}

/// Runs [`conform`] on each paper, in parallel.
///
/// # Panics
/// With the problems of every paper that fails.
pub fn conform_all(papers: &[&Paper]) {
    assert!(!papers.is_empty(), "there are papers to check");
    let failed = par_map(papers, |paper| {
        let outcome = catch_unwind(AssertUnwindSafe(|| conform(paper)));
        outcome.is_err().then_some(paper.slug)
    });
    let failed: Vec<&str> = failed.into_iter().flatten().collect();
    assert!(failed.is_empty(), "do not conform: {}", failed.join(", "));
}

/// Checks the harness's guarantees for a paper at size `smoke`, and prints the metrics that its code records but no
/// experiment declares.
///
/// # Panics
/// With the problems found, including declared metrics that are never recorded.
pub fn conform(paper: &Paper) {
    let manifest = valid_manifest(paper);
    let table = smoke_table(paper, &manifest, 2, Order::LongestFirst);
    let again = smoke_table(paper, &manifest, 1, Order::ShortestFirst);
    assert_same(&table, &again);
    no_cell_fails(&table);
    warn_about_undeclared_metrics(paper, &manifest);
    assert_identities_are_stable(&manifest);
    claims_can_be_evaluated(paper, &manifest, &table);
}

fn assert_same(first: &RunTable, second: &RunTable) {
    assert_eq!(
        first.runs().len(),
        second.runs().len(),
        "as many runs both times"
    );
    for (a, b) in first.runs().iter().zip(second.runs()) {
        assert_eq!(a.cell, b.cell);
        assert_eq!(
            a.records.digest(&a.outcome),
            b.records.digest(&b.outcome),
            "{}: the result depends on the thread count or the order of cells",
            a.cell
        );
    }
}

/// Asserts that no cell fails, as one does if it omits a declared metric.
fn no_cell_fails(table: &RunTable) {
    for run in table.runs() {
        if let Outcome::Failed { message } = &run.outcome {
            panic!("{}: {message}", run.cell);
        }
    }
}

/// Prints the metrics that each runner records at its first grid point but that no experiment declares.
fn warn_about_undeclared_metrics(paper: &Paper, manifest: &Manifest) {
    // Runners share code, and each experiment selects only the metrics that it needs.
    let on_own_data = manifest::own_experiment(paper, None, PLUGINS);
    let declared: BTreeSet<&String> = manifest
        .experiments
        .iter()
        .chain(&on_own_data)
        .flat_map(|spec| spec.metrics.scalars.iter().chain(&spec.metrics.curves))
        .collect();

    for runner in paper.experiments {
        let Some(first) = manifest
            .experiments
            .iter()
            .find(|spec| spec.runs == runner.name)
        else {
            continue;
        };
        let points = grid::points(first, Size::Smoke);
        let datasets = (runner.datasets)(&points[0], first.schedule_axis());
        if !datasets.into_iter().all(is_available) {
            continue;
        }

        let records = one::run_at(paper, &first.name, &points[0]).records;
        let undeclared: Vec<&str> = records
            .scalars
            .keys()
            .chain(records.curves.keys())
            .filter(|name| !declared.contains(name))
            .map(String::as_str)
            .collect();
        if !undeclared.is_empty() {
            // `eprintln` would be captured by a passing test.
            drop(writeln!(
                std::io::stderr(),
                "warning: {}: `{}` records metrics that no experiment declares: {}",
                paper.slug,
                runner.name,
                undeclared.join(", ")
            ));
        }
    }
}

fn is_available(dataset: &str) -> bool {
    Datasets::new(datasets_folder()).load(dataset).is_ok()
}

/// Asserts that adding a value to any axis changes no existing cell's identity or streams.
fn assert_identities_are_stable(manifest: &Manifest) {
    for (index, experiment) in manifest.experiments.iter().enumerate() {
        for name in experiment.axes.keys() {
            let mut wider = manifest.clone();
            let values = wider.experiments[index].axes.get_mut(name).expect("copied");
            let mut more = values.at(Size::Smoke).clone();
            more.insert(0, Value::from("one more value"));
            values.set(Size::Smoke, more);

            let wider_cells =
                grid::experiment_cells(&wider, &wider.experiments[index], Size::Smoke);
            for cell in &grid::experiment_cells(manifest, experiment, Size::Smoke) {
                let Some(same) = wider_cells.get(cell) else {
                    panic!("{cell} is gone when {name} grows");
                };
                assert_eq!(
                    identity_and_streams(manifest, cell),
                    identity_and_streams(&wider, same)
                );
            }
        }
    }

    let cells = grid::cells(manifest, Size::Smoke);
    let identities: BTreeSet<_> = cells.iter().map(Cell::id).collect();
    assert_eq!(
        identities.len(),
        cells.len(),
        "no two cells have one identity"
    );
}

fn identity_and_streams(manifest: &Manifest, cell: &Cell) -> (CellId, String) {
    let experiment = manifest
        .experiment(&cell.experiment)
        .expect("planned from it");
    let streams = Streams {
        root: ROOT_SEED,
        cell,
        scopes: &experiment.streams,
    };
    (cell.id(), streams.paths())
}

fn claims_can_be_evaluated(paper: &Paper, manifest: &Manifest, table: &RunTable) {
    let measurements = claims::measure(manifest, paper.checks, Size::Smoke, table);
    for claim in manifest
        .claims
        .iter()
        // A crate's own copy of its manifest lacks the published points.
        .filter(|claim| claim.untested.is_none() && claim.matches().next().is_none())
    {
        let rows: Vec<_> = measurements
            .iter()
            .filter(|row| row.claim == claim.id)
            .collect();
        assert!(!rows.is_empty(), "claim {} gives no measurement", claim.id);
        for row in rows {
            let value = &row.value;
            assert!(
                !matches!(value, Measured::Failed(_) | Measured::NotComputable(_)),
                "claim {}: {value:?}",
                claim.id
            );
        }
    }

    let findings = claims::judge_at(manifest, Size::Smoke, &measurements);
    assert_eq!(
        findings.len(),
        manifest.claims.len(),
        "one finding for every claim"
    );
}
