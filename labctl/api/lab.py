"""The public handle of a lab. Each method imports its module on first use, which keeps start-up fast."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl.api.handle import LabHandle

if TYPE_CHECKING:
    from contextlib import AbstractContextManager
    from typing import Unpack

    from labctl.api.faults import FaultInfo, FaultInjected, FaultList, FaultOptions, FaultsHealed, Named
    from labctl.api.power import PowerAction, PowerResult
    from labctl.api.snapshots import SnapshotCreated, SnapshotList, SnapshotRestored, SnapshotsDeleted


class Lab(LabHandle):
    """A lab on this host."""

    # Nodes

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

    # Course
