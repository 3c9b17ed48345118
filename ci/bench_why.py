"""`why --cib` on a CIB with 200 resources, against `status` of the default lab. Each is a whole process."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

import bench_plain
import bench_table

from labctl.errors import LabError

LAB = "bench-why"
RESOURCES = 200
GOAL = 3.0
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"  # Pacemaker's digest of an empty list
Timed = Callable[..., tuple[float, Any]]


def cases(nodes: int) -> dict[str, tuple[str, set[str]]]:
    """For each question about the last resource: the CIB, and the codes of its causes."""
    ban = '<rsc_location id="ban-{0}" rsc="r190" node="n{0}" score="-INFINITY"/>'
    rule = (
        '<rsc_location id="uplink" rsc="r0"><rule id="rule" score="-INFINITY">'
        '<expression id="test" attribute="uplink" operation="not_defined"/></rule></rsc_location>'
    )
    return {
        "running": (cib(nodes, 10, RESOURCES), set()),
        "stopped by a ban on each node": (
            cib(nodes, 10, 190, "".join(map(ban.format, range(nodes)))),
            {"constraint"},
        ),
        "stopped by a rule, 199 dependencies away": (cib(nodes, RESOURCES, 0, rule), {"constraint"}),
    }


def cib(nodes: int, chain: int, running: int, constraints: str = "") -> str:
    """Chains of ordered and colocated resources. All are probed everywhere, and the first ones run."""
    agent = 'class="ocf" provider="pacemaker" type="Dummy"'
    resources = "".join(f'<primitive id="r{number}" {agent}/>' for number in range(RESOURCES))
    constraints += "".join(
        f'<rsc_colocation id="with-{number}" rsc="r{number}" with-rsc="r{number - 1}" score="INFINITY"/>'
        f'<rsc_order id="after-{number}" then="r{number}" first="r{number - 1}"/>'
        for number in range(RESOURCES)
        if number % chain
    )

    def history(node: int, number: int) -> str:
        task, code = ("start", 0) if number < running and number // chain % nodes == node else ("monitor", 7)
        key = f"{number}:1:{code}:00000000-0000-0000-0000-000000000000"
        return (
            f'<lrm_resource id="r{number}" {agent}><lrm_rsc_op id="r{number}_last_0" operation="{task}"'
            f' operation_key="r{number}_{task}_0" transition-key="{key}" transition-magic="0:{code};{key}"'
            f' call-id="{number + 1}" rc-code="{code}" op-status="0" interval="0"'
            f' op-digest="{NO_PARAMETERS}"/></lrm_resource>'
        )

    members = "".join(f'<node id="{node + 1}" uname="n{node}"/>' for node in range(nodes))
    status = "".join(
        f'<node_state id="{node + 1}" uname="n{node}" in_ccm="true" crmd="online" join="member"'
        ' expected="member"><lrm><lrm_resources>'
        f"{''.join(history(node, number) for number in range(RESOURCES))}</lrm_resources></lrm></node_state>"
        for node in range(nodes)
    )
    return (
        '<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1">'
        '<configuration><crm_config><cluster_property_set id="options">'
        '<nvpair id="fencing" name="stonith-enabled" value="false"/>'
        f"</cluster_property_set></crm_config><nodes>{members}</nodes><resources>{resources}</resources>"
        f'<constraints>{constraints}</constraints><rsc_defaults><meta_attributes id="defaults">'
        '<nvpair id="stay" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>'
        f"</configuration><status>{status}</status></cib>"
    )


def measure(rounds: int, nodes: int, family: str, timed: Timed) -> dict[str, list[float]]:
    """The seconds of `status` and of each case. Raises LabError, also for a wrong answer."""
    figures: dict[str, list[float]] = {}
    bench_plain.clear(LAB)
    try:
        timed("up", "--lab", LAB, "--nodes", str(nodes), "--family", family, "--no-snapshot", "--json")
        with tempfile.NamedTemporaryFile() as file:
            for _ in range(rounds):
                figures.setdefault("status", []).append(timed("status", "--lab", LAB, "--json")[0])
                for name, (text, codes) in cases(nodes).items():
                    Path(file.name).write_text(text)
                    seconds, answer = timed(
                        "why", "--cib", file.name, "--family", family, f"r{RESOURCES - 1}", "--json"
                    )
                    if {cause["code"] for cause in answer["causes"]} != codes or bool(answer["runs"]) == bool(
                        codes
                    ):
                        raise LabError(f"Wrong answer for the case {name!r}.", details=str(answer["reasons"]))
                    figures.setdefault(name, []).append(seconds)
    finally:
        bench_plain.clear(LAB)
    return figures


def table(figures: Mapping[str, Sequence[float]]) -> str:
    status = median(figures["status"])
    rows = [
        [
            name,
            bench_table.spread(seconds),
            f"{median(seconds) / status:.1f}",
            "" if name == "status" else f"≤ {GOAL:.0f}",
        ]
        for name, seconds in figures.items()
    ]
    return bench_table.table(["", "seconds", "times `status`", "goal"], rows)
