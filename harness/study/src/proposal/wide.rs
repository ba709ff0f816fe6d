//! Recognises tables with a column per method, task, seed or fold.

use std::collections::BTreeSet;
use std::path::Path;

use super::Proposal;
use super::candidate::{Candidate, filled};
use super::members::{has_result, members};
use crate::columns::Columns;
use crate::names::Name;
use crate::pattern::Pattern;

/// The columns of results in scikit-learn's `cv_results_`.
const SEARCH: &str = "split{fold}_{metric}";

/// The columns of results in a wide table.
pub(super) struct Wide {
    pattern: String,
    members: BTreeSet<String>,
    /// The other columns of the file.
    others: Vec<String>,
    metric: String,
    /// The column that labels the rows, unless they are methods.
    label: Option<String>,
}

/// Returns `None` for a table with one column per metric.
pub(super) fn detect(columns: &Columns, path: &Path) -> Option<Wide> {
    let all: Vec<Candidate<'_>> = filled(columns)
        .filter(|candidate| {
            candidate.is_numeric || candidate.is_placeholder || !candidate.name.is_incidental()
        })
        .collect();
    let has_methods = all
        .iter()
        .any(|candidate| candidate.name.is_method() && !candidate.is_numeric);

    let (pattern, members) = if let Some(numbered) = numbered_members(&all) {
        numbered
    } else {
        let pattern = if has_methods { "{task}" } else { "{method}" };
        (pattern.to_owned(), members(&all, has_methods)?)
    };
    let members: BTreeSet<String> = members
        .iter()
        .map(|member| member.column.name.clone())
        .collect();
    let others = columns
        .all
        .iter()
        .map(|column| column.name.clone())
        .filter(|name| !members.contains(name))
        .collect();

    let label = if pattern == SEARCH || pattern == "{task}" {
        None
    } else {
        all.iter().find(|candidate| {
            !candidate.is_numeric && !candidate.is_placeholder && !candidate.name.is_method()
        })
    };
    Some(Wide {
        pattern,
        members,
        others,
        metric: metric_name(path),
        label: label.map(|label| label.column.name.clone()),
    })
}

/// Returns the pattern and the columns of a table with a column per seed or fold.
fn numbered_members<'a, 'c>(all: &'a [Candidate<'c>]) -> Option<(String, Vec<&'a Candidate<'c>>)> {
    let numeric = all
        .iter()
        .filter(|candidate| candidate.is_numeric && !candidate.is_placeholder);
    let mut patterns = vec![SEARCH.to_owned()];
    if !has_result(all) {
        patterns.extend(
            numeric
                .clone()
                .find_map(|candidate| numbered_pattern(&candidate.column.name)),
        );
    }

    patterns.into_iter().find_map(|pattern| {
        let matcher = Pattern::new(&pattern);
        let members: Vec<_> = numeric
            .clone()
            .filter(|candidate| {
                let readings = matcher.matches(&candidate.column.name, &[]);
                readings
                    .first()
                    .is_some_and(|values| values[0].1.parse::<u32>().is_ok())
            })
            .collect();
        (members.len() > 1).then_some((pattern, members))
    })
}

/// Returns `run_{seed}` for `run_1`; `None` if a name does not end in the number of a seed or fold.
fn numbered_pattern(name: &str) -> Option<String> {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let word = Name::new(stem);
    let role = if word.is_fold() { "fold" } else { "seed" };
    let is_index = stem.is_empty() || word.is_fold() || word.is_seed() || word.is_run();
    (stem != name && is_index).then(|| format!("{stem}{{{role}}}"))
}

/// Names the metric of a wide table. The file's name may say what was measured, as in `accuracy.csv`.
fn metric_name(path: &Path) -> String {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let direction = Name::new(&stem).higher_is_better();
    stem.split(|c: char| !c.is_alphanumeric())
        .rfind(|word| direction.is_some() && Name::new(word).higher_is_better() == direction)
        .unwrap_or("value")
        .to_owned()
}

impl Wide {
    /// Unpivots the table.
    pub(super) fn apply(
        &self,
        columns: &mut Columns,
        proposal: &mut Proposal,
    ) -> Result<(), String> {
        let has_steps = self.others.iter().any(|name| Name::new(name).is_step());
        columns.unpivot(
            &self.pattern,
            &self.metric,
            &|name| !self.members.contains(name),
            has_steps,
        )?;
        // The label is certainly an axis.
        columns.placeholders.extend(self.label.clone());
        proposal.columns = Some(self.pattern.clone());

        let role = Pattern::new(&self.pattern).placeholders().remove(0);
        if self.pattern == format!("{{{role}}}") {
            let names = self.members.iter().cloned().collect::<Vec<_>>().join(", ");
            proposal.unconfirmed.push(format!(
                "The table is taken to have a column per {role}: {names} (columns)."
            ));
        }
        Ok(())
    }

    /// Returns whether a column of the unpivoted table can be a metric.
    pub(super) fn allows_metric(&self, column: &str) -> bool {
        self.pattern == SEARCH || column == self.metric
    }

    /// Takes the rows as tasks, unless another column names them.
    pub(super) fn choose_tasks(&self, proposal: &mut Proposal) {
        if proposal.tasks.is_none() && proposal.axes.len() > 1 {
            let is_axis = |label: &String| proposal.axes.iter().any(|axis| axis.0 == *label);
            proposal.tasks = self.label.clone().filter(is_axis);
        }
    }

    /// Lists the columns that match the pattern but have no role. That of `directions` has been read already.
    pub(super) fn ignore_others(self, proposal: &mut Proposal, directions: Option<&str>) {
        let pattern = Pattern::new(&self.pattern);
        let is_ignored =
            |name: &String| !proposal.uses(name) && !pattern.matches(name, &[]).is_empty();
        proposal.ignore = self.others.into_iter().filter(is_ignored).collect();

        let doubtful = proposal
            .ignore
            .iter()
            .filter(|name| Some(name.as_str()) != directions);
        let names = doubtful.cloned().collect::<Vec<_>>().join(", ");
        if !names.is_empty() {
            proposal
                .unconfirmed
                .push(format!("These columns are not compared: {names} (ignore)."));
        }
    }
}
