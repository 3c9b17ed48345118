"""Rejects an argument of the wrong type at the call, before it fails somewhere inside."""

from __future__ import annotations

import functools
import inspect
import numbers
import os
from collections.abc import Callable, Mapping
from typing import Any, TypeVar, cast

Function = TypeVar("Function", bound=Callable[..., object])

# What each word of an annotation accepts. Parameters with any other word are not checked.
ACCEPTED: Mapping[str, type | tuple[type, ...]] = {
    "str": (str, os.PathLike),
    "bytes": bytes,
    "Path": (str, os.PathLike),
    "int": numbers.Real,
    "float": numbers.Real,
    "None": type(None),
}


def require_type(name: str, value: object, annotation: str) -> None:
    """Raise TypeError unless the value fits the annotation, written as in the source: "str | None".

    An annotation with a type that is not in ACCEPTED accepts any value.
    """
    type_names = annotation.split(" | ")
    if any(type_name not in ACCEPTED for type_name in type_names):
        return
    if not any(isinstance(value, ACCEPTED[type_name]) for type_name in type_names):
        raise TypeError(
            f"{name} must be {' or '.join(type_names)}, not {type(value).__name__}: {value!r:.80}"
        )


def checked(function: Function) -> Function:
    """Decorate a function so that each call checks its arguments against their annotations."""
    signature = inspect.signature(function)

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> object:
        """Raise TypeError for an argument that does not fit its annotation, or else call the function."""
        __tracebackhide__ = True  # pytest then shows the caller's line
        for name, value in signature.bind(*args, **kwargs).arguments.items():
            parameter = signature.parameters[name]
            # A caller may pass None in place of a false default, such as "" or 0. A required parameter has
            # the default Parameter.empty, which is true.
            stands_for_default = value is None and not parameter.default
            if parameter.kind is parameter.VAR_KEYWORD or stands_for_default:
                continue
            # The annotation of *args describes each of its values.
            arguments = value if parameter.kind is parameter.VAR_POSITIONAL else [value]
            for argument in arguments:
                require_type(name, argument, str(parameter.annotation))
        return function(*args, **kwargs)

    return cast("Function", call)
