"""Notices about a valid lab file: ignored keys, and differences from Compose's behaviour."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, shown
from labctl.base.yamlfile.tree import Item
from labctl.labfile.parser.compose_section import ComposeSection
from labctl.labfile.parser.form import (
    AttachmentForm,
    ComposeForm,
    IpamForm,
    NetworkForm,
    ServiceForm,
    SubnetForm,
)
from labctl.labfile.parser.ports import LOCAL
from labctl.labfile.parser.properties import PLACE, replaced_values, unknown_properties

EACH: Final = "*"
# Where each form is, by its key path; EACH stands for any name or position.
FORMS: Final[Mapping[KeyPath, type[ComposeSection]]] = {
    (): ComposeForm,
    ("services", EACH): ServiceForm,
    ("services", EACH, "networks", EACH): AttachmentForm,
    ("networks", EACH): NetworkForm,
    ("networks", EACH, "ipam"): IpamForm,
    ("networks", EACH, "ipam", "config", EACH): SubnetForm,
}


def is_read(path: KeyPath) -> bool:
    """Whether labctl reads the value at this path. Errors in other values do not matter."""
    for depth, key in enumerate(path):
        form = next((form for place, form in FORMS.items() if _fits(place, path[:depth])), None)
        if form is ServiceForm and key == "image":  # most name another program's, which only has no effect
            return False
        if form and (key in form.unused | form.quiet or (str(key).startswith("x-") and key != "x-lab")):
            return False
    return True


def _fits(place: KeyPath, path: KeyPath) -> bool:
    return len(place) == len(path) and all(a in (EACH, b) for a, b in zip(place, path, strict=True))


def notices(root: Item, form: ComposeForm, *, built_in: Sequence[Path]) -> Iterator[str]:
    """One line per notice. built_in: labctl's files, whose ignored keys are not reported."""
    unused: dict[str, list[str]] = {}
    for place, kind in FORMS.items():
        for path, item in _found(root, place):
            for key, entry in item.value.items() if isinstance(item.value, Mapping) else ():
                if key in kind.unused and not any(
                    Path(entry.where.file).is_relative_to(directory) for directory in built_in
                ):
                    unused.setdefault(shown(key), []).append(".".join(shown(str(part)) for part in path[1:2]))
    if unused:
        keys = (
            f"{key} ({', '.join(dict.fromkeys(where))})" if any(where) else key
            for key, where in unused.items()
        )
        yield Text(
            "These Compose keys are ignored because lab nodes run systemd: {keys}", keys=", ".join(keys)
        )
    open_ports = [
        f"{name}:{port.published}"
        for name, service in form.services.items()
        for port in service.ports
        if not port.host_ip
    ]
    if open_ports:
        yield Text(
            "These ports are published on {address} only: {ports}", address=LOCAL, ports=", ".join(open_ports)
        )
    for name, problem in replaced_values(form.x_lab.cluster.properties):
        yield Text("{place} is ignored: the value {problem}", place=".".join((*PLACE, name)), problem=problem)
    if names := unknown_properties(form.x_lab.cluster.properties):
        yield Text(
            "{place}: {names} is not a Pacemaker 3.0 property; it has no effect unless a newer version or a"
            " script reads it.",
            place=".".join(PLACE),
            names=", ".join(names),
        )


def _found(item: Item, place: KeyPath, path: KeyPath = ()) -> Iterator[tuple[KeyPath, Item]]:
    """Every item at such a place."""
    if not place:
        yield path, item
        return
    key, rest = place[0], place[1:]
    if isinstance(item.value, tuple) and key == EACH:
        for position, child in enumerate(item.value):
            yield from _found(child, rest, (*path, position))
    elif isinstance(item.value, Mapping):
        for name in list(item.value) if key == EACH else [key]:
            if name in item.value:
                yield from _found(item.value[str(name)].item, rest, (*path, name))
