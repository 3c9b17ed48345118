"""Where the ${VARIABLES} of a lab file come from."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cached_property
from pathlib import Path

from labctl.base.yamlfile.mistake import Mistake
from labctl.labfile.parser.dotenv import read_dotenv


class Variables(Mapping[str, str]):
    """Looks up a variable in the environment, then in .env as Compose does, then in remembered values.

    used: the environment variables that a file has referred to, to be remembered for the next call.
    """

    def __init__(
        self, environment: Mapping[str, str], folder: Path, remembered: Mapping[str, str] | None = None
    ) -> None:
        """Set up the lookup of a lab file's ${VARIABLES}.

        folder: the directory that holds the .env file.
        remembered: the values that an earlier `labctl up` used; they apply if a variable is not set now.
        """
        self._environment = environment
        self._folder = folder
        self._remembered = remembered or {}
        self._failed: dict[str | int, Mistake] = {}  # the error in each invalid variable of .env
        self.mistakes: list[Mistake] = []
        self.used: dict[str, str] = {}  # the values to remember for the next `labctl up`

    @cached_property
    def _dotenv(self) -> dict[str, str]:
        """Read lazily: another program's .env must not break a lab that uses no variables."""
        values, mistakes = read_dotenv(self._folder / ".env", self._environment)
        self.mistakes = [mistake for mistake in mistakes if not mistake.path]
        self._failed = {mistake.path[0]: mistake for mistake in mistakes if mistake.path}
        return values

    def __getitem__(self, name: str) -> str:
        """Look up a variable in the environment, then in .env, then in the values of an earlier `labctl up`.

        Values that do not come from .env are recorded in `used`, so that the next `up` still has them. An
        invalid value in .env is reported only now, when a lab file uses it.
        """
        if name in self._environment:
            self.used[name] = self._environment[name]
            return self._environment[name]
        if name in self._dotenv:
            return self._dotenv[name]
        if name in self._failed:
            self.mistakes.append(self._failed[name])
            return ""  # a KeyError would add a second error, that the variable is not set
        self.used[name] = self._remembered[name]
        return self.used[name]

    def __iter__(self) -> Iterator[str]:
        return iter({**self._remembered, **self._dotenv, **self._environment})

    def __len__(self) -> int:
        return len(list(iter(self)))
