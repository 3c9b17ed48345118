"""Who reads what labctl says may go before it has ended."""

from __future__ import annotations

import re
import sys

import pytest
from rich.cells import cell_len
from rich.console import Console

from labctl.base.run import run
from labctl.cli.output import console, streams
from labctl.cli.output.console import fold

WORK = """
import sys, time
from labctl.cli import main
from labctl.cli.output import console
from labctl.cli.app import app

def work() -> int:
    time.sleep(0.3)
    console.note("half")
    console.note("more")
    open(sys.argv[1], "w").close()
    getattr(console, sys.argv[2])("done")
    return 0

app.command("work")(work)
sys.exit(main.run(["work"]))
"""


@pytest.mark.parametrize("result", ["line", "document"])
@pytest.mark.parametrize("what", ["2>&1", ""])
def test_the_work_goes_on_when_nobody_reads(tmp_path: object, what: str, result: str) -> None:
    script = f'"$@" {what} | true; echo "${{PIPESTATUS[0]}}"'
    mark = f"{tmp_path}/done"
    said = run(["bash", "-c", script, "bash", sys.executable, "-c", WORK, mark, result], timeout=60)
    assert said.stdout.strip() == "0"
    run(["test", "-e", mark], timeout=10)


def test_a_row_is_one_line_in_a_pipe() -> None:
    work = "from labctl.cli.output import console; console.table(['a', 'b'], [['x' * 90, 'y ' * 90]])"
    said = run([sys.executable, "-c", work], timeout=60).stdout
    assert [line.split()[0] for line in said.splitlines() if "y" in line] == ["x" * 90]


def test_lines_break_between_words_and_never_within_a_command() -> None:
    text = "  1. Spread the key; `labctl check --lab second --quick` says what is right."
    assert fold(text, 50, under=5).splitlines() == [
        "  1. Spread the key;",
        "     `labctl check --lab second --quick` says",
        "     what is right.",
    ]
    assert fold("one  two\n  three", 20) == "one  two\n  three"
    assert fold("right at the end", 20, under=4, begun=8).splitlines() == ["right at", "    the end"]
    # Hangul is two columns wide.
    assert fold("노드에서 실행합니다", 16).splitlines() == ["노드에서", "실행합니다"]


@pytest.mark.parametrize("layout", ["table", "definitions"])
def test_a_full_line_of_hangul_keeps_its_last_syllable(layout, monkeypatch, capsys) -> None:
    """rich counts characters instead of columns when it trims a line."""
    text = "입문 과정의 다음 실습. 쓰지 않으면 목록."
    for width in range(20, 50):
        monkeypatch.setattr(streams, "OUT", Console(width=width, force_terminal=True, color_system=None))
        if layout == "table":
            console.table(["id", "text"], [["a", text]], title=text)
        else:
            console.definitions([("a ", text), ("a label that is too long ", text)])
        output = capsys.readouterr().out
        assert re.findall("[가-힣]", output) == re.findall("[가-힣]", text * 2)
        assert max(map(cell_len, output.splitlines())) <= width
