"""A user's pytest suite outside the checkout, run in a process of its own."""

from __future__ import annotations

import sys
import textwrap
from pathlib import Path

from junitparser import JUnitXml

from labctl.base.run import run
from tests.rig.driver import FAMILY, Begun

SECONDS = 1800


class Suite:
    """Its labs are called t-suite-…. -p loads the plugin even if the entry point is not installed."""

    def __init__(
        self, directory: Path, pytest=(sys.executable, "-m", "pytest", "-p", "labctl.pytest_plugin")
    ):
        self.directory, self._pytest = directory, pytest
        self.write("pytest.ini", "[pytest]\nlab_prefix = t-suite\nfilterwarnings = error\n")

    def write(self, name: str, text: str) -> None:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text))

    def _argv(self, arguments):
        options = ("--strict-markers", "--junitxml=report.xml", f"--lab-family={FAMILY}")
        return ["env", f"--chdir={self.directory}", *self._pytest, *options, *arguments]

    def run(self, *arguments: str, env=None):
        return run(self._argv(arguments), timeout=SECONDS, check=False, env=env)

    def begin(self, *arguments: str) -> Begun:
        return Begun(self._argv(arguments), self.directory / "pytest.log", None)

    def problems(self) -> dict[str, str]:
        """For each test of the last run, the text of its failure or error; empty if it passed."""
        report = JUnitXml.fromfile(str(self.directory / "report.xml"))
        cases = [case for suite in report for case in suite]
        return {case.name: "".join(problem.text for problem in case.result) for case in cases}

    def passes(self, *arguments: str) -> list[str]:
        """Run it, expect success, and return the names of the tests."""
        result = self.run(*arguments)
        assert result.ok, result.stdout + result.stderr
        assert not any(self.problems().values())
        return list(self.problems())
