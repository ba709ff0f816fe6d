//! Explains why the steps of a metric are unclear, and how to settle them.

use harness_study_core::StepLine;

use super::pairing::Pairing;
use super::sequence::Fit;
use super::values::Values;

const NUMBERS_THEM: &str = "to number the values from 1";

/// The reason that the steps of a metric are unclear.
#[derive(Debug)]
pub(crate) struct Doubt {
    fact: String,
    /// A remedy other than `step-line`, followed by "or"; empty if there is none.
    advice: String,
    /// The values of `step-line` that settle it, each with its purpose.
    choices: Vec<(StepLine, String)>,
    /// The curves that the log may mean, as `stored_names::READING` orders them. Without any, the steps are unknown.
    pub(crate) readings: Vec<Vec<(u64, f64)>>,
}

impl Doubt {
    /// Describes values whose steps the log does not state.
    pub(super) fn unknown(metric: &str, values: &Values<'_>, reason: &str, advice: &str) -> Self {
        Self {
            fact: format!(
                "the step of {} is unknown, because {reason}",
                quote_last(metric, values)
            ),
            advice: format!("{advice}, or "),
            choices: vec![(StepLine::None, NUMBERS_THEM.to_owned())],
            readings: Vec::new(),
        }
    }

    /// Describes a pairing that may be read in several ways. `defect` says why its counter does not fit, if so.
    pub(super) fn unclear(
        metric: &str,
        counter: &str,
        pairing: &Pairing<'_>,
        defect: Option<&str>,
    ) -> Self {
        let values = pairing.layout.values;
        let mut facts = Vec::new();
        let mut choices = Vec::new();

        if pairing.opposite.is_some()
            && let Some((above, value, below)) = pairing.layout.gaps().next()
        {
            facts.push(format!(
                "{} may belong to {} above it or to {} below it",
                quote(metric, value.number),
                quote(counter, above.step),
                quote(counter, below.step),
            ));
            for (line, order) in [(StepLine::Above, "before"), (StepLine::Below, "after")] {
                choices.push((line, format!("if each step is printed {order} its values")));
            }
            choices.sort_by_key(|choice| choice.0 != pairing.line);
        } else {
            let last = quote_last(metric, values);
            facts.push(format!("the steps of lines such as {last} are unclear"));
            let purpose = format!("to read the last value at each `{counter}`");
            choices.push((pairing.line, purpose));
        }
        if let Some(defect) = defect {
            facts.push(format!("`{counter}` {defect}"));
            choices.push((StepLine::None, NUMBERS_THEM.to_owned()));
        }

        let sequences = pairing.above_and_below();
        let mut readings = Vec::from(sequences.map(super::Sequence::keeping_last));
        if sequences
            .iter()
            .any(|sequence| sequence.fit == Fit::Restarts || sequence.has_two_starts())
        {
            readings.extend(sequences.map(super::Sequence::keeping_first));
        }
        Self {
            fact: facts.join(", since "),
            advice: String::new(),
            choices,
            readings,
        }
    }

    /// Returns the fact and its remedy. `key` is `step-line`, or its entry for one metric.
    pub(crate) fn describe(&self, key: &str) -> String {
        let choices: Vec<String> = self
            .choices
            .iter()
            .map(|(line, purpose)| format!("`{key} = \"{}\"` to [study] {purpose}", line.name()))
            .collect();
        format!(
            "{}; to resolve this, {}add {}",
            self.fact,
            self.advice,
            choices.join(", or ")
        )
    }
}

fn quote_last(metric: &str, values: &Values<'_>) -> String {
    let last = values.all[values.regular.end - 1];
    quote(metric, last.number)
}

/// Quotes a number with its name. The quotation enters reports, so it holds no other word of the log.
fn quote(name: &str, number: f64) -> String {
    format!("`{name} {number}`")
}
