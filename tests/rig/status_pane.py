"""Runs its arguments above three rows that count: python -m tests.rig.status_pane bash"""

from __future__ import annotations

import itertools
import os
import sys
import threading
import time
from collections.abc import Sequence

from labctl.cli.output.status_pane import run_above

ROWS, EVERY = 3, 0.1


class Counting:
    """Three rows: a heading with the size, a number that grows, and Hangul."""

    def __init__(self) -> None:
        self._numbers = itertools.count()

    def height(self, columns: int, rows: int) -> int:
        return ROWS if rows > 2 * ROWS else 0

    def lines(self, columns: int, rows: int) -> Sequence[str]:
        return [f"[{columns}x{rows}]", f"number {next(self._numbers)}", "마지막 줄"][:rows]

    def touched(self) -> None:
        pass

    def pressed(self, keys: bytes) -> bool:
        return False


def main() -> None:
    wake = os.pipe()

    def tick() -> None:
        while True:
            time.sleep(EVERY)
            os.write(wake[1], b"t")

    threading.Thread(target=tick, daemon=True).start()
    sys.stdout.write(f"ended with {run_above(sys.argv[1:], Counting(), wake)}\n")


if __name__ == "__main__":
    main()
