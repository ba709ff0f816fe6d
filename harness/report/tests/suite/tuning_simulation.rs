//! Simulates tuned comparisons whose optima are known, and counts the warnings about their tuning.
//!
//! A verdict is *wrong* if it is decided and contradicts the claim's truth at the optima. A grid is *adequate* if its
//! values are at most half a decade apart and, for every setting, one of them comes within 10 % of the minimum loss
//! and the grid either surrounds the optimum or has two values within 1 % of the minimum.

use std::collections::BTreeMap;

use harness_core::claims::{Verdict, judge_at};
use harness_core::manifest::parse_with;
use harness_core::run::Records;
use harness_core::{Axes, Outcome, Run, RunTable, Size, Value, grid};
use harness_numerics::random::{standard_normal, uniform, uniform_below, unit};
use harness_report::{Context, PaperReport, Results, tuning_warnings};
use harness_study_core::StudyPlugin;
use libm::{exp, log, pow};
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

const TRIALS: u64 = 1500;
/// Half a decade, with room for the rounding of a grid.
const HALF_DECADE: f64 = 3.5;
/// The minimum loss at which every claim is on its limit.
const LIMIT: f64 = 0.1;

fn pick<T: Copy>(rng: &mut ChaCha8Rng, options: &[T]) -> T {
    options[uniform_below(rng, options.len() as u32) as usize]
}

/// The loss as a function of the step size.
#[derive(Clone, Copy, Debug)]
enum Shape {
    /// A parabola in the logarithm of the step size.
    Bowl,
    /// A falling and a rising power law, as for bias and variance.
    PowerLaws,
    /// A transient that decays exponentially, and a noise floor.
    Transient,
    /// A power law that falls until the method diverges.
    Cliff,
    /// A bowl with a flat bottom, one to two decades wide.
    Plateau,
}

/// A method, or a problem size, with its own optimum.
struct Setting {
    shape: Shape,
    /// Two numbers between 0.5 and 2 that make the shape steeper or wider.
    steepness: [f64; 2],
    best_step: f64,
    minimum: f64,
    /// The loss of a run that makes no progress, relative to the minimum.
    start: f64,
    /// The proportion of runs that diverge from the step size `risky_from` on.
    risk: f64,
    risky_from: f64,
}

impl Setting {
    fn draw(rng: &mut ChaCha8Rng, shape: Shape, minimum: f64, typical_step: f64) -> Self {
        let best_step = typical_step * exp(uniform(rng, -1.15, 1.15));
        Self {
            shape,
            steepness: [(); 2].map(|()| pow(2.0, uniform(rng, -1.0, 1.0))),
            best_step,
            minimum,
            start: pow(10.0, uniform(rng, 1.0, 3.0)),
            risk: pick(rng, &[0.0, 0.0, 0.0, 0.0, 0.05, 0.15]),
            risky_from: best_step * exp(uniform(rng, -2.5, 0.0)),
        }
    }

    /// Returns the typical loss relative to the minimum; infinite if every run diverges.
    fn excess(&self, step: f64) -> f64 {
        let x = step / self.best_step;
        let u = log(x);
        let [a, b] = self.steepness;
        let excess = match self.shape {
            Shape::Bowl => 1.0 + 0.2 * a * b * u * u,
            Shape::PowerLaws => (b * pow(x, -a) + a * pow(x, b)) / (a + b),
            Shape::Transient => {
                let rate = 3.0 * a;
                (b * exp(rate * (1.0 - x)) + rate * pow(x, b)) / (rate + b)
            }
            Shape::Cliff if x > 1.0 => return f64::INFINITY,
            Shape::Cliff => pow(x, -0.5 * a),
            Shape::Plateau => 1.0 + a * pow((u.abs() - 1.15 * b.max(1.0)).max(0.0), 2.0),
        };
        excess * self.start / (excess + self.start - 1.0)
    }

    fn is_covered_by(&self, steps: &[f64]) -> bool {
        let within = |factor: f64| {
            let is_close = |step: &&f64| self.excess(**step) <= factor;
            steps.iter().filter(is_close).count()
        };
        let is_surrounded = (steps[0]..steps[steps.len() - 1]).contains(&self.best_step);
        within(1.1) > 0 && (is_surrounded || within(1.01) > 1)
    }
}

/// The way in which a user chooses the values of a grid.
#[derive(Clone, Copy, Debug)]
enum Spacing {
    /// Equal factors.
    Geometric,
    /// Integers from 1 on, such as 1, 10, 100, on an axis that accepts any positive number.
    Integers,
    /// Equal steps, such as 0.001 to 0.005.
    Linear,
}

impl Spacing {
    /// Returns the step size around which the optima lie.
    fn typical_step(self, rng: &mut ChaCha8Rng) -> f64 {
        match self {
            Self::Geometric | Self::Linear => 1e-3,
            Self::Integers => exp(uniform(rng, -1.5, 3.5)),
        }
    }

    fn draw(self, rng: &mut ChaCha8Rng) -> Vec<f64> {
        let (factor, most) = pick(rng, &[(1.5, 9), (2.0, 9), (3.16, 7), (10.0, 5)]);
        let count = 3 + uniform_below(rng, most - 2);
        let centre = 1e-3 * exp(uniform(rng, -2.5, 2.5));
        let steps = (0..count).map(f64::from).map(|index| match self {
            Self::Geometric => centre * pow(factor, index - f64::from(count - 1) / 2.0),
            Self::Integers => pow(factor, index).floor().max(index + 1.0),
            Self::Linear => centre * (index + 1.0) / f64::from(count).sqrt(),
        });
        let rounded = steps.map(|step| format!("{step:.2e}").parse().expect("a number"));
        rounded.collect()
    }
}

/// The form of a claim.
#[derive(Clone, Copy, Debug)]
enum Form {
    /// A paper's test of one, two or three settings.
    Paper(&'static str, usize),
    /// A study's comparison of two methods on this metric.
    Study(&'static str),
}

const PAPERS: [Form; 4] = [
    Form::Paper(r#"metric = "loss", at-most = 0.1"#, 1),
    Form::Paper(
        r#"ratio = "loss", numerator = { setting = 1 }, denominator = { setting = 2 }, below = 1"#,
        2,
    ),
    Form::Paper(
        r#"difference = "loss", numerator = { setting = 1 }, denominator = { setting = 2 }, below = 0"#,
        2,
    ),
    Form::Paper(r#"slope = "loss", over = "setting", at-least = 0"#, 3),
];
const STUDIES: [Form; 2] = [Form::Study("loss"), Form::Study("accuracy")];

impl Form {
    const fn settings(self) -> usize {
        match self {
            Self::Paper(_, count) => count,
            Self::Study(_) => 2,
        }
    }

    fn manifest(self, steps: &[f64]) -> String {
        let settings = &[1, 2, 4][..self.settings()];
        let axes = format!("axes = {{ setting = {settings:?}, lr = {steps:?} }}");
        let body = match self {
            Self::Paper(test, _) => format!(
                r#"[[experiment]]
name = "runs"
{axes}
tune = "lr"
replicates = 10
scalars = {{ loss = "the loss" }}
[[claim]]
id = "C1"
says = "The first setting is good."
experiment = "runs"
estimand = "median"
all = [{{ {test} }}]"#
            ),
            Self::Study(metric) => format!(
                r#"[study]
command = "train {{setting}} {{lr}} {{seed}}"
{axes}
replicates = 5
metrics = {{ loss = "lower", accuracy = "higher" }}
[[claim]]
test = "setting=1 beats setting=2 on {metric}"
tune = "lr"
confirm = 0"#
            ),
        };
        format!("schema = 2\npaper.title = \"Simulated\"\n{body}\n")
    }
}

/// One tuned comparison.
struct Trial {
    form: Form,
    is_true: bool,
    settings: Vec<Setting>,
    steps: Vec<f64>,
    /// The standard deviation of the logarithm of a run's loss.
    noise: f64,
    /// The fraction of its variance that all runs of a replicate share.
    shared: f64,
}

impl Trial {
    fn draw(rng: &mut ChaCha8Rng, forms: &[Form], spacing: Spacing) -> Self {
        use Shape::{Bowl, Cliff, Plateau, PowerLaws, Transient};

        let form = pick(rng, forms);
        let shape = pick(rng, &[Bowl, PowerLaws, Transient, Cliff, Plateau]);
        // The first setting's minimum is 5 % to 4.5 times away from the limit.
        let lead = pick(rng, &[-1.0, 1.0]) * uniform(rng, 0.05, 1.5);
        let last = (form.settings() - 1).max(1) as f64;
        let typical_step = spacing.typical_step(rng);
        let settings = (0..form.settings())
            .map(|index| {
                let minimum = LIMIT * exp(-lead * (1.0 - index as f64 / last));
                Setting::draw(rng, shape, minimum, typical_step)
            })
            .collect();

        Self {
            form,
            is_true: lead > 0.0,
            settings,
            steps: spacing.draw(rng),
            noise: pick(rng, &[0.02, 0.1, 0.25]),
            shared: pick(rng, &[0.0, 0.8]),
        }
    }

    fn is_adequate(&self) -> bool {
        let is_covered = |setting: &Setting| setting.is_covered_by(&self.steps);
        let is_fine = self
            .steps
            .windows(2)
            .all(|pair| pair[1] <= HALF_DECADE * pair[0]);
        is_fine && self.settings.iter().all(is_covered)
    }

    /// Simulates one run. `luck` is the part of its noise that its replicate shares.
    fn run(&self, rng: &mut ChaCha8Rng, point: &Axes, luck: f64) -> (Outcome, Records) {
        let number = |axis| point.get(axis).and_then(Value::as_f64).expect("a number");
        let setting = &self.settings[number("setting") as usize / 2];
        let step = number("lr");
        let noise = self.shared.sqrt() * luck + (1.0 - self.shared).sqrt() * standard_normal(rng);
        let loss = setting.minimum * setting.excess(step) * exp(self.noise * noise);

        let mut records = Records::default();
        if loss.is_infinite() || (step >= setting.risky_from && unit(rng) < setting.risk) {
            return (Outcome::Diverged { step: 1 }, records);
        }
        let metrics = [("loss", loss), ("accuracy", 100.0 / (1.0 + loss))];
        records.scalars = metrics.map(|(name, value)| (name.to_owned(), value)).into();
        (Outcome::Done, records)
    }

    /// Returns the verdict of the interval alone, whether it has a warning, and whether it is withheld.
    fn judge(&self, rng: &mut ChaCha8Rng) -> (Verdict, bool, bool) {
        let manifest = parse_with(
            "simulated/paper.toml",
            &self.form.manifest(&self.steps),
            &[&StudyPlugin],
        )
        .unwrap_or_else(|problems| panic!("{problems}"));
        let mut luck = BTreeMap::new();
        let runs = grid::cells(&manifest, Size::Quick).into_iter().map(|cell| {
            let luck = *luck
                .entry(cell.replicate)
                .or_insert_with(|| standard_normal(rng));
            let (outcome, records) = self.run(rng, &cell.axes, luck);
            Run {
                cell,
                outcome,
                records,
            }
        });

        let runs = RunTable::new(runs.collect());
        let results = Results::measure(
            &manifest,
            &PaperReport,
            &[],
            Size::Quick,
            &runs,
            &Context::default(),
        );
        let warnings = tuning_warnings(&manifest, Size::Quick, &results.report, &results.claims);
        let verdict = judge_at(&manifest, Size::Quick, &results.report.measurements)[0].verdict;
        (
            verdict,
            !warnings.is_empty(),
            verdict != results.claims[0].verdict,
        )
    }
}

/// A number of verdicts, and how many of them are doubted.
#[derive(Debug, Default)]
struct Count {
    verdicts: u32,
    /// Those that have a warning, or are withheld.
    warned: u32,
    withheld: u32,
}

/// Returns the counts of wrong verdicts, and of right ones on adequate grids.
fn simulate(forms: &[Form], spacing: Spacing, seed: u64) -> [Count; 2] {
    let [mut wrong, mut right] = [Count::default(), Count::default()];
    for index in 0..TRIALS {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        rng.set_stream(index);
        let trial = Trial::draw(&mut rng, forms, spacing);
        let (verdict, is_warned, is_withheld) = trial.judge(&mut rng);
        let count = match (verdict, trial.is_true) {
            (Verdict::Reproduced, false) | (Verdict::NotReproduced, true) => &mut wrong,
            (Verdict::Reproduced | Verdict::NotReproduced, _) if trial.is_adequate() => &mut right,
            _ => continue,
        };
        count.verdicts += 1;
        count.warned += u32::from(is_warned || is_withheld);
        count.withheld += u32::from(is_withheld);
    }
    [wrong, right]
}

#[track_caller]
fn assert_rates(forms: &[Form], spacing: Spacing, seed: u64) {
    let [wrong, right] = simulate(forms, spacing, seed);
    let counts = format!("wrong: {wrong:?}; right on adequate grids: {right:?}");
    eprintln!("{spacing:?}, {:?}, seed {seed}: {counts}", forms[0]);
    assert!(wrong.verdicts >= 50 && right.verdicts >= 50, "{counts}");
    assert!(10 * wrong.warned >= 9 * wrong.verdicts, "{counts}");
    assert!(10 * right.warned <= right.verdicts, "{counts}");
    assert!(20 * right.withheld <= right.verdicts, "{counts}");
}

#[test]
fn papers_warn_of_wrong_verdicts_and_spare_right_ones() {
    assert_rates(&PAPERS, Spacing::Geometric, 1);
}

#[test]
fn studies_warn_of_wrong_verdicts_and_spare_right_ones() {
    assert_rates(&STUDIES, Spacing::Geometric, 2);
}

#[test]
fn papers_warn_of_wrong_verdicts_and_spare_right_ones_on_integers() {
    assert_rates(&PAPERS, Spacing::Integers, 3);
}

#[test]
fn studies_warn_of_wrong_verdicts_and_spare_right_ones_on_integers() {
    assert_rates(&STUDIES, Spacing::Integers, 4);
}

#[test]
fn papers_warn_of_wrong_verdicts_and_spare_right_ones_on_linear_grids() {
    assert_rates(&PAPERS, Spacing::Linear, 5);
}

#[test]
fn studies_warn_of_wrong_verdicts_and_spare_right_ones_on_linear_grids() {
    assert_rates(&STUDIES, Spacing::Linear, 6);
}
