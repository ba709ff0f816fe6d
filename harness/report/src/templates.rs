//! The embedded templates of pages and figures.

use minijinja::syntax::SyntaxConfig;
use minijinja::{AutoEscape, Environment, State, Template, UndefinedBehavior, Value};

use std::fmt::Display;
use std::sync::LazyLock;

use harness_formats::error::ReportError;
use harness_formats::escape::{anchor, cell, comment, line, quote};
pub(crate) use harness_formats::escape::{
    code, escape_link_text, escape_literal, escape_markdown, escape_outside_code, xml,
};

/// Returns a template's own text.
fn source(name: &str) -> Option<&'static str> {
    Some(match name {
        "all-claims.md" => include_str!("../templates/all-claims.md.j2"),
        "all-figures.md" => include_str!("../templates/all-figures.md.j2"),
        "claim.md" => include_str!("../templates/claim.md.j2"),
        "claims.md" => include_str!("../templates/claims.md.j2"),
        "core.md" => include_str!("../templates/core.md.j2"),
        "deviations.md" => include_str!("../templates/deviations.md.j2"),
        "draft.md" => include_str!("../templates/draft.md.j2"),
        "every-claim.md" => include_str!("../templates/every-claim.md.j2"),
        "experiment.md" => include_str!("../templates/experiment.md.j2"),
        "figure.svg" => include_str!("../templates/figure.svg.j2"),
        "figures.md" => include_str!("../templates/figures.md.j2"),
        "folders.md" => include_str!("../templates/folders.md.j2"),
        "index.md" => include_str!("../templates/index.md.j2"),
        "junit.xml" => include_str!("../templates/junit.xml.j2"),
        "limits.md" => include_str!("../templates/limits.md.j2"),
        "paper.md" => include_str!("../templates/paper.md.j2"),
        "papers.md" => include_str!("../templates/papers.md.j2"),
        "sheet.md" => include_str!("../templates/sheet.md.j2"),
        "stability.md" => include_str!("../templates/stability.md.j2"),
        "summary.md" => include_str!("../templates/summary.md.j2"),
        "variant.md" => include_str!("../templates/variant.md.j2"),
        _ => return None,
    })
}

/// Returns the shared macros that precede a template's own text.
fn macros(name: &str) -> &'static [&'static str] {
    const PARTS: &str = include_str!("../templates/paper-parts.md.j2");
    match name {
        "paper.md" => &[PARTS, include_str!("../templates/held-out.md.j2")],
        "draft.md" | "figures.md" | "sheet.md" | "summary.md" => &[PARTS],
        "core.md" | "index.md" | "limits.md" => &[include_str!("../templates/row.md.j2")],
        _ => &[],
    }
}

/// Returns all templates with their filters.
fn environment() -> Result<&'static Environment<'static>, ReportError> {
    static COMPILED: LazyLock<Result<Environment<'static>, minijinja::Error>> =
        LazyLock::new(compile);
    COMPILED.as_ref().map_err(error)
}

fn compile() -> Result<Environment<'static>, minijinja::Error> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .lstrip_blocks(true)
        .keep_trailing_newline(true)
        .build()?;
    environment.set_syntax(syntax);

    environment.add_filter("xml", |text: String| xml(&text));
    environment.add_filter("cell", |text: String| cell(&text));
    environment.add_filter("line", |text: String| line(&text));
    environment.add_filter("comment", |text: String| comment(&text));
    environment.add_filter("anchor", |text: String| anchor(&text));
    environment.add_filter("quote", |text: String| quote(&text));

    environment.add_filter(
        "qualifies",
        |state: &mut State<'_, '_>, text: String, topic: String| {
            state
                .get_or_insert_extension(Marked::new())
                .push((topic, text.clone()));
            text
        },
    );

    // A template is compiled on first use, because one report needs only half of them.
    environment.set_loader(|name| Ok(source(name).map(|text| macros(name).concat() + text)));
    Ok(environment)
}

/// Fills a template. Pages spell the command of a clone as the manual does, although stored files name Cargo's alias.
pub(crate) fn render(name: &str, values: Value) -> Result<String, ReportError> {
    fill(&environment()?.get_template(name).map_err(error)?, values)
}

/// The topic and the Markdown of each passage that a template passes through the filter `qualifies`.
pub(crate) type Marked = Vec<(String, String)>;

/// Fills a template, and returns only its marked passages.
pub(crate) fn marked(name: &str, values: Value) -> Result<Marked, ReportError> {
    let template = environment()?.get_template(name).map_err(error)?;
    let captured = template.render_captured(values).map_err(error)?;
    Ok(captured
        .state()
        .get_extension::<Marked>()
        .cloned()
        .unwrap_or_default())
}

/// Like [`render`], for the template of a page that another crate supplies.
pub(crate) fn render_source(source: &str, values: Value) -> Result<String, ReportError> {
    let template = environment()?.template_from_named_str("page.md", source);
    fill(&template.map_err(error)?, values)
}

fn fill(template: &Template<'_, '_>, values: Value) -> Result<String, ReportError> {
    let text = template.render(values).map_err(error)?;
    Ok(match template.name().rsplit_once('.') {
        Some((_, "md")) => text.replace("cargo reproduce", "just reproduce"),
        _ => text,
    })
}

fn error(error: impl Display) -> ReportError {
    ReportError::Template(format!("{error:#}"))
}
