"""The volumes, environment, env_file and sysctls keys of a service."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Annotated, Final, Literal

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from labctl.base.text import Text
from labctl.labfile.parser.compose_section import ComposeSection
from labctl.labfile.parser.compose_section import words as keys
from labctl.labfile.values import Flag, HostPath

Kind = Literal["bind", "volume", "tmpfs"]
# The short syntax, [SOURCE:]TARGET[:OPTIONS]. Windows paths are not supported.
_SHORT: Final = re.compile(r"(?:(?P<source>[^:]+):)?(?P<target>/[^:]*)(?::(?P<options>[A-Za-z,]+))?")
RESERVED_TARGETS: Final = ("/", "/dev", "/proc", "/run", "/sys", "/tmp")  # noqa: S108 (paths in a node)


class VolumeForm(ComposeSection):
    """A mount in a node: a path on the host (bind), a named podman volume (volume), or memory (tmpfs)."""

    unused = keys("bind consistency tmpfs volume")

    type: Kind = "volume"
    source: HostPath = ""
    target: HostPath
    read_only: Flag = False

    @model_validator(mode="after")
    def _check(self) -> VolumeForm:
        """Reject a mount target that is relative or reserved, and a bind mount without a source."""
        if not self.target.startswith("/") or self.target.rstrip("/") in ("", *RESERVED_TARGETS):
            reserved = ", ".join(RESERVED_TARGETS)
            raise ValueError(
                Text(
                    "the mount target must be an absolute path in the node, other than {paths}",
                    paths=reserved,
                )
            )
        if self.type == "bind" and not self.source:
            raise ValueError(Text("a bind mount needs a source path on the host"))
        return self


def as_long(value: object) -> object:
    """Convert a volume to its long syntax. As in Compose, a source that starts with /, . or ~ is a path."""
    if not isinstance(value, str):
        return value
    found = _SHORT.fullmatch(value)
    if found is None:
        raise ValueError(Text("must be PATH:/PATH/IN/NODE or NAME:/PATH/IN/NODE, optionally followed by :ro"))
    source = found["source"] or ""
    kind = "bind" if source.startswith((".", "/", "~")) else "volume"
    read_only = "ro" in (found["options"] or "").split(",")
    return {"type": kind, "source": source, "target": found["target"], "read_only": read_only}


def _pairs(value: object) -> object:
    """Convert Compose's list notation, such as `[A=1, B]`, to a mapping: `{"A": "1", "B": None}`."""
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        return value
    pairs = {}
    for item in value:
        name, equals_sign, text = item.partition("=")
        pairs[name] = text if equals_sign else None
    return pairs


def _word(value: object) -> object:
    """Convert a boolean or a number to the string that Compose would put into the environment."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value) if isinstance(value, int | float) else value


class EnvFileForm(ComposeSection):
    """A file of environment variables. With `format: raw`, its values are taken literally."""

    path: HostPath
    required: Flag = True
    format: Literal["", "raw"] = ""


def _env_files(value: object) -> object:
    """Convert env_file to its long syntax: a list of mappings with the key `path`."""
    listed = value if isinstance(value, list) else [value]
    return [{"path": entry} if isinstance(entry, str) else entry for entry in listed]


def _sysctls(value: Mapping[str, str]) -> Mapping[str, str]:
    """Reject sysctls that belong to no namespace, because they would change the host."""
    for name in value:
        if not re.fullmatch(r"net\.[\w./-]+|fs\.mqueue\.\w+|kernel\.(msg\w+|sem|shm\w+)", name):
            values = {"name": name, "names": "net.*, fs.mqueue.*, kernel.shm*"}
            raise ValueError(
                Text("the sysctl {name} would affect the host; only {names} can be set per node", **values)
            )
    return value


Volumes = tuple[Annotated[VolumeForm, BeforeValidator(as_long, json_schema_input_type=str | VolumeForm)], ...]
Word = Annotated[str, BeforeValidator(_word, json_schema_input_type=str | int | float | bool)]
Pairs = BeforeValidator(_pairs, json_schema_input_type=Mapping[str, Word | None] | list[str])
VariableName = Annotated[str, Field(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$", examples=["APP_ID"])]
Environment = Annotated[Mapping[VariableName, Word | None], Pairs]
EnvFiles = Annotated[
    tuple[EnvFileForm, ...],
    BeforeValidator(_env_files, json_schema_input_type=str | list[str | EnvFileForm]),
]
Sysctls = Annotated[Mapping[str, Word], AfterValidator(_sysctls), Pairs]
