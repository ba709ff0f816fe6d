//! The results of one run, as the terminal shows them and its cell records them.

use harness_core::run::{self, Records};
use harness_core::stored_names;
use harness_study_core::{Field, StepLine, Study};
use serde_json::json;

use crate::counters::{self, Lengths};
use crate::log::shortened;
use crate::output::{Curve, Notation, Output, Steps};

/// The results of one run.
#[derive(Debug, Default)]
pub(crate) struct Reading {
    /// The steps and values of each of the study's metrics.
    pub(crate) curves: Vec<Vec<(u64, f64)>>,
    /// Each metric's final value, with its line or file and its step.
    pub(crate) origins: Vec<String>,
    /// How long it trained.
    lengths: Lengths,
    /// Whether the steps of a curve come from a counter.
    has_steps: bool,
    /// The facts for the audit: notations, what is unclear about the steps, and the other curves that the log may mean.
    doubts: Records,
    /// Warnings about the run, for the report.
    pub(crate) notes: Vec<String>,
}

impl Reading {
    /// Combines the curves of a study's metrics, each of which comes with the name and the output of its file.
    pub(super) fn new(study: &Study, found: Vec<(&str, &Output, Curve<'_>)>) -> Self {
        let has_counter = |line| {
            let mut counters = found
                .iter()
                .filter_map(|(_, _, curve)| curve.steps.counted.as_ref());
            counters.any(|counter| counter.line == line)
        };
        // One value of `step-line` cannot describe metrics on both sides of their counter.
        let needs_table = has_counter(StepLine::Above) && has_counter(StepLine::Below)
            || !study.step_lines.is_empty();

        let mut reading = Self::default();
        for (metric, (file, output, curve)) in study.metrics.iter().zip(found) {
            reading
                .origins
                .push(origin(&metric.column, file, output, &curve));
            reading.origins.extend(describe_steps(&curve));
            reading.add_lengths(study, output, &curve);
            reading.add_doubt(metric, &curve.steps, needs_table);
            reading.add_notation(&metric.name, &curve.notation);

            if curve.column.starts_with("log_history.eval_")
                && let Some(best) = output.earlier_best()
            {
                reading.notes.push(format!("Trainer's best checkpoint is not its last. If the script loads the best model at the end, score it with `at = {{ best = \"{best}\" }}`."));
            }
            reading.notes.extend(curve.steps.note);
            reading.curves.push(curve.points);
        }
        reading
    }

    pub(super) fn add_flags(&mut self, scalars: Vec<(String, f64)>) {
        self.doubts.scalars.extend(scalars);
    }

    fn add_lengths(&mut self, study: &Study, output: &Output, curve: &Curve<'_>) {
        self.lengths.extend(output.lengths.clone());
        self.lengths
            .extend(counters::in_columns(output, study.step.as_deref()));
        let Some(counter) = &curve.steps.counted else {
            return;
        };
        self.has_steps = true;

        // A final evaluation or an unclear step must not make a run seem longer or shorter than the others.
        let ends_elsewhere = curve
            .points
            .last()
            .is_some_and(|last| last.0 != counter.end as u64);
        let is_known = self
            .lengths
            .keys()
            .any(|name| name.eq_ignore_ascii_case(&counter.name));
        if !is_known
            && !output.lines.is_empty()
            && (ends_elsewhere || counters::is_counter(&counter.name))
        {
            self.lengths.insert(counter.name.clone(), counter.end);
        }
    }

    fn add_notation(&mut self, metric: &str, notation: &Notation<'_>) {
        let unit = notation.unit.map(|unit| Study::unit_prefix(metric) + unit);
        let commas = notation.commas.map(|commas| commas.scalar(metric));
        let names = unit.into_iter().chain(commas);
        self.doubts.scalars.extend(names.map(|name| (name, 1.0)));
    }

    fn add_doubt(&mut self, Field { name, column, .. }: &Field, steps: &Steps, needs_table: bool) {
        let Some(doubt) = &steps.doubt else { return };
        let text = if needs_table {
            doubt.describe(&format!("step-line.{}", json!(column)))
        } else {
            doubt.describe("step-line")
        };
        self.doubts
            .scalars
            .insert(format!("{}{name}:{text}", Study::UNCLEAR), 1.0);

        for (index, points) in doubt.readings.iter().enumerate() {
            self.doubts.curves.insert(
                format!("{}{name}:{index}", stored_names::READING),
                to_curve(points),
            );
        }
    }

    /// Returns the notes, lengths and curves that the run's cell records.
    pub(crate) fn into_records(self, study: &Study) -> Records {
        let Records {
            mut scalars,
            mut curves,
        } = self.doubts;
        for note in self.notes {
            scalars.insert(format!("{}{note}", stored_names::NOTE), 1.0);
        }
        if self.lengths.is_empty() && !self.has_steps && study.step.is_none() {
            scalars.insert(stored_names::UNCOUNTED.to_owned(), 1.0);
        }
        for (counter, length) in self.lengths {
            scalars.insert(format!("{}{counter}", Study::LENGTH), length);
        }

        for (metric, points) in study.metrics.iter().zip(&self.curves) {
            curves.insert(metric.name.clone(), to_curve(points));
        }
        Records { scalars, curves }
    }

    /// Compares the curves to the bit, with NaN equal to itself.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        let bits = |(step, value): &(u64, f64)| (*step, value.to_bits());
        let [first, second] =
            [self, other].map(|reading| reading.curves.iter().flatten().map(bits));
        first.eq(second)
    }
}

fn to_curve(points: &[(u64, f64)]) -> run::Curve {
    let (steps, values) = points.iter().copied().unzip();
    run::Curve { steps, values }
}

fn origin(metric: &str, file: &str, output: &Output, curve: &Curve<'_>) -> String {
    let last = curve.points.last().map_or(f64::NAN, |point| point.1);
    let source = match output.lines.get(curve.last_row) {
        Some(line) => format!("the line `{}`", shortened(line)),
        None => format!("`{}` in {file}", curve.column),
    };
    match curve.points.len() {
        1 => format!("{metric} = {last}, from {source}"),
        count => format!("{metric} = {last}, the last of {count} values, from {source}"),
    }
}

/// Says at which step the last of several values was read, in an indented line.
fn describe_steps(curve: &Curve<'_>) -> Option<String> {
    let &[_, .., (step, _)] = curve.points.as_slice() else {
        return None;
    };
    let Some(counter) = &curve.steps.counted else {
        return Some(format!(
            "  at step {step}, because the values are numbered from 1"
        ));
    };

    let kind = if step as f64 > counter.end.ceil() {
        " (a final evaluation)"
    } else {
        ""
    };
    let position = match counter.line {
        StepLine::Above => "above",
        StepLine::Below => "below",
        StepLine::Same | StepLine::None => "with",
    };
    let certainty = if curve.steps.doubt.is_some() {
        "probably "
    } else {
        ""
    };
    Some(format!(
        "  {certainty}at step {step}{kind}, by the counter `{}` {position} each value",
        counter.name
    ))
}
