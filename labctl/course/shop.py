"""Installs the lessons' web shop (labctl.guest.scripts.shop), and reads what its customers have seen."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator
from typing import Final, Literal, NamedTuple

from pydantic import ValidationError

from labctl.base import files
from labctl.base.errors import ActionFailed, LabError, suppress_full_disk
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.client import history
from labctl.client.history import ClientRequest, Gap
from labctl.client.program import Requests
from labctl.course import attempt_notes
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import ALL, ExerciseStep
from labctl.course.files.experiment import ShopOutcome
from labctl.course.files.variables import used
from labctl.guest import scripts
from labctl.labfile.sections import Frozen

RESOURCE: Final = "shop"
URL: Final = "http://{vip.web}/"
DIRECTORY: Final = "/opt/shop"
PACKAGE: Final = f"{DIRECTORY}/labctl/guest/scripts"
PROGRAM: Final = f"/usr/bin/env PYTHONPATH={DIRECTORY} python3 -S -m labctl.guest.scripts.shop"
# By node, the disk for its receipts. A split into halves leaves each half with a customer.
CUSTOMERS: Final = {"node2": "{disk.sdc}", "node4": "{disk.sdd}"}
RECENT_SECONDS: Final = 3.0
READ_SECONDS: Final = 15.0
VIEW_FILE: Final = "shop.json"  # in the lab's logs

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

    @property
    def request(self) -> ClientRequest:
        """Its start is not stored."""
        return ClientRequest(self.order, self.at, self.at, "acknowledged", self.node)


class ShopRecords(Frozen):
    """What the shop and its customers have written to their disks.

    now: the time of reading, by the nodes' clock.
    receipts: those of each customer.
    orders: the numbers of the orders on the shop's disk.
    """

    now: float
    receipts: tuple[tuple[Receipt, ...], ...]
    orders: frozenset[int]

    @property
    def confirmed(self) -> list[Receipt]:
        """The receipts of all customers, oldest first."""
        receipts = (receipt for customer in self.receipts for receipt in customer)
        return sorted(receipts, key=lambda receipt: receipt.at)

    @property
    def lost(self) -> int:
        """The number of orders that were confirmed, but are not on the shop's disk."""
        return len(history.check_writes([receipt.request for receipt in self.confirmed], self.orders).lost)

    @property
    def servers(self) -> list[str]:
        """The nodes that have confirmed orders, in the order of their first confirmation."""
        return list(dict.fromkeys(receipt.node for receipt in self.confirmed))

    @property
    def outcome(self) -> ShopOutcome:
        """What has become of the shop: it loses orders, has stopped, stays on its first node, or moved."""
        if self.lost:
            return "loses-orders"
        serving = {receipt.node for receipt in self.confirmed if receipt.at > self.now - RECENT_SECONDS}
        if not serving:
            return "stops"
        first_server = self.servers[0]
        return "stays" if first_server in serving else "moves"

    def outage(self, began: float) -> Gap:
        """Return the longest wait for a receipt since the fault at the time `began`.

        It is measured at the last of CUSTOMERS, which is on the other side from node1 in a split cluster.
        An outage that begins just after the fault counts from the fault itself.
        """
        requests = (receipt.request for receipt in self.receipts[-1])
        return history.from_fault(history.longest_outage(requests, began, self.now), began)


class ShopPeriod(Frozen):
    """A time in which a customer got the same answer. begin, end: seconds since the first order.

    lost: the orders were confirmed, but are not on the disk.  server: the node that confirmed them.
    """

    state: Literal["confirmed", "lost", "waiting"]
    server: str | None
    begin: float
    end: float


class CustomerView(Frozen):
    """node: on which the customer runs.  is_off: that node has lost power, so the customer orders no more."""

    node: str
    is_off: bool
    confirmed: int
    periods: tuple[ShopPeriod, ...]


class ShopView(Frozen):
    """What the customers have seen so far. seconds, fault: now and the fault, counted from the first order.

    outage, confirmed, lost: as in Measurements.
    """

    seconds: float
    fault: float | None
    outage: float
    confirmed: int
    lost: int
    customers: tuple[CustomerView, ...]


class StoredShopView(Frozen):
    """attempt: the one in which it was measured, as attempt_notes.preparation_time() names it."""

    attempt: str
    view: ShopView


def installation() -> tuple[ExerciseStep, ...]:
    """Return the steps that install the lessons' web shop on all nodes, and start it in the cluster."""
    unit = _writing("/etc/systemd/system/shop.service", UNIT)
    return (
        ExerciseStep(on=(ALL,), run=f"{_copying('drill_log.py', 'shop.py')}{unit}systemctl daemon-reload"),
        ExerciseStep(on=("node1",), run=RESOURCES, settle=True),
    )


def customers(seconds: float) -> Iterator[ExerciseStep]:
    """Yield the steps that start the shop's customers, which keep placing orders.

    seconds: they stop after this time, even if labctl is killed.
    """
    for number, (node, disk) in enumerate(CUSTOMERS.items(), start=1):
        orders = Requests("post", [URL], first=number * 10**6)  # each has its own range of numbers
        client = f"python3 -IS {PACKAGE}/client.py {' '.join(orders.words(1))}"
        customer = f"sleep {seconds:.0f} | {client} | {PROGRAM} keep {disk}"
        start = f'systemd-run --quiet --collect --unit=customer sh -c "{customer}"'
        yield ExerciseStep(on=(node,), run=_copying("client.py", "shop.py") + start)


def _copying(*names: str) -> str:
    """Return the shell code that puts these scripts into a node."""
    return f"mkdir -p {PACKAGE}\n" + "".join(
        _writing(f"{PACKAGE}/{name}", scripts.source(name)) for name in names
    )


def _writing(path: str, text: str) -> str:
    return f"cat >{path} <<'END'\n{text}END\n"


def read(env: ExerciseEnv) -> ShopRecords:
    """Read the shop's and the customers' disks, through any node that still responds. Raises ActionFailed."""
    customer_disks = " ".join(CUSTOMERS.values())
    command = env.fill(f"{PROGRAM} read {{disk.sdb}} {customer_disks}")
    for node in reversed(env.node_names):  # the lessons' faults hit the first nodes, so those are asked last
        with contextlib.suppress(LabError):
            output = env.node(node).run(["sh", "-c", command], timeout=READ_SECONDS).stdout
            return ShopRecords.model_validate_json(output)
    raise ActionFailed(Text("No node can read the shop's disks."), code="lesson.unexpected_outcome")


def view_of(records: ShopRecords, began: float | None, off: Collection[str] = ()) -> ShopView:
    """Convert the records to each customer's periods of confirmed orders, lost orders and waiting.

    began: the time of the fault, once it is injected.
    off: the nodes without power. A customer on such a node is not waiting.
    All times in the result are seconds since the first order.
    """

    def answer_of(request: ClientRequest) -> tuple[Literal["confirmed", "lost"], str]:
        return "confirmed" if request.number in records.orders else "lost", request.output

    first_order_at = min((receipt.at for receipt in records.confirmed), default=records.now)
    now = records.now - first_order_at
    views = []
    for node, receipts in zip(CUSTOMERS, records.receipts, strict=True):
        requests = (receipt.request for receipt in receipts)
        begin = receipts[0].at if receipts else first_order_at
        found = history.periods(requests, answer_of, begin, None if node in off else records.now)
        periods = [
            ShopPeriod(
                state=period.answer[0] if period.answer else "waiting",
                server=period.answer[1] if period.answer else None,
                begin=period.begin - first_order_at,
                end=period.end - first_order_at,
            )
            for period in found
        ]
        views.append(
            CustomerView(node=node, is_off=node in off, confirmed=len(receipts), periods=tuple(periods))
        )
    return ShopView(
        seconds=now,
        fault=None if began is None else began - first_order_at,
        outage=0.0 if began is None else round(records.outage(began).seconds, 1),
        confirmed=len(records.confirmed),
        lost=records.lost,
        customers=tuple(views),
    )


def save_view(paths: LabPaths, view: ShopView) -> None:
    """Keep the view for the lab's web pages. A full disk does not end the experiment."""
    stored = StoredShopView(attempt=attempt_notes.preparation_time(paths), view=view)
    with suppress_full_disk():
        files.write(paths.logs / VIEW_FILE, stored.model_dump_json())


def load_view(paths: LabPaths) -> ShopView | None:
    """Return the view that was saved last, unless it belongs to an earlier attempt."""
    try:
        stored = StoredShopView.model_validate_json(files.read(paths.logs / VIEW_FILE))
    except ValidationError:  # no experiment has run yet, and the missing file was read as ""
        return None
    current_attempt = attempt_notes.preparation_time(paths)  # this time identifies an attempt
    return stored.view if stored.attempt == current_attempt else None
