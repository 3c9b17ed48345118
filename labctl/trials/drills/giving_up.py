"""Recognizes that Pacemaker has given up, so that a drill need not wait for its deadline."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.fencer import seconds
from labctl.pacemaker.idle import dc_stays_idle, transition_delay
from labctl.trials.drills.members import Members
from labctl.trials.drills.trace import TracedView

QUIET_SECONDS = 2.0  # without a change in the traces, before the cluster is asked; also between two questions
MAX_DELAY_SECONDS = 120.0
PING_DAMPEN = "5s"  # the default of ocf:pacemaker:ping
# How many monitors an agent may need to set its promotion score. pgsql compares the standbys' positions
# xlog_check_count times, by default three (resource-agents, heartbeat/pgsql).
MONITORS_TO_PROMOTE = {"pgsql": 4}


@dataclass(frozen=True)
class IdleDelays:
    """The seconds after which an idle cluster may act again by itself.

    transition: its transition-delay, and the dampening of the node attribute that ping sets.
    promotion: until the monitor of each promotable clone may have set a promotion score.
    retry: until failures expire.
    """

    transition: float = 0.0
    promotion: float = 0.0
    retry: float = 0.0


def idle_delays(cib: CibConfiguration) -> IdleDelays:
    promotion = [
        seconds(operation.get("interval")) * MONITORS_TO_PROMOTE.get(cib.agent(primitive).type, 1)
        for primitive in cib.primitives()
        if any(map(cib.is_promotable, cib.lineage(primitive)))
        for operation in cib.operations(primitive)
    ]
    retry = [seconds(cib.meta(primitive).get("failure-timeout")) for primitive in cib.primitives()]
    dampening = [
        seconds(cib.parameters(primitive).get("dampen", PING_DAMPEN))
        for primitive in cib.primitives()
        if cib.agent(primitive).type == "ping"
    ]
    return IdleDelays(
        transition=transition_delay(cib.properties()) + max(dampening, default=0.0),
        promotion=min(max(promotion, default=0.0), MAX_DELAY_SECONDS),
        retry=max((timeout for timeout in retry if timeout <= MAX_DELAY_SECONDS), default=0.0),
    )


class IdleDetector:
    """Asks the coordinators whether they are idle, but only while nothing else shows progress."""

    def __init__(self, members: Members, delays: IdleDelays) -> None:
        self._members, self._delays = members, delays
        self._next_question = Deadline.fixed(0)

    def has_given_up(self, views: Sequence[TracedView], *, awaits_promotion: bool) -> bool:
        """Whether the DCs of these current views stay idle. That can take as long as the delays."""
        engine = self._members.engine
        last_change = max((view.at for view in views), default=time.time())
        is_quiet = time.time() - last_change >= scaled(QUIET_SECONDS, engine)
        if not (is_quiet and self._next_question.expired and all(view.dc in view.healthy for view in views)):
            return False
        delay = self._delays.transition + max(
            self._delays.promotion if awaits_promotion else 0.0,
            self._delays.retry if any(view.failed for view in views) else 0.0,
        )

        def stays_idle(dc: str) -> bool:
            with contextlib.suppress(LabError):  # it may have been fenced
                return dc_stays_idle(engine.node(dc), delay + scaled(1.0, engine), timeout=3 * delay + 30)
            return False

        is_idle = all(in_parallel(stays_idle, sorted({view.dc for view in views})))
        self._next_question = Deadline(QUIET_SECONDS, engine)
        return is_idle
