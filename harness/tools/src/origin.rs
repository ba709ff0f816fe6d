//! Records the revision and processor beside each timing, where `reproduce bench` reads them.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::{env, fs, io};

use serde_json::{Value, json};

/// Criterion's output folder and the origin of this process's timings; `None` if it only tests or lists benchmarks.
static RUN: LazyLock<Option<(PathBuf, Value)>> = LazyLock::new(|| {
    let has = |flag: &str| env::args_os().any(|argument| argument == flag);
    (has("--bench") && !has("--list")).then(|| (output_folder(), origin()))
});

/// Runs a group of benchmarks, and writes `origin.json` beside each estimate that it changed.
pub fn recording_origin(group: impl FnOnce()) {
    let Some((folder, origin)) = &*RUN else {
        return group();
    };
    if let Err(error) = record(folder, origin, group) {
        eprintln!(
            "warning: cannot record the revision in {}: {error}",
            folder.display()
        );
    }
}

fn record(folder: &Path, origin: &Value, group: impl FnOnce()) -> io::Result<()> {
    let before = estimates(folder);
    group();
    for found in estimates(folder)
        .iter()
        .filter(|found| !before.contains(found))
    {
        let (path, text) = found;
        let mut origin = origin.clone();
        // The copy shows a reader whether another program has replaced the estimate since.
        origin["estimates"] = text.as_str().into();
        fs::write(path.with_file_name("origin.json"), origin.to_string())?;
    }
    Ok(())
}

/// Returns the path and text of every current estimate below a folder.
fn estimates(folder: &Path) -> Vec<(PathBuf, String)> {
    let path = folder.join("new/estimates.json");
    let own = fs::read_to_string(&path).ok().map(|text| (path, text));
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let folders = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    folders
        .flat_map(|entry| estimates(&entry.path()))
        .chain(own)
        .collect()
}

/// Finds the folder by criterion's own rules.
fn output_folder() -> PathBuf {
    if let Some(home) = env::var_os("CRITERION_HOME") {
        return home.into();
    }
    let from_cargo = || {
        let text = output(
            env::var_os("CARGO")?.to_str()?,
            "metadata --no-deps --format-version=1",
        )?;
        let metadata: Value = serde_json::from_str(&text).ok()?;
        Some(metadata["target_directory"].as_str()?.into())
    };
    let target = env::var_os("CARGO_TARGET_DIR").or_else(from_cargo);
    PathBuf::from(target.unwrap_or_else(|| "target".into())).join("criterion")
}

fn origin() -> Value {
    let first_processor = |text: String| text.split("\n\n").next().map(str::to_owned);
    let cpuinfo = fs::read_to_string("/proc/cpuinfo")
        .ok()
        .and_then(first_processor);
    let from_sysctl = || {
        let name = output("/usr/sbin/sysctl", "-n machdep.cpu.brand_string")?;
        Some(format!("model name: {name}"))
    };
    let settings = "-c log.showSignature=false -c status.showUntrackedFiles=normal";
    let git = |arguments| output("git", &format!("{settings} {arguments}")).unwrap_or_default();
    json!({
        "commit": git("rev-parse --verify --quiet HEAD"),
        "date": git("show --no-patch --format=%cs HEAD"),
        "status": git("--no-optional-locks status --porcelain"),
        "cpuinfo": cpuinfo.or_else(from_sysctl).unwrap_or_default(),
    })
}

/// Returns a program's output, if it succeeds.
fn output(program: &str, arguments: &str) -> Option<String> {
    let output = Command::new(program)
        .args(arguments.split(' '))
        .output()
        .ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    output.status.success().then(|| text.trim_end().to_owned())
}
