"""`./lab test [release|all] [AREA…] [pytest arguments]`: turn the leading words into arguments of pytest.

tests/rig/runs.py selects the tests, and tests/rig/host_packages.py installs what they need.
"""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import LabError, UsageError, exit_code
from labctl.cli.output import console
from labctl.cli.parsing.options import cli_context
from labctl.host import packages

ROOT = Path(__file__).resolve().parents[2]


def areas() -> list[str]:
    """The directories of tests/lab."""
    return sorted({file.parent.name for file in ROOT.glob("tests/lab/*/test_*.py")})


def pytest_arguments(words: Sequence[str]) -> list[str]:
    """Raises UsageError for a leading word that is neither an area nor a path."""
    arguments = list(words)
    for position, word in enumerate(words):
        if word in ("release", "all"):
            arguments[position] = f"--{word}"
        elif word in areas():
            arguments[position] = f"tests/lab/{word}"
        elif re.fullmatch(r"\w+", word) and not (ROOT / word).exists():
            raise UsageError(
                f"There is no area of tests named {word}.",
                fix=f"choose release, all, or one of these areas: {', '.join(areas())}",
            )
        else:
            break
    return arguments


def main(words: Sequence[str]) -> int:
    try:
        arguments = ["--install-packages", *pytest_arguments(words)]
        with cli_context().active():
            packages.install_missing({"git"})  # pytest's start and the collection already need it
    except LabError as error:
        console.error(error)
        return exit_code(error)
    console.note(shlex.join(["pytest", *arguments]))
    os.chdir(ROOT)
    # Many CI images set this. Each process would then rewrite the assertions of pytest's plugins again.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    return os.execv(sys.executable, [sys.executable, "-m", "pytest", *arguments])  # noqa: S606 (needs no shell)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
