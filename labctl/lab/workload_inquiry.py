"""Asks the service that x-lab.workload describes, in the background. It never writes."""

from __future__ import annotations

import sys
import threading
from concurrent.futures import Future, wait
from contextlib import closing

from labctl.base import run
from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, host_seconds, monotonic, scaled
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult
from labctl.base.threads import in_background
from labctl.base.workload_options import is_url
from labctl.bubble.start import Bubble
from labctl.client.program import asking
from labctl.diagnose.workload import WorkloadAnswers, WorkloadRequest, workload_requests
from labctl.guest import scripts
from labctl.lab.engine import engine_of
from labctl.lab.resolved import ResolvedLab
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.container_command import NOT_STARTED

REQUEST_SECONDS = 5.0  # as for a drill's client


class WorkloadInquiry:
    """Sends all requests at once when it is created.

    Its threads own their connection to the nodes, so a caller need not wait for a request that hangs.
    timeout: the nominal seconds after which a command is ended.
    """

    def __init__(
        self, paths: LabPaths, bubble: Bubble, known: ResolvedLab, timeout: float = REQUEST_SECONDS
    ) -> None:
        self._paths, self._bubble, self._known, self._timeout = paths, bubble, known, timeout
        self._requests = workload_requests(known.lab)
        self._began = monotonic()
        self._off: frozenset[str] = frozenset()
        self._results: dict[WorkloadRequest, RunResult] = {}
        self.done: Future[None] = in_background(self._ask_all)

    def answers(self, deadline: Deadline) -> WorkloadAnswers:
        """Return the answers that have arrived by the deadline. Raises LabError if the engine fails."""
        may_return = threading.Event()
        self.done.add_done_callback(lambda _: may_return.set())
        with cancellation().on_cancel(may_return.set):
            may_return.wait(host_seconds(deadline.remaining))
        cancellation().check()
        if self.done.done():
            self.done.result()
        results = {request: self._results.get(request) for request in self._requests}
        return WorkloadAnswers(results, self._off, monotonic() - self._began)

    def _ask_all(self) -> None:
        with closing(engine_of(self._paths, self._known)) as engine:
            self._off = self._nodes_not_on(engine)
            running = [
                in_background(self._ask, engine, request)
                for request in self._requests
                if request.node not in self._off
            ]
            wait(running)  # each has a timeout
            for request in running:
                request.result()
            if not all(result.ok for result in self._results.values()):
                self._off |= self._nodes_not_on(engine)  # a node may have lost power meanwhile

    def _nodes_not_on(self, engine: Engine) -> frozenset[str]:
        nodes = frozenset(request.node for request in self._requests if request.node)
        machines = engine.observe_power(nodes)
        return nodes - {name for name, machine in machines.items() if machine.state is State.ON}

    def _ask(self, engine: Engine, request: WorkloadRequest) -> None:
        text = self._known.lab.workload.values()[request.key]
        argv = ["sh", "-c", text]
        try:
            if request.key == "probe" and is_url(text):
                argv = ["python3" if request.node else sys.executable, *self._client_arguments(text.strip())]
            if request.node:
                result = engine.node(request.node).run(argv, timeout=self._timeout, check=False)
            else:  # only labctl's own client runs on the host
                limit = scaled(self._timeout + REQUEST_SECONDS, engine)
                result = run.run([*self._bubble.enter("--net"), *argv], timeout=limit, check=False)
        except LabError as error:  # e.g. the node has just lost power
            result = RunResult(tuple(argv), NOT_STARTED, "", error.message)
        self._results[request] = result

    def _client_arguments(self, url: str) -> list[str]:
        requests = asking(url, self._known.lab, "ok")._replace(mode="once")
        return ["-IS", "-c", scripts.source("client.py"), *requests.words(self._known.timeout_factor)]
