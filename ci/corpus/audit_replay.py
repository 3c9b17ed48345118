#!/usr/bin/env python3
"""Injects an audit's failures into twins of generated clusters, and compares (docs/development/measuring.md).

    ci/corpus/audit_replay.py [NUMBER …] [--seed N] [--clusters 12] [--scenarios 5] [--family NAME]

Needs root. The twins run one at a time, as the labs corpus-audit-NUMBER. Exits with 1 if a prediction is
wrong, or more than a tenth are uncertain.
"""

from __future__ import annotations

import argparse
import random
import re
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree as ET

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.audit_cases import MONITOR_SECONDS, StubInstance, differences, make_cluster, observe
from labctl import Context, Lab, LabError
from labctl.api.audits.audit_result import AuditFailure
from labctl.api.twin import import_cluster
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.bubble.faults.record import active

KINDS = ("node", "split", "stop", "monitor", "start")
# Most failures touch no service, and would fill the sample.
WEIGHTS = {"recovers": 3, "uncertain": 3, "down": 10, "at-risk": 10}
ERRORS = ("wrong outcome", "outage out of range")
SECONDS, QUIET_SECONDS = 120.0, 2.0
FAULTS = "/var/lib/labctl-stub"
# In a tmpfs, the faults end with the node's power.
FAIL = f"""mkdir -p {FAULTS} && mount -t tmpfs tmpfs {FAULTS} &&
{{ [ "$2" = monitor ] || labctl-stub fail "$1" "$2"; }} && labctl-stub fail "$1" monitor 7"""
# The controller's state and the members.
REPORT = """crmadmin --timeout=2000 --status="$(crm_node -n)" 2>&1 | grep -o 'S_[A-Z_]*' || echo none
echo $(crm_node --partition)
"""
# Each working stub (labctl/guest/scripts/stub_agent.sh).
STUBS = f"""cd /run/labctl-stub 2>/dev/null && for name in *; do
    [ -e "$name" ] && [ ! -e "{FAULTS}/$name/monitor" ] || continue
    echo "$name $(cut -d ' ' -f 1 "$name") $(date -r "$name" +%s.%N)"
done; true"""


@dataclass(frozen=True)
class NodeReport:
    controller: str
    members: int
    instances: tuple[StubInstance, ...]


@dataclass(frozen=True)
class Replay:
    """outcomes: the predicted ones.  outages: how many were measured and had a range."""

    key: str
    outcomes: Counter[str]
    outages: int
    differences: list[tuple[str, str]]


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("numbers", nargs="*", type=int, help="only these clusters")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--clusters", type=int, default=12)
    parser.add_argument("--scenarios", type=int, default=5, help="in each cluster")
    parser.add_argument("--family", default="debian")
    arguments = parser.parse_args()
    counts = Counter(dict.fromkeys(("scenarios", "uncertain", *ERRORS), 0))
    try:
        for number in arguments.numbers or range(arguments.clusters):
            lab = f"corpus-audit-{number}"
            for result in replay(arguments.seed, number, arguments.scenarios, arguments.family, lab):
                counts.update(["scenarios", *{kind for kind, _ in result.differences}])
                counts.update({f"services predicted as {name}": n for name, n in result.outcomes.items()})
                counts["outages measured"] += result.outages
                print(f"{time.strftime('%T')} {number} {result.key}: {dict(result.outcomes)}", flush=True)
                for kind, facts in result.differences:
                    print(f"    {kind}: {facts}", flush=True)
    finally:
        print("\n".join(f"{count:5} {name}" for name, count in counts.items()))
    return int(any(counts[name] for name in ERRORS) or 10 * counts["uncertain"] > counts["scenarios"])


def replay(seed: int, number: int, scenarios: int, family: str, name: str) -> Iterator[Replay]:
    """Each scenario is predicted from the state that the previous one has left."""
    cluster, chance = make_cluster(seed, number), random.Random(f"{seed}/{number}/failures")  # noqa: S311
    kinds = [*KINDS[:2], *chance.sample(KINDS[2:], len(KINDS) - 2)]
    if cluster.layout == "quorum-device":
        kinds.insert(2, "quorum-device")
    print(f"cluster {number}: {cluster.layout}, weakness {cluster.weakness}", flush=True)
    with tempfile.TemporaryDirectory() as directory:
        cib, conf, output = (Path(directory, file) for file in ("cib.xml", "corosync.conf", "twin"))
        cib.write_bytes(ET.tostring(cluster.cib))
        conf.write_text(cluster.corosync_conf)
        imported = import_cluster(Context(), cib, output, corosync_conf=conf, family=family)
        with Lab.up(name, file=imported.lab_file, snapshot=False) as lab:
            twin = ReplayedCluster(lab, imported.nodes)
            for index in range(scenarios):
                before = twin.restore()
                audit = lab.audit(kinds=[kinds[index % len(kinds)]])
                from_here = [
                    scenario for scenario in audit.scenarios if not scenario.failures[0].failover_node
                ]
                choices = sorted(from_here, key=lambda scenario: scenario.key)
                weights = [
                    max(WEIGHTS.get(service.outcome, 1) for service in scenario.services)
                    for scenario in choices
                ]
                [scenario] = chance.choices(choices, weights)
                began = twin.inject(scenario.failures[0])
                working = twin.settle(scenario.failures[0], began)
                unfenced = twin.unfenced(scenario.failures[0], before)
                found = {
                    service.id: observe(cluster.cib, service.id, working, began, unfenced)
                    for service in scenario.services
                }
                outages = sum(
                    bool(service.outage and found[service.id].outage) for service in scenario.services
                )
                outcomes = Counter[str](service.outcome for service in scenario.services)
                yield Replay(scenario.key, outcomes, outages, list(differences(scenario.services, found)))


class ReplayedCluster:
    def __init__(self, lab: Lab, members: list[str]) -> None:
        self._lab, self._members = lab, members

    def inject(self, failure: AuditFailure) -> float:
        """Returns the time of the failure."""
        if failure.kind == "split":
            rest = [node for node in self._members if node not in failure.nodes]
            self._lab.inject_fault("cut", between=f"{','.join(failure.nodes)}/{','.join(rest)}")
        elif failure.kind in ("node", "quorum-device"):
            self._lab.inject_fault("power-off", *(failure.nodes or ["qnetd"]))
        else:
            began = time.time()
            self._lab.node(failure.nodes[0]).run("sh", "-c", FAIL, "sh", failure.target, failure.kind)
            return began
        return active(self._lab.paths)[0].since

    def settle(self, failure: AuditFailure, began: float) -> list[StubInstance]:
        """The instances that work when each side has noticed the failure and is idle."""
        last: list[NodeReport] | None = None
        since = began

        def is_settled() -> bool:
            nonlocal last, since
            reports = self._reports()
            states = {report.controller for report in reports}
            if failure.kind in ("node", "split"):
                is_noticed = all(report.members < len(self._members) for report in reports)
            else:
                is_noticed = time.time() > began + MONITOR_SECONDS + 2
            if reports != last or not is_noticed or (states and states - {"S_NOT_DC"} != {"S_IDLE"}):
                last, since = reports, time.time()
            return time.time() - since > QUIET_SECONDS

        wait_until("the cluster to settle", is_settled, timeout=SECONDS, every=0.7)
        return [instance for report in last or () for instance in report.instances]

    def unfenced(self, failure: AuditFailure, before: list[StubInstance]) -> dict[str, list[StubInstance]]:
        """After a split: for each node, the instances that were on a running node of the other side."""
        running = self.running() if failure.kind == "split" else []
        return {
            node: [
                instance
                for instance in before
                if instance.node in running and (instance.node in failure.nodes) != (node in failure.nodes)
            ]
            for node in running
        }

    def restore(self) -> list[StubInstance]:
        """Returns the instances of the healthy cluster."""
        lab = self._lab
        lab.heal_faults()
        for node in set(self._members) - set(self.running()):
            lab.power("on", node)
        for node in self._members:
            lab.wait_for_node(node, state="booted")
            lab.node(node).run("umount", FAULTS, check=False)
        first = lab.node(self._members[0])
        # After a failed stop, a node that cannot be fenced is unclean until the failure is cleared.
        first.run("crm_resource", "--cleanup", check=False)
        for node in self._members:
            lab.wait_for_node(node)

        def has_all_votes() -> bool:
            status = first.run("corosync-quorumtool", "-s", check=False).stdout
            votes = re.findall(r"(?:Expected|Total) votes: +(\d+)", status)
            return len(votes) == 2 and votes[0] == votes[1]

        wait_until("all votes", has_all_votes, timeout=SECONDS, every=0.5)
        first.run("crm_resource", "--cleanup")
        return self.settle(AuditFailure(kind="monitor", target="", nodes=[]), 0)

    def instances(self) -> list[StubInstance]:
        """Those that work now."""
        return [instance for report in self._reports() for instance in report.instances]

    def running(self) -> list[str]:
        with self._lab.engine() as engine:
            return [node for node in self._members if engine.is_on(node)]

    def _reports(self) -> list[NodeReport]:
        def report(node: str) -> NodeReport:
            try:
                output = self._lab.node(node).run("sh", "-c", REPORT + STUBS).stdout
                controller, members, *lines = output.splitlines()
                rows = map(str.split, lines)
                stubs = tuple(StubInstance(name, node, role, float(at)) for name, role, at in rows)
            except (LabError, ValueError):  # it is being fenced, or a stub is changing its file
                return NodeReport("none", 0, ())
            return NodeReport(controller, len(members.split()), stubs)

        return list(in_parallel(report, self.running()))


if __name__ == "__main__":
    sys.exit(main())
