//! Puts the comparison on a user's table into sentences and tables.

use harness_core::axes::Axes;
use harness_core::manifest::{Format, Manifest, Sentence};
use harness_core::statistics::{Interval, median_is_bounded};
use harness_core::value::Value;

use super::{Table, capitalised};
use crate::figure::value_label;
use crate::number::significant;
use crate::own_data::comparison::{Answer, Comparison, Entry, Group, LEVEL};
use crate::page::words::{format_of, with_number};

/// The answer under one set of conditions.
pub(super) struct Paragraph {
    /// The answer in a word or two.
    pub(super) verdict: &'static str,
    pub(super) text: String,
}

/// Formats a comparison as plain text.
pub(super) struct Wording<'a> {
    pub(super) manifest: &'a Manifest,
    pub(super) comparison: &'a Comparison<'a>,
}

const fn word(answer: Answer) -> &'static str {
    match answer {
        Answer::Yes => "Yes",
        Answer::No => "No",
        Answer::Undecided => "Undecided",
    }
}

fn number(format: &Format, value: f64) -> String {
    match format {
        Format::Percent => format!("{} %", significant(100.0 * value, 4)),
        Format::Plain | Format::Compared { .. } => significant(value, 3),
    }
}

/// Formats an interval after a space; empty if it is unbounded or a single value.
fn bracket(interval: Interval, number: impl Fn(f64) -> String) -> String {
    let ends = [interval.low, interval.high];
    match ends.map(number) {
        [low, high] if low != high && ends.iter().all(|end| end.is_finite()) => {
            format!(" [{low}, {high}]")
        }
        _ => String::new(),
    }
}

fn fill(phrase: &Sentence, value: f64) -> String {
    with_number(phrase, |format| number(format, value))
}

/// Formats a ratio with enough digits to tell it from 1.
fn ratio(entry: &Entry<'_>, baseline: &Entry<'_>) -> Option<String> {
    let (ratio, interval) = entry.ratio_to(baseline)?;
    let mut digits = if (ratio - 1.0).abs() < 0.05 { 4 } else { 2 };
    if (1.0..2.0).contains(&ratio) {
        digits += 1;
    }
    let number = |value| significant(value, digits);
    Some(format!("{}×{}", number(ratio), bracket(interval, number)))
}

impl Wording<'_> {
    /// Returns the answer for each leading group, which is one unless the user has set several values.
    /// Each ends with the sentence on the `sample`, if there is one.
    pub(super) fn paragraphs(&self, sample: Option<&str>) -> Vec<Paragraph> {
        self.comparison
            .leading()
            .map(|group| {
                let mut sentences = self.sentences(group);
                sentences.extend(sample.map(str::to_owned));
                Paragraph {
                    verdict: word(group.answer(self.comparison.own)),
                    text: sentences.join(" "),
                }
            })
            .collect()
    }

    /// Describes the result of a group's first method, followed by the best baseline, the other
    /// methods and any doubts.
    fn sentences(&self, group: &Group<'_>) -> Vec<String> {
        let Comparison { own, along, .. } = self.comparison;
        let method = &group.methods[0];
        let at = group.conditions.get(along).and_then(Value::as_f64);
        let mut start = fill(&own.at, at.unwrap_or(f64::NAN));
        let others = self.conditions(&group.conditions.without(&[(*along).to_owned()]));
        if !others.is_empty() {
            start = format!("{start} ({others})");
        }
        let mut sentences = vec![format!("{start}, {}.", self.clause(method))];

        match group.best_baseline() {
            Some(best) if best.value().is_finite() => {
                let result = self.predicate(best);
                sentences.push(format!("The best baseline, {}, {result}.", best.name));
                if let Some(ratio) = ratio(method, best) {
                    sentences.push(format!("Within a run, the median ratio is {ratio}."));
                }
            }
            Some(_) => sentences.push(format!("Every baseline {}.", own.never)),
            None if own.within.is_none() => sentences.push("No baseline was run.".to_owned()),
            None => {}
        }

        for (metric, phrase) in &own.remarks {
            let value = self.remark(method, metric);
            sentences.extend(value.map(|value| fill(phrase, value)));
        }
        let others = group.methods[1..].iter();
        sentences.extend(others.map(|other| format!("For comparison, {}.", self.clause(other))));
        sentences.extend(self.doubts(group));

        let (runs, failed) = method.counts();
        let is_undecided = group.answer(own) == Answer::Undecided;
        let is_judged = own.within.is_some() || group.best_baseline().is_some();
        if is_undecided && is_judged && failed == 0 && median_is_bounded(runs, LEVEL) {
            sentences.push(format!(
                "More runs may decide it, unless it is a tie: add `--replicates {}`.",
                4 * runs
            ));
        }
        sentences
    }

    /// Returns the median of a further metric. The cost of a failed method means nothing, but without baselines
    /// such a metric can explain the failure.
    fn remark(&self, entry: &Entry<'_>, metric: &str) -> Option<f64> {
        let is_shown = entry.value().is_finite() || self.comparison.own.within.is_some();
        let better = self.comparison.directions.at(&entry.point, metric);
        let value = entry.median_of(metric, better);
        (is_shown && value.is_finite()).then_some(value)
    }

    fn clause(&self, entry: &Entry<'_>) -> String {
        format!("{} {}", entry.name, self.predicate(entry))
    }

    fn predicate(&self, entry: &Entry<'_>) -> String {
        let own = self.comparison.own;
        let (runs, failed) = entry.counts();
        let result = || with_number(&own.result, |_| self.value(entry));
        match failed {
            0 => result(),
            _ if failed == runs => own.never.clone(),
            _ if entry.value().is_finite() => {
                format!("{}, but {} in {failed} of {runs} runs", result(), own.never)
            }
            _ => format!("{} in {failed} of {runs} runs", own.never),
        }
    }

    /// Formats an entry's median, with its interval if a criterion judges that.
    fn value(&self, entry: &Entry<'_>) -> String {
        let sentence = &self.comparison.own.result;
        let number = |value| number(format_of(sentence), value);
        match &self.comparison.own.within {
            Some(_) => number(entry.value()) + &bracket(entry.interval(), number),
            None => number(entry.value()),
        }
    }

    /// Explains a missing interval, and names the budgets or targets that give another answer.
    fn doubts(&self, group: &Group<'_>) -> Option<String> {
        let Comparison { own, along, .. } = self.comparison;
        let runs = group.methods[0].counts().0;
        if !median_is_bounded(runs, LEVEL) {
            let needed = (runs..usize::MAX).find(|count| median_is_bounded(*count, LEVEL));
            return Some(format!(
                "A confidence interval needs at least {} runs, and there are {runs}; raise `--replicates`.",
                needed.unwrap_or_default()
            ));
        }

        let rest = |group: &Group<'_>| group.conditions.without(&[(*along).to_owned()]);
        let others: Vec<String> = self
            .comparison
            .groups
            .iter()
            .filter(|other| rest(other) == rest(group) && other.answer(own) != group.answer(own))
            .map(|other| {
                let at = self.conditions(&other.conditions.only([*along]));
                format!("“{}” at {at}", word(other.answer(own)).to_lowercase())
            })
            .collect();
        (!others.is_empty()).then(|| format!("The answer is {}.", others.join(", and ")))
    }

    /// Lists those of the values that differ between groups.
    fn conditions(&self, values: &Axes) -> String {
        let groups = &self.comparison.groups;
        values
            .iter()
            .filter(|(axis, value)| {
                groups
                    .iter()
                    .any(|group| group.conditions.get(axis) != Some(value))
            })
            .map(|(axis, value)| value_label(self.manifest, axis, value))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Returns a table with one row for each method and baseline of these groups.
    pub(super) fn table<'g>(&self, groups: impl Iterator<Item = &'g Group<'g>>) -> Table {
        let Comparison { own, spec, .. } = self.comparison;
        let describe =
            |metric: &String| capitalised(spec.descriptions.get(metric).unwrap_or(metric));
        let mut header = vec!["Method".to_owned(), "At".to_owned(), describe(&own.metric)];
        header.push("Ratio to the best baseline".to_owned());
        header.extend(own.remarks.iter().map(|(metric, _)| describe(metric)));
        header.push("Best setting".to_owned());

        let mut rows = Vec::new();
        for group in groups {
            let best = group.best_baseline();
            for entry in group.entries() {
                rows.push(self.row(group, entry, best));
            }
        }
        Table::new(header, rows)
    }

    fn row(&self, group: &Group<'_>, entry: &Entry<'_>, best: Option<&Entry<'_>>) -> Vec<String> {
        let mut row = vec![entry.name.to_owned(), self.conditions(&group.conditions)];
        let has_value = entry.value().is_finite();
        row.push(if has_value {
            self.value(entry)
        } else {
            self.predicate(entry)
        });
        row.push(best.and_then(|best| ratio(entry, best)).unwrap_or_default());

        row.extend(self.comparison.own.remarks.iter().map(|(metric, phrase)| {
            let value = self.remark(entry, metric);
            let sentence = phrase;
            value.map_or_else(String::new, |value| number(format_of(sentence), value))
        }));
        row.push(if has_value {
            self.setting(entry)
        } else {
            String::new()
        });
        row
    }

    /// Lists the tuned values, and marks those beyond which a better one may lie.
    fn setting(&self, entry: &Entry<'_>) -> String {
        let tuned = self.comparison.own.tune.iter().filter_map(|axis| {
            let chosen = entry.point.get(axis)?;
            let tried = entry.candidates.iter().filter_map(|point| point.get(axis));
            let low = tried.clone().min()?;
            let high = tried.max()?;
            if low == high {
                return None;
            }

            let note = match chosen.as_f64() {
                Some(_) if chosen == low => " (the smallest tried)",
                Some(_) if chosen == high => " (the largest tried)",
                _ => "",
            };
            Some(value_label(self.manifest, axis, chosen) + note)
        });
        tuned.collect::<Vec<_>>().join(", ")
    }
}
