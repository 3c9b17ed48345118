"""Installs the lessons' web shop (labctl.guest.scripts.shop), and reads its orders and receipts."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Final, NamedTuple

from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import ALL, ExerciseStep
from labctl.course.files.experiment import ShopOutcome
from labctl.course.files.variables import used
from labctl.guest import scripts
from labctl.labfile.sections import Frozen

RESOURCE: Final = "shop"
URL: Final = "http://{vip.web}/"
DIRECTORY: Final = "/opt/shop"
PROGRAM: Final = f"/usr/bin/env PYTHONPATH={DIRECTORY} python3 -S -m labctl.guest.scripts.shop"
# By node, the disk for its receipts. A split into halves leaves each half with a customer.
CUSTOMERS: Final = {"node2": "{disk.sdc}", "node4": "{disk.sdd}"}
RECENT_SECONDS: Final = 3.0
READ_SECONDS: Final = 15.0

UNIT: Final = f"""\
[Unit]
Description=The web shop of the lessons
[Service]
ExecStart={PROGRAM} serve {{vip.web}} {{disk.sdb}}
"""
RESOURCES: Final = """\
cibadmin --modify --allow-create --xml-pipe <<'END'
<configuration><resources><group id="web">
  <meta_attributes id="web-meta">
    <nvpair id="web-stickiness" name="resource-stickiness" value="100"/>
  </meta_attributes>
  <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="vip-options">
      <nvpair id="vip-ip" name="ip" value="{vip.web}"/>
      <nvpair id="vip-mask" name="cidr_netmask" value="{prefix.internal}"/>
    </instance_attributes>
    <operations><op id="vip-monitor" name="monitor" interval="10s" timeout="{pace.operation}"/></operations>
  </primitive>
  <primitive id="shop" class="systemd" type="shop">
    <operations><op id="shop-monitor" name="monitor" interval="10s" timeout="{pace.operation}"/></operations>
  </primitive>
</group></resources><constraints>
  <rsc_location id="web-first" rsc="web" node="{node1.hostname}" score="50"/>
  <rsc_location id="web-second" rsc="web" node="{node3.hostname}" score="25"/>
</constraints></configuration>
END
"""
VARIABLES: Final = frozenset(used(" ".join([UNIT, RESOURCES, *CUSTOMERS.values()])))


class Receipt(NamedTuple):
    """A node's confirmation of an order. at: seconds since the epoch."""

    order: int
    at: float
    node: str


class ShopRecords(Frozen):
    """now: by the nodes' clock.  receipts: of each customer.  orders: those on the shop's disk."""

    now: float
    receipts: tuple[tuple[Receipt, ...], ...]
    orders: frozenset[int]

    @property
    def confirmed(self) -> list[Receipt]:
        """Oldest first."""
        receipts = (receipt for customer in self.receipts for receipt in customer)
        return sorted(receipts, key=lambda receipt: receipt.at)

    @property
    def lost(self) -> int:
        return sum(receipt.order not in self.orders for receipt in self.confirmed)

    @property
    def servers(self) -> list[str]:
        """The nodes that have confirmed orders, by their first one."""
        return list(dict.fromkeys(receipt.node for receipt in self.confirmed))

    @property
    def outcome(self) -> ShopOutcome:
        if self.lost:
            return "loses-orders"
        serving = {receipt.node for receipt in self.confirmed if receipt.at > self.now - RECENT_SECONDS}
        if not serving:
            return "stops"
        return "stays" if self.servers[0] in serving else "moves"


def installation() -> tuple[ExerciseStep, ...]:
    """The steps that leave the shop running on node1."""
    package = f"{DIRECTORY}/labctl/guest/scripts"
    files = {f"{package}/{name}": scripts.source(name) for name in ("drill_log.py", "shop.py")}
    files["/etc/systemd/system/shop.service"] = UNIT
    copies = "".join(f"cat >{path} <<'END'\n{text}END\n" for path, text in files.items())
    return (
        ExerciseStep(on=(ALL,), run=f"mkdir -p {package}\n{copies}systemctl daemon-reload"),
        ExerciseStep(on=("node1",), run=RESOURCES, settle=True),
    )


def customers(seconds: float) -> Iterator[ExerciseStep]:
    """The steps that start the customers. They end after this time, even if labctl is killed."""
    start = f"systemd-run --quiet --collect --unit=customer --property=RuntimeMaxSec={seconds:.0f}"
    for number, (node, disk) in enumerate(CUSTOMERS.items(), start=1):
        yield ExerciseStep(on=(node,), run=f"{start} {PROGRAM} order {{vip.web}} {disk} {number * 10**6}")


def read(env: ExerciseEnv) -> ShopRecords:
    """Through any node that has survived the fault. Raises ActionFailed."""
    command = env.fill(f"{PROGRAM} read {{disk.sdb}} {' '.join(CUSTOMERS.values())}")
    for node in reversed(env.node_names):
        with contextlib.suppress(LabError):
            output = env.node(node).run(["sh", "-c", command], timeout=READ_SECONDS).stdout
            return ShopRecords.model_validate_json(output)
    raise ActionFailed(Text("No node can read the shop's disks."), code="lesson.unexpected_outcome")
