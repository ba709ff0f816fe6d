//! The inputs of each measurement, for deciding whether an earlier one can be reused.

use super::finding::DOING_NOTHING;
use super::measure::{groups, with_controls};
use crate::axes::Axes;
use crate::model::{Control, Criterion, Manifest, Model};
use crate::size::Size;

/// The measurements of one group of a test, under at most one control.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Inputs {
    /// The claim's id.
    pub claim: String,
    /// The test's name.
    pub test: String,
    /// The values of the test's `each` axes.
    pub group: Axes,
    /// The control's name.
    pub control: Option<String>,
    /// The experiment that is read.
    pub experiment: String,
    /// The grid points that are read, in every replicate.
    pub points: Vec<Axes>,
    /// Describes how the runs at these points become numbers. It does not depend on names or thresholds.
    pub reduction: String,
}

/// Returns the inputs of everything that [`measure`](super::measure) measures.
pub fn inputs(manifest: &Manifest, size: Size) -> Vec<Inputs> {
    Model::new(manifest).inputs(size)
}

impl Model<'_> {
    /// See [`inputs`].
    #[doc(hidden)]
    pub fn inputs(&self, size: Size) -> Vec<Inputs> {
        let mut all = Vec::new();
        for claim in self.typed_claims() {
            for test in &claim.tests {
                let Some(experiment) = self.experiment(&test.experiment) else {
                    continue;
                };
                for group in groups(experiment, test, size) {
                    let reduction = format!(
                        "{:?} {:?} {:?}",
                        test.statistic, group.points, group.against
                    );

                    let inputs_under = |control: Option<&Control>| {
                        let point = |label: &Axes| match control {
                            Some(control) => control.apply(&test.experiment, label),
                            None => label.clone(),
                        };
                        Inputs {
                            claim: claim.id.clone(),
                            test: test.name.clone(),
                            group: group.values.clone(),
                            control: control.map(|control| control.name.clone()),
                            experiment: test.experiment.clone(),
                            points: group.all_points().map(point).collect(),
                            reduction: reduction.clone(),
                        }
                    };
                    if claim.is_one_line {
                        all.extend(group.all_points().map(|point| Inputs {
                            group: point.clone(),
                            points: vec![point.clone()],
                            reduction: format!("{reduction} single runs"),
                            ..inputs_under(None)
                        }));
                        continue;
                    }
                    all.extend(with_controls(&claim, test).map(inputs_under));
                    if experiment.has_start(test.statistic.metric()) {
                        let side = (!group.against.is_empty()).then(|| favoured(&test.criterion));
                        all.push(Inputs {
                            control: Some(DOING_NOTHING.to_owned()),
                            reduction: format!("{reduction} idle {side:?}"),
                            ..inputs_under(None)
                        });
                    }
                }
            }
        }
        all
    }
}

/// Returns the value that a criterion favours most, which decides the side of a comparison that is
/// held at its first value.
fn favoured(criterion: &Criterion) -> f64 {
    f64::midpoint(criterion.low, criterion.high)
}
