//! `seconds`, the cost that no cell records and only a timed run measures.

use super::{ExperimentSpec, Figure, FigureX, Manifest, Statistic, TableSpec, Target, Test};
use crate::size::Size;

/// The name under which targets, figures, tables and claims read the running time.
pub const SECONDS: &str = "seconds";
/// The times that a timed run shows but does not count. No manifest can declare a name with a space.
pub(crate) const UNMARKED: &str = "unmarked seconds";
pub(crate) const WARM_UP: &str = "warm-up seconds";

/// The meaning of [`SECONDS`] in an experiment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Seconds {
    /// It is no running time: the experiment has a metric of that name, or the manifest has a plug-in's table.
    #[default]
    Unavailable,
    /// It is the running time, which this run does not measure.
    Untimed,
    /// It is the running time, which this run measures.
    Timed,
}

impl ExperimentSpec {
    /// Returns whether a metric is the running time, or a target that counts it.
    pub fn is_time(&self, metric: &str) -> bool {
        let is_target = |target: &Target| target.is_timed && target.name == metric;
        self.seconds != Seconds::Unavailable
            && ([SECONDS, UNMARKED, WARM_UP].contains(&metric)
                || self.targets.iter().any(is_target))
    }

    /// Returns whether a metric has no values, because the run is not timed.
    pub fn lacks_time(&self, metric: &str) -> bool {
        self.seconds == Seconds::Untimed && self.is_time(metric)
    }

    /// Returns whether a test reads a running time.
    pub fn tests_time(&self, test: &Test) -> bool {
        let second = match &test.statistic {
            Statistic::Slope { against, .. } => against.as_deref(),
            Statistic::Bound { bound, .. } => Some(bound.as_str()),
            _ => None,
        };
        let mut metrics = test.statistic.metric().into_iter().chain(second);
        metrics.any(|metric| self.is_time(metric))
    }

    /// Returns whether a figure shows a running time.
    pub fn draws_time(&self, figure: &Figure) -> bool {
        self.is_time(&figure.y) || matches!(&figure.x, FigureX::Metric(x) if self.is_time(x))
    }

    /// Returns the targets that count seconds.
    pub fn timed_targets(&self) -> impl Iterator<Item = &Target> {
        self.targets.iter().filter(|target| target.is_timed)
    }

    /// Declares the running time, and a twin in seconds of each target that has none.
    pub fn declare_time(&mut self) {
        self.seconds = Seconds::Timed;
        let description = "running time of the method, in seconds".to_owned();
        self.descriptions.insert(SECONDS.to_owned(), description);
        if self.metrics.curves.is_empty() {
            self.metrics.scalars.push(SECONDS.to_owned());
        } else {
            self.metrics.curves.push(SECONDS.to_owned());
        }

        for target in self.targets.clone() {
            let twin = target.in_seconds();
            let is_known = self.descriptions.contains_key(&twin.name)
                || self.timed_targets().any(|it| it.has_level_of(&target));
            if !is_known {
                self.descriptions.insert(twin.name.clone(), twin.describe());
                self.metrics.scalars.push(twin.name.clone());
                self.targets.push(twin);
            }
        }
        self.metrics.scalars.sort();
        self.metrics.curves.sort();
    }

    /// Returns the table of running times that a timed run has added after the declared ones.
    pub fn table_of_times(&self) -> Option<&TableSpec> {
        let mut tables = self.tables.iter();
        let table = tables.rfind(|table| table.metrics.iter().any(|it| it == SECONDS));
        table.filter(|_| self.seconds == Seconds::Timed)
    }

    /// Adds a table of a timed run. If a declared one has its id, it takes an underscore, which no declared id has.
    pub fn add_table(&mut self, mut table: TableSpec) {
        if self.tables.iter().any(|other| other.id == table.id) {
            table.id = table.id.replace('-', "_");
        }
        self.tables.push(table);
    }

    /// Declares the times that are not counted, and a table of them with the rows of [`Self::table_of_times`].
    pub(crate) fn declare_uncounted_time(&mut self, has_warm_up: bool) {
        let unmarked = (UNMARKED, "time outside the marks, such as evaluation");
        let warm_up = (WARM_UP, "the declared warm-up of the first call");
        let mut metrics = Vec::new();
        for (name, description) in std::iter::once(unmarked).chain(has_warm_up.then_some(warm_up)) {
            self.descriptions
                .insert(name.to_owned(), description.to_owned());
            metrics.push(name.to_owned());
        }
        self.metrics.scalars.extend_from_slice(&metrics);
        self.metrics.scalars.sort();

        let table = TableSpec {
            id: "uncounted-time".to_owned(),
            title: "Time that is not counted".to_owned(),
            metrics,
            ..self.table_of_times().cloned().unwrap_or_default()
        };
        self.add_table(table);
    }

    /// Explains why tuning cannot choose by a metric; `None` unless it is a running time.
    pub(crate) fn refuse_tuning_on(&self, metric: &str) -> Option<TuningRefusal> {
        if !self.is_time(metric) {
            return None;
        }
        let timed = self.timed_targets().find(|target| target.name == metric);
        let mut others = self.targets.iter().filter(|target| !target.is_timed);
        let twin = others.find(|other| timed.is_none_or(|timed| timed.has_level_of(other)));
        Some(TuningRefusal {
            problem: format!(
                "tuning cannot choose by `{metric}`, because its choice would then differ between runs"
            ),
            instead: twin.map_or("steps-needed", |twin| &twin.name).to_owned(),
            declaration: twin.is_none().then(|| match timed {
                Some(timed) => format!("steps-needed = {}", timed.declaration_in_steps()),
                None => "steps-needed = { metric = \"…\", at-most = … }".to_owned(),
            }),
        })
    }
}

/// The refusal to tune on a running time.
pub(crate) struct TuningRefusal {
    pub(crate) problem: String,
    /// The name of the same target in another cost.
    pub(crate) instead: String,
    /// The line that declares that target, if the manifest lacks it.
    declaration: Option<String>,
}

impl TuningRefusal {
    /// Returns the remedy, given the key or option that tunes on [`Self::instead`].
    pub(crate) fn remedy(&self, tune_on: &str) -> String {
        match &self.declaration {
            Some(line) => format!("add `{line}` to [targets], and write `{tune_on}`"),
            None => format!("write `{tune_on}`"),
        }
    }
}

impl Manifest {
    /// Returns whether a test reads a running time.
    pub fn tests_time(&self, test: &Test) -> bool {
        let spec = self.experiment(&test.experiment);
        spec.is_some_and(|spec| spec.tests_time(test))
    }

    /// Returns whether a test's interval is over the rounds of a timed run, because it has only one replicate.
    pub fn is_over_rounds(&self, test: &Test, size: Size) -> bool {
        let spec = self.experiment(&test.experiment);
        spec.is_some_and(|spec| spec.tests_time(test) && *spec.replicates.at(size) == 1)
    }
}

impl Target {
    /// Returns the same target with the running time as its cost.
    fn in_seconds(&self) -> Self {
        Self {
            name: format!("{}-in-{SECONDS}", self.name),
            unit: SECONDS.to_owned(),
            cost: Some(SECONDS.to_owned()),
            is_timed: true,
            ..self.clone()
        }
    }

    /// Returns whether two targets differ at most in their costs.
    fn has_level_of(&self, other: &Self) -> bool {
        let level = |it: &Self| (it.level.to_bits(), it.is_upper, it.stays);
        self.metric == other.metric && level(self) == level(other)
    }

    /// Returns the value in `[targets]` that declares the same level without a cost.
    fn declaration_in_steps(&self) -> String {
        let key = if self.is_upper { "at-most" } else { "at-least" };
        let stays = self.stays.map(|stays| format!(", stays = {stays}"));
        let stays = stays.unwrap_or_default();
        format!(
            "{{ metric = {:?}, {key} = {:?}{stays} }}",
            self.metric, self.level
        )
    }
}
