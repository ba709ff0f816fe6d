//! pgfplots figures, with the same panels, colours and axis ranges as the report's SVG files.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::axis::Axis;
use super::caption;
use super::text::{escape, escape_with_code_spans};
use crate::figure::{
    Curve, MAX_PUBLISHED_MARKERS, PUBLISHED, Panel, Plot, Weight, horizontal, thinning, vertical,
};
use harness_formats::summaries::Summary;

/// The number of colours that the preamble defines.
const COLOURS: usize = 8;
const MARKS: [&str; 7] = ["*", "square*", "triangle*", "diamond*", "x", "o", "+"];
const HOLLOW_MARKS: [&str; 7] = [
    "o", "square", "triangle", "diamond", "pentagon", "o", "square",
];
const DASHES: [&str; 3] = ["dashed", "dotted", "dashdotted"];
const MARKS_PER_CURVE: usize = 8;
const PANELS_PER_FLOAT: usize = 6;
/// A legend's entry stays on one line if its name has at most this many characters, which fit into a narrow column.
const LONGEST_UNBROKEN_NAME: usize = 40;
/// Curves are thinned to about this many points per float, which keeps TeX within its memory.
const POINTS_PER_FLOAT: usize = 6_000;

/// A line plot with a caption, a legend and one or more panels.
#[derive(Clone, Debug)]
pub struct LinePlot {
    caption: String,
    plot: Plot,
}

impl LinePlot {
    /// Creates the LaTeX form of a plot.
    pub fn new(caption: &str, plot: Plot) -> Self {
        let caption = caption.to_owned();
        Self { caption, plot }
    }

    /// Returns one figure per `PANELS_PER_FLOAT` panels. Its curves are thinned to share about
    /// `POINTS_PER_FLOAT` points.
    pub(super) fn source(&self, label: &str) -> String {
        let plot = &self.plot;
        let x_ranges = horizontal(plot).per_panel;
        let y_ranges = vertical(plot).per_panel;

        let mut source = String::new();
        for (float, panels) in plot.panels.chunks(PANELS_PER_FLOAT).enumerate() {
            let curves = panels.iter().flat_map(|panel| &panel.curves);
            let max_points = (POINTS_PER_FLOAT / curves.clone().count().max(1)).max(8);
            source.push_str("\\begin{figure}[htbp]\n\\centering\n");
            for (offset, panel) in panels.iter().enumerate() {
                let index = float * PANELS_PER_FLOAT + offset;
                let x = Axis::new(plot.x_log, x_ranges[index]);
                let y = Axis::new(plot.y_log, y_ranges[index]);
                source.push_str(&picture(plot, panel, x, y, max_points));
                source.push_str(match (offset % 2, plot.has_large_panels) {
                    (0, false) => "\\quad\n",
                    (0, true) => "\n",
                    _ => "\\par\n",
                });
            }

            let mut text = self.caption.clone() + &plot.omitted();
            if curves.clone().any(|curve| curve.points.len() > max_points) {
                // The last point is kept in addition.
                text.push_str(&thinning(max_points + 1));
            }
            source.push_str(&legend(
                plot,
                curves,
                panels.iter().any(|it| !it.published.is_empty()),
            ));
            source.push_str(&caption(&text, label, float));
            source.push_str("\\end{figure}\n");
        }
        source
    }
}

/// Returns the start of a panel's `tikzpicture`, with the options of its axes.
fn begin_picture(plot: &Plot, panel: &Panel, x: Axis, y: Axis) -> String {
    let (width, height) = match plot.panels.len() {
        1 => (0.8, 0.5),
        _ if plot.has_large_panels => (0.485, 0.39),
        _ => (0.44, 0.34),
    };
    format!(
        "\\begin{{tikzpicture}}[baseline]\n\\begin{{axis}}[\n  {},\n  {},\n  report axis, \
         width={width}\\linewidth, height={height}\\linewidth, title={{{}}},\n  \
         title style={{text width={:.2}\\linewidth}}, xlabel style={{text width={:.2}\\linewidth}},\n  \
         ylabel style={{text width={:.2}\\linewidth}},\n]\n",
        x.options('x', &plot.x_label) + &x.named_ticks(&plot.x_names),
        y.options('y', &plot.y_label),
        escape(&panel.title),
        width - 0.1,
        width - 0.1,
        height - 0.04,
    )
}

/// Returns the `tikzpicture` of one panel, with its bands behind its lines.
fn picture(plot: &Plot, panel: &Panel, x: Axis, y: Axis, max_points: usize) -> String {
    let mut bands = String::new();
    let mut lines = String::new();

    let mut curves: Vec<&Curve> = panel.curves.iter().collect();
    curves.sort_by_key(|curve| plot.weight(curve.series));
    for curve in curves {
        let points: Vec<(String, &Summary)> = thinned(&curve.points, max_points)
            .filter_map(|(position, value)| Some((x.point(*position)?, value)))
            .collect();
        let visible: Vec<_> = points
            .iter()
            .filter(|(_, value)| y.point(value.median).is_some())
            .collect();
        if visible.is_empty() {
            continue;
        }

        let is_line = curve.overlay.is_none() && !plot.is_unconnected(curve.series);
        if is_line && visible.iter().any(|(_, value)| value.low < value.high) {
            let lower = visible.iter().map(|(x, value)| (x, y.edge(value.low)));
            let upper = visible.iter().map(|(x, value)| (x, y.edge(value.high)));
            let outline = coordinates(lower.chain(upper.rev()));
            let style = band_style(plot, curve.series);
            let _ = writeln!(bands, "\\addplot[{style}] {outline} -- cycle;");
        }

        let repeat = if plot.is_unconnected(curve.series) {
            1
        } else {
            visible.len().div_ceil(MARKS_PER_CURVE)
        };
        if curve.overlay.is_none() {
            let drawn = thinned(&curve.points, max_points).filter(|(position, value)| {
                x.point(*position).and(y.point(value.median)).is_some()
            });
            let bars = drawn.step_by(repeat).filter_map(|(position, value)| {
                let ends = curve.x_band(*position)?.map(|end| x.edge(end));
                Some(horizontal_bar(plot, curve, &ends, &y.point(value.median)?))
            });
            bands.extend(bars);
        }

        let medians = points
            .iter()
            .map(|(x, value)| (x, y.point(value.median).unwrap_or_else(|| "nan".to_owned())));

        let _ = writeln!(
            lines,
            "\\addplot[{}, mark repeat={repeat}] {};",
            style(plot, curve.series, curve.overlay, visible.len() == 1),
            coordinates(medians)
        );
    }

    for curve in &panel.published {
        let points = thinned(&curve.points, max_points);
        let points = points.filter_map(|(position, value)| {
            Some((x.point(*position)?, y.point(value.median)?, value))
        });
        let points: Vec<(String, String, &Summary)> = points.collect();
        let colour = colour(plot, curve.series);
        for (x, _, value) in thinned(&points, MAX_PUBLISHED_MARKERS) {
            if let Some([low, high]) = value.band().map(|ends| ends.map(|end| y.edge(end))) {
                let _ = writeln!(
                    lines,
                    "\\addplot[thin, {colour}, mark=-] coordinates {{({x},{low}) ({x},{high})}};"
                );
            }
        }
        let points = coordinates(points.iter().map(|(x, y, _)| (x, y.clone())));
        let style = published_style(plot, curve.series, curve.is_dense());
        let _ = writeln!(lines, "\\addplot[{style}] {points};");
    }

    begin_picture(plot, panel, x, y) + &bands + &lines + "\\end{axis}\n\\end{tikzpicture}"
}

/// Returns the bar of one point whose replicates differ in their cost.
fn horizontal_bar(plot: &Plot, curve: &Curve, [left, right]: &[String; 2], y: &str) -> String {
    format!(
        "\\addplot[thin, {}, mark=|, mark size=1.5pt] coordinates {{({left},{y}) ({right},{y})}};\n",
        colour(plot, curve.series)
    )
}

/// Returns evenly spaced points, the first and the last among them.
fn thinned<T>(points: &[T], max_points: usize) -> impl Iterator<Item = &T> {
    let stride = points.len().div_ceil(max_points).max(1);
    (0..points.len())
        .filter(move |index| index.is_multiple_of(stride) || index + 1 == points.len())
        .map(|index| &points[index])
}

fn coordinates<'a>(points: impl Iterator<Item = (&'a String, String)>) -> String {
    let mut source = "coordinates {".to_owned();
    for (index, (x, y)) in points.enumerate() {
        let gap = if index % 4 == 0 { "\n  " } else { " " };
        let _ = write!(source, "{gap}({x},{y})");
    }
    source + "\n}"
}

fn colour(plot: &Plot, series: Option<usize>) -> String {
    match series {
        Some(index) => format!("series{}", plot.series[index].look % COLOURS),
        None => "black!60".to_owned(),
    }
}

fn band_style(plot: &Plot, series: Option<usize>) -> String {
    let opacity = match plot.weight(series) {
        Weight::Muted => ", fill opacity=0.08",
        Weight::Normal => "",
        Weight::Emphasised => ", fill opacity=0.2",
    };
    format!("report band, fill={}{opacity}", colour(plot, series))
}

/// Series differ in colour and mark. Overlays (predictions and bounds) are dashed and have no marks.
fn style(plot: &Plot, series: Option<usize>, overlay: Option<usize>, is_single: bool) -> String {
    let colour = colour(plot, series);
    if let Some(index) = overlay {
        return format!("report line, {colour}, {}", DASHES[index % DASHES.len()]);
    }
    let style_index = series.map_or(0, |index| plot.series[index].look);
    let weight = match plot.weight(series) {
        _ if plot.is_unconnected(series) => ", only marks",
        Weight::Muted => ", report muted",
        Weight::Normal => "",
        Weight::Emphasised => ", report emphasised",
    };
    // Our marks would fill the hollow ones.
    let mark = match plot.has_published() {
        true if is_single || plot.is_unconnected(series) => "-, mark size=4pt",
        true => "none",
        false => MARKS[style_index % MARKS.len()],
    };
    format!("report line{weight}, {colour}, mark={mark}")
}

/// Published points are hollow marks in the colour of their series, or else a dashed line in a shade of it.
fn published_style(plot: &Plot, series: Option<usize>, is_dense: bool) -> String {
    if is_dense {
        let shade = series.map_or_else(String::new, |_| colour(plot, series) + "!50!");
        return format!("thin, densely dashed, mark=none, {shade}black");
    }
    let style_index = series.map_or(0, |index| plot.series[index].look);
    let mark = HOLLOW_MARKS[style_index % HOLLOW_MARKS.len()];
    let colour = colour(plot, series);
    format!("only marks, semithick, mark size=2.4pt, {colour}, mark={mark}")
}

/// Sets the legend as a paragraph below the panels, where it wraps and covers no curve.
fn legend<'a>(plot: &Plot, curves: impl Iterator<Item = &'a Curve>, has_published: bool) -> String {
    let entries = curves.map(|curve| match curve.overlay {
        Some(_) => (curve.overlay, None),
        None => (None, curve.series),
    });
    let mut source = "\\par{\\footnotesize\n".to_owned();
    for (overlay, series) in entries.collect::<BTreeSet<_>>() {
        let name = match (overlay, series) {
            (Some(index), _) => &plot.overlays[index],
            (_, Some(index)) if !plot.series[index].name.is_empty() => &plot.series[index].name,
            _ => continue,
        };
        let unbroken = if name.chars().count() <= LONGEST_UNBROKEN_NAME {
            "\\mbox"
        } else {
            ""
        };
        let name = match (plot.weight(series), escape_with_code_spans(name)) {
            (Weight::Emphasised, name) => format!("\\textbf{{{name}}}"),
            (_, name) => name,
        };

        let _ = writeln!(
            source,
            "{unbroken}{{\\tikz[baseline=-0.6ex]\\draw[{}, mark indices=2] plot coordinates \
             {{(0,0) (0.3,0) (0.6,0)}};~{name}}}\\qquad",
            style(plot, series, overlay, false),
        );
    }
    if has_published {
        let samples = [(false, "(0.3,0)"), (true, "(0,0) (0.6,0)")].into_iter();
        source.push_str("\\tikz[baseline=-0.6ex]{");
        for ((is_dense, points), _) in samples.zip(plot.published_forms()).filter(|it| it.1) {
            let style = published_style(plot, None, is_dense);
            let _ = write!(source, "\\draw[{style}] plot coordinates {{{points}}};");
        }
        let _ = writeln!(source, "}}~{PUBLISHED}");
    }
    source + "\\par}\n"
}

#[cfg(test)]
mod tests {
    use harness_core::axes::Axes;

    use super::*;
    use crate::figure::Series;

    #[test]
    fn values_that_a_logarithmic_axis_cannot_show_become_gaps() {
        let points = [(1.0, 10.0), (2.0, 0.0), (3.0, f64::INFINITY), (4.0, 0.1)];
        let curve = Curve {
            series: Some(0),
            overlay: None,
            points: points.map(|(x, y)| (x, Summary::of_one(y))).to_vec(),
            ..Curve::default()
        };
        let series = Series {
            name: "a".to_owned(),
            look: 0,
            axes: Axes::new(),
        };
        let panel = Panel {
            curves: vec![curve],
            ..Panel::default()
        };
        let plot = Plot {
            y_log: true,
            series: vec![series],
            panels: vec![panel],
            ..Plot::default()
        };
        let plot = LinePlot::new("", plot);

        let points =
            "(1.000000e0,1.000000e1) (2.000000e0,nan) (3.000000e0,nan) (4.000000e0,1.000000e-1)";
        assert!(plot.source("fig:a").contains(points));
    }

    #[test]
    fn thinning_keeps_both_ends() {
        let points: Vec<usize> = (0..11).collect();
        assert_eq!(
            thinned(&points, 4).copied().collect::<Vec<_>>(),
            [0, 3, 6, 9, 10]
        );
        assert_eq!(thinned(&points, 11).count(), 11);
    }
}
