"""The short and the fully qualified names of a cluster's nodes."""

from __future__ import annotations


def short(host: str) -> str:
    """The short hostname: node1 for node1.example.com. An address stays as it is."""
    return host if host.replace(".", "").isdecimal() else host.partition(".")[0]


def matching_name(host: str, names: list[str]) -> str:
    """The one name that means this host, ignoring letter case and a domain that only one side has."""
    if host in names:
        return host
    wanted = host.lower()
    matches = {
        name
        for name in names
        if name.lower() in (wanted, wanted.partition(".")[0]) or name.lower().partition(".")[0] == wanted
    }
    return matches.pop() if len(matches) == 1 else ""
