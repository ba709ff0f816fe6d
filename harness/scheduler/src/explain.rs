//! Explains cache misses by comparison with the nearest cached cell.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use harness_core::Cell;

use crate::key::{Component, KeyParts};
use crate::plan::{Job, Plan};
use crate::store::{Identity, Store};

/// The reason why a planned cell must run.
#[derive(Clone, Debug, PartialEq)]
pub struct Explanation {
    /// The cell.
    pub cell: Cell,
    /// The cause of the cache miss.
    pub reason: Reason,
}

/// The cause of a cache miss, in terms of what the store holds instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The store has no cell of this experiment.
    NothingStored,
    /// The same cell is stored under a different cache key.
    Changed {
        /// The key components that differ from the closest stored version; none if only the processor does.
        components: Vec<Component>,
    },
    /// Only other cells of the experiment are stored.
    New {
        /// The stored cell whose axes differ least.
        nearest: Identity,
        /// The axes that differ.
        axes: Vec<AxisDifference>,
        /// The key components that differ, apart from the axes and the replicate.
        components: Vec<Component>,
    },
}

/// An axis on which two cells differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AxisDifference {
    /// The axis.
    pub axis: String,
    /// Its value in the stored cell, if it has that axis.
    pub stored: Option<String>,
    /// Its value in the planned cell, if it has that axis.
    pub planned: Option<String>,
}

impl fmt::Display for AxisDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let axis = &self.axis;
        match (&self.stored, &self.planned) {
            (Some(stored), Some(planned)) => write!(f, "{axis}={stored} instead of {planned}"),
            (Some(stored), None) => write!(f, "{axis}={stored}, an axis that was removed"),
            (None, _) => write!(f, "no axis {axis}"),
        }
    }
}

/// The alternate form, `{:#}`, leaves out the cell.
impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !f.alternate() {
            write!(f, "{}: ", self.cell)?;
        }

        match &self.reason {
            Reason::NothingStored => f.write_str("no cell of this experiment is cached"),
            Reason::Changed { components } if components.is_empty() => {
                f.write_str("cached, but on another processor")
            }
            Reason::Changed { components } => {
                let inputs = joined(components);
                write!(f, "cached, but with different inputs: {inputs}")
            }
            Reason::New {
                nearest,
                axes,
                components,
            } => {
                let values = joined(axes);
                write!(f, "not cached; the nearest cached cell has {values}")?;
                if nearest.replicate != self.cell.replicate {
                    let comma = if axes.is_empty() { "" } else { ", " };
                    write!(f, "{comma}replicate={}", nearest.replicate)?;
                }
                if !components.is_empty() {
                    write!(f, " and differs in {}", joined(components))?;
                }
                Ok(())
            }
        }
    }
}

type AxisTexts = Vec<(String, String)>;

/// The stored cells of one experiment: for each grid point, its (replicate, key parts) pairs in
/// storage order.
type StoredPoints = BTreeMap<AxisTexts, Vec<(u32, KeyParts)>>;

/// Explains every cache miss of a plan. Reads the stored records of their experiments.
pub(crate) fn explain(plan: &Plan<'_>, store: &Store) -> Vec<Explanation> {
    let stored = stored_cells(plan, store);
    let empty = StoredPoints::new();
    let mut nearest_by_point = BTreeMap::new();
    let mut explanations = Vec::new();
    for job in plan.misses() {
        let identity = Identity::from(&job.cell);
        let experiment = (identity.paper.clone(), identity.experiment.clone());
        let points = stored.get(&experiment).unwrap_or(&empty);

        let mut reason = compare_with_same_cell(job, &identity, points);
        if reason.is_none() {
            // The replicates of a grid point share the same nearest point.
            let nearest = nearest_by_point.entry(job.point).or_insert_with(|| {
                points
                    .keys()
                    .min_by_key(|axes| differences(axes, &identity.axes).len())
            });
            reason = compare_with_nearest(job, &identity, points, *nearest);
        }
        explanations.push(Explanation {
            cell: job.cell.clone(),
            reason: reason.unwrap_or(Reason::NothingStored),
        });
    }
    explanations
}

fn stored_cells(plan: &Plan<'_>, store: &Store) -> BTreeMap<(String, String), StoredPoints> {
    let mut stored: BTreeMap<(String, String), StoredPoints> = BTreeMap::new();
    let cells = plan.misses().map(|job| &job.cell);
    store.visit_experiments(
        cells,
        |_| true,
        |_, _, record| {
            let cell = record.identity;
            let points = stored.entry((cell.paper, cell.experiment)).or_default();
            let replicates = points.entry(cell.axes).or_default();
            replicates.push((cell.replicate, record.parts));
        },
    );
    stored
}

/// Compares the job with stored versions of the same cell, if there are any.
fn compare_with_same_cell(job: &Job, identity: &Identity, points: &StoredPoints) -> Option<Reason> {
    let components = points
        .get(&identity.axes)?
        .iter()
        .filter(|(replicate, _)| *replicate == identity.replicate)
        .map(|(_, parts)| job.parts.differences(parts))
        .min_by_key(Vec::len)?;
    Some(Reason::Changed { components })
}

/// Compares the job with the most similar stored cell at the `nearest` grid point.
fn compare_with_nearest(
    job: &Job,
    identity: &Identity,
    points: &StoredPoints,
    nearest: Option<&AxisTexts>,
) -> Option<Reason> {
    let axes = nearest?;
    let (replicate, parts) = points.get(axes)?.iter().min_by_key(|(replicate, parts)| {
        let same_replicate = *replicate == identity.replicate;
        let changes = job.parts.differences(parts).len();
        // The replicate breaks ties, because the storage order depends on the threads.
        (!same_replicate, changes, *replicate)
    })?;

    let mut components = job.parts.differences(parts);
    // Seed paths contain the replicate, so they always differ between replicates.
    let other_replicate = *replicate != identity.replicate;
    components.retain(|component| match component {
        Component::Parameters => false,
        Component::Seeds => !other_replicate,
        _ => true,
    });

    Some(Reason::New {
        axes: differences(axes, &identity.axes),
        nearest: Identity {
            axes: axes.clone(),
            replicate: *replicate,
            ..identity.clone()
        },
        components,
    })
}

fn differences(stored: &AxisTexts, planned: &AxisTexts) -> Vec<AxisDifference> {
    let names: BTreeSet<&String> = stored.iter().chain(planned).map(|(name, _)| name).collect();
    names
        .into_iter()
        .filter(|axis| value_of(stored, axis) != value_of(planned, axis))
        .map(|axis| AxisDifference {
            axis: axis.clone(),
            stored: value_of(stored, axis).cloned(),
            planned: value_of(planned, axis).cloned(),
        })
        .collect()
}

fn value_of<'a>(axes: &'a AxisTexts, axis: &str) -> Option<&'a String> {
    axes.iter()
        .find(|(name, _)| name == axis)
        .map(|(_, value)| value)
}

fn joined(items: &[impl ToString]) -> String {
    let texts: Vec<String> = items.iter().map(ToString::to_string).collect();
    texts.join(", ")
}
