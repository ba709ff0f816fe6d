//! Maps values to pixels, and chooses the ticks of an axis.

use super::scene::{Text, text_width};

/// One axis of one panel: a range of numbers and the pixels that it covers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Scale {
    /// Whether the axis is logarithmic.
    pub log: bool,
    /// The ends of the range, as logarithms if the axis is logarithmic.
    pub range: (f64, f64),
    /// The pixel positions of the ends.
    pub pixels: (f64, f64),
}

/// A logarithmic axis that spans fewer decades than this gets linearly spaced ticks.
const MIN_LOG_DECADES: f64 = 0.75;

/// The minimum space between two tick labels, in pixels.
const LABEL_GAP: f64 = 8.0;

/// Larger magnitudes are treated as infinite on a linear axis, so that the length of a padded range stays finite.
const MAX_MAGNITUDE: f64 = 1e307;

/// A shorter linear range is treated as a single value, because its ticks would be indistinguishable.
pub(super) const MIN_RANGE: f64 = 1e-290;

/// Returns a value's axis coordinate, which is its decimal logarithm or the value itself. `None` if the scale
/// cannot represent it.
pub fn coordinate(value: f64, log: bool) -> Option<f64> {
    let position = if log { libm::log10(value) } else { value };
    (position.abs() <= MAX_MAGNITUDE).then_some(position)
}

impl Scale {
    /// Returns a value's pixel position; `None` if the scale cannot represent it.
    pub fn pixel_of(&self, value: f64) -> Option<f64> {
        coordinate(value, self.log).map(|position| self.pixel(position))
    }

    fn pixel(&self, position: f64) -> f64 {
        let fraction = (position - self.range.0) / (self.range.1 - self.range.0);
        self.pixels.0 + fraction * (self.pixels.1 - self.pixels.0)
    }

    /// Returns the pixel position of a band's limit, clamped to the panel.
    pub fn clamped_pixel(&self, value: f64) -> f64 {
        let (low, high) = self.range;
        let position = match coordinate(value, self.log) {
            Some(position) => position.clamp(low, high),
            None if value > 0.0 || value.is_nan() => high,
            None => low,
        };
        self.pixel(position)
    }

    /// Returns whether a pixel position is inside the panel, up to rounding.
    pub fn contains_pixel(&self, pixel: f64) -> bool {
        let (a, b) = self.pixels;
        (a.min(b) - 0.5..=a.max(b) + 0.5).contains(&pixel)
    }

    /// Returns the ticks, of which at least two and at most about `max_labels` have labels.
    pub fn ticks(&self, max_labels: usize) -> Vec<Tick> {
        with_two_labels(max_labels, |count| self.round_ticks(count))
    }

    fn round_ticks(&self, max_labels: usize) -> Vec<Tick> {
        let mut ticks = if self.log {
            self.log_ticks(max_labels)
        } else {
            self.linear_ticks(self.range, max_labels)
        };
        ticks.retain(|tick| self.contains_pixel(tick.pixel));
        ticks
    }

    /// Returns ticks at these increasing values if their labels fit, and [`Self::ticks`] otherwise.
    pub fn ticks_or(&self, values: &[f64], max_labels: usize) -> Vec<Tick> {
        let is_scientific = needs_exponents(values.iter().copied());
        let given: Vec<Tick> = values
            .iter()
            .filter_map(|value| self.tick(*value, Some(number_label(*value, is_scientific))))
            .filter(|tick| self.contains_pixel(tick.pixel))
            .collect();
        let are_apart = given.windows(2).all(|pair| {
            let min_distance = pair[0].width().midpoint(pair[1].width()) + LABEL_GAP;
            (pair[1].pixel - pair[0].pixel).abs() >= min_distance
        });
        if given.len() >= 2 && are_apart {
            return given;
        }

        with_two_labels(max_labels, |count| {
            let mut ticks = self.round_ticks(count);
            thin_labels(ticks.iter_mut());
            ticks
        })
    }

    /// Returns a tick for each name, at 0, 1, and so on. The last one always keeps its label.
    pub(crate) fn named_ticks(&self, names: &[String]) -> Vec<Tick> {
        let mut ticks: Vec<Tick> = names
            .iter()
            .enumerate()
            .filter_map(|(index, name)| self.tick(index as f64, Some(Label::plain(name.clone()))))
            .collect();
        ticks.retain(|tick| self.contains_pixel(tick.pixel));
        thin_labels(ticks.iter_mut().rev());
        ticks
    }

    /// Returns ticks at the powers of ten, and at their multiples if there are few decades. A
    /// narrow range with fewer than two powers gets linear ticks.
    fn log_ticks(&self, max_labels: usize) -> Vec<Tick> {
        let (low, high) = self.range;
        let first = libm::floor(low) as i32;
        let last = libm::ceil(high) as i32;
        // The number of powers of ten within the range.
        let inside = (first..=last)
            .filter(|exponent| (low - 1e-9..=high + 1e-9).contains(&f64::from(*exponent)))
            .count();
        if inside < 2 && high - low < MIN_LOG_DECADES {
            let ends = (libm::pow(10.0, low), libm::pow(10.0, high));
            return self.linear_ticks(ends, max_labels);
        }

        let stride = inside.div_ceil(max_labels).max(1) as i32;
        let is_scientific = needs_exponents([low, high].map(|end| libm::pow(10.0, end)));
        let mut ticks = Vec::new();
        for exponent in first..=last {
            for step in 1..10 {
                let value = f64::from(step) * decade(exponent);
                let major = step == 1;
                let label = if inside < 2 && matches!(step, 1 | 2 | 5) {
                    Some(number_label(value, is_scientific))
                } else if major && exponent.rem_euclid(stride) == 0 {
                    Some(power_label(exponent, first, last))
                } else {
                    None
                };
                // Over many decades, minor ticks would only add clutter.
                if label.is_some() || (stride == 1 && last - first <= 7) || major {
                    ticks.extend(self.tick(value, label));
                }
            }
        }
        ticks
    }

    /// Returns ticks at the multiples of 1, 2 or 5 times a power of ten.
    fn linear_ticks(&self, (low, high): (f64, f64), max_labels: usize) -> Vec<Tick> {
        let raw = (high - low) / max_labels as f64;
        let decade = libm::floor(libm::log10(raw));
        let unit = libm::pow(10.0, decade);
        let step = [1.0, 2.0, 5.0, 10.0]
            .into_iter()
            .map(|factor| factor * unit)
            .find(|step| *step >= raw * (1.0 - 1e-9))
            .unwrap_or(10.0 * unit);

        let decimals = (-libm::floor(libm::log10(step) + 1e-9)).max(0.0) as usize;
        let largest = low.abs().max(high.abs());
        // The ticks of a narrow range differ only in late digits.
        let digits = (libm::floor(libm::log10(largest)) - decade).clamp(2.0, 15.0) as usize;

        let first = libm::ceil(low / step - 1e-9) as i64;
        let last = libm::floor(high / step + 1e-9) as i64;
        let values = (first..=last).map(|count| count as f64 * step);
        let is_scientific = needs_exponents(values.clone().chain([largest]));
        values
            .filter_map(|value| {
                let label = label_with_digits(value, decimals, digits, is_scientific);
                self.tick(value, Some(label))
            })
            .collect()
    }

    fn tick(&self, value: f64, label: Option<Label>) -> Option<Tick> {
        let pixel = self.pixel_of(value)?;
        Some(Tick { pixel, label })
    }
}

/// Returns the sparsest ticks, from `max_labels` on, that have the two labels which a reader needs to see the scale.
fn with_two_labels(max_labels: usize, ticks: impl Fn(usize) -> Vec<Tick>) -> Vec<Tick> {
    let first = max_labels.max(2);
    let has_two = |ticks: &Vec<Tick>| ticks.iter().filter(|it| it.label.is_some()).count() >= 2;
    let found = (first..=first + 20).map(&ticks).find(has_two);
    found.unwrap_or_else(|| ticks(first))
}

/// Removes each label that would touch the previous one.
fn thin_labels<'a>(ticks: impl Iterator<Item = &'a mut Tick>) {
    // The position and the half width of the last label that was kept.
    let mut last: Option<(f64, f64)> = None;
    for tick in ticks {
        let half = tick.width() / 2.0;
        let has_space = last.is_none_or(|(position, other)| {
            (tick.pixel - position).abs() >= half + other + LABEL_GAP
        });
        if tick.label.is_some() && has_space {
            last = Some((tick.pixel, half));
        } else {
            tick.label = None;
        }
    }
}

/// Returns a correctly rounded power of ten.
fn decade(exponent: i32) -> f64 {
    // A number in this form always parses.
    format!("1e{exponent}").parse().unwrap_or(f64::NAN)
}

/// One tick on an axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Tick {
    /// Its pixel position.
    pub pixel: f64,
    /// Its label; `None` for a minor tick.
    pub label: Option<Label>,
}

impl Tick {
    /// Estimates the width of the label.
    pub fn width(&self) -> f64 {
        self.label.as_ref().map_or(0.0, |label| {
            text_width(&label.base) + 0.8 * text_width(&label.exponent)
        })
    }
}

/// A tick label: a number with an optional exponent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// The text on the baseline.
    pub base: String,
    /// The superscript; may be empty.
    pub exponent: String,
}

impl Label {
    /// Returns the label as positioned text.
    pub fn text(&self, x: f64, y: f64, anchor: &'static str) -> Text {
        let mut text = Text::new(x, y, anchor, &self.base);
        text.superscript.clone_from(&self.exponent);
        text
    }

    fn plain(base: String) -> Self {
        Self {
            base,
            exponent: String::new(),
        }
    }
}

fn power_label(exponent: i32, first: i32, last: i32) -> Label {
    if first >= -2 && last <= 3 {
        return Label::plain(minus(&decade(exponent).to_string()));
    }
    Label {
        base: "10".into(),
        exponent: minus(&exponent.to_string()),
    }
}

/// Returns whether one of an axis's values needs scientific notation, which all its labels then use.
fn needs_exponents(values: impl IntoIterator<Item = f64>) -> bool {
    let mut magnitudes = values.into_iter().map(f64::abs);
    magnitudes.any(|magnitude| magnitude > 0.0 && !(1e-4..1e6).contains(&magnitude))
}

/// Formats a tick label.
fn number_label(value: f64, is_scientific: bool) -> Label {
    label_with_digits(value, 0, 2, is_scientific)
}

/// Like [`number_label`], with up to `digits` decimals in scientific notation.
fn label_with_digits(value: f64, decimals: usize, digits: usize, is_scientific: bool) -> Label {
    let magnitude = value.abs();
    if magnitude > 0.0 && is_scientific {
        let text = format!("{value:.digits$e}");
        let (mantissa, exponent) = text.split_once('e').unwrap_or((&text, "0"));
        let mantissa = mantissa.trim_end_matches('0').trim_end_matches('.');
        let base = match mantissa {
            "1" => "10".to_owned(),
            _ => format!("{}×10", minus(mantissa)),
        };
        return Label {
            base,
            exponent: minus(exponent),
        };
    }

    // Zero among labels in scientific notation.
    let decimals = if is_scientific { 0 } else { decimals };
    if decimals > 0 || magnitude == 0.0 || libm::fmod(magnitude, 1.0) == 0.0 {
        Label::plain(minus(&format!("{value:.decimals$}")))
    } else {
        Label::plain(minus(&significant_text(value)))
    }
}

/// Formats a number as a plain decimal with at most three significant digits.
fn significant_text(value: f64) -> String {
    let decimals = (2 - crate::number::magnitude(value)).max(0) as usize;
    let text = format!("{value:.decimals$}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Replaces a hyphen with a minus sign.
fn minus(text: &str) -> String {
    text.replace('-', "−")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(log: bool, range: (f64, f64), max_labels: usize) -> Vec<String> {
        let scale = Scale {
            log,
            range,
            pixels: (0.0, 300.0),
        };
        let ticks = scale.ticks(max_labels);
        ticks
            .into_iter()
            .filter_map(|tick| tick.label)
            .map(|label| {
                if label.exponent.is_empty() {
                    label.base
                } else {
                    format!("{}^{}", label.base, label.exponent)
                }
            })
            .collect()
    }

    #[test]
    fn log_axes_show_decades() {
        assert_eq!(labels(true, (0.0, 3.0), 6), ["1", "10", "100", "1000"]);
        assert_eq!(labels(true, (-4.0, -2.0), 6), ["10^−4", "10^−3", "10^−2"]);
        assert_eq!(
            labels(true, (-16.2, 1.0), 6),
            ["10^−15", "10^−12", "10^−9", "10^−6", "10^−3", "10^0"]
        );
    }

    #[test]
    fn short_log_axes_show_numbers_between() {
        assert_eq!(labels(true, (0.1, 0.9), 6), ["2", "5"]);
        assert_eq!(labels(true, (-0.5, 0.5), 6), ["0.5", "1", "2"]);
        assert_eq!(labels(true, (-2.9, -1.8), 6), ["0.002", "0.005", "0.01"]);
        assert_eq!(labels(true, (0.0, 0.2), 4), ["1.0", "1.2", "1.4"]);
    }

    #[test]
    fn every_axis_has_two_labels() {
        let ranges = (-9..9).flat_map(|start| (1..60).map(move |tenths| (start, tenths)));
        for ((start, tenths), log) in ranges.flat_map(|it| [(it, false), (it, true)]) {
            let low = 0.37 * f64::from(start);
            let scale = Scale {
                log,
                range: (low, low + 0.1 * f64::from(tenths)),
                pixels: (0.0, 150.0),
            };
            for ticks in [scale.ticks(2), scale.ticks_or(&[1.0], 2)] {
                let labels = ticks.iter().filter(|tick| tick.label.is_some());
                assert!(labels.count() >= 2, "{scale:?}");
            }
        }
    }

    #[test]
    fn an_axis_has_one_notation() {
        assert_eq!(
            labels(true, (-4.4, -3.6), 6),
            ["5×10^−5", "10^−4", "2×10^−4"]
        );
        assert_eq!(labels(false, (0.0, 1e-4), 2), ["0", "5×10^−5", "10^−4"]);
    }

    #[test]
    fn linear_axes_show_round_numbers() {
        assert_eq!(
            labels(false, (0.0, 1.0), 5),
            ["0.0", "0.2", "0.4", "0.6", "0.8", "1.0"]
        );
        assert_eq!(labels(false, (0.0, 1e6), 3), ["0", "5×10^5", "10^6"]);
        assert_eq!(
            labels(false, (-1.0, 1.0), 4),
            ["−1.0", "−0.5", "0.0", "0.5", "1.0"]
        );
    }

    #[test]
    fn no_span_of_numbers_is_too_long_or_too_short() {
        assert_eq!(coordinate(f64::MAX, false), None);
        assert!(coordinate(f64::MAX, true).is_some());
        let scale = Scale {
            log: false,
            range: (-1e307, 1e307),
            pixels: (0.0, 300.0),
        };
        assert_eq!(scale.pixel_of(0.0), Some(150.0));
        for (value, end) in [(f64::MAX, 300.0), (-f64::MAX, 0.0)] {
            let position = scale.clamped_pixel(value);
            assert!((position - end).abs() < 1e-9, "{position}");
        }
        assert!(scale.ticks(5).iter().all(|tick| tick.pixel.is_finite()));
        let tiny = labels(false, (0.0, 1e-280), 4);
        assert!(tiny.len() > 1 && tiny[0] == "0", "{tiny:?}");
    }

    #[test]
    fn unplottable_values_are_gaps_and_bands_reach_the_edge() {
        let scale = Scale {
            log: true,
            range: (-2.0, 0.0),
            pixels: (200.0, 0.0),
        };
        assert_eq!(scale.pixel_of(0.1), Some(100.0));
        for value in [0.0, -1.0, f64::NAN, f64::INFINITY] {
            assert_eq!(scale.pixel_of(value), None, "{value}");
        }
        let edges = [0.0, f64::INFINITY].map(|value| scale.clamped_pixel(value).to_bits());
        assert_eq!(edges, [200.0_f64, 0.0].map(f64::to_bits));
    }
}
