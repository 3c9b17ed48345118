"""What a proof says of a command that failed."""

from __future__ import annotations

import pytest

from labctl.base.language import load
from labctl.base.run import run
from labctl.base.text import translate
from labctl.course.checks.problem import PROBLEM, failure_message


@pytest.mark.parametrize(
    ("command", "english", "korean"),
    [
        (
            'node=n1; problem "$node: 5 %s of 10" "$node: 10 가운데 5"; echo more',
            "n1: 5 %s of 10",
            "n1: 10 가운데 5",
        ),
        ("echo noise >&2; check() { problem lost 없음; }; check", "lost", "없음"),
        ("echo 'no such disk' >&2; exit 3", "no such disk", "no such disk"),
    ],
)
def test_a_reason_in_the_learners_language(command: str, english: str, korean: str) -> None:
    ended = run(["bash", "-c", PROBLEM + command], check=False, timeout=30)
    found = failure_message(ended.stderr)
    assert (ended.rc != 0, ended.stdout, found, translate(found, load("ko"))) == (True, "", english, korean)
