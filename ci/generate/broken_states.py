"""Record the evidence of tests/rig/broken_states.py, for tests/unit/diagnose/test_broken_states.py.

.venv/bin/python -m ci.generate.broken_states [PREFIX…]      (as root; makes a lab, and removes it again)
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from itertools import groupby

from labctl import Context, Lab
from labctl.api.course import students
from labctl.api.exercise_env import environment_of
from labctl.base.threads import in_parallel
from labctl.pacemaker.idle import wait_until_idle
from tests.rig import evidence
from tests.rig.broken_states import STATES, BrokenState

STUDENT = f"recording-{os.getpid()}"
SECONDS = 180
SOLVED = "/root/solved.xml"
STOP_ALL = "crm_attribute --name stop-all-resources --update true"
START_ALL = "crm_attribute --name stop-all-resources --delete"


def settle(lab: Lab, first: str) -> None:
    with lab.engine() as engine:
        factor = engine.timeout_factor
        wait_until_idle(engine.node("node1"), timeout_factor=factor, timeout=SECONDS, first=first).required()


def run(lab: Lab, state: BrokenState, script: str) -> None:
    command = environment_of(lab).fill(script)
    in_parallel(lambda node: lab.node(node).run("bash", "-ec", command, timeout=SECONDS), state.nodes)


def record_solved(lab: Lab, names: Iterable[str]) -> None:
    """Record these states of the active exercise, which has just been solved."""
    settle(lab, f"{STOP_ALL}; cibadmin --query --scope configuration >{SOLVED}")
    for name in names:
        state = STATES[name]
        run(lab, state, state.make)
        settle(lab, START_ALL)
        said = evidence.record(lab, name, state.resource)
        print(f"== {name}\n{said['check'].text}", flush=True)
        settle(lab, STOP_ALL)
        if state.undo:
            run(lab, state, state.undo)
        settle(lab, f"cibadmin --replace --scope configuration --xml-file {SOLVED}; crm_resource --cleanup")


def main(prefixes: list[str]) -> None:
    names = [name for name in STATES if name.startswith(tuple(prefixes) or "")]
    try:
        with Lab.up(evidence.LAB, context=Context(student=STUDENT), family="debian") as lab:
            for exercise, of_exercise in groupby(names, key=lambda name: STATES[name].exercise):
                lab.course().start(exercise, reset=True)
                lab.course().solve()
                record_solved(lab, of_exercise)
    finally:
        students.delete(Context(), STUDENT)


if __name__ == "__main__":
    main(sys.argv[1:])
