"""The options of a drill, and their validation."""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Literal, TypedDict

from labctl.base.errors import UsageError, unknown
from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.client import program
from labctl.labfile.model import LabSpec
from labctl.labfile.other_lab import no_cluster
from labctl.trials.drills.settings import Argv, DrillSettings

DrillName = Literal["failover", "split-brain", "cts", "random"]
UserCommand = str | Sequence[str] | None
EXAMPLE = "labctl drill failover --help"
# The options that only some drills accept.
SEQUENCE_OPTIONS: dict[str, set[str]] = {
    "failover": set(),
    "split-brain": set(),
    "cts": {"seed", "minutes", "faults", "first"},
    "random": {"seed", "minutes"},
}
# Each option needs one of the others.
REQUIRES = (
    ("write", ("read",)),
    ("read", ("write",)),
    ("write", ("resource", "leader")),
    ("probe", ("resource", "leader")),
    ("rejoin", ("resource", "leader")),
    ("client", ("write", "probe", "leader")),
)
EXCLUDES = (("write", "probe"), ("resource", "leader"))


class DrillOptions(TypedDict, total=False):
    """The options of `labctl drill`. first is --from. A command is a string or an argv list."""

    resource: str | None
    leader: UserCommand
    probe: UserCommand
    write: UserCommand
    read: UserCommand
    client: str | None
    rejoin: UserCommand
    max_outage: float | None
    seed: int | None
    minutes: float | None
    faults: int
    first: int
    junit: Path | str | None
    html: Path | str | None
    evidence: Path | str | None
    collect: Sequence[str] | None
    lock_timeout: float


def check_options(name: str, options: DrillOptions) -> None:
    """Refuse options that cannot work in any lab. Raises UsageError, and TypeError for an unknown one.

    Empty values are refused, so that an unset shell variable does not select the built-in service.
    """
    if name not in SEQUENCE_OPTIONS:
        raise unknown(Text("drill"), name, SEQUENCE_OPTIONS, code="drill.unknown")
    of_other_drills = SEQUENCE_OPTIONS["cts"] - SEQUENCE_OPTIONS[name]
    if unexpected := sorted(options.keys() - (DrillOptions.__optional_keys__ - of_other_drills)):
        raise TypeError(f"drill {name} got an unexpected keyword argument {unexpected[0]!r}")
    given = {key: value for key, value in options.items() if value is not None}
    for key, value in given.items():
        if (
            key in ("minutes", "faults", "first", "max_outage")
            and isinstance(value, int | float)
            and not value > 0
        ):
            raise _invalid(Text("{option} must be greater than 0.", option=key))
        if key != "collect" and isinstance(value, Sequence) and not "".join(map(str, value)).strip():
            raise _invalid(Text("{option} must not be empty.", option=f"--{key}"))
    for key, others in REQUIRES:
        if key in given and not given.keys() & others:
            alternatives = " / ".join(f"--{other}" for other in others)
            raise _invalid(Text("{option} requires {other}.", option=f"--{key}", other=alternatives))
    for key, other in EXCLUDES:
        if key in given and other in given:
            raise _invalid(
                Text("{option} cannot be combined with {other}.", option=f"--{key}", other=f"--{other}")
            )


def settings_of(name: str, options: DrillOptions, lab: LabSpec) -> DrillSettings:
    """Describe the service under test. Raises UsageError if the options do not suit the lab."""
    leader, client = _shell_command(options.get("leader")), options.get("client")
    if lab.cluster.enabled and leader:
        raise UsageError(
            Text("--leader is for a lab without Pacemaker."),
            fix=Text("use --resource, or set x-lab.cluster.enabled to false in the lab file"),
            code="drill.invalid_option",
        )
    if not lab.cluster.enabled and name == "cts":
        raise no_cluster(lab.name)
    if not lab.cluster.enabled and not leader:
        raise no_cluster(lab.name, fix=f"labctl drill {name} --leader COMMAND{lab_flag(lab.name)}")
    probe = _probe_command(options.get("probe"), is_on_host=not client)
    url = probe[0] if _is_url(probe) else ""
    if url:
        program.asking(url, lab, "same")  # refuses an address outside the lab
    return DrillSettings(
        resource=options.get("resource") or "",
        leader=leader,
        probe=() if url else probe,
        url=url,
        write=_shell_command(options.get("write")),
        read=_shell_command(options.get("read")),
        client=lab.node(client).name if client else "",
        rejoin=_shell_command(options.get("rejoin")),
        max_outage=options.get("max_outage"),
    )


def _shell_command(command: UserCommand) -> Argv:
    return ("sh", "-c", command) if isinstance(command, str) else tuple(command or ())


def _probe_command(probe: UserCommand, *, is_on_host: bool) -> Argv:
    """Unlike the other commands, a probe is split into words and runs without a shell."""
    try:
        argv = shlex.split(probe) if isinstance(probe, str) else list(probe or ())
    except ValueError as error:
        raise _invalid(
            Text("Cannot parse the command {command!r}: {error}", command=probe, error=error)
        ) from None
    # NAME=value may come first, as in a shell.
    if argv and is_on_host and not _is_url(argv) and "=" not in argv[0] and shutil.which(argv[0]) is None:
        raise _invalid(Text("The program {program!r} was not found on this host.", program=argv[0]))
    return tuple(argv)


def _is_url(argv: Sequence[str]) -> bool:
    return len(argv) == 1 and "://" in argv[0]


def _invalid(message: str) -> UsageError:
    return UsageError(message, fix=EXAMPLE, code="drill.invalid_option")
