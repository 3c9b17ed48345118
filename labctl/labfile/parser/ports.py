"""services.NAME.ports: TCP ports of the host that are forwarded to a node."""

from __future__ import annotations

import re
from typing import Annotated, Final, Literal

from pydantic import BeforeValidator, model_validator

from labctl.base.text import Text
from labctl.labfile.parser.compose_section import ComposeSection, words
from labctl.labfile.values import ANY_PORTS, Port

LOCAL: Final = "127.0.0.1"


class PortForm(ComposeSection):
    """A TCP port of a node that is forwarded from the host.

    published: a port of the host, or a range of which the first free port is used.
    host_ip: 127.0.0.1, or empty, which means the same.
    """

    unused = words("app_protocol mode name")

    target: Port
    published: str = "{}-{}".format(*ANY_PORTS)
    host_ip: str = ""
    protocol: Literal["tcp"] = "tcp"

    @property
    def host_ports(self) -> tuple[int, int]:
        """First and last host port."""
        first, _, last = self.published.partition("-")
        return int(first), int(last or first)

    @model_validator(mode="after")
    def _check(self) -> PortForm:
        """Reject an invalid host port or range, and any host address other than 127.0.0.1."""
        if re.fullmatch(r"[0-9]{1,5}(-[0-9]{1,5})?", self.published) is None:
            raise ValueError(Text("the published port must be a port or a range such as 2224-2323"))
        first, last = self.host_ports
        if not 1 <= first <= last <= 65535:
            raise ValueError(
                Text("published ports must be from 1 to 65535, and a range must start with the lower port")
            )
        if self.host_ip not in ("", LOCAL):
            raise ValueError(
                Text(
                    "the host address must be 127.0.0.1: a lab's ports are only published on the loopback"
                    " interface"
                )
            )
        return self


_SHORT: Final = re.compile(
    r"(?:(?:(?P<host_ip>[^:]+):)?(?P<published>[0-9-]*):)?(?P<target>[0-9]{1,5})(?:/(?P<protocol>\w+))?"
)


def as_long(value: object) -> object:
    """Convert an entry of Compose's `ports`, such as "8080:80" or 80, to the long syntax: a mapping.

    In the result, `published` is always a string. Raises ValueError.
    """
    if isinstance(value, dict):  # already in the long syntax
        published = value.get("published")
        return {**value, "published": str(published)} if type(published) is int else value
    text = str(value) if type(value) is int else value
    match = _SHORT.fullmatch(text) if isinstance(text, str) else None
    if match is None:
        raise ValueError(Text("must be HOSTPORT:PORT, FIRST-LAST:PORT or PORT, in quotes"))
    long: dict[str, object] = {"target": int(match["target"])}
    for key in ("published", "host_ip", "protocol"):
        if match[key]:
            long[key] = match[key]
    return long


Published = Annotated[PortForm, BeforeValidator(as_long, json_schema_input_type=str | int | PortForm)]
