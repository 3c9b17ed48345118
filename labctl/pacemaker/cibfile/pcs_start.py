"""Decides whether a text's configuration starts from its output of `pcs config`, or from an empty cluster."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from labctl.base.text import Text
from labctl.pacemaker.cibfile import command_output, shell, transcript
from labctl.pacemaker.cibfile.line_report import LineReport
from labctl.pacemaker.cibfile.pcs_config import outline
from labctl.pacemaker.cibfile.pcs_config.outline import ConfigListing
from labctl.pacemaker.cibfile.pcs_syntax import PcsCall
from labctl.pacemaker.cibfile.shell_syntax import ShellCommand


class StartingPoint(NamedTuple):
    """The listing to start from, if any, and the commands to apply to it."""

    listing: ConfigListing | None
    commands: list[ShellCommand]


def find(text: str, report: LineReport) -> StartingPoint:
    """Choose the source that tells most about the cluster. Raises BadFile.

    Best are commands that set up a cluster and its resources, because they also give corosync.conf. Next is
    the last whole listing (output of `pcs config`), then commands that create resources, and then a part
    of a listing.
    """
    listings = outline.listings(text)
    lines = transcript.lines(_without_listings(text, listings), report)
    commands = shell.commands(command_output.with_outcomes(lines), report)
    whole_listings = [listing for listing in listings if listing.is_whole]

    has_resources = _has_call(commands, "resource create")
    has_whole_history = has_resources and _has_call(commands, "cluster setup")
    chosen = None
    if whole_listings and not has_whole_history:
        chosen = whole_listings[-1]
        commands = [command for command in commands if not _is_shown_by(chosen, command)]
    elif listings and not has_resources:
        chosen = listings[-1]

    for listing in listings:
        if listing is not chosen:
            _report_skipped(listing, StartingPoint(chosen, commands), report)
    return StartingPoint(chosen, commands)


def _report_skipped(listing: ConfigListing, start: StartingPoint, report: LineReport) -> None:
    """Report a listing that is not used. It is left out if it has a resource that nothing else defines."""
    report.note(listing.first_line, Text("this output of pcs is skipped."))
    known_names = {word for command in start.commands for word in command.words}
    if start.listing:
        if start.listing.is_whole and start.listing.first_line.number > listing.first_line.number:
            return  # the later one shows what has become of its resources
        known_names.update(start.listing.primitives())
    for name, line in listing.primitives().items():
        if name not in known_names:
            report.leave_out(line, Text("No command creates this resource, and its listing is skipped."))


def _without_listings(text: str, listings: Sequence[ConfigListing]) -> str:
    """Empty the rows of the listings, so that options such as ip=… are not read as shell assignments."""
    rows = text.split("\n")
    for listing in listings:
        for number in listing.rows:
            rows[number - 1] = ""
    return "\n".join(rows)


def _has_call(commands: Sequence[ShellCommand], subcommand: str) -> bool:
    """Whether one of the commands calls this subcommand of pcs, and has not failed."""
    return any(_subcommand(command) == subcommand and not command.line.has_failed for command in commands)


def _is_shown_by(listing: ConfigListing, command: ShellCommand) -> bool:
    """Whether a listing already has a command's effect. It does not show the attributes of nodes."""
    is_earlier = command.line.number < listing.first_line.number
    return is_earlier and not _subcommand(command).startswith("node ")


def _subcommand(command: ShellCommand) -> str:
    """The first two words of a call of pcs; empty for another program."""
    program, *arguments = command.words
    return " ".join(PcsCall.parse(arguments).words[:2]) if program == "pcs" else ""
