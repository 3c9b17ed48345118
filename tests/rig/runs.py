"""Which tests a run takes, in which order, and how many processes share them.

A path, -k or -m choose tests as always. Without them it is the quick run, and with --all every test, in two
processes: one for the real labs, which mostly wait, and one for everything else.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from xdist.scheduler import LoadScopeScheduling

from tests.rig.record import open_record

TESTS = Path(__file__).parents[1]
WITHOUT_A_LAB = ("lint", "unit")
QUICK = (*WITHOUT_A_LAB, "quick")
FOLDERS = (*QUICK, "lab", "machines", "hosts")  # in this order
PROCESSES = 2


def pytest_addoption(parser):
    group = parser.getgroup("labctl")
    group.addoption("--all", action="store_true", help="take every test; record what passes")
    group.addoption("--resume", action="store_true", help="with --all: leave out what has passed")


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config):
    """Take a whole run's folders where nobody has said what to run."""
    option = config.option
    no_path = config.args_source is pytest.Config.ArgsSource.TESTPATHS
    if option.resume and not option.all:
        raise pytest.UsageError("only a run of all tests can be resumed: ./lab test all --resume")
    if not option.all and (option.keyword or option.markexpr or not no_path):
        return
    if no_path:
        folders = [TESTS / folder for folder in (FOLDERS if option.all else QUICK)]
        config.args = [str(folder) for folder in folders if folder.is_dir()]
    if hasattr(config, "workerinput"):
        return
    if option.numprocesses is None and not option.usepdb:
        option.numprocesses = PROCESSES
    if option.all and not option.collectonly:
        config.pluginmanager.register(open_record(resume=option.resume), "whole")


def pytest_collection_modifyitems(config, items):
    """The cheapest tests first; with two processes the labs first, as the other process has the rest.

    An idle lab uses CPU time. So the files that use the plugin's lab come first in their folder (it is
    removed after the last of them), and the files that share the lab `_main` come last.
    """
    side_by_side = hasattr(config, "workerinput")
    shared, plugin = (
        {item.path for item in items if fixture in getattr(item, "fixturenames", ())}
        for fixture in ("_main", "_lab_provider")
    )

    def place(item):
        folder = item.path.relative_to(TESTS).parts[0]
        within_folder = (item.path in shared, item.path not in plugin)
        return (side_by_side and folder in WITHOUT_A_LAB, FOLDERS.index(folder), within_folder)

    items.sort(key=place)
    leave_out(config, items, passed_earlier(config))


def passed_earlier(config):
    """The ids of the tests that a resumed run need not repeat."""
    if hasattr(config, "workerinput"):
        return config.workerinput.get("passed", ())
    whole = config.pluginmanager.get_plugin("whole")
    return whole.passed if whole else ()


def leave_out(config, items, passed):
    """Leave out what has passed, unless a test that has not builds on it."""
    wanted = {item.nodeid for item in items}.difference(passed)
    for item in reversed(items):  # what a test builds on is above it
        if item.nodeid in wanted:
            for mark in item.iter_markers("builds_on"):
                wanted.add(f"{item.nodeid.partition('::')[0]}::{mark.args[0]}")
    config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in wanted])
    items[:] = [item for item in items if item.nodeid in wanted]


class LabsTogether(LoadScopeScheduling):
    """Hands out tests by file, and all real labs to one process: their names are the same in each."""

    def __init__(self, config, log):
        super().__init__(config, log)
        config.option.loadscopereorder = False  # in the order above

    def _split_scope(self, nodeid):
        folder, file = Path(nodeid.partition("::")[0]).parts[1:3]
        return file if folder in WITHOUT_A_LAB else "labs"


def pytest_xdist_make_scheduler(config, log):
    return LabsTogether(config, log)
