//! Checks that the numbers which a name matches in a log are of one quantity.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use harness_study_core::Commas;
use kit_files::DecimalSign;
use kit_files::number::Evidence;
use serde_json::json;

use super::kind::{Kind, Split};
use super::pattern::compile;
use super::shapes::Shapes;
use super::{number, shortened, unit};
use crate::output::Output;

/// One number in a log.
pub(super) struct Found<'a> {
    pub(super) row: usize,
    pub(super) line: &'a str,
    /// Its range in the line.
    pub(super) number: Range<usize>,
    /// Whether its pattern ends with it, and so says nothing about the text after it.
    pub(super) is_open: bool,
}

impl Found<'_> {
    fn text(&self) -> &str {
        &self.line[self.number.clone()]
    }

    fn before(&self) -> &str {
        &self.line[..self.number.start]
    }

    fn after(&self) -> &str {
        &self.line[self.number.end..]
    }

    fn is_blank(&self) -> bool {
        ["None", "null"].contains(&self.text())
    }

    fn unit(&self) -> Option<&str> {
        let is_count = self.is_open && !self.text().contains('.');
        let denominator = unit::denominator(self.after()).filter(|_| is_count);
        // A regular expression may capture the sign with its number.
        let percent = self.text().ends_with('%').then_some("%");
        percent.or(denominator).or_else(|| unit::unit(self.after()))
    }

    fn unreadable(&self, name: &str) -> String {
        let line = shortened(self.line);
        format!(
            "`{name}` is not a plain number in the line `{line}`; print it as one number such as 1234.5, or give a `pattern` that includes the text after it"
        )
    }

    /// Returns the part of the data that the nearest word before the number names, or else the line's last word.
    fn split(&self) -> Option<Split> {
        Split::all_in(self.before())
            .pop()
            .or_else(|| Kind::of("", self.after()).splits.pop())
    }

    /// Describes two numbers of one name in one line, and suggests that of held-out data.
    pub(super) fn second_in_line(&self, first: Option<&Self>, name: &str) -> String {
        let held_out = first.filter(|first| first.split() > self.split());
        format!(
            "`{name}` matches twice in the line `{}`; {}",
            shortened(self.line),
            held_out.unwrap_or(self).remedy(name, &[])
        )
    }

    /// Suggests a pattern that reads this number and none of the `others`, and in which counters may vary.
    fn remedy(&self, name: &str, others: &[&Self]) -> String {
        let before = self.before().trim_start();
        let anchor = if before.starts_with(name) { "^" } else { "" };
        // In `loss: 0.3 (test)`, only the end tells the kinds of line apart.
        let is_named_after = Split::all_in(before).is_empty() && self.split().is_some();
        let end = if is_named_after {
            generalise(self.after().trim_end(), name)
        } else {
            String::new()
        };
        let plain = format!("{}{{{name}}}{end}", generalise(before, name));

        for pattern in [
            format!("{anchor}{plain}"),
            format!("^{plain}"),
            exact_pattern(before, name),
        ] {
            if let Ok((regex, _)) = compile(&pattern, &[])
                && regex.is_match(self.line)
                && !others.iter().any(|other| regex.is_match(other.line))
            {
                return format!("choose one, as with `pattern = {}`", json!(pattern));
            }
        }
        "describe one of them in `pattern`".to_owned()
    }
}

/// Returns whether a line has a number with a decimal point.
fn has_decimal_point(line: &str) -> bool {
    let mut words = line.split(|c: char| c.is_whitespace() || ":=,;|".contains(c));
    words.any(|word| word.contains('.') && word.parse::<f64>().is_ok() && !word.ends_with('.'))
}

/// Replaces the words that have digits by `*`.
fn generalise(text: &str, name: &str) -> String {
    let mut words = masked_words(text, |word| mask_digits(word, name));
    words.dedup();
    words.join(" ")
}

/// Replaces the parts of a word that have digits by `*`. The name stays, with the sign that follows it.
fn mask_digits(word: &str, name: &str) -> String {
    let pieces = word.split(name).map(|piece| {
        if !piece.contains(|c: char| c.is_ascii_digit()) {
            return piece.to_owned();
        }
        match piece.find(|c| !":='\"".contains(c)) {
            Some(start) if word.contains(name) => format!("{}*", &piece[..start]),
            _ => "*".to_owned(),
        }
    });
    pieces.collect::<Vec<_>>().join(name)
}

/// Returns a regular expression for the number after `before`. Unlike `*`, it does not match the words that tell two
/// kinds of line apart.
fn exact_pattern(before: &str, name: &str) -> String {
    let words = masked_words(before, |word| match word.split_once(char::is_numeric) {
        Some((start, _)) if !word.contains(name) => format!("{start}\0"),
        _ => word.to_owned(),
    });
    let start = regex::escape(&words.join(" "))
        .replace('\0', r"\S*")
        .replace(' ', r"\s+");
    format!(r"^\s*{start}(?P<{name}>[-+.\w]+)")
}

/// Splits a text into words, and masks all but those that name an instance, such as `[RANK0]` or the 1 of `Fold 1`.
fn masked_words(text: &str, mask: impl Fn(&str) -> String) -> Vec<String> {
    let mut words = Vec::new();
    let mut start = 0;
    let mut earlier_instances = Vec::new();
    for word in text.split([' ', '\t']) {
        let instances = Kind::of(&text[..start + word.len()], "").instances;
        words.push(if instances == earlier_instances {
            mask(word)
        } else {
            word.to_owned()
        });
        start += word.len() + 1;
        earlier_instances = instances;
    }
    words
}

/// The numbers of one group of a pattern.
#[derive(Default)]
pub(super) struct Matches<'a> {
    all: Vec<Found<'a>>,
    /// The index of the last number in each kind of line.
    kinds: BTreeMap<Kind, usize>,
    /// The kinds of earlier lines.
    known: Shapes<Kind>,
}

impl<'a> Matches<'a> {
    pub(super) fn last(&self) -> Option<&Found<'a>> {
        self.all.last()
    }

    /// Returns the matches that give a value. A regular expression may capture any word.
    pub(super) fn readable(&self) -> impl Iterator<Item = &Found<'a>> {
        self.all.iter().filter(|found| {
            found.text().contains(char::is_numeric)
                || found.is_blank()
                || number::parse(found.text(), DecimalSign::Point).is_some()
        })
    }

    /// Adds a number that is not a metric, such as a step.
    pub(super) fn add(&mut self, found: Found<'a>) {
        self.all.push(found);
    }

    /// Adds a metric's number, with the range of its `whole` match. `is_given` says that the user wrote the pattern.
    pub(super) fn add_metric(
        &mut self,
        name: &str,
        found: Found<'a>,
        whole: Range<usize>,
        is_given: bool,
    ) -> Result<(), String> {
        let after = &found.line[whole.end..];
        // A user's pattern may describe the first of several numbers that commas separate.
        let is_described = is_given && (!found.is_open || after.starts_with(','));
        if !is_described && number::continues(found.text(), after) {
            return Err(found.unreadable(name));
        }

        let before = &found.line[..whole.start];
        let describe = || {
            let mut kind = Kind::of(before, after);
            if is_given {
                // The user has chosen the words that matter, but may not have seen that several ranks print.
                kind.words.clear();
                kind.instances.retain(|word| word.starts_with("rank"));
            }
            kind
        };
        let mut kind =
            self.known
                .get_or_insert_with(found.line, [whole.start, whole.end], describe);
        // Only the instances of a kind depend on digits.
        let exact;
        if !kind.instances.is_empty() {
            exact = describe();
            kind = &exact;
        }

        if found.is_blank() {
            if !self.kinds.is_empty() && !self.kinds.contains_key(kind) {
                return Ok(());
            }
        } else if let Some(last) = self.kinds.get_mut(kind) {
            *last = self.all.len();
        } else {
            self.kinds.insert(kind.clone(), self.all.len());
        }
        self.all.push(found);
        Ok(())
    }

    /// Refuses several kinds of line, unless they only repeat one final value.
    /// The error suggests a pattern for one of them.
    pub(super) fn check_kinds(&self, name: &str) -> Result<(), String> {
        let mut kinds: Vec<_> = self
            .kinds
            .iter()
            .filter(|(kind, _)| !self.concludes_another(kind))
            .map(|(kind, last)| (kind, &self.all[*last]))
            .collect();

        // The last is suggested: that of held-out data if there is one, and of the first rank.
        kinds.sort_by_key(|&(kind, found)| {
            let is_held_out = kind.splits.iter().max() > Some(&Split::Train);
            let rank = kind.instances.iter().find(|word| word.starts_with("rank"));
            (is_held_out, Reverse(rank), found.row)
        });
        let Some((kind, found)) = kinds.pop() else {
            return Ok(());
        };

        let others: Vec<_> = kinds.iter().map(|other| other.1).collect();
        match kinds
            .iter()
            .rfind(|other| other.0.splits != kind.splits || other.1.text() != found.text())
        {
            None => Ok(()),
            Some((_, other)) => Err(format!(
                "`{name}` matches two kinds of line, `{}` and `{}`; {}",
                shortened(other.line),
                shortened(found.line),
                found.remedy(name, &others),
            )),
        }
    }

    /// Returns whether a kind of line gives the final value of another kind.
    fn concludes_another(&self, kind: &Kind) -> bool {
        kind.is_final
            && self
                .kinds
                .keys()
                .any(|other| !other.is_final && other.splits == kind.splits)
    }

    /// Returns how the numbers' commas are read, if they have any. `declared` is the study's decimal sign.
    fn commas(&self, name: &str, declared: Option<DecimalSign>) -> Result<Option<Commas>, String> {
        let first_with = |evidence| {
            self.all
                .iter()
                .find(|it| number::shown_sign(it.text()) == Some(evidence))
        };
        let Some(marked) = self.all.iter().find(|found| found.text().contains(',')) else {
            return Ok(None);
        };

        let [point, comma] = DecimalSign::ALL.map(|sign| first_with(Evidence::Needs(sign)));
        Ok(Some(match (point, comma, declared) {
            (Some(point), Some(comma), _) => {
                let [point, comma] = [point, comma].map(|found| shortened(found.line));
                return Err(format!(
                    "`{name}` has two decimal signs, in `{point}` and in `{comma}`; print it with one"
                ));
            }
            (None, Some(_), _) | (None, None, Some(DecimalSign::Comma)) => Commas::Decimal,
            (None, None, None) if !has_decimal_point(marked.line) => Commas::Ambiguous,
            _ => Commas::Thousands,
        }))
    }

    pub(super) fn parse_into(
        &self,
        name: &str,
        declared: Option<DecimalSign>,
        output: &mut Output,
    ) -> Result<(), String> {
        let commas = self.commas(name, declared)?;
        output
            .commas
            .extend(commas.map(|commas| (name.to_owned(), commas)));
        let decimal = match commas {
            Some(Commas::Decimal) => DecimalSign::Comma,
            _ => DecimalSign::Point,
        };

        for found in &self.all {
            if let Some(unit) = found.unit() {
                output.push_unit(name, found.row, unit);
            }
            match number::parse(found.text(), decimal) {
                Some(value) => output.push(name, found.row, Some(value)),
                None if found.is_blank() => output.push(name, found.row, None),
                None if found.text().contains(char::is_numeric) => {
                    return Err(found.unreadable(name));
                }
                None => {}
            }
        }
        Ok(())
    }
}
