//! Dot charts: named values with confidence intervals, on an axis that need not include 0.

use harness_report::figure::{
    STRETCH, Scale, Text, WIDTH, coordinate, elided, extent, padded, widest,
};
use harness_report::number::significant;

use super::focus::Spread;
use super::sketch::{Mark, Sketch, Stroke};

const MARGIN: f64 = 20.0;
const ROW_HEIGHT: f64 = 26.0;
const MAX_NAME_WIDTH: f64 = 440.0;
const MIN_AXIS_LENGTH: f64 = 320.0;

/// A chart with one dot in each row.
#[derive(Clone, Debug)]
pub(crate) struct DotChart {
    pub(crate) x_label: String,
    pub(crate) higher_is_better: bool,
    pub(crate) dots: Vec<Dot>,
}

/// A named result.
#[derive(Clone, Debug)]
pub(crate) struct Dot {
    pub(crate) name: String,
    /// A finite value and the ends of its interval, which is not drawn if it is infinite.
    pub(crate) values: [f64; 3],
}

impl Dot {
    /// Draws the dot with its interval, or else an arrow with its value at the end of the axis.
    fn draw(&self, sketch: &mut Sketch, scale: &Scale, y: f64) {
        let [value, ..] = self.values;
        let [x, low, high] = self.values.map(|value| scale.clamped_pixel(value));
        if scale
            .pixel_of(value)
            .is_some_and(|x| scale.contains_pixel(x))
        {
            if self.values.iter().all(|value| value.is_finite()) {
                sketch.line(Stroke::Interval, [(low, y), (high, y)]);
            }
            sketch.marks.push((Mark::Dot, x, y));
            return;
        }

        let (mark, offset, anchor) = if x > scale.pixels.0 {
            (Mark::Right, -9.0, "end")
        } else {
            (Mark::Left, 9.0, "start")
        };
        sketch.marks.push((mark, x, y));
        sketch.texts.push(Text::new(
            x + offset,
            y + 5.0,
            anchor,
            significant(value, 3),
        ));
    }
}

impl DotChart {
    /// Lays out the chart. A value far worse than the others is written at the end of the axis.
    pub(crate) fn sketch(&self) -> Sketch {
        let names = self
            .dots
            .iter()
            .map(|dot| elided(&dot.name, MAX_NAME_WIDTH));
        let left = MARGIN + STRETCH * widest(names.clone());
        let width = libm::ceil(left + MIN_AXIS_LENGTH + MARGIN).max(WIDTH);
        let right = width - MARGIN;
        let bottom = MARGIN + ROW_HEIGHT * self.dots.len() as f64;
        let mut sketch = Sketch {
            width,
            height: bottom + 56.0,
            ..Sketch::default()
        };

        let scale = self.scale((left, right));
        for tick in scale.ticks(((width - left) / 70.0) as usize) {
            if let Some(label) = &tick.label {
                sketch.line(Stroke::Grid, [(tick.pixel, MARGIN), (tick.pixel, bottom)]);
                sketch
                    .texts
                    .push(label.text(tick.pixel, bottom + 19.0, "middle"));
            }
        }
        sketch.line(Stroke::Axis, [(left, bottom), (right, bottom)]);

        for (index, (dot, name)) in self.dots.iter().zip(names).enumerate() {
            let y = MARGIN + ROW_HEIGHT * (index as f64 + 0.5);
            sketch
                .texts
                .push(Text::new(left - 10.0, y + 5.0, "end", name));
            dot.draw(&mut sketch, &scale, y);
        }

        let x_label = elided(&self.x_label, 0.85 * width);
        sketch
            .texts
            .push(Text::new(right, bottom + 42.0, "end", x_label));
        sketch
    }

    /// Returns a scale for all values but outliers, on which one long interval cannot flatten the others.
    fn scale(&self, pixels: (f64, f64)) -> Scale {
        let all = self.dots.iter().map(|dot| dot.values);
        let spread = Spread::new(all.clone(), self.higher_is_better);
        let log = spread.is_positive() && spread.spans_decades();
        let limit = spread.limit(log);
        let shown: Vec<_> = all
            .filter(|values| limit.is_none_or(|limit| !spread.is_beyond(values[0], limit)))
            .map(|values| values.map(|value| coordinate(value, log)))
            .collect();
        let (low, high) = extent(shown.iter().filter_map(|values| values[0])).unwrap_or_default();

        let mut widths: Vec<f64> = shown
            .iter()
            .filter_map(|&[_, low, high]| Some(high? - low?))
            .collect();
        widths.sort_by(f64::total_cmp);
        let reach = 2.0
            * widths
                .get(widths.len() / 2)
                .map_or(0.0, |typical| typical.max(0.25 * (high - low)));

        let ends = shown
            .iter()
            .flatten()
            .flatten()
            .map(|end| end.clamp(low - reach, high + reach));
        Scale {
            log,
            range: padded(extent(ends).unwrap_or_default(), 0.05),
            pixels,
        }
    }
}
