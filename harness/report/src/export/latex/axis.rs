//! An axis of a pgfplots figure.
//!
//! TeX computes with about five digits and overflows above 16,383. An axis that is too narrow or too extreme
//! for that is drawn from 0 to 1, and its ticks carry the real values.

use super::text::escape_with_code_spans;
use crate::figure::{Label, Scale, coordinate};

/// TeX overflows on points far outside an axis, so they are moved to this many axis lengths from it.
const MAX_OVERSHOOT: f64 = 8.0;
/// pgfplots is given no axis that lies more than this many of its lengths from the origin.
const MAX_OFFSET: f64 = 20.0;
/// pgfplots is given no numbers beyond this power of ten, or its reciprocal.
const MAX_EXPONENT: f64 = 100.0;
const MAX_LABELS: usize = 5;
/// An axis that is not to scale gets more labels, because a reader cannot infer the missing ones.
const MAX_NAMES: usize = 8;

/// The scale of an axis, and its range in coordinates (logarithms if the scale is logarithmic).
#[derive(Clone, Copy)]
pub(super) struct Axis {
    log: bool,
    low: f64,
    high: f64,
    /// Whether positions are written as fractions of the axis.
    is_normalised: bool,
}

impl Axis {
    pub(super) fn new(log: bool, (low, high): (f64, f64)) -> Self {
        let length = high - low;
        let largest = low.abs().max(high.abs());
        let exponent = if log { largest } else { libm::log10(largest) };
        // pgfplots labels only the powers of ten, and an axis needs two labels.
        let has_two_powers = libm::floor(high) > libm::ceil(low);
        let is_narrow = largest > MAX_OFFSET * length || log && !has_two_powers;
        Self {
            log,
            low,
            high,
            is_normalised: is_narrow || exponent.abs() > MAX_EXPONENT,
        }
    }

    fn number(self, coordinate: f64) -> String {
        if self.is_normalised {
            let fraction = (coordinate - self.low) / (self.high - self.low);
            return format!("{fraction:.4}");
        }
        let value = if self.log {
            libm::exp10(coordinate).clamp(f64::MIN_POSITIVE, f64::MAX)
        } else {
            coordinate
        };
        format!("{value:.6e}")
    }

    /// Formats a value, or returns `None` if the scale cannot show it.
    pub(super) fn point(self, value: f64) -> Option<String> {
        let overshoot = MAX_OVERSHOOT * (self.high - self.low);
        let coordinate = coordinate(value, self.log)?.max(self.low - overshoot);
        Some(self.number(coordinate.min(self.high + overshoot)))
    }

    /// Formats the edge of a band, which ends at the border if the scale cannot show it.
    pub(super) fn edge(self, value: f64) -> String {
        let border = if value <= 0.0 { self.low } else { self.high };
        self.point(value).unwrap_or_else(|| self.number(border))
    }

    pub(super) fn options(self, name: char, label: &str) -> String {
        let is_log = self.log && !self.is_normalised;
        let mode = if is_log { "log" } else { "normal" };
        let (low, high) = (self.number(self.low), self.number(self.high));
        let label = escape_with_code_spans(label);
        let ticks = self.ticks(name);
        format!(
            "{name}mode={mode}, {name}min={low}, {name}max={high}, {name}label={{{label}}}{ticks}"
        )
    }

    /// Returns the options that label the horizontal positions 0, 1, and so on; empty if there are no names.
    pub(super) fn named_ticks(self, names: &[String]) -> String {
        if names.is_empty() {
            return String::new();
        }

        let mut positions = Vec::new();
        let mut labels = Vec::new();
        for index in (0..names.len()).step_by(names.len().div_ceil(MAX_NAMES)) {
            positions.push(self.number(index as f64));
            labels.push(format!("{{{}}}", escape_with_code_spans(&names[index])));
        }
        format!(
            ",\n  xtick={{{}}}, xticklabels={{{}}}",
            positions.join(","),
            labels.join(",")
        )
    }

    /// Returns the options that label a normalised axis like the report's figure.
    fn ticks(self, name: char) -> String {
        if !self.is_normalised {
            return String::new();
        }

        let scale = Scale {
            log: self.log,
            range: (self.low, self.high),
            // Ticks up to half a pixel outside the axis are kept, so the pixels must be small.
            pixels: (0.0, 1000.0),
        };
        let mut ticks: Vec<(f64, Label)> = scale
            .ticks(MAX_LABELS)
            .into_iter()
            .filter_map(|tick| Some((tick.pixel, tick.label?)))
            .collect();
        // Long labels would overlap on the horizontal axis of a small panel.
        if name == 'x' && ticks.iter().any(|(_, label)| label.base.len() > 5) {
            let stride = ticks.len().saturating_sub(1).max(1);
            ticks = ticks.into_iter().step_by(stride).collect();
        }

        let positions = ticks
            .iter()
            .map(|(pixel, _)| format!("{:.4}", pixel / 1000.0));
        let labels = ticks.iter().map(|(_, label)| formula(label));
        format!(
            ",\n  {name}tick={{{}}}, {name}ticklabels={{{}}}",
            positions.collect::<Vec<_>>().join(","),
            labels.collect::<Vec<_>>().join(",")
        )
    }
}

fn formula(label: &Label) -> String {
    let text = match label.exponent.as_str() {
        "" => format!("${}$", label.base),
        exponent => format!("${}^{{{exponent}}}$", label.base),
    };
    text.replace('−', "-").replace('×', "{\\times}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_narrow_axis_runs_from_0_to_1_with_the_real_labels() {
        let axis = Axis::new(true, (2.0, libm::log10(104.0)));
        let options = axis.options('y', "loss");
        assert!(
            options.starts_with("ymode=normal, ymin=0.0000, ymax=1.0000,"),
            "{options}"
        );
        assert!(options.contains("$101$,$102$,$103$"), "{options}");
        // ln 1.02 / ln 1.04
        assert_eq!(axis.point(102.0).as_deref(), Some("0.5049"));
        let options = Axis::new(false, (1e9, 1e9 + 4.0)).options('y', "");
        assert!(
            options.contains(r"$1.000000003{\times}10^{9}$"),
            "{options}"
        );
    }

    #[test]
    fn only_extreme_axes_are_normalised() {
        for (log, range, expected) in [
            (true, (-8.0, 1.0), false),
            (true, (0.2, 1.8), true),
            (true, (-60.0, -58.0), true),
            (true, (-300.0, 300.0), true),
            (false, (0.0, 1e6), false),
            (false, (-1e300, 1e300), true),
            (false, (0.0, 1e-200), true),
        ] {
            assert_eq!(Axis::new(log, range).is_normalised, expected, "{range:?}");
        }
    }
}
