//! The passages that qualify the verdicts, as LaTeX.

use harness_formats::error::ReportError;

use super::{Column, Document, Table, escape, escape_with_code_spans, file_name};
use crate::page::{Block, Qualification, plain_citation};
use crate::results::{Results, file_stem};

/// The topics whose tables follow that of the claims, with their captions.
const TABLES: [(&str, &str); 2] = [
    ("statements", "The paper's statements and our results."),
    ("published", "Published and reproduced."),
];
/// The fraction of the line that the columns of such a table share.
const TABLE_WIDTH: f64 = 0.86;

impl Document {
    /// Puts the citation, the answer and the repeated figures before the table of claims. The published numbers, the
    /// notes on each claim and the deviations follow it. A variant has no answer.
    ///
    /// # Errors
    /// [`ReportError::Template`], which is a bug.
    pub fn qualified(
        mut self,
        results: &Results<'_>,
        is_variant: bool,
    ) -> Result<Self, ReportError> {
        let claims = self
            .parts
            .iter()
            .position(|(path, _)| path == "tables/claims");
        if claims.is_none() && results.manifest.curves.is_empty() {
            return Ok(self);
        }
        let all = results.qualifications(is_variant)?;
        let later = self.parts.split_off(claims.unwrap_or(0));
        let (repeated, mut later): (Vec<_>, Vec<_>) = later
            .into_iter()
            .partition(|(path, _)| shows_published(results, path));

        if results.manifest.is_paper() && !is_variant {
            self.text("citation", "", &citation(results));
        }
        let general = all.iter().filter(|it| it.claim.is_none());
        let paragraphs = general.filter_map(|it| match &it.block {
            Block::Paragraph(text) => Some(escape_with_code_spans(text) + "\n\n"),
            Block::Table(_) => None,
        });
        self.text("answer", "", &paragraphs.collect::<String>());
        self.tables_of(&all, "figures", "The paper's figures and ours.");
        if !repeated.is_empty() {
            // Otherwise the tables of claims could float in front of the figures.
            self.parts.extend(repeated);
            self.page_breaks.push(self.parts.len());
        }
        self.parts.extend(claims.map(|_| later.remove(0)));
        for (topic, caption) in TABLES {
            self.tables_of(&all, topic, caption);
        }

        let notes = results.manifest.claims.iter().filter_map(|claim| {
            let own = all.iter().filter(|it| it.claim.as_ref() == Some(&claim.id));
            let lines: Vec<String> = own.flat_map(|it| it.block.lines()).collect();
            let (id, text) = (escape(&claim.id), escape_with_code_spans(&lines.join(" ")));
            (!lines.is_empty())
                .then(|| format!("\\noindent\\textbf{{{id}.}} {text}\\par\\smallskip\n"))
        });
        self.text(
            "qualifications",
            "Notes on the claims",
            &notes.collect::<String>(),
        );

        let deviations = results.deviations().map(|(claims, text)| {
            let claims = if claims.is_empty() {
                "every claim".to_owned()
            } else {
                claims.join(", ")
            };
            let (text, claims) = (escape_with_code_spans(&text), escape(&claims));
            format!("\\noindent {text} ({claims})\\par\\smallskip\n")
        });
        self.text(
            "deviations",
            "Deviations from the paper",
            &deviations.collect::<String>(),
        );
        self.parts.append(&mut later);
        Ok(self)
    }

    /// Appends `tables/NAME.tex` with paragraphs, which can run over several pages, unless there are none.
    fn text(&mut self, name: &str, heading: &str, paragraphs: &str) {
        if paragraphs.is_empty() {
            return;
        }
        let heading = match heading {
            "" => String::new(),
            _ => format!("\\subsection*{{{heading}}}\n"),
        };
        self.part(
            format!("tables/{name}"),
            format!("{heading}{{\\sloppy\n{paragraphs}}}\n"),
        );
    }

    /// Appends the tables of a topic. Each column's width grows with the square root of its longest text.
    fn tables_of(&mut self, all: &[Qualification], topic: &str, caption: &str) {
        let tables = all.iter().filter_map(|it| match &it.block {
            Block::Table(rows) if it.topic == topic => rows.split_first(),
            _ => None,
        });
        for (index, (header, rows)) in tables.enumerate() {
            let weights = header.iter().enumerate().map(|(column, name)| {
                let cells = rows.iter().filter_map(|row| row.get(column));
                let longest = cells.chain([name]).map(String::len).max();
                (longest.unwrap_or(1) as f64).sqrt()
            });
            let total: f64 = weights.clone().sum();
            let widths =
                weights.map(|weight| (100.0 * TABLE_WIDTH * weight / total).round() / 100.0);

            let mut table = Table::new(caption, header.iter().zip(widths.map(Column::Wrapped)));
            rows.iter().for_each(|row| table.row(row));
            match index {
                0 => self.table(topic, &table),
                _ => self.table(&format!("{topic}_{}", index + 1), &table),
            }
        }
    }
}

/// Returns the paragraph that names a paper's authors and venue; empty if it has neither.
fn citation(results: &Results<'_>) -> String {
    match plain_citation(results.manifest) {
        text if text.is_empty() => text,
        text => format!(
            "\\noindent {}\\par\\medskip\n",
            escape_with_code_spans(&text)
        ),
    }
}

/// Returns whether the part with this path is a figure with published points.
fn shows_published(results: &Results<'_>, path: &str) -> bool {
    results.figure_rows().any(|(spec, figure, _)| {
        let name = file_name(&file_stem(&spec.name, &figure.id));
        figure.published.is_some() && path.strip_prefix("figures/") == Some(&name)
    })
}
