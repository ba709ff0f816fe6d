"""Random changes of a small workspace's sources, with real builds.

Each version of a source file holds its own constant, which the experiment reports. The right result is therefore known
without a clean build. REBUILD_ROUNDS and REBUILD_SEED give a longer or another sequence.
"""

import fcntl
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from released import PROGRAM

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")

REPOSITORY = Path(__file__).parents[3]
LONG_AGO = (1_000_000_000, 1_000_000_000)
VERSIONS = range(1, 6)
# For each metric: the crate that reads the file, the file, and its text.
SOURCES = {
    "module": ("toy", "papers/toy/src/parts/module.rs", "pub const VALUE: f64 = {}.0;\n"),
    "included": ("toy", "papers/toy/src/parts/included.txt", "{}"),
    "dependency": ("helper", "crates/helper/src/lib.rs", "pub fn value() -> f64 {{ {}.0 }}\n"),
    "generated": ("generated", "crates/generated/data/value.txt", "{}.0"),
}
PACKAGE = '[package]\nname = "{}"\nversion = "0.1.0"\nedition = "2024"\n'
FILES = {
    "crates/helper/Cargo.toml": PACKAGE.format("helper"),
    "crates/generated/Cargo.toml": PACKAGE.format("generated"),
    "crates/generated/src/lib.rs": 'pub const VALUE: f64 = include!(concat!(env!("OUT_DIR"), "/value.rs"));\n',
    "crates/generated/build.rs": """fn main() {
    println!("cargo::rerun-if-changed=data/value.txt");
    std::fs::copy("data/value.txt", std::env::var("OUT_DIR").unwrap() + "/value.rs").unwrap();
}
""",
    "papers/toy/Cargo.toml": PACKAGE.format("toy")
    + """[dependencies]
generated.path = "../../crates/generated"
harness-cell.workspace = true
helper.path = "../../crates/helper"
serde.workspace = true
""",
    "papers/toy/src/lib.rs": """use harness_cell::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};

#[path = "parts/module.rs"]
mod module;

pub static PAPER: Paper = Paper {
    slug: "toy",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::of::<Constants>("constants")],
    checks: &[],
};

#[derive(Debug, serde::Deserialize)]
struct Constants {}

impl Experiment for Constants {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        cell.scalar("module", module::VALUE)?;
        cell.scalar("included", include_str!("parts/included.txt").parse::<f64>().unwrap())?;
        cell.scalar("dependency", helper::value())?;
        cell.scalar("generated", generated::VALUE)?;
        Ok(Outcome::Done)
    }
}
""",
    "papers/toy/paper.toml": """schema = 2
paper.title = "Constants"

[[experiment]]
name = "constants"
replicates = 2
scalars = { module = "a", included = "b", dependency = "c", generated = "d" }
""",
    # The compiler's wrapper runs a script before or after it compiles a crate, and only once.
    "wrapper": """#!/bin/sh
hook() { if mv "$HOOKS/$1-$CARGO_CRATE_NAME" "$HOOKS/running" 2>/dev/null; then sh "$HOOKS/running"; fi; }
hook before
"$@" || exit
hook after
""",
}
CALLS = {"cargo": ["cargo", "reproduce"], "launcher": ["bash", "reproduce/launch", "--all-papers"]}


class Checkout:
    """A workspace. All checkouts in a folder share a target folder and a cache."""

    def __init__(self, path):
        self.path, self.shared = path, path.parent
        self.env = os.environ | {
            "CARGO_TARGET_DIR": str(self.shared / "target"),
            "RUSTC_WRAPPER": str(path / "wrapper"),
            "HOOKS": str(self.shared),
        }

    def file(self, metric):
        return self.path / SOURCES[metric][1]

    def constants(self):
        return {metric: int(re.findall(r"(\d)(?:\.0|$)", self.file(metric).read_text())[0]) for metric in SOURCES}

    def old_copy(self, metric, version):
        """Returns a file outside the workspace that has a version, and is older than every build."""
        copy = self.shared / f"{metric}-{version}"
        copy.write_text(SOURCES[metric][2].format(version))
        os.utime(copy, LONG_AGO)
        return copy

    def call(self, *words, check=True):
        done = subprocess.run(
            words, cwd=self.path, env=self.env, capture_output=True, text=True, start_new_session=True, check=False
        )
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done

    def run(self, call, store="cache"):
        """Returns the experiment's constants, and the messages."""
        done = self.call(*call, "run", "toy/constants", "--json", "--store", self.shared / store)
        table = json.loads(done.stdout)["papers"][0]["table"]
        return {row["metric"]: row["median"] for row in table}, done.stderr


@pytest.fixture(scope="module")
def checkouts(tmp_path_factory):
    folder = tmp_path_factory.mktemp("rebuilds")
    first = Checkout(folder / "first")
    subprocess.run([PROGRAM, "new", "toy", "--draft", "--outside", first.path], cwd=folder, check=True)
    for name, text in FILES.items() | {(file, text.format(1)) for _, file, text in SOURCES.values()}:
        (first.path / name).parent.mkdir(parents=True, exist_ok=True)
        (first.path / name).write_text(text)
    (first.path / "wrapper").chmod(0o755)
    shutil.rmtree(first.path / "papers/toy/benches")
    for script in ("launch", "build-program"):
        shutil.copy(REPOSITORY / "reproduce" / script, first.path / "reproduce")

    # The harness is compiled again for this workspace, and its speed does not matter.
    manifest = (first.path / "Cargo.toml").read_text()
    with (first.path / ".cargo/config.toml").open("a") as config:
        config.write("[profile.release.package]\n")
        for name in ("reproduce", "kit-files", *re.findall(r"(?m)^(harness-\w+) = .*path", manifest)):
            config.write(f"{name}.opt-level = 0\n")

    # Parallel test processes would build these crates in the same folder.
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        first.run(CALLS["cargo"])
        yield [first, Checkout(shutil.copytree(first.path, folder / "second checkout"))]


# The changes. Each gives a metric's file another version, in the first of the checkouts.


def edit(checkouts, metric, version):
    checkouts[0].file(metric).write_text(SOURCES[metric][2].format(version))


def move(checkouts, metric, version):
    checkouts[0].old_copy(metric, version).replace(checkouts[0].file(metric))


def copy_with_times(checkouts, metric, version):
    checkouts[0].call("cp", "-p", checkouts[0].old_copy(metric, version), checkouts[0].file(metric))


def unpack(checkouts, metric, version):
    """Replaces the file and restores its folder's time, as `rsync -a` does too."""
    checkout = checkouts[0]
    file, archive = Path(SOURCES[metric][1]), checkout.shared / "archive.tar"
    os.utime(checkout.path / file.parent, LONG_AGO)
    with tarfile.open(archive, "w") as tar:
        tar.add(checkout.path / file.parent, file.parent, recursive=False)
        tar.add(checkout.old_copy(metric, version), file)
    checkout.call("tar", "xf", archive)


def swap_folder(checkouts, metric, version):
    """Renames a folder whose files are older than the last build in every respect."""
    checkout = checkouts[0]
    file = checkout.file(metric)
    other = shutil.copytree(file.parent, checkout.shared / "folder")
    checkout.old_copy(metric, version).replace(other / file.name)
    file.touch()
    checkout.run(CALLS["cargo"])
    shutil.rmtree(file.parent)
    other.rename(file.parent)


def build_with_hooks(checkout, metric, before="", after=""):
    """Builds and runs, with scripts around the compiler of a metric's crate."""
    crate = SOURCES[metric][0]
    (checkout.shared / f"before-{crate}").write_text(before)
    (checkout.shared / f"after-{crate}").write_text(after)
    checkout.file(metric).touch()
    done = checkout.call(*CALLS["cargo"], "run", "toy/constants", "--store", checkout.shared / "cache", check=False)
    assert not (checkout.shared / f"after-{crate}").exists(), done.stderr
    return done


def save_during_build(checkouts, metric, version):
    checkout = checkouts[0]
    build_with_hooks(checkout, metric, after=f"cat '{checkout.old_copy(metric, version)}' >'{checkout.file(metric)}'")


def restore_during_build(checkouts, metric, version):
    """Lets only the compiler see another version."""
    checkout = checkouts[0]
    other = checkout.old_copy(metric, checkout.constants()[metric])
    edit(checkouts, metric, version)
    copy = f"cp -p '{{}}' '{checkout.file(metric)}'"
    build_with_hooks(checkout, metric, copy.format(other), copy.format(checkout.old_copy(metric, version)))


def kill_build(checkouts, metric, version):
    """Kills the build after the crate was compiled, and then restores an old file."""
    checkout = checkouts[0]
    assert build_with_hooks(checkout, metric, after="(sleep 0.2; kill -9 0) >/dev/null 2>&1 &").returncode == -9
    move(checkouts, metric, version)


def switch_checkout(checkouts, metric, version):
    checkouts.reverse()
    move(checkouts, metric, version)


def compile_in_other_checkout(checkouts, metric, version):
    """Lets the other checkout compile its own version into the shared folder, without linking the program."""
    this, other = checkouts
    edit(checkouts, metric, version)
    edit([other], metric, version % len(VERSIONS) + 1)
    other.call("cargo", "build", "--release", "--workspace", "--lib")
    assert this.constants() != other.constants()


CHANGES = [
    edit,
    move,
    copy_with_times,
    unpack,
    swap_folder,
    save_during_build,
    restore_during_build,
    kill_build,
    switch_checkout,
    compile_in_other_checkout,
]


def test_every_result_comes_from_the_text_on_disk(checkouts):
    rng = random.Random(os.environ.get("REBUILD_SEED", "1"))
    rounds = int(os.environ.get("REBUILD_ROUNDS", "1"))
    # Every round has each change once, and four rounds apply each change to each file.
    metrics = {change: rng.sample(list(SOURCES), len(SOURCES)) for change in CHANGES}
    steps = [(change, turn) for turn in range(rounds) for change in rng.sample(CHANGES, len(CHANGES))]
    history = []
    for index, (change, turn) in enumerate(steps):
        metric, call = metrics[change][turn % len(SOURCES)], rng.choice(list(CALLS))
        version = rng.choice([version for version in VERSIONS if version != checkouts[0].constants()[metric]])
        history.append(f"{change.__name__} {metric}={version}, {call}")
        change(checkouts, metric, version)

        expected = checkouts[0].constants()
        assert expected[metric] == version
        assert checkouts[0].run(CALLS[call])[0] == expected, history
        constants, messages = checkouts[0].run(CALLS[call], f"empty-{index}")
        assert constants == expected, history
        assert "Compiling" not in messages, history


def test_a_feature_that_is_enabled_before_the_keys_are_computed_takes_effect(checkouts):
    checkout = checkouts[0]
    manifest = checkout.path / "crates/helper/Cargo.toml"
    with_feature = PACKAGE.format("helper") + '[features]\nmore = []\ndefault = ["more"]\n'
    (checkout.shared / "manifest").write_text(with_feature)
    manifest.write_text(with_feature.replace('["more"]', "[]"))
    checkout.file("dependency").write_text('pub fn value() -> f64 { if cfg!(feature = "more") { 20.0 } else { 10.0 } }')
    assert checkout.run(CALLS["cargo"])[0]["dependency"] == 10

    # Cargo has already read the manifest when it compiles the program's build script.
    (checkout.path / "reproduce/build.rs").touch()
    hook = f"sleep 0.2; cp '{checkout.shared}/manifest' '{manifest}'; sleep 0.2"
    (checkout.shared / "before-build_script_build").write_text(hook)
    assert checkout.run(CALLS["cargo"])[0]["dependency"] == 20
    edit(checkouts, "dependency", 1)


def test_a_program_that_is_started_directly_refuses_if_it_is_outdated(checkouts):
    checkout = checkouts[0]
    program = [checkout.shared / "target/release/reproduce"]
    compiled, _ = checkout.run(CALLS["cargo"])
    assert "differs" not in checkout.run(program)[1]

    copy_with_times(checkouts, "module", 7)
    refused = checkout.call(*program, "run", "toy", "--store", "unused", check=False)
    assert refused.returncode == 1 and "papers/toy/src/parts/module.rs differs" in refused.stderr

    # Cargo now renews the keys, but keeps the paper's old code.
    move(checkouts, "module", 8)
    assert "needs another build" in checkout.call("cargo", "build", "--release").stderr
    refused = checkout.call(*program, "run", "toy", "--store", "unused", check=False)
    assert refused.returncode == 1 and "build or install it again" in refused.stderr
    assert not (checkout.path / "unused").exists()
    checkout.call("cargo", "build", "--release")
    assert checkout.run(program)[0] == compiled | {"module": 8}


def test_an_ordinary_edit_needs_one_build_and_a_manifest_none(checkouts):
    checkout = checkouts[0]
    file = checkout.file("module")
    checkout.run(CALLS["launcher"])
    # After the second comment, an incremental build keeps the first one's metadata.
    for comment in ("// one\n", "// two\n"):
        file.write_text(SOURCES["module"][2].format(9) + comment)
        constants, messages = checkout.run(CALLS["launcher"])
        assert constants["module"] == 9 and messages.count("Finished") == 1, messages

    with (checkout.path / "papers/toy/paper.toml").open("a") as manifest:
        manifest.write("# A comment.\n")
    assert "Finished" not in checkout.run(CALLS["launcher"])[1]


def test_a_wrong_result_of_an_older_release_is_found_and_replaced(checkouts):
    checkout = checkouts[0]
    main = checkout.path / "reproduce/src/main.rs"
    original = main.read_text()
    edit(checkouts, "module", 1)
    checkout.run(CALLS["cargo"])

    # Before version 0.13.0, the macro only included the keys.
    main.write_text(original.replace("harness_cli::facts!()", 'include!(concat!(env!("OUT_DIR"), "/build_facts.rs"))'))
    move(checkouts, "module", 6)
    checkout.call(*CALLS["cargo"], "run", "toy")
    main.write_text(original)

    def reproduce(line):
        return checkout.call(*CALLS["cargo"], *line.split(), check=False)

    assert json.loads(reproduce("run toy --json").stdout)["cells"]["ran"] == 0
    assert reproduce("verify toy").returncode == 1
    assert "2 results and 0 checkpoints removed" in reproduce("clean toy").stdout
    assert json.loads(reproduce("run toy --json").stdout)["cells"]["ran"] == 2
    assert reproduce("verify toy").returncode == 0


def test_bench_compare_builds_the_text_on_disk(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(REPOSITORY / "harness/performance")
    monkeypatch.setenv("CARGO_BUILD_BUILD_DIR", str(tmp_path / "build"))
    monkeypatch.delenv("CARGO_TARGET_DIR", raising=False)
    from executables import benchmarks_at

    def write(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        os.utime(tmp_path / name, LONG_AGO)

    def benchmark(workspace):
        return list(benchmarks_at(tmp_path / workspace, None, "p"))

    write("outside/Cargo.toml", PACKAGE.format("outside") + "[workspace]\n")
    write("outside/src/lib.rs", "pub const VALUE: u32 = 1;")
    for workspace in "ab":
        target = '[[bench]]\nname = "kernels"\nharness = false\n'
        dependency = '[dependencies]\noutside.path = "../outside"\n'
        write(f"{workspace}/Cargo.toml", PACKAGE.format("p") + "[workspace]\n" + target + dependency)
        listing = f'println!("p/{workspace}{{}}: benchmark", outside::VALUE)'
        write(f"{workspace}/benches/kernels.rs", f"fn main() {{ {listing} }} // It lists itself as criterion does.")
        write(f"{workspace}/.gitignore", "target\n")
        subprocess.run(["git", "init", "-q", tmp_path / workspace], check=True)

    assert [benchmark(workspace) for workspace in "aba"] == [["p/a1"], ["p/b1"], ["p/a1"]]
    write("outside/src/lib.rs", "pub const VALUE: u32 = 2;")
    assert benchmark("a") == ["p/a2"]
