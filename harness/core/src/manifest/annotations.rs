//! Reads the keys that make up [`Annotations`].

use super::axes::per_size;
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
    let list = |key: &str| table.get(key).map(|node| node.distinct_strings(Node::line));
    let featured = table.get("featured").and_then(|node| node.integer(1, 1000));
    let validated = table
        .get("validated")
        .map(|node| node.distinct_strings(Node::text));
    let first_seed = table.get("first-stability-seed");
    let first_seed = first_seed.and_then(|node| node.integer(0, 1_000_000));
    into.first_stability_seed = first_seed.unwrap_or(0) as u32;
    into.native_arithmetic = table.get("native-arithmetic").and_then(native_arithmetic);
    let seed = table.get("confirmation-seed");
    let seed = seed.and_then(|node| node.integer(0, i64::MAX));
    into.confirmation_seed = seed.map(i64::unsigned_abs);
    into.topic = table.line("topic");
    into.keywords = list("keywords").unwrap_or_default();
    into.featured = featured.map(|rank| rank as u32);
    into.races = table.names("races");
    into.explanation = super::statement::explanation(table);
    into.intro = table.text("intro");
    into.validated = validated.unwrap_or_default();
    if let Some(scope) = table.get("scope").and_then(|node| node.table(&SCOPE)) {
        into.scopes = scopes(&scope);
    }
}

/// Reads `native-arithmetic`.
fn native_arithmetic(node: Node<'_>) -> Option<NativeArithmetic> {
    let table = node.table(&NATIVE_ARITHMETIC)?;
    let (relative, absolute) = (table.get("relative")?, table.get("absolute"));
    let terms = (
        relative.number()?,
        absolute.map_or(Some(0.0), Node::number)?,
    );
    // A relative tolerance of 1 would accept any two numbers of one sign.
    if !(terms.0 > 0.0 && terms.0 < 1.0) {
        relative.problem("`relative` must lie between 0 and 1, such as 1e-9");
    }
    if let Some(absolute) = absolute.filter(|_| !(0.0..f64::INFINITY).contains(&terms.1)) {
        absolute.problem("`absolute` must be finite and at least 0, such as 1e-12");
    }
    Some(NativeArithmetic::new(terms.0, terms.1))
}

/// Reads `scope` and returns its value at each size.
fn scopes(table: &Table<'_>) -> [Option<Scope>; 4] {
    let sizes = [Size::Quick, Size::Paper, Size::Large].map(|size| (size.name(), size));
    let from = table.get("from").and_then(|node| node.word(&sizes));
    let keys = ["stand-ins", "as-published", "not-run", "from"];
    let stand_ins = || Scope::StandIns(table.text("stand-ins"));
    let as_published = || Scope::AsPublished(table.text("as-published"));
    let not_run = || Scope::NotRun(table.text("not-run"));
    let by_size = |below: Scope, above: Scope| {
        Size::ALL.map(|size| Some(if size < from? { &below } else { &above }.clone()))
    };
    let everywhere = |scope: Scope| Size::ALL.map(|_| Some(scope.clone()));
    match keys.map(|key| table.node.has(key)) {
        [true, false, false, false] => everywhere(stand_ins()),
        [false, true, false, false] => everywhere(as_published()),
        [false, false, true, false] => everywhere(not_run()),
        [true, true, false, true] => by_size(stand_ins(), as_published()),
        [true, false, true, true] => by_size(not_run(), stand_ins()),
        [false, true, true, true] => by_size(not_run(), as_published()),
        _ => {
            let problem = Problem::new(table.node.span, "`scope` must state exactly one scope");
            table.node.push(problem.note(
                "give one of `stand-ins`, `as-published` and `not-run`, or two of them with `from`",
            ));
            Default::default()
        }
    }
}

/// Reads `[[published]]`.
pub(super) fn published(file: &Table<'_>) -> Vec<Published> {
    let row = |table: Table<'_>| {
        let ours = table.get("ours").filter(|node| sentence(*node).is_some());
        let ours = ours.and_then(Node::text).unwrap_or_default();
        Published {
            what: table.text("what"),
            source: table.text("source"),
            value: table.line("value"),
            note: table.text("note"),
            ours: ours.trim().to_owned(),
            within: table.get("within").and_then(tolerance),
        }
    };
    let tables = file.tables("published", &PUBLISHED);
    tables.into_iter().map(row).collect()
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
    let items = node.items().into_iter();
    for item in items.filter_map(|item| item.table(&REVISION)) {
        let revisions = into.revised.entry(id.to_owned()).or_default();
        revisions.push(Revision {
            change: item.text("change"),
            earlier_criterion: item.text("earlier-criterion"),
            earlier_result: item.text("earlier-result"),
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

/// Reads an experiment's `chance`, and notes the scales that its figures declare.
pub(super) fn experiment(node: Node<'_>, spec: &ExperimentSpec, into: &mut Annotations) {
    let name = &spec.name;
    let metrics = || {
        spec.metrics
            .curves
            .iter()
            .chain(&spec.metrics.scalars)
            .map(String::as_str)
    };
    let levels = node
        .has("chance")
        .then(|| node.child("chance").entries("numbers"));
    for entry in levels.unwrap_or_default() {
        if !metrics().any(|metric| metric == entry.key) {
            entry.push(Problem::unknown(
                entry.key_span,
                "metric",
                entry.key,
                metrics(),
            ));
        }
        if let Some(level) = entry.number() {
            into.chance
                .insert(format!("{name}.{}", entry.key), level.to_bits());
        }
    }
    for (table, figure) in node.child("figures").items().iter().zip(&spec.figures) {
        for key in ["x-scale", "y-scale"] {
            if table.child(key).value.as_str() == Some("log") {
                into.log_scales.push(format!("{name}.{}.{key}", figure.id));
            }
        }
    }
}

/// Reads `looks` and `looks-taken` of an experiment; `None` for a single look.
pub(super) fn looks(table: &Table<'_>) -> Option<Looks> {
    let looks = table.get("looks");
    let declared = looks.map_or(Some(1), |node| node.integer(1, MAX_LOOKS))?;
    let taken = table.get("looks-taken");
    let taken = taken.and_then(|node| per_size(node, |node| node.integer(1, declared)));
    (declared > 1).then(|| Looks {
        declared: declared as u32,
        planned: Size::ALL.map(|size| taken.as_ref().map_or(1, |taken| *taken.at(size) as u32)),
    })
}
