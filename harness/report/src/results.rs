//! A paper's measurements and verdicts at one size.
//!
//! Every command gets its verdicts here, from finished cells ([`Results::measure`]) or from a committed
//! report ([`Results::judge`]).

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;

use harness_core::claims::{self, Claim, Conclusion, Evidence, Finding, Measurement};
use harness_core::manifest::{ExperimentSpec, Figure, Manifest};
use harness_core::paper::Check;
use harness_core::run::RunTable;
use harness_core::size::Size;

use crate::collect::collect;
use crate::files::{Files, Synced, file_names, read_if_present, sync};
use crate::kind::ReportKind;
use crate::published::{Agreement, read_earlier_figures};
use crate::stability::{JudgedSeeds, OtherSeeds};
use harness_formats::bands::{self, BandRow};
use harness_formats::error::ReportError;
use harness_formats::outcomes::CellRow;
use harness_formats::summaries::{FigureRow, TableRow, TableRows};
use harness_formats::{outcomes, summaries, tables};

/// The data of a report. Pages and figures depend only on this and the manifest.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// `claims.csv`: one number for each claim, control, test, group and replicate.
    pub measurements: Vec<Measurement>,
    /// `cells.csv`: one row for each cell.
    pub cells: Vec<CellRow>,
    /// `figures/<experiment>-<figure>.csv`, by that name without folder and extension.
    pub figures: BTreeMap<String, Vec<FigureRow>>,
    /// `tables/<experiment>-<table>.csv`, by that name without folder and extension.
    pub tables: BTreeMap<String, TableRows>,
    /// `bands.csv`: our runs at each published point. A paper without such points has no such file.
    pub bands: Vec<BandRow>,
    /// The results that version 0.16 gave to repeated figures, by source. They stand until a figure runs again.
    pub earlier_figures: BTreeMap<String, Agreement>,
}

/// Returns the file name of a figure or table, without folder and extension.
pub fn file_stem(experiment: &str, id: &str) -> String {
    format!("{experiment}-{id}")
}

impl Report {
    /// Returns the report's CSV files, with every number in full precision. Rendering adds the labels of the figures.
    pub fn files(&self) -> Files {
        let mut files = Files::new();
        files.insert(
            "claims.csv".into(),
            harness_formats::claims::write(&self.measurements),
        );
        files.insert("cells.csv".into(), outcomes::write(&self.cells));
        if !self.bands.is_empty() {
            files.insert(bands::FILE.into(), bands::write(&self.bands));
        }

        for (stem, rows) in &self.figures {
            let bytes = summaries::write_figure(rows);
            files.insert(format!("figures/{stem}.csv"), bytes);
        }
        for (stem, table) in &self.tables {
            files.insert(format!("tables/{stem}.csv"), tables::write(stem, table));
        }
        files
    }

    /// Returns the experiment whose declared figure or table has this file name.
    pub(crate) fn experiment_of(&self, stem: &str) -> Option<&str> {
        self.cells
            .iter()
            .map(|cell| cell.experiment.as_str())
            .filter(|name| {
                stem.strip_prefix(name)
                    .is_some_and(|rest| rest.starts_with('-') && !rest.contains('.'))
            })
            .max_by_key(|name| name.len())
    }

    /// Atomically writes the CSV files and the rendered files, and removes obsolete ones.
    /// `provenance.json` is kept.
    ///
    /// # Errors
    /// The file or folder that cannot be written.
    pub fn write_with(&self, folder: &Path, rendered: &Files) -> Result<Synced, ReportError> {
        let mut files = self.files();
        files.extend(
            rendered
                .iter()
                .map(|(name, bytes)| (name.clone(), bytes.clone())),
        );
        sync(folder, &files)
    }

    /// Reads only `claims.csv`.
    ///
    /// # Errors
    /// A file that is missing or damaged, with the line at fault.
    pub fn read_measurements(folder: &Path) -> Result<Vec<Measurement>, ReportError> {
        read_file(&folder.join("claims.csv"), harness_formats::claims::read)
    }

    /// Reads only what the verdicts depend on: `claims.csv` and the tables of tuning.
    ///
    /// # Errors
    /// A file that is missing or damaged, with the line at fault.
    pub fn read_for_verdicts(folder: &Path, kind: &dyn ReportKind) -> Result<Self, ReportError> {
        let mut report = Self::from(Self::read_measurements(folder)?);
        let folder = folder.join("tables");
        for name in file_names(&folder)? {
            if let Some(stem) = name.strip_suffix(".csv")
                && Self::is_for_verdicts(kind, stem)
            {
                let table = read_file(&folder.join(&name), tables::read)?;
                report.tables.insert(stem.to_owned(), table);
            }
        }
        Ok(report)
    }

    /// Reads a report's CSV files without loss of precision.
    ///
    /// # Errors
    /// A file that is missing or damaged, with the line at fault.
    pub fn read(folder: &Path) -> Result<Self, ReportError> {
        let path = folder.join(bands::FILE);
        let bands = read_if_present(&path)?.map(|bytes| bands::read(&path, &bytes));
        Ok(Self {
            measurements: Self::read_measurements(folder)?,
            cells: read_file(&folder.join("cells.csv"), outcomes::read)?,
            figures: read_folder(&folder.join("figures"), summaries::read_figure)?,
            tables: read_folder(&folder.join("tables"), tables::read)?,
            bands: bands.transpose()?.unwrap_or_default(),
            earlier_figures: read_earlier_figures(folder),
        })
    }
}

/// Reads a file as a table.
fn read_file<T>(
    path: &Path,
    table: fn(&Path, &[u8]) -> Result<T, ReportError>,
) -> Result<T, ReportError> {
    let bytes = fs::read(path).map_err(ReportError::io("read", path))?;
    table(path, &bytes)
}

/// Reads the CSV files of a folder as tables, by their names without the extension.
fn read_folder<T>(
    folder: &Path,
    table: fn(&Path, &[u8]) -> Result<T, ReportError>,
) -> Result<BTreeMap<String, T>, ReportError> {
    file_names(folder)?
        .into_iter()
        .filter_map(|name| Some((name.strip_suffix(".csv")?.to_owned(), folder.join(name))))
        .map(|(stem, path)| Ok((stem, read_file(&path, table)?)))
        .collect()
}

/// Data about a paper from outside the report.
#[derive(Clone, Debug, Default)]
pub struct Context {
    /// Whether the user changed the grid. A statistic that cannot be computed on it leaves its claim
    /// untested instead of failed.
    pub is_changed_grid: bool,
    /// What the verdicts of the committed `quick` report depend on, if this is another size.
    pub at_quick: Report,
    /// The claims evaluated under other root seeds: at this size, or at `quick` if that is all there is.
    pub other_seeds: Option<Arc<JudgedSeeds>>,
    /// The results of the paper's other runs.
    pub evidence: Arc<Evidence>,
}

impl From<&Arc<Evidence>> for Context {
    fn from(evidence: &Arc<Evidence>) -> Self {
        Self {
            evidence: Arc::clone(evidence),
            ..Self::default()
        }
    }
}

/// A claim's finding, with its stability under other seeds.
#[derive(Clone, Debug, PartialEq)]
pub struct JudgedClaim {
    /// The finding from the report's own measurements.
    pub finding: Finding,
    /// The verdict's stability under other root seeds; `None` if that was not measured.
    pub under_other_seeds: Option<OtherSeeds>,
    /// Whether, at size `paper`, every number has the same bits as at `quick`.
    pub is_as_at_quick: bool,
}

impl Deref for JudgedClaim {
    type Target = Finding;

    fn deref(&self) -> &Finding {
        &self.finding
    }
}

impl Borrow<Finding> for JudgedClaim {
    fn borrow(&self) -> &Finding {
        &self.finding
    }
}

/// The results of one paper at one size.
#[derive(Clone, Debug)]
pub struct Results<'a> {
    /// The manifest.
    pub manifest: &'a Manifest,
    /// The size.
    pub size: Size,
    /// The numbers of its tables and figures.
    pub report: Report,
    /// A verdict for each claim, in the order of the manifest.
    pub claims: Vec<JudgedClaim>,
    /// The results of the paper's other runs.
    pub evidence: Arc<Evidence>,
    /// The claims evaluated under other root seeds, if they were.
    pub other_seeds: Option<Arc<JudgedSeeds>>,
    /// The source file of each experiment's code, relative to the project's root, by the name in `runs`. The pages
    /// name those that are given.
    pub source_files: BTreeMap<String, String>,
}

impl Report {
    /// Computes the measurements, figures and tables of completed runs. See [`Context::is_changed_grid`].
    pub fn measure(
        manifest: &Manifest,
        kind: &dyn ReportKind,
        checks: &[Check],
        size: Size,
        runs: &RunTable,
        is_changed_grid: bool,
    ) -> Self {
        let mut measurements = claims::measure(manifest, checks, size, runs);
        if is_changed_grid {
            claims::excuse_changed_grid(manifest, &mut measurements);
        }
        collect(manifest, kind, size, runs, measurements)
    }
}

impl<'a> Results<'a> {
    /// Computes the measurements from completed runs and evaluates the claims.
    pub fn measure(
        manifest: &'a Manifest,
        kind: &dyn ReportKind,
        checks: &[Check],
        size: Size,
        runs: &RunTable,
        context: &Context,
    ) -> Self {
        let report = Report::measure(manifest, kind, checks, size, runs, context.is_changed_grid);
        Self::judge(manifest, kind, size, report, context)
    }

    /// Evaluates the measurements of a report.
    pub fn judge(
        manifest: &'a Manifest,
        kind: &dyn ReportKind,
        size: Size,
        report: Report,
        context: &Context,
    ) -> Self {
        let measurements = &report.measurements;
        let findings = report.findings(manifest, kind, size);
        let flips = match &context.other_seeds {
            None => Vec::new(),
            Some(seeds) if seeds.size == size => seeds.flips(&findings),
            Some(seeds) => seeds.flips(&context.at_quick.findings(manifest, kind, Size::Quick)),
        };

        let claims = findings.into_iter().map(|finding| {
            let stability = flips.iter().find(|flips| flips.claim == finding.claim);
            JudgedClaim {
                under_other_seeds: stability.map(|flips| flips.seeds),
                is_as_at_quick: claims::is_same(
                    &finding.claim,
                    &context.at_quick.measurements,
                    measurements,
                ),
                finding,
            }
        });
        Self {
            manifest,
            size,
            claims: claims.collect(),
            report,
            evidence: Arc::clone(&context.evidence),
            other_seeds: context.other_seeds.clone(),
            source_files: BTreeMap::new(),
        }
    }

    /// Returns the results of the confirmation, if it has numbers. It repeats claims, but no table or figure.
    pub(crate) fn second_run(&self) -> Option<Self> {
        let findings = &self.evidence.confirmation.as_ref()?.findings;
        let claims = findings.iter().map(|finding| JudgedClaim {
            finding: finding.clone(),
            under_other_seeds: None,
            is_as_at_quick: false,
        });
        (!findings.is_empty()).then(|| Self {
            manifest: self.manifest,
            size: Size::Paper,
            report: Report::default(),
            claims: claims.collect(),
            evidence: Arc::clone(&self.evidence),
            other_seeds: None,
            source_files: BTreeMap::new(),
        })
    }

    /// Returns each claim with its finding.
    pub fn judged(&self) -> impl Iterator<Item = (&'a Claim, &JudgedClaim)> {
        self.manifest.claims.iter().zip(&self.claims)
    }

    /// Returns the finding of the claim with this id.
    pub fn finding(&self, id: &str) -> Option<&JudgedClaim> {
        self.claims.iter().find(|finding| finding.claim == id)
    }

    /// Returns the source files of the experiments that a claim reads.
    pub(crate) fn source_files_of(&self, claim: &Claim) -> BTreeSet<&String> {
        let specs = self.manifest.experiments_of(claim);
        specs
            .filter_map(|spec| self.source_files.get(&spec.runs))
            .collect()
    }

    /// Returns the declared figures that the report has, with their experiments and rows.
    pub(crate) fn figure_rows(
        &self,
    ) -> impl Iterator<Item = (&'a ExperimentSpec, &'a Figure, &[FigureRow])> {
        self.manifest.experiments.iter().flat_map(move |spec| {
            spec.figures.iter().filter_map(move |figure| {
                let stem = file_stem(&spec.name, &figure.id);
                Some((spec, figure, self.report.figures.get(&stem)?.as_slice()))
            })
        })
    }

    /// Returns the rows of all declared tables, each with the names of its experiment and table.
    pub(crate) fn table_rows(&self) -> Vec<(&str, &str, &TableRow)> {
        let mut rows = Vec::new();
        for spec in &self.manifest.experiments {
            for id in spec.tables.iter().map(|table| table.id.as_str()) {
                if let Some(table) = self.report.tables.get(&file_stem(&spec.name, id)) {
                    rows.extend(table.rows.iter().map(|row| (spec.name.as_str(), id, row)));
                }
            }
        }
        rows
    }

    /// Returns the paper's answer and the counts of its claims.
    pub fn conclusion(&self) -> Conclusion {
        Conclusion::new(self.manifest, &self.evidence, &self.claims, self.size)
    }

    /// Returns the answer to "Does it hold?" as plain text: the verdict, its scope and the manifest's sentences.
    pub fn answer(&self) -> String {
        crate::page::answer(self, true, |conclusion| {
            let note = conclusion.central_note().unwrap_or_default();
            format!("{note} {} {}", conclusion.failures(), conclusion.scope)
        })
    }

    /// Like [`Self::answer`], but leaves the failed statements to a table that follows. The held-out problems
    /// are left out with the scope.
    pub fn answer_above_statements(&self, has_scope: bool) -> String {
        crate::page::answer(self, has_scope, |conclusion| {
            let scope = if has_scope { &*conclusion.scope } else { "" };
            format!("{} {scope}", conclusion.central_note().unwrap_or_default())
        })
    }

    /// Returns one sentence for each error in these results, under the rules of the size `strictness`.
    pub fn problems(&self, strictness: Size) -> Vec<String> {
        claims::problems(self.manifest, &self.claims, strictness)
    }
}
