"""Runs the user's command that prints the leader, again and again, whatever else the drill waits for."""

from __future__ import annotations

import time
from typing import NoReturn

from labctl.base.context import cancellation
from labctl.base.deadline import host_seconds, scaled
from labctl.base.threads import ThreadPool
from labctl.trials.drills.client_site import ClientSite, describe_output
from labctl.trials.drills.leaders import LeaderSample
from labctl.trials.drills.members import Members
from labctl.trials.drills.settings import Argv

COMMAND_SECONDS = 10.0
PAUSE_SECONDS = 0.5


class LeaderPoller:
    """Polls until close(). The command may print a node's name, host name or address.

    Its exit code is ignored, because a loop over the nodes ends with that of its last test.
    """

    def __init__(self, members: Members, site: ClientSite, command: Argv) -> None:
        self._site, self._command = site, command
        self._nodes_by_name = {
            name: node.name
            for node in map(members.full_lab.node, members.names)
            for name in (node.name, node.hostname, *(str(interface.address) for interface in node.interfaces))
        }
        self._samples: list[LeaderSample] = []
        self._pool = ThreadPool(1)
        self._polling = self._pool.submit(self._poll)

    def samples(self, since: float) -> list[LeaderSample]:
        """Return the runs that began after this time. Raises LabError if the command cannot be run."""
        if self._polling.done():
            self._polling.result()
        return [sample for sample in self._samples if sample.start >= since]

    def close(self) -> None:
        self._pool.cancel()
        self._pool.shutdown()

    def _poll(self) -> NoReturn:
        while True:
            self._samples.append(self._ask())
            cancellation().sleep(host_seconds(scaled(PAUSE_SECONDS, self._site.engine)))

    def _ask(self) -> LeaderSample:
        start = time.time()
        result = self._site.run(self._command, timeout=COMMAND_SECONDS)
        named = {self._nodes_by_name.get(word, "") for word in result.stdout.split()}
        # A command that was cut off after one name might have printed a second one.
        is_understood = "" not in named and not (result.timed_out and len(named) == 1)
        leaders = tuple(sorted(named)) if is_understood else ()
        return LeaderSample(start, time.time(), leaders, describe_output(result))
