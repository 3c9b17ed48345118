"""Standard output and standard error as rich writes to them."""

from __future__ import annotations

import os
import sys

from rich.cells import cell_len
from rich.console import Console
from rich.text import Text


def _rstrip_end(text: Text, size: int) -> None:
    """Remove blanks at a line's end as far as it is too wide.

    rich's own counts characters (15.0, text.py), so a line of Hangul keeps one blank too many, and a table
    then cuts off its last syllable.
    """
    blanks = len(text.plain) - len(text.plain.rstrip())
    if (excess := min(blanks, cell_len(text.plain) - size)) > 0:
        text.right_crop(excess)


Text.rstrip_end = _rstrip_end  # type: ignore[assignment, method-assign]


class _Results(Console):
    """For standard output; rich would end the program by itself, as failed."""

    def on_broken_pipe(self) -> None:
        raise BrokenPipeError  # labctl.cli.outcome knows what that means


class _Progress(Console):
    """For standard error: the work continues when nobody reads about it any more."""

    def on_broken_pipe(self) -> None:
        self.quiet = True
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stderr.fileno())


OUT = _Results(highlight=False, soft_wrap=True, emoji=False)
ERR = _Progress(stderr=True, highlight=False, soft_wrap=True, emoji=False)
