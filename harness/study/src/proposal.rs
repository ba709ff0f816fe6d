//! Guesses the axes, seed, step and metrics of a table from its columns.

use std::path::Path;

use harness_core::manifest::Study;
use harness_core::{Value, user_file};

use super::STEPS;
use super::columns::{Column, Columns, is_empty, number, refined};

const MAX_METRICS: usize = 8;
/// A column of numbers with an unfamiliar name is no axis if it has more values than this.
const MAX_LEVELS: usize = 30;

// Whole names, most specific first.
const SEEDS: &str = "seed random-seed random-state rng-seed seeds replicate replication rep repeat repetition trial fold";
const RUN_IDS: &str = "run-id run-uuid run run-idx run-index run-number id name run-name";
const BOOKKEEPING: &str = "state status notes user tags created updated sweep hostname description commit github \
    source-type source-name experiment-id index index-level-0 unnamed-0 wandb";
// Words within names.
const INCIDENTAL: &str = "timestamp utc date datetime uri dir mlflow std stdev sd stderr";
const COSTS: &str = "time runtime duration seconds elapsed latency memory";
const LOWER: &str = "loss logloss brier error err mse rmse mae mape nll perplexity ppl bpc bpb wer cer fid ece regret gap cost residual";
const HIGHER: &str = "accuracy acc acc1 acc5 top1 top5 f1 auc auroc precision recall score reward return bleu rouge \
    iou miou dice psnr ssim map mrr ndcg r2 success correct fitness";
const SETTINGS: &str = "lr learning batch size decay wd momentum dropout layers hidden width depth dim alpha beta gamma \
    lambda eps epsilon temperature warmup epochs weight coef";

/// A first description of a table, for the user to correct.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Proposal {
    /// The number of rows.
    pub rows: usize,
    /// The columns that identify a setting, with their values.
    pub axes: Vec<(String, Vec<Value>)>,
    /// The column of seeds or run identifiers.
    pub seed: Option<String>,
    /// The column of steps.
    pub step: Option<String>,
    /// The metrics, and whether higher values are better if the name tells.
    pub metrics: Vec<(String, Option<bool>)>,
    /// The other columns.
    pub unused: Vec<String>,
}

/// A column that is not empty.
struct Candidate<'a> {
    column: &'a Column,
    name: String,
    is_numeric: bool,
}

impl Candidate<'_> {
    fn has_word(&self, words: &str) -> bool {
        self.name
            .split('-')
            .any(|own| words.split(' ').any(|word| word == own))
    }

    fn is_among(&self, names: &str) -> bool {
        names.split(' ').any(|name| name == self.name)
    }

    fn varies(&self) -> bool {
        self.column.cells().any(|cell| cell != self.column.cell(0))
    }

    fn is_setting(&self) -> bool {
        ["params.", "params_", "config.", "config/"]
            .iter()
            .any(|prefix| self.column.name.starts_with(prefix))
            || self.has_word(SETTINGS) && self.higher_is_better().is_none()
    }

    fn higher_is_better(&self) -> Option<bool> {
        [(LOWER, false), (HIGHER, true), (COSTS, false)]
            .into_iter()
            .find_map(|(words, higher)| self.has_word(words).then_some(higher))
    }

    /// Returns whether the name is that of a result. `loss_weight` is not.
    fn is_result(&self) -> bool {
        let last = self.name.rsplit('-').next().unwrap_or_default();
        let is_named =
            self.higher_is_better().is_some() && !SETTINGS.split(' ').any(|word| word == last);
        self.column.name.starts_with("metrics.")
            || is_named && !self.is_setting() && (self.is_numeric || self.has_word(COSTS))
    }
}

impl Proposal {
    /// Reads a CSV or Parquet table.
    ///
    /// # Errors
    /// The file is unreadable, or no column can be a metric.
    pub fn read(path: &Path) -> Result<Self, String> {
        let columns = Columns::read(&user_file::read(&path.to_string_lossy())?, &|_| true)?;
        let mut rest = candidates(&columns);
        let seed = take_seed(&mut rest);
        let ids = take_all(&mut rest, RUN_IDS.split(' '));
        let mut steps = take_all(&mut rest, STEPS.into_iter());
        steps.retain(|step| step.is_numeric && step.varies());
        let is_per_run = ids
            .iter()
            .any(|id| id.column.levels().0.len() == columns.rows);
        // Some authors number their repetitions as iterations.
        let is_repetition = |step: &mut Candidate<'_>| {
            step.name.starts_with("iter") && step.column.levels().0.len() <= 10
        };
        let id = ids.iter().find(|id| !id.name.ends_with("name"));
        let seed = seed
            .or(id.map(|id| id.column))
            .or_else(|| steps.pop_if(is_repetition).map(|step| step.column));
        let seeds = seed.map(Column::levels);
        let is_seed = |id: &Candidate<'_>| seed.is_some_and(|seed| seed.name == id.column.name);
        rest.extend(
            ids.into_iter()
                .filter(|id| !is_seed(id) && id.name.ends_with("name")),
        );

        let mut proposal = Self {
            rows: columns.rows,
            seed: seed.map(|seed| seed.name.clone()),
            ..Self::default()
        };
        let settings = proposal.choose_axes(&rest, seeds.as_ref());
        let runs = refined(
            &settings,
            seeds.as_ref().map_or(&settings, |(_, codes)| codes),
        )
        .0;
        if !is_per_run && 3 * runs <= 2 * columns.rows {
            proposal.step = steps.first().map(|step| step.column.name.clone());
        }
        proposal.choose_metrics(rest);
        if proposal.metrics.is_empty() {
            return Err("no column of results was found; the table needs a header, and a row of numbers for each run or step".to_owned());
        }
        let names = columns.all.iter().map(|column| &column.name);
        proposal.unused = names
            .filter(|name| !name.is_empty() && !proposal.uses(name))
            .cloned()
            .collect();
        Ok(proposal)
    }

    fn uses(&self, column: &str) -> bool {
        let names = self
            .axes
            .iter()
            .map(|axis| &axis.0)
            .chain(self.metrics.iter().map(|metric| &metric.0));
        names
            .chain(&self.seed)
            .chain(&self.step)
            .any(|name| name == column)
    }

    /// Chooses the columns that tell settings apart, and returns each row's setting.
    fn choose_axes(
        &mut self,
        candidates: &[Candidate<'_>],
        seeds: Option<&(Vec<Value>, Vec<u32>)>,
    ) -> Vec<u32> {
        let candidates = candidates.iter().filter(|candidate| !candidate.is_result());
        let mut candidates: Vec<_> = candidates
            .map(|candidate| (candidate, candidate.column.levels()))
            .collect();
        // Run names come last, since they usually repeat the other columns.
        candidates.sort_by_key(|(candidate, (values, _))| {
            let is_label = candidate.is_among(RUN_IDS) || 2 * values.len() > self.rows;
            (
                is_label,
                candidate.is_numeric,
                candidate.is_numeric && !candidate.is_setting(),
            )
        });
        let (mut count, mut settings) = (1, vec![0; self.rows]);
        let seeds = seeds.filter(|(values, _)| values.len() > 1);
        for (candidate, (values, codes)) in candidates {
            let (finer_count, finer) = refined(&settings, &codes);
            let has_replicates = seeds.map_or(self.rows, |(_, seeds)| refined(&finer, seeds).0) * 2
                >= finer_count * 3;
            let is_axis = if !candidate.is_numeric {
                let names_runs = seeds.map_or(2 * values.len() > self.rows, |(_, seeds)| {
                    refined(&codes, seeds).0 == values.len()
                });
                !names_runs
                    || self.axes.is_empty() && seeds.is_none() && !candidate.is_among(RUN_IDS)
            } else if candidate.is_setting() {
                // A scheduled learning rate changes within a run, which then has many rows.
                values.len() <= MAX_LEVELS || !has_replicates
            } else {
                values.len() <= MAX_LEVELS.min(self.rows / 3) && (has_replicates || seeds.is_none())
            };
            if is_axis && finer_count > count {
                (count, settings) = (finer_count, finer);
                self.axes.push((candidate.column.name.clone(), values));
            }
        }
        settings
    }

    /// Chooses the metrics: held-out results first, costs last.
    fn choose_metrics(&mut self, mut candidates: Vec<Candidate<'_>>) {
        candidates.retain(|candidate| {
            candidate.is_numeric
                && !candidate.is_setting()
                && !self.uses(&candidate.column.name)
                && !candidate.has_word("start end")
        });
        if candidates.iter().any(Candidate::varies) {
            candidates.retain(Candidate::varies);
        }
        candidates.sort_by_key(|candidate| {
            let is_held_out = candidate.has_word("test val valid validation eval");
            (
                candidate.has_word(COSTS),
                !candidate.is_result(),
                !is_held_out,
                !candidate.has_word("accuracy acc loss"),
            )
        });
        let metric = |candidate: &Candidate<'_>| {
            (candidate.column.name.clone(), candidate.higher_is_better())
        };
        self.metrics = candidates.iter().take(MAX_METRICS).map(metric).collect();
    }
}

fn candidates(columns: &Columns) -> Vec<Candidate<'_>> {
    let readable = columns
        .all
        .iter()
        .filter_map(|column| columns.get(&column.name).ok());
    let all = readable
        .filter(|column| !column.cells().all(is_empty))
        .map(|column| {
            // A few stray words do not make a column text; the import reports their lines.
            let sample = || column.cells().filter(|cell| !is_empty(cell)).take(1000);
            let is_numeric = 5 * sample().filter_map(number).count() >= 4 * sample().count();
            Candidate {
                column,
                name: Study::name_of(&column.name),
                is_numeric,
            }
        });
    let is_useful = |candidate: &Candidate<'_>| {
        !candidate.name.is_empty()
            && !candidate.is_among(BOOKKEEPING)
            && (!candidate.has_word(INCIDENTAL) || candidate.has_word("noise init"))
    };
    all.filter(is_useful).collect()
}

/// Removes the columns with these names, and returns them in the order of the names.
fn take_all<'a, 'n>(
    rest: &mut Vec<Candidate<'a>>,
    names: impl Iterator<Item = &'n str>,
) -> Vec<Candidate<'a>> {
    let mut taken = Vec::new();
    for name in names {
        taken.extend(rest.extract_if(.., |candidate| candidate.name == name));
    }
    taken
}

/// Removes all columns of seeds, and returns the first that varies, or else the first.
fn take_seed<'a>(rest: &mut Vec<Candidate<'a>>) -> Option<&'a Column> {
    let mut seeds = take_all(rest, SEEDS.split(' '));
    seeds.extend(rest.extract_if(.., |candidate| candidate.has_word("seed")));
    seeds
        .iter()
        .find(|seed| seed.varies())
        .or(seeds.first())
        .map(|seed| seed.column)
}
