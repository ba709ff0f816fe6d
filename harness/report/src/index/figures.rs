//! `reports/figures.md`, the page of all repeated figures.

use harness_formats::escape::anchor;
use minijinja::{Value, context};

use crate::published::{Agreement, RepeatedFigure, noun};
use crate::results::Results;
use crate::templates::{escape_link_text, escape_markdown};

/// The sections of the page, with their meanings. Misses come first, so that they are as easy to find as matches.
const SECTIONS: [(&[Agreement], &str, &str); 5] = [
    (
        &[Agreement::Missed],
        "Missed",
        "A point lies outside the band by more than 3\u{a0}% of the figure's height.",
    ),
    (
        &[Agreement::Close],
        "Close",
        "A point lies outside the band, but none by that much. The difference is measurable.",
    ),
    (
        &[Agreement::Inconclusive],
        "Inconclusive",
        "No point misses, but the band covers over a quarter of the height.",
    ),
    (
        &[Agreement::Untested],
        "Not tested",
        "No point misses, but our runs cannot test all of them.",
    ),
    (
        &[Agreement::Matched, Agreement::Fitted],
        "Matched",
        "Every point lies inside the band.",
    ),
];

/// Returns the template data of the page.
pub(super) fn figures_view(papers: &[&Results<'_>]) -> Value {
    let all = papers.iter().flat_map(|results| {
        let figures = results.repeated_figures().into_iter();
        figures.map(move |figure| (*results, figure))
    });
    let (owners, figures): (Vec<_>, Vec<_>) = all.unzip();
    let views = |results: &[Agreement], is_earlier: bool| -> Vec<Value> {
        let pairs = owners.iter().zip(&figures);
        let own =
            pairs.filter(|(_, it)| it.is_earlier == is_earlier && results.contains(&it.agreement));
        own.map(|(results, it)| figure_view(results, it)).collect()
    };

    let sections = SECTIONS.iter().map(|(results, heading, meaning)| {
        let [present, earlier] = [false, true].map(|is_earlier| views(results, is_earlier));
        context! {
            heading => *heading,
            meaning => *meaning,
            earlier => earlier.len(),
            figures => Value::from([present, earlier].concat()),
        }
    });
    context! {
        count => figures.len(),
        noun => noun(&figures),
        earlier => figures.iter().filter(|it| it.is_earlier).count(),
        groups => sections.collect::<Value>(),
    }
}

fn figure_view(results: &Results<'_>, figure: &RepeatedFigure<'_>) -> Value {
    let paper = &results.manifest.paper;
    // The picture with the worst point shows best why the figure has its result.
    let worst = figure.worst_points().first().map(|(curve, _)| *curve);
    let mut curves = worst.into_iter().chain(&figure.curves);
    context! {
        slug => &paper.slug,
        title => escape_link_text(&paper.title),
        folder => format!("{}/{}", results.size.name(), paper.slug),
        source => escape_markdown(figure.source),
        anchor => anchor(figure.source),
        result => figure.result(),
        picture => curves.find_map(|curve| results.picture_of(curve)),
        difference => results.describe_worst_point(figure).as_deref().map(escape_markdown),
        is_fitted => figure.is_fitted(),
    }
}
