"""Explains a resource or a node of a saved CIB."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.checks.cluster import trouble
from labctl.diagnose.checks.resource_state import find
from labctl.diagnose.why.answer import AnswerLine, ResourceAccount, fence_line, reason
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.resource import Story
from labctl.diagnose.why.suspects_constraints import listed
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.saved import assume_online, decide_saved, use_old_words


class SavedCluster:
    """notes: the assumptions that apply to every answer. Raises BadFile if Pacemaker rejects the CIB.

    feature_set: the newest that the runner's Pacemaker supports.
    """

    def __init__(
        self, cib: ET.Element, path: str, runner: CommandRunner, feature_set: tuple[int, ...]
    ) -> None:
        self.notes: list[str] = []
        if assume_online(cib):
            self.notes.append(
                Text(
                    "The file has no status, so all cluster nodes are taken to be online, with nothing"
                    " started yet."
                )
            )
        written = cib.get("crm_feature_set", "")
        if tuple(map(int, re.findall(r"[0-9]{1,9}", written))) > feature_set:
            # The scheduler would refuse a newer one, and ignore the fail counts without any.
            cib.set("crm_feature_set", ".".join(map(str, feature_set)))
            self.notes.append(
                Text(
                    "A newer Pacemaker wrote the file (feature set {version}), and may decide differently.",
                    version=written,
                )
            )
        use_old_words(cib)
        self.cib = cib
        self.inquiry = Inquiry.of(decide_saved(runner, cib, path), runner)

    def names(self) -> list[str]:
        cluster = self.inquiry.cluster
        resources = (name for primitive in cluster.parents for name in reversed(cluster.names(primitive)))
        return list(dict.fromkeys([*resources, *cluster.nodes]))

    def of_resource(self, name: str) -> ResourceAccount | None:
        return Story(self.inquiry, name).account() if find(self.inquiry.cluster.view, name) else None

    def of_node(self, name: str) -> ResourceAccount | None:
        """The account's `runs` and `will_run` are resources."""
        cluster = self.inquiry.cluster
        same = (node for node in cluster.nodes if name.lower() in (node.lower(), cluster.short(node).lower()))
        if (node := next(same, None)) is None:
            return None
        state, now, after = trouble(cluster.nodes[node]), cluster.now.on(node), cluster.after.on(node)
        text = (
            Text("{node} is {state}.", node=name, state=state)
            if state
            else Text("{node} is online.", node=name)
        )
        lines = [AnswerLine(text)]
        fencings = (change for change in self.inquiry.changes if change.action == "fence")
        lines += [fence_line(name, fencing.reason) for fencing in fencings if fencing.subject == node]
        obstacles = (each for each in self.inquiry.suspects.general if each.bars and node in each.nodes)
        lines += [reason(each.text, each.argv) for each in obstacles if each.code != "offline"]
        if now:
            lines.append(AnswerLine(Text("It runs {names}.", names=listed(now, 20))))
        if leaving := [resource for resource in now if resource not in after]:
            text = Text("The scheduler decides to stop these there: {names}.", names=listed(leaving, 20))
            lines.append(AnswerLine(text))
        if coming := [resource for resource in after if resource not in now]:
            text = Text("The scheduler decides to start these there: {names}.", names=listed(coming, 20))
            lines.append(AnswerLine(text))
        return ResourceAccount(tuple(lines), now, will_run=after)
