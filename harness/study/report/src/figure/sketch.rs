//! A chart as lines, marks and texts in pixels, from which both its SVG file and its LaTeX source are written.

use harness_report::figure::{Scene, Text, disc, line, pointer};

/// A laid-out chart. The vertical axis points down.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sketch {
    pub(crate) width: f64,
    pub(crate) height: f64,
    /// Back to front.
    pub(crate) lines: Vec<(Stroke, Vec<(f64, f64)>)>,
    pub(crate) marks: Vec<(Mark, f64, f64)>,
    pub(crate) texts: Vec<Text>,
}

/// The style of a line.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stroke {
    Grid,
    Axis,
    Interval,
    Bar,
}

/// A value, or the side on which it leaves the axis.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Mark {
    Dot,
    Left,
    Right,
}

impl Sketch {
    pub(super) fn line(&mut self, stroke: Stroke, points: impl Into<Vec<(f64, f64)>>) {
        self.lines.push((stroke, points.into()));
    }

    /// Returns the drawing, with a title for screen readers.
    pub(crate) fn scene(&self, title: &str) -> Scene {
        let mut scene = Scene {
            width: self.width,
            height: self.height,
            title: title.to_owned(),
            ..Scene::default()
        };

        for (stroke, points) in &self.lines {
            let class = match stroke {
                Stroke::Grid => "grid",
                Stroke::Axis => "axis",
                Stroke::Interval => "line c0",
                Stroke::Bar => "bar c0",
            };
            scene.path(class, line(points.iter().copied()));
        }

        for &(mark, x, y) in &self.marks {
            let outline = match mark {
                Mark::Dot => disc(x, y),
                Mark::Left => pointer(x, y, false),
                Mark::Right => pointer(x, y, true),
            };
            scene.path("mark c0", outline);
        }

        self.texts.iter().for_each(|text| scene.text(text.clone()));
        scene
    }
}
