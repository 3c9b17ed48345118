"""Reading the nodes' witnesses, also those of nodes that are off."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from dataclasses import replace

from labctl.drills.members import Members
from labctl.drills.service import TRACE_FILE, UNIT
from labctl.drills.trace import NodeTrace, is_healthy, parse
from labctl.errors import ActionFailed, LabError, TimedOut
from labctl.text import Text
from labctl.threads import ThreadPool
from labctl.wait import wait_until

POLL_SECONDS = 0.5
ANSWER_SECONDS = 5.0  # at pace 1; a node that hangs must not hold up the others
READ_SECONDS = 15.0  # then it is given up, so that its disk can be read, and labctl can end
DISK_SECONDS = 60.0
STEADY_SECONDS = 3.0  # what is so for that long is no moment between two events


class TraceReader:
    """What all nodes have written down since the last begin()."""

    def __init__(self, members: Members) -> None:
        self._members = members
        self._names = {node.hostname: node.name for node in members.lab.nodes}
        self._seen = {name: NodeTrace(name) for name in members.names}
        self._layers = {name: members.engine.writable_layer(name) for name in members.names}
        self._asked: dict[str, Future[NodeTrace]] = {}
        self._pool = ThreadPool(len(members.names))

    def begin(self, *, timeout: float) -> None:
        """Let every node start a new record, and wait until each has written down how it sees the cluster.

        Raises ActionFailed when they do not see all of it in this time.
        """
        kill = ["systemctl", "kill", "--signal=USR1", UNIT]
        self._members.each(self._members.names, lambda node: self._members.on(node, *kill))
        since = time.time()
        seen = self.await_(
            Text("every node to see the whole cluster"),
            lambda traces: is_healthy(traces, since=since),
            timeout=timeout,
        )
        if seen is None:
            raise ActionFailed(Text("The cluster was not whole before the fault."))

    def look(self, *, from_disk: bool = False) -> Sequence[NodeTrace]:
        """The records as they are; of a node that does not answer, the last one.

        at_dead: also read what is on the disk of such a node, which takes seconds.
        """
        read = self._read_disk if from_disk else self._read
        for name in self._seen:
            # Of a node that hangs one answer is waited for, and that is enough.
            if from_disk or name not in self._asked or self._asked[name].done():
                self._asked[name] = self._pool.submit(read, name)
        longest = (DISK_SECONDS if from_disk else ANSWER_SECONDS) * self._members.engine.pace
        until = time.monotonic() + longest
        for name, answer in self._asked.items():
            try:
                self._seen[name] = answer.result(max(0.0, until - time.monotonic()))
            except (LabError, TimeoutError, ValueError):  # ValueError: it is being written
                self._seen[name] = replace(self._seen[name], asked=time.time())
        return tuple(self._seen.values())

    def _read(self, node: str) -> NodeTrace:
        """From the host where possible: for each command podman keeps a process for five minutes.

        That is exit_command_delay of containers.conf(5); a drill would have thousands.
        """
        now = time.time()
        if layer := self._layers[node]:
            with contextlib.suppress(OSError):  # the record may be on a volume
                return self._parsed(node, (layer / TRACE_FILE.lstrip("/")).read_text(), now)
        return self._parsed(node, self._members.on(node, "cat", TRACE_FILE, timeout=READ_SECONDS).stdout, now)

    def _read_disk(self, node: str) -> NodeTrace:
        try:
            return self._read(node)
        except LabError:
            now = time.time()
            return self._parsed(node, self._members.engine.node(node).get(TRACE_FILE).decode(), now)

    def _parsed(self, node: str, text: str, asked: float) -> NodeTrace:
        return parse(node, text, self._names, asked=asked, pace=self._members.engine.pace)

    def await_(
        self, what: str, condition: Callable[[Sequence[NodeTrace]], bool], *, timeout: float
    ) -> Sequence[NodeTrace] | None:
        """The records once they meet the condition; None when they do not in this time."""
        last: Sequence[NodeTrace] = ()

        def met() -> bool:
            nonlocal last
            last = self.look()
            return condition(last)

        try:
            wait_until(what, met, timeout=timeout * self._members.engine.pace, every=POLL_SECONDS)
        except TimedOut:
            return None
        return last

    def await_healthy(
        self, running: Sequence[str], *, timeout: float, on_poll: Callable[[], None] = lambda: None
    ) -> float | None:
        """When the cluster became whole, and stayed so; None when it does not in this time.

        meanwhile: called at every look.
        """
        since = time.time()
        healthy_since: float | None = None

        def steady(traces: Sequence[NodeTrace]) -> bool:
            nonlocal healthy_since
            on_poll()
            if not is_healthy(traces, running, since=since):
                healthy_since = None
                return False
            healthy_since = healthy_since or time.time()
            return time.time() - healthy_since >= STEADY_SECONDS * self._members.engine.pace

        found = self.await_(Text("the cluster to be whole"), steady, timeout=timeout)
        if found is None:
            return None
        changes = [each.views[-1].at for each in found if each.views]
        return max(changes, default=since)

    def close(self) -> None:
        self._pool.shutdown(wait=False, cancel_futures=True)
