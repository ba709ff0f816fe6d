//! Merges another store, such as one on a node's local disk, and adopts results that other builds
//! have stored in this one.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;

use harness_core::Cell;

use super::record::{HEADER_LENGTH, ORIGIN, SCHEMA, origin_text};
use super::scan::{Damage, scan};
use super::{Identity, Store, segments};
use crate::error::StoreError;
use crate::key::{BuildFacts, Component, Key, KeyDigests, KeyParts};
use crate::plan::{Job, Plan};

/// Statistics of a merge.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Merged {
    /// Results copied.
    pub taken: usize,
    /// Results that were already present.
    pub known: usize,
    /// Results skipped because they come from a different build, counted by origin and by a key
    /// component that differs.
    pub foreign: BTreeMap<(String, Component), usize>,
    /// Snapshots copied for cells that are unfinished here.
    pub snapshots: usize,
    /// Corrupt byte ranges in the other store.
    pub damages: Vec<Damage>,
}

impl Store {
    /// Copies missing results and newer snapshots from the store in `other`, which is not modified.
    ///
    /// If `facts` is given, copies only the results of that build. Holds one chunk of a segment in
    /// memory at a time.
    pub(crate) fn merge(
        &self,
        other: &Path,
        facts: Option<&BuildFacts>,
    ) -> Result<Merged, StoreError> {
        let mut merged = Merged::default();
        for path in segments(other)? {
            self.merge_segment(&path, facts, &mut merged)?;
        }
        self.sync()?;

        let is_finished = |key: &Key| self.index().find(key).is_some();
        merged.snapshots = crate::snapshots::copy(other, &self.directory, is_finished)?;
        Ok(merged)
    }

    /// Copies the missing results of one segment, and counts all of its results in `merged`.
    fn merge_segment(
        &self,
        path: &Path,
        facts: Option<&BuildFacts>,
        merged: &mut Merged,
    ) -> Result<(), StoreError> {
        let file = File::open(path).map_err(|error| StoreError::read(path, &error))?;

        let mut reader = self.reader();
        let mut origin = String::new();
        let mut failure = None;
        let damages = scan(path, &file, |_, header, record| {
            if header.schema == ORIGIN {
                origin = origin_text(record);
            }
            if failure.is_some() || header.schema != SCHEMA {
                return;
            }

            let payload = &record[HEADER_LENGTH..];
            if let Some(component) = facts.and_then(|facts| foreign_component(payload, facts)) {
                let kind = (origin_name(&origin), component);
                *merged.foreign.entry(kind).or_default() += 1;
            } else if reader.has_intact(&header.key) {
                merged.known += 1;
            } else if let Err(error) = self.append_record(&origin, record) {
                failure = Some(error);
            } else {
                merged.taken += 1;
            }
        });

        if let Some(error) = failure {
            return Err(error);
        }
        let damages = damages.map_err(|error| StoreError::read(path, &error))?;
        merged.damages.extend(damages);
        Ok(())
    }

    /// Assigns to each uncached job the latest result that another build stored for the same cell.
    /// Returns the number of adopted results per origin.
    pub(crate) fn adopt(&self, jobs: &mut [Job]) -> BTreeMap<String, usize> {
        let mut missing: BTreeMap<_, &mut Job> = jobs
            .iter_mut()
            .filter(|job| !job.is_hit())
            .map(|job| (job.parts.of_cell(), job))
            .collect();
        let cells: Vec<Cell> = missing.values().map(|job| job.cell.clone()).collect();
        self.visit_experiments(
            cells.iter(),
            |_| true,
            |key, location, stored| {
                if let Some(job) = missing.get_mut(&stored.parts.of_cell()) {
                    job.adopt(key, location);
                }
            },
        );

        let mut origins = BTreeMap::new();
        for location in missing.values().filter_map(|job| job.location) {
            let origin = origin_name(self.index().origin(location));
            *origins.entry(origin).or_default() += 1;
        }
        origins
    }

    /// Counts the uncached jobs whose results differ from stored ones only in the processor, by origin. Assigns those
    /// results to them if `adopt` is true.
    pub(crate) fn on_other_processors(
        &self,
        plan: &mut Plan<'_>,
        processor: &str,
        adopt: bool,
    ) -> BTreeMap<String, usize> {
        let has_other_processor = |segment: &u32| {
            let index = self.index();
            let mut origins = index.origins(*segment).iter();
            origins.any(|(_, origin)| !origin.ends_with(processor))
        };
        let segments: Vec<u32> = self.index().segments().collect();
        if !segments.iter().any(has_other_processor) {
            return BTreeMap::new();
        }

        let mut missing: BTreeMap<_, &mut Job> = plan
            .jobs
            .iter_mut()
            .filter(|job| !job.is_hit() && plan.points[job.point].is_native())
            .map(|job| (job.parts.of_cell(), job))
            .collect();

        let cells: Vec<Cell> = missing.values().map(|job| job.cell.clone()).collect();
        let mut origins = BTreeMap::new();
        self.visit_experiments(
            cells.iter(),
            has_other_processor,
            |key, location, stored| {
                let cell = stored.parts.of_cell();
                if missing
                    .get(&cell)
                    .is_some_and(|job| job.parts == stored.parts)
                    && let Some(job) = missing.remove(&cell)
                {
                    let origin = origin_name(self.index().origin(location));
                    *origins.entry(origin).or_default() += 1;
                    if adopt {
                        job.adopt(key, location);
                    }
                }
            },
        );
        origins
    }
}

/// Returns a description of an origin, with a fallback for an empty one.
fn origin_name(origin: &str) -> String {
    match origin {
        "" => "an unknown program".to_owned(),
        name => name.to_owned(),
    }
}

/// Returns a build component in which a result differs from this build, if there is one.
fn foreign_component(payload: &[u8], facts: &BuildFacts) -> Option<Component> {
    // A payload starts with these two fields.
    let ((identity, parts), _) = postcard::take_from_bytes::<(Identity, KeyParts)>(payload).ok()?;
    let Some(paper) = facts.of_paper(&identity.paper) else {
        return Some(Component::PaperSources);
    };

    let this_build = KeyDigests::of_build(facts, paper).parts();
    parts
        .differences(&this_build)
        .into_iter()
        .rev()
        .find(|component| component.describes_build())
}
