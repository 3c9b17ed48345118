"""How day4/rolling-update measures an outage in its client's log."""

from __future__ import annotations

import subprocess

import pytest

from labctl.course import catalog
from labctl.course.checks.problem import PROBLEM, problem_message

SCRIPT = (catalog.BUILT_IN_DIRECTORY / "day4/scripts/rolling-update-check-outage.sh").read_text(
    encoding="utf-8"
)


@pytest.mark.parametrize(
    ("log", "seconds"),
    [
        pytest.param("0 started, 1 failed, 30 ok", None, id="before the first answer"),
        pytest.param("0 started, 1 ok, 2 failed, 9 ok, 10 failed, 19 ok", None, id="two short moves"),
        pytest.param("0 started, 1 ok, 2 failed, 9 failed, 25 ok, 26 ok", 23, id="a long one"),
        pytest.param("0 started, 1 ok, 2 failed, 14 failed", 12, id="one that lasts"),
        pytest.param("0 started, 1 ok, 60 ok", None, id="a paused lab"),
        pytest.param("0 started, 1 ok, 900 started, 901 failed, 950 ok", None, id="a powered-off lab"),
        pytest.param("0 started, 1 ok, 2 stopped, 40 started, 42 ok", 40, id="a stopped client"),
    ],
)
def test_only_a_long_outage_that_the_student_caused_fails(tmp_path, log, seconds):
    path = tmp_path / "client.log"
    path.write_text(
        "".join(f"{1000 + int(at)} 12:00:00 {word}\n" for at, word in map(str.split, log.split(",")))
    )
    script = "systemctl() { :; }\n" + PROBLEM + SCRIPT.replace("/var/log/client.log", str(path))
    result = subprocess.run(["bash", "-c", script, "bash", "10"], capture_output=True, text=True, check=False)
    assert result.returncode == (1 if seconds else 0)
    assert not seconds or f" {seconds} " in problem_message(result.stderr)
