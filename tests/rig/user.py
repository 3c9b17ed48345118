"""A user with a shell, the installed wheel and one lab, in a directory outside the checkout."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

import pytest

from labctl.base.run import RunResult, run
from labctl.course.records import student
from tests.rig.docs import Command, shows
from tests.rig.driver import Begun, Driver
from tests.rig.wheel import WITHOUT_THE_CHECKOUT

SECONDS = 1800  # for any one command, which may build a node image


class User:
    """Types the docs' commands. `./lab` and `labctl` are the wheel's program.

    In a command, `--lab NAME` becomes the user's lab. `--family debian`, and an `up` without a family, get
    the family under test. The attribute `lab` looks into the lab without the wheel.

    If a page shows a command's output, the command must print that.
    """

    def __init__(self, wheel: Path, home: Path, lab: Driver, family: str) -> None:
        self.wheel, self.home, self.lab, self.family = wheel, home, lab, family
        self.env = {
            "COLUMNS": "100",  # the width of the manual's output
            "HOME": str(home),
            "PATH": f"{wheel}:{os.environ['PATH']}",
            "LABCTL_LAB": lab.name,
            "LABCTL_STUDENT": lab.name,
        }
        (home / "lab").symlink_to(wheel / "labctl")

    def argv(self, *words: str | Path) -> list[str]:
        """The command line that runs a program in the user's directory and environment."""
        variables = [f"{name}={value}" for name, value in self.env.items()]
        return [*WITHOUT_THE_CHECKOUT, f"--chdir={self.home}", *variables, *map(str, words)]

    def shell(self, script: str) -> list[str]:
        script = re.sub(r"--lab [\w-]+", f"--lab {self.lab.name}", script)
        script = re.sub(r"(\./lab|labctl) up\b(?!.*--family)", r"\1 up --family debian", script)
        script = re.sub(r"--family debian\b", f"--family {self.family}", script)
        return self.argv("bash", "-e", "-o", "pipefail", "-c", script)

    def run(self, *lines: str, code: int = 0) -> RunResult:
        """Run lines in one shell, which must exit with this code."""
        script = "\n".join(lines)
        print(f"$ {script}")  # noqa: T201 - shown with a failure
        result = run(self.shell(script), timeout=SECONDS, check=False)
        self.lab.disconnect()  # the command may have restarted the lab's podman
        print(result.stderr[-3000:] + result.stdout[-3000:])  # noqa: T201
        assert "Traceback" not in result.stderr
        assert result.rc == code, script
        self._compare_with_page(lines, result)
        return result

    def _compare_with_page(self, lines: Sequence[str], result: RunResult) -> None:
        outputs = [line.output if isinstance(line, Command) else "" for line in lines]
        documented = "".join(output or "…\n" for output in outputs)
        named_lab = re.search(r"--lab ([\w-]+)", "\n".join(lines))
        # A terminal has the progress before a result, and an error after it. A page may omit the progress.
        error = "".join(result.stderr.partition("error: ")[1:])
        orders = (result.stderr + result.stdout, result.stdout + result.stderr, result.stdout + error)
        candidates = [
            printed.replace(str(self.home), "/home/kim")
            .replace(self.lab.name, named_lab[1] if named_lab else "default")
            .replace(f"({self.family})", "(debian)")
            for printed in (*orders, result.stdout)
        ]
        assert any(shows(documented, printed) for printed in candidates), (
            f"The page shows:\n{documented}\nThe command has printed:\n{candidates[0]}"
        )

    def __call__(self, *lines: str, code: int = 0) -> str:
        """The standard output of run(), stripped."""
        return self.run(*lines, code=code).stdout.strip()

    def json(self, command: str, code: int = 0) -> Any:
        return json.loads(self(f"{command} --json", code=code))

    def begin(self, command: str) -> Begun:
        return Begun(self.shell(f"exec {command}"), self.home / "begun.log", None)

    def write(self, name: str, text: str) -> Path:
        path = self.home / name
        path.write_text(text, encoding="utf-8")
        return path


NewUser = Callable[..., AbstractContextManager[User]]


@pytest.fixture(scope="session")
def new_user(image, wheel, tmp_path_factory) -> NewUser:
    """`with new_user(NAME) as user:` starts no lab, and removes the user's lab at the end."""

    @contextmanager
    def create(name: str, programs: Path = wheel) -> Iterator[User]:
        lab = Driver(f"t-{name}")
        lab.log = tmp_path_factory.mktemp(name)
        try:
            yield User(programs, lab.log, lab, image.rpartition(":")[2])
        finally:
            lab.down()
            student.delete(lab.name)

    return create


@pytest.fixture
def user(new_user, request) -> Iterator[User]:
    """A user whose lab does not exist yet. It is named after the test file."""
    with new_user(request.path.stem.removeprefix("test_").replace("_", "-")) as created:
        yield created


def failed(report: dict[str, Any]) -> set[str]:
    """The ids of the failed checks in the JSON of validate, check, drill or agent test."""
    return {check["id"] for check in report["checks"] if check["status"] == "failed"}
