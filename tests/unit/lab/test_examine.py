"""The nodes' external DNS is tested exactly when the host has it, however long the host takes to find out."""

from __future__ import annotations

import json
import threading

import pytest

from labctl.base.run import RunResult
from labctl.lab import examine
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.options import LabOptions
from labctl.lab.up.plan import Until
from labctl.labfile.load import load_lab
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine

NODES = ("node1", "node2", "node3", "node4")


@pytest.mark.parametrize(("host_problem", "status"), [("", "passed"), ("no DNS", "skipped")])
def test_the_probe_does_not_wait_for_the_hosts_dns(monkeypatch, host_problem, status):
    lab, engine, probed = load_lab("x", environment={}), FakeEngine(on=NODES), threading.Event()

    def slow_dns():
        assert probed.wait(60), "the probe waited for the host"
        return host_problem

    for node in NODES:

        def probe(argv, stdin, node=node):
            probed.set()
            outside = json.loads(stdin)["outside"] or None
            return RunResult(
                argv, 0, json.dumps(recorded.document("healthy", node) | {"outside": outside}), ""
            )

        engine.script(("python3",), probe, node=node)
    monkeypatch.setattr(examine, "why_no_outside", slow_dns)
    known = ResolvedLab(options=LabOptions(), described=lab, lab=lab, until=Until.CLUSTER)
    results = examine.examine(engine, known, active_tests=True).results
    assert {result.status for result in results if result.id == "network.outside"} == {status}
