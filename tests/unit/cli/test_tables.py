"""Tables that labctl lays out itself look like rich's."""

from __future__ import annotations

import io

import pytest
from rich.console import Console
from rich.text import Text

from labctl.cli.output import console, streams

COLUMNS = ["node", "상태", ""]
ROWS = [["node1", "online", "[bold]a  b"], ["노드", "off (x)", ""], [" é", "", "yes "]]


def characters(monkeypatch, width, rows, **options):
    """The lines, as characters with their styles. A blank has none."""
    screen = Console(file=io.StringIO(), width=width, force_terminal=True, soft_wrap=True, no_color=False)
    monkeypatch.setattr(streams, "OUT", screen)
    console.table(COLUMNS, rows, **options)
    return [
        [
            (character, character.strip() and line.get_style_at_offset(screen, at))
            for at, character in enumerate(line.plain)
        ]
        for line in map(Text.from_ansi, screen.file.getvalue().splitlines())
    ]


@pytest.mark.parametrize("rows", [ROWS, [], [["a\nb", "c\td", "e"]], [["short"]]])
@pytest.mark.parametrize("width", [20, 29, 30, 31, 80])
def test_a_table_is_the_same_with_and_without_a_title(monkeypatch, width, rows):
    """rich lays out a table that has a title."""
    assert characters(monkeypatch, width, rows) == characters(monkeypatch, width, rows, title="t")[1:]
