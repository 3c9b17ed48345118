"""When the checks ask the scheduler, and when they reuse its answer."""

from dataclasses import replace

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.paths import lab_paths
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.intended import Intent
from labctl.diagnose.checks.obstacles import BUSY, PlacementDiagnosis, PlacementReason
from labctl.diagnose.checks.roster import rosters
from labctl.diagnose.diagnosis import Diagnostician
from labctl.labfile.load import load_lab
from labctl.pacemaker.status import Resource
from tests.fakes import recorded

STOPPED = Resource("app", "ocf:pacemaker:Dummy", "Stopped", (), False, True, False, False, False, "")
TEXT = Joined("; ", [Text("{node} is in standby", node=Text("not set")), "plain"])
ANSWER = {
    "stopped app": PlacementDiagnosis(TEXT, (PlacementReason("standby", TEXT, ("pcs", "node"), ("n1",)),))
}
OTHER = {"stopped app": PlacementDiagnosis("banned", (PlacementReason("ban", "banned"),))}


class Cluster:
    """A recorded cluster, with a scheduler that gives the answers in a list."""

    def __init__(self, monkeypatch):
        self.lab, self.cib, self.answers = load_lab("x", environment={}), "first", []
        lab_paths(self.lab.name).logs.mkdir(parents=True)
        monkeypatch.setattr(Diagnostician, "_ask_scheduler", self._ask)

    def _ask(self, *arguments):
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def diagnose(self, *resources, fresh=False, **changes):
        facts = {
            name: replace(
                answer, cib=self.cib, cluster=replace(answer.cluster, resources=resources, **changes)
            )
            for name, answer in recorded.facts("healthy").items()
        }
        return [
            Diagnostician(None, roster, facts, fresh=fresh).placements(Intent())
            for roster in rosters(self.lab, facts)
        ]


@pytest.fixture
def cluster(monkeypatch, tmp_path):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    return Cluster(monkeypatch)


def test_the_scheduler_is_not_asked_if_nothing_is_wrong(cluster):
    assert cluster.diagnose(replace(STOPPED, disabled=True)) == [{}]


def test_an_answer_is_reused_until_the_cib_changes(cluster):
    cluster.answers = [ANSWER, OTHER, ANSWER]
    assert cluster.diagnose(STOPPED) == [ANSWER]
    [reused] = cluster.diagnose(STOPPED)
    assert (reused, reused["stopped app"].text.parts[0].values["node"].template) == (ANSWER, "not set")
    cluster.cib = "second"
    assert cluster.diagnose(STOPPED) == [OTHER]
    assert cluster.diagnose(STOPPED, fresh=True) == [ANSWER]


def test_a_node_attribute_or_a_wait_ends_the_reuse(cluster):
    waiting = {"stopped app": PlacementDiagnosis(BUSY.text, (BUSY,))}
    cluster.answers = [ANSWER, waiting, OTHER]
    assert cluster.diagnose(STOPPED) == [ANSWER]
    connected = (("node1", "pingd", "1"),)
    assert [cluster.diagnose(STOPPED, attributes=connected) for _ in range(3)] == [
        [waiting],
        [OTHER],
        [OTHER],
    ]


@pytest.mark.parametrize(
    "failure", [ActionFailed(Text("broken")), {"stopped app": PlacementDiagnosis("broken")}]
)
def test_a_failure_of_the_scheduler_is_stated_and_not_remembered(cluster, failure):
    cluster.answers = [failure, ANSWER]
    [unknown] = cluster.diagnose(STOPPED)
    assert ("broken" in unknown["stopped app"].text, unknown["stopped app"].reasons) == (True, ())
    assert cluster.diagnose(STOPPED) == [ANSWER]
