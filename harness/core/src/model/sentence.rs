//! Parses sentences with measured numbers in them, such as `{C2.accuracy:%}`.

use std::ops::Range;

use super::{ExperimentSpec, Format, Manifest, Piece, Quantity, Sentence, Shown, Test};
use crate::axes::Axes;
use crate::markdown::{self, Span, closing_brace};
use crate::value::Value;

impl Sentence {
    /// Parses a text; `None` if its braces are no references.
    pub fn parse(text: &str) -> Option<Self> {
        parse(text).ok()
    }

    /// Returns the numbers that the sentence refers to, including divisors.
    pub fn quantities(&self) -> impl Iterator<Item = &Quantity> {
        self.0
            .iter()
            .filter_map(|piece| match piece {
                Piece::Number(number) => Some(number),
                Piece::Words(_) => None,
            })
            .flat_map(|number| std::iter::once(&number.quantity).chain(&number.over))
    }

    /// Turns the braces in code, formulas and addresses into references if they name a result of the manifest.
    #[must_use]
    pub fn resolved(&self, manifest: &Manifest) -> Self {
        let tests = |id: &str| {
            manifest
                .claim(id)
                .into_iter()
                .flat_map(|claim| &claim.tests)
                .collect::<Vec<_>>()
        };
        self.with_references(|quantity| quantity.exists(tests, |name| manifest.experiment(name)))
    }

    /// Like [`Self::resolved`], for the quantities that `exists` accepts.
    pub(crate) fn with_references(&self, exists: impl Fn(&Quantity) -> bool) -> Self {
        let mut pieces = Vec::new();
        for piece in &self.0 {
            let Piece::Words(words) = piece else {
                pieces.push(piece.clone());
                continue;
            };
            let mut done = 0;
            for (start, _) in words.match_indices('{') {
                if start >= done
                    && let Ok((number, length)) = leading_reference(&words[start..])
                    && number
                        .over
                        .iter()
                        .chain([&number.quantity])
                        .all(|it| *it == Quantity::One || exists(it))
                {
                    // In `$t^{C1.slope}$`, the braces also delimit the exponent.
                    let is_argument = span_at(&markdown::spans(words), start) == Span::Formula
                        && words[..start]
                            .ends_with(|c: char| c.is_ascii_alphabetic() || "^_}".contains(c));
                    let brace = usize::from(is_argument);
                    pieces.extend(words_of(&words[done..start + brace]));
                    pieces.push(Piece::Number(number));
                    done = start + length - brace;
                }
            }
            pieces.extend(words_of(&words[done..]));
        }
        Self(pieces)
    }

    /// Splits the text where a sentence certainly ends.
    pub fn sentences(&self) -> Vec<Self> {
        // A number may start or end a sentence, as a capitalised word does.
        const NUMBER: &str = "Number";
        let texts = self.0.iter().map(|piece| match piece {
            Piece::Words(words) => words,
            Piece::Number(_) => NUMBER,
        });
        let ends = markdown::sentence_ends(&texts.clone().collect::<String>());

        let mut sentences = Vec::new();
        let mut pieces = Vec::new();
        let mut start = 0;
        for (piece, text) in self.0.iter().zip(texts) {
            let mut done = 0;
            for end in ends
                .iter()
                .filter(|end| (start + 1..=start + text.len()).contains(end))
            {
                pieces.extend(words_of(&text[done..end - start]));
                sentences.push(Self(std::mem::take(&mut pieces)));
                done = end - start;
            }
            pieces.extend(if done == 0 {
                Some(piece.clone())
            } else {
                words_of(&text[done..])
            });
            start += text.len();
        }
        sentences.extend((!pieces.is_empty()).then_some(Self(pieces)));
        sentences
    }
}

impl Quantity {
    /// Returns whether the test, metric or axis that this names exists, given the tests of a claim and an experiment by name.
    pub(crate) fn exists<'a>(
        &self,
        tests_of: impl Fn(&str) -> Vec<&'a Test>,
        find_experiment: impl Fn(&str) -> Option<&'a ExperimentSpec>,
    ) -> bool {
        match self {
            Self::One | Self::Own => false,
            Self::Estimate { claim, test, .. } => {
                tests_of(claim).iter().any(|one| one.name == *test)
            }
            Self::Last {
                experiment, metric, ..
            } => find_experiment(experiment).is_some_and(|spec| {
                spec.descriptions.contains_key(metric)
                    || spec
                        .tables
                        .iter()
                        .any(|table| table.metrics.contains(metric))
                    || spec.axis_names().contains(&metric.as_str())
            }),
        }
    }
}

/// Splits a sentence into text and references, or returns an error message. Escaped braces stay text, and so do those in
/// code, formulas and addresses, until [`Sentence::resolved`] knows the manifest's results.
pub fn parse(text: &str) -> Result<Sentence, String> {
    let spans = markdown::spans(text);
    let mut pieces = Vec::new();
    let mut done = 0;
    for (start, _) in text.match_indices(['{', '}']) {
        if start >= done
            && span_at(&spans, start) == Span::Text
            && !markdown::is_escaped(&text[..start])
        {
            let (number, length) = leading_reference(&text[start..])?;
            pieces.extend(words_of(&text[done..start]));
            pieces.push(Piece::Number(number));
            done = start + length;
        }
    }
    pieces.extend(words_of(&text[done..]));
    Ok(Sentence(pieces))
}

fn span_at(spans: &[(Span, Range<usize>)], offset: usize) -> Span {
    let span = spans.iter().find(|(_, range)| range.contains(&offset));
    span.map_or(Span::Text, |(span, _)| *span)
}

fn words_of(text: &str) -> Option<Piece> {
    (!text.is_empty()).then(|| Piece::Words(text.to_owned()))
}

/// Parses the reference that starts a text, and returns its length too. Test names may contain balanced braces.
fn leading_reference(text: &str) -> Result<(Shown, usize), String> {
    let end = closing_brace(text).ok_or("unmatched brace")?;
    let inside = &text[1..end];
    let number = parse_reference(inside).map_err(|problem| format!("`{{{inside}}}`: {problem}"))?;
    Ok((number, end + 1))
}

/// Parses the content of a pair of braces.
fn parse_reference(inside: &str) -> Result<Shown, String> {
    let (number, format) = split_format(inside)?;
    let (quantity, divisor) = match number.split_once(" / ") {
        Some((first, second)) => (parse_quantity(first)?, Some(parse_quantity(second)?)),
        None => (parse_quantity(number)?, None),
    };
    if matches!(
        (&quantity, &divisor),
        (Quantity::One, None) | (_, Some(Quantity::One))
    ) {
        return Err("1 is only for the inverse of a number".to_owned());
    }

    Ok(Shown {
        quantity,
        over: divisor,
        format,
    })
}

/// Splits a reference from its format, which follows the last colon unless a space comes next.
fn split_format(inside: &str) -> Result<(&str, Format), String> {
    let names_end = inside.rfind(']').unwrap_or_default();
    let Some(offset) = inside[names_end..].rfind(':') else {
        return Ok((inside, Format::Plain));
    };
    let colon = names_end + offset;
    let number = &inside[..colon];
    let format = &inside[colon + 1..];
    if format.starts_with(' ') {
        return Ok((inside, Format::Plain));
    }

    let format = match format.split_once('|') {
        None if format == "%" => Format::Percent,
        Some((more, less)) if !more.trim().is_empty() && !less.trim().is_empty() => {
            Format::Compared {
                more: more.trim().to_owned(),
                less: less.trim().to_owned(),
            }
        }
        _ => {
            return Err(format!(
                "unknown format `{format}`; allowed: `%`, or two words such as `more|fewer`"
            ));
        }
    };
    Ok((number, format))
}

/// Parses `CLAIM.TEST` or `EXPERIMENT/METRIC`, each with optional axis values in brackets.
fn parse_quantity(text: &str) -> Result<Quantity, String> {
    let text = text.trim();
    match text {
        "" => return Ok(Quantity::Own),
        "1" => return Ok(Quantity::One),
        _ => {}
    }

    let (name, axes) = match text
        .strip_suffix(']')
        .and_then(|text| text.rsplit_once('['))
    {
        Some((name, values)) => (name.trim_end(), parse_axes(values)?),
        None => (text, Axes::new()),
    };

    match name.split_once(['.', '/']) {
        Some((scope, item)) if !scope.is_empty() && !item.is_empty() => {
            Ok(if name[scope.len()..].starts_with('.') {
                Quantity::Estimate {
                    claim: scope.to_owned(),
                    test: item.to_owned(),
                    group: axes,
                }
            } else {
                Quantity::Last {
                    experiment: scope.to_owned(),
                    metric: item.to_owned(),
                    point: axes,
                }
            })
        }
        _ => Err("neither `CLAIM.TEST` nor `EXPERIMENT/METRIC`".to_owned()),
    }
}

/// Parses `method=gd, batch=1`.
fn parse_axes(text: &str) -> Result<Axes, String> {
    text.split(',')
        .map(|pair| match pair.trim().split_once('=') {
            Some((axis, value)) if !axis.is_empty() && !value.is_empty() => {
                Ok((axis.to_owned(), Value::parse(value)))
            }
            _ => Err(format!("`{}` is not `axis=value`", pair.trim())),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> Shown {
        let Ok(Sentence(pieces)) = parse(text) else {
            panic!("{text}: {:?}", parse(text));
        };
        match pieces.as_slice() {
            [Piece::Number(number)] => number.clone(),
            other => panic!("{text}: {other:?}"),
        }
    }

    #[test]
    fn names_of_tests_are_taken_as_they_are() {
        for (text, name) in [
            ("{C1.digits: margin/γ}", "digits: margin/γ"),
            ("{C1.b_N/b_{N/2}}", "b_N/b_{N/2}"),
            ("{C1.accuracy lost, 0.1 %:%}", "accuracy lost, 0.1 %"),
        ] {
            let Quantity::Estimate { claim, test, group } = number(text).quantity else {
                panic!("{text} is no estimate");
            };
            assert_eq!((claim.as_str(), test.as_str()), ("C1", name));
            assert!(group.is_empty());
        }
    }

    #[test]
    fn text_surrounds_number_references() {
        let Ok(Sentence(pieces)) = parse("From {a/b} to {C1.c[d=1, e=file:f]:%}.") else {
            panic!("refused");
        };
        assert_eq!(pieces.len(), 5);
        let Piece::Number(last) = &pieces[3] else {
            panic!("{pieces:?}");
        };
        assert_eq!(last.format, Format::Percent);
        let group = Axes::new().with("d", 1).with("e", "file:f");
        assert!(matches!(&last.quantity, Quantity::Estimate { group: own, .. } if *own == group));
    }

    #[test]
    fn any_text_is_read_or_refused() {
        const SYMBOLS: [char; 12] = ['{', '}', '[', ']', ':', '.', '/', '=', '|', '1', 'é', ' '];
        let mut texts = vec![String::new()];
        for _ in 0..5 {
            let longer = texts.iter().flat_map(|text| {
                let longer = SYMBOLS.iter().map(move |c| format!("{text}{c}"));
                longer.collect::<Vec<_>>()
            });
            texts = longer.collect();
            for text in &texts {
                let inside = format!("{{C1.{text}}}");
                let is_plain =
                    !text.trim().is_empty() && !text.contains(['{', '}', '[', ']', ':', '/']);
                assert!(parse(&inside).is_ok() || !is_plain, "{inside}");
            }
        }
    }

    /// Returns each sentence with `#` for its numbers, if the only claim is `C1`.
    fn outline(text: &str) -> Vec<String> {
        let exists =
            |it: &Quantity| matches!(it, Quantity::Estimate { claim, .. } if claim == "C1");
        let sentences = parse(text).expect(text).with_references(exists).sentences();
        let outline = |sentence: &Sentence| {
            let pieces = sentence.0.iter().map(|piece| match piece {
                Piece::Words(words) => words.as_str(),
                Piece::Number(_) => "#",
            });
            pieces.collect()
        };
        sentences.iter().map(outline).collect()
    }

    #[test]
    fn braces_in_code_and_formulas_are_references_only_if_they_name_a_result() {
        for (text, expected) in [
            (
                r"$\frac{1}{t} L^{1/2} {0.5} {}$",
                r"$\frac{1}{t} L^{1/2} {0.5} {}$",
            ),
            (
                r"`a = { b = {C1.x} }` `{` \{a\}",
                r"`a = { b = # }` `{` \{a\}",
            ),
            (
                r"$r = {C1.x} t^{C1.x} \frac{1}{1 / C1.x}$",
                r"$r = # t^{#} \frac{1}{#}$",
            ),
            ("`t^{C1.x}` t^{C1.x} [a](b/{c})", "`t^#` t^# [a](b/{c})"),
            ("$5 {C1.x} or $10 `a' {C1.x}", "$5 # or $10 `a' #"),
        ] {
            assert_eq!(outline(text), [expected]);
        }
    }

    #[test]
    fn numbers_stay_in_their_sentences() {
        assert_eq!(
            outline("It was {C1.x}. {C1.x} is approx. {C1.x}. See et al. on {C1.x}."),
            ["It was #. ", "# is approx. #. ", "See et al. on #."]
        );
    }

    #[test]
    fn other_braces_are_refused() {
        for (text, problem) in [
            ("{", "unmatched brace"),
            ("a } b", "unmatched brace"),
            ("{accuracy}", "neither `CLAIM.TEST` nor"),
            ("{C1.a:pct}", "unknown format `pct`"),
            ("{C1.a:more|}", "unknown format `more|`"),
            ("{C1.a[b]}", "`b` is not `axis=value`"),
            ("{1}", "only for the inverse"),
            ("{C1.a / 1}", "only for the inverse"),
        ] {
            let message = parse(text).expect_err(text);
            assert!(message.contains(problem), "{text}: {message}");
        }
    }
}
