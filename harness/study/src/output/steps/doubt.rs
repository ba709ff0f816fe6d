//! Explains why the steps of a metric are unclear, and how to settle them.

use harness_core::manifest::StepLine;

use super::pairing::Pairing;
use super::sequence::Fit;
use super::values::Values;
use crate::log::{Lines, shortened};

/// The number of words that a quotation keeps on each side of its number.
const CONTEXT_WORDS: usize = 6;
const NUMBERS_THEM: &str = "to number the values from 1";

/// The reason that the steps of a metric are unclear.
#[derive(Debug)]
pub(crate) struct Doubt {
    fact: String,
    /// A remedy other than `step-line`, followed by "or"; empty if there is none.
    advice: String,
    /// The values of `step-line` that settle it, each with its purpose.
    choices: Vec<(StepLine, String)>,
    /// The curves that the log may mean, as `Study::READING` orders them. Without any, the steps are unknown.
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
                quote(values.lines, metric, value.row, value.number),
                quote(values.lines, counter, above.row, above.step),
                quote(values.lines, counter, below.row, below.step),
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
    quote(values.lines, metric, last.row, last.number)
}

/// Quotes the line of a number, up to the nearest other numbers and paths. The quotation enters reports, which must
/// hold neither timings nor private paths.
fn quote(lines: &Lines, name: &str, row: usize, number: f64) -> String {
    let line = shortened(lines.get(row).unwrap_or_default()).replace('`', "'");
    let words: Vec<&str> = line.split_whitespace().collect();
    let has_number = |word: &&str| {
        word.split(|c: char| !c.is_ascii_digit() && !".e+-".contains(c))
            .any(|text| {
                text.parse()
                    .is_ok_and(|other: f64| other.total_cmp(&number).is_eq())
            })
    };
    let has_name = |word: &&str| word.to_lowercase().contains(&name.to_lowercase());

    let named = words.iter().position(has_name).unwrap_or(0);
    let Some(index) = (named..words.len()).find(|index| has_number(&words[*index])) else {
        return format!("`{name}` = {number}");
    };

    let is_plain = |word: &&&str| !word.contains(|c: char| c.is_ascii_digit() || c == '/');
    let before = words[..index]
        .iter()
        .rev()
        .take_while(|word| is_plain(word) || has_name(word));
    let after = words[index + 1..].iter().take_while(is_plain);
    let start = index - before.take(CONTEXT_WORDS).count();
    let stop = index + 1 + after.take(CONTEXT_WORDS).count();
    format!(
        "`{}{}{}`",
        if start > 0 { "… " } else { "" },
        words[start..stop].join(" "),
        if stop < words.len() { " …" } else { "" },
    )
}
