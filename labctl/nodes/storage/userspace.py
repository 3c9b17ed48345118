"""The userspace driver: tgtd is the target, and each node logs in with qemu-storage-daemon and a loop device.

The programs come from labctl.guest, and are copied unchanged into the nodes and the target's machine.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from labctl import guest
from labctl.guest.initiator.records import ROOT_SETTING
from labctl.guest.target import loops
from labctl.labfile.family import Family
from labctl.nodes.engine.base import UNITS, VENDOR_UNITS, Engine, File, at_boot
from labctl.nodes.storage import driver
from labctl.nodes.storage.base import CONFIG, TARGET, USERSPACE
from labctl.nodes.storage.driver import SESSIONS, Driver

if TYPE_CHECKING:
    from labctl.base.paths import LabPaths
    from labctl.labfile.model import LabSpec, NodeSpec

GUEST = Path(guest.__file__).parent
LIBRARY = "/usr/local/lib"
PROGRAMS = {  # each program's name, and the package in labctl.guest with its main()
    "labctl-target": "target",
    "labctl-iscsi": "initiator",
    "iscsiadm": "iscsiadm",
    "targetcli": "targetcli",
}
PROGRAM = """\
#!/usr/bin/python3 {flags}
import sys
sys.path.insert(0, "{library}")
from labctl.guest.{package}.main import main
sys.exit(main())
"""
# Units that distributions name differently, by their key in family.yaml. Each name works in every node.
UNIT_NAMES = {
    "iscsi_login": ("open-iscsi.service", "iscsi.service"),
    "target": ("target.service", "rtslib-fb-targetctl.service"),
}


class Userspace(Driver):
    """The driver that needs no SCSI support in the host kernel."""

    name = USERSPACE

    def appliance_files(self, paths: LabPaths) -> list[File]:  # noqa: ARG002 (they are mounted)
        return [*_library(), _program("labctl-target"), File(loops.SETTING, b"")]

    def node_files(self, lab: LabSpec, node: NodeSpec, *, login: bool) -> list[File]:
        family = lab.family_of(node)
        files = [*_library(), *(_program(name) for name in PROGRAMS), *_units(family), _login_at_boot(family)]
        files.append(File(ROOT_SETTING, family.paths["iscsi_records"].encode()))
        if login:
            files.append(_record(lab, family))
        return files

    def update(self, engine: Engine, lab: LabSpec, paths: LabPaths) -> None:  # noqa: ARG002 (the file says it all)
        engine.node(TARGET).run(["labctl-target", "apply", CONFIG], timeout=60)

    def log_in(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        family = lab.family_of(node)
        driver.log_in(engine.node(node.name), lab, [_record(lab, family), _login_at_boot(family)])

    def recent_log(self, engine: Engine, node: str) -> str:
        return driver.journal(engine.node(node), "labctl-iscsi-session@*")

    def question(self, lab: LabSpec) -> str:
        """Return the shell fragment that prints a node's storage state.

        It prints "storage configured" if the node has an iSCSI node record for the lab's target, and "storage
        disk NAME" for each existing device that the state file of a session with that target lists.
        """
        return (
            f"{driver.has_record(lab)} && echo 'storage configured'\n"
            f"for file in {SESSIONS}/*.json; do\n"
            f'  grep -q \'"{lab.storage.target}"\' "$file" 2>/dev/null || continue\n'
            '  for disk in $(grep -o \'"name": *"sd[a-z]*"\' "$file" | cut -d\\" -f4); do\n'
            '    [ -b "/dev/$disk" ] && echo "storage disk $disk"\n'
            "  done\n"
            "done\n"
        )


def _library() -> list[File]:
    """Return the modules of labctl.guest, except for the scripts, which are sent when they are needed."""
    return [
        File(f"{LIBRARY}/labctl/guest/{path.relative_to(GUEST)}", path.read_bytes())
        for path in sorted(GUEST.rglob("*.py"))
        if path.parent.name != "scripts"
    ]


def _program(name: str) -> File:
    """Return the launcher script of one of PROGRAMS."""
    # Python starts faster without the distribution's packages; an older image has targetcli there.
    flags = "-I" if name == "targetcli" else "-IS"
    text = PROGRAM.format(flags=flags, library=LIBRARY, package=PROGRAMS[name])
    return File(f"/usr/local/sbin/{name}", text.encode(), mode=0o755)


def _units(family: Family) -> list[File]:
    """Return labctl's replacements for the distribution's iSCSI units, and their aliases."""
    files = []
    for path in sorted(GUEST.glob("units/*.service")):
        # UNIT_NAMES lists the units whose name differs between distributions. Such a unit is installed under
        # this distribution's name, and its other names become aliases.
        key = _key_in_family(path.name)
        installed_name = family.units[key] if key else path.name
        files.append(File(f"{UNITS}/{installed_name}", path.read_bytes()))
        # The aliases are in the vendor directory, from which `systemctl disable` does not remove them.
        files += [
            File(f"{VENDOR_UNITS}/{alias}", b"", link_to=f"{UNITS}/{installed_name}")
            for alias in UNIT_NAMES.get(key, ())
            if alias != installed_name
        ]
    return files


def _key_in_family(unit: str) -> str:
    """Return the unit's key in family.yaml if distributions name it differently; otherwise ""."""
    return next((key for key, names in UNIT_NAMES.items() if unit in names), "")


def _login_at_boot(family: Family) -> File:
    """Enable the unit that logs in to all targets with node.startup = automatic, as the packages do."""
    return at_boot(driver.login_unit(family), UNITS)


def _record(lab: LabSpec, family: Family) -> File:
    return File(driver.record_file(lab, family), driver.login_record(lab).encode(), mode=0o600)
