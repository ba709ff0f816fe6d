//! Parses sentences with measured numbers in them, such as `{C2.accuracy:%}`.

use super::{Format, Piece, Quantity, Sentence, Shown};
use crate::axes::Axes;
use crate::value::Value;

impl Sentence {
    /// Parses a text; `None` if its braces are no references.
    #[doc(hidden)]
    pub fn parse(text: &str) -> Option<Self> {
        parse(text).ok()
    }

    /// Returns the numbers that the sentence refers to, including divisors.
    #[doc(hidden)]
    pub fn quantities(&self) -> impl Iterator<Item = &Quantity> {
        self.0
            .iter()
            .filter_map(|piece| match piece {
                Piece::Number(number) => Some(number),
                Piece::Words(_) => None,
            })
            .flat_map(|number| std::iter::once(&number.quantity).chain(&number.over))
    }
}

/// Parses a text that was validated when the manifest was read.
pub(super) fn parse_valid(text: &str) -> Sentence {
    parse(text).expect("the manifest's reader stores only valid sentences")
}

/// Splits a sentence into text and references, or returns an error message.
pub(crate) fn parse(text: &str) -> Result<Sentence, String> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some(start) = rest.find(['{', '}']) {
        let (words, braces) = rest.split_at(start);
        let end = closing_brace(braces).ok_or("unmatched brace")?;
        if !words.is_empty() {
            pieces.push(Piece::Words(words.to_owned()));
        }

        let inside = &braces[1..end];
        let number =
            parse_reference(inside).map_err(|problem| format!("`{{{inside}}}`: {problem}"))?;
        pieces.push(Piece::Number(number));
        rest = &braces[end + 1..];
    }

    if !rest.is_empty() {
        pieces.push(Piece::Words(rest.to_owned()));
    }
    Ok(Sentence(pieces))
}

/// Returns the offset of the brace that closes the leading one. Test names may contain balanced braces.
fn closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_u32;
    for (offset, c) in text.char_indices() {
        match c {
            '{' => depth += 1,
            '}' => depth = depth.checked_sub(1)?,
            _ => {}
        }
        if depth == 0 {
            return Some(offset);
        }
    }
    None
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
