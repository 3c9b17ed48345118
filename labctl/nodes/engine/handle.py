"""The common part of the node handles for containers and virtual machines."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Generic, Protocol, TypeVar

from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.nodes.engine.base import TIMEOUT_CODES, File


class Files(Protocol):
    """The engine methods that a handle uses."""

    def put(self, name: str, files: Sequence[File]) -> None: ...
    def get(self, name: str, path: str) -> bytes: ...


EngineT = TypeVar("EngineT", bound=Files)


class Handle(Generic[EngineT]):
    """Name and files of one machine; each engine adds its own run()."""

    def __init__(self, engine: EngineT, name: str) -> None:
        self._engine = engine
        self._name = name

    @property
    def name(self) -> str:
        return self._name

    def put(self, files: Sequence[File]) -> None:
        self._engine.put(self._name, files)

    def get(self, path: str) -> bytes:
        return self._engine.get(self._name, path)

    def limited(self, argv: Sequence[str], limit: float) -> list[str]:
        """The argv wrapped so that the node itself kills the command after `limit` seconds."""
        return ["timeout", "-k", "2", f"{limit:.1f}", *argv]

    def judged(
        self, argv: Sequence[str], rc: int, out: str, err: str, *, limit: float, check: bool
    ) -> RunResult:
        """The command's result. With check: raises TimedOut at the limit, CommandFailed for a failure."""
        result = RunResult((f"[{self._name}]", *argv), rc, out, err)
        if check and rc in TIMEOUT_CODES:
            raise TimedOut(
                Text(
                    "{tool} on {node} did not finish within {seconds:.0f} s.",
                    tool=argv[0],
                    node=self._name,
                    seconds=limit,
                ),
                details=result.describe(),
            )
        if check and rc != 0:
            raise CommandFailed(
                Text("{tool} failed on {node}.", tool=argv[0], node=self._name), details=result.describe()
            )
        return result
