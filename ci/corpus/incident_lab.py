"""Causes a generated incident in a real lab, and saves the live answers and the archives of crm_report."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from ci.corpus.incident_cases import FORMAT, KINDS, PAIR_SECONDS, IncidentCase, PlannedIncident
from ci.corpus.incident_services import SERVICES
from ci.corpus.random_clusters import AGENT_PATH, AGENT_TEXT
from labctl import Lab, LabError, Node
from labctl.api.common.result import Result
from labctl.base.files import write
from labctl.base.host_names import short
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.lab.up.options import Storage
from labctl.pacemaker.idle import DC_IDLE, idle_test

SECONDS = 120.0
DAEMONS = {"corosync-crash": "corosync", "controller-crash": "pacemaker-controld"}
# Shell commands for the node of the resource, and then for another node. $0: the resource.  $1: its node.
ON_VICTIM = {
    "monitor-failure": 'rm "/run/running-$0"',
    "monitor-timeout": 'touch "/run/hang-$0-monitor"',
    "stop-failure": 'touch "/run/fail-$0-stop"',
    "stop-timeout": 'touch "/run/hang-$0-stop"',
    "shutdown": "systemctl stop pacemaker corosync",
    **{kind: service.fault for kind, service in SERVICES.items() if service.fault},
}
ON_OTHER = {
    **dict.fromkeys(("ban", "stop-failure", "stop-timeout"), 'crm_resource --ban -r "$0" --node "$1"'),
    "disable": 'crm_resource -r "$0" --meta --set-parameter=target-role --parameter-value=Stopped',
    "start-failure": 'crm_resource -r "$0" --meta --set-parameter=target-role --parameter-value=Started',
    "reconfigure": 'crm_resource -r "$0" --set-parameter=setting --parameter-value=new',
    "standby": 'crm_standby --node "$1" -v on',
    "fence-request": 'stonith_admin --reboot "$1"',
    "failed-request": '! stonith_admin --reboot "$1" --timeout 5',
    # fence_dummy cannot write its state, so it cannot switch anything on.
    "failed-unfencing": """cibadmin --create --scope=resources --xml-text="
        <primitive id='gate' class='stonith' type='fence_dummy'><instance_attributes id='gate-i'>
        <nvpair id='gate-file' name='status_file' value='/absent/state'/>
        <nvpair id='gate-hosts' name='pcmk_host_list' value='$1'/></instance_attributes>
        <meta_attributes id='gate-m'><nvpair id='gate-p' name='provides' value='unfencing'/></meta_attributes>
        </primitive>"
    """,
}
# How many nodes are fenced before the cut between two nodes is healed.
FENCINGS = {"fence-race": 1, "fence-loop": 2}
NO_WAIT_FOR_ALL = "x-lab: {cluster: {quorum: {two_node: 1, wait_for_all: 0}}}\n"
# The kinds after which the node is fenced, and joins again by itself.
REBOOTING = ("stop-failure", "stop-timeout", "corosync-crash", "fence-request", "crash", "pause")
# A paused node runs again before it is fenced, so that it can log the pause.
PAUSE_SECONDS, FENCE_DELAY = 12, "12s"
# As sos calls it. The other options spare crm_report its search for files, with a sleep and a `find /`.
REPORT = """
crm_report --sos-mode --from "$(date -d -1hour '+%F %T')" --dest /root/report --max-depth 3 -M "$@" >&2
"""
LOG_FILES = ("--logfile", "/var/log/pacemaker/pacemaker.log", "--logfile", "/var/log/corosync/corosync.log")
ARCHIVE = "/root/report.tar.bz2"


def new_lab(name: str, kind: str, family: str, directory: Path) -> Lab:
    """Raises LabError."""
    overrides = [directory / "override.yaml"] if kind == "fence-loop" else []
    for path in overrides:
        write(path, NO_WAIT_FOR_ALL)
    nodes = KINDS[kind.partition("+")[0]].nodes
    storage: Storage = "userspace" if kind == "lost-target" else "none"
    return Lab.up(name, nodes=nodes, family=family, storage=storage, overrides=overrides, snapshot=False)


class IncidentLab:
    """A new lab, for one case. Its methods raise LabError."""

    def __init__(self, lab: Lab, family: str) -> None:
        self._lab, self._family, self._nodes = lab, family, lab.nodes
        self._on_all('mkdir -p "${0%/*}" && cat >"$0" && chmod +x "$0"', AGENT_PATH, stdin=AGENT_TEXT)
        self.seconds: dict[str, float] = {}  # for each step

    @property
    def hostnames(self) -> list[str]:
        return [node.hostname for node in self._nodes]

    def run(self, case: IncidentCase, directory: Path, *, live: bool = True) -> None:
        """Writes case.json last, so a directory without it is incomplete. live: also ask the running lab."""
        lab = self._lab
        with self._step("configure"):
            self._configure(case)
        caused: list[dict[str, Any]] = []
        for incident in case.incidents:
            if caused:
                caused[-1]["asked"] = time.time()  # the preparation of the next may restart a fence device
                time.sleep(1)
            victim, other, *rest = self._nodes_for(incident)
            if caused:
                time.sleep(max(caused[-1]["began"] + PAIR_SECONDS - time.time(), 0))
            time.sleep(1 - time.time() % 1)  # some logs have whole seconds
            began = int(time.time())
            with self._step(incident.kind):
                self._inject(incident, victim, other, rest)
                self._await_reaction(incident, victim, other)
            caused.append(
                {**incident._asdict(), "node": victim.hostname, "began": began, "asked": time.time()}
            )
            if live and len(caused) == len(case.incidents):
                with self._step("answers"):
                    save_answer(directory / "why.json", lab.overview)
                    save_answer(directory / "why-resource.json", partial(lab.why, incident.resource))
                    save_answer(directory / "status.json", lab.status)
            with self._step("heal"):
                self._heal(incident, victim, other)
        with self._step("crm_report"):
            save_reports(self._nodes, directory, LOG_FILES if case.has_log_files else ())
        facts = {
            "format": FORMAT, "family": self._family, **caused[-1], "earlier": caused[:-1],
            "seconds": self.seconds,
        }  # fmt: skip
        write(directory / "case.json", json.dumps(facts, indent=1))

    @contextmanager
    def _step(self, name: str) -> Iterator[None]:
        start = time.monotonic()
        try:
            yield
        finally:
            self.seconds[name] = round(time.monotonic() - start, 1)

    def _on_all(self, script: str, *arguments: str, stdin: str | None = None) -> None:
        in_parallel(
            lambda node: node.run("sh", "-ec", script, *arguments, stdin=stdin, timeout=SECONDS), self._nodes
        )

    def _configure(self, case: IncidentCase) -> None:
        first = self._nodes[0]
        first.run("cibadmin", "--modify", "--scope=configuration", "--xml-pipe", stdin=case.cluster.xml())
        for kind, resource in case.incidents:
            if kind == "failed-fencing":
                first.run("crm_attribute", "--name=stonith-timeout", "--update=5s")
            elif kind in SERVICES:
                first.run("sh", "-ec", SERVICES[kind].setup, resource, first.hostname, timeout=SECONDS)
        run_until(first, idle_test(0))
        self._on_all("sync --file-system /etc")  # a power loss would leave the agent empty

    def _nodes_for(self, incident: PlannedIncident) -> list[Node]:
        """The nodes, beginning with the one that runs the resource. Also prepares the incident."""
        if incident.kind in SERVICES:
            return list(self._nodes)
        first = self._nodes[0]
        host = first.run("crm_resource", "--locate", "--quiet", "-r", incident.resource).stdout.strip()
        if incident.kind == "start-failure":
            first.run("sh", "-c", ON_OTHER["disable"], incident.resource)
            run_until(first, idle_test(0))
        elif incident.kind == "pause":
            first.run(
                "crm_resource", "-r", f"fence-{short(host)}", "-p", "pcmk_delay_base", "-v", FENCE_DELAY
            )
            run_until(first, idle_test(0))
        position = self.hostnames.index(host)
        return [*self._nodes[position:], *self._nodes[:position]]

    def _inject(self, incident: PlannedIncident, victim: Node, other: Node, rest: list[Node]) -> None:
        lab, kind = self._lab, incident.kind
        if kind == "start-failure":
            self._on_all('touch "/run/fail-$0-start"', incident.resource)
        elif kind == "failed-fencing":
            lab.inject_fault("bmc-gone", victim)
            lab.inject_fault("power-off", victim)
        elif kind == "failed-request":
            lab.inject_fault("bmc-gone", victim)
        elif kind == "lost-target":
            lab.inject_fault("target-gone")
        elif kind == "pause":
            lab.inject_fault("freeze", victim, duration=PAUSE_SECONDS)
        elif kind == "quorum-loss":
            lab.inject_fault("power-off", victim, *rest)
        elif kind in ("power-off", "cut", "crash"):
            lab.inject_fault(kind, victim)
        elif kind in FENCINGS:
            self._split(FENCINGS[kind])
        elif kind in DAEMONS:
            lab.inject_fault("kill-daemon", victim, daemon=DAEMONS[kind])
        for node, scripts in ((victim, ON_VICTIM), (other, ON_OTHER)):
            if kind in scripts:
                node.run("sh", "-c", scripts[kind], incident.resource, victim.hostname)

    def _split(self, fencings: int) -> None:
        """Cuts two nodes off from each other, until so many have been reset."""
        names = [node.name for node in self._nodes]
        with self._lab.engine() as engine:
            before = engine.observe()
            self._lab.inject_fault("cut", between="/".join(names))

            def have_rebooted() -> bool:
                machines = engine.observe()
                return sum(machines[name].started != before[name].started for name in names) >= fencings

            wait_until("the fencing", have_rebooted, timeout=SECONDS, every=0.5)
        self._lab.heal_faults()
        for name in names:
            self._lab.wait_for_node(name, timeout=SECONDS)

    def _await_reaction(self, incident: PlannedIncident, victim: Node, other: Node) -> None:
        """Asks only Pacemaker's own tools whether the cluster has noticed the incident."""
        # Without --verbose, it lists only the last success.
        history = f"stonith_admin --history={victim.hostname} --verbose --output-as=xml"
        if incident.kind == "failed-fencing":
            run_until(other, f"""{history} | grep -q 'status="failed"'""")
            return  # the cluster keeps trying
        if incident.kind == "failed-unfencing":
            run_until(other, f"""{history} | grep -q 'status="failed"' && {DC_IDLE}""")
            return  # the cluster has given up
        if incident.kind == "failed-request":  # the fencer keeps trying after its client has given up
            run_until(other, f"""{history} | grep -q 'status="failed"'""")
            for node in self._nodes:
                run_until(node, "! pgrep fence_ipmilan")
        elif incident.kind in (*REBOOTING, "power-off", "cut"):
            run_until(other, f"""{history} | grep -q 'status="success"'""")
        elif incident.kind in ("monitor-failure", "monitor-timeout", "start-failure", *SERVICES):
            run_until(other, f"cibadmin --query --scope=status | grep -q 'fail-count-{incident.resource}#'")
        elif incident.kind == "quorum-loss":
            run_until(other, """cibadmin --query | grep -q 'have-quorum="0"'""")
        elif incident.kind == "controller-crash":
            time.sleep(3)  # pacemakerd respawns it, and the node may be fenced nevertheless
        run_until(other, idle_test(0))
        if incident.kind in (*REBOOTING, "controller-crash"):
            self._lab.wait_for_node(victim.name, timeout=SECONDS)
            run_until(other, idle_test(0))
        elif incident.kind == "cut":
            self._lab.wait_for_node(victim.name, state="booted", timeout=SECONDS)

    def _heal(self, incident: PlannedIncident, victim: Node, other: Node) -> None:
        """All nodes join again, as they have when people collect a report."""
        self._lab.heal_faults()
        if incident.kind == "shutdown":
            victim.run("systemctl", "start", "corosync", "pacemaker")
        if incident.kind in ("power-off", "cut", "quorum-loss", "failed-fencing", "shutdown"):
            for node in self._nodes:
                self._lab.wait_for_node(node.name, timeout=SECONDS)
            run_until(other, idle_test(0))
        if incident.kind == "start-failure":
            self._on_all('rm "/run/fail-$0-start"', incident.resource)


def run_until(node: Node, condition: str) -> None:
    node.run("sh", "-c", f"until {condition}; do sleep 0.4; done", timeout=SECONDS)


def save_reports(nodes: Sequence[Node], directory: Path, options: Sequence[str]) -> None:
    """Run crm_report with these options on each node, and copy its archive into the directory."""
    in_parallel(lambda node: node.run("sh", "-ec", REPORT, "sh", *options, timeout=SECONDS), nodes)
    for node in nodes:
        (directory / f"{node.name}.tar.bz2").write_bytes(node.read_bytes(ARCHIVE))


def save_answer(path: Path, ask: Callable[[], Result]) -> None:
    """An error is an answer, too: a resumed run must not get a second chance."""
    try:
        document = ask().document()
    except LabError as error:
        document = {"error": {"code": error.code, "message": error.message, "details": error.details}}
    write(path, json.dumps(document, indent=1))
