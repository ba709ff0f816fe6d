//! Plots a curve in the terminal.

use harness_core::run::Curve;

use crate::output::number;

const WIDTH: usize = 64;
const HEIGHT: usize = 6;
/// Eighths of a character's height.
const BARS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Draws a curve as bars. Each axis is logarithmic if it spans at least two decades.
pub(crate) fn plot(metric: &str, curve: &Curve) -> String {
    let points = curve.points().filter(|(_, value)| value.is_finite());
    let (steps, values): (Vec<f64>, Vec<f64>) =
        points.map(|(step, value)| (step as f64, value)).unzip();
    let (Some(first), Some(last)) = (steps.first(), steps.last()) else {
        return format!("{metric}: no finite value\n");
    };

    let from = number(values[0]);
    let to = number(values[values.len() - 1]);
    let mut text = format!("{metric}: {from} at step {first}, {to} at step {last}\n");

    let positions = scaled(&steps);
    let heights = scaled(&values);
    let bars: Vec<usize> = (0..WIDTH)
        .map(|column| {
            let position = column as f64 / (WIDTH - 1) as f64;
            let before = positions.partition_point(|other| *other <= position);
            let height = heights[before.saturating_sub(1)];
            1 + (height * (8 * HEIGHT - 1) as f64) as usize
        })
        .collect();

    for row in (0..HEIGHT).rev() {
        let line = bars
            .iter()
            .map(|bar| BARS[bar.saturating_sub(8 * row).min(8)]);
        text.push_str(line.collect::<String>().trim_end());
        text.push('\n');
    }
    text
}

/// Scales values to the range from 0 to 1.
fn scaled(values: &[f64]) -> Vec<f64> {
    let min = values.iter().copied().fold(f64::INFINITY, f64::min);
    let max = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    let is_logarithmic = min > 0.0 && max / min >= 100.0;
    let position = |value: f64| {
        if is_logarithmic {
            libm::log(value)
        } else {
            value
        }
    };

    let span = position(max) - position(min);
    let scaled = values.iter().map(|value| {
        let fraction = (position(*value) - position(min)) / span;
        // The values are all equal, or their range overflows.
        if fraction.is_finite() { fraction } else { 0.0 }
    });
    scaled.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_law_is_plotted_as_a_line() {
        let steps: Vec<u64> = (0..=6).map(|power| 10_u64.pow(power)).collect();
        let values = steps.iter().map(|step| 1.0 / *step as f64).collect();
        let text = plot("loss", &Curve { steps, values });
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[0], "loss: 1.000 at step 1, 1.000e-6 at step 1000000");
        assert_eq!(lines.len(), 1 + HEIGHT);
        let lengths: Vec<usize> = lines[1..].iter().map(|line| line.chars().count()).collect();
        assert!(lengths.is_sorted() && lengths[0] < 12, "{text}");
        assert_eq!(lengths[HEIGHT - 1], WIDTH);
    }

    #[test]
    fn whatever_was_recorded_can_be_drawn() {
        for values in [
            vec![],
            vec![f64::NAN],
            vec![0.0],
            vec![2.0, 2.0],
            vec![-f64::MAX, f64::MAX, f64::INFINITY],
            vec![f64::MIN_POSITIVE, f64::MAX],
        ] {
            let steps = (0..values.len() as u64).collect();
            assert!(plot("x", &Curve { steps, values }).starts_with("x: "));
        }
    }
}
