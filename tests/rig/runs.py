"""Which tests a run takes, in which order, and in how many processes.

Without arguments it takes the quick tests; a path, -k or -m select from all tests. xdist hands whole files to
its processes, in the order of the collection.
"""

from __future__ import annotations

import contextlib
import os
from collections import defaultdict

import psutil
import pytest

from labctl.base.paths import state_root
from tests.rig.record import Record, Recorder
from tests.rig.release_rule import ReleaseRule
from tests.rig.releases import ROOT, SEED
from tests.rig.tiers import QUICK, TESTS, add_markers, makes_labs

MEMORY_PER_LAB = 3 * 2**30  # with its test process and a browser
MAX_QUICK_PROCESSES = 8  # each of them collects all tests
NICENESS = os.getpriority(os.PRIO_PROCESS, 0)
NICENESS_WITHOUT_A_LAB = NICENESS + 6
# With these options, a run takes fewer tests than its directories have, or does not run them.
NARROWING = ("keyword", "markexpr", "deselect", "ignore", "ignore_glob", "lf", "stepwise", "setuponly")


def pytest_addoption(parser):
    group = parser.getgroup("labctl")
    group.addoption("--release", action="store_true", help="run the tests that a release still needs")
    group.addoption("--last-feature", metavar="COMMIT", help="with --release: later commits are only fixes")
    group.addoption("--all", action="store_true", help="run every test")
    group.addoption("--resume", action="store_true", help="omit slow tests that passed since the release")


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config):
    option = config.option
    if option.help:
        return
    has_paths = config.args_source is pytest.Config.ArgsSource.ARGS
    is_quick = not (has_paths or option.release or option.all or option.keyword or option.markexpr)
    release = None
    if option.release:
        if option.all or option.setupplan or any(getattr(option, name) for name in NARROWING):
            raise pytest.UsageError("a release takes all its tests; run a part with ./lab test AREA or PATH")
        release = ReleaseRule(option.last_feature, affected=option.file_or_dir)
        config.args = [str(ROOT / path) for path in release.paths]
    elif is_quick:
        config.args = [str(TESTS / folder) for folder in QUICK]
    if hasattr(config, "workerinput"):
        return
    is_one_file = len(config.args) == 1 and ".py" in config.args[0]
    # pytest-cov has started already, and supports several processes only if the command line has -n.
    has_coverage = bool(getattr(option, "cov_source", None))
    if option.numprocesses is None and not (is_one_file or option.usepdb or has_coverage):
        option.numprocesses = process_count(is_quick=is_quick)
    if option.numprocesses:
        option.dist, option.loadscopereorder = "loadfile", False
    if release or not option.collectonly:
        record = Record(state_root() / "tests" / "all.jsonl")
        recorder = Recorder(record, resume=option.resume, release=release)
        config.pluginmanager.register(recorder, "recorder")


def process_count(*, is_quick):
    """One process per CPU, if the memory suffices for a lab in each.

    The quick tests get one more: they have only one lab, whose process mostly waits.
    """
    cpus = len(os.sched_getaffinity(0))
    if is_quick:
        return min(cpus + 1, MAX_QUICK_PROCESSES)
    return max(1, min(cpus, psutil.virtual_memory().total // MEMORY_PER_LAB))


def pytest_report_header():
    return f"seed of the sampled tests: {SEED} (LABCTL_TEST_SEED selects another)"


def pytest_configure_node(node):
    node.workerinput["passed"] = list(node.config.pluginmanager.get_plugin("recorder").earlier_passes)


def pytest_testnodedown(node):
    """Only xdist's workers collect. One that has crashed has no output."""
    if reused := getattr(node, "workeroutput", {}).get("reused"):
        node.config.pluginmanager.get_plugin("recorder").reused = reused


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """pytest applies -k, -m and --deselect at the yield."""
    for item in items:
        add_markers(item)
    yield
    if hasattr(config, "workerinput"):
        config.workeroutput["reused"] = leave_out(config, items, config.workerinput["passed"])
    elif recorder := config.pluginmanager.get_plugin("recorder"):
        recorder.reused = leave_out(config, items, recorder.earlier_passes)
    sort_files(items)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """A lab's steps must follow each other, so they get the CPUs first, and other tests fill their waits."""
    if hasattr(item.config, "workerinput"):
        with contextlib.suppress(PermissionError):  # only root may take a higher priority back
            os.setpriority(os.PRIO_PROCESS, 0, NICENESS if makes_labs(item) else NICENESS_WITHOUT_A_LAB)


def leave_out(config, items, unwanted):
    """Deselect the tests with these ids, unless another one builds on them. Returns the deselected ids."""
    wanted = {item.nodeid for item in items}.difference(unwanted)
    for item in reversed(items):  # what a test builds on is above it
        if item.nodeid in wanted:
            file = item.nodeid.partition("::")[0]
            wanted.update(f"{file}::{mark.args[0]}" for mark in item.iter_markers("builds_on"))
    deselected = [item for item in items if item.nodeid not in wanted]
    config.hook.pytest_deselected(items=deselected)
    items[:] = [item for item in items if item.nodeid in wanted]
    return [item.nodeid for item in deselected]


def sort_files(items):
    """Files that need the host alone come first, then the longest, so that the processes end together."""
    alone, minutes = set(), defaultdict(float)
    for item in items:
        if item.get_closest_marker("alone"):
            alone.add(item.path)
        if mark := item.get_closest_marker("minutes"):
            minutes[item.path] = max(minutes[item.path], mark.args[0])
    items.sort(key=lambda item: (item.path not in alone, -minutes[item.path]))
