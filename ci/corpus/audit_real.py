#!/usr/bin/env python3
"""Compares the audit's predictions with clusters that run real agents (docs/development/measuring.md).

    ci/corpus/audit_real.py DIRECTORY [--sample NAME] [--record DESIGN]… [--predict-again]

--record needs root. It injects those of the design's failures that DIRECTORY has no record of. Each is
predicted first, from the configuration alone. Without --record, the predictions are compared with what
happened. Exits with 1 if a prediction is wrong.
"""

from __future__ import annotations

import argparse
import csv
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from xml.etree import ElementTree as ET

from pydantic import BaseModel

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.audit_cases import StubInstance, differences, observe
from ci.corpus.audit_replay import SECONDS, ReplayedCluster
from labctl import Context, Lab
from labctl.api.audit import audit_saved
from labctl.api.audits.audit_result import AuditFailure, ServicePrediction
from labctl.base.errors import TimedOut
from labctl.base.wait import wait_until
from labctl.pacemaker.corosync_conf import COROSYNC_CONF

SCRIPTS = Path(__file__).with_name("audit_agents")
QUIET_SECONDS = 6.0  # longer than the monitors' intervals, in which agents change their scores
CONFIGURE = "cibadmin --query >/root/design.xml; configure; mv /root/design.xml /root/plain.xml"
STOP = """crm_attribute --name=stop-all-resources --update=true
crm_resource --cleanup --operation=stop
crm_resource --wait --timeout=60"""
REPLACE = ("cibadmin", "--replace", "--scope", "configuration", "--xml-pipe")


class AgentCase(BaseModel):
    """A row of cases.tsv. In one sample, a design has one number of nodes.

    failure: KIND-NODE[-RESOURCE[-CAUSE]]; node1 has the primary.  settings: commands that vary the design.
    """

    number: int
    sample: str
    design: str
    nodes: int
    failure: str
    settings: str

    @property
    def name(self) -> str:
        return f"{self.number:02}-{self.design}-{self.failure}"


def read_cases() -> list[AgentCase]:
    rows = csv.DictReader((SCRIPTS / "cases.tsv").read_text().splitlines(), delimiter="\t")
    return [AgentCase.model_validate(row) for row in rows]


class FailureRecord(BaseModel):
    """cib: without a status.  final_cib: to explain a difference."""

    cib: str
    corosync_conf: str
    failure: AuditFailure
    predicted: list[ServicePrediction]
    began: float
    before: list[StubInstance]
    after: list[StubInstance]
    unfenced: dict[str, list[StubInstance]]
    final_cib: str


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("directory", type=Path)
    cases = read_cases()
    parser.add_argument("--sample", choices=sorted({case.sample for case in cases}), default="third")
    parser.add_argument("--record", action="append", choices=sorted({case.design for case in cases}))
    parser.add_argument("--predict-again", action="store_true", help="with the audit of this checkout")
    parser.add_argument("--lab", default="corpus-agents")
    arguments = parser.parse_args()
    cases = [case for case in cases if case.sample == arguments.sample]
    paths = {case.name: arguments.directory / f"{case.name}.json" for case in cases}
    for design in arguments.record or ():
        arguments.directory.mkdir(exist_ok=True)
        if missing := [case for case in cases if case.design == design and not paths[case.name].exists()]:
            for case, result in zip(missing, record(missing, arguments.lab), strict=True):
                paths[case.name].write_text(result.model_dump_json())
    if arguments.record:
        return 0
    verdicts = Counter[str]()
    for path in filter(Path.exists, paths.values()):
        result = FailureRecord.model_validate_json(path.read_text())
        if arguments.predict_again:
            result.predicted = predict(result.cib, result.corosync_conf, result.failure)
        found = compare(result)
        print(f"{path.stem}: {'differs' if found else 'right'}", *map(": ".join, found), sep="\n    ")
        verdicts.update({kind for kind, _ in found} or ["right"])
    print("\n".join(f"{count:5} {name}" for name, count in verdicts.items()))
    return int(not verdicts or not verdicts.keys() <= {"right", "uncertain"})


def record(cases: Sequence[AgentCase], name: str) -> Iterator[FailureRecord]:
    """The cases share a design and a lab. Each failure hits a service that has just been set up."""
    design = cases[0].design
    script = (SCRIPTS / "common.sh").read_text() + (SCRIPTS / f"{design}.sh").read_text()
    with Lab.up(
        name,
        nodes=cases[0].nodes,
        family="debian",
        overrides=[SCRIPTS / "lab.yaml", *SCRIPTS.glob(f"{design}.yaml")],
        storage="auto" if design == "apache" else "none",
        snapshot=False,
    ) as lab:
        for node in lab.nodes:  # without pcsd, a fenced node returns sooner
            node.run("sh", "-ec", script + "systemctl disable --now pcsd pcsd-ruby; prepare")
        first = lab.node("node1")
        empty = first.run("cibadmin", "--query", "--scope", "configuration").stdout
        first.run("sh", "-ec", script + CONFIGURE)
        cluster = ReplayedCluster(lab, [node.name for node in lab.nodes], script + "instances")
        for index, case in enumerate(cases):
            if index:
                _remove_service(lab, cluster, script, empty)
            first.run("sh", "-ec", f"{script}cp /root/plain.xml /root/design.xml; {case.settings}")
            yield _inject(lab, cluster, script, case)


def _remove_service(lab: Lab, cluster: ReplayedCluster, script: str, empty: str) -> None:
    """Much faster than restoring a snapshot. empty: the configuration without it."""
    running = cluster.running()
    for name in running:
        lab.node(name).run("rm", "-f", "/usr/local/sbin/ip")
    lab.node(running[0]).run("sh", "-ec", STOP)
    lab.node(running[0]).run(*REPLACE, stdin=empty)
    cluster.restore()
    for node in lab.nodes:
        node.run("sh", "-ec", script + "rm -rf /usr/local/sbin/ip $SEEN; repair")


def _inject(lab: Lab, cluster: ReplayedCluster, script: str, case: AgentCase) -> FailureRecord:
    kind, node, *rest = case.failure.split("-")
    resource, *cause = rest or [""]
    first = lab.node("node1")
    failure = AuditFailure.model_validate({"kind": kind, "target": resource or node, "nodes": [node]})
    cib, conf = ET.fromstring(first.read_bytes("/root/design.xml")), first.read_bytes(COROSYNC_CONF)  # noqa: S314
    next(cib.iter("status")).clear()
    first.run(*REPLACE, stdin=ET.tostring(cib[0]).decode())
    predicted = predict(ET.tostring(cib).decode(), conf.decode(), failure)
    for service in predicted:
        print(time.strftime("%T"), case.name, f"→ {service.id} {service.message}", flush=True)
    try:
        wait_until(
            "the service",
            lambda: first.run("sh", "-c", script + "is_ready", check=False).ok,
            timeout=SECONDS / 2,
            every=1,
        )
    except TimedOut as error:
        error.add_note(first.run("sh", "-c", "crm_mon -1rA; journalctl -n 30 -p warning").stdout)
        raise
    before = cluster.settle(AuditFailure(kind="monitor", target="", nodes=[]), 0)
    if resource:
        began = time.time()
        lab.node(node).run("sh", "-ec", script + "_".join(["fail", resource, kind, *cause]))
    else:
        began = cluster.inject(failure)
    after = cluster.settle(failure, began, QUIET_SECONDS)
    return FailureRecord(
        cib=ET.tostring(cib).decode(),
        corosync_conf=conf.decode(),
        failure=failure,
        predicted=predicted,
        began=began,
        before=before,
        after=after,
        unfenced=cluster.unfenced(failure, before),
        final_cib=lab.node(after[-1].node if after else "node2").run("cibadmin", "--query").stdout,
    )


def predict(cib: str, corosync_conf: str, failure: AuditFailure) -> list[ServicePrediction]:
    with tempfile.TemporaryDirectory() as directory:
        file, conf = Path(directory, "cib.xml"), Path(directory, "corosync.conf")
        # Records use the short names of the lab's nodes.
        file.write_text(cib.replace(".example.com", ""))
        conf.write_text(corosync_conf.replace(".example.com", ""))
        audit = audit_saved(
            Context(), file, corosync_conf=conf, family="debian", kinds=[failure.kind], proofs=False
        )
    return next((scenario.services for scenario in audit.scenarios if scenario.failures == [failure]), [])


def compare(result: FailureRecord) -> list[tuple[str, str]]:
    """The kind and description of each difference between the prediction and the record."""
    if not result.predicted:
        return [("not predicted", str(result.failure))]
    root = ET.fromstring(result.cib)  # noqa: S314
    found = {
        service.id: observe(root, service.id, result.after, result.began, result.unfenced)
        for service in result.predicted
    }
    return list(differences(result.predicted, found))


if __name__ == "__main__":
    sys.exit(main())
