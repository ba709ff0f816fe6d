//! Tests of external workers, including misbehaving ones.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use harness_core::manifest::{ExperimentSpec, Manifest, Worker};
use harness_core::size::PerSize;
use harness_core::{Outcome, Run, RunTable, Size, Value};
use harness_scheduler::{BuildFacts, Engine, EngineError, Execution, Options, Program, Work};
use harness_testkit::tempfile::tempdir;

// These facts include a compiled-in paper of the same name, which must be ignored.
use crate::support::{FACTS, SEED, TOY, manifest, misbehave, threads, walk, work};

/// A worker whose behaviour depends on the axis `kind`. `$end` is the metric `end`.
const SCRIPT: &str = r#"
while read -r line; do
  cell=${line#*\"cell\":\"}; cell=${cell%%\"*}
  kind=${line#*\"kind\":\"}; kind=${kind%%\"*}
  end=1
  case $kind in
    garbage) echo "How are you?"; continue ;;
    half) printf '{"cell":"%s",' "$cell"; exit 3 ;;
    closed) exec >&-; sleep 1000 ;;
    another) cell=0 ;;
    crash) echo "the walls came in" >&2; kill -KILL $$ ;;
    silent) sleep 1000 ;;
    endless) cat /dev/zero ;;
    flood) yes "{\"cell\":\"$cell\",\"scalars\":{\"end\":1,\"extra\":2}}" ;;
    chatty) yes "mind the gap" | head -c 1000000 >&2 ;;
    once) once=1 ;;
    forked) sleep 1000 & end=$! ;;
    paused) (sleep 3; kill -CONT $$) & kill -STOP $$ ;;
    forked-and-gone) sleep 1000 & exit 4 ;;
    sorry) echo "{\"cell\":\"$cell\",\"error\":\"a promise was broken\"}"; continue ;;
    out-of-order) curves=',"curves":{"place":[[2,1],[1,1]]}' ;;
  esac
  echo "{\"cell\":\"$cell\",\"scalars\":{\"end\":$end,\"extra\":2}$curves}"
  curves=
  [ -z "$once" ] || exit
done
"#;

fn toy(folder: &Path, kinds: &[&str]) -> Manifest {
    fs::write(folder.join("answer.sh"), SCRIPT).expect("written");
    let worker = Worker {
        command: vec!["sh".into(), "answer.sh".into()],
        sources: vec!["*.sh".into()],
        version: vec!["echo".into(), "1.0".into()],
        timeout: 2,
    };
    let experiment = ExperimentSpec {
        datasets: Vec::new(),
        ..misbehave(kinds)
    };
    Manifest {
        worker: Some(worker),
        ..manifest(vec![experiment])
    }
}

fn engine(folder: &Path, manifest: &Manifest) -> Engine {
    let worker = manifest.worker.clone().expect("it has one");
    let program = Program::new("toy", folder, worker, |_| false);
    let engine = Engine::open(folder.join("runs"), folder.join("datasets"), FACTS);
    engine
        .expect("it opens")
        .with_programs(&[Arc::new(program)])
}

fn execute(engine: &Engine, manifest: &Manifest, stop: &AtomicBool) -> Execution {
    let plan = engine.plan([work(manifest)]).expect("it fits");
    let options = Options {
        threads: threads(4),
        ..Options::new(stop)
    };
    engine.execute(&plan, &options).expect("it runs")
}

/// Returns a cell's outcome and its metric `end`.
fn ended(table: &RunTable, kind: &str) -> (String, f64) {
    let fits = |run: &&Run| run.cell.axes.to_string() == format!("kind={kind}");
    let run = table.runs().iter().find(fits).expect("it was planned");
    let end = run.records.scalars.get("end").copied();
    let how = match &run.outcome {
        Outcome::Failed { message } => message.clone(),
        other => format!("{other:?}"),
    };
    (how, end.unwrap_or_default())
}

/// Returns whether a process still runs after a second. A zombie does not count.
fn is_alive(process: f64) -> bool {
    (0..100).all(|_| {
        thread::sleep(Duration::from_millis(10));
        let mut ps = Command::new("ps");
        let state = ps
            .args(["-o", "stat=", "-p", &process.to_string()])
            .output();
        let state = state.expect("ps runs").stdout;
        !matches!(state.trim_ascii(), [] | [b'Z', ..])
    })
}

#[test]
fn whatever_a_program_does_only_its_own_cell_fails() {
    let folder = tempdir().expect("a folder");
    let bad = [
        ("garbage", "the worker's answer is not valid"),
        (
            "half",
            "the worker ended (exit status: 3) without an answer",
        ),
        ("closed", "the worker closed its output without an answer"),
        ("another", "the worker's answer is not valid"),
        ("crash", "(SIGKILL)) without an answer"),
        ("silent", "no answer within 2 s"),
        ("endless", "answer has more than 64 MiB"),
        (
            "forked-and-gone",
            "the worker ended (exit status: 4) without an answer",
        ),
        ("sorry", "the worker reported an error"),
        ("out-of-order", "the worker's answer is not valid"),
    ];
    let good = [
        "fine", "chatty", "flood", "forked", "once", "paused", "well",
    ];
    let kinds: Vec<&str> = bad.iter().map(|(kind, _)| *kind).chain(good).collect();
    let manifest = toy(folder.path(), &kinds);
    for cached in [0, good.len()] {
        let engine = engine(folder.path(), &manifest);
        let mut execution = execute(&engine, &manifest, &AtomicBool::new(false));
        assert_eq!(execution.summary.cached, cached);
        assert_eq!(execution.summary.failed, bad.len());
        let table = execution.tables.remove("toy").expect("it was planned");
        for (kind, fragment) in bad {
            let (how, _) = ended(&table, kind);
            assert!(
                how.starts_with("the worker") && how.contains(fragment),
                "{kind}: {how}"
            );
            assert!(!how.contains("the walls came in"), "{kind}: {how}");
        }
        for kind in good {
            assert_eq!(ended(&table, kind).0, "Done", "{kind}");
        }
        assert!(!is_alive(ended(&table, "forked").1), "it was left behind");
    }
}

/// A worker whose curve depends on the axis `scale`. The checkpoints are 1, 3, 10, 32 and 100.
const CURVES: &str = r#"
while read -r line; do
  cell=${line#*\"cell\":\"}; cell=${cell%%\"*}
  case $line in
    *'"scale":1,'*) curve='[1,1],[3,1],[10,1],[32,1],[100,1]' ;;
    *'"scale":2,'*) curve='[1,1],[2,1],[3,1],[10,1],[32,1],[50,1],[100,1]' ;;
    *'"scale":3,'*) curve='[1,1],[3,1],[10,1]' ;;
    *'"scale":4,'*) curve='[1,1],[3,1],[32,1],[100,1]' ;;
    *'"scale":5,'*) curve='[1,1],[3,1]],"rest":[[1,1]'; how=',"outcome":"converged","step":5' ;;
  esac
  echo "{\"cell\":\"$cell\",\"scalars\":{\"end\":1},\"curves\":{\"place\":[$curve]}$how}"
  how=
done
"#;

#[test]
fn a_cell_that_is_done_has_every_step_that_was_asked_for() {
    let folder = tempdir().expect("a folder");
    let mut manifest = toy(folder.path(), &[]);
    fs::write(folder.path().join("answer.sh"), CURVES).expect("written");
    let mut walk = walk();
    let scales = (1..=5).map(Value::from).collect();
    walk.axes.insert("scale".into(), PerSize::same(scales));
    manifest.experiments = vec![walk];
    // Cached results are validated in the same way.
    for cached in [0, 10] {
        let engine = engine(folder.path(), &manifest);
        let mut execution = execute(&engine, &manifest, &AtomicBool::new(false));
        assert_eq!(execution.summary.cached, cached);
        let table = execution.tables.remove("toy").expect("it was planned");
        let ended = |scale: i64| {
            let fits = |run: &&Run| run.cell.axes.get("scale") == Some(&Value::Int(scale));
            let run = table.runs().iter().find(fits).expect("it was planned");
            format!("{:?}", run.outcome)
        };
        assert_eq!([ended(1), ended(2)], ["Done", "Done"], "more is no harm");
        assert!(ended(3).contains("`place` is not recorded at step 32"));
        assert!(ended(4).contains("`place` is not recorded at step 10"));
        assert_eq!(ended(5), "Converged { step: 5 }");
    }
}

#[test]
fn a_stopped_run_does_not_wait_for_an_answer() {
    let folder = tempdir().expect("a folder");
    let mut manifest = toy(folder.path(), &["silent"]);
    manifest.worker.as_mut().expect("it has one").timeout = 1000;
    let (engine, stop) = (engine(folder.path(), &manifest), AtomicBool::new(false));
    let execution = thread::scope(|scope| {
        let run = scope.spawn(|| execute(&engine, &manifest, &stop));
        thread::sleep(Duration::from_millis(200));
        stop.store(true, Ordering::Relaxed);
        run.join().expect("no panic")
    });
    assert_eq!(execution.summary.interrupted, 1);
}

#[test]
fn worker_keys_cover_sources_and_versions_but_not_the_compiler() {
    let folder = tempdir().expect("a folder");
    let mut manifest = toy(folder.path(), &["fine"]);
    let run = |manifest: &Manifest| {
        let engine = engine(folder.path(), manifest);
        let plan = engine.plan([work(manifest)]).expect("it fits");
        let is_hit = plan.hits().count() == 1;
        execute(&engine, manifest, &AtomicBool::new(false));
        is_hit
    };
    assert!(!run(&manifest) && run(&manifest));
    manifest.worker.as_mut().expect("it has one").version[1] = "1.1".into();
    assert!(!run(&manifest) && run(&manifest));
    let script = folder.path().join("answer.sh");
    fs::write(&script, format!("{SCRIPT}# more\n")).expect("written");
    assert!(!run(&manifest) && run(&manifest));

    // The sources contain every experiment's code, so they do not identify which one runs.
    manifest.experiments[0].runs = "another".into();
    assert!(!run(&manifest) && run(&manifest));

    let engine = engine(folder.path(), &manifest);
    let other = BuildFacts {
        toolchain: "another",
        ..FACTS
    };
    let worker = manifest.worker.clone().expect("it has one");
    let program = Program::new("toy", folder.path(), worker, |_| false);
    let program = Arc::new(program);
    let another = Engine::open(folder.path().join("runs"), "", other);
    let another = another.expect("it opens").with_programs(&[program]);
    let key = |engine: &Engine| engine.plan([work(&manifest)]).expect("it fits").jobs()[0].key;
    assert_eq!(key(&engine), key(&another));

    // Results of a worker that is edited during a run must not be cached under the old key.
    let plan = engine.plan([Work::whole(&TOY, &manifest, Size::Smoke, SEED + 1)]);
    fs::write(&script, SCRIPT).expect("written");
    let stop = AtomicBool::new(false);
    let mut execution = engine
        .execute(&plan.expect("it fits"), &Options::new(&stop))
        .expect("it runs");
    let table = execution.tables.remove("toy").expect("it was planned");
    assert_eq!(ended(&table, "fine").0, "the worker did not start");
}

#[test]
fn a_missing_worker_is_reported_before_anything_runs() {
    let folder = tempdir().expect("a folder");
    let mut manifest = toy(folder.path(), &["fine"]);
    manifest.worker.as_mut().expect("it has one").version = vec!["no-such-program".into()];
    let engine = engine(folder.path(), &manifest);
    let error = engine
        .plan([work(&manifest)])
        .expect_err("nobody can say it");
    assert!(matches!(error, EngineError::Plan(_)));
    assert!(error.to_string().contains("cannot start `no-such-program`"));
}
