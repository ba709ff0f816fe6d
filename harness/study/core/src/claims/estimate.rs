//! Estimates one part of a study's one-line claim, before any doubt about its runs.

use harness_core::claims::audit::{Comparison, Contrast, Question, SettingRuns};
use harness_core::statistics::best::{MIN_RUNS, Sample};

use super::{folds, tasks};
use crate::model::{Field, Study};

/// Estimates one part from settings that all have runs. The audit calls this again with other values.
pub(super) fn compare(
    study: &Study,
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
) -> Comparison {
    if let Some(result) = tasks::compare(question, settings) {
        return result;
    }
    let Some(mut contrast) = Contrast::new(question, settings) else {
        return question.without_runs();
    };
    if let Some(column) = &study.seed
        && let Some([a, b]) = contrast.best()
        && has_problems(study, a, b)
    {
        let shared = a.shared(b).count();
        contrast.other_cause = (shared < MIN_RUNS).then(|| {
            let needed = format!("at least {MIN_RUNS} are needed to compare like with like");
            format!("the sides share {shared} values of {column}, and {needed}")
        });
        for sample in contrast.samples_mut() {
            sample.must_pair = true;
        }
    }
    folds::annotate(contrast.judge(), settings)
}

/// Returns whether the replicates of two settings are different problems, such as datasets, rather than seeds.
/// A column that names neither holds problems if the settings share some, and otherwise the names of runs.
pub(super) fn has_problems(study: &Study, a: &Sample, b: &Sample) -> bool {
    const SEEDS: [&str; 4] = ["seed", "run", "rep", "trial"];
    const PROBLEMS: [&str; 8] = [
        "dataset",
        "data-set",
        "task",
        "env",
        "game",
        "problem",
        "benchmark",
        "subject",
    ];

    let Some(column) = study.seed.as_deref() else {
        return false;
    };
    let name = Field::name_of(column);
    if contains_any(&name, &SEEDS) {
        return false;
    }
    contains_any(&name, &PROBLEMS) || a.shared(b).next().is_some()
}

fn contains_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}
