//! Finds the lines that have the form of a metric's lines, but no readable value. No list of words could name all that
//! programs print there, such as `NA`, `∞` or `********`.

use std::collections::BTreeMap;

use super::kind::Kind;
use super::matches::Found;
use super::{lines, number};

/// The characters that separate the fields of a line, besides white space.
const MARKS: &str = ":=,;|│()[]{}'\"";
/// The number of different forms of one metric that are examined.
const MAX_FORMS: usize = 32;

/// A line in which a metric's value was due.
#[derive(Debug)]
pub(crate) struct Gap {
    pub(crate) metric: String,
    pub(crate) line: String,
    /// The text in place of the value, or else the word before it.
    pub(crate) word: String,
    /// Whether an earlier value may pass for the run's last one.
    pub(crate) is_final: bool,
}

/// The text around a printed number.
struct Form<'a> {
    /// The fields before its label.
    before: Vec<&'a str>,
    /// The last field before it that starts with a letter, and the mark after that field.
    label: Option<(&'a str, Option<char>)>,
    /// The number of fields between that label and the number.
    between: usize,
    /// The number of fields after the number.
    after: usize,
    /// See [`Kind::instances`].
    instances: Vec<String>,
}

fn is_separator(c: char) -> bool {
    c.is_whitespace() || MARKS.contains(c)
}

fn fields(text: &str) -> impl Iterator<Item = &str> + Clone {
    text.split(is_separator).filter(|field| !field.is_empty())
}

/// Returns the offset of a part of a text.
fn offset(text: &str, part: &str) -> usize {
    part.as_ptr().addr() - text.as_ptr().addr()
}

fn is_word(field: &&str) -> bool {
    field.starts_with(char::is_alphabetic) && !field.contains(char::is_numeric)
}

/// Returns the mark that follows a field of a line, if there is one.
fn mark_after(line: &str, field: &str) -> Option<char> {
    let rest = line[offset(line, field) + field.len()..].trim_start();
    rest.chars().next().filter(|c| MARKS.contains(*c))
}

impl<'a> Form<'a> {
    fn of(found: &Found<'a>) -> Self {
        let (line, start) = (found.line, &found.line[..found.number.start]);
        let mut before: Vec<&str> = fields(start).collect();
        // The call in `tensor(0.5)` belongs to the number.
        before.pop_if(|last| {
            start
                .strip_suffix('(')
                .is_some_and(|it| it.ends_with(*last))
        });

        let index = before
            .iter()
            .rposition(|it| it.starts_with(char::is_alphabetic));
        let between = before.len() - index.map_or(0, |index| index + 1);
        let label = index.map(|index| (before[index], mark_after(line, before[index])));
        before.truncate(index.unwrap_or(0));
        Self {
            before,
            label,
            between,
            after: fields(&line[found.number.end..]).count(),
            instances: Kind::of(start, "").instances,
        }
    }

    /// Returns the word that a line has in place of the number; `None` if it has another form, or a number there.
    fn stand_in(&self, line: &'a str) -> Option<&'a str> {
        let Some((label, mark)) = self.label else {
            return self
                .value_in(line, line, false)
                .filter(|_| self.between > 0);
        };
        if !line.contains(label) {
            return None;
        }

        // Fortran fills a number's whole width with stars, so they may touch the label.
        let mut labels = fields(line)
            .map(|field| field.trim_end_matches('*'))
            .filter(|it| *it == label && mark_after(line, it) == mark);
        labels.find_map(|field| {
            let (start, rest) = line.split_at(offset(line, field) + label.len());
            let start = &start[..start.len() - label.len()];
            let word = self.value_in(line, rest, mark.is_some() || self.is_later(start))?;
            let is_alike = self.starts_like(start)
                && Kind::of(&line[..offset(line, word)], "").instances == self.instances;
            is_alike.then_some(if word.is_empty() { label } else { word })
        })
    }

    /// Returns whether a text ends in a later step than the one before the label, as `epoch 4` does after `epoch 3`.
    fn is_later(&self, text: &str) -> bool {
        let step = |fields: &[&str]| match fields {
            [.., name, count] if is_word(name) => Some(number::split_count(count)?.0),
            _ => None,
        };
        let steps = step(&self.before).zip(step(&fields(text).collect::<Vec<_>>()));
        steps.is_some_and(|(own, other)| other > own)
    }

    /// Returns whether a text has the words before the label, and no more fields. Other values may be unreadable too.
    fn starts_like(&self, text: &str) -> bool {
        let count = |fields: &mut dyn Iterator<Item = &str>| {
            fields
                .filter(|it| it.contains(char::is_alphanumeric))
                .count()
        };
        let mut others = fields(text);
        let mut words = self.before.iter().copied().filter(is_word);
        words.all(|word| others.any(|other| other == word))
            && count(&mut fields(text)) <= count(&mut self.before.iter().copied())
    }

    /// Returns the field of the value, in the `rest` of a line after its label, unless that is a number. Unless a mark
    /// or a new step shows that a value `is_due`, a sentence may follow the label, so the number of fields must agree too.
    fn value_in(&self, line: &'a str, rest: &'a str, is_due: bool) -> Option<&'a str> {
        let mut fields = fields(rest);
        let starts_with_number = fields.clone().next().is_some_and(number::starts_finite);
        let word = fields.nth(self.between).unwrap_or(&line[line.len()..]);
        let is_alike = (self.between == 0 || starts_with_number)
            && (is_due || !word.is_empty() && fields.count() == self.after);
        (is_alike && !number::starts_finite(&line[offset(line, word)..])).then_some(word)
    }
}

/// Returns the lines of a log in which a metric's value was due. `values` are its readable numbers, in order.
/// `is_shared` says that the log describes several methods, so that any of its lines may be the last of one.
pub(super) fn gaps(log: &str, metric: &str, values: &[&Found<'_>], is_shared: bool) -> Vec<Gap> {
    // The offsets of the values' lines, and the last value, for each form.
    let mut forms = BTreeMap::<Vec<&str>, (Vec<usize>, &Found<'_>)>::new();
    for found in values {
        let words = fields(&found.line[..found.number.start]).filter(is_word);
        let key = if is_shared {
            words.collect()
        } else {
            Vec::new()
        };
        let (offsets, last) = forms.entry(key).or_insert((Vec::new(), found));
        offsets.push(offset(log, found.line));
        *last = found;
    }

    let mut gaps = Vec::new();
    for (offsets, last) in forms.values().take(MAX_FORMS) {
        let form = Form::of(last);
        let mut valued = values.iter().map(|it| offset(log, it.line)).peekable();
        // Each such line with its word, and the number of values before it.
        let mut lacking = Vec::new();
        for range in lines::ranges(log) {
            while valued.next_if(|start| *start < range.start).is_some() {}
            let line = &log[range.clone()];
            if valued.peek() != Some(&range.start)
                && let Some(word) = form.stand_in(line)
            {
                lacking.push((line, word, offsets.partition_point(|it| *it < range.start)));
            }
        }

        // A script may print `n/a` between its evaluations. The interval before the last value shows how often.
        let after = |count: usize| lacking.iter().filter(move |it| it.2 == count);
        let interval = after(offsets.len() - 1).count();
        let overdue = after(offsets.len()).skip(interval).map(|it| (it, true));
        let irregular = lacking
            .iter()
            .filter(|it| interval == 0 && (1..offsets.len()).contains(&it.2));
        let mut due: Vec<_> = overdue.chain(irregular.map(|it| (it, is_shared))).collect();
        due.dedup_by_key(|(it, is_final)| (it.1, *is_final));
        gaps.extend(due.into_iter().map(|((line, word, _), is_final)| Gap {
            metric: metric.to_owned(),
            line: (*line).to_owned(),
            word: (*word).to_owned(),
            is_final,
        }));
    }
    gaps
}
