"""Record the states that the web page receives from a real lab, for tests/lab/web/test_headline.py.

.venv/bin/python -m ci.generate.page_recordings [SEQUENCE…]      (as root; makes a lab, and removes it again)
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from typing import Any

from labctl import Lab
from labctl.api.course import students
from labctl.api.watching import live
from labctl.api.watching.live_result import LiveState, Update
from labctl.base.context import Cancellation
from labctl.base.threads import ThreadPool
from labctl.base.wait import wait_until
from tests.rig import recordings

LAB = "recording"
STUDENT = f"recording-{os.getpid()}"
SECONDS = 180


class Recorder:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.entries: list[str | dict[str, Any]] = []
        self.state: LiveState | None = None

    def receive(self, update: Update) -> None:
        self.state = update.state
        self.entries.append(update.state.document())

    def step(self, name: str) -> None:
        self.entries.append(name)

    def pcs(self, command: str) -> None:
        self.lab.node("node1").run("pcs", *command.split())

    def until(self, condition: Callable[[LiveState], object]) -> LiveState:
        def reached() -> LiveState | None:
            return self.state if self.state and condition(self.state) else None

        return wait_until("the next state", reached, timeout=SECONDS, every=0.1)


@contextlib.contextmanager
def recording(lab: Lab, name: str) -> Iterator[Recorder]:
    """Watch with a new observer, as a page does that has just been opened."""
    recorder, cancel = Recorder(lab), Cancellation()
    with ThreadPool(1) as pool:
        pool.submit(live.watch, lab.with_context(cancel=cancel), recorder.receive)
        try:
            recorder.step("connect")
            recorder.until(lambda state: not state.connecting)
            yield recorder
        finally:
            cancel.cancel()
    recordings.write(name, recorder.entries)


def is_whole(state: LiveState) -> bool:
    [cluster] = state.clusters
    return (
        state.health == "up"
        and cluster.sides[0].observers == cluster.nodes
        and not any(link.down for link in cluster.links)
        and all(resource.role == "Started" for resource in cluster.sides[0].resources)
    )


def restart(lab: Lab) -> None:
    with recording(lab, "restart") as recorder:
        recorder.until(is_whole)
        recorder.step("stop")
        recorder.pcs("cluster stop --all")
        recorder.until(lambda state: not any(node.corosync or node.pacemaker for node in state.nodes))
        recorder.step("start")
        recorder.pcs("cluster start --all")
        recorder.until(is_whole)


def fencing(lab: Lab) -> None:
    """The DC hangs, so the others elect a new one before they fence it."""
    with recording(lab, "fencing") as recorder:
        dc = recorder.until(is_whole).clusters[0].sides[0].dc or ""
        recorder.step("freeze")
        lab.inject_fault("freeze", dc)
        recorder.until(lambda state: any(side.nodes[dc] == "offline" for side in state.clusters[0].sides))
        recorder.step("return")
        recorder.until(is_whole)
        lab.heal_faults()
        recorder.until(lambda state: not state.faults)


def split(lab: Lab) -> None:
    """Without fencing, or it would end at once. A second page opens meanwhile."""
    with recording(lab, "split") as recorder:
        recorder.pcs("property set stonith-enabled=false")
        recorder.until(lambda state: not state.clusters[0].sides[0].fencing_enabled)
        recorder.step("cut")
        lab.inject_fault("cut", between="node1/node2,node3,node4")
        recorder.until(lambda state: [bool(side.dc) for side in state.clusters[0].sides] == [True, True])
        with recording(lab, "reconnection"):
            pass
        recorder.step("heal")
        lab.heal_faults()
        recorder.until(lambda state: is_whole(state) and not state.faults)
    recorder.pcs("property set stonith-enabled=true")


def fenced_split(lab: Lab) -> None:
    with recording(lab, "fenced-split") as recorder:
        recorder.until(lambda state: is_whole(state) and state.clusters[0].sides[0].fencing_enabled)
        recorder.step("cut")
        lab.inject_fault("cut", between="node3/node1,node2,node4")
        recorder.until(lambda state: state.clusters[0].sides[0].nodes["node3"] == "offline")
        recorder.step("return")
        recorder.until(lambda state: len(state.clusters[0].sides) == 2 and state.nodes[2].pacemaker)
        lab.heal_faults()
        recorder.until(lambda state: is_whole(state) and not state.faults)


def is_clear(state: LiveState) -> bool:
    return not state.diagnosis


def old_failure(lab: Lab) -> None:
    with recording(lab, "old-failure") as recorder:
        recorder.until(is_clear)
        recorder.step("fail")
        lab.node(lab.wait_for_resource("web").node).run("sh", "-c", "rm $(find /run -name Dummy-web.state)")
        recorder.until(lambda state: [problem.urgency for problem in state.diagnosis] == ["past"])
        recorder.step("cleanup")
        recorder.pcs("resource cleanup")
        recorder.until(is_clear)


def unfenced_return(lab: Lab) -> None:
    """Without fencing, the cluster remembers what a lost node ran. It shows that only briefly, if at all."""
    with recording(lab, "unfenced-return") as recorder:
        recorder.pcs("property set stonith-enabled=false")
        for _ in range(4):
            recorder.until(is_clear)
            node = lab.wait_for_resource("web").node
            recorder.step("off")
            lab.power("off", node)
            lab.wait_for_resource("web", not_on=node)
            recorder.step("on")
            lab.power("on", node)
            lab.wait_for_node(node)
            lab.wait_for_idle()
        recorder.until(is_clear)
    recorder.pcs("property set stonith-enabled=true")


def two_promoted(lab: Lab) -> None:
    with recording(lab, "two-promoted") as recorder:
        recorder.pcs("property set stonith-enabled=false no-quorum-policy=ignore")
        recorder.pcs("resource disable web --wait")
        recorder.step("create")
        recorder.pcs("resource create db ocf:pacemaker:Stateful promotable --wait")
        recorder.until(is_clear)
        recorder.step("cut")
        lab.inject_fault("cut", "node3")
        recorder.until(lambda state: state.clusters[0].duplicates)
    lab.heal_faults()
    lab.wait_for_node("node3")
    recorder.pcs("resource delete db")
    recorder.pcs("resource enable web")
    recorder.pcs("property set stonith-enabled=true no-quorum-policy=stop")


def failed_start(lab: Lab) -> None:
    with recording(lab, "failed-start") as recorder:
        recorder.step("standby")
        recorder.pcs("node standby node4.example.com")
        recorder.until(lambda state: state.clusters[0].sides[0].nodes["node4"] == "standby")
        lab.wait_for_idle()
        recorder.step("create")
        recorder.pcs("resource create w2 ocf:heartbeat:apache configfile=/nope.conf")
        lab.wait_for_idle()
        recorder.until(
            lambda state: (
                (side := state.clusters[0].sides[0]).failures
                and any(resource.id == "w2" and resource.role == "Stopped" for resource in side.resources)
            )
        )


def new_node(lab: Lab) -> None:
    """One node is added; another is removed, and added again."""
    lab.course().start("day1/add-remove")
    with recording(lab, "new-node") as recorder:
        recorder.until(is_whole)
        recorder.step("solve")
        lab.course().solve()
        recorder.until(lambda state: is_whole(state) and len(state.clusters[0].sides[0].nodes) == 4)


def first_start(lab: Lab) -> None:
    lab.course().start("day1/cluster")
    with recording(lab, "first-start") as recorder:
        recorder.step("solve")
        lab.course().solve()
        recorder.until(is_whole)


SEQUENCES = (
    restart, fencing, split, fenced_split, old_failure, unfenced_return, two_promoted, failed_start, new_node,
    first_start,
)  # fmt: skip


def main(names: list[str]) -> None:
    os.environ["LABCTL_STUDENT"] = STUDENT
    lab = Lab(LAB)
    if lab.exists:
        raise SystemExit(f"page_recordings: the lab {LAB} exists; remove it first")
    try:
        with Lab.up(LAB, family="debian", until="cluster"):
            Recorder(lab).pcs("resource create web ocf:pacemaker:Dummy")
            for sequence in SEQUENCES:
                if not names or sequence.__name__ in names:
                    sequence(lab)
    finally:
        students.delete(lab.context, STUDENT)


if __name__ == "__main__":
    main(sys.argv[1:])
