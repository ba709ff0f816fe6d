//! Reads scalar values: strings, names, numbers, keywords and axis values.

use toml::de::DeValue;

use super::reader::Node;
use crate::diagnostics::Problem;
use crate::model::Basis;
use crate::value::Value;

/// The limit up to which `f64` represents every integer exactly.
const MAX_EXACT_INTEGER: i64 = 1 << 53;

impl<'a> Node<'a> {
    /// Reads a non-empty string.
    pub fn text(self) -> Option<&'a str> {
        let Some(text) = self.value.as_str() else {
            self.mismatch("a string");
            return None;
        };
        if text.trim().is_empty() {
            self.problem(format!("`{}` must not be empty", self.key));
            return None;
        }
        Some(text)
    }

    /// Reads a single-line string, for use in a table.
    pub fn line(self) -> Option<&'a str> {
        let text = self.text()?;
        if text.chars().any(char::is_control) {
            self.problem(format!("`{}` must be one line of text", self.key));
            return None;
        }
        Some(text)
    }

    /// Reads a name: lower-case letters, digits and hyphens, starting with a letter.
    pub(super) fn name(self) -> Option<&'a str> {
        let text = self.text()?;
        if is_name(text) {
            return Some(text);
        }
        self.bad_name(text);
        None
    }

    /// Reports an invalid name.
    fn bad_name(self, text: &str) {
        let message = format!("`{text}` is not a name");
        let note = "names are lower-case letters, digits and hyphens, and begin with a letter";
        self.reject(message, note);
    }

    /// Returns whether this entry's key is a valid name, and reports it if not.
    pub(super) fn key_is_name(self) -> bool {
        let is_valid = is_name(self.key);
        if !is_valid {
            self.at_key().bad_name(self.key);
        }
        is_valid
    }

    /// Reads one of a fixed set of words.
    pub fn word<T: Copy>(self, words: &[(&str, T)]) -> Option<T> {
        let allowed = || words.iter().map(|(word, _)| *word);
        let Some(text) = self.value.as_str() else {
            let allowed: Vec<&str> = allowed().collect();
            self.mismatch(&format!("one of {}", allowed.join(", ")));
            return None;
        };

        let Some((_, meaning)) = words.iter().find(|(word, _)| *word == text) else {
            let message = format!("`{}` cannot be `{text}`", self.key);
            self.push(Problem::new(self.span, message).suggest(text, allowed()));
            return None;
        };
        Some(*meaning)
    }

    /// Reads `basis`: one word or several distinct ones.
    pub(super) fn basis(self) -> Vec<Basis> {
        let words = Basis::ALL.map(|basis| (basis.name(), basis));
        let mut sources = Vec::new();
        for item in self.items() {
            let Some(basis) = item.word(&words) else {
                continue;
            };
            if sources.contains(&basis) {
                item.problem(format!("`{}` appears twice in `basis`", basis.name()));
            }
            sources.push(basis);
        }
        sources
    }

    /// Reads a boolean.
    pub(super) fn flag(self) -> Option<bool> {
        let flag = self.value.as_bool();
        if flag.is_none() {
            self.mismatch("true or false");
        }
        flag
    }

    /// Reads a finite number.
    pub(super) fn number(self) -> Option<f64> {
        let number = match self.value {
            DeValue::Integer(integer) => i64::from_str_radix(integer.as_str(), integer.radix())
                .ok()
                .map(|integer| integer as f64),
            DeValue::Float(number) => number.as_str().parse::<f64>().ok(),
            _ => {
                self.mismatch("a number");
                return None;
            }
        };

        let finite = number.filter(|number| number.is_finite());
        if finite.is_none() {
            self.problem(format!("`{}` must be a finite number", self.key));
        }
        finite
    }

    /// Reads an integer in a range. `1e5` counts as an integer.
    pub fn integer(self, min: i64, max: i64) -> Option<i64> {
        let wanted = if max == i64::MAX {
            format!("an integer of at least {min}")
        } else {
            format!("an integer from {min} to {max}")
        };
        if !self.value.is_integer() && !self.value.is_float() {
            self.mismatch(&wanted);
            return None;
        }

        match self.axis_value() {
            Ok(Value::Int(integer)) if (min..=max).contains(&integer) => Some(integer),
            _ => {
                self.problem(format!("`{}` must be {wanted}", self.key));
                None
            }
        }
    }

    /// Reads an axis value: a finite number, a word or a boolean.
    pub(super) fn value(self) -> Option<Value> {
        match self.axis_value() {
            Ok(value) => return Some(value),
            Err((message, "")) => self.problem(message),
            Err((message, note)) => self.reject(message, note),
        }
        None
    }

    /// Converts this value without reporting anything. The error has a message and a note, which may be empty.
    fn axis_value(self) -> Result<Value, (String, &'static str)> {
        match self.value {
            DeValue::Boolean(value) => Ok(Value::from(*value)),
            DeValue::Integer(integer) => i64::from_str_radix(integer.as_str(), integer.radix())
                .ok()
                .filter(|integer| integer.unsigned_abs() <= MAX_EXACT_INTEGER.unsigned_abs())
                .map(Value::from)
                .ok_or_else(|| ("an integer must lie within ±2^53".to_owned(), "")),
            DeValue::Float(number) => number
                .as_str()
                .parse::<f64>()
                .ok()
                .filter(|number| number.is_finite())
                .map(Value::from)
                .ok_or_else(|| ("an axis value must be finite".to_owned(), "")),
            DeValue::String(text) if is_word(text) => Ok(Value::from(text.as_ref())),
            DeValue::String(text) => Err((
                format!("`{text}` cannot be an axis value"),
                "words are letters, digits and any of - _ . + / : and do not read as a number, true or false",
            )),
            _ => Err((
                format!(
                    "a value of `{}` must be a number, a word, or true or false",
                    self.key
                ),
                "",
            )),
        }
    }
}

fn is_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    text.starts_with(|first: char| first.is_ascii_lowercase())
        && !text.ends_with('-')
        && text.chars().all(is_allowed)
}

/// Returns whether a word is a valid axis value. A cell's identity is written as `axis=value axis=value`, so a word
/// may neither contain those separators nor look like a value of another type.
fn is_word(text: &str) -> bool {
    let is_allowed = |c: char| c.is_alphanumeric() || "-_.+/:".contains(c);
    !text.is_empty() && text.chars().all(is_allowed) && matches!(Value::parse(text), Value::Text(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_cannot_be_taken_for_other_values() {
        for word in ["wr", "least-squares", "1/L", "p2", "nan", "größe"] {
            assert!(is_word(word), "{word}");
        }
        for word in ["", "1", "1e5", "0.5", "true", "a b", "a=b", "a,b", "a\nb"] {
            assert!(!is_word(word), "{word}");
        }
    }
}
