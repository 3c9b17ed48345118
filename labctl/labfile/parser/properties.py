"""Pacemaker's cluster properties, so that a misspelled name is reported instead of being ignored.

The list comes from cluster_options[] in Pacemaker's lib/common/options.c (3.0), plus the names that only 2.1
has (pacemaker-schedulerd(7), pacemaker-controld(7)). To list those of a node, run `crm_attribute
--list-options=cluster --all`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from labctl.base.errors import nearest
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Problem
from labctl.labfile.parser.compose_section import words

PLACE: Final = ("x-lab", "cluster", "properties")
# A name that is this similar to a known one is assumed to be a typo. Any other name may belong to a newer
# Pacemaker, or to a script.
TYPO_SIMILARITY: Final = 0.8

# As lib/common/strings.c reads them.
_BOOLEANS: Final = ("true", "false", "on", "off", "yes", "no", "y", "n", "1", "0")
_FENCING_ACTIONS: Final = ("reboot", "off", "poweroff")
_REACTIONS: Final = ("stop", "panic")
_CHOICES: Final[Mapping[str, tuple[str, ...]]] = {
    "no-quorum-policy": ("stop", "freeze", "ignore", "demote", "fence", "suicide"),
    "stonith-action": _FENCING_ACTIONS,
    "fencing-action": _FENCING_ACTIONS,
    "fence-reaction": _REACTIONS,
    "fencing-reaction": _REACTIONS,
    "node-health-strategy": ("none", "migrate-on-red", "only-green", "progressive", "custom"),
    "placement-strategy": ("default", "utilization", "minimal", "balanced"),
    **dict.fromkeys(
        words(
            """cancel-removed-actions concurrent-fencing enable-acl enable-startup-probes
            fence-remote-without-quorum fencing-enabled have-watchdog maintenance-mode
            remove-after-stop shutdown-lock start-failure-is-fatal startup-fencing
            stonith-enabled stop-all-resources stop-orphan-actions stop-orphan-resources
            stop-removed-resources symmetric-cluster"""
        ),
        _BOOLEANS,
    ),
}
# As lib/common/strings.c reads them (get_multiplier_divisor): any text may follow a unit, as in "5 minutes".
_TIME: Final = re.compile(r"P.+|\s*[+-]?\d[\d.]*\s*((s|us|m|h).*)?", re.IGNORECASE | re.DOTALL)
_NUMBER: Final = re.compile(r"\s*[+-]?(\d.*|INFINITY)", re.DOTALL)
_FORMATS: Final[Mapping[str, tuple[re.Pattern[str], Text]]] = {
    **dict.fromkeys(
        words(
            """cluster-delay cluster-recheck-interval dc-deadtime election-timeout fencing-timeout
            join-finalization-timeout join-integration-timeout node-pending-timeout
            priority-fencing-delay shutdown-escalation shutdown-lock-limit stonith-timeout
            transition-delay"""
        ),
        (_TIME, Text("must be a duration with a unit, such as 500ms, 2s or 1min")),
    ),
    **dict.fromkeys(
        words(
            """batch-limit fencing-max-attempts migration-limit node-action-limit node-health-base
            node-health-green node-health-red node-health-yellow pe-error-series-max
            pe-input-series-max pe-warn-series-max stonith-max-attempts"""
        ),
        (_NUMBER, Text("must be an integer")),
    ),
    "load-threshold": (re.compile(r"\s*\d[\d.]*%.*"), Text("must be a percentage such as 80%")),
}
KNOWN: Final = frozenset({*_CHOICES, *_FORMATS}) | words(
    """cluster-infrastructure cluster-ipc-limit cluster-name dc-version fencing-watchdog-timeout
    last-lrm-refresh stonith-watchdog-timeout"""
)


def wrong_properties(properties: Mapping[str, str]) -> Iterator[Problem]:
    """Report misspelled Pacemaker property names, and values that are not among a property's choices."""
    for name, value in properties.items():
        path: KeyPath = (*PLACE, name)
        if name not in KNOWN and (near := _similar_property(name)):
            yield (
                path,
                "unknown-property",
                Text("unknown Pacemaker cluster property (did you mean {near}?)", near=near),
            )
        choices = _CHOICES.get(name)
        if choices and value.lower() not in choices:
            # Of the many spellings of a boolean, name only true and false.
            named = ", ".join(choices[:2] if choices is _BOOLEANS else choices)
            yield path, "value", Text("must be one of: {names}", names=named)


def unparsable_values(properties: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the name and the required format of each property whose value Pacemaker cannot parse.

    The cluster uses the default for such a property.
    """
    for name, value in properties.items():
        if name not in _FORMATS:
            continue
        pattern, requirement = _FORMATS[name]
        if not pattern.fullmatch(value):
            yield name, requirement


def unknown_properties(properties: Iterable[str]) -> list[str]:
    """Names that resemble no Pacemaker property. The cluster stores them, but may ignore them."""
    return [name for name in properties if name not in KNOWN and not _similar_property(name)]


def _similar_property(name: str) -> str:
    """Return the known property of which this name is probably a misspelling, or ""."""
    return nearest(name.lower().replace("_", "-"), KNOWN, TYPO_SIMILARITY)
