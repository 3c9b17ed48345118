"""What one message of Pacemaker 1.1, 2 and 3, of corosync 2 and 3, or of the system says.

The texts are those of Pacemaker 1.1.12, 1.1.23, 2.0.5, 2.1.5 and 3.0.1 (daemons/controld, fenced and
pacemakerd, lib/pengine/unpack.c, lib/pacemaker/pcmk_output.c, and their predecessors crmd/, fencing/, mcp/
and pengine/), and of corosync 2.4.6 and 3.1.9 (exec/totemsrp.c, main.c, vsf_quorum.c).
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from typing import NamedTuple


@dataclass(slots=True, eq=False)
class Statement:
    """The fields are those of labctl.pacemaker.log_events.LogEvent; FORMS shows their use by each kind."""

    kind: str
    about: str = ""
    node: str = ""
    task: str = ""
    reason: str = ""
    detail: str = ""

    @property
    def key(self) -> tuple[str, str, str, str, str, str]:
        """Equal for the copies of a message."""
        return self.kind, self.about, self.node, self.task, self.reason, self.detail


class MessageForm(NamedTuple):
    """markers: the message starts with one of them, or with `is_inner` contains one.

    meaning: a kind, whose fields are the pattern's named groups, or a function of the match.
    """

    markers: tuple[str, ...]
    pattern: str
    meaning: str | Callable[[re.Match[str]], Statement | None]
    is_inner: bool = False


# The daemons' names in Pacemaker 1.1.
FORMER_NAMES = {
    "crmd": "pacemaker-controld", "pengine": "pacemaker-schedulerd", "stonith-ng": "pacemaker-fenced",
    "stonithd": "pacemaker-fenced", "lrmd": "pacemaker-execd", "attrd": "pacemaker-attrd",
}  # fmt: skip
DONE = {"start": "started", "stop": "stopped", "promote": "promoted", "demote": "demoted"}
PROMOTED = frozenset({"promoted", "master"})
# Results of a probe that are no failure. An agent that a node lacks is common, and only bans the node.
ABSENT = ("not running", "not installed", "invalid parameter", "cancelled")
ROLES = frozenset({"Started", "Stopped", "Master", "Slave", "Promoted", "Unpromoted"})
VERBS = ("Start", "Stop", "Move", "Recover", "Restart", "Demote", "Promote", "Migrate")
UNSEEN = "peer has not been seen by the cluster"
OPERATION = r"(?P<about>\S+?)_(?P<task>migrate_to|migrate_from|[a-z]+)_(?P<interval>\d+)"


def _result(resource: str, node: str, task: str, result: str) -> Statement | None:
    status = result.lower()  # Pacemaker 3 capitalises it
    is_healthy = status == "ok" or status in PROMOTED
    if task == "probe":
        if is_healthy:
            return Statement("active", resource, node, task, detail="promoted" if status in PROMOTED else "")
        kind = "inactive" if status.startswith(ABSENT) else "probe-failed"
        return Statement(kind, resource, node, task, result)
    if not is_healthy:
        return None if status == "cancelled" else Statement("failed", resource, node, task, result)
    if task in ("migrate_from", "monitor"):
        return Statement("active", resource, node, task, detail="promoted" if status in PROMOTED else "")
    return Statement(DONE[task], resource, node) if task in DONE else None


def _of_result(match: re.Match[str]) -> Statement | None:
    task, resource, node, result = match.groups()
    numbered = re.fullmatch(r"\d+ \((.*)\)", result)  # up to 2.0.3
    return _result(resource, node, task, numbered[1] if numbered else result)


def _of_old_result(match: re.Match[str]) -> Statement | None:
    is_probe = (match["task"], match["interval"]) == ("monitor", "0")
    return _result(match["about"], match["node"], "probe" if is_probe else match["task"], match["reason"])


def _of_mismatch(match: re.Match[str]) -> Statement | None:
    """The DC expects every probe to find nothing, so another result need not be a failure."""
    if (match["task"], match["interval"]) == ("monitor", "0"):
        return None
    reason = match.groupdict().get("reason", "")
    return Statement("failure-seen", match["about"], match["node"], match["task"], reason)


def _of_peer(match: re.Match[str]) -> Statement:
    target, action, by = match["about"], match["task"], match["node"]
    if match["not"]:
        return Statement("not-fenced", target, by, action, match["result"])
    program = match["client"].partition(".")[0]
    is_cluster = FORMER_NAMES.get(program, program) == "pacemaker-controld"
    return Statement("fenced", target, by, action, "" if is_cluster else program, match["client"])


def _of_request(match: re.Match[str]) -> Statement | None:
    program = match["client"].partition(".")[0]
    if match["task"] == "on" or FORMER_NAMES.get(program, program) == "pacemaker-controld":
        return None
    return Statement("fence-requested", match["about"], task=match["task"], reason=program)


def _of_plan(match: re.Match[str]) -> Statement | None:
    """detail: the instance's role and its last node, as in "Promoted node2"; "-" for no role."""
    verb, resource, inside, reason = match.groups()
    words = inside.removesuffix(" - blocked").split()
    nodes = [word for word in words if word not in ROLES and word != "->"]
    if not nodes:
        return None
    role = words[0] if words[0] in ROLES else "-"
    reason = "(blocked)" if inside.endswith(" - blocked") else reason.removeprefix("due to ")
    return Statement("planned", resource, nodes[0], verb, reason, f"{role} {nodes[-1]}")


def _of_startup_fencing(match: re.Match[str]) -> Statement:
    """Every other decision has a message and a reason of its own (schedule_fencing() in the scheduler)."""
    return Statement("to-fence", match[1], task="will be fenced", reason=UNSEEN)


def _of_ring(match: re.Match[str]) -> Statement:
    """about: the ring's id.  task, reason: the ids of the nodes that have joined and left."""
    return Statement("ring", match[1], task=(match[2] or "").strip(), reason=(match[3] or "").strip())


def _of_subdaemon(match: re.Match[str]) -> Statement | None:
    name, ending = match["about"], match["reason"]
    is_normal = ending.startswith(("exited with status 0", "exited: OK"))
    return None if is_normal else Statement("crashed", name, reason=ending.removeprefix("is "))


def _plain(start: str, kind: str) -> MessageForm:
    return MessageForm((start,), re.escape(start), kind)


_PEER = r"Peer (?P<about>\S+) was(?P<not> not)? terminated \((?P<task>\w+)\) by (?P<node>the cluster|\S+) "
_FAILED = r"(?P<task>\w+) (?:of|for) (?P<about>\S+) on (?P<node>[^\s:]+)"
FORMS: dict[str, tuple[MessageForm, ...]] = {
    "pacemaker-controld": (
        MessageForm(("Result of ",), r"Result of (\w+) operation for (\S+) on (\S+): (.*)", _of_result),
        MessageForm(
            ("Operation ",), rf"Operation {OPERATION}: (?P<reason>.*?) \(node=(?P<node>[^,]+)", _of_old_result
        ),
        MessageForm(
            ("Peer ",), rf"{_PEER}on behalf of (?P<client>[^@:]+)(?:@\S+)?: (?P<result>.*)", _of_peer
        ),
        MessageForm(("Peer ",), rf"{_PEER}for \S+: (?P<result>.*) \(ref=.* client (?P<client>\S+)", _of_peer),
        MessageForm(
            ("Transition ",),
            rf"Transition \d+ action \d+ \({OPERATION} on (?P<node>\S+)\): expected .* got '(?P<reason>.*)'",
            _of_mismatch,
        ),
        MessageForm(("Action ",), rf"Action \d+ \({OPERATION}\) on (?P<node>\S+) failed", _of_mismatch),
        MessageForm(("Node ",), r"Node (?P<about>[^\s\[]+)(?:\[\d+\] -)? state is now lost", "lost"),
        MessageForm(("Node ",), r"Node (?P<about>[^\s\[]+)(?:\[\d+\] -)? state is now member", "member"),
        MessageForm(
            ("Unfencing of ",),
            r"Unfencing of (?P<about>\S+) by .*? failed(?::| \() ?"
            r"(?P<reason>.*?)(?:\) with exit.*| \(-?\d+\))$",
            "not-unfenced",
        ),
        MessageForm(("Too many failures ",), r"Too many .*to fence (?P<about>[^\s,]+)", "gave-up"),
        MessageForm(("No devices found ",), r"No devices .*to fence (?P<about>[^\s,]+)", "gave-up"),
        _plain("We were allegedly just fenced", "outlived-fencing"),
        MessageForm(("State transition S_TRANSITION_ENGINE -> S_IDLE",), "", "idle"),
        _plain("Lost connection to cluster layer", "corosync-gone"),
        _plain("Connection to the CPG API failed", "corosync-gone"),
    ),
    "pacemaker-schedulerd": (
        MessageForm(
            ("Cluster node ", "Remote node ", "Guest node "),
            r"\w+ node (?P<about>\S+) (?P<task>will be fenced|is unclean)(?: \(.*\))?: (?P<reason>.*)",
            "to-fence",
        ),
        MessageForm(
            ("Node ",), r"Node (?P<about>\S+) (?P<task>will be fenced) because (?P<reason>.*)", "to-fence"
        ),
        MessageForm(
            ("Actions: ", "* Fence "),
            r"(?:Actions: |\* )Fence \((?:reboot|off)\) (\S+) 'node is unclean'",
            _of_startup_fencing,
        ),
        MessageForm(
            ("Actions: ", *(f"* {verb} " for verb in VERBS), *(f"{verb:<7} " for verb in VERBS)),
            rf"(?:Actions: |\* )?({'|'.join(VERBS)}) +([^\s(]+)\s*\(([^)]*)\)\s*(.*)",
            _of_plan,
        ),
        MessageForm(
            ("Calculated transition ", "Calculated Transition "),
            r"Calculated \w+ (?P<task>\d{1,10})(?:.*?(?: in|:) (?P<about>/\S+))?",
            "transition",
        ),
        # The scheduler repeats these two for as long as the failure is in the CIB.
        MessageForm(
            ("Unexpected result ",),
            rf"Unexpected result \((?P<reason>.*)\) was recorded for {_FAILED}",
            "failure-recorded",
        ),
        MessageForm(
            ("Processing failed ",),
            rf"Processing failed (?:op )?{_FAILED}: (?P<reason>.*?)(?: \(\d+\))?$",
            "failure-recorded",
        ),
        MessageForm(("Scheduling shutdown ",), r"Scheduling shutdown of node (?P<about>\S+)", "shutdown"),
        MessageForm(("Scheduling Node ",), r"Scheduling Node (?P<about>\S+) for shutdown", "shutdown"),
    ),
    "pacemaker-fenced": (
        MessageForm(
            ("Client ",),
            r"Client (?P<client>\S+) wants to fence \((?P<task>\w+)\) '?(?P<about>[^\s']+)",
            _of_request,
        ),
        MessageForm(
            ("Operation ",),
            r"Operation '(?P<task>\w+)' .*?(?:targeting |for host ')(?P<about>[^\s']+)'? "
            r"(?:using |with device ')(?P<detail>[^\s']+)'? "
            r"(?P<reason>returned:? -?[1-9].*|could not be executed.*)",
            "device-failed",
        ),
        MessageForm(
            ("Delaying ",), r"Delaying .* targeting (?P<about>\S+) .*for (?P<reason>\d+)s", "fence-delayed"
        ),
        MessageForm(("Added '",), r"Added '(?P<about>[^\s':]+)\S* to (?:the )?device list", "device"),
    ),
    "pacemaker-execd": (
        MessageForm(
            ("ocf-exit-reason:",),
            rf"{OPERATION}:\d+:stderr \[ ocf-exit-reason:(?P<reason>.*) \]",
            "exit-reason",
            is_inner=True,
        ),
    ),
    "pacemaker-attrd": (
        MessageForm(("Setting shutdown[",), r"Setting shutdown\[(?P<about>\S+)\].* -> [1-9]", "shutdown"),
        MessageForm(
            ("Setting standby[",), r"Setting standby\[(?P<about>\S+)\].* -> (?:on|true|yes|1)\b", "standby"
        ),
        MessageForm(
            ("Setting last-failure-",),
            r"Setting last-failure-(?P<about>[^\s#]+)#(?P<task>\w+)_\d+\[(?P<node>\S+)\]"
            r".* -> (?P<detail>\d{9,10})",
            "failure-counted",
        ),
    ),
    "pacemakerd": (
        _plain("Shutting down Pacemaker", "shutdown"),
        MessageForm(
            ("Shutting cluster down ",),
            r"Shutting cluster down because (?P<about>[\w-]+)\[\d+\] had (?P<reason>fatal failure)",
            "crashed",
        ),
        _plain("Shuting down Pacemaker", "shutdown"),  # sic, in 1.1.12
        MessageForm(
            ("] terminated with ", "] exited with ", "] is unresponsive to "),
            r"(?:Subdaemon )?(?P<about>[\w-]+)\[\d+\] (?P<reason>terminated with .*|exited with .*"
            r"|is unresponsive to ipc(?=.*killed)|is unresponsive to IPC(?=.*killed))",
            _of_subdaemon,
            is_inner=True,
        ),
        MessageForm(
            ("Child process ", "The crmd ", "The cib ", "The lrmd ", "The stonith-ng ", "The pengine "),
            r"(?:Child process|The) (?P<about>\S+) (?:process )?(?:\(\d+\) )?"
            r"(?P<reason>terminated with signal \d+|exited: .*)",
            _of_subdaemon,
        ),
        _plain("Connection to the CPG API failed", "corosync-gone"),
    ),
    "corosync": (
        MessageForm(
            ("A new membership ",),
            r"A new membership \((\S+)\) was formed\. Members(?: joined:([ \d]*))?(?: ?left:([ \d]*))?",
            _of_ring,
        ),
        _plain("A processor failed", "token-lost"),
        _plain("Failed to receive the leave message", "no-goodbye"),
        MessageForm(
            ("Corosync main process ",), r".* not scheduled.* for (?P<reason>\d{1,12})[.\d]* ms", "paused"
        ),
        MessageForm(
            ("Corosync Cluster Engine ",), r".*(?:starting up|started and ready)", "corosync-started"
        ),
        _plain("Corosync Cluster Engine exiting normally", "corosync-stopped"),
        _plain("Node was shut down by a signal", "corosync-stopped"),
        MessageForm(("Members[",), r"Members\[\d+\]:(?P<reason>[ \d]*)", "members"),
        _plain("This node is within the primary component", "quorate"),
        _plain("This node is within the non-primary component", "quorum-lost"),
    ),
    "systemd": (
        MessageForm(
            ("corosync.service: ", "pacemaker.service: "),
            r"(?P<about>\w+)\.service: [Mm]ain process exited, (?P<reason>code=\w+, status=[1-9].*)",
            "crashed",
        ),
    ),
    "systemd-logind": (
        MessageForm(("System is ",), r"System is (?:rebooting|powering down|halting)", "shutdown"),
    ),
    "kernel": (
        MessageForm(("Linux version ",), r"Linux version ", "booted"),
        MessageForm(
            ("Out of memory: ",), r"Out of memory: Kill\w* process \d+ \((?P<about>[^)]+)\)", "out-of-memory"
        ),
    ),
}
# What precedes a message: corosync's subsystem, the kernel's uptime, or Pacemaker's function and severity.
PREFIX = (
    r"\s*(?:(?:\w+ +)?\[[\w .]+\] +|(?:\([^)]*\)\s*)?(?:notice|info|warning|error|crit|emerg|alert):\s*"
    r"(?:(?:[a-z][a-z\d]*_\w+|Log\w+|stage\d|main):(?:\s+|(?=[A-Z])))*)?"
)


def statement_of(program: str, message: str) -> Statement | None:
    """None for a message that says nothing of interest."""
    forms = FORMS.get(FORMER_NAMES.get(program, program))
    if forms is None:
        return None
    words = _compiled(PREFIX).sub("", message, 1).replace("#011", "\t").partition(" | ")[0].rstrip()
    for own, pattern, meaning, is_inner in forms:
        is_marked = any(marker in words for marker in own) if is_inner else words.startswith(own)
        if is_marked and (match := _compiled(pattern).match(words)):
            if not isinstance(meaning, str):
                return meaning(match)
            fields = match.groupdict("")
            fields.pop("interval", None)
            return Statement(meaning, **fields)
    return None


def markers(*, inner: bool) -> list[str]:
    forms = (form for own in FORMS.values() for form in own if form.is_inner == inner)
    return sorted({marker for form in forms for marker in form.markers})


@cache
def _compiled(pattern: str) -> re.Pattern[str]:
    """On first use: `status` needs few of the patterns, and must start fast."""
    return re.compile(pattern)
