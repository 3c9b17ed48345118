"""x-lab.workload: the user's service. Its keys are the options in labctl.base.workload_options."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Annotated, Any, Final, cast

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, create_model

from labctl.base.password_forms import passwords_among
from labctl.base.text import Text
from labctl.base.workload_options import WORKLOAD_OPTIONS, OptionKind, WorkloadOptions, is_url

MAX_COMMAND_CHARACTERS: Final = 16_000  # in UTF-8, it must fit into one argument of 128 KiB (execve(2))
MIN_SECONDS: Final = 0.1


def _argument(text: str) -> str:
    if not text.strip():
        raise ValueError(Text("must not be empty"))
    if "\0" in text:
        raise ValueError(Text("must not contain a NUL character"))
    return text


_Argument = Annotated[str, Field(max_length=MAX_COMMAND_CHARACTERS), AfterValidator(_argument)]
_TYPES: Final[Mapping[OptionKind, Any]] = {
    OptionKind.NAME: _Argument,
    OptionKind.SECONDS: Annotated[float, Field(strict=True, ge=MIN_SECONDS)],
    OptionKind.CLIENT_COMMAND: _Argument,
    OptionKind.SERVER_COMMAND: _Argument,
}


class _WorkloadMethods(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True)

    def values(self) -> dict[str, Any]:
        """Return the keys that are set, as the file has them."""
        return {name: value for name, value in self if value is not None}

    def commands(self, *kinds: OptionKind) -> dict[str, str]:
        """Return the shell commands of these kinds by their keys."""
        return {
            name: text
            for name, text in self.values().items()
            if WORKLOAD_OPTIONS[name].kind in kinds and not (name == "probe" and is_url(text))
        }

    def passwords(self) -> set[str]:
        """Return the passwords in the shell commands."""
        return passwords_among(self.commands(OptionKind.CLIENT_COMMAND, OptionKind.SERVER_COMMAND).items())

    def options(self) -> WorkloadOptions:
        """Return the keys as a drill's options. Unlike --probe, the file's probe is shell text."""
        options = self.values()
        if probe := self.commands(OptionKind.CLIENT_COMMAND).get("probe"):
            options["probe"] = ("sh", "-c", probe)
        return cast("WorkloadOptions", options)


if TYPE_CHECKING:
    Workload = _WorkloadMethods
else:
    Workload = create_model(
        "Workload",
        __base__=_WorkloadMethods,
        __doc__="The service that the lab runs, described by the options of `labctl drill`.",
        **{
            name: (_TYPES[option.kind] | None, Field(default=None, description=option.help))
            for name, option in WORKLOAD_OPTIONS.items()
        },
    )
