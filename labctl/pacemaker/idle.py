"""Whether a cluster is idle.

The cheap tests ask only the DC's controller (crmadmin(8); crmd_fsa_state in Pacemaker's controld_fsa.h). It
is also idle between a change and the transition that follows: for a moment, or for the cluster's
transition-delay. The exact tests therefore ask the scheduler, too.
"""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.deadline import scaled
from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.fencer import seconds

S_IDLE, S_NOT_DC = "S_IDLE", "S_NOT_DC"
CHEAP_SECONDS, EXACT_SECONDS = 5.0, 15.0
POLL_SECONDS = 0.4
QUERY_PROPERTIES = ("cibadmin", "--query", "--scope", "crm_config")

# The state of the DC's controller; fails where no Pacemaker runs.
_DC_STATE = 'dc=$(crmadmin --quiet --dc_lookup{limit}) && crmadmin --quiet --status "$dc"{limit}'
DC_STATE = _DC_STATE.format(limit="")
# A question that is sent while there is no DC is never answered, and crmadmin 2.1.5 would wait forever.
DC_IDLE = f'[ "$({_DC_STATE.format(limit=" --timeout=5s")})" = {S_IDLE} ]'
# Succeeds if the next transition would run nothing on any node. Its graph need not be empty: with a blocked
# resource it can have pseudo-actions, or a monitor that waits for a start that is not in it. crm_simulate
# then fails after a complete report, and `crm_resource --wait` never ends (tools/crm_resource_runtime.c).
# Exits with 2 if it would only move resources.
NO_ACTIONS = """crm_simulate --live-check --simulate --output-as=xml 2>/dev/null | awk '
  /<actions>/, /<.actions>/ { if (/_action / && !/ action="(move|migrate)"/) more_than_moves = 1 }
  /<transition>/, /<.transition>/ { if (/<(rsc|fencing|cluster)_action /) busy = 1 }
  /<revised_cluster_status/ { complete = 1 }
  END { exit !complete ? 1 : busy && !more_than_moves ? 2 : busy }'"""
# With a placement-strategy, a finished transition can leave a state that the scheduler would rebalance. The
# controller does not ask it before the next event, so such moves count only if the DC begins them.
_STRATEGY = '//crm_config/*/nvpair[@name="placement-strategy" and @value!="default"]'
_HAS_STRATEGY = f"cibadmin --query --xpath '{_STRATEGY}' >/dev/null 2>&1"
REBALANCING = 3
# Exits the shell if the scheduler has actions: with REBALANCING if only time can tell, and otherwise with 1.
EXIT_IF_ACTIONS = f"{NO_ACTIONS} || {{ [ $? = 2 ] && {_HAS_STRATEGY} && exit {REBALANCING}; exit 1; }}"
# Succeeds if the cluster is idle. The simulation copies the CIB for each action, which takes minutes in a
# large transition, so it runs only if the DC is idle.
AT_REST = f"{DC_IDLE} || exit 1; {EXIT_IF_ACTIONS}; {DC_IDLE}"


def transition_delay(properties: Mapping[str, str]) -> float:
    """The seconds for which a controller with these cluster properties waits before a transition."""
    # The old name counts only without the new one (Pacemaker, daemons/controld/controld_control.c).
    return seconds(properties.get("transition-delay", properties.get("crmd-transition-delay")))


def live_transition_delay(node: CommandRunner) -> float:
    """The delay of the node's cluster; 0 if no Pacemaker runs there."""
    answer = node.run(QUERY_PROPERTIES, timeout=EXACT_SECONDS, check=False).stdout
    configuration = xml_or_none(f"<configuration>{answer}</configuration>")
    return 0.0 if configuration is None else transition_delay(CibConfiguration(configuration).properties())


def _stays_idle(delay: float, test: str = DC_IDLE) -> str:
    polls = 3 + round(delay / POLL_SECONDS)
    return f"(for _ in $(seq {polls}); do sleep {POLL_SECONDS}; {test} || exit 1; done)"


def _begins_nothing(delay: float) -> str:
    """Like _stays_idle(), but fails if the CIB changes, because each change restarts the delay."""
    checksum = "$(cibadmin --query | cksum)"
    is_undisturbed = f'{DC_IDLE} && [ "{checksum}" = "$before" ]'
    return f"(before={checksum}; {_stays_idle(delay, is_undisturbed)})"


def idle_test(delay: float) -> str:
    """Exact: shell code that succeeds if a cluster with this transition delay has no action to run."""
    return f"{{ ({AT_REST}) || {{ [ $? = {REBALANCING} ] && {_begins_nothing(delay)}; }}; }}"


def controller_state(output: str) -> str:
    """The state in the output of `crmadmin --status`, such as S_IDLE; "" if there is none."""
    return next((word for word in output.replace(":", " ").split() if word.startswith("S_")), "")


def is_busy_state(state: str, *, of_dc: bool) -> bool:
    """Whether a controller in this state is working. A DC that reports S_NOT_DC is being replaced."""
    return state not in ("", S_IDLE) and (of_dc or state != S_NOT_DC)


def dc_is_busy(node: CommandRunner) -> bool:
    """Cheap: whether the node's cluster is in a transition. False if it does not answer."""
    try:
        result = node.run(["sh", "-c", DC_STATE], timeout=CHEAP_SECONDS, check=False)
    except LabError:
        return False
    return result.ok and is_busy_state(controller_state(result.stdout), of_dc=True)


def dc_stays_idle(node: CommandRunner, delay: float, *, timeout: float) -> bool:
    """Cheap: whether the DC is idle for longer than a change can wait for its transition. Raises LabError."""
    return node.run(["sh", "-c", _stays_idle(delay)], timeout=timeout, check=False).ok


def begins_no_transition(node: CommandRunner, *, longest_delay: float) -> bool:
    """Whether the DC has no transition in progress or ahead, whatever the scheduler would do.

    The answer takes the cluster's transition delay. If that exceeds longest_delay, it is False at once.
    Raises LabError.
    """
    delay = live_transition_delay(node)
    if delay > longest_delay:
        return False
    return node.run(["sh", "-c", _begins_nothing(delay)], timeout=EXACT_SECONDS + 3 * delay, check=False).ok


def is_idle(node: CommandRunner, *, longest_delay: float = EXACT_SECONDS) -> bool:
    """Exact: whether the node's cluster has no action to run. Raises LabError.

    longest_delay: for begins_no_transition(), which only a possible rebalancing needs.
    """
    result = node.run(["sh", "-c", AT_REST], timeout=EXACT_SECONDS, check=False)
    return begins_no_transition(node, longest_delay=longest_delay) if result.rc == REBALANCING else result.ok


def wait_until_idle(
    node: CommandRunner, *, timeout_factor: float, timeout: float, first: str = ""
) -> RunResult:
    """Exact: poll in the node. first: shell code to run beforehand; {pause} in it is the polling interval."""
    script = f"{first}\nuntil {idle_test(live_transition_delay(node))}; do sleep {{pause}}; done\n".replace(
        "{pause}", f"{scaled(0.2, timeout_factor):.1f}"
    )
    return node.run(["bash", "-c", script], timeout=timeout, check=False)
