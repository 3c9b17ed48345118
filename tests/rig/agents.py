"""Running `labctl agent test` in a real lab."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from labctl.trials.agents.agent import DIRECTORIES
from labctl.trials.agents.resource import ID
from tests.rig.driver import Driver, labctl

NODES = ("node1", "node2", "node3")


@contextmanager
def small_lab(name: str) -> Iterator[Driver]:
    lab = Driver(name)
    try:
        lab.up("--nodes", str(len(NODES)), "--storage", "none", "--no-snapshot")
        yield lab
    finally:
        lab.down()


@dataclass(frozen=True)
class Report:
    modes: list[str]
    checks: dict[str, dict[str, str]]

    def having(self, status: str) -> list[str]:
        """The steps with this status, without the prefix of their ids."""
        return [name for name, check in self.checks.items() if check["status"] == status]

    def message(self, step: str) -> str:
        return self.checks[step]["message"]

    def __repr__(self) -> str:
        return "\n".join(
            f"{check['status']} {name}: {check['message']}" for name, check in self.checks.items()
        )


def run_test(lab: Driver, agent: Path, *words: str, members: int = len(NODES)) -> Report:
    """Whatever the verdict is, the cluster must be complete and without traces of the test afterwards."""
    said = labctl("agent", "test", str(agent), "--lab", lab.name, "--json", *words, check=False, timeout=1200)
    document = json.loads(said.stdout)
    assert "checks" in document, said.describe()
    report = Report(
        document["modes"], {check["id"].removeprefix("agent."): check for check in document["checks"]}
    )
    print(report)  # noqa: T201 - shown with a failure
    assert said.rc == int(bool(report.having("failed")))
    assert_no_traces(lab, members)
    return report


def assert_no_traces(lab: Driver, members: int = len(NODES)) -> None:
    view = lab.view(*NODES)
    assert view
    assert len(view.healthy) == members
    query = (
        "cibadmin",
        "--query",
        "--xpath",
        f"//*[contains(@id, '{ID}')][not(self::nvpair) or @value != '']",
    )
    assert lab.on(NODES[0], *query, check=False).stdout == ""
    script = 'ls -d "$@"; grep -l -e "OCF_RESOURCE_INSTANCE=$0" -e AGENT_PLAN= /proc/[0-9]*/environ'
    for node in NODES:
        assert lab.on(node, "sh", "-c", script, ID, *DIRECTORIES, check=False).stdout == ""
