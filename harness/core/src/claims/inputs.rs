//! The inputs of each measurement, for deciding whether an earlier one can be reused.

use super::group::{Group, groups};
use super::measure::with_controls;
use super::row_kind::DOING_NOTHING;
use crate::axes::Axes;
use crate::encoding::Encode as _;
use crate::model::{Claim, Criterion, ExperimentSpec, Manifest, Test};
use crate::size::Size;
use crate::tuning::Tuner;

/// The measurements of one group of a test, under at most one control.
#[derive(Clone, Debug)]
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

impl Manifest {
    /// Returns the inputs of everything that [`measure`](super::measure) measures.
    pub fn inputs(&self, size: Size) -> Vec<Inputs> {
        let mut all = Vec::new();
        for claim in &self.claims {
            for test in &claim.tests {
                let Some(experiment) = self.experiment(&test.experiment) else {
                    continue;
                };
                let tuner = Tuner::new(self, experiment, size);
                let deferral = test.deferred_match(experiment, size);
                for group in groups(experiment, test, size) {
                    for mut inputs in group_inputs(claim, test, experiment, &group) {
                        inputs.reduction.extend(deferral.as_deref());
                        if let Some(tuner) = &tuner {
                            add_candidates(&mut inputs, tuner, claim, test, &group);
                        }
                        all.push(inputs);
                    }
                }
            }
        }
        all
    }
}

/// Returns the inputs of all measurements of one group of a test.
fn group_inputs(
    claim: &Claim,
    test: &Test,
    experiment: &ExperimentSpec,
    group: &Group,
) -> Vec<Inputs> {
    let reduction = format!(
        "{} {} {}",
        test.statistic.in_group(&group.values).encoded(),
        group.points.encoded(),
        group.against.encoded()
    );
    let uncontrolled = Inputs {
        claim: claim.id.clone(),
        test: test.name.clone(),
        group: group.values.clone(),
        control: None,
        experiment: test.experiment.clone(),
        points: group.all_points().cloned().collect(),
        reduction: reduction.clone(),
    };

    if claim.is_one_line {
        return group
            .all_points()
            .map(|point| Inputs {
                group: point.clone(),
                points: vec![point.clone()],
                reduction: format!("{reduction} single runs"),
                ..uncontrolled.clone()
            })
            .collect();
    }

    let mut all = Vec::new();
    for control in with_controls(claim, test) {
        let mut inputs = uncontrolled.clone();
        if let Some(control) = control {
            inputs.control = Some(control.name.clone());
            for point in &mut inputs.points {
                *point = control.apply(&test.experiment, point);
            }
        }
        all.push(inputs);
    }

    if experiment.has_start(test.statistic.metric()) {
        let side = (!group.against.is_empty()).then(|| favoured(&test.criterion));
        all.push(Inputs {
            control: Some(DOING_NOTHING.to_owned()),
            reduction: format!("{reduction} idle {}", side.encoded()),
            ..uncontrolled
        });
    }
    all
}

/// Makes a measurement depend on every candidate among which its tuned values are chosen.
fn add_candidates(
    inputs: &mut Inputs,
    tuner: &Tuner<'_>,
    claim: &Claim,
    test: &Test,
    group: &Group,
) {
    let control = claim
        .controls
        .iter()
        .find(|control| inputs.control.as_ref() == Some(&control.name));
    let pools = tuner.group_pools(test, group, control);
    // The series of a one-line claim share their candidates, and differ only in their group.
    inputs
        .reduction
        .extend([tuner.digest_text(&pools), inputs.group.encoded()]);
    inputs.points = pools.concat();
}

/// Returns the value that a criterion favours most, which decides the side of a comparison that is
/// held at its first value.
fn favoured(criterion: &Criterion) -> f64 {
    f64::midpoint(criterion.low, criterion.high)
}
