//! Encodes and decodes axes as one CSV field, such as `batch=4 sampler=wr`.

use harness_core::axes::Axes;
use harness_core::value::Value;

use crate::csv::{Row, unmarked};
use crate::error::ReportError;

/// Returns the canonical text that [`decode`] reads back. An ambiguous word is quoted as a JSON string.
pub fn encode(axes: &Axes) -> String {
    let pairs: Vec<String> = axes
        .iter()
        .map(|(name, value)| format!("{}={}", word(name), value_word(value)))
        .collect();
    pairs.join(" ")
}

/// Encodes a column of axes. The replicates of a grid point are adjacent, so it is encoded once.
pub(crate) fn encode_all<'a>(
    column: impl Iterator<Item = &'a Axes>,
) -> impl Iterator<Item = String> {
    let mut last: Option<(&Axes, String)> = None;
    column.map(move |axes| match &last {
        Some((same, text)) if *same == axes => text.clone(),
        _ => last.insert((axes, encode(axes))).1.clone(),
    })
}

/// Decodes a column of axes. Adjacent rows with the same text share their [`Axes`], which then
/// compare in constant time.
#[derive(Default)]
pub(crate) struct ColumnDecoder {
    text: String,
    axes: Axes,
}

impl ColumnDecoder {
    pub(crate) fn decode(&mut self, row: &Row<'_>, column: &str) -> Result<Axes, ReportError> {
        let text = row.text(column)?;
        if text != self.text {
            self.axes = row.decoded(column, decode)?;
            text.clone_into(&mut self.text);
        }
        Ok(self.axes.clone())
    }
}

/// Encodes a value that has a CSV field to itself. Text is quoted only if it would be read back as something else.
pub fn encode_value(value: &Value) -> String {
    let Value::Text(text) = value else {
        return value_word(value);
    };
    let is_ambiguous =
        text.is_empty() || text.starts_with('"') || decode_bare(unmarked(text)) != *value;
    if is_ambiguous {
        quoted(text)
    } else {
        text.clone()
    }
}

/// Encodes a value as one word of [`encode`].
fn value_word(value: &Value) -> String {
    match value {
        Value::Text(text) if decode_bare(text) != *value => quoted(text),
        Value::Text(text) => word(text),
        // A float with an integer value must not be read back as an integer.
        Value::Float(number) if matches!(decode_bare(&value.to_string()), Value::Int(_)) => {
            format!("{number:e}")
        }
        other => other.to_string(),
    }
}

fn word(text: &str) -> String {
    let plain = !text.is_empty()
        && !text
            .chars()
            .any(|c| c.is_whitespace() || c.is_control() || matches!(c, '=' | '"' | '\\'));
    if plain { text.to_owned() } else { quoted(text) }
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Parses an unquoted value.
fn decode_bare(text: &str) -> Value {
    match text {
        "inf" => Value::Float(f64::INFINITY),
        "-inf" => Value::Float(f64::NEG_INFINITY),
        _ => Value::parse(text),
    }
}

/// Parses the output of [`encode`], or returns an error message.
pub fn decode(text: &str) -> Result<Axes, String> {
    let mut axes = Axes::new();
    let mut rest = text;
    while !rest.is_empty() {
        let (name, after) = token(rest)?;
        let after = after
            .strip_prefix('=')
            .ok_or_else(|| format!("`{name}` has no value; axes are written `name=value …`"))?;
        let is_quoted = after.starts_with('"');
        let (value, after) = token(after)?;

        if axes.get(&name).is_some() {
            return Err(format!("axis `{name}` is given twice"));
        }
        let value = if is_quoted {
            Value::Text(value)
        } else {
            decode_bare(&value)
        };
        axes.set(name, value);

        rest = match after.strip_prefix(' ') {
            Some(next) if !next.is_empty() => next,
            None if after.is_empty() => after,
            _ => return Err(format!("axes are written `name=value …`, not `{text}`")),
        };
    }
    Ok(axes)
}

/// Splits off the first word, which is quoted or ends at a space or `=`.
fn token(text: &str) -> Result<(String, &str), String> {
    if text.starts_with('"') {
        let mut texts = serde_json::Deserializer::from_str(text).into_iter::<String>();
        return match texts.next() {
            Some(Ok(word)) => Ok((word, &text[texts.byte_offset()..])),
            _ => Err(format!("unclosed quote in `{text}`")),
        };
    }

    let end = text.find([' ', '=']).unwrap_or(text.len());
    if end == 0 {
        return Err(format!("axes are written `name=value …`, not `{text}`"));
    }
    Ok((text[..end].to_owned(), &text[end..]))
}

/// Parses the output of [`encode_value`], or returns an error message.
pub fn decode_value(text: &str) -> Result<Value, String> {
    if !text.starts_with('"') {
        return Ok(decode_bare(text));
    }
    match token(text)? {
        (word, "") => Ok(Value::Text(word)),
        _ => Err(format!("`{text}` is more than one value")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_integral_float_stays_a_float() {
        let value = Value::from(9_007_199_254_740_992.0);
        let read = decode_value(&encode_value(&value));
        assert!(matches!(read, Ok(Value::Float(_))), "{read:?}");
    }

    #[test]
    fn words_that_look_like_numbers_keep_their_quotes() {
        let axes = Axes::new()
            .with("a", "5")
            .with("b", 5)
            .with("c", "two words")
            .with("d", f64::INFINITY)
            .with("e", "inf")
            .with("f", "");
        let text = encode(&axes);
        assert_eq!(text, r#"a="5" b=5 c="two words" d=inf e="inf" f="""#);
        assert_eq!(decode(&text), Ok(axes));
    }

    #[test]
    fn damage_is_named() {
        for text in [
            "a", "=1", "a=1  b=2", "a=1 ", "a=\"x", "a=1 a=2", "a=\"x\"y",
        ] {
            assert!(decode(text).is_err(), "{text}");
        }
        assert_eq!(decode(""), Ok(Axes::new()));
    }
}
