"""Record the evidence of tests/rig/broken_states.py, for tests/unit/diagnose/test_broken_states.py.

.venv/bin/python -m ci.generate.broken_states [PREFIX…]      (as root; makes a lab, and removes it again)
"""

from __future__ import annotations

import os
import sys

from labctl import Context, Lab
from labctl.api.common.exercise_env import environment_of
from labctl.api.course import students
from labctl.base.threads import in_parallel
from labctl.pacemaker.idle import wait_until_idle
from tests.rig import evidence
from tests.rig.broken_states import SERVERS, STATES, Step

STUDENT = f"recording-{os.getpid()}"
SECONDS = 180
SOLVED = "/root/solved.xml"
STOP_ALL = "crm_attribute --name stop-all-resources --update true"
START_ALL = "crm_attribute --name stop-all-resources --delete"
RESTORE = f"cibadmin --replace --scope configuration --xml-file {SOLVED}; crm_resource --cleanup"


def settle(lab: Lab, first: str) -> None:
    with lab.engine() as engine:
        factor = engine.timeout_factor
        wait_until_idle(engine.node("node1"), timeout_factor=factor, timeout=SECONDS, first=first).required()


def run(lab: Lab, step: Step) -> None:
    command = environment_of(lab).fill(step.run)
    in_parallel(lambda node: lab.node(node).run("bash", "-ec", command, timeout=SECONDS), step.nodes)


def record(lab: Lab, name: str, *, then: str) -> None:
    for step in STATES[name].steps:
        run(lab, step)
    if STATES[name].settles:
        settle(lab, then)
    print(f"== {name}")
    for front_end, said in evidence.record(lab, name, STATES[name].resource).items():
        print(f"-- {front_end}", said.text, *said.commands, sep="\n", flush=True)


def main(prefixes: list[str]) -> None:
    names = [name for name in STATES if name.startswith(tuple(prefixes) or "")]
    os.environ.pop("LABCTL_TIMEOUT_FACTOR", None)  # in a slow lab, live grading does not read the work
    try:
        with Lab.up(evidence.LAB, context=Context(student=STUDENT), family="debian") as lab:
            solved = None
            for name in names:
                exercise, undo = STATES[name].exercise, STATES[name].undo
                if undo is None:
                    solved = None
                    lab.course().start(exercise, reset=True)
                    record(lab, name, then="")
                    continue
                if solved != exercise:
                    solved = exercise
                    lab.course().start(exercise, reset=True)
                    lab.course().solve()
                    settle(lab, f"{STOP_ALL}; cibadmin --query --scope configuration >{SOLVED}")
                record(lab, name, then=START_ALL)
                settle(lab, STOP_ALL)
                run(lab, undo)
                run(lab, Step(SERVERS, "systemctl reset-failed"))
                settle(lab, RESTORE)
    finally:
        students.delete(Context(), STUDENT)


if __name__ == "__main__":
    main(sys.argv[1:])
