#!/usr/bin/env python3
"""Causes incidents of known kinds in random clusters of a real lab, and scores the answers about them.

    ci/corpus/incident_corpus.py [NUMBER …] [--seed N] [--count N] [--family NAME] [--keep DIRECTORY]

Needs root and the node image. Exits with 1 if a cause is wrong, or fewer than nine in ten are right.
"""

from __future__ import annotations

import argparse
import json
import sys
import tempfile
import time
from collections import Counter
from datetime import UTC, datetime
from pathlib import Path
from xml.etree import ElementTree as ET

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.incident_cases import AGENT, AGENT_TEXT, PROVIDER, IncidentCase, Score, make_case, score
from labctl import Context, Lab, LabError, Node
from labctl.api.why_overview import Overview
from labctl.api.why_report import why_report
from labctl.diagnose.incidents.result import Incident

LAB, NODES = "corpus-incidents", 3
WANTED_SHARE = 0.9
SECONDS = 180.0
NOTICE_SECONDS = 25.0  # a monitor's interval and timeout, or corosync's token and consensus
# The kinds that leave a trace in the cluster's state, with the code that `why RESOURCE` must give.
LASTING = {"disable": "disabled", "start-failure": "failed"}
IN_STATUS = ("start-failure", "monitor-failure", "monitor-timeout", "power-off", "failed-fencing", "standby")


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("numbers", nargs="*", type=int, help="only these cases")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=60)
    parser.add_argument("--family", default="debian")
    parser.add_argument("--keep", type=Path, metavar="DIRECTORY", help="keep the archives and answers there")
    arguments = parser.parse_args()
    totals: dict[str, Counter[str]] = {"why": Counter(), "why --report": Counter()}
    numbers = arguments.numbers or range(arguments.count)
    lab = Lab.up(LAB, nodes=NODES, family=arguments.family, storage="none")
    try:
        with tempfile.TemporaryDirectory() as temporary:
            for number in numbers:
                case = make_case(arguments.seed, number, [node.hostname for node in lab.nodes])
                directory = (arguments.keep or Path(temporary)) / f"{arguments.seed}-{number}-{case.kind}"
                directory.mkdir(parents=True, exist_ok=True)
                try:
                    scores = run_case(lab, case, directory, arguments.family)
                    print(number, case.kind, scores, flush=True)
                except LabError as error:
                    scores = {}
                    print(number, case.kind, f"did not run: {error}", flush=True)
                for command, result in scores.items():
                    totals.setdefault(command, Counter())[result] += 1
                lab.restore_snapshot("fresh")
    finally:
        lab.down()
    print("| command | right | unknown | wrong |\n| --- | ---: | ---: | ---: |")
    for command, counts in totals.items():
        print(f"| `{command}` | {counts['right']} | {counts['unknown']} | {counts['wrong']} |")
    is_enough = all(totals[own]["right"] >= WANTED_SHARE * len(numbers) for own in ("why", "why --report"))
    return int(not is_enough or any(counts["wrong"] for counts in totals.values()))


def run_case(lab: Lab, case: IncidentCase, directory: Path, family: str) -> dict[str, Score]:
    """The lab must be fresh. Raises LabError."""
    _configure(lab, case)
    [host] = lab.why(case.resource).runs
    victim = next(node for node in lab.nodes if node.hostname == host)
    other = next(node for node in lab.nodes if node.hostname != host)
    if case.kind == "start-failure":
        _set_role(other, case.resource, "Stopped")
        lab.wait_for_resource(case.resource, state="stopped", timeout=SECONDS)
        lab.wait_for_idle(timeout=SECONDS)
    time.sleep(5)  # some logs have whole seconds
    began = time.time()
    _inject(lab, case, victim, other)
    time.sleep(NOTICE_SECONDS)
    if case.kind != "failed-fencing":  # that cluster keeps trying
        lab.wait_for_idle(timeout=SECONDS)

    def scored(command: str, overview: Overview) -> Score:
        (directory / f"{command}.json").write_text(json.dumps(overview.document(), indent=1))
        return score(case, host, [own for own in overview.incidents if _seconds(own) >= began - 2])

    scores = {"why": scored("why", lab.overview())}
    if case.kind in LASTING:
        codes = {cause.code for cause in lab.why(case.resource).causes}
        is_open = codes <= {"unknown", "not-examined"}
        scores["why RESOURCE"] = (
            "right" if codes == {LASTING[case.kind]} else "unknown" if is_open else "wrong"
        )
    if case.kind in IN_STATUS:
        subject = case.resource if "monitor" in case.kind or "start" in case.kind else victim.name
        roots = [problem for problem in lab.status().problems if problem.caused_by is None]
        is_named = any(subject in f"{problem.node} {problem.message}" for problem in roots)
        scores["status"] = "right" if is_named else "unknown"
    lab.heal_faults()
    lab.power("on", victim.name)
    lab.wait_for_node(victim.name, state="booted", timeout=SECONDS)
    archives = [_report(node, began, directory) for node in lab.nodes]
    return scores | {"why --report": scored("report", why_report(Context(), archives, family=family))}


def _configure(lab: Lab, case: IncidentCase) -> None:
    install = 'mkdir -p "${0%/*}" && cat >"$0" && chmod +x "$0"'
    for node in lab.nodes:
        node.run("sh", "-c", install, f"/usr/lib/ocf/resource.d/{PROVIDER}/{AGENT}", stdin=AGENT_TEXT)
    configuration = ET.Element("configuration")
    configuration.extend([case.resources, case.constraints])
    text = ET.tostring(configuration, encoding="unicode")
    lab.nodes[0].run("cibadmin", "--modify", "--scope=configuration", "--xml-pipe", stdin=text)
    lab.wait_for_resource(case.resource, timeout=SECONDS)
    lab.wait_for_idle(timeout=SECONDS)


def _set_role(node: Node, resource: str, role: str) -> None:
    node.run(
        "crm_resource", "--meta", "-r", resource, "--set-parameter=target-role", f"--parameter-value={role}"
    )


def _inject(lab: Lab, case: IncidentCase, victim: Node, other: Node) -> None:
    resource = case.resource
    commands = {
        "fence-request": ("stonith_admin", "--reboot", victim.hostname),
        "standby": ("crm_standby", "--node", victim.hostname, "-v", "on"),
        "ban": ("crm_resource", "--ban", "-r", resource, "--node", victim.hostname),
    }
    match case.kind:
        case "monitor-failure":
            victim.run("rm", f"/run/running-{resource}")
        case "monitor-timeout":
            victim.run("touch", f"/run/hang-{resource}-monitor")
        case "start-failure":
            for node in lab.nodes:
                node.run("touch", f"/run/fail-{resource}-start")
            _set_role(other, resource, "Started")
        case "stop-failure" | "stop-timeout":
            victim.run("touch", f"/run/{'fail' if case.kind == 'stop-failure' else 'hang'}-{resource}-stop")
            other.run(*commands["ban"])
        case "power-off" | "cut":
            lab.inject_fault(case.kind, victim)
        case "failed-fencing":
            lab.inject_fault("bmc-gone", victim)
            lab.inject_fault("power-off", victim)
        case "corosync-crash" | "controller-crash":
            daemon = "corosync" if case.kind == "corosync-crash" else "pacemaker-controld"
            lab.inject_fault("kill-daemon", victim, daemon=daemon)
        case "fence-request" | "standby" | "ban":
            other.run(*commands[case.kind])
        case "disable":
            _set_role(other, resource, "Stopped")


def _report(node: Node, began: float, directory: Path) -> Path:
    """The node's own archive of crm_report, which is compressed with whatever the node has."""
    script = """
    crm_report --single-node --from "$(date -d "@$0" '+%F %T')" --dest /var/tmp/report >&2
    ls /var/tmp/report.tar*
    """
    remote = node.run("sh", "-c", script, str(int(began) - 300), timeout=SECONDS).stdout.split()[0]
    local = directory / f"{node.name}-{Path(remote).name}"
    local.write_bytes(node.read_bytes(remote))
    return local


def _seconds(incident: Incident) -> float:
    moment = datetime.fromisoformat(incident.time)
    return moment.replace(tzinfo=moment.tzinfo or UTC).timestamp()


if __name__ == "__main__":
    sys.exit(main())
