//! Takes the experiments that have become `on-request` out of the committed reports, without running anything.

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::Measurement;
use harness_report::{Files, Provenance, Report, write_atomically};

use super::stability;
use crate::project::{ParsedPaper, Project, on_request};
use crate::reports::committed::committed_folder;
use crate::staleness::record::RecordFile;
use crate::staleness::{manifest_copy, memo};

/// Removes such experiments from one report and its stability table. The full-size measurements of their claims are
/// kept under `reports/on-request`. The pages must be rendered afterwards.
pub(crate) fn take_out(project: &Project, loaded: &ParsedPaper, size: Size) -> Result<()> {
    let (slug, whole) = (loaded.paper.slug, &loaded.whole);
    let folder = committed_folder(project, size, slug);
    if whole.on_request().next().is_none() || !folder.is_dir() {
        return Ok(());
    }
    let mut report = Report::read(&folder)?;
    let is_reported = |name: &&str| report.cells.iter().any(|row| row.experiment == *name);
    let names: Vec<&str> = whole.on_request().filter(is_reported).collect();
    let is_own = |row: &Measurement| loaded.model.claims.iter().any(|it| it.id == row.claim);
    let is_known = |row: &Measurement| whole.claims.iter().any(|it| it.id == row.claim);
    let (moved, kept): (Vec<_>, Vec<_>) =
        (report.measurements.iter().cloned()).partition(|row| is_known(row) && !is_own(row));
    if names.is_empty() && moved.is_empty() {
        return Ok(());
    }
    if size == Size::Paper && !moved.is_empty() {
        record(project, slug, moved)?;
    }
    let before = (&*whole.requested(&names), &report.measurements[..]);
    stability::narrow(project, (loaded, size), before, &kept)?;
    report.measurements = kept;
    report
        .cells
        .retain(|row| !whole.is_on_request(&row.experiment));
    for spec in names.iter().filter_map(|name| whole.experiment(name)) {
        let name = &spec.name;
        for figure in &spec.figures {
            report.figures.remove(&format!("{name}-{}", figure.id));
        }
        for table in &spec.tables {
            report.tables.remove(&format!("{name}-{}", table.id));
        }
        report.tables.remove(&format!("{name}.suspect"));
    }
    if let Ok(mut provenance) = Provenance::read(&folder) {
        provenance.cells = report.cells.len();
        let seconds = &mut provenance.experiment_seconds;
        seconds.retain(|name, _| !whole.is_on_request(name));
        provenance.write(&folder)?;
    }
    // Both records name the report's data, which is about to change.
    let measured_with = manifest_copy::read(&folder);
    let record_file = RecordFile::read(&folder)?;
    report.write_with(&folder, &Files::new())?;
    if let Some(text) = measured_with {
        manifest_copy::write(&folder, &text)?;
    }
    if let Some(file) = record_file {
        file.write(&folder)?;
    }
    memo::forget(project, loaded);
    project.forget(slug);
    Ok(())
}

/// Adds measurements to the recorded ones, replacing those of the same claims.
fn record(project: &Project, slug: &str, rows: Vec<Measurement>) -> Result<()> {
    let folder = on_request::folder(&project.root, slug);
    let mut report = Report::default();
    if folder.is_dir() {
        report.measurements = Report::read_measurements(&folder)?;
    }
    let is_replaced = |old: &Measurement| rows.iter().any(|new| new.claim == old.claim);
    report.measurements.retain(|old| !is_replaced(old));
    report.measurements.extend(rows);
    write_atomically(&folder.join("claims.csv"), &report.files()["claims.csv"])?;
    Ok(())
}
