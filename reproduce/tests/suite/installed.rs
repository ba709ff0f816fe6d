//! The installed program in an empty folder, with a home of its own and no repository above.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::thread;

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{copy_folder, files, json, repository, script};

const SLUG: &str = "sgd-max-margin";

/// A user who has nothing but the program.
struct User {
    folder: TempDir,
}

impl User {
    fn new() -> Self {
        let folder = tempdir().expect("a temporary folder");
        for name in ["home", "work"] {
            fs::create_dir(folder.path().join(name)).expect("a new folder");
        }
        Self { folder }
    }

    fn work(&self) -> PathBuf {
        self.folder.path().join("work")
    }

    fn cache(&self) -> PathBuf {
        self.folder.path().join("home/.cache/reproduce")
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_reproduce"));
        command.args(line.split_whitespace());
        command.current_dir(self.work());
        command.env("HOME", self.folder.path().join("home"));
        // Cargo has not started it.
        command.env_remove("CARGO").env_remove("XDG_CACHE_HOME");
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("the binary starts")
    }

    /// What a command prints that succeeds, on standard output and on standard error.
    fn succeed(&self, line: &str) -> [String; 2] {
        let output = self.run(line);
        let printed = [output.stdout, output.stderr];
        let printed = printed.map(|bytes| String::from_utf8(bytes).expect("UTF-8"));
        assert!(output.status.success(), "{line}: {printed:?}");
        printed
    }
}

#[test]
fn a_paper_is_run_compared_and_opened() {
    let user = User::new();
    let [list, _] = user.succeed("list");
    assert!(list.contains(SLUG), "{list}");
    assert!(files(&user.work()).is_empty(), "only a run writes here");

    let [_, places] = user.succeed("relu-prime-backprop/programs --size smoke --name small");
    assert!(
        places.contains("/work/reports, cached results to "),
        "{places}"
    );
    assert!(places.contains("/home/.cache/reproduce"), "{places}");
    let page = "reports/scratch/smoke/variant-small/relu-prime-backprop/README.md";
    let page = fs::read_to_string(user.work().join(page)).expect("a report");
    let command = "\nreproduce run relu-prime-backprop/programs --size smoke --name small\n";
    assert!(page.contains(command), "{page}");

    let [compared, _] = user.succeed("compare small small");
    assert!(compared.contains("reports compared: 1"), "{compared}");
    // What the release has measured is there without a run.
    let sizes = user.run("compare quick paper").stdout;
    let sizes = String::from_utf8_lossy(&sizes);
    assert!(
        sizes.starts_with("quick → paper: verdicts changed: "),
        "{sizes}"
    );
    script(
        &user.work(),
        "browser",
        "test -f \"$1\" && echo \"$1\" >opened",
    );
    for what in ["small", SLUG] {
        let mut open = user.command(&format!("open {what}"));
        open.env("BROWSER", user.work().join("browser"));
        assert!(open.status().expect("the binary starts").success());
        let opened = fs::read_to_string(user.work().join("opened")).expect("a browser was started");
        let page = fs::read_to_string(opened.trim()).expect("a page");
        assert!(page.contains("<h1"), "{opened}");
    }
    let [help, _] = user.succeed("run --help");
    assert!(
        help.contains("  reproduce run ") && !help.contains("cargo"),
        "{help}"
    );

    let [cleaned, _] = user.succeed("clean");
    assert!(cleaned.contains(" MB before, 0.0 MB now"), "{cleaned}");
    user.succeed("list");
}

/// `.ci/install` runs a whole paper.
#[test]
fn verdicts_are_compared_with_the_release() {
    let user = User::new();
    let [verdicts, _] = user.succeed("mspd/hinge --json");
    let claim = &json(&verdicts)["papers"][0]["claims"][0];
    assert!(claim["committed"].is_string(), "{verdicts}");
    assert!(!user.work().join("README.md").exists());
}

#[test]
fn a_paper_in_python_needs_no_clone() {
    let user = User::new();
    user.succeed("new mine --python --title Mine\"s");
    let [list, _] = user.succeed("list --root mine");
    assert!(
        list.contains("\nmine ") && list.contains("Mine\"s"),
        "{list}"
    );
}

#[test]
fn a_paper_in_python_reads_shipped_datasets_and_its_own() {
    let user = User::new();
    user.succeed("new mine --python");
    let folder = user.work().join("mine");
    let run = |names: &str| {
        let manifest = format!(
            "schema = 2\npaper.title = 'Rows'\nworker = {{ command = ['python3', 'rows.py'], sources = '*.py' }}\n\
             [[experiment]]\nname = 'count'\nreplicates = 1\ndatasets = [{names}]\nscalars = {{ rows = 'rows' }}\n\
             [[claim]]\nid = 'C1'\nsays = 'All rows are read.'\nexperiment = 'count'\nestimand = 'deterministic'\n\
             all = [{{ metric = 'rows', at-least = 150 }}]\n"
        );
        fs::write(folder.join("paper.toml"), manifest).expect("written");
        let [printed, _] = user.succeed("run --root mine --json");
        assert!(printed.contains("\"verdict\": \"reproduced\""), "{printed}");
    };
    let program = "import worker\n\
        def count(cell): cell.once(rows=min(len(list(open(f + '/iris.csv'))) for f in cell.datasets.values()))\n\
        worker.serve(count)\n";
    fs::write(folder.join("rows.py"), program).expect("written");
    run("'iris'");

    let own = folder.join("datasets/flowers");
    copy_folder(&repository().join("datasets/iris"), &own);
    let meta = fs::read_to_string(own.join("meta.toml")).expect("copied");
    fs::write(
        own.join("meta.toml"),
        meta.replacen("\"iris\"", "\"flowers\"", 1),
    )
    .expect("written");
    run("'iris', 'flowers'");
}

#[test]
fn processes_that_begin_together_unpack_one_release() {
    let user = User::new();
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| user.succeed("list"));
        }
    });
    let names = fs::read_dir(user.cache()).expect("a cache").flatten();
    let names: Vec<_> = names.map(|entry| entry.file_name()).collect();
    assert_eq!(names.len(), 1, "{names:?}");
}

#[test]
fn a_home_that_cannot_be_written_is_said_with_the_variable_to_set() {
    let user = User::new();
    let file = user.work().join("file");
    fs::write(&file, "").expect("written");
    for home in [Some(file.as_os_str()), None] {
        let mut list = user.command("list");
        match home {
            Some(home) => list.env("HOME", home),
            None => list.env_remove("HOME"),
        };
        let output = list.output().expect("the binary starts");
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(errors.contains("set XDG_CACHE_HOME to "), "{errors}");
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
    let elsewhere = user.work().join("cache");
    let mut list = user.command("list");
    list.env("HOME", &file).env("XDG_CACHE_HOME", &elsewhere);
    assert!(list.output().expect("the binary starts").status.success());
    assert!(elsewhere.join("reproduce").is_dir());
}

#[test]
fn what_changes_a_repository_is_refused_without_one() {
    let user = User::new();
    for line in ["report", "stability", "new my-paper"] {
        let output = user.run(line);
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(errors.contains("needs a clone"), "{errors}");
    }
}

#[test]
fn a_workspace_of_ones_own_names_the_repository_by_its_address() {
    let user = User::new();
    user.succeed("new my-paper --outside mine --repository https://example.org/reproduce");
    let manifest = fs::read_to_string(user.work().join("mine/Cargo.toml")).expect("a workspace");
    let line = manifest
        .lines()
        .find(|line| line.starts_with("harness-cli "));
    let line = line.expect("the harness");
    assert!(
        line.contains("git = \"https://example.org/reproduce\", rev = \""),
        "{line}"
    );
    assert!(!manifest.contains("path = \"/"), "{manifest}");
}
