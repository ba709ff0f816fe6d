//! Matches the names of files and columns against patterns such as `seed-{seed}` or `*.csv`.

use harness_study_core::Study;

/// The values of placeholders, by name.
pub(crate) type Values = Vec<(String, String)>;

#[derive(Debug)]
enum Part {
    Text(String),
    Star,
    Placeholder(String),
}

/// A pattern for one name. `*` is any text, and a placeholder is any text that is not empty.
#[derive(Debug)]
pub(crate) struct Pattern(Vec<Part>);

impl Pattern {
    pub(crate) fn new(pattern: &str) -> Self {
        let marked = Study::fill(pattern, |name| Some(format!("\0{name}\0")));
        let mut parts = Vec::new();
        for (index, piece) in marked.split('\0').enumerate() {
            if index % 2 == 1 {
                parts.push(Part::Placeholder(piece.to_owned()));
                continue;
            }

            for (index, text) in piece.split('*').enumerate() {
                if index > 0 && !matches!(parts.last(), Some(Part::Star)) {
                    parts.push(Part::Star);
                }
                if !text.is_empty() {
                    parts.push(Part::Text(text.to_owned()));
                }
            }
        }
        Self(parts)
    }

    pub(crate) fn is_literal(&self) -> bool {
        self.0.iter().all(|part| matches!(part, Part::Text(_)))
    }

    /// Returns the distinct placeholders, in order.
    pub(crate) fn placeholders(&self) -> Vec<String> {
        let mut names = Vec::new();
        for part in &self.0 {
            if let Part::Placeholder(name) = part
                && !names.contains(name)
            {
                names.push(name.clone());
            }
        }
        names
    }

    /// Returns up to two readings of a name that extend `known`. Earlier parts are shortest in the first, and longest
    /// in the second. Seeds and folds are digits if they can be.
    pub(crate) fn matches(&self, name: &str, known: &[(String, String)]) -> Vec<Values> {
        for wants_digits in [true, false] {
            let find = |is_greedy| {
                let mut readings = Vec::new();
                let order = Order {
                    wants_digits,
                    is_greedy,
                };
                search(&self.0, name, order, &mut known.to_vec(), &mut readings);
                readings
            };
            let mut readings = find(false);
            if let [first, second] = readings.as_mut_slice() {
                let longest = find(true).into_iter().find(|other| other != first);
                *second = longest.unwrap_or_else(|| second.clone());
            }
            if !readings.is_empty() {
                return readings;
            }
        }
        Vec::new()
    }
}

/// The values that a search tries for a placeholder.
#[derive(Clone, Copy)]
struct Order {
    /// Whether seeds and folds must be digits.
    wants_digits: bool,
    /// Whether longer values come first.
    is_greedy: bool,
}

/// Adds the ways in which `text` matches `parts` to `readings`, by backtracking. `values` holds the placeholders so far.
fn search(
    parts: &[Part],
    text: &str,
    order: Order,
    values: &mut Values,
    readings: &mut Vec<Values>,
) {
    let Some((part, rest)) = parts.split_first() else {
        if text.is_empty() && !readings.contains(values) {
            readings.push(values.clone());
        }
        return;
    };

    let literal = match part {
        Part::Text(literal) => Some(literal),
        Part::Placeholder(name) => values
            .iter()
            .find(|known| known.0 == *name)
            .map(|known| &known.1),
        Part::Star => None,
    };
    if let Some(literal) = literal {
        if let Some(after) = text.strip_prefix(literal.as_str()) {
            search(rest, after, order, values, readings);
        }
        return;
    }

    let ends = (0..=text.len()).map(|end| {
        if order.is_greedy {
            text.len() - end
        } else {
            end
        }
    });
    for end in ends.filter(|end| text.is_char_boundary(*end)) {
        let (value, after) = text.split_at(end);
        // Digits are never split, so that `{method}{seed}` reads `sgd12` in one way.
        let is_digit = |c: char| c.is_ascii_digit();
        let splits_digits = value.ends_with(is_digit)
            && after.starts_with(is_digit)
            && !matches!(rest, [Part::Text(_), ..]);
        if readings.len() > 1 || splits_digits {
            continue;
        }

        let count = values.len();
        if let Part::Placeholder(name) = part {
            let is_index = order.wants_digits && ["seed", "fold"].contains(&name.as_str());
            if value.is_empty() || is_index && !value.chars().all(is_digit) {
                continue;
            }
            values.push((name.clone(), value.to_owned()));
        }
        search(rest, after, order, values, readings);
        values.truncate(count);
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    fn readings(pattern: &str, name: &str) -> Vec<String> {
        let values = |values: Values| {
            values
                .into_iter()
                .map(|value| value.1)
                .collect::<Vec<_>>()
                .join(" ")
        };
        Pattern::new(pattern)
            .matches(name, &[])
            .into_iter()
            .map(values)
            .collect()
    }

    #[test]
    fn names_are_split_at_the_literal_parts() {
        assert_eq!(
            readings("{method}_{seed}.csv", "sgd_momentum_12.csv"),
            ["sgd_momentum 12"]
        );
        assert_eq!(readings("{method}{seed}", "sgd12"), ["sgd 12"]);
        assert_eq!(readings("s{seed}_*", "s1_2024_01"), ["1"]);
        assert_eq!(readings("{seed}", "first"), ["first"]);
        assert_eq!(readings("{a}-{b}", "x-y-z"), ["x y-z", "x-y z"]);
        assert_eq!(readings("{a}-{b}", "w-x-y-z"), ["w x-y-z", "w-x-y z"]);
        assert_eq!(readings("{a}-{a}", "x-y-x-y"), ["x-y"]);
        assert!(readings("{a}.csv", ".csv").is_empty());
    }

    #[test]
    fn every_reading_fills_the_pattern_to_the_name() {
        let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(0);
        let mut text = |pieces: &[&str]| -> String {
            (0..rng.random_range(1..5))
                .map(|_| pieces[rng.random_range(0..pieces.len())])
                .collect()
        };
        for _ in 0..1000 {
            let pattern = text(&["{a}", "{b}", "-", "é", "x"]);
            let fill = |values: &[(String, String)]| {
                Study::fill(&pattern, |name| {
                    Some(values.iter().find(|known| known.0 == name)?.1.clone())
                })
            };
            let name = fill(&["a", "b"].map(|name| (name.to_owned(), text(&["-", "é", "x"]))));
            let found = Pattern::new(&pattern).matches(&name, &[]);
            assert!(
                !found.is_empty() && found.iter().all(|values| fill(values) == name),
                "{pattern} {name}"
            );
        }
    }
}
