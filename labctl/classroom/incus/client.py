"""Calls Incus through its own client, which has the remotes and their certificates.

Paths and keys are those of Incus 6.0's REST API (doc/rest-api.yaml).
"""

from __future__ import annotations

import contextlib
import json
import re
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal
from urllib.parse import urlencode, urlsplit

from labctl.base import run
from labctl.base.context import cancellation
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, HostLacks, TimedOut
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.classroom.record import IncusSettings

PROGRAM = "incus"
FEW = 3
QUICK_SECONDS, ANSWER_SECONDS = 3.0, 10.0
QUERY_SECONDS = 90.0  # a query waits for a dead member until the cluster has marked it as offline
CHANGE_SECONDS, WORK_SECONDS = 600.0, 3600.0
DEFAULT_OFFLINE_SECONDS = 20
STANDALONE = "none"  # the location of an instance on a server that is in no cluster
FULL = re.compile(r"no space left|quota exceeded|out of space|reached maximum", re.IGNORECASE)
# A member that has returned counts as online one heartbeat before the others forward requests to it
# (EventListenerWait in Incus's internal/server/cluster/events.go).
NOT_FORWARDED = re.compile(r"Missing event connection|Server isn't ready yet")
RECONNECT_SECONDS = 45.0
EXIT_STATUS = re.compile(r"^: exit status \d+$", re.MULTILINE)  # follows the output of a QEMU that has failed
OWNER_KEY = "user.labctl.class"

State = Literal["running", "stopped", "silent"]


@dataclass(frozen=True)
class ListedInstance:
    """An instance as Incus lists it.

    state: "silent" if its member does not answer. Incus then lists only its name and its member.
    owner: the class that has created it, if any.
    """

    name: str
    member: str
    state: State
    owner: str | None


class Incus:
    """The client for a class's Incus project. It is thread-safe.

    Its methods raise HostLacks, ActionFailed and TimedOut.
    """

    def __init__(self, settings: IncusSettings) -> None:
        self.settings = settings
        self._remote: str | None = None

    def connect(self) -> dict[str, Any]:
        """Select a remote that answers and trusts this client, and return its server's description.

        The remote that was selected before is tried first. Raises HostLacks if none can be used.
        """
        if not shutil.which(PROGRAM):
            raise HostLacks(
                Text("The program {program} is not installed.", program=PROGRAM),
                fix=Text("install Incus's client; docs/how-to/class-incus.md shows how"),
                code="incus.client_missing",
            )
        reasons = []
        for remote in sorted(self.settings.remote, key=lambda candidate: candidate != self._remote):
            try:
                answer = run.run([PROGRAM, "query", f"{remote}:/1.0"], timeout=ANSWER_SECONDS, check=False)
            except TimedOut:
                reasons.append(f"{remote}: no answer within {ANSWER_SECONDS:.0f} s")
                continue
            server = json.loads(answer.stdout) if answer.ok else {}
            if server.get("auth") == "trusted":
                self._remote = remote
                return dict(server)
            reasons.append(f"{remote}: {answer.stderr.strip() or 'this client is not trusted'}")
        raise HostLacks(
            Text("Cannot reach Incus at {remotes}.", remotes=", ".join(self.settings.remote)),
            details="\n".join(reasons),
            fix=Text("check `sudo incus remote list`, or name another member with `class up --incus REMOTE`"),
            code="incus.unreachable",
        )

    def command(self, *words: str | Path) -> tuple[list[str | Path], dict[str, str]]:
        """The argv and the environment of a command for the class's project."""
        return [PROGRAM, "--quiet", "--project", self.settings.project, *words], self._environment()

    def __call__(self, *words: str | Path, stdin: str | Path | None = None) -> str:
        argv, env = self.command(*words)
        return _output(argv, env, WORK_SECONDS, stdin)

    def get(self, path: str, timeout: float = QUERY_SECONDS, **query: str | int | None) -> Any:
        answer = self._query([self._url(path, **query)], timeout)
        return json.loads(answer or "{}")  # the client prints nothing for an empty object

    def change(self, method: str, path: str, **data: object) -> None:
        """Send a request that changes something, and wait for its operation to end.

        This uses `incus query --wait`. Commands such as `incus start` wait for an event instead, which is
        lost if the cluster member has only just come back online.
        """
        self._query(
            ["--wait", "--request", method, "--data", json.dumps(data), self._url(path)], CHANGE_SECONDS
        )

    def _url(self, path: str, **query: str | int | None) -> str:
        given = {key: value for key, value in query.items() if value not in (None, STANDALONE)}
        return f"/1.0/{path}?{urlencode({**given, 'project': self.settings.project})}"

    def _query(self, words: list[str], timeout: float) -> str:
        return _output([PROGRAM, "query", *words], self._environment(), timeout)

    def members(self) -> dict[str, str]:
        """Select a remote, and return each cluster member's status: Online, Offline, Evacuated or Blocked."""
        server = self.connect()["environment"]
        if not server["server_clustered"]:
            return {STANDALONE: "Online"}

        def plausible_statuses() -> dict[str, str] | None:
            """Return the statuses, or None while even the member that answers is listed as offline.

            The leader records the heartbeats, so after the leader's death every member seems to be offline.
            """
            statuses = {
                member["server_name"]: member["status"] for member in self.get("cluster/members", recursion=1)
            }
            return statuses if statuses[server["server_name"]] != "Offline" else None

        what = Text("the Incus cluster to elect a leader")
        return wait_until(
            what,
            plausible_statuses,
            timeout=Deadline.fixed(QUERY_SECONDS),
            every=2,
            fix="sudo incus cluster list",
        )

    def offline_seconds(self) -> float:
        """Return how long a member may be silent before it counts as offline.

        The leader sends each member at least one heartbeat in that time.
        """
        return float(self.connect()["config"].get("cluster.offline_threshold", DEFAULT_OFFLINE_SECONDS))

    def instances(self, prefix: str) -> dict[str, ListedInstance]:
        """Return the instances whose names begin with the prefix, by name."""
        names = [name for name in map(_last_part, self.get("instances")) if name.startswith(prefix)]
        # A few instances are queried one by one: listing all of them for each student takes quadratic time.
        if len(names) <= FEW:
            # The query fails if the instance's cluster member does not answer. The full list below works
            # even then.
            with contextlib.suppress(ActionFailed):
                return {
                    name: _listed_instance(self.get(f"instances/{name}", QUICK_SECONDS)) for name in names
                }
        listed = self.get("instances", recursion=1)
        return {
            instance["name"]: _listed_instance(instance)
            for instance in listed
            if instance["name"].startswith(prefix)
        }

    def snapshots(self, instance: str) -> list[str]:
        return [_last_part(url) for url in self.get(f"instances/{instance}/snapshots")]

    def wait_until_idle(self, prefix: str) -> None:
        """Wait until Incus runs no operation on an instance whose name begins with the prefix.

        Such an operation may be left from an earlier command: Incus continues it after its client is killed.
        """

        def is_idle() -> bool:
            return not any(
                _last_part(url).startswith(prefix)
                for operation in self.get("operations", recursion=1).get("running", ())
                if operation["class"] == "task"
                for url in (operation["resources"] or {}).get("instances", ())
            )

        what = Text("Incus to finish its work on {instances}", instances=f"{prefix}*")
        deadline = Deadline.fixed(WORK_SECONDS)
        wait_until(what, is_idle, timeout=deadline, every=1, at_most=10, fix="sudo incus operation list")

    def _environment(self) -> dict[str, str]:
        if self._remote is None:
            self.connect()
        return {"INCUS_REMOTE": self._remote or ""}


def _listed_instance(listed: dict[str, Any]) -> ListedInstance:
    """Convert an instance from Incus's JSON. It has no `config` if its member does not answer."""
    name = listed["name"]
    member = listed["location"] or STANDALONE
    config = listed["config"]
    if config is None:
        return ListedInstance(name, member, "silent", owner=None)
    state: State = "running" if listed["status"] == "Running" else "stopped"
    return ListedInstance(name, member, state, config.get(OWNER_KEY))


def _last_part(url: str) -> str:
    return urlsplit(url).path.rpartition("/")[2]


def _output(
    argv: Sequence[str | Path], env: Mapping[str, str], timeout: float, stdin: str | Path | None = None
) -> str:
    """Run Incus's client, and return its output. Raises HostLacks, ActionFailed, TimedOut.

    For a short time after a member has come back online, the cluster cannot forward commands to it. Such a
    command is repeated, unless the timeout is so short that the caller wants a quick answer.
    """
    deadline = Deadline.fixed(RECONNECT_SECONDS if timeout > QUICK_SECONDS else 0)
    while True:
        result = run.run(argv, timeout=timeout, check=False, stdin=stdin, env=env)
        if result.ok or not NOT_FORWARDED.search(result.stderr) or deadline.expired:
            break
        cancellation().sleep(2)
    if result.ok:
        return result.stdout
    error_lines = EXIT_STATUS.sub("", result.stderr).strip().splitlines()
    last_line = error_lines[-1] if error_lines else ""
    reason = last_line.removeprefix("Error: ")[:500]
    if FULL.search(result.stderr):
        raise HostLacks(
            Text("Incus is full: {reason}", reason=reason),
            details=result.describe(),
            fix=Text("enlarge the storage pool or the project's limits, then run the command again"),
            code="incus.full",
        )
    raise ActionFailed(
        Text("Incus reported an error: {reason}", reason=reason),
        details=result.describe(),
        code="incus.failed",
    )
