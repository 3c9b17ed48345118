"""The required contents of a node, and a shell script that lists those that a running node lacks."""

from __future__ import annotations

import shlex
from dataclasses import dataclass

from labctl.labfile.family import Family

# From images/iscsi, in every family.
BUNDLE_PROGRAMS = (
    "iscsi-inq",
    "iscsi-ls",
    "iscsi-readcapacity16",
    "qemu-io",
    "qemu-storage-daemon",
    "tgtadm",
    "tgtd",
)

# The first unit file in systemd's order counts (systemd.unit(5)); a masked one is no regular file.
_TESTS = r"""
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin:/usr/lib/labctl/iscsi/bin
has_unit() {
    case $1 in *.service | *.socket | *.target | *.timer | *.mount | *.path) ;; *) set -- "$1.service" ;; esac
    for name in "$1" "${1%%@*}@.${1##*.}"; do
        for top in /etc /run /usr/local/lib /usr/lib; do
            [ ! -e "$top/systemd/system/$name" ] || { [ -f "$top/systemd/system/$name" ]; return; }
        done
    done
    return 1
}
has_path() { [ -e "$1" ]; }
has_program() { command -v "$1" > /dev/null; }
has_agent() {
    case $1 in
    ocf:*) set -- "${1#ocf:}"; [ -x "/usr/lib/ocf/resource.d/${1%%:*}/${1#*:}" ] ;;
    systemd:* | service:*) has_unit "${1#*:}" ;;
    *) [ -x "/usr/sbin/${1#stonith:}" ] ;;
    esac
}
need() { "has_$1" "$2" || printf '%s %s\n' "$1" "$2"; }
"""


@dataclass(frozen=True)
class Contents:
    """Units, paths, programs and agents of a node. Agents are named as in pcs, e.g. stonith:fence_scsi."""

    units: frozenset[str] = frozenset()
    paths: frozenset[str] = frozenset()
    programs: frozenset[str] = frozenset()
    agents: frozenset[str] = frozenset()


def promised(family: Family, also: Contents | None = None) -> Contents:
    """Return the units, paths, programs and agents that a node of this image family must have.

    They are those from family.yaml plus `also`, without the units and paths that the family marks optional.
    """
    also = also or Contents()

    def required(section: str, by_key: dict[str, str], additional: frozenset[str]) -> frozenset[str]:
        """Return a family.yaml section's values and the additional ones, except those marked optional."""
        optional = {value for key, value in by_key.items() if f"{section}.{key}" in family.optional}
        return additional.union(by_key.values()) - optional

    return Contents(
        units=required("units", family.units, also.units),
        paths=required("paths", family.paths, also.paths),
        # BUNDLE_PROGRAMS are the iSCSI tools that labctl adds to the image of every family.
        programs=also.programs.union(family.programs, BUNDLE_PROGRAMS),
        agents=also.agents.union(family.agents),
    )


def question(wanted: Contents) -> str:
    """Return a sh script that prints a line for each item that a node lacks, e.g. "unit httpd.service"."""
    kinds = {"unit": wanted.units, "path": wanted.paths, "program": wanted.programs, "agent": wanted.agents}
    return _TESTS + "".join(
        f"need {kind} {shlex.quote(name)}\n" for kind, names in kinds.items() for name in sorted(names)
    )
