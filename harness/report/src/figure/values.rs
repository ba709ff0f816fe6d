//! Plots a claim's measurements in their own units. Each test shows its criterion, its parts and its controls.

use harness_core::claims::{Claim, Finding, Part, PartState};
use harness_core::manifest::Manifest;

use super::forest::{leading_parts, state_marker};
use super::range::{Range, extent, padded};
use super::scale::{Scale, coordinate};
use super::scene::{LINE_HEIGHT, Rectangle, Scene, Text, WIDE, line, widest, wrapped};
use super::style::{cross, pointer};
use crate::page::text;

/// The margin around the figure.
const MARGIN: f64 = 10.0;
/// The height reserved for tick labels.
const TICK_LABEL_HEIGHT: f64 = 34.0;
/// Positive numbers that differ by more than this factor get a logarithmic axis.
const LOG_AXIS_RATIO: f64 = 30.0;
/// Values farther from the claim's own than this multiple of their range are drawn at the edge.
const OFF_SCALE_FACTOR: f64 = 4.0;

/// The maximum number of tests that are drawn.
const MAX_TESTS: usize = 4;
const MAX_PARTS: usize = 6;

/// One row of the figure.
struct NamedPart<'a> {
    name: String,
    /// `None` for a control.
    state: Option<PartState>,
    part: &'a Part,
}

/// Returns the tests to draw, the leading one first. Each has its leading parts in the order of their axes, and the
/// first of them under each control.
fn tests<'a>(manifest: &Manifest, claim: &Claim, finding: &'a Finding) -> Vec<Vec<NamedPart<'a>>> {
    let mut parts = leading_parts(manifest, claim, finding);
    parts.retain(|part| !part.estimate.is_nan());

    let mut tests: Vec<Vec<NamedPart<'_>>> = Vec::new();
    for part in parts {
        let name = if part.group.is_empty() {
            "as claimed".to_owned()
        } else {
            text::axes(
                manifest,
                &claim.shown_group(&part.test, &part.group),
                str::to_owned,
            )
        };
        let named = NamedPart {
            name,
            state: Some(part.state),
            part,
        };
        match tests
            .iter_mut()
            .find(|test_parts| test_parts[0].part.test == part.test)
        {
            Some(test_parts) if test_parts.len() < MAX_PARTS => test_parts.push(named),
            Some(_) => {}
            None => tests.push(vec![named]),
        }
    }
    tests.truncate(MAX_TESTS);

    for test_parts in &mut tests {
        let first = test_parts[0].part;
        test_parts.sort_by_key(|named| &named.part.group);
        test_parts.extend(finding.controls.iter().filter_map(|(name, controlled)| {
            let part = controlled
                .parts
                .iter()
                .find(|part| part.test == first.test && part.group == first.group)?;
            let is_shown = finding.is_changed(part) && !part.estimate.is_nan();
            is_shown.then(|| NamedPart {
                name: name.clone(),
                state: None,
                part,
            })
        }));
    }
    tests
}

/// Draws the tests of a claim one below another; `None` if nothing was measured.
pub(crate) fn values(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
    width: f64,
) -> Option<Scene> {
    let tests = tests(manifest, claim, finding);
    if tests.is_empty() {
        return None;
    }

    let mut scene = Scene {
        width,
        title: claim.says.clone(),
        description:
            "The shaded region meets the criterion. Bars are confidence intervals. Crosses \
                      are controls, under which the claim must fail."
                .to_owned(),
        ..Scene::default()
    };
    let max_width = if width >= WIDE { 300.0 } else { 180.0 };
    let column = widest(tests.iter().flatten().map(|row| &row.name)).min(max_width);
    let mut top = 4.0;
    for parts in &tests {
        top = draw_test(&mut scene, parts, top, column);
    }
    scene.height = top;

    let shown = tests
        .iter()
        .flatten()
        .filter(|row| row.state.is_some())
        .count();
    let measured = finding
        .parts
        .iter()
        .filter(|part| !part.estimate.is_nan())
        .count();
    if shown < measured {
        let note = format!("Showing {shown} of {measured} measurements, worst first.");
        scene.text(Text::new(MARGIN, scene.height + 12.0, "start", note));
        scene.height += LINE_HEIGHT;
    }
    Some(scene)
}

/// Draws one test with a label column of this width, and returns the vertical position below it.
fn draw_test(scene: &mut Scene, parts: &[NamedPart<'_>], top: f64, column: f64) -> f64 {
    let first = parts[0].part;
    let region = (first.region().low, first.region().high);
    let criterion = format!("criterion: {}", text::criterion(first));
    let mut y = top;
    for (words, bold) in [(&first.test, true), (&criterion, false)] {
        for words in wrapped(words, scene.width - 2.0 * MARGIN) {
            y += LINE_HEIGHT;
            let mut text = Text::new(MARGIN, y, "start", words);
            text.bold = bold;
            scene.text(text);
        }
    }

    let names: Vec<Vec<String>> = parts.iter().map(|row| wrapped(&row.name, column)).collect();
    let height = |name: &[String]| LINE_HEIGHT * name.len().max(1) as f64 + 4.0;
    let left = MARGIN + column + 14.0;
    let area = Rectangle {
        x: left,
        y: y + 10.0,
        width: scene.width - left - 24.0,
        height: names.iter().map(|name| height(name)).sum(),
    };

    let scale = scale(
        region,
        numbers(parts.iter().filter(|row| row.state.is_some())),
        numbers(parts.iter().filter(|row| row.state.is_none())),
        &area,
    );
    draw_background(scene, region, &scale, &area);

    let mut y = area.y;
    for (row, name) in parts.iter().zip(&names) {
        scene.lines(MARGIN, y + 17.0, "start", name);
        draw_estimate(scene, row.part, row.state, &scale, y + height(name) / 2.0);
        y += height(name);
    }
    libm::ceil(area.bottom() + TICK_LABEL_HEIGHT)
}

/// Returns the estimates of these rows, and the ends of their intervals.
fn numbers<'a>(rows: impl Iterator<Item = &'a NamedPart<'a>>) -> impl Iterator<Item = f64> {
    rows.flat_map(|row| [row.part.low, row.part.estimate, row.part.high])
}

/// Returns an axis that covers the claim's numbers, its criterion and any nearby controls.
fn scale(
    region: (f64, f64),
    claim_values: impl Iterator<Item = f64>,
    controls: impl Iterator<Item = f64>,
    area: &Rectangle,
) -> Scale {
    let finite = |value: &f64| coordinate(*value, false).is_some();
    let claim_values: Vec<f64> = claim_values
        .chain([region.0, region.1])
        .filter(finite)
        .collect();
    let others: Vec<f64> = controls.filter(finite).collect();

    let all = extent(claim_values.iter().chain(&others).copied()).unwrap_or((0.0, 1.0));
    let log = all.0 > 0.0 && all.1 / all.0 > LOG_AXIS_RATIO;
    let range = if log {
        (libm::log10(all.0), libm::log10(all.1))
    } else {
        let (low, high): Range = extent(claim_values).unwrap_or(all);
        let reach = OFF_SCALE_FACTOR * (high - low).max(0.05 * high.abs().max(low.abs()));
        (all.0.max(low - reach), all.1.min(high + reach))
    };
    Scale {
        log,
        range: padded(range, 0.05),
        pixels: (area.x, area.right()),
    }
}

/// Draws the criterion's region and the axis.
fn draw_background(scene: &mut Scene, region: (f64, f64), scale: &Scale, area: &Rectangle) {
    let ends = [region.0, region.1];
    let [left, right] = ends.map(|end| scale.clamped_pixel(end));
    // Keep a region of zero width visible.
    let left = left.min(right - 2.0).max(area.x);
    scene.path("good", area.strip(left, right));

    let mut grid = String::new();
    let mut marks = String::new();
    for tick in scale.ticks_or(&[], (area.width / 70.0) as usize) {
        let Some(label) = &tick.label else {
            continue;
        };
        let x = tick.pixel;
        grid.push_str(&line([(x, area.y), (x, area.bottom())]));
        marks.push_str(&line([(x, area.bottom()), (x, area.bottom() + 5.0)]));
        scene.text(label.text(x, area.bottom() + 20.0, "middle"));
    }
    marks.push_str(&line([
        (area.x, area.bottom()),
        (area.right(), area.bottom()),
    ]));
    scene.path("grid", grid);
    scene.path("axis", marks);

    let edges = ends
        .iter()
        .filter_map(|end| scale.pixel_of(*end))
        .filter(|x| scale.contains_pixel(*x))
        .map(|x| line([(x, area.y), (x, area.bottom())]));
    scene.path("edge", edges.collect());
}

/// Draws an estimate with its interval, or a triangle at the edge if it is off scale.
fn draw_estimate(scene: &mut Scene, part: &Part, state: Option<PartState>, scale: &Scale, y: f64) {
    let estimate = part.estimate;
    let x = scale.clamped_pixel(estimate);
    let is_shown = scale
        .pixel_of(estimate)
        .is_some_and(|pixel| scale.contains_pixel(pixel));
    let (bar, class, shape) = match state {
        Some(state) => state_marker(state, x, y),
        None => ("", "cross", cross(x, y)),
    };

    if state.is_some() {
        let ends = [part.low, part.high].map(|end| (scale.clamped_pixel(end), y));
        scene.path(bar, line(ends));
    }
    if is_shown {
        scene.path(class, shape);
    } else {
        scene.path(
            class.replace("cross", "mark"),
            pointer(x, y, estimate > 0.0),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(region: (f64, f64), claim_values: [f64; 3], control: f64) -> (bool, (f64, f64)) {
        let area = Rectangle {
            x: 0.0,
            y: 0.0,
            width: 100.0,
            height: 50.0,
        };
        let scale = scale(
            region,
            claim_values.into_iter(),
            [control; 3].into_iter(),
            &area,
        );
        (scale.log, scale.range)
    }

    #[test]
    fn the_axis_shows_the_claim_even_if_a_control_is_far_away() {
        let (log, range) = range((-0.1, 0.1), [-0.05, 0.0, 0.05], 1e6);
        assert!(!log && range.0 > -1.0 && range.1 < 2.0, "{range:?}");
    }

    #[test]
    fn positive_numbers_of_different_size_have_a_logarithmic_axis() {
        let (log, range) = range((f64::NEG_INFINITY, 1.1), [1.0, 1.05, 1.08], 82.0);
        assert!(log && range.0 < 0.0 && range.1 > 1.9, "{range:?}");
    }
}
