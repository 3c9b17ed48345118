"""`labctl agent test` on good agents, and on agents with one defect each. See also test_agent_stock.py."""

from __future__ import annotations

import signal
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import INTERRUPTED
from labctl.base.wait import wait_until
from labctl.lab import resolved
from labctl.trials.agents import cleanup
from labctl.trials.agents.agent import AgentUnderTest
from labctl.trials.agents.cluster import AgentTestCluster
from labctl.trials.agents.environment import PROBE
from labctl.trials.agents.preflight import find_site
from labctl.trials.agents.resource import ID, AgentTestRequest
from labctl.trials.agents.standalone import read_meta_data
from tests.rig.agents import NODES, assert_no_traces, run_test, small_lab
from tests.rig.driver import FQDN, LABCTL, Begun

pytestmark = pytest.mark.minutes(12)

AGENTS = Path(__file__).parent / "ocf"
Edit = Callable[[str], str]


@pytest.fixture(scope="module")
def lab(image):
    with small_lab("t-agent") as made:
        yield made


@pytest.fixture
def write(tmp_path, lab):
    """Write one of the sample agents with these edits."""

    def written(name: str, *edits: Edit) -> Path:
        text = (AGENTS / name).read_text()
        for edit in edits:
            text = edit(text)
        (tmp_path / name).write_bytes(text.encode())
        (tmp_path / name).chmod(0o755)
        return tmp_path / name

    yield written
    for node in NODES:
        lab.on(node, "sh", "-c", "rm -f /run/replica-* /srv/replica-* /run/sleeper-*")


def having(old: str, new: str) -> Edit:
    def edit(agent: str) -> str:
        assert agent.count(old) == 1, old
        return agent.replace(old, new)

    return edit


def on(action: str, script: str) -> Edit:
    """The agent runs this script before the action."""
    return having("\ncase $1 in\n", f'\nif [ "$1" = {action} ]; then {script}; fi\ncase $1 in\n')


def timeout(action: str, old: int, new: int) -> Edit:
    return having(f'"{action}" timeout="{old}s"', f'"{action}" timeout="{new}s"')


CLONE_ONLY = (
    '[ "${OCF_RESKEY_CRM_meta_notify-}" = true ] && [ -n "${OCF_RESKEY_CRM_meta_promoted_max-}" ] || exit 6'
)
ANY_MODE = having(CLONE_ONLY, "")
NO_ROLES = having('<action name="promote" timeout="24s"/>\n<action name="demote" timeout="25s"/>', "")
NO_SCORE = having("; score 5; }", "; }")
KILL = 'if runs; then kill "$(cat "$pidfile")"; fi'
SLEEP = 'setsid sleep "$OCF_RESKEY_seconds" >/dev/null 2>&1 </dev/null &\n        echo $! >"$pidfile"'
# A daemon without the agent's environment, whose worker inherits a lock, as nginx's inherit its port.
WITH_WORKER = having(
    SLEEP,
    """exec 9>/run/sleeper-lock; flock -w 2 9 || exit 1
        env -i setsid sh -c 'sleep 86400 & wait' >/dev/null 2>&1 </dev/null &
        echo $! >"$pidfile\"""",
)
STOPS_RUNNING_GROUP = having(KILL, 'if runs; then pkill -s "$(cat "$pidfile")"; fi')
NOTIFICATION = '"$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation"'

# defect: (agent, edits, the steps that must fail, a value that the first one's message must name)
DEFECTS: dict[str, tuple[str, list[Edit], list[str], str]] = {
    "crlf": ("sleeper", [lambda agent: agent.replace("\n", "\r\n")], ["file"], "CR LF"),
    "syntax-error": ("sleeper", [having("*) exit 3 ;;\nesac", "*) exit 3 ;;")], ["file"], "nexpected"),
    "no-interpreter": ("sleeper", [having("#!/bin/sh", "#!/usr/bin/tclsh9")], ["file"], "/usr/bin/tclsh9"),
    "no-metadata": ("sleeper", [having("meta-data) meta_data ;;", "")], ["meta-data"], "3"),
    "metadata-not-xml": ("sleeper", [having("</actions>", "")], ["meta-data"], "XML"),
    "metadata-lacks-stop": (
        "sleeper",
        [having('<action name="stop" timeout="20s"/>', "")],
        ["meta-data"],
        "stop",
    ),
    "metadata-lacks-demote": (
        "replica",
        [having('<action name="demote" timeout="25s"/>', "")],
        ["meta-data"],
        "demote",
    ),
    "metadata-violates-ocf-1.1": (
        "replica",
        [having('reloadable="1"', 'reloadable="often"')],
        ["meta-data"],
        "pcs",
    ),
    "metadata-needs-a-resource": (
        "sleeper",
        [on("meta-data", '[ -n "$OCF_RESKEY_CRM_meta_timeout" ] || exit 6')],
        ["meta-data"],
        "6",
    ),
    "start-hangs": ("sleeper", [timeout("start", 20, 2), on("start", "sleep 100")], ["actions"], "2 s"),
    "start-returns-early": ("sleeper", [on("start", "sleep 2 & exit 0")], ["actions"], "7"),
    "start-needs-home": ("sleeper", [on("start", '[ -n "$HOME" ] || exit 1')], ["actions"], "start"),
    "start-promotes": ("replica", [having('{ echo 0 >"$state"', '{ echo 8 >"$state"')], ["actions"], "8"),
    "stop-does-nothing": ("sleeper", [on("stop", "exit 0")], ["actions"], "0"),
    "stop-fails": ("sleeper", [having('rm -f "$pidfile"', "exit 1")], ["actions"], "stop"),
    "stop-leaves-the-process": ("sleeper", [having(KILL, "")], ["actions"], "sleep"),
    "stop-leaves-the-state": ("replica", [on("stop", "exit 0")], ["actions", "clear"], "0"),
    "monitor-always-succeeds": ("sleeper", [on("monitor", "exit 0")], ["actions"], "0"),
    "monitor-fails-if-stopped": ("sleeper", [having("|| exit 7", "|| exit 1")], ["actions"], "1"),
    "reload-agent-missing": ("replica", [having("    reload-agent) ;;\n", "")], ["actions"], "reload-agent"),
    # These reach the cluster.
    "start-only-on-one-node": (
        "sleeper",
        [on("start", "case $(uname -n) in node1*) ;; *) exit 1 ;; esac")],
        ["start"],
        "start",
    ),
    "monitor-trusts-the-pid-file": (
        "sleeper",
        [having("monitor) runs ||", 'monitor) [ -e "$pidfile" ] ||'), timeout("monitor", 20, 3)],
        ["failure"],
        "sleep",
    ),
    "stop-leaves-a-worker": ("sleeper", [WITH_WORKER], ["actions"], "sleep"),
    "stop-leaves-the-workers-of-a-crash": (
        "sleeper",
        [WITH_WORKER, STOPS_RUNNING_GROUP],
        ["failure"],
        "start",
    ),
    "second-stop-fails": ("sleeper", [on("stop", "runs || exit 1")], ["ocf-tester", "failure"], "rc=1"),
    "no-promotion-score": ("replica", [NO_SCORE], ["promote"], "crm_attribute"),
    "promote-does-nothing": ("replica", [on("promote", "exit 0")], ["promote"], "8"),
    "second-promote-fails": (
        "replica",
        [on("promote", '! grep -q 8 "$state" || exit 1')],
        ["promote"],
        "promote",
    ),
    "demote-does-nothing": ("replica", [on("demote", "exit 0")], ["demote"], "8"),
}
# The cluster chooses where a primitive starts, but starts a clone everywhere.
OPTIONS = {"start-only-on-one-node": ("--as", "clone")}


@pytest.mark.parametrize("defect", DEFECTS)
def test_a_defect_fails_its_step(lab, write, defect):
    name, edits, steps, value = DEFECTS[defect]
    report = run_test(lab, write(name, *edits), *OPTIONS.get(defect, ()))
    assert report.having("failed") == steps
    assert value in report.message(steps[0])


def test_defects_that_pacemaker_tolerates_do_not_end_the_test(lab, write):
    unknown_action_succeeds = having("*) exit 3 ;;", "*) ;;")
    notify_fails = on("notify", f"[ {NOTIFICATION} != pre-demote ] || exit 1")
    role_survives_a_reboot = having("state=/run/", "state=/srv/")
    report = run_test(lab, write("replica", unknown_action_succeeds, notify_fails, role_survives_a_reboot))
    assert report.having("failed") == ["ocf-tester", "notify", "fencing"]
    for step, value in {"ocf-tester": "3", "notify": "pre-demote", "fencing": "monitor"}.items():
        assert value in report.message(step)


def split_off_library(agent: Path) -> Path:
    """Move the agent's code into a file beside it, which the agent then reads."""
    library = agent.with_name("acme-functions")
    library.write_text(agent.read_text())
    agent.write_text('#!/bin/sh\n. "$(dirname "$0")/acme-functions"\n')
    return library


def test_a_good_primitive_passes(lab, write, tmp_path):
    """It has a library, is degraded, starts a short-lived helper, and checks its timeout and a parameter."""
    note = "a 'b' <c> & \"$d\" 한"
    check = """[ "$OCF_RESKEY_note" = "$(cat /srv/note)" ] && [ "$OCF_RESKEY_CRM_meta_timeout" = 20000 ]"""
    for node in NODES:
        lab.on(node, "sh", "-c", 'printf %s "$1" >/srv/note', "sh", note)
    degraded = on("monitor", '[ "${OCF_RESKEY_CRM_meta_interval-0}" != 0 ] && runs && exit 190')
    agent = write("sleeper", on("start", f"{check} || exit 1; (sleep 3 &)"), degraded)
    split_off_library(agent)
    report = run_test(lab, agent, "-o", f"note={note}", "--junit", str(tmp_path / "junit.xml"))
    assert (report.modes, report.having("failed")) == (["primitive"], [])
    assert report.having("skipped") == ["clone", "promote", "demote", "recover", "notify"]
    cases = ET.parse(tmp_path / "junit.xml").findall("testsuite/testcase")
    assert [case.get("name") for case in cases] == [f"agent.{step}" for step in report.checks]


def test_a_service_behind_a_login_and_a_wrapper_is_crashed_and_its_neighbor_is_not(lab, write):
    """`su -` resets the environment, and may move the service to another cgroup."""
    wrapped = having(
        SLEEP,
        """su - -c "setsid sh -c 'sleep 86400 & echo \\$! >$pidfile; wait' >/dev/null 2>&1 </dev/null &"
        until runs; do sleep 0.1; done""",
    )
    neighbor = (
        "systemctl is-active -q sleeper-neighbor || systemd-run -q --collect -u sleeper-neighbor sleep 900"
    )
    report = run_test(lab, write("sleeper", wrapped, on("start", neighbor)))
    assert (report.having("failed"), report.checks["failure"]["status"]) == ([], "passed")
    assert "sh, sleep" in report.message("failure")
    lab.on(report.checks["failure"]["node"], "sh", "-c", "! journalctl -u sleeper-neighbor | grep status=9")
    for node in NODES:
        lab.on(node, "systemctl", "stop", "sleeper-neighbor", check=False)


def test_a_daemon_that_sets_its_own_coredump_filter_is_crashed(lab, write):
    own_filter = having(
        SLEEP,
        """su - -c "echo 0x3f >/proc/self/coredump_filter
        setsid sleep 86400 >/dev/null 2>&1 </dev/null & echo \\$! >$pidfile" """,
    )
    report = run_test(lab, write("sleeper", own_filter))
    assert (report.having("failed"), report.checks["failure"]["status"]) == ([], "passed")
    assert "sleep" in report.message("failure")


def test_an_agent_that_runs_only_as_a_promotable_clone(lab, write):
    """It prefers node1, so the promoted role returns there whenever it may."""
    prefers_node1 = having("score 5;", "case $(uname -n) in node1*) score 1000 ;; *) score 5 ;; esac;")
    report = run_test(lab, write("replica", prefers_node1))
    assert report.checks["recover"]["node"] == "node1"
    assert (report.modes, report.having("failed"), report.having("skipped")) == (
        ["promotable"],
        [],
        ["failure", "clone", "recover"],
    )
    for when in ("pre", "post"):
        for operation in ("start", "stop", "promote", "demote"):
            assert f"{when}-{operation}" in report.message("notify")
    assert run_test(lab, write("replica"), "--as", "primitive").having("failed") == ["actions"]


def test_clone_options(lab, write):
    options = ("globally-unique=true", "clone-max=4", "clone-node-max=2", "promoted-max=2")
    check = '[ "$OCF_RESKEY_CRM_meta_clone_max $OCF_RESKEY_CRM_meta_promoted_max" = "4 2" ] || exit 1'
    report = run_test(lab, write("replica", on("start", check)), *(f"--meta={option}" for option in options))
    assert (report.modes, report.having("failed"), report.having("skipped")) == (
        ["promotable"],
        [],
        ["failure", "clone", "recover"],
    )


def test_an_agent_with_notifications_is_also_cloned(lab, write):
    """In an opt-in cluster without fencing, with the first node in standby."""
    settings = "pcs property set symmetric-cluster=$1 stonith-enabled=$1 && pcs node $2 node1" + FQDN
    lab.on("node1", "sh", "-c", settings, "sh", "false", "standby")
    try:
        report = run_test(lab, write("replica", ANY_MODE, NO_ROLES, NO_SCORE))
    finally:
        lab.on("node1", "sh", "-c", settings, "sh", "true", "unstandby")
    assert (report.modes, report.having("failed")) == (["primitive", "clone"], [])
    assert report.having("skipped") == ["failure", "promote", "demote", "recover", "fencing"]
    assert "node1" not in {check["node"] for check in report.checks.values()}


def test_the_last_node_that_quorum_needs_is_not_powered_off(lab, write):
    lab.on("node3", "systemctl", "stop", "pacemaker", "corosync")
    try:
        report = run_test(lab, write("sleeper"), members=2)
    finally:
        lab.on("node3", "systemctl", "start", "pacemaker")
        lab.await_online(*NODES)
    assert (report.having("failed"), report.checks["fencing"]["status"]) == ([], "skipped")


def test_a_start_that_fails_halfway_is_undone(lab, write):
    """Even if monitor does not report it."""
    halfway = on("start", "touch /run/sleeper-half; exit 1")
    report = run_test(lab, write("sleeper", halfway, on("stop", "rm -f /run/sleeper-half")))
    assert report.having("failed") == ["actions"]
    assert not lab.on("node1", "test", "-e", "/run/sleeper-half", check=False).ok


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
@pytest.mark.parametrize("during", ["direct-start", "promotion"])
def test_an_interrupted_test_leaves_nothing(lab, write, tmp_path, during, number):
    """After SIGKILL, the next test cleans up, even if it tests another agent."""
    state = f"/run/replica-{ID}"
    slow_start = [timeout("start", 21, 600), on("start", 'echo 0 >"$state"; sleep 500')]
    agent = write("replica", *(slow_start if during == "direct-start" else ()))
    begun = Begun([*LABCTL, "agent", "test", str(agent), "--lab", lab.name], tmp_path / "log", None)

    def reached():
        if during == "direct-start":
            return lab.on("node1", "test", "-e", state, check=False).ok
        return any(resource.is_promoted for resource in lab.view(*NODES).resources)

    wait_until(during, reached, timeout=lab.timeout, every=0.5, last_seen=lambda: begun.said)
    begun.signal(number)
    assert begun.end() == (INTERRUPTED if number == signal.SIGINT else -number)
    if number == signal.SIGKILL:
        other = write("sleeper")
        other.chmod(0o644)
        assert run_test(lab, other).having("failed") == ["file"]
    assert_no_traces(lab)
    assert not any(lab.on(node, "test", "-e", state, check=False).ok for node in NODES)


# The test's own calls log to stderr instead.
ONLY_UNDER_PACEMAKER = {"HA_LOGFACILITY", "HA_LOGFILE"}


def recorded_calls(lab):
    """The environment of the last call of each kind, from the log of the agent `replica`."""
    calls = {}
    for block in lab.on("node1", "sh", "-c", "cat /run/replica-log; rm /run/replica-log").stdout.split(
        "\n\n"
    ):
        variables = dict(line.split("=", 1) for line in block.splitlines())
        variables = {name: value for name, value in variables.items() if name not in ONLY_UNDER_PACEMAKER}
        for name in variables.keys() & {
            f"OCF_RESKEY_CRM_meta_notify_{state}_uname" for state in ("all", "available")
        }:
            variables[name] = sorted(variables[name].split())  # the order is arbitrary
        names = ("interval", "notify_type", "notify_operation")
        if variables and variables.get("OCF_RESKEY_CRM_meta_role") != "Promoted":
            calls[variables["ACTION"], *(variables.get(f"OCF_RESKEY_CRM_meta_{n}") for n in names)] = (
                variables
            )
    return calls


@pytest.mark.parametrize(
    ("mode", "notify", "kinds"),
    [("primitive", None, 4), ("clone", "false", 4), ("clone", "true", 6), ("promotable", "true", 12)],
)
def test_direct_calls_get_pacemakers_environment(lab, write, mode, notify, kinds):
    site = find_site(lab.engine, resolved.known(lab.paths).lab.clusters[0])
    host = site.hosts[0]
    request = AgentTestRequest({"log": "/run/replica-log"}, {"notify": notify} if notify else {})
    edits = [ANY_MODE] if mode == "promotable" else [ANY_MODE, NO_SCORE]
    agent = AgentUnderTest(write("replica", *edits), request, lab.engine, replace(site, hosts=(host,)))
    cluster = AgentTestCluster(agent)
    agent.install()
    try:
        read_meta_data(agent, host)
        agent.configuration = request.configuration(mode, agent.metadata, 1)
        roles = ("promote", "demote") if mode == "promotable" else ()
        for action in (PROBE, "start", "monitor", *roles, "stop"):
            agent.call(host, action)
        direct = recorded_calls(lab)

        cluster.create()
        cluster.settle(promoted=False)
        if roles:  # one action in each transition, as in the direct calls
            cluster.set_meta("target-role", "Started")
            cluster.settle()
            cluster.set_meta("target-role", "Unpromoted")
            cluster.wait(
                "the demotion",
                lambda now: not now.promoted and now.is_running(agent.configuration, [host.uname]),
            )
        cluster.remove()
        real = recorded_calls(lab)
    finally:
        cleanup.clear(cluster, crashed=(), attributes=())
    assert len(real) == kinds
    assert direct.keys() == real.keys()
    for kind in real:
        assert direct[kind] == real[kind], kind


def test_an_installed_agent_is_tested_by_its_name_and_stays(lab, write):
    agent, provider = write("sleeper"), "/usr/lib/ocf/resource.d/acme"
    install = 'mkdir -p "$1" && printf %s "$3" >"$1/$2" && chmod +x "$1/$2"'
    for file in (split_off_library(agent), agent):
        for node in NODES:
            lab.on(node, "sh", "-c", install, "sh", provider, file.name, file.read_text())
    try:
        assert run_test(lab, Path("ocf:acme:sleeper")).having("failed") == []
        assert lab.on(NODES[0], "ls", provider).stdout.split() == ["acme-functions", "sleeper"]
    finally:
        for node in NODES:
            lab.on(node, "rm", "-rf", provider)
