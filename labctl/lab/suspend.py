"""Powers a lab off so that its work can continue after a boot. Containers cannot save their memory."""

from __future__ import annotations

import contextlib
import json
from contextlib import closing

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.guest import scripts
from labctl.guest.scripts import volatile_state
from labctl.lab import lock
from labctl.lab.down import end_processes
from labctl.lab.engine import engine_of
from labctl.lab.snapshots.live_copy import flush_caches
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, File, NodeAccess
from labctl.pacemaker.cib.status import node_records
from labctl.pacemaker.scheduler.simulation import live_cib

SAVE_SECONDS, DISCARD_SECONDS = 120.0, 10.0
SCRIPT = ("python3", "-I", str(volatile_state.SCRIPT))
# Agents set other transient attributes, such as promotion scores, which must not outlive their resource.
KEPT_ATTRIBUTES = ("#health", "fail-count-", "last-failure-", "standby", "maintenance")


def suspend(
    paths: LabPaths, lab: LabSpec, *, say: ProgressCallback, warn: ProgressCallback, lock_timeout: float
) -> None:
    """Save the nodes' volatile state, flush their disks and power them off. Raises Busy, ActionFailed."""
    command = f"labctl exercise --power-off --lab {paths.lab}"
    with lock.held(paths.lab, command, lock_timeout=lock_timeout, on_wait=say):
        with closing(engine_of(paths)) as engine:
            running = [node for node in lab.nodes if engine.is_on(node.name)]
            try:
                in_parallel(lambda node: _save(engine, node, warn), running)
                flush_caches(engine, lab, say)
            except BaseException:  # otherwise a later reboot would bring back an old state
                in_parallel(lambda node: _discard(engine.node(node.name)), running)
                raise
        end_processes(paths)


def _save(engine: Engine, spec: NodeSpec, warn: ProgressCallback) -> None:
    node = engine.node(spec.name)
    folder = File(str(volatile_state.SAVED), b"", mode=0o700, directory=True)
    try:
        attributes = _attributes(node, spec.hostname)
        node.put([folder, File(str(volatile_state.SCRIPT), scripts.source("volatile_state.py").encode())])
        node.run([*SCRIPT, "save", json.dumps(attributes)], timeout=SAVE_SECONDS)
    except LabError as error:
        _discard(node)
        warn(Text("{node} keeps only its disks: {reason}", node=spec.name, reason=error.message))


def _attributes(node: NodeAccess, hostname: str) -> dict[str, str]:
    try:
        record = node_records(live_cib(node)).get(hostname.lower())
    except LabError:  # Pacemaker is not running here
        return {}
    pairs = record.attributes if record else []
    return {pair.name: pair.value for pair in pairs if pair.name.startswith(KEPT_ATTRIBUTES)}


def _discard(node: NodeAccess) -> None:
    with contextlib.suppress(LabError):
        node.run([*SCRIPT, "discard"], timeout=DISCARD_SECONDS)
