"""A report names and hashes only files that Git would commit."""

import json
import shutil

import pytest
from clones import RECORD, Clone, study

pytestmark = pytest.mark.usefixtures("empty_folder")
READ_DATA = "find data/ -type f ! -name '.git*' -exec cat {} + >/dev/null"


def assert_is_private(author, file):
    """Checks that only the author's cache knows about a file, whose path has the word `secret`."""
    for line in ["run", "run --size full", "run --name again"]:
        author.run(line)
    assert "secret" not in author.published()
    assert "cannot tell" not in author.run("check")
    assert author.share().run("check").count("cannot be compared") == 1

    author.write({file: "edited"})
    assert author.run("check", code=1).count("is stale") == 2


@pytest.mark.parametrize(
    ("rules", "pattern"),
    [
        (".gitignore", "data/"),
        (".gitignore", "*.txt"),
        ("data/.gitignore", "*\n!.gitignore"),
        (".git/info/exclude", "/data/*"),
        ("../author.settings/git/ignore", "*.txt"),
    ],
)
def test_every_kind_of_ignore_rule_counts(tmp_path, rules, pattern):
    author = study(tmp_path, READ_DATA, {"data/secret/a.txt": "1", rules: f"runs\n{pattern}\n"})
    assert_is_private(author, "data/secret/a.txt")


def test_odd_and_many_names_are_told_apart(tmp_path):
    stems = [":(top)a", "*", "[x]", "-n", "é ü", 'a"b', "a\\b", "a\nb", "$x", *(f"data/{n}" for n in range(150))]
    files = {f"{stem}.{end}": "1" for stem in stems for end in ["secret", "open"]}
    author = study(tmp_path, f"cat ./*.secret ./*.open >/dev/null; {READ_DATA}", files, "*.secret")
    assert_is_private(author, "a\nb.secret")
    assert {f"{stem}.open" for stem in stems} <= json.loads(author.read(RECORD))["files"].keys()


@pytest.mark.parametrize("target", ["store", "../elsewhere"])
def test_a_link_is_as_private_as_its_target(tmp_path, target):
    author = study(tmp_path, f"{READ_DATA}; cat link >/dev/null", {f"{target}/secret": "1"}, "store")
    (author.path / "data").symlink_to(target)
    (author.path / "link").symlink_to(f"{target}/secret")
    assert_is_private(author, f"{target}/secret")
    assert "link" not in author.read(RECORD)


def test_a_submodule_has_its_own_rules_and_need_not_be_checked_out(tmp_path):
    library = Clone(tmp_path / "work/library")
    library.write({"model.sh": "", "table.tsv": "1", ".gitignore": "secret"})
    library.git("init")
    library.commit()
    author = study(tmp_path, READ_DATA, ignored="*.tsv")
    author.git(f"submodule add {library.path} data")
    author.write({"data/secret": "1"})
    assert_is_private(author, "data/secret")
    assert "data/model.sh" in author.read(RECORD) and "data/table.tsv" in author.read(RECORD)
    assert "private" not in author.share(name="other").run("check")


def test_force_added_and_named_files_are_compared_in_a_clone(tmp_path):
    files = {"data/added": "1", "data/named": "1", "scans/secret": "1"}
    author = study(tmp_path, "cat data/added >/dev/null", files, "data\nscans", 'sources = ["data/named", "scans"]')
    author.git("add --force data/added")
    author.run()
    assert "secret" not in author.published()

    colleague = author.share()
    assert "could not be found" in colleague.run("check")
    colleague.write(files)
    assert "cannot tell" not in colleague.run("check")
    for name in files:
        colleague.write(files | {name: "2"})
        colleague.run("check", code=1)


def test_a_wildcard_does_not_publish_personal_settings(tmp_path):
    author = study(tmp_path, "", {"secret.sh": "1"}, "secret*", 'sources = "*.sh"')
    assert_is_private(author, "secret.sh")
    colleague = author.share(name="other")
    colleague.write({"secret.sh": "2", "secret-too.sh": "2"})
    colleague.run("check")


def test_an_ignored_report_records_ignored_files(tmp_path):
    author = study(tmp_path, READ_DATA, {"data/secret": "1"}, "data\nreports")
    author.run()
    assert "data/secret" in author.read(RECORD)
    assert "private" not in author.run("check")


@pytest.mark.parametrize(("git", "recorded"), [("absent", {"level", "train.sh"}), ("broken", {"train.sh"})])
def test_without_an_answer_from_git_less_is_recorded(tmp_path, git, recorded):
    files = dict.fromkeys([".env", ".keys/a.sh", "env/pyvenv.cfg", "env/bin/a.sh", "level"], "1")
    author = study(tmp_path, f"cat {' '.join(files)} >/dev/null", files)
    if git == "absent":
        shutil.rmtree(author.path / ".git")
    else:
        author.write({".git/config": "["})
    assert ("bad config" in author.run()) == (git == "broken")
    assert json.loads(author.read(RECORD))["files"].keys() == recorded

    author.run("check")
    author.write({".env": "2"})
    assert "`.env` changed" in author.run("check", code=1)


def test_a_file_that_is_ignored_later_is_removed_without_a_run(tmp_path):
    author = study(tmp_path, f"{READ_DATA}; cat .env >/dev/null", {"data/secret/rows.bin": "1", ".env": "1"})
    author.run()
    author.run("run --size full")
    author.write({".gitignore": "runs\n*.bin\n.env"})
    colleague = author.share()
    colleague.write({".env": "2"})
    for clone in [colleague, author]:
        assert "names private files" in clone.run("check")
        assert "history" in clone.run("check --fix")
        assert "private" not in clone.run("check")
        assert "secret" not in clone.published() and ".env" not in clone.published()
    assert not (colleague.path / "study/runs/script-runs").exists()

    author.run("verify")
    author.write({".env": "3"})
    author.run("check", code=1)


@pytest.mark.parametrize(("keys", "code"), [("", 1), ('failures = "diverged"', 0)])
def test_notes_and_errors_omit_private_paths(tmp_path, keys, code):
    script = """echo >data/secret-output
    [ "$1$2" != old2 ] || { echo "ValueError: bad 'data/my secret.txt' and data/secret, see train.sh"; exit 1; }"""
    author = study(tmp_path, script, {"data/secret": "1"}, "data", f'shared = "data"\n{keys}')
    assert "data/secret" in author.run("run --jobs 1", code)
    assert "secret" not in author.published()
    assert "Runs wrote to `(private file)`" in author.published()


def test_a_cache_that_would_be_committed_gets_a_warning(tmp_path):
    files = {"data/secret": "1", ".gitignore": "data", "study/runs/.gitignore": "", "study/runs/tables/.gitignore": ""}
    assert "add it to .gitignore" in study(tmp_path, READ_DATA, files).run()


@pytest.mark.parametrize("rule", ["--skip-worktree", "--assume-unchanged", "filter"])
def test_contents_that_git_withholds_are_private(tmp_path, rule):
    author = study(tmp_path, "cat secret.ini >/dev/null", {"secret.ini": "template"})
    author.commit()
    if rule == "filter":
        author.write({".gitattributes": "*.ini filter=crypt\n"})
    else:
        author.git(f"update-index {rule} secret.ini")
    author.write({"secret.ini": "password"})
    author.commit()
    assert_is_private(author, "secret.ini")


def test_a_hidden_file_is_private_until_it_is_added(tmp_path):
    files = dict.fromkeys([".secret", ".keys/secret", ".shared"], "1")
    author = study(tmp_path, f"cat {' '.join(files)} >/dev/null", files)
    author.git("add .shared")
    author.run()
    assert json.loads(author.read(RECORD))["files"].keys() == {".shared", "train.sh"}


@pytest.mark.parametrize("has_repository", [True, False])
def test_a_failed_run_leaves_no_absolute_path(tmp_path, has_repository):
    author = study(tmp_path, '[ "$1$2" != old2 ] || exit 1')
    author.edit("study/paper.toml", "{seed}", "{seed} {out}")
    if not has_repository:
        shutil.rmtree(author.path / ".git")
    assert f"(cd {author.path}" in author.run("run --jobs 1", code=1)
    assert "the script failed (exit status: 1)" in author.published()
    assert tmp_path.name not in author.published()


def test_a_warning_of_git_changes_no_answer(tmp_path):
    author = study(tmp_path, "cat level >/dev/null", {"level": "1"})
    author.run()
    author.commit()
    author.git("rm level")
    author.git("config core.fsyncObjectFiles true")
    assert "git failed" not in author.run("check", code=1) + author.run("compare misspelt", code=2)


def test_a_report_that_git_ignores_in_part_is_named_with_a_remedy(tmp_path):
    author = study(tmp_path, "", ignored="*.csv")
    assert "`!/reports/**`" in author.run() and "`!/reports/**`" in author.run("check")
    assert "Git ignores a part" in author.share().run("check", code=1)

    author.write({"study/.gitignore": "!/reports/**\n"})
    assert "Git ignores" not in author.run()
    author.share(name="other").run("check")
