"""The rules that a key of the lab file carries on its field in the lab's model.

    groups: Annotated[tuple[str, ...], RECORD_ONLY, InFile("x-lab.groups")] = ()

The annotation says what a change of the key does to an existing lab; labctl.lab.up.changes applies that. It
also covers the keys below the field, unless they have their own.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import StrEnum
from typing import Final, NamedTuple, TypeVar, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

Marker = TypeVar("Marker")


class Component(StrEnum):
    """A part of a running lab that can be reconfigured, in the order in which changes are applied."""

    HOSTS = "hosts"
    PASSWORDS = "passwords"
    TIME = "time"
    DAEMON = "daemon"  # forwarded ports, BMCs, memory limits
    COROSYNC = "corosync"
    CIB = "cib"
    PROPERTIES = "properties"
    DEFAULTS = "defaults"
    DEVICES = "devices"
    RECORD = "record"  # nothing to reconfigure: the plan applies it, or commands read it from lab.json


class OnChange(NamedTuple):
    """What `up` does if the key has changed: it reconfigures these components, or asks for a new lab."""

    components: tuple[Component, ...] = ()
    needs_new_lab: bool = False


def reconfigures(*components: Component) -> OnChange:
    """Declare that a change is applied to these components of the running lab (labctl.lab.up.amend)."""
    return OnChange(components)


NEW_LAB: Final = OnChange(needs_new_lab=True)
RECORD_ONLY: Final = reconfigures(Component.RECORD)
# The plan recreates a node whose NodeSpec.spec_hash() has changed, so the key must affect that hash.
RECREATES_NODE: Final = OnChange()


class Addressing:
    """Marks the keys that define networks and addresses.

    Either all of their changes are applied or none, because addresses must fit their networks.
    """


ADDRESSING: Final = Addressing()


class InFile(NamedTuple):
    """The key's name in the lab file, relative to its service or to x-lab, if the field has another one."""

    name: str


class KeyRules(NamedTuple):
    """The rules of one key, including those that it inherits from the keys above it."""

    on_change: OnChange | None = None
    is_addressing: bool = False
    in_file: str = ""


def declared_rules(model: type[BaseModel]) -> dict[tuple[str, ...], KeyRules]:
    """Return the rules of all stored keys by their path, in which "*" stands for the name of a list's entry.

    Raises TypeError if a key does not say what its change does.
    """
    return dict(_rules_below(model, (), KeyRules()))


def _rules_below(
    model: type[BaseModel], path: tuple[str, ...], inherited: KeyRules
) -> Iterator[tuple[tuple[str, ...], KeyRules]]:
    for name, field in model.model_fields.items():
        if field.exclude:
            continue
        in_file = _marker(field, InFile)
        rules = KeyRules(
            on_change=_marker(field, OnChange) or inherited.on_change,
            is_addressing=ADDRESSING in field.metadata or inherited.is_addressing,
            in_file=in_file.name if in_file else inherited.in_file,
        )
        yield (*path, name), rules
        if nested := _nested_model(field):
            entry = ("*",) if get_origin(field.annotation) is tuple else ()
            yield from _rules_below(nested, (*path, name, *entry), rules)
        elif rules.on_change is None:
            raise TypeError(f"{model.__name__}.{name} does not say what its change does; see {__name__}")


def _marker(field: FieldInfo, kind: type[Marker]) -> Marker | None:
    """Return the object of this class in a field's annotation."""
    return next((item for item in field.metadata if isinstance(item, kind)), None)


def _nested_model(field: FieldInfo) -> type[BaseModel] | None:
    """Return the model of a field that holds one, an optional one, or a tuple of them."""
    for candidate in (field.annotation, *get_args(field.annotation)):
        if isinstance(candidate, type) and issubclass(candidate, BaseModel):
            return candidate
    return None
