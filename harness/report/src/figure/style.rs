//! Series styles. Both colour and marker vary, so that figures are readable without colour vision.

use std::collections::{BTreeMap, BTreeSet};

use super::paint::{COLOURS, DASHES};
use super::scene::round_to_tenth;

/// For each colour, the one that it is most easily confused with; itself if there is none.
const CONFUSABLE: [usize; COLOURS] = [5, 4, 2, 3, 1, 0, 4, 7];

/// The outline of a plus sign.
const PLUS: [(f64, f64); 12] = [
    (-1.5, -4.5),
    (1.5, -4.5),
    (1.5, -1.5),
    (4.5, -1.5),
    (4.5, 1.5),
    (1.5, 1.5),
    (1.5, 4.5),
    (-1.5, 4.5),
    (-1.5, 1.5),
    (-4.5, 1.5),
    (-4.5, -1.5),
    (-1.5, -1.5),
];

/// The style index (colour and marker) of each series name, which is the same throughout a paper.
#[derive(Clone, Debug, Default)]
pub struct Styles(BTreeMap<String, usize>);

impl Styles {
    /// Assigns styles so that names in the same figure always differ. All names differ if there are enough colours.
    pub fn new(figures: &[BTreeSet<String>]) -> Self {
        Self::default().extended(figures)
    }

    /// Adds the names of more figures. A known name keeps its style, unless it meets another name with that style.
    pub(crate) fn extended(self, figures: &[BTreeSet<String>]) -> Self {
        let Self(mut styles) = self;
        for names in figures {
            let mut used = BTreeSet::new();
            styles.retain(|name, style| !names.contains(name) || used.insert(*style));
        }

        for name in figures.iter().flatten() {
            if styles.contains_key(name) {
                continue;
            }
            let shared_figures = figures.iter().filter(|names| names.contains(name));
            let used_styles: BTreeSet<usize> = shared_figures
                .flatten()
                .filter_map(|other| styles.get(other).copied())
                .collect();
            styles.insert(name.clone(), choose_style(&styles, &used_styles));
        }
        Self(styles)
    }

    /// Returns the style of a name; the first style for an unknown name.
    pub(crate) fn of(&self, name: &str) -> usize {
        self.0.get(name).copied().unwrap_or_default()
    }
}

impl FromIterator<(String, usize)> for Styles {
    fn from_iter<I: IntoIterator<Item = (String, usize)>>(styles: I) -> Self {
        Self(styles.into_iter().collect())
    }
}

/// Chooses a style that is not `taken`. It prefers a colour that cannot be confused with those, and then a rare one.
fn choose_style(assigned: &BTreeMap<String, usize>, taken: &BTreeSet<usize>) -> usize {
    let is_free = |style: &usize| !taken.contains(style);
    let colour = (0..COLOURS).filter(is_free).min_by_key(|style| {
        let uses = assigned.values().filter(|other| *other == style).count();
        (taken.contains(&CONFUSABLE[*style]), uses)
    });

    // At least one of these further styles is free.
    colour
        .or_else(|| (COLOURS..=COLOURS + taken.len()).find(is_free))
        .unwrap_or_default()
}

/// Returns the style with the same colour and another marker.
pub(super) const fn twin(style: usize) -> usize {
    style + COLOURS
}

/// Returns the CSS class of a style's colour.
pub(crate) fn colour(style: usize) -> String {
    format!("c{}", style % COLOURS)
}

/// Returns the CSS classes of a prediction or bound, from its index and the style of its series:
/// `law` for the line, `kN` for its dashes and `dN` for its colour.
pub(crate) fn overlay_class(overlay: usize, style: Option<usize>) -> String {
    format!("law k{}{}", overlay % DASHES.len(), shade(style))
}

/// Returns the CSS classes of a published curve's dashed line. Its shade stands out where it lies on our curve.
pub(super) fn published_class(style: Option<usize>) -> String {
    format!("theirs{}", shade(style))
}

fn shade(style: Option<usize>) -> String {
    style.map_or_else(String::new, |style| format!(" d{}", style % COLOURS))
}

/// Returns a closed outline around a point.
fn polygon(x: f64, y: f64, corners: &[(f64, f64)]) -> String {
    let corners: Vec<String> = corners
        .iter()
        .map(|(dx, dy)| format!("{} {}", round_to_tenth(x + dx), round_to_tenth(y + dy)))
        .collect();
    format!("M{}Z", corners.join("L"))
}

/// Returns a style's marker at a point, as closed path data to be filled.
pub(crate) fn marker(style: usize, x: f64, y: f64) -> String {
    // The second cycle of colours starts with a different marker.
    match (style + style / COLOURS) % 8 {
        0 => disc(x, y),
        1 => square(x, y),
        2 => polygon(x, y, &[(0.0, -4.4), (4.0, 2.8), (-4.0, 2.8)]),
        3 => diamond(x, y),
        4 => polygon(x, y, &[(0.0, 4.4), (4.0, -2.8), (-4.0, -2.8)]),
        5 => polygon(x, y, &PLUS),
        // Not a cross, which marks divergence.
        6 => polygon(x, y, &[(-4.4, 0.0), (2.8, -4.0), (2.8, 4.0)]),
        _ => polygon(
            x,
            y,
            &[
                (0.0, -4.4),
                (4.2, -1.3),
                (2.6, 3.6),
                (-2.6, 3.6),
                (-4.2, -1.3),
            ],
        ),
    }
}

/// Returns a disc centred on a point.
pub fn disc(x: f64, y: f64) -> String {
    let (left, middle) = (round_to_tenth(x - 3.5), round_to_tenth(y));
    format!("M{left} {middle}a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0Z")
}

/// Returns a square centred on a point.
pub(crate) fn square(x: f64, y: f64) -> String {
    polygon(x, y, &[(-3.2, -3.2), (3.2, -3.2), (3.2, 3.2), (-3.2, 3.2)])
}

/// Returns a diamond centred on a point.
pub(crate) fn diamond(x: f64, y: f64) -> String {
    polygon(x, y, &[(0.0, -4.5), (4.5, 0.0), (0.0, 4.5), (-4.5, 0.0)])
}

/// Returns a triangle at the edge of a panel that points to an off-scale value.
pub fn pointer(x: f64, y: f64, to_right: bool) -> String {
    let tip = if to_right { 5.0 } else { -5.0 };
    polygon(x, y, &[(tip, 0.0), (-tip / 2.0, 4.5), (-tip / 2.0, -4.5)])
}

/// Returns a cross of two strokes centred on a point.
pub(crate) fn cross(x: f64, y: f64) -> String {
    let (left, right) = (round_to_tenth(x - 4.0), round_to_tenth(x + 4.0));
    let (top, bottom) = (round_to_tenth(y - 4.0), round_to_tenth(y + 4.0));
    format!("M{left} {top}L{right} {bottom}M{left} {bottom}L{right} {top}")
}
