"""What programs find that read the source."""

from __future__ import annotations

import sysconfig
from pathlib import Path

import pytest

from labctl.run import run

ROOT = Path(__file__).parents[2]
PROGRAMS = {
    "ruff": ("check", "."),
    "mypy": ("--strict",),
    "zizmor": ("--offline", "--quiet", ".github/workflows", "action.yml"),
}


@pytest.mark.parametrize("program", PROGRAMS)
def test_the_source_is_clean(program):
    path = Path(sysconfig.get_path("scripts"), program)
    found = run([path, *PROGRAMS[program]], timeout=600, check=False, cwd=ROOT)
    if not found.ok:
        pytest.fail(f"{program} {' '.join(PROGRAMS[program])}\n{found.stdout}{found.stderr}", pytrace=False)
