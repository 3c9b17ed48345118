"""Targets, with their portal group, LUNs, ACLs and portals.

An object is made by naming it: mode "create" adds it to the document, "lookup" (the default) finds it there.
"""

from __future__ import annotations

import re
import socket
import uuid
from ipaddress import IPv4Address
from typing import ClassVar

from labctl.guest.target import configuration
from labctl.guest.targetcli import backstores
from labctl.guest.targetcli.view import (
    CONFIG,
    FEATURES,
    Entry,
    ObjectView,
    RTSLibBrokenLink,
    RTSLibError,
    WithChap,
)

WWN_TYPES = ("iqn", "naa", "eui")
PORT = 3260


def iscsi_name(name: str) -> str:
    """An iSCSI name as names are compared (RFC 7143, 4.2.7)."""
    clean = name.strip().lower()
    iqn = re.fullmatch(r"iqn\.[0-9]{4}-[0-1][0-9]\.[^\s:_,]+(:[^\s,]+)?", clean)
    if len(clean) > 223 or not (iqn or re.fullmatch(r"eui\.[0-9a-f]{16}|naa\.[0-9a-f]{16,32}", clean)):
        raise RTSLibError(f"WWN not valid as: {', '.join(WWN_TYPES)}")
    return clean


def pick(what: str, entries: list[Entry], mode: str, new: Entry, *keys: str) -> Entry:
    """The one of the entries that agrees with `new` in these keys; `new` itself where it is to be created."""
    same = [entry for entry in entries if all(entry[key] == new[key] for key in keys)]
    if mode == "create" and same:
        raise RTSLibError(f"This {what} already exists in configFS")
    if mode == "lookup" and not same:
        raise RTSLibError(f"No such {what} in configfs: {':'.join(str(new[key]) for key in keys)}")
    if not same:
        entries.append(new)
    return (same or [new])[0]


class Fabric(ObjectView):
    """iSCSI: of LIO's fabrics, the one that tgtd has here."""

    name = "iscsi"
    path = kernel_module = "none (tgtd, in user space)"
    version = "(tgtd, in user space)"
    features = FEATURES
    wwn_types = WWN_TYPES
    wwns = None  # any name will do

    def __init__(self) -> None:
        super().__init__({})

    @property
    def targets(self) -> list[TargetView]:
        return [TargetView(self, entry["wwn"]) for entry in CONFIG["targets"]]

    def to_normalized_wwn(self, wwn: str) -> str:
        return iscsi_name(wwn)


class TargetView(ObjectView):
    def __init__(self, fabric: Fabric, wwn: str | None = None, mode: str = "lookup") -> None:
        host = socket.gethostname().partition(".")[0].lower()
        self.fabric_module = fabric
        self.wwn = iscsi_name(wwn or f"iqn.2003-01.org.linux-iscsi.{host}.x8664:sn.{uuid.uuid4().hex[:12]}")
        if re.search(r"[^0-9a-z:.-]", self.wwn):
            raise RTSLibError(f"{self.wwn}: tgtd takes letters, digits, '.', ':' and '-' in a target's name")
        new = {"fabric": "iscsi", "tpgs": [], "wwn": self.wwn}
        super().__init__(pick("Target", CONFIG["targets"], mode, new, "wwn"))

    @property
    def tpgs(self) -> list[PortalGroup]:
        return [PortalGroup(self, entry["tag"]) for entry in self.entry["tpgs"]]

    def delete(self) -> None:
        CONFIG["targets"].remove(self.entry)


class PortalGroup(WithChap):
    attributes: ClassVar = {
        "authentication": 0,
        "cache_dynamic_acls": 0,
        "demo_mode_write_protect": 1,
        "generate_node_acls": 0,
    }
    parameters: ClassVar = {"AuthMethod": "CHAP,None", **configuration.PARAMETERS}

    def __init__(self, target: TargetView, tag: int | None = None, mode: str = "lookup") -> None:
        self._target = target
        self.tag = len(target.entry["tpgs"]) + 1 if tag is None else tag
        new = {"attributes": dict(self.attributes), "enable": False, "luns": [], "node_acls": [],
               "parameters": {"AuthMethod": "CHAP,None"}, "portals": [], "tag": self.tag}  # fmt: skip
        super().__init__(pick("TPG", target.entry["tpgs"], mode, new, "tag"))

    @property
    def path(self) -> str:
        """A folder. targetcli offers the group's own CHAP settings where this has a folder "auth"."""
        return configuration.STATE

    @property
    def enable(self) -> bool:
        return bool(self.entry["enable"])

    @enable.setter
    def enable(self, value: bool) -> None:
        self.entry["enable"] = value

    @property
    def luns(self) -> list[LunView]:
        return [LunView(self, entry["index"]) for entry in self.entry["luns"]]

    @property
    def node_acls(self) -> list[Acl]:
        return [Acl(self, entry["node_wwn"]) for entry in self.entry["node_acls"]]

    @property
    def network_portals(self) -> list[PortalView]:
        return [PortalView(self, entry["ip_address"], entry["port"]) for entry in self.entry["portals"]]

    def delete(self) -> None:
        self._target.entry["tpgs"].remove(self.entry)


class LunView(ObjectView):
    """With a storage object it is created, without a number as the first free one."""

    LAST = 255
    alua_tg_pt_gp_name = "default_tg_pt_gp"

    def __init__(
        self,
        group: PortalGroup,
        lun: int | str | None = None,
        storage_object: backstores.StorageObject | None = None,
    ) -> None:
        taken = {entry["index"] for entry in group.entry["luns"]}
        number = str(min(set(range(1, len(taken) + 2)) - taken) if lun is None else lun)
        if not number.isdigit() or int(number) > self.LAST:
            raise RTSLibError(f"LUN must be 1 to {self.LAST}")
        self.lun, self._group = int(number), group
        new = {
            "alias": uuid.uuid4().hex[:10],
            "alua_tg_pt_gp_name": self.alua_tg_pt_gp_name,
            "index": self.lun,
            "storage_object": storage_object.place if storage_object else "",
        }
        mode = "create" if storage_object else "lookup"
        super().__init__(pick("LUN", group.entry["luns"], mode, new, "index"))

    @property
    def storage_object(self) -> backstores.StorageObject:
        for known in backstores.every():
            if known.place == self.entry["storage_object"]:
                return known
        raise RTSLibBrokenLink(f"LUN {self.lun} has lost its storage object")

    def delete(self) -> None:
        backstores.drop_luns(self._group.entry, {self.lun})


class Acl(WithChap):
    def __init__(self, group: PortalGroup, wwn: str, mode: str = "lookup") -> None:
        self.group, self.node_wwn = group, iscsi_name(wwn)
        new = {"attributes": {}, "mapped_luns": [], "node_wwn": self.node_wwn}
        super().__init__(pick("NodeACL", group.entry["node_acls"], mode, new, "node_wwn"))

    @property
    def tag(self) -> str | None:
        return self.entry.get("tag")

    @tag.setter
    def tag(self, value: str | None) -> None:
        self.entry["tag"] = value

    @property
    def mapped_luns(self) -> list[MappedLun]:
        return [MappedLun(self, entry["index"]) for entry in self.entry["mapped_luns"]]

    def delete(self) -> None:
        self.group.entry["node_acls"].remove(self.entry)


class MappedLun(ObjectView):
    """With a LUN of the group it is created."""

    MAX_LUN = LunView.LAST

    def __init__(
        self,
        acl: Acl,
        mapped_lun: int | str,
        tpg_lun: LunView | int | None = None,
        write_protect: object = None,
    ) -> None:
        self._acl = acl
        self.mapped_lun = int(mapped_lun)
        number = tpg_lun.lun if isinstance(tpg_lun, LunView) else tpg_lun
        if number is not None and not self.mapped_lun:
            self.mapped_lun = number  # targetcli proposes 0 for a new LUN; tgtd uses its own number
        new = {"alias": uuid.uuid4().hex[:10], "index": self.mapped_lun, "tpg_lun": number,
               "write_protect": str(write_protect).lower() in ("1", "true")}  # fmt: skip
        mode = "lookup" if number is None else "create"
        super().__init__(pick("MappedLUN", acl.entry["mapped_luns"], mode, new, "index"))

    @property
    def write_protect(self) -> bool:
        return bool(self.entry["write_protect"])

    @property
    def tpg_lun(self) -> LunView:
        try:
            return LunView(self._acl.group, self.entry["tpg_lun"])
        except RTSLibError as error:
            raise RTSLibBrokenLink(str(error)) from None

    def delete(self) -> None:
        self._acl.entry["mapped_luns"].remove(self.entry)


class PortalView(ObjectView):
    """Created where there is none. iser and offload would need a network card that speaks iSCSI."""

    iser = offload = property(lambda _: False, lambda *_: None)

    def __init__(
        self, group: PortalGroup, ip_address: str, port: int | str = PORT, mode: str = "any"
    ) -> None:
        self._group = group
        try:
            self.ip_address, self.port = str(IPv4Address(ip_address)), int(port)
        except ValueError:
            raise RTSLibError(
                f"{ip_address} port {port}: tgtd listens on IPv4 here, 0.0.0.0 is every address"
            ) from None
        new = {"ip_address": self.ip_address, "iser": False, "offload": False, "port": self.port}
        super().__init__(pick("NetworkPortal", group.entry["portals"], mode, new, "ip_address", "port"))

    def delete(self) -> None:
        self._group.entry["portals"].remove(self.entry)
