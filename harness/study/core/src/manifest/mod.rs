//! Reads `[study]`, and derives a worker and an experiment from it.

mod columns;
mod grid;
mod guesses;
// This table has one key per entry; `rustfmt` would put each field on its own line.
#[rustfmt::skip]
mod keys;
mod one_line;
mod scoring;
mod table;
mod targets;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use harness_core::diagnostics::Problem;
use harness_core::manifest::keys::Form;
use harness_core::manifest::plugin::{
    DIRECTIONS, Draft, ExperimentDraft, MAX_REPLICATES, Node, RESERVED, Table, forbid, inspect,
    replicates,
};
use harness_core::manifest::{ExperimentSpec, Figure, ImportedData, Plugin, Worker};
use harness_core::seeds::Scope;
use harness_core::size::{PerSize, Size};
use toml::de::DeTable;

use self::keys::STUDY;
use crate::model::{Field, Imported, StepLine, Study};

const DEFAULT_REPLICATES: u32 = 5;
/// The number of metrics whose curves are drawn.
const MAX_FIGURES: usize = 4;
/// The keys that a table has no use for.
const COMMAND_KEYS: [&str; 12] = [
    "step-line",
    "pattern",
    "replicates",
    "folder",
    "sources",
    "version",
    "timeout",
    "failures",
    "devices",
    "seeds",
    "shared",
    "ignored-variables",
];

/// The reader of `[study]`.
#[derive(Clone, Copy, Debug)]
pub struct StudyPlugin;

impl Plugin for StudyPlugin {
    fn key(&self) -> &'static str {
        Study::KEY
    }

    fn form(&self) -> &'static Form {
        &STUDY
    }

    fn expand(&self, draft: &mut Draft<'_>, imported: Option<&ImportedData>) {
        let imported = imported.and_then(ImportedData::downcast_ref);
        let manifest = &mut draft.manifest;
        if let Some((study, worker, experiment)) = read(draft.node, imported, &manifest.names) {
            keep_hyphens(&experiment.spec, &mut manifest.names);
            manifest.table = Some(Box::new(study));
            manifest.worker = Some(worker);
            draft.experiments.push(experiment);
        }
    }

    fn complete(&self, draft: &mut Draft<'_>) {
        let keys = [
            "intro",
            "result",
            "method-heading",
            "why",
            "discussion",
            "trust",
            "try",
        ];
        let reason = "does not appear on a study's page; move its text to `summary`";
        forbid(draft.node.child("paper"), &keys, reason);
    }

    fn worker(&self, file: Node<'_>) -> Option<Worker> {
        let worker = read(file, None, &BTreeMap::new()).map(|(_, worker, _)| worker);
        Some(worker.unwrap_or_default())
    }
}

/// Returns a manifest's `[study]`. The manifest need not be valid.
pub fn study(text: &str) -> Option<Study> {
    inspect(text, |file| {
        read(file, None, &BTreeMap::new()).map(|(study, ..)| study)
    })
}

/// Reads the study of a file, if it has one. A table's grid is unknown without `imported`.
fn read<'a>(
    file: Node<'a>,
    imported: Option<&Imported>,
    names: &BTreeMap<String, String>,
) -> Option<(Study, Worker, ExperimentDraft<'a>)> {
    let table = file.get(Study::KEY)?.table(&STUDY)?;
    forbid(
        file,
        &["worker", "experiment", "race"],
        "cannot be combined with [study]",
    );

    let line = |key| table.get(key).and_then(Node::line).map(str::to_owned);
    let mut study = Study {
        names: names.clone(),
        folder: line("folder").unwrap_or_else(|| ".".to_owned()),
        results: table.line("results"),
        seed: line("seed"),
        step: line("step"),
        metrics: metrics(&table),
        targets: targets::fields(file),
        ..Study::default()
    };
    let mut spec = ExperimentSpec {
        name: Study::EXPERIMENT.to_owned(),
        runs: Study::EXPERIMENT.to_owned(),
        ..ExperimentSpec::default()
    };

    let has_command = table.node.has("command");
    let ((), is_valid) = file.problems.track(|| {
        guesses::read(&table, &mut study);
        if has_command {
            read_command(&table, &mut study, &mut spec);
        } else {
            read_table(&table, imported, &mut study, &mut spec);
        }
        tasks::read(&table, &mut study, &spec);
    });
    study.scoring = scoring::defaults(&table, &study.with_targets().metrics);
    declare_metrics(&study, &mut spec);

    let has_grid = is_valid && (has_command || imported.is_some());
    let mut draft = ExperimentDraft::derived(spec, table.node, has_grid);
    draft.spec.maximised = study
        .metrics
        .iter()
        .filter(|metric| metric.higher_is_better)
        .map(|metric| metric.name.clone())
        .collect();

    let worker = worker(&table, &study);
    Some((study, worker, draft))
}

/// Makes each value its own display name. By default, pages would replace its hyphens by spaces.
fn keep_hyphens(spec: &ExperimentSpec, names: &mut BTreeMap<String, String>) {
    for axis in spec.axis_names() {
        let values = Size::ALL
            .into_iter()
            .flat_map(|size| spec.axis_values(axis, size));
        for text in values.filter_map(|value| value.as_text().map(str::to_owned)) {
            if text.contains('-') {
                names.entry(text.clone()).or_insert(text);
            }
        }
    }
}

/// Creates a field whose name is neither reserved nor taken.
fn new_field(column: &str, taken: &[Field]) -> Field {
    let mut name = Field::name_of(column);
    while ["", "step"].contains(&name.as_str())
        || RESERVED.contains(&name.as_str())
        || taken.iter().any(|other| other.name == name)
    {
        name = Field::name_of(&format!("{name} value"));
    }
    Field {
        name,
        column: column.to_owned(),
        ..Field::default()
    }
}

fn metrics(table: &Table<'_>) -> Vec<Field> {
    let Some(node) = table.get("metrics") else {
        return Vec::new();
    };
    if node.value.as_table().is_none_or(DeTable::is_empty) {
        node.reject(
            "`metrics` must name the metrics, and which values are better",
            "such as `metrics = { val_loss = \"lower\", \"test/acc\" = \"higher\" }`",
        );
        return Vec::new();
    }

    let mut fields = Vec::new();
    for (column, entry) in grid::flat_entries(node) {
        let higher_is_better = entry.word(&DIRECTIONS) == Some(true);
        fields.push(Field {
            higher_is_better,
            ..new_field(&column, &fields)
        });
    }
    fields
}

/// Reads the keys of a command.
fn read_command(table: &Table<'_>, study: &mut Study, spec: &mut ExperimentSpec) {
    read_replicates(table, study, spec);

    let node = table.node.child("command");
    match node.text().map(Study::split) {
        Some(Ok(words)) => study.command = words,
        Some(Err(message)) => return node.problem(message),
        None => return,
    }
    read_run_options(table, study);
    if let Some(node) = table.get("step-line") {
        study.step_lines = step_lines(node, &study.metrics);
    }

    if let Some(patterns) = table.get("pattern") {
        study.patterns = patterns.distinct_strings(Node::text);
        check_patterns(table, study);
    }
    if let Some(axes) = table.get("axes") {
        grid::read(axes, study, spec);
    }
    spec.paired = spec.axis_names().into_iter().map(str::to_owned).collect();
    check_placeholders(table, study);
}

/// Reads `step-line`, which is one word for all metrics or a table of some.
fn step_lines(node: Node<'_>, metrics: &[Field]) -> BTreeMap<String, StepLine> {
    let words = StepLine::ALL.map(|line| (line.name(), line));
    let columns = metrics.iter().map(|metric| metric.column.as_str());
    if node.value.as_table().is_none() {
        let line = node.word(&words);
        return columns
            .filter_map(|column| Some((column.to_owned(), line?)))
            .collect();
    }

    let mut lines = BTreeMap::new();
    for (column, entry) in grid::flat_entries(node) {
        if !columns.clone().any(|known| known == column) {
            entry.unknown("metric", &column, columns.clone());
        }
        lines.extend(entry.word(&words).map(|line| (column, line)));
    }
    lines
}

/// Reads `replicates` and `seeds` of a command.
fn read_replicates(table: &Table<'_>, study: &mut Study, spec: &mut ExperimentSpec) {
    forbid(
        table.node,
        &["seed"],
        "names a table's column; a command takes `{seed}`, and `replicates` or `seeds`",
    );

    let replicates = table.get("replicates").and_then(replicates);
    study.seeds = table.get("seeds").map(seeds).unwrap_or_default();
    let default = match study.seeds.len() {
        0 => DEFAULT_REPLICATES,
        count => count as u32,
    };
    spec.replicates = replicates.unwrap_or(PerSize::same(default));
    spec.streams
        .insert(Study::STREAM.to_owned(), Scope::Experiment);
}

/// Checks that each placeholder in `command` and `results` gets a value.
fn check_placeholders(table: &Table<'_>, study: &Study) {
    let known: Vec<&str> = study
        .axes
        .iter()
        .map(|axis| axis.column.as_str())
        .chain(["seed", "out"])
        .collect();

    for (key, templates) in [
        ("command", study.command.as_slice()),
        ("results", std::slice::from_ref(&study.results)),
    ] {
        for name in Study::placeholders(templates) {
            if !known.contains(&name.as_str()) {
                let node = table.node.child(key);
                let problem = Problem::unknown(node.span, "placeholder", &name, known.clone());
                node.push(problem.note("give its values in `axes`"));
            }
        }
    }
}

/// Checks that the patterns are the only source of metrics, and that they capture all of them.
fn check_patterns(table: &Table<'_>, study: &Study) {
    forbid(
        table.node,
        &["results"],
        "conflicts with `pattern`: metrics come from a file or from printed lines",
    );

    let patterns = study.patterns.concat();
    for Field { column, .. } in &study.metrics {
        let marks = [format!("{{{column}}}"), format!("<{column}>")];
        if !marks.iter().any(|mark| patterns.contains(mark)) {
            table.node.child("pattern").problem(format!(
                "`pattern` needs `{{{column}}}` where that metric is printed"
            ));
        }
    }
}

/// Reads the seeds that the user has chosen.
fn seeds(node: Node<'_>) -> Vec<u64> {
    let Some(items) = node.array("seeds; `replicates` takes a number of seeds") else {
        return Vec::new();
    };
    if items.is_empty() || items.len() > MAX_REPLICATES as usize {
        node.problem(format!("`seeds` must list 1 to {MAX_REPLICATES} seeds"));
    }

    let mut seeds = Vec::new();
    let mut seen = BTreeSet::new();
    for item in items {
        let Some(seed) = item.integer(0, i64::MAX) else {
            continue;
        };
        if !seen.insert(seed) {
            item.problem(format!(
                "`seeds` lists {seed} twice, but equal runs are no further evidence"
            ));
        }
        seeds.push(seed.unsigned_abs());
    }
    seeds
}

/// Reads `shared`, `ignored-variables`, `failures` and `devices`.
fn read_run_options(table: &Table<'_>, study: &mut Study) {
    study.shared = table.lines("shared");
    study.ignored_variables = table.lines("ignored-variables");

    let words = [("error", false), ("diverged", true)];
    study.failures_diverge = table.word("failures", &words) == Some(true);

    let Some(node) = table.get("devices") else {
        return;
    };
    let items = node.array("device numbers").unwrap_or_default();
    study.devices = items
        .iter()
        .filter_map(|item| item.integer(0, 1023))
        .map(|number| number as u32)
        .collect();
    study.shares_devices = items.is_empty();

    let sets_device = study
        .command
        .iter()
        .any(|word| word.starts_with("CUDA_VISIBLE_DEVICES="));
    if sets_device {
        node.problem("`devices` has no effect while the command sets CUDA_VISIBLE_DEVICES");
    }
}

/// Reads the keys of a table.
fn read_table(
    table: &Table<'_>,
    imported: Option<&Imported>,
    study: &mut Study,
    spec: &mut ExperimentSpec,
) {
    if !table.node.has("results") {
        return table
            .node
            .problem("[study] needs a `command`, or a table in `results`");
    }
    forbid(table.node, &COMMAND_KEYS, "needs a `command`");

    for column in table.lines("axes") {
        study.axes.push(new_field(&column, &study.axes));
    }

    let Some(imported) = imported else { return };
    spec.cases = imported
        .runs
        .keys()
        .filter(|point| !point.is_empty())
        .cloned()
        .collect();
    let last = imported.runs.values().filter_map(|all| all.last()).max();
    spec.replicates = PerSize::same(last.map_or(1, |last| last + 1));

    study.runs = Some(Arc::new(imported.runs.clone()));
    study.notes.clone_from(&imported.notes);
    study.doubts.clone_from(&imported.doubts);
    study.unused_columns.clone_from(&imported.unused_columns);
    study.unused_folds.clone_from(&imported.unused_folds);
    study.has_ranked_steps = imported.has_ranked_steps;
}

/// Declares the metrics and their figures. A script chooses its steps, so each of its metrics is a curve, if only
/// of one point.
fn declare_metrics(study: &Study, spec: &mut ExperimentSpec) {
    spec.descriptions = study
        .metrics
        .iter()
        .map(|metric| (metric.name.clone(), metric.column.clone()))
        .collect();

    let names = spec.descriptions.keys().cloned().collect();
    if study.is_imported() && study.step.is_none() {
        spec.metrics.scalars = names;
    } else {
        spec.metrics.curves = names;
        spec.figures = figures(study, spec);
    }
}

/// Returns a figure for each of the first metrics. Each task has a panel, and folds are pooled like seeds.
fn figures(study: &Study, spec: &ExperimentSpec) -> Vec<Figure> {
    let mut series = Vec::new();
    let mut panels = None;
    for name in spec.axis_names() {
        let varies = Size::ALL
            .into_iter()
            .any(|size| spec.axis_values(name, size).len() > 1);
        if !varies {
            continue;
        }
        if study.task_axis().is_some_and(|axis| axis.name == name) {
            panels = Some(name.to_owned());
        } else if study.fold_axis().is_none_or(|axis| axis.name != name) {
            series.push(name.to_owned());
        }
    }

    let step = study.step_label();
    study
        .metrics
        .iter()
        .take(MAX_FIGURES)
        .map(|metric| Figure {
            id: metric.name.clone(),
            title: format!("{} by {step}", study.display(&metric.column)),
            y: metric.name.clone(),
            x_label: step.clone(),
            y_label: study.display(&metric.column).to_owned(),
            series: series.clone(),
            panels: panels.clone(),
            ..Figure::default()
        })
        .collect()
}

fn worker(table: &Table<'_>, study: &Study) -> Worker {
    let mut version = words(table, "version");
    // Any other program may be the script itself, which would start training.
    if version.is_empty()
        && let Some(program) = study.command.first()
        && is_python(program)
    {
        version = vec![program.clone(), "--version".to_owned()];
    }

    let timeout = table.integer("timeout", 1, i64::MAX);
    Worker {
        command: study.command.clone(),
        sources: words(table, "sources"),
        version,
        timeout: timeout.map_or(u64::MAX, i64::unsigned_abs),
    }
}

/// Reads one single-line string or several, which may repeat.
fn words(table: &Table<'_>, key: &str) -> Vec<String> {
    let items = table.items(key).into_iter();
    items.filter_map(Node::line).map(str::to_owned).collect()
}

/// Returns whether a program is a Python interpreter, such as `.venv/bin/python3.12`.
fn is_python(program: &str) -> bool {
    let name = program.rsplit('/').next().unwrap_or(program);
    name.strip_prefix("python")
        .is_some_and(|version| !version.contains(char::is_alphabetic))
}
