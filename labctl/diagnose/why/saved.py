"""Explains a resource or a node of a saved CIB."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.base.text import Text, listed
from labctl.diagnose.checks.cluster import abnormal_states_of
from labctl.diagnose.checks.resource_state import find_instances
from labctl.diagnose.why.answer import AnswerLine, ResourceAccount, fence_line, reason_line
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.resource import ResourceExplainer
from labctl.pacemaker.cib.passwords import mask_of
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.saved import assume_online, decide_saved, use_old_words

MAX_EXAMINED = 5  # resources in an overview; each takes several runs of the scheduler


class SavedCluster:
    """A saved CIB, with the scheduler's decision about it. Raises BadFile if Pacemaker rejects the CIB.

    feature_set: the newest that the runner's Pacemaker supports. The attribute `notes` has the assumptions
    that apply to every answer.
    """

    def __init__(
        self, cib: ET.Element, path: str, runner: CommandRunner, feature_set: tuple[int, ...]
    ) -> None:
        """Adapt a saved CIB in place so that the local scheduler accepts it, and run the scheduler on it.

        path: the file's name, for errors.  feature_set: the newest that the runner's Pacemaker supports.
        """
        self.notes: list[str] = []
        if assume_online(cib):  # it adds a status if the CIB has none
            self.notes.append(
                Text(
                    "The file has no status, so all cluster nodes are assumed to be online, with nothing"
                    " started yet."
                )
            )
        file_version = cib.get("crm_feature_set", "")
        file_feature_set = tuple(map(int, re.findall(r"[0-9]{1,9}", file_version)))
        if file_feature_set > feature_set:
            # The scheduler refuses a newer feature set. It is lowered and not removed, because without one
            # the scheduler would ignore the fail counts.
            cib.set("crm_feature_set", ".".join(map(str, feature_set)))
            self.notes.append(
                Text(
                    "A newer Pacemaker wrote the file (feature set {version}), and may decide differently.",
                    version=file_version,
                )
            )
        use_old_words(cib)
        # An agent's exit reason may quote a password from the configuration.
        mask = mask_of(cib)
        for operation in cib.iterfind("status//lrm_rsc_op[@exit-reason]"):
            operation.set("exit-reason", mask(operation.attrib["exit-reason"]))
        self.cib = cib
        self.inquiry = Inquiry.of(decide_saved(runner, cib, path), runner)

    def names(self) -> list[str]:
        """List the names that can be explained: all resources, outermost first, and then the nodes."""
        cluster = self.inquiry.cluster
        resources = (
            name for primitive in cluster.parents for name in reversed(cluster.names_with_parents(primitive))
        )
        return list(dict.fromkeys([*resources, *cluster.nodes]))

    def overview(self) -> list[AnswerLine]:
        """Describe the scheduler's transition. The first resources that it disrupts are explained in full."""
        cluster, changes = self.inquiry.cluster, self.inquiry.changes
        lines = [
            fence_line(cluster.short_name(change.subject), change.reason)
            for change in changes
            if change.action == "fence"
        ]
        resource_changes = [change for change in changes if change.action != "fence"]
        disruptions = [change for change in resource_changes if change.action not in ("start", "promote")]
        disrupted = list(dict.fromkeys(change.subject for change in disruptions))
        # The first disrupted member stands for its group, because the others only follow it.
        examined = self._first_of_each_group(disrupted)[:MAX_EXAMINED]
        for name in examined:
            if account := self.of_resource(name):
                lines += account.lines
        # The remaining resources are only named, grouped by their action.
        others_by_action: dict[str, list[str]] = {}
        for change in resource_changes:
            if change.subject not in examined:
                others_by_action.setdefault(change.action, []).append(change.subject)
        for verb, subjects in others_by_action.items():
            names = listed(list(dict.fromkeys(subjects)), most=20)
            lines.append(
                AnswerLine(Text("The scheduler's action for {names}: {action}.", names=names, action=verb))
            )
        if not changes:
            lines.append(AnswerLine(Text("The scheduler starts, stops and fences nothing.")))
        return lines

    def _first_of_each_group(self, names: list[str]) -> list[str]:
        """Return the first of these resources in each group, clone or bundle, and those that are in none.

        The groups are ordered by the place of their last member in `names`.
        """
        members_by_group: dict[str, list[str]] = {}
        for name in names:
            members_by_group.setdefault(self.inquiry.cluster.outermost(name), []).append(name)
        groups = sorted(members_by_group.values(), key=lambda members: names.index(members[-1]))
        return [members[0] for members in groups]

    def stopped(self) -> list[str]:
        """The primitives that run nowhere after the transition."""
        cluster = self.inquiry.cluster
        return [name for name in cluster.parents if not cluster.scheduled_placement.nodes(name)]

    def of_resource(self, name: str) -> ResourceAccount | None:
        """Explain the resource of this name; None if there is none."""
        if not find_instances(self.inquiry.cluster.view, name):
            return None
        return ResourceExplainer(self.inquiry, name).account()

    def of_node(self, name: str) -> ResourceAccount | None:
        """Explain the node of this name: its state, and what runs, stops and starts there.

        Returns None if there is no such node. In the result, `runs` and `will_run` list the node's resources.
        """
        cluster = self.inquiry.cluster
        matching_nodes = [
            node for node in cluster.nodes if name.lower() in (node.lower(), cluster.short_name(node).lower())
        ]
        if not matching_nodes:
            return None
        node = matching_nodes[0]

        if abnormal_state := abnormal_states_of(cluster.nodes[node]):
            text = Text("{node} is {state}.", node=name, state=abnormal_state)
        else:
            text = Text("{node} is online.", node=name)
        lines = [AnswerLine(text)]
        fencings = (change for change in self.inquiry.changes if change.action == "fence")
        lines += [fence_line(name, fencing.reason) for fencing in fencings if fencing.subject == node]
        # Add the conditions that keep every resource off the node, such as standby.
        for suspect in self.inquiry.suspects.general:
            keeps_resources_off = suspect.keeps_off_nodes and node in suspect.nodes
            if keeps_resources_off and suspect.code != "offline":  # the first line has already said that
                lines.append(reason_line(suspect.text, suspect.removal_command))

        resources_now = cluster.current_placement.on(node)
        resources_after = cluster.scheduled_placement.on(node)
        if resources_now:
            lines.append(AnswerLine(Text("It runs {names}.", names=listed(resources_now, most=20))))
        if leaving := [resource for resource in resources_now if resource not in resources_after]:
            text = Text("The scheduler decides to stop these there: {names}.", names=listed(leaving, most=20))
            lines.append(AnswerLine(text))
        if coming := [resource for resource in resources_after if resource not in resources_now]:
            text = Text("The scheduler decides to start these there: {names}.", names=listed(coming, most=20))
            lines.append(AnswerLine(text))
        return ResourceAccount(tuple(lines), runs=resources_now, will_run=resources_after)
