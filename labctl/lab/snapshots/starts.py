"""The states of a lab that an exercise may start from: what `up` makes, kept as labelled snapshots.

The first time a state is asked for that the lab has no snapshot of, the lab's machines are made from scratch
up to there; from then on it is a restore away.
"""

from __future__ import annotations

from labctl.bubble import freeze
from labctl.bubble import start as bubble
from labctl.errors import BadFile, UsageError
from labctl.lab import lock, machines, resolved
from labctl.lab.plan import Until
from labctl.lab.progress import Progress
from labctl.lab.request import Request
from labctl.lab.snapshots import copying, snapshot, swap
from labctl.lab.snapshots.capture import INITIAL_SNAPSHOTS
from labctl.lab.snapshots.restore import restore
from labctl.lab.up import bring_up_locked
from labctl.paths import LabPaths
from labctl.text import Text

STARTS = {"nodes": Until.NODES, "cluster": Until.CLUSTER, "fresh": Until.ALL}


def snapshot_name(start: str) -> str:
    """The snapshot's name of a start. Raises UsageError for an unknown one."""
    if start not in STARTS:
        raise UsageError(
            Text("There is no start {name!r}.", name=start),
            details=Text("There are: {names}", names=", ".join(STARTS)),
        )
    return INITIAL_SNAPSHOTS[STARTS[start]]


def go_to(
    paths: LabPaths, start: str, progress: Progress, *, fencing: bool = True, lock_timeout: float = 0.0
) -> bool:
    """Bring the lab to a start, whatever state it is in; what it is now is lost.

    True when it was made from scratch. Without `fencing`, the fence devices may still be starting.
    Raises UsageError, BadFile, HostLacks, Busy, and what bring_up() raises.
    """
    name = snapshot_name(start)
    if name in snapshot.names(paths):
        try:
            restore(
                paths, name, progress,
                for_start=True, discard_first=True, fencing=fencing, lock_timeout=lock_timeout,
            )  # fmt: skip
            return False
        except (BadFile, UsageError) as error:  # damaged, or the lab's description has changed since
            progress.say(Text("{refused} It is made from scratch.", refused=error.message))
            snapshot.delete(paths, [name], say=progress.say, lock_timeout=lock_timeout)
    else:
        progress.say(Text("there is no snapshot of this start: it is made now, and later a restore away"))
    what = f"labctl exercise --lab {paths.lab}"
    with lock.held(paths.lab, what, lock_timeout=lock_timeout, on_wait=progress.say):
        _make(paths, STARTS[start], progress)
    return True


def _make(paths: LabPaths, until: Until, progress: Progress) -> None:
    """Empty the lab's folder of all but its secrets and its record, and bring the lab up as from nothing.

    On a full disk, too: what fills it goes, unless that is something else than the lab. Raises UsageError,
    BadFile, and then nothing is lost; HostLacks, and what bring_up() raises.
    """
    known = resolved.load(paths)
    if known is None:
        raise UsageError(Text("Lab {lab} never came up.", lab=paths.lab), fix=f"labctl up --lab {paths.lab}")
    machines.require_disk(paths.lab, known.machines)
    freeze.thaw_if_left(paths)
    snapshot.remove_incomplete(paths)
    swap.finish_interrupted(paths)
    ran = bubble.find(paths) is not None
    swap.clear(paths, [paths.secrets.name, *swap.IDENTITY_FILES])
    with copying.on_disk_full(
        Text("There was no room left to make lab {lab} from scratch.", lab=paths.lab),
        Text("Its snapshots and the record of your progress are still there."),
        Text("free some room, or: labctl snapshot delete … --lab {lab}", lab=paths.lab),
    ):
        bring_up_locked(Request(paths.lab, options=None, until=until, replaces=ran), progress)
