//! The tables and figures of a study as a LaTeX document.

mod fitted;

use std::fmt::Write as _;

use harness_core::Size;
use harness_report::Results;
use harness_report::latex::{
    ClaimsLayout, Document, LinePlot, caption, escape, escape_with_code_spans,
};
use harness_study_core::StudyManifest as _;

use crate::exhibit::Content;
use crate::figure::{Mark, Sketch, Stroke};
use crate::summary::StudySummary;

/// The size of a pixel in points, at which the SVG file's text is as large as `\footnotesize`.
const PIXEL: f64 = 0.56;

/// Returns the layout of a study's tables of claims and tests.
pub(super) fn claims_layout(results: &Results<'_>, is_wide: bool) -> ClaimsLayout {
    let study = results.manifest.study();
    let tests_caption = if study.is_some_and(|study| study.tasks.is_some()) {
        "Tests of each claim. Brackets give confidence intervals (95 % or higher). Across tasks, n counts the tasks."
    } else {
        ClaimsLayout::PAPER.tests_caption
    };
    ClaimsLayout {
        // The readers of a study's paper do not know its sizes.
        names_size: results.size == Size::Smoke,
        has_reasons: true,
        is_wide,
        tests_caption,
    }
}

/// Appends a study's tables and figures, apart from its curves.
pub(super) fn add_exhibits(document: &mut Document, results: &Results<'_>, summary: &StudySummary) {
    for exhibit in summary.exhibits(results) {
        let id = exhibit.id;
        let text = &exhibit.caption;
        match exhibit.content {
            Content::Table(table) => {
                let source = table.source(text, &format!("tab:{id}"));
                document.part(format!("tables/{id}"), source);
            }
            Content::Sketch(sketch) => {
                let caption = caption(text, &format!("fig:{id}"), 0);
                let source = format!(
                    "\\begin{{figure}}[htbp]\n\\centering\n{}{caption}\\end{{figure}}\n",
                    picture(&sketch)
                );
                document.part(format!("figures/{id}"), source);
            }
            Content::Plot(plot) => document.plot(&id, &LinePlot::new(text, *plot)),
        }
    }

    let notes = summary.notes_with(usize::MAX);
    if !notes.is_empty() {
        let items = notes
            .iter()
            .map(|note| ["\\item{} ", &escape_with_code_spans(note), "\n"].concat());
        let source = format!(
            "\\paragraph{{Notes on the runs}}\n\\begin{{itemize}}\\raggedright\n{}\\end{{itemize}}\n",
            items.collect::<String>()
        );
        document.part("tables/notes".to_owned(), source);
    }
}

/// Returns a `tikzpicture`, which is scaled down if it is wider than the line.
fn picture(sketch: &Sketch) -> String {
    let mut source = format!(
        "\\resizebox{{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}}{{!}}{{%\n\
         \\begin{{tikzpicture}}[x={PIXEL}pt, y=-{PIXEL}pt, font=\\footnotesize, inner sep=0pt]\n"
    );

    for (stroke, points) in &sketch.lines {
        let style = match stroke {
            Stroke::Grid => "black!10",
            Stroke::Axis => "black!70",
            Stroke::Interval => "series0, thick",
            Stroke::Bar => "series0, ultra thick",
        };
        let points: Vec<String> = points
            .iter()
            .map(|(x, y)| format!("({x:.1},{y:.1})"))
            .collect();
        let _ = writeln!(source, "\\draw[{style}] {};", points.join(" -- "));
    }

    for (mark, x, y) in &sketch.marks {
        let shape = match mark {
            Mark::Dot => "circle (1.8pt)",
            Mark::Left => "+(-5,0) -- +(2.5,4.5) -- +(2.5,-4.5) -- cycle",
            Mark::Right => "+(5,0) -- +(-2.5,4.5) -- +(-2.5,-4.5) -- cycle",
        };
        let _ = writeln!(source, "\\fill[series0] ({x:.1},{y:.1}) {shape};");
    }

    for text in &sketch.texts {
        let anchor = match text.anchor {
            "start" => "base west",
            "end" => "base east",
            _ => "base",
        };
        let mut words = escape(&text.words);
        if !text.superscript.is_empty() {
            let _ = write!(words, "\\textsuperscript{{{}}}", escape(&text.superscript));
        }
        let _ = writeln!(
            source,
            "\\node[anchor={anchor}] at ({},{}) {{{words}}};",
            text.x, text.y
        );
    }
    source + "\\end{tikzpicture}}\n"
}
