//! Tests a project that a library opens with and without the plug-ins.

use std::fs;

use harness_project::{BuildFacts, Config, Project, RunRequest, Size};
use harness_testkit::tempfile::tempdir;

const STUDY: &str = r#"schema = 2
paper.title = "Mine"
paper.slug = "mine"

[study]
command = "sh train.sh {rate} {seed}"
axes = { rate = [1, 2] }
metrics = { loss = "lower" }
replicates = 2
"#;

#[test]
fn stale_results_are_not_cleaned_without_their_plugin() -> anyhow::Result<()> {
    let folder = tempdir()?;
    fs::write(folder.path().join("paper.toml"), STUDY)?;
    fs::write(folder.path().join("train.sh"), "echo \"loss: $1.$2\"\n")?;
    let open = |plugins| {
        let mut config = Config::new(&[], BuildFacts::UNSTATED);
        config.plugins = plugins;
        Project::open(folder.path(), config)
    };
    let request = RunRequest::new("mine", Size::Quick);
    assert_eq!(open(harness_cli::plugins())?.run(&request)?.summary.ran, 4);

    let stale = true;
    let error = open(Vec::new())?.clean(stale, |_| Ok(0));
    let message = error.expect_err("the study cannot be planned").to_string();
    assert!(message.contains("harness_cli::plugins()"), "{message}");

    open(harness_cli::plugins())?.clean(stale, |_| Ok(0))?;
    Ok(())
}
