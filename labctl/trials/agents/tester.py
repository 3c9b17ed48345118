"""Tests an OCF resource agent in a lab: first on a single node, then under Pacemaker."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from labctl.base import internal_failures
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, for_lab
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.bubble.start import await_podman
from labctl.diagnose.checks.result import CheckResult, after_internal_failure, failed, passed, skipped
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.unsynced_writes import rule_suspended
from labctl.trials.agents import cleanup, standalone
from labctl.trials.agents.agent import AgentUnderTest
from labctl.trials.agents.cluster import AgentTestCluster
from labctl.trials.agents.environment import AgentTestNode
from labctl.trials.agents.preflight import find_site
from labctl.trials.agents.resource import AgentTestRequest, Mode
from labctl.trials.agents.roles import Roles
from labctl.trials.agents.steps import AgentTestSteps, Outcome, Skipped

# Pacemaker runs agents that fail these, so the later steps can still pass.
NOT_FATAL: Final = ("agent.ocf-tester", "agent.notify")


@dataclass
class AgentTest:
    """One test run.

    say: receives the id of each step.
    seconds: the duration of each step.
    modes: those in which Pacemaker ran the resource.
    """

    engine: Engine
    lab: LabSpec
    paths: LabPaths
    say: ProgressCallback
    results: list[CheckResult] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)
    modes: list[Mode] = field(default_factory=list)

    def run(self, file: Path, request: AgentTestRequest) -> list[CheckResult]:
        """Run the steps in order, skip the rest after a failure, and always clean up."""
        with internal_failures.raising(self.paths):
            agent = AgentUnderTest(file, request, self.engine, find_site(self.engine, self.lab))
            agent.require_installed()
        cluster = AgentTestCluster(agent)
        steps = AgentTestSteps(cluster, self.paths, self.modes)
        cleanup.clear_interrupted(cluster)
        attributes = cluster.observe().attributes
        try:
            with internal_failures.watching(self.paths) as watch, rule_suspended(self.paths, self.engine):
                agent.install()
                self._run_steps(steps)
            if watch.failure():
                await_podman(self.paths)  # it may be restarting
        finally:
            self._step(
                "agent.clear",
                lambda: (None, cleanup.clear(cluster, crashed=steps.crashed, attributes=attributes)),
            )
        return after_internal_failure(self.results, watch.failure())

    def _run_steps(self, steps: AgentTestSteps) -> None:
        agent, roles = steps.agent, Roles(steps)

        def alone(check: Callable[[AgentUnderTest, AgentTestNode], str]) -> Callable[[], Outcome]:
            return lambda: (agent.site.hosts[0].name, check(agent, agent.site.hosts[0]))

        remaining = {
            "agent.file": alone(standalone.check_file),
            "agent.meta-data": alone(standalone.read_meta_data),
            "agent.actions": alone(standalone.try_actions),
            "agent.ocf-tester": alone(standalone.ocf_tester),
            "agent.start": steps.start,
            "agent.monitor": steps.monitor,
            "agent.stop": steps.stop,
            "agent.failure": steps.failure,
            "agent.move": steps.move,
            "agent.clone": steps.clone,
            "agent.promote": roles.promote,
            "agent.demote": roles.demote,
            "agent.recover": roles.recover,
            "agent.notify": steps.notify,
            "agent.fencing": steps.fencing,
        }
        name = ""
        while remaining:
            # The other steps need a promoted instance, if the resource is promotable from the beginning.
            is_promotable = name == "agent.start" and agent.configuration.mode == "promotable"
            name = "agent.promote" if is_promotable else next(iter(remaining))
            self._step(name, remaining.pop(name), note=lambda: _mode_note(steps))
            if self.results[-1].failed and name not in NOT_FATAL:
                break
        reason = Text("skipped because an earlier step failed")
        self.results += [skipped(name, None, reason) for name in remaining]

    def _step(self, name: str, step: Callable[[], Outcome], note: Callable[[], str] = str) -> None:
        self.say(name)
        began = time.monotonic()
        try:
            internal_failures.check()
            self.results.append(passed(name, *step()))
        except Skipped as skip:
            self.results.append(skipped(name, skip.node, skip.reason))
        except LabError as error:
            hint = error.fix or "labctl logs --unit pacemaker"
            message = Joined("\n", filter(None, (error.message, error.details, note())))
            hint = hint if isinstance(hint, Text) else for_lab(self.lab.name, hint)
            self.results.append(failed(name, None, message, hint))
        self.seconds[name] = time.monotonic() - began


def _mode_note(steps: AgentTestSteps) -> str:
    if steps.modes[:1] == ["primitive"] and steps.agent.configuration.mode != "primitive":
        return Text("If these parameters are not meant for a clone, use --as primitive.")
    return ""
