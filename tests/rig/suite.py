"""A user's pytest suite outside the checkout, run in a process of its own."""

from __future__ import annotations

import os
import sys
import textwrap
from pathlib import Path

from junitparser import JUnitXml

from labctl.base.run import run
from labctl.lab.down import labs
from tests.rig.driver import FAMILY, Begun

SECONDS = 1800
PREFIX = f"t-suite{os.getpid()}"  # no other test process may take these labs for its leftovers
# The beginning of a test file, and two tests that notice if they share a lab's state.
HEAD = """
        import pathlib, time, pytest
        pytestmark = pytest.mark.lab(nodes=2, until="nodes", storage="none")

        def has(lab, path):
            return lab.node("node1").run("test", "-e", path, check=False).ok
"""
TWO_WRITERS = """
        @pytest.mark.parametrize("number", [1, 2])
        def test_write(lab, number):
            pathlib.Path(f"lab-{number}").write_text(lab.name)
            assert not has(lab, "/root/written")
            lab.node("node1").run("touch", "/root/written")
"""


class Suite:
    """Its labs' names begin with PREFIX. -p loads the plugin even if the entry point is not installed."""

    def __init__(
        self, directory: Path, pytest=(sys.executable, "-m", "pytest", "-p", "labctl.pytest_plugin")
    ):
        self.directory, self._pytest = directory, pytest
        self.write("pytest.ini", f"[pytest]\nlab_prefix = {PREFIX}\nfilterwarnings = error\n")

    def write(self, name: str, text: str) -> None:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text))

    def _argv(self, arguments):
        options = ["--strict-markers", "--junitxml=report.xml", f"--lab-family={FAMILY}"]
        options += ["-p", "no:hypothesispytest", "-p", "no:anyio"]  # labctl's own tools, and slow to import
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


def suite_labs():
    return [name for name in labs() if name.startswith(f"{PREFIX}-")]
