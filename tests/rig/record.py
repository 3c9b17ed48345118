"""The record of `./lab test all`: what has passed at which commit, for --resume.

One line of JSON per test, in labctl's state folder, which outlives the clone. Lines are only ever appended.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
from collections import Counter
from pathlib import Path

import pytest

from labctl.paths import state_root
from labctl.run import run

ROOT = Path(__file__).parents[2]
SYNC_SECONDS = 1.0
SLOWEST = 20
MOST_SAID = 8000  # characters of a failure: pytest itself shows it at the end of the run only


def commit():
    """The commit of this clone, with -dirty where files differ from it."""
    words = ["git", "-c", "safe.directory=*", "describe", "--always", "--dirty", "--abbrev=10", "--exclude=*"]
    told = run(words, timeout=60, check=False, cwd=ROOT)
    return told.stdout.strip() or "no commit"


class Record:
    """The file. One run at a time may hold it; the kernel releases it when that ends, however it ends."""

    def __init__(self, path):
        path.parent.mkdir(parents=True, exist_ok=True)
        self.path = path
        self._file = path.open("a+")
        self._synced = 0.0
        try:
            fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            self.close()
            raise pytest.UsageError(f"another run of all tests is writing {path}") from None

    def read(self):
        """The last line of each test, by its id. A line that a power cut has torn counts as none."""
        self._file.seek(0)
        found, line = {}, "\n"
        for line in self._file:
            try:
                entry = json.loads(line)
                found[entry["test"]] = entry
            except (ValueError, KeyError, TypeError):
                continue
        if not line.endswith("\n"):
            self._file.write("\n")
        return found

    def clear(self):
        self._file.truncate(0)

    def close(self):
        self._file.close()

    def add(self, **entry):
        """Append a line. It is on the disk a second later, or at the end of the next test."""
        self._file.write(json.dumps(entry) + "\n")
        self._file.flush()
        if time.monotonic() - self._synced > SYNC_SECONDS:
            os.fsync(self._file.fileno())
            self._synced = time.monotonic()


class Whole:
    """Records what each test came to, and reports at the end what the whole has come to."""

    def __init__(self, record, *, resume):
        if not resume:
            record.clear()
        self._record = record
        self._commit = commit()
        self._earlier = {test: each for test, each in record.read().items() if each["outcome"] == "passed"}
        self._now = {}
        self._under_way = {}
        self._chosen = 0

    @property
    def passed(self):
        """The ids of the tests that passed in an earlier run."""
        return sorted(self._earlier)

    def pytest_configure_node(self, node):
        """Hand a process that runs tests (xdist) the ids to leave out."""
        node.workerinput["passed"] = self.passed

    def pytest_xdist_node_collection_finished(self, ids):
        self._chosen = len(ids)

    def pytest_collection_finish(self, session):
        """With -n0, this process collects."""
        self._chosen = len(session.items)

    def pytest_report_header(self):
        return [f"record: {self._record.path}", *self._reused()]

    def _reused(self):
        counts = Counter(each["commit"] for each in self._earlier.values())
        for of, count in counts.items():
            other = "" if of == self._commit else f", other code than now ({self._commit})"
            yield f"passed earlier, not run again: {count} at {of}{other}"

    def pytest_runtest_logreport(self, report):
        """A test's outcome is the worst of its phases; a process that died reports one phase of its own."""
        outcome, seconds, why = self._under_way.pop(report.nodeid, ("passed", 0.0, ""))
        outcome = report.outcome if outcome == "passed" else outcome
        seconds += report.duration
        if report.outcome == "failed":
            why += report.longreprtext[-MOST_SAID:]
        if report.when in {"setup", "call"}:
            self._under_way[report.nodeid] = (outcome, seconds, why)
            return
        entry = {"outcome": outcome, "seconds": round(seconds, 1), "commit": self._commit}
        self._now[report.nodeid] = entry
        self._earlier.pop(report.nodeid, None)
        told = {"why": why} if why else {}
        self._record.add(test=report.nodeid, **entry, **told, at=time.strftime("%Y-%m-%dT%H:%M:%S%z"))

    def pytest_unconfigure(self):
        self._record.close()

    def pytest_sessionfinish(self, session, exitstatus):
        """That nothing is left to run is a success."""
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self._earlier:
            session.exitstatus = pytest.ExitCode.OK

    @pytest.hookimpl(trylast=True)
    def pytest_terminal_summary(self, terminalreporter):
        whole = {**self._earlier, **self._now}
        now = Counter(each["outcome"] for each in self._now.values())
        terminalreporter.section("the whole, with what passed earlier")
        for test, each in sorted(whole.items(), key=lambda item: -item[1]["seconds"])[:SLOWEST]:
            if each["seconds"] >= 1:
                terminalreporter.write_line(f"{each['seconds']:8.1f} s  {test}")
        for line in self._reused():
            terminalreporter.write_line(line)
        missing = self._chosen - len(self._now)
        terminalreporter.write_line(
            f"passed now {now['passed']}, passed earlier {len(self._earlier)}, failed {now['failed']}, "
            f"skipped {now['skipped']} (reasons above), not run {missing}"
        )
        if missing or now["failed"]:
            terminalreporter.write_line("./lab test all --resume runs what has not passed")


def open_record(*, resume):
    return Whole(Record(state_root() / "tests.jsonl"), resume=resume)
