//! Reports: CSV files, figures and pages.
//!
//! [`Results`] are a paper's results at one size: computed from completed runs, or read from a committed
//! report and evaluated again. Their [`Report`] is a few small CSV files in full precision. Pages, figures and
//! `claims.json` are rendered from those and the manifest alone, so a committed report can be regenerated without
//! running anything. Only [`Provenance`] depends on the clock or the machine, and nothing depends on the order of
//! the runs.
//!
//! This crate renders papers. `harness-race` and `harness-study-report` replace parts of a report through
//! [`ReportKind`], and draw with [`figure`], [`number`] and [`latex`].

mod citation;
mod collect;
mod column;
mod command;
mod differences;
mod export;
pub mod figure;
mod files;
pub mod frames;
pub mod held_out;
mod index;
mod json;
mod kind;
mod misread;
mod names;
pub mod number;
mod own_data;
mod page;
mod provenance;
mod published;
mod quoted;
mod reservations;
mod results;
mod search;
mod second_run;
mod splice;
mod stability;
mod suspect;
mod sweep;
mod table;
mod tally;
mod templates;
mod tuning;
mod verdicts;
mod warnings;

pub use citation::citation;
pub use collect::collect;
pub use command::Command;
pub use differences::{Compared, Differences, Pair, differences};
pub use export::{Format, RoCrate, export_as, latex, write_export, write_runs_parquet};
pub use figure::{LARGEST_SVG, chart_looks, history_chart};
pub use files::{
    Files, Synced, check_place, is_free_for_page, is_same_file, lock as lock_folder,
    read_if_present, write_atomically,
};
pub use harness_formats::bands::BandRow;
pub use harness_formats::error::ReportError;
pub use harness_formats::escape::{code, escape_markdown as prose, escape_outside_code};
pub use harness_formats::frame::with_real_axes;
pub use harness_formats::outcomes::CellRow;
pub use harness_formats::parquet_table::{ParquetTable, ParquetValue, parquet_as_csv};
pub use harness_formats::runs::{cells_frame, values_frame};
pub use harness_formats::stored::read_runs;
pub use harness_formats::summaries::{FigureKind, FigureRow, Summary, TableRow, TableRows};
pub use harness_formats::tidy::{frame_as_csv, tidy_frame};
pub use index::{
    BeforeReading, Card, IndexEntry, OtherReports, Overview, PaperList, card_result, cards,
    claims_page, topics,
};
pub use json::json_number;
pub use kind::{PaperReport, ReportKind, ReportNames};
pub use page::text::list;
pub use page::{
    Chart, Numbers, Origin, PlotSource, Renderer, StatementRow, Variant, deciding_test,
    describe_bound, join_phrases, kind_word, measured_and_criterion, missing_number, numbers, seen,
    statement, symbol, verdict_word, wider_interval,
};
pub use provenance::{PROVENANCE_FILE, Provenance, Verified};
pub use published::{Agreement, CurveCells};
pub use results::{Context, JudgedClaim, Report, Results, file_stem};
pub use search::{
    Passage, SEARCH_REPLACEMENTS, SearchHit, claim_terms, name_terms, paper_terms, passages,
    passages_quote_tables, search,
};
pub use second_run::SecondRun;
pub use splice::{SpliceError, splice};
pub use stability::{Flips, JudgedSeeds, OtherSeeds, Stability, StabilityEntry, stability_page};
pub use suspect::{SuspectRuns, find_suspects};
pub use sweep::{Sweep, SweepTable, TunedAxes};
pub use table::describe_metrics;
pub use tally::{SeedsByPaper, Tally};
pub use tuning::{CostLine, tuned_values, tuning_warnings};
