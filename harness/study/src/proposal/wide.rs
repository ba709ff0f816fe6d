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
pub(super) const METHODS: &str =
    "method model algorithm algo optimiser optimizer estimator classifier agent approach";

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
        .any(|candidate| candidate.name.has(METHODS) && !candidate.is_numeric);
    let label = all.iter().find(|candidate| {
        !candidate.is_numeric && !candidate.is_placeholder && !candidate.name.has(METHODS)
    });
    let numeric = all
        .iter()
        .filter(|candidate| candidate.is_numeric && !candidate.is_placeholder);
    let matching = |pattern: &str, is_member: &dyn Fn(&str) -> bool| -> Vec<&Candidate<'_>> {
        let pattern = Pattern::new(pattern);
        let is_match = |name: &str| {
            pattern
                .matches(name, &[])
                .first()
                .is_some_and(|values| is_member(&values[0].1))
        };
        numeric
            .clone()
            .filter(|candidate| is_match(&candidate.column.name))
            .collect()
    };
    let is_integer = |text: &str| text.parse::<u32>().is_ok();
    let numbered = numeric.clone().find_map(|candidate| {
        let name = &candidate.column.name;
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
        let word = Name::new(stem);
        let role = if word.is_fold() { "fold" } else { "seed" };
        let is_index = stem.is_empty() || word.is_fold() || word.is_seed() || word.is_run();
        (stem != name && is_index).then(|| format!("{stem}{{{role}}}"))
    });
    let mut patterns =
        std::iter::once(SEARCH.to_owned()).chain(numbered.filter(|_| !has_result(&all)));
    let (pattern, members) = patterns
        .find_map(|pattern| {
            Some(matching(&pattern, &is_integer))
                .filter(|members| members.len() > 1)
                .map(|members| (pattern, members))
        })
        .or_else(|| {
            Some((
                if has_methods { "{task}" } else { "{method}" }.to_owned(),
                members(&all, has_methods)?,
            ))
        })?;
    let members: BTreeSet<String> = members
        .iter()
        .map(|member| member.column.name.clone())
        .collect();
    let names = columns.all.iter().map(|column| &column.name);
    // The file's name may say what was measured, as in `accuracy.csv`.
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let mut words = stem.split(|c: char| !c.is_alphanumeric());
    let metric = words.rfind(|word| {
        Name::new(word).higher_is_better().is_some()
            && Name::new(&stem).higher_is_better() == Name::new(word).higher_is_better()
    });
    Some(Wide {
        others: names
            .filter(|name| !members.contains(*name))
            .cloned()
            .collect(),
        metric: metric.unwrap_or("value").to_owned(),
        label: label
            .filter(|_| pattern != SEARCH && pattern != "{task}")
            .map(|label| label.column.name.clone()),
        pattern,
        members,
    })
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
        proposal.unconfirmed.extend(
            (!names.is_empty())
                .then(|| format!("These columns are not compared: {names} (ignore).")),
        );
    }
}
