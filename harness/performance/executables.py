"""Builds the criterion benchmarks of any revision, in a copy under Cargo's target folder."""

from __future__ import annotations

import fcntl
import hashlib
import io
import json
import os
import re
import shutil
import stat
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from timing import Benchmark, BenchmarkError

WORK = re.compile(r" \[[^\]]*\]")
"""The work per element in a benchmark's id, which is no part of its name."""
GIT = ["git", "-c", "log.showSignature=false", "-c", "log.follow=false", "-c", "color.ui=false"]
BUILD_VARIABLE = re.compile(
    r"RUST(C|FLAGS|UP_TOOLCHAIN)|CARGO_(BUILD_(?!JOBS)|ENCODED|INCREMENTAL|PROFILE|TARGET)|CC$|CFLAGS"
)
"""The start of the environment variables that can change the compiled code."""
RELATIVE_PATH = re.compile(rb"""(\bpath *= *["'])((?:\./)?\.\.[^"']*)""")
"""A path in a Cargo.toml that starts in a parent folder."""
ALLOCATOR = "\n#[global_allocator]\nstatic ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;\n"
"""The declaration that `criterion_main!` of harness-tools makes after 0.14.0."""
ALLOCATOR_DEPENDENCY = '\n[dev-dependencies.mimalloc]\nversion = "0.1"\ndefault-features = false\n'


class BuildError(Exception):
    """Cargo refused a revision."""


def output(folder: Path, *command: str | Path, env: dict[str, str] | None = None) -> bytes:
    done = subprocess.run(command, cwd=folder, env=env, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        words = [str(word) for word in command if word == command[0] or word not in GIT]
        kind = {"git": OSError, "cargo": BuildError}.get(words[0], BenchmarkError)
        raise kind(f"`{' '.join(words[:4])} …` failed in {folder}")
    return done.stdout


def git(root: Path, *arguments: str) -> str:
    return output(root, *GIT, *arguments).decode(errors="replace").strip()


def paper_folder(root: Path, slug: str) -> str | None:
    """Returns the relative path of the paper or race with exactly this name."""
    folders = (f"{kind}/{slug}" for kind in ("papers", "races") if re.fullmatch(r"[\w-]+", slug))
    return next((folder for folder in folders if (root / folder).is_dir()), None)


def workspace_root() -> Path:
    top = Path(git(Path.cwd(), "rev-parse", "--show-toplevel"))
    return top if (top / "Cargo.toml").exists() else Path.cwd()


def metadata(folder: Path) -> dict[str, Any]:
    return json.loads(output(folder, "cargo", "metadata", "--no-deps", "--format-version=1"))


class File(NamedTuple):
    content: bytes
    is_link: bool = False
    is_executable: bool = False


def read(path: Path) -> File | None:
    if path.is_symlink():
        return File(os.fsencode(os.readlink(path)), is_link=True)
    return File(path.read_bytes(), False, bool(path.stat().st_mode & stat.S_IXUSR)) if path.is_file() else None


def files_at(root: Path, commit: str | None, excluded: tuple[str, ...] = (":!reports",)) -> dict[str, File]:
    """Returns the files of a commit, or else of the working tree, with its submodules and without the reports."""
    files: dict[str, File] = {}
    submodules: dict[str, str | None] = {}
    if commit is None:
        listed = output(root, *GIT, "ls-files", "-zco", "--exclude-standard", "--", ".", *excluded)
        for name in os.fsdecode(listed).split("\0")[:-1]:
            if file := read(root / name):
                files[name] = file
            elif (root / name / ".git").exists():
                submodules[name.rstrip("/")] = None
    else:
        files = archived(root, commit, excluded)
        for line in os.fsdecode(output(root, *GIT, "ls-tree", "-rz", commit)).split("\0")[:-1]:
            mode, kind, identifier, name = re.split(r"[ \t]", line, maxsplit=3)
            if kind == "commit" and has_commit(root / name, identifier):
                submodules[name] = identifier
            elif kind == "blob" and name not in files and f":!{name.split('/')[0]}" not in excluded:
                # An archive omits the files that are marked `export-ignore`.
                content = output(root, *GIT, "cat-file", "blob", identifier)
                files[name] = File(content, mode == "120000", mode == "100755")
    for folder, revision in submodules.items():
        files |= {f"{folder}/{name}": file for name, file in files_at(root / folder, revision, ()).items()}
    return files


def archived(root: Path, commit: str, excluded: tuple[str, ...]) -> dict[str, File]:
    files = {}
    with tarfile.open(fileobj=io.BytesIO(output(root, *GIT, "archive", commit, ".", *excluded))) as tar:
        for member in tar:
            if member.issym():
                files[member.name] = File(os.fsencode(member.linkname), is_link=True)
            elif stream := tar.extractfile(member):
                files[member.name] = File(stream.read(), False, bool(member.mode & stat.S_IXUSR))
    return files


def has_commit(submodule: Path, commit: str) -> bool:
    """Returns whether a submodule is checked out and has a commit. If not, says so, since a build may need it."""
    command = [*GIT, "-C", str(submodule), "cat-file", "-e", commit]
    if (submodule / ".git").exists() and subprocess.run(command, capture_output=True, check=False).returncode == 0:
        return True
    print(f"warning: the submodule {submodule} lacks {commit[:9]}; check it out, or fetch it there", file=sys.stderr)
    return False


def anchored(root: Path, name: str, file: File) -> File:
    """Makes a manifest's or a link's paths absolute if they leave the workspace, so that they work in a copy."""

    def anchor(path: bytes) -> bytes:
        target = Path(os.path.normpath((root / name).parent / os.fsdecode(path)))
        return path if target.is_relative_to(root) else os.fsencode(target)

    if file.is_link:
        return file._replace(content=anchor(file.content))
    if Path(name).name != "Cargo.toml":
        return file
    return file._replace(content=RELATIVE_PATH.sub(lambda found: found[1] + anchor(found[2]), file.content))


def outside_sources(root: Path, packages: list[dict[str, Any]]) -> dict[str, list[Path]]:
    """Returns the files of each path dependency outside the workspace, which all revisions use as they are now."""
    found: dict[str, list[Path]] = {}
    known: dict[str, dict[str, Any]] = {}
    pending = [one for package in packages for one in package["dependencies"]]
    while pending:
        dependency = pending.pop()
        name, folder = dependency["name"], Path(dependency.get("path") or root)
        if name not in found and not folder.is_relative_to(root):
            files = (folder / "Cargo.toml", folder / "build.rs", *sorted(folder.glob("src/**/*")))
            found[name] = [file for file in files if file.is_file()]
            if name not in known:
                known |= {package["name"]: package for package in metadata(folder)["packages"]}
            pending += [one for one in known[name]["dependencies"] if one["kind"] != "dev"]
    return found


def digest(value: object) -> str:
    return hashlib.sha256(repr(value).encode()).hexdigest()[:16]


def separate_builds(source: Path, packages: list[dict[str, Any]]) -> list[str]:
    """Returns the options that keep Cargo, which compares only times, from reusing a build of other sources."""
    # Ordinary builds, and the copies of other workspaces, may use the same build folder.
    labels = {package["name"]: digest(source) for package in packages}
    for name, files in outside_sources(source, packages).items():
        # After `mv` or `cp -p`, a file is older than its last change.
        if any(file.stat().st_mtime + 1 < file.stat().st_ctime for file in files):
            labels[name] = digest([file.read_bytes() for file in files])
    # Cargo ignores an unknown value of this setting, but gives the package another hash for each.
    return [f'--config=profile.release.package.{name}.split-debuginfo="{label}"' for name, label in labels.items()]


def synchronise(files: dict[str, File], source: Path) -> None:
    """Makes `source` hold exactly `files`. Unchanged files keep their times, so Cargo rebuilds only what differs."""
    for parent, folders, names in os.walk(source, topdown=False):
        for path in (Path(parent, name) for name in folders + names):
            found = read(path)
            if found and found != files.get(path.relative_to(source).as_posix()):
                path.unlink()
            elif not found and not any(path.iterdir()):
                path.rmdir()  # An empty folder would match the workspace's globs.
    for path, file in ((source / name, file) for name, file in files.items() if not os.path.lexists(source / name)):
        path.parent.mkdir(parents=True, exist_ok=True)
        if file.is_link:
            path.symlink_to(os.fsdecode(file.content))
        else:
            path.write_bytes(file.content)
            path.chmod(0o755 if file.is_executable else 0o644)


def select(packages: list[dict[str, Any]], pattern: str) -> list[tuple[str, str]]:
    """Returns the packages and criterion targets that can hold a matching benchmark, judging by their sources."""
    sources = {
        (package["name"], target["name"]): text
        for package in packages
        for target in package["targets"]
        if "bench" in target["kind"] and not target.get("required-features")
        if "criterion" in (text := Path(target["src_path"]).read_text(encoding="utf-8")).lower()
    }
    head = pattern.split("/")[0]
    by_crate = [key for key, text in sources.items() if any(head in name for name in re.findall(r'"([\w-]+)/', text))]
    by_text = [key for key in sources if head in sources[key]]
    return [key for key in sources if key[0] == head or not head] or by_crate or by_text


def unused_libraries(packages: list[dict[str, Any]], selected: set[str]) -> list[Path]:
    """Returns the root files of the workspace's libraries that the selected packages' benchmarks cannot call."""
    by_name = {package["name"]: package for package in packages}
    pending, used = list(selected), set()
    for package in (by_name[name] for name in selected):
        folders = {Path(target["src_path"]).parent for target in package["targets"] if "bench" in target["kind"]}
        text = "".join(path.read_text(encoding="utf-8") for folder in folders for path in folder.rglob("*.rs"))
        named = {(one["rename"] or one["name"]).replace("-", "_"): one["name"] for one in package["dependencies"]}
        pending += [name for word, name in named.items() if word in text]
    while pending:
        name = pending.pop()
        if name in by_name and name not in used:
            used.add(name)
            pending += [one["name"] for one in by_name[name]["dependencies"] if one["kind"] != "dev"]
    targets = [target for name in by_name.keys() - used for target in by_name[name]["targets"]]
    return [Path(target["src_path"]) for target in targets if target["kind"] == ["lib"]]


def without_incremental(source: Path) -> list[str]:
    """Returns the options that undo the papers' settings for fast rebuilds, so that all revisions are built alike."""
    manifest = (source / "Cargo.toml").read_text(encoding="utf-8")
    packages = re.findall(r"(?m)^([\w-]+) *= *\{.*incremental *= *true", manifest)
    settings = ["incremental=false", "codegen-units=1"]
    return [f"--config=profile.release.package.{package}.{setting}" for package in packages for setting in settings]


def declare_allocator(source: Path, packages: list[dict[str, Any]], selected: list[tuple[str, str]]) -> None:
    """Gives an older revision's benchmarks the allocator of newer ones, so that a comparison measures only the code."""
    files: dict[Path, Path] = {}
    for package in packages:
        for target in (one for one in package["targets"] if (package["name"], one["name"]) in selected):
            text = Path(target["src_path"]).read_text(encoding="utf-8")
            if "harness_tools::criterion" in text and "criterion_main!" in text and "global_allocator" not in text:
                files[Path(target["src_path"])] = Path(package["manifest_path"])
    if not files or b"mimalloc v" in output(source, "cargo", "tree", "--package=harness-tools", "--depth=1"):
        return
    for path, addition in {
        **dict.fromkeys(files, ALLOCATOR),
        **dict.fromkeys(files.values(), ALLOCATOR_DEPENDENCY),
    }.items():
        text = path.read_text(encoding="utf-8")
        path.unlink()  # It may be a link to a file outside the copy.
        path.write_text(text + addition, encoding="utf-8")


def compile_targets(source: Path, selected: list[tuple[str, str]], *options: str) -> list[tuple[Path, Path]]:
    """Returns the executable and the package's folder of each selected target."""
    flags = sorted({f"--package={package}" for package, _ in selected} | {f"--bench={name}" for _, name in selected})
    flags += without_incremental(source)
    lines = output(source, "cargo", "bench", "--no-run", "--message-format=json-render-diagnostics", *flags, *options)
    messages = [json.loads(line) for line in lines.splitlines() if line.startswith(b"{")]
    built = [message for message in messages if message.get("executable") and "bench" in message["target"]["kind"]]
    return [(Path(one["executable"]), Path(one.get("manifest_path", source / "Cargo.toml")).parent) for one in built]


def listed(executable: Path, folder: Path) -> dict[str, Benchmark]:
    """Returns an executable's benchmarks by name. The names of a paper's benchmarks start with its slug."""
    lines = output(folder, executable, "--bench", "--list").decode(errors="replace").splitlines()
    ids = []
    for title in (line.rpartition(": ")[0] for line in lines if line.endswith(": benchmark")):
        shortened = re.fullmatch(r"(.{25,})\.\.\.( #\d+)?", title)
        if not shortened:
            ids.append(title)
        elif not shortened[2]:
            # criterion lists only 100 bytes of an id, but its results have all of it.
            start = "^" + re.sub(r"[\\.+*?()|\[\]{}^$]", r"\\\g<0>", shortened[1])
            with tempfile.TemporaryDirectory() as home:
                Benchmark(executable, title, folder).call(Path(home), 0.001, "--noplot", "--sample-size=10", start)
                results = sorted(Path(home).rglob("new/benchmark.json"), key=os.path.getmtime)
                ids += [json.loads(path.read_bytes())["full_id"] for path in results]
    slug = f"{folder.name}/" if folder.parent.name in ("papers", "races") else ""
    names = {label: WORK.sub("", label if label.startswith(slug) else slug + label) for label in ids}
    # The calibration measures the machine, and no code of ours.
    return {name: Benchmark(executable, label, folder) for label, name in names.items() if name[:8] != "machine/"}


def build(root: Path, commit: str | None, heads: list[str], target: Path, keep: Path) -> dict[str, str]:
    """Builds a revision's benchmarks, and copies them to `keep`. Returns the package's folder for each file."""
    source = target / "bench-compare"
    synchronise({name: anchored(root, name, file) for name, file in files_at(root, commit).items()}, source)
    packages = metadata(source)["packages"]
    selected = [found for head in heads for found in select(packages, head)]
    if not selected:
        return {}
    # Cargo builds every dev-dependency, although most serve only the tests. Emptying them, unlike removing them, keeps
    # the features of the compiled third-party crates.
    for library in unused_libraries(packages, {package for package, _ in selected}):
        library.unlink()
        library.write_text("//! Not used by these benchmarks.\n")
        # A new time would make Cargo compile it, and link the benchmarks, on every call.
        os.utime(library, (1, 1))
    declare_allocator(source, packages, selected)
    options = separate_builds(source, packages)
    print(f"building {commit or 'the working tree'}", file=sys.stderr)
    built = compile_targets(source, selected, f"--target-dir={target}", *options)
    return {Path(shutil.copy(file, keep)).name: os.path.relpath(folder, source.resolve()) for file, folder in built}


def build_settings(root: Path, target: Path) -> list[object]:
    """Returns what determines an executable besides its sources: the compiler, the variables and Cargo's settings."""
    tools = [tool for tool in ("cargo", os.environ.get("RUSTC", "rustc")) if shutil.which(tool)]
    versions = [subprocess.run([tool, "-vV"], cwd=root, capture_output=True, check=False).stdout for tool in tools]
    variables = sorted(item for item in os.environ.items() if BUILD_VARIABLE.match(item[0]))
    folders = [parent / ".cargo" for parent in (target, *target.parents)]
    folders.append(Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo"))
    files = [folder / name for folder in folders for name in ("config", "config.toml")]
    return [versions, variables, [file.read_bytes() for file in files if file.is_file()]]


def matches(root: Path, pattern: str, name: str) -> bool:
    """Returns whether a pattern selects a benchmark. A paper's name selects no other paper that contains it."""
    head = pattern.split("/")[0]
    return WORK.sub("", pattern) in name and (name.startswith(f"{head}/") or not paper_folder(root, head))


def benchmarks_at(root: Path, commit: str | None, *patterns: str) -> dict[str, Benchmark]:
    """Returns the matching benchmarks of a commit, or else of the working tree. A commit's executables are cached."""
    workspace = metadata(root)
    target, heads = Path(workspace["target_directory"]), sorted({pattern.split("/")[0] for pattern in patterns})
    outside = [file.read_bytes() for files in outside_sources(root, workspace["packages"]).values() for file in files]
    key = digest([heads, ALLOCATOR, build_settings(root, target), *outside])
    keep = target / "bench-history" / (commit or "working-tree") / key
    keep.parent.mkdir(parents=True, exist_ok=True)
    with (target / "bench-history/lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # All revisions share one copy of the sources.
        if commit is None or not (keep / "index.json").exists():
            shutil.rmtree(keep, ignore_errors=True)
            keep.mkdir()
            (keep / "partial").write_text(json.dumps(build(root, commit, heads, target, keep)))
            (keep / "partial").replace(keep / "index.json")
    found = {}
    for file, folder in json.loads((keep / "index.json").read_text()).items():
        found.update(listed(keep / file, root / folder if (root / folder).is_dir() else root))
    return {name: benchmark for name, benchmark in found.items() if any(matches(root, one, name) for one in patterns)}
