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
    MTUS,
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
from labctl.labfile.parser.properties import PLACE, unknown_properties, unparsable_values

EACH: Final = "*"
# The model that describes each key path. EACH stands for any name or position.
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
        form = _form_at(path[:depth])  # the model of the Compose mapping that holds this key
        if form is None:
            continue
        if form is ServiceForm and key == "image":  # usually an image for another tool, which labctl ignores
            return False
        if form is NetworkForm and key == "driver_opts":  # everything but a valid MTU is ignored
            return False
        is_foreign_extension = str(key).startswith("x-") and key != "x-lab"
        if key in form.unused or is_foreign_extension:
            return False
    return True


def _form_at(path: KeyPath) -> type[ComposeSection] | None:
    return next((form for pattern, form in FORMS.items() if _matches(pattern, path)), None)


def _matches(pattern: KeyPath, path: KeyPath) -> bool:
    if len(pattern) != len(path):
        return False
    return all(expected in (EACH, key) for expected, key in zip(pattern, path, strict=True))


def notices(root: Item, form: ComposeForm, *, built_in: Sequence[Path]) -> Iterator[str]:
    """Yield a message for each kind of valid setting that may not have the effect that the user expects.

    root, form: the merged lab files, as a YAML tree and as a validated model.
    built_in: labctl's own files, whose ignored keys are not reported.
    """
    if keys := _describe_ignored_keys(root, form, built_in):
        yield Text("These keys have no effect in this lab: {keys}", keys=", ".join(keys))
    yield from _invalid_mtus(form)
    ports_without_address = [
        f"{name}:{port.published}"
        for name, service in form.services.items()
        for port in service.ports
        if not port.host_ip
    ]
    if ports_without_address:
        yield Text(
            "These ports are published on {address} only: {ports}",
            address=LOCAL,
            ports=", ".join(ports_without_address),
        )
    for name, problem in unparsable_values(form.x_lab.cluster.properties):
        yield Text("{place} is ignored: the value {problem}", place=".".join((*PLACE, name)), problem=problem)
    if names := unknown_properties(form.x_lab.cluster.properties):
        yield Text(
            "{place}: {names} is not a Pacemaker 3.0 property; it has no effect unless a newer version or a"
            " script reads it.",
            place=".".join(PLACE),
            names=", ".join(names),
        )


def _invalid_mtus(form: ComposeForm) -> Iterator[str]:
    """Yield a message with the valid range for each MTU that is ignored because of its value."""
    problem = Text("must be a number from {least} to {most}", least=MTUS[0], most=MTUS[-1])
    for name, network in form.networks.items():
        for key in network.invalid_mtu_options:
            place = f"networks.{name}.driver_opts.{key}"
            yield Text("{place} is ignored: the value {problem}", place=place, problem=problem)


def _describe_ignored_keys(root: Item, form: ComposeForm, built_in: Sequence[Path]) -> list[str]:
    """List each ignored key once, with the services, networks or volumes that have it: "restart (a, b)".

    Keys that come from `built_in`, labctl's own files and directories, are left out.
    """
    owners_by_key: dict[str, list[str]] = {}
    for path in _ignored_keys(root, form):
        if any(Path(root.locate(path).file).is_relative_to(directory) for directory in built_in):
            continue
        # shown() makes a key from the file fit for a message.
        if path[0] in ("services", "networks", "volumes"):
            owner, relative_path = shown(str(path[1])), path[2:]
        else:
            owner, relative_path = "", path
        key = ".".join(shown(part) for part in relative_path if isinstance(part, str))  # no list positions
        owners_by_key.setdefault(key, []).append(owner)
    descriptions = []
    for key, owners in owners_by_key.items():
        distinct_owners = ", ".join(dict.fromkeys(owners))
        descriptions.append(f"{key} ({distinct_owners})" if any(owners) else key)
    return descriptions


def _ignored_keys(root: Item, form: ComposeForm) -> Iterator[KeyPath]:
    """Yield the path of each key in the lab file that has no effect.

    root, form: the file as a YAML tree and as a validated model. EACH matches any key or list position.
    """
    yield from _unused_compose_keys(root)
    # Of a network's driver options, only the MTU is used. An invalid one has its own notice.
    for path, item in _items_at(root, ("networks", EACH, "driver_opts")):
        network = form.networks[str(path[1])]
        mtu_options = (network.mtu_option, *network.invalid_mtu_options)
        yield from ((*path, key) for key in _entries(item) if key not in mtu_options)
    for path, item in _items_at(root, ("networks", EACH, "ipam", "config", EACH, "subnet")):
        is_ipv6 = ":" in str(item.value)
        if is_ipv6:
            yield (*path, str(item.value))  # with the value, because the IPv4 subnet does have an effect
    for path, item in _items_at(root, ("services", EACH)):
        service = _entries(item)
        if service.get("hostname") and service.get("domainname"):  # only a default hostname gets the domain
            yield (*path, "domainname")
    if not form.x_lab.cluster.enabled:  # the first link still decides which addresses host names resolve to
        for path, item in _items_at(root, ("x-lab", "cluster")):
            yield from ((*path, key) for key in _entries(item) if key not in ("enabled", "links"))


def _unused_compose_keys(root: Item) -> Iterator[KeyPath]:
    """Yield the Compose keys that labctl does not read, except those whose value is true of any lab."""
    for pattern, section in FORMS.items():
        for path, item in _items_at(root, pattern):
            for key, value in _entries(item).items():
                # `implied` has the values that hold in every lab anyway, e.g. privileged: true.
                is_implied = section.implied.get(key) in (ANY_VALUE, value)
                if key in section.unused and value is not None and not is_implied:
                    yield (*path, key)


def _entries(item: Item) -> Mapping[str, object]:
    return plain if isinstance(plain := item.plain(), dict) else {}


def _items_at(item: Item, pattern: KeyPath, path: KeyPath = ()) -> Iterator[tuple[KeyPath, Item]]:
    """Yield the path and the item of everything below `item` that matches the pattern of keys.

    EACH in the pattern matches any key or list position.
    """
    if not pattern:
        yield path, item
        return
    key, rest = pattern[0], pattern[1:]
    if isinstance(item.value, tuple) and key == EACH:
        for position, child in enumerate(item.value):
            yield from _items_at(child, rest, (*path, position))
    elif isinstance(item.value, Mapping):
        names: Sequence[str | int] = list(item.value) if key == EACH else [key]
        for name in names:
            if name in item.value:
                yield from _items_at(item.value[str(name)].item, rest, (*path, name))
