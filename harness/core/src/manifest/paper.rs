//! Reads the top level of a manifest, and `[paper]`.

use std::collections::BTreeMap;

use super::claim::{self, ClaimDraft};
use super::experiment::{self, ExperimentDraft, Shared};
use super::keys::{COVERAGE, DEVIATION, FILE, PAPER};
use super::reader::{Node, Table};
use super::worker;
use super::{annotations, answers, details};
use crate::diagnostics::Problem;
use crate::model::{
    Annotations, Covered, Deviation, Imported, Manifest, Model, PaperInfo, RESERVED, Rules,
};

/// The version of the format that this program reads.
const SCHEMA: i64 = 2;

/// The manifest before validation, with the source nodes that later checks need.
pub(super) struct Draft<'a> {
    /// The plain fields, except the lists below.
    pub(super) manifest: Manifest,
    pub(super) annotations: Annotations,
    pub(super) node: Node<'a>,
    pub(super) coverage: Vec<(Covered, Node<'a>)>,
    pub(super) experiments: Vec<ExperimentDraft<'a>>,
    pub(super) claims: Vec<ClaimDraft<'a>>,
    pub(super) deviations: Vec<(Deviation, Node<'a>)>,
}

impl<'a> Draft<'a> {
    fn empty(node: Node<'a>) -> Self {
        Self {
            manifest: Manifest::default(),
            annotations: Annotations::default(),
            node,
            coverage: Vec::new(),
            experiments: Vec::new(),
            claims: Vec::new(),
            deviations: Vec::new(),
        }
    }

    /// Assembles the model, which is valid only if no problem was found.
    pub(super) fn model(&self) -> Model<'static> {
        let claims = self.claims.iter().map(|draft| {
            let mut claim = draft.claim.clone();
            let tests = draft.tests.iter();
            claim.tests.extend(tests.map(|draft| draft.test.clone()));
            let controls = draft.controls.iter();
            claim.controls = controls.map(|draft| draft.control.clone()).collect();
            claim
        });
        let own_data = self.annotations.own_data.as_ref();
        let experiments = self.experiments.iter();
        let experiments =
            experiments.filter(|it| own_data.is_none_or(|own| own.experiment != it.spec.name));
        let deviations = self.deviations.iter();
        let coverage = self.coverage.iter();
        let manifest = Manifest {
            coverage: coverage.map(|(item, _)| item.clone()).collect(),
            experiments: experiments.map(|draft| draft.spec.clone()).collect(),
            claims: claims.collect(),
            deviations: deviations.map(|(item, _)| item.clone()).collect(),
            ..self.manifest.clone()
        };
        Model::from_parts(manifest, self.annotations.clone())
    }

    /// Returns the experiment with this name.
    pub(super) fn experiment(&self, name: &str) -> Option<&ExperimentDraft<'a>> {
        self.experiments
            .iter()
            .find(|draft| draft.spec.name == name)
    }
}

/// Reads the whole file. `default_slug` is used if it names no slug.
pub(super) fn draft<'a>(
    node: Node<'a>,
    default_slug: &str,
    imported: Option<&Imported>,
) -> Draft<'a> {
    let mut draft = Draft::empty(node);
    let Some(file) = node.table(&FILE) else {
        return draft;
    };
    if let Some(schema) = file.get("schema")
        && schema
            .integer(0, i64::MAX)
            .is_some_and(|found| found != SCHEMA)
    {
        let problem = Problem::new(schema.span, "unknown version of the format");
        node.push(problem.note(format!("this program reads schema {SCHEMA}")));
    }
    let mut notes = Annotations::default();
    if let Some(paper) = file.get("paper").and_then(|node| node.table(&PAPER)) {
        draft.manifest.paper = info(&paper, default_slug);
        annotations::paper(&paper, &mut notes);
    }
    if node.has("race") || node.has("study") {
        let reason = "is only for papers, not for a race or a study";
        super::reader::forbid(node.child("paper"), &["native-arithmetic"], reason);
    }
    draft.manifest.worker = file.get("worker").map(worker::read);
    draft.manifest.names = lines(&file, "names");
    draft.manifest.units = lines(&file, "units");
    notes.axis_help = lines(&file, "axis-help");
    let coverage = file.tables("coverage", &COVERAGE).into_iter();
    draft.coverage = coverage.map(|table| covered(&table)).collect();
    if let Some((study, worker, experiment)) =
        super::study::read(node, imported, &draft.manifest.names)
    {
        super::study::keep_hyphens(&experiment.spec, &mut draft.manifest.names);
        notes.study = Some(study);
        draft.manifest.worker = Some(worker);
        draft.experiments.push(experiment);
    } else {
        file.demand(&["experiment"]);
    }
    if let Some(imported) = imported {
        draft.manifest.set_imported(imported);
    }
    let shared = Shared::read(&file);
    for table in file.tables("experiment", &super::keys::EXPERIMENT) {
        let source = table.node;
        let is_on_request = table.get("on-request").and_then(Node::flag) == Some(true);
        let next = experiment::experiment(table, &shared, &draft.experiments);
        if is_on_request {
            draft.manifest.set_on_request(&next.spec.name);
        }
        annotations::experiment(source, &next.spec, &mut notes);
        let looks = next.looks.map(|looks| (next.spec.name.clone(), looks));
        notes.looks.extend(looks);
        draft.experiments.push(next);
    }
    for table in file.tables("claim", &super::keys::CLAIM) {
        let mut next = claim::claim(&table, &shared, &draft.experiments);
        let mut rules = super::study::scoring::rules(&table, notes.study.as_ref());
        if table.node.has("test") {
            let number = draft.claims.len() + 1;
            claim::complete_one_line(
                &mut next.claim,
                number,
                &table,
                &draft.experiments,
                notes.study.as_ref(),
                &mut rules,
            );
            notes.one_line_claims.push(next.claim.id.clone());
        }
        if rules != Rules::default() {
            notes.rules.insert(next.claim.id.clone(), rules);
        }
        annotations::claim(&table, &next.claim.id, &mut notes);
        draft.claims.push(next);
    }
    // Read after the claims, which cannot refer to an experiment that the paper's own run lacks.
    let own_data = file.get("own-data");
    let own_data =
        own_data.and_then(|node| super::own_data::read(node, &shared, &draft.experiments));
    if let Some((own_data, experiment)) = own_data {
        notes.own_data = Some(own_data);
        draft.experiments.push(experiment);
    }
    revisions(&file, &draft.claims, &mut notes);
    details::check(&file, &draft.claims);
    let race = file.get("race");
    notes.race = race.and_then(|node| super::race::read(node, &draft.experiments));
    notes.statements = super::statement::statements(&file);
    notes.published = annotations::published(&file);
    if notes.scopes.iter().any(Option::is_some) {
        notes.scoped_claims = draft.claims.len();
    }
    draft.annotations = notes;
    let deviations = file.tables("deviation", &DEVIATION).into_iter();
    draft.deviations = deviations.map(|table| claim::deviation(&table)).collect();
    let experiments = node.child("experiment").value.as_array();
    if node.has("experiment") && experiments.is_some_and(|array| array.is_empty()) {
        node.problem("the manifest needs an [[experiment]]");
    }
    draft
}

/// Reads the revisions that stand apart from their claims, as `[[revised.ID]]`.
fn revisions(file: &Table<'_>, claims: &[ClaimDraft<'_>], into: &mut Annotations) {
    let ids = || claims.iter().map(|draft| draft.claim.id.as_str());
    for entry in file.entries("revised", "revisions") {
        if !ids().any(|id| id == entry.key) {
            entry.push(Problem::unknown(entry.key_span, "claim", entry.key, ids()));
        }
        annotations::revisions(entry, entry.key, into);
    }
}

/// Reads a table of single-line strings.
fn lines(file: &Table<'_>, key: &str) -> BTreeMap<String, String> {
    let entries = file.entries(key, "names").into_iter();
    let line = |entry: Node<'_>| {
        if entry.key.starts_with(RESERVED) {
            entry.problem("a name cannot start with a NUL character");
            return None;
        }
        Some((entry.key.to_owned(), entry.line()?.to_owned()))
    };
    entries.filter_map(line).collect()
}

/// Reads `[paper]`.
fn info(table: &Table<'_>, default_slug: &str) -> PaperInfo {
    let authors = table.get("authors").and_then(|node| {
        let items = node.array("names")?;
        if items.is_empty() {
            node.problem("`authors` must name at least one");
        }
        let names = items.into_iter().filter_map(Node::text);
        Some(names.map(str::to_owned).collect())
    });
    let links = table.entries("links", "addresses").into_iter();
    let link = |entry: Node<'_>| Some((entry.key.to_owned(), entry.text()?.to_owned()));
    let year = table.get("year").and_then(|node| node.integer(1500, 2500));
    PaperInfo {
        slug: slug(table, default_slug),
        title: table.text("title"),
        authors: authors.unwrap_or_default(),
        year: year.unwrap_or_default(),
        venue: table.text("venue"),
        links: links.filter_map(link).collect(),
        basis: table.get("basis").map(Node::basis).unwrap_or_default(),
        says: table.text("says"),
        summary: table.text("summary"),
        answers: table.get("answers").and_then(answers::answers),
        lead: table.get("lead").and_then(answers::lead),
        formula: table.get("formula").and_then(answers::formula),
    }
}

/// Reads the slug, which names the paper's folder, package and report.
fn slug(table: &Table<'_>, default_slug: &str) -> String {
    let node = table.get("slug");
    let text = node
        .map_or(Some(default_slug), Node::text)
        .unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if !text.chars().all(is_allowed) {
        let location = node.unwrap_or(table.node);
        let problem = Problem::new(location.span, format!("`{text}` is not a slug"));
        location.push(problem.note("slugs are lower-case letters, digits and hyphens"));
    }
    text.to_owned()
}

/// Reads one `[[coverage]]` entry.
fn covered<'a>(table: &Table<'a>) -> (Covered, Node<'a>) {
    let claims = table
        .get("claims")
        .map(|node| node.distinct_strings(Node::line));
    let covered = Covered {
        sentence: table.text("sentence"),
        claims: claims.unwrap_or_default(),
        untested: table.optional_text("untested"),
    };
    if covered.claims.is_empty() && !table.node.has("untested") {
        let problem = Problem::new(
            table.node.span,
            "this sentence has neither claims nor a reason",
        );
        let note = "give the `claims` that test it, or `untested = \"reason\"`";
        table.node.push(problem.note(note));
    }
    (covered, table.node)
}
