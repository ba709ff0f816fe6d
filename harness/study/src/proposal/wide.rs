//! Recognises tables with a column per method, task, seed or fold.

use std::collections::BTreeSet;
use std::path::Path;

use harness_core::statistics::median;

use super::Proposal;
use super::candidate::{Candidate, candidates};
use crate::columns::{Columns, number};
use crate::listed;
use crate::names::Name;
use crate::pattern::Pattern;
use crate::table::totals::is_summary_label;

/// The columns of results in scikit-learn's `cv_results_`.
const SEARCH: &str = "split{fold}_{metric}";
const METHODS: &str =
    "method model algorithm algo optimiser optimizer estimator classifier agent approach";
/// Columns are comparable if their medians differ by at most this factor.
const MAX_RATIO: f64 = 10.0;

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
    let all = candidates(columns);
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
                named(&all, columns.rows, has_methods)?,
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

/// Returns whether a column is named after a result other than a cost.
fn has_result(all: &[Candidate<'_>]) -> bool {
    all.iter()
        .any(|candidate| candidate.is_result() && !candidate.name.is_cost())
}

/// Returns the columns that are named after methods or tasks: they have one scale, and no column names a result.
fn named<'a, 'c>(
    all: &'a [Candidate<'c>],
    rows: usize,
    has_methods: bool,
) -> Option<Vec<&'a Candidate<'c>>> {
    let is_index =
        |name: &Name| name.is_seed() || name.is_run() || name.is_fold() || name.is_step();
    // `momentum` can name a method, whose results rarely repeat.
    let is_member = |candidate: &&Candidate<'_>| {
        let Candidate { name, column, .. } = candidate;
        candidate.is_numeric
            && !(candidate.is_placeholder
                || is_index(name)
                || name.is_task()
                || name.is_counter()
                || name.is_cost()
                || name.is_parameter())
            && !is_summary_label(&column.name)
            && (!name.is_setting() || 2 * column.levels().0.len() > rows)
    };
    let members: Vec<&Candidate<'_>> = all.iter().filter(is_member).collect();
    let size = |member: &&Candidate<'_>| {
        let values = member
            .column
            .cells()
            .filter_map(number)
            .filter(|value| value.is_finite());
        let values: Vec<f64> = values.map(f64::abs).collect();
        (!values.is_empty()).then(|| median(&values))
    };
    let sizes = members.iter().filter_map(size);
    let is_comparable =
        sizes.clone().fold(0.0, f64::max) <= MAX_RATIO * sizes.fold(f64::INFINITY, f64::min);
    let has_tasks = all.iter().any(|candidate| candidate.name.is_task());
    // These are the reward and the length of an episode in the monitor files of Stable-Baselines.
    let is_monitor = members.iter().all(|member| member.name.is("r l"));
    let is_long =
        has_methods && (has_tasks || all.iter().any(|candidate| is_index(&candidate.name)));
    let is_wide = members.len() > 1
        && (is_comparable || has_tasks)
        && !(has_result(all) || is_monitor || is_long);
    is_wide.then_some(members)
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
            let names = listed(self.members.iter().cloned(), 3, ", ");
            proposal.unconfirmed.push(format!(
                "The table is taken to have a column per {role}: {names} (columns)."
            ));
        }
        Ok(())
    }

    /// Completes a proposal whose roles have been chosen.
    pub(super) fn complete(self, proposal: &mut Proposal) {
        let pattern = Pattern::new(&self.pattern);
        let is_ignored =
            |name: &String| !proposal.uses(name) && !pattern.matches(name, &[]).is_empty();
        proposal.ignore = self.others.into_iter().filter(is_ignored).collect();
        if proposal.tasks.is_none() && proposal.axes.len() > 1 {
            proposal.tasks = self
                .label
                .filter(|label| proposal.axes.iter().any(|axis| axis.0 == *label));
        }
    }
}
