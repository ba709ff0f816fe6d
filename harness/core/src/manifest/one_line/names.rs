//! Resolves the words of a one-line claim to an experiment's metrics, axes and values.

use std::collections::BTreeSet;

use super::draft::{Completion, OneLineDraft};
use super::sentence::{Sentence, Verb};
use crate::axes::Axes;
use crate::claims::{Group, groups};
use crate::diagnostics::{Problem, Span, list};
use crate::grid;
use crate::manifest::axes;
use crate::manifest::claim_rules;
use crate::manifest::experiment::ExperimentDraft;
use crate::manifest::reader::{Node, Table};
use crate::manifest::variation::varying_axes;
use crate::model::{
    Choice, Combine, Comparison, Estimand, Manifest, Reading, Rules, Selection, Statistic, Test,
};
use crate::size::Size;
use crate::value::Value;

type Resolved<T> = Result<T, Box<Problem>>;

/// The names that a claim may use.
pub(super) struct Names<'a> {
    pub(super) experiment: &'a ExperimentDraft<'a>,
    pub(super) manifest: &'a Manifest,
    /// The grid points of all sizes.
    pub(super) points: BTreeSet<Axes>,
    /// The sentence.
    pub(super) span: Span,
}

impl Names<'_> {
    /// Resolves the names in a sentence, and returns its test with what the plug-in adds.
    pub(super) fn test(
        &self,
        table: &Table<'_>,
        mut sentence: Sentence,
        rules: &mut Rules,
        targets: &[&str],
    ) -> Resolved<(Test, Completion)> {
        // The subject may be the metric, as in "accuracy reaches 0.9".
        if sentence.metric.is_none()
            && self.side(&sentence.subject).is_err()
            && self.metric(Some(&sentence.subject)).is_ok()
        {
            sentence.metric = Some(std::mem::take(&mut sentence.subject));
        }

        let metric = self.metric(sentence.metric.as_deref())?;
        let subject = self.side(&sentence.subject)?;
        let select = self.selection(table)?;
        let is_subject = |point: &&Axes| select.takes(point) && grid::has(point, &subject);
        let subject_points: Vec<&Axes> = self.points.iter().filter(is_subject).collect();
        let columns = self.manifest.columns();
        let direction = columns.is_higher_better(&metric, &subject_points);
        let reads_target = targets.contains(&metric.as_str());
        let larger_is_better =
            direction.unwrap_or_else(|| self.experiment.spec.maximised.contains(&metric));
        let mut test =
            self.plain_test(table, &sentence, metric, larger_is_better, subject, select)?;

        let tuned = match (&self.experiment.spec.tuning, table.get("tune")) {
            (Some(_), Some(node)) => {
                let message = "the experiment has `tune` already; remove it from the claim";
                return Err(Problem::new(node.key_span, message).into());
            }
            (Some(tuning), None) => tuning.free_in_selection(&test.select),
            (None, node) => self.axes(node)?,
        };
        let draft = OneLineDraft {
            table,
            points: &self.points,
            subject_points: &subject_points,
            tuned: &tuned,
            margin: sentence.scale,
            reads_target,
        };
        let completion = match &self.manifest.table {
            Some(plugin) => plugin.complete_one_line(&draft, &mut test, rules),
            None => draft.on_one_task(),
        };
        let completion = completion.or_else(|message| self.problem(message))?;

        self.range_over_untuned(&mut test, &[&tuned[..], &completion.pooled].concat())?;
        Ok((test, completion))
    }

    /// Builds the comparison of the subject with a number or a baseline, without regard to tuning and tasks.
    fn plain_test(
        &self,
        table: &Table<'_>,
        sentence: &Sentence,
        metric: String,
        larger_is_better: bool,
        subject: Axes,
        mut select: Selection,
    ) -> Resolved<Test> {
        let label = if !self.manifest.quotes_columns() || self.experiment.spec.is_target(&metric) {
            metric.clone()
        } else {
            self.experiment.spec.descriptions[&metric].clone()
        };
        let reading = Reading {
            metric,
            at: claim_rules::at(table),
            combine: if larger_is_better {
                Combine::Max
            } else {
                Combine::Min
            },
        };

        let (name, statistic, centre) = if let Some(number) = self.number(sentence, &subject)? {
            for (axis, value) in subject.iter() {
                let choice = Choice::Values(vec![value.clone()]);
                select.0.insert(axis.to_owned(), choice);
            }
            (label, Statistic::Value(reading), number)
        } else {
            let statistic = Statistic::Compare {
                reading,
                denominators: vec![self.baseline(&sentence.object, &subject)?],
                numerator: subject,
                larger_is_better,
                comparison: Comparison::Difference,
            };
            (format!("difference in {label}"), statistic, 0.0)
        };

        Ok(Test {
            name,
            experiment: self.experiment.spec.name.clone(),
            select,
            each: self.axes(table.get("each"))?,
            statistic,
            criterion: sentence.criterion(centre, larger_is_better),
            estimand: Estimand::Mean,
            uncontrolled: None,
            measured: None,
        })
    }

    /// Returns the groups of a test at all sizes.
    fn groups(&self, test: &Test) -> Vec<Group> {
        Size::ALL
            .map(|size| groups(&self.experiment.spec, test, size))
            .concat()
    }

    fn problem<T>(&self, message: impl Into<String>) -> Resolved<T> {
        Err(Problem::new(self.span, message).into())
    }

    /// Adds to `each` the axes that vary within a side and are not tuned.
    fn range_over_untuned(&self, test: &mut Test, tuned: &[String]) -> Resolved<()> {
        let varying: BTreeSet<String> = self
            .groups(test)
            .iter()
            .flat_map(|group| std::iter::once(&group.points).chain(&group.against))
            .flat_map(|side| varying_axes(side.iter()))
            .collect();
        test.each
            .extend(varying.into_iter().filter(|axis| !tuned.contains(axis)));

        let has_all_sides = self
            .groups(test)
            .iter()
            .any(|group| !group.points.is_empty() && !group.against.iter().any(Vec::is_empty));
        if has_all_sides {
            Ok(())
        } else if test.each.is_empty() {
            self.problem("no run has all the values that the claim names")
        } else {
            self.problem(format!(
                "the two sides never have the same {}; list the axes that each side may choose in `tune`",
                test.each.join(" and ")
            ))
        }
    }

    /// Returns the object of the sentence if it is a number.
    fn number(&self, sentence: &Sentence, subject: &Axes) -> Resolved<Option<f64>> {
        let value = Value::parse(&sentence.object);
        let number = value.as_f64();
        if sentence.verb == Verb::Reaches {
            if number.is_none() {
                return self.problem(format!(
                    "expected a number in the metric's units, found `{value}`"
                ));
            }
        } else if number.is_some()
            && let Some(axis) = subject.names().find(|axis| self.has(axis, &value))
        {
            return self.problem(format!(
                "`{value}` could be a setting or a result; write `{axis}={value}`, or `reaches {value}`"
            ));
        }
        Ok(number)
    }

    fn baseline(&self, text: &str, subject: &Axes) -> Resolved<Axes> {
        let baseline = self.side(text)?;
        match self
            .points
            .iter()
            .find(|point| grid::has(point, subject) && grid::has(point, &baseline))
        {
            Some(point) => self.problem(format!(
                "the runs with {point} are on both sides of the comparison"
            )),
            None => Ok(baseline),
        }
    }

    fn metric(&self, given: Option<&str>) -> Resolved<String> {
        let known: Vec<&str> = self
            .experiment
            .spec
            .descriptions
            .keys()
            .map(String::as_str)
            .collect();
        let columns = self.manifest.columns();
        let mut recorded = known.clone();
        recorded.retain(|name| !self.experiment.spec.is_target(name));
        match (given, columns.main_metric(), recorded.as_slice()) {
            (Some(given), ..) => resolve(
                "metric",
                given,
                columns.metric_name(given),
                &known,
                self.span,
            ),
            (None, Some(main), _) => Ok(main.to_owned()),
            (None, None, [only]) => Ok((*only).to_owned()),
            _ => self.problem(format!("add `on METRIC`, with one of: {}", list(&known))),
        }
    }

    fn axis(&self, given: &str, span: Span) -> Resolved<String> {
        let name = self.manifest.columns().axis_name(given);
        resolve(
            "axis",
            given,
            name,
            &self.experiment.spec.axis_names(),
            span,
        )
    }

    fn axes(&self, node: Option<Node<'_>>) -> Resolved<Vec<String>> {
        node.map(Node::items)
            .unwrap_or_default()
            .into_iter()
            .filter_map(|item| Some(self.axis(item.child("name").line()?, item.span)))
            .collect()
    }

    fn has(&self, axis: &str, value: &Value) -> bool {
        self.points
            .iter()
            .any(|point| point.get(axis) == Some(value))
    }

    /// Finds the one axis among `axes` that has this value.
    fn value(&self, axes: &[&str], text: &str, span: Span) -> Resolved<(String, Value)> {
        let readings = [
            Value::from(text),
            Value::parse(text),
            Value::parse(&text.to_lowercase()),
        ];
        let mut matches = Vec::new();
        for &axis in axes {
            if let Some(value) = readings.iter().find(|value| self.has(axis, value)) {
                matches.push((axis.to_owned(), value.clone()));
            }
        }

        match matches.as_slice() {
            [only] => Ok(only.clone()),
            [(first, _), (second, _), ..] => self.problem(format!(
                "`{text}` is ambiguous; write `{first}={text}` or `{second}={text}`"
            )),
            [] => {
                let values: BTreeSet<String> = self
                    .points
                    .iter()
                    .flat_map(Axes::iter)
                    .filter(|(axis, _)| axes.contains(axis))
                    .map(|(_, value)| value.to_string())
                    .collect();
                let known = values.iter().map(String::as_str);
                Err(Problem::unknown(span, "axis value", text, known).into())
            }
        }
    }

    /// Reads a value of any axis, or else `AXIS=VALUE`.
    fn setting(&self, text: &str) -> Resolved<(String, Value)> {
        let bare = self.value(&self.experiment.spec.axis_names(), text.trim(), self.span);
        if bare.is_err()
            && let Some((axis, value)) = text.split_once('=')
        {
            let axis = self.axis(axis.trim(), self.span)?;
            return self.value(&[&axis], value.trim(), self.span);
        }
        bare
    }

    /// Reads one side: values or `AXIS=VALUE`, separated by commas.
    fn side(&self, text: &str) -> Resolved<Axes> {
        // A value may itself contain commas.
        let parts = if self.setting(text).is_ok() {
            vec![text]
        } else {
            text.split(',').collect()
        };

        let mut side = Axes::new();
        for part in parts.into_iter().filter(|part| !part.is_empty()) {
            let (axis, value) = self.setting(part)?;
            if side.get(&axis).is_some() {
                return self.problem(format!(
                    "`{text}` has two values of `{axis}`; write one claim for each"
                ));
            }
            side.set(axis, value);
        }
        Ok(side)
    }

    fn selection(&self, table: &Table<'_>) -> Resolved<Selection> {
        let mut select = Selection::default();
        for entry in table.entries("where", "axis values") {
            let axis = self.axis(entry.key, entry.key_span)?;
            let choice = if entry.value.is_table() {
                axes::choice(entry)
            } else {
                let mut values = Vec::new();
                for given in axes::free_values(entry).unwrap_or_default() {
                    let (_, value) = self.value(&[&axis], &given.to_string(), entry.span)?;
                    values.push(value);
                }
                Some(Choice::Values(values))
            };
            if let Some(choice) = choice {
                select.0.insert(axis, choice);
            }
        }
        Ok(select)
    }
}

/// Returns the `name` of the axis or metric that the user has `given`, if it is known.
fn resolve(what: &str, given: &str, name: String, known: &[&str], span: Span) -> Resolved<String> {
    if known.contains(&name.as_str()) {
        Ok(name)
    } else {
        Err(Problem::unknown(span, what, given, known.iter().copied()).into())
    }
}
