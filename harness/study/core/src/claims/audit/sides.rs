//! Audits the two sides of a one-line claim.

use harness_core::claims::audit::{Comparison, Observation, Question, SettingRuns};
use harness_core::claims::{PartState, RowKind};
use harness_core::diagnostics::list_of;
use harness_core::manifest::Concern;
use harness_core::statistics::standard_deviation;

use super::lengths::{
    Ending, PRINTED_NOTE, SEE_LOGS, SINGLE_VALUE, Unit, extremes, is_by_design, is_shorter,
    recorded_lengths,
};
use super::{DataChecks as _, PEAK, peak_remedy, range};
use crate::claims::estimate::{compare, has_problems};
use crate::claims::tasks;
use crate::model::{Checkpoint, Study, StudyRules};

/// The number of settings that a note names.
const MAX_NAMED: usize = 2;

/// Judges one part, and checks that it compares like with like. `rejected` are settings that tuning has ruled out.
pub(in crate::claims) fn audit<'a>(
    study: &Study,
    question: &Question<'_>,
    settings: Vec<SettingRuns<'a>>,
    mut rejected: Vec<SettingRuns<'a>>,
) -> Comparison {
    let (lost, settings): (Vec<_>, Vec<_>) = settings
        .into_iter()
        .map(|setting| setting.under(question.rules))
        .partition(|setting| setting.runs.is_empty());
    rejected.extend(lost);

    let mut result = compare(study, question, &settings);
    let sides = Sides {
        study,
        question,
        settings,
        chosen: result.chosen.clone(),
    };

    sides.check_folds(&mut result);
    result.check_reading(study, question.test);
    sides.check_missing(&mut result);
    sides.check_lengths(&mut result);
    sides.check_peak(&mut result);
    if !question.reads_target {
        sides.note_diverged(&mut result);
    }
    sides.note_others(&rejected, &mut result);
    result
}

/// How many of a side's runs or tasks are missing.
struct Shortfall {
    missing: usize,
    planned: usize,
}

impl Shortfall {
    /// Returns whether at most a third is missing, beyond which no result is trusted.
    const fn is_small(&self) -> bool {
        3 * self.missing <= self.planned
    }
}

/// The settings of a comparison, which can be judged again with other values.
#[derive(Clone)]
struct Sides<'a> {
    study: &'a Study,
    question: &'a Question<'a>,
    settings: Vec<SettingRuns<'a>>,
    /// See [`Comparison::chosen`].
    chosen: Vec<[Option<usize>; 2]>,
}

impl<'a> Sides<'a> {
    fn state(&self) -> PartState {
        compare(self.study, self.question, &self.settings)
            .part
            .state
    }

    /// Returns the number of one kind that was recorded about a run.
    fn fact(&self, run: &Observation<'_>, kind: &RowKind) -> Option<f64> {
        self.question.facts.about(run.row?, kind)
    }

    fn ending(&self, run: &Observation<'_>) -> Option<Ending> {
        Ending::recorded(&self.question.facts, run)
    }

    /// Returns the unit of the lengths of a setting's runs.
    fn unit(&self, setting: &SettingRuns<'_>) -> Unit<'a> {
        recorded_lengths(&self.question.facts, setting.point).0
    }

    /// Returns the result if the runs had these other values.
    fn state_with(&self, value: impl Fn(&Observation<'_>) -> Option<f64>) -> PartState {
        let mut other = self.clone();
        for setting in &mut other.settings {
            for run in &mut setting.runs {
                if !run.value.is_nan() {
                    run.value = value(run).unwrap_or(run.value);
                }
            }
        }
        other.state()
    }

    /// Returns the chosen settings of a side, each with the other side's.
    fn pairs(&self, side: usize) -> impl Iterator<Item = (usize, Option<usize>)> + '_ {
        self.chosen
            .iter()
            .filter_map(move |pair| Some((pair[side]?, pair[1 - side])))
    }

    fn runs(&self, side: usize) -> impl Iterator<Item = &Observation<'a>> + use<'_, 'a> {
        self.pairs(side)
            .flat_map(|(index, _)| &self.settings[index].runs)
    }

    fn label(&self, side: usize) -> String {
        match (self.pairs(side).next(), &self.question.sides[side]) {
            (Some((index, _)), _) if self.chosen.len() == 1 => self.settings[index].label(),
            (_, Some(values)) if !values.is_empty() => values.to_string(),
            _ => "the method".to_owned(),
        }
    }

    /// Returns the replicates that a setting lacks: those without a value, and those that only the other side has.
    /// Seeds of its own, or only the first few of the other side's, were evidently planned that way.
    fn missing(&self, index: usize, other: Option<usize>) -> Vec<u32> {
        let setting = &self.settings[index];
        let mut missing = setting.missing.clone();
        if let Some(other) = other {
            let a = self.question.sample(setting);
            let b = self.question.sample(&self.settings[other]);
            let is_planned = a.shared(&b).next().is_none()
                || (b.replicates.starts_with(&a.replicates) && !a.is_paired(&b));
            if !is_planned || has_problems(self.study, &a, &b) {
                missing.extend(b.replicates.iter().filter(|seed| {
                    a.replicates.binary_search(seed).is_err() && !setting.dropped.contains(seed)
                }));
            }
        }

        missing.sort_unstable();
        missing.dedup();
        missing
    }

    fn missing_runs(&self, side: usize) -> Shortfall {
        let mut missing = 0;
        let mut present = 0;
        for (index, other) in self.pairs(side) {
            let setting = &self.settings[index];
            missing += self.missing(index, other).len();
            present += setting.runs.len() + setting.dropped.len();
        }
        Shortfall {
            missing,
            planned: missing + present,
        }
    }

    fn missing_tasks(&self, side: usize) -> Shortfall {
        let planned = match self.question.sides[side] {
            Some(_) => self.chosen.len(),
            None => 0,
        };
        Shortfall {
            missing: planned - self.pairs(side).count(),
            planned,
        }
    }

    fn check_folds(&self, result: &mut Comparison) {
        let runs = self.settings.iter().map(|setting| setting.runs.len()).max();
        result.check_folds(
            self.study,
            self.question.rules,
            runs.unwrap_or(0),
            |folds, state| {
                let mut corrected = self.clone();
                for setting in &mut corrected.settings {
                    setting.pooled = Some((setting.axes().clone(), folds));
                }
                corrected.state() == state
            },
        );
    }

    fn check_missing(&self, result: &mut Comparison) {
        for side in 0..2 {
            let mut counts = Vec::new();
            for (Shortfall { missing, planned }, what) in [
                (self.missing_runs(side), "runs"),
                (self.missing_tasks(side), "tasks"),
            ] {
                if missing > 0 {
                    counts.push(format!("{missing} of {planned} {what}"));
                }
            }

            if !counts.is_empty() {
                let fact = format!("{} is missing {}", self.label(side), counts.join(" and "));
                result.raise(
                    self.question.rules,
                    Concern::MissingRuns,
                    fact,
                    "supply them, or ",
                    |state| self.survives_missing(side, state),
                );
            }
        }
    }

    /// Returns whether a result holds if the runs and tasks that a side lacks were its worst.
    fn survives_missing(&self, side: usize, state: PartState) -> bool {
        let criterion = &self.question.empty.criterion;
        let limits = [criterion.low, criterion.high]
            .into_iter()
            .filter(|limit| limit.is_finite());
        let direction = self.question.sign * if side == 0 { 1.0 } else { -1.0 };
        let leads: Vec<f64> = limits.map(|limit| direction * limit).collect();

        // With a single limit, worse runs of the side that lost only strengthen the result.
        let favoured = usize::from(state == PartState::Missed);
        if leads.len() == 1 && side != favoured {
            return true;
        }

        // Across tasks, the criterion is not in the metric's units.
        let lead = if self.chosen.len() == 1 {
            leads.into_iter().reduce(f64::min).unwrap_or(0.0)
        } else {
            0.0
        };
        let mut filled = self.clone();
        for (index, other) in self.pairs(side) {
            let runs = &mut filled.settings[index].runs;
            runs.extend(self.pessimistic_runs(index, other, lead));
            runs.sort_by_key(|run| run.replicate);
        }

        self.missing_runs(side).is_small()
            && self.missing_tasks(side).is_small()
            && filled.state() == state
            && tasks::survives_missing(self.question, &filled.settings, side, state)
    }

    /// Invents the missing runs of a setting: one standard deviation below its worst, and at most `lead` ahead.
    fn pessimistic_runs(
        &self,
        index: usize,
        other: Option<usize>,
        lead: f64,
    ) -> Vec<Observation<'a>> {
        let setting = &self.settings[index];
        let a = self.question.sample(setting);
        let b = other.map(|other| self.question.sample(&self.settings[other]));
        let paired = b
            .as_ref()
            .filter(|b| a.is_paired(b) || has_problems(self.study, &a, b));
        let base = match paired {
            Some(b) => {
                let differences: Vec<f64> = a.shared(b).map(|(a, b)| a - b).collect();
                below_worst(&differences, lead)
            }
            None => below_worst(&a.values, lead + b.as_ref().map_or(0.0, |b| b.mean)),
        };

        // The choice of settings must not change.
        let tuning = setting
            .runs
            .iter()
            .filter_map(|run| run.tuning)
            .reduce(f64::max);
        let sign = self.question.sign_at(setting.point);

        let mut invented = Vec::new();
        for replicate in self.missing(index, other) {
            let offset = match paired {
                Some(b) => match b.replicates.binary_search(&replicate) {
                    Ok(position) => b.values[position],
                    Err(_) => continue,
                },
                None => 0.0,
            };
            invented.push(Observation {
                replicate,
                value: sign * (base + offset),
                tuning,
                ..Observation::default()
            });
        }
        invented
    }

    /// Returns how the runs of each of some settings ended.
    fn endings(&self, settings: &[Option<usize>]) -> Vec<Vec<Ending>> {
        settings
            .iter()
            .flatten()
            .map(|index| &self.settings[*index])
            .map(|setting| {
                setting
                    .runs
                    .iter()
                    .filter_map(|run| self.ending(run))
                    .collect()
            })
            .collect()
    }

    /// Returns the lengths of the shortest and the longest run of some settings.
    fn span(&self, settings: &[Option<usize>]) -> Option<(f64, f64)> {
        extremes(
            self.endings(settings)
                .iter()
                .flatten()
                .map(|ending| ending.length),
        )
    }

    /// Returns the first task whose runs end at different steps by accident, or else the first where they do by design.
    fn uneven_task(&self) -> Option<UnevenTask> {
        let is_table = self.study.is_imported();
        self.chosen
            .iter()
            .filter_map(|&pair| {
                let (shortest, longest) = self.span(&pair)?;
                is_shorter(shortest, longest).then(|| UnevenTask {
                    pair,
                    shortest,
                    is_by_design: is_by_design(&self.endings(&pair), is_table),
                })
            })
            .min_by_key(|task| task.is_by_design)
    }

    /// Raises a concern if the compared runs end at different steps. A difference that is by
    /// design gets at most a note.
    fn check_lengths(&self, result: &mut Comparison) {
        let Some(task) = self.uneven_task() else {
            return;
        };

        let checkpoint = &StudyRules::of(self.question.rules).scoring.checkpoint;
        // Early stopping is the reason to read each run at its best validation step.
        if task.is_by_design && matches!(checkpoint, Some(Checkpoint::Best(_))) {
            return;
        }

        let unit = match task.pair {
            [Some(index), _] | [None, Some(index)] => self.unit(&self.settings[index]),
            [None, None] => Unit::Step,
        };
        let unit_name = match unit {
            Unit::Printed => return self.check_printed(result),
            Unit::Counter(name) => name.to_owned(),
            Unit::Step => self.study.step_label(),
        };
        let fact = self.describe_ends(task.pair, &unit_name);
        if task.is_by_design {
            result.notes.push(fact);
            return;
        }

        let remedy = match checkpoint {
            None if self.chosen.len() == 1 && !self.study.has_ranked_steps => {
                unit.remedy(task.shortest, " in the claim")
            }
            _ => String::new(),
        };
        result.raise(
            self.question.rules,
            Concern::UnequalSteps,
            fact,
            &remedy,
            |state| {
                self.state_with(|run| self.fact(run, &RowKind::AtCommonStep)) == state
                    || self.survives_without(is_shorter, state)
            },
        );
    }

    /// Raises a concern if some runs have a single value where others have a curve. Other numbers of values say nothing,
    /// because scripts print at different rates.
    fn check_printed(&self, result: &mut Comparison) {
        let is_single = |run: &Observation<'_>| {
            self.ending(run)
                .is_some_and(|ending| ending.length <= 1.0 && !ending.is_complete)
        };
        let has_single = [0, 1].map(|side| self.runs(side).any(is_single));
        if has_single == [false; 2] {
            return result.notes.push(PRINTED_NOTE.to_owned());
        }

        let criterion = &self.question.empty.criterion;
        let has_winner = criterion.low.is_finite() != criterion.high.is_finite();
        result.raise(
            self.question.rules,
            Concern::UnequalSteps,
            SINGLE_VALUE.to_owned(),
            SEE_LOGS,
            |state| {
                // Nothing shows how good the losing side would have become.
                let loser = usize::from(state == PartState::Met);
                (has_winner
                    && !has_single[loser]
                    && self.state_with(|run| self.fact(run, &RowKind::AtCommonStep)) == state)
                    || self
                        .survives_without(|length, longest| length <= 1.0 && longest > 1.0, state)
            },
        );
    }

    fn describe_ends(&self, pair: [Option<usize>; 2], unit_name: &str) -> String {
        let mut ends = Vec::new();
        for index in pair.into_iter().flatten() {
            if let Some((low, high)) = self.span(&[Some(index)]) {
                let label = self.settings[index].label();
                ends.push(format!("{label} at {unit_name} {}", range(low, high)));
            }
        }
        format!("the runs end at different steps ({})", ends.join(", "))
    }

    /// Returns whether a result holds if the few runs that end early count as missing. `is_short` takes the length
    /// of a run and that of the longest.
    fn survives_without(&self, is_short: fn(f64, f64) -> bool, state: PartState) -> bool {
        let mut long = self.clone();
        for pair in &self.chosen {
            let (_, longest) = self.span(pair).unwrap_or_default();
            for index in pair.iter().flatten() {
                let SettingRuns { runs, missing, .. } = &mut long.settings[*index];
                let short = runs.extract_if(.., |run| {
                    self.ending(run)
                        .is_some_and(|ending| is_short(ending.length, longest))
                });
                missing.extend(short.map(|run| run.replicate));
                if runs.is_empty() {
                    return false;
                }
            }
        }

        long.state() == state && (0..2).all(|side| long.survives_missing(side, state))
    }

    fn check_peak(&self, result: &mut Comparison) {
        if (0..2)
            .flat_map(|side| self.runs(side))
            .any(|run| self.fact(run, &RowKind::OffPeak).is_some())
        {
            let remedy = peak_remedy(self.study, self.question.test, "");
            result.raise(
                self.question.rules,
                Concern::Peak,
                PEAK.to_owned(),
                &remedy,
                |state| self.state_with(|run| self.fact(run, &RowKind::OffPeak)) == state,
            );
        }
    }

    /// Names the diverged runs of the chosen settings. They never help their side, so they need no second result.
    fn note_diverged(&self, result: &mut Comparison) {
        let is_accepted = self.question.rules.accepts(Concern::DivergedRuns);
        for side in 0..2 {
            let diverged: usize = self
                .pairs(side)
                .map(|(index, _)| self.settings[index].diverged())
                .sum();
            // If divergence is already the result's cause, a note would repeat it.
            if diverged > 0 && !result.is_diverged {
                let suffix = if is_accepted { " and are left out" } else { "" };
                result
                    .notes
                    .push(self.describe_diverged(side, diverged) + suffix);
            }

            let later = self
                .runs(side)
                .filter(|run| self.fact(run, &RowKind::DivergedLater).is_some())
                .count();
            if later > 0 {
                result
                    .notes
                    .push(self.describe_diverged(side, later) + " after the step that is read");
            }
        }
    }

    fn describe_diverged(&self, side: usize, count: usize) -> String {
        let planned = self.missing_runs(side).planned;
        format!(
            "{count} of the {planned} runs of {} diverged",
            self.label(side)
        )
    }

    /// Returns whether a run ended before `length` while it still improved. One that stopped after its best value could not
    /// have done better.
    fn is_cut_off_before(&self, setting: &SettingRuns<'_>, length: f64) -> bool {
        if self.unit(setting) == Unit::Printed {
            return false;
        }
        setting
            .runs
            .iter()
            .filter_map(|run| self.ending(run))
            .any(|ending| {
                ending.patience == 0 && !ending.is_complete && is_shorter(ending.length, length)
            })
    }

    /// Names the settings that were not chosen, but might have been if all their runs had finished.
    fn note_others(&self, lost: &[SettingRuns<'_>], result: &mut Comparison) {
        let mut is_chosen = vec![false; self.settings.len()];
        for index in self.chosen.iter().flatten().flatten() {
            is_chosen[*index] = true;
        }
        let others = self
            .settings
            .iter()
            .zip(is_chosen)
            .filter(|(_, is_chosen)| !is_chosen)
            .map(|(setting, _)| setting)
            .chain(lost);
        let shortest_chosen = (0..2)
            .flat_map(|side| self.runs(side))
            .filter_map(|run| Some(self.ending(run)?.length))
            .reduce(f64::min);

        let mut diverged = Vec::new();
        let mut incomplete = Vec::new();
        let mut cut_off = Vec::new();
        for setting in others {
            // Poor settings usually miss a target, and its interval allows for that.
            if setting.diverged() > 0 && !self.question.reads_target {
                diverged.push(setting.label());
            }
            if !setting.missing.is_empty() {
                incomplete.push(setting.label());
            }
            if shortest_chosen.is_some_and(|length| self.is_cut_off_before(setting, length)) {
                cut_off.push(setting.label());
            }
        }

        for (what, labels) in [
            ("diverged", diverged),
            ("are missing", incomplete),
            ("end early", cut_off),
        ] {
            if !labels.is_empty() {
                result
                    .notes
                    .push(format!("runs {what} at {}", list_of(&labels, MAX_NAMED)));
            }
        }
    }
}

/// A task on which the chosen settings' runs differ in length.
struct UnevenTask {
    /// The index of each side's setting.
    pair: [Option<usize>; 2],
    shortest: f64,
    is_by_design: bool,
}

/// Returns the value one standard deviation below the worst, but at most `limit`.
fn below_worst(values: &[f64], limit: f64) -> f64 {
    let worst = values.iter().copied().fold(f64::INFINITY, f64::min);
    // `max` replaces the NaN of a single run.
    limit.min(worst - standard_deviation(values).max(0.0))
}
