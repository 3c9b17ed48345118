"""A standard output that cannot encode every character."""

import io
import sys

import pytest

from labctl.base.run import run
from labctl.cli.output import console, encoding
from tests.rig.driver import LABCTL


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("ascii", b"+ ?? ? \xff ?\n"),
        ("latin-1", b"+ ?? \xe9 ? ?\n"),
        ("euc-kr", "+ 노드 ? ? ?\n".encode("euc-kr")),
        ("utf-8", "✔ 노드 é ".encode() + b"\xff ?\n"),
    ],
)
def test_only_what_the_encoding_lacks_is_replaced(monkeypatch, name, expected):
    written = io.BytesIO()
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(written, name))
    encoding.substitute_unencodable()
    console.line("✔ 노드 é \udcff \ud800")
    assert written.getvalue() == expected


def test_a_command_prints_korean_to_an_ascii_output():
    result = run(
        [*LABCTL, "audit", "--help"], timeout=60, env={"PYTHONIOENCODING": "ascii", "LABCTL_LANG": "ko"}
    )
    assert ("--fixed-cib" in result.stdout, "??" in result.stdout) == (True, True)
