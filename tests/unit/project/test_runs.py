"""Tiers, records and scheduling, with the real pytest in a small repository that has this rig."""

from __future__ import annotations

import json
import re
import shutil
import sys
import textwrap
from pathlib import Path

import pytest

from labctl.base.run import run
from tests.rig.record import Record, durations
from tests.rig.rotation import MAX_MINUTES, SHARES, files_of, share_for
from tests.rig.schedule import DEFAULT_MINUTES

ROOT = Path(__file__).parents[3]
VERSION = "## [1.0.0]\n- A change.\n"
PASSED = "tier has PASSED"
# Each test appends its name and process to $EVENTS, and fails or is skipped if $FAIL or $SKIP name it.
CONFTEST = """
import os, pytest
pytest_plugins = ["labctl.pytest_plugin", "tests.rig.runs", "tests.rig.labs"]

@pytest.fixture(autouse=True)
def event(request):
    with open(os.environ["EVENTS"], "a") as file:
        print(request.node.name, os.getpid(), file=file)
    if os.environ.get("SKIP") == request.node.name:
        pytest.skip("on request")
    assert os.environ.get("FAIL") != request.node.name
"""
FILES = {
    "unit/test_a.py": "def test_unit(): pass",
    "release/test_b.py": """
        def test_first(): pass
        @pytest.mark.builds_on("test_first")
        def test_second(): pass
    """,
    "lab/test_c.py": """
        def test_weekly(): pass
        @pytest.mark.release
        def test_marked(): pass
    """,
}
RELEASE = ["test_first", "test_marked", "test_second", "test_unit"]


class Repository:
    def __init__(self, folder):
        self.root, self.state, self._events = folder / "clone", folder / "state", folder / "events"
        shutil.copytree(ROOT / "tests/rig", self.root / "tests/rig")
        for name in ("pyproject.toml", ".gitignore"):
            shutil.copy(ROOT / name, self.root)
        (self.root / "CHANGELOG.md").write_text(VERSION)
        self.git("init")
        self.write({"conftest.py": CONFTEST, **FILES})
        self.commit()

    def git(self, *words):
        run(["git", "-c", "user.name=t", "-c", "user.email=t@example.com", *words], timeout=60, cwd=self.root)

    def write(self, files):
        for name, text in files.items():
            path = self.root / "tests" / name
            path.parent.mkdir(exist_ok=True)
            path.write_text(f"import pytest\n{textwrap.dedent(text)}\n")

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "--no-gpg-sign", "--no-verify", "--message=Change")

    def pytest(self, *words, processes=0, **env):
        self._events.write_text("")
        env |= {"LABCTL_STATE": str(self.state), "EVENTS": str(self._events), "PYTHONPATH": str(ROOT)}
        env |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "LABCTL_SKIP_LAB_TESTS": ""}
        argv = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", "timeout", f"-n{processes}", *words]
        return run(argv, timeout=240, check=False, cwd=self.root, env=env)

    @property
    def events(self):
        return [line.split() for line in self._events.read_text().splitlines()]

    @property
    def ran(self):
        return sorted(name for name, _ in self.events)


@pytest.fixture
def repo(tmp_path):
    return Repository(tmp_path)


def test_the_quick_run_takes_its_tier_and_gives_each_test_a_timeout(repo):
    timed = """
        def test_timed(request):
            marker = request.node.get_closest_marker("timeout")
            assert (marker.args, marker.kwargs) == ((900,), {"func_only": True})
    """
    repo.write({"quick/test_d.py": timed})
    assert repo.pytest().ok
    assert repo.ran == ["test_timed", "test_unit"]


def test_parts_add_up_to_a_release_at_one_commit(repo):
    part = repo.pytest("--release", "--resume", "tests/release")
    assert (part.rc, repo.ran, PASSED in part.stdout) == (0, ["test_first", "test_second"], False)
    assert "not run 2" in part.stdout
    rest = repo.pytest("--release", "--resume", "-k", "unit or marked")
    assert (rest.rc, repo.ran, PASSED in rest.stdout) == (0, ["test_marked", "test_unit"], True)
    assert "runs: 2" in rest.stdout
    again = repo.pytest("--release", "--resume", processes=2)
    assert (again.rc, repo.ran, PASSED in again.stdout) == (0, [], True)
    repo.commit()
    assert PASSED in repo.pytest("--release", "--resume").stdout
    assert repo.ran == RELEASE


def test_neither_a_skip_nor_a_failure_is_a_pass(repo):
    skipped = repo.pytest("--release", SKIP="test_second")
    assert (skipped.rc, PASSED in skipped.stdout) == (1, False)
    failed = repo.pytest("--release", "--resume", FAIL="test_second")
    assert (failed.rc, repo.ran, PASSED in failed.stdout) == (1, ["test_first", "test_second"], False)
    passed = repo.pytest("--release", "--resume")
    assert PASSED in passed.stdout
    assert "after an earlier failure: tests/release/test_b.py::test_second" in passed.stdout


def test_a_file_that_skips_itself_is_not_a_pass(repo):
    repo.write({"release/test_d.py": "pytest.importorskip('no_such_module')"})
    repo.commit()
    result = repo.pytest("--release", processes=2)
    assert (result.rc, repo.ran, PASSED in result.stdout) == (1, RELEASE, False)


def test_passes_of_a_changed_clone_do_not_count(repo):
    repo.write({"rig/untracked.py": ""})
    for _ in range(2):
        assert PASSED not in repo.pytest("--release", "--resume").stdout
        assert repo.ran == RELEASE


def test_a_change_during_the_run_does_not_count(repo):
    change = "import time\ndef test_change(): open('tests/x', 'w').close(); time.sleep(1)"
    repo.write({"release/test_d.py": change})
    repo.commit()
    result = repo.pytest("--release")
    assert (result.rc, PASSED in result.stdout) == (1, False)


def test_all_has_its_own_record_and_accepts_other_commits(repo):
    assert repo.pytest("--all", FAIL="test_weekly").rc == 1
    repo.pytest("--release", "--resume")
    assert repo.ran == RELEASE
    repo.commit()
    assert repo.pytest("--all", "--resume").ok
    assert repo.ran == ["test_weekly"]


@pytest.mark.parametrize(
    ("argument", "code"),
    [
        ("tests/relase", 4),
        ("tests/release/test_b.py::test_typo", 5),
        ("--ignore=tests/lab", 4),
        ("--setup-only", 4),
        ("--share=typo", 4),
    ],
)
def test_an_argument_that_would_run_less_than_it_seems_is_an_error(repo, argument, code):
    assert repo.pytest("--release", "--resume", argument).rc == code


def test_two_processes_run_the_files_that_need_the_host_first_and_then_the_longest(repo):
    files = {
        f"release/test_{minutes}.py": f"@pytest.mark.minutes({minutes})\ndef test_{minutes}(): pass"
        for minutes in (5, 10, 20, 30)
    }
    alone = """
        import time
        @pytest.fixture
        def _main(): pass
        @pytest.mark.alone
        def test_alone(_main): time.sleep(1)
        def test_alone_end(): pass
    """
    repo.write({**files, "release/test_alone.py": alone})
    repo.commit()
    assert PASSED in repo.pytest("--release", processes=2).stdout
    labs = [(name, pid) for name, pid in repo.events if name != "test_unit"]
    assert [name for name, _ in labs[:2]] == ["test_alone", "test_alone_end"]
    processes = {pid for _, pid in labs}
    assert len(processes) == 2
    for process in processes:
        minutes = [int(name[5:]) for name, pid in labs if pid == process and name[5:].isdigit()]
        assert minutes == sorted(minutes, reverse=True)


@pytest.fixture
def shares(repo):
    """The share that is due and the next one, with a test in each."""
    due, following, *_ = SHARES
    for share, test in ((due, "test_due"), (following, "test_following")):
        repo.write({files_of(share)[0].removeprefix("tests/"): f"def {test}(): pass"})
    repo.commit()
    return due, following


def test_a_release_needs_its_share_and_names_it(repo, shares):
    due, following = shares
    failed = repo.pytest("--release", processes=2, FAIL="test_due")
    assert (repo.ran, PASSED in failed.stdout) == (["test_due", *RELEASE], False)
    assert f"--resume --share {due}" in failed.stdout
    assert PASSED in repo.pytest("--release", "--resume").stdout
    assert repo.ran == ["test_due"]
    chosen = repo.pytest("--release", "--resume", "--share", following)
    assert (repo.ran, f"tests/lab: {following}\n" in chosen.stdout) == (["test_following"], True)


def test_a_share_runs_alone_and_adds_to_the_record_of_all(repo, shares):
    assert (repo.pytest("--share=due").rc, repo.ran) == (0, ["test_due"])
    assert (repo.pytest("--all", "--share", shares[0]).rc, repo.ran) == (0, ["test_due"])
    second = repo.pytest("--all", "--share", shares[1])
    assert (repo.ran, "passed 2, failed 0, skipped 0, not run 5" in second.stdout) == (
        ["test_following"],
        True,
    )


def test_consecutive_versions_take_every_share():
    assert sorted(share_for(VERSION * (5 + count)) for count in range(len(SHARES))) == sorted(SHARES)


def test_a_version_keeps_its_share_from_its_first_change_to_its_release():
    unreleased = "# Changelog\n## [Unreleased]\n### Added\n"
    during = share_for(f"{unreleased}- A change.\n{VERSION}")
    assert share_for(VERSION) != during == share_for(unreleased + VERSION * 2) == share_for(VERSION * 2)


def test_each_lab_file_is_in_exactly_one_share():
    listed = [ROOT / file for share in SHARES for file in files_of(share)]
    assert sorted(listed) == sorted(ROOT.glob("tests/lab/**/test_*.py"))


@pytest.mark.parametrize("share", SHARES)
def test_a_share_fits_into_the_release_run(share):
    declared = (
        re.findall(r"mark\.minutes\(([\d.]+)\)", (ROOT / file).read_text()) for file in files_of(share)
    )
    assert sum(max(map(float, minutes), default=DEFAULT_MINUTES) for minutes in declared) <= MAX_MINUTES


def test_runs_share_a_record_and_none_clears_it_meanwhile(tmp_path):
    path = tmp_path / "record.jsonl"
    entry = {
        "outcome": "passed",
        "seconds": 1,
        "commit": "c",
        "family": "f",
        "run_start": 0,
        "run_seconds": 1,
    }
    path.write_text(json.dumps(entry | {"test": "old"}) + '\n{"test": "torn')
    first, second = Record(path, clear=False), Record(path, clear=False)
    first.add(entry | {"test": "first"})
    second.add(entry | {"test": "second"})
    with pytest.raises(pytest.UsageError, match="another run"):
        Record(path, clear=True)
    assert [entry["test"] for entry in first.read()] == ["old", "first", "second"]
    first.close()
    second.close()


def test_runs_at_the_same_time_count_once_towards_the_duration():
    results = [(0, 5), (0, 60), (10, 20), (30, 60), (1000, 10)]
    entries = [{"run_start": start, "run_seconds": seconds} for start, seconds in results]
    assert durations(entries) == ([60, 20, 60, 10], 100)
