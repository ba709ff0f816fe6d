//! Papers' notes on their benchmarks, with measured times filled in.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use crate::PerformanceError;
use crate::history::Row;
use crate::origin::{self, Origin};
use crate::quantity;
use crate::template::{environment, wrong};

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
    pub(crate) fn about(&self) -> &str {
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
pub(crate) struct Filled {
    /// The Markdown text, ending with the measurement dates of its benchmarks.
    pub(crate) text: String,
    /// The origins of all its numbers, including literal ones.
    pub(crate) origins: BTreeSet<Origin>,
}

/// The measured medians, and the origins of those that a note has used.
struct Measurements {
    medians: BTreeMap<String, (f64, u64, Origin)>,
    asked: Mutex<BTreeSet<Origin>>,
}

impl Measurements {
    /// Formats a benchmark with `write(seconds, elements)`, and records its origin.
    fn format(&self, bench: &str, write: impl Fn(f64, f64) -> String) -> String {
        let Some((seconds, elements, origin)) = self.medians.get(bench) else {
            return NOT_MEASURED.to_owned();
        };
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        asked.insert(origin.clone());
        // Release the lock, because `write` may look up other benchmarks.
        drop(asked);
        write(*seconds, *elements.max(&1) as f64)
    }
}

/// Renders the notes. Returns none if nothing was measured.
pub(crate) fn filled(notes: &[Note], rows: &[&Row]) -> Result<Vec<Filled>, PerformanceError> {
    if rows.is_empty() {
        return Ok(Vec::new());
    }
    notes.iter().map(|note| fill(note, rows)).collect()
}

fn fill(note: &Note, rows: &[&Row]) -> Result<Filled, PerformanceError> {
    let path = Path::new(&note.path);
    let mut environment = environment(path)?;
    let median = |row: &&Row| {
        let origin = Origin::new(&row.date, &row.revision);
        let median = (row.median().value, row.elements, origin);
        (row.bench.clone(), median)
    };
    let known = Arc::new(Measurements {
        medians: rows.iter().map(median).collect(),
        asked: Mutex::default(),
    });
    let times = known.clone();
    environment.add_function("time", move |bench: String| {
        times.format(&bench, |seconds, _| quantity::time(seconds))
    });
    let times = known.clone();
    environment.add_function("per_element", move |bench: String| {
        times.format(&bench, |seconds, elements| {
            quantity::time(seconds / elements)
        })
    });
    let times = known.clone();
    environment.add_function("ratio", move |over: String, under: String| {
        times.format(&over, |over, _| {
            times.format(&under, |under, _| quantity::digits(over / under))
        })
    });
    // Collects the origins of literal numbers.
    let typed: Arc<Mutex<BTreeSet<Origin>>> = Arc::default();
    let noted = typed.clone();
    environment.add_function("measured", move |date: String, revision: String| {
        let origin = Origin { date, revision };
        let text = origin.to_string();
        let mut noted = noted.lock().unwrap_or_else(PoisonError::into_inner);
        noted.insert(origin);
        text
    });
    let text = environment
        .render_str(&note.text, ())
        .map_err(|error| wrong(path, &error))?;
    let [asked, typed] = [&known.asked, &*typed].map(|origins| {
        origins
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    });
    let mut text = text.trim().to_owned();
    if !asked.is_empty() {
        text = format!("{text}\n\nBenchmarks measured {}.", origin::list(&asked));
    }
    Ok(Filled {
        text,
        origins: asked.into_iter().chain(typed).collect(),
    })
}
