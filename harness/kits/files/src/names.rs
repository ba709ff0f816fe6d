//! Compares the names of columns and classes.

use std::collections::BTreeMap;

use harness_cell::user_file::excerpt;

use crate::obstacles::list;

/// Refuses class names that differ only in case or in a final full stop.
pub(crate) fn check_spelling<'a>(names: impl Iterator<Item = &'a str>) -> Result<(), String> {
    let mut spellings = BTreeMap::new();
    for name in names {
        let plain = name.to_lowercase().trim_end_matches('.').to_owned();
        if let Some(other) = spellings.insert(plain, name)
            && other != name
        {
            return Err(format!(
                "`{}` and `{}` could be one class or two; spell them alike, or rename one",
                excerpt(other),
                excerpt(name)
            ));
        }
    }
    Ok(())
}

/// Splits a name such as `patient_id` or `PatientID` into lower-case words.
pub(crate) fn name_parts(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lower_case = false;
    for c in name.chars() {
        if c.is_uppercase() && follows_lower_case {
            spaced.push(' ');
        }
        spaced.push(if c.is_alphanumeric() { c } else { ' ' });
        follows_lower_case = c.is_lowercase();
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

/// Returns whether one of these lower-case words is part of a name.
pub(crate) fn has_part(name: &str, words: &[&str]) -> bool {
    name_parts(name)
        .iter()
        .any(|part| words.contains(&part.as_str()))
}

/// Finds a column by its name, in any case, or by its number. `names` yields the number and name of
/// every column. Returns the number.
///
/// # Errors
/// No such column, or two. `option` is the option that named it.
pub(crate) fn find<'a>(
    names: impl Iterator<Item = (usize, Option<&'a str>)> + Clone,
    wanted: &str,
    option: &str,
) -> Result<usize, String> {
    let mut matches = names
        .clone()
        .filter(|(_, name)| name.is_some_and(|name| name.eq_ignore_ascii_case(wanted)));
    let shown = excerpt(wanted);
    match (matches.next(), matches.next()) {
        (Some((number, _)), None) => return Ok(number),
        (Some((a, _)), Some((b, _))) => {
            return Err(format!(
                "two columns are named `{shown}`; pass `{option}={a}` or `{option}={b}`"
            ));
        }
        (None, _) => {}
    }

    if let Ok(wanted) = wanted.parse::<usize>()
        && names.clone().any(|(number, _)| number == wanted)
    {
        return Ok(wanted);
    }

    let names = list(names.map(|(number, name)| shown_name(number, name)));
    Err(format!(
        "there is no column `{shown}`; `{option}=COLUMN` takes one of {names}"
    ))
}

/// Returns a column's name, or else its number, for messages.
pub(crate) fn shown_name(number: usize, name: Option<&str>) -> String {
    match name.filter(|name| !name.is_empty()) {
        Some(name) => format!("`{}`", excerpt(name)),
        None => number.to_string(),
    }
}
