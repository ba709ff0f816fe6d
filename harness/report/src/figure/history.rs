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
        for (index, [ratio, low, high]) in points {
            let mut row = vec![name.clone(), revisions[*index].clone(), csv::number(*ratio)];
            // Equal ends mean that the point has no interval, not that it is exact.
            let ends = [*low, *high].map(|end| (low < high).then(|| csv::number(end)));
            row.extend(ends.map(Option::unwrap_or_default));
            rows.push(row);
        }
    }
    csv::write_texts(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_point_without_an_interval_has_empty_cells() {
        let lines = [("a".to_owned(), vec![(0, [1.5; 3]), (1, [1.5, 1.25, 1.75])])];
        let text = to_csv(&["old".to_owned(), "new".to_owned()], &lines);
        let expected = "line,revision,ratio,low,high\na,old,1.5,,\na,new,1.5,1.25,1.75\n";
        assert_eq!(String::from_utf8_lossy(&text), expected);
    }
}
