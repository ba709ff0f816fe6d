//! The values that an axis accepts, found by probing the experiment's validation.

use harness_core::axes::{AxisError, AxisProblem};
use harness_core::diagnostics::nearest;
use harness_core::experiment::Runner;
use harness_core::manifest::ExperimentSpec;
use harness_core::shell::quoted;
use harness_core::{Axes, Value, grid};

use crate::request::ParsedRequest;

/// Describes the values that `axis` accepts when the other axes have the values in `point`.
pub fn allowed_on(runner: &Runner, spec: &ExperimentSpec, point: &Axes, axis: &str) -> String {
    let mut words = allowed_values(runner, spec, point, axis);
    if let Some(condition) = further_condition(runner, spec, point, axis, &words) {
        words = format!("{words}; but {condition}");
    }
    if accepts_files(runner, spec, point, axis) && !words.contains("file:") {
        format!("{words}, or `file:PATH`")
    } else {
        words
    }
}

/// Returns the message with which the experiment rejects a number inside the `range` of the axis's type. The probes are
/// the ends of that range and the neighbours of the present value.
fn further_condition(
    runner: &Runner,
    spec: &ExperimentSpec,
    point: &Axes,
    axis: &str,
    range: &str,
) -> Option<String> {
    let present = point.get(axis)?.as_f64()?;
    let ends = range.split([' ', ',']).filter_map(|word| word.parse().ok());
    let mut probes = [present + 1.0, present - 1.0].into_iter().chain(ends);

    probes.find_map(|number: f64| {
        let probe = point.clone().with(axis, number);
        let error = (runner.validate)(&probe, spec.schedule_axis()).err()?;
        let message = error.problem.to_string();
        let is_of_type = ["invalid type", "invalid value", range]
            .iter()
            .any(|phrase| message.contains(phrase));
        (!is_of_type).then_some(message)
    })
}

/// Suggests accepted values near a rejected one, or a change of another axis that permits it; empty if there is neither.
pub(crate) fn suggest_remedies(
    runner: &Runner,
    spec: &ExperimentSpec,
    request: &ParsedRequest,
    point: &Axes,
    error: &AxisError,
) -> String {
    let axis = error.axis.as_deref().unwrap_or_default();
    let nearest = nearest_accepted(runner, spec, point, error);
    let options = permitting_options(runner, spec, request, point, error);

    let mut lines = Vec::new();
    // A lone accepted value is usually the one that the user set out to change.
    if nearest.len() > usize::from(!options.is_empty()) {
        lines.push(format!(
            "\n  Did you mean {axis}={}?",
            nearest.join(&format!(" or {axis}="))
        ));
    }
    if !options.is_empty() {
        lines.push(format!(
            "\n  To run these values, add {}.",
            options.join(" or ")
        ));
    }
    lines.concat()
}

/// Returns the options, each of which sets one more axis, with which the experiment accepts the whole requested grid.
fn permitting_options(
    runner: &Runner,
    spec: &ExperimentSpec,
    request: &ParsedRequest,
    point: &Axes,
    error: &AxisError,
) -> Vec<String> {
    const MAX_OPTIONS: usize = 3;
    let swept = request.swept_axes(spec);
    let points = grid::points(spec, request.size);
    let validate = |point: &Axes, axis: &str, value: &Value| {
        (runner.validate)(
            &point.clone().with(axis, value.clone()),
            spec.schedule_axis(),
        )
    };
    // Without a prefix, the option would also change the paper's other experiments.
    let prefix = match request.experiment {
        Some(_) => String::new(),
        None => format!("{}.", spec.name),
    };

    let mut options = Vec::new();
    for axis in spec.axis_names() {
        if swept.is_empty() || swept.iter().any(|name| name == axis) {
            continue;
        }
        let accepts = |value: &Value| {
            points
                .iter()
                .all(|point| validate(point, axis, value).is_ok())
        };
        let mut values = spec.axis_values(axis, request.size);
        values.retain(accepts);

        // A name from outside the grid makes it another experiment, so the error itself must point to that axis.
        if values.is_empty()
            && mentions(&error.to_string(), axis)
            && let Err(probed) = validate(point, axis, &Value::from("?"))
            && let AxisProblem::UnknownValue { allowed, .. } = probed.problem
        {
            values.extend(allowed.into_iter().map(Value::from).find(accepts));
        }
        if !values.is_empty() {
            let values: Vec<String> = values.iter().map(Value::to_string).collect();
            options.push(format!(
                "`--set {}`",
                quoted(&format!("{prefix}{axis}={}", values.join(",")))
            ));
        }
    }
    options.truncate(MAX_OPTIONS);
    options
}

/// Returns the accepted values that are nearest to a rejected name or integer.
fn nearest_accepted(
    runner: &Runner,
    spec: &ExperimentSpec,
    point: &Axes,
    error: &AxisError,
) -> Vec<String> {
    /// The greatest distance at which an integer is still near.
    const REACH: i64 = 256;

    let axis = error.axis.as_deref().unwrap_or_default();
    match (&error.problem, point.get(axis)) {
        (AxisProblem::UnknownValue { given, allowed }, _) => {
            let name = nearest(given, allowed.iter().map(String::as_str));
            name.map(str::to_owned).into_iter().collect()
        }
        (_, Some(Value::Int(given))) => {
            let is_accepted = |value: &i64| {
                let probe = point.clone().with(axis, *value);
                (runner.validate)(&probe, spec.schedule_axis()).is_ok()
            };
            // A file fixes its own size, which the message gives. Probing the neighbours could parse it for each.
            if names_a_file(point) {
                let message = error.problem.to_string();
                let words = message.split([' ', ',', ';']);
                let numbers = words.filter_map(|word| word.parse::<i64>().ok());
                let accepted = numbers.filter(|number| number != given).find(is_accepted);
                return Vec::from_iter(accepted.map(|value| value.to_string()));
            }

            let below = (1..=REACH)
                .map(|distance| given.saturating_sub(distance))
                .find(is_accepted);
            let above = (1..=REACH)
                .map(|distance| given.saturating_add(distance))
                .find(is_accepted);
            below
                .into_iter()
                .chain(above)
                .map(|value| value.to_string())
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Describes the other axes that the message about a user's file mentions, such as the number of nodes
/// of a network. The user then learns their limits together with the file's problems.
pub(crate) fn limits_beside_file(
    runner: &Runner,
    spec: &ExperimentSpec,
    point: &Axes,
    message: &str,
) -> String {
    if !names_a_file(point) {
        return String::new();
    }

    let mut limits = Vec::new();
    for (axis, value) in point.iter() {
        if value.as_f64().is_none() || !mentions(message, axis) {
            continue;
        }
        let allowed = allowed_values(runner, spec, point, axis);
        if !message.contains(&allowed) {
            limits.push(format!("\n  `{axis}` is {value} in this experiment; `--set {axis}=VALUE` accepts {allowed}."));
        }
    }
    limits.concat()
}

fn names_a_file(point: &Axes) -> bool {
    let mut texts = point.iter().filter_map(|(_, value)| value.as_text());
    texts.any(|text| text.starts_with("file:"))
}

/// Returns whether a message has the name of an axis as a word, perhaps in the singular.
fn mentions(message: &str, axis: &str) -> bool {
    message
        .split(|c: char| !c.is_alphanumeric() && c != '-')
        .any(|word| word == axis || Some(word) == axis.strip_suffix('s'))
}

/// Returns whether an axis accepts `file:PATH`. Such an axis rejects an unknown string for a different
/// reason when it follows `file:`.
pub(crate) fn accepts_files(
    runner: &Runner,
    spec: &ExperimentSpec,
    point: &Axes,
    axis: &str,
) -> bool {
    let error_for = |word: &str| {
        let probe = point.clone().with(axis, word);
        let error = (runner.validate)(&probe, spec.schedule_axis()).err();
        error.map(|error| error.to_string().replace(word, ""))
    };
    let as_word = error_for("no-such-word");
    as_word.is_some() && as_word != error_for("file:no-such-word")
}

/// Extracts the allowed values from the error that the axis gives for an invalid string.
fn allowed_values(runner: &Runner, spec: &ExperimentSpec, point: &Axes, axis: &str) -> String {
    let probe = point.clone().with(axis, "?");
    let Err(error) = (runner.validate)(&probe, spec.schedule_axis()) else {
        return "any text".to_owned();
    };
    let message = match error.problem {
        AxisProblem::UnknownValue { allowed, .. } => return allowed.join(", "),
        other => other.to_string(),
    };

    // The phrases that precede the expected value in the errors of serde, range types and papers.
    let prefixes = [
        ", expected ",
        "expected ",
        "allowed: ",
        "` is not ",
        "? is not ",
        "` is neither ",
    ];
    let expected = prefixes
        .iter()
        .find_map(|prefix| message.split_once(prefix))
        .map_or(&*message, |(_, expected)| expected);

    match expected.trim_end_matches(", found `?`") {
        "f64" | "f32" => "a number".to_owned(),
        "a boolean" | "bool" => "true, false".to_owned(),
        "usize" | "u64" | "u32" | "u16" | "u8" => "a non-negative integer".to_owned(),
        other => other.replace(" nor ", " or "),
    }
}
