"""The check types of an exercise file (docs/reference/exercise-file.md).

A fact check is evaluated on the probe's facts. A query check runs a read-only command. A proof disturbs the
lab, e.g. by a reboot, and then repeats other checks.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from operator import not_
from typing import Annotated, Final, Literal, get_args

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from labctl.base.text import Text
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.labfile.sections import Frozen
from labctl.labfile.values import Port

ID: Final = r"[a-z][a-z0-9]*(-[a-z0-9]+)*"
CheckId = Annotated[str, Field(pattern=rf"^{ID}$", max_length=40, examples=["web-answers"])]
Nodes = Annotated[tuple[str, ...], Field(min_length=1)]


def _as_list(value: object) -> object:
    """`on: node1` is short for `on: [node1]`."""
    return [value] if isinstance(value, str) else value


On = Annotated[Nodes, BeforeValidator(_as_list)]
Names = Annotated[tuple[str, ...], BeforeValidator(_as_list)]
# Pacemaker 2.1.5 sends a line break as a backslash and an n (crm_xml_escape), and then matches nothing.
ON_ONE_LINE: Final = AfterValidator(lambda xpath: re.sub(r"[\t\r\n]", " ", xpath).strip())
Seconds = Annotated[int, Field(strict=True, ge=1, le=600)]


def _pattern(value: str) -> str:
    try:
        re.compile(value)
    except re.error as error:
        raise ValueError(Text("is not a regular expression: {reason}", reason=error)) from None
    return value


COMPILES: Final = AfterValidator(_pattern)
Pattern = Annotated[str, COMPILES]


class BaseCheck(Frozen):
    """The keys of every check.

    point: the expected state, as shown to the learner.
    look: a command that shows more after a failure; {node} is the affected node.
    task: the number of the task that it belongs to.
    on: the nodes to check; by default all nodes of the exercise.
    requires: checks that must pass first, or this one is skipped.
    final: waiting cannot end a failure, so grading does not wait for the lab to become stable.
    """

    id: CheckId
    point: Bilingual
    look: NonEmpty
    task: Annotated[int, Field(strict=True, ge=1)] | None = None
    on: On | None = None
    requires: tuple[CheckId, ...] = ()
    final: bool = False


class HostnameCheck(BaseCheck):
    """The node's hostname is its fully qualified name."""

    type: Literal["hostname"]


class ResolveCheck(BaseCheck):
    """The node resolves every node of the exercise by each of its names; reach: and can ping it."""

    type: Literal["resolve"]
    reach: bool = True


class AddressCheck(BaseCheck):
    """The node's interfaces in these networks have the lab's addresses."""

    type: Literal["address"]
    networks: Nodes


class UnitCheck(BaseCheck):
    """systemd units by their logical names; enabled: whether they start at the next boot."""

    type: Literal["unit"]
    units: Nodes
    active: bool | None = None
    enabled: bool | None = None

    @model_validator(mode="after")
    def _something(self) -> UnitCheck:
        if self.active is None and self.enabled is None:
            raise ValueError(Text("requires the key `active`, `enabled` or both"))
        return self


class TimeSourceCheck(BaseCheck):
    """chronyd is synchronised to this node."""

    type: Literal["time"]
    server: str


class PcsHostsCheck(BaseCheck):
    """The node's pcs holds a token for each of these nodes. found: shown instead of the difference."""

    type: Literal["pcs_hosts"]
    hosts: Nodes
    found: Bilingual | None = None


class ClusterCheck(BaseCheck):
    """One quorate cluster of exactly these members, all online, with one DC.

    found: shown instead of the difference.
    """

    type: Literal["cluster"]
    members: Nodes
    name: str | None = None
    found: Bilingual | None = None


class QuorumCheck(BaseCheck):
    """Exactly one partition has quorum; nodes may be off.

    members: the required size of that partition.
    """

    type: Literal["quorum"]
    members: Annotated[int, Field(strict=True, ge=1)] | None = None


class FencingCheck(BaseCheck):
    """In each cluster that runs on the nodes, fencing is enabled and no-quorum-policy is not `ignore`.

    allow_disabled: only the policy is checked, for a cluster that need not have fence devices.
    """

    type: Literal["fencing"]
    allow_disabled: bool = False


class LinksCheck(BaseCheck):
    """corosync uses these networks, in this order, and no others."""

    type: Literal["links"]
    networks: Nodes


class CibCheck(BaseCheck):
    """An XPath matches exactly `count` elements of the live CIB, or by default at least one.

    effective: match the effective configuration (labctl.pacemaker.cib.effective) instead.
    found: shown instead of the default failure message.
    """

    type: Literal["cib"]
    effective: bool = Field(default=False, exclude_if=not_)
    xpath: Annotated[NonEmpty, ON_ONE_LINE]
    count: Annotated[int, Field(strict=True, ge=0)] | None = None
    found: Bilingual | None = None


class SchedulerCheck(BaseCheck):
    """Pacemaker's scheduler, run on a copy of the CIB, gives the expected result.

    Conditions: `down` (nodes are lost), `stopped` (resources), `failed` (a resource fails where it runs),
    `moved` (a resource runs on each eligible node in turn), `forget` (options are unset).
    With `down_count`, each choice of so many nodes of `down` is lost in turn.
    Expectations: `where` (a node, another resource, `somewhere` or `nowhere`), `may` and `never` (eligible
    nodes), `prefers` (the node with the highest score), `scores`, `watched` (has a recurring monitor),
    `every` (has one of so many seconds), `restarts` (is started again after a failure), `steps` (actions in
    order, such as "web stop").
    A resource is named by its id, its agent type, or the value of a parameter such as an address.
    found: shown instead of the default failure message.
    """

    type: Literal["scheduler"]
    down: Names = ()
    down_count: Annotated[int, Field(strict=True, ge=1)] | None = None
    stopped: Names = ()
    failed: str | None = None
    moved: str | None = None
    forget: Names = ()
    where: Mapping[str, str] = Field(default_factory=dict)
    may: Mapping[str, On] = Field(default_factory=dict)
    never: Mapping[str, On] = Field(default_factory=dict)
    prefers: Mapping[str, str] = Field(default_factory=dict)
    watched: Names = ()
    every: Mapping[str, Annotated[int, Field(strict=True, ge=1)]] = Field(default_factory=dict)
    restarts: Names = ()
    scores: Mapping[str, Mapping[str, int | Literal["INFINITY", "-INFINITY"]]] = Field(default_factory=dict)
    steps: tuple[str, ...] = ()
    found: Bilingual | None = None

    def renamed(self, rename: Callable[[str], str]) -> SchedulerCheck:
        """The check with a function applied to the names of its resources."""
        update: dict[str, object] = {
            "where": {rename(name): rename(place) for name, place in self.where.items()},
            "failed": self.failed and rename(self.failed),
            "moved": self.moved and rename(self.moved),
        }
        for key in ("stopped", "watched", "restarts"):
            update[key] = tuple(map(rename, getattr(self, key)))
        for key in ("may", "never", "prefers", "scores", "every"):
            update[key] = {rename(name): value for name, value in getattr(self, key).items()}
        return self.model_copy(update=update)

    @model_validator(mode="after")
    def _something(self) -> SchedulerCheck:
        wanted = (self.where, self.may, self.never, self.prefers, self.watched, self.scores, self.steps)
        if not any((*wanted, self.every, self.restarts)):
            keys = "where, may, never, prefers, watched, every, restarts, scores, steps"
            raise ValueError(Text("requires at least one of these keys: {keys}", keys=keys))
        if (self.down_count or 0) > len(self.down):
            raise ValueError(Text("`down_count` is larger than the number of nodes in `down`"))
        return self


class CommandCheck(BaseCheck):
    """A read-only command has the expected exit code and output on each node.

    equals: the whole output, stripped.  contains, lacks: a substring.
    matches: a regular expression to search for; a dot also matches a newline.
    found: shown instead of the output, which may be long, unless the command ends with `problem`.
    any: one node on which it passes is enough.
    """

    type: Literal["command"]
    run: NonEmpty
    rc: Annotated[int, Field(strict=True, ge=0, le=255)] | None = 0
    equals: str | None = None
    contains: str | None = None
    lacks: str | None = None
    matches: Pattern | None = None
    found: Bilingual | None = None
    any: bool = False
    timeout: Seconds = 10


ResourceEvent = Literal["started", "stopped", "promoted", "demoted", "failed"]
NodeEvent = Literal["fenced", "left", "joined", "quorum-lost"]


class EventPattern(Frozen):
    """Selects events from the journals.

    node: any of these.  running: this resource was active on that node at that moment.
    program, matches: of a `logged` event, the journal's identifier and a regular expression for the message.
    """

    event: Literal[ResourceEvent, NodeEvent, "logged"]
    resource: NonEmpty | None = None
    node: Names = ()
    running: NonEmpty | None = None
    program: Annotated[str, Field(pattern=r"^[\w-]+$", examples=["systemd"])] | None = None
    matches: Pattern | None = None

    @model_validator(mode="after")
    def _keys_fit_the_event(self) -> EventPattern:
        logged = self.event == "logged"
        if logged and not (self.program and self.matches):
            raise ValueError(Text("the event `logged` requires the keys `program` and `matches`"))
        allowed = {"resource": self.event in get_args(ResourceEvent), "program": logged, "matches": logged}
        for key, fits in allowed.items():
            if getattr(self, key) is not None and not fits:
                raise ValueError(Text("the event `{event}` has no key `{key}`", event=self.event, key=key))
        return self


class EventsCheck(BaseCheck):
    """Since the exercise's start, the journals show the events of `happened`, in this order.

    never: these do not occur, counted from the latest occurrence of `happened` if that is given.
    found: shown instead of the default failure message.
    """

    type: Literal["events"]
    happened: tuple[EventPattern, ...] = ()
    never: tuple[EventPattern, ...] = ()
    found: Bilingual | None = None

    @model_validator(mode="after")
    def _something(self) -> EventsCheck:
        if not self.happened and not self.never:
            raise ValueError(Text("requires at least one of these keys: {keys}", keys="happened, never"))
        return self


class LoginCheck(BaseCheck):
    """Key-based login from `source` works to each node, by its short and its full name."""

    type: Literal["login"]
    source: str
    user: str = "root"


class PasswordCheck(BaseCheck):
    """A local user has this password, and it is not locked."""

    type: Literal["password"]
    user: NonEmpty
    password: NonEmpty


class PortCheck(BaseCheck):
    """A port is reachable from another node, or is not. It needs no service."""

    type: Literal["port"]
    source: str
    port: Port
    protocol: Literal["tcp", "udp"] = "tcp"
    open: bool = True


class RestoredCheck(BaseCheck):
    """This snapshot exists, and is the last one restored since it was taken.

    only_exists: it need not have been restored.
    """

    type: Literal["restored"]
    snapshot: str
    only_exists: bool = False


class IntactCheck(BaseCheck):
    """What worked at the exercise's start still works, and is still protected and monitored.

    ignore: what the tasks change: a node or resource, an aspect (checks/intact.py), or "ASPECT NAME".
    only: the opposite of `ignore`, for one part of an exam.
    strict: what the learner has built or repaired must be protected and monitored, too.
    """

    type: Literal["intact"]
    ignore: Names = ()
    only: Names = ()
    strict: bool = False
    id: CheckId = "intact"
    point: Bilingual = Bilingual(
        en="What worked at the start still works, and nothing is left unprotected or unmonitored",
        ko="처음에 동작하던 것이 여전히 동작하고, 보호나 감시가 빠진 곳이 없습니다",
    )
    look: NonEmpty = "labctl exec {node} -- pcs status --full"


class ExerciseService(Frozen):
    """A service as its clients see it. The commands run on the client's node.

    address: names the resource that clients connect to.
    parts: the resources that it needs on the same node; by default the other members of its group.
    read: succeeds if the service answers, and prints the stored numbers.
    write: reads numbers from stdin, stores each, and prints it once the service has confirmed that.
    remove: deletes the stored numbers.
    """

    address: NonEmpty
    parts: Names = ()
    read: NonEmpty
    write: NonEmpty | None = None
    remove: NonEmpty | None = None

    @model_validator(mode="after")
    def _removes_what_it_writes(self) -> ExerciseService:
        if (self.write is None) != (self.remove is None):
            raise ValueError(Text("requires both `write` and `remove`, or neither"))
        return self

    @property
    def commands(self) -> dict[str, str]:
        """By key."""
        commands = {"read": self.read, "write": self.write, "remove": self.remove}
        return {key: command for key, command in commands.items() if command}


class Proof(BaseCheck):
    """Reboot the nodes of `on`, or run a command on them, then repeat `checks`.

    moves: instead, move a service (a resource id or address) through every eligible node and repeat the
    checks on each. `on` is then the node that runs the cluster commands.
    service: instead, judge this service on every eligible node; `on` is its client.
    failover: judge the service after one such fault of its node, during which the client keeps working.
    together: all nodes at once instead of in sequence.
    undo: reverts the effects of `run`.  timeout: for each of the two.
    found: shown if `run` fails, followed by its own message.
    """

    type: Literal["again"]
    checks: Annotated[tuple[CheckId, ...], Field(min_length=1)]
    reboot: bool = False
    run: NonEmpty | None = None
    moves: NonEmpty | None = None
    service: ExerciseService | None = Field(default=None, exclude_if=not_)
    failover: Literal["fencing", "standby"] | None = Field(default=None, exclude_if=not_)
    together: bool = False
    undo: NonEmpty | None = None
    found: Bilingual | None = None
    timeout: Seconds = 60

    @model_validator(mode="after")
    def _one(self) -> Proof:
        if sum(map(bool, [self.reboot, self.run, self.moves, self.service])) != 1:
            keys = "`reboot: true`, `run`, `script`, `moves`, `service`"
            raise ValueError(Text("requires exactly one of these keys: {keys}", keys=keys))
        if self.failover and not self.service:
            raise ValueError(Text("`failover` requires `service`"))
        if self.service and len(self.on or ()) > 1:
            raise ValueError(Text("with `service`, the key `on` names one node, the client"))
        if self.found is not None and self.run is None:
            raise ValueError(Text("`found` requires `run` or `script`"))
        if not self.on:
            raise ValueError(Text("requires the key `on`, which lists the nodes to check"))
        return self


FactCheck = (
    HostnameCheck
    | ResolveCheck
    | AddressCheck
    | UnitCheck
    | TimeSourceCheck
    | PcsHostsCheck
    | ClusterCheck
    | QuorumCheck
    | FencingCheck
    | LinksCheck
)
QueryCheck = (
    CibCheck
    | SchedulerCheck
    | CommandCheck
    | EventsCheck
    | IntactCheck
    | LoginCheck
    | PasswordCheck
    | PortCheck
    | RestoredCheck
)
Check = Annotated[FactCheck | QueryCheck | Proof, Field(discriminator="type")]
