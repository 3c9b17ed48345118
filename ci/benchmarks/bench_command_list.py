"""The commands that bench_commands measures, in an order in which each finds what it needs.

Left out are those that run until they are stopped (`web`, `forward`, `class serve`), and those that need
virtual machines, Incus or a registry.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from labctl import Lab
from labctl.api import audit, doctor, images, twin, why_report
from labctl.api.course import offline
from labctl.api.trials.drill_options import DrillName

EXERCISE, LESSON, AGENT = "day2/first-resource", "concepts/failover", "ocf:heartbeat:Dummy"
EVIDENCE = Path("evidence")


@dataclass(frozen=True)
class Command:
    """words: of the CLI. `{family}` stands for the lab's family.

    call: the API's equivalent, if it has one.  query, action: what the page sends, if it has this command.
    """

    words: str
    call: Callable[[Lab], object] | None = None
    query: str = ""
    action: dict[str, Any] = field(default_factory=dict)


def _drill(name: DrillName) -> Command:
    return Command(f"drill {name}", lambda lab: lab.drill(name), action={"action": "drill", "name": name})


def _start(exercise: str) -> Command:
    return Command(
        f"exercise start {exercise} --reset",
        lambda lab: lab.course().start(exercise, reset=True),
        action={"action": "course.start", "name": exercise, "reset": True},
    )


AT_BOTH_SIZES = (
    Command("status", lambda lab: lab.status()),
    Command("ls"),
    Command("validate", lambda lab: lab.validate(), action={"action": "validate"}),
    Command("why", lambda lab: lab.overview()),
    Command("why fence-node1", lambda lab: lab.why("fence-node1"), query="why?name=fence-node1"),
    Command("why node1", lambda lab: lab.why("node1"), query="why?name=node1"),
    Command("audit", lambda lab: lab.audit(), action={"action": "audit"}),
    Command("wait idle", lambda lab: lab.wait_for_idle()),
    Command("wait quorum", lambda lab: lab.wait_for_quorum()),
    Command("wait node node2", lambda lab: lab.wait_for_node("node2")),
    Command("wait resource fence-node1", lambda lab: lab.wait_for_resource("fence-node1")),
    Command("logs", lambda lab: lab.logs(), query="logs"),
    Command("logs --save saved"),
    Command("why --report evidence", lambda lab: why_report.why_report(lab.context, [EVIDENCE])),
    Command("audit --cib evidence", lambda lab: audit.audit_saved(lab.context, EVIDENCE)),
    Command(
        "import evidence --output twin",
        lambda lab: twin.import_cluster(lab.context, EVIDENCE, Path("twin")),
    ),
    Command("exec node1 -- true", lambda lab: lab.node("node1").run("true")),
    Command("ssh node1 -- true"),
    Command("cp node1:/etc/hosts hosts", lambda lab: lab.node("node1").get("/etc/hosts", "hosts")),
    Command("podman -- ps"),
    Command("ssh-config", lambda lab: lab.ssh_config()),
    Command("inventory", lambda lab: lab.inventory()),
    Command("doctor", lambda lab: doctor.check_host(lab.context)),
    Command("image ls", lambda lab: images.list_images(lab.context)),
    Command("image prune --dry-run", lambda lab: images.prune(lab.context, dry_run=True)),
    Command("up", lambda lab: Lab.up(lab.name), action={"action": "up"}),
    Command(
        "fault inject bmc-gone node2",
        lambda lab: lab.inject_fault("bmc-gone", "node2"),
        action={"action": "fault.inject", "kind": "bmc-gone", "nodes": ["node2"]},
    ),
    Command("fault list", lambda lab: lab.list_faults(), query="faults"),
    Command("fault heal", lambda lab: lab.heal_faults(), action={"action": "fault.heal"}),
    Command(
        "snapshot create x",
        lambda lab: lab.create_snapshot("x"),
        action={"action": "snapshot.create", "name": "x"},
    ),
    Command("snapshot list", lambda lab: lab.list_snapshots(), query="snapshots"),
    _drill("failover"),
    Command(
        "power cycle node2",
        lambda lab: lab.power("cycle", "node2"),
        action={"action": "power", "node": "node2", "switch": "cycle"},
    ),
    Command(
        "snapshot restore x",
        lambda lab: lab.restore_snapshot("x"),
        action={"action": "snapshot.restore", "name": "x"},
    ),
    Command(
        "snapshot delete x",
        lambda lab: lab.delete_snapshot("x"),
        action={"action": "snapshot.delete", "name": "x"},
    ),
    Command("exercise list", lambda lab: lab.course().exercises(), query="course/exercises"),
    _start(EXERCISE),
    Command("exercise show", lambda lab: lab.course().current(), query="course/current"),
    Command("hint", lambda lab: lab.course().hint(), action={"action": "course.hint"}),
    Command("solve", lambda lab: lab.course().solve(), action={"action": "course.solve", "run": True}),
    Command("check", lambda lab: lab.course().check(), action={"action": "course.check"}),
    Command("debrief", lambda lab: lab.course().debrief(), query="course/debrief"),
    Command("progress", lambda lab: lab.course().progress()),
    Command("finish", lambda lab: lab.course().finish(), action={"action": "course.finish"}),
)

# These need no lab, replace its content, or repeat the work of `drill failover`.
AT_DEFAULT_SIZE = (
    Command("--version"),
    Command("completion bash"),
    Command("schema status"),
    Command("guide day1", lambda _: offline.guide("day1", "en")),
    Command("exercise lint", lambda _: offline.lint([])),
    Command("progress export kim.json", lambda lab: lab.course().progress().write(Path("kim.json"))),
    Command("progress report .", lambda _: offline.class_report(Path())),
    Command("build --family {family}"),
    Command("image save node.tar.zst --family {family}"),
    Command("image load node.tar.zst"),
    _drill("split-brain"),
    _drill("all"),
    Command("drill cts --faults 1 --seed 1"),
    Command("drill random --minutes 0.2 --seed 1"),
    Command(f"agent test {AGENT} --as primitive"),
    _start(LESSON),
    Command(
        "exercise predict 1",
        lambda lab: lab.course().predict(1),
        action={"action": "course.predict", "choice": 1},
    ),
    Command("exam start --seed 1", action={"action": "exam.start", "seed": 1}),
    Command("exam status"),
    Command("exam submit --yes", action={"action": "exam.submit"}),
    Command("down --keep", lambda lab: lab.down(keep=True)),
    Command("class up class.yaml"),
    Command("class status"),
    Command("class links"),
    Command(f"class exercise {EXERCISE}"),
    Command("class fault bmc-gone node2"),
    Command("class heal"),
    Command("class reset 01"),
    Command("class exam --seed 1"),
    Command("class report"),
    Command("class timetable"),
    Command("class handout --family {family} --output handout.html"),
    Command("class down --yes"),
    Command("down", lambda lab: lab.down()),
)

# These use the service of x-lab.workload, and can be repeated in one lab.
WITH_WORKLOAD = (
    Command("status", lambda lab: lab.status()),
    Command("validate", lambda lab: lab.validate(), action={"action": "validate"}),
    Command("wait workload", lambda lab: lab.wait_for_workload()),
    Command("drill fault kill-daemon", lambda lab: lab.drill("fault", kind="kill-daemon")),
    _drill("failover"),
)
