"""Applies --nodes N to a lab file by dropping the members after the first N."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.base.yamlfile.edit import at, keys, put
from labctl.base.yamlfile.tree import Item


def first_nodes(root: Item, count: int) -> tuple[Item, frozenset[str]]:
    """Return the lab file with only its first `count` cluster members, and the names of the dropped ones.

    The last remaining member takes over their aliases and the time service, as in
    labctl.labfile.model.resized. Nodes that are not members are kept. Raises UsageError for a lab with
    several clusters.
    """
    # `root` is the YAML tree, not yet validated. A service without a role is a member.
    members = tuple(name for name in keys(root, "services") if _setting(root, name, "role") in ("", "member"))
    clusters = {_setting(root, name, "cluster") for name in members}
    if len(clusters) > 1:
        raise UsageError(
            Text("--nodes cannot be used with a lab that has several clusters."),
            fix=Text("omit --nodes, or define the nodes in a file: labctl up --override FILE"),
            code="lab.several_clusters",
        )
    kept, dropped = members[:count], frozenset(members[count:])
    inherited_aliases = [alias for name in members[count:] for alias in _aliases(root, name)]
    for name in dropped:
        root = put(root, ("services", name), None)  # removes the key
    last_member = at(root, "services", kept[-1]) if kept else None
    # A service that is neither a mapping nor empty is left as it is, for validation to report.
    if inherited_aliases and last_member is not None and isinstance(last_member.value, Mapping | None):
        aliases = replace(last_member, value=(*_aliases(root, kept[-1]), *inherited_aliases))
        root = put(root, ("services", kept[-1], "x-lab", "aliases"), aliases)
    time_server = at(root, "x-lab", "time", "server")
    if time_server is not None and time_server.value in dropped:
        root = put(root, ("x-lab", "time", "server"), replace(time_server, value=kept[-1]))
    return root, dropped


def _setting(root: Item, service: str, key: str) -> str:
    """Return services.NAME.x-lab.KEY in lowercase, or "" if it is missing or not a string."""
    found = at(root, "services", service, "x-lab", key)
    return found.value.lower() if found is not None and isinstance(found.value, str) else ""


def _aliases(root: Item, service: str) -> tuple[Item, ...]:
    found = at(root, "services", service, "x-lab", "aliases")
    return found.value if found is not None and isinstance(found.value, tuple) else ()
