//! Recognises columns that number or identify the rows.

use harness_cell::user_file::excerpt;

use crate::column::Column;
use crate::names::has_part;
use crate::options::Options;

/// With fewer rows, a feature could be 1, 2, 3 by chance.
const FEW_ROWS: usize = 5;

/// Words in a name that mark an identifier.
const ID_WORDS: [&str; 5] = ["id", "uid", "uuid", "guid", "identifier"];
/// Words in a name that an identifier or a feature could have.
const ID_HINTS: [&str; 8] = ["no", "nr", "num", "number", "key", "code", "index", "idx"];
/// Names of a column that counts the rows.
const COUNTER_NAMES: [&str; 7] = ["no", "no.", "nr", "nr.", "row", "obs", "#"];

/// Evidence about a column from the rest of the table.
#[derive(Clone, Copy)]
pub(crate) struct ColumnContext {
    /// Whether no column before it was kept.
    pub(crate) is_first: bool,
    /// Whether the table has a header.
    pub(crate) has_names: bool,
    /// Whether a column is named `Y`.
    pub(crate) has_y: bool,
}

/// The treatment of a column.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ColumnDecision {
    Keep,
    /// Keep it, with this note.
    Warn(String),
    /// Drop it, with this note.
    Drop(String),
    /// The user must decide.
    Ask(String),
}

/// Returns whether pandas or R gives this name to an index.
pub(crate) fn is_index_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["rownames", "row.names", "row_names", "rowname"].contains(&&*name)
        || name.starts_with("unnamed: ")
        || name.starts_with("__index_level_")
}

/// Decides whether a column is a feature, or only numbers or identifies the rows.
pub(crate) fn decide_column(
    column: &Column,
    context: ColumnContext,
    options: &Options,
) -> ColumnDecision {
    let name = column.name_or_empty();
    let number = column.place;
    let shown = if name.is_empty() {
        format!("unnamed column {number}")
    } else {
        format!("column `{}`", excerpt(name))
    };
    let has_rows = column.rows() >= FEW_ROWS;
    let counts = has_rows && column.counts_rows();
    let what = if counts { "numbers" } else { "identifies" };
    let drop = || ColumnDecision::Drop(format!("ignored {shown}, which {what} the rows"));

    match options.row_numbers {
        _ if column.is_feature => return ColumnDecision::Keep,
        Some(true) if number == 1 => return drop(),
        Some(_) => return ColumnDecision::Keep,
        None if is_index_name(name) => return drop(),
        None => {}
    }

    if name.is_empty() && context.is_first {
        if context.has_names && (counts || column.is_text() || column.are_all_different()) {
            return drop();
        }
        if context.has_names || counts {
            return ColumnDecision::Ask(format!(
                "{shown} could be row numbers or a feature; delete it or name it{}",
                options.or_option("pass `row-numbers=yes` or `row-numbers=no`")
            ));
        }
    }

    let lower_case = name.to_ascii_lowercase();
    let is_id = has_part(name, &ID_WORDS) || lower_case == "index" || lower_case == "idx";
    // R reads an unnamed column as `X`.
    let is_counter = (name == "X" && !context.has_y) || COUNTER_NAMES.contains(&&*lower_case);
    if (is_id && has_rows && column.are_all_different()) || (is_counter && counts) {
        return drop();
    }

    let may_be_id = context.is_first || lower_case.ends_with("id") || has_part(name, &ID_HINTS);
    let doubt = if counts {
        "numbers the rows"
    } else if (is_id && column.is_numeric())
        || (may_be_id && column.rows() >= 2 * FEW_ROWS && column.are_mostly_distinct_integers())
    {
        "may be an identifier"
    } else {
        return ColumnDecision::Keep;
    };

    let remedy = if options.can_be_given {
        format!(" (`without={}` drops it)", column.selector())
    } else {
        String::new()
    };
    ColumnDecision::Warn(format!("{shown} {doubt} but is kept{remedy}"))
}
