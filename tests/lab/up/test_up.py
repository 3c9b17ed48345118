"""`up` heals, from the smallest damage to the largest."""

from __future__ import annotations

import json

import pytest

from labctl.base.run import run
from labctl.base.wait import wait_until
from tests.rig.driver import ALL, FQDN, TIMEOUT, Driver, dos, labctl

pytestmark = pytest.mark.minutes(5.5)

BMC_OF_NODE2 = (
    "ipmitool", "-I", "lanplus", "-H", "192.168.122.1", "-p", "7752", "-U", "centos", "-P", "centos"
)  # fmt: skip


def test_ls_document(calm: Driver) -> None:
    [mine] = [lab for lab in json.loads(labctl("ls", "--json").stdout)["labs"] if lab["lab"] == calm.name]
    assert (mine["state"], mine["nodes"]) == ("up", 4)
    assert all(2224 <= port <= 2323 for port in mine["ports"])


def test_a_dry_run_on_damage_touches_nothing(main: Driver) -> None:
    main.on("node2", "systemctl", "stop", "pcsd")
    said = main.up_json("--dry-run")
    assert dos(said) == [("start-pcsd", "node2")]
    assert not main.member("node2").has_pcsd
    assert dos(main.up_json()) == dos(said)
    assert main.member("node2").has_pcsd


def test_heals_a_stopped_corosync(main: Driver) -> None:
    main.on("node2", "systemctl", "stop", "pacemaker", "corosync")
    assert ("start-cluster", "node2") in dos(main.up_json())
    main.await_online(*ALL)


def test_heals_everything_at_once(main: Driver) -> None:
    main("podman", "--", "rm", "-f", "-t", "0", "node3")
    main("podman", "--", "pause", "node4")
    main.on("node2", "systemctl", "kill", "--signal=KILL", "pcsd", check=False)
    main.up()
    main.await_online(*ALL)


def test_waits_for_a_fencing_that_comes_after_the_node_has_rejoined(main: Driver) -> None:
    delay = ("crm_resource", "--resource=fence-node3")
    main.on("node1", *delay, "--set-parameter=pcmk_delay_base", "--parameter-value=30s")
    try:
        main.on("node1", "crm_resource", "--wait")
        main("podman", "--", "rm", "-f", "-t", "0", "node3")
        wait_until("a fence action", lambda: main.view("node1").being_fenced, timeout=TIMEOUT)
        main.up()
        view = main.view("node1")
        assert (view.being_fenced, len(view.healthy)) == ((), len(ALL))
    finally:
        main.on("node1", *delay, "--delete-parameter=pcmk_delay_base")


def test_continues_when_a_node_is_fenced_under_its_command(main: Driver) -> None:
    directory = "/run/systemd/system/corosync.service.d"  # the fencing empties /run
    slow = f"mkdir -p {directory}; printf '[Service]\\nExecStartPre=sleep 50\\n' >{directory}/slow.conf"
    main.on("node2", "sh", "-c", f"systemctl stop pacemaker corosync; {slow}; systemctl daemon-reload")
    up = main.begin("up")
    wait_until(
        "corosync's start",
        lambda: main.on("node2", "systemctl", "is-active", "corosync", check=False).stdout == "activating\n",
        timeout=TIMEOUT,
    )
    main.on("node1", "stonith_admin", "--reboot", f"node2{FQDN}")
    assert up.end() == 0, up.said
    assert len(main.view("node1").healthy) == len(ALL)


def pids_in_the_bubble(lab: Driver, pattern: str) -> list[str]:
    return lab.inside("pgrep", "-f", pattern, check=False).stdout.split()


@pytest.mark.parametrize("service", ["labctl.bubble.labd", "system service --time 0"], ids=["labd", "podman"])
def test_a_killed_service_of_the_lab_comes_back_by_itself(main: Driver, service: str) -> None:
    [before] = pids_in_the_bubble(main, service)
    main.inside("kill", "-KILL", before)
    wait_until(
        f"{service} to be back",
        lambda: pids_in_the_bubble(main, service) not in ([], [before]),
        timeout=TIMEOUT,
    )
    wait_until("podman to answer", lambda: main("podman", "--", "ps", check=False).ok, timeout=TIMEOUT)
    main.up()
    main.await_online(*ALL)
    # The BMCs are labd's, and it imports for a second or more before it listens.
    status = [*BMC_OF_NODE2, "chassis", "power", "status"]
    wait_until(
        "the BMC to answer",
        lambda: "is on" in main.on("node1", *status, check=False).stdout,
        timeout=TIMEOUT,
    )


def test_a_killed_bubble_is_like_a_host_that_rebooted(main: Driver) -> None:
    """Everything that runs is gone at once; `up` brings the same cluster back, with what was set in it."""
    main.on("node1", "pcs", "property", "set", "cluster-recheck-interval=17min")
    main.on("node1", "sh", "-c", "echo kept > /root/a-file && sync")
    configured = {main.member(node).conf for node in ALL}
    run(["kill", "-KILL", str(main.bubble().init)], timeout=10)
    wait_until("the lab to be gone", lambda: not main.runs(), timeout=TIMEOUT)
    assert main("exec", "node1", "--", "true", check=False).rc == 1
    assert main.json("status")["state"] == "stopped"
    main.engine.close()
    said = main.up_json()
    assert dos(said)[0] == ("start-bubble", "")
    assert {do for do, _ in dos(said)} == {"start-bubble", "start-node", "serve-disks"}
    main.await_online(*ALL)
    assert {main.member(node).conf for node in ALL} == configured
    assert "cluster-recheck-interval: 17min" in main.on("node2", "pcs", "property").stdout.replace("=", ": ")
    assert main.on("node1", "cat", "/root/a-file").stdout == "kept\n"
    main.on("node1", "pcs", "property", "unset", "cluster-recheck-interval")
