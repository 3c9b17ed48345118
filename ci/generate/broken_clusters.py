"""Record the evidence of tests/rig/broken_clusters.py, for tests/unit/diagnose/test_broken_clusters.py.

.venv/bin/python -m ci.generate.broken_clusters [PREFIX…]      (as root; makes a lab, and removes it again)
"""

from __future__ import annotations

import sys

from labctl import Lab
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from tests.rig import evidence
from tests.rig.broken_clusters import APP, STATES
from tests.rig.broken_states import Step

SECONDS = 120
SOUND = "sound"


def run(lab: Lab, step: Step) -> None:
    in_parallel(lambda node: lab.node(node).run("bash", "-ec", step.run, timeout=SECONDS), step.nodes)


def record(lab: Lab, name: str) -> None:
    state = STATES[name]
    lab.restore_snapshot(SOUND, save=False)
    lab.wait_for_resource("app")
    for step in state.steps:
        run(lab, step)
    for kind, node in state.faults:
        lab.inject_fault(kind, node)
    wait_until(
        name,
        lambda: lab.node("node1").run("bash", "-c", state.reached, check=False).rc == 0,
        timeout=SECONDS,
        every=1.0,
    )
    with evidence.recording(lab, f"cluster-{name}"):
        views = evidence.ask_views(lab, state.subject)
    print(f"== {name}", *(line for problem in views.status for line in problem.lines()), sep="\n", flush=True)
    lab.heal_faults()


def main(prefixes: list[str]) -> None:
    with Lab.up(evidence.LAB, family="debian", nodes=3, storage="none", snapshot=False) as lab:
        run(lab, Step(("node1",), APP))
        lab.create_snapshot(SOUND)
        for name in STATES:
            if name.startswith(tuple(prefixes) or ""):
                record(lab, name)


if __name__ == "__main__":
    main(sys.argv[1:])
