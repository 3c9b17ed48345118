"""The node's iSCSI records: targets, interfaces and discovery portals.

The layout is open-iscsi's (usr/idbm.c), so its own iscsiadm can read them:
nodes/TARGET/ADDR,PORT,TPGT/IFACE, send_targets/ADDR,PORT/st_config with a link per record found, ifaces/NAME.
"""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

from labctl.guest import files
from labctl.guest.files import write_atomic
from labctl.guest.initiator import records
from labctl.guest.initiator.records import Record

CONFIG = Path("/etc/iscsi")  # iscsid.conf and initiatorname.iscsi, in every family
LOCK = Path("/run/labctl-iscsi/records.lock")


def root() -> Path:
    """Where this distribution keeps the records."""
    return Path(Path(records.ROOT_SETTING).read_text(encoding="utf-8").strip())


@contextlib.contextmanager
def locked() -> Iterator[None]:
    """Hold the lock over the records."""
    with files.locked(LOCK):
        yield


def read(path: Path) -> Record:
    """The settings in a file; none if it does not exist."""
    try:
        return records.parse(path.read_text(encoding="utf-8", errors="replace"))
    except (FileNotFoundError, NotADirectoryError):
        return {}


def settings() -> Record:
    """iscsid.conf: the defaults of new records."""
    return read(CONFIG / "iscsid.conf")


def initiator_name(iface: Record) -> str:
    """The initiator name for an interface: its own, else the node's; "" if there is neither.

    In lower case, because names are compared that way (RFC 7143, 4.2.7.2): LIO converts them, tgtd does not.
    """
    default = read(CONFIG / "initiatorname.iscsi").get("InitiatorName", "")
    return (iface["iface.initiatorname"] or default).lower()


# -- nodes --------------------------------------------------------------------------------------


def new_node(target: str, address: str, port: int, tpgt: int, iface: Record, **more: str) -> Record:
    """A record with iscsid.conf's settings. more: discovery_address, discovery_port, discovery_type."""
    conf = settings()
    values = {
        "node.name": target,
        "node.tpgt": str(tpgt),
        "node.conn[0].address": address,
        "node.conn[0].port": str(port),
        **{f"node.{name}": value for name, value in more.items()},
    }
    return records.complete(records.NODE, conf, iface, values)


def node_file(record: Record) -> Path:
    """The path of a record. As in open-iscsi, one of an unknown portal group has no folder of its own."""
    where = f"{record['node.conn[0].address']},{record['node.conn[0].port']}"
    target = root() / "nodes" / record["node.name"]
    if record["node.tpgt"] == "-1":
        return target / where
    return target / f"{where},{record['node.tpgt']}" / record["iface.iscsi_ifacename"]


def nodes() -> list[Record]:
    """Every node record, by target, portal and interface."""
    found = []
    for path in sorted((root() / "nodes").glob("*/*")):
        for file in sorted(path.iterdir()) if path.is_dir() else [path]:
            record = records.complete(records.NODE, read(file))
            if record["node.name"] and record["node.conn[0].address"]:
                found.append(record)
    return found


def write_node(record: Record) -> None:
    """Write a record, and the link to it from its discovery portal."""
    file = node_file(record)
    _private(file.parent)
    write_atomic(str(file), records.render(record), 0o600)
    if (untold := node_file({**record, "node.tpgt": "-1"})).is_file() and untold != file:
        untold.unlink()  # the same portal, recorded when its group was unknown
    if link := _link(record):
        _private(link.parent)
        link.unlink(missing_ok=True)
        link.symlink_to(file if file.parent.name == record["node.name"] else file.parent)


def delete_node(record: Record) -> None:
    """Remove a record, its link, and the folders that this leaves empty."""
    file = node_file(record)
    file.unlink(missing_ok=True)
    if link := _link(record):
        link.unlink(missing_ok=True)
    for folder in (file.parent, file.parent.parent):
        if folder.name != "nodes":
            with contextlib.suppress(OSError):  # not empty: another record is there
                folder.rmdir()


def _link(record: Record) -> Path | None:
    if record["node.discovery_type"] != "send_targets":
        return None
    portal = f"{record['node.discovery_address']},{record['node.discovery_port']}"
    keys = ("node.name", "node.conn[0].address", "node.conn[0].port", "node.tpgt", "iface.iscsi_ifacename")
    return root() / "send_targets" / portal / ",".join(record[key] for key in keys)


def _private(folder: Path) -> None:
    missing = [directory for directory in (folder, *folder.parents) if not directory.exists()]
    for parent in reversed(missing):
        parent.mkdir(mode=0o700, exist_ok=True)


# -- interfaces ---------------------------------------------------------------------------------


def iface(name: str) -> Record | None:
    """An interface's record; None if there is no interface of this name."""
    if name == "default":
        return dict(records.IFACE)
    found = read(root() / "ifaces" / name)
    return records.complete(records.IFACE, found) if found else None


def ifaces() -> list[str]:
    """The names of all interfaces: user-defined ones first, then the built-in ones."""
    made = sorted(path.name for path in (root() / "ifaces").glob("[!.]*"))
    return [*made, "default", "iser"]


def write_iface(record: Record) -> None:
    file = root() / "ifaces" / record["iface.iscsi_ifacename"]
    _private(file.parent)
    write_atomic(str(file), records.render(record), 0o600)


def delete_iface(name: str) -> None:
    (root() / "ifaces" / name).unlink(missing_ok=True)


# -- discovery portals --------------------------------------------------------------------------


def discovery(address: str, port: int) -> Record | None:
    """A discovery portal's record; None if there is none."""
    found = read(root() / "send_targets" / f"{address},{port}" / "st_config")
    return records.complete(records.DISCOVERY, found) if found else None


def new_discovery(address: str, port: int) -> Record:
    values = {"discovery.sendtargets.address": address, "discovery.sendtargets.port": str(port)}
    return records.complete(records.DISCOVERY, settings(), values)


def write_discovery(record: Record) -> None:
    where = f"{record['discovery.sendtargets.address']},{record['discovery.sendtargets.port']}"
    folder = root() / "send_targets" / where
    _private(folder)
    write_atomic(str(folder / "st_config"), records.render(record), 0o600)


def delete_discovery(address: str, port: int) -> None:
    """Remove a discovery portal and the node records found through it."""
    for record in nodes():
        if (record["node.discovery_address"], record["node.discovery_port"]) == (address, str(port)):
            delete_node(record)
    shutil.rmtree(root() / "send_targets" / f"{address},{port}", ignore_errors=True)


def discoveries() -> list[tuple[str, int]]:
    """Address and port of every discovery portal on record."""
    found = []
    for path in sorted((root() / "send_targets").glob("*,*")):
        address, _, port = path.name.rpartition(",")
        found.append((address, int(port)))
    return found
