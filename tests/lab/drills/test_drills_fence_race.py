"""Two nodes that fence each other in a split."""

import pytest

from labctl import Lab

pytestmark = pytest.mark.minutes(3)

LAB = """
services:
  node1: {{volumes: ["{shared}:/shared"]}}
  node2: {{volumes: ["{shared}:/shared"]}}
x-lab: {{storage: {{driver: none}}}}
"""
# Makes the race a tie: each node logs in to the other's BMC, and sends its command once both are ready.
IPMITOOL = """#!/bin/bash
[[ $* == *"chassis power off" || $* == *"chassis power cycle" ]] || exec /usr/bin/ipmitool "$@"
{
    echo chassis power status
    sleep 2
    touch "/shared/$(hostname -s)"
    until [[ -e /shared/node1 && -e /shared/node2 ]]; do sleep 0.001; done
    echo "${@: -3}"
} | /usr/bin/ipmitool "${@:1:$#-3}" exec /dev/stdin
"""


@pytest.mark.parametrize(("method", "stay_off"), [("onoff", ["node1", "node2"]), ("cycle", [])])
def test_a_tie_is_reported_and_the_nodes_return(make_lab, tmp_path, method, stay_off):
    shared, file = tmp_path / "shared", tmp_path / "lab.yaml"
    shared.mkdir()
    (shared / "ipmitool").write_text(IPMITOOL)
    (shared / "ipmitool").chmod(0o755)
    file.write_text(LAB.format(shared=shared))
    with Lab.up(make_lab("t-drill-race").name, file=file, snapshot=False) as lab:
        for device in ("fence-node1", "fence-node2"):
            options = (f"method={method}", "ipmitool_path=/shared/ipmitool")
            lab.node("node1").run("pcs", "stonith", "update", device, *options, "--force")
        lab.wait_for_idle()
        result = lab.drill("split-brain", evidence=tmp_path)
    failed = {check.id: check.message for check in result.checks if check.status == "failed"}
    assert failed.keys() == {"drill.takeover", "drill.fencing"}, failed
    assert all("fenced each other" in message for message in failed.values())
    assert sorted(result.faults[0].switched_on) == stay_off
