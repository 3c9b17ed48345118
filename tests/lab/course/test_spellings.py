"""A solution still passes if its configuration is spelled with templates, references and rules."""

import pytest

from labctl.course.exercise import AlsoRight
from tests.rig.course import COURSE, assert_contract
from tests.rig.driver import ROOT

pytestmark = pytest.mark.minutes(20)

RESPELL = f"python3 - <<'END'\n{(ROOT / 'tests/rig/respell.py').read_text()}END"
EXERCISES = [
    "day2/scores", "day2/node-states", "day2/config", "day2/stonith-file", "day2/fence-levels",
    "day4/thresholds", "day4/health", "day4/split-brain", "day3/tomcat", "day2/dr", "day2/booth",
]  # fmt: skip
TWO_CLUSTERS = {"day2/dr", "day2/booth"}
PROOF_READS_THE_CIB = {"day2/dr", "day4/health"}
# These exercises compare the configuration with a file.
SAVE = {
    "day2/config": {"on": "all", "run": "rm /root/cluster.tar.bz2 && pcs config backup /root/cluster"},
    "day2/stonith-file": {"on": "node1", "run": "cibadmin --query >/root/stonith_cfg"},
}


@pytest.mark.parametrize("name", EXERCISES)
def test_the_solution_passes_in_another_spelling(tester, name):
    steps = [{"on": ["node1", "node3"] if name in TWO_CLUSTERS else "node1", "run": RESPELL, "settle": True}]
    if name in SAVE:
        steps.append(SAVE[name])
    respelled = AlsoRight.model_validate(
        {
            "why": {"en": "respelled"},
            "after": "solution",
            "steps": steps,
            "proofs": name in PROOF_READS_THE_CIB,
        }
    )
    exercise = COURSE.find(name).model_copy(update={"also_right": (respelled,), "near_miss": ()})
    assert_contract(tester, exercise, "near-misses")
