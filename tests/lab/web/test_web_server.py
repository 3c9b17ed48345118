"""`labctl web` on real labs, through the protocol that the page uses."""

from __future__ import annotations

import contextlib
import json
import os
import pwd
import re
import select
import tempfile
from pathlib import Path

import psutil
import pytest
from playwright.sync_api import expect

from labctl.api.terminal import transport_of
from labctl.base.errors import BUSY
from labctl.base.wait import wait_until
from labctl.lab.channel import open_channel
from labctl.lab.watch.feed import Feed
from labctl.nodes.probe_client import WATCHER
from tests.rig.driver import TIMEOUT, labctl, refused
from tests.rig.web import healthy, serving

pytestmark = [pytest.mark.usefixtures("image"), pytest.mark.lab(nodes=3), pytest.mark.minutes(4)]
readonly = pytest.mark.lab(readonly=True)
WATCHER_PROCESS = " ".join(WATCHER) + "$"  # its command line ends with its modules


@pytest.fixture
def client(lab):
    with serving(lab.name) as found:
        yield found
    assert found.process.returncode == 0


def sides(state):
    return state["clusters"][0]["sides"] if state["clusters"] else []


def hosts_of(name, state):
    resources = sides(state)[0]["resources"] if sides(state) else []
    return [
        node
        for resource in resources
        if resource["id"] == name and resource["role"] == "Started"
        for node in resource["nodes"]
    ]


def processes(lab, pattern):
    return lab.node("node1").run("pgrep", "-f", pattern, check=False).stdout.split()


@readonly
def test_a_terminal_resizes_takes_a_large_paste_and_survives_yes(lab, client):
    with client.terminal("node1") as terminal:
        terminal.expect("# $")
        terminal.type("echo 한글글\x7f$((1 + 1))\r")  # a backspace removes a character, not a byte
        terminal.expect("한글2")
        terminal.type("\x10\r")  # Ctrl-P, which podman withholds by default
        terminal.expect("한글2")
        terminal.control(type="resize", cols=133, rows=41)
        terminal.type("until stty size | grep 133; do sleep 0.1; done; echo paste$((1 + 1)); wc -l\r")
        terminal.expect(r"(?s)41 133.*paste2")
        for _ in range(10):
            terminal.type(("가" * 20 + "\r") * 500)
        terminal.type("\x04")
        terminal.expect("5000")
        server = psutil.Process(client.process.pid)
        before, received = server.memory_info().rss, 0
        terminal.type("yes | head -c 20M; echo end$((1 + 1))\r")
        while b"end2" not in terminal.output[-200:]:
            received, terminal.output = received + len(terminal.output), terminal.output[-10:]
            terminal.receive()
        assert received > 20 << 20
        assert server.memory_info().rss - before < 8 << 20


@readonly
def test_a_killed_server_leaves_nothing_and_its_successor_serves_the_same_page(lab):
    with serving(lab.name) as first, first.terminal("node1") as terminal:
        terminal.type("echo go$((1 + 1)); sleep 4321\r")
        terminal.expect("go2")
        wait_until("the processes", lambda: processes(lab, WATCHER_PROCESS), timeout=TIMEOUT)
        second_call = json.loads(labctl("web", "--lab", lab.name, "--json", "--no-open").stdout)
        assert second_call["url"] == first.url
        other_port = labctl("web", "--lab", lab.name, "--port", str(first.port + 1), check=False)
        refused(other_port, BUSY, error="web.already_running")
        first.process.kill()
        left = f"sleep 432[1]|{WATCHER_PROCESS}|journalctl.*--follo[w]"
        wait_until("the processes to end", lambda: not processes(lab, left), timeout=TIMEOUT)
    with serving(lab.name) as second:
        assert second.url == first.url


@readonly
def test_the_browser_runs_as_the_user_and_gets_no_token(lab):
    nobody = pwd.getpwnam("nobody")
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        directory.chmod(0o777)
        (directory / "browser").write_text(
            f'#!/bin/sh\necho "$(id -u) $1" >{name}/new; mv {name}/new {name}/out\n'
        )
        (directory / "browser").chmod(0o755)
        env = {"SUDO_UID": str(nobody.pw_uid), "BROWSER": f"{name}/browser"}
        with serving(lab.name, "--open", env=env) as client:
            wait_until("the browser", (directory / "out").exists, timeout=TIMEOUT)
            user, url = (directory / "out").read_text().split()
            assert (int(user), client.token in url) == (nobody.pw_uid, False)
            response = client.request("GET", url.partition(str(client.port))[2])
            assert response.headers["Location"].endswith(client.token)


@readonly
def test_the_ways_into_a_virtual_machine(lab):
    """Containers run sshd too, so they can stand in where only the connection differs."""
    transport = transport_of(lab)
    machine = transport.lab.node("node1").model_copy(update={"mode": "vm"})
    with contextlib.closing(open_channel(transport, machine, ["bash", "-l"], (80, 24))) as terminal:
        terminal.resize(99, 33)
        os.write(terminal.fileno(), b'until stty size | grep 99; do sleep 0.1; done; echo "$LANG"\r')
        output = b""
        while not re.search(rb"33 99\s+C.UTF-8", output):
            assert select.select([terminal], [], [], TIMEOUT)[0], output
            output += os.read(terminal.fileno(), 4096)

    def watch():
        with (
            lab.engine() as engine,
            contextlib.closing(Feed(transport, machine, engine, lambda: None)) as feed,
        ):
            assert wait_until("a report", lambda: feed.report, timeout=TIMEOUT).membership.view.quorate

    watch()
    lab.node("node1").run("nft", "add table ip t; add chain ip t c { type filter hook input priority 0; }")
    try:
        lab.node("node1").run("nft", "add rule ip t c tcp dport 22 reject with tcp reset")
        watch()  # through the engine, as with a guest agent
    finally:
        lab.node("node1").run("nft", "delete table ip t")


def test_a_split_is_shown_from_both_sides_and_ends_in_a_failover(lab, client, tab):
    node = lab.node("node1")
    node.run("pcs", "resource", "create", "app", "ocf:pacemaker:Dummy", "--group", "shop")
    node.run("pcs", "constraint", "location", "shop", "prefers", lab.node("node3").hostname)
    node.run("pcs", "stonith", "update", "fence-node3", "pcmk_delay_base=25")  # time to see both sides
    tab.open(client.url)
    with client.events() as events, client.terminal("node3") as terminal:
        state = events.until("state", lambda state: hosts_of("app", state) == ["node3"])
        assert [(resource["group"], resource["clone"]) for resource in sides(state)[0]["resources"]][-1] == (
            "shop",
            None,
        )
        assert client.get("why", name="app")["runs"] == [lab.node("node3").hostname]
        terminal.until_state("connected")

        tab.go("faults")
        tab.page.select_option("[name=kind]", "cut")
        tab.page.check("[name=nodes][value=node3]")
        tab.page.check("[name=split]")
        tab.press("inject")
        tab.agree("fault inject cut", "node3/node1,node2")
        expect(tab.see(belief="node1,node2", quorate="true")).to_contain_text("node3")
        tab.see(belief="node3", quorate="false")
        tab.see(summary="split")
        tab.assert_accessible()
        state = events.until(
            "state", lambda state: [side["quorate"] for side in sides(state)] == [True, False]
        )
        assert [side["observers"] for side in sides(state)] == [["node1", "node2"], ["node3"]]
        assert ["node3", "node1"] in state["clusters"][0]["links"][0]["down"]
        assert [fault["kind"] for fault in state["faults"]] == ["cut"]
        events.until("state", lambda state: sides(state)[0]["nodes"]["node3"] == "unclean")

        timeline = events.until(
            "timeline", lambda found: any(failover["done"] for failover in found["failovers"][-1:])
        )
        phases = {phase["kind"]: phase for phase in timeline["failovers"][-1]["phases"]}
        assert phases["detect"]["end"] < phases["fence"]["end"] - 24 < phases["start"]["end"]
        events.until("state", lambda state: hosts_of("app", state) in (["node1"], ["node2"]))
        tab.press("heal")
        tab.finished("fault.heal")
        expect(tab.find(belief=True)).to_have_count(0)
        assert lab.status().faults == []
        terminal.until_state("waiting")
        terminal.until_state("connected")
        terminal.type("echo back$((1 + 1))\r")
        terminal.expect("back2")


def test_a_frozen_node_and_a_mounted_disk_are_shown(lab, client):
    with client.events() as events:
        events.until("state", healthy)
        lab.node("node2").run("sh", "-c", "mkfs.xfs -qf /dev/sdb && mount /dev/sdb /mnt")
        events.until("state", lambda state: state["storage"]["disks"][0]["mounts"] == {"node2": ["/mnt"]})
        lab.node("node2").run("sh", "-c", "umount /mnt; ip link set eth0 down")
        events.until("state", lambda state: state["networks"][0]["interfaces"]["node2"] == "down")
        with lab.engine() as engine:
            engine.freeze("node3")
            events.until("state", lambda state: state["nodes"][2]["power"] == "frozen")
            engine.power_off("node3")
