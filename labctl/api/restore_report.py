"""Tells the user what a restore has done to their lab, however it ends."""

from __future__ import annotations

from typing import Self

from labctl.api.common.handle import LabHandle
from labctl.base.errors import LabError, add_details
from labctl.base.text import Joined, Text
from labctl.lab.snapshots import before_restore, snapshot, swap
from labctl.lab.snapshots.copying import format_size


class RestoreReport:
    """A context manager that compares the lab before and after the restore of the snapshot `name`.

    The caller must hold the lab's lock. saved: after the block, the snapshot with the replaced state, if any.
    """

    def __init__(self, lab: LabHandle, name: str) -> None:
        self._lab, self._name = lab, name
        self._last_swap = swap.last_swap(lab.paths)
        self._snapshots = set(snapshot.names(lab.paths))
        self._saves = before_restore.saves(lab.paths)
        self.saved: str | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        lab = self._lab
        current = snapshot.names(lab.paths)
        self.saved = next((name for name in current if name not in self._snapshots), None)
        for name in self._saves:
            if name not in current:
                lab.context.note(Text("Deleted the old automatic snapshot {name}.", name=name))
        if isinstance(error, KeyboardInterrupt):
            state = Joined("\n", filter(None, [self._state_after_interruption(), self._way_back()]))
            lab.context.note(state)
            error.add_note(state)  # becomes the details of Cancelled
        elif isinstance(error, LabError):
            add_details(error, self._way_back())
        elif self.saved in before_restore.saves(lab.paths):  # the course reports unfinished work itself
            lab.context.note(self._way_back())

    def _way_back(self) -> str:
        if self.saved is None:
            return ""
        return Text(
            "The previous state is saved as snapshot {name} ({size}). To return to it: `{command}`",
            name=self.saved,
            size=format_size(snapshot.load(self._lab.paths, self.saved).size),
            command=f"labctl snapshot restore {self.saved}{self._lab.flag}",
        )

    def _state_after_interruption(self) -> str:
        lab = self._lab
        values = {"lab": lab.name, "name": self._name, "command": f"labctl up{lab.flag}"}
        if swap.is_pending(lab.paths):
            return Text("Snapshot {name} is partly restored. To complete the restore: `{command}`", **values)
        if swap.last_swap(lab.paths) != self._last_swap:
            return Text(
                "Lab {lab} already has the files of snapshot {name}, but has not finished starting."
                " To start it: `{command}`",
                **values,
            )
        if lab.running:
            return Text("Nothing was restored. Lab {lab} is unchanged, and still running.", **values)
        return Text("Nothing was restored. Lab {lab} has its previous files, and is powered off.", **values)
