//! The headings and phrases that a study's tables and captions share.

use harness_study_core::{Field, Study};

/// The text of an empty cell.
pub(crate) const MISSING: &str = "–";

/// Returns a metric's header: the name that the user gave it, or else its column and direction.
pub(crate) fn heading(study: &Study, metric: &Field) -> String {
    match study.display(&metric.column) {
        name if name == metric.column => with_direction(study, metric),
        name => name.to_owned(),
    }
}

pub(crate) fn with_direction(study: &Study, metric: &Field) -> String {
    let better = if metric.higher_is_better {
        "higher"
    } else {
        "lower"
    };
    format!("{} ({better} is better)", study.display(&metric.column))
}

/// Returns the heading of an axis: its column, or its role if the corner of a table gave it no name, as in `column 1`,
/// `Unnamed: 0` or `folds:`.
pub(crate) fn axis_heading(study: &Study, axis: &Field, role: &str) -> String {
    let stem = axis.name.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_unnamed = ["column-", "unnamed-"].contains(&stem) || axis.column.ends_with(':');
    match study.display(&axis.column) {
        name if is_unnamed && name == axis.column => study.display(role).to_owned(),
        name => name.to_owned(),
    }
}

/// Names a quantity with the point of a run at which it is read, as the start of a caption.
pub(crate) fn scored(study: &Study, quantity: &str) -> String {
    let colon = if study.scores_final_value() { "" } else { ":" };
    format!("{}{colon} {quantity}", study.score_name())
}

/// Says that only some items are shown, after a space; empty if all are.
pub(crate) fn best_of(shown: usize, all: usize, items: &str) -> String {
    if shown < all {
        format!(" Only the best {shown} of {all} {items} are shown.")
    } else {
        String::new()
    }
}
