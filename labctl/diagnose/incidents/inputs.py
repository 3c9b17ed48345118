"""The files of a cluster, and the scheduler's inputs among them."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import tzinfo
from functools import cache
from typing import TYPE_CHECKING
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile, Cancelled, LabError
from labctl.base.text import Text
from labctl.diagnose.incidents.confirm import SchedulerVerdict, confirm
from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.nodes.fault_history import FaultHistory
from labctl.pacemaker.corosync_conf import CorosyncConf
from labctl.pacemaker.logs.records import LogSource

if TYPE_CHECKING:
    from labctl.diagnose.why.saved import SavedCluster  # slow to import

SAME_INPUT_SECONDS = 60.0  # from the time in an input until the scheduler logs its name
EARLY_LOG_SECONDS = 10.0  # by which the log's time may precede the time in the input
NamedInput = tuple[str, ET.Element]


@dataclass(frozen=True)
class ClusterFiles:
    """The logs and configuration of a cluster, from a report or from a running lab.

    read_input: a node's scheduler input by its path there, with a name for it; None if it is missing.
    load: runs the scheduler on one; None for an answer from the logs alone.
    """

    logs: Sequence[LogSource]
    read_input: Callable[[str, str], NamedInput | None]
    load: Callable[[ET.Element, str], SavedCluster] | None
    cib: ET.Element | None = None
    corosync: CorosyncConf | None = None
    zones: Mapping[str, tzinfo] = field(default_factory=dict)
    is_live: bool = False
    history: FaultHistory = field(default_factory=FaultHistory)


class SchedulerInputs:
    """The scheduler's inputs. Their numbers are reused, so each must have the time of its transition."""

    def __init__(self, files: ClusterFiles) -> None:
        self._files = files
        self._has_scheduler_failed = False
        self._cached_header = cache(self._read_header)
        self._last_opened: dict[str, SavedCluster] = {}  # at most one, by its name
        # Whether the time zone of the logs is known. The caller sets this once it has read them.
        self.has_zone = True
        self.notes: list[str] = []  # for the user: what limits the scheduler's answers

    def _read_header(self, host: str, path: str) -> tuple[str, float | None]:
        """Read a scheduler input's name in the report, and the Unix time at which the scheduler ran on it.

        The result is ("", None) if the input is missing. The time alone is None if the input states none.
        """
        named_input = self._files.read_input(host, path) if path else None
        if named_input is None:
            return "", None
        name, cib = named_input
        execution_date = cib.get("execution-date", "")
        return name, float(execution_date) if re.fullmatch("[0-9]{1,11}", execution_date) else None

    def time(self, host: str, path: str) -> float | None:
        """Return when the scheduler ran on a node's input, in UTC; None if that is unknown."""
        _, executed = self._cached_header(host, path)
        return executed

    def name(self, plan: LoggedPlan) -> str:
        """Return the name of a plan's input in the report; empty if the report does not have that input.

        Pacemaker reuses the file names, so the file counts only if its time fits that of the plan.
        """
        if plan.saved is None:  # no log line says in which file the plan's input was saved
            return ""
        name, executed_at = self._cached_header(plan.host, plan.saved.event.path)
        if executed_at is None or not self.has_zone:
            return ""  # the input states no time, or the logs' time zone is unknown
        log_delay = plan.written - executed_at  # from the scheduler's run until it logged the file's name
        is_of_this_plan = -EARLY_LOG_SECONDS <= log_delay <= SAME_INPUT_SECONDS
        return name if is_of_this_plan else ""

    def _open(self, plan: LoggedPlan) -> SavedCluster | None:
        """Load a plan's input for the scheduler; None if the input or the scheduler is not available."""
        load = self._files.load  # None if there is no scheduler to run
        if load is None or self._has_scheduler_failed or plan.saved is None:
            return None
        name = self.name(plan)
        if not name:
            return None
        if name not in self._last_opened:
            named_input = self._files.read_input(plan.host, plan.saved.event.path)
            if named_input is None:
                return None
            _, cib = named_input
            saved = load(cib, name)
            self._last_opened = {name: saved}  # only the last input is cached
            self.notes += [note for note in saved.notes if note not in self.notes]
        return self._last_opened[name]

    def verdict(self, draft: IncidentDraft) -> SchedulerVerdict:
        """Ask the scheduler about an incident.

        A rejected input becomes a finding of the verdict. If the scheduler cannot run at all, the verdict is
        empty, and the error is added to `notes`.
        """
        try:
            return confirm(draft, self._open)
        except Cancelled:
            raise
        except BadFile as error:
            return SchedulerVerdict(findings=[error.message])
        except LabError as error:
            self._has_scheduler_failed = True  # so that _open() does not try it for further incidents
            self.notes.append(
                Text("The scheduler could not confirm the causes: {error}", error=error.message)
            )
            return SchedulerVerdict()
