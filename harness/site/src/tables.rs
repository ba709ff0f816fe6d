//! Responsive tables: on a phone, tables of sentences and wide tables are stacked.

use pulldown_cmark::{Alignment, Event, Tag, TagEnd};

use crate::formula::unbreakable;
use crate::html::escaped;
use crate::markdown::raw;

/// A table is stacked if one of its texts has more bytes than this.
const STACK_THRESHOLD: usize = 50;
/// A table is also stacked if it needs more characters than a phone shows in one line.
const PHONE_CHARACTERS: usize = 38;
/// The padding and border of a column, in characters.
const COLUMN_PADDING: usize = 2;

/// The state of the current table.
#[derive(Debug, Default)]
pub(crate) struct Tables {
    /// The label of each column in a stacked table; empty otherwise.
    labels: Vec<String>,
    /// The current column in the body of a stacked table.
    column: Option<usize>,
    alignments: Vec<Alignment>,
}

impl Tables {
    /// Handles the events of a table and returns any other event.
    pub(crate) fn event<'e>(
        &mut self,
        event: Event<'e>,
        rest: &[Event<'e>],
        out: &mut Vec<Event<'e>>,
    ) -> Option<Event<'e>> {
        match event {
            Event::Start(Tag::Table(ref alignments)) => {
                self.alignments.clone_from(alignments);
                self.labels = labels(rest);
                let stacked = if self.labels.is_empty() {
                    ""
                } else {
                    " stacked"
                };
                // `tabindex` allows scrolling by keyboard.
                let wrapper = format!(
                    "<div class=\"wide{stacked}\" role=\"group\" aria-label=\"Table\" tabindex=\"0\">"
                );
                out.extend([raw(wrapper), event]);
            }
            Event::End(TagEnd::Table) => {
                self.column = None;
                out.extend([event, raw("</div>".to_owned())]);
            }
            Event::Start(Tag::TableRow) => {
                self.column = (!self.labels.is_empty()).then_some(0);
                out.push(event);
            }
            Event::Start(Tag::TableCell) if self.column.is_some() => {
                let column = self.column?;
                self.column = Some(column + 1);
                out.push(raw(self.open_cell(column)));
            }
            Event::End(TagEnd::TableCell) if self.column.is_some() => {
                out.push(raw("</td>".to_owned()));
            }
            other => return Some(other),
        }
        None
    }

    /// Returns the opening tag of a cell in a stacked table, which carries its column's label.
    fn open_cell(&self, column: usize) -> String {
        let class = match self.alignments.get(column) {
            Some(Alignment::Right) => " class=\"right\"",
            _ => "",
        };
        match self.labels.get(column) {
            Some(label) if !label.is_empty() => {
                format!("<td{class} data-label=\"{}\">", escaped(label))
            }
            _ => format!("<td{class}>"),
        }
    }
}

/// Returns the column labels of a stacked table; none for other tables.
fn labels(table: &[Event<'_>]) -> Vec<String> {
    let content = table
        .iter()
        .take_while(|event| !matches!(event, Event::End(TagEnd::Table)));
    let has_sentence = content
        .clone()
        .any(|event| matches!(event, Event::Text(text) if text.len() > STACK_THRESHOLD));
    if !has_sentence && min_width(content) <= PHONE_CHARACTERS {
        return Vec::new();
    }

    let mut names: Vec<String> = Vec::new();
    for event in table {
        match (event, names.last_mut()) {
            (Event::End(TagEnd::TableHead), _) => break,
            (Event::Start(Tag::TableCell), _) => names.push(String::new()),
            (Event::Text(text) | Event::Code(text) | Event::InlineMath(text), Some(name)) => {
                name.push_str(text);
            }
            _ => {}
        }
    }
    names
}

/// Returns a table's width in characters if its cells wrap at every space.
fn min_width<'a>(table: impl Iterator<Item = &'a Event<'a>>) -> usize {
    let mut widths = Vec::new();
    let mut column = 0;
    let mut cell = String::new();
    for event in table {
        match event {
            Event::Start(Tag::TableRow) => column = 0,
            Event::Text(text) | Event::Code(text) => cell.push_str(&unbreakable(text)),
            Event::End(TagEnd::TableCell) => {
                widths.resize(widths.len().max(column + 1), 0);
                for word in std::mem::take(&mut cell).split(' ') {
                    widths[column] = word.chars().count().max(widths[column]);
                }
                column += 1;
            }
            _ => {}
        }
    }
    widths.iter().map(|width| width + COLUMN_PADDING).sum()
}
