//! Renders a repository's pages as a static site with search.
//!
//! The Markdown pages are the only source. [`build`] starts at the front page, follows every link and renders each
//! page as HTML at the same path, so relative links are unchanged. The front page shows the papers as cards, and
//! one further page lists all claims. Each report figure also gets a wide version for large screens and its data,
//! from which a small script draws an interactive chart.

mod claims;
mod code;
mod folder;
mod formula;
mod front;
mod html;
mod links;
mod markdown;
mod marks;
mod papers;
mod quotes;
mod tables;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use harness_report::{Numbers, SEARCH_REPLACEMENTS, chart_looks};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment};
use serde::Serialize;

use crate::folder::Folder;
pub use crate::folder::listed;
pub use crate::papers::Paper;

/// The data of each figure, keyed by its path in the repository without `.svg`.
pub type Pictures = BTreeMap<String, Numbers>;

/// The page from which the site starts.
const FRONT_PAGE: &str = "README.md";

/// The page of all repeated figures, which gets a filter.
pub const FIGURES_PAGE: &str = "reports/figures.md";

/// The list of all claims, which has no Markdown source.
const CLAIMS_PAGE: &str = "site-claims.html";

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

/// Writes the site of the repository in `root` into `folder`, and returns the number of files written.
///
/// It has every file that is reachable from `README.md`, the navigation bar, the races and `also`. The files of an
/// earlier site for whose path `is_kept` holds stay as they are, and their links are not followed.
///
/// # Errors
/// A folder that holds something other than a site; a file that cannot be read or written.
pub fn build(
    root: &Path,
    folder: &Path,
    papers: &[Paper<'_>],
    pictures: &Pictures,
    also: &[&str],
    is_kept: &dyn Fn(&str) -> bool,
) -> Result<usize> {
    let site = Site::new(root, papers, pictures)?;
    let mut folder = Folder::open(folder)?;
    write_assets(&mut folder, root, pictures)?;

    let mut seen = starting_pages(root, also);
    if !is_kept(CLAIMS_PAGE) {
        let page = claims::page(&site.templates, papers)?;
        let links = page.links.iter().cloned();
        seen.extend(links.filter(|path| root.join(path).is_file()));
        folder.write(CLAIMS_PAGE, site.frame(CLAIMS_PAGE, page)?.as_bytes())?;
    }

    let mut pending: Vec<String> = seen.iter().cloned().collect();
    while let Some(path) = pending.pop() {
        let site_path = links::html(&path);
        if is_kept(&site_path) {
            continue;
        }

        let mut bytes = fs::read(root.join(&path)).with_context(|| path.clone())?;
        let is_page = site_path != path;
        if is_page {
            let text = String::from_utf8(bytes).with_context(|| path.clone())?;
            let page = site.convert(&path, &text)?;
            for link in &page.links {
                if seen.insert(link.clone()) {
                    pending.push(link.clone());
                }
            }
            bytes = site.frame(&path, page)?.into();
        } else if has_extension(&path, "svg") {
            bytes = links::rewrite_svg_links(&String::from_utf8_lossy(&bytes)).into();
        }
        folder.write(&site_path, &bytes)?;
    }
    folder.finish(is_kept)
}

/// Writes the style sheets, the script, and the data and wide version of each figure in `root`.
fn write_assets(folder: &mut Folder<'_>, root: &Path, pictures: &Pictures) -> Result<()> {
    folder.write("site.css", include_bytes!("../assets/site.css"))?;
    let script = include_str!("../assets/site.js").replacen("CHART_LOOKS", &chart_looks(), 1);
    folder.write("site.js", script.as_bytes())?;
    folder.write("formula.css", &formula::style_sheet())?;

    let has_figure = |path: &str| root.join(format!("{path}.svg")).is_file();
    for (path, numbers) in pictures.iter().filter(|(path, _)| has_figure(path)) {
        folder.write(&format!("{path}.csv"), &numbers.csv)?;
        folder.write(&links::wide(path), numbers.wide.as_bytes())?;
    }
    Ok(())
}

/// Returns the pages that the site has even if nothing links to them.
fn starting_pages(root: &Path, also: &[&str]) -> BTreeSet<String> {
    let mut pages: BTreeSet<String> = NAVIGATION
        .iter()
        .map(|(page, _)| *page)
        .chain([papers::OVERVIEW, papers::CLAIMS_TABLE])
        .filter(|page| root.join(page).is_file())
        .map(str::to_owned)
        .collect();
    pages.insert(FRONT_PAGE.to_owned());
    pages.extend(also.iter().copied().map(str::to_owned));
    pages.extend(papers::races(root).into_values());
    pages
}

/// The inputs that all pages share.
struct Site<'a> {
    root: &'a Path,
    papers: &'a [Paper<'a>],
    pictures: &'a Pictures,
    templates: Environment<'static>,
    /// The path and the label of each link in the navigation bar.
    navigation: Vec<(String, &'static str)>,
}

impl<'a> Site<'a> {
    fn new(root: &'a Path, papers: &'a [Paper<'a>], pictures: &'a Pictures) -> Result<Self> {
        let navigation = NAVIGATION
            .iter()
            .filter(|(page, _)| root.join(page).is_file())
            .map(|(page, name)| (links::html(page), *name))
            .collect();
        Ok(Self {
            root,
            papers,
            pictures,
            templates: templates()?,
            navigation,
        })
    }

    /// Converts a Markdown page or a Rust source to HTML.
    fn convert(&self, path: &str, text: &str) -> Result<markdown::Page> {
        let to_html = |text: &str| markdown::convert(self.root, path, text, self.pictures);
        if has_extension(path, "rs") {
            return Ok(to_html(&code::source_page(path, text)));
        }
        if path == FIGURES_PAGE {
            let mut page = to_html(text);
            let filter = self.templates.get_template("figures.html")?.render(())?;
            page.html = page.html.replacen("</h1>", &format!("</h1>\n{filter}"), 1);
            return Ok(page);
        }
        if path != FRONT_PAGE {
            return Ok(to_html(text));
        }

        let mut page = to_html(&front::arranged(text));
        let cards = papers::cards(&self.templates, self.root, self.papers)?;
        page.html = page.html.replacen(front::PAPERS, &cards, 1);
        Ok(page)
    }

    /// Makes a complete document of a page, with the navigation bar.
    fn frame(&self, path: &str, page: markdown::Page) -> Result<String> {
        let view = PageView {
            has_formula: page.has_formula(),
            title: page.title,
            body: page.html,
            up: links::path_to_root(path),
            here: links::html(path),
            head: &self.navigation,
        };
        Ok(self
            .templates
            .get_template("page.html")?
            .render(Serde(view))?)
    }
}

fn has_extension(path: &str, extension: &str) -> bool {
    Path::new(path).extension() == Some(extension.as_ref())
}

fn templates() -> Result<Environment<'static>> {
    let mut templates = Environment::new();
    templates.set_auto_escape_callback(|_| AutoEscape::Html);
    let mut syntax = SyntaxConfig::builder();
    templates.set_syntax(syntax.trim_blocks(true).lstrip_blocks(true).build()?);
    templates.add_template("page.html", include_str!("../templates/page.html.j2"))?;
    templates.add_template("papers.html", include_str!("../templates/papers.html.j2"))?;
    templates.add_template("claims.html", include_str!("../templates/claims.html.j2"))?;
    templates.add_template("figures.html", include_str!("../templates/figures.html.j2"))?;

    // The script normalises a query by these rules, which are written as `from=to` and separated by spaces.
    let rules = SEARCH_REPLACEMENTS
        .iter()
        .map(|(from, to)| format!("{from}={to}"));
    templates.add_global("replacements", rules.collect::<Vec<_>>().join(" "));
    templates.add_global("claims_page", CLAIMS_PAGE);
    Ok(templates)
}
