//! Checks that the numbers which a name matches in a log are of one quantity.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use serde_json::json;

use super::kind::{Kind, Split};
use super::{compile, number, shortened};
use crate::output::Output;

/// One number in a log.
pub(super) struct Found<'a> {
    pub(super) row: usize,
    pub(super) line: &'a str,
    /// Its range in the line.
    pub(super) number: Range<usize>,
}

impl Found<'_> {
    fn text(&self) -> &str {
        &self.line[self.number.clone()]
    }

    fn is_blank(&self) -> bool {
        ["None", "null"].contains(&self.text())
    }

    fn unreadable(&self, name: &str) -> String {
        let line = shortened(self.line);
        format!("`{name}` is not a plain number in the line `{line}`; give a `pattern`")
    }

    /// Returns the part of the data that the nearest word before the number names, or else the line's last word.
    fn split(&self) -> Option<Split> {
        let [before, after] = [
            &self.line[..self.number.start],
            &self.line[self.number.end..],
        ];
        Split::all_in(before)
            .pop()
            .or_else(|| Kind::of("", after).splits.pop())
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
        let general = |text: &str| {
            let has_digit = |text: &str| text.contains(|c: char| c.is_ascii_digit());
            let masked = |word: &str| {
                // The name stays, with the sign that follows it.
                let pieces =
                    word.split(name)
                        .map(|piece| match piece.find(|c| !":='\"".contains(c)) {
                            Some(start) if has_digit(piece) && word.contains(name) => {
                                format!("{}*", &piece[..start])
                            }
                            _ if has_digit(piece) => "*".to_owned(),
                            _ => piece.to_owned(),
                        });
                pieces.collect::<Vec<_>>().join(name)
            };
            let mut words = masked_words(text, masked);
            words.dedup();
            words.join(" ")
        };
        let (before, after) = (
            self.line[..self.number.start].trim_start(),
            &self.line[self.number.end..],
        );
        let anchor = if before.starts_with(name) { "^" } else { "" };
        // In `loss: 0.3 (test)`, only the end tells the kinds of line apart.
        let is_named_after = Split::all_in(before).is_empty() && self.split().is_some();
        let end = if is_named_after {
            general(after.trim_end())
        } else {
            String::new()
        };
        let plain = format!("{}{{{name}}}{end}", general(before));
        // `*` also matches the words that tell two kinds of line apart. A regular expression need not.
        let exact = masked_words(before, |word| match word.split_once(char::is_numeric) {
            Some((start, _)) if !word.contains(name) => format!("{start}\0"),
            _ => word.to_owned(),
        });
        let exact = regex::escape(&exact.join(" ")).replace('\0', r"\S*");
        let exact = format!(r"^\s*{}(?P<{name}>[-+.\w]+)", exact.replace(' ', r"\s+"));
        let selects = |pattern: &String| {
            compile(pattern, &[]).is_ok_and(|(regex, _)| {
                regex.is_match(self.line) && !others.iter().any(|other| regex.is_match(other.line))
            })
        };
        let patterns = [format!("{anchor}{plain}"), format!("^{plain}"), exact];
        patterns.into_iter().find(selects).map_or_else(
            || "describe one of them in `pattern`".to_owned(),
            |pattern| format!("choose one, as with `pattern = {}`", json!(pattern)),
        )
    }
}

/// Splits a text into words, and masks all but those that name an instance, such as `[RANK0]` or the 1 of `Fold 1`.
fn masked_words(text: &str, mask: impl Fn(&str) -> String) -> Vec<String> {
    let (mut words, mut end, mut instances) = (Vec::new(), 0, Vec::new());
    for word in text.split([' ', '\t']) {
        let own = Kind::of(&text[..end + word.len()], "").instances;
        words.push(if own == instances {
            mask(word)
        } else {
            word.to_owned()
        });
        (end, instances) = (end + word.len() + 1, own);
    }
    words
}

/// The numbers of one group of a pattern.
#[derive(Default)]
pub(super) struct Matches<'a> {
    all: Vec<Found<'a>>,
    /// The index of the last number in each kind of line.
    kinds: BTreeMap<Kind, usize>,
}

impl<'a> Matches<'a> {
    pub(super) fn last(&self) -> Option<&Found<'a>> {
        self.all.last()
    }

    /// Adds a number. That of a metric comes with the range of its `whole` match, by a pattern that the user may have
    /// given.
    pub(super) fn add(
        &mut self,
        name: &str,
        found: Found<'a>,
        whole: Option<Range<usize>>,
        is_given: bool,
    ) -> Result<(), String> {
        if let Some(whole) = whole {
            let after = &found.line[whole.end..];
            if !is_given && number::continues(after) {
                return Err(found.unreadable(name));
            }
            let mut kind = Kind::of(&found.line[..whole.start], after);
            if is_given {
                // The user has chosen the words that matter, but may not have seen that several ranks print.
                kind.words.clear();
                kind.instances.retain(|word| word.starts_with("rank"));
            }
            if !found.is_blank() {
                self.kinds.insert(kind, self.all.len());
            } else if !self.kinds.is_empty() && !self.kinds.contains_key(&kind) {
                return Ok(());
            }
        }
        self.all.push(found);
        Ok(())
    }

    /// Refuses several kinds of line, unless they only repeat one final value.
    pub(super) fn check_kinds(&self, name: &str) -> Result<(), String> {
        let concludes = |kind: &Kind| {
            kind.is_final
                && self
                    .kinds
                    .keys()
                    .any(|other| !other.is_final && other.splits == kind.splits)
        };
        let kinds = self.kinds.iter().filter(|(kind, _)| !concludes(kind));
        let mut kinds: Vec<_> = kinds.map(|(kind, last)| (kind, &self.all[*last])).collect();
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

    pub(super) fn parse_into(&self, name: &str, output: &mut Output) -> Result<(), String> {
        let is_comma_decimal = self
            .all
            .iter()
            .map(Found::text)
            .any(number::has_decimal_comma);
        for found in &self.all {
            match number::parse(found.text(), is_comma_decimal) {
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
