//! The library used without the command line.

mod cleaning;
mod held_out;
mod history;
mod native;
mod quadratic;
mod scaffold;
mod staleness;

use std::fs;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use harness_core::{
    CellContext, CellError, CellResult, Experiment, Outcome, Paper, Runner, user_file,
};
use harness_project::{
    Batch, BuildFacts, Config, ErrorKind, ExportRequest, Extension, Format, GeneratedManifest,
    Monitor, Observer, PaperFacts, Progress, Project, RunRequest, Size, UpdateRequest,
    VerifyRequest,
};
use harness_testkit::tempfile::{TempDir, tempdir};

use crate::quadratic::PAPER;

const FACTS: BuildFacts = BuildFacts {
    papers: &[PaperFacts {
        slug: "my-paper",
        sources: "sources",
        shared: "shared",
        packages: "packages",
    }],
    toolchain: "toolchain",
    ..BuildFacts::UNSTATED
};

/// A manifest for the code of `quadratic`, with a problem that is small at every size.
fn manifest(dimension: usize) -> String {
    let text = include_str!("rates.toml").replace("quick = 1e4", "quick = 300");
    text.replace("dimension = 1000", &format!("dimension = {dimension}"))
}

fn open(dimension: usize, config: Config) -> (TempDir, Project) {
    let folder = tempdir().expect("a folder");
    let paper = folder.path().join("papers/my-paper");
    fs::create_dir_all(&paper).expect("a folder");
    fs::write(paper.join("paper.toml"), manifest(dimension)).expect("written");
    let project = Project::open(folder.path(), config).expect("a project");
    (folder, project)
}

fn config() -> Config {
    Config::new(&[&PAPER], FACTS)
}

fn smoke() -> RunRequest {
    RunRequest::new("my-paper", Size::Smoke)
}

#[test]
fn two_projects_are_independent() {
    let projects = [3, 5].map(|dimension| (dimension, open(dimension, config())));
    std::thread::scope(|scope| {
        for (dimension, (folder, project)) in &projects {
            scope.spawn(move || {
                let outcome = project.run(&smoke()).expect("it runs");
                assert!(outcome.folder.starts_with(folder.path()));
                assert_eq!((outcome.summary.ran, outcome.summary.cached), (4, 0));
                for run in outcome.papers[0].runs.runs() {
                    let value = run.cell.axes.get("dimension").expect("an axis");
                    assert_eq!(value.to_string(), dimension.to_string());
                }
                assert_eq!(project.run(&smoke()).expect("it runs").summary.cached, 4);
            });
        }
    });
}

#[test]
fn a_report_can_be_verified_and_compared() {
    let (_folder, project) = open(3, config());
    let mut request = RunRequest::new("my-paper", Size::Quick);
    project.run(&request).expect("it runs");
    let verification = project.verify(&VerifyRequest::default()).expect("it runs");
    assert_eq!(verification.differences, [""; 0]);
    assert_eq!(verification.cells, 20);
    request.seed = Some(7);
    project.run(&request).expect("it runs");
    let comparisons = project.compare("quick", &["seed-7".to_owned()]);
    assert_eq!(comparisons.expect("both exist")[0].reports, 1);
}

#[test]
fn a_generated_manifest_is_a_variant_like_any_other() {
    let (folder, project) = open(3, config());
    let mut request = smoke();
    request.name = Some("mine".to_owned());
    request.generated = Some(GeneratedManifest {
        text: manifest(7),
        command: "reproduce mine".to_owned(),
    });
    let outcome = project.run(&request).expect("it runs");
    assert!(outcome.folder.ends_with("scratch/smoke/variant-mine"));
    let cleanup = project.clean(true, |_| Ok(0)).expect("cleaned");
    assert_eq!((cleanup.store.kept, cleanup.store.removed), (4, 0));
    let export = ExportRequest::new("mine", Format::Csv, folder.path().join("out"));
    assert_eq!(project.export(&export).expect("exported").cells, 4);
    let cells = fs::read_to_string(folder.path().join("out/cells.csv")).expect("a file");
    assert!(
        cells.lines().skip(1).all(|row| row.contains(",7,")),
        "{cells}"
    );
}

#[test]
fn a_manifest_is_kept_in_memory_once() {
    let (_folder, project) = open(3, config());
    let load = |text: &str| {
        project
            .load_generated("my-paper", text)
            .expect("valid")
            .paper
            .manifest
    };
    assert!(std::ptr::eq(load(&manifest(7)), load(&manifest(7))));
    assert!(std::ptr::eq(load(PAPER.manifest), PAPER.manifest));
}

/// Records the length of the file that the axis `data` names.
#[derive(serde::Deserialize)]
struct Length {
    data: String,
}

impl Experiment for Length {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let path = self.data.trim_start_matches("file:");
        let bytes = user_file::bytes(path).map_err(CellError::Bug)?;
        user_file::say(path, &format!("{} bytes", bytes.len()));
        cell.scalar("length", bytes.len() as f64)?;
        Ok(Outcome::Done)
    }
}

static READER: Paper = Paper {
    slug: "my-paper",
    manifest: r#"schema = 2
paper.title = "Reading"

[[experiment]]
name = "length"
axes = { data = "file:DATA" }
replicates = 16
scalars = { length = "bytes" }

[[claim]]
id = "C1"
says = "The file is short."
experiment = "length"
estimand = "deterministic"
all = [{ metric = "length", at-most = 10 }]
"#,
    experiments: &[Runner::of::<Length>("length")],
    checks: &[],
};

/// Collects warnings, and overwrites a file between planning and execution.
struct Editor {
    file: std::path::PathBuf,
    warnings: Mutex<Vec<String>>,
}

impl Observer for Editor {
    fn warning(&self, message: &str) {
        let mut warnings = self.warnings.lock().expect("no panic");
        warnings.push(message.to_owned());
    }

    fn monitor(&self, _: &Batch<'_, '_>) -> Box<dyn Monitor> {
        fs::write(&self.file, "edited").expect("written");
        Box::new(Stopped(AtomicBool::new(false)))
    }
}

#[test]
fn each_run_reads_a_users_file_once_and_tells_the_observer() {
    let (folder, _) = open(3, config());
    let file = folder.path().join("data.txt");
    let path = file.display().to_string();
    let manifest = folder.path().join("papers/my-paper/paper.toml");
    fs::write(manifest, READER.manifest.replace("DATA", &path)).expect("written");
    fs::write(&file, "old").expect("written");
    let warnings = Mutex::default();
    let observer = Arc::new(Editor { file, warnings });
    let mut config = Config::new(&[&READER], FACTS);
    config.observer = observer.clone();
    let project = Project::open(folder.path(), config).expect("a project");
    let mut request = smoke();
    request.jobs = Some(4);
    for length in [3.0, 6.0] {
        let outcome = project.run(&request).expect("it runs");
        let runs = outcome.papers[0].runs.runs().iter();
        let lengths: Vec<f64> = runs.map(|run| run.records.scalars["length"]).collect();
        assert_eq!(lengths, vec![length; 16]);
        let warnings = std::mem::take(&mut *observer.warnings.lock().expect("no panic"));
        assert_eq!(warnings, [format!("`{path}`: {length} bytes")]);
    }
    assert_eq!(project.run(&request).expect("it runs").summary.cached, 16);
}

#[test]
fn an_edited_extension_is_read_again() {
    let (folder, project) = open(3, config());
    let file = folder.path().join("mine.toml");
    for replicates in [3, 5] {
        let text = format!("[[experiment]]\nname = \"rates\"\nreplicates = {replicates}\n");
        fs::write(&file, text).expect("written");
        let mut request = smoke();
        request.with = Some(Extension::read(&file.to_string_lossy()).expect("a file"));
        let outcome = project.run(&request).expect("it runs");
        assert_eq!(outcome.papers[0].runs.runs().len(), 2 * replicates);
    }
}

/// Collects warnings and stops every batch at once.
#[derive(Default)]
struct Impatient(Mutex<Vec<String>>);

struct Stopped(AtomicBool);

impl Progress for Stopped {}

impl Monitor for Stopped {
    fn stop_flag(&self) -> &AtomicBool {
        &self.0
    }
}

impl Observer for Impatient {
    fn warning(&self, message: &str) {
        self.0.lock().expect("no panic").push(message.to_owned());
    }

    fn monitor(&self, _: &Batch<'_, '_>) -> Box<dyn Monitor> {
        Box::new(Stopped(AtomicBool::new(true)))
    }
}

#[test]
fn an_observer_can_stop_a_run() {
    let mut config = config();
    config.observer = Arc::new(Impatient::default());
    let (folder, project) = open(3, config);
    let error = project.run(&smoke()).expect_err("stopped");
    assert_eq!(ErrorKind::of(&error), ErrorKind::Interrupted);
    assert!(!folder.path().join("scratch/smoke/my-paper").exists());
}

#[test]
fn results_of_an_unknown_build_are_not_cached() {
    let observer = Arc::new(Impatient::default());
    let mut config = config();
    config.facts.papers = &[];
    config.observer = observer.clone();
    let (_folder, project) = open(3, config);
    let engine = project.engine(project.store(), project.datasets());
    assert!(engine.expect("it opens").store().is_temporary());
    assert!(observer.0.lock().expect("no panic")[0].contains("state_facts"));
}

#[test]
fn invalid_requests_are_usage_errors() {
    let (_folder, project) = open(3, config());
    let mut escaping = smoke();
    escaping.name = Some("../elsewhere".to_owned());
    for request in [escaping, RunRequest::new("no-paper", Size::Smoke)] {
        let error = project.run(&request).expect_err("refused");
        assert_eq!(ErrorKind::of(&error), ErrorKind::Usage, "{error}");
    }
}

/// Commits a full-size report, and returns the project's folder and the text of its manifest.
fn committed() -> (TempDir, String) {
    let (folder, _) = open(3, config());
    let text = manifest(3).replace("paper = 1e5", "paper = 1000");
    let project = edited(&folder, &text);
    let request = RunRequest::new("my-paper", Size::Paper);
    project.run(&request).expect("it runs");
    for command in ["init -q", "add papers reports", "commit -qm report"] {
        git(&folder, command);
    }
    (folder, text)
}

fn git(folder: &TempDir, command: &str) {
    let mut git = Command::new("git");
    git.args(["-c", "user.name=test", "-c", "user.email=test@localhost"]);
    let status = git.args(command.split(' ')).current_dir(folder).status();
    assert!(status.expect("git starts").success(), "{command}");
}

fn edited(folder: &TempDir, manifest: &str) -> Project {
    let file = folder.path().join("papers/my-paper/paper.toml");
    fs::write(file, manifest).expect("written");
    Project::open(folder.path(), config()).expect("a project")
}

#[test]
fn an_update_equals_a_whole_run_and_reads_only_affected_cells() {
    let (folder, text) = committed();
    // The report has 20 replicates of two methods.
    let edits = [
        ("within = [-1.1, -0.9]", "within = [-1.2, -0.8]", 0),
        ("\"C1\"", "\"C2\"", 0),
        (
            "y = \"loss\",",
            "y = \"loss\", where = { method = \"last\" },",
            20,
        ),
        ("window = [0.1, 1]", "window = [0.2, 1]", 40),
        ("paper = 20", "paper = 21", 42),
        ("noise = [\"dimension\"]", "noise = \"paper\"", 40),
    ];
    for (from, to, read) in edits {
        assert!(text.contains(from), "{from}");
        let project = edited(&folder, &text.replace(from, to));
        let updated = project.update(&UpdateRequest::new("my-paper"));
        assert_eq!(updated.expect("it updates").read, read, "{to}");

        let mut request = VerifyRequest::default();
        request.size = Size::Paper;
        let verification = project.verify(&request).expect("it verifies");
        assert!(
            verification.files > 0
                && verification.is_success()
                && verification.not_compared.is_empty(),
            "{verification:?}"
        );
    }
}

#[test]
fn an_update_refuses_to_mix_results_of_different_code() {
    let (folder, text) = committed();
    let cells = folder.path().join("reports/paper/my-paper/cells.csv");
    let genuine = fs::read_to_string(&cells).expect("cells");
    let digest = genuine.trim_end().rsplit(',').next().expect("a digest");
    fs::write(&cells, genuine.replace(digest, "0000000000000000")).expect("written");
    git(&folder, "commit -qam other");

    let project = edited(&folder, &text.replace("[0.1, 1]", "[0.2, 1]"));
    let mut request = UpdateRequest::new("my-paper");
    let error = project.update(&request).expect_err("refused");
    assert!(error.to_string().contains("--rerun rates"), "{error}");
    request.rerun.push("rates".to_owned());
    project.update(&request).expect("it updates");
    assert_eq!(fs::read_to_string(&cells).expect("cells"), genuine);
}
