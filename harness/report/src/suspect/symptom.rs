//! Decides from a metric's name and values whether a run blew up or stayed at chance level.

use harness_formats::summaries::Summary;

/// The factor over its first value from which a curve has blown up.
const GROWTH: f64 = 100.0;
/// The same factor over the experiment's typical value, if the first value is unknown.
const OUTLIER: f64 = 1e4;
/// The value from which a loss has blown up, whatever it is compared with.
const CEILING: f64 = 1e15;
/// The distance from chance level, as a fraction, within which an accuracy counts as guessing.
const MARGIN: f64 = 0.02;

/// The kind of a metric, according to its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quantity {
    /// The quantity that is minimised. If it blows up, every metric of the run is suspect.
    Loss,
    /// Another quantity that should be small. It may be large in a sound run.
    Error,
    Accuracy,
}

impl Quantity {
    /// Classifies a metric by the last word of its name, ignoring a data split.
    pub(super) fn of(metric: &str) -> Option<Self> {
        const SPLITS: [&str; 7] = [
            "train",
            "training",
            "test",
            "val",
            "valid",
            "validation",
            "eval",
        ];
        const DERIVED: [&str; 5] = ["over", "inverse", "cumulative", "initial", "target"];

        let name = metric.to_lowercase();
        let mut words = name.split(|c: char| !c.is_alphanumeric());
        if words.clone().any(|word| DERIVED.contains(&word)) {
            return None;
        }
        match words.rfind(|word| !SPLITS.contains(word))? {
            "loss" | "objective" | "nll" | "mse" | "rmse" => Some(Self::Loss),
            "error" | "gap" | "suboptimality" | "residual" | "risk" | "deviation"
            | "perplexity" => Some(Self::Error),
            "accuracy" | "acc" => Some(Self::Accuracy),
            _ => None,
        }
    }
}

/// The sign that a run failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Symptom {
    BlewUp,
    AtChance,
}

/// The values that one metric of an experiment is compared with.
pub(super) struct Reference {
    quantity: Option<Quantity>,
    chance: Option<f64>,
    /// The lower median, over grid points, of the best run's final value.
    typical: f64,
    largest: f64,
}

impl Reference {
    pub(super) fn new(metric: &str, chance: Option<f64>, finals: &[Summary]) -> Self {
        let mut lows: Vec<f64> = finals
            .iter()
            .map(|last| last.low.abs())
            .filter(|low| low.is_finite())
            .collect();
        lows.sort_by(f64::total_cmp);
        let highs = finals.iter().map(|last| last.high);
        Self {
            quantity: Quantity::of(metric),
            chance,
            typical: lows
                .get(lows.len().saturating_sub(1) / 2)
                .copied()
                .unwrap_or(1.0),
            largest: highs.filter(|high| high.is_finite()).fold(0.0, f64::max),
        }
    }

    /// Returns whether smaller values are better.
    pub(super) const fn is_minimised(&self) -> bool {
        matches!(self.quantity, Some(Quantity::Loss | Quantity::Error))
    }

    /// Examines a final value. `first` is the first value of its curve, if that is known.
    pub(super) fn symptom(&self, value: f64, first: Option<f64>) -> Option<Symptom> {
        if !self.is_minimised() {
            // −∞ stands for a diverged run, which is reported as such.
            let is_guessing = value.is_finite() && self.is_guessing(value, first);
            return is_guessing.then_some(Symptom::AtChance);
        }

        // The floor of 1 keeps a converged run from making every other run an outlier.
        let limit = first.map_or(OUTLIER * self.typical.max(1.0), |first| {
            GROWTH * first.abs().max(1.0)
        });
        if !value.is_finite() || value > limit.min(CEILING) {
            return Some(Symptom::BlewUp);
        }

        let is_guessing = self
            .chance
            .is_some_and(|level| value >= (1.0 - MARGIN) * level);
        is_guessing.then_some(Symptom::AtChance)
    }

    fn is_guessing(&self, value: f64, first: Option<f64>) -> bool {
        let perfect = if self.largest > 1.0 { 100.0 } else { 1.0 };
        let margin = MARGIN * perfect;
        if let Some(level) = self.chance {
            return value <= level + margin.min(level.abs());
        }
        if value < 0.0 || self.largest > 100.0 {
            return false;
        }

        // Without a declared level, try those of two and of ten classes.
        let is_flat_at = |level: f64| {
            let is_near = |value: f64| (value - level * perfect).abs() <= margin;
            is_near(value) && first.is_some_and(is_near)
        };
        let is_far_behind = value <= 0.1 * perfect + margin && self.largest >= 0.5 * perfect;
        is_far_behind || is_flat_at(0.5) || is_flat_at(0.1)
    }
}

#[cfg(test)]
mod tests {
    use super::Symptom::{AtChance, BlewUp};
    use super::*;

    #[test]
    fn names_are_classified_by_their_last_word() {
        assert_eq!(Quantity::of("loss_val"), Some(Quantity::Loss));
        assert_eq!(Quantity::of("test-acc"), Some(Quantity::Accuracy));
        for name in [
            "loss-constant",
            "mean-over-accuracy",
            "cumulative-loss",
            "test",
        ] {
            assert_eq!(Quantity::of(name), None, "{name}");
        }
    }

    #[test]
    fn failures_are_told_from_large_units_and_hard_tasks() {
        for (metric, chance, other, first, value, expected) in [
            ("loss", None, 0.01, None, 1e6, Some(BlewUp)),
            ("loss", None, 3e17, None, 2e21, Some(BlewUp)),
            ("loss", None, 900.0, Some(2.3), 900.0, Some(BlewUp)),
            ("loss", None, 0.1, None, f64::NAN, Some(BlewUp)),
            ("loss", None, 1e-14, None, 30.0, None),
            ("loss", None, 1e-3, Some(1e9), 1e8, None),
            ("mse", None, 2e9, None, 8e10, None),
            ("error", Some(0.9), 0.1, None, 0.89, Some(AtChance)),
            ("acc", None, 97.0, None, 11.35, Some(AtChance)),
            ("acc", None, 0.5, Some(0.49), 0.51, Some(AtChance)),
            ("acc", None, 0.9, Some(0.1), 0.5, None),
            ("acc", None, 0.2, Some(0.01), 0.1, None),
            ("acc", Some(0.001), 0.7, None, 0.015, None),
            ("auc", Some(0.5), 0.9, None, 0.51, Some(AtChance)),
        ] {
            let reference = Reference::new(metric, chance, &[other, value].map(Summary::of_one));
            assert_eq!(
                reference.symptom(value, first),
                expected,
                "{metric} {value}"
            );
        }
    }
}
