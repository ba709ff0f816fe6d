//! Draws a plot and its layout as SVG marks.

use std::collections::BTreeSet;

use super::layout::{Layout, LegendEntry, PanelFrame, SAMPLE_WIDTH};
use super::paint::{DASHED, HOLLOW, THICK, THIN};
use super::plot::{Curve, MAX_PUBLISHED_MARKERS, Panel, Plot, Weight};
use super::scale::Tick;
use super::scene::{LINE_HEIGHT, STRETCH, Scene, Text, line, text_width, wrapped};
use super::style::{colour, cross, marker, overlay_class, published_class};
use harness_formats::summaries::Summary;

/// The approximate number of markers per curve.
const MARKERS: usize = 7;
/// Half the height of the stroke at each end of a horizontal bar.
const CAP: f64 = 4.0;

/// Half the length of the stroke that stands for a single point of ours. It is wider than a published marker.
const STROKE: f64 = 8.0;

/// Draws a plot. A positive `distance` thins the curves to their extremes within that many pixels.
pub(crate) fn scene(plot: &Plot, layout: &Layout, distance: f64) -> Scene {
    let mut scene = Scene {
        width: layout.width,
        height: layout.height,
        title: plot.title.clone(),
        description: description(plot),
        ..Scene::default()
    };

    scene.lines(8.0, layout.y_name_baseline, "start", &layout.y_name);
    for label in layout.legend.iter().chain(&layout.end_labels) {
        draw_sample(&mut scene, plot, label.entry, label.x, label.y - 5.0);
        for (index, words) in label.name.iter().enumerate() {
            let y = label.y + LINE_HEIGHT * index as f64;
            let mut text = Text::new(label.x + SAMPLE_WIDTH - 6.0, y, "start", words);
            text.bold = label.entry.is_emphasised(plot);
            scene.text(text);
        }
    }

    for (panel, frame) in plot.panels.iter().zip(&layout.panels) {
        draw_tolerance(&mut scene, plot, frame);
        draw_axes(&mut scene, frame);
        draw_curves(&mut scene, plot, panel, frame, distance);
        draw_published(&mut scene, plot, panel, frame, distance);
        for (index, words) in frame.title.iter().rev().enumerate() {
            let middle = frame.area.x + frame.area.width / 2.0;
            let middle = centre_inside(middle, text_width(words), scene.width);
            let baseline = frame.area.y - 7.0 - LINE_HEIGHT * index as f64;
            let mut title = Text::new(middle, baseline, "middle", words);
            title.bold = true;
            scene.text(title);
        }
    }

    for (index, words) in layout.x_name.iter().rev().enumerate() {
        let baseline = layout.height - 8.0 - LINE_HEIGHT * index as f64;
        scene.text(Text::new(layout.x_name_centre, baseline, "middle", words));
    }
    if distance > 0.0 {
        note_thinning(&mut scene, plot, layout, distance);
    }
    scene
}

/// Moves the centre of a text of this estimated width just far enough that the figure's edge does not cut it off.
fn centre_inside(centre: f64, text_width: f64, figure_width: f64) -> f64 {
    let half = STRETCH * text_width / 2.0;
    centre.min(figure_width - half).max(half)
}

/// Says below the figure how many points are drawn.
fn note_thinning(scene: &mut Scene, plot: &Plot, layout: &Layout, distance: f64) {
    let drawn = count_points(plot, layout, distance);
    let all = count_points(plot, layout, 0.0);
    if drawn < all {
        let note = format!("Thinned to {drawn} of {all} points, keeping local extremes.");
        let lines = wrapped(&note, scene.width - 16.0);
        scene.lines(8.0, scene.height + LINE_HEIGHT - 8.0, "start", &lines);
        scene.height += LINE_HEIGHT * lines.len() as f64;
    }
}

/// Counts the measured points that remain after thinning.
fn count_points(plot: &Plot, layout: &Layout, distance: f64) -> usize {
    let mut count = 0;
    for (panel, frame) in plot.panels.iter().zip(&layout.panels) {
        for curve in panel.measured() {
            count += pieces(curve, frame, distance).iter().flatten().count();
        }
    }
    count
}

fn description(plot: &Plot) -> String {
    let series: Vec<&str> = plot.series.iter().map(|one| one.name.as_str()).collect();
    let overlays: Vec<&str> = plot.overlays.iter().map(String::as_str).collect();
    let mut text = format!("{} against {}.", plot.y_label, plot.x_label);
    for (what, names) in [("Series", series), ("Dashed", overlays)] {
        let names = names.join("; ");
        if !names.is_empty() {
            text.extend([" ", what, ": ", &names, "."]);
        }
    }
    text
}

/// Draws the grid, the axis lines and the tick labels.
fn draw_axes(scene: &mut Scene, frame: &PanelFrame) {
    let area = frame.area;
    let mut grid = String::new();
    let mut marks = String::new();
    let length = |tick: &Tick| if tick.label.is_some() { 6.0 } else { 3.0 };

    for tick in &frame.x_ticks {
        let x = tick.pixel;
        marks.push_str(&line([
            (x, area.bottom()),
            (x, area.bottom() + length(tick)),
        ]));
        if let Some(label) = &tick.label {
            grid.push_str(&line([(x, area.y), (x, area.bottom())]));
            let middle = centre_inside(x, tick.width(), scene.width);
            scene.text(label.text(middle, area.bottom() + 21.0, "middle"));
        }
    }

    for tick in &frame.y_ticks {
        let y = tick.pixel;
        marks.push_str(&line([(area.x - length(tick), y), (area.x, y)]));
        if let Some(label) = &tick.label {
            grid.push_str(&line([(area.x, y), (area.right(), y)]));
            if frame.has_y_tick_labels {
                scene.text(label.text(area.x - 9.0, y + 5.0, "end"));
            }
        }
    }

    marks.push_str(&line([
        (area.x, area.y),
        (area.x, area.bottom()),
        (area.right(), area.bottom()),
    ]));
    scene.path("grid", grid);
    scene.path("axis", marks);
}

/// Draws bands at the back, then measured lines, then predictions and bounds in front.
fn draw_curves(scene: &mut Scene, plot: &Plot, panel: &Panel, frame: &PanelFrame, distance: f64) {
    let style = |curve: &Curve| curve.series.map(|series| plot.series[series].look);
    let mut measured: Vec<&Curve> = panel.measured().collect();
    measured.sort_by_key(|curve| (plot.is_unconnected(curve.series), plot.weight(curve.series)));

    for &curve in &measured {
        if plot.is_unconnected(curve.series) {
            continue;
        }
        let pieces = pieces(curve, frame, distance);
        let path = pieces.iter().map(|piece| band(piece)).collect();
        let opacity = match plot.weight(curve.series) {
            Weight::Muted => "fill-opacity:.08",
            Weight::Normal => "",
            Weight::Emphasised => "fill-opacity:.2",
        };
        let class = format!("band {}", colour(style(curve).unwrap_or(0)));
        scene.styled_path(class, opacity, path);
    }

    let mut crosses = Vec::new();
    for curve in measured {
        let style = style(curve).unwrap_or(0);
        let pieces = pieces(curve, frame, distance);
        if plot.is_unconnected(curve.series) {
            draw_points(scene, plot, &pieces.concat(), style);
        } else {
            draw_median(scene, plot, &pieces, style, stroke(plot, curve.series));
        }
        let path = divergence_marks(plot, curve, frame, &mut crosses);
        scene.path(format!("cross {}", colour(style)), path);
    }

    for curve in &panel.curves {
        if let Some(overlay) = curve.overlay {
            let path = pieces(curve, frame, distance)
                .iter()
                .filter(|piece| piece.len() > 1)
                .map(|piece| line(piece.iter().map(|point| (point.x, point.y))))
                .collect();
            scene.path(overlay_class(overlay, style(curve)), path);
        }
    }
}

/// Shades the vertical range that meets a criterion.
fn draw_tolerance(scene: &mut Scene, plot: &Plot, frame: &PanelFrame) {
    if let Some((low, high)) = plot.tolerance_band {
        let [bottom, top] = [low, high].map(|end| frame.y.clamped_pixel(end));
        let (left, right) = (frame.area.x, frame.area.right());
        scene.path(
            "good",
            line([(left, top), (right, top), (right, bottom), (left, bottom)]) + "Z",
        );
    }
}

/// Draws the published points in front of our curves and in their colours: as hollow markers, or many as a dashed line.
fn draw_published(
    scene: &mut Scene,
    plot: &Plot,
    panel: &Panel,
    frame: &PanelFrame,
    distance: f64,
) {
    for curve in &panel.published {
        let style = curve.series.map(|series| plot.series[series].look);
        let class = |name: &str| {
            style.map_or_else(|| name.to_owned(), |it| format!("{name} {}", colour(it)))
        };
        let points = pieces(curve, frame, distance).concat();

        let with_bars: Vec<&Point> = points.iter().filter(|it| it.has_spread()).collect();
        let every = with_bars.len().div_ceil(MAX_PUBLISHED_MARKERS).max(1);
        let bars = with_bars.into_iter().step_by(every).map(error_bar);
        scene.styled_path(class("bar"), THIN, bars.collect());

        if curve.is_dense() {
            scene.path(
                published_class(style),
                line(points.iter().map(|it| (it.x, it.y))),
            );
        } else {
            let markers = points
                .iter()
                .map(|it| marker(style.unwrap_or(0), it.x, it.y));
            scene.styled_path(class("open"), HOLLOW, markers.collect());
        }
    }
}

/// Returns the path data of a published point's error bar, with its caps.
fn error_bar(point: &Point) -> String {
    let caps = [point.low, point.high].map(|y| line([(point.x - CAP, y), (point.x + CAP, y)]));
    point.spread() + &caps.concat()
}

/// Draws a marker at every point, with an error bar where the replicates differ.
fn draw_points(scene: &mut Scene, plot: &Plot, points: &[Point], style: usize) {
    let bars = points
        .iter()
        .filter(|it| it.has_spread())
        .map(Point::spread);
    let strokes = points
        .iter()
        .filter(|_| plot.has_published())
        .map(Point::stroke);
    scene.path(
        format!("line {}", colour(style)),
        bars.chain(strokes).collect(),
    );
    draw_markers(scene, plot, points.iter(), style);
}

/// Draws a horizontal bar at each point whose replicates differ in their cost, and a marker. A figure with published
/// points has no markers of ours, which would fill the hollow ones.
fn draw_markers<'a>(
    scene: &mut Scene,
    plot: &Plot,
    points: impl Iterator<Item = &'a Point> + Clone,
    style: usize,
) {
    let bars = points.clone().map(horizontal_bar).collect();
    scene.styled_path(format!("bar {}", colour(style)), THIN, bars);
    if !plot.has_published() {
        let markers = points.map(|point| marker(style, point.x, point.y));
        scene.path(format!("mark {}", colour(style)), markers.collect());
    }
}

/// Returns the path data of a point's horizontal bar. An end that the panel cuts off has no cap.
fn horizontal_bar(point: &Point) -> String {
    let Some(ends @ [left, right]) = point.bar else {
        return String::new();
    };
    if right.x - left.x < 1.0 {
        return String::new();
    }
    let y = point.y;
    let caps = ends.into_iter().filter(|end| end.is_inside);
    let caps = caps.map(|end| line([(end.x, y - CAP), (end.x, y + CAP)]));
    caps.chain([line([(left.x, y), (right.x, y)])]).collect()
}

/// Draws a curve's median and its markers.
fn draw_median(scene: &mut Scene, plot: &Plot, pieces: &[Vec<Point>], style: usize, stroke: &str) {
    let mut path = String::new();
    for piece in pieces {
        if let [point] = piece.as_slice() {
            // A single point gets an error bar instead of a band.
            path.push_str(&point.spread());
            path.extend(plot.has_published().then(|| point.stroke()));
        } else {
            path.push_str(&line(piece.iter().map(|point| (point.x, point.y))));
        }
    }
    scene.styled_path(format!("line {}", colour(style)), stroke, path);

    let points: Vec<&Point> = pieces.iter().flatten().collect();
    let every = points.len().div_ceil(MARKERS).max(1);
    // Offset the markers of each series, so that coinciding curves stay visible.
    let first = if every > 1 { style % every } else { 0 };
    draw_markers(
        scene,
        plot,
        points.into_iter().skip(first).step_by(every),
        style,
    );
}

/// Returns the crosses that show where a curve diverges. Those of diverged settings are stacked from the top of the
/// panel, and `taken` holds the positions of the earlier ones.
fn divergence_marks(
    plot: &Plot,
    curve: &Curve,
    frame: &PanelFrame,
    taken: &mut Vec<u64>,
) -> String {
    const SPACING: f64 = 11.0;

    let mut path = String::new();
    if !plot.marks_diverged_settings {
        for (x, y) in curve.divergence_points() {
            let pixels = frame.x.pixel_of(x).zip(frame.y.pixel_of(y));
            path.extend(pixels.map(|(x, y)| cross(x, y)));
        }
    }

    for x in plot.diverged_settings(curve) {
        let earlier = taken.iter().filter(|bits| **bits == x.to_bits()).count();
        taken.push(x.to_bits());
        let y = frame.area.y + SPACING * earlier as f64;
        path.extend(frame.x.pixel_of(x).map(|x| cross(x, y)));
    }
    path
}

/// Returns the declarations of a series' line.
fn stroke(plot: &Plot, series: Option<usize>) -> &'static str {
    let is_dashed = series.is_some_and(|index| plot.dashed.contains(&index));
    match plot.weight(series) {
        Weight::Normal if is_dashed => DASHED,
        Weight::Muted => THIN,
        Weight::Normal => "",
        Weight::Emphasised => THICK,
    }
}

/// A point in pixels.
#[derive(Clone, Copy, Debug)]
struct Point {
    x: f64,
    y: f64,
    low: f64,
    high: f64,
    /// The ends of its horizontal bar.
    bar: Option<[BarEnd; 2]>,
}

/// One end of a horizontal bar.
#[derive(Clone, Copy, Debug)]
struct BarEnd {
    /// Its position in pixels, clamped to the panel.
    x: f64,
    is_inside: bool,
}

impl Point {
    /// Converts a value to pixels; `None` if the panel cannot show it.
    fn new(x: f64, y: &Summary, x_band: Option<[f64; 2]>, frame: &PanelFrame) -> Option<Self> {
        let end = |value: f64| BarEnd {
            x: frame.x.clamped_pixel(value),
            is_inside: frame
                .x
                .pixel_of(value)
                .is_some_and(|x| frame.x.contains_pixel(x)),
        };
        let point = Self {
            x: frame.x.pixel_of(x)?,
            y: frame.y.pixel_of(y.median)?,
            low: frame.y.clamped_pixel(y.low),
            high: frame.y.clamped_pixel(y.high),
            bar: x_band.map(|band| band.map(end)),
        };
        (frame.x.contains_pixel(point.x) && frame.y.contains_pixel(point.y)).then_some(point)
    }

    fn has_spread(&self) -> bool {
        (self.low - self.high).abs() > 0.3
    }

    /// Returns the path data of a vertical line through its band.
    fn spread(&self) -> String {
        line([(self.x, self.low), (self.x, self.high)])
    }

    /// Returns the path data of a short horizontal line, which replaces its marker.
    fn stroke(&self) -> String {
        line([(self.x - STROKE, self.y), (self.x + STROKE, self.y)])
    }
}

/// Splits a curve at the values that the panel cannot show. A measured value is omitted only if the scale cannot
/// represent it.
fn pieces(curve: &Curve, frame: &PanelFrame, distance: f64) -> Vec<Vec<Point>> {
    let points: Vec<Option<Point>> = curve
        .points
        .iter()
        .map(|(x, y)| Point::new(*x, y, curve.x_band(*x), frame))
        .collect();
    points
        .split(Option::is_none)
        .map(|stretch| thinned(stretch.iter().flatten().copied().collect(), distance))
        .filter(|piece| !piece.is_empty())
        .collect()
}

/// Keeps both ends, and the lowest and highest point of each run within `distance` pixels, so that no spike is lost.
fn thinned(points: Vec<Point>, distance: f64) -> Vec<Point> {
    if distance <= 0.0 || points.is_empty() {
        return points;
    }

    let mut kept = BTreeSet::from([0, points.len() - 1]);
    let mut start = 0;
    while let Some(first) = points.get(start) {
        let near = points[start..]
            .iter()
            .take_while(|point| (point.x - first.x).abs() < distance);
        let run = start..start + near.count().max(1);
        let by_height = |a: &usize, b: &usize| points[*a].y.total_cmp(&points[*b].y);
        kept.extend(run.clone().min_by(by_height));
        kept.extend(run.clone().max_by(by_height));
        start = run.end;
    }
    kept.into_iter().map(|index| points[index]).collect()
}

/// Returns the path data of a band.
fn band(piece: &[Point]) -> String {
    if piece.len() < 2 || !piece.iter().any(Point::has_spread) {
        return String::new();
    }
    let upper = piece.iter().map(|point| (point.x, point.high));
    let lower = piece.iter().rev().map(|point| (point.x, point.low));
    line(upper.chain(lower)) + "Z"
}

/// Draws a legend sample: a short line with its marker.
fn draw_sample(scene: &mut Scene, plot: &Plot, entry: LegendEntry, left: f64, y: f64) {
    let middle = left + 11.0;
    let right = left + 22.0;
    let piece = line([(left, y), (right, y)]);
    match entry {
        LegendEntry::Series(series) => {
            let style = plot.series[series].look;
            let stroke = stroke(plot, Some(series));
            if plot.has_published() || !plot.is_unconnected(Some(series)) {
                scene.styled_path(format!("line {}", colour(style)), stroke, piece);
            }
            if !plot.has_published() {
                scene.path(format!("mark {}", colour(style)), marker(style, middle, y));
            }
        }
        LegendEntry::Overlay(overlay) => scene.path(overlay_class(overlay, None), piece),
        LegendEntry::Published => {
            let [has_markers, has_lines] = plot.published_forms();
            if has_lines {
                scene.path(published_class(None), piece);
            }
            if has_markers {
                scene.styled_path("open", HOLLOW, marker(0, middle, y));
            }
        }
        LegendEntry::Ended => scene.path("cross", cross(middle, y)),
    }
}
