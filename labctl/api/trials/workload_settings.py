"""Combines a drill's workload options with the lab file's workload into the drill's settings."""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from labctl.base.errors import UsageError
from labctl.base.paths import lab_flag
from labctl.base.text import ProgressCallback, Text
from labctl.base.workload_options import (
    WORKLOAD_OPTIONS,
    UserCommand,
    conflicts,
    is_url,
    option_flag,
    unmet_requirements,
)
from labctl.client.destination import address_of
from labctl.labfile.model import LabSpec
from labctl.labfile.other_lab import no_cluster
from labctl.labfile.workload import Workload
from labctl.trials.drills.settings import Argv, DrillSettings

EXAMPLE = "labctl drill failover --help"
OF_ANY_SERVICE = ("client", "max_outage")  # the lab file's other keys describe only its own resource


def with_workload(
    options: Mapping[str, object], workload: Workload, note: ProgressCallback
) -> dict[str, Any]:
    """Return the workload options that apply. Raises UsageError if one lacks another.

    An option replaces the file's key of the same name, and the keys that it excludes.
    """
    given = given_workload(options)
    described: dict[str, Any] = dict(workload.options())
    if "resource" in described and given.get("resource", described["resource"]) != described["resource"]:
        note(
            Text(
                "The lab file describes {described}, so its commands are not used for {resource}.",
                described=described["resource"],
                resource=given["resource"],
            )
        )
        described = {name: value for name, value in described.items() if name in OF_ANY_SERVICE}
    replaced = {name for pair in conflicts({*described, *given}) for name in pair}
    combined = {name: value for name, value in described.items() if name not in replaced} | given
    for name, others in unmet_requirements(combined):
        if name in given:
            raise _lacks(option_flag(name), others)
        if name != "client":  # the file's client may be left without a command
            raise _lacks(f"x-lab.workload.{name}", others)
    return combined


def settings_of(name: str, options: Mapping[str, Any], lab: LabSpec) -> DrillSettings:
    """Describe the service under test. Raises UsageError if the options do not suit the lab.

    name: the drill's. options: the result of with_workload().
    """
    values = given_workload(options)
    _require_fitting_cluster(name, values, lab)
    client = values.pop("client", "")
    probe = values.pop("probe", ())
    probe_text = probe if isinstance(probe, str) else " ".join(probe)
    url = probe_text.strip() if is_url(probe_text) else ""
    if url:
        address_of(url, lab)  # refuses an address outside the lab
    command = () if url else _probe_command(probe, is_on_host=not client)
    for key, value in values.items():
        if WORKLOAD_OPTIONS[key].is_command:
            values[key] = ("sh", "-c", value) if isinstance(value, str) else tuple(value)
    return DrillSettings(**values, probe=command, url=url, client=lab.node(client).name if client else "")


def invalid_option(message: str) -> UsageError:
    return UsageError(message, fix=EXAMPLE, code="drill.invalid_option")


def given_workload(options: Mapping[str, object]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if name in WORKLOAD_OPTIONS and value is not None}


def _lacks(option: str, others: Sequence[str]) -> UsageError:
    alternatives = " / ".join(map(option_flag, others))
    return invalid_option(Text("{option} requires {other}.", option=option, other=alternatives))


def _require_fitting_cluster(drill: str, names: Collection[str], lab: LabSpec) -> None:
    leader_options = [name for name in names if WORKLOAD_OPTIONS[name].with_pacemaker is False]
    if lab.cluster.enabled and leader_options:
        raise UsageError(
            Text("{option} is for a lab without Pacemaker.", option=option_flag(leader_options[0])),
            fix=Text("use --resource, or set x-lab.cluster.enabled to false in the lab file"),
            code="drill.invalid_option",
        )
    if not lab.cluster.enabled and drill == "cts":
        raise no_cluster(lab.name)
    if not lab.cluster.enabled and not leader_options:
        raise no_cluster(lab.name, fix=f"labctl drill {drill} --leader COMMAND{lab_flag(lab.name)}")


def _probe_command(probe: UserCommand, *, is_on_host: bool) -> Argv:
    """Unlike the other commands, a probe is split into words and runs without a shell."""
    try:
        argv = shlex.split(probe) if isinstance(probe, str) else list(probe or ())
    except ValueError as error:
        raise invalid_option(
            Text("Cannot parse the command {command!r}: {error}", command=probe, error=error)
        ) from None
    # NAME=value may come first, as in a shell.
    if argv and is_on_host and "=" not in argv[0] and shutil.which(argv[0]) is None:
        raise invalid_option(Text("The program {program!r} was not found on this host.", program=argv[0]))
    return tuple(argv)
