"""One command for each node at the same time, every line of output after its node's name."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from threading import Lock
from typing import TextIO

from labctl import run

_one_line = Lock()


def side_by_side(commands: Mapping[str, Sequence[str]], endings: Iterable[Sequence[str]] = ()) -> int:
    """Run each node's command to its end; the worst exit code.

    endings: commands that end what the others leave running elsewhere when they are interrupted.
    """
    from concurrent.futures import as_completed

    from labctl.threads import ThreadPool

    pool = ThreadPool(len(commands))
    with run.cleanup_on_exit(*endings) as leash:
        begun = [pool.submit(_one, name, words) for name, words in commands.items()]
        pool.shutdown(wait=False)
        codes = [each.result() for each in as_completed(begun)]
        leash.pulled = max(codes) >= run.SIGNALLED
    return max(codes)


def _one(name: str, words: Sequence[str]) -> int:
    out, err = partial(_line, sys.stdout, name), partial(_line, sys.stderr, name)
    ended = run.stream(words, timeout=None, on_line=out, on_error=err).rc
    return ended if ended >= 0 else run.SIGNALLED - ended


def _line(stream: TextIO, name: str, text: str) -> None:
    with _one_line:
        stream.write(f"{name}: {text}\n")
        stream.flush()
