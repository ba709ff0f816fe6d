//! Axes and metrics that have another name outside the harness.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::to_name;
use harness_core::{Axes, Value};

/// An axis or a metric that comes from a user's column.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Field {
    /// Its name in reports, such as `val-loss`.
    pub name: String,
    /// Its name in the script or table, such as `val/loss`.
    pub column: String,
    /// Whether higher values of a metric are better.
    pub higher_is_better: bool,
    /// The values of an axis as the manifest writes them, by canonical form: a script may reject `1` for `1.0`.
    pub spellings: BTreeMap<String, String>,
    /// The name of the axis of tasks, and the tasks on which a metric has the opposite direction.
    pub reversed: Option<(String, BTreeSet<String>)>,
    /// Whether it is the scalar of a target.
    pub is_target: bool,
}

impl Field {
    /// Converts a column's name to the form of manifests: `params.weight_decay` gives `weight-decay`.
    pub fn name_of(column: &str) -> String {
        let mut prefixes = ["params.", "metrics.", "config.", "summary."].into_iter();
        let bare = prefixes.find_map(|prefix| column.strip_prefix(prefix));
        to_name(bare.unwrap_or(column))
    }

    /// Returns whether higher values of a metric are better on the task of this grid point.
    pub fn is_higher_better_at(&self, point: &Axes) -> bool {
        let is_reversed = self.reversed.as_ref().is_some_and(|(axis, tasks)| {
            point
                .get(axis)
                .is_some_and(|task| tasks.contains(&task.to_string()))
        });
        self.higher_is_better != is_reversed
    }

    /// Formats a value of an axis so that `--set` finds its runs. `1.0` keeps its decimal point, because `1` would be
    /// another run.
    pub fn format_value(&self, value: &Value) -> String {
        let canonical = value.to_string();
        let is_fraction = matches!(value, Value::Float(_));
        match self.spellings.get(&canonical) {
            Some(spelling) if !is_fraction && !spelling.contains(['e', 'E']) => spelling.clone(),
            _ => canonical,
        }
    }

    /// Returns the factor that makes higher values better at a grid point.
    pub fn sign_at(&self, point: &Axes) -> f64 {
        if self.is_higher_better_at(point) {
            1.0
        } else {
            -1.0
        }
    }
}
