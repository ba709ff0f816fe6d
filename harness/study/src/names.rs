//! Infers the role and direction of a column or metric from its name.

use harness_study_core::Field;

// Whole names, most specific first.
pub(crate) const SEEDS: &str = "seed random-seed random-state rng-seed seeds replicate replication rep repeat repetition resample trial";
pub(crate) const RUNS: &str = "run-id run-uuid run run-idx run-index run-number id name run-name";
const FOLDS: &str =
    "fold folds cv cv-fold cv-split kfold k-fold fold-id fold-idx fold-index split split-id";
const TASKS: &str = "dataset datasets data-set dataset-name dataset-id task tasks task-name task-id env env-id \
    env-name environment game problem benchmark instance";
const STATES: &str = "state status run-state run-status job-state job-status trial-state trial-status solver-status \
    termination-status termination-condition";
const EXIT_CODES: &str = "exit-code exitcode exit-status returncode";
const BOOKKEEPING: &str = "notes note remarks comment comments user tags created updated sweep hostname \
    description commit github source-type source-name experiment-id index index-level-0 unnamed-0 wandb number params";

// Words within names.
const INCIDENTAL: &str = "timestamp utc date datetime uri dir mlflow std stdev sd stderr";
const COSTS: &str = "time runtime walltime duration seconds elapsed latency memory";
const LOWER: &str = "loss losses logloss brier error errors err mse rmse mae mape smape mase rmsle wql crps nll perplexity ppl bpc bpb wer \
    cer fid ece regret gap cost residual deviance suboptimality risk";
const HIGHER: &str = "accuracy acc acc1 acc5 balacc top1 top5 f1 auc auroc precision recall score reward rewards rew \
    return returns bleu rouge iou miou dice psnr ssim map mrr ndcg r2 mcc ari nmi success correct fitness likelihood elbo";
/// The words of a score that is not named after its measure.
const SCORES: &str = "score mean avg average final best total episode game cv";
/// Words that may reverse a direction, as in `error_reduction`.
const DERIVED: &str = "reduction improvement gain drop decrease increase delta diff difference change ratio inverse inv \
    minus over not non anomaly";
const SETTINGS: &str = "lr learning batch bs size decay wd momentum dropout layers heads hidden width depth dim alpha beta \
    gamma lambda eps epsilon temperature warmup epochs weight coef scale threshold limit";
const STEP_UNITS: &str = "step steps timestep timesteps epoch epochs iteration iterations iter iters itr update updates round \
    rounds episode episodes frame frames generation gen tokens interacts evals evaluations nfev t";
const METHODS: &str =
    "method model algorithm algo optimiser optimizer estimator classifier agent approach";
const COUNTERS: &str = "n num nb count number idx id rank ranking params parameters";
const SPLITS: &str = "train training test val valid validation eval dev";

/// How the cells of a column say whether a run finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Convention {
    /// By words such as `failed`.
    Words,
    /// By an exit code, which is 0 on success.
    ExitCode,
    /// By a boolean that is true on success.
    Success,
    /// By a boolean that is true on failure.
    Failure,
}

impl Convention {
    pub(crate) const fn is_boolean(self) -> bool {
        matches!(self, Self::Success | Self::Failure)
    }
}

/// A name, split into lower-case words.
#[derive(Debug)]
pub(crate) struct Name {
    /// The form of manifests, such as `val-loss`.
    pub(crate) whole: String,
    /// Also split at capitals, so that `ValLoss` has `val` and `loss`.
    words: Vec<String>,
    /// The lower-case text before the first separator.
    prefix: String,
    /// The last part of a nested name such as `result.status`, in the form of manifests.
    leaf: String,
}

pub(crate) fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|other| other == word)
}

impl Name {
    pub(crate) fn new(column: &str) -> Self {
        let mut spaced = String::new();
        let mut lower_case = 0;
        for c in column.chars() {
            // `mAP` and `IoU` are one word.
            if c.is_uppercase() && lower_case > 1 {
                spaced.push(' ');
            }
            spaced.push(c);
            lower_case = if c.is_lowercase() { lower_case + 1 } else { 0 };
        }

        let prefix = column
            .split_once(['.', '_', '/', ' '])
            .unwrap_or_default()
            .0;
        Self {
            whole: Field::name_of(column),
            words: Field::name_of(&spaced)
                .split('-')
                .map(str::to_owned)
                .collect(),
            prefix: prefix.to_lowercase(),
            leaf: Field::name_of(column.rsplit('.').next().unwrap_or(column)),
        }
    }

    pub(crate) fn has(&self, words: &str) -> bool {
        self.words.iter().any(|word| is_in(words, word))
    }

    fn ends_with(&self, words: &str) -> bool {
        self.words.last().is_some_and(|word| is_in(words, word))
    }

    pub(crate) fn is(&self, names: &str) -> bool {
        is_in(names, &self.whole)
    }

    /// Returns whether higher values are better; `None` if the name does not tell.
    pub(crate) fn higher_is_better(&self) -> Option<bool> {
        let (lower, higher) = (self.has(LOWER), self.has(HIGHER));
        // A `davies_bouldin_score` is better when it is lower.
        let is_other_score = self.has("score")
            && !lower
            && !self
                .quantity()
                .iter()
                .any(|word| *word != "score" && is_in(HIGHER, word))
            && !self.quantity().iter().all(|word| is_in(SCORES, word));
        if is_other_score && !self.has("neg negative negated")
            || self.has(DERIVED)
            || self.is_cost() && (lower || higher)
        {
            None
        } else if self.has("neg negative negated") {
            // scikit-learn negates its errors, but `neg_loss` could be the loss on negative examples.
            let is_error = lower && (!self.has("loss") || self.has("log"));
            (is_error || self.has("likelihood elbo")).then_some(is_error)
        } else if lower || higher {
            Some(!lower)
        } else {
            (self.is_cost() && !self.has("per")).then_some(false)
        }
    }

    /// Returns whether the name is that of a result. `loss_weight` and `rank_test_score` are not.
    pub(crate) fn is_result(&self) -> bool {
        let is_named = self.has(LOWER)
            || self.has(HIGHER)
            || self.is_cost()
            || self.is("value values-0 values-1 objective result");
        self.prefix == "metrics"
            || is_named && !self.ends_with(SETTINGS) && !self.is_parameter() && !self.has("rank")
    }

    pub(crate) fn is_cost(&self) -> bool {
        self.has(COSTS) && !self.is_step()
    }

    /// Returns whether an export marks the column as a parameter.
    pub(crate) fn is_parameter(&self) -> bool {
        is_in("params param config hparams", &self.prefix)
            && !self.is("param-count params-count params-m")
    }

    pub(crate) fn is_setting(&self) -> bool {
        self.is_parameter() || self.has(SETTINGS) && !self.is_result()
    }

    /// Returns whether the name could be that of a step, such as `total_timesteps`. `loss_epoch` and `time_per_step`
    /// are not.
    pub(crate) fn is_step(&self) -> bool {
        self.ends_with(STEP_UNITS)
            && !self.is_parameter()
            && ![LOWER, HIGHER, "per best max warmup"]
                .iter()
                .any(|words| self.has(words))
    }

    /// Returns whether the column counts or ranks something.
    pub(crate) fn is_counter(&self) -> bool {
        !self.is_result() && (self.has(COUNTERS) || self.has(STEP_UNITS) || self.is_unnamed())
    }

    pub(crate) fn is_unnamed(&self) -> bool {
        self.prefix == "column" && self.words.len() == 2 && self.words[1].parse::<u32>().is_ok()
    }

    /// Returns whether the name is that of an index of one of these things, as in `idx_rep` or `repeat_id`. `no_repeat`
    /// is a flag or a count.
    fn is_index_of(&self, things: &str) -> bool {
        let is_index = self.has("idx index id i") || self.ends_with("no nr number");
        self.words.len() == 2 && is_index && self.has(things)
    }

    pub(crate) fn is_seed(&self) -> bool {
        self.is(SEEDS)
            || self.has("seed")
            || self.is_index_of("replicate replication rep repeat repetition resample")
    }

    pub(crate) fn is_run(&self) -> bool {
        self.is(RUNS) && !self.has("name")
    }

    pub(crate) fn is_fold(&self) -> bool {
        self.is(FOLDS) && !self.is_parameter()
    }

    pub(crate) fn is_task(&self) -> bool {
        self.is(TASKS)
    }

    pub(crate) fn is_method(&self) -> bool {
        self.has(METHODS)
    }

    /// Returns how the column says whether a run finished, if it has a usual name for that. The audit examines the
    /// other columns, but could not tell that all of a method's runs failed.
    pub(crate) fn convention(&self) -> Option<Convention> {
        // A nested `state` is usually that of an optimiser or a generator.
        let is_called = |names| {
            self.is(names)
                || is_in(names, &self.leaf) && self.leaf != "state" && !self.is_parameter()
        };
        let conventions = [
            (STATES, Convention::Words),
            (EXIT_CODES, Convention::ExitCode),
            ("success succeeded successful", Convention::Success),
            ("failed crashed", Convention::Failure),
        ];
        let (_, convention) = conventions
            .into_iter()
            .find(|(names, _)| is_called(names))?;
        Some(convention)
    }

    /// Returns whether the column says if a run finished, whatever its cells are.
    pub(crate) fn is_state(&self) -> bool {
        self.convention().is_some_and(|it| !it.is_boolean())
    }

    /// Returns whether the column gives the unit of another, as `time_unit` does.
    pub(crate) fn is_unit(&self) -> bool {
        self.ends_with("unit") || self.is("units")
    }

    /// Returns whether the column may say what its rows describe, rather than what was measured.
    pub(crate) fn could_label_rows(&self) -> bool {
        self.is_unit() || !(self.is_result() || self.is_incidental() || self.is_unnamed())
    }

    /// Returns whether the column only documents a run.
    pub(crate) fn is_incidental(&self) -> bool {
        self.is(BOOKKEEPING)
            || self.is_state()
            || self.whole.starts_with("system-attrs")
            || self.has(INCIDENTAL) && !self.has("noise init") && self.prefix != "param"
    }

    /// Returns the words without those for a data split.
    pub(crate) fn quantity(&self) -> Vec<&str> {
        self.words
            .iter()
            .map(String::as_str)
            .filter(|word| !is_in(SPLITS, word))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_direction_needs_evidence() {
        for (names, expected) in [
            (
                "val/acc mean_test_score f1_score mAP mIoU AverageReturn test_neg_mean_squared_error neg_log_loss neg_brier_score",
                Some(true),
            ),
            (
                "ValLoss top1_error brier_score negative_log_likelihood fit_time",
                Some(false),
            ),
            (
                "value davies_bouldin_score error_reduction accuracy_drop neg_loss time_to_accuracy samples_per_seconds",
                None,
            ),
        ] {
            for name in names.split(' ') {
                assert_eq!(Name::new(name).higher_is_better(), expected, "{name}");
            }
        }
    }

    #[test]
    fn the_index_of_a_repetition_is_a_seed_but_their_count_is_not() {
        for name in ["idx_rep", "rep_id", "RepeatIndex", "repetition no"] {
            assert!(Name::new(name).is_seed(), "{name}");
        }
        for name in [
            "n_rep",
            "num_repeat",
            "no_resample",
            "nr_rep",
            "idx",
            "rep_penalty",
            "layer_idx",
        ] {
            assert!(!Name::new(name).is_seed(), "{name}");
        }
    }

    #[test]
    fn counters_and_ranks_are_no_results() {
        for name in [
            "rank_test_score",
            "time/total_timesteps",
            "n_params",
            "best_epoch",
            "loss_weight",
        ] {
            assert!(!Name::new(name).is_result(), "{name}");
        }
        for name in ["episode_reward", "train_loss_step", "n_errors"] {
            assert!(
                Name::new(name).is_result() && !Name::new(name).is_step(),
                "{name}"
            );
        }
    }
}
