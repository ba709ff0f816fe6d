//! Converts between the released [`Manifest`] and the typed [`Model`].
//!
//! Released programs build a `Manifest` with a struct literal, so it cannot gain fields. Everything that manifests have
//! gained since is therefore carried as JSON in two reserved entries of [`Manifest::units`]. Only this file knows that.
//! A public function converts its `Manifest` once, and the code behind it works on the `Model`.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{
    Annotations, Claim, Imported, Manifest, ManifestKind, Model, Race, Replicates, Rules, Scope,
    Study,
};
use crate::size::Size;

/// The first character of a reserved entry. A manifest cannot give a unit to such a name.
pub(crate) const RESERVED: char = '\0';
const ANNOTATIONS: &str = "\0annotations";
const RUNS: &str = "\0runs";

fn decode<T: DeserializeOwned>(manifest: &Manifest, entry: &str) -> Option<T> {
    let value = serde_json::from_str(manifest.units.get(entry)?);
    // Default values would silently change the verdicts.
    Some(value.unwrap_or_else(|error| {
        panic!("the reserved entry {entry:?} of `Manifest::units` was overwritten: {error}")
    }))
}

fn encode(manifest: &mut Manifest, entry: &str, value: &impl Serialize) {
    let text = serde_json::to_string(value).expect("all maps of the model have strings as keys");
    manifest.units.insert(entry.to_owned(), text);
}

impl<'a> Model<'a> {
    /// Converts a manifest.
    ///
    /// # Panics
    /// If the caller has overwritten a reserved entry of [`Manifest::units`].
    pub fn new(manifest: &'a Manifest) -> Self {
        let mut annotations: Annotations = decode(manifest, ANNOTATIONS).unwrap_or_default();
        let has_topic = annotations.topic == Race::TOPIC && manifest.experiments.len() == 1;
        let race = annotations.race.take();
        let race = race.or_else(|| has_topic.then(Race::default));
        let kind = match (annotations.study.take(), race) {
            (Some(study), _) if manifest.worker.is_some() => ManifestKind::Study(study.into()),
            (_, Some(race)) if manifest.experiment(Race::LEADERBOARD).is_some() => {
                ManifestKind::Race(race.into())
            }
            _ => ManifestKind::Paper,
        };
        Self {
            manifest,
            kind,
            annotations,
            replicates: OnceLock::new(),
            default_rules: Rules::default(),
        }
    }

    /// Returns the replicates that exist.
    pub(crate) fn replicates(&self) -> &Replicates {
        self.replicates
            .get_or_init(|| Replicates::new(self.manifest))
    }
}

impl Replicates {
    /// Reads only the replicates, which is all that the grid needs of the model.
    pub(crate) fn new(manifest: &Manifest) -> Self {
        Self(decode(manifest, RUNS))
    }
}

impl Manifest {
    /// Returns a copy of the optional data. To read several values, use a [`Model`].
    pub fn annotations(&self) -> Annotations {
        decode(self, ANNOTATIONS).unwrap_or_default()
    }

    /// Replaces the optional data.
    pub fn set_annotations(&mut self, annotations: &Annotations) {
        if *annotations == Annotations::default() {
            self.units.remove(ANNOTATIONS);
        } else {
            encode(self, ANNOTATIONS, annotations);
        }
    }

    /// Changes the optional data, together with the plain fields.
    pub fn edit<T>(&mut self, change: impl FnOnce(&mut Self, &mut Annotations) -> T) -> T {
        let mut annotations = decode(self, ANNOTATIONS).unwrap_or_default();
        let result = change(self, &mut annotations);
        self.set_annotations(&annotations);
        result
    }

    pub(crate) fn set_imported(&mut self, imported: &Imported) {
        let runs = imported.runs.iter();
        let runs: BTreeMap<_, _> = runs.map(|(point, all)| (point.to_string(), all)).collect();
        encode(self, RUNS, &runs);
    }

    /// See [`Model::race`].
    pub fn race(&self) -> Option<Race> {
        Model::new(self).race().cloned()
    }

    /// See [`Model::study`].
    pub fn study(&self) -> Option<Study> {
        Model::new(self).study().cloned()
    }

    /// See [`Model::scope`].
    pub fn scope(&self, size: Size) -> Option<Scope> {
        Model::new(self).scope(size).cloned()
    }

    /// See [`Model::has_literal_statement`].
    pub fn has_literal_statement(&self, claim: &Claim) -> bool {
        Model::new(self).has_literal_statement(claim)
    }
}
