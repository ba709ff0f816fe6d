//! Named runs outlive their experiments.

use std::fs;

use harness_core::{Paper, Runner};
use harness_project::{Config, ExportRequest, Format, Project, RunRequest, Size};
use harness_testkit::tempfile::tempdir;

use super::{Draw, MANIFEST, PAPER, edit, without_second};
use crate::FACTS;

/// The paper while the experiment `second` had code of its own.
static EARLIER: Paper = Paper {
    experiments: &[Runner::of::<Draw>("draw"), Runner::of::<Draw>("second")],
    ..PAPER
};

#[test]
fn a_named_run_of_a_deleted_experiment_is_exported_with_its_verdicts() {
    let folder = tempdir().expect("a folder");
    let root = folder.path();
    fs::create_dir_all(root.join("papers/my-paper")).expect("a folder");
    let open = |config: Config, manifest: &str| {
        fs::write(root.join("papers/my-paper/paper.toml"), manifest).expect("written");
        Project::open(root, config).expect("a project")
    };
    let export = |project: &Project, target: &str| {
        let request = ExportRequest::new("mine", Format::Csv, root.join(target));
        assert_eq!(project.export(&request).expect("it exports").cells, 2);
        ["cells.csv", "values.csv", "claims.csv"]
            .map(|name| fs::read_to_string(request.folder.join(name)).expect(name))
    };

    let manifest = edit(MANIFEST, "\"second\"\nruns = \"draw\"", "\"second\"");
    let earlier = open(Config::new(&[&EARLIER], FACTS), &manifest);
    let mut request = RunRequest::new("my-paper/second", Size::Quick);
    request.name = Some("mine".to_owned());
    earlier.run(&request).expect("it runs");
    let before = export(&earlier, "before");
    assert!(before[2].contains("C2"), "{}", before[2]);

    let today = open(Config::new(&[&PAPER], FACTS), &without_second(MANIFEST));
    assert_eq!(export(&today, "after"), before);
}
