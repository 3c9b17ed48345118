"""The orderly power-off of a lab, after which its work can continue (docs/adr/0084-power-off.md)."""

from __future__ import annotations

import json
import shlex
from contextlib import closing

from labctl.base.deadline import scaled
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, lab_paths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.bubble import start as bubble
from labctl.bubble.faults.operating_system import StallDisk
from labctl.bubble.faults.record import active
from labctl.guest import scripts
from labctl.guest.scripts import volatile_state
from labctl.lab import lock, resolved
from labctl.lab.down import end_processes
from labctl.lab.engine import engine_of
from labctl.lab.flush import flush_caches
from labctl.lab.power_cycle import POWER_OFF_FILE, PowerOffRecord
from labctl.lab.snapshots import capture, copying
from labctl.labfile.model import NodeSpec
from labctl.nodes.engine.base import Engine, State
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.status import node_records

SAVE_SECONDS, QUERY_SECONDS = 120.0, 20.0
# Installs the script from standard input as $0, where the next boot finds it, and runs it.
SAVE = 'install -d -m 700 "${0%/*}"; cat >"$0"; python3 -I "$0" "$@" >&2'
# Agents set other transient attributes, such as promotion scores, which must not outlive their resource.
KEPT_ATTRIBUTES = ("#health", "fail-count-", "last-failure-", "standby", "maintenance")


def power_off(name: str, *, say: ProgressCallback, warn: ProgressCallback, lock_timeout: float = 0.0) -> bool:
    """Save the nodes' volatile state, flush the disks and end the lab's processes.

    Returns whether the lab was running. A lab that does not respond is powered off with a warning, because a
    power cycle is the way to repair it. Raises Busy, ActionFailed.
    """
    paths = lab_paths(name)
    with lock.held(name, f"labctl down --keep --lab {name}", lock_timeout=lock_timeout, on_wait=say):
        if bubble.find(paths):  # the lab is running
            try:
                POWER_OFF_FILE.write(paths.power_off, save_volatile_state(paths, say, warn).model_dump())
            except (LabError, OSError) as error:
                reason = error.message if isinstance(error, LabError) else str(error)
                warn(Text("Lab {lab} keeps only its disks: {reason}", lab=name, reason=reason))
        was_running = end_processes(paths)
        if was_running and paths.root.is_dir():
            copying.flush(paths.root)  # the host is often switched off next
        return was_running


def save_volatile_state(paths: LabPaths, say: ProgressCallback, warn: ProgressCallback) -> PowerOffRecord:
    """Save the volatile state of each running node, flush the caches, and return which nodes were saved.

    The volatile state is what a node would lose in a power-off, e.g. /tmp and transient node attributes.
    The next boot ignores the saved state unless the caller stores the returned record.
    """
    capture.resume_if_frozen(paths, say)
    known = resolved.known(paths)
    with closing(engine_of(paths, known)) as engine:
        machines = engine.observe_power([node.name for node in known.lab.nodes])
        states = {name: machine.state for name, machine in machines.items()}
        running = [node for node in known.lab.nodes if states.get(node.name) is State.ON]
        _end_disk_stalls(paths, engine)
        say(Text("saving what the nodes have in memory"))
        results = in_parallel(lambda node: _save_node(engine, node, warn), running)
        flush_caches(engine, known.lab, say)
    saved = [node.name for node, is_saved in zip(running, results, strict=True) if is_saved]
    # A frozen node cannot save its state, so it loses it. One that is already off has nothing to lose.
    powered = [name for name, state in states.items() if state in (State.ON, State.FROZEN)]
    unsaved = [name for name in powered if name not in saved]
    return PowerOffRecord(saved=tuple(saved), unsaved=tuple(unsaved))


def _end_disk_stalls(paths: LabPaths, engine: Engine) -> None:
    """End the injected faults that stall a disk. They would block the saving, and end with the lab anyway."""
    for injected in active(paths):
        if injected.fault.kind == StallDisk.name:
            for name in injected.fault.nodes:
                engine.set_disk_stalled(name, stalled=False)


def _save_node(engine: Engine, spec: NodeSpec, warn: ProgressCallback) -> bool:
    """Save the state that a node would lose in a power-off, and return whether that succeeded.

    To be fast, one command both saves the state without Pacemaker's transient attributes and queries the CIB.
    The state is saved again only if the CIB has attributes to keep, which is rare.
    """
    node, script_text = engine.node(spec.name), scripts.source("volatile_state.py")
    persistent_mounts = [volume.target for volume in spec.extras.volumes if volume.type != "tmpfs"]
    query_cib = ["timeout", f"{scaled(QUERY_SECONDS, engine):.0f}", "cibadmin", "--query"]

    def save(attributes: dict[str, str], then: str) -> str:
        # SAVE installs the script from standard input at the path $0, and runs it with the other arguments.
        # It prints only to stderr, so the result is the output of the shell command `then`.
        arguments = [str(volatile_state.SCRIPT), "save", json.dumps(attributes), *persistent_mounts]
        return node.run(
            ["sh", "-ec", f"{SAVE}; {then}", *arguments], timeout=SAVE_SECONDS, stdin=script_text
        ).stdout

    try:
        cib = save({}, then=f"{shlex.join(query_cib)} || true")  # it fails where Pacemaker is not running
        if attributes := kept_attributes(cib, spec):
            save(attributes, then="true")
    except LabError as error:
        warn(Text("{node} keeps only its disks: {reason}", node=spec.name, reason=error.message))
        return False
    return True


def kept_attributes(cib: str, spec: NodeSpec) -> dict[str, str]:
    """Return the node's transient attributes that must survive a power-off.

    These are health, failure, standby and maintenance attributes. Others, such as promotion scores, must not
    outlive their resource. cib: the CIB's XML; empty if Pacemaker is not running.
    """
    root = xml_or_none(cib)
    records = {} if root is None else node_records(root)
    names = (spec.member_name, spec.hostname, spec.name)  # a user's cluster may use any of them
    for name in names:
        if record := records.get(name.lower()):
            return {
                pair.name: pair.value for pair in record.attributes if pair.name.startswith(KEPT_ATTRIBUTES)
            }
    return {}
