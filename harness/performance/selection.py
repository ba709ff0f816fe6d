"""Resolves the papers and revisions that a command names."""

from __future__ import annotations

import re
from pathlib import Path

from executables import git, paper_folder

RELEASES = Path(".ci/releases.txt")
CITATION = "CITATION.cff"


def benchmarked_papers(root: Path) -> list[str]:
    """Returns the papers and races that have benchmarks."""
    return sorted(
        {path.parents[1].name for kind in ("papers", "races") for path in root.glob(f"{kind}/*/benches/*.rs")}
    )


def core_papers(root: Path) -> list[str]:
    manifests = (path for kind in ("papers", "races") for path in root.glob(f"{kind}/*/paper.toml"))
    return sorted(path.parent.name for path in manifests if re.search(rb"(?m)^ *featured *=", path.read_bytes()))


def expand(root: Path, names: list[str]) -> list[str]:
    """Replaces `core` and `all` by their papers, as `reproduce` does. Other names are kept."""
    expanded = []
    for name in names:
        if name not in ("core", "all") or paper_folder(root, name):
            expanded.append(name)
        elif papers := core_papers(root) if name == "core" else benchmarked_papers(root):
            expanded += papers
        elif name == "core":
            raise OSError("this project has no core papers; name a paper, or `all`")
        else:
            raise OSError("no paper has benchmarks; add papers/PAPER/benches/kernels.rs")
    return list(dict.fromkeys(expanded))


def releases(root: Path) -> list[tuple[str, str]]:
    """Returns the revision and the name of each release, oldest first."""
    text = (root / RELEASES).read_text(encoding="utf-8") if (root / RELEASES).exists() else ""
    return [(words[0], words[-1]) for line in text.splitlines() if (words := line.partition("#")[0].split())]


def upcoming_release(root: Path) -> str | None:
    """Returns the version that HEAD's citation file gives, if the project lists its releases and not yet this one."""
    names = [name for _, name in releases(root)]
    if not names or not git(root, "ls-tree", "HEAD", CITATION):
        return None
    version = re.search(r"""(?m)^version: *["']?([^\s"']+)""", git(root, "show", f"HEAD:./{CITATION}"))
    return version[1] if version and version[1] not in names else None


def find_commit(root: Path, revision: str) -> str | None:
    verify = ["rev-parse", "--verify", "--quiet", "--end-of-options"]
    try:
        # In a single call, the suffix would become a part of a search such as `:/text`.
        found = git(root, *verify, revision)
        return None if found.startswith("^") else git(root, *verify, f"{found}^{{commit}}")[:10]
    except OSError:
        return None


def commit_of(root: Path, revision: str, hint: str = "") -> str:
    """Resolves a revision of Git, or else the name of a release."""
    if commit := find_commit(root, revision):
        return commit
    name = re.split(r"[~^]", revision)[0]
    released = {label: commit for commit, label in releases(root)}.get(name)
    if not released:
        raise OSError(f"`{revision}` names no commit or release{hint}")
    if commit := find_commit(root, released + revision[len(name) :]):
        return commit
    raise OSError(
        f"this repository lacks release {revision} ({released}); a shallow clone needs `git fetch --unshallow`"
    )


def log(root: Path, *arguments: str) -> list[str]:
    """Returns commits, oldest first."""
    return [commit[:10] for commit in git(root, "rev-list", "--reverse", *arguments).split()]


def is_ancestor(root: Path, older: str, newer: str) -> bool:
    """Returns whether `newer` contains `older`, or is the same commit."""
    return not log(root, "-1", f"{newer}..{older}")


def commits_of(root: Path, revision: str, hint: str = "") -> list[str]:
    """Returns the commit of a revision, or the merge base of a range followed by the commits that lead to its end."""
    spelled = re.sub(r"^(.+)\^(?:!|-(\d*))$", r"\1^\2..\1", revision)
    ends = re.split(r"\.{2,3}", spelled, maxsplit=1)
    if len(ends) == 1 or find_commit(root, spelled):
        return [commit_of(root, revision, hint)]
    first, last = (commit_of(root, end or "HEAD") for end in ends)
    try:
        base = git(root, "merge-base", first, last)[:10]
    except OSError:
        hint = "a shallow clone needs `git fetch --unshallow`"
        raise OSError(f"the ends of {revision} have no common ancestor; {hint}") from None
    if base == last:
        raise OSError(f"{revision} has no commits; put the older revision first")
    # A commit that lacks the base also lacks its speed-ups, and would be blamed for that.
    descendants = set(log(root, "--ancestry-path", f"{base}..{last}"))
    return [base, *(commit for commit in log(root, "--first-parent", f"{base}..{last}") if commit in descendants)]
