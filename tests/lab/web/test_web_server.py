"""`labctl web` on real labs, through the protocol that the page uses."""

from __future__ import annotations

import contextlib
import json
import os
import pwd
import re
import select
import shutil
import sys
import tempfile
from pathlib import Path

import psutil
import pytest

from labctl.api.terminal import transport_of
from labctl.base.errors import BUSY, USAGE
from labctl.base.paths import state_root
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.lab.channel import open_channel
from labctl.lab.watch.feed import Feed
from labctl.web.app import STATIC
from tests.rig.driver import FAMILY, ROOT, TIMEOUT, labctl, refused
from tests.rig.page import chromium, new_tab
from tests.rig.web import Client, serving

pytestmark = [pytest.mark.needs("browser"), pytest.mark.usefixtures("image"), pytest.mark.lab(nodes=3), pytest.mark.minutes(7)]
readonly = pytest.mark.lab(readonly=True)


@pytest.fixture
def client(lab):
    with serving(lab.name) as found:
        yield found
    assert found.process.returncode == 0


def healthy(state):
    return state["health"] == "up" and not state["busy"]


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
        wait_until("the processes", lambda: processes(lab, "monitor strea[m]"), timeout=TIMEOUT)
        second_call = json.loads(labctl("web", "--lab", lab.name, "--json", "--no-open").stdout)
        assert second_call["url"] == first.url
        other_port = labctl("web", "--lab", lab.name, "--port", str(first.port + 1), check=False)
        refused(other_port, BUSY, error="web.already_running")
        first.process.kill()
        left = "sleep 432[1]|monitor strea[m]|journalctl.*--follo[w]"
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
@pytest.mark.parametrize("bundled", [True, False], ids=["wheel", "git URL"])
@pytest.mark.alone  # it removes the libraries that other servers use
def test_an_installed_labctl_serves_the_page(lab, tmp_path, bundled):
    """The registry is available either while the package is built, or at the first `web`."""
    no_registry = {"NPM_CONFIG_REGISTRY": "none:"}
    pip = [
        Path(sys.executable).resolve(),
        "-m",
        "pip",
        "install",
        "--no-deps",
        "--no-compile",
        "--target",
        tmp_path,
    ]
    run([*pip, ROOT if bundled else f"git+{ROOT.as_uri()}"], timeout=600, env={} if bundled else no_registry)
    assert (tmp_path / "labctl/web/bundled").exists() == bundled
    shutil.rmtree(state_root() / "web", ignore_errors=True)
    env = {"PYTHONPATH": str(tmp_path), **(no_registry if bundled else {})}
    with serving(lab.name, program=[sys.executable, "-P", "-m", "labctl"], env=env) as client:
        assert (state_root() / "web").exists() != bundled
        assert b"Terminal" in client.request("GET", "/vendor/xterm.js").content
        for file in filter(Path.is_file, STATIC.rglob("*")):
            assert client.request("GET", f"/{file.relative_to(STATIC)}").status_code == 200
        with client.events() as events:
            events.until("state", healthy)
        with chromium() as browser, new_tab(browser) as tab:
            tab.open(client.url)
            tab.see(node="node1", state="online")
            tab.run("node1", "pcs status >/dev/null")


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


def test_a_split_is_shown_from_both_sides_and_ends_in_a_failover(lab, client):
    node = lab.node("node1")
    node.run("pcs", "resource", "create", "app", "ocf:pacemaker:Dummy", "--group", "shop")
    node.run("pcs", "constraint", "location", "shop", "prefers", lab.node("node3").hostname)
    node.run("pcs", "stonith", "update", "fence-node3", "pcmk_delay_base=15")  # time to see both sides
    with client.events() as events, client.terminal("node3") as terminal:
        state = events.until("state", lambda state: hosts_of("app", state) == ["node3"])
        assert [(resource["group"], resource["clone"]) for resource in sides(state)[0]["resources"]][-1] == (
            "shop",
            None,
        )
        assert client.get("why", name="app")["runs"] == [lab.node("node3").hostname]
        terminal.until_state("connected")

        events.run("fault.inject", kind="cut", between="node1,node2/node3")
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
        assert phases["detect"]["end"] < phases["fence"]["end"] - 14 < phases["start"]["end"]
        events.until("state", lambda state: hosts_of("app", state) in (["node1"], ["node2"]))
        events.run("fault.heal")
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


@pytest.mark.alone
def test_an_exercise_continues_in_a_second_lab_and_is_solved_in_the_labctl_terminal(lab, make_lab):
    """day1/snapshot needs a fourth node, and commands on the host."""
    make_lab(lab.course().offer("day1/snapshot").lab)  # removes it afterwards
    with serving(lab.name) as home:
        with home.events() as events:
            refusal = events.finished(home.start("course.start", name="day1/snapshot"))
            assert refusal["error"]["code"] == "exercise.needs_unmet"
            other = events.run("course.continue", name="day1/snapshot")["lab"]
            events.until("course", lambda course: course["lab"] == other)
        assert home.get("/api/session")["labs"] == [lab.name, other]
        client = Client(home.url, other)
        with client.events() as events, client.terminal("_labctl") as prompt:
            course = events.until("course", lambda course: course["marks"])
            assert (course["active"], course["passed"], course["marks"]["ok"]) == (
                "day1/snapshot",
                False,
                False,
            )
            assert events.run("course.hint")["hints"] == client.get("course/hints")["hints"] != []
            for step in events.run("course.solve")["steps"]:
                prompt.expect(f"{other}> $")
                on_node = "" if step["nodes"] == ["host"] else f"exec {step['nodes'][0]} -- "
                prompt.type(f"{on_node}{step['command'].strip()}\r")
            prompt.expect(f"{other}> $")
            events.until("course", lambda course: course["marks"]["ok"])
            events.socket.send(json.dumps({"type": "language", "language": "ko"}))
            events.until("course", lambda course: not course["marks"]["tasks"][0]["text"].isascii())
            prompt.type("./lab check\r")
            prompt.expect("[가-힣]")
            events.until("course", lambda course: course["passed"])


def test_a_drill_reports_each_fault_and_can_be_cancelled(lab, client):
    with client.events() as events:
        drill = client.start("drill", name="cts", seed=1, faults=50)
        running = events.until(
            drill, lambda operation: any(event["kind"] == "fault" for event in operation["log"]), 600
        )
        assert [event["data"]["number"] for event in running["log"] if event["kind"] == "fault"] == [1]
        assert events.finished(client.start("snapshot.create"))["error"]["code"] == "lab.busy"
        client.request("DELETE", f"operations/{drill}")
        assert events.finished(drill)["state"] == "cancelled"
        assert not lab.paths.drill.exists()
        events.until("state", lambda state: not (state["busy"] or state["faults"]))


@pytest.mark.alone
def test_the_lab_is_started_and_followed_through_a_restore_a_stop_and_its_removal(make_lab):
    lab = make_lab("t-web")
    lab.up("--nodes", "2", "--storage", "none")
    lab("down", "--keep")
    with serving(lab.name) as client, client.events() as events, client.terminal("node1") as terminal:
        events.until("state", healthy)
        terminal.type("touch /root/mark; echo made$((1 + 1))\r")
        terminal.expect("made2")
        labctl("snapshot", "restore", "fresh", "--lab", lab.name)
        events.until("state", lambda state: state["busy"])
        events.until("state", healthy)
        terminal.until_state("waiting")
        terminal.until_state("connected")
        terminal.type("test -e /root/mark; echo code$?\r")
        terminal.expect("code1")
        lab("down", "--keep")
        events.until("state", lambda state: state["phase"] == "stopped")
        events.run("up")
        events.until("state", healthy)
        lab.down()
        events.until("state", lambda state: state["phase"] == "absent" and not state["busy"])
        assert not lab.paths.root.exists()


@pytest.mark.alone
def test_web_takes_the_options_of_up(make_lab):
    lab = make_lab("t-web-options")
    options = ["--family", FAMILY, "--nodes", "2", "--storage", "none", "--until", "nodes", "--no-snapshot"]
    with serving(lab.name, *options) as client, client.events() as events:
        events.until("state", lambda state: len(state["nodes"]) == 2)
        refused = lab("web", "--no-open", "--nodes", "3", check=False)
        assert refused.rc == USAGE
        second = lab("web", "--no-open", "--json", "--until", "all")
        assert json.loads(second.stdout)["port"] == client.port
        events.until("state", healthy)
