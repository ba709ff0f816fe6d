//! LaTeX export: booktabs tables and pgfplots figures that compile with pdfLaTeX.
//!
//! [`Document::of_results`] covers a whole report. [`Table`] and [`LinePlot`] build further parts. All
//! text passed to them is plain text and is escaped, apart from code spans, and formulas such as ``$`x^2`$``.
//!
//! ```
//! use harness_report::latex::{Column, Document, LinePlot, Table};
//!
//! let mut table = Table::new("Scores", [("Method", Column::Left), ("Score", Column::Right)]);
//! table.row(["top_k", "1.90 [1.85, 1.95]"]);
//! let mut plot = LinePlot::new("Convergence", "gradients", "error").log_y();
//! plot.line("top_k", [(1.0, 1.0), (64.0, 0.01)]);
//!
//! let mut document = Document::new("My race");
//! document.table("scores", &table);
//! document.plot("convergence", &plot);
//! let files = document.files();
//! assert!(String::from_utf8_lossy(&files["tables/scores.tex"]).contains(r"top\_k & 1.90"));
//! assert!(files.contains_key("main.tex") && files.contains_key("figures/convergence.tex"));
//! ```

mod axis;
mod plot;
mod race;
mod results;
mod study;
mod table;
mod text;

use std::fmt::Write as _;

pub use self::plot::LinePlot;
pub use self::table::{Column, Table};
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
}

impl Document {
    /// Creates an empty document.
    pub fn new(title: &str) -> Self {
        Self {
            title: title.to_owned(),
            parts: Vec::new(),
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

    /// Appends the tables and figures of another document.
    pub fn append(&mut self, other: Self) {
        self.parts.extend(other.parts);
    }

    /// Returns all files, by their paths relative to the export folder.
    pub fn files(&self) -> Files {
        let mut files = Files::from([("preamble.tex".to_owned(), PREAMBLE.into())]);
        let mut inputs = String::new();
        for (index, (path, source)) in self.parts.iter().enumerate() {
            if index > 0 && index % PARTS_PER_FLUSH == 0 {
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
             \\begin{{document}}\n\
             \\section*{{{}}}\n\
             {inputs}\
             \\end{{document}}\n",
            text::escape_with_code_spans(&self.title)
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
fn caption(text: &str, label: &str, float_index: usize) -> String {
    if float_index == 0 {
        format!(
            "\\caption{{{}}}\n\\label{{{label}}}\n",
            text::escape_with_code_spans(text)
        )
    } else {
        let title = text.split_once(". ").map_or(text, |(title, _)| title);
        let title = text::escape_with_code_spans(title.trim_end_matches('.'));
        format!("\\caption{{{title} (continued).}}\n")
    }
}
