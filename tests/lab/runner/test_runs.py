"""Selections, the record and scheduling, with the real pytest in a small repository that has this rig."""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
import textwrap
from pathlib import Path
from types import SimpleNamespace

import coverage
import psutil
import pytest

import labctl
from ci.testing import run_tests
from labctl.base.errors import HOST_LACKS, USAGE
from labctl.base.run import run
from tests.rig.record import Record
from tests.rig.releases import BEFORE_PREVIOUS_MINOR, PREVIOUS
from tests.rig.runs import process_count

pytestmark = pytest.mark.minutes(0.5)

ROOT = Path(__file__).parents[3]
PASSED = "release has PASSED"
# Each test appends its name and process to $EVENTS, and fails or is skipped if $FAIL or $SKIP name it.
CONFTEST = """
import os, pytest
pytest_plugins = ["labctl.pytest_plugin", "tests.rig.runs"]

@pytest.fixture(autouse=True)
def event(request):
    with open(os.environ["EVENTS"], "a") as file:
        print(request.node.name, os.getpid(), file=file)
    if os.environ.get("SKIP") == request.node.name:
        pytest.skip("on request")
    assert os.environ.get("FAIL") != request.node.name
"""
# Importing these plugins takes longer than a run, so only the tests that need them load them.
INSTALLING = ("-p", "tests.rig.host_packages", "-p", "tests.report_packages", "--install-packages")
TAKING_TURNS = ("-p", "labctl.pytest_plugin", "-p", "tests.rig.labs")
FILES = {
    "report_packages.py": """
        from labctl.host import packages
        packages.install_missing = lambda groups: print("installing", sorted(groups))
    """,
    "lint/test_nothing.py": "",
    "unit/test_a.py": "def test_unit(): pass",
    "quick/test_b.py": """
        def test_quick(request):
            marker = request.node.get_closest_marker("timeout")
            assert (marker.args, marker.kwargs) == ((900,), {"func_only": True})
    """,
    "lab/upgrades/test_c.py": """
        def test_first(): pass
        @pytest.mark.builds_on("test_first")
        def test_second(): pass
    """,
    "lab/web/test_d.py": """
        @pytest.mark.needs("browser")
        def test_page(): pass
    """,
    "machines/test_e.py": "def test_machine(): pass",
    "hosts/test_hosts.py": "def test_table(): pass",
    "hosts/test_f.py": "def test_host(): pass",
}
QUICK = ["test_quick", "test_unit"]
UPGRADES = ["test_first", "test_second"]
ON_LAST_COMMIT = [*QUICK, "test_table"]
LAB = [*UPGRADES, "test_page"]
EVERY_TEST = sorted([*ON_LAST_COMMIT, *LAB, "test_machine", "test_host"])


class Repository:
    def __init__(self, folder):
        self.root, self.state, self._events = folder / "clone", folder / "state", folder / "events"
        shutil.copytree(ROOT / "tests/rig", self.root / "tests/rig")
        for name in ("pyproject.toml", ".gitignore"):
            shutil.copy(ROOT / name, self.root)
        self.git("init")
        self.write({"conftest.py": CONFTEST, **FILES})
        self.commit("constraints.txt")
        self.begin_changelog("Unreleased")
        self.tag(PREVIOUS)
        self.release()

    def git(self, *words):
        run(["git", "-c", "user.name=t", "-c", "user.email=t@example.com", *words], timeout=60, cwd=self.root)

    def tag(self, release, commit="HEAD"):
        """Make a commit that release: git prefers a tag to an abbreviated hash."""
        self.git("tag", "--force", "--no-sign", release.commit, commit)

    def release(self):
        """Make this commit the previous release, and add a feature."""
        self.tag(BEFORE_PREVIOUS_MINOR, f"tags/{PREVIOUS.commit}")
        self.tag(PREVIOUS)
        self.commit("images/feature")

    def begin_changelog(self, heading):
        (self.root / "CHANGELOG.md").write_text(f"# Changelog\n## [{heading}]\n## [0.1.1]\n")
        self.commit()

    def write(self, files):
        for name, text in files.items():
            path = self.root / "tests" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"import pytest\n{textwrap.dedent(text)}\n")

    def commit(self, *changed):
        for name in changed:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            with (self.root / name).open("a") as file:
                file.write("change\n")
        self.git("add", ".")
        self.git("commit", "--allow-empty", "--no-gpg-sign", "--no-verify", "--message=Change")

    def pytest(self, *words, processes=0, **env):
        self._events.write_text("")
        env |= {"LABCTL_STATE": str(self.state), "EVENTS": str(self._events), "PYTHONPATH": str(ROOT)}
        env |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "LABCTL_SKIP_LAB_TESTS": ""}
        env |= {"PYTHONDONTWRITEBYTECODE": ""}  # the next run in this repository reuses the bytecode
        argv = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", "timeout", *words]
        if processes is not None:
            argv.append(f"-n{processes}")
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


def test_a_pass_does_not_count_for_another_family(repo):
    resumed = ("tests/lab/upgrades", "--resume")
    for family, ran in (("debian", UPGRADES), ("debian13", UPGRADES), ("debian", []), ("auto", [])):
        assert (repo.pytest(*resumed, LABCTL_FAMILY=family).rc, repo.ran) == (0, ran), family


def test_the_quick_run_takes_its_tests_and_installs_no_browser(repo):
    result = repo.pytest(*INSTALLING)
    assert (result.rc, repo.ran) == (0, QUICK)
    assert "installing ['debian', 'up']" in result.stdout
    assert re.search(r"seed .*\d", result.stdout)


@pytest.mark.parametrize(
    ("selection", "groups"),
    [("tests/unit", []), ("-kpage", ["browser", "debian", "up"]), ("tests/machines", ["debian", "up", "vm"])],
)
def test_a_selection_installs_only_what_it_needs(repo, selection, groups):
    assert f"installing {groups}" in repo.pytest(*INSTALLING, selection).stdout


def needed_for_release(repo, *words):
    result = repo.pytest("--release", *words)
    assert (result.rc, PASSED in result.stdout) == (0, True), result.stdout
    return repo.ran


def missing(result):
    assert (result.ok, PASSED in result.stdout) == (False, False)
    return re.findall(r"^  (tests/.+)", result.stdout.partition("Still missing:")[2], re.MULTILINE)


def test_areas_at_several_commits_add_up_to_a_release(repo):
    assert repo.pytest("tests/lab/upgrades").ok
    repo.commit("README.md")
    release = repo.pytest("--release", processes=2)
    assert (release.rc, PASSED in release.stdout) == (0, True)
    assert repo.ran == [test for test in EVERY_TEST if test not in UPGRADES]
    first = Record(repo.state / "tests/all.jsonl").read()[0]["commit"]
    assert f"tests/lab/upgrades: 2 passed earlier at commit {first}" in release.stdout
    assert (repo.pytest("tests/lab", "--resume").rc, repo.ran) == (0, [])
    repo.release()
    assert (repo.pytest("--all", "--resume").rc, repo.ran) == (0, EVERY_TEST)


def test_a_feature_repeats_every_area_and_a_fix_only_those_that_are_named(repo):
    assert needed_for_release(repo) == EVERY_TEST
    assert needed_for_release(repo) == QUICK
    repo.commit("images/feature")
    assert needed_for_release(repo) == sorted([*ON_LAST_COMMIT, *LAB])
    repo.commit("images/fix")
    after_fix = ("--last-feature=HEAD~1", "tests/lab/web", "tests/machines/test_e.py")
    assert needed_for_release(repo, *after_fix) == sorted([*ON_LAST_COMMIT, "test_page", "test_machine"])
    assert needed_for_release(repo, *after_fix) == QUICK
    repo.commit("constraints.txt")
    assert needed_for_release(repo, "--last-feature=HEAD~2") == sorted([*ON_LAST_COMMIT, *UPGRADES])
    assert repo.pytest("--release", "--last-feature=unknown").rc == pytest.ExitCode.USAGE_ERROR


def test_machines_and_hosts_pass_in_every_second_release(repo):
    assert needed_for_release(repo) == EVERY_TEST
    repo.release()
    assert needed_for_release(repo) == sorted([*ON_LAST_COMMIT, *LAB])
    repo.release()
    assert needed_for_release(repo) == EVERY_TEST


def test_a_patch_release_needs_only_the_last_commit_and_what_is_named(repo):
    repo.begin_changelog("0.1.2")
    assert needed_for_release(repo, "tests/lab/web") == sorted([*ON_LAST_COMMIT, "test_page"])
    repo.begin_changelog("0.2.0")
    assert needed_for_release(repo) == [test for test in EVERY_TEST if test != "test_page"]


@pytest.mark.parametrize("processes", [0, 2])
def test_neither_a_skip_nor_a_failure_is_a_pass(repo, processes):
    skipped = repo.pytest("--release", SKIP="test_second", processes=processes)
    assert missing(skipped) == ["tests/lab/upgrades/test_c.py: 1 skipped"]
    failed = repo.pytest("--release", FAIL="test_second", processes=processes)
    assert missing(failed) == ["tests/lab/upgrades/test_c.py: 1 failed"]
    assert needed_for_release(repo) == sorted([*UPGRADES, *QUICK])


def test_a_release_lists_what_has_not_run(repo):
    assert repo.pytest("tests/lab/web", "tests/hosts", "tests/machines").ok
    quick = ["tests/quick/test_b.py: 1 not run", "tests/unit/test_a.py: 1 not run"]
    listed = repo.pytest("--release", "--collect-only")
    assert (missing(listed), repo.ran) == (["tests/lab/upgrades/test_c.py: 2 not run", *quick], [])
    stopped = repo.pytest("--release", "-x", FAIL="test_first")
    assert missing(stopped)[0] == "tests/lab/upgrades/test_c.py: 1 failed, 1 not run"


def test_a_file_that_skips_itself_is_not_a_pass(repo):
    repo.write({"lab/upgrades/test_g.py": "pytest.importorskip('no_such_module')"})
    repo.commit()
    assert missing(repo.pytest("--release")) == ["tests/lab/upgrades/test_g.py: 1 skipped"]
    assert repo.ran == EVERY_TEST


def test_results_of_a_changed_clone_and_of_tests_that_did_not_run_do_not_count(repo):
    first = "@pytest.mark.minutes(9)\ndef test_change(): open('tests/x', 'w').close()"
    repo.write({"machines/test_g.py": first})
    repo.commit()
    assert repo.pytest("tests/lab", "--setup-only").ok
    for _ in ("changed during the run", "changed before it"):
        result = repo.pytest("--release")
        assert (result.rc, PASSED in result.stdout) == (1, False)
        assert repo.ran == ["test_change", *EVERY_TEST]


def test_the_help_of_a_release_runs_nothing(repo):
    result = repo.pytest("--release", "--help")
    assert (result.rc, repo.ran) == (0, [])
    assert "--last-feature" in result.stdout


@pytest.mark.parametrize("argument", ["-kfirst", "--ignore=tests/lab", "--setup-only"])
def test_a_release_refuses_to_run_less(repo, argument):
    assert repo.pytest("--release", argument).rc == pytest.ExitCode.USAGE_ERROR


@pytest.mark.parametrize(
    ("cpus", "gib", "quick", "slow"), [(1, 2, 2, 1), (2, 8, 3, 2), (4, 16, 5, 4), (32, 16, 8, 5)]
)
def test_the_processes_follow_the_cpus_and_the_memory(monkeypatch, cpus, gib, quick, slow):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(cpus)))
    monkeypatch.setattr(psutil, "virtual_memory", lambda: SimpleNamespace(total=gib * 2**30))
    assert (process_count(is_quick=True), process_count(is_quick=False)) == (quick, slow)


def test_an_area_runs_in_parallel_first_what_needs_the_host_and_then_the_longest(repo):
    files = {
        f"lab/up/test_{minutes}.py": f"@pytest.mark.minutes({minutes})\ndef test_{minutes}(): pass"
        for minutes in (5, 10, 20, 30)
    }
    alone = """
        import os, pathlib, time
        @pytest.mark.alone
        def test_alone():
            before = pathlib.Path(os.environ["EVENTS"]).read_text()
            time.sleep(0.5)
            assert pathlib.Path(os.environ["EVENTS"]).read_text() == before
    """
    repo.write({**files, "lab/up/test_alone.py": alone})
    assert repo.pytest(*TAKING_TURNS, "tests/lab/up", processes=None).ok
    by_process = {}
    for name, pid in repo.events:
        by_process.setdefault(pid, []).append(name.removeprefix("test_"))
    assert len(by_process) == min(process_count(is_quick=False), len(repo.events))
    for names in by_process.values():
        assert names == sorted(names, key=["alone", "30", "20", "10", "5"].index)


@pytest.mark.parametrize("processes", [None, 2])
def test_a_run_measures_its_coverage(repo, processes):
    result = repo.pytest("-p", "pytest_cov", "tests/unit", "--cov", "--cov-report=", processes=processes)
    assert (result.rc, repo.ran) == (0, ["test_unit"])
    data = coverage.CoverageData(repo.root / ".coverage")
    data.read()
    assert data.lines(str(ROOT / "labctl/base/paths.py"))


def test_a_torn_line_of_the_record_costs_no_other(tmp_path):
    record, entry = Record(tmp_path / "all.jsonl"), {"outcome": "passed", "commit": "c", "family": "f"}
    record.path.write_text(json.dumps(entry | {"test": "old"}) + '\n{"test": "torn')
    record.add(entry | {"test": "new"})
    assert [entry["test"] for entry in record.read()] == ["old", "new"]


def test_leading_words_name_runs_and_areas():
    arguments = run_tests.pytest_arguments(["storage", "web", "-k", "up"])
    assert arguments == ["tests/lab/storage", "tests/lab/web", "-k", "up"]
    assert run_tests.pytest_arguments(["release", "--resume"]) == ["--release", "--resume"]
    assert run_tests.pytest_arguments(["tests"]) == ["tests"]
    assert run_tests.main(["storrage"]) == USAGE


def test_a_run_without_git_names_its_package(tmp_path):
    env = {"PATH": str(tmp_path), "LABCTL_NO_INSTALL": "1", "PYTHONPATH": str(ROOT)}
    result = run([sys.executable, run_tests.__file__, "--version"], timeout=60, check=False, env=env)
    assert result.rc == HOST_LACKS
    assert re.search(r"\bgit\b", result.stderr)


def test_each_slow_test_is_in_a_documented_area():
    assert {file.parent.parent for file in ROOT.glob("tests/lab/**/test_*.py")} == {ROOT / "tests/lab"}
    guide = (ROOT / "CONTRIBUTING.md").read_text()
    assert [area for area in run_tests.areas() if f"`{area}`" not in guide] == []


def test_a_file_that_starts_a_browser_declares_that():
    texts = {file.name: file.read_text() for file in ROOT.glob("tests/**/test_*.py")}
    starting = [name for name, text in texts.items() if re.search(r"\bchromium\(\)", text)]
    assert starting
    assert [name for name in starting if 'needs("browser"' not in texts[name]] == []


def test_the_previous_release_follows_the_changelog():
    """Otherwise passes from before the last release would count. A release cannot name its own commit."""
    headings = re.findall(r"^## \[(.+?)\]", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    assert PREVIOUS.version in headings[:2]
    assert labctl.__version__ in headings[:2]
