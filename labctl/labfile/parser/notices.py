"""Notices about a valid lab file: ignored keys, and differences from Compose's behaviour."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, shown
from labctl.base.yamlfile.tree import Item
from labctl.labfile.parser.compose_section import ANY_VALUE, ComposeSection
from labctl.labfile.parser.form import (
    AttachmentForm,
    BuildForm,
    ComposeForm,
    IpamForm,
    NamedVolumeForm,
    NetworkForm,
    ServiceForm,
    SubnetForm,
)
from labctl.labfile.parser.mounts import VolumeForm
from labctl.labfile.parser.ports import LOCAL, PortForm
from labctl.labfile.parser.properties import PLACE, replaced_values, unknown_properties

EACH: Final = "*"
# Where each form is, by its key path; EACH stands for any name or position.
FORMS: Final[Mapping[KeyPath, type[ComposeSection]]] = {
    (): ComposeForm,
    ("services", EACH): ServiceForm,
    ("services", EACH, "networks", EACH): AttachmentForm,
    ("services", EACH, "build"): BuildForm,
    ("services", EACH, "ports", EACH): PortForm,
    ("services", EACH, "volumes", EACH): VolumeForm,
    ("volumes", EACH): NamedVolumeForm,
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
        if form is NetworkForm and key == "driver_opts":  # any but a valid MTU only have no effect
            return False
        if form and (key in form.unused or (str(key).startswith("x-") and key != "x-lab")):
            return False
    return True


def _fits(place: KeyPath, path: KeyPath) -> bool:
    return len(place) == len(path) and all(a in (EACH, b) for a, b in zip(place, path, strict=True))


def notices(root: Item, form: ComposeForm, *, built_in: Sequence[Path]) -> Iterator[str]:
    """One line per notice. built_in: labctl's files, whose ignored keys are not reported."""
    owners: dict[str, list[str]] = {}
    for path in _ignored_keys(root, form):
        if not any(Path(root.locate(path).file).is_relative_to(directory) for directory in built_in):
            is_owned = path[0] in ("services", "networks", "volumes")
            key = ".".join(shown(part) for part in path[2 if is_owned else 0 :] if isinstance(part, str))
            owners.setdefault(key, []).append(shown(str(path[1])) if is_owned else "")
    if owners:
        keys = (f"{key} ({', '.join(dict.fromkeys(of))})" if any(of) else key for key, of in owners.items())
        yield Text("These keys have no effect in this lab: {keys}", keys=", ".join(keys))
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


def _ignored_keys(root: Item, form: ComposeForm) -> Iterator[KeyPath]:
    for place, kind in FORMS.items():
        for path, item in _found(root, place):
            for key, value in _entries(item).items():
                if (
                    key in kind.unused
                    and value is not None
                    and kind.implied.get(key) not in (ANY_VALUE, value)
                ):
                    yield (*path, key)
    for path, item in _found(root, ("networks", EACH, "driver_opts")):
        applied = form.networks[str(path[1])].mtu_option
        yield from ((*path, key) for key in _entries(item) if key != applied)
    for path, item in _found(root, ("networks", EACH, "ipam", "config", EACH, "subnet")):
        if ":" in str(item.value):
            yield (*path, str(item.value))
    for path, item in _found(root, ("services", EACH)):
        if all(_entries(item).get(key) for key in ("hostname", "domainname")):
            yield (*path, "domainname")
    if not form.x_lab.cluster.enabled:
        for path, item in _found(root, ("x-lab", "cluster")):
            yield from ((*path, key) for key in _entries(item) if key not in ("enabled", "links"))


def _entries(item: Item) -> Mapping[str, object]:
    return plain if isinstance(plain := item.plain(), dict) else {}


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
