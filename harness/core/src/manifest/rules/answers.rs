//! Validates the claims, numbers and figure that the top of a paper's page refers to.

use std::collections::BTreeSet;

use super::grids::{Grids, Subject, size_list};
use super::metric::{Use, metric};
use super::selection::{AmbiguousCells, axis};
use crate::axes::Axes;
use crate::diagnostics::{Problem, list};
use crate::grid;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::model::{Answer, Figure, Piece, Quantity, Sentence, Shown};
use crate::size::Size;

/// The maximum number of lines that stay distinguishable in a lead figure.
const MAX_LEGEND_ENTRIES: usize = 6;

/// Checks the answers, the statements' and published numbers, and the figures.
pub(super) fn check(draft: &Draft<'_>, grids: &Grids) {
    let paper = draft.node.child("paper");
    if let Some(answers) = &draft.manifest.paper.answers {
        let keys = ["holds", "gain", "use"];
        for (answer, key) in answers.all().into_iter().zip(keys) {
            self::answer(draft, grids, answer, paper.child("answers").child(key));
        }
    }
    let annotations = &draft.annotations;
    let check_each = |sentences: Vec<Sentence>, node: Node<'_>| {
        for (sentence, location) in sentences.iter().zip(node.items()) {
            references(draft, grids, sentence, location);
        }
    };
    check_each(annotations.explanation.limits(), paper.child("limits"));
    for (index, statement) in annotations.statements.iter().enumerate() {
        let node = draft.node.child("statement").nth(index);
        check_each(statement.measured(), node.child("measured"));
    }
    for (index, (experiment, id)) in annotations.explanation.figures.iter().enumerate() {
        lead(
            draft,
            grids,
            (experiment, id),
            paper.child("figures").nth(index),
        );
    }
    for (index, row) in annotations.published.iter().enumerate() {
        let location = draft.node.child("published").nth(index).child("ours");
        let sentence = row.ours();
        if !sentence.0.is_empty() && numbers(&sentence).next().is_none() {
            let problem = Problem::new(location.span, "`ours` refers to no measurement");
            location
                .push(problem.note("name a measured number in braces, such as {C1.accuracy:%}"));
        }
        references(draft, grids, &sentence, location);
    }
    if let Some((experiment, id)) = &draft.manifest.paper.lead {
        lead(draft, grids, (experiment, id), paper.child("lead"));
    }
}

fn answer(draft: &Draft<'_>, grids: &Grids, answer: &Answer, node: Node<'_>) {
    for (index, id) in answer.claims.iter().enumerate() {
        claim(draft, id, node.child("claims").nth(index));
    }
    for (sentence, location) in answer.says.iter().zip(node.child("says").items()) {
        references(draft, grids, sentence, location);
    }
}

/// Checks the numbers that a sentence refers to.
fn references(draft: &Draft<'_>, grids: &Grids, sentence: &Sentence, location: Node<'_>) {
    for number in numbers(sentence) {
        for quantity in std::iter::once(&number.quantity).chain(&number.over) {
            self::quantity(draft, grids, quantity, location);
        }
    }
}

fn numbers(sentence: &Sentence) -> impl Iterator<Item = &Shown> {
    sentence.0.iter().filter_map(|piece| match piece {
        Piece::Number(number) => Some(number),
        Piece::Words(_) => None,
    })
}

/// Returns the claim with this id, or reports that it is unknown.
fn claim<'a>(draft: &'a Draft<'a>, id: &str, location: Node<'_>) -> Option<&'a ClaimDraft<'a>> {
    let found = draft.claims.iter().find(|draft| draft.claim.id == id);
    if found.is_none() {
        let ids = draft.claims.iter().map(|draft| draft.claim.id.as_str());
        location.push(Problem::unknown(location.span, "claim", id, ids));
    }
    found
}

fn quantity(draft: &Draft<'_>, grids: &Grids, quantity: &Quantity, location: Node<'_>) {
    match quantity {
        Quantity::One => {}
        Quantity::Own => {
            let problem = Problem::new(location.span, "`{}` names no number");
            location.push(problem.note("only `measured` of a test has a number of its own"));
        }
        Quantity::Estimate { claim, test, group } => {
            estimate(draft, grids, (claim, test, group), location);
        }
        Quantity::Last {
            experiment,
            metric,
            point,
        } => match draft.experiment(experiment) {
            Some(spec) => last(grids.subject(spec), metric, point, location),
            None => super::unknown_experiment(draft, experiment, location),
        },
    }
}

/// Checks a reference to a test's estimate for one group.
fn estimate(
    draft: &Draft<'_>,
    grids: &Grids,
    (id, name, group): (&str, &str, &Axes),
    location: Node<'_>,
) {
    let Some(claim) = claim(draft, id, location) else {
        return;
    };
    if claim.tests.is_empty() {
        location.problem(format!("claim `{id}` is not tested, so it has no numbers"));
        return;
    }
    let Some(test) = claim.tests.iter().find(|draft| draft.test.name == name) else {
        let names = claim.tests.iter().map(|draft| draft.test.name.as_str());
        let problem = Problem::new(location.span, format!("claim `{id}` has no test `{name}`"));
        location.push(problem.suggest(name, names));
        return;
    };
    let each = &test.test.each;
    let description = format!("test `{name}` of claim `{id}`");
    if let Some(other) = group.names().find(|axis| !each.iter().any(|e| e == axis)) {
        let problem = Problem::new(
            location.span,
            format!("{description} has no groups by `{other}`"),
        );
        location.push(problem.note(format!("its groups are by: {}", list(each))));
        return;
    }
    let Some(experiment) = draft.experiment(&test.test.experiment) else {
        return;
    };
    let subject = grids.subject(experiment);
    let all: Vec<(Size, BTreeSet<Axes>)> = subject
        .selected(&test.test.select)
        .map(|(size, points)| {
            let groups = points
                .into_iter()
                .map(|point| point.only(each.iter().map(String::as_str)));
            (size, groups.collect::<BTreeSet<Axes>>())
        })
        .collect();
    check_unique_match(&all, group, &description, "groups", location);
}

/// Checks a reference to the value of an axis.
fn setting(subject: Subject<'_>, name: &str, point: &Axes, location: Node<'_>) {
    let distinct = |points: &[Axes]| {
        let names = || point.names().chain([name]);
        points.iter().map(|axes| axes.only(names())).collect()
    };
    let all = subject
        .sizes()
        .map(|(size, points)| (size, distinct(points)));
    let description = format!("axis `{name}` of experiment `{}`", subject.draft.spec.name);
    check_unique_match(
        &all.collect::<Vec<_>>(),
        point,
        &description,
        "values",
        location,
    );
}

/// Checks a reference to a metric's last value in one table row.
fn last(subject: Subject<'_>, name: &str, point: &Axes, location: Node<'_>) {
    let spec = &subject.draft.spec;
    if subject.has_axis(name) && !spec.descriptions.contains_key(name) {
        return setting(subject, name, point, location);
    }
    let ((), is_valid) = location.problems.track(|| {
        metric(subject, name, Use::Any, location, location.span);
        for other in point.names() {
            axis(subject, other, location, location.span);
        }
    });
    if !is_valid {
        return;
    }
    let shows = |metrics: &[String]| metrics.iter().any(|metric| metric == name);
    let tables: Vec<_> = spec
        .tables
        .iter()
        .filter(|table| shows(&table.metrics))
        .collect();
    if tables.is_empty() {
        let message = format!("no table of experiment `{}` shows `{name}`", spec.name);
        let problem = Problem::new(location.span, message);
        location.push(problem.note("pages are made from tables: name it in the `metrics` of one"));
        return;
    }
    let all: Vec<(Size, BTreeSet<Axes>)> = subject
        .sizes()
        .map(|(size, points)| {
            let shown = |point: &&Axes| tables.iter().any(|table| table.select.takes(point));
            (size, points.iter().filter(shown).cloned().collect())
        })
        .collect();
    let description = format!("`{name}` of experiment `{}`", spec.name);
    check_unique_match(&all, point, &description, "values", location);
}

/// Reports axis values that match nothing, or more than one item at some size.
fn check_unique_match(
    all: &[(Size, BTreeSet<Axes>)],
    wanted: &Axes,
    description: &str,
    what: &str,
    location: Node<'_>,
) {
    let is_match = |found: &&Axes| grid::has(found, wanted);
    let found = || {
        let sizes = all.iter();
        sizes.map(|(size, found)| (*size, found.iter().filter(is_match).collect::<Vec<&Axes>>()))
    };
    if let Some(ambiguous) = AmbiguousCells::find(found(), &[]) {
        let sizes: Vec<Size> = found()
            .filter(|(_, found)| found.len() > 1)
            .map(|(size, _)| size)
            .collect();
        let message = format!("{description} has several {what} at {}", size_list(&sizes));
        let problem = Problem::new(location.span, message);
        let example = found().flat_map(|(_, found)| found).next();
        let free: Vec<String> = ambiguous
            .free
            .iter()
            .filter_map(|name| {
                let value = example.and_then(|example| example.get(name))?;
                Some(format!("{name}={value}"))
            })
            .collect();
        let note = format!("name one in brackets, such as `{}`", free.join(", "));
        location.push(problem.note(note));
    } else if !all.is_empty() && found().all(|(_, found)| found.is_empty()) {
        let problem = Problem::new(
            location.span,
            format!("{description} has no {what} at `{wanted}`"),
        );
        let known: BTreeSet<String> = all
            .iter()
            .flat_map(|(_, found)| found)
            .map(|found| found.only(wanted.names()).to_string())
            .collect();
        let known: Vec<String> = known.into_iter().collect();
        location.push(problem.note(format!("it has: {}", list(&known))));
    }
}

/// Checks that the lead figure exists and has few enough lines.
fn lead(draft: &Draft<'_>, grids: &Grids, (experiment, id): (&str, &str), location: Node<'_>) {
    let Some(lead_experiment) = draft.experiment(experiment) else {
        return super::unknown_experiment(draft, experiment, location);
    };
    let Some(figure) = lead_experiment
        .spec
        .figures
        .iter()
        .find(|figure| figure.id == id)
    else {
        let ids = lead_experiment
            .spec
            .figures
            .iter()
            .map(|figure| figure.id.as_str());
        return location.push(Problem::unknown(location.span, "figure", id, ids));
    };
    let legend_entries = |size: Size| {
        let shown = std::iter::once(lead_experiment)
            .chain(figure.with.iter().filter_map(|name| draft.experiment(name)));
        let series: BTreeSet<Axes> = shown
            .flat_map(|experiment| series(grids.subject(experiment), figure, size))
            .collect();
        let series = series.iter().filter(|series| !series.is_empty()).count();
        series + figure.overlays.len() + figure.lines.len()
    };
    let counts = Size::ALL.map(|size| (size, legend_entries(size)));
    let crowded = counts
        .iter()
        .filter(|(_, count)| *count > MAX_LEGEND_ENTRIES);
    let sizes: Vec<Size> = crowded.map(|(size, _)| *size).collect();
    if let Some(max) = counts.iter().map(|(_, count)| *count).max()
        && !sizes.is_empty()
    {
        let message = format!(
            "the legend of the lead figure has {max} entries at {}",
            size_list(&sizes)
        );
        let problem = Problem::new(location.span, message);
        let note = "narrow its `where`, or give the answer a figure of its own";
        location.push(problem.note(format!("allowed: up to {MAX_LEGEND_ENTRIES}; {note}")));
    }
}

/// Returns the values that distinguish one experiment's lines in a figure.
fn series(subject: Subject<'_>, figure: &Figure, size: Size) -> Vec<Axes> {
    let name = subject.draft.spec.name.as_str();
    let mut selected = subject.selected(&figure.select);
    let points = selected.find(|(other, _)| *other == size);
    let points = points
        .map_or_else(Vec::new, |(_, points)| points)
        .into_iter()
        .map(|point| {
            let label = point.clone();
            let label = if figure.with.is_empty() {
                label
            } else {
                label.with("experiment", name)
            };
            label.only(figure.series.iter().map(String::as_str))
        });
    points.collect()
}
