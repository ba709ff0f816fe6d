//! Connects the targets with the experiments that record their curves.

use super::{Targets, curves};
use crate::diagnostics::{Problem, list};
use crate::manifest::experiment::ExperimentDraft;
use crate::manifest::metrics::Metrics;
use crate::model::ExperimentSpec;

impl Targets<'_> {
    /// Adds the scalars to an experiment that a plug-in has derived.
    pub(in crate::manifest) fn declare_in_derived(&self, draft: &mut ExperimentDraft<'_>) {
        let names = draft.spec.descriptions.keys();
        let directions = names.map(|name| (name.clone(), draft.spec.maximised.contains(name)));
        let mut metrics = Metrics {
            declared: draft.spec.metrics.clone(),
            descriptions: draft.spec.descriptions.clone(),
            directions: directions.collect(),
        };
        draft.spec.targets = self.declare(&mut metrics, draft.spec.seconds);
        draft.spec.metrics = metrics.declared;
        draft.spec.descriptions = metrics.descriptions;
        draft.metrics_valid &= self.is_valid;
    }

    /// Reports each target that no experiment has.
    pub(in crate::manifest) fn check_used(&self, experiments: &mut [ExperimentDraft<'_>]) {
        if self.entries.is_empty() || experiments.iter().any(|draft| !draft.metrics_valid) {
            return;
        }

        let specs = || experiments.iter().map(|draft| &draft.spec);
        let mut recorded: Vec<&str> = specs()
            .flat_map(|spec| spec.metrics.curves.iter().map(String::as_str))
            .collect();
        recorded.sort_unstable();
        recorded.dedup();

        let mut is_valid = true;
        for (target, node) in &self.entries {
            let records = |spec: &ExperimentSpec, name: &String| {
                spec.metrics.curves.contains(name) || spec.is_time(name)
            };
            if specs().any(|spec| curves(target).all(|name| records(spec, name))) {
                continue;
            }
            let names: Vec<&str> = curves(target).map(String::as_str).collect();
            let names = names.join("` and `");
            let problem = Problem::new(node.span, format!("`metrics` must list `{names}`"));
            let known = list(&recorded);
            node.push(problem.note(format!("recorded over steps: {known}")));
            is_valid = false;
        }
        for draft in experiments {
            draft.metrics_valid = is_valid;
        }
    }
}
