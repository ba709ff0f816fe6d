//! Reduces each part of a claim to the runs that it compares, and to a way of estimating it without some of them.

use std::collections::BTreeMap;

use harness_core::claims::Measurement;
use harness_core::claims::audit::{Design, Question, SettingRuns, groups, number, parts_of};
use harness_core::manifest::{Claim, Criterion, Estimand, Test};
use harness_core::statistics::{mean, median};
use harness_core::{Axes, Cell, Run, RunTable};

use crate::claims::confirm::judged_settings;
use crate::claims::estimate::compare;
use crate::model::Study;

/// Whether each run of each side is kept.
pub(super) type Kept = [Vec<bool>; 2];

/// One part of a claim.
pub(super) struct Compared<'a> {
    pub(super) test: &'a Test,
    pub(super) group: &'a Axes,
    /// A comparison with a number has no runs on its second side.
    pub(super) sides: [Vec<Member<'a>>; 2],
    /// Returns whether the estimate from the kept runs lies on another side of the claim's limit.
    pub(super) changes_without: &'a dyn Fn(&Kept) -> bool,
}

/// A run of one side.
pub(super) struct Member<'a> {
    pub(super) run: &'a Run,
    /// The index of its task.
    pub(super) task: usize,
    /// Two views of its result: against the other side's mean, and against that side's run with the same seed.
    pub(super) leads: [f64; 2],
}

type Visit<'v> = &'v mut dyn FnMut(&Compared<'_>);
type Find<'f, 'r> = &'f dyn Fn(&Axes, u32) -> Option<&'r Run>;

/// Passes each part of a claim to `visit`.
pub(super) fn for_each(
    study: &Study,
    design: &Design<'_>,
    claim: &Claim,
    table: &RunTable,
    measurements: &[Measurement],
    visit: Visit<'_>,
) {
    let find = |point: &Axes, replicate| {
        table.get(&Cell {
            paper: design.manifest.paper.slug.as_str().into(),
            experiment: Study::EXPERIMENT.into(),
            axes: point.clone(),
            replicate,
        })
    };

    if claim.is_one_line {
        for (question, settings) in parts_of(design, claim, measurements) {
            let settings = judged_settings(study, &question, &settings);
            visit_settings(study, &question, &settings, &find, visit);
        }
    } else {
        for test in &claim.tests {
            visit_groups(design, test, measurements, &find, visit);
        }
    }
}

/// Returns whether two estimates lie on different sides of a limit.
fn is_reversed(criterion: Criterion, estimates: [f64; 2]) -> bool {
    let [first, second] = estimates.map(|it| (criterion.lies_above(it), criterion.lies_below(it)));
    first != second && !estimates.iter().any(|estimate| estimate.is_nan())
}

/// Visits one part of a one-line claim, which compares the settings that tuning has chosen.
fn visit_settings(
    study: &Study,
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
    find: Find<'_, '_>,
    visit: Visit<'_>,
) {
    let result = compare(study, question, settings);
    let chosen: Vec<[Option<&SettingRuns<'_>>; 2]> = result
        .chosen
        .iter()
        .map(|pair| pair.map(|index| Some(&settings[index?])))
        .collect();
    let [Some(first), Some(second)] = [0, 1].map(|side| members(&chosen, side, find)) else {
        return;
    };

    let changes_without = |kept: &Kept| {
        let mut remaining = Vec::new();
        for (side, kept) in kept.iter().enumerate() {
            let mut kept = kept.iter();
            for setting in chosen.iter().filter_map(|pair| pair[side]) {
                let mut setting = setting.clone();
                setting.runs.retain(|_| kept.next() == Some(&true));
                remaining.extend((!setting.runs.is_empty()).then_some(setting));
            }
        }
        let other = compare(study, question, &remaining).part;
        let estimates = [result.part.estimate, other.estimate];
        other.n > 0 && is_reversed(result.part.criterion, estimates)
    };
    visit(&Compared {
        test: question.test,
        group: &question.empty.group,
        sides: [first, second],
        changes_without: &changes_without,
    });
}

/// Returns the runs of one side, given both sides' settings on each task; `None` if a run does not exist.
fn members<'r>(
    chosen: &[[Option<&SettingRuns<'_>>; 2]],
    side: usize,
    find: Find<'_, 'r>,
) -> Option<Vec<Member<'r>>> {
    let finite_mean = |setting: &SettingRuns<'_>| {
        let values = setting.runs.iter().map(|run| run.value);
        mean(&values.filter(|it| it.is_finite()).collect::<Vec<_>>())
    };

    let mut members = Vec::new();
    for (task, pair) in chosen.iter().enumerate() {
        let Some(own) = pair[side] else { continue };
        let other = pair[1 - side];
        let other_mean = other.map_or(0.0, finite_mean);
        let partners = other.map_or(&[][..], |other| &other.runs);
        // Tasks may have different scales.
        let scale = match chosen.len() {
            1 => 1.0,
            _ => finite_mean(own).abs() + other_mean.abs(),
        };

        for run in &own.runs {
            let partner = partners.binary_search_by_key(&run.replicate, |it| it.replicate);
            let partner = partner.map_or(f64::NAN, |index| partners[index].value);
            let row = run.row?;
            members.push(Member {
                run: find(&row.group, row.replicate)?,
                task,
                leads: [other_mean, partner].map(|base| (run.value - base) / scale),
            });
        }
    }
    Some(members)
}

/// Visits the parts of a longer claim's test. A replicate counts only if all its runs are kept.
fn visit_groups(
    design: &Design<'_>,
    test: &Test,
    measurements: &[Measurement],
    find: Find<'_, '_>,
    visit: Visit<'_>,
) {
    let Some(experiment) = design.manifest.experiment(&test.experiment) else {
        return;
    };
    let mut statistics = BTreeMap::<&Axes, BTreeMap<u32, f64>>::new();
    for row in measurements {
        if row.is_claim()
            && row.test == test.name
            && let Some(value) = number(row).filter(|value| !value.is_nan())
        {
            let values = statistics.entry(&row.group).or_default();
            values.insert(row.replicate, value);
        }
    }
    let centre = |values: &BTreeMap<u32, f64>| {
        let values: Vec<f64> = values.values().copied().collect();
        match test.estimand {
            _ if values.is_empty() => f64::NAN,
            Estimand::Mean => mean(&values),
            _ => median(&values),
        }
    };

    for group in groups(experiment, test, design.size) {
        let Some(values) = statistics.get(&group.values) else {
            continue;
        };
        let sides = [&group.points, &group.against.concat()].map(|points| {
            let mut members = Vec::new();
            for (replicate, value) in values {
                let runs = points.iter().filter_map(|point| find(point, *replicate));
                members.extend(runs.map(|run| Member {
                    run,
                    task: 0,
                    leads: [*value, f64::NAN],
                }));
            }
            members
        });

        let runs: Vec<&Run> = sides.iter().flatten().map(|member| member.run).collect();
        let changes_without = |kept: &Kept| {
            let mut remaining = values.clone();
            for (run, is_kept) in runs.iter().zip(kept.iter().flatten()) {
                if !is_kept {
                    remaining.remove(&run.cell.replicate);
                }
            }
            is_reversed(test.criterion, [centre(values), centre(&remaining)])
        };
        visit(&Compared {
            test,
            group: &group.values,
            sides,
            changes_without: &changes_without,
        });
    }
}
