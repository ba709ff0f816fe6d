//! Bar charts with confidence intervals, like those of the report's SVG files.

use std::fmt::Write as _;

use harness_report::latex::{caption, escape};

use crate::bars::{Bar, BarChart, Role};

/// The height of a row in centimetres, and the limit for all rows together.
const ROW_HEIGHT: f64 = 0.6;
const MAX_HEIGHT: f64 = 19.0;

/// Returns the figure of a chart.
pub(super) fn source(chart: &BarChart, label: &str) -> String {
    let rows = chart.bars.len();
    let limit = chart.limit();
    let mut source = format!(
        "\\begin{{figure}}[htbp]\n\\centering\n\\begin{{tikzpicture}}\n\\begin{{axis}}[\n  \
         report axis, report bars, width=0.55\\linewidth, height={:.1}cm,\n  \
         xmin=0, xmax={limit:.4}, ymin=0.4, ymax={rows}.6, xlabel={{{}}},\n]\n",
        (ROW_HEIGHT * rows as f64).min(MAX_HEIGHT),
        escape(&chart.x_label),
    );
    // pgfplots ignores the limits of an axis without a plot.
    let _ = writeln!(source, "\\addplot[draw=none] coordinates {{(0,1)}};");

    for (bar, row) in chart.bars.iter().zip(1_u32..) {
        write_bar(&mut source, bar, f64::from(row), limit);
    }
    if chart.is_ratio {
        let _ = writeln!(
            source,
            "\\draw[dashed, black!60] (axis cs:1,0.4) -- (axis cs:1,{rows}.6);"
        );
    }

    let text = format!("{}: {}. {}", chart.title, chart.subtitle, chart.caption);
    source + "\\end{axis}\n\\end{tikzpicture}\n" + &caption(&text, label, 0) + "\\end{figure}\n"
}

/// Appends a bar with its whisker, its name and its value. The axis ends at `limit`.
fn write_bar(source: &mut String, bar: &Bar, y: f64, limit: f64) {
    let (colour, opacity) = bar.role.paint();
    let _ = writeln!(
        source,
        "\\fill[series{colour}, opacity={opacity}] (axis cs:0,{:.2}) rectangle (axis cs:{:.4},{:.2});",
        y - 0.33,
        bar.value,
        y + 0.33
    );

    if bar.role != Role::Reference {
        let [low, high] = bar.interval;
        // An interval that lies wholly beyond a bound is a short arrow.
        let [left, right] = bar.is_open.map(|is_open| f64::from(is_open) * 0.02 * limit);
        let [start, end] = bar
            .is_open
            .map(|is_open| if is_open { "latex" } else { "|" });
        let _ = writeln!(
            source,
            "\\draw[report whisker, {start}-{end}] (axis cs:{:.4},{y}) -- (axis cs:{:.4},{y});",
            low - left,
            high + right
        );
    }

    let weight = if bar.role == Role::Entry {
        "\\bfseries"
    } else {
        ""
    };
    for (anchor, x, text) in [("east", 0.0, &bar.name), ("west", limit, &bar.text)] {
        let _ = writeln!(
            source,
            "\\node[anchor={anchor}, font=\\footnotesize{weight}] at (axis cs:{x:.4},{y}) {{\\strut {}}};",
            escape(text)
        );
    }
}
