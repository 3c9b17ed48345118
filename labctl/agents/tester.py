"""Tests an OCF resource agent in a lab: first on a single node, then under Pacemaker."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from labctl.agents import standalone
from labctl.agents.preflight import eligible_nodes, require_usable
from labctl.agents.standalone import DIRECTORY, ID, NOT_RUNNING, PROMOTED, RUNNER, SUCCESS, Agent
from labctl.bubble.switch import switch
from labctl.checks.result import CheckResult, failed, passed, skipped
from labctl.cluster import state
from labctl.cluster.removal import removal_command
from labctl.description.model import Lab
from labctl.engine.base import Engine, Node
from labctl.errors import ActionFailed, LabError
from labctl.guest import scripts
from labctl.paths import LabPaths, lab_flag
from labctl.probe.facts import ClusterView, Resource
from labctl.run import Result
from labctl.text import Joined, ProgressCallback, Text
from labctl.wait import wait_until

MONITOR: Final = "2s"
ANY: Final = "any"
KILL: Final = ("python3", "-c", scripts.source("kill_service.py"), ID)
# Timeouts, before the engine's timeout factor is applied.
COMMAND_SECONDS = 60.0
STEP_SECONDS = 120.0
NOTICE_SECONDS = 60.0  # several monitor intervals plus one monitor timeout
FENCING_SECONDS = 240.0


@dataclass
class AgentTest:
    """One test run.

    say: receives the id of each step.
    seconds: the duration of each step.
    members: the cluster's host names before the test.
    """

    engine: Engine
    lab: Lab
    paths: LabPaths
    agent: Agent
    say: ProgressCallback
    results: list[CheckResult] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)
    members: frozenset[str] = frozenset()

    def run(self) -> list[CheckResult]:
        """Run the steps in order, skip the rest after a failure, and always clean up."""
        steps = {
            "agent.file": self.file,
            "agent.meta-data": self.meta_data,
            "agent.actions": self.actions,
            "agent.ocf-tester": self.ocf_tester,
            "agent.start": self.start,
            "agent.monitor": self.monitor,
            "agent.stop": self.stop,
            "agent.failure": self.failure,
            "agent.move": self.move,
            "agent.promote": self.promote,
            "agent.fencing": self.fencing,
        }
        self.members = require_usable(self._view(), self.lab).healthy
        self.clear()  # after an interrupted test
        try:
            for node in self.lab.nodes:
                self.engine.node(node.name).put(self.agent.files())
            for name, step in steps.items():
                self._step(name, step)
                # ocf-tester is stricter than Pacemaker, so later steps can still pass.
                if self.results[-1].failed and name != "agent.ocf-tester":
                    break
            for name in list(steps)[len(self.results) :]:
                self.results.append(skipped(name, None, Text("skipped because an earlier step failed")))
        finally:
            self._step("agent.clear", self.clear)
        return self.results

    def _step(self, name: str, step: Callable[[], CheckResult | tuple[str | None, str]]) -> None:
        self.say(name)
        began = time.monotonic()
        try:
            result = step()
            self.results.append(result if isinstance(result, CheckResult) else passed(name, *result))
        except LabError as error:
            hint = error.fix or f"labctl logs --unit pacemaker{lab_flag(self.lab.name)}"
            message = Joined("\n", filter(None, (error.message, error.details)))
            self.results.append(failed(name, None, message, hint))
        self.seconds[name] = time.monotonic() - began

    # Steps without Pacemaker, on the first node.

    def file(self) -> tuple[str | None, str]:
        return self._standalone(standalone.check_file)

    def meta_data(self) -> tuple[str | None, str]:
        return self._standalone(standalone.read_meta_data)

    def actions(self) -> tuple[str | None, str]:
        return self._standalone(standalone.try_actions)

    def ocf_tester(self) -> CheckResult | tuple[str | None, str]:
        node = self.lab.nodes[0].name
        if not self._on(node, "sh", "-c", "command -v ocf-tester && command -v xmllint", check=False).ok:
            return skipped(
                "agent.ocf-tester",
                node,
                Text("ocf-tester or xmllint is not installed in this lab; a new lab has both"),
            )
        return self._standalone(standalone.ocf_tester)

    def _standalone(self, check: Callable[[Agent, Node], str]) -> tuple[str | None, str]:
        node = self.lab.nodes[0].name
        return node, check(self.agent, self.engine.node(node))

    # Steps under Pacemaker.

    def start(self) -> tuple[str | None, str]:
        values = [f"{name}={value}" for name, value in self.agent.options.items()]
        settings = ["op", "monitor", f"interval={MONITOR}", "meta", "resource-stickiness=100"]
        self._cluster("pcs", "resource", "create", ID, f"ocf:labctl:{self.agent.name}", *values, *settings)
        node = self._await_running()
        return node, Text("the cluster started the resource")

    def monitor(self) -> tuple[str | None, str]:
        node = self._await_running()
        self._require_monitors(running=node)
        return node, Text("monitor exits with 0 on the active node and 7 on the others")

    def stop(self) -> tuple[str | None, str]:
        node = self._await_running()
        self._cluster("pcs", "resource", "disable", ID)
        self._await(
            Text("the cluster to stop the resource"), lambda _, found: bool(found and not found.active)
        )
        self._require_monitors(running=None)
        self._cluster("pcs", "resource", "enable", ID)
        self._await_running()
        return node, Text("the cluster stopped and restarted the resource")

    def failure(self) -> tuple[str | None, str]:
        node = self._await_running()
        killed = sorted(set(self._on(node, *KILL).stdout.split()))
        if not killed:  # no process to kill: stop it behind Pacemaker's back
            self.agent.call(self.engine.node(node), "stop")
        self._await(
            Text("the cluster to detect the failure"),
            lambda view, _: any(each.resource == ID for each in view.counts),
            timeout=NOTICE_SECONDS,
            tolerates="monitor",
        )
        # Pacemaker first stops the failed resource. If that stop fails, it fences the node.
        self._await_running(tolerates="monitor")
        self._cluster("pcs", "resource", "cleanup", ID)
        if killed:
            return node, Text(
                "killed {processes}; the cluster detected the failure and restarted the resource",
                processes=", ".join(killed),
            )
        return node, Text(
            "the resource was stopped outside the cluster; the cluster detected the failure and restarted it"
        )

    def move(self) -> tuple[str | None, str]:
        node = self._await_running()
        eligible = eligible_nodes(require_usable(self._view(), self.lab))
        other = next(each for each in self.lab.nodes if each.name != node and each.hostname in eligible)
        self._cluster("crm_resource", "--move", "--resource", ID, "--node", other.hostname)
        self._await_running(other.name)
        self._require_monitors(running=other.name)
        self._cluster("crm_resource", "--clear", "--resource", ID)
        return other.name, Text("the resource moved here from {node}", node=node)

    def promote(self) -> CheckResult | tuple[str | None, str]:
        """Convert the resource to a promotable clone. The next step then tests the promoted instance."""
        if not self.agent.metadata.is_promotable:
            return skipped("agent.promote", None, Text("the metadata does not declare promote and demote"))
        self._cluster("pcs", "resource", "promotable", ID)
        node = self._await_running()
        self._await(
            Text("the resource's other instances to start"),
            lambda view, _: (
                eligible_nodes(view)
                <= {host for one in self._all(view) if one.is_settled for host in one.nodes}
            ),
        )
        self._require_monitors(running=node, codes=(PROMOTED, SUCCESS))
        return node, Text(
            "the resource is promoted on this node only; monitor exits with 8 here and 0 on the others"
        )

    def fencing(self) -> CheckResult | tuple[str | None, str]:
        node = self._await_running()
        view = self._view()
        if not (view and view.stonith):
            return skipped("agent.fencing", node, Text("fencing is disabled in this cluster"))
        host, began = self.lab.node(node).hostname, time.monotonic()
        switch(self.paths, "off", node)
        self._await(
            Text("{node} to be fenced, and the resource to run on another node", node=node),
            lambda view, _: bool(there := self._where(view)) and host not in there,
            timeout=FENCING_SECONDS,
        )
        took = time.monotonic() - began
        self._await(
            Text("{node} to rejoin the cluster", node=node),
            lambda view, _: host in view.healthy,
            timeout=FENCING_SECONDS,
        )
        other = self._await_running()
        return other, Text(
            "the resource recovered on this node {seconds:.0f} s after {node} lost power",
            seconds=took,
            node=node,
        )

    def clear(self) -> tuple[str | None, str]:
        """Remove the resource, the agent, and any process that a faulty stop action left running."""
        # After a failed stop, the node may still be in the middle of being fenced.
        self._await(Text("the cluster to respond"), lambda *_: True, tolerates=ANY)
        if self._resource(self._view()):
            self._cluster(*removal_command(ID, f"{ID}-clone"))
            self._await(
                Text("the resource to be removed and all nodes to be online"),
                lambda view, found: found is None and self.members <= view.healthy,
                timeout=FENCING_SECONDS,
                tolerates=ANY,
            )
        for node in self.lab.nodes:
            self._on(node.name, "rm", "-rf", DIRECTORY, RUNNER)
            self._on(node.name, *KILL)
        return None, Text("the test resource and the agent were removed")

    # Access to the cluster.

    @property
    def _names(self) -> list[str]:
        return [node.name for node in self.lab.nodes]

    def _on(self, node: str, *argv: str, timeout: float = COMMAND_SECONDS, check: bool = True) -> Result:
        return self.engine.node(node).run(argv, timeout=timeout, check=check)

    def _cluster(self, *argv: str) -> None:
        """Run a cluster-wide command on any member."""
        fix = f"labctl up{lab_flag(self.lab.name)}"
        self._on(state.require_responsive_node(self.engine, self._names, fix=fix), *argv)

    def _view(self) -> ClusterView | None:
        """Return the cluster state from a node with quorum."""
        views = (view for _, view in state.cluster_views(self.engine, self._names) if view.quorate)
        return next(views, None)

    @staticmethod
    def _all(view: ClusterView) -> list[Resource]:
        """Return the resource, or the instances of its clone."""
        return [each for each in view.resources if each.id.partition(":")[0] == ID]

    def _resource(self, view: ClusterView | None) -> Resource | None:
        return next(iter(self._all(view)), None) if view else None

    def _where(self, view: ClusterView) -> list[str]:
        """Return the nodes that run the resource; for a clone, those where it is promoted."""
        chosen = [each for each in self._all(view) if (each.is_promoted if each.parents else each.is_started)]
        return [host for each in chosen for host in each.nodes]

    def _await(
        self,
        what: str,
        condition: Callable[[ClusterView, Resource | None], bool],
        *,
        timeout: float = STEP_SECONDS,
        tolerates: str = "",
    ) -> None:
        """Wait for a cluster state. Raises ActionFailed at once if an action of the resource fails.

        tolerates: an action that is allowed to fail, or ANY.
        """

        def there() -> bool:
            view = self._view()
            if view is None:
                return False
            for one in view.failures:
                if one.resource == ID and tolerates not in (one.task, ANY):
                    values = {"task": one.task, "node": one.node, "status": one.status}
                    raise ActionFailed(
                        Text("the {task} operation on {node} failed: {status}", **values), details=one.reason
                    )
            return condition(view, self._resource(view))

        wait_until(what, there, timeout=timeout * self.engine.pace, every=0.5)

    def _await_running(self, name: str = "", *, tolerates: str = "") -> str:
        """Wait until the resource runs on exactly one node, optionally the given one, and return its name."""
        hosts = {node.hostname: node.name for node in self.lab.nodes}
        seen: list[str] = []

        def runs(view: ClusterView, _: Resource | None) -> bool:
            seen[:] = [hosts.get(each, each) for each in self._where(view)]
            return len(seen) == 1 and name in ("", seen[0])

        what = Text("the resource to run on {node}", node=name) if name else Text("the resource to run")
        self._await(what, runs, tolerates=tolerates)
        return seen[0]

    def _require_monitors(
        self, *, running: str | None, codes: tuple[int, int] = (SUCCESS, NOT_RUNNING)
    ) -> None:
        """Run monitor on every node. codes: expected on the active node, and on the others."""
        for node in self.lab.nodes:
            wanted = codes[node.name != running]
            result = self.agent.call(self.engine.node(node.name), "monitor")
            if result.rc != wanted:
                values = {"node": node.name, "code": result.rc, "wanted": wanted}
                text = Text("monitor on {node} exited with {code}; expected {wanted}", **values)
                raise ActionFailed(text, details=result.stdout)
