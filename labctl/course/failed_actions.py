"""Failed resource actions, which a failed check names before their consequences."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.course.fact_checks import ExerciseFacts
from labctl.diagnose.checks.cluster import views
from labctl.diagnose.checks.resource_state import find
from labctl.pacemaker.status import ActionFailure, ClusterView


def unrecovered(observed: ExerciseFacts) -> list[str]:
    """The failed actions of the resources that are still down.

    A partition without quorum is left out, because its resources are down for another reason.
    """
    return describe(
        failure
        for view in views(observed.lab, observed.facts).values()
        for failure in view.failures
        if view.quorate and _is_down(view, failure.resource)
    )


def describe(failures: Iterable[ActionFailure]) -> list[str]:
    """Each action once for each exit reason, with all nodes on which it has failed."""
    nodes: dict[tuple[str, str, str], set[str]] = {}
    for failure in failures:
        key = failure.resource, failure.task, failure.reason or failure.status
        nodes.setdefault(key, set()).add(short(failure.node))
    return [
        Text(
            "the {task} operation of {resource} failed on {node} ({reason})",
            task=task,
            resource=resource,
            node=", ".join(sorted(names)),
            reason=reason,
        )
        for (resource, task, reason), names in nodes.items()
    ]


def _is_down(view: ClusterView, name: str) -> bool:
    """Whether the resource, or an instance of it, has failed or is stopped without being disabled."""
    return any(instance.failed or not (instance.runs or instance.disabled) for instance in find(view, name))
