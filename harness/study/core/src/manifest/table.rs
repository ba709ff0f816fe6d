//! Implements the harness's interface to a parsed study.

use std::collections::BTreeSet;
use std::sync::Arc;

use harness_core::encoding::Encode as _;
use harness_core::manifest::plugin::{Completion, OneLineDraft, PluginRules, Table, TypedValue};
use harness_core::manifest::{
    ExperimentSpec, Origin, PluginTable, Properties, Rules, Target, Test,
};
use harness_core::{Size, Value};

use super::{one_line, scoring, targets};
use crate::model::{Field, Study};

impl PluginTable for Study {
    fn key(&self) -> &'static str {
        Self::KEY
    }

    fn properties(&self) -> Properties<'_> {
        let (task_axis, fold_axis) = (self.task_axis(), self.fold_axis());
        Properties {
            origin: if self.is_imported() {
                Origin::Imported(&self.results)
            } else {
                Origin::Script
            },
            folder: Some(&self.folder),
            shared: &self.shared,
            listed_runs: self.runs.as_deref(),
            task_axis: task_axis.map(|axis| axis.name.as_str()),
            tunes_in_claims: true,
            can_confirm: !self.is_imported() && task_axis.is_none() && fold_axis.is_none(),
            has_own_summary: true,
            ..Properties::default()
        }
    }

    fn adapt_target(&self, target: Target) -> Result<Target, &'static str> {
        targets::adapt(self, target)
    }

    fn read_rules(&self, claim: &Table<'_>) -> Option<Arc<dyn PluginRules>> {
        Some(Arc::new(scoring::rules(claim, self)))
    }

    fn complete_one_line(
        &self,
        draft: &OneLineDraft<'_>,
        test: &mut Test,
        rules: &mut Rules,
    ) -> Result<Completion, String> {
        one_line::complete(self, draft, test, rules)
    }

    /// These keys say how the script is started and how its output is read.
    fn encoded_keys(&self) -> Vec<(&'static str, String)> {
        let mut keys = vec![
            ("axes", encode_fields(&self.axes)),
            ("failures", self.failures_diverge.encoded()),
            ("folder", self.folder.encoded()),
            ("metrics", encode_fields(&self.metrics)),
            ("pattern", self.patterns.encoded()),
            ("results", self.results.encoded()),
            ("seeds", self.seeds.encoded()),
            ("step", self.step.encoded()),
        ];
        // Records that predate this key stay current while it is unset.
        if !self.step_lines.is_empty() {
            let lines = self.step_lines.iter();
            let names: Vec<_> = lines.map(|(metric, line)| (metric, line.name())).collect();
            keys.push(("step-line", names.encoded()));
        }
        keys
    }

    fn read_value(
        &mut self,
        experiments: &[ExperimentSpec],
        size: Size,
        axis: &str,
        typed: TypedValue<'_>,
    ) -> Value {
        let text = typed.text();
        let spec = experiments.first();
        let known = spec.map_or_else(Vec::new, |spec| spec.axis_values(axis, size));
        // A value stays text if the manifest quotes it, as in `"3.10"`.
        let quoted = known.iter().find(|value| value.as_text() == Some(text));
        let value = quoted.cloned().unwrap_or_else(|| Value::parse(text));

        // A case that the manifest already has keeps its spelling.
        if matches!(typed, TypedValue::Replacing(_)) || !known.contains(&value) {
            self.record_spelling(axis, &value, text);
        }
        value
    }
}

impl Study {
    /// The script must receive the value as it was typed, since `1.0` and `1` may mean different things to it.
    /// If the text could have been pasted from a report, the
    /// manifest's spelling is kept, so that the existing runs are found.
    fn record_spelling(&mut self, axis: &str, value: &Value, typed: &str) {
        let Some(field) = self.axes.iter_mut().find(|field| field.name == axis) else {
            return;
        };
        let shown = value.to_string();
        let is_fraction = matches!(value, Value::Float(_));

        // `0.001` means the manifest's `1e-3`, and `1000` its `1e3`, but `1` does not mean `1.0`.
        if field.spellings.contains_key(&shown) && typed == field.format_value(value) {
            return;
        }
        field.spellings.insert(shown.clone(), typed.to_owned());

        // The manifest does not know this spelling, so the report has to show it.
        if is_fraction && typed != shown {
            self.names.entry(shown).or_insert_with(|| typed.to_owned());
        }
    }
}

fn encode_fields(fields: &[Field]) -> String {
    let fields: BTreeSet<_> = fields
        .iter()
        .map(|field| (&field.column, field.higher_is_better, &field.spellings))
        .collect();
    fields.encoded()
}
