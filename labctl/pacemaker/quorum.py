"""Which partitions of a running cluster keep quorum, and how long corosync takes to notice a loss.

As calculate_quorum(), are_we_quorate() and votequorum_readconfig() in corosync's exec/votequorum.c, and the
algorithms of corosync-qdevice(8).
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from labctl.pacemaker.corosync_conf import CorosyncConf, NodelistEntry, unsigned

# Defaults of corosync.conf(5) and corosync-qdevice(8), in milliseconds. The token is 1000 in corosync 2.
TOKEN, OLD_TOKEN, TOKEN_COEFFICIENT, DEVICE_SYNC_TIMEOUT = 3000, 1000, 650, 30_000
Partition = frozenset[str]


@dataclass(frozen=True)
class VoteQuorum:
    """nodes: those of the nodelist, by their names in the CIB."""

    conf: CorosyncConf
    nodes: Mapping[str, NodelistEntry]

    def number(self, path: str, key: str, default: int = 0) -> int:
        value = unsigned(self.conf.value(path, key))
        return default if value < 0 else value

    @property
    def has_device(self) -> bool:
        return bool(self.conf.value("quorum.device", "model"))

    @property
    def is_two_node(self) -> bool:
        """Whether one vote is enough. auto_tie_breaker turns the option off."""
        return bool(self.number("quorum", "two_node")) and not self.number("quorum", "auto_tie_breaker")

    @property
    def expected_votes(self) -> int:
        """corosync raises the configured number to the votes that it has seen."""
        return max(self.number("quorum", "expected_votes"), self._votes(self.nodes) + self._device_votes)

    @property
    def detection_seconds(self) -> tuple[float, float]:
        """The least and the most time from the loss of a node to the new membership."""
        extra = max(0, len(self.nodes) - 2) * self.number("totem", "token_coefficient", TOKEN_COEFFICIENT)
        least, token = (self.number("totem", "token", default) + extra for default in (OLD_TOKEN, TOKEN))
        most = token + self.number("totem", "consensus", int(1.2 * token))
        return least / 1000, most / 1000 + self.device_sync_seconds

    @property
    def device_sync_seconds(self) -> float:
        """How long a new membership may wait for the quorum device."""
        return self.has_device * self.number("quorum.device", "sync_timeout", DEVICE_SYNC_TIMEOUT) / 1000

    def outcomes(
        self, partitions: Sequence[Partition], previous: Partition, *, device_works: bool = True
    ) -> list[tuple[bool, ...]]:
        """For each partition, whether it is quorate; several answers if heuristics decide.

        previous: the quorate membership from which the partitions form at the same moment.
        """
        chosen = self._device_choices(partitions) if self.has_device and device_works else []
        answers = (
            tuple(self._is_quorate(nodes, previous, has_vote=nodes == choice) for nodes in partitions)
            for choice in chosen or [frozenset()]
        )
        return list(dict.fromkeys(answers))

    def is_even_split(self, partitions: Sequence[Partition]) -> bool:
        return len(partitions) == 2 and self._votes(partitions[0]) == self._votes(partitions[1])

    def _votes(self, nodes: Collection[str]) -> int:
        return sum(self.nodes[node].votes for node in nodes if node in self.nodes)

    @property
    def _device_votes(self) -> int:
        return self.number("quorum.device", "votes", self._votes(self.nodes) - 1) if self.has_device else 0

    def _is_quorate(self, nodes: Partition, previous: Partition, *, has_vote: bool) -> bool:
        votes, expected = self._votes(nodes) + has_vote * self._device_votes, self.expected_votes
        needed = 1 if self.is_two_node and len(nodes) <= 2 else expected // 2 + 1
        if votes >= needed:
            return True
        # With an odd number of votes, corosync ignores auto_tie_breaker unless wait_for_all is set.
        waits = self.number("quorum", "wait_for_all", self.number("quorum", "two_node"))
        return bool(
            self.number("quorum", "auto_tie_breaker")
            and (waits or not self._votes(self.nodes) % 2)
            and votes == expected // 2
            and len(previous) - len(nodes) < needed
            and self._tie_breaker(self.conf.value("quorum", "auto_tie_breaker_node"), previous) in nodes
        )

    def _tie_breaker(self, choice: str, among: Collection[str]) -> str:
        """choice: lowest, highest, or node ids by precedence. Empty if none of these is among the nodes."""
        by_id = {self.nodes[node].id: node for node in among if node in self.nodes}
        if by_id and choice in ("", "lowest", "highest"):
            return by_id[max(by_id) if choice == "highest" else min(by_id)]
        return next((by_id[number] for number in map(unsigned, choice.split()) if number in by_id), "")

    def _device_choices(self, partitions: Sequence[Partition]) -> list[Partition]:
        """The partitions of which one gets the device's vote, if all nodes reach the device."""
        has_heuristics = self.conf.value("quorum.device.heuristics", "mode") in ("on", "sync")
        if self.conf.value("quorum.device.net", "algorithm") in ("", "ffsplit"):
            partitions = [nodes for nodes in partitions if 2 * len(nodes) >= len(self.nodes)]
        if has_heuristics:
            return list(partitions)
        largest = [nodes for nodes in partitions if len(nodes) == max(map(len, partitions))]
        preferred = self._tie_breaker(self.conf.value("quorum.device.net", "tie_breaker"), self.nodes)
        return [nodes for nodes in largest if preferred in nodes] or largest
