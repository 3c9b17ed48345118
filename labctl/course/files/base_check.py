"""What every check type declares, and the types of its fields."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Annotated, Any, ClassVar, Final

from pydantic import AfterValidator, BeforeValidator, Field

from labctl.base.text import Text
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.course.files.roles import Role, field_roles, texts_with_role
from labctl.labfile.sections import Frozen


def _as_list(value: object) -> object:
    """`on: node1` is short for `on: [node1]`."""
    return [value] if isinstance(value, str) else value


def _compiling(pattern: str) -> str:
    try:
        re.compile(pattern)
    except re.error as error:
        raise ValueError(Text("is not a regular expression: {reason}", reason=error)) from None
    return pattern


ID: Final = r"[a-z][a-z0-9]*(-[a-z0-9]+)*"
AT_LEAST_ONE: Final = Field(min_length=1)
ONE_OR_LIST: Final = BeforeValidator(_as_list)
COMPILES: Final = AfterValidator(_compiling)
# Pacemaker 2.1.5 sends a line break as a backslash and an n (crm_xml_escape), and then matches nothing.
ON_ONE_LINE: Final = AfterValidator(lambda xpath: re.sub(r"[\t\r\n]", " ", xpath).strip())

Count = Annotated[int, Field(strict=True, ge=1)]
Seconds = Annotated[int, Field(strict=True, ge=1, le=600)]
CheckId = Annotated[str, Field(pattern=rf"^{ID}$", max_length=40, examples=["web-answers"])]
EarlierCheck = Annotated[CheckId, Role.CHECK]
Node = Annotated[str, Role.NODE]
Nodes = Annotated[tuple[Node, ...], AT_LEAST_ONE]
On = Annotated[Nodes, ONE_OR_LIST]
LabNode = Annotated[str, Role.LAB_NODE]
Networks = Annotated[tuple[Annotated[str, Role.NETWORK], ...], AT_LEAST_ONE]
Units = Annotated[tuple[Annotated[str, Role.UNIT], ...], AT_LEAST_ONE]
ShellCommand = Annotated[NonEmpty, Role.COMMAND]
Value = Annotated[str, Role.VALUE]
NonEmptyValue = Annotated[NonEmpty, Role.VALUE]
Values = Annotated[tuple[Value, ...], ONE_OR_LIST]
Pattern = Annotated[Value, COMPILES]
Verbatim = Annotated[str, Role.VERBATIM]
Names = Annotated[tuple[Verbatim, ...], ONE_OR_LIST]


class BaseCheck(Frozen):
    """A check. Each subclass is the only declaration of its type: everything else reads it.

    Its fields are the keys in an exercise file, and each string in them has a Role. Every type has these:

    point: the expected state, as shown to the learner.
    look: a command that shows more after a failure; {node} is the affected node.
    task: the number of the task that it belongs to.
    on: the nodes to check; by default all nodes of the exercise.
    requires: checks that must pass first, or this one is skipped.
    final: waiting cannot end a failure, so grading does not wait for the lab to become stable.

    Its class attributes say how it is judged, and where the cause of a failure is looked for:

    evaluator: MODULE.FUNCTION in labctl/course/checks/, with a decorator of evaluator.py there.
    needs_events: it reads the journals, in which the exercise's start must therefore be marked.
    finding_is_cause: it compares a single fact, so a failure needs no search in the student's files.
    uses_service: it makes a service do something, so the service's log may explain a failure.
    starts_services: many of them warn at every start, so only their errors count.
    depends_on_resources: a stopped or misplaced resource may explain a failure.
    point_names_place: if its point names one resource and one node, the resource must run there.
    needs_movable_resources: a ban that leaves a resource no other node fails it.
    topics: words that it is about, besides those in its keys.
    """

    evaluator: ClassVar[str]
    needs_events: ClassVar[bool] = False
    finding_is_cause: ClassVar[bool] = True
    uses_service: ClassVar[bool] = False
    starts_services: ClassVar[bool] = False
    depends_on_resources: ClassVar[bool] = False
    point_names_place: ClassVar[bool] = False
    needs_movable_resources: ClassVar[bool] = False
    topics: ClassVar[tuple[str, ...]] = ()

    id: Annotated[CheckId, Role.VERBATIM]
    point: Bilingual
    look: Annotated[NonEmpty, Role.MESSAGE]
    task: Count | None = None
    on: On | None = None
    requires: tuple[EarlierCheck, ...] = ()
    final: bool = False

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: Any) -> None:
        """Reject a type that has a string without a role."""
        super().__pydantic_init_subclass__(**kwargs)
        field_roles(cls)

    @property
    def prerequisites(self) -> list[str]:
        """The ids of the checks that must pass before this one is evaluated."""
        return texts_with_role(self, Role.CHECK)

    @property
    def time_server(self) -> str | None:
        """The node with which chronyd must be synchronised, which takes some seconds after its start."""
        return None

    @property
    def needed_units(self) -> tuple[str, ...]:
        """The logical names of the systemd units that must be active. The log of a failed one is quoted."""
        return ()

    @property
    def judges_live_configuration(self) -> bool:
        """Whether the reasons for which the live cluster has stopped a resource also hold for this check."""
        return True

    @property
    def expected_places(self) -> Mapping[str, Sequence[str]]:
        """By the name of a resource, where its keys require it to be able to run."""
        return {}

    def tested_constraint(self, nodes: Collection[str]) -> str:  # noqa: ARG002 - for subclasses
        """Return the CIB's tag for the kind of constraint that it tests, or "". nodes: those of the lab."""
        return ""
