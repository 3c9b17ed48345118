"""The variables of an exercise: the lab's addresses, names and passwords, and values that differ by family.

A name always contains a dot, as in `{node1.storage}`, which keeps it apart from the shell's braces. In
commands, values are inserted shell-quoted, so a variable must not stand inside quotes.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from labctl.base.errors import did_you_mean
from labctl.base.text import Text
from labctl.labfile.model import LabSpec

VARIABLE: Final = re.compile(r"\{(?<!\$\{)([a-z][a-z0-9_]*(?:\.[a-z][a-z0-9_]*)+)\}")


def of_lab(
    lab: LabSpec, family: Mapping[str, Mapping[str, str]], machine: Mapping[str, str] = MappingProxyType({})
) -> dict[str, str]:
    """Return the values of all of a lab's variables, by name.

    family: the family's "unit", "path" and "value" tables.
    machine: further variables, such as `disk.sdb`.
    """
    values = {
        "cluster.name": lab.cluster.name,
        "cluster.size": str(len(lab.members)),
        "password.root": lab.credentials.root_password,
        "password.hacluster": lab.credentials.hacluster_password,
        "time.server": lab.time.server,
        "target.name": lab.storage.target,
        "target.address": str(lab.storage.address),
        "bmc.address": str(lab.bmc_address),
        "bmc.user": lab.fencing.user,
        "bmc.password": lab.fencing.password,
        **{f"vip.{name}": str(address) for name, address in lab.vips},
        **{f"subnet.{network.name}": str(network.subnet) for network in lab.networks},
        **{f"prefix.{network.name}": str(network.subnet.prefixlen) for network in lab.networks},
        **{f"{kind}.{name}": value for kind, table in family.items() for name, value in table.items()},
        **machine,
    }
    for node in lab.nodes:
        values[f"{node.name}.hostname"] = node.hostname
        values[f"{node.name}.initiator"] = node.initiator
        values[f"{node.name}.bmc_port"] = str(node.bmc_port)
        for nic in node.interfaces:
            values[f"{node.name}.{nic.network}"] = str(nic.address)
            values[f"interface.{nic.network}"] = nic.name
    return values


def used(text: str) -> list[str]:
    """The names of the variables in a text."""
    return VARIABLE.findall(text)


def unknown_variables(text: str, known: Mapping[str, str] | frozenset[str]) -> list[str]:
    """A message for each unknown variable in a text."""
    return [
        Text("there is no variable {{{name}}}{near}", name=name, near=did_you_mean(name, known))
        for name in used(text)
        if name not in known
    ]


def fill(text: str, values: Mapping[str, str], *, shell: bool = True) -> str:
    """Insert the values, shell-quoted unless shell is False. Unknown names are left for lint to report."""

    def replacement(match: re.Match[str]) -> str:
        value = values.get(match[1])
        if value is None:
            return match[0]
        return shlex.quote(value) if shell else value

    return VARIABLE.sub(replacement, text)
