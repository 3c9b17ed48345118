"""Quotes what the servers behind a failed check, and their agents, have logged."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from typing import Final

from labctl.base.log_quotation import quote_log
from labctl.base.text import Text
from labctl.course.causes.shown import ClusterReport, clauses_of
from labctl.course.causes.work import StudentWork
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.failing_starts import failing_starts, server_log
from labctl.course.checks.quoting import quoted
from labctl.course.environment import ExerciseEnv
from labctl.diagnose.checks.failed_actions import failed_operations
from labctl.diagnose.checks.listening import programs_of
from labctl.diagnose.checks.resource_state import find_instances, is_up
from labctl.diagnose.checks.result import in_node
from labctl.diagnose.checks.roster import Roster
from labctl.diagnose.failure_causes import systemd_unit
from labctl.diagnose.server_logs import ServerLog
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.status import ClusterView, Resource

MAX_SERVERS: Final = 2
CONFIGURATION_DIRECTORY: Final = "/etc/"


class ServiceLogs:
    """Reads the logs of one cluster's resources, each at most once."""

    def __init__(
        self, env: ExerciseEnv, observed: ExerciseFacts, roster: Roster, view: ClusterView, work: StudentWork
    ) -> None:
        self._env, self._observed, self._roster, self._view, self._work = env, observed, roster, view, work
        self._of_running: dict[Resource, list[ServerLog]] = {}

    def service_of(self, primitives: Collection[str]) -> set[str]:
        """Return these primitives with the rest of their groups, and those that run at their address."""
        tops = {instance.top for name in primitives for instance in find_instances(self._view, name)}
        members = {primitive_of(resource.id) for resource in self._view.resources if resource.top in tops}
        for facts in self._observed.facts_by_responding_node.values():
            for address in facts.addresses:
                if address.resource in primitives:
                    members |= address.companions
        return members

    @cached_property
    def down(self) -> list[ServerLog]:
        """The logs of the starts that do not finish, and of the failed actions that keep a resource down."""
        starts = failing_starts(self._env, self._observed)
        logs = {
            start.resource: start.log
            for start in starts
            if start.log and start.log.machine in self._roster.machines
        }
        retried = {start.resource for start in starts}
        for operation in failed_operations(self._view) if self._view.quorate else ():
            is_down = operation.is_down or operation.resource in retried
            instances = find_instances(self._view, operation.resource)
            is_read = operation.resource in logs or len(logs) >= MAX_SERVERS
            if not is_down or not instances or operation.of_fence_device or is_read:
                continue
            failure = max(operation.failures, key=lambda failure: failure.at)
            machine = self._roster.machine_of(failure.node) or ""
            if log := server_log(self._env, self._observed, machine, instances[0], failure):
                logs[log.resource] = log
        return list(logs.values())

    def running(self, primitives: Collection[str]) -> list[ServerLog]:
        """Return the errors that the running servers among these have logged since the checks began."""
        servers = [
            resource
            for resource in self._view.resources
            if primitive_of(resource.id) in primitives and is_up(resource) and _is_server(resource)
        ]
        for server in servers:
            if server not in self._of_running:
                self._of_running[server] = list(self._logs_during_checks(server))
        return [log for server in servers for log in self._of_running[server] if log.errors][:MAX_SERVERS]

    def _logs_during_checks(self, server: Resource) -> Iterator[ServerLog]:
        for machine in map(self._roster.machine_of, server.nodes):
            if machine and (facts := self._observed.facts_by_responding_node.get(machine)):
                min_seconds_ahead, _ = facts.clock
                since = self._observed.began + min(min_seconds_ahead, 0.0)
                if log := server_log(self._env, self._observed, machine, server, since):
                    yield log

    def added_to(self, reports: Sequence[ClusterReport], logs: Sequence[ServerLog]) -> list[ClusterReport]:
        """Return the reports followed by the logs' errors, all with the command that prints those."""
        known = "\n".join(clauses_of(reports))
        added = [self._report_of(log, known) for log in logs]
        command = next((report.command for report in added if report.command), "")
        with_command = [report._replace(command=command or report.command) for report in reports]
        return [*with_command, *(report for report in added if report.clauses)]

    def _report_of(self, log: ServerLog, known: str) -> ClusterReport:
        """Quote those of a log's errors that are not part of the text `known`."""
        if not log.errors:
            return ClusterReport([_discarded(log)] if log.discarded_by else [])
        best = max(log.errors, key=lambda error: error.rank)
        command = in_node(log.machine, *best.argv)
        if changed := self._changed_after(log):
            text = Text("{resource} has not been started on {node} since {path} was changed")
            words = {"resource": log.resource, "node": log.machine, "path": quoted(changed)}
            return ClusterReport([text.with_values(**words)], command)
        clauses: list[str] = [
            Text(
                "{source} on {node}: {line}", source=quoted(error.source), node=log.machine, line=quoted(line)
            )
            for error in log.errors
            if (line := quote_log(error.words)) not in known
        ]
        return ClusterReport([*clauses, _discarded(log)] if log.discarded_by else clauses, command)

    def _changed_after(self, log: ServerLog) -> str:
        """Return the configuration file that was last changed, if that was after all errors of a log."""
        work = self._work.nodes.get(log.machine)
        logged = max(error.at for error in log.errors) + 1  # many logs have only whole seconds
        later = [
            file
            for file in (work.files.values() if work else ())
            if file.path.startswith(CONFIGURATION_DIRECTORY) and file.lines and file.modified > logged
        ]
        return max(later, key=lambda file: file.modified).path if later else ""


def _is_server(resource: Resource) -> bool:
    return bool(programs_of(resource.agent) or systemd_unit(resource.agent))


def _discarded(log: ServerLog) -> Text:
    return Text(
        "the server's own log is discarded, because {option} is /dev/null; `{command}` keeps that of its"
        " next start",
        option=log.discarded_by,
        command=f"pcs resource update {log.resource} {log.discarded_by}=/var/log/{log.resource}.log",
    )
