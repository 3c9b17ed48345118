"""Waits for nodes to boot, the cluster to form and shared disks to appear.

Every wait has a deadline, and its error reports the last observed state.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, LabError, TimedOut, add_details
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.diagnose.checks.roster import ClusterMember, Roster, roster_of, rosters_from
from labctl.lab.boot_delays import boot_delays
from labctl.lab.up.apply import UpContext, together
from labctl.labfile.model import NodeSpec
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.domain import SWITCHED_ON
from labctl.nodes.engine.emulated_boot import AWAIT_FIRST_PACEMAKER, boots_without_pcsd
from labctl.nodes.facts import NodeFacts
from labctl.nodes.storage.base import TARGET
from labctl.pacemaker.idle import is_idle
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView

# These are long enough for many nodes on a small host.
BOOT_SECONDS = 60.0
CLUSTER_SECONDS = 90.0
STORAGE_SECONDS = 60.0
# A fenced or rebooted node stays off until the others have noticed. If it stays off longer, it has failed.
OFF_SECONDS = 30.0
# Pacemaker's default stonith-timeout. An action that is pending for longer is a stale entry of the history.
FENCING_SECONDS = 60.0
POLL_SECONDS = 0.1  # between two calls of state.ask_until(), each of which waits for one node
# A boot does not continue after a kernel panic, in a shell of the initramfs (Debian's or dracut's), or in
# systemd's emergency mode. The last lines of a VM's console show these minutes before the deadline expires.
STUCK = re.compile(
    r"end Kernel panic - .*?(?= \]---|$)|^\(initramfs\)|^dracut:/#"
    r"|^You are in emergency mode|^Give root password for maintenance|^Press Enter for maintenance"
)
STUCK_LINES = 3
LOG_LINES = 15  # of a journal or console, in an error's details
QUERY_SECONDS = 15
DISK_POLL_SECONDS = 0.15
REPORT_SECONDS = 10.0


class Pending:
    """Reports what a wait still lacks, at most once in REPORT_SECONDS; a quick wait prints nothing."""

    def __init__(self, context: UpContext) -> None:
        self._context = context
        self._due = Deadline(REPORT_SECONDS, context)

    def report(self, missing: str) -> None:
        if self._due.expired:
            self._due = Deadline(REPORT_SECONDS, self._context)
            self._context.say(Text("still waiting: {missing}", missing=missing))


def await_boot(context: UpContext, nodes: Sequence[NodeSpec] | None = None) -> None:
    """Wait until every node has booted. If one does not, the error includes the end of its journal.

    nodes: wait only for these.
    """
    awaited = context.lab.nodes if nodes is None else nodes
    booting = {node.name: True for node in awaited}
    pending = Pending(context)
    together(awaited, lambda node: _NodeBoot(context, node, booting, pending).wait())


@dataclass
class _NodeBoot:
    """The wait for one node's boot, with the state that it keeps between polls.

    booting: whether each awaited node is still booting. All nodes' waits share it, and `pending`.
    facts: the node's latest answer.
    restart_deadline: set while the node is off.
    """

    context: UpContext
    node: NodeSpec
    booting: dict[str, bool]
    pending: Pending
    facts: NodeFacts = field(default_factory=NodeFacts)
    restart_deadline: Deadline | None = None

    def wait(self) -> None:
        """Wait until the node has booted. On a timeout, add the end of its log to the error."""
        try:
            wait_until(
                Text("{node} to boot", node=self.node.name),
                self._has_booted,
                timeout=self.context.deadline(BOOT_SECONDS),
                every=scaled(POLL_SECONDS, self.context),
                last_seen=lambda: self.facts.failure or Text("systemd is still starting units"),
                code="node.boot_timed_out",
            )
        except TimedOut as error:
            _add_boot_log(error, self.context, self.node.name)
            raise

    def _has_booted(self) -> bool:
        """Poll the node, and return whether it has booted. Raises ActionFailed if it never will."""
        access = self.context.engine.node(self.node.name)
        self.facts = state.ask_until(access, lambda now: now.booted, state.BOOT_TOOLS)
        self._fail_if_stays_off()
        _require_not_stuck(self.context, self.node, self.facts)  # e.g. after a kernel panic
        self.booting[self.node.name] = not self.facts.booted
        if not self.facts.booted:
            names = ", ".join(name for name, is_booting in self.booting.items() if is_booting)
            self.pending.report(Text("nodes not yet booted: {nodes}", nodes=names))
        return self.facts.booted

    def _fail_if_stays_off(self) -> None:
        """Raise ActionFailed if the node has powered off during its boot, and does not come back.

        It gets OFF_SECONDS to come back, because it may be rebooting or fenced, unless its init has exited.
        """
        engine, name = self.context.engine, self.node.name
        is_off = self.facts.failure and not engine.is_on(name)  # a node that answers is on
        if not is_off:
            self.restart_deadline = None
        elif self.restart_deadline is None:
            # Start the deadline only now: on a busy host, one query can outlast it.
            self.restart_deadline = Deadline(OFF_SECONDS, self.context)
        elif self.restart_deadline.expired or init_has_exited(engine, name):
            message = Text("{node} powered off while booting.", node=name)
            raise _boot_failure(self.context, name, message, self.facts)


def _require_not_stuck(context: UpContext, node: NodeSpec, member: NodeFacts) -> None:
    """Raise ActionFailed if a VM does not answer, and its console shows that it never will."""
    if member.failure and node.runtime.own_kernel and (where := stuck_at(context.engine.console(node.name))):
        message = Text("{node} failed to boot; its console shows: {where}", node=node.name, where=where)
        raise _boot_failure(context, node.name, message, member)


def _boot_failure(context: UpContext, name: str, message: str, member: NodeFacts) -> ActionFailed:
    error = ActionFailed(message, details=member.failure, code="node.boot_failed")
    _add_boot_log(error, context, name)
    return error


def _add_boot_log(error: ActionFailed, context: UpContext, name: str) -> None:
    add_details(error, recent_log(context.engine, name))
    error.fix = f"labctl logs {name} --lab {context.lab.name}"


def init_has_exited(engine: Engine, name: str) -> bool:
    """Whether a node's init has exited by itself, so that the node will not be restarted.

    After a reboot or a fencing, in contrast, the init was ended by a signal.
    """
    machine = engine.observe().get(name)
    return machine is not None and machine.has_init_failed


def stuck_at(console: str) -> str:
    """The console line which shows that the latest boot is stuck; "" if that boot may still continue."""
    output = console.rpartition(SWITCHED_ON)[2]
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    stuck = [match[0] for line in lines[-STUCK_LINES:] if (match := STUCK.search(line))]
    return stuck[-1].removeprefix("end ") if stuck else ""


def recent_log(engine: Engine, name: str) -> str:
    """The last lines of a node's journal, or of its console when it has no journal yet."""
    try:
        argv = ["journalctl", "--no-pager", "-n", str(LOG_LINES)]
        text = engine.node(name).run(argv, timeout=QUERY_SECONDS).stdout
    except LabError:
        text = engine.console(name)
    return "\n".join(f"  {line}" for line in text.strip().splitlines()[-LOG_LINES:])


def _log_with_heading(engine: Engine, name: str) -> Text:
    return Text("Last log lines of {node}:\n{lines}", node=name, lines=recent_log(engine, name))


def await_cluster(context: UpContext, *, is_new: bool = False) -> None:
    """Wait until each cluster has all its members online, a DC and quorum, and is not fencing a node.

    With context.fencing, also wait for the fence devices. A device that has failed or cannot start is left
    to the checks; in a new cluster (is_new), a failed device raises ActionFailed.
    A pending fence action is awaited because a node that rejoins does not cancel it.
    The nodes are queried in turn. Once one reports that its cluster has formed, its peers are skipped.
    """
    formation = _ClusterFormation(context, is_new=is_new)
    try:
        wait_until(
            Text("the cluster to form"),
            formation.is_complete,
            timeout=context.deadline(CLUSTER_SECONDS),
            every=scaled(POLL_SECONDS, context),
            last_seen=lambda: formation.last_seen,
            code="cluster.not_formed",
        )
    except TimedOut as error:
        add_details(error, *(_log_with_heading(context.engine, name) for name in formation.offline_machines))
        error.fix = f"labctl validate --lab {context.lab.name}"
        raise


class _ClusterFormation:
    """The condition of await_cluster(), with the state that it keeps between polls.

    last_seen: the latest state, for a message.  offline_machines: the members that were last seen offline.
    """

    def __init__(self, context: UpContext, *, is_new: bool) -> None:
        self.last_seen: str = ""
        self.offline_machines: list[str] = []
        self._context, self._is_new = context, is_new
        self._pending = Pending(context)
        self._restart_deadlines: dict[str, Deadline] = {}
        self._fencing_deadlines: dict[tuple[str, ...], Deadline] = {}

    def is_complete(self) -> bool:
        """Query the members in turn, and return whether all clusters have formed.

        Also updates last_seen, the state shown in messages. Raises ActionFailed if a node stays powered off.
        """
        lab = self._context.lab
        # A fenced node is off for a moment; fail if one has not restarted by its deadline.
        _fail_if_node_stays_off(self._context, self._restart_deadlines)
        self.last_seen = Text("Pacemaker does not answer on any node")
        memberships: dict[str, Membership] = {}
        formed: set[str] = set()  # the machines of the clusters that have formed
        for node in lab.members:
            if node.name in formed:
                continue
            member = self._query(node)
            memberships[node.name] = member.membership
            has_any_status = any(membership.view for membership in memberships.values())
            if member.failure and not has_any_status:  # a cluster's status would say more than this failure
                self.last_seen = Joined(": ", [node.name, member.failure])
            # The roster is the node's cluster according to the answers so far. Judge it only if this node is
            # its reference, the node with the most reliable Pacemaker status (view).
            roster = roster_of(rosters_from(lab, memberships), node.name)
            if roster is None or roster.view is None or roster.reference != node.name:
                continue
            if self._has_formed(roster, roster.view, node.name):
                formed.update(roster.machines)
            else:
                self._pending.report(self.last_seen)
        # Every member of every cluster must be in a cluster that has formed.
        for cluster in rosters_from(lab, memberships):
            if not formed.issuperset(node.name for node in cluster.lab.nodes):
                self._pending.report(self.last_seen)
                return False
        return True

    def _query(self, node: NodeSpec) -> NodeFacts:
        """Poll the node for a few seconds, until its cluster is ready, and return its latest facts.

        In a new cluster, raise ActionFailed if the node's console shows that its boot is stuck.
        """
        context = self._context
        if self._is_new and boots_without_pcsd(node, context.timeout_factor):
            # A probe would take seconds from the boot, only to find that Pacemaker has not started.
            with contextlib.suppress(LabError):  # the probe reports a node that does not answer
                argv = ["sh", "-c", AWAIT_FIRST_PACEMAKER]
                context.engine.node(node.name).run(argv, timeout=state.WAIT_SECONDS, check=False)
        node_facts = state.ask_until(
            context.engine.node(node.name), lambda now: has_settled(now, context.fencing)
        )
        if self._is_new:  # an existing cluster fences a node that has crashed
            _require_not_stuck(context, node, node_facts)
        return node_facts

    def _has_formed(self, roster: Roster, view: ClusterView, reference: str) -> bool:
        """Whether one cluster (`roster`) has formed and is neither fencing nor starting fence devices.

        view: Pacemaker's status, as the node `reference` reports it.
        Also updates last_seen and offline_machines, for the error after a timeout.
        """
        missing = missing_members(roster)
        self.offline_machines = [member.machine for member in missing]
        self.last_seen = _cluster_summary(view, missing)
        if self._is_fencing(view):
            self.last_seen = Text("the cluster is fencing {nodes}", nodes=", ".join(view.being_fenced))
            return False
        if not is_formed(roster):
            return False
        # Keep waiting while the cluster may still start a stopped fence device.
        return not _devices_may_start(self._context, reference, view, is_new=self._is_new)

    def _is_fencing(self, view: ClusterView) -> bool:
        """Whether a fence action is pending, and has been for less than FENCING_SECONDS."""
        deadline = self._fencing_deadlines.setdefault(
            view.being_fenced, Deadline(FENCING_SECONDS, self._context)
        )
        return bool(view.being_fenced) and not deadline.expired


def _cluster_summary(view: ClusterView, missing: Sequence[ClusterMember]) -> Text:
    """Describe a cluster's status (`view`) in one line. missing: the members that are not online."""
    return Text(
        "cluster state: DC {dc}, {quorum}; nodes not online: {offline}; fence devices not started: {stopped}",
        dc=view.dc or Text("not elected"),
        quorum=Text("quorate") if view.quorate else Text("no quorum"),
        offline=", ".join(entry.name for entry in missing) or Text("none"),
        stopped=", ".join(view.stopped_devices) or Text("none"),
    )


def has_settled(member: NodeFacts, fencing: bool) -> bool:
    """Whether there is no need to wait for this node: its cluster has formed, or it runs no Pacemaker."""
    if (view := member.cluster) is None:
        return member.booted and not member.runs("pacemaker")
    is_complete = all(node.remote or node.name in view.healthy for node in view.nodes)
    awaits_fence_devices = fencing and view.stopped_devices
    return view.quorate and is_complete and not (view.being_fenced or awaits_fence_devices)


def _fail_if_node_stays_off(context: UpContext, restarts: dict[str, Deadline]) -> None:
    """Raise ActionFailed if a node stays off for longer than OFF_SECONDS.

    restarts: the deadline of each node that is off, which the caller keeps between calls.
    """
    machines = context.engine.observe()
    for name, machine in machines.items():
        if machine.state is not State.OFF:
            restarts.pop(name, None)
        elif restarts.setdefault(name, Deadline(OFF_SECONDS, context)).expired:
            message = Text("{node} went down while the cluster was forming and has not restarted.", node=name)
            if reason := boot_delays(context.paths, machines).get(name):
                message = Text("{node} is not running: {reason}.", node=name, reason=reason)
            raise ActionFailed(
                message,
                details=recent_log(context.engine, name),
                fix=Text(
                    "check labctl logs {name} --lab {lab}, then run labctl up",
                    name=name,
                    lab=context.lab.name,
                ),
                code="cluster.node_down",
            )


def missing_members(roster: Roster) -> list[ClusterMember]:
    """The members that are machines of the lab and not online."""
    healthy = roster.view.healthy if roster.view else frozenset()
    return [member for member in roster.members if member.machine and member.name not in healthy]


def is_formed(roster: Roster) -> bool:
    """Whether a cluster (`roster`) has a DC and quorum, and all its members in the lab are online.

    Quorum is not required if the cluster also has members that are not machines of the lab, because labctl
    cannot start those. roster.view is Pacemaker's status, or None if no member answers.
    """
    view = roster.view
    if view is None or not view.dc or missing_members(roster):
        return False
    has_outside_members = not all(member.machine for member in roster.members)
    return view.quorate or has_outside_members


def _devices_may_start(context: UpContext, node: str, view: ClusterView, *, is_new: bool) -> bool:
    """Whether a stopped fence device is worth waiting for, because the cluster may still start it.

    An idle cluster will not start it. view: the cluster's status, as `node` reports it.
    Raises ActionFailed if a new cluster is idle and one of its devices has failed.
    """
    failures = [failure for failure in view.failures if failure.resource in view.stopped_devices]
    awaited = set(view.stopped_devices)
    if not is_new:  # in an existing cluster, a failed device is left to the checks
        awaited -= {failure.resource for failure in failures}
    if not (context.fencing and awaited):  # context.fencing: the caller wants to wait for the devices
        return False
    try:
        if not is_idle(context.engine.node(node)):
            return True
    except LabError:  # it may have been fenced
        return True
    if is_new and failures:
        raise ActionFailed(
            Text("These fence devices failed to start: {devices}.", devices=", ".join(sorted(awaited))),
            details="\n".join(f"{op.resource}, {op.node}: {op.outcome}" for op in failures),
            fix=f"labctl validate --lab {context.lab.name}",
            code="cluster.not_formed",
        )
    return False


@contextlib.contextmanager
def with_target_diagnosis(context: UpContext) -> Iterator[None]:
    """Add the target's console output to errors in the block if the iSCSI target is not responding."""
    try:
        yield
    except ActionFailed as error:
        # `trouble` is the reason why the target does not respond. A lab without a driver has no target.
        trouble = context.driver.show(context.engine, context.lab).trouble if context.driver else ""
        if not trouble:
            raise
        lines = context.engine.console(TARGET).strip().splitlines()[-LOG_LINES:]
        heading = Text(
            "{target}: {trouble}; last lines of its console output:", target=TARGET, trouble=trouble
        )
        add_details(error, heading, *(f"  {line}" for line in lines))
        error.fix = f"labctl logs {TARGET} --lab {context.lab.name}"
        raise


def await_storage(context: UpContext) -> None:
    """Wait until every cluster member sees all disks of the lab's iSCSI target."""
    driver = context.driver
    if driver is None:  # the lab has no shared disks
        return
    wanted = {disk.name for disk in context.lab.storage.disks}
    # `pending` prints a progress message at intervals if the wait is long.
    question, pending = driver.question(context.lab), Pending(context)

    def await_node(node: NodeSpec) -> None:
        """Wait until one node has all shared disks. On a timeout, add its storage log to the error."""
        missing = set(wanted)

        def has_all_disks() -> bool:
            """Query the node's shared disks, update `missing`, and return whether none is missing."""
            nonlocal missing
            # `question` is a shell fragment that prints the node's disks, and answered() parses its output.
            argv = ["sh", "-c", question + "exit 0\n"]
            answer = context.engine.node(node.name).run(argv, timeout=QUERY_SECONDS)
            missing = wanted - driver.answered(answer.stdout.splitlines()).disks
            if missing:
                pending.report(
                    Text(
                        "{node} does not see these disks yet: {disks}",
                        node=node.name,
                        disks=", ".join(sorted(missing)),
                    )
                )
            return not missing

        try:
            wait_until(
                Text("the shared disks to appear on {node}", node=node.name),
                has_all_disks,
                timeout=context.deadline(STORAGE_SECONDS),
                every=scaled(DISK_POLL_SECONDS, context),
                last_seen=lambda: Text("missing disks: {disks}", disks=", ".join(sorted(missing))),
                code="storage.disks_missing",
            )
        except TimedOut as error:
            add_details(error, driver.recent_log(context.engine, node.name))
            error.fix = f"labctl validate --lab {context.lab.name}"
            raise

    together(context.lab.members, await_node)
