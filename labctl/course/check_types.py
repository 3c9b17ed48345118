"""The kinds of check that an exercise may use, with parameters; docs/writing-exercises.md explains them.

There are three sorts: judged from the probe's facts, asked with a command that changes nothing, and proofs,
which do something to a node (a reboot, a reload) and look again.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Annotated, Final, Literal

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from labctl.course.bilingual import Bilingual, NonEmpty
from labctl.description.sections import Frozen
from labctl.text import Text

ID: Final = r"[a-z][a-z0-9]*(-[a-z0-9]+)*"
CheckId = Annotated[str, Field(pattern=rf"^{ID}$", max_length=40, examples=["web-answers"])]
Nodes = Annotated[tuple[str, ...], Field(min_length=1)]


def _paths(value: object) -> object:
    """`on: node1` is short for a list of one."""
    return [value] if isinstance(value, str) else value


On = Annotated[Nodes, BeforeValidator(_paths)]
Names = Annotated[tuple[str, ...], BeforeValidator(_paths)]
Seconds = Annotated[int, Field(strict=True, ge=1, le=600)]
PortNumber = Annotated[int, Field(strict=True, ge=1, le=65535)]


def _pattern(value: str) -> str:
    try:
        re.compile(value)
    except re.error as error:
        raise ValueError(Text("is not a regular expression: {reason}", reason=error)) from None
    return value


Pattern = Annotated[str, AfterValidator(_pattern)]


class BaseCheck(Frozen):
    """What every check has.

    point: what should be so, as the learner reads it.  look: the command that shows more when it is
    not, {node} being the node in question.
    task: the number of the task that it belongs to.
    on: the nodes it looks at; all of the exercise's when left out.
    requires: checks of the same exercise without which this one is not tried.
    final: once it fails, only starting again helps, so the lab need not come to rest first.
    """

    id: CheckId
    point: Bilingual
    look: NonEmpty
    task: Annotated[int, Field(strict=True, ge=1)] | None = None
    on: On | None = None
    requires: tuple[CheckId, ...] = ()
    final: bool = False


class HostnameCheck(BaseCheck):
    """The node has its full name as host name."""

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
            raise ValueError(Text("needs active, enabled or both"))
        return self


class TimeSourceCheck(BaseCheck):
    """chronyd is synchronised to this node."""

    type: Literal["time"]
    server: str


class PcsHostsCheck(BaseCheck):
    """The node's pcs holds a token for each of these nodes."""

    type: Literal["pcs_hosts"]
    hosts: Nodes


class ClusterCheck(BaseCheck):
    """One quorate cluster of exactly these members, all online, with one DC."""

    type: Literal["cluster"]
    members: Nodes
    name: str | None = None


class QuorumCheck(BaseCheck):
    """Of nodes that may be cut off from each other, one group has quorum, and no other; a node may be off.

    members: so many nodes are in it.
    """

    type: Literal["quorum"]
    members: Annotated[int, Field(strict=True, ge=1)] | None = None


class LinksCheck(BaseCheck):
    """corosync uses these networks, in this order, and no others."""

    type: Literal["links"]
    networks: Nodes


class CibCheck(BaseCheck):
    """What an XPath finds in the live CIB: count elements exactly, or at least one.

    found: what a learner reads instead of the XPath and the count.
    """

    type: Literal["cib"]
    xpath: NonEmpty
    count: Annotated[int, Field(strict=True, ge=0)] | None = None
    found: Bilingual | None = None


class SchedulerCheck(BaseCheck):
    """What Pacemaker's scheduler would do with the live configuration; nothing of it is done.

    If: down: these nodes were lost.  stopped: these resources were.  failed: this one died where it runs.
    moved: this one were on each node in turn that may run it.  forget: options of these names were not set.
    Then: where: a resource runs on a node, `somewhere`, `nowhere`, or where another resource does.
    may, never: nodes that a resource may run on, or not.  prefers: the node where it scores most.
    scores: of a resource on nodes.  watched: these have a monitor operation that recurs.
    steps: what is done in this order, each as "web stop".
    A resource goes by its id, or by its agent's type, or by the value of a parameter, such as an address.
    found: what a learner reads instead of the difference.
    """

    type: Literal["scheduler"]
    down: Names = ()
    stopped: Names = ()
    failed: str | None = None
    moved: str | None = None
    forget: Names = ()
    where: Mapping[str, str] = Field(default_factory=dict)
    may: Mapping[str, On] = Field(default_factory=dict)
    never: Mapping[str, On] = Field(default_factory=dict)
    prefers: Mapping[str, str] = Field(default_factory=dict)
    watched: Names = ()
    scores: Mapping[str, Mapping[str, int | Literal["INFINITY", "-INFINITY"]]] = Field(default_factory=dict)
    steps: tuple[str, ...] = ()
    found: Bilingual | None = None

    @model_validator(mode="after")
    def _something(self) -> SchedulerCheck:
        wanted = (self.where, self.may, self.never, self.prefers, self.watched, self.scores, self.steps)
        if not any(wanted):
            raise ValueError(Text("needs where, may, never, prefers, watched, scores or steps"))
        return self


class CommandCheck(BaseCheck):
    """A command that changes nothing, run on each node; its output is compared.

    equals: the output, white space at the ends aside.  contains, lacks: text.
    matches: a regular expression that is found in it; a dot matches a line's end, too.
    found: what a learner reads instead of the output, which may be long.
    """

    type: Literal["command"]
    run: NonEmpty
    rc: Annotated[int, Field(strict=True, ge=0, le=255)] | None = 0
    equals: str | None = None
    contains: str | None = None
    lacks: str | None = None
    matches: Pattern | None = None
    found: Bilingual | None = None
    timeout: Seconds = 10


class LoginCheck(BaseCheck):
    """A user of one node can log in to each of the nodes with a key alone, under both names."""

    type: Literal["login"]
    source: str
    user: str = "root"


class PasswordCheck(BaseCheck):
    """A local user has this password, and it is not locked."""

    type: Literal["password"]
    user: NonEmpty
    password: NonEmpty


class PortCheck(BaseCheck):
    """A port answers another node, or does not. It gets a listener for that moment."""

    type: Literal["port"]
    source: str
    port: PortNumber
    protocol: Literal["tcp", "udp"] = "tcp"
    open: bool = True


class RestoredCheck(BaseCheck):
    """The lab has a snapshot of this name, and was last restored to it, after it was made."""

    type: Literal["restored"]
    snapshot: str


class Proof(BaseCheck):
    """A proof: reboot the nodes of `on` in order, or run a command there, and judge the checks again.

    moves: instead, a service moves through every node that may run it, and is judged on each.  It is a
    resource's id, or an address that one holds; on is then the node that asks the cluster.
    together: all nodes at once instead of one after the other.
    undo: what puts back what run may have lost.  timeout: of each of the two.
    found: what a learner reads when run fails; its own output follows in brackets.
    """

    type: Literal["again"]
    checks: Annotated[tuple[CheckId, ...], Field(min_length=1)]
    reboot: bool = False
    run: NonEmpty | None = None
    moves: NonEmpty | None = None
    together: bool = False
    undo: NonEmpty | None = None
    found: Bilingual | None = None
    timeout: Seconds = 60

    @model_validator(mode="after")
    def _one(self) -> Proof:
        if [self.reboot, self.run is not None, self.moves is not None].count(True) != 1:
            raise ValueError(Text("needs one of reboot: true, run and moves"))
        if self.found is not None and self.run is None:
            raise ValueError(Text("found needs run"))
        if not self.on:
            raise ValueError(Text("needs on: the nodes"))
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
    | LinksCheck
)
QueryCheck = CibCheck | SchedulerCheck | CommandCheck | LoginCheck | PasswordCheck | PortCheck | RestoredCheck
Check = Annotated[FactCheck | QueryCheck | Proof, Field(discriminator="type")]
