//! The data that a report keeps about its repeated figures.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use harness_core::axes::Axes;
use harness_core::manifest::{Manifest, PublishedCurve};
use harness_core::published::rule::{Design, summarise};
use harness_core::published::source::SeriesSource;
use harness_core::size::Size;
use harness_formats::bands::BandRow;
use harness_formats::reduce::ExperimentRuns;

use super::Agreement;
use crate::results::Report;

/// The values of a figure's `rule` in `conclusion.json`. Version 0.16 tested a chosen tolerance, and wrote no such key.
pub(crate) const BAND_RULE: &str = "band";
pub(crate) const EARLIER_RULE: &str = "tolerance";

/// A published curve, with the cells that repeat it at one size.
#[derive(Clone, Debug)]
pub struct CurveCells<'a> {
    /// The curve.
    pub curve: &'a PublishedCurve,
    /// The cells of each series; none if nothing in the manifest uses the curve.
    pub sources: Vec<SeriesSource<'a>>,
    /// The digest that its rows of `bands.csv` must have.
    definition: String,
}

impl<'a> CurveCells<'a> {
    pub(super) fn new(manifest: &'a Manifest, curve: &'a PublishedCurve, size: Size) -> Self {
        let sources = curve.sources(manifest, size);
        let digest = blake3::hash(curve.definition(&sources, size).as_bytes());
        Self {
            curve,
            sources,
            // The letter keeps a reader of the table from taking it for a number.
            definition: format!("d{}", &digest.to_hex()[..12]),
        }
    }

    /// Returns the curves that a manifest uses.
    pub fn all(manifest: &'a Manifest, size: Size) -> Vec<Self> {
        let curves = manifest.curves.iter();
        let all = curves.map(|curve| Self::new(manifest, curve, size));
        all.filter(|it| !it.sources.is_empty()).collect()
    }

    /// Returns the source of a published series.
    pub(crate) fn source_of(&self, series: &Axes) -> Option<&SeriesSource<'a>> {
        self.sources.iter().find(|it| it.series == series)
    }
}

/// Summarises our runs at every published point.
pub(crate) fn collect(
    manifest: &Manifest,
    size: Size,
    experiments: &[ExperimentRuns<'_>],
) -> Vec<BandRow> {
    let mut rows = Vec::new();
    for cells in CurveCells::all(manifest, size) {
        let published = &cells.curve.data;
        for source in &cells.sources {
            let mut own = experiments.iter();
            let own = own.find(|it| it.experiment.name == source.experiment.name);
            let runs = own.map_or_else(Vec::new, |it| it.repeating(published, source));

            // A program may draw random numbers without declaring a stream.
            let are_equal = runs.windows(2).all(|pair| pair[0] == pair[1]);
            let design = Design {
                is_deterministic: source.design.is_deterministic && are_equal,
                ..source.design
            };
            let summaries = summarise(published, &source.positions, design, &runs);
            rows.extend(
                source
                    .positions
                    .iter()
                    .zip(summaries)
                    .map(|(x, ours)| BandRow {
                        curve: cells.curve.id.clone(),
                        definition: cells.definition.clone(),
                        series: source.series.clone(),
                        x: *x,
                        ours,
                    }),
            );
        }
    }
    rows
}

/// Reads the results that version 0.16 gave to the figures of a report, by source.
///
/// Only `conclusion.json` has them. If that is missing or damaged, the figures need a run.
pub(crate) fn read_earlier_figures(folder: &Path) -> BTreeMap<String, Agreement> {
    let text = fs::read(folder.join("conclusion.json")).unwrap_or_default();
    let conclusion: serde_json::Value = serde_json::from_slice(&text).unwrap_or_default();
    let figures = conclusion["figures"].as_array().into_iter().flatten();
    let earlier = figures
        .filter(|it| it["rule"] != BAND_RULE)
        .filter_map(|it| {
            let mut all = Agreement::ALL.into_iter();
            let result = all.find(|result| it["result"] == result.name())?;
            Some((it["source"].as_str()?.to_owned(), result))
        });
    earlier.collect()
}

impl Report {
    /// Returns the rows of a curve in the order of its points; `None` if they are missing or outdated.
    pub fn bands_of(&self, cells: &CurveCells<'_>) -> Option<Vec<&BandRow>> {
        let is_own =
            |row: &&BandRow| row.curve == cells.curve.id && row.definition == cells.definition;
        let rows: Vec<&BandRow> = self.bands.iter().filter(is_own).collect();
        (rows.len() == cells.curve.data.points.len()).then_some(rows)
    }

    /// Returns the result that version 0.16 gave to a figure, unless any of its curves has run since.
    pub fn earlier_result(&self, manifest: &Manifest, source: &str) -> Option<Agreement> {
        let earlier = self.earlier_figures.get(source)?;
        let mut curves = manifest.curves.iter().filter(|it| it.source == source);
        let has_run = curves.any(|curve| self.bands.iter().any(|row| row.curve == curve.id));
        (!has_run).then_some(*earlier)
    }

    /// Returns the experiments that must run before every figure has a result.
    pub fn experiments_without_bands(&self, manifest: &Manifest, size: Size) -> Vec<String> {
        let mut curves = CurveCells::all(manifest, size);
        curves.retain(|it| {
            self.bands_of(it).is_none() && self.earlier_result(manifest, &it.curve.source).is_none()
        });
        let sources = curves.iter().flat_map(|it| &it.sources);
        sources.map(|it| it.experiment.name.clone()).collect()
    }

    /// Gives the figures the results of version 0.16 where a `stored` report still has them, so that the two compare.
    pub fn keep_earlier_figures(&mut self, stored: &Self) {
        self.earlier_figures.clone_from(&stored.earlier_figures);
        if !self.earlier_figures.is_empty() {
            let is_stored = |row: &BandRow| stored.bands.iter().any(|it| it.curve == row.curve);
            self.bands.retain(is_stored);
        }
    }
}
