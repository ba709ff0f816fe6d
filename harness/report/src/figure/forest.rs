//! Forest plots: each claim's confidence interval, as its distance from the criterion's limit in units of the
//! criterion.

use std::cmp::{Ordering, Reverse};

use harness_core::claims::{Claim, Criterion, Finding, Kind, Part, PartState, Verdict, scale};
use harness_core::manifest::Manifest;

use super::scene::{LINE_HEIGHT, Rectangle, Scene, Text, WIDTH, line, shortened, text_width};
use super::style::{cross, diamond, disc, square};
use crate::quoted::{lead_part, quoted_parts};
use crate::results::{JudgedClaim, Results};

/// The left and right margin.
const MARGIN: f64 = 10.0;
/// The height of a row: a line of text with its interval below.
const ROW_HEIGHT: f64 = 46.0;
/// The horizontal position of the criterion's limit.
const LIMIT_X: f64 = 262.0;
/// The length of one unit of a criterion, on either side of its limit.
const UNIT_LENGTH: f64 = 120.0;
/// The length of each further decade.
const DECADE_LENGTH: f64 = 52.0;

/// The distances that get a grid line, with their labels.
const TICKS: [(f64, &str); 6] = [
    (-100.0, "100×"),
    (-10.0, "10×"),
    (-1.0, "1×"),
    (0.0, "limit"),
    (1.0, "1×"),
    (10.0, "10×"),
];

/// The position of a claim or one of its parts relative to its criterion.
struct Position {
    /// `None` if the claim is untested.
    state: Option<PartState>,
    /// See [`CriterionRuler::interval`].
    interval: Option<[f64; 3]>,
}

impl Position {
    fn of_part(claim: &Claim, part: &Part) -> Self {
        Self {
            state: Some(part.state),
            interval: CriterionRuler::new(claim, part).interval(part),
        }
    }

    /// Combines a claim's verdict with the interval of its deciding part.
    fn of_claim(claim: &Claim, finding: &Finding) -> Self {
        let state = match finding.verdict {
            Verdict::Reproduced => Some(PartState::Met),
            Verdict::NotReproduced => Some(PartState::Missed),
            Verdict::Inconclusive => Some(PartState::Undecided),
            Verdict::Untested => None,
        };
        let interval = finding
            .deciding(claim)
            .and_then(|part| Self::of_part(claim, part).interval);
        Self { state, interval }
    }

    /// Orders by state and then by the interval's lower end: worst first, untested last.
    fn worst_first(&self, other: &Self) -> Ordering {
        self.rank()
            .cmp(&other.rank())
            .then_with(|| self.low().total_cmp(&other.low()))
    }

    const fn rank(&self) -> u8 {
        match self.state {
            Some(PartState::Missed) => 0,
            Some(PartState::Undecided) => 1,
            Some(PartState::Met) => 2,
            None => 3,
        }
    }

    fn low(&self) -> f64 {
        self.interval.map_or(f64::INFINITY, |[low, ..]| low)
    }
}

/// Returns the parts of a claim, worst first.
fn worst_parts<'a>(claim: &Claim, finding: &'a Finding) -> Vec<&'a Part> {
    let mut parts: Vec<&Part> = finding.parts.iter().collect();
    parts.sort_by(|a, b| Position::of_part(claim, a).worst_first(&Position::of_part(claim, b)));
    parts
}

/// Returns all parts in the order in which a claim's page needs them: the one that it leads with, the closest, those that
/// are not met, those that a statement quotes, and then the rest, worst first.
pub(crate) fn leading_parts<'a>(
    manifest: &Manifest,
    claim: &Claim,
    finding: &'a Finding,
) -> Vec<&'a Part> {
    let mut parts = worst_parts(claim, finding);
    let (lead, closest) = (lead_part(manifest, claim, finding), parts.first().copied());
    let quoted = quoted_parts(manifest, claim, finding);
    parts.sort_by_key(|&part| {
        let is_same = |other: &Part| std::ptr::eq(other, part);
        Reverse([
            lead.is_some_and(is_same),
            closest.is_some_and(is_same),
            part.state != PartState::Met,
            quoted.iter().copied().any(is_same),
        ])
    });
    parts
}

/// Returns the distance of the deciding part under each control.
fn under_controls(claim: &Claim, finding: &Finding) -> impl Iterator<Item = f64> {
    finding
        .controls
        .iter()
        .filter_map(|(_, control)| finding.deciding_under(claim, control))
        .map(|part| CriterionRuler::new(claim, part).distance(part.estimate))
        .filter(|distance| !distance.is_nan())
}

/// The signed distance from a criterion's limit in units of its [`scale`]: positive inside, negative outside.
#[derive(Clone, Copy, Debug)]
pub(super) struct CriterionRuler {
    low: f64,
    high: f64,
    unit: f64,
}

impl CriterionRuler {
    /// Creates the ruler for a part of this claim.
    pub(crate) fn new(claim: &Claim, part: &Part) -> Self {
        let test = claim.test(&part.test);
        let Criterion { low, high, .. } = part.region();
        let unit = test.map_or(1.0, |test| scale(test, part));
        Self {
            low,
            high,
            unit: if unit > 0.0 { unit } else { 1.0 },
        }
    }

    /// Returns the signed distance from a number to the nearest limit.
    pub(crate) fn distance(&self, value: f64) -> f64 {
        ((value - self.low) / self.unit).min((self.high - value) / self.unit)
    }

    /// Returns the distances of an estimate and its interval; `None` if nothing was measured.
    pub(crate) fn interval(&self, part: &Part) -> Option<[f64; 3]> {
        if part.n == 0 || part.estimate.is_nan() {
            return None;
        }

        let estimate = self.distance(part.estimate);
        let ends = [part.low, part.high].map(|end| self.distance(end));
        // Inside the interval the distance is largest in the middle of the criterion.
        let middle = self.low.midpoint(self.high);
        let inside = middle.is_finite() && part.low < middle && middle < part.high;
        let highest = if inside {
            self.distance(middle)
        } else {
            ends[0].max(ends[1])
        };
        Some([
            ends[0].min(ends[1]).min(estimate),
            estimate,
            highest.max(estimate),
        ])
    }
}

/// Maps a distance to pixels: linearly near the limit, logarithmically far from it.
fn to_x(distance: f64) -> f64 {
    let magnitude = distance.abs();
    let offset = if magnitude <= 1.0 {
        UNIT_LENGTH * magnitude
    } else {
        UNIT_LENGTH + DECADE_LENGTH * libm::log10(magnitude)
    };
    let x = LIMIT_X + if distance < 0.0 { -offset } else { offset };
    x.clamp(MARGIN + 4.0, WIDTH - MARGIN - 4.0)
}

/// Returns the classes of an estimate's bar and of its marker, and the marker's outline.
pub(super) fn state_marker(
    state: PartState,
    x: f64,
    y: f64,
) -> (&'static str, &'static str, String) {
    match state {
        PartState::Met => ("bar c0", "mark c0", disc(x, y)),
        PartState::Missed => ("bar c1", "mark c1", diamond(x, y)),
        PartState::Undecided => ("bar c7", "open c7", square(x, y)),
    }
}

/// Draws all claims of a paper, worst first. Tests of the implementation are omitted.
pub(crate) fn forest(results: &Results<'_>) -> Scene {
    let mut rows: Vec<(&Claim, &JudgedClaim)> = results
        .judged()
        .filter(|(claim, _)| claim.kind != Kind::SelfTest)
        .collect();
    rows.sort_by(|a, b| Position::of_claim(a.0, a.1).worst_first(&Position::of_claim(b.0, b.1)));

    let mut scene = Scene {
        width: WIDTH,
        title: results.manifest.paper.title.clone(),
        description: "Each interval is drawn by its distance to the edge of its criterion: right \
                      of the line it is met, left of it missed. Crosses are controls, which must \
                      miss."
            .to_owned(),
        ..Scene::default()
    };
    let legend_bottom = draw_legend(&mut scene, &rows);

    let area = Rectangle {
        x: LIMIT_X,
        y: legend_bottom + 10.0,
        width: WIDTH - MARGIN - LIMIT_X,
        height: LINE_HEIGHT + 6.0 + ROW_HEIGHT * rows.len() as f64,
    };
    scene.path("good", area.strip(area.x, area.right()));
    scene.text(Text::new(
        LIMIT_X - 8.0,
        area.y + 16.0,
        "end",
        "← criterion not met",
    ));
    scene.text(Text::new(LIMIT_X + 8.0, area.y + 16.0, "start", "met →"));

    let tops: Vec<f64> = (0..rows.len())
        .map(|row| area.y + LINE_HEIGHT + 6.0 + ROW_HEIGHT * row as f64)
        .collect();
    let grid = TICKS.map(|(distance, _)| vertical_line(distance, &tops));
    scene.path("grid", grid.concat());
    scene.path("edge", vertical_line(0.0, &tops));
    for (top, (claim, finding)) in tops.into_iter().zip(rows) {
        draw_row(&mut scene, claim, finding, top);
    }

    for (distance, label) in TICKS {
        scene.text(Text::new(
            to_x(distance),
            area.bottom() + 18.0,
            "middle",
            label,
        ));
    }
    let unit = "distance from the limit, in units of the criterion";
    scene.text(Text::new(WIDTH / 2.0, area.bottom() + 40.0, "middle", unit));
    scene.height = libm::ceil(area.bottom() + 50.0);
    scene
}

/// Explains the markers that the rows use, and returns the baseline of the legend's last line.
fn draw_legend(scene: &mut Scene, rows: &[(&Claim, &JudgedClaim)]) -> f64 {
    let (mut x, mut y) = (MARGIN, LINE_HEIGHT);
    for (state, label) in [
        (Some(PartState::Met), "reproduced"),
        (Some(PartState::Missed), "not reproduced"),
        (Some(PartState::Undecided), "inconclusive"),
        (None, "control: should fail"),
    ] {
        let is_used = rows.iter().any(|(claim, finding)| match state {
            Some(_) => Position::of_claim(claim, finding).state == state,
            None => under_controls(claim, finding).next().is_some(),
        });
        if !is_used {
            continue;
        }

        let width = 18.0 + text_width(label);
        if x + width > WIDTH - MARGIN {
            (x, y) = (MARGIN, y + LINE_HEIGHT);
        }

        if let Some(state) = state {
            let (_, class, shape) = state_marker(state, x + 5.0, y - 5.0);
            scene.path(class, shape);
        } else {
            scene.path("cross", cross(x + 5.0, y - 5.0));
        }
        scene.text(Text::new(x + 15.0, y, "start", label));
        x += width + 12.0;
    }
    y
}

/// Returns a line through the rows that start at `tops`, with gaps where it would cross their text.
fn vertical_line(distance: f64, tops: &[f64]) -> String {
    let x = to_x(distance);
    tops.iter()
        .map(|top| line([(x, top + 21.0), (x, top + 40.0)]))
        .collect()
}

/// Draws a claim's row: its sentence, its interval and a cross for each control.
fn draw_row(scene: &mut Scene, claim: &Claim, finding: &Finding, top: f64) {
    let says = format!("{} {}", claim.id, claim.says);
    let mut label = Text::new(
        MARGIN,
        top + 15.0,
        "start",
        shortened(&says, WIDTH - 2.0 * MARGIN),
    );
    label.link = format!("claims/{}.md", claim.id);
    scene.text(label);

    let y = top + 30.0;
    let crosses = under_controls(claim, finding).map(|distance| cross(to_x(distance), y));
    scene.path("cross", crosses.collect());

    let position = Position::of_claim(claim, finding);
    match (position.state, position.interval) {
        (Some(state), Some([low, estimate, high])) => {
            let (bar, mark, d) = state_marker(state, to_x(estimate), y);
            scene.path(bar, line([(to_x(low), y), (to_x(high), y)]));
            scene.path(mark, d);
        }
        _ => scene.text(Text::new(LIMIT_X + 8.0, y + 5.0, "start", "untested")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distances_are_in_units_of_the_criterion() {
        let ruler = |low, high, unit| CriterionRuler { low, high, unit };
        let band = ruler(0.9, 1.1, 0.1);
        assert!((band.distance(1.0) - 1.0).abs() < 1e-12);
        assert!((band.distance(1.3) + 2.0).abs() < 1e-12);
        let below = ruler(f64::NEG_INFINITY, 0.02, 0.02);
        assert!((below.distance(0.0) - 1.0).abs() < 1e-12);
        assert!((below.distance(0.2) + 9.0).abs() < 1e-12);
        assert!(below.distance(f64::INFINITY) <= f64::NEG_INFINITY);
    }

    #[test]
    fn positions_grow_with_the_distance_and_stay_in_the_figure() {
        let distances = [f64::NEG_INFINITY, -50.0, -1.0, -0.1, 0.0, 0.5, 3.0];
        let positions = distances.map(to_x);
        assert!(positions.is_sorted_by(|a, b| a < b), "{positions:?}");
        assert!(positions[0] > 0.0 && to_x(f64::INFINITY) < WIDTH);
    }
}
