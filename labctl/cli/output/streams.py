"""Standard output and standard error as rich writes to them."""

from __future__ import annotations

import os
import sys

from rich.console import Console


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
