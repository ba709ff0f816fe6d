//! Paired comparisons of two methods.

use harness_core::statistics::{Interval, mean, mean_interval};
use harness_report::number::significant;
use kit_race::MAX_SCORE;
use serde::Serialize;

/// The paired comparison of two methods: an entry, or the leader if there is none, and another one.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Comparison {
    /// The method under test.
    pub entry: String,
    /// The method that it is compared with.
    pub baseline: String,
    /// The geometric mean of the entry's error over the baseline's; below 1 if the entry is better.
    pub ratio: f64,
    /// The lower end of the ratio's confidence interval.
    pub low: f64,
    /// The upper end of the ratio's confidence interval.
    pub high: f64,
    /// `better`, `worse`, `tied` (identical scores) or `undecided`.
    pub verdict: &'static str,
    /// The comparison in a race whose scores are not logarithms. The ratio is then NaN.
    #[serde(flatten)]
    pub lead: Option<Lead>,
    /// Whether the replicates repeat one difference, so that the interval is unbounded.
    #[serde(skip)]
    pub(super) lacks_variance: bool,
    /// The id of the losing method, if a wider range of its step size could reverse the result. That is then undecided.
    #[serde(skip)]
    pub(super) open_edge: Option<String>,
}

/// The amount by which one method's metric or loss is better than another's.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Lead {
    /// The mean over the replicates.
    #[serde(rename = "lead")]
    pub mean: f64,
    /// The lower end of the confidence interval.
    #[serde(rename = "lead_low")]
    pub low: f64,
    /// The upper end of the confidence interval.
    #[serde(rename = "lead_high")]
    pub high: f64,
}

impl Comparison {
    /// Compares two methods by the `leads` of the first one's score in each replicate.
    pub(super) fn new(
        [entry, baseline]: [&str; 2],
        leads: &[f64],
        level: f64,
        is_linear: bool,
        lacks_variance: bool,
    ) -> Self {
        let is_tied = leads.iter().all(|lead| lead.abs() <= 0.0);
        let lacks_variance = lacks_variance && !is_tied;
        let interval = if lacks_variance {
            Interval::LINE
        } else {
            mean_interval(leads, level)
        };
        let verdict = if is_tied {
            "tied"
        } else if interval.low > 0.0 {
            "better"
        } else if interval.high < 0.0 {
            "worse"
        } else {
            "undecided"
        };

        let ratio = |lead: f64| {
            if is_linear {
                f64::NAN
            } else {
                libm::exp10(-lead)
            }
        };
        Self {
            entry: entry.to_owned(),
            baseline: baseline.to_owned(),
            ratio: ratio(mean(leads)),
            low: ratio(interval.high.min(MAX_SCORE)),
            high: ratio(interval.low.max(-MAX_SCORE)),
            verdict,
            lead: is_linear.then(|| Lead {
                mean: mean(leads),
                low: interval.low,
                high: interval.high,
            }),
            lacks_variance,
            open_edge: None,
        }
    }

    /// Formats the ratio with its interval, as in `0.83× [0.78, 0.90]`, or else the lead.
    pub fn ratio_text(&self) -> String {
        if self.lacks_variance {
            return match self.lead {
                Some(lead) => significant(lead.mean, 2),
                None => format!("{}×", significant(self.ratio, 3)),
            };
        }
        if let Some(lead) = self.lead {
            let [mean, low, high] =
                [lead.mean, lead.low, lead.high].map(|value| significant(value, 2));
            return format!("{mean} [{low}, {high}]");
        }

        let is_narrow = self.verdict != "tied" && self.high - self.low < 0.05;
        let [ratio, low, high] = [self.ratio, self.low, self.high].map(|value| match value {
            0.8..1.25 if is_narrow => format!("{value:.3}"),
            0.1..100.0 => format!("{value:.2}"),
            _ => significant(value, 2),
        });
        format!("{ratio}× [{low}, {high}]")
    }

    /// Words the verdict with the entry as its subject, as in `lion is worse`.
    pub fn verdict_text(&self, entry: &str) -> String {
        match self.verdict {
            "better" | "worse" => format!("{entry} is {}", self.verdict),
            other => other.to_owned(),
        }
    }

    /// Words the verdict for the other method's row, as in `better than lion`.
    pub fn baseline_text(&self, entry: &str) -> String {
        let relation = match self.verdict {
            "better" => "worse than",
            "worse" => "better than",
            "tied" => "tied with",
            _ => "undecided against",
        };
        format!("{relation} {entry}")
    }
}

/// Returns the confidence level of each of several comparisons, with Bonferroni's correction.
pub(super) fn corrected(level: f64, comparisons: usize) -> f64 {
    1.0 - (1.0 - level) / comparisons as f64
}
