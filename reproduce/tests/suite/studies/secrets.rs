//! The output of a user's program reaches the terminal, but no file that Git would commit.

use std::fs;
use std::process::Command;

use super::first_run::add_keys;
use super::isolation::write;
use super::scripts::{shell, worker};
use super::{assert_contains, page, read};
use crate::own_programs::Folder;

const SECRET: &str = "open-sesame";

/// Runs the project in `root`, and checks that only the terminal shows the secret.
#[track_caller]
fn assert_is_kept_private(folder: &Folder, root: &str) {
    // A manifest that was written by hand comes without this file.
    drop(fs::remove_file(folder.path().join(root).join(".gitignore")));
    let mut command = folder.command(&["--root", root, "run", "--jobs", "1"]);
    let output = command.env("TOKEN", SECRET).output().expect("it starts");
    assert_contains(&String::from_utf8_lossy(&output.stderr), &[SECRET]);

    git(folder, &["init", "--quiet"]);
    git(folder, &["add", "--all"]);
    let files = git(folder, &["ls-files"]);
    assert!(
        files.contains("cells.csv") && !files.contains("runs/"),
        "{files}"
    );
    assert_eq!(git(folder, &["grep", "--cached", SECRET]), "");
}

fn git(folder: &Folder, arguments: &[&str]) -> String {
    let mut command = Command::new("git");
    let output = command.args(arguments).current_dir(folder.path()).output();
    String::from_utf8_lossy(&output.expect("git starts").stdout).into_owned()
}

#[test]
fn a_scripts_output_stays_out_of_git() {
    for (ending, keys) in [
        ("exit 1", ""),
        ("exit 1", "failures = \"diverged\""),
        ("exit 0", ""),
    ] {
        let body = format!(
            "[ $1 = a ] || {{ echo \"ValueError: $TOKEN 3\"; {ending}; }}; echo loss $loss"
        );
        let folder = shell(&body, &[]);
        add_keys(&folder, keys);
        assert_is_kept_private(&folder, "study");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_workers_output_stays_out_of_git() {
    for statement in [
        "raise ValueError(os.environ['TOKEN'])",
        "print(os.environ['TOKEN'], flush=True); os._exit(3)",
    ] {
        assert_is_kept_private(&worker(&format!("import os; {statement}")), ".");
    }
}

/// Adds all files to a new repository, and returns those that contain a text.
fn committed_with(folder: &Folder, text: &str) -> String {
    git(folder, &["init", "--quiet"]);
    git(folder, &["add", "--all"]);
    git(folder, &["grep", "--cached", "--files-with-matches", text])
}

#[test]
fn the_output_of_version_stays_out_of_reports_and_exports() {
    let folder = shell("echo loss $loss", &[]);
    add_keys(&folder, "version = [\"printenv\", \"PACKAGES\"]");
    let run = |line: &str, packages: &str| {
        let mut command = folder.command(&["--root", "study"]);
        let command = command.args(line.split(' ')).env("PACKAGES", packages);
        let output = command.output().expect("it starts");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{line}: {printed}");
        printed
    };

    let packages = format!("2.7.1\nlib @ https://{SECRET}@example.org/lib.zip");
    for line in [
        "run",
        "run --size full",
        "run --seed 5 --out elsewhere",
        "export study --format ro-crate crate",
    ] {
        run(line, &packages);
    }
    assert_eq!(committed_with(&folder, SECRET), "");
    assert_contains(
        &committed_with(&folder, "output digest"),
        &[
            "provenance.json",
            "measured-with.toml",
            "ro-crate-metadata.json",
        ],
    );

    // The digest still shows a change to someone without the cache.
    let check = |packages: &str| run("check --store empty", packages);
    assert!(!check(&packages).contains("packages"));
    assert_contains(&check(&format!("{packages}x")), &["other packages"]);
}

#[test]
fn a_users_own_ignore_files_expose_no_logs_or_variants() {
    let folder = shell(
        &format!(
            "echo {}\"\"{} ; echo loss $loss",
            &SECRET[..4],
            &SECRET[4..]
        ),
        &[],
    );
    fs::remove_file(folder.path().join("study/.gitignore")).expect("a file");
    for name in ["study/runs/.gitignore", "study/scratch/.gitignore"] {
        write(&folder, name, "*.ckpt\n");
    }
    write(&folder, "study/scratch/notes.txt", "mine");
    folder.succeed(&["--root", "study", "run", "--seed", "5"]);

    assert_eq!(committed_with(&folder, SECRET), "");
    assert_eq!(
        git(&folder, &["ls-files", "study/runs", "study/scratch"]),
        "study/runs/.gitignore\nstudy/scratch/.gitignore\nstudy/scratch/notes.txt\n"
    );
    assert_eq!(read(&folder, "study/runs/.gitignore"), "*.ckpt\n");
}

#[test]
fn git_still_sees_the_users_own_files_in_runs() {
    let folder = shell("echo loss $loss", &[]);
    fs::remove_file(folder.path().join("study/.gitignore")).expect("a file");
    write(&folder, "study/runs/first-try/events", "mine");
    page(&folder);

    git(&folder, &["init", "--quiet"]);
    let untracked = git(
        &folder,
        &["ls-files", "--others", "--exclude-standard", "study/runs"],
    );
    assert_eq!(untracked, "study/runs/first-try/events\n");
}

#[test]
fn no_command_replaces_a_users_file() {
    let folder = shell("echo loss $loss", &[]);
    let names = [
        "README.md",
        "docs/methodology.md",
        "reports/README.md",
        "reports/claims.md",
        "reports/claims.parquet",
        "reports/performance/README.md",
        "reports/stability/quick/README.md",
        "runs/.gitignore",
    ]
    .map(|name| format!("study/{name}"));
    for name in &names {
        write(&folder, name, "# Mine\n");
    }

    page(&folder);
    for command in [
        &["stability", "--seeds", "2"][..],
        &["report"],
        &["report", "--check"],
        &["clean"],
    ] {
        folder.succeed(&[&["--root", "study"], command].concat());
    }
    for name in &names {
        assert_eq!(read(&folder, name), "# Mine\n", "{name}");
    }
}

#[test]
fn the_page_quotes_the_command() {
    let folder = shell("echo loss $loss", &[]);
    super::edit(&folder, "{out}\"", "{out} '64 64' 'n > 5'\"");
    assert_contains(
        &page(&folder),
        &["`sh train.sh {method} {seed} {out} '64 64' 'n > 5'`"],
    );
}
