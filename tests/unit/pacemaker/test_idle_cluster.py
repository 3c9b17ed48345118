"""The cheap and the exact tests for an idle cluster, run by a real shell with stand-ins for the tools."""

from __future__ import annotations

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult, run
from labctl.pacemaker import idle
from tests.fakes.engine import FakeEngine

BUSY, IDLE = "S_TRANSITION_ENGINE", "S_IDLE"
TRANSITION = "<transition>\n<rsc_action op='start'/>\n</transition>\n"
START = f'<actions>\n<rsc_action action="start"/>\n</actions>\n{TRANSITION}'
MOVE = f'<actions>\n<rsc_action action="move"/>\n</actions>\n{TRANSITION}'


class ShellNode:
    """states: what the DC reports, one for each query.  transition: what the scheduler would do."""

    def __init__(self, directory, states, transition="", **properties):
        self._directory = directory
        pairs = (f'<nvpair id="{key}" name="{key}" value="{value}"/>' for key, value in properties.items())
        self.properties = (
            f'<crm_config><cluster_property_set id="s">{"".join(pairs)}</cluster_property_set></crm_config>'
        )
        (directory / "states").write_text("".join(f"{state}\n" for state in states))
        (directory / "simulation").write_text(f"{transition}<revised_cluster_status/>\n")

    def run(self, argv, **options):
        tools = (
            'crmadmin() { [ "$2" = --dc_lookup ] || { head -n 1 states; sed -i 1d states; }; }\n'
            "crm_simulate() { cat simulation; }\n"
            "cibadmin() { [ ! -e changing ] || cat states; [ -e placement-strategy ]; }\n"
        )
        if argv == idle.QUERY_PROPERTIES:
            return RunResult(argv, 0, self.properties, "")
        return run([*argv[:2], tools + argv[2]], cwd=self._directory, **options)

    @property
    def unreported(self):
        return (self._directory / "states").read_text().split()


def test_only_the_exact_test_sees_a_change_before_its_transition(tmp_path):
    node = ShellNode(tmp_path, [IDLE] * 3, START)
    assert not idle.dc_is_busy(node)
    assert not idle.is_idle(node)
    assert idle.is_idle(ShellNode(tmp_path, [IDLE] * 2))


def test_a_rebalancing_counts_only_if_the_dc_may_begin_it(tmp_path):
    assert not idle.is_idle(ShellNode(tmp_path, [IDLE] * 5, MOVE))
    (tmp_path / "placement-strategy").touch()
    assert idle.is_idle(ShellNode(tmp_path, [IDLE] * 5, MOVE))
    assert not idle.is_idle(ShellNode(tmp_path, [IDLE, IDLE, BUSY, IDLE, IDLE], MOVE))
    assert not idle.is_idle(ShellNode(tmp_path, [IDLE] * 5, START))


@pytest.mark.parametrize("name", ["transition-delay", "crmd-transition-delay"])
def test_a_rebalancing_is_awaited_for_the_transition_delay(tmp_path, name):
    def node(*states):
        return ShellNode(tmp_path, states, MOVE, **{name: "400ms"})

    (tmp_path / "placement-strategy").touch()
    assert idle.is_idle(node(*[IDLE] * 5))
    assert not idle.is_idle(node(*[IDLE] * 4, BUSY))
    assert not idle.is_idle(node(*[IDLE] * 5), longest_delay=0)
    delayed = node(*[IDLE] * 4, BUSY, *[IDLE] * 5, "after")
    assert idle.wait_until_idle(delayed, timeout_factor=0.0, timeout=60).ok
    assert delayed.unreported == ["after"]


def test_a_changing_cib_may_postpone_a_transition(tmp_path):
    assert idle.begins_no_transition(ShellNode(tmp_path, [IDLE] * 3), longest_delay=0)
    (tmp_path / "changing").touch()
    assert not idle.begins_no_transition(ShellNode(tmp_path, [IDLE] * 3), longest_delay=0)


def test_the_new_name_of_the_transition_delay_takes_precedence():
    assert idle.transition_delay({"transition-delay": "0", "crmd-transition-delay": "5s"}) == 0
    assert idle.transition_delay({"crmd-transition-delay": "1min"}) == 60
    assert idle.transition_delay({}) == 0


def test_the_wait_outlasts_a_transition_for_which_the_scheduler_has_no_more_actions(tmp_path):
    node = ShellNode(tmp_path, [BUSY, IDLE, BUSY, IDLE, IDLE, "after"])
    assert idle.wait_until_idle(node, timeout_factor=0.0, timeout=60).ok
    assert node.unreported == ["after"]


def test_a_wait_that_begins_without_a_dc_ends_after_the_election(tmp_path):
    """The first question gets no answer, as with the real crmadmin."""
    tools = f"""
    crmadmin() {{
      [ -e asked ] && echo {IDLE} && return
      touch asked
      case $* in *--timeout*) return 124 ;; *) sleep 600 ;; esac
    }}"""
    assert idle.wait_until_idle(ShellNode(tmp_path, []), timeout_factor=0.0, timeout=60, first=tools).ok


@pytest.mark.parametrize(("delay", "stays"), [(0.0, True), (0.4, False)])
def test_the_dc_must_stay_idle_for_the_transition_delay(tmp_path, delay, stays):
    assert idle.dc_stays_idle(ShellNode(tmp_path, [IDLE, IDLE, IDLE, BUSY]), delay, timeout=60) is stays


@pytest.mark.parametrize(
    ("state", "of_dc", "of_any"),
    [(IDLE, False, False), ("", False, False), (BUSY, True, True), ("S_NOT_DC", True, False)],
)
def test_a_dc_that_has_resigned_is_busy_but_another_node_is_not(tmp_path, state, of_dc, of_any):
    assert idle.dc_is_busy(ShellNode(tmp_path, [state])) is of_dc
    assert idle.is_busy_state(state, of_dc=False) is of_any


def test_a_node_that_does_not_answer_has_no_busy_dc():
    engine = FakeEngine(on=["node1"])
    engine.failures["run"] = ActionFailed("The node is gone.")
    assert not idle.dc_is_busy(engine.node("node1"))
