"""The options of `up` that describe a lab, and loading the lab file with them."""

from __future__ import annotations

import os
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from pydantic import Field

from labctl.description.model import Lab
from labctl.description.sections import Frozen
from labctl.text import ProgressCallback, Text

Mode = Literal["container", "vm"]
Storage = Literal["auto", "lio", "userspace", "none"]


class Options(Frozen):
    """The options of `up` that describe a lab; unset ones come from the lab file. Paths are absolute.

    variables: environment variables of earlier calls, used by the files if they are no longer set.
    """

    file: Path | None = None
    overrides: tuple[Path, ...] = ()
    scenario: str | None = None
    nodes: int | None = None
    family: str | None = None
    mode: Mode | None = None
    storage: Storage | None = None
    variables: Mapping[str, str] = Field(default_factory=dict)

    def over(self, before: Options) -> Options:
        """These options, with unset ones taken from earlier calls.

        Another file or scenario brings its own number of nodes.
        """
        given = {name: value for name, value in self if value}
        return before.model_copy(update={"nodes": None, **given} if self.redescribes else given)

    def words(self) -> str:
        """The options as a command line, each preceded by a space."""
        single = {"file": self.file, "scenario": self.scenario, "nodes": self.nodes, "family": self.family,
                  "mode": self.mode, "storage": self.storage}  # fmt: skip
        pairs = [(name, value) for name, value in single.items() if value]
        pairs += [("override", path) for path in self.overrides]
        return "".join(f" --{name} {shlex.quote(str(value))}" for name, value in pairs)

    @property
    def redescribes(self) -> bool:
        """Whether these options name a lab file or scenario."""
        return bool(self.file or self.scenario)

    def describe(self, lab: str, say: ProgressCallback = lambda _: None) -> Lab:
        """Read the files. say: see load_lab.  Raises BadFile, UsageError."""
        return self.described(lab, say)[1]

    def described(self, lab: str, say: ProgressCallback) -> tuple[Options, Lab]:
        """These options with the environment variables that the files use, and the lab."""
        from labctl.description.file.variables import Variables, of_process
        from labctl.description.load import load_lab, project

        variables = Variables(of_process(os.environ), project(self.file, self.overrides), self.variables)
        found = load_lab(
            lab,
            file=self.file,
            overrides=self.overrides,
            scenario=self.scenario,
            nodes=self.nodes,
            environment=variables,
            say=say,
        )
        if self.mode:
            found = found.with_mode(self.mode)
        found = _without_extras(found, say)
        found = settled(found, self.family or found.family, self.storage or found.storage.driver)
        return self.model_copy(update={"variables": variables.used}), found


def _without_extras(lab: Lab, say: ProgressCallback) -> Lab:
    """The lab without the settings that its VMs do not support; these are reported."""
    nodes = []
    for node in lab.nodes:
        fit = node.extras.for_machine() if node.mode == "vm" else node.extras
        lost = [name for name, value in node.extras if value != getattr(fit, name) and name != "context"]
        if lost:
            words = {"node": node.name, "keys": ", ".join(lost)}
            say(Text("These settings are ignored for {node}, which is a virtual machine: {keys}", **words))
        nodes.append(node.model_copy(update={"extras": fit}))
    return lab.model_copy(update={"nodes": tuple(nodes)})


def settled(lab: Lab, family: str, driver: str) -> Lab:
    """The lab with this family and storage driver."""
    storage = lab.storage.model_copy(update={"driver": driver})
    return lab.model_copy(update={"family": family, "storage": storage})
