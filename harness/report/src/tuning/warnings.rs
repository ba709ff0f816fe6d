//! Words the warnings about tuning. Each ends with values or a command that settle its question.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{At, Claim, Concern, Statistic, Test, Verdict};
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::{Quantity, is_pilot};
use harness_core::{Axes, Outcome, Size, Value};

use super::first_few;
use super::profile::{Opening, Profile, Section};
use crate::page::text::list;
use crate::results::Report;
use crate::templates::code;

/// One warning.
pub(crate) struct Warning {
    /// The id of the claim whose verdict it concerns.
    pub(crate) claim: Option<String>,
    pub(super) experiment: String,
    /// Markdown.
    pub(crate) text: String,
}

impl Warning {
    /// Says that a claim would have another verdict with the geometric mean of its ratios.
    pub(super) fn mean_of_ratios(claim: &Claim, geometric: Verdict) -> Self {
        let (id, verdict) = (&claim.id, geometric.name());
        Self {
            claim: Some(id.clone()),
            // It concerns the claim's estimand, and no experiment's tuning.
            experiment: String::new(),
            text: format!(
                "The verdict of {id} rests on a mean of ratios, which exceeds 1 even for equal methods. With the \
                 geometric mean, it would be “{verdict}”. `estimand = \"median\"` treats both methods alike."
            ),
        }
    }

    /// Returns the text with a link to its claim's page, which is in `folder`.
    pub(crate) fn linked(&self, folder: &str) -> String {
        let Some(id) = &self.claim else {
            return self.text.clone();
        };
        let link = format!(" of [{id}]({folder}/{id}.md)");
        self.text.replacen(&format!(" of {id}"), &link, 1)
    }
}

/// The subject of a warning. Its texts are Markdown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    FailedPilots,
    /// Every candidate lost half of its runs, in the way and along the axis that the text names.
    Lost(String),
    /// A test's `combine` reads only the tuned values.
    IdleCombine,
    /// A test reads this quantity, and not the final value.
    OtherStep(String),
    /// Tuning chose by the first metric, and a test reads the second.
    OtherMetric(String, String),
    /// Runs converged after their last value of this metric, which tunes.
    Stopped(String),
    RuledOut,
    Unlucky,
    /// The best value lies at the edge of the grid of this axis.
    Edge(String),
    Coarse(String),
}

/// The part of a warning that concerns one setting.
pub(super) struct Remark {
    experiment: String,
    cause: Cause,
    /// The setting, with the value at issue if there is one; empty for an experiment with a single setting.
    subject: String,
    /// Values to add to the setting's grid.
    values: Vec<f64>,
    /// Any other remedy, such as the range that would exclude those values.
    remedy: String,
}

impl Remark {
    pub(super) const fn is_edge(&self) -> bool {
        matches!(self.cause, Cause::Edge(_))
    }

    fn suggesting(self, values: Vec<f64>) -> Self {
        Self { values, ..self }
    }
}

/// Returns the fact that some remarks state about open edges, and its remedies, which end with "or ".
pub(super) fn describe_open_edges(manifest: &Manifest, remarks: &[Remark]) -> (String, String) {
    let mut axes: BTreeMap<String, Vec<&Remark>> = BTreeMap::new();
    for remark in remarks {
        if let Cause::Edge(axis) = &remark.cause {
            let name = if manifest.has_external_runs() {
                axis.clone()
            } else {
                format!("{axis} in {}", code(&remark.experiment))
            };
            axes.entry(name).or_default().push(remark);
        }
    }

    let additions = axes.iter().map(|(axis, remarks)| match axes.len() {
        1 => format!("add {}", additions(remarks)),
        _ => format!("add {} to {axis}", additions(remarks)),
    });
    let ranges = remarks.iter().map(|remark| remark.remedy.clone());
    let limit = match first_few(ranges.filter(|it| !it.is_empty())).as_str() {
        "" => String::new(),
        ranges => format!("write it as {ranges} in `tune` if the axis has no such values, or "),
    };

    let names = list(axes.keys());
    let fact = format!(
        "the best value of {names} lies at the edge of its grid, where the results still improve"
    );
    (fact, format!("{}, or {limit}", list(additions)))
}

/// Joins the remarks into one warning for each experiment and cause.
pub(super) fn sentences(
    manifest: &Manifest,
    claim: Option<&str>,
    remarks: &[Remark],
) -> Vec<Warning> {
    let mut groups: BTreeMap<(&str, &Cause), Vec<&Remark>> = BTreeMap::new();
    for remark in remarks {
        groups
            .entry((&remark.experiment, &remark.cause))
            .or_default()
            .push(remark);
    }

    let warning = |((experiment, cause), remarks): ((&str, &Cause), Vec<&Remark>)| {
        let mut text = sentence(cause, claim, &remarks);
        if manifest.has_external_runs() {
            // A script or table is the only experiment, and each sentence starts with a plain word.
            text[..1].make_ascii_uppercase();
        } else {
            text = format!("In {}, {text}", code(experiment));
        }
        Warning {
            claim: claim.map(str::to_owned),
            experiment: experiment.to_owned(),
            text,
        }
    };
    groups.into_iter().map(warning).collect()
}

fn sentence(cause: &Cause, claim: Option<&str>, remarks: &[&Remark]) -> String {
    let subjects = first_few(remarks.iter().map(|it| it.subject.clone()));
    let remedies = remarks.iter().map(|it| it.remedy.clone());
    let remedies = first_few(remedies.filter(|it| !it.is_empty()));
    let additions = additions(remarks);
    let id = claim.unwrap_or_default();
    let add = match remedies.as_str() {
        "" => format!("add {additions}."),
        range => format!(
            "add {additions}. If the axis has no such values, write it as {range} in `tune`."
        ),
    };
    let better = |fact: String| match claim {
        Some(id) => {
            format!("{fact}. That could change the verdict of {id}. To find out, {remedies}.")
        }
        None => format!("{fact}. To see it, {remedies}."),
    };

    match cause {
        Cause::FailedPilots => format!(
            "runs for tuning failed, so the results leave out {subjects}. Fix the error that `cells.csv` gives, or \
             remove {remedies}."
        ),
        Cause::Lost(how) if additions.is_empty() => {
            format!("at least half of the runs {how}{}.", for_setting(&subjects))
        }
        Cause::Lost(how) => format!("at least half of the runs {how}: try {additions}."),
        Cause::IdleCombine => format!(
            "the `combine` of {id} has no effect, because tuning leaves one cell. To combine all values, {remedies}."
        ),
        Cause::OtherStep(quantity) => better(format!(
            "tuning chose by the final value, but {id} reads {quantity}, where other values are better: {subjects}"
        )),
        Cause::OtherMetric(tuned, read) => better(format!(
            "the values were tuned on {tuned}, but {id} reads {read}, for which others are better: {subjects}"
        )),
        Cause::Stopped(metric) => format!(
            "runs stopped as converged between two checkpoints, so tuning ranked them by an earlier {metric}: \
             {subjects}. Record it at the step where a run stops, or continue the run to the next checkpoint."
        ),
        Cause::RuledOut => better(format!(
            "tuning ruled out a better value because a few of its runs diverged or did not finish: {subjects}"
        )),
        Cause::Unlucky => better(format!(
            "the measured replicates clearly favour another value than the separate runs for tuning did: {subjects}"
        )),
        Cause::Edge(axis) if claim.is_none() => {
            format!("the best {axis} lies at the edge of its grid: {add}")
        }
        Cause::Edge(axis) => format!(
            "the best {axis} lies at the edge of its grid, and a wider one could change the verdict of {id}: {add}"
        ),
        Cause::Coarse(axis) => format!(
            "the grid of {axis} is so coarse that a finer one could change the verdict of {id}: {add}"
        ),
    }
}

/// Lists the values to add, as in "2 and 8 for `method=new`".
fn additions(remarks: &[&Remark]) -> String {
    let mut settings: Vec<(&str, BTreeSet<Value>)> = Vec::new();
    for remark in remarks.iter().filter(|it| !it.values.is_empty()) {
        let values = remark.values.iter().map(|value| Value::from(*value));
        match settings
            .iter_mut()
            .find(|(name, _)| *name == remark.subject)
        {
            Some((_, known)) => known.extend(values),
            None => settings.push((&remark.subject, values.collect())),
        }
    }

    let phrases = settings
        .iter()
        .map(|(name, values)| list(values) + &for_setting(name));
    first_few(phrases)
}

fn for_setting(name: &str) -> String {
    if name.is_empty() {
        String::new()
    } else {
        format!(" for {name}")
    }
}

/// Formats a value as a manifest writes it.
fn toml(value: &Value) -> String {
    match value.as_text() {
        Some(text) => serde_json::Value::from(text).to_string(),
        None => value.to_string(),
    }
}

/// How the runs of a candidate were lost.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Loss {
    Diverged,
    OutOfBudget,
    NoValue,
}

/// Creates the remarks about one experiment.
pub(super) struct Wording<'a> {
    pub(super) manifest: &'a Manifest,
    pub(super) experiment: &'a ExperimentSpec,
    pub(super) size: Size,
    pub(super) report: &'a Report,
}

impl Wording<'_> {
    fn remark(&self, cause: Cause, subject: String, remedy: String) -> Remark {
        Remark {
            experiment: self.experiment.name.clone(),
            cause,
            subject,
            values: Vec::new(),
            remedy,
        }
    }

    /// Returns an axis's name as the manifest spells it.
    fn axis<'n>(&'n self, name: &'n str) -> &'n str {
        self.manifest.columns().axis_column(name)
    }

    /// Returns the values of a point that distinguish its setting, which are none of the `tuned` ones.
    fn setting(&self, point: &Axes, tuned: &[String]) -> Axes {
        // All tasks share one grid.
        let task = self.manifest.properties().task_axis;
        let task = Vec::from_iter(task.map(str::to_owned));
        let setting = point.without(tuned).without(&task);
        let varies = |(axis, value): &(&str, &Value)| {
            self.experiment.axis_values(axis, self.size) != [(*value).clone()]
        };
        setting.only(setting.iter().filter(varies).map(|(axis, _)| axis))
    }

    /// Names a profile's setting; empty if the experiment has only one.
    fn name(&self, profile: &Profile<'_>) -> String {
        let setting = self.setting(&profile.candidates[0].point, &profile.tuned_axes());
        if setting.is_empty() {
            String::new()
        } else {
            code(&setting.to_string())
        }
    }

    pub(super) fn untried(&self, profile: &Profile<'_>, opening: &Opening) -> Remark {
        let axis = self.axis(&opening.axis);
        let cause = if opening.is_edge {
            Cause::Edge(code(axis))
        } else {
            Cause::Coarse(code(axis))
        };
        let entry = |range| code(&format!("{{ name = {}, {range} }}", toml(&axis.into())));
        let remedy = opening.range.as_ref().map(entry).unwrap_or_default();
        self.remark(cause, self.name(profile), remedy)
            .suggesting(opening.additions.clone())
    }

    /// Describes a candidate that `ranking` puts above the chosen one. `naming` says how to judge the claim there.
    pub(super) fn better(
        &self,
        profile: &Profile<'_>,
        best: usize,
        ranking: Option<&Quantity>,
        naming: String,
    ) -> Remark {
        let subject = self.candidate(profile, best);
        let earlier = ranking.and_then(|it| Some((it, it.earlier_point()?)));
        // Only a divergence can mislead a claim that chooses on the runs and at the step that it judges.
        let (cause, remedy) = if profile.is_ruled_out(best) || self.manifest.tunes_in_claims() {
            (Cause::RuledOut, naming)
        } else if let Some((ranking, at)) = earlier {
            let remedy = self.ending_at(at).unwrap_or(naming);
            (Cause::OtherStep(code(&ranking.name)), remedy)
        } else {
            (Cause::Unlucky, naming)
        };
        self.remark(cause, subject, remedy)
    }

    /// Names a candidate with its setting.
    fn candidate(&self, profile: &Profile<'_>, index: usize) -> String {
        code(&profile.tuned_values(index).to_string()) + &for_setting(&self.name(profile))
    }

    /// Describes a candidate that is better in the metric that a test reads, which is not the one that tunes.
    pub(super) fn other_metric(
        &self,
        profile: &Profile<'_>,
        best: usize,
        [tuned, read]: [&str; 2],
        remedy: String,
    ) -> Remark {
        let cause = Cause::OtherMetric(code(tuned), code(read));
        self.remark(cause, self.candidate(profile, best), remedy)
    }

    /// Describes a candidate whose pilots converged without recording the metric that tunes.
    pub(super) fn stopped(&self, profile: &Profile<'_>, index: usize, metric: &str) -> Remark {
        let subject = self.candidate(profile, index);
        self.remark(Cause::Stopped(code(metric)), subject, String::new())
    }

    /// Says how to end the runs at the step that a test reads, so that tuning chooses there.
    fn ending_at(&self, at: &At) -> Option<String> {
        let (At::Step(step), Some(schedule)) = (at, &self.experiment.record) else {
            return None;
        };
        let option = format!("--set {}.{}={step}", self.experiment.name, schedule.until);
        let is_fixed = self
            .experiment
            .axis_values(&schedule.until, self.size)
            .len()
            == 1;
        is_fixed.then(|| format!("run with {}", code(&option)))
    }

    /// Says how to make a claim read one candidate. A test can name it only if its side has one setting.
    pub(super) fn naming(
        &self,
        claim: &Claim,
        test: &Test,
        profile: &Profile<'_>,
        best: usize,
        is_alone: bool,
    ) -> String {
        if self.manifest.tunes_in_claims() && self.manifest.target_of(test).is_some() {
            return "run that setting until all of its runs reach the target".to_owned();
        }
        if self.manifest.tunes_in_claims() {
            return claim.rules.how_to_accept(Concern::DivergedRuns);
        }
        let values = profile.tuned_values(best);
        let entries: Vec<String> = values
            .iter()
            .map(|(axis, value)| format!("{axis} = {}", toml(value)))
            .collect();
        let entries = code(&entries.join(", "));

        if !is_alone {
            return format!(
                "keep only {entries}{} in `cases`",
                for_setting(&self.name(profile))
            );
        }
        let key = match &test.statistic {
            Statistic::Compare {
                numerator,
                denominators,
                ..
            } if claim.is_one_line => {
                let side = profile
                    .side
                    .checked_sub(1)
                    .map_or(numerator, |index| &denominators[index]);
                let side = side.overlaid(&values);
                let words: Vec<String> = side
                    .iter()
                    .map(|(axis, value)| format!("{axis}={value}"))
                    .collect();
                return format!("name that side {} in `test`", code(&words.join(",")));
            }
            Statistic::Compare { .. } if profile.side == 0 => "numerator",
            Statistic::Compare { .. } => "denominator",
            _ => "where",
        };
        format!("add {entries} to the claim's `{key}` in the manifest")
    }

    /// Says how to see the results of a candidate that no claim reads.
    pub(super) fn showing(&self, profile: &Profile<'_>, best: usize) -> String {
        let values = profile.tuned_values(best);
        let options = values
            .iter()
            .map(|(axis, value)| format!("--set {}.{axis}={value}", self.experiment.name));
        format!("run with {}", code(&options.collect::<Vec<_>>().join(" ")))
    }

    pub(super) fn idle_combine(&self, axes: &[String]) -> Remark {
        let entries = axes.iter().map(|axis| {
            let values = self.experiment.axis_values(axis, self.size);
            let values: Vec<String> = values.iter().map(toml).collect();
            format!("{axis} = [{}]", values.join(", "))
        });
        let entries = code(&entries.collect::<Vec<_>>().join(", "));
        let remedy = format!("add {entries} to the claim's `where` in the manifest");
        self.remark(Cause::IdleCombine, String::new(), remedy)
    }

    /// Names the settings that have no tuned value because a pilot failed.
    pub(super) fn failed_pilots(&self) -> Vec<Remark> {
        let Some(tuning) = self.manifest.tuning(&self.experiment.name) else {
            return Vec::new();
        };
        let failed = self.report.cells.iter().filter(|cell| {
            cell.experiment == self.experiment.name
                && is_pilot(cell.replicate)
                && matches!(cell.outcome, Outcome::Failed { .. })
        });
        let points: BTreeSet<&Axes> = failed.map(|cell| &cell.axes).collect();

        let remark = |point: &Axes| {
            let setting = self.setting(point, &tuning.axes);
            let subject = if setting.is_empty() {
                "its only setting".to_owned()
            } else {
                code(&setting.to_string())
            };
            let values = point.only(tuning.axes.iter().map(String::as_str));
            let remedy = code(&values.to_string());
            self.remark(Cause::FailedPilots, subject, remedy)
        };
        points.into_iter().map(remark).collect()
    }

    /// Describes a setting whose candidates all lost half of their runs, with values in the direction that could help.
    pub(super) fn lost(&self, profile: &Profile<'_>, is_target: bool) -> Remark {
        // The costs of a target do not show in which direction to search.
        if is_target {
            let cause = Cause::Lost("did not reach the target at any tuned value".to_owned());
            return self.remark(cause, self.name(profile), String::new());
        }

        // Of several axes, the one with the most values is probably the step size.
        let axes = profile.tuned_axes();
        let sections = axes
            .iter()
            .filter_map(|axis| Some((axis, profile.section(profile.chosen, axis)?)));
        let section = sections.max_by_key(|(_, section)| section.candidates.len());

        let candidates = profile.candidates.iter();
        let losses: Vec<Loss> = candidates.map(|it| self.loss(&it.point)).collect();
        let ways = [
            (Loss::Diverged, "diverged"),
            (Loss::OutOfBudget, "ran out of budget"),
            (Loss::NoValue, "had no finite result"),
        ];
        let ways = ways.iter().filter(|(loss, _)| losses.contains(loss));
        let how = ways
            .map(|(_, words)| *words)
            .collect::<Vec<_>>()
            .join(" or ");

        let (axis, values) = match section {
            Some((axis, section)) => (code(self.axis(axis)), self.rescuing_values(&section)),
            None => ("tuned value".to_owned(), Vec::new()),
        };
        let cause = Cause::Lost(format!("{how} at every {axis}"));
        self.remark(cause, self.name(profile), String::new())
            .suggesting(values)
    }

    /// Returns values below those that diverge, and above those that are only too slow.
    fn rescuing_values(&self, section: &Section<'_>) -> Vec<f64> {
        let grid = &section.grid;
        let losses = || section.candidates.iter().map(|it| self.loss(&it.point));
        match losses().position(|loss| loss == Loss::Diverged) {
            Some(0) => grid.beyond(false),
            Some(first) => grid.after(first - 1),
            None if losses().all(|loss| loss == Loss::OutOfBudget) => grid.beyond(true),
            // An infinite result may be an overflow or a target that was never reached.
            None => [grid.beyond(false), grid.beyond(true)].concat(),
        }
    }

    /// Returns the most common way in which the runs of a candidate were lost.
    fn loss(&self, point: &Axes) -> Loss {
        if self.manifest.tunes_in_claims() {
            return Loss::Diverged;
        }
        let cells = self.report.cells.iter();
        let cells =
            cells.filter(|cell| cell.experiment == self.experiment.name && cell.axes == *point);
        let count = |name: &str| {
            cells
                .clone()
                .filter(|cell| cell.outcome.name() == name)
                .count()
        };
        match (count("diverged"), count("out-of-budget")) {
            (0, 0) => Loss::NoValue,
            (diverged, slow) if diverged < slow => Loss::OutOfBudget,
            _ => Loss::Diverged,
        }
    }
}
