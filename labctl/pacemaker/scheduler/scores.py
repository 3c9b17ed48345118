"""How much each resource wants to be on each node: crm_simulate(8) -sL --output-as=xml.

Its schema: xml/api/crm_simulate-2.*.rng of Pacemaker; a node_weight element for each step of the scheduler.
"""

from __future__ import annotations

from collections.abc import Mapping

from labctl.pacemaker.cib.elements import score, xml_or_none

Scores = Mapping[str, Mapping[str, int]]


def parse_scores(text: str) -> Scores:
    """Resource → host name → its score, of the last step, in which the primitive gets its node."""
    root = xml_or_none(text)
    scores: dict[str, dict[str, int]] = {}
    for item in root.iterfind("allocations/node_weight") if root is not None else ():
        # pcmk__primitive_assign, once pcmk__native_allocate; groups and clones have steps of their own.
        if "primitive" in item.get("function", "") or "native" in item.get("function", ""):
            name, _, instance = item.get("id", "").partition(":")
            own, host = scores.setdefault(name, {}), item.get("node", "")
            value = score(item.get("score", "0"))
            own[host] = max(value, own[host]) if instance and host in own else value
    return scores
