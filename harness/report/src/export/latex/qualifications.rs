//! The passages that qualify the verdicts, as LaTeX.

use harness_formats::error::ReportError;

use super::{Column, Document, Table, escape, escape_with_code_spans};
use crate::page::{Block, Qualification};
use crate::results::Results;

/// The topics that have a table, with its caption.
const TABLES: [(&str, &str); 3] = [
    ("statements", "The paper's statements and our results."),
    ("figures", "The paper's figures and ours."),
    ("published", "Published and reproduced."),
];
/// The fraction of the line that the columns of such a table share.
const TABLE_WIDTH: f64 = 0.86;

impl Document {
    /// Surrounds the table of claims, if there is one, with the answer, the published numbers, the notes on each claim
    /// and the deviations. A variant has no answer.
    ///
    /// # Errors
    /// [`ReportError::Template`], which is a bug.
    pub fn qualified(
        mut self,
        results: &Results<'_>,
        is_variant: bool,
    ) -> Result<Self, ReportError> {
        let Some(index) = self
            .parts
            .iter()
            .position(|(path, _)| path == "tables/claims")
        else {
            return Ok(self);
        };
        let all = results.qualifications(is_variant)?;
        let mut later = self.parts.split_off(index);

        let general = all.iter().filter(|it| it.claim.is_none());
        let paragraphs = general.filter_map(|it| match &it.block {
            Block::Paragraph(text) => Some(escape_with_code_spans(text) + "\n\n"),
            Block::Table(_) => None,
        });
        self.text("answer", "", &paragraphs.collect::<String>());
        self.parts.push(later.remove(0));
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
