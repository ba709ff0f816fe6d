//! Validates the claims, numbers and figure that the top of a paper's page refers to.

use std::collections::{BTreeMap, BTreeSet};

use super::coverage::{self, find_claim};
use super::grids::{Grids, Subject, size_list};
use super::metric::{Use, metric};
use super::selection::{AmbiguousCells, axis};
use crate::axes::Axes;
use crate::diagnostics::{Problem, list};
use crate::grid;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::model::{Answer, Figure, OtherRun, Placement, Quantity, Sentence, TuningSpec};
use crate::size::Size;

/// The maximum number of lines that stay distinguishable in a lead figure.
const MAX_LEGEND_ENTRIES: usize = 6;

/// Checks the answers, the statements' and published numbers, and the figures.
pub(super) fn check(draft: &Draft<'_>, grids: &Grids) {
    let paper = draft.node.child("paper");
    if let Some(answers) = &draft.manifest.paper.answers {
        let keys = ["holds", "gain", "use"];
        for (answer, key) in answers.all().into_iter().zip(keys) {
            check_answer(draft, grids, answer, paper.child("answers").child(key));
        }
    }

    let limits = &draft.manifest.paper.explanation.limits;
    for (limit, location) in limits.iter().zip(paper.child("limits").items()) {
        check_passage(draft, grids, limit, location);
    }
    for (key, passage) in draft.manifest.paper.explanation.passages() {
        check_passage(draft, grids, &passage, paper.child(key));
    }
    for (index, statement) in draft.manifest.statements.iter().enumerate() {
        let node = draft.node.child("statement").nth(index);
        check_sentences(draft, grids, &statement.measured, node.child("measured"));
    }

    for (index, row) in draft.manifest.published.iter().enumerate() {
        let location = draft.node.child("published").nth(index).child("ours");
        let sentence = resolved(draft, &row.ours);
        if !sentence.0.is_empty() && sentence.quantities().next().is_none() {
            let note = "name a measured number in braces, such as {C1.accuracy:%}";
            location.reject("`ours` refers to no measurement", note);
        }
        check_references(draft, grids, &sentence, location);
    }

    let figures = &draft.manifest.paper.explanation.figures;
    for ((experiment, id), location) in paper.child("figures").zip(figures) {
        check_figure(draft, grids, experiment, id, location);
    }
    if let Some((experiment, id)) = &draft.manifest.paper.lead {
        check_figure(draft, grids, experiment, id, paper.child("lead"));
    }
    check_placements(draft, paper);
}

/// Checks that the text places only the page's own figures, and nothing twice.
fn check_placements(draft: &Draft<'_>, paper: Node<'_>) {
    let explanation = &draft.manifest.paper.explanation;
    let figures = draft.manifest.paper.lead.iter().chain(&explanation.figures);
    let figures: Vec<String> = figures
        .map(|(experiment, id)| format!("{experiment}/{id}"))
        .collect();

    let mut placed = Vec::new();
    for (key, text) in [
        ("why", &explanation.why),
        ("discussion", &explanation.discussion),
    ] {
        let location = paper.child(key);
        for (_, line, words) in Placement::comments(text) {
            let Some(placement) = Placement::parse(words) else {
                continue;
            };
            let line = line.trim();
            if let Placement::Figure(name) = &placement
                && !figures.contains(name)
            {
                let message = format!("`{line}` names no figure of the page");
                let note = format!("add \"{name}\" to `figures` in [paper], or correct the name");
                let problem = Problem::new(location.span, message).note(note);
                location.push(problem.suggest(name, figures.iter().map(String::as_str)));
            } else if placed.contains(&placement) {
                let note = "keep only one in `why` and `discussion`";
                location.reject(format!("`{line}` appears twice"), note);
            }
            placed.push(placement);
        }
    }
}

fn check_answer(draft: &Draft<'_>, grids: &Grids, answer: &Answer, node: Node<'_>) {
    coverage::claims(draft, &answer.claims, node.child("claims"));
    check_sentences(draft, grids, &answer.says, node.child("says"));
}

fn check_sentences(draft: &Draft<'_>, grids: &Grids, sentences: &[Sentence], node: Node<'_>) {
    for (sentence, location) in sentences.iter().zip(node.items()) {
        check_references(draft, grids, sentence, location);
    }
}

/// Like [`Sentence::resolved`], for a draft.
fn resolved(draft: &Draft<'_>, sentence: &Sentence) -> Sentence {
    let tests = |id: &str| {
        let claims = draft.claims.iter().filter(|one| one.claim.id == id);
        claims.flat_map(ClaimDraft::all_tests).collect::<Vec<_>>()
    };
    let experiment = |name: &str| draft.own_experiments().find(|spec| spec.name == name);
    sentence.with_references(|quantity| quantity.exists(tests, experiment))
}

/// Checks the numbers that a sentence refers to.
fn check_references(draft: &Draft<'_>, grids: &Grids, sentence: &Sentence, location: Node<'_>) {
    for quantity in resolved(draft, sentence).quantities() {
        check_quantity(draft, grids, quantity, location);
    }
}

/// Like [`check_references`], for the page's own text, which may also quote recorded runs.
fn check_passage(draft: &Draft<'_>, grids: &Grids, passage: &Sentence, location: Node<'_>) {
    for quantity in resolved(draft, passage).quantities() {
        let Quantity::Estimate { claim, test, group } = quantity else {
            check_quantity(draft, grids, quantity, location);
            continue;
        };
        let claims = draft.claims.iter().filter(|one| one.claim.id == *claim);
        let mut tests = claims.flat_map(|one| &one.tests).map(|one| &one.test);
        let declared = tests.find(|one| one.name == *test);

        match declared.and_then(|declared| OtherRun::of(group, &declared.each)) {
            None => check_quantity(draft, grids, quantity, location),
            Some((OtherRun::Second, group)) => {
                check_estimate(draft, grids, claim, test, &group, location);
                let is_deciding = draft.manifest.deciding_claims().contains(claim.as_str());
                if draft.manifest.paper.confirmation_seed.is_none() || !is_deciding {
                    let message = format!("claim `{claim}` has no second run");
                    let note = "`confirmation-seed` repeats only the claims of the statements";
                    location.reject(message, note);
                }
            }
            Some((OtherRun::HeldOut(name), group)) => {
                let all = draft.manifest.held_out.iter().flatten();
                let readers = all.filter(|problem| problem.reads(claim, test));
                let names: Vec<_> = readers.map(|one| OtherRun::short_name(&one.name)).collect();
                if names.iter().filter(|other| **other == name).count() != 1 {
                    location.unknown("held-out problem of this test", &name, names);
                } else if !group.is_empty() {
                    let message = "a held-out problem is quoted by its worst group";
                    let note = format!("remove `{group}` from the brackets");
                    location.reject(message, note);
                }
            }
        }
    }
}

fn check_quantity(draft: &Draft<'_>, grids: &Grids, quantity: &Quantity, location: Node<'_>) {
    match quantity {
        Quantity::One => {}
        Quantity::Own => {
            let note = "only `measured` of a test has a number of its own";
            location.reject("`{}` names no number", note);
        }
        Quantity::Estimate { claim, test, group } => {
            check_estimate(draft, grids, claim, test, group, location);
        }
        Quantity::Last {
            experiment,
            metric,
            point,
        } => match draft.experiment(experiment) {
            Some(spec) => check_last_value(grids.subject(spec), metric, point, location),
            None => super::unknown_experiment(draft, experiment, location),
        },
    }
}

/// Checks a reference to a test's estimate for one group.
fn check_estimate(
    draft: &Draft<'_>,
    grids: &Grids,
    id: &str,
    name: &str,
    group: &Axes,
    location: Node<'_>,
) {
    let Some(claim) = find_claim(draft, id, location) else {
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
        let note = format!("its groups are by: {}", list(each));
        location.reject(format!("{description} has no groups by `{other}`"), note);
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
fn check_axis_value(subject: Subject<'_>, name: &str, point: &Axes, location: Node<'_>) {
    let whole_grid = subject
        .sizes()
        .map(|(size, points)| (size, points.iter().collect()));
    let tuned = subject.after_tuning(whole_grid, |tuning| {
        tuning.free_axes(|axis| point.get(axis).is_some())
    });
    let tuning = subject.draft.spec.tuning.as_ref();
    let is_tuned = tuning.is_some_and(|tuning| tuning.axes.iter().any(|axis| axis == name));

    let mut all = Vec::new();
    for (size, points) in tuned {
        // Each setting may choose another value, so the reference must name one setting.
        if is_tuned {
            all.push((size, points.into_iter().cloned().collect()));
            continue;
        }
        let distinct = points
            .iter()
            .map(|axes| axes.only(point.names().chain([name])))
            .collect();
        all.push((size, distinct));
    }

    let description = format!("axis `{name}` of experiment `{}`", subject.draft.spec.name);
    check_unique_match(&all, point, &description, "values", location);
}

/// Checks a reference to a metric's last value in one table row.
fn check_last_value(subject: Subject<'_>, name: &str, point: &Axes, location: Node<'_>) {
    let spec = &subject.draft.spec;
    if subject.has_axis(name) && !spec.descriptions.contains_key(name) {
        return check_axis_value(subject, name, point, location);
    }

    let ((), is_valid) = location.problems.track(|| {
        metric(subject, name, Use::Any, location);
        for other in point.names() {
            axis(subject, other, location);
        }
    });
    if !is_valid {
        return;
    }

    let tables: Vec<_> = spec
        .tables
        .iter()
        .filter(|table| table.metrics.iter().any(|metric| metric == name))
        .collect();
    if tables.is_empty() {
        let message = format!("no table of experiment `{}` shows `{name}`", spec.name);
        let note = "pages are made from tables: name it in the `metrics` of one";
        location.reject(message, note);
        return;
    }

    if let Some(tuning) = &subject.draft.spec.tuning {
        return check_tuned_value(subject, tuning, name, point, location);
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

/// Checks a reference to a table of a tuned experiment, whose rows are known only up to their free axes.
fn check_tuned_value(
    subject: Subject<'_>,
    tuning: &TuningSpec,
    name: &str,
    point: &Axes,
    location: Node<'_>,
) {
    let spec = &subject.draft.spec;
    let description = format!("`{name}` of experiment `{}`", spec.name);

    let mut rows: BTreeMap<Size, BTreeSet<Axes>> = BTreeMap::new();
    for table in tuning.quoted_tables(spec, name, point) {
        let free = tuning.free_in_selection(&table.select);
        if let Some(axis) = free.iter().find(|axis| point.get(axis).is_some()) {
            let message = format!("{description} is tabulated only at the tuned `{axis}`");
            let note =
                format!("remove `{axis}` from the brackets, or name it in a table's `where`");
            return location.reject(message, note);
        }
        for (size, points) in subject.selected(&table.select) {
            rows.entry(size)
                .or_default()
                .extend(points.iter().map(|point| point.without(&free)));
        }
    }
    let rows = Vec::from_iter(rows);
    check_unique_match(&rows, point, &description, "values", location);
}

/// Reports axis values that match nothing, or more than one item at some size.
fn check_unique_match(
    all: &[(Size, BTreeSet<Axes>)],
    wanted: &Axes,
    description: &str,
    what: &str,
    location: Node<'_>,
) {
    let mut matches: Vec<(Size, Vec<&Axes>)> = Vec::new();
    for (size, items) in all {
        let matching = items.iter().filter(|item| grid::has(item, wanted));
        matches.push((*size, matching.collect()));
    }
    let example = matches.iter().flat_map(|(_, items)| items).next();

    if let Some(ambiguous) = AmbiguousCells::find(matches.iter().cloned(), &[]) {
        let sizes: Vec<Size> = matches
            .iter()
            .filter(|(_, items)| items.len() > 1)
            .map(|(size, _)| *size)
            .collect();
        let message = format!("{description} has several {what} at {}", size_list(&sizes));
        let problem = Problem::new(location.span, message);
        let free: Vec<String> = ambiguous
            .free
            .iter()
            .filter_map(|name| Some(format!("{name}={}", example?.get(name)?)))
            .collect();
        let note = format!("name one in brackets, such as `{}`", free.join(", "));
        location.push(problem.note(note));
    } else if !all.is_empty() && example.is_none() {
        let problem = Problem::new(
            location.span,
            format!("{description} has no {what} at `{wanted}`"),
        );
        let known: BTreeSet<String> = all
            .iter()
            .flat_map(|(_, items)| items)
            .map(|item| item.only(wanted.names()).to_string())
            .collect();
        let known: Vec<String> = known.into_iter().collect();
        location.push(problem.note(format!("it has: {}", list(&known))));
    }
}

/// Checks that a figure of the page exists and has few enough lines.
fn check_figure(draft: &Draft<'_>, grids: &Grids, experiment: &str, id: &str, location: Node<'_>) {
    let Some(lead_experiment) = draft.experiment(experiment) else {
        return super::unknown_experiment(draft, experiment, location);
    };
    let figures = &lead_experiment.spec.figures;
    let Some(figure) = figures.iter().find(|figure| figure.id == id) else {
        let ids = figures.iter().map(|figure| figure.id.as_str());
        return location.unknown("figure", id, ids);
    };

    let subjects: Vec<Subject<'_>> = std::iter::once(lead_experiment)
        .chain(figure.with.iter().filter_map(|name| draft.experiment(name)))
        .map(|experiment| grids.subject(experiment))
        .collect();
    let (sizes, counts): (Vec<Size>, Vec<usize>) = Size::ALL
        .into_iter()
        .map(|size| (size, count_legend_entries(&subjects, figure, size)))
        .filter(|(_, count)| *count > MAX_LEGEND_ENTRIES)
        .unzip();

    if let Some(max) = counts.iter().max() {
        let message = format!(
            "the legend of the lead figure has {max} entries at {}",
            size_list(&sizes)
        );
        let note = "narrow its `where`, or give the answer a figure of its own";
        location.reject(
            message,
            format!("allowed: up to {MAX_LEGEND_ENTRIES}; {note}"),
        );
    }
}

/// Counts the lines that a figure of these experiments names in its legend.
fn count_legend_entries(subjects: &[Subject<'_>], figure: &Figure, size: Size) -> usize {
    let mut series = BTreeSet::new();
    for subject in subjects {
        let Some((_, points)) = subject.sizes().find(|(other, _)| *other == size) else {
            continue;
        };
        for point in points.iter().filter(|point| figure.select.takes(point)) {
            let mut label = point.clone();
            if !figure.with.is_empty() {
                label = label.with("experiment", subject.draft.spec.name.as_str());
            }
            series.insert(label.only(figure.series.iter().map(String::as_str)));
        }
    }

    let labelled = series.iter().filter(|label| !label.is_empty()).count();
    labelled + figure.overlays.len() + figure.lines.len()
}
