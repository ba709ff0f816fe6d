//! Draws ratios over a sequence of revisions, for the performance report.

use harness_core::axes::Axes;
use harness_formats::csv;
use harness_formats::error::ReportError;
use harness_formats::summaries::Summary;

use super::{Curve, Panel, Plot, Series, WIDE, WIDTH, svg};
use crate::Numbers;

/// The index of a revision, and a ratio there with the ends of its confidence interval.
type Point = (usize, [f64; 3]);

/// Returns the SVG text of a chart with these named lines, and its data for the site.
///
/// # Errors
/// None in practice, since the template is embedded.
pub fn history_chart(
    [title, y_label]: [&str; 2],
    revisions: &[String],
    lines: &[(String, Vec<Point>)],
) -> Result<(String, Numbers), ReportError> {
    let mut series = Vec::new();
    let mut curves = Vec::new();
    for (look, (name, points)) in lines.iter().enumerate() {
        let points = points.iter().map(|&(index, [median, low, high])| {
            (
                index as f64,
                Summary {
                    low,
                    high,
                    ..Summary::of_one(median)
                },
            )
        });
        series.push(Series {
            name: name.clone(),
            look,
            axes: Axes::new(),
        });
        curves.push(Curve {
            series: Some(look),
            overlay: None,
            points: points.collect(),
            ..Curve::default()
        });
    }

    let plot = Plot {
        title: title.to_owned(),
        x_label: "revision".to_owned(),
        y_label: y_label.to_owned(),
        y_log: true,
        // Otherwise, noise would fill the frame.
        y_limits: Some((0.8, 1.25)),
        x_names: revisions.to_vec(),
        series,
        panels: vec![Panel {
            curves,
            ..Panel::default()
        }],
        has_legend_above: true,
        ..Plot::default()
    };

    let wide = svg(&plot, WIDE)?;
    let numbers = Numbers::new(&plot, to_csv(revisions, lines), wide)?;
    Ok((svg(&plot, WIDTH)?, numbers))
}

fn to_csv(revisions: &[String], lines: &[(String, Vec<Point>)]) -> Vec<u8> {
    let header = ["line", "revision", "ratio", "low", "high"];
    let mut rows = vec![header.map(str::to_owned).to_vec()];
    for (name, points) in lines {
        for (index, numbers) in points {
            let mut row = vec![name.clone(), revisions[*index].clone()];
            row.extend(numbers.map(csv::number));
            rows.push(row);
        }
    }
    csv::write_texts(rows)
}
