"""A study in a Git repository, and its clones."""

import os
import shlex
import subprocess
from pathlib import Path

from released import PROGRAM

MANIFEST = """schema = 2
paper.title = "New against old"

[study]
command = "sh train.sh {method} {seed}"
folder = ".."
axes = { method = ["new", "old"] }
seeds = [0, 1, 2]
metrics = { loss = "lower" }
KEYS
[[claim]]
test = "new beats old"
"""
RESULT = '\n[ "$1" = new ] && echo "loss 1.$2" || echo "loss 5.$2$2"\n'
RECORD = "study/reports/quick/study/inputs.json"


class Clone:
    def __init__(self, path: Path):
        self.path = path
        self.env = os.environ | {
            "GIT_CONFIG_GLOBAL": str(path.with_suffix(".config")),
            "XDG_CONFIG_HOME": str(path.with_suffix(".settings")),
            "BROWSER": "true",
        }

    def write(self, files):
        for name, text in files.items():
            (self.path / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / name).write_text(text)

    def read(self, name):
        return (self.path / name).read_text()

    def edit(self, name, old, new):
        assert old in self.read(name)
        self.write({name: self.read(name).replace(old, new)})

    def call(self, words, code):
        done = subprocess.run(words, cwd=self.path, env=self.env, capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def run(self, line="run", code=0):
        return self.call([PROGRAM, "--root", "study", *shlex.split(line)], code)

    def git(self, line, code=0):
        settings = "-c user.name=Test -c user.email=test@example.org -c protocol.file.allow=always"
        return self.call(shlex.split(f"git {settings} {line}"), code)

    def commit(self):
        self.git("add --all")
        self.git("commit --allow-empty --message change")

    def share(self, options="", name="colleague"):
        """Commits everything, and returns a new clone."""
        self.commit()
        self.git(f"clone {options} . ../{name}")
        return Clone(self.path.with_name(name))

    def published(self):
        """Returns the text of all files that the study's runs have written, apart from the cache."""
        study = self.path / "study"
        files = [file for file in study.rglob("*") if file.is_file() and not file.is_relative_to(study / "runs")]
        return "".join(file.read_text() for file in files if file.name != "paper.toml")


def study(tmp_path, script, files=None, ignored="", keys=""):
    """Creates a repository whose study runs some shell commands before it prints its result."""
    clone = Clone(tmp_path / "work/author")
    clone.write({"train.sh": script + RESULT, "study/paper.toml": MANIFEST.replace("KEYS", keys)})
    clone.write({".gitignore": f"runs\n{ignored}\n"} | (files or {}))
    clone.git("init --initial-branch main")
    return clone
