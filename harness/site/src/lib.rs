//! Renders a repository's pages as a static site with search.
//!
//! The Markdown pages are the only source. [`render`] starts at the front page, follows every link and renders each
//! page as HTML at the same path, so relative links are unchanged. The front page shows the papers as cards. Each
//! report figure also gets a wide version for large screens and its data, from which a small script draws an
//! interactive chart. [`write()`] writes the files into a folder.

mod browser;
mod code;
mod folder;
mod formula;
mod front;
mod html;
mod links;
mod markdown;
mod marks;
mod quotes;
mod tables;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use harness_report::{Files, IndexEntry, Numbers};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment};
use serde::Serialize;

pub use folder::{listed, write, write_part};

/// The data of each figure, keyed by its path in the repository without `.svg`.
pub type Pictures = BTreeMap<String, Numbers>;

/// The pages in the navigation bar, if the repository has them.
const NAVIGATION: [(&str, &str); 5] = [
    ("docs/races.md", "Races"),
    ("docs/README.md", "Manual"),
    ("reports/performance/README.md", "Performance"),
    ("docs/methodology.md", "Methodology"),
    ("docs/glossary.md", "Glossary"),
];

/// The template data of one page.
#[derive(Serialize)]
struct PageView<'a> {
    title: String,
    body: String,
    /// The relative path to the site's root.
    up: String,
    /// The page's own path.
    here: String,
    /// The links of the navigation bar.
    head: &'a [(String, &'static str)],
    /// Whether it needs the font for formulas.
    has_formula: bool,
}

/// Renders every file that is reachable from `README.md` in `root`, the navigation bar, the races and
/// `also`.
///
/// # Errors
/// A page that cannot be read.
pub fn render(
    root: &Path,
    papers: &[IndexEntry<'_>],
    pictures: &Pictures,
    also: Option<&str>,
) -> Result<Files> {
    render_part(root, papers, pictures, also.as_slice(), &|_| false)
}

/// Like [`render`], but skips the files for whose path on the site `is_kept` holds, and their links.
///
/// # Errors
/// A page that cannot be read.
pub fn render_part(
    root: &Path,
    papers: &[IndexEntry<'_>],
    pictures: &Pictures,
    also: &[&str],
    is_kept: &dyn Fn(&str) -> bool,
) -> Result<Files> {
    let templates = templates()?;
    let mut files = Files::new();
    files.insert(
        "site.css".into(),
        include_bytes!("../assets/site.css").into(),
    );
    files.insert("site.js".into(), include_bytes!("../assets/site.js").into());
    for (path, numbers) in pictures {
        let script = format!("picture = {};\n", numbers.json);
        files.insert(format!("{path}.js"), script.into_bytes());
        files.insert(format!("{path}.csv"), numbers.csv.clone());
        files.insert(
            format!("{path}-wide.svg"),
            numbers.wide.clone().into_bytes(),
        );
    }
    let head: Vec<(String, &'static str)> = NAVIGATION
        .iter()
        .filter(|(page, _)| root.join(page).is_file())
        .map(|(page, name)| (links::html(page), *name))
        .collect();
    let pages = NAVIGATION
        .iter()
        .map(|(page, _)| *page)
        .chain([browser::OVERVIEW])
        .filter(|page| root.join(page).is_file());
    let pages = std::iter::once("README.md")
        .chain(pages)
        .chain(also.iter().copied());
    let mut seen: BTreeSet<String> = pages.map(str::to_owned).collect();
    seen.extend(browser::races(root).into_values());
    let mut pending: Vec<String> = seen.iter().cloned().collect();
    while let Some(path) = pending.pop() {
        if is_kept(&links::html(&path)) {
            continue;
        }
        let read = fs::read(root.join(&path)).with_context(|| path.clone())?;
        let bytes = if links::html(&path) != path {
            let mut text = String::from_utf8(read).with_context(|| path.clone())?;
            if path == "README.md" {
                text = front::arranged(&text);
            } else if has_extension(&path, "rs") {
                text = code::source_page(&path, &text);
            }
            let page = markdown::convert(root, &path, &text, pictures);
            let new = page
                .links
                .into_iter()
                .filter(|link| seen.insert(link.clone()));
            pending.extend(new);
            let mut body = page.html;
            if path == "README.md" {
                let lists = browser::list(&templates, root, papers)?;
                let (papers, claims) = lists.split_once(front::CLAIMS).unwrap_or_default();
                body = body.replacen(front::CLAIMS, claims, 1);
                body = body.replacen(front::PAPERS, papers, 1);
            }
            if page.has_formula && !files.contains_key("formula.css") {
                files.insert("formula.css".into(), formula::style_sheet());
            }
            let view = PageView {
                title: page.title,
                body,
                up: links::path_to_root(&path),
                here: links::html(&path),
                head: &head,
                has_formula: page.has_formula,
            };
            templates
                .get_template("page.html")?
                .render(Serde(view))?
                .into()
        } else if has_extension(&path, "svg") {
            links::rewrite_svg_links(&String::from_utf8_lossy(&read)).into()
        } else {
            read
        };
        files.insert(links::html(&path), bytes);
    }
    Ok(files)
}

fn has_extension(path: &str, extension: &str) -> bool {
    Path::new(path)
        .extension()
        .is_some_and(|found| found == extension)
}

fn templates() -> Result<Environment<'static>> {
    let mut templates = Environment::new();
    templates.set_auto_escape_callback(|_| AutoEscape::Html);
    let mut syntax = SyntaxConfig::builder();
    templates.set_syntax(syntax.trim_blocks(true).lstrip_blocks(true).build()?);
    templates.add_template("page.html", include_str!("../templates/page.html.j2"))?;
    templates.add_template("claims.html", include_str!("../templates/claims.html.j2"))?;
    Ok(templates)
}
