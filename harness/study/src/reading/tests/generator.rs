//! Generates logs whose true steps are known.

use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

/// The position of a script's counter in its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    SameLine,
    Heading,
    Footer,
    /// A heading for each epoch, and a step that starts again under it.
    TwoCounters,
    /// The accuracy comes first, and the counter is on the line of the loss.
    OnSecondLine,
}

pub(super) const LAYOUTS: [Layout; 5] = [
    Layout::SameLine,
    Layout::Heading,
    Layout::Footer,
    Layout::TwoCounters,
    Layout::OnSecondLine,
];

/// The noise that real scripts add to a clean log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Addition {
    EchoedSetting,
    Checkpoints,
    FirstEvaluation,
    FinalEvaluation,
    MissingValue,
    RepeatedBest,
    ProgressBar,
}

const ADDITIONS: [Addition; 7] = [
    Addition::EchoedSetting,
    Addition::Checkpoints,
    Addition::FirstEvaluation,
    Addition::FinalEvaluation,
    Addition::MissingValue,
    Addition::RepeatedBest,
    Addition::ProgressBar,
];

/// The accuracy and the loss of one evaluation.
pub(super) type Evaluation = [f64; 2];

/// The way in which a script prints its runs.
#[derive(Debug)]
pub(super) struct Script {
    pub(super) layout: Layout,
    pub(super) additions: Vec<Addition>,
    pub(super) steps: Vec<u64>,
    /// The index of the step without an evaluation.
    pub(super) missing: Option<usize>,
    pub(super) name: &'static str,
    /// Templates, in which `NAME` is the counter and `#` its number.
    counter: &'static str,
    setting: &'static str,
    checkpoint: &'static str,
    bar: &'static str,
    /// The texts before a first and a final evaluation.
    announcements: [&'static str; 2],
    /// The text between the two metrics.
    separator: &'static str,
}

fn choose<T: Copy>(rng: &mut ChaCha8Rng, options: &[T]) -> T {
    options[rng.random_range(0..options.len())]
}

impl Script {
    /// Draws a script that has each addition with this probability.
    pub(super) fn new(rng: &mut ChaCha8Rng, layout: Layout, probability: f64) -> Self {
        let additions: Vec<_> = ADDITIONS
            .into_iter()
            .filter(|_| rng.random_bool(probability))
            .collect();
        let (name, first, stride) = choose(
            rng,
            &[
                ("Epoch", 1, 1),
                ("epoch", 1, 1),
                ("epoch", 0, 1),
                ("iter", 10, 10),
            ],
        );
        let count = rng.random_range(5..12);
        let missing = choose(rng, &[0, count / 2, count - 1]);

        Self {
            layout,
            steps: (0..count as u64)
                .map(|index| first + stride * index)
                .collect(),
            missing: additions
                .contains(&Addition::MissingValue)
                .then_some(missing),
            additions,
            name,
            counter: choose(
                rng,
                &["NAME #", "NAME: #", "NAME #/200", "[NAME #]", "NAME=#"],
            ),
            setting: choose(
                rng,
                &[
                    "Namespace(lr=0.1, NAME=#, batch=32)",
                    "NAME: #",
                    "step=5, epochs=#",
                ],
            ),
            checkpoint: choose(
                rng,
                &[
                    "saved the model of NAME #",
                    "wrote weights for NAME #",
                    "new best at NAME #",
                ],
            ),
            bar: choose(
                rng,
                &[
                    "NAME #:  50%|█  | 1/2 [00:01<00:01, 1.0it/s]",
                    " 50%|█  | 1/2",
                    "1/2 [=>..] - acc: 3",
                ],
            ),
            announcements: choose(
                rng,
                &[
                    ["", ""],
                    ["", "Final "],
                    ["Before training\n", "After training\n"],
                ],
            ),
            separator: choose(rng, &[" ", "\n"]),
        }
    }

    fn has(&self, addition: Addition) -> bool {
        self.additions.contains(&addition)
    }

    /// Returns whether a metric is printed above its counter.
    pub(super) fn has_footer(&self) -> bool {
        matches!(self.layout, Layout::Footer | Layout::OnSecondLine)
    }

    /// Returns whether its counters and values are those of a clean log of the opposite layout: one end lacks its
    /// value, and the other has an extra one that nothing announces.
    pub(super) fn imitates_other_layout(&self) -> bool {
        let ends = [Addition::FirstEvaluation, Addition::FinalEvaluation];
        let (end, missing) = if self.has_footer() {
            (1, 0)
        } else {
            (0, self.steps.len() - 1)
        };
        self.layout != Layout::SameLine
            && self.missing == Some(missing)
            && self.has(ends[end])
            && self.announcements[end].is_empty()
            && !self.has(ends[1 - end])
            && !self.has(Addition::Checkpoints)
    }

    fn fill(&self, template: &str, step: u64) -> String {
        template
            .replace("NAME", self.name)
            .replace('#', &step.to_string())
    }

    /// Formats an evaluation, with a prefix for each line.
    fn values(&self, [accuracy, loss]: Evaluation, prefix: &str) -> String {
        if self.separator == "\n" || self.layout == Layout::OnSecondLine {
            format!("{prefix}acc: {accuracy}\n{prefix}val_loss: {loss}\n")
        } else {
            format!("{prefix}acc: {accuracy} val_loss: {loss}\n")
        }
    }

    /// Formats the lines of one step, whose training prints `bar`.
    fn block(&self, step: u64, evaluation: Option<Evaluation>, bar: &str) -> String {
        let counter = self.fill(self.counter, step);
        let values = evaluation
            .map(|evaluation| self.values(evaluation, ""))
            .unwrap_or_default();
        match (self.layout, evaluation) {
            (Layout::SameLine, Some(evaluation)) => {
                bar.to_owned() + &self.values(evaluation, &format!("{counter} "))
            }
            (Layout::OnSecondLine, Some([accuracy, loss])) => {
                format!("{bar}acc: {accuracy}\n{counter} val_loss: {loss}\n")
            }
            (Layout::Heading, _) => format!("{counter}\n{bar}{values}"),
            (Layout::TwoCounters, _) => {
                format!("{counter}\nstep 50 lr 0.1\nstep 100 lr 0.1\n{bar}{values}")
            }
            _ => format!("{bar}{values}{counter}\n"),
        }
    }

    /// Returns the log of a run and its true curve. `evaluations` has one for each step, and then a final one.
    pub(super) fn print(
        &self,
        evaluations: &[Evaluation],
        stops_early: bool,
    ) -> (String, Vec<(u64, Evaluation)>) {
        const UNTRAINED: Evaluation = [10.0, 500.0];

        let end = self.steps[self.steps.len() - 1];
        let mut log = String::new();
        let mut truth = Vec::new();
        if self.has(Addition::EchoedSetting) {
            log += &(self.fill(self.setting, end).to_lowercase() + "\n");
        }
        if self.has(Addition::FirstEvaluation) {
            log += &self.values(UNTRAINED, self.announcements[0]);
            truth.extend((self.steps[0] > 0).then_some((0, UNTRAINED)));
        }

        let mut best = (0, UNTRAINED);
        for (index, (&step, &evaluation)) in self.steps.iter().zip(evaluations).enumerate() {
            let is_evaluated = self.missing != Some(index);
            let redraws = if self.has(Addition::ProgressBar) && is_evaluated {
                3
            } else {
                0
            };
            let bar = (self.fill(self.bar, step) + "\r").repeat(redraws);
            log += &self.block(step, is_evaluated.then_some(evaluation), &bar);
            truth.extend(is_evaluated.then_some((step, evaluation)));

            if is_evaluated && evaluation[1] < best.1[1] {
                best = (step, evaluation);
                if self.has(Addition::Checkpoints) {
                    log += &(self.fill(self.checkpoint, step) + "\n");
                }
            }
        }

        if self.has(Addition::FinalEvaluation) {
            log += &self.values(evaluations[self.steps.len()], self.announcements[1]);
            truth.push((end + 1, evaluations[self.steps.len()]));
        }
        if self.has(Addition::RepeatedBest) && stops_early {
            log += "Early stopping, best iteration is:\n";
            log += &self.block(best.0, Some(best.1), "");
            truth.push((end + 2, best.1));
        }
        (log, truth)
    }
}
