//! The colours, widths and dashes of marks, for the SVG files and the site's charts.
//!
//! Many converters ignore style sheets, so the light theme is written as attributes. A style sheet overrides their colours
//! on a dark screen.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::json;

use super::plot::MAX_PUBLISHED_MARKERS;
use super::style::marker;

/// A colour in the light and in the dark theme.
type Colour = [&'static str; 2];

pub(super) const PAGE: Colour = ["#fff", "#0d1117"];
/// The colour of text, and of marks that belong to no series.
pub(super) const INK: Colour = ["#1f2328", "#e6edf3"];
const AXIS: Colour = ["#59636e", "#9198a1"];

pub(super) const COLOURS: usize = 8;
/// The classes `c0` and so on: Okabe and Ito (2008), in an order of decreasing contrast.
const SERIES: [Colour; COLOURS] = [
    ["#0072b2", "#4ba6e8"],
    ["#d55e00", "#ff8a3d"],
    ["#009e73", "#22c498"],
    ["#c0609a", "#e08fc0"],
    ["#c98a00", "#f0b429"],
    ["#3a9fe0", "#9bd3ff"],
    ["#857500", "#cdbb2f"],
    ["#444", "#bbb"],
];
/// The classes `d0` and so on, for dashed lines that lie on those of their series.
const SHADES: [Colour; COLOURS] = [
    ["#003959", "#b5dcf8"],
    ["#6a2f00", "#ffd2b3"],
    ["#004f39", "#aef0dc"],
    ["#60304d", "#f7d5e8"],
    ["#644500", "#fbe3a8"],
    ["#1d5070", "#e0f2ff"],
    ["#423a00", "#f2e9a0"],
    ["#000", "#fff"],
];
/// The classes `k0` and so on, for predictions and bounds.
pub(super) const DASHES: [&str; 4] = ["7 4", "2 3", "10 3 2 3", "14 5"];

pub(super) const DASHED: &str = "stroke-dasharray:4 3";
pub(super) const THIN: &str = "stroke-width:1.2";
pub(super) const THICK: &str = "stroke-width:3.2";
/// The style of a published point, through which our line stays visible.
pub(super) const HOLLOW: &str = "fill-opacity:.55;stroke-width:1.5";

/// The colour of a mark's inside or outline.
#[derive(Clone, Copy)]
enum Paint {
    Empty,
    /// That of the mark's series.
    Own,
    Fixed(Colour),
}
use Paint::{Empty, Fixed, Own};

/// Each kind of mark, with its fill, its stroke and its other declarations.
#[rustfmt::skip]
const MARKS: [(&str, Paint, Paint, &str); 12] = [
    ("good", Fixed(["#e3eefa", "#12263f"]), Empty, ""),
    ("grid", Empty, Fixed(["#e1e4e8", "#2a313a"]), ""),
    ("axis", Empty, Fixed(AXIS), ""),
    ("edge", Empty, Fixed(AXIS), "stroke-width:1.5"),
    ("line", Empty, Own, "stroke-width:2;stroke-linejoin:round"),
    ("cross", Empty, Own, "stroke-width:2"),
    ("bar", Empty, Own, "stroke-width:3"),
    ("law", Empty, Own, "stroke-width:1.6;stroke-linejoin:round"),
    ("theirs", Empty, Own, "stroke-width:1.1;stroke-linejoin:round;stroke-dasharray:4 2"),
    ("band", Own, Empty, "fill-opacity:.16"),
    ("mark", Own, Fixed(PAGE), "stroke-width:.8"),
    ("open", Fixed(PAGE), Own, "stroke-width:2"),
];

/// Returns the attributes of a path with these classes in the light theme. The declarations in `style` override them.
pub(super) fn attributes(classes: &str, style: &str) -> String {
    let numbered = |letter: char| {
        let mut numbers = classes.split(' ').filter_map(|it| it.strip_prefix(letter));
        numbers.find_map(|it| it.parse::<usize>().ok())
    };
    let colour = numbered('c').and_then(|index| SERIES.get(index));
    let own = colour
        .or_else(|| SHADES.get(numbered('d')?))
        .unwrap_or(&INK);
    let name = classes.split(' ').next();
    let Some((_, fill, stroke, others)) = MARKS.iter().find(|mark| Some(mark.0) == name) else {
        return String::new();
    };

    let light = |paint: &Paint| match paint {
        Empty => None,
        Own => Some(own[0]),
        Fixed(colour) => Some(colour[0]),
    };
    let mut all = BTreeMap::from([("fill", light(fill).unwrap_or("none"))]);
    all.extend(light(stroke).map(|it| ("stroke", it)));
    let dashes = numbered('k').and_then(|index| DASHES.get(index));
    all.extend(dashes.map(|it| ("stroke-dasharray", *it)));
    let declarations = others.split(';').chain(style.split(';'));
    all.extend(declarations.filter_map(|it| it.split_once(':')));

    let mut text = String::new();
    for (name, value) in all {
        // Writing to a string cannot fail.
        let _ = write!(text, " {name}=\"{value}\"");
    }
    text
}

/// Returns the style sheet of the dark theme.
pub(super) fn dark_theme() -> String {
    let (page, ink) = (PAGE[1], INK[1]);
    let mut sheet = format!(
        "@media screen and (prefers-color-scheme:dark){{\n.page{{fill:{page}}}text{{fill:{ink}}}svg{{color:{ink}}}\n"
    );
    // Writing to a string cannot fail.
    for (name, fill, stroke, _) in MARKS {
        let [fill, stroke] = [fill, stroke].map(|paint| match paint {
            Empty => "none",
            Own => "currentColor",
            Fixed(colour) => colour[1],
        });
        let _ = write!(sheet, "path.{name}{{fill:{fill};stroke:{stroke}}}");
    }
    for (letter, colours) in [('c', SERIES), ('d', SHADES)] {
        sheet.push('\n');
        for (index, [_, dark]) in colours.iter().enumerate() {
            let _ = write!(sheet, ".{letter}{index}{{color:{dark}}}");
        }
    }
    sheet + "}"
}

/// Returns as JSON what the site's script needs to draw marks as the SVG files do.
pub fn chart_looks() -> String {
    let plain = MARKS.iter().map(|mark| (mark.0.to_owned(), ""));
    let laws = (0..DASHES.len()).map(|index| (format!("law k{index}"), ""));
    let styled = [
        ("line dashed", DASHED),
        ("line muted", THIN),
        ("line emphasised", THICK),
        ("bar thin", THIN),
        ("open published", HOLLOW),
    ];
    let all = plain
        .chain(laws)
        .chain(styled.map(|(name, style)| (name.to_owned(), style)));
    let marks: BTreeMap<_, _> = all
        .map(|(name, style)| (name.clone(), attributes(&name, style)))
        .collect();
    // The pairs of colour and marker repeat after this many styles.
    let markers: Vec<String> = (0..COLOURS * COLOURS)
        .map(|it| marker(it, 0.0, 0.0))
        .collect();
    json!({
        "ink": INK[0],
        "colours": SERIES.map(|it| it[0]),
        "shades": SHADES.map(|it| it[0]),
        "darkTheme": dark_theme(),
        "marks": marks,
        "dashes": DASHES.len(),
        "markers": markers,
        "maxPublishedMarkers": MAX_PUBLISHED_MARKERS,
    })
    .to_string()
}
