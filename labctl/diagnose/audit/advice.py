"""The words for failures and causes, and the advice for a cause."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.audit.simulation.reasons import UNKNOWN_CAUSE
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES

SUPPLY_STATUS = Text("Audit a CIB from the running cluster, or describe its agents with --agents.")
# By the codes of causes, separated by spaces. The first that applies is given.
ADVICE = {
    "fencing-disabled": Text("Configure and test a fence device for each node, then enable fencing."),
    "no-fencing": Text("Configure a fence device for each node."),
    "unfenceable": Text("Repair the node's fencing, or add a fencing level with another device."),
    "fencing": Text("Give the node a fence device that another node can use."),
    "requires": Text("Let the resource wait for fencing."),
    "quorum": Text("Add a node, a quorum device or a tie breaker. Two nodes can use two_node."),
    "race": Text("Give one side an advantage, e.g. with pcmk_delay_base or a quorum device."),
    "retries": Text("Limit the attempts with migration-threshold."),
    "ban": Text("Clear the constraint if the reason for the move is gone."),
    "maintenance unmanaged node-maintenance standby stop-all disabled target-role": Text(
        "Undo this setting when the maintenance is over."
    ),
    "failed": Text("Repair the cause of the failure, then clean it up."),
    "room": Text("Give the other nodes enough capacity."),
    "ticket": Text("Audit the site that has the ticket."),
    "attribute": Text("Describe an unknown agent with --agents, or try the failure with the real agent."),
    "diverging": Text(
        "Check whether the service needs both colocations. If you colocate the two other resources instead,"
        " a failure of one also interrupts the other."
    ),
    "apart": Text("Add a node, or waive this if the service is meant to give way to the other."),
    "constraint opt-in exclusive": Text(
        "Check why the constraint is there. Relax it only if another node can really run the service."
    ),
    "with": Text("Check the stickiness, preferences and promotion scores that hold the other resource."),
    "after preference limit": Text("Check whether this restriction is intended."),
    "promotion": Text("Repair the replication, so that a replica can take over."),
    "offline health shutdown": Text("Provide another node that can run the service."),
}


def description(baseline: Baseline, failures: Failures) -> str:
    """Describe the one or two failures of a scenario in words that can follow "If"."""
    first = failures[0].clause(baseline)
    if len(failures) == 1:
        return first
    return Text("{first} and {second}", first=first, second=failures[1].clause(baseline))


def clauses(causes: Sequence[Suspect]) -> str:
    """Join the texts of some causes, each once."""
    if not causes:
        return UNKNOWN_CAUSE.text
    return Joined("; ", dict.fromkeys(cause.text for cause in causes))


def for_causes(causes: Sequence[Suspect]) -> str:
    """Return the advice for the most important of these causes."""
    # Any constraint that a `move` or `ban` command has left gets the advice for a ban.
    codes = {"ban" if cause.id.startswith(MOVE_AND_BAN_PREFIXES) else cause.code for cause in causes}
    # ADVICE is ordered by importance, and each of its keys lists codes that are separated by spaces.
    for advised_codes, text in ADVICE.items():
        if codes.intersection(advised_codes.split()):
            return text
    return Text("Try the failure on a cluster that has the real agents.")
