"""Builds the configuration of the lab's target as LIO's saveconfig.json, for every driver, without I/O.

The format is that of rtslib-fb (RTSRoot.dump): storage objects, then targets with portal group, LUNs and
ACLs.
"""

from __future__ import annotations

import uuid
from typing import Any

from labctl.labfile.model import LabSpec
from labctl.labfile.sections import ChapSpec
from labctl.nodes.storage.base import DISKS_INSIDE, PORT

FIRST_LUN = 1  # tgtd's LUN 0 is its controller
CHECK = "check"
CHECK_SIZE = 1024 * 1024  # bytes
ORGANISATION = "6001405"  # LIO's prefix of a disk's NAA name
_NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "labctl.storage")


def document(lab: LabSpec) -> dict[str, Any]:
    """Return the content of saveconfig.json: the lab's iSCSI target, and a hidden one for write tests.

    `labctl validate` writes to the hidden target's only disk, CHECK, so that it never touches the lab's
    disks. The result contains the CHAP passwords. Sizes are in bytes.
    """
    storage = lab.storage
    disks = [(disk.name, disk.size * 1024 * 1024) for disk in storage.disks]
    initiators = [node.initiator for node in lab.members]
    return {
        "fabric_modules": [],
        "storage_objects": [
            *(_disk(name, size, wwn(lab, name)) for name, size in disks),
            _disk(CHECK, CHECK_SIZE, wwn(lab, CHECK)),
        ],
        "targets": [
            _target(lab, storage.target, [name for name, _ in disks], initiators, storage.chap),
            _target(lab, check_target(lab), [CHECK], [check_initiator(name) for name in initiators], None),
        ],
    }


def wwn(lab: LabSpec, disk: str) -> str:
    """The unit serial of a disk: the same for every lab and driver that has this target and disk."""
    return str(uuid.uuid5(_NAMESPACE, f"{lab.storage.target} {disk}"))


def stable_path(lab: LabSpec, disk: str) -> str:
    """Return a disk's path in /dev/disk/by-id, which is the same on every node, boot and driver.

    The NAA name is the one that LIO makes from a unit serial (spc_parse_naa_6h_vendor_specific()).
    """
    digits = "".join(digit for digit in wwn(lab, disk) if digit in "0123456789abcdef")[:25]
    return f"/dev/disk/by-id/wwn-0x{ORGANISATION}{digits}"


def check_target(lab: LabSpec) -> str:
    """Return the hidden target's IQN: that of the lab's target, with `check` after the colon."""
    return f"{lab.storage.target.partition(':')[0]}:{CHECK}"


def check_initiator(initiator: str) -> str:
    """The name under which a node reaches the hidden target."""
    return f"{initiator}.{CHECK}"


def image(disk: str) -> str:
    """Where the target finds a disk's image."""
    return f"{DISKS_INSIDE}/{disk}.img"


def _disk(name: str, size: int, serial: str) -> dict[str, Any]:
    """Describe a disk as a file-backed storage object in LIO's saveconfig.json. size: in bytes."""
    return {
        "aio": False,
        "alua_tpgs": [],
        "attributes": {"block_size": 512, "emulate_write_cache": 1},
        "dev": image(name),
        "name": name,
        "plugin": "fileio",
        "size": size,
        "write_back": True,
        "wwn": serial,
    }


def _target(
    lab: LabSpec, iqn: str, disks: list[str], initiators: list[str], chap: ChapSpec | None
) -> dict[str, Any]:
    """Describe a target with one portal group, a LUN for each disk, and an ACL for each initiator."""
    luns = list(enumerate(disks, FIRST_LUN))
    tpg = {
        "attributes": {
            "authentication": 1 if chap else 0,
            "cache_dynamic_acls": 0,
            "default_cmdsn_depth": 64,
            "demo_mode_write_protect": 1,
            "generate_node_acls": 0,
        },
        "enable": True,
        "luns": [
            {
                "alias": _alias(iqn, name),
                "alua_tg_pt_gp_name": "default_tg_pt_gp",
                "index": index,
                "storage_object": f"/backstores/fileio/{name}",
            }
            for index, name in luns
        ],
        "node_acls": [_acl(iqn, name, [index for index, _ in luns], chap) for name in initiators],
        "parameters": {"AuthMethod": "CHAP" if chap else "CHAP,None"},
        "portals": [{"ip_address": str(lab.storage.address), "iser": False, "offload": False, "port": PORT}],
        "tag": 1,
    }
    return {"fabric": "iscsi", "tpgs": [tpg], "wwn": iqn}


def _acl(iqn: str, initiator: str, luns: list[int], chap: ChapSpec | None) -> dict[str, Any]:
    """Describe the ACL that gives an initiator write access to these LUNs."""
    acl: dict[str, Any] = {
        "attributes": {},
        "mapped_luns": [
            {"alias": _alias(iqn, initiator, str(lun)), "index": lun, "tpg_lun": lun, "write_protect": False}
            for lun in luns
        ],
        "node_wwn": initiator,
    }
    if chap is None:
        return acl
    acl |= {"chap_userid": chap.userid, "chap_password": chap.password}
    if chap.mutual_userid and chap.mutual_password:
        acl |= {"chap_mutual_userid": chap.mutual_userid, "chap_mutual_password": chap.mutual_password}
    return acl


def _alias(*words: str) -> str:
    """Return the name of a link in configfs: any ten unique hex digits (rtslib uses random ones)."""
    return uuid.uuid5(_NAMESPACE, " ".join(words)).hex[:10]
