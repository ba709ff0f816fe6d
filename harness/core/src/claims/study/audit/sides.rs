//! Audits the two sides of a one-line claim.

use super::lengths::{Ending, PRINTED_NOTE, Unit, extremes, is_by_design, is_shorter};
use super::{Comparison, Observation, PEAK, Question, SettingRuns, peak_remedy, range};
use crate::claims::finding::PartState;
use crate::claims::study::tasks;
use crate::diagnostics::list_of;
use crate::model::{Checkpoint, Concern, Study};
use crate::statistics::standard_deviation;

/// The number of settings that a note names.
const MAX_NAMED: usize = 2;

/// Judges one part from settings that all have runs. It must be pure.
pub(in crate::claims) type Estimator = fn(&Question<'_>, &[SettingRuns<'_>]) -> Comparison;

/// Judges one part, and checks that it compares like with like. `rejected` are settings that tuning has ruled out.
pub(in crate::claims) fn audit<'a>(
    question: &Question<'_>,
    settings: Vec<SettingRuns<'a>>,
    mut rejected: Vec<SettingRuns<'a>>,
    estimator: Estimator,
) -> Comparison {
    let settings = settings
        .into_iter()
        .map(|setting| setting.under(question.rules));
    let (lost, settings): (Vec<_>, Vec<_>) = settings.partition(|setting| setting.runs.is_empty());
    rejected.extend(lost);
    let mut result = estimator(question, &settings);
    let sides = Sides {
        question,
        settings,
        chosen: result.chosen.clone(),
        estimator,
    };
    if let Some(study) = question.study {
        result.check_folds(study);
        result.note_ranked_step(study, question.test);
        if !study.unconfirmed.is_empty() {
            result.notes.push(
                "the choices under `unconfirmed` in paper.toml could change this verdict"
                    .to_owned(),
            );
        }
        sides.check_missing(&mut result);
        sides.check_lengths(&mut result);
        sides.check_peak(&mut result);
        sides.note_diverged(&mut result);
        sides.note_others(&rejected, &mut result);
    }
    result
}

#[derive(Clone)]
struct Sides<'a> {
    question: &'a Question<'a>,
    settings: Vec<SettingRuns<'a>>,
    chosen: Vec<[Option<usize>; 2]>,
    estimator: Estimator,
}

impl<'a> Sides<'a> {
    fn state(&self) -> PartState {
        (self.estimator)(self.question, &self.settings).part.state
    }

    /// Returns the result if the runs had these other values.
    fn state_with(&self, value: impl Fn(&Observation) -> Option<f64>) -> PartState {
        let mut other = self.clone();
        for run in other
            .settings
            .iter_mut()
            .flat_map(|setting| &mut setting.runs)
        {
            run.value = value(run)
                .filter(|_| !run.value.is_nan())
                .unwrap_or(run.value);
        }
        other.state()
    }

    /// Returns the chosen settings of a side, each with the other side's.
    fn pairs(&self, side: usize) -> impl Iterator<Item = (usize, Option<usize>)> + '_ {
        self.chosen
            .iter()
            .filter_map(move |pair| Some((pair[side]?, pair[1 - side])))
    }

    fn runs(&self, side: usize) -> impl Iterator<Item = &Observation> + use<'_, 'a> {
        self.pairs(side)
            .flat_map(|(own, _)| &self.settings[own].runs)
    }

    fn label(&self, side: usize) -> String {
        match (self.pairs(side).next(), &self.question.sides[side]) {
            (Some((own, _)), _) if self.chosen.len() == 1 => self.settings[own].label(),
            (_, Some(values)) if !values.is_empty() => values.to_string(),
            _ => "the method".to_owned(),
        }
    }

    /// Returns the replicates that a setting lacks: those without a value, and those that only the other side has.
    /// Seeds of its own, or only the first few of the other side's, were evidently planned that way.
    fn missing(&self, own: usize, other: Option<usize>) -> Vec<u32> {
        let setting = &self.settings[own];
        let mut missing = setting.missing.clone();
        if let Some(other) = other {
            let [a, b] = [own, other].map(|index| self.question.sample(&self.settings[index]));
            let is_planned = a.shared(&b).next().is_none()
                || b.replicates.starts_with(&a.replicates) && !a.is_paired(&b);
            if !is_planned || self.question.has_problems(&a, &b) {
                let is_absent = |seed: &&u32| {
                    a.replicates.binary_search(seed).is_err() && !setting.dropped.contains(seed)
                };
                missing.extend(b.replicates.iter().filter(is_absent));
            }
        }
        missing.sort_unstable();
        missing.dedup();
        missing
    }

    /// Returns a side's missing and planned runs, and its missing and planned tasks.
    fn counts(&self, side: usize) -> [(usize, usize); 2] {
        let missing: usize = self
            .pairs(side)
            .map(|(own, other)| self.missing(own, other).len())
            .sum();
        let dropped: usize = self
            .pairs(side)
            .map(|(own, _)| self.settings[own].dropped.len())
            .sum();
        let tasks = self.question.sides[side]
            .as_ref()
            .map_or(0, |_| self.chosen.len());
        [
            (missing, missing + dropped + self.runs(side).count()),
            (tasks - self.pairs(side).count(), tasks),
        ]
    }

    fn check_missing(&self, result: &mut Comparison) {
        for side in 0..2 {
            let counts = self.counts(side).into_iter().zip(["runs", "tasks"]);
            let counts = counts.filter(|((missing, _), _)| *missing > 0);
            let counts: Vec<_> = counts
                .map(|((missing, all), what)| format!("{missing} of {all} {what}"))
                .collect();
            if !counts.is_empty() {
                let fact = format!("{} is missing {}", self.label(side), counts.join(" and "));
                let concern = (Concern::MissingRuns, fact, "supply them, or ");
                result.raise(self.question.rules, concern, |state| {
                    self.survives_missing(side, state)
                });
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
        let favoured = usize::from(state == PartState::Missed);
        if leads.len() == 1 && side != favoured {
            return true;
        }
        // Across tasks, the criterion is not in the metric's units.
        let lead = leads
            .into_iter()
            .reduce(f64::min)
            .filter(|_| self.chosen.len() == 1);
        let mut filled = self.clone();
        for (own, other) in self.pairs(side) {
            let runs = &mut filled.settings[own].runs;
            runs.extend(self.pessimistic(own, other, lead.unwrap_or(0.0)));
            runs.sort_by_key(|run| run.replicate);
        }
        self.counts(side)
            .iter()
            .all(|(missing, all)| 3 * missing <= *all)
            && filled.state() == state
            && tasks::survives_missing(self.question, &filled.settings, side, state)
    }

    /// Invents the missing runs of a setting: one standard deviation below its worst, and at most `lead` ahead.
    fn pessimistic(&self, own: usize, other: Option<usize>, lead: f64) -> Vec<Observation> {
        let a = self.question.sample(&self.settings[own]);
        let b = other.map(|other| self.question.sample(&self.settings[other]));
        let floor = |values: &[f64], limit: f64| {
            let worst = values.iter().copied().fold(f64::INFINITY, f64::min);
            // `max` replaces the NaN of a single run.
            limit.min(worst - standard_deviation(values).max(0.0))
        };
        let paired = b
            .as_ref()
            .filter(|b| a.is_paired(b) || self.question.has_problems(&a, b));
        let base = match paired {
            Some(b) => floor(&a.shared(b).map(|(a, b)| a - b).collect::<Vec<_>>(), lead),
            None => floor(&a.values, lead + b.as_ref().map_or(0.0, |b| b.mean)),
        };
        // The choice of settings must not change.
        let tuning = self.settings[own].runs.iter().filter_map(|run| run.tuning);
        let tuning = tuning.reduce(f64::max);
        let invent = |replicate: u32| {
            let offset = match paired {
                Some(b) => b.values[b.replicates.binary_search(&replicate).ok()?],
                None => 0.0,
            };
            let value = self.question.sign_at(self.settings[own].point) * (base + offset);
            Some(Observation {
                replicate,
                value,
                tuning,
                ..Observation::default()
            })
        };
        self.missing(own, other)
            .into_iter()
            .filter_map(invent)
            .collect()
    }

    /// Returns how the runs of each of some settings ended.
    fn endings(&self, settings: &[Option<usize>]) -> Vec<Vec<Ending>> {
        let settings = settings
            .iter()
            .flatten()
            .map(|index| &self.settings[*index]);
        settings
            .map(|setting| setting.runs.iter().filter_map(|run| run.ending).collect())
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

    fn check_lengths(&self, result: &mut Comparison) {
        let study = self.question.study;
        let spans = self
            .chosen
            .iter()
            .filter_map(|pair| Some((pair, self.span(pair)?)));
        let uneven = spans.filter(|(_, (low, high))| is_shorter(*low, *high));
        let judged = uneven.map(|(pair, (common, _))| {
            (
                is_by_design(&self.endings(pair), study.is_some_and(Study::is_imported)),
                pair,
                common,
            )
        });
        let Some((is_designed, pair, common)) = judged.min_by_key(|(is_designed, ..)| *is_designed)
        else {
            return;
        };
        let checkpoint = &self.question.rules.scoring.checkpoint;
        // Early stopping is the reason to read each run at its best validation step.
        if is_designed && matches!(checkpoint, Some(Checkpoint::Best(_))) {
            return;
        }
        let unit = pair
            .iter()
            .flatten()
            .next()
            .map(|index| self.settings[*index].unit);
        let unit = unit.unwrap_or_default();
        let name = match unit {
            Unit::Printed => return result.notes.push(PRINTED_NOTE.to_owned()),
            Unit::Counter(name) => name.to_owned(),
            Unit::Step => study.map_or_else(|| "step".to_owned(), Study::step_label),
        };
        let ends = pair.iter().filter_map(|index| {
            let (low, high) = self.span(&[*index])?;
            Some(format!(
                "{} at {name} {}",
                self.settings[(*index)?].label(),
                range(low, high)
            ))
        });
        let fact = format!(
            "the runs end at different steps ({})",
            ends.collect::<Vec<_>>().join(", ")
        );
        if is_designed {
            return result.notes.push(fact);
        }
        let remedy = match checkpoint {
            None if self.chosen.len() == 1 => unit.remedy(common, " in the claim"),
            _ => String::new(),
        };
        result.raise(
            self.question.rules,
            (Concern::UnequalSteps, fact, remedy.as_str()),
            |state| {
                self.state_with(|run| run.at_common_step) == state
                    || self.survives_without_short_runs(state)
            },
        );
    }

    /// Returns whether a result holds if the few runs that end early count as missing.
    fn survives_without_short_runs(&self, state: PartState) -> bool {
        let mut long = self.clone();
        for pair in &self.chosen {
            let longest = self.span(pair).unwrap_or_default().1;
            for index in pair.iter().flatten() {
                let SettingRuns { runs, missing, .. } = &mut long.settings[*index];
                let short = runs.extract_if(.., |run| {
                    run.ending
                        .is_some_and(|ending| is_shorter(ending.length, longest))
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
            .any(|run| run.off_peak.is_some())
        {
            let remedy = peak_remedy(self.question.study, self.question.test, "");
            let concern = (Concern::Peak, PEAK.to_owned(), remedy.as_str());
            result.raise(self.question.rules, concern, |state| {
                self.state_with(|run| run.off_peak) == state
            });
        }
    }

    /// Names the diverged runs of the chosen settings. They never help their side, so they need no second result.
    fn note_diverged(&self, result: &mut Comparison) {
        let is_accepted = self.question.rules.accepts(Concern::DivergedRuns);
        for side in 0..2 {
            let diverged: usize = self
                .pairs(side)
                .map(|(own, _)| self.settings[own].diverged())
                .sum();
            let later = self.runs(side).filter(|run| run.diverged_later).count();
            for (count, what) in [
                (
                    if result.is_diverged { 0 } else { diverged },
                    if is_accepted { " and are left out" } else { "" },
                ),
                (later, " after the step that is read"),
            ] {
                if count > 0 {
                    let (label, all) = (self.label(side), self.counts(side)[0].1);
                    result.notes.push(format!(
                        "{count} of the {all} runs of {label} diverged{what}"
                    ));
                }
            }
        }
    }

    /// Names the settings that were not chosen, but might have been if all their runs had finished.
    fn note_others(&self, lost: &[SettingRuns<'_>], result: &mut Comparison) {
        let mut is_chosen = vec![false; self.settings.len()];
        self.chosen
            .iter()
            .flatten()
            .flatten()
            .for_each(|index| is_chosen[*index] = true);
        let others = self
            .settings
            .iter()
            .zip(is_chosen)
            .filter(|(_, is_chosen)| !is_chosen);
        let others: Vec<&SettingRuns<'_>> =
            others.map(|(setting, _)| setting).chain(lost).collect();
        let chosen = (0..2).flat_map(|side| self.runs(side));
        let shortest = chosen
            .filter_map(|run| Some(run.ending?.length))
            .reduce(f64::min);
        let is_short = |run: &Observation| {
            // A run that stopped after its best value could not have done better.
            let cut_off = run
                .ending
                .filter(|ending| ending.patience == 0 && !ending.is_complete);
            cut_off
                .zip(shortest)
                .is_some_and(|(ending, chosen)| is_shorter(ending.length, chosen))
        };
        let mut note = |what: &str, applies: &dyn Fn(&SettingRuns<'_>) -> bool| {
            let labels = others.iter().filter(|setting| applies(setting));
            let labels: Vec<String> = labels.map(|setting| setting.label()).collect();
            if !labels.is_empty() {
                result
                    .notes
                    .push(format!("runs {what} at {}", list_of(&labels, MAX_NAMED)));
            }
        };
        note("diverged", &|setting| setting.diverged() > 0);
        note("are missing", &|setting| !setting.missing.is_empty());
        note("end early", &|setting| {
            setting.unit != Unit::Printed && setting.runs.iter().any(is_short)
        });
    }
}
