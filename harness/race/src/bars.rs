//! Horizontal bar charts with confidence intervals.

use harness_report::figure::{
    LINE_HEIGHT, Rectangle, STRETCH, Scale, Scene, Text, WIDE, elided, line, pointer, widest,
    wrapped,
};

/// The margin around the chart.
const MARGIN: f64 = 14.0;
/// Names wider than this fraction of the chart are shortened.
const MAX_NAME_FRACTION: f64 = 0.42;

/// A chart with one bar in each row, starting at 0.
#[derive(Clone, Debug)]
pub(crate) struct BarChart {
    pub(crate) title: String,
    pub(crate) subtitle: String,
    /// A short description of the whiskers.
    pub(crate) level: String,
    pub(crate) x_label: String,
    /// The explanation, which the chart itself does not show.
    pub(crate) caption: String,
    pub(crate) bars: Vec<Bar>,
    /// Whether the values are ratios, for which 1 is marked.
    pub(crate) is_ratio: bool,
}

/// One row of a chart.
#[derive(Clone, Debug)]
pub(crate) struct Bar {
    pub(crate) name: String,
    pub(crate) value: f64,
    pub(crate) interval: [f64; 2],
    /// Whether the interval continues beyond its lower and its upper end.
    pub(crate) is_open: [bool; 2],
    /// The value as it is printed.
    pub(crate) text: String,
    pub(crate) role: Role,
}

/// The role of a bar, which sets its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Baseline,
    Entry,
    Reference,
}

impl Role {
    /// Returns the index of the colour, and the opacity of the bar.
    pub(crate) const fn paint(self) -> (usize, f64) {
        match self {
            Self::Baseline => (0, 0.6),
            Self::Entry => (1, 0.9),
            Self::Reference => (7, 0.35),
        }
    }
}

impl BarChart {
    /// Returns the upper end of the axis.
    pub(crate) fn limit(&self) -> f64 {
        let ends = self.bars.iter().map(|bar| bar.interval[1].max(bar.value));
        1.04 * ends.fold(0.01, f64::max)
    }

    /// Draws the chart at this width.
    pub(crate) fn scene(&self, width: f64) -> Scene {
        let rows: Vec<String> = self
            .bars
            .iter()
            .map(|bar| format!("{} {}", bar.name, bar.text))
            .collect();
        let mut scene = Scene {
            width,
            title: self.title.clone(),
            description: format!("{}. {}", rows.join("; "), self.caption),
            ..Scene::default()
        };
        let top = self.draw_heading(&mut scene);

        let names: Vec<String> = self
            .bars
            .iter()
            .map(|bar| elided(&bar.name, MAX_NAME_FRACTION * width / STRETCH))
            .collect();
        let left = MARGIN + STRETCH * widest(&names) + 10.0;
        let value_width = STRETCH * widest(self.bars.iter().map(|bar| &bar.text));
        let is_roomy = width >= WIDE && self.bars.len() <= 12;
        let row = if is_roomy { 36.0 } else { 28.0 };
        let area = Rectangle {
            x: left,
            y: top,
            width: width - left - MARGIN - value_width - 10.0,
            height: row * self.bars.len() as f64,
        };
        let scale = Scale {
            log: false,
            range: (0.0, self.limit()),
            pixels: (area.x, area.right()),
        };

        let vertical = |x: f64| line([(x, area.y), (x, area.bottom())]);
        let mut grid = String::new();
        for tick in scale.ticks_or(&[], (area.width / 40.0).min(10.0) as usize) {
            if let Some(label) = &tick.label {
                grid.push_str(&vertical(tick.pixel));
                scene.text(label.text(tick.pixel, area.bottom() + 19.0, "middle"));
            }
        }
        scene.path("grid", grid);

        for (index, (bar, name)) in self.bars.iter().zip(&names).enumerate() {
            let y = area.y + row * (index as f64 + 0.5);
            draw(&mut scene, bar, &scale, y, 0.33 * row);
            for (x, words) in [(left - 10.0, name), (width - MARGIN, &bar.text)] {
                let mut text = Text::new(x, y + 5.0, "end", words);
                text.bold = bar.role == Role::Entry;
                scene.text(text);
            }
        }

        scene.path("axis", vertical(area.x));
        if self.is_ratio {
            let one = vertical(scale.clamped_pixel(1.0));
            scene.styled_path("axis", "stroke-dasharray:4 3", one);
        }
        self.draw_x_label(&mut scene, &area);
        scene
    }

    /// Draws the title and the subtitle, and returns the vertical position below them.
    fn draw_heading(&self, scene: &mut Scene) -> f64 {
        let mut title = Text::new(MARGIN, MARGIN + 14.0, "start", &self.title);
        title.bold = true;
        scene.text(title);

        let width = (scene.width - 2.0 * MARGIN) / STRETCH;
        let mut subtitle = wrapped(&format!("{}; {}", self.subtitle, self.level), width);
        if subtitle.len() > 1 {
            subtitle = [wrapped(&self.subtitle, width), wrapped(&self.level, width)].concat();
        }
        scene.lines(MARGIN, MARGIN + 14.0 + LINE_HEIGHT, "start", &subtitle);
        MARGIN + 28.0 + LINE_HEIGHT * subtitle.len() as f64
    }

    /// Draws the label below the bars, and sets the scene's height.
    fn draw_x_label(&self, scene: &mut Scene, area: &Rectangle) {
        let label = wrapped(&self.x_label, scene.width - 2.0 * MARGIN);
        let last_centre = scene.width - MARGIN - STRETCH * widest(&label) / 2.0;
        let centre = (area.x + area.width / 2.0).min(last_centre);
        scene.lines(centre, area.bottom() + 42.0, "middle", &label);
        scene.height = libm::ceil(area.bottom() + 36.0 + LINE_HEIGHT * label.len() as f64);
    }
}

/// Draws a bar that reaches `half` above and below `y`, with its whisker.
fn draw(scene: &mut Scene, bar: &Bar, scale: &Scale, y: f64, half: f64) {
    let (colour, opacity) = bar.role.paint();
    let strip = Rectangle {
        x: 0.0,
        y: y - half,
        width: 0.0,
        height: 2.0 * half,
    };
    scene.styled_path(
        format!("band c{colour}"),
        &format!("fill-opacity:{opacity}"),
        strip.strip(scale.pixels.0, scale.clamped_pixel(bar.value)),
    );

    if bar.role == Role::Reference {
        return;
    }
    let ends = bar.interval.map(|end| scale.clamped_pixel(end));
    let mut whisker = line(ends.map(|x| (x, y)));
    for (side, x) in ends.into_iter().enumerate() {
        if bar.is_open[side] {
            scene.path("mark", pointer(x, y, side == 1));
        } else {
            whisker.push_str(&line([(x, y - 4.5), (x, y + 4.5)]));
        }
    }
    scene.styled_path("line", "stroke-width:1.5", whisker);
}
