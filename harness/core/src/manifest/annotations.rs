//! Reads the keys that make up [`Annotations`].

use super::axes::{min_size, per_size, values};
use super::keys::{NATIVE_ARITHMETIC, PUBLISHED, REVISION, SCOPE};
use super::reader::{Node, Table};
use super::sentence::sentence;
use crate::diagnostics::Problem;
use crate::model::{
    Annotations, ExperimentSpec, Looks, NativeArithmetic, Published, Revision, Scope,
};
use crate::size::Size;

/// The last of eight looks has 128 times the replicates of the first.
const MAX_LOOKS: i64 = 8;

/// Reads the annotations in `[paper]`.
pub(super) fn paper(table: &Table<'_>, into: &mut Annotations) {
    into.topic = table.line("topic");
    into.keywords = table.lines("keywords");
    into.featured = table.integer("featured", 1, 1000).map(|rank| rank as u32);
    into.races = table.names("races");

    let first_seed = table.integer("first-stability-seed", 0, 1_000_000);
    into.first_stability_seed = first_seed.unwrap_or(0) as u32;
    into.confirmation_seed = table
        .integer("confirmation-seed", 0, i64::MAX)
        .map(i64::unsigned_abs);
    into.native_arithmetic = table.get("native-arithmetic").and_then(native_arithmetic);

    into.explanation = super::statement::explanation(table);
    into.intro = table.text("intro");
    if let Some(node) = table.get("validated") {
        into.validated = node.distinct_strings(Node::text);
    }
    if let Some(scope) = table.get("scope").and_then(|node| node.table(&SCOPE)) {
        into.scopes = scopes(&scope);
    }
}

/// Reads `native-arithmetic`.
fn native_arithmetic(node: Node<'_>) -> Option<NativeArithmetic> {
    let table = node.table(&NATIVE_ARITHMETIC)?;
    let relative = table.get("relative")?.number()?;
    let absolute = table.get("absolute").map_or(Some(0.0), Node::number)?;

    // A relative tolerance of 1 would accept any two numbers of one sign.
    if !(relative > 0.0 && relative < 1.0) {
        node.child("relative")
            .problem("`relative` must lie between 0 and 1, such as 1e-9");
    }
    if !(0.0..f64::INFINITY).contains(&absolute) {
        node.child("absolute")
            .problem("`absolute` must be finite and at least 0, such as 1e-12");
    }
    Some(NativeArithmetic::new(relative, absolute))
}

/// Reads `scope` and returns its value at each size.
fn scopes(table: &Table<'_>) -> [Option<Scope>; 4] {
    let from = min_size(table);
    let stand_ins = || Scope::StandIns(table.text("stand-ins"));
    let as_published = || Scope::AsPublished(table.text("as-published"));
    let not_run = || Scope::NotRun(table.text("not-run"));

    let given: Vec<&str> = ["not-run", "stand-ins", "as-published", "from"]
        .into_iter()
        .filter(|key| table.node.has(key))
        .collect();
    match given[..] {
        ["not-run"] => at_every_size(&not_run()),
        ["stand-ins"] => at_every_size(&stand_ins()),
        ["as-published"] => at_every_size(&as_published()),
        ["not-run", "stand-ins", "from"] => switch_at(from, &not_run(), &stand_ins()),
        ["not-run", "as-published", "from"] => switch_at(from, &not_run(), &as_published()),
        ["stand-ins", "as-published", "from"] => switch_at(from, &stand_ins(), &as_published()),
        _ => {
            let problem = Problem::new(table.node.span, "`scope` must state exactly one scope");
            table.node.push(problem.note(
                "give one of `stand-ins`, `as-published` and `not-run`, or two of them with `from`",
            ));
            Default::default()
        }
    }
}

fn at_every_size(scope: &Scope) -> [Option<Scope>; 4] {
    Size::ALL.map(|_| Some(scope.clone()))
}

/// Returns `small` below the size `from`, and `large` from there on.
fn switch_at(from: Option<Size>, small: &Scope, large: &Scope) -> [Option<Scope>; 4] {
    Size::ALL.map(|size| {
        let scope = if size < from? { small } else { large };
        Some(scope.clone())
    })
}

/// Reads `[[published]]`.
pub(super) fn published(file: &Table<'_>) -> Vec<Published> {
    let mut rows = Vec::new();
    for table in file.tables("published", &PUBLISHED) {
        let ours = table.get("ours").filter(|node| sentence(*node).is_some());
        let ours = ours.and_then(Node::text).unwrap_or_default();
        rows.push(Published {
            what: table.text("what"),
            source: table.text("source"),
            value: table.line("value"),
            note: table.text("note"),
            ours: ours.trim().to_owned(),
            within: table.get("within").and_then(tolerance),
        });
    }
    rows
}

/// Reads `within` of a published number or of `[own-data]`.
pub(super) fn tolerance(node: Node<'_>) -> Option<[u64; 2]> {
    let ends = node.array("numbers")?.into_iter().map(Node::number);
    match ends.collect::<Option<Vec<f64>>>()?[..] {
        [low, high] if low <= high => Some([low, high].map(f64::to_bits)),
        _ => {
            node.problem("`within` needs two numbers, the lower one first");
            None
        }
    }
}

/// Appends one or several revisions of the claim `id`.
pub(super) fn revisions(node: Node<'_>, id: &str, into: &mut Annotations) {
    for item in node.items() {
        let Some(item) = item.table(&REVISION) else {
            continue;
        };
        let revisions = into.revised.entry(id.to_owned()).or_default();
        revisions.push(Revision {
            change: item.text("change"),
            earlier_criterion: item.text("earlier-criterion"),
            earlier_result: item.text("earlier-result"),
            has_failed: item.flag("failed"),
        });
    }
}

/// Reads `revised`, `reclassified`, `superseded-by`, `withdrawn` and `detached` of the claim `id`.
pub(super) fn claim(table: &Table<'_>, id: &str, into: &mut Annotations) {
    if let Some(node) = table.get("revised") {
        revisions(node, id, into);
    }
    if let Some(successor) = table.get("superseded-by").and_then(Node::line) {
        into.superseded.insert(id.to_owned(), successor.to_owned());
    }
    if let Some(reason) = table.optional_text("withdrawn") {
        into.withdrawn.insert(id.to_owned(), reason);
    }
    if let Some(reason) = table.optional_text("detached") {
        into.detached.insert(id.to_owned(), reason);
    }
    if let Some(reason) = table.optional_text("expects-failed-runs") {
        into.expects_failed_runs.insert(id.to_owned(), reason);
    }
    if let Some(reason) = table.optional_text("reclassified") {
        into.reclassified.insert(id.to_owned(), reason);
    }
}

/// Reads an experiment's `note` and `chance`, and the scales and points that its figures declare.
pub(super) fn experiment(node: Node<'_>, spec: &ExperimentSpec, into: &mut Annotations) {
    if let Some(note) = node.get("note").and_then(Node::text) {
        into.notes.insert(spec.name.clone(), note.trim().to_owned());
    }
    if let Some(levels) = node.get("chance") {
        chance_levels(levels, spec, into);
    }

    for (table, figure) in node.child("figures").items().iter().zip(&spec.figures) {
        if let Some(points) = table.get("points").and_then(values) {
            let points = points.iter().map(ToString::to_string).collect();
            into.points
                .insert(format!("{}.{}", spec.name, figure.id), points);
        }
        for key in ["x-scale", "y-scale"] {
            if table.child(key).value.as_str() == Some("log") {
                into.log_scales
                    .push(format!("{}.{}.{key}", spec.name, figure.id));
            }
        }
    }
}

/// Reads `chance`, the value of each metric under guessing.
fn chance_levels(node: Node<'_>, spec: &ExperimentSpec, into: &mut Annotations) {
    let metrics: Vec<&str> = spec
        .metrics
        .curves
        .iter()
        .chain(&spec.metrics.scalars)
        .map(String::as_str)
        .collect();

    for entry in node.entries("numbers") {
        if !metrics.contains(&entry.key) {
            let known = metrics.iter().copied();
            entry.push(Problem::unknown(entry.key_span, "metric", entry.key, known));
        }
        if let Some(level) = entry.number() {
            into.chance
                .insert(format!("{}.{}", spec.name, entry.key), level.to_bits());
        }
    }
}

/// Reads `looks` and `looks-taken` of an experiment; `None` for a single look.
pub(super) fn looks(table: &Table<'_>) -> Option<Looks> {
    let declared = match table.get("looks") {
        Some(node) => node.integer(1, MAX_LOOKS)?,
        None => 1,
    };
    let taken = table
        .get("looks-taken")
        .and_then(|node| per_size(node, |node| node.integer(1, declared)));

    (declared > 1).then(|| Looks {
        declared: declared as u32,
        planned: Size::ALL.map(|size| taken.as_ref().map_or(1, |taken| *taken.at(size) as u32)),
    })
}
