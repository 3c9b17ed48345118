"""The public handle of a lab. Each method imports its module on first use, which keeps start-up fast."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Self

from labctl.api.handle import LabHandle, require_root
from labctl.context import Cancellation, Context
from labctl.paths import DEFAULT_LAB

if TYPE_CHECKING:
    from contextlib import AbstractContextManager
    from typing import Unpack

    from labctl.api.agents import AgentResult
    from labctl.api.course.session import Course
    from labctl.api.down import DownResult
    from labctl.api.drill_result import DrillResult
    from labctl.api.drills import DrillName, DrillOptions
    from labctl.api.faults import FaultInfo, FaultInjected, FaultList, FaultOptions, FaultsHealed, Named
    from labctl.api.forward import Forward
    from labctl.api.logs import Logs
    from labctl.api.node import Node
    from labctl.api.power import PowerAction, PowerResult
    from labctl.api.snapshots import SnapshotCreated, SnapshotList, SnapshotRestored, SnapshotsDeleted
    from labctl.api.ssh_access import Inventory, SshConfig
    from labctl.api.status import Status
    from labctl.api.up import UpResult
    from labctl.api.validate import Validation
    from labctl.api.waits import NodeState, NodeWaited, ResourceState, ResourceWaited, Waited
    from labctl.api.why import Explanation
    from labctl.lab.options import UpKeywords

EXIT_LOCK_SECONDS = 60.0


class Lab(LabHandle):
    """A lab on this host. Get one from `Lab.up()` or `Lab.open()`.

    As a context manager it removes the lab on exit if `Lab.up()` created it.
    """

    up_result: UpResult | None = None
    """What `Lab.up()` did; None for a handle from elsewhere."""

    # Life cycle

    @classmethod
    def up(
        cls, name: str = DEFAULT_LAB, *, context: Context | None = None, **options: Unpack[UpKeywords]
    ) -> Self:
        """Create the lab, or repair it if it exists. The keywords are the options of `labctl up`.

        `overrides` is a list of files for --override, and `lock_timeout` is --wait.
        A new lab that fails to start is removed unless `keep_on_error` is set.
        """
        from labctl.api.up import up

        lab = cls(name, context)
        options.setdefault("keep_on_error", False)
        lab.up_result = up(lab, dry_run=False, **options)
        return lab

    @classmethod
    def open(cls, name: str = DEFAULT_LAB, *, context: Context | None = None) -> Self:
        """An existing lab, running or not. Changes nothing."""
        require_root()
        lab = cls(name, context)
        lab.require_exists()
        return lab

    @property
    def created(self) -> bool:
        """Whether the `Lab.up()` call that returned this handle created the lab."""
        return self.up_result is not None and self.up_result.summary.created

    def down(self, *, keep: bool = False, lock_timeout: float = 0) -> DownResult:
        """Remove the lab, or with `keep` only power it off. Succeeds if there is none."""
        from labctl.api.down import down

        return down(self, keep=keep, lock_timeout=lock_timeout)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self.created:
            self.with_context(cancel=Cancellation()).down(lock_timeout=EXIT_LOCK_SECONDS)

    # Inspection

    def status(self, *, events: bool = False) -> Status:
        """The state of nodes, cluster, resources and shared disks. events: add the recent history."""
        from labctl.api.status import status

        return status(self, events=events)

    def validate(self, *, junit: str | Path | None = None) -> Validation:
        """Run all health checks. A failed check is part of the result, not an error."""
        from labctl.api.validate import validate

        return validate(self, junit=junit)

    def why(self, name: str) -> Explanation:
        """Explain the state of a resource, group, clone or node."""
        from labctl.api.why import why

        return why(self, name)

    def logs(self, *, unit: str | None = None, lines: int = 100) -> Logs:
        """The last lines of every node's journal and of labctl's own logs."""
        from labctl.api.logs import logs

        return logs(self, unit=unit, lines=lines)

    # Waits. The default timeout is 120 s times the lab's timeout factor.

    def wait_for_resource(
        self,
        resource: str,
        *,
        state: ResourceState = "started",
        on: str | None = None,
        not_on: str | None = None,
        timeout: float | None = None,
    ) -> ResourceWaited:
        """Wait until a resource, group or clone is "started", "promoted" or "stopped". Raises TimedOut.

        on: a node that must run it.  not_on: a node that must not. The result's `node` says where it runs.
        """
        from labctl.api.waits import wait_for_resource

        return wait_for_resource(self, resource, state=state, on=on, not_on=not_on, timeout=timeout)

    def wait_for_node(
        self, node: str, *, state: NodeState = "online", timeout: float | None = None
    ) -> NodeWaited:
        """Wait until a node is "online", in "standby", "offline" or "booted". Raises TimedOut."""
        from labctl.api.waits import wait_for_node

        return wait_for_node(self, node, state=state, timeout=timeout)

    def wait_for_quorum(self, *, timeout: float | None = None) -> Waited:
        """Wait until every cluster of the lab has quorum and a DC. Raises TimedOut."""
        from labctl.api.waits import wait_for_quorum

        return wait_for_quorum(self, timeout=timeout)

    def wait_for_idle(self, *, timeout: float | None = None) -> Waited:
        """Wait until Pacemaker has no action left to run. Raises TimedOut."""
        from labctl.api.waits import wait_for_idle

        return wait_for_idle(self, timeout=timeout)

    # Nodes

    def node(self, name: str) -> Node:
        """A node by its short or fully qualified name."""
        from labctl.api.node import Node

        require_root()
        return Node(self, self.description().node(name))

    @property
    def nodes(self) -> list[Node]:
        """All nodes, in the order of the lab file."""
        from labctl.api.node import Node

        require_root()
        return [Node(self, spec) for spec in self.description().nodes]

    def forward(self, address: str, port: int, *, host_port: int | None = None) -> Forward:
        """Forward a port of 127.0.0.1, by default a free one, to a node or an address. Use it with `with`."""
        from labctl.api.forward import forward

        return forward(self, address, port, host_port)

    def ssh_config(self) -> SshConfig:
        """How to reach the nodes with ssh; the result's `text` is a file for `ssh -F`."""
        from labctl.api.ssh_access import ssh_config

        return ssh_config(self)

    def inventory(self) -> Inventory:
        """An Ansible dynamic inventory of the nodes."""
        from labctl.api.ssh_access import inventory

        return inventory(self)

    def power(self, action: PowerAction, node: str) -> PowerResult:
        """Switch a node "off" or "on", or "cycle" its power, as its BMC would."""
        from labctl.api.power import power

        return power(self, action, node)

    # Faults, snapshots and drills

    def fault(
        self, kind: str, *nodes: str | Named, **options: Unpack[FaultOptions]
    ) -> AbstractContextManager[FaultInfo]:
        """Keep a fault active during a `with` block, e.g. `lab.fault("power-off", "node2")`."""
        from labctl.api.faults import during

        return during(self, kind, *nodes, **options)

    def inject_fault(self, kind: str, *nodes: str | Named, **options: Unpack[FaultOptions]) -> FaultInjected:
        """Inject a fault that stays until heal_faults() is called or its `duration` has passed."""
        from labctl.api.faults import inject

        return inject(self, kind, *nodes, **options)

    def heal_faults(self, *ids: str) -> FaultsHealed:
        """Heal the faults with these ids, or all faults."""
        from labctl.api.faults import heal

        return heal(self, *ids)

    def list_faults(self) -> FaultList:
        """List the active faults and all kinds of fault."""
        from labctl.api.faults import list_faults

        return list_faults(self)

    def create_snapshot(
        self, name: str | None = None, *, note: str = "", lock_timeout: float = 0
    ) -> SnapshotCreated:
        """Save the nodes, the cluster configuration and the shared disks."""
        from labctl.api.snapshots import create

        return create(self, name, note=note, lock_timeout=lock_timeout)

    def restore_snapshot(self, name: str, *, lock_timeout: float = 0) -> SnapshotRestored:
        """Discard the current state, including active faults, and start the lab from a snapshot."""
        from labctl.api.snapshots import restore

        return restore(self, name, lock_timeout=lock_timeout)

    def list_snapshots(self) -> SnapshotList:
        """List the snapshots, newest first."""
        from labctl.api.snapshots import list_snapshots

        return list_snapshots(self)

    def delete_snapshot(self, *names: str, lock_timeout: float = 0) -> SnapshotsDeleted:
        """Delete snapshots. If one name is unknown, none is deleted."""
        from labctl.api.snapshots import delete

        return delete(self, *names, lock_timeout=lock_timeout)

    def drill(self, name: DrillName, **options: Unpack[DrillOptions]) -> DrillResult:
        """Inject faults under load and measure the recovery. `.ok` is the verdict."""
        from labctl.api.drills import run_drill

        result = run_drill(self, name, **options)
        if result.interrupted:  # the drill has cleaned up; Ctrl-C must still stop the caller
            with self.context.active():
                self.context.cancel.check()
            raise KeyboardInterrupt
        return result

    def check_agent(
        self,
        file: Path | str,
        parameters: Mapping[str, str] | None = None,
        *,
        mode: str | None = None,
        meta: Mapping[str, str] | None = None,
        junit: Path | str | None = None,
        lock_timeout: float = 0,
    ) -> AgentResult:
        """Test an OCF resource agent, as `labctl agent test` does. `.ok` is the verdict."""
        from labctl.api.agents import check_agent

        return check_agent(
            self, file, parameters, mode=mode, meta=meta, junit=junit, lock_timeout=lock_timeout
        )

    # Course

    def course(self, directories: Sequence[Path | str] = ()) -> Course:
        """The course in this lab. directories: a teacher's additional exercises."""
        from labctl.api.course.session import Course

        return Course(self, directories)
