"""Warnings about what a twin cannot reproduce, each with the drill figures that it affects.

They are derived from the twin's own configuration, so `import` and a drill give the same warnings.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from labctl.base.text import Text, listed, printable
from labctl.labfile.twin import attributes, bundles
from labctl.labfile.twin.report import DrillFigure, TwinWarning
from labctl.pacemaker.cib.configuration import META, PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT, STUB_PROVIDER
from labctl.pacemaker.fence_methods import FenceMethod, fence_method

# The ids of empty property sets that record what the lab file lacks.
NO_COROSYNC_CONF, NO_DEVICE_SETTINGS = "labctl-default-quorum", "labctl-default-quorum-device"
FROZEN = "labctl-frozen"  # the id prefix of a node's attribute set that was transient in production
KDUMP = "import.kdump"
# A drill's figures in chronological order. A difference in one phase also affects the later figures.
FROM_DETECTION: tuple[DrillFigure, ...] = ("noticed", "fencing", "promoted", "gap", "whole")
FROM_FENCING, FROM_RECOVERY = FROM_DETECTION[1:], FROM_DETECTION[2:]
SHOWN_NAMES = 10

Limit = tuple[str, str, Sequence[DrillFigure]]  # a warning's code, its message, and the figures it affects


def limits(configuration: CibConfiguration) -> list[TwinWarning]:
    """Return a warning for each way in which an imported lab (twin) behaves differently from production.

    Each warning lists the timings of a failover drill that the difference affects.
    """
    warnings = []
    for find_limits in (_corosync_limits, _fencing_limits, _resource_limits, _attribute_limits):
        for code, message, affects in find_limits(configuration):
            warnings.append(TwinWarning(code=code, message=message, affects=list(affects)))
    return warnings


def _corosync_limits(configuration: CibConfiguration) -> Iterator[Limit]:
    """Yield a warning's code, message and affected drill timings if the import lost corosync settings.

    The import records each such loss in the CIB, as an empty property set with one of these ids.
    """
    if configuration.has_id(NO_COROSYNC_CONF):
        text = Text(
            "Without --corosync-conf, the twin has the quorum options and timers that pcs would choose."
        )
        yield "import.default_quorum", text, FROM_DETECTION
    if configuration.has_id(NO_DEVICE_SETTINGS):
        text = Text("The twin's quorum device has the default timeouts, and no heuristics.")
        yield "import.quorum_device", text, FROM_DETECTION


def _fencing_limits(configuration: CibConfiguration) -> Iterator[Limit]:
    """Yield a warning for each fence method, such as SBD, that the lab's fence devices only imitate.

    A warning is its code, its message, and the drill timings that it affects: those from fencing onwards.
    """
    devices: dict[FenceMethod, list[str]] = {}
    for primitive in configuration.primitives():
        if configuration.agent(primitive) == FENCE_AGENT:
            method = fence_method(FENCE_AGENT.type, configuration.declared(primitive, PARAMETERS))
            devices.setdefault(method, []).append(primitive.get("id", ""))
    for method, names in devices.items():
        if limit := _method_limit(method, _listed(names)):
            code, message = limit
            yield code, message, FROM_FENCING


def _method_limit(method: str, names: str) -> tuple[str, str] | None:
    """Return the code and message of the warning on how the lab's imitation of a fence method differs.

    Returns None for a method that needs no warning.
    names: the ids of the devices that use the method, formatted for the message.
    """
    texts = {
        "power": Text(
            "{names}: the lab's BMCs switch at once, and its nodes boot in seconds. The device's parameter"
            " wait adds the seconds that your hardware needs to fence.",
            names=names,
        ),
        "sbd": Text(
            "{names}: SBD's msgwait is not in the CIB. The device's parameter wait stands for it, and is 10 s"
            " unless you change it. A node that loses its SBD disks or hangs does not reset itself.",
            names=names,
        ),
        "watchdog": Text(
            "{names}: a BMC stands in for the watchdog. The others wait as long as in production, but a node"
            " that loses quorum or hangs does not reset itself, and a failed device has no fallback.",
            names=names,
        ),
        "kdump": Text(
            "{names}: the lab's nodes save no crash dump, so the device times out even after a crash.",
            names=names,
        ),
        "fabric": Text(
            "{names}: production cuts a node off from its storage or network, and leaves it running. The"
            " twin powers it off, and leaves it off.",
            names=names,
        ),
        "none": Text("{names}: the device's own test or call is assumed to succeed at once.", names=names),
        "in-band": Text(
            "{names}: the device fails if its target has no power, but not if it is unreachable.", names=names
        ),
    }
    codes = {
        "power": "import.fast_hardware", "sbd": "import.sbd", "watchdog": "import.watchdog", "kdump": KDUMP,
        "fabric": "import.fabric_fencing", "none": "import.fence_helper", "in-band": "import.in_band_fencing",
    }  # fmt: skip
    return (codes[method], texts[method]) if method in texts else None


def _resource_limits(configuration: CibConfiguration) -> Iterator[Limit]:
    """Yield warnings about resources that the lab only imitates, with stubs (dummy agents) or clones.

    A warning is its code, its message, and the drill timings that it affects: those from recovery onwards.
    """

    # The import marks such resources with a meta-attribute.
    def marked(mark: str) -> list[str]:
        resources = configuration.resources().items()
        return [name for name, resource in resources if mark in configuration.declared(resource, META)]

    if any(configuration.agent(item).provider == STUB_PROVIDER for item in configuration.primitives()):
        text = Text("Stubs start, stop and promote at once. Add the times of your real services.")
        yield "import.instant_stubs", text, FROM_RECOVERY
    if names := marked(attributes.REPLICATES):
        text = Text(
            "{names}: an instance is assumed to be in sync as soon as it has started. The real agent may"
            " refuse to promote it, or to start a former primary.",
            names=_listed(names),
        )
        yield "import.replication", text, FROM_RECOVERY
    if names := marked(bundles.STANDS_FOR):
        text = Text(
            "{names}: a clone stands in for the bundle. It has no containers, guest nodes or addresses, so a"
            " failed stop fences the host, and ties between equal nodes can be decided differently.",
            names=_listed(names),
        )
        yield "import.bundle", text, FROM_RECOVERY


def _attribute_limits(configuration: CibConfiguration) -> Iterator[Limit]:
    """Warn about node attributes that constraints test, but that are constant or unset in the imported lab.

    Yields each warning's code, its message, and the drill timings that it affects.
    """
    nodes = configuration.nodes()
    present: set[str | None] = set()
    frozen: set[str | None] = set()
    for node in nodes.values():
        for attribute_set in node.iterfind(PARAMETERS):
            names = {pair.get("name") for pair in attribute_set}
            present |= names
            if attribute_set.get("id", "").startswith(FROZEN):  # transient in production, permanent here
                frozen |= names
    # unmaintained() returns the tested attributes that neither Pacemaker nor an agent of the lab sets.
    missing = set(unmaintained(configuration)) - present
    for name in sorted(_attributes_in_constraints(configuration)):
        if name in frozen:
            text = Text(
                "A constraint depends on the node attribute {name!r}, which changes in production but"
                " keeps its value in the twin. Change it with `pcs node attribute`, or import with"
                " --stub-attribute.",
                name=name,
            )
            yield "import.frozen_attribute", text, FROM_RECOVERY
        elif name in missing:
            yield "import.missing_attribute", missing_attribute(name, list(nodes)), FROM_RECOVERY


def unmaintained(configuration: CibConfiguration) -> list[str]:
    """The attributes that constraints depend on, and that neither Pacemaker nor a stub sets."""
    names = _attributes_in_constraints(configuration) - attributes.maintained(configuration)
    return sorted(name for name in names if not name.startswith(("#", "master-")))


def missing_attribute(name: str, nodes: Sequence[str]) -> Text:
    return Text(
        "A rule tests the node attribute {name!r}, which is not set on {nodes}. If an agent sets it in"
        " production, import with --stub-attribute, or set it in the twin with `pcs node attribute`.",
        name=name,
        nodes=printable(", ".join(nodes)),
    )


def _attributes_in_constraints(configuration: CibConfiguration) -> set[str]:
    elements = configuration.element.iterfind("constraints//*")
    keys = ("attribute", "score-attribute", "node-attribute")
    return {name for element in elements for key in keys if (name := element.get(key))}


def _listed(names: Sequence[str]) -> str:
    return listed([*map(printable, names)], SHOWN_NAMES)
