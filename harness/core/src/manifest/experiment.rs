//! Reads `[[experiment]]`.

use std::collections::{BTreeMap, BTreeSet};

use super::figure;
use super::keys::{DATASET, DEFAULTS, FIGURE, TABLE};
use super::metrics;
use super::reader::{Node, Table};
use super::record::record;
use super::{annotations, axes};
use crate::diagnostics::Problem;
use crate::model::{ExperimentSpec, Looks};
use crate::seeds::Scope;
use crate::size::{PerSize, Size};

/// The maximum number of replicates; more is treated as a mistake.
pub(super) const MAX_REPLICATES: i64 = 1_000_000;

/// Definitions that all experiments of a paper share.
pub(super) struct Shared<'a> {
    pub(super) metrics: BTreeMap<&'a str, Node<'a>>,
    pub(super) axes: BTreeMap<&'a str, Node<'a>>,
    pub(super) defaults: Option<Node<'a>>,
}

impl<'a> Shared<'a> {
    pub(super) fn read(file: &Table<'a>) -> Self {
        let entries = |key: &str| {
            let entries = file.entries(key, "definitions").into_iter();
            entries.map(|entry| (entry.key, entry)).collect()
        };
        let defaults = file.get("defaults");
        Self {
            metrics: entries("metrics"),
            axes: entries("axes"),
            defaults: defaults.and_then(|node| node.table(&DEFAULTS).map(|table| table.node)),
        }
    }
}

/// An experiment with its source nodes, and flags for the parts that are valid.
pub(super) struct ExperimentDraft<'a> {
    pub(super) spec: ExperimentSpec,
    pub(super) node: Node<'a>,
    /// The tables that supply its keys: its own, those inherited through `like`, then the paper's defaults.
    layers: Vec<Node<'a>>,
    /// The number of layers that are experiments.
    depth: usize,
    /// The source node of each axis.
    pub(super) axes: BTreeMap<String, Node<'a>>,
    /// Its looks, if it declares more than one.
    pub(super) looks: Option<Looks>,
    /// Axes that only controls set.
    pub(super) control_axes: Vec<String>,
    /// Metrics for which larger values are better.
    pub(super) larger_is_better: BTreeSet<String>,
    /// Whether axes and cases were read without problems.
    pub(super) grid_valid: bool,
    /// Whether the metrics were read without problems.
    pub(super) metrics_valid: bool,
    /// Whether the replicates were read without problems.
    pub(super) replicates_valid: bool,
}

impl<'a> ExperimentDraft<'a> {
    /// Creates the draft of an experiment that is derived from another table.
    pub(super) fn derived(spec: ExperimentSpec, node: Node<'a>, has_grid: bool) -> Self {
        Self {
            metrics_valid: !spec.descriptions.is_empty(),
            spec,
            node,
            layers: vec![node],
            depth: 1,
            axes: BTreeMap::new(),
            looks: None,
            control_axes: Vec::new(),
            larger_is_better: BTreeSet::new(),
            grid_valid: has_grid,
            replicates_valid: has_grid,
        }
    }

    /// Returns the node of a key, or of the experiment if the key is absent.
    pub(super) fn locate(&self, key: &str) -> Node<'a> {
        let found = self.layers.iter().find(|node| node.has(key));
        found.map_or(self.node, |node| node.child(key))
    }
}

/// Reads one experiment, which may inherit from an earlier one through `like`.
pub(super) fn experiment<'a>(
    mut table: Table<'a>,
    shared: &Shared<'a>,
    earlier: &[ExperimentDraft<'a>],
) -> ExperimentDraft<'a> {
    let node = table.node;
    let problems = node.problems;
    let own = |key: &str| node.has(key).then(|| node.child(key));
    let text = |key: &str| own(key).and_then(Node::text).unwrap_or_default().to_owned();
    let name = own("name")
        .and_then(Node::name)
        .unwrap_or_default()
        .to_owned();
    let question = text("question");
    let analysis = text("analysis");
    table.fallbacks = inherited(own("like"), earlier);
    let depth = 1 + table.fallbacks.len();
    let grid = axes::grid(&table, &shared.axes);
    table.fallbacks.extend(shared.defaults);
    let (replicates, replicates_valid) = problems.track(|| {
        axes::per_size(table.require("replicates")?, |node| {
            let count = node.integer(1, MAX_REPLICATES);
            count.map(|count| count as u32)
        })
    });
    let (metrics, metrics_valid) = problems.track(|| metrics::metrics(&table, &shared.metrics));
    let record = record(&table, metrics.declared.curves.is_empty() && metrics_valid);
    let streams = table.get("streams").map(streams).unwrap_or_default();
    let (datasets, mut min_sizes) = datasets(&table);
    let sizes = [Size::Quick, Size::Paper, Size::Large].map(|size| (size.name(), size));
    let from = table.get("from").and_then(|node| node.word(&sizes));
    min_sizes.extend(from.map(|size| (String::new(), size)));
    let mut spec = ExperimentSpec {
        runs: table.optional_name("runs").unwrap_or_else(|| name.clone()),
        name,
        question,
        analysis,
        axes: grid.axes,
        cases: grid.cases,
        replicates: replicates.unwrap_or(PerSize::same(1)),
        paired: Vec::new(),
        streams,
        datasets,
        later: min_sizes,
        metrics: metrics.declared,
        descriptions: metrics.descriptions,
        record,
        figures: Vec::new(),
        tables: Vec::new(),
    };
    spec.paired = match table.get("paired") {
        Some(_) => table.names("paired"),
        None => default_paired_axes(&spec),
    };
    let figures = table.tables("figures", &FIGURE).into_iter();
    spec.figures = figures.map(|table| figure::figure(&table, &spec)).collect();
    let tables = table.tables("tables", &TABLE).into_iter();
    spec.tables = tables.map(|table| figure::table(&table)).collect();
    let looks = annotations::looks(&table);
    if let Some(looks) = looks {
        for size in Size::ALL {
            let first = *spec.replicates.at(size);
            spec.replicates.set(size, looks.last(size, first));
        }
    }
    ExperimentDraft {
        spec,
        node,
        looks,
        control_axes: table.names("control-axes"),
        depth,
        layers: std::iter::once(node).chain(table.fallbacks).collect(),
        axes: grid.axis_nodes,
        larger_is_better: metrics.larger_is_better,
        grid_valid: grid.valid,
        metrics_valid,
        replicates_valid,
    }
}

/// Returns the experiments inherited through `like`, nearest first.
fn inherited<'a>(like: Option<Node<'a>>, earlier: &[ExperimentDraft<'a>]) -> Vec<Node<'a>> {
    let Some(name) = like.and_then(|node| Some((node, node.name()?))) else {
        return Vec::new();
    };
    let (location, name) = name;
    let Some(other) = earlier.iter().find(|other| other.spec.name == name) else {
        let names = earlier.iter().map(|other| other.spec.name.as_str());
        let problem = Problem::unknown(location.span, "experiment", name, names);
        location.push(problem.note("`like` must name an earlier experiment"));
        return Vec::new();
    };
    other.layers[..other.depth].to_vec()
}

/// Returns the axes that no stream depends on, if the experiment has streams.
fn default_paired_axes(spec: &ExperimentSpec) -> Vec<String> {
    if spec.streams.is_empty() {
        return Vec::new();
    }
    let listed = |axis: &str| {
        spec.streams.values().any(|scope| match scope {
            Scope::Axes(axes) => axes.iter().any(|name| name == axis),
            Scope::Paper | Scope::Experiment => false,
        })
    };
    let names = spec.axis_names().into_iter();
    names
        .filter(|name| !listed(name))
        .map(str::to_owned)
        .collect()
}

/// Reads `streams = { label = "paper" | "experiment" | [axes] }`.
fn streams(node: Node<'_>) -> BTreeMap<String, Scope> {
    let words = [("paper", Scope::Paper), ("experiment", Scope::Experiment)];
    let mut streams = BTreeMap::new();
    for entry in node.entries("scopes") {
        entry.key_is_name();
        let scope = if entry.value.is_array() {
            if entry.items().is_empty() {
                let problem = Problem::new(entry.span, "the scope has no axes");
                entry.push(problem.label("write `\"experiment\"`"));
            }
            let names = entry.items().into_iter().filter_map(Node::name);
            Some(Scope::Axes(names.map(str::to_owned).collect()))
        } else {
            let text = entry.value.as_str();
            let found = words.iter().find(|(word, _)| Some(*word) == text);
            if found.is_none() {
                let message = format!("`{}` has an invalid scope", entry.key);
                let note = "allowed: \"paper\", \"experiment\", or an array of axes";
                entry.push(Problem::new(entry.span, message).note(note));
            }
            found.map(|(_, scope)| scope.clone())
        };
        if let Some(scope) = scope {
            streams.insert(entry.key.to_owned(), scope);
        }
    }
    streams
}

/// Reads the dataset names, which may begin with a digit, and the minimum size that reads each.
fn datasets(table: &Table<'_>) -> (Vec<String>, BTreeMap<String, Size>) {
    let sizes = [Size::Quick, Size::Paper, Size::Large].map(|size| (size.name(), size));
    let items = table.get("datasets").map(Node::items).unwrap_or_default();
    let mut names: Vec<String> = Vec::new();
    let mut min_sizes = BTreeMap::new();
    for item in items {
        let (name, from) = if item.value.is_table() {
            let Some(table) = item.table(&DATASET) else {
                continue;
            };
            (
                table.line("name"),
                table.get("from").and_then(|node| node.word(&sizes)),
            )
        } else {
            (item.line().unwrap_or_default().to_owned(), None)
        };
        if names.contains(&name) {
            item.problem(format!("`{name}` appears twice in `datasets`"));
        }
        min_sizes.extend(from.map(|from| (name.clone(), from)));
        if !name.is_empty() {
            names.push(name);
        }
    }
    (names, min_sizes)
}
