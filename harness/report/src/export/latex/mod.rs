//! LaTeX export: booktabs tables and pgfplots figures that compile with pdfLaTeX.
//!
//! A [`Document`] is a list of parts, such as a [`Table`] or a [`LinePlot`]. All text passed to them is plain text
//! and is escaped, apart from code spans, and formulas such as ``$`x^2`$``.

mod axis;
mod experiments;
mod plot;
mod qualifications;
mod results;
mod table;
mod text;

use std::fmt::Write as _;

pub use self::plot::LinePlot;
pub use self::results::{ClaimsLayout, smoke_warning};
pub use self::table::{Column, Table};
pub use self::text::{escape, escape_with_code_spans};
use crate::files::Files;

/// Packages, colours and styles that the tables and figures need.
const PREAMBLE: &str = include_str!("preamble.tex");
/// LaTeX can hold back only a limited number of floats, so they are flushed after this many parts.
const PARTS_PER_FLUSH: usize = 8;

/// Tables and figures, each in its own file, and a `main.tex` that inputs them in order.
#[derive(Clone, Debug)]
pub struct Document {
    title: String,
    /// Paths without `.tex`, and contents.
    parts: Vec<(String, String)>,
    /// The number of parts that were moved to the front.
    leading: usize,
    /// The indices of the parts that start a page.
    page_breaks: Vec<usize>,
}

impl Document {
    /// Creates an empty document with a manifest's title.
    pub fn new(title: &str) -> Self {
        Self {
            title: text::with_formulas(title),
            parts: Vec::new(),
            leading: 0,
            page_breaks: Vec::new(),
        }
    }

    /// Appends `tables/NAME.tex`, labelled `tab:NAME`.
    pub fn table(&mut self, name: &str, table: &Table) {
        let name = file_name(name);
        let source = table.source(&format!("tab:{name}"));
        self.parts.push((format!("tables/{name}"), source));
    }

    /// Appends `figures/NAME.tex`, labelled `fig:NAME`.
    pub fn plot(&mut self, name: &str, plot: &LinePlot) {
        let name = file_name(name);
        let source = plot.source(&format!("fig:{name}"));
        self.parts.push((format!("figures/{name}"), source));
    }

    /// Appends `PATH.tex` with this LaTeX source.
    pub fn part(&mut self, path: String, source: String) {
        self.parts.push((path, source));
    }

    /// Moves the latest part to the front, behind those that were moved before it.
    fn lead_with_last(&mut self) {
        self.parts[self.leading..].rotate_right(1);
        self.leading += 1;
    }

    /// Returns all files, by their paths relative to the export folder.
    pub fn files(&self) -> Files {
        let mut files = Files::from([("preamble.tex".to_owned(), PREAMBLE.into())]);
        let mut inputs = String::new();
        for (index, (path, source)) in self.parts.iter().enumerate() {
            if index > 0 && index % PARTS_PER_FLUSH == 0 || self.page_breaks.contains(&index) {
                inputs.push_str("\\clearpage\n");
            }
            let _ = writeln!(inputs, "\\input{{{path}}}");
            files.insert(format!("{path}.tex"), source.clone().into_bytes());
        }

        let main = format!(
            "% Compile with: pdflatex main\n\
             \\documentclass{{article}}\n\
             \\usepackage[a4paper,margin=2.5cm]{{geometry}}\n\
             \\IfFileExists{{lmodern.sty}}{{\\usepackage{{lmodern}}}}{{}}\n\
             \\input{{preamble}}\n\
             % Tables and figures may fill a page.\n\
             \\renewcommand{{\\textfraction}}{{0}}\n\
             \\begin{{document}}\n\
             \\section*{{{}}}\n\
             {inputs}\
             \\end{{document}}\n",
            escape_with_code_spans(&self.title)
        );
        files.insert("main.tex".to_owned(), main.into_bytes());
        files
    }
}

/// Replaces characters that are unsafe in a file name or a label.
fn file_name(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-")
}

/// Returns the caption and label of a float. LaTeX cannot break a float across pages, so long content
/// takes several, of which only the first has the full caption.
pub fn caption(text: &str, label: &str, float_index: usize) -> String {
    if float_index == 0 {
        format!(
            "\\caption{{{}}}\n\\label{{{label}}}\n",
            escape_with_code_spans(text)
        )
    } else {
        let title = text.split_once(". ").map_or(text, |(title, _)| title);
        let title = escape_with_code_spans(title.trim_end_matches('.'));
        format!("\\caption{{{title} (continued).}}\n")
    }
}
