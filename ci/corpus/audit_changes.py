"""Three sound designs with real agents, and seeded changes of them for ci/corpus/audit_real.py."""

from __future__ import annotations

import random
import re
import shlex
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Literal

import yaml
from pydantic import BaseModel

SCRIPTS = Path(__file__).with_name("audit_agents")
MEMBERS = ("node1", "node2", "node3")  # the service begins on the first
ChangeKind = Literal["option", "constraint", "file", "none"]
DrillName = Literal["failover", "split-brain"]
KIND_WEIGHTS: dict[ChangeKind, int] = {"option": 6, "constraint": 3, "file": 1}
DRILLS: tuple[DrillName, ...] = ("failover", "split-brain")
OPERATIONS = ("start-interval-0s", "stop-interval-0s", "monitor-interval-4s")  # as pcs names them
HELPERS = (
    "helper",
    "helper; confine helper node1",
    "helper; confine helper node2",
    "helper clone",
    "helper clone; confine helper-clone node1",
)


@dataclass(frozen=True)
class Design:
    """name: of its script.  top_level: the resources outside any group or clone, the service first."""

    name: str
    top_level: tuple[str, ...]
    primitives: tuple[str, ...]
    constraints: tuple[str, ...]

    @property
    def service(self) -> str:
        return self.top_level[0]

    @property
    def is_promotable(self) -> bool:
        return self.service.endswith("-clone")

    @property
    def script(self) -> str:
        return (SCRIPTS / "common.sh").read_text() + (SCRIPTS / f"{self.name}.sh").read_text()

    def command(self, line: str) -> tuple[str, ...]:
        """The arguments that run a line with the design's shell functions."""
        return ("sh", "-ec", self.script + line)


DESIGNS = {
    design.name: design
    for design in (
        Design(
            "paf", ("db-clone", "address"), ("db", "address"), ("colocation", "start-order", "stop-order")
        ),
        Design(
            "redis",
            ("cache-clone", "address"),
            ("cache", "address"),
            ("colocation", "start-order", "preference"),
        ),
        Design("apache", ("site",), ("volume", "address", "web"), ("preference",)),
    )
}


class Change(BaseModel):
    """command: a line for Design.command().  nodes: those whose files it changes."""

    number: int
    design: str
    drill: DrillName
    kind: ChangeKind
    command: str
    nodes: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return f"{self.number:02}-{self.design}"


@cache
def option_values() -> dict[str, dict[str, list[object]]]:
    """The values to try, by the option's place and name."""
    values: dict[str, dict[str, list[object]]] = yaml.safe_load((SCRIPTS / "values.yaml").read_text())
    return values


def unchanged() -> list[Change]:
    pairs = [(design, drill) for drill in DRILLS for design in DESIGNS]
    return [
        Change(number=number, design=design, drill=drill, kind="none", command=":")
        for number, (design, drill) in enumerate(pairs, 1)
    ]


def draw_changes(seed: int, count: int) -> list[Change]:
    """The designs take turns. A change depends only on the seed and its number."""
    designs, changes = list(DESIGNS.values()), []
    for number in range(1, count + 1):
        chance, design = random.Random(f"{seed}/{number}"), designs[(number - 1) % len(designs)]  # noqa: S311
        [kind] = chance.choices(list(KIND_WEIGHTS), list(KIND_WEIGHTS.values()))
        draw = {"option": _draw_option, "constraint": _draw_constraint, "file": _draw_edit}[kind]
        changes.append(
            Change(
                number=number,
                design=design.name,
                drill=chance.choice(DRILLS),
                kind=kind,
                command=draw(design, chance),
                nodes=chance.choice([MEMBERS[1:], MEMBERS[1:], MEMBERS]) if kind == "file" else (),
            )
        )
    return changes


def _draw_option(design: Design, chance: random.Random) -> str:
    """Each place is as likely as any other, however many options it has."""
    values = option_values()
    absent = "group" if design.is_promotable else "clone"
    place = chance.choice([place for place in values if place != absent])
    name = chance.choice([name for name, choices in values[place].items() if choices])
    value = str(chance.choice(values[place][name]))
    parameter = ["--set-parameter", name, f"--parameter-value={value}", "--force"]
    match place:
        case "property":
            words = ["crm_attribute", "--type", "crm_config", "--name", name, f"--update={value}"]
        case "fencing":
            words = ["crm_resource", "--resource", "fence-node1", *parameter]
        case "operation":
            operation = f"{chance.choice(design.primitives)}-{chance.choice(OPERATIONS)}"
            words = ["cibadmin", "--modify", "--xml-text", f'<op id="{operation}" {name}="{value}"/>']
        case "meta":
            resource = chance.choice([design.service, *design.primitives])
            words = ["crm_resource", "--resource", resource, "--meta", *parameter]
        case _:  # of a clone or group
            words = ["crm_resource", "--resource", design.service, "--meta", *parameter]
    return shlex.join(words)


def _draw_constraint(design: Design, chance: random.Random) -> str:
    """Remove a constraint, or add one; a colocation or order comes with the resource that it refers to."""
    own = chance.choice(design.top_level)
    role = "Promoted" if own.endswith("-clone") else "Started"
    score = chance.choice(["INFINITY", "-INFINITY", "100", "-100"])
    helper = chance.choice(HELPERS)
    pair = chance.sample([own, "helper-clone" if "clone" in helper else "helper"], 2)
    match chance.choice(["remove", "location", "rule", "colocation", "order"]):
        case "remove":
            return f"edit constraint delete {chance.choice(design.constraints)}"
        case "location":
            discovery = chance.choice(["always", "never", "exclusive"])
            node = f"{chance.choice(MEMBERS)}.example.com"
            return f"edit constraint location add added {own} {node} {score} resource-discovery={discovery}"
        case "rule":
            test = chance.choice(["'#uname' ne node1.example.com", "not_defined rack", "date gt 2020-01-01"])
            only = f"role={role} " if own.endswith("-clone") else ""
            return f"edit constraint location {own} rule {only}score={score} {test}"
        case "colocation":
            first, second = (f"{role} {own}" if name == own else name for name in pair)
            return f"{helper}; edit constraint colocation add {first} with {second} {score}"
        case _:
            kind = chance.choice(["Mandatory", "Mandatory", "Optional", "Serialize"])
            return f"{helper}; edit constraint order {pair[0]} 'then' {pair[1]} kind={kind}"


def _draw_edit(design: Design, chance: random.Random) -> str:
    return str(chance.choice(re.findall(r"^edit_\w+", design.script, re.MULTILINE)))
