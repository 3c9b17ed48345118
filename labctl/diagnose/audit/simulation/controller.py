"""Plays the part of Pacemaker's controller: carries out the actions of one transition on a simulated side."""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.reasons import cause_without_edit
from labctl.diagnose.audit.simulation.timing import FENCING_SECONDS, OPERATION_SECONDS, Span, last_of
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, is_true
from labctl.pacemaker.fencer import FenceAttempt, seconds
from labctl.pacemaker.scheduler.history import action_options

ANYWHERE = ""  # in place of the node of an instance
RECORDED_AS = {"migrate_from": "start", "reload": "start", "reload-agent": "start"}
NOT_RECORDED = ("notify", "migrate_to", "meta-data")
ROLE_CHANGES = ("start", "stop", "promote", "demote")


class SimulatedController:
    """Writes the result of each action into the side's CIB.

    end_times: when each action has ended, by its id.
    has_changed: whether the CIB has changed, so that the scheduler must run again.
    """

    def __init__(self, side: ClusterSide) -> None:
        self._side = side
        self.end_times: dict[str, Span] = {}
        self.has_changed = False

    def perform(self, action: ET.Element, awaited_ids: list[str]) -> bool:
        """Carry out one action of a transition graph. Return whether the actions that wait for it may run.

        awaited_ids: the actions that this one waits for. They have been carried out already.
        """
        awaited_ends = [self.end_times[awaited] for awaited in awaited_ids]
        start_time = last_of(self._side.clock, *awaited_ends)
        self.end_times[action.get("id", "")] = start_time  # fencing and operations add their duration below
        operation = action.get("operation", "")
        if operation == "stonith":
            return self._fence(action)
        if action.tag == "pseudo_event":
            return True
        if operation == "do_shutdown":
            node = action.get("on_node", "")
            self._side.cib.shut_down(node)
            self._side.remove_member(node)
            self.has_changed = True
            return True
        primitive = action.find("primitive")
        if primitive is None:  # an action without a resource needs no simulation
            return True
        return self._run_operation(action, primitive)

    # -- operations of resources --------------------------------------------------------------------

    def _run_operation(self, action: ET.Element, primitive: ET.Element) -> bool:
        """Simulate an operation of a resource, and write its result into the CIB's status.

        Return whether the actions that wait for it may run.
        """
        side = self._side
        options = action_options(action)
        operation = action.get("operation", "")
        node = action.get("on_node", "")
        resource = _name_in_history(primitive, options)
        end_time = self._add_duration(action, options)
        cannot_start = (resource, node) in side.broken or (resource, ANYWHERE) in side.broken
        if operation == "start" and cannot_start:
            self._fail_start(primitive, resource, node, options)
            return False
        if operation in NOT_RECORDED:
            return True
        self.has_changed = True
        side.unstable.add(primitive_of(resource))  # it counts as unstable until a transition leaves it alone
        if operation == "cancel":
            side.cib.cancel(node, primitive, options.get("CRM_meta_interval", ""))
        elif operation == "clear_failcount":
            side.cib.clear_failures(node, primitive)
        elif operation in ("delete", "lrm_delete"):
            side.cib.delete(node, primitive)
        else:
            operation = RECORDED_AS.get(operation, operation)  # e.g. a reload is recorded as a start
            side.cib.record(node, primitive, operation, options)
            side.finished.setdefault(operation, {})[resource, node] = end_time
        aborts_transition = self._apply_effects(operation, resource, node)
        return not aborts_transition

    def _fail_start(self, primitive: ET.Element, resource: str, node: str, options: dict[str, str]) -> None:
        """Simulate a failing start. The CIB only changes if the cluster gives up on this node in the end."""
        side = self._side
        tries_before_ban = side.start_tries(resource)  # INFINITY if the cluster retries forever
        gives_up = tries_before_ban < INFINITY
        if gives_up:
            # The record of the failure copies its parameter digest from an earlier record. A successful
            # stop provides one, and leaves the resource stopped.
            side.cib.record(node, primitive, "stop", options)
        has_recorded_failure = side.fail_start(resource, node)
        if has_recorded_failure:
            self.has_changed = True

    def _add_duration(self, action: ET.Element, options: dict[str, str]) -> Span:
        """Advance an action's end time by the duration of its operation, and return that end time.

        Recurring operations, and actions that run no agent, take no time.
        """
        action_id = action.get("id", "")
        is_recurring = options.get("CRM_meta_interval", "0") != "0"
        if action.tag == "rsc_op" and not is_recurring:
            timeout = seconds(options.get("CRM_meta_timeout", "0") + "ms")
            delay = seconds(options.get("CRM_meta_start_delay", "0") + "ms")
            duration = 0 if action.get("operation") in ("notify", "monitor") else OPERATION_SECONDS
            start = self.end_times[action_id]  # no duration has been added yet
            self.end_times[action_id] = start.plus(most=timeout + delay, expected=delay + duration)
        return self.end_times[action_id]

    def _apply_effects(self, operation: str, resource: str, node: str) -> bool:
        """Apply the side effects of a successful operation.

        It may repair a failed instance, bring a remote node online, and change node attributes.
        Return whether a changed attribute aborts the transition, so that the rest is planned again.
        """
        side = self._side
        if operation in ("start", "demote"):  # on-fail=demote repairs an instance without a restart
            side.dead.discard((resource, node))  # the set of failed instances
        node_of_same_name = side.cluster.nodes.get(resource)
        is_remote_connection = node_of_same_name is not None and node_of_same_name.remote
        if operation == "start" and is_remote_connection:
            side.cib.connect(resource)
        # The baseline is the state before any failure. There, a stop or demotion that was already pending
        # must not erase the real attributes of the audited CIB.
        operations_with_attributes = ("start", "promote") if side.is_baseline else ROLE_CHANGES
        if operation not in operations_with_attributes:
            return False
        is_failed_primary = (resource, node) in side.failed_primaries  # it was promoted when it failed
        # Set the node attributes and the promotion score as the resource's agent would.
        return side.agents.follow(side.cib, operation, resource, node, is_failed_primary=is_failed_primary)

    # -- fencing ------------------------------------------------------------------------------------

    def _fence(self, action: ET.Element) -> bool:
        """Fence or unfence a node. Return whether that has succeeded."""
        side = self._side
        options = action_options(action)
        node = action.get("on_node", "")
        if options.get("CRM_meta_stonith_action") == "on":
            side.cib.unfence(node, options)
            self.has_changed = True
            return True
        # A pseudo event stands for the stop of a guest node's container, which needs no device.
        needs_device = action.tag != "pseudo_event"
        if needs_device and not self._use_fence_devices(action.get("id", ""), node, options):
            return False
        side.cib.fence(node)
        side.remove_member(node)
        self.has_changed = True
        return True

    def _use_fence_devices(self, action_id: str, node: str, options: dict[str, str]) -> bool:
        """Simulate the fencing of a node with its devices, and add the time that this takes.

        Return whether the node is fenced. In a network split, it may still be open which partition fences
        first. The other partition's nodes are then spared, and the attempt is only stored for that decision.
        """
        side = self._side  # the state of the simulated partition
        delay = seconds(options.get("CRM_meta_priority_fencing_delay"))
        # The delay is modeled as a step that always succeeds, and after which the devices act.
        priority_delay = FenceAttempt(succeeds=True, earliest=delay, latest=delay, deadline=delay)
        # side.fence() only predicts the result: True, False, or None if it is uncertain.
        attempt = side.fence(node, side.members).after(priority_delay)
        if attempt.succeeds is False:  # no edit of the CIB is known that would remove this obstacle
            side.blockers.append(cause_without_edit("unfenceable", attempt.obstacle, node))
            return False
        if node in side.spared:
            side.planned_fencing[node] = attempt
            return False
        if attempt.succeeds is None:  # it may work, so the simulation continues as if it did
            side.doubts.append(cause_without_edit("fencing", attempt.obstacle, node))
        self.end_times[action_id] = self.end_times[action_id].plus(
            least=attempt.earliest,
            most=attempt.deadline,
            expected=(attempt.earliest + attempt.latest) / 2 + FENCING_SECONDS,
        )
        side.fenced.add(node)
        if side.cluster.is_connection(node):  # a fenced remote node stays off, so its connection cannot start
            side.broken.add((node, ANYWHERE))
        return True


def _name_in_history(primitive: ET.Element, options: dict[str, str]) -> str:
    """Return the name of an action's resource. Only an instance of a unique clone keeps its number."""
    name = primitive.get("id", "")
    is_unique = is_true(options.get("CRM_meta_globally_unique", "true"))
    return name if is_unique else primitive_of(name)
