"""rtslib-fb as targetcli imports it: the root, and everything else under the names that it has there."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from labctl.guest.target import configuration, tgtadm
from labctl.guest.targetcli import backstores, targets
from labctl.guest.targetcli.view import CONFIG, ObjectView, RTSLibBrokenLink, RTSLibError


class Root(ObjectView):
    """The whole configuration. targetcli makes one wherever it needs it."""

    def __init__(self) -> None:
        super().__init__(CONFIG)
        self.fabric_modules = [targets.Fabric()]

    @property
    def storage_objects(self) -> list[backstores.StorageObject]:
        return backstores.every()

    @property
    def sessions(self) -> Iterator[dict[str, Any]]:
        """Sessions of initiators that have an ACL, in the form of LIO's."""
        for served in tgtadm.targets() if tgtadm.answers() else ():
            groups = targets.TargetView(self.fabric_modules[0], served.iqn).tpgs
            acls = {acl.node_wwn: acl for group in groups for acl in group.node_acls}
            for session in served.sessions:
                if session.initiator in acls:
                    yield {
                        "parent_nodeacl": acls[session.initiator],
                        "alias": "",
                        "id": session.sid,
                        "type": "Normal",
                        "state": "LOGGED_IN",
                        "connections": [
                            {
                                "cid": connection.cid,
                                "address": connection.address,
                                "transport": "TCP",
                                "cstate": "LOGGED_IN",
                            }
                            for connection in session.connections
                        ],
                    }

    def save_to_file(self, path: str, only: str | None = None) -> None:
        if only:
            raise RTSLibError("one storage object alone cannot be saved here; use: /saveconfig")
        configuration.store(path, CONFIG)

    def clear_existing(self, confirm: bool = False) -> None:
        if not confirm:
            raise RTSLibError("As a precaution, confirm=True needs to be set")
        CONFIG.update(configuration.empty())

    def restore_from_file(
        self, path: str, clear_existing: bool | str, target: str | None, storage_object: str | None
    ) -> list[str]:
        """Add what a file holds. An empty list: unlike LIO, this restores everything or nothing."""
        if target or storage_object:
            raise RTSLibError(
                "one target or storage object alone cannot be restored here; the whole file can"
            )
        saved = configuration.load(path)
        if str(clear_existing).lower() == "true":
            self.clear_existing(confirm=True)
        for entry in saved["storage_objects"]:
            if any(
                (backstore.plugin, backstore.name) == (entry["plugin"], entry["name"])
                for backstore in backstores.every()
            ):
                raise RTSLibError(f"storageobject '{entry['plugin']}:{entry['name']}' exist not restoring")
        for entry in saved["targets"]:
            if any(target["wwn"] == entry["wwn"] for target in CONFIG["targets"]):
                raise RTSLibError(f"target with wwn {entry['wwn']} exist, not restoring")
        for part in ("storage_objects", "targets"):
            CONFIG[part] += saved[part]
        return []


def unavailable(*_: object, **__: object) -> None:
    raise RTSLibError("tgtd has nothing of this kind")


def install() -> None:
    """Let `import rtslib_fb` find this."""
    rtslib, utils = ModuleType("rtslib_fb"), ModuleType("rtslib_fb.utils")
    vars(rtslib).update(
        RTSLibError=RTSLibError,
        RTSLibBrokenLink=RTSLibBrokenLink,
        RTSRoot=Root,
        Target=targets.TargetView,
        TPG=targets.PortalGroup,
        LUN=targets.LunView,
        NodeACL=targets.Acl,
        MappedLUN=targets.MappedLun,
        NetworkPortal=targets.PortalView,
        BlockStorageObject=backstores.block,
        FileIOStorageObject=backstores.fileio,
        PSCSIStorageObject=backstores.pscsi,
        RDMCPStorageObject=backstores.ramdisk,
        UserBackedStorageObject=unavailable,
        StorageObjectFactory=backstores.from_path,
        ALUATargetPortGroup=unavailable,
    )
    vars(utils).update(get_block_type=backstores.block_type, ignored=contextlib.suppress)
    # Through D-Bus targetcli looks for backstores of tcmu-runner. Nodes have none, and loading it takes long.
    glib, repository = ModuleType("gi"), ModuleType("gi.repository")
    vars(repository).update(Gio=None)
    sys.modules.update({"rtslib_fb": rtslib, "rtslib_fb.utils": utils})
    sys.modules.update({"gi": glib, "gi.repository": repository})
