//! Helpers for messages and command lines.

use std::time::Duration;

use harness_core::shell::quoted;
use indicatif::HumanDuration;

/// Formats an approximate duration.
pub fn approximate_time(duration: Duration) -> String {
    if duration < Duration::from_secs(1) {
        "a second".to_owned()
    } else {
        HumanDuration(duration).to_string()
    }
}

/// Formats a count with its noun: `1 cell`, `2 cells`.
pub fn count(number: usize, thing: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{number} {thing}{plural}")
}

/// Splits `EXPERIMENT.AXIS` or `AXIS`.
pub(crate) fn split_experiment(name: &str) -> (Option<String>, &str) {
    match name.split_once('.') {
        Some((experiment, axis)) => (Some(experiment.to_owned()), axis),
        None => (None, name),
    }
}

/// Splits at commas. A comma after a backslash is part of the value.
pub fn split(values: &str) -> Vec<String> {
    const HIDDEN: &str = "\u{0}";
    let values = values.replace("\\,", HIDDEN);
    let parts = values.split(',');
    parts.map(|part| part.replace(HIDDEN, ",")).collect()
}

/// Returns the advice for a `--set` that lists several axes, such as `a=1,2,b=3`.
pub fn separate_sets(list: &str) -> String {
    let mut sets: Vec<(String, Vec<String>)> = Vec::new();
    let mut index = 0;
    for item in split(list) {
        let (axis, value) = match item.split_once('=') {
            Some((axis, value)) => (Some(axis), value),
            None => (None, item.as_str()),
        };
        if let Some(axis) = axis {
            index = sets.iter().take_while(|set| set.0 != axis).count();
            if index == sets.len() {
                sets.push((axis.to_owned(), Vec::new()));
            }
        }
        if let Some((_, values)) = sets.get_mut(index) {
            values.push(value.replace(',', "\\,"));
        }
    }

    let option = |(axis, values): &(String, Vec<String>)| {
        format!("--set {}", quoted(&format!("{axis}={}", values.join(","))))
    };
    let options: Vec<String> = sets.iter().map(option).collect();
    format!(
        "each axis needs one `--set` of its own: `{}`",
        options.join(" ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comma_can_be_part_of_a_value() {
        assert_eq!(split("1,2"), ["1", "2"]);
        assert_eq!(split(r"file:a\,b.csv,uniform"), ["file:a,b.csv", "uniform"]);
        assert_eq!(split(r"a\b"), [r"a\b"]);
    }

    #[test]
    fn each_axis_gets_one_option() {
        let advice = separate_sets("a=1,2,b=x y,a=3");
        assert!(
            advice.ends_with("`--set a=1,2,3 --set 'b=x y'`"),
            "{advice}"
        );
    }
}
