//! Critical-difference diagrams: methods on an axis of mean ranks, with bars that join the indistinguishable ones.

use harness_report::figure::{LINE_HEIGHT, STRETCH, Scale, Text, WIDTH, elided, widest};

use super::sketch::{Sketch, Stroke};

/// The height of the axis, and the distance between bars.
const AXIS: f64 = 66.0;
const BAR_GAP: f64 = 7.0;

/// Draws methods, given best first with their mean ranks. If `differ` is false, one bar joins them all.
pub(crate) fn rank_diagram(
    methods: &[(String, f64)],
    critical_difference: f64,
    differ: bool,
) -> Sketch {
    let labels: Vec<String> = methods
        .iter()
        .map(|(name, rank)| format!("{} ({rank:.2})", elided(name, 260.0)))
        .collect();
    let (better, worse) = labels.split_at(labels.len().div_ceil(2));
    let [left, right_margin] = [better, worse].map(|side| 30.0 + STRETCH * widest(side));
    let length = (20.0 * methods.len() as f64).clamp(260.0, 480.0);
    let width = libm::ceil(left + length + right_margin).max(WIDTH);
    let right = width - right_margin;

    let last = libm::ceil(methods[methods.len() - 1].1.max(1.0 + critical_difference));
    let scale = Scale {
        log: false,
        range: (1.0, last),
        pixels: (left, right),
    };
    let x = |rank: f64| scale.clamped_pixel(rank);

    let mut sketch = Sketch {
        width,
        ..Sketch::default()
    };
    draw_axis(&mut sketch, &scale, critical_difference);

    let distance = if differ {
        critical_difference
    } else {
        f64::INFINITY
    };
    let bars = bars(methods, distance);
    let top = AXIS + BAR_GAP * bars.len() as f64 + LINE_HEIGHT;
    for (index, ((_, rank), label)) in methods.iter().zip(&labels).enumerate() {
        // The outermost methods are labelled first, so that no lines cross.
        let (row, end, offset, anchor) = if index < better.len() {
            (index, left - 12.0, -5.0, "end")
        } else {
            (methods.len() - 1 - index, right + 12.0, 5.0, "start")
        };
        let y = top + LINE_HEIGHT * row as f64;
        sketch.line(Stroke::Axis, [(x(*rank), AXIS), (x(*rank), y), (end, y)]);
        sketch
            .texts
            .push(Text::new(end + offset, y + 5.0, anchor, label));
    }

    for (index, (from, to)) in bars.into_iter().enumerate() {
        let y = AXIS + 10.0 + BAR_GAP * index as f64;
        sketch.line(Stroke::Bar, [(x(from) - 3.0, y), (x(to) + 3.0, y)]);
    }
    sketch.height = top + LINE_HEIGHT * better.len() as f64;
    sketch
}

/// Draws the axis of ranks, and above it a bracket as long as the critical difference.
fn draw_axis(sketch: &mut Sketch, scale: &Scale, critical_difference: f64) {
    let (left, right) = scale.pixels;
    let end = scale.clamped_pixel(1.0 + critical_difference);
    sketch.line(
        Stroke::Axis,
        [(left, 34.0), (left, 28.0), (end, 28.0), (end, 34.0)],
    );
    let label = format!("critical difference {critical_difference:.2}");
    sketch.texts.push(Text::new(left, 21.0, "start", label));

    sketch.line(Stroke::Axis, [(left, AXIS), (right, AXIS)]);
    let last = scale.range.1 as usize;
    for rank in (1..=last).step_by(last.div_ceil(10)) {
        let x = scale.clamped_pixel(rank as f64);
        sketch.line(Stroke::Axis, [(x, AXIS - 5.0), (x, AXIS)]);
        sketch
            .texts
            .push(Text::new(x, AXIS - 10.0, "middle", rank.to_string()));
    }
}

/// Returns the first and last rank of each maximal group of methods within `distance` of each other.
fn bars(methods: &[(String, f64)], distance: f64) -> Vec<(f64, f64)> {
    let mut bars = Vec::new();
    let mut covered = 0;
    for (first, (_, rank)) in methods.iter().enumerate() {
        let last = methods.partition_point(|(_, other)| other - rank <= distance) - 1;
        if last > first.max(covered) {
            bars.push((*rank, methods[last].1));
            covered = last;
        }
    }
    bars
}

#[cfg(test)]
mod tests {
    #[test]
    fn bars_join_maximal_groups_only() {
        let methods = [1.0, 1.5, 2.0, 2.75, 5.0].map(|rank| (String::new(), rank));
        assert_eq!(super::bars(&methods, 1.0), [(1.0, 2.0), (2.0, 2.75)]);
        assert_eq!(super::bars(&methods, f64::INFINITY), [(1.0, 5.0)]);
    }
}
