//! The evidence that is recorded beside the reports: confirmations, held-out runs, stability tables, smoke digests and
//! recorded results. This module reads it, and decides whether it is current. `maintenance` runs what renews it.

pub(crate) mod confirmation;
pub(crate) mod digest;
pub(crate) mod held_out;
pub(crate) mod held_out_files;
pub(crate) mod on_request;
pub(crate) mod recorded;
pub(crate) mod smoke;
pub(crate) mod stability;
#[cfg(test)]
mod stored_digests;

use harness_core::claims::Measurement;
use harness_core::manifest::Model;
use harness_core::{Paper, Size};

use crate::publish::committed::measurements;
use crate::workspace::Project;

/// Gives a freshly parsed model its confirmation and its held-out runs, compared with the full-size report on disk.
/// Fails if the table of those runs is damaged, since the pages would otherwise lose its results.
pub(crate) fn attach(
    project: &Project,
    paper: &Paper,
    model: Model<'static>,
) -> Result<Model<'static>, String> {
    let model = held_out::load(project, paper, model)?;
    Ok(compare_with_report(project, model))
}

/// Like [`compare`], with the full-size report on disk. A damaged one is named by `check`.
pub(crate) fn compare_with_report(project: &Project, model: Model<'static>) -> Model<'static> {
    let has_second_run = confirmation::table_path(&project.root, &model.paper.slug).exists();
    if !has_second_run && !held_out::has_runs(&model) {
        return model;
    }
    let full_size = measurements(project, Size::Paper, &model.paper.slug).unwrap_or_default();
    compare(project, model, &full_size)
}

/// Decides whether a model's confirmation and each of its held-out runs belong to these full-size measurements.
pub(crate) fn compare(
    project: &Project,
    model: Model<'static>,
    full_size: &[Measurement],
) -> Model<'static> {
    confirmation::attach(
        &project.root,
        held_out::compare(model, full_size),
        full_size,
    )
}
