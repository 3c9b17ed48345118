"""Passes the values of options and arguments on without pydantic if they need no conversion.

typer imports pydantic for the first parameter that is not a flag, even one without a value (0.29,
get_runtime_param() in core.py). That takes longer than all the rest of `labctl exec` or of a completion.
"""

from __future__ import annotations

from typing import Any


class PlainValues:
    """Takes the place of a parameter's RuntimeParam, and builds that only for a value to convert."""

    def coerce(self, value: Any, param: Any, ctx: Any) -> Any:
        if value is None:
            return () if param.multiple or param.nargs == -1 else None
        if ctx.resilient_parsing:  # completion only asks which parameters have a value
            return value
        annotation = param.type_descriptor.validation_annotation
        if annotation is str and isinstance(value, str):
            return value
        if annotation == list[str] and isinstance(value, tuple | list):
            return list(value)
        return type(param).get_runtime_param(param).coerce(value, param=param, ctx=ctx)


def skip_needless_conversions(parameters: list[Any]) -> None:
    """A release of typer that lacks get_runtime_param() is not affected."""
    for parameter in parameters:
        parameter.get_runtime_param = PlainValues
