"""Names a power loss in which labctl could not keep the student's unsynced writes."""

from __future__ import annotations

import datetime as dt
import time
from collections.abc import Iterator

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, lab_paths
from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, Lead
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.environment import ExerciseEnv
from labctl.course.records import progress
from labctl.nodes.engine.base import NodeAccess
from labctl.nodes.engine.unsynced_writes import Writes, last_recorded

SECONDS = 15.0
CLOCK_SLACK_SECONDS = 5.0
# Prints how many seconds ago the previous boot logged its last line, unless that boot has shut down.
PRINT_SECONDS_SINCE_CRASH = """
last=$(journalctl --boot=-1 --lines=10 --output=short-unix --quiet) || exit
case $last in '' | *systemd-shutdown* | *'Journal stopped'*) exit ;; esac
echo $(($(date +%s) - $(echo "$last" | grep -o '^[0-9][0-9]*' | tail -n 1)))
"""


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield a lead (a possible cause) for each check that fails only on nodes that lost unsynced writes.

    If there is no such check, the first one that uses a service gets the lead: the lost file may be on a
    shared disk, and is then missing on every node.
    """
    lost_at = evidence.power_losses  # by node
    if not lost_at:
        return
    # A check must have passed on some other node. If it fails everywhere, nothing points to the power loss.
    blamed = [
        failure for failure in evidence.failures if failure.passed_on and set(failure.nodes) <= lost_at.keys()
    ]
    if not blamed:
        blamed = [failure for failure in evidence.failures if failure.check.uses_service][:1]
    for failure in blamed:
        failing_nodes_with_loss = lost_at.keys() & failure.nodes
        candidates = failing_nodes_with_loss or lost_at.keys()
        node = max(candidates, key=lambda name: lost_at[name])  # the one with the latest loss
        text = Text(
            "{node} lost power at {time} without saving its last writes, so a file that you wrote just"
            " before may be empty or missing",
            node=node,
            time=time.strftime("%H:%M", time.localtime(lost_at[node])),
        )
        yield Lead(failure.id, text)


def of_attempt(env: ExerciseEnv, observed: ExerciseFacts, *, reads_logs: bool) -> dict[str, float]:
    """Return when each node has last lost unsynced writes in the open attempt, in seconds since the epoch.

    labctl records the power losses that it causes, but does not see a VM reset itself, as by its watchdog.
    reads_logs: also search the VMs' journals for such resets.
    """
    paths = lab_paths(env.lab.name)
    attempt = progress.load(paths).current
    if attempt is None or not attempt.opened:
        return {}
    began = dt.datetime.fromisoformat(attempt.opened).timestamp()
    losses = {name: last_recorded(paths, name, Writes.LOST) for name in env.node_names}
    for name, facts in observed.facts_by_responding_node.items():
        has_rebooted = time.time() - facts.uptime > began
        if reads_logs and has_rebooted and env.lab.node(name).runtime.own_kernel:
            losses[name] = max(losses.get(name, 0.0), last_reset(paths, env.node(name)))
    return {name: lost_at for name, lost_at in losses.items() if lost_at > began}


def last_reset(paths: LabPaths, node: NodeAccess) -> float:
    """Return when a VM's previous boot ended, if it reset itself, as by its watchdog. Otherwise 0.0.

    A boot that ended before the lab's daemon started belongs to a snapshot, or to `down --keep`.
    """
    try:
        seconds_ago = node.run(["sh", "-c", PRINT_SECONDS_SINCE_CRASH], timeout=SECONDS).stdout.strip()
    except LabError:  # also if the journal has no previous boot
        return 0.0
    if not seconds_ago.isdecimal():  # the script prints nothing after an orderly shutdown
        return 0.0
    ended = time.time() - int(seconds_ago)
    daemon_started_ns = files.read_object(paths.ready).get("since", 0)  # the daemon writes it when it starts
    daemon_started = float(str(daemon_started_ns)) / 1e9
    # A power loss in which labctl has saved the node's writes also looks like a crash in the journal.
    last_harmless_power_loss = last_recorded(paths, node.name, Writes.SAVED)
    last_harmless_end = max(daemon_started, last_harmless_power_loss)
    return ended if ended > last_harmless_end + CLOCK_SLACK_SECONDS else 0.0
