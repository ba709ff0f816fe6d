//! The installed program in an empty folder, with a home of its own and no repository above.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::thread;

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{assert_same_files, copy_folder, files, json, repository, script};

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
        // Simulate a start without cargo.
        command.env_remove("CARGO").env_remove("XDG_CACHE_HOME");
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("the binary starts")
    }

    /// Runs a command that must succeed, and returns its standard output and standard error.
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
    let [_, places] = user.succeed("relu-prime-backprop/programs --plan --store elsewhere");
    assert!(places.contains("cached results to elsewhere"), "{places}");
    let page = "reports/scratch/smoke/variant-small/relu-prime-backprop/README.md";
    let page = fs::read_to_string(user.work().join(page)).expect("a report");
    let command = "\nreproduce run relu-prime-backprop/programs --size smoke --name small\n";
    assert!(page.contains(command), "{page}");

    let [compared, _] = user.succeed("compare small small");
    assert!(compared.contains("reports compared: 1"), "{compared}");
    // The release's results are available without running anything.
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

#[test]
fn cleaning_another_store_leaves_the_default_cache_alone() {
    let user = User::new();
    let run = format!("{SLUG}/rates --size smoke --name mine");
    user.succeed(&run);
    user.succeed(&format!("{run} --store other"));
    let earlier_release = user.cache().join("release-0123456789ab");
    fs::create_dir(&earlier_release).expect("a new folder");
    let before = files(&user.cache().join("runs"));

    for line in ["clean --stale --store other", "clean --store other"] {
        let [cleaned, _] = user.succeed(line);
        assert!(!cleaned.contains("MB before"), "{cleaned}");
        assert!(earlier_release.is_dir());
    }
    assert_same_files(&before, &files(&user.cache().join("runs")));
    let [plan, _] = user.succeed(&format!("{run} --store other --plan"));
    assert!(plan.contains(": 0 cached"), "{plan}");
}

#[test]
fn a_variant_names_no_home_folder_and_stays_out_of_git() {
    let user = User::new();
    let top = user.folder.path().canonicalize().expect("a folder");
    let rows = (0..40).map(|row| format!("{row}.5,{}.25,{}\n", row * 7 % 11, row % 2));
    let table = top.join("home/rows.csv");
    fs::write(&table, format!("a,b,kind\n{}", rows.collect::<String>())).expect("written");
    let extension = top.join("work/more.toml");
    fs::write(&extension, "").expect("written");

    user.succeed(&format!(
        "{SLUG} --size smoke --data {},label=kind --with {} --name mine",
        table.display(),
        extension.display()
    ));
    user.succeed("export mine --format latex exported");
    let written = files(&user.work());
    for (name, bytes) in &written {
        let text = String::from_utf8_lossy(bytes);
        assert!(!text.contains(&*top.to_string_lossy()), "{name}");
    }
    let page = &written[&format!("reports/scratch/smoke/variant-mine/{SLUG}/README.md")];
    let page = String::from_utf8_lossy(page);
    assert!(
        page.contains("--data \"$HOME\"/rows.csv,label=kind --with more.toml"),
        "{page}"
    );

    // The recorded path still leads to the table.
    fs::write(&table, "a,b,kind\n").expect("written");
    let [_, warnings] = user.succeed("export mine --format csv tables");
    assert!(warnings.contains("rows.csv` changed"), "{warnings}");

    let git = |line: &str| {
        let output = Command::new("git")
            .args(line.split(' '))
            .current_dir(user.work())
            .output();
        output.expect("git starts").stdout
    };
    git("init --quiet");
    assert_eq!(git("ls-files --others --exclude-standard reports"), b"");
}

/// `.ci/install` runs a whole paper.
#[test]
fn verdicts_are_compared_with_the_release() {
    let user = User::new();
    let [verdicts, _] = user.succeed("mspd/walls --json");
    let claim = &json(&verdicts)["papers"][0]["claims"][0];
    assert!(claim["committed"].is_string(), "{verdicts}");
    assert!(!user.work().join("README.md").exists());
}

#[test]
fn the_release_is_verified_without_its_quick_pages() {
    let user = User::new();
    let [verified, _] = user.succeed("verify d-ladmm --json");
    assert_eq!(json(&verified)["not_compared"].to_string(), "[]");

    let is_release = |entry: &fs::DirEntry| entry.path().join("docs").is_dir();
    let release = fs::read_dir(user.cache())
        .expect("a cache")
        .flatten()
        .find(is_release);
    let release = release.expect("a release").path();
    let quick = release.join("reports/quick").join(SLUG);
    assert!(quick.join("claims.csv").exists() && !quick.join("README.md").exists());
    // The manual describes a clone in the same words as the repository does.
    let manual = fs::read_to_string(release.join("docs/README.md")).expect("a page");
    assert!(manual.contains("`cargo reproduce` in a clone"), "{manual}");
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
#[ignore = "needs Python"]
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
fn only_a_run_needs_a_writable_home() {
    let user = User::new();
    // Unlike permissions, a dangling link also stops the superuser.
    let link = user.work().join("link");
    std::os::unix::fs::symlink("gone", &link).expect("a link");
    let output = |line: &str, home: Option<&PathBuf>| {
        let mut command = user.command(line);
        command.env("TMPDIR", user.folder.path()).env_remove("HOME");
        let output = command.envs(home.map(|home| ("HOME", home))).output();
        let output = output.expect("the binary starts");
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        (output.status.code(), errors)
    };
    let run = "run sgd-max-margin/rates --size smoke --jobs 1 --quiet";
    for line in [
        "list",
        "show mspd",
        "compare quick quick",
        &format!("{run} --store mine"),
    ] {
        let (code, errors) = output(line, Some(&link));
        assert_eq!(code, Some(0), "{line}: {errors}");
    }
    assert_eq!(output("list", None), (Some(0), String::new()));
    let (code, errors) = output(run, Some(&link));
    assert_eq!(code, Some(2), "{errors}");
    assert!(errors.contains("set XDG_CACHE_HOME to "), "{errors}");
}

#[test]
fn a_purged_release_is_restored() {
    let user = User::new();
    let marker = user.work().join("marker");
    fs::write(&marker, "").expect("written");
    user.succeed("list");
    let mut entries = fs::read_dir(user.cache()).expect("a cache").flatten();
    let release = entries.next().expect("a release").path();
    let contents = || {
        let mut contents = files(&release);
        contents.retain(|name, _| !name.starts_with(".index"));
        contents
    };
    let before = contents();
    let modified = |path: PathBuf| path.metadata().and_then(|file| file.modified()).ok();
    let start = modified(marker);
    assert!(
        before
            .keys()
            .all(|name| modified(release.join(name)) >= start)
    );

    fs::remove_file(release.join("datasets/iris/meta.toml")).expect("removed");
    fs::remove_dir_all(release.join("papers/mspd")).expect("removed");
    user.succeed("list");
    assert_same_files(&before, &contents());
}

#[test]
fn a_name_belongs_to_its_folder() {
    let user = User::new();
    let in_folder = |folder: &str, line: &str| {
        let folder = user.work().join(folder);
        fs::create_dir_all(&folder).expect("a folder");
        let output = user.command(line).current_dir(folder).output();
        output.expect("the binary starts")
    };
    let succeed = |folder: &str, line: &str| {
        let output = in_folder(folder, line);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{line}: {errors}");
    };
    let run = |folder: &str, seed: u32| {
        let run = "run sgd-max-margin/rates --size smoke --jobs 1 --quiet --name mine";
        succeed(folder, &format!("{run} --seed {seed}"));
    };
    let export = |folder: &str| {
        succeed(folder, "export mine --format csv out");
        files(&user.work().join(folder).join("out"))
    };
    run("first", 1);
    let first = export("first");
    run("second", 2);
    assert!(export("second") != first);
    assert!(export("first") == first);

    let errors = in_folder("third", "export mine out").stderr;
    let errors = String::from_utf8_lossy(&errors);
    assert!(errors.contains("no variant `mine`"), "{errors}");
    succeed("third", "clean --stale");

    // The name follows a folder that moves.
    fs::rename(user.work().join("first"), user.work().join("moved")).expect("renamed");
    assert!(export("moved") == first);

    // Without tables, the latest run of the name is read from the store.
    run("second", 1);
    run("second", 2);
    let second = export("second");
    fs::remove_dir_all(user.cache().join("runs/tables")).expect("removed");
    assert!(export("second") == second);
    let errors = in_folder("moved", "export mine --format csv out").stderr;
    let errors = String::from_utf8_lossy(&errors);
    assert!(errors.contains("no longer cached"), "{errors}");
}

#[test]
fn the_site_goes_where_its_help_says() {
    let user = User::new();
    let [help, _] = user.succeed("site --help");
    let help = help.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(help.contains("site/ in the user's cache folder"), "{help}");
    user.succeed("site");
    assert!(user.cache().join("site/index.html").is_file());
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
