//! How a study's claims score and tune their runs.

use std::sync::LazyLock;

use harness_core::manifest::plugin::{PluginRules, TuningMetric};
use harness_core::manifest::{Rules, Scale};

use super::field::Field;

/// The value of a curve that counts, beyond the forms of [`At`](harness_core::manifest::At).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Checkpoint {
    /// The value at the best step of this metric.
    Best(Field),
    /// The mean of this many final values.
    Last(usize),
}

/// The keys `at` and `tune-on` of a claim, or their defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Scoring {
    /// The value that counts; `None` for that of the test.
    pub(crate) checkpoint: Option<Checkpoint>,
    /// The metric that chooses settings.
    pub(crate) tune_on: Option<Field>,
}

impl Scoring {
    /// Returns the metric that chooses settings, unless it is the judged one.
    pub(crate) fn tuning_metric(&self, judged: &str) -> Option<&Field> {
        let best = match &self.checkpoint {
            Some(Checkpoint::Best(metric)) => Some(metric),
            _ => None,
        };
        let metric = self.tune_on.as_ref().or(best);
        metric.filter(|metric| metric.name != judged)
    }
}

/// The keys that only a study's claim has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StudyRules {
    /// How each run is scored.
    pub(crate) scoring: Scoring,
    /// The names of the axes in `tune`.
    pub(crate) tuned: Vec<String>,
    /// The number of new seeds that confirm tuned settings; `None` for the default.
    pub(crate) confirm: Option<u32>,
    /// The scale of a comparison across tasks; `None` for any other claim.
    pub(crate) scale: Option<Scale>,
}

impl StudyRules {
    /// Returns those of a claim, or the defaults if no study has read it.
    pub(crate) fn of(rules: &Rules) -> &Self {
        static DEFAULT: LazyLock<StudyRules> = LazyLock::new(StudyRules::default);
        let own = rules.plugin.as_deref().and_then(|rules| rules.get());
        own.unwrap_or(&DEFAULT)
    }
}

impl PluginRules for StudyRules {
    fn tunes(&self) -> bool {
        !self.tuned.is_empty()
    }

    fn tuning_metric(&self, judged: &str) -> Option<TuningMetric> {
        self.scoring
            .tuning_metric(judged)
            .map(|field| TuningMetric {
                name: field.name.clone(),
                column: field.column.clone(),
                is_target: field.is_target,
            })
    }

    fn difference(&self) -> fn(f64, f64) -> f64 {
        match self.scale {
            Some(Scale::Relative | Scale::Both) => difference_in_percent,
            _ => |a, b| a - b,
        }
    }

    fn equals(&self, other: &dyn PluginRules) -> bool {
        other.get() == Some(self)
    }
}

/// Returns a − b in percent of their mean size, which is at most 200.
fn difference_in_percent(a: f64, b: f64) -> f64 {
    match a - b {
        0.0 => 0.0,
        difference if difference.is_infinite() => 200.0_f64.copysign(difference),
        difference => 100.0 * difference / a.abs().midpoint(b.abs()),
    }
}
