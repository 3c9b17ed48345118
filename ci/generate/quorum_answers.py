#!/usr/bin/env python3
"""Records which partitions corosync-vqsim finds quorate, for tests/unit/pacemaker/test_quorum.py.

    ci/generate/quorum_answers.py [PROGRAM]

PROGRAM is corosync-vqsim, from the Debian package of that name. It runs corosync's own votequorum code.
"""

from __future__ import annotations

import json
import re
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from labctl.base.run import run
from labctl.base.threads import in_parallel
from labctl.pacemaker.corosync_conf import section

RECORDING = Path(__file__).resolve().parents[2] / "tests/unit/recorded/vqsim.jsonl"
# The simulated nodes are processes, whose reports can arrive after the prompt.
FEED = 'for line; do sleep 1; echo "$line"; done | "$0" -c conf'
TIE = {"auto_tie_breaker": 1}
# The votes of each node, and the quorum options.
CLUSTERS: Sequence[tuple[Sequence[int], Mapping[str, object]]] = [
    *(([1] * count, {}) for count in (2, 3, 4, 5)),
    *(([1] * count, {"two_node": 1}) for count in (2, 3)),
    *(([1] * count, TIE) for count in (2, 3, 4)),
    ([1, 1], {"two_node": 1, **TIE}),
    ([1, 1, 1], {"wait_for_all": 1, **TIE}),
    ([1, 1, 1, 1], {**TIE, "auto_tie_breaker_node": "highest"}),
    ([1, 1, 1, 1], {**TIE, "auto_tie_breaker_node": "3 2"}),
    ([1, 1, 1, 1], {"last_man_standing": 1, "wait_for_all": 1}),
    ([1, 1, 1, 1], {"expected_votes": 5}),
    ([2, 1, 1, 1], {}),
    ([3, 1, 1], {}),
    ([2, 1, 1], TIE),
]
# The number of nodes, and the votes of the quorum device; it has one less than the nodes by default.
DEVICES = [(2, 1), (4, 1), (3, None), (4, None)]


def conf(votes: Sequence[int], options: Mapping[str, object], device: str = "") -> str:
    nodes = [
        section(
            "node", [("ring0_addr", f"127.0.0.{n}"), ("name", n), ("nodeid", n), ("quorum_votes", node_votes)]
        )
        for n, node_votes in enumerate(votes, 1)
    ]
    quorum = section("quorum", [("provider", "corosync_votequorum"), *options.items()], [device])
    return section("totem", [("version", 2), ("cluster_name", "x")]) + section("nodelist", [], nodes) + quorum


def splits(count: int) -> Iterator[tuple[int, ...]]:
    """Node 1 stays where it is."""
    for size in range(1, count):
        yield from combinations(range(2, count + 1), size)


def quorate(program: str, text: str, commands: Sequence[str]) -> list[int]:
    """The nodes that have quorum after the commands."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "conf").write_text(
            text
        )  # version 3.1.7 accepts no path of more than seven characters
        argv = ["sh", "-c", FEED, program, *commands, "show", "show", "exit"]
        output = run(argv, timeout=120, cwd=Path(directory)).stdout
    reports = re.findall(r"(\d+):0*(\d+): q=(\d) .*nodes=\[(.*)\]", output.rpartition("show")[2])
    sizes = Counter(partition for partition, *_ in reports)
    if len(sizes) != 2 or any(len(members.split()) != sizes[partition] for partition, *_, members in reports):
        raise SystemExit(f"corosync-vqsim has not formed the two partitions:\n{text}{output}")
    return sorted(int(node) for _, node, state, _ in reports if state == "1")


def answer(program: str, text: str, count: int) -> dict[str, object]:
    def after(nodes: Sequence[int]) -> tuple[str, list[int]]:
        cut = ",".join(map(str, nodes))
        commands = [f"split 1:{cut}"]
        if "device" in text:  # vqsim has no qnetd. The vote goes to the larger side, or else to node 1.
            winner = nodes if 2 * len(nodes) > count else set(range(1, count + 1)) - set(nodes)
            commands += [f"qdevice on {','.join(map(str, winner))}", "show", "show"]
        return cut, quorate(program, text, commands)

    return {"conf": text, "splits": dict(in_parallel(after, list(splits(count))))}


def answers(program: str) -> Iterator[dict[str, object]]:
    for votes, options in CLUSTERS:
        yield answer(program, conf(votes, options), len(votes))
    for count, device_votes in DEVICES:
        algorithm = section("net", [("algorithm", "ffsplit" if device_votes else "lms")])
        values = [("model", "net"), ("timeout", 2000), *[("votes", device_votes)] * bool(device_votes)]
        yield answer(program, conf([1] * count, {}, section("device", values, [algorithm])), count)


if __name__ == "__main__":
    lines = [json.dumps(answer) + "\n" for answer in answers(next(iter(sys.argv[1:]), "corosync-vqsim"))]
    RECORDING.write_text("".join(lines))
