//! Papers' notes on their benchmarks, with measured times filled in.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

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
            // The engine's benchmarks cover the entire harness.
            Some("engine") | None => "harness",
            Some(name) => name,
        }
    }
}

/// A rendered note.
#[derive(Clone, Debug)]
pub(crate) struct RenderedNote {
    pub(crate) subject: String,
    /// The Markdown text, ending with the measurement dates of its benchmarks.
    pub(crate) text: String,
    /// The origins of all its numbers, including literal ones.
    pub(crate) origins: BTreeSet<Origin>,
}

/// The measured medians, and the origins of those that a note has used.
struct Measurements {
    medians: BTreeMap<String, (f64, u64, Origin)>,
    /// The processor of each median.
    cpus: BTreeMap<String, String>,
    used: Mutex<BTreeSet<Origin>>,
}

impl Measurements {
    /// Formats a benchmark with `write(seconds, elements)`, and records its origin.
    fn format(&self, bench: &str, write: impl Fn(f64, f64) -> String) -> String {
        let Some((seconds, elements, origin)) = self.medians.get(bench) else {
            return NOT_MEASURED.to_owned();
        };
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.insert(origin.clone());
        // Release the lock, because `write` may look up other benchmarks.
        drop(used);
        write(*seconds, *elements.max(&1) as f64)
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
    let mut environment = environment(path)?;
    let median = |row: &&Row| {
        let origin = Origin::new(&row.date, &row.revision);
        let median = (row.median().value, row.elements, origin);
        (row.bench.clone(), median)
    };
    let measurements = Arc::new(Measurements {
        medians: rows.iter().map(median).collect(),
        cpus: rows
            .iter()
            .map(|row| (row.bench.clone(), row.cpu.clone()))
            .collect(),
        used: Mutex::default(),
    });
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
        if times.cpus.get(&numerator) != times.cpus.get(&denominator) {
            return NOT_MEASURED.to_owned();
        }
        times.format(&numerator, |numerator, _| {
            times.format(&denominator, |denominator, _| {
                quantity::digits(numerator / denominator)
            })
        })
    });
    // Collects the origins of literal numbers.
    let literal_origins: Arc<Mutex<BTreeSet<Origin>>> = Arc::default();
    let recorded = literal_origins.clone();
    environment.add_function("measured", move |date: String, revision: String| {
        let origin = Origin { date, revision };
        let text = origin.to_string();
        let mut recorded = recorded.lock().unwrap_or_else(PoisonError::into_inner);
        recorded.insert(origin);
        text
    });
    let text = environment
        .render_str(&note.text, ())
        .map_err(|error| template_error(path, &error))?;
    let [used, literal_origins] = [&measurements.used, &*literal_origins].map(|origins| {
        origins
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    });
    let mut text = text.trim().to_owned();
    if !used.is_empty() {
        text = format!("{text}\n\nBenchmarks measured {}.", origin::list(&used));
    }
    Ok(RenderedNote {
        subject: note.subject().to_owned(),
        text,
        origins: used.into_iter().chain(literal_origins).collect(),
    })
}
