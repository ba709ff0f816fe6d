//! The template environment and its error messages.

use std::path::Path;

use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{Environment, UndefinedBehavior};
use serde::Serialize;

use crate::PerformanceError;
use crate::quantity;

/// Creates the Markdown template environment with its number filters. `path` is used in errors.
pub(crate) fn environment(path: &Path) -> Result<Environment<'static>, PerformanceError> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .lstrip_blocks(true)
        .keep_trailing_newline(true)
        .build()
        .map_err(|error| template_error(path, &error))?;
    environment.set_syntax(syntax);

    environment.add_filter("time", quantity::time);
    environment.add_filter("digits", quantity::digits);
    environment.add_filter("ratio", quantity::ratio);
    environment.add_filter("estimate", format_estimate);
    environment.add_filter("interval", |ratio: Vec<f64>| {
        let [value, low, high] = [0, 1, 2].map(|index| quantity::digits(ratio[index]));
        format!("{value}× [{low}, {high}]")
    });
    environment.add_filter("cell", |text: &str| {
        text.replace('<', "&lt;").replace('|', "&#124;")
    });
    Ok(environment)
}

/// Formats a ratio, with its interval if the two ends follow it, as in `0.81× [0.78, 0.85]`.
fn format_estimate(numbers: Vec<f64>) -> String {
    let texts: Vec<String> = numbers.into_iter().map(quantity::ratio).collect();
    match &texts[..] {
        [value, low, high] => {
            let interval = format!("[{low}, {high}]").replace('×', "");
            format!("{value} {interval}")
        }
        _ => texts.concat(),
    }
}

/// Converts a template error, including its line number.
pub(crate) fn template_error(path: &Path, error: &minijinja::Error) -> PerformanceError {
    let line = error
        .line()
        .map_or_else(String::new, |line| format!("line {line}: "));
    let detail = error
        .detail()
        .map_or_else(|| error.to_string(), str::to_owned);
    PerformanceError::invalid(path, format!("{line}{detail}"))
}

/// Renders a page. Errors name `path`.
pub(crate) fn render(
    path: &Path,
    template: &str,
    values: &impl Serialize,
) -> Result<String, PerformanceError> {
    let text = environment(path)?.render_str(template, Serde(values));
    text.map_err(|error| template_error(path, &error))
}
