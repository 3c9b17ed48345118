"""labctl in the user lands of other distributions: every case of ci/hosts."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.base.run import run
from tests.rig.driver import FAMILY

HOSTS = Path(__file__).parents[2] / "ci" / "hosts"
SECONDS = 3600  # a first run makes the user land and its node image


@pytest.mark.timeout(SECONDS + 60)
@pytest.mark.parametrize("case", run([HOSTS, "--list"], timeout=20).stdout.split())
def test_a_fresh_clone_does_what_the_readme_says(case: str) -> None:
    family = "debian" if FAMILY == "auto" else FAMILY
    expected = ["--expect-family", family, "--expect-driver", "userspace"]
    journey = run([HOSTS, *expected, case, "--", "--family", family], timeout=SECONDS, check=False)
    if not journey.ok:
        pytest.fail(journey.stdout + journey.stderr, pytrace=False)
