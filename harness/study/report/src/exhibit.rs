//! The tables and figures that a study's page and its LaTeX export share.

use std::collections::BTreeSet;

use harness_formats::escape::escape_literal;
use harness_report::figure::Plot;
use minijinja::{Value, context};

use crate::figure::Sketch;

/// A table or figure. All of its text is plain.
pub(crate) struct Exhibit {
    /// The name of its file.
    pub(crate) id: String,
    pub(crate) caption: String,
    pub(crate) content: Content,
}

/// The content of an exhibit.
pub(crate) enum Content {
    Table(Table),
    Sketch(Sketch),
    Plot(Box<Plot>),
}

/// A table of labels and numbers.
#[derive(Default)]
pub(crate) struct Table {
    /// The first is the header.
    pub(crate) rows: Vec<Vec<String>>,
    /// The number of columns before the numbers.
    pub(crate) labels: usize,
    /// The row and column of each bold cell.
    pub(crate) bold: BTreeSet<(usize, usize)>,
    /// Whether the last row summarises the others.
    pub(crate) has_footer: bool,
}

impl Exhibit {
    pub(super) fn new(id: impl Into<String>, caption: String, content: Content) -> Self {
        Self {
            id: id.into(),
            caption,
            content,
        }
    }

    /// Returns the template data.
    pub(super) fn view(&self) -> Value {
        let table = match &self.content {
            Content::Table(table) => Some(table_view(table)),
            Content::Sketch(_) | Content::Plot(_) => None,
        };
        let title = self
            .caption
            .split(['.', ',', ';'])
            .next()
            .map(escape_literal);
        let caption = escape_literal(&self.caption).replace(" %", "&nbsp;%");
        context! { id => &self.id, title, caption, table }
    }
}

/// Returns a table's cells as Markdown.
fn table_view(Table { rows, bold, .. }: &Table) -> Value {
    let rows = rows.iter().enumerate().map(|(row, cells)| {
        let cells = cells.iter().enumerate().map(|(column, text)| {
            let text = escape_literal(text);
            if bold.contains(&(row, column)) {
                format!("**{text}**")
            } else {
                text
            }
        });
        cells.collect::<Value>()
    });
    rows.collect()
}
