"""Carries a node's volatile state over one power-off.

argv: "save", the transient node attributes as a JSON object, and the mount points of volumes; or "restore".

`save` writes to the node's disk what an exercise or a student may have put into memory: tmpfs mounts and
/tmp, nftables tables, transient services, services that run without being enabled, and the state files of
Dummy resources. It enables a unit that runs `restore` in the next boot, before the cluster starts.
That discards the state, unless the host has confirmed the power-off (labctl.lab.power_cycle).
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

SAVED = Path("/var/lib/labctl-volatile")
SCRIPT, STATE, FILES = SAVED / "volatile_state.py", SAVED / "state.json", SAVED / "files"
CONFIRMED = SAVED / "confirmed"
UNIT = Path("/etc/systemd/system/labctl-volatile.service")
LINK = UNIT.parent / "multi-user.target.wants" / UNIT.name
UNIT_TEXT = f"""[Unit]
Description=Restore what this node had in memory before labctl powered it off
After=nftables.service firewalld.service
Before=corosync.service pacemaker.service pacemaker_remote.service

[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -I {SCRIPT} restore
"""
SYSTEM_MOUNTS = ("/dev", "/proc", "/run", "/sys", "/var/log/journal")
TMP = "/tmp"  # noqa: S108 (Debian empties it at boot, also if it is on the disk)
SECONDS = 300


def output(*argv: str, stdin: str | None = None) -> str:
    return subprocess.run(
        argv, input=stdin, stdout=subprocess.PIPE, text=True, timeout=SECONDS, check=True
    ).stdout


def all_mounts() -> list[dict[str, str]]:
    listing = output("findmnt", "--json", "--list", "--output=TARGET,SOURCE,FSTYPE,FSROOT,OPTIONS")
    mounts: list[dict[str, str]] = json.loads(listing)["filesystems"]
    return mounts


def is_below(path: str, folders: Sequence[str]) -> bool:
    return any(Path(path).is_relative_to(folder) for folder in folders)


def is_node_tmpfs(mount: dict[str, str], volumes: Sequence[str]) -> bool:
    """A directory of the host can be on a tmpfs, too."""
    is_whole_tmpfs = (mount["fstype"], mount["fsroot"]) == ("tmpfs", "/")
    return is_whole_tmpfs and not is_below(mount["target"], [*SYSTEM_MOUNTS, *volumes])


def tree_of(top: str, mount_points: set[str]) -> Iterator[str]:
    """The paths of one file system.

    tar's --one-file-system would keep a mount point itself, and so overwrite its owner and mode.
    """
    yield top
    for folder, folders, names in os.walk(top):
        for entries in (folders, names):
            entries[:] = [
                name
                for name in entries
                if f"{folder}/{name}" not in mount_points and not name.startswith("systemd-private-")
            ]
            yield from (f"{folder}/{name}" for name in entries)


def nftables_tables() -> list[str]:
    """For each table but firewalld's, the input of `nft -f` that replaces it."""
    if not shutil.which("nft"):
        return []
    return [
        f"{table}\ndelete {table}\n{output('nft', 'list', *table.split())}"
        for table in output("nft", "list", "tables").splitlines()
        if not table.endswith(" firewalld")
    ]


def services_started_by_hand() -> list[dict[str, str]]:
    """Without those that end by a time limit, and those that Pacemaker runs.

    Pacemaker gives its services a drop-in (systemd_create_override() in lib/services/systemd.c).
    """
    properties = "--property=Id,UnitFileState,FragmentPath,DropInPaths,RuntimeMaxUSec"
    listing = output("systemctl", "show", "--state=running", properties, "*.service")
    services = [
        dict(line.split("=", 1) for line in block.splitlines()) for block in listing.strip().split("\n\n")
    ]
    return [
        service
        for service in services
        if service.get("UnitFileState") in ("disabled", "transient")
        and service["RuntimeMaxUSec"] == "infinity"
        and "50-pacemaker.conf" not in service.get("DropInPaths", "")
    ]


def save(attributes: dict[str, str], volumes: Sequence[str]) -> None:
    CONFIRMED.unlink(missing_ok=True)
    mounted, services = all_mounts(), services_started_by_hand()
    mount_points = {mount["target"] for mount in mounted}
    hidden = {mount["target"] for mount in mounted if not is_node_tmpfs(mount, volumes)}
    mounts = [mount for mount in mounted if is_node_tmpfs(mount, volumes)]
    tops = sorted({TMP, *(mount["target"] for mount in mounts)} - hidden)
    paths = [
        *(path for top in tops for path in tree_of(top, mount_points)),
        *(service["FragmentPath"] for service in services if service["UnitFileState"] == "transient"),
        *(str(path) for path in Path("/run").glob("*.state") if str(path) not in mount_points),
    ]
    state = {
        "mounts": mounts,
        "tables": nftables_tables(),
        "services": [service["Id"] for service in services],
        "attributes": attributes,
    }
    STATE.write_text(json.dumps(state))
    tar = ("tar", "--create", "--sparse", "--absolute-names", "--no-recursion", "--ignore-failed-read")
    archive = [*tar, f"--file={FILES}", "--null", "--files-from=-"]
    packed = subprocess.run(archive, input=os.fsencode("\0".join(paths)), timeout=SECONDS, check=False)
    if packed.returncode > 1:  # 1: a file changed while it was read (tar(1))
        sys.exit(packed.returncode)
    UNIT.write_text(UNIT_TEXT)
    LINK.unlink(missing_ok=True)
    LINK.symlink_to(UNIT)


def restore(state: dict[str, Any]) -> None:
    """A step that fails is logged in the journal, and the others still run."""

    def attempt(*argv: str, stdin: str | None = None) -> None:
        with contextlib.suppress(subprocess.SubprocessError):
            output(*argv, stdin=stdin)

    mounted = {mount["target"] for mount in all_mounts()}
    for mount in state["mounts"]:
        if mount["target"] not in mounted:
            attempt("mount", "--types=tmpfs", "-o", mount["options"], "--", mount["source"], mount["target"])
    attempt("tar", "--extract", "--absolute-names", f"--file={FILES}")
    for table in state["tables"]:
        attempt("nft", "--file", "-", stdin=table)
    if state["services"]:  # systemd does not watch the directory of transient units
        attempt("systemctl", "daemon-reload")
    for service in state["services"]:
        attempt("systemctl", "start", "--no-block", "--", service)
    # attrd accepts connections a moment after pacemaker.service has started.
    later = ["After=pacemaker.service", "Restart=on-failure", "RestartSec=1"]
    later += ["StartLimitIntervalSec=infinity", "StartLimitBurst=60"]
    for name, value in state["attributes"].items():
        update = ("attrd_updater", f"--name={name}", f"--update={value}")
        attempt("systemd-run", "--no-block", "--collect", *(f"--property={line}" for line in later), *update)


def discard() -> None:
    LINK.unlink(missing_ok=True)
    UNIT.unlink(missing_ok=True)
    shutil.rmtree(SAVED, ignore_errors=True)


if __name__ == "__main__":
    if sys.argv[1] == "save":
        save(json.loads(sys.argv[2]), sys.argv[3:])
    else:
        try:
            if CONFIRMED.exists():
                restore(json.loads(STATE.read_text()))
        finally:
            discard()
