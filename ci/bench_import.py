"""The time of `labctl import` by the number of resources; used by ci/bench.py."""

from __future__ import annotations

import resource
import statistics
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

SIZES = (1, 250, 500, 1000, 2000)
NODES = 4


def cib(resources: int) -> str:
    """Each resource has parameters, a password, a monitor, two constraints, and history on every node."""
    nodes, numbers = range(1, NODES + 1), range(resources)
    agent = 'class="ocf" provider="heartbeat" type="IPaddr2"'
    primitives = (
        f'<primitive id="r{n}" {agent}><instance_attributes id="r{n}-a">'
        f'<nvpair id="r{n}-ip" name="ip" value="198.18.{n // 250}.{n % 250 + 1}"/>'
        f'<nvpair id="r{n}-pw" name="password" value="p{n}"/></instance_attributes>'
        f'<operations><op id="r{n}-m" name="monitor" interval="10s"/></operations></primitive>'
        for n in numbers
    )
    constraints = (
        f'<rsc_location id="l{n}" rsc="r{n}" node="n{n % NODES + 1}" score="50"/>'
        f'<rsc_order id="o{n}" first="r{n // 2}" then="r{n}"/>'
        for n in numbers[1:]
    )
    states = (
        f'<node_state id="{node}" uname="n{node}" in_ccm="true" crmd="online"><lrm><lrm_resources>'
        + "".join(
            f'<lrm_resource id="r{n}" {agent}><lrm_rsc_op id="r{n}_last_0" operation="monitor" call-id="{n}"'
            f' rc-code="{0 if n % NODES + 1 == node else 7}" op-status="0" interval="0"/></lrm_resource>'
            for n in numbers
        )
        + "</lrm_resources></lrm></node_state>"
        for node in nodes
    )
    members = "".join(f'<node id="{node}" uname="n{node}"/>' for node in nodes)
    return (
        f'<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>{members}</nodes>'
        f"<resources>{''.join(primitives)}</resources><constraints>{''.join(constraints)}</constraints>"
        f"</configuration><status>{''.join(states)}</status></cib>"
    )


def measure(_nodes: int, family: str, *, timed: Callable[..., tuple[float, Any]]) -> dict[str, Any]:
    """Wall and CPU seconds of the whole command, by size."""
    figures = {}
    with tempfile.TemporaryDirectory() as directory:
        for size in SIZES:
            file = Path(directory, f"{size}.xml")
            file.write_text(cib(size))
            before = _cpu()
            wall, _ = timed(
                "import", str(file), f"--output={directory}/{size}", f"--family={family}", "--json"
            )
            figures[str(size)] = {"wall": wall, "cpu": _cpu() - before}
    return figures


def _cpu() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def table(rounds: list[dict[str, Any]]) -> str:
    def median(size: int, kind: str) -> float:
        return float(statistics.median(one[str(size)][kind] for one in rounds))

    rows = [
        "| resources | seconds | CPU seconds | CPU ms per further resource |",
        "| --- | --- | --- | --- |",
    ]
    for size in SIZES:
        each = f"{(median(size, 'cpu') - median(1, 'cpu')) / (size - 1) * 1000:.2f}" if size > 1 else ""
        rows.append(f"| {size} | {median(size, 'wall'):.2f} | {median(size, 'cpu'):.2f} | {each} |")
    return "\n".join(rows)
