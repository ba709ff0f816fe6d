//! Papers' notes on their benchmarks, with measured times filled in.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use minijinja::Environment;

use crate::PerformanceError;
use crate::history::Row;
use crate::origin::{self, Origin};
use crate::quantity;
use crate::template::{environment, template_error};

/// The placeholder for a benchmark that is missing from the history.
pub const NOT_MEASURED: &str = "(not measured)";

/// A paper's note on its benchmarks: a Markdown template in which `{{ time("a") }}` and
/// `{{ ratio("a", "b") }}` expand to measured medians. Literal numbers state their origin with
/// `{{ measured("2026-01-31", "COMMIT") }}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The note's path, for error messages.
    pub path: String,
    /// The template.
    pub text: String,
}

impl Note {
    /// Returns the paper or crate that the note describes: the parent directory of `benches`.
    fn subject(&self) -> &str {
        let folder = self.path.split("/benches/").next().unwrap_or_default();
        match folder.rsplit('/').next() {
            // The scheduler's benchmarks cover the entire harness.
            Some("scheduler") | None => "harness",
            Some(name) => name,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct RenderedNote {
    pub(crate) subject: String,
    /// The Markdown text, ending with the measurement dates of its benchmarks.
    pub(crate) text: String,
    /// The origins of all its numbers, including literal ones.
    pub(crate) origins: BTreeSet<Origin>,
}

/// The measured medians, and the origins of the numbers that a note has shown so far.
struct Measurements {
    /// The last row of each benchmark.
    rows: BTreeMap<String, Row>,
    /// The origins of the medians that the note has used.
    used: Mutex<BTreeSet<Origin>>,
    /// The origins that the note states for its literal numbers.
    literal: Mutex<BTreeSet<Origin>>,
}

fn lock(origins: &Mutex<BTreeSet<Origin>>) -> MutexGuard<'_, BTreeSet<Origin>> {
    origins.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Measurements {
    /// Formats a benchmark with `write(seconds, elements)`, and records its origin.
    fn format(&self, bench: &str, write: impl Fn(f64, f64) -> String) -> String {
        let Some(row) = self.rows.get(bench) else {
            return NOT_MEASURED.to_owned();
        };
        lock(&self.used).insert(Origin::new(&row.date, &row.revision));
        write(row.median().value, row.elements.max(1) as f64)
    }

    fn cpu(&self, bench: &str) -> Option<&str> {
        self.rows.get(bench).map(|row| row.cpu.as_str())
    }
}

/// Renders the notes with the last row of each benchmark. If nothing was measured, omits those that quote timings.
pub(crate) fn render_notes(
    notes: &[Note],
    rows: &[&Row],
) -> Result<Vec<RenderedNote>, PerformanceError> {
    let shown = notes
        .iter()
        .filter(|note| !rows.is_empty() || !note.text.contains("{{"));
    shown.map(|note| render_note(note, rows)).collect()
}

fn render_note(note: &Note, rows: &[&Row]) -> Result<RenderedNote, PerformanceError> {
    let path = Path::new(&note.path);
    let measurements = Arc::new(Measurements {
        rows: rows
            .iter()
            .map(|&row| (row.bench.clone(), row.clone()))
            .collect(),
        used: Mutex::default(),
        literal: Mutex::default(),
    });
    let mut environment = environment(path)?;
    add_functions(&mut environment, &measurements);
    let text = environment
        .render_str(&note.text, ())
        .map_err(|error| template_error(path, &error))?;

    let mut text = text.trim().to_owned();
    let mut origins = lock(&measurements.used).clone();
    if !origins.is_empty() {
        text = format!("{text}\n\nBenchmarks measured {}.", origin::list(&origins));
    }
    origins.append(&mut lock(&measurements.literal));
    Ok(RenderedNote {
        subject: note.subject().to_owned(),
        text,
        origins,
    })
}

/// Defines the functions that a [`Note`] can call.
fn add_functions(environment: &mut Environment<'_>, measurements: &Arc<Measurements>) {
    let times = measurements.clone();
    environment.add_function("time", move |bench: String| {
        times.format(&bench, |seconds, _| quantity::time(seconds))
    });

    let times = measurements.clone();
    environment.add_function("per_element", move |bench: String| {
        times.format(&bench, |seconds, elements| {
            quantity::time(seconds / elements)
        })
    });

    let times = measurements.clone();
    environment.add_function("ratio", move |numerator: String, denominator: String| {
        if times.cpu(&numerator) != times.cpu(&denominator) {
            return NOT_MEASURED.to_owned();
        }
        times.format(&numerator, |numerator, _| {
            times.format(&denominator, |denominator, _| {
                quantity::digits(numerator / denominator)
            })
        })
    });

    let times = measurements.clone();
    environment.add_function("measured", move |date: String, revision: String| {
        let origin = Origin { date, revision };
        let text = origin.to_string();
        lock(&times.literal).insert(origin);
        text
    });
}
