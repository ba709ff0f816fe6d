//! Dot charts: named values with confidence intervals, on an axis that need not include 0.

use super::bars::elided;
use super::scale::Scale;
use super::scene::{Scene, Text, line, text_width};
use super::style::disc;

const MARGIN: f64 = 20.0;
const ROW_HEIGHT: f64 = 26.0;

/// A chart with one dot in each row.
#[derive(Clone, Debug)]
pub(crate) struct DotChart {
    pub(crate) x_label: String,
    pub(crate) dots: Vec<Dot>,
}

/// A finite value. Its interval is not drawn if it is infinite.
#[derive(Clone, Debug)]
pub(crate) struct Dot {
    pub(crate) name: String,
    pub(crate) value: f64,
    pub(crate) interval: [f64; 2],
}

impl DotChart {
    /// Draws the chart at this width.
    pub(crate) fn scene(&self, width: f64) -> Scene {
        let bottom = MARGIN + ROW_HEIGHT * self.dots.len() as f64;
        let mut scene = Scene {
            width,
            height: bottom + 56.0,
            title: self.x_label.clone(),
            description: "The mean of each setting, with its confidence interval.".to_owned(),
            ..Scene::default()
        };
        let names: Vec<String> = self
            .dots
            .iter()
            .map(|dot| elided(&dot.name, 0.45 * width))
            .collect();
        let left = MARGIN
            + 1.1
                * names
                    .iter()
                    .map(|name| text_width(name))
                    .fold(0.0, f64::max);
        let scale = self.scale((left, width - MARGIN));
        for tick in scale.ticks(((width - left) / 70.0) as usize) {
            if let Some(label) = &tick.label {
                scene.path("grid", line([(tick.pixel, MARGIN), (tick.pixel, bottom)]));
                scene.text(label.text(tick.pixel, bottom + 19.0, "middle"));
            }
        }
        scene.path("axis", line([(left, bottom), (width - MARGIN, bottom)]));
        for (index, (dot, name)) in self.dots.iter().zip(names).enumerate() {
            let y = MARGIN + ROW_HEIGHT * (index as f64 + 0.5);
            if dot.interval.iter().all(|end| end.is_finite()) {
                scene.path(
                    "line c0",
                    line(dot.interval.map(|end| (scale.clamped_pixel(end), y))),
                );
            }
            scene.path("mark c0", disc(scale.clamped_pixel(dot.value), y));
            scene.text(Text::new(left - 10.0, y + 5.0, "end", name));
        }
        scene.text(Text::new(
            width - MARGIN,
            bottom + 42.0,
            "end",
            elided(&self.x_label, 0.85 * width),
        ));
        scene
    }

    /// Returns a linear scale, or a logarithmic one if positive values span two decades.
    fn scale(&self, pixels: (f64, f64)) -> Scale {
        let values = || self.dots.iter().map(|dot| dot.value);
        let min = values().fold(f64::INFINITY, f64::min);
        let log = min > 0.0 && values().any(|value| value > 100.0 * min);
        let all = values().chain(self.dots.iter().flat_map(|dot| dot.interval));
        let positions = all
            .filter_map(|value| super::coordinate(value, log))
            .map(|x| (x, x));
        let (low, high) = positions
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
            .unwrap_or_default();
        let padding = 0.05
            * if high - low > 1e-9 * high.abs() {
                high - low
            } else {
                high.abs().max(1.0)
            };
        Scale {
            log,
            range: (low - padding, high + padding),
            pixels,
        }
    }
}
