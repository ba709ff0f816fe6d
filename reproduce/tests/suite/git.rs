//! Projects in users' own repositories: subfolders, shallow clones, CRLF, Git's settings and its failures.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{json, script};

const CLAIM: &str = "\n[[claim]]\ntest = \"a beats b\"\n";
const RUNS: &str = "method,seed,acc\na,0,92\na,1,93\na,2,92.5\nb,0,80\nb,1,82\nb,2,80.5\n";
const REPORT: &str = "code/p/reports/paper/p";

/// A repository with a paper in `code/p`, whose full-size report is committed.
struct Repository(TempDir);

impl Repository {
    fn new() -> Self {
        let repository = Self(tempdir().expect("a folder"));
        let project = repository.path("first/code/p");
        let source = crate::own_programs::Folder::new();
        crate::world::copy_folder(&source.path(), &project);
        fs::write(project.join(".gitignore"), "/runs\n/scratch\n__pycache__\n").expect("written");
        repository.git("first", "init -q");
        repository.succeed("first/code/p", "run --size full --jobs 1");
        repository.commit();
        repository
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, program: &str, folder: &str, line: &str) -> Command {
        let mut command = Command::new(program);
        command.args(line.split(' ')).current_dir(self.path(folder));
        command.env("GIT_CONFIG_GLOBAL", self.path("gitconfig"));
        command.env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
        command
    }

    fn git(&self, folder: &str, line: &str) {
        let line = format!("-c user.name=test -c user.email=test@localhost {line}");
        let output = self.command("git", folder, &line).output();
        let output = output.expect("git starts");
        assert!(output.status.success(), "{line}: {output:?}");
    }

    fn commit(&self) {
        self.git("first", "add --all");
        self.git("first", "commit -qm next");
    }

    fn clone_with(&self, option: &str, name: &str) {
        let url = format!("file://{}", self.path("first").display());
        self.git(".", &format!("clone -q {option} {url} {name}"));
    }

    fn reproduce(&self, folder: &str, line: &str) -> Command {
        self.command(env!("CARGO_BIN_EXE_reproduce"), folder, line)
    }

    fn succeed(&self, folder: &str, line: &str) -> String {
        let output = self.reproduce(folder, line).output().expect("it starts");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("UTF-8")
    }
}

fn refusal(command: &mut Command) -> String {
    let output = command.output().expect("it starts");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    String::from_utf8(output.stderr).expect("UTF-8")
}

fn edit(file: &Path, change: impl Fn(&str) -> String) {
    let text = fs::read_to_string(file).expect("a file");
    assert_ne!(change(&text), text);
    fs::write(file, change(&text)).expect("written");
}

#[test]
#[ignore = "needs Python"]
fn a_project_in_a_subfolder_is_compared_and_updated_whatever_the_settings() {
    let repository = Repository::new();
    fs::write(
        repository.path("first/.gitattributes"),
        "*.csv export-ignore\n",
    )
    .expect("written");
    repository.commit();
    let settings = "[core]\nautocrlf = true\n[log]\nshowSignature = true\nfollow = true\nshowRoot = false\n[color]\nui = always\n";
    fs::write(repository.path("gitconfig"), settings).expect("written");
    for has_record in [true, false] {
        let clone = format!("clone-{has_record}");
        repository.clone_with("--no-tags", &clone);
        let project = format!("{clone}/code/p");
        assert!(
            repository
                .succeed(&project, "compare HEAD")
                .contains("reports compared: 1")
        );
        let mut update = repository.reproduce(&project, "update p --json");
        let output = update
            .env("GIT_LITERAL_PATHSPECS", "1")
            .output()
            .expect("it starts");
        assert!(output.status.success(), "{output:?}");
        // Without the record, other line endings look like other code, which runs again.
        let read = json(&String::from_utf8_lossy(&output.stdout))["read"].take();
        assert_eq!(read, if has_record { 0 } else { 6 });
        if has_record {
            repository.git("first", &format!("rm -q {REPORT}/measured-with.toml"));
            repository.commit();
        }
    }
}

#[test]
#[ignore = "needs Python"]
fn a_shallow_clone_updates_like_a_whole_run_or_refuses() {
    let repository = Repository::new();
    edit(&repository.path("first/code/p/paper.toml"), |text| {
        text.replace(
            "{ metric = \"rest\",",
            "{ metric = \"rest\", at = { step = 9 },",
        )
    });
    repository.commit();
    repository.clone_with("--depth=1", "shallow");
    let claims = |clone: &str| {
        fs::read(repository.path(&format!("{clone}/{REPORT}/claims.csv"))).expect("a report")
    };
    let before = claims("shallow");
    repository.succeed("shallow/code/p", "update p");
    assert_ne!(claims("shallow"), before);
    repository.succeed("shallow/code/p", "verify --size full");

    // The reports of earlier releases do not record their manifest.
    repository.git("first", &format!("rm -q {REPORT}/measured-with.toml"));
    repository.commit();
    repository.clone_with("--depth=1", "old");
    assert!(
        refusal(&mut repository.reproduce("old/code/p", "update p"))
            .contains("git fetch --unshallow")
    );
    repository.git("old", "fetch -q --unshallow");
    repository.succeed("old/code/p", "update p");
    assert_eq!(claims("old"), claims("shallow"));
}

#[test]
#[ignore = "needs Python"]
fn an_update_runs_a_worker_again_after_an_edit_of_its_code() {
    let repository = Repository::new();
    edit(&repository.path("first/code/p/experiment.py"), |text| {
        text.replace("/= 2", "/= 3")
    });
    let claims = || fs::read(repository.path(&format!("first/{REPORT}/claims.csv"))).ok();
    let before = claims();
    let output = repository.reproduce("first/code/p", "update p").output();
    let errors = String::from_utf8(output.expect("it starts").stderr).expect("UTF-8");
    assert!(claims() != before && !errors.contains("stale"), "{errors}");
    repository.succeed("first/code/p", "verify --size full");
}

#[test]
#[ignore = "needs Python"]
fn a_failure_of_git_is_passed_on() {
    let repository = Repository::new();
    let tools = repository.path("tools");
    fs::create_dir(&tools).expect("a new folder");
    script(
        &tools,
        "git",
        "echo 'fatal: dubious ownership' >&2; exit 128",
    );
    let path = format!(
        "{}:{}",
        tools.display(),
        std::env::var_os("PATH").expect("a path").display()
    );
    for line in ["compare HEAD", "update p"] {
        let mut command = repository.reproduce("first/code/p", line);
        assert!(refusal(command.env("PATH", &path)).contains("fatal: dubious ownership"));
    }
    let mut command = repository.reproduce("first/code/p", "compare HEAD");
    assert!(refusal(command.env("PATH", repository.path("none"))).contains("install it"));
    assert!(
        refusal(&mut repository.reproduce("first/code/p", "compare nothing"))
            .contains("not a size")
    );
}

#[test]
fn a_study_works_in_a_checkout_with_crlf() {
    let repository = Repository(tempdir().expect("a folder"));
    repository.git(".", "init -q first");
    fs::write(repository.path("first/runs.csv"), RUNS).expect("written");
    repository.succeed("first", "new study --results runs.csv");
    edit(&repository.path("first/study/paper.toml"), |text| {
        text.to_owned() + CLAIM
    });
    repository.succeed("first/study", "run");
    for is_protected in [true, false] {
        repository.commit();
        let clone = format!("clone-{is_protected}");
        repository.clone_with("--config=core.autocrlf=true", &clone);
        let study = format!("{clone}/study");
        let claims = fs::read(repository.path(&format!("{study}/reports/quick/study/claims.csv")));
        assert_eq!(claims.expect("a report").contains(&b'\r'), !is_protected);
        for line in ["check", "report --check", "verify", "compare HEAD", "run"] {
            repository.succeed(&study, line);
        }
        // Earlier releases did not write this file.
        fs::write(repository.path("first/study/.gitattributes"), "").expect("written");
    }
}
