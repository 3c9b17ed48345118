"""Names the words of a configuration that have no effect, because they are misspelt or name no node.

Pacemaker ignores them, too, so the predictions hold. But they are predictions for another cluster than the
one that the author had in mind. rules/options.py checks the names and values of Pacemaker's own options.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from labctl.base.spelling import closest
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.agents.catalog import built_in_types
from labctl.pacemaker.cib.configuration import PARAMETERS
from labctl.pacemaker.cib.policy import fence_hosts, plugin_hosts

MAX_NAMES = 10
# The agents' parameters from which the audit learns which nodes a device fences, and when.
DEVICE_PARAMETERS = frozenset({"delay", "hostlist", "hostname"})
OPERATIONS = frozenset({"demote", "monitor", "promote", "start", "stop"})


def unknown_name_notes(baseline: Baseline) -> Iterator[str]:
    """Yield a note on the configuration's misspelt words, and one on fence targets that are not nodes."""
    suggestions = {}
    for word, keywords in dict.fromkeys(_words_to_check(baseline)):
        if word not in keywords and (near := closest(word, keywords)):
            suggestions[word] = near
    misspelt = [
        Joined("", [word, Text(" (did you mean {near}?)", near=near)]) for word, near in suggestions.items()
    ]
    if misspelt:
        yield Text(
            "These words are unknown, and have no effect: {names}.", names=Joined(", ", misspelt[:MAX_NAMES])
        )
    if hosts := _unknown_hosts(baseline):
        yield Text(
            "The fencing configuration names hosts that are not in the cluster: {names}.",
            names=listed(hosts, MAX_NAMES),
        )


def _words_to_check(baseline: Baseline) -> Iterator[tuple[str, frozenset[str]]]:
    """Yield each word of the configuration that may be a keyword, with the keywords that are valid there."""
    configuration = baseline.cluster.configuration
    for operation in configuration.element.iter("op"):
        yield operation.get("name", ""), OPERATIONS
    for device in baseline.fencer.devices.values():
        for name in device.options:
            yield name.lower(), DEVICE_PARAMETERS
    for primitive in configuration.primitives():
        agent = configuration.agent(primitive)
        behavior = baseline.agents.behavior(primitive.get("id", ""))
        is_unknown_agent = not behavior.source
        if agent.standard == "ocf" and is_unknown_agent:  # its type may be a misspelling of a known one
            yield agent.type, built_in_types()
        for name in configuration.declared(primitive, PARAMETERS):
            yield name, behavior.deciding_parameters


def _unknown_hosts(baseline: Baseline) -> list[str]:
    """Return the hosts that the fencing configuration names, but that are not nodes of the cluster."""
    fencer, cluster = baseline.fencer, baseline.cluster
    # The target of a fencing level is a node's name, or else regexp%PATTERN or attrib%NAME=VALUE.
    hosts = [target for target in fencer.setup.topology if "%" not in target]
    for device in fencer.devices.values():
        hosts += [*fence_hosts(device.options), *plugin_hosts(device.options)]
        # Take the names from a delay per node, such as "node1:0s;node2:5s". A name begins the value or
        # follows a space or a semicolon, and ends at a colon.
        hosts += re.findall(r"(?<![^\s;])([^\s;:]+):", device.options.get("pcmk_delay_base", ""))
    guest_nodes = cluster.guest_providers.keys()
    nodes = {node.lower() for node in (*cluster.nodes, *guest_nodes)}
    return [host for host in dict.fromkeys(hosts) if host.lower() not in nodes]
