"""An engine whose machines are rows in a table."""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from labctl.base import internal_failures
from labctl.base.errors import ActionFailed, CommandFailed
from labctl.base.run import RunResult
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Appliance, File, ObservedMachine, State

Answer = RunResult | Callable[[tuple[str, ...], str | None], RunResult]


@dataclass(frozen=True)
class Call:
    """One call of the engine or of a node: the method's name, the node's (or ""), the rest."""

    method: str
    node: str = ""
    arguments: tuple[object, ...] = ()


class FakeEngine:
    """labctl.nodes.engine.base.Engine in memory.

    calls: all calls that ask or change something, in order.
    failures: method name → exception that the method raises instead of working.
    script(): what commands inside nodes answer; an unscripted command fails the test.
    Safe to use from several threads.
    """

    timeout_factor = 1.0

    def __init__(self, on: Sequence[str] = (), *, strict: bool = True) -> None:
        """on: nodes that exist and are running. strict=False: unscripted commands succeed without output."""
        self.strict = strict
        self.calls: list[Call] = []
        self.failures: dict[str, Exception] = {}
        self.closed = False
        self.with_disks: set[str] = set()
        self._machines = {name: ObservedMachine(name, State.ON) for name in on}
        self._files: dict[str, dict[str, File]] = {name: {} for name in on}
        self._appliances: set[str] = set()
        self._answers: list[tuple[str, tuple[str, ...], Answer]] = []
        self._lock = threading.RLock()

    def script(self, argv: Sequence[str], answer: Answer, *, node: str = "") -> None:
        """Commands that begin with these words get this answer; the last script that fits counts."""
        self._answers.insert(0, (node, tuple(argv), answer))

    def called(self, *methods: str) -> list[tuple[str, str]]:
        """(method, node) of all calls of these methods, in order."""
        return [(call.method, call.node) for call in self.calls if call.method in methods]

    def observe(self) -> Mapping[str, ObservedMachine]:
        with self._call("observe"):
            return {name: machine for name, machine in self._machines.items() if name not in self._appliances}

    def observe_node(self, name: str) -> ObservedMachine | None:
        return self.observe().get(name)

    def observe_power(self, names: Collection[str]) -> Mapping[str, ObservedMachine]:
        return {name: machine for name, machine in self.observe().items() if name in names}

    def appliances(self) -> Mapping[str, ObservedMachine]:
        with self._call("appliances"):
            return {name: machine for name, machine in self._machines.items() if name in self._appliances}

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        with self._call("create", node.name, image, tuple(file.path for file in files)):
            if node.name in self._machines:
                raise ActionFailed(f"The machine {node.name} is there already.")
            self._machines[node.name] = ObservedMachine(node.name, State.OFF, image, node.spec_hash(lab))
            self._files[node.name] = {file.path: file for file in files}

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        with self._call("create_appliance", appliance.name, image, tuple(file.path for file in files)):
            if appliance.name in self._machines:
                raise ActionFailed(f"The machine {appliance.name} is there already.")
            spec = appliance.spec_hash(image)
            self._machines[appliance.name] = ObservedMachine(appliance.name, State.OFF, image, spec)
            self._files[appliance.name] = {file.path: file for file in files}
            self._appliances.add(appliance.name)

    def start(self, name: str) -> None:
        with self._call("start", name):
            if self._machine(name).state is State.OFF:
                self._set(name, State.ON)

    def stop(self, name: str, *, timeout: float) -> None:
        with self._call("stop", name, timeout):
            if self._machine(name).state is not State.OFF:
                self._set(name, State.OFF)

    def remove(self, name: str) -> None:
        with self._call("remove", name):
            self._machines.pop(name, None)
            self._files.pop(name, None)
            self._appliances.discard(name)

    def is_on(self, name: str) -> bool:
        with self._call("is_on", name):
            return name in self._machines and self._machines[name].state in {State.ON, State.FROZEN}

    def power_off(self, name: str) -> None:
        with self._call("power_off", name):
            if name in self._machines:
                self._set(name, State.OFF)

    def power_on(self, name: str) -> None:
        with self._call("power_on", name):
            if self._machine(name).state is State.OFF:
                self._set(name, State.ON)

    def exit(self, name: str, code: int) -> None:
        """The node's init ends by itself."""
        with self._lock:
            self._machines[name] = replace(self._machines[name], state=State.OFF, ended=code)

    def freeze(self, name: str) -> None:
        with self._call("freeze", name):
            self._need_on(name)
            self._set(name, State.FROZEN)

    def thaw(self, name: str) -> None:
        with self._call("thaw", name):
            if self._machine(name).state is State.FROZEN:
                self._set(name, State.ON)

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        self._call("set_carrier", name, network, present)

    def port(self, name: str, interface: str, network: str) -> str | None:
        return None

    def create_ports(self, name: str) -> None:
        self._call("create_ports", name)

    def has_disk(self, name: str) -> bool:
        return name in self.with_disks

    def set_disk_stalled(self, name: str, *, stalled: bool) -> None:
        self._call("set_disk_stalled", name, stalled)

    def node(self, name: str) -> FakeNode:
        return FakeNode(self, name)

    def writable_layer(self, name: str) -> Path | None:
        return None

    def console(self, name: str) -> str:
        self._call("console", name)
        return ""

    def close(self) -> None:
        self.closed = True

    def _call(self, method: str, node: str = "", *arguments: object) -> threading.RLock:
        """Record a call, fail if told to; the lock to hold meanwhile."""
        with self._lock:
            self.calls.append(Call(method, node, arguments))
            if method in self.failures:
                raise self.failures[method]
        return self._lock

    def _machine(self, name: str) -> ObservedMachine:
        if name not in self._machines:
            raise ActionFailed(f"{name} does not exist.", fix="labctl up", code="node.missing")
        return self._machines[name]

    def _need_on(self, name: str) -> None:
        if (state := self._machine(name).state) is not State.ON:
            raise ActionFailed(f"The machine {name} is {state}.", fix="labctl up")

    def _set(self, name: str, state: State) -> None:
        machine = self._machines[name]
        if machine.state is State.OFF:
            machine = replace(machine, started=f"boot {len(self.calls)}", ended=0)
        self._machines[name] = replace(machine, state=state)


class FakeNode:
    """labctl.nodes.engine.base.NodeAccess of a FakeEngine."""

    def __init__(self, engine: FakeEngine, name: str) -> None:
        self._engine = engine
        self._name = name

    @property
    def name(self) -> str:
        return self._name

    @property
    def timeout_factor(self) -> float:
        return self._engine.timeout_factor

    def run_directory(self) -> None:
        return None

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | None = None
    ) -> RunResult:
        words = tuple(argv)
        with self._engine._call("run", self._name, words, stdin):
            self._engine._need_on(self._name)
            try:
                result = self._answer(words, stdin)
            except ActionFailed as error:
                if error.code in internal_failures.TRANSIENT:
                    internal_failures.noted(error)  # as the real engines do
                raise
        if check and not result.ok:
            raise CommandFailed(f"{words[0]} failed.", details=result.describe())
        return result

    def put(self, files: Sequence[File]) -> None:
        with self._engine._call("put", self._name, tuple(file.path for file in files)):
            self._engine._machine(self._name)
            self._engine._files[self._name].update({file.path: file for file in files})

    def get(self, path: str) -> bytes:
        with self._engine._call("get", self._name, path):
            self._engine._machine(self._name)
            file = self._engine._files[self._name].get(path)
        if file is None or file.directory:
            raise ActionFailed(f"There is no file {path} on {self._name}.", code="node.not_a_file")
        return self.get(file.link_to) if file.link_to else file.content

    def _answer(self, words: tuple[str, ...], stdin: str | None) -> RunResult:
        for node, beginning, answer in self._engine._answers:
            if node in {"", self._name} and words[: len(beginning)] == beginning:
                return answer if isinstance(answer, RunResult) else answer(words, stdin)
        if self._engine.strict:
            raise AssertionError(f"unscripted command on {self._name}: {words}")
        return RunResult(words, 0, "", "")
