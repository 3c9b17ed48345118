"""Sets the passwords of root and hacluster in a node, if the lab file overrides those of the image."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.engine.base import UNITS, File, NodeAccess, at_boot

IMAGE_PASSWORD = "centos"  # noqa: S105 (the course's, set in images/common/finish; docs/reference/lab-file.md)
PENDING = "/etc/labctl-passwords"
UNIT = "labctl-passwords.service"
FIRST_BOOT = f"""\
[Unit]
Description=Set the lab's passwords
ConditionPathExists={PENDING}
Before=ssh.service sshd.service pcsd.service pcsd-ruby.service

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'chpasswd <{PENDING} && rm {PENDING}'
"""


def passwords_of(lab: LabSpec, node: NodeSpec) -> dict[str, str]:
    """Return the passwords of the accounts that the node's image has."""
    passwords = {"root": lab.credentials.root_password}
    if Service.CLUSTER in node.services:
        passwords["hacluster"] = lab.credentials.hacluster_password
    return passwords


def first_boot_files(lab: LabSpec, node: NodeSpec) -> list[File]:
    """Return the files with which a node sets its passwords at its first boot, before it accepts logins.

    The node does this itself, so that an interrupted `up` cannot skip it.
    """
    wanted = passwords_of(lab, node)
    keeps_image_passwords = set(wanted.values()) <= {IMAGE_PASSWORD, ""}
    if keeps_image_passwords:
        return []
    return [
        File(PENDING, _chpasswd_input(wanted).encode(), mode=0o600),
        File(f"{UNITS}/{UNIT}", FIRST_BOOT.encode()),
        at_boot(UNIT, UNITS),
    ]


def set_passwords(node: NodeAccess, wanted: Mapping[str, str]) -> None:
    """Set the passwords of a running node, by account. An empty one leaves the account unchanged."""
    if lines := _chpasswd_input(wanted):
        node.run(["chpasswd"], stdin=lines, timeout=30)


def _chpasswd_input(wanted: Mapping[str, str]) -> str:
    return "".join(f"{user}:{password}\n" for user, password in wanted.items() if password)
