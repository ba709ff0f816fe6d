//! Encodes the parts of a manifest, and measurements. The quoted names are stored, and must not follow a renaming.

use super::{Encode, map, structure, tuple};
use crate::claims::{Measured, Measurement};
use crate::model::{
    At, Combine, Comparison, CurveMatch, Estimand, FigureX, PublishedPoint, PublishedPoints,
    Reading, Schedule, Spacing, Statistic, Tolerance,
};
use crate::seeds::Scope;
use crate::{Axes, Value};

impl Encode for Value {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Bool(flag) => tuple(out, "Bool", &[flag]),
            Self::Int(integer) => tuple(out, "Int", &[integer]),
            Self::Float(number) => tuple(out, "Float", &[number]),
            Self::Text(text) => tuple(out, "Text", &[text]),
        }
    }
}

impl Encode for Axes {
    fn encode(&self, out: &mut String) {
        out.push_str("Axes(");
        map(out, self.iter());
        out.push(')');
    }
}

impl Encode for Scope {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Paper => out.push_str("Paper"),
            Self::Experiment => out.push_str("Experiment"),
            Self::Axes(names) => tuple(out, "Axes", &[names]),
        }
    }
}

impl Encode for Schedule {
    fn encode(&self, out: &mut String) {
        let Self {
            spacing,
            until,
            from_zero,
        } = self;
        structure(
            out,
            "Schedule",
            &[
                ("spacing", spacing),
                ("until", until),
                ("from_zero", from_zero),
            ],
        );
    }
}

impl Encode for Spacing {
    fn encode(&self, out: &mut String) {
        match self {
            Self::PerDecade(count) => tuple(out, "PerDecade", &[count]),
            Self::Every(stride) => tuple(out, "Every", &[stride]),
            Self::Points(count) => tuple(out, "Points", &[count]),
        }
    }
}

impl Encode for FigureX {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Step => out.push_str("Step"),
            Self::Metric(name) => tuple(out, "Metric", &[name]),
            Self::Axis(name) => tuple(out, "Axis", &[name]),
        }
    }
}

impl Encode for Statistic {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Value(reading) => tuple(out, "Value", &[reading]),
            Self::Slope {
                metric,
                against,
                x_log,
                y_log,
                window,
                combine,
            } => structure(
                out,
                "Slope",
                &[
                    ("metric", metric),
                    ("against", against),
                    ("x_log", x_log),
                    ("y_log", y_log),
                    ("window", window),
                    ("combine", combine),
                ],
            ),
            Self::SlopeOverAxis {
                reading,
                axis,
                x_log,
                y_log,
            } => structure(
                out,
                "SlopeOverAxis",
                &[
                    ("reading", reading),
                    ("axis", axis),
                    ("x_log", x_log),
                    ("y_log", y_log),
                ],
            ),
            Self::Compare {
                reading,
                numerator,
                denominators,
                larger_is_better,
                comparison,
            } => structure(
                out,
                "Compare",
                &[
                    ("reading", reading),
                    ("numerator", numerator),
                    ("denominators", denominators),
                    ("larger_is_better", larger_is_better),
                    ("comparison", comparison),
                ],
            ),
            Self::Bound {
                metric,
                bound,
                upper,
                window,
                combine,
            } => structure(
                out,
                "Bound",
                &[
                    ("metric", metric),
                    ("bound", bound),
                    ("upper", upper),
                    ("window", window),
                    ("combine", combine),
                ],
            ),
            Self::Trend {
                metric,
                points,
                axis,
                increasing,
                combine,
            } => structure(
                out,
                "Trend",
                &[
                    ("metric", metric),
                    ("points", points),
                    ("axis", axis),
                    ("increasing", increasing),
                    ("combine", combine),
                ],
            ),
            Self::Match(curve_match) => curve_match.encode(out),
            Self::Custom { check } => structure(out, "Custom", &[("check", check)]),
        }
    }
}

impl Encode for CurveMatch {
    fn encode(&self, out: &mut String) {
        // The tolerance decides whether the checkpoints are dense enough.
        tuple(
            out,
            "Match",
            &[&self.metric, &self.published, &self.tolerance],
        );
    }
}

impl Encode for PublishedPoints {
    fn encode(&self, out: &mut String) {
        let scales = (self.scales.x_log, self.scales.y_log);
        tuple(out, "Published", &[&self.x, &scales, &self.points]);
    }
}

impl Encode for PublishedPoint {
    fn encode(&self, out: &mut String) {
        if self.error == 0.0 {
            (&self.series, self.x, self.y).encode(out);
        } else {
            (&self.series, self.x, self.y, self.error).encode(out);
        }
    }
}

impl Encode for Tolerance {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Relative(fraction) => tuple(out, "Relative", &[fraction]),
            Self::Factor(factor) => tuple(out, "Factor", &[factor]),
            Self::Absolute(difference) => tuple(out, "Absolute", &[difference]),
        }
    }
}

impl Encode for Reading {
    fn encode(&self, out: &mut String) {
        let Self {
            metric,
            at,
            combine,
        } = self;
        structure(
            out,
            "Reading",
            &[("metric", metric), ("at", at), ("combine", combine)],
        );
    }
}

impl Encode for At {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Last => out.push_str("Last"),
            Self::Share(fraction) => tuple(out, "Share", &[fraction]),
            Self::Step(step) => tuple(out, "Step", &[step]),
            Self::Max => out.push_str("Max"),
            Self::Min => out.push_str("Min"),
            Self::RatioFrom(step) => tuple(out, "RatioFrom", &[step]),
        }
    }
}

impl Encode for Combine {
    fn encode(&self, out: &mut String) {
        out.push_str(match self {
            Self::Only => "Only",
            Self::Max => "Max",
            Self::Min => "Min",
            Self::Mean => "Mean",
            Self::Median => "Median",
            Self::Spread => "Spread",
        });
    }
}

impl Encode for Comparison {
    fn encode(&self, out: &mut String) {
        out.push_str(match self {
            Self::Ratio => "Ratio",
            Self::Difference => "Difference",
        });
    }
}

impl Encode for Estimand {
    fn encode(&self, out: &mut String) {
        match self {
            Self::Mean => out.push_str("Mean"),
            Self::Median => out.push_str("Median"),
            Self::Share { at_least } => structure(out, "Share", &[("at_least", at_least)]),
            Self::ViolationsAtMost { p } => structure(out, "ViolationsAtMost", &[("p", p)]),
            Self::Surely => out.push_str("Surely"),
            Self::Deterministic => out.push_str("Deterministic"),
        }
    }
}

impl Encode for Measured {
    fn encode(&self, out: &mut String) {
        // The first release had only these four kinds.
        match self {
            Self::Number(number) => tuple(out, "Number", &[number]),
            Self::Worst(reason) => tuple(out, "Worst", &[&reason.to_string()]),
            Self::OutOfBudget(reason) => tuple(out, "Worst", &[reason]),
            Self::Absent(reason) => tuple(out, "Absent", &[&reason.to_string()]),
            Self::Failed(reason) | Self::NotComputable(reason) => tuple(out, "Failed", &[reason]),
        }
    }
}

impl Encode for Measurement {
    fn encode(&self, out: &mut String) {
        let Self {
            claim,
            test,
            group,
            kind,
            replicate,
            value,
        } = self;
        structure(
            out,
            "Measurement",
            &[
                ("claim", claim),
                ("test", test),
                ("group", group),
                ("ablation", &kind.name()),
                ("replicate", replicate),
                ("value", value),
            ],
        );
    }
}
