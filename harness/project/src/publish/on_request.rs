//! Takes the experiments that have become `on-request` out of the committed reports, without running anything.

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::Measurement;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::{CANDIDATES, CHOICES};
use harness_report::{Provenance, Report, write_atomically};

use crate::records::committed::committed_folder;
use crate::records::evidence::{failures, on_request, stability};
use crate::staleness::memo;
use crate::staleness::recording::rewrite_report;
use crate::workspace::{LoadedPaper, Project};

/// Removes such experiments from one report and its stability table. The full-size measurements of their claims are
/// kept under `reports/on-request`. The pages must be rendered afterwards.
pub(crate) fn take_out(project: &Project, paper: &LoadedPaper, size: Size) -> Result<()> {
    let slug = paper.slug();
    let whole = &project.load_whole(slug)?.manifest;
    let folder = committed_folder(project, size, slug);
    if whole.on_request().next().is_none() || !folder.is_dir() {
        return Ok(());
    }

    let mut report = Report::read(&folder)?;
    let names: Vec<&str> = whole
        .on_request()
        .filter(|name| report.cells.iter().any(|row| row.experiment == *name))
        .collect();
    let (moved, kept): (Vec<_>, Vec<_>) =
        report.measurements.iter().cloned().partition(|row| {
            has_claim(whole, &row.claim) && !has_claim(&paper.manifest, &row.claim)
        });
    if names.is_empty() && moved.is_empty() {
        return Ok(());
    }

    if size == Size::Paper && !moved.is_empty() {
        failures::record_report(project, slug)?;
        record(project, slug, moved, &report, &names)?;
    }
    stability::narrow(
        project,
        paper,
        size,
        &whole.requested(&names),
        &report.measurements,
    )?;
    report.measurements = kept;
    for spec in names.iter().filter_map(|name| whole.experiment(name)) {
        remove_experiment(&mut report, spec);
    }

    if let Ok(mut provenance) = Provenance::read(&folder) {
        provenance.cells = report.cells.len();
        let seconds = &mut provenance.experiment_seconds;
        seconds.retain(|name, _| !whole.is_on_request(name));
        provenance.write(&folder)?;
    }
    rewrite_report(project, &report, &folder)?;

    memo::forget(project, paper);
    project.forget(slug);
    Ok(())
}

fn has_claim(manifest: &Manifest, id: &str) -> bool {
    manifest.claims.iter().any(|claim| claim.id == id)
}

/// Removes an experiment's cells, figures and tables.
fn remove_experiment(report: &mut Report, spec: &ExperimentSpec) {
    let name = &spec.name;
    report.cells.retain(|row| row.experiment != *name);
    for figure in &spec.figures {
        report.figures.remove(&format!("{name}-{}", figure.id));
    }
    for table in &spec.tables {
        report.tables.remove(&format!("{name}-{}", table.id));
    }
    report.tables.remove(&format!("{name}.suspect"));
    report.tables.remove(&format!("{name}.tuning"));
    report.tables.remove(&format!("{name}.candidates"));
}

/// Adds measurements to the recorded ones, replacing those of the same claims. Their verdicts also need the tables of
/// tuning that `source` has for these experiments.
fn record(
    project: &Project,
    slug: &str,
    rows: Vec<Measurement>,
    source: &Report,
    experiments: &[&str],
) -> Result<()> {
    let folder = on_request::folder(&project.root, slug);
    let mut report = Report::default();
    if folder.is_dir() {
        report.measurements = Report::read_measurements(&folder)?;
    }
    let is_replaced = |old: &Measurement| rows.iter().any(|new| new.claim == old.claim);
    report.measurements.retain(|old| !is_replaced(old));
    report.measurements.extend(rows);
    for experiment in experiments {
        for name in [CHOICES, CANDIDATES].map(|suffix| format!("{experiment}{suffix}")) {
            report
                .tables
                .extend(source.tables.get(&name).map(|table| (name, table.clone())));
        }
    }

    let mut files = report.files();
    files.remove("cells.csv");
    for (name, bytes) in &files {
        write_atomically(&folder.join(name), bytes)?;
    }
    Ok(())
}
