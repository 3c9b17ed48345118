"""Waits for nodes to boot, the cluster to form and shared disks to appear.

Every wait has a deadline, and its error reports the last observed state.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, LabError, TimedOut, add_details
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.diagnose.checks.roster import ClusterMember, Roster, roster_of, rosters_from
from labctl.lab.apply import UpContext, together
from labctl.labfile.model import NodeSpec
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.domain import SWITCHED_ON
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
REPORT_SECONDS = 10.0
KILLED_BY_SIGNAL = 128  # the lowest exit code of an init that a signal ended (pid_namespaces(7), reboot(2))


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
    booting, pending = dict.fromkeys((node.name for node in awaited), True), Pending(context)

    def await_node(node: NodeSpec) -> None:
        member = NodeFacts()
        restart: Deadline | None = None

        def booted() -> bool:
            nonlocal member, restart
            member = state.ask_until(context.engine.node(node.name), lambda now: now.booted, state.BOOT_TOOLS)
            if not member.failure or context.engine.is_on(node.name):
                restart = None
            elif restart is None:  # start the deadline only now: on a busy host, one query can outlast it
                restart = Deadline(OFF_SECONDS, context)
            elif restart.expired or gave_up(context.engine, node.name):
                message = Text("{node} powered off while booting.", node=node.name)
                raise _boot_failure(context, node.name, message, member)
            _require_booting(context, node, member)
            booting[node.name] = not member.booted
            if not member.booted:
                names = ", ".join(name for name, late in booting.items() if late)
                pending.report(Text("nodes not yet booted: {nodes}", nodes=names))
            return member.booted

        try:
            wait_until(
                Text("{node} to boot", node=node.name),
                booted,
                timeout=context.deadline(BOOT_SECONDS),
                every=scaled(POLL_SECONDS, context),
                last_seen=lambda: member.failure or Text("systemd is still starting units"),
                code="node.boot_timed_out",
            )
        except TimedOut as error:
            _add_boot_log(error, context, node.name)
            raise

    together(awaited, await_node)


def _require_booting(context: UpContext, node: NodeSpec, member: NodeFacts) -> None:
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


def gave_up(engine: Engine, name: str) -> bool:
    """Whether a node's init has exited. Unlike after a reboot or a fencing, the node is not restarted."""
    machine = engine.observe().get(name)
    return machine is not None and machine.state is State.OFF and 0 < machine.ended < KILLED_BY_SIGNAL


def stuck_at(console: str) -> str:
    """The console line which shows that the latest boot is stuck; "" if that boot may still continue."""
    output = console.rpartition(SWITCHED_ON)[2]
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    stuck = [match[0] for line in lines[-STUCK_LINES:] if (match := STUCK.search(line))]
    return stuck[-1].removeprefix("end ") if stuck else ""


def recent_log(engine: Engine, name: str) -> str:
    """The last lines of a node's journal, or of its console when it has no journal yet."""
    try:
        text = engine.node(name).run(["journalctl", "--no-pager", "-n", "15"], timeout=15).stdout
    except LabError:
        text = engine.console(name)
    return "\n".join(f"  {line}" for line in text.strip().splitlines()[-15:])


def _titled_log(engine: Engine, name: str) -> Text:
    return Text("Last log lines of {node}:\n{lines}", node=name, lines=recent_log(engine, name))


def await_cluster(context: UpContext, *, is_new: bool = False) -> None:
    """Wait until each cluster has its members online, a DC, quorum, and (context.fencing) its fence devices.

    A device that has failed or cannot start is left to the checks, except in a new cluster: ActionFailed.
    A node that rejoins does not cancel the fence action against it, so that has to end, too.
    The nodes are queried in turn. Once one reports that its cluster has formed, its peers are skipped.
    """
    last = ""
    late: list[str] = []
    pending = Pending(context)
    restarts: dict[str, Deadline] = {}
    fencings: dict[tuple[str, ...], Deadline] = {}

    def is_fencing(view: ClusterView) -> bool:
        deadline = fencings.setdefault(view.being_fenced, Deadline(FENCING_SECONDS, context))
        return bool(view.being_fenced) and not deadline.expired

    def settled() -> bool:
        nonlocal last
        _require_restarts(context, restarts)
        last = Text("Pacemaker does not answer on any node")
        known: dict[str, Membership] = {}
        formed: set[str] = set()
        for node in context.lab.members:
            if node.name in formed:
                continue
            member = state.ask_until(
                context.engine.node(node.name), lambda now: has_settled(now, context.fencing)
            )
            if is_new:  # an existing cluster fences a node that has crashed
                _require_booting(context, node, member)
            known[node.name] = member.membership
            if member.failure and not any(membership.view for membership in known.values()):
                last = Joined(": ", [node.name, member.failure])
            roster = roster_of(rosters_from(context.lab, known), node.name)
            if roster is None or roster.view is None or roster.reference != node.name:
                continue
            view, missing = roster.view, missing_members(roster)
            late[:] = [entry.machine for entry in missing]
            last = Text(
                "cluster state: DC {dc}, {quorum}; nodes not online: {offline}; fence devices not started:"
                " {stopped}",
                dc=view.dc or Text("not elected"),
                quorum=Text("quorate") if view.quorate else Text("no quorum"),
                offline=", ".join(entry.name for entry in missing) or Text("none"),
                stopped=", ".join(view.stopped_devices) or Text("none"),
            )
            if is_fencing(view):
                last = Text("the cluster is fencing {nodes}", nodes=", ".join(view.being_fenced))
                pending.report(last)
            elif is_formed(roster) and not _devices_may_start(context, node.name, view, is_new=is_new):
                formed.update(roster.machines)
            else:
                pending.report(last)
        rosters = rosters_from(context.lab, known)
        done = all(node.name in formed for roster in rosters for node in roster.lab.nodes)
        if not done:
            pending.report(last)
        return done

    try:
        wait_until(
            Text("the cluster to form"),
            settled,
            timeout=context.deadline(CLUSTER_SECONDS),
            every=scaled(POLL_SECONDS, context),
            last_seen=lambda: last,
            code="cluster.not_formed",
        )
    except TimedOut as error:
        add_details(error, *(_titled_log(context.engine, name) for name in late))
        error.fix = f"labctl validate --lab {context.lab.name}"
        raise


def has_settled(member: NodeFacts, fencing: bool) -> bool:
    """Whether waiting for this node's Pacemaker is over: its cluster is complete, or it does not run."""
    if (view := member.cluster) is None:
        return member.booted and not member.runs("pacemaker")
    is_complete = all(node.remote or node.name in view.healthy for node in view.nodes)
    return view.quorate and is_complete and not (view.being_fenced or (fencing and view.stopped_devices))


def _require_restarts(context: UpContext, restarts: dict[str, Deadline]) -> None:
    """Raise ActionFailed if a node stays off for longer than OFF_SECONDS.

    restarts: the deadline of each node that is off, which the caller keeps between calls.
    """
    for name, machine in context.engine.observe().items():
        if machine.state is not State.OFF:
            restarts.pop(name, None)
        elif restarts.setdefault(name, Deadline(OFF_SECONDS, context)).expired:
            raise ActionFailed(
                Text("{node} went down while the cluster was forming and has not restarted.", node=name),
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
    """Whether a cluster has a DC and all its lab machines, and quorum unless it has outside members."""
    view = roster.view
    if view is None or not view.dc or missing_members(roster):
        return False
    return view.quorate or not all(member.machine for member in roster.members)


def _devices_may_start(context: UpContext, node: str, view: ClusterView, *, is_new: bool) -> bool:
    """Whether a stopped fence device is worth waiting for, because the cluster may still start it.

    Raises ActionFailed if a new cluster is idle and one of its devices has failed.
    """
    failures = [failure for failure in view.failures if failure.resource in view.stopped_devices]
    awaited = set(view.stopped_devices)
    if not is_new:  # in an existing cluster, a failed device is left to the checks
        awaited -= {failure.resource for failure in failures}
    if not (context.fencing and awaited):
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
        trouble = context.driver.show(context.engine, context.lab).trouble if context.driver else ""
        if not trouble:
            raise
        lines = context.engine.console(TARGET).strip().splitlines()[-15:]
        heading = Text(
            "{target}: {trouble}; last lines of its console output:", target=TARGET, trouble=trouble
        )
        add_details(error, heading, *(f"  {line}" for line in lines))
        error.fix = f"labctl logs {TARGET} --lab {context.lab.name}"
        raise


def await_storage(context: UpContext) -> None:
    """Wait until every node has all disks of the lab's target."""
    driver = context.driver
    if driver is None:
        return
    wanted = {disk.name for disk in context.lab.storage.disks}
    question, pending = driver.question(context.lab), Pending(context)

    def await_node(node: NodeSpec) -> None:
        missing = set(wanted)

        def there() -> bool:
            nonlocal missing
            answer = context.engine.node(node.name).run(["sh", "-c", question + "exit 0\n"], timeout=15)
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
                there,
                timeout=context.deadline(STORAGE_SECONDS),
                every=scaled(0.15, context),
                last_seen=lambda: Text("missing disks: {disks}", disks=", ".join(sorted(missing))),
                code="storage.disks_missing",
            )
        except TimedOut as error:
            add_details(error, driver.recent_log(context.engine, node.name))
            error.fix = f"labctl validate --lab {context.lab.name}"
            raise

    together(context.lab.members, await_node)
