"""The base class of results. A result's dump is the command's `--json` document."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any, Literal, Self

from pydantic import BaseModel, ConfigDict, Field, PlainSerializer, SerializationInfo, WrapValidator

from labctl.language import Code, load
from labctl.text import ENGLISH, Text, translate

if TYPE_CHECKING:
    from labctl.checks.result import CheckResult


def _keep_text(value: Any, validate: Any) -> Any:
    return value if isinstance(value, Text) else validate(value)


def _dump_text(value: str, info: SerializationInfo) -> str:
    return str(translate(value, info.context or ENGLISH))


Message = Annotated[str, WrapValidator(_keep_text), PlainSerializer(_dump_text, return_type=str)]
"""A string for people. Unlike a `str` field, it keeps a Text translatable."""


def optional(**settings: Any) -> Any:
    """A field whose key is left out of the document if its value is None."""
    return Field(default=None, exclude_if=lambda value: value is None, **settings)


def internal(default: Any = None) -> Any:
    """A field for Python callers that is in neither the document nor the schema."""
    return Field(default=default, exclude=True, repr=False)


def _allow_new_keys(schema: dict[str, Any]) -> None:
    schema.pop("additionalProperties", None)  # later releases may add keys


class Result(BaseModel):
    """An immutable result of an operation."""

    model_config = ConfigDict(
        frozen=True,
        extra="forbid",
        defer_build=True,  # a command pays only for the models that it uses
        serialize_by_alias=True,
        validate_by_name=True,
        json_schema_extra=_allow_new_keys,
    )

    def document(self, language: Code = "en") -> dict[str, Any]:
        """The JSON document, with its messages in this language."""
        return self.model_dump(mode="json", context=load(language))


class Cause(Result):
    """Names another check of the same document."""

    id: str
    node: str | None
    cluster: str | None = optional()


class Check(Result):
    """One check of one node, or of the whole lab if `node` is null."""

    id: str
    node: str | None
    status: Literal["passed", "failed", "skipped"]
    message: Message
    hint: Message
    cluster: str | None = optional(description="Only in a lab with several clusters.")
    caused_by: Cause | None = optional(
        description="Only if this failure follows from another: the root cause."
    )
    expected: Message | None = optional(
        description="Only if a check of an exercise failed: the required state."
    )
    found: list[Message] | None = optional(description="With `expected`: the differences from it.")

    @classmethod
    def of(cls, result: CheckResult) -> Self:
        root = result.cause
        return cls(
            caused_by=Cause(id=root.id, node=root.node, cluster=root.cluster or None) if root else None,
            id=result.id,
            node=result.node,
            status=result.status.value,
            message=result.message,
            hint=result.hint,
            cluster=result.cluster or None,
            expected=result.expected if result.found else None,
            found=list(result.found) or None,
        )

    def explains(self, other: Check) -> bool:
        """Whether this failed check is the root cause of the other."""
        return other.caused_by == Cause(id=self.id, node=self.node, cluster=self.cluster)


class ForwardedPort(Result):
    """A port of 127.0.0.1 that leads into the lab. `requested` is None if any free port was acceptable."""

    host_port: int
    requested: int | None
    address: str
    port: int

    @classmethod
    def of(cls, host_port: int, requested: int, address: str, port: int) -> Self:
        from labctl.description.values import ANY_PORTS

        wanted = None if requested == ANY_PORTS[0] else requested
        return cls(host_port=host_port, requested=wanted, address=address, port=port)

    @property
    def is_pcsd(self) -> bool:
        from labctl.cluster.pcs import PCSD_PORT

        return self.port == PCSD_PORT
