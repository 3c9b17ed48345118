"""Stops code before one of its changes of a lab's directory, as kill -9 would."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import pytest

from labctl.lab.snapshots import copying, swap, tree_copy


class Killed(BaseException):
    """What kill -9 does to the code that follows."""


CHANGES = ((Path, "rename"), (Path, "unlink"), (Path, "replace"), (swap, "remove_tree"))
CHANGES_AND_COPIES = (*CHANGES, (copying, "remove"), (tree_copy, "remove"), (tree_copy.TreeCopy, "copy_all"))


def killed_at(step: int, changes: Sequence[tuple[Any, str]], what: Callable[[], object]) -> bool:
    """Do it, but be killed before the step-th of these changes of the folder; whether there were so many."""
    steps = 0

    def counting(change: Any) -> Any:
        def counted(*words: Any, **more: Any) -> Any:
            nonlocal steps
            steps += 1
            if steps == step:
                raise Killed
            return change(*words, **more)

        return counted

    with pytest.MonkeyPatch.context() as patched:
        for owner, name in changes:
            patched.setattr(owner, name, counting(getattr(owner, name)))
        try:
            what()
        except Killed:
            return True
    return False
