"""Keeps a class without Incus from serving other computers, unless the teacher trusts its students."""

from __future__ import annotations

import ipaddress

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.classroom.record import ClassRecord


def require_trust(before: ClassRecord, after: ClassRecord, *, trusted: bool | None) -> None:
    """Raise UsageError if new settings would let strangers become root on this host.

    trusted: the teacher's declaration, if any. A class that already serves other computers needs no new one.
    """
    if after.incus and trusted is not None:
        raise UsageError(
            Text("With Incus, `trusted` belongs under `incus` in the class file, and selects containers."),
            code="class.invalid_option",
        )
    if trusted is None:
        trusted = _exposes_host(before)
    if _exposes_host(after) and not trusted:
        raise UsageError(
            Text(
                "Without Incus, everyone who has a link to {url} can become root on this host.",
                url=after.gateway.url,
            ),
            fix=Text(
                "use --incus; or add --trusted if you trust all students, and the host holds nothing else"
            ),
            code="class.trust_required",
        )


def _exposes_host(record: ClassRecord) -> bool:
    """Whether other computers reach labs on this host: directly, or through a proxy that the links name."""
    names = filter(None, (record.gateway.listen, record.gateway.host))
    return not record.incus and not all(map(_is_loopback, names))


def _is_loopback(name: str) -> bool:
    try:
        return ipaddress.ip_address(name).is_loopback
    except ValueError:
        return name.lower() == "localhost"
