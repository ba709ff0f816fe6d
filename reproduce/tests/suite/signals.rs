//! Tests of interrupted runs and their messages.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Command, Stdio};

use crate::world::{World, script};

const LONG: [&str; 7] = [
    "run",
    "sgd-max-margin",
    "--replicates",
    "2000",
    "--jobs",
    "1",
    "--out=out",
];

pub(crate) fn send(signal: &str, child: &Child) {
    let process = child.id().to_string();
    let sent = Command::new("kill").args([signal, &process]).status();
    assert!(sent.expect("kill runs").success());
}

/// Returns the command with default signal handling, even if the test inherited ignored signals (as under `nohup`).
fn attentive(world: &World, arguments: &[&str]) -> Command {
    let mut command = Command::new("env");
    let binary = env!("CARGO_BIN_EXE_reproduce");
    let hears = ["--default-signal=HUP,INT,TERM", binary];
    command
        .args(hears)
        .args(arguments)
        .current_dir(world.path());
    command
}

/// Starts a command and waits for a line of its standard error.
pub(crate) fn start(
    command: &mut Command,
    line: &str,
) -> (Child, BufReader<std::process::ChildStderr>) {
    let command = command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the binary starts");
    let mut errors = BufReader::new(child.stderr.take().expect("piped"));
    let mut text = String::new();
    while !text.contains(line) {
        text.clear();
        assert!(
            errors.read_line(&mut text).expect("UTF-8") > 0,
            "no `{line}`"
        );
    }
    (child, errors)
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_exit_code_names_the_signal_and_the_cells_left_are_told() {
    let world = World::new();
    for (signal, code) in [("-INT", 130), ("-TERM", 143), ("-HUP", 129)] {
        let (mut child, mut errors) = start(&mut attentive(&world, &LONG), " to run");
        send(signal, &child);
        let mut text = String::new();
        errors.read_to_string(&mut text).expect("UTF-8");
        let status = child.wait().expect("it ends");
        assert_eq!(status.code(), Some(code), "{signal}: {text}");
        assert!(
            text.contains("interrupted with ") && text.contains(" cells left"),
            "{text}"
        );
    }
    assert!(!world.path().join("out/sgd-max-margin").exists());
}

/// Both signals arrive while the process is suspended, so no cell reaches a checkpoint between them.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_second_signal_ends_the_process_at_once_and_leaves_no_scratch() {
    let world = World::new();
    fs::create_dir_all(world.path().join("reports/quick/sgd-max-margin")).expect("a folder");
    let verify = ["verify", "sgd-max-margin", "--jobs", "1"];
    let (mut child, mut errors) = start(&mut attentive(&world, &verify), " to compare");
    let scratch = || {
        let runs = fs::read_dir(world.path().join("runs"));
        runs.map_or(0, Iterator::count)
    };
    assert_eq!(scratch(), 1);
    for signal in ["-STOP", "-INT", "-TERM", "-CONT"] {
        send(signal, &child);
    }
    let mut text = String::new();
    errors.read_to_string(&mut text).expect("UTF-8");
    let code = child.wait().expect("it ends").code();
    assert!(matches!(code, Some(130 | 143)), "{code:?} {text}");
    assert!(text.contains("; a second signal exits at once"), "{text}");
    assert_eq!(scratch(), 0, "{text}");
}

/// Returns a run on a pseudo-terminal created by `script`.
fn on_a_terminal(world: &World, run: &[&str]) -> Command {
    let hears = "env --default-signal=HUP,INT,TERM \"$PROGRAM\"";
    let mut command = Command::new("script");
    command.args(["-qefc", &format!("{hears} {}", run.join(" ")), "/dev/null"]);
    command.env("PROGRAM", env!("CARGO_BIN_EXE_reproduce"));
    command.current_dir(world.path());
    command
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn ctrl_c_on_a_terminal_tells_the_cells_left() {
    let world = World::new();
    let mut command = on_a_terminal(&world, &LONG);
    command
        .env("TERM", "xterm")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut child = command.spawn().expect("script (bsdutils) is installed");
    let mut output = BufReader::new(child.stdout.take().expect("piped"));
    let mut text = Vec::new();
    while !String::from_utf8_lossy(&text).contains(" to run") {
        assert!(output.read_until(b'\n', &mut text).expect("readable") > 0);
    }
    let keys = child.stdin.as_mut().expect("piped");
    keys.write_all(b"\x03").expect("it listens");
    output.read_to_end(&mut text).expect("readable");
    let text = String::from_utf8_lossy(&text);
    assert_eq!(child.wait().expect("it ends").code(), Some(130), "{text}");
    assert!(text.contains("interrupted with "), "{text}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_terminal_that_draws_nothing_gets_lines() {
    let world = World::new();
    let run = ["run", "sgd-max-margin/rates", "--size", "smoke"];
    let mut command = on_a_terminal(&world, &run);
    let output = command.env("TERM", "dumb").stdin(Stdio::null()).output();
    let output = output.expect("script (bsdutils) is installed");
    let text = String::from_utf8_lossy(&output.stdout);
    // The plan also mentions cells, with or without a progress bar.
    let is_progress = |line: &str| line.starts_with("sgd-max-margin: ") && line.ends_with(" cells");
    assert!(text.contains(" to run"), "{text}");
    assert!(text.lines().any(is_progress), "{text}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_terminal_shows_the_progress_of_smoke_cells() {
    let world = World::new();
    // Only a paper's own report records smoke results, and this paper is the quickest.
    let mut command = on_a_terminal(&world, &["run", "d-ladmm"]);
    let output = command.env("TERM", "xterm").stdin(Stdio::null()).output();
    let output = output.expect("script (bsdutils) is installed");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains(" sample cells"), "{text}");
}

#[test]
fn an_ignored_signal_stays_ignored() {
    let world = World::new();
    let binary = env!("CARGO_BIN_EXE_reproduce");
    let script = "trap '' HUP INT; exec \"$0\" run sgd-max-margin --size smoke --jobs 1 --out=out";
    let mut shell = Command::new("sh");
    let (mut child, mut errors) = start(
        shell.args(["-c", script, binary]).current_dir(world.path()),
        " to run",
    );
    send("-HUP", &child);
    send("-INT", &child);
    let mut text = String::new();
    errors.read_to_string(&mut text).expect("UTF-8");
    let status = child.wait().expect("it ends");
    assert!(
        status.signal().is_none() && status.code() < Some(128),
        "{status} {text}"
    );
    assert!(world.path().join("out/sgd-max-margin/claims.csv").exists());
}

/// Uses a hanging `git` to send a signal while nothing polls the stop flag.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_signal_outside_the_cells_ends_the_process_at_once() {
    let world = World::new();
    let run = ["run", "sgd-max-margin", "--size", "smoke"];
    world.run(&run);
    // Only the second run's git hangs. The program waits for it after the cells finish.
    let [bin, begun] = ["bin", "begun"].map(|name| world.path().join(name));
    fs::create_dir(&bin).expect("a new folder");
    // Git is called only inside a repository.
    fs::create_dir(world.path().join(".git")).expect("a new folder");
    let hang = format!(": > {}\nexec sleep 60", begun.display());
    script(&bin, "git", &hang);
    let path = format!("{}:/usr/bin:/bin", bin.display());
    let mut command = attentive(&world, &run);
    let mut child = command
        .env("PATH", path)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the binary starts");
    while !begun.exists() {
        assert!(
            child.try_wait().expect("a child").is_none(),
            "it waits for git"
        );
        std::thread::yield_now();
    }
    send("-TERM", &child);
    assert_eq!(child.wait().expect("it ends").code(), Some(143));
}

#[test]
fn the_file_size_limit_gives_an_error_instead_of_a_signal() {
    let world = World::new();
    let binary = env!("CARGO_BIN_EXE_reproduce");
    let script = "ulimit -f 1; exec \"$0\" run sgd-max-margin --size smoke --quiet";
    let mut shell = Command::new("sh");
    let output = shell
        .args(["-c", script, binary])
        .current_dir(world.path())
        .output();
    let output = output.expect("sh runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(errors.contains("error: cannot write"), "{errors}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn status_shows_progress_in_another_terminal() {
    let world = World::new();
    let nothing = world.succeed(&["status"]);
    assert!(nothing.contains("no run is using"), "{nothing}");
    let (mut child, _errors) = start(&mut attentive(&world, &LONG), " to run");
    let mut status = String::new();
    for _ in 0..500 {
        status = world.succeed(&["status"]);
        if status.contains(" cells") {
            break;
        }
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    child.kill().expect("it runs");
    child.wait().expect("it ends");
    assert!(status.contains('/'), "{status}");
    assert_eq!(
        world.succeed(&["status"]),
        nothing,
        "what was killed is gone"
    );
}
