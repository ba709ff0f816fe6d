//! What `run` takes.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use harness_core::Size;

use crate::project::wrong;
use crate::variant::Extension;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct RunArguments {
    /// PAPER or PAPER/EXPERIMENT; all papers by default
    pub(crate) papers: Vec<String>,
    /// smoke, quick, full or large
    #[arg(long, default_value = "quick")]
    pub(crate) size: Size,
    /// Only the cells of this experiment
    #[arg(long)]
    pub(crate) experiment: Option<String>,
    /// Only the cells that this claim reads, controls included
    #[arg(long)]
    pub(crate) claim: Option<String>,
    /// Only the cell whose identity starts with these digits; several with commas between
    #[arg(long, conflicts_with = "claim")]
    pub(crate) cell: Option<String>,
    /// Replicates of every cell, instead of the manifest's
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) replicates: Option<u32>,
    /// Another root seed
    #[arg(long)]
    pub(crate) seed: Option<u64>,
    /// Cells at the same time; by default one per core
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) jobs: Option<u32>,
    /// Other values of an axis, in every experiment that has it; a comma inside a value is written
    /// `\,`
    #[arg(long, value_name = "[EXPERIMENT.]AXIS=V1,V2")]
    pub(crate) set: Vec<String>,
    /// One more case of an experiment that lists its cases
    #[arg(long, value_name = "AXIS=V,AXIS=V")]
    pub(crate) case: Vec<String>,
    /// A table or texts of your own in the place of a data set: CSV, Parquet, LIBSVM or a folder of
    /// texts. Options may follow: `,label=COLUMN`, `,text=COLUMN`, `,header=no`, `,standardise=yes`
    #[arg(long, value_name = "NAME=FILE")]
    pub(crate) data: Vec<String>,
    /// Experiments, figures, claims or tolerances to add or to change, written as in `paper.toml`
    #[arg(long, value_name = "FILE.toml", value_parser = Extension::read)]
    pub(crate) with: Option<Extension>,
    /// A name that keeps the report and the tables of this run apart from all others
    #[arg(long, value_parser = folder_name)]
    pub(crate) name: Option<String>,
    /// Use results of other toolchains or revisions for what is not stored; the report says so
    #[arg(long)]
    pub(crate) allow_mixed: bool,
    /// Where the report is written, instead of reports/SIZE
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Say what would be run and about how long it takes; run nothing
    #[arg(long)]
    pub(crate) plan: bool,
    /// Exit with code 1 if a verdict is another one than in the committed report
    #[arg(long)]
    pub(crate) fail_on_change: bool,
}

impl RunArguments {
    /// The same with PAPER/EXPERIMENT taken apart, and the paper that a file for `--with` names.
    pub(crate) fn resolved(mut self) -> Result<Self> {
        if let (Some(with), []) = (&self.with, self.papers.as_slice()) {
            self.papers.push(with.paper()?);
        }
        let Some(both) = self.papers.iter().find(|paper| paper.contains('/')) else {
            return Ok(self);
        };
        let (paper, experiment) = both.split_once('/').unwrap_or_default();
        let is_other = |other: &String| other != experiment;
        if self.papers.len() > 1 || self.experiment.as_ref().is_some_and(is_other) {
            return wrong(format!("{both}: one experiment can be named at a time"));
        }
        self.experiment = Some(experiment.to_owned());
        self.papers = vec![paper.to_owned()];
        Ok(self)
    }
}

fn folder_name(text: &str) -> Result<String, String> {
    if Size::ALL.iter().any(|size| size.name() == text) {
        return Err("sizes have these names".to_owned());
    }
    let fits = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    let is_name = text.starts_with(|c: char| c.is_ascii_alphanumeric()) && text.chars().all(fits);
    let allowed = "letters, digits and any of - _ . are allowed, a letter or digit first";
    is_name
        .then(|| text.to_owned())
        .ok_or_else(|| allowed.to_owned())
}
