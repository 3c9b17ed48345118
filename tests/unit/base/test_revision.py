"""The commit in `--version` and in bug reports, and other commits for the benchmark and the upgrade test."""

import json
import os
import re

import pytest

import labctl
from ci.testing.checkouts import check_out
from labctl.base import revision
from labctl.base.errors import BUG, UsageError
from labctl.base.run import run
from labctl.cli import main
from tests.rig.markers import needs_root


def git(directory, *arguments):
    identity = ["-c", "user.name=t", "-c", "user.email=t@example.test", "-c", "commit.gpgsign=false"]
    return run(["git", *identity, *arguments], cwd=directory, timeout=60).stdout.strip()


@pytest.fixture
def clone(tmp_path, monkeypatch):
    for name in [name for name in os.environ if name.startswith("GIT_")]:  # set in a hook of git
        monkeypatch.delenv(name)
    top = tmp_path / "clone"
    (top / "labctl").mkdir(parents=True)
    (top / "Containerfile.node").write_text("FROM base\n")
    git(top, "init")
    git(top, "add", ".")
    git(top, "commit", "--message=first")
    return top


def head(clone):
    return git(clone, "rev-parse", "HEAD")[: revision.DIGITS]


def test_a_clone_names_its_commit_and_marks_changes_to_tracked_files(clone):
    (clone / "report.json").touch()
    assert revision.commit(clone / "labctl") == head(clone)
    (clone / "Containerfile.node").write_text("FROM other\n")
    assert revision.commit(clone / "labctl") == f"{head(clone)}-dirty"


def test_a_worktree_names_its_own_commit(clone, tmp_path):
    git(clone, "worktree", "add", tmp_path / "second")
    git(tmp_path / "second", "commit", "--allow-empty", "--message=second")
    assert revision.commit(tmp_path / "second/labctl") == head(tmp_path / "second") != head(clone)


@needs_root
def test_root_reads_the_clone_of_a_user_and_leaves_no_file_in_it(clone, tmp_path):
    expected = head(clone)
    os.utime(clone / "Containerfile.node", (0, 0))  # `git status` would refresh the index
    run(["chown", "-R", "1234", clone], timeout=60)
    assert revision.commit(clone / "labctl") == expected
    assert (check_out(expected, tmp_path / "old", clone).source / "Containerfile.node").exists()
    assert {path.lstat().st_uid for path in clone.rglob("*")} == {1234}


def test_the_repository_around_an_installation_is_not_ours(clone):
    installed = clone / ".venv/lib/site-packages/labctl"
    installed.mkdir(parents=True)
    assert revision.commit(installed) is None
    (clone / "Containerfile.node").unlink()  # as after pip install --target
    assert revision.commit(clone / "labctl") is None


def test_no_commit_is_known_without_git_or_with_a_damaged_repository(clone, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("PATH", str(clone))
        assert revision.commit(clone / "labctl") is None
    (clone / ".git/HEAD").write_text("damaged")
    assert revision.commit(clone / "labctl") is None


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (json.dumps({"url": "x", "vcs_info": {"vcs": "git", "commit_id": "ab" * 20}}), "ab" * 6),
        (json.dumps({"url": "x", "archive_info": {}}), None),
        ("[", None),
        ("[]", None),
    ],
)
def test_an_installation_from_a_git_url(tmp_path, content, expected):
    metadata = tmp_path / f"labctl-{labctl.__version__}.dist-info"
    metadata.mkdir()
    (metadata / "direct_url.json").write_text(content)
    assert revision.commit(tmp_path / "labctl") == expected


def test_a_wheel_names_the_commit_of_its_build(tmp_path):
    (tmp_path / "labctl/data").mkdir(parents=True)
    (tmp_path / "labctl" / revision.STAMP).write_text("abc-dirty\n")
    assert revision.commit(tmp_path / "labctl") == "abc-dirty"


@pytest.mark.parametrize(("commit", "suffix"), [("abc", " (commit abc)"), (None, "")])
def test_the_version_stays_the_second_word(monkeypatch, capsys, commit, suffix):
    monkeypatch.setattr(revision, "commit", lambda: commit)
    assert main.run(["--version"]) == 0
    assert capsys.readouterr().out == f"labctl {labctl.__version__}{suffix}\n"


def test_the_message_of_a_bug_names_the_commit(monkeypatch, capsys):
    monkeypatch.setattr(revision, "commit", lambda: "abc")
    monkeypatch.setattr("labctl.cli.app.app", lambda **_: 1 / 0)
    assert main.run(["ls"]) == BUG
    assert "(commit abc)" in capsys.readouterr().err


def test_the_changelog_has_this_version():
    changelog = (revision.PACKAGE.parent / "CHANGELOG.md").read_text()
    assert re.findall(r"^## \[([0-9.]+)\]", changelog, re.MULTILINE)[0] == labctl.__version__


def test_a_shallow_clone_is_told_how_to_fetch_a_release(clone, tmp_path):
    release = head(clone)
    git(clone, "commit", "--allow-empty", "--message=second")
    git(tmp_path, "clone", "--depth=1", clone.as_uri(), "shallow")
    with pytest.raises(UsageError) as raised:
        check_out(release, tmp_path / "old", tmp_path / "shallow")
    git(tmp_path / "shallow", *raised.value.fix.split()[1:])
    assert (check_out(release, tmp_path / "old", tmp_path / "shallow").source / "Containerfile.node").exists()
