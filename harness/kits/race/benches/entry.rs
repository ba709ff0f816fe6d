//! The cost of a Python entry beyond its arithmetic. Needs `python3` with NumPy.

use std::time::Duration;

use harness_tools::criterion::Criterion;
use kit_race::Entry;
use kit_race::entry::{Kind, Launch, RunHeader};

const SOURCE: &str = "def method(problem):
    x = problem.start
    while True:
        x = problem.gradient(x)[1]
";

fn main() {
    let folder = harness_testkit::tempfile::tempdir().expect("a temporary folder");
    let file = folder.path().join("echo.py");
    std::fs::write(&file, SOURCE).expect("a writable folder");
    let launch = Launch {
        file,
        python: "python3".into(),
        is_problem: false,
        timeout: Duration::from_mins(1),
    };
    let entry = Entry::load(launch).unwrap_or_else(|message| panic!("{message}"));
    let mut criterion = Criterion::default().configure_from_args();
    for dimension in [1000, 100_000] {
        let header = RunHeader {
            shapes: vec![vec![dimension]],
            ..RunHeader::default()
        };
        let mut x = vec![1.0; dimension];
        let mut session = entry.begin(&header, &[], &x, &|| Ok(())).expect("a run");
        criterion.bench_function(&format!("race/oracle call/{dimension}"), |bencher| {
            bencher.iter(|| {
                session
                    .receive_values(&[Kind::Gradient], &mut x)
                    .expect("a request");
                session.send_values(Kind::Values, 0.0, &x).expect("a reply");
            });
        });
    }
    criterion.final_summary();
}
