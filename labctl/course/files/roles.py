"""The role of each string in a check, such as a node's name or a shell command.

A field declares it in its annotation, e.g. `server: Annotated[str, Role.NODE]`. The validation of exercise
files and the filling of variables read these roles, so they need no code for a particular check type.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from enum import Enum, auto
from typing import Annotated, Any, Final, Literal, NamedTuple, TypeVar, get_args, get_origin

from pydantic import BaseModel

from labctl.base.yamlfile.mistake import KeyPath
from labctl.course.files.bilingual import Bilingual
from labctl.course.files.variables import fill

Model = TypeVar("Model", bound=BaseModel)


class Role(Enum):
    """What a string in a check stands for."""

    NODE = auto()  # one of the exercise's nodes
    LAB_NODE = auto()  # any node of the lab, even one that the exercise does not list
    NETWORK = auto()  # one of the lab's networks
    UNIT = auto()  # the logical name of a systemd unit; the probe then reports its state
    CHECK = auto()  # the id of an earlier check, which must pass first
    COMMAND = auto()  # a shell command; variables are inserted quoted
    VALUE = auto()  # variables are inserted bare
    MESSAGE = auto()  # shown to the learner; variables are inserted only then, in the learner's language
    VERBATIM = auto()  # used as it is written


WITH_VARIABLES: Final = frozenset({Role.COMMAND, Role.VALUE, Role.MESSAGE})


class CheckString(NamedTuple):
    """A string in a check, with the path of the key that holds it."""

    path: KeyPath
    role: Role
    text: str


@functools.cache
def field_roles(model: type[BaseModel]) -> Mapping[str, tuple[Role, ...]]:
    """Return, for each field of a model, what its strings stand for, such as a node or a shell command.

    A field `Mapping[str, str]` has two roles: first that of its keys, then that of its values.
    Raises TypeError if a field has a string without a role.
    """
    roles = {}
    for key, field in model.model_fields.items():
        # pydantic moves the metadata of the outermost `Annotated` into the field.
        roles[key] = _roles_in(field.annotation, field.metadata, f"{model.__name__}.{key}")
    return roles


def _roles_in(annotation: Any, metadata: list[Any], field_name: str) -> tuple[Role, ...]:
    """Return the Role that is declared for each `str` in a type annotation, from left to right.

    For example, `tuple[Annotated[str, Role.NODE], ...]` gives (Role.NODE,).
    metadata: that of the `Annotated` types directly around this annotation, where the Role stands.
    field_name: for the TypeError that is raised unless a `str` has exactly one Role.
    """
    origin, arguments = get_origin(annotation), get_args(annotation)
    if origin is Annotated:
        annotated_type, *inner_metadata = arguments
        return _roles_in(annotated_type, [*inner_metadata, *metadata], field_name)
    if annotation is str:
        declared = [item for item in metadata if isinstance(item, Role)]
        if len(declared) != 1:
            raise TypeError(f"each string in {field_name} needs exactly one Role in its annotation")
        return (declared[0],)
    if annotation is Bilingual or origin is Literal:
        return ()  # their strings need no declared role
    is_generic = origin is not None
    if not is_generic and issubclass(annotation, BaseModel):
        field_roles(annotation)  # only validates: a nested model's roles belong to its own fields
    inner_types = [argument for argument in arguments if argument is not Ellipsis]  # as in tuple[X, ...]
    return tuple(role for inner in inner_types for role in _roles_in(inner, [], field_name))


def command_keys(model: type[BaseModel]) -> list[str]:
    """Return the keys of a model whose value is a shell command."""
    return [key for key, roles in field_roles(model).items() if roles == (Role.COMMAND,)]


def strings_of(model: BaseModel, path: KeyPath = ()) -> Iterator[CheckString]:
    """Yield every string of a check, or of a part of one. path: where the model is in its file."""
    for key, roles in field_roles(type(model)).items():
        if value := getattr(model, key):
            yield from _strings_in(value, roles, (*path, key))


def texts_with_role(model: BaseModel, *roles: Role) -> list[str]:
    """Return the strings of a check that have one of these roles."""
    return [string.text for string in strings_of(model) if string.role in roles]


def _strings_in(value: object, roles: tuple[Role, ...], path: KeyPath) -> Iterator[CheckString]:
    """Yield the strings in a field's value, each with its role and key path.

    roles: those that the field declares. For a mapping, the first applies to its keys, and the rest to its
    values.
    """
    if isinstance(value, str) and roles:  # the value of a Literal has no role
        yield CheckString(path, roles[0], value)
    elif isinstance(value, tuple):
        for number, item in enumerate(value):
            # A file may have `on: node1` for `on: [node1]`, so the path of a string ends without an index.
            item_path = path if isinstance(item, str) else (*path, number)
            yield from _strings_in(item, roles, item_path)
    elif isinstance(value, dict):
        for key, item in value.items():
            yield CheckString(path, roles[0], key)
            yield from _strings_in(item, roles[1:], path)
    elif isinstance(value, Bilingual):
        for text in filter(None, (value.en, value.ko)):
            yield CheckString(path, Role.MESSAGE, text)
    elif isinstance(value, BaseModel):
        yield from strings_of(value, path)


def with_variables(model: Model, variables: Mapping[str, str]) -> Model:
    """Return a copy of a check with the variables inserted into its commands and values."""
    filled = {}
    for key, roles in field_roles(type(model)).items():
        filled[key] = _filled_value(getattr(model, key), roles, variables)
    return model.model_copy(update=filled)


def _filled_value(value: object, roles: tuple[Role, ...], variables: Mapping[str, str]) -> object:
    """Return a field's value with the variables inserted into the strings that are commands or values.

    roles: those that the field declares. For a mapping, the first applies to its keys, and the rest to its
    values.
    """
    role = roles[0] if roles else None  # e.g. the value of a Literal has none
    if isinstance(value, str) and role in (Role.COMMAND, Role.VALUE):
        return fill(value, variables, shell=role is Role.COMMAND)
    if isinstance(value, tuple):
        return tuple(_filled_value(item, roles, variables) for item in value)
    if isinstance(value, dict):
        return {
            _filled_value(key, roles, variables): _filled_value(item, roles[1:], variables)
            for key, item in value.items()
        }
    if isinstance(value, BaseModel) and not isinstance(value, Bilingual):
        return with_variables(value, variables)
    return value
