"""An incident as `why` reports it (docs/reference/json.md). Times are ISO 8601."""

from __future__ import annotations

from pydantic import Field

from labctl.base.result_model import Message, Result


class IncidentCause(Result):
    """The first cause that the files show, or the code "unknown"."""

    code: str
    message: Message
    resource: str = Field(description="Empty if it is about a node.")
    node: str = Field(description="Empty if it is about no single node.")


class Consequence(Result):
    time: str
    kind: str
    resource: str
    node: str
    message: Message


class Downtime(Result):
    """A time in which a resource ran nowhere, or was promoted nowhere."""

    resource: str
    promoted: bool = Field(description="Whether only the promoted role was missing.")
    start: str
    end: str | None = Field(description="Null if the logs show no end.")
    seconds: float | None
    exact: bool = Field(description="If false, it may have ended earlier, on a node without a log.")
    message: Message


class Evidence(Result):
    """A line of a log, with passwords masked."""

    file: str
    line: int = Field(description="Counted from 1, in the decompressed file.")
    node: str
    text: str


class SavedTransition(Result):
    number: int
    node: str = Field(description="The DC.")
    file: str = Field(description="Its scheduler input; empty if the files lack it.")


class Incident(Result):
    time: str
    nodes: list[str]
    resources: list[str]
    summary: Message
    cause: IncidentCause
    confirmed: bool = Field(description="Whether the scheduler has confirmed the cause.")
    findings: list[Message] = Field(description="What the scheduler says about the transitions' inputs.")
    consequences: list[Consequence]
    downtime: list[Downtime]
    unknown: list[Message] = Field(description="What the files cannot tell.")
    prevention: list[Message]
    hints: list[str] = Field(description="Commands for the cluster that remove a confirmed cause.")
    evidence: list[Evidence]
    transitions: list[SavedTransition]
    twin: str = Field(description="The command that imports the state before it; empty without that input.")
