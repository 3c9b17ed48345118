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
ABRUPT_END = """
last=$(journalctl --boot=-1 --lines=10 --output=short-unix --quiet) || exit
case $last in '' | *systemd-shutdown* | *'Journal stopped'*) exit ;; esac
echo $(($(date +%s) - $(echo "$last" | grep -o '^[0-9][0-9]*' | tail -n 1)))
"""


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield a lead for each check that fails only on nodes that have lost unsynced writes.

    If there is no such check, the first one that uses a service gets the lead: the lost file may be on a
    shared disk, and is then missing on every node.
    """
    lost = evidence.power_losses
    if not lost:
        return
    blamed = [
        failure for failure in evidence.failures if failure.passed_on and set(failure.nodes) <= lost.keys()
    ]
    blamed = blamed or [failure for failure in evidence.failures if failure.check.uses_service][:1]
    for failure in blamed:
        candidates = lost.keys() & failure.nodes or lost.keys()
        node = max(candidates, key=lambda name: lost[name])  # the one with the latest loss
        text = Text(
            "{node} lost power at {time} without saving its last writes, so a file that you wrote just"
            " before may be empty or missing",
            node=node,
            time=time.strftime("%H:%M", time.localtime(lost[node])),
        )
        yield Lead(failure.id, text)


def of_attempt(env: ExerciseEnv, observed: ExerciseFacts, *, reads_logs: bool) -> dict[str, float]:
    """Return when each node has last lost unsynced writes in the open attempt, in seconds since the epoch.

    reads_logs: also ask the VMs, whose own resets bypass the lab's daemon.
    """
    paths = lab_paths(env.lab.name)
    started = progress.of_lab(paths).attempt.started
    if not started:
        return {}
    began = dt.datetime.fromisoformat(started).timestamp()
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
        age = node.run(["sh", "-c", ABRUPT_END], timeout=SECONDS).stdout.strip()
    except LabError:  # also if the journal has no previous boot
        return 0.0
    if not age.isdecimal():
        return 0.0
    ended = time.time() - int(age)
    daemon_started = float(str(files.read_object(paths.ready).get("since", 0))) / 1e9
    last_orderly_end = max(daemon_started, last_recorded(paths, node.name, Writes.SAVED))
    return ended if ended > last_orderly_end + CLOCK_SLACK_SECONDS else 0.0
