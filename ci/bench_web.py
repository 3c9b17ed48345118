"""The web page's server: the delay of a change, key echo against ssh, and the cost of idle tabs."""

from __future__ import annotations

import contextlib
import os
import select
import socket
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from statistics import median
from typing import Any
from urllib.parse import urlsplit

import bench_plain
import bench_table
import psutil

from labctl.api.lab import Lab
from labctl.errors import LabError
from labctl.lab.channel import HostTerminal
from labctl.lab.watch.feed import REFRESH_SECONDS_PER_NODE
from labctl.threads import ThreadPool
from tests.rig.web import serving

LAB = "bench-web"
CHANGES, KEYS = 10, 200
SETTLE_SECONDS = 10.0
MIB = 1 << 20


def measure(nodes: int, family: str) -> dict[str, Any]:
    bench_plain.clear(LAB)
    try:
        lab = Lab.up(LAB, nodes=nodes, family=family, snapshot=False)
        with serving(LAB, "--port", "0") as client:
            figures = {"change": _changes(lab, client), **_echoes(client)}
            # One period of the watchers' refresh, so that each window contains one.
            seconds = REFRESH_SECONDS_PER_NODE * nodes
            return figures | {f"idle {tabs}": _idle(lab, client, tabs, seconds) for tabs in (1, 5)}
    finally:
        bench_plain.clear(LAB)


def _changes(lab: Lab, client: Any) -> list[float]:
    """From the controller's log line about a start or stop until the state that shows it arrives."""

    def has_role(state: Any, role: str) -> bool:
        resources = (one for side in state["clusters"][0]["sides"] for one in side["resources"])
        return any((one["id"], one["role"]) == ("app", role) for one in resources)

    node, delays = lab.node("node1"), []
    node.run("pcs", "resource", "create", "app", "ocf:pacemaker:Dummy", "--disabled")
    with client.events() as events, ThreadPool(1) as pool:
        events.until("state", lambda state: has_role(state, "Stopped"))
        for role in ("Started", "Stopped") * (CHANGES // 2):
            time.sleep(1)
            began = time.time()
            change = pool.submit(
                node.run, "crm_resource", "-r", "app", "--meta", "-p", "target-role", "-v", role
            )
            events.until("state", lambda state, role=role: has_role(state, role))
            shown = time.time()
            change.result()
            timeline = events.until("timeline", lambda found, began=began: found["events"][-1]["at"] > began)
            delays.append(shown - timeline["events"][-1]["at"])
    return delays


def _echoes(client: Any) -> dict[str, list[float]]:
    argv = [sys.executable, "-m", "labctl", "ssh", "node1", "--lab", LAB]
    with keyboard(client) as page, contextlib.closing(HostTerminal(argv, (1000, 24))) as ssh:
        _read_until(ssh.fileno(), b"# ")
        return echoes({"echo": page, "ssh": (ssh.fileno(), b"x")})


@contextlib.contextmanager
def keyboard(client: Any) -> Iterator[tuple[int, bytes]]:
    """node1's terminal at its prompt, and what to write for the key x.

    It is a bare socket, as ssh has a bare pty: a library would add its own threads.
    """
    request = [
        f"GET {urlsplit(client.address('terminals/node1')).path}?cols=2000 HTTP/1.1",
        "Host: 127.0.0.1",
        "Upgrade: websocket",
        "Connection: Upgrade",
        "Sec-WebSocket-Version: 13",
        f"Sec-WebSocket-Key: {'A' * 22}==",
        f"Sec-WebSocket-Protocol: labctl, token.{client.token}",
    ]
    with socket.create_connection(("127.0.0.1", client.port)) as page:
        page.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        page.sendall("\r\n".join([*request, "", ""]).encode())
        _read_until(page.fileno(), b"# ")
        yield page.fileno(), b"\x82\x81\0\0\0\0x"  # binary and masked (RFC 6455, 5.2)


def echoes(keys: Mapping[str, tuple[int, bytes]]) -> dict[str, list[float]]:
    """The seconds until each key's echo. The terminals alternate, so that all meet the same load."""
    times: dict[str, list[float]] = {name: [] for name in keys}
    for name, (fd, key) in [*keys.items()] * KEYS:
        time.sleep(0.03)
        began = time.perf_counter()
        os.write(fd, key)
        _read_until(fd, b"x")
        times[name].append(time.perf_counter() - began)
    return times


def _read_until(fd: int, wanted: bytes) -> None:
    seen = b""
    while wanted not in seen:
        if not (select.select([fd], [], [], 60)[0] and (data := os.read(fd, 65536))):
            raise LabError("The terminal does not respond.", details=repr(seen))
        seen += data


def _idle(lab: Lab, client: Any, tabs: int, seconds: float) -> dict[str, float]:
    """Each tab has the event socket and a terminal."""
    with contextlib.ExitStack() as stack:
        for _ in range(tabs):
            events = stack.enter_context(client.events())
            events.until("state", lambda state: all(node["responding"] for node in state["nodes"]))
            stack.enter_context(client.terminal("node1")).until_state("connected")
        time.sleep(SETTLE_SECONDS)
        server, inside = psutil.Process(client.process.pid), psutil.Process(lab.require_running().init)
        added = [server, *server.children(recursive=True), *_watchers(inside)]
        podman = [one for one in inside.children() if one.name() == "podman"]
        before = _cpu_seconds([*added, *podman])
        time.sleep(seconds)
        return {
            "cores": (_cpu_seconds([*added, *podman]) - before) / seconds,
            "server MiB": server.memory_full_info().pss / MIB,
            "MiB": sum(one.memory_full_info().pss for one in added) / MIB,
        }


def _watchers(bubble: psutil.Process) -> Iterator[psutil.Process]:
    """Each node's watcher, with its conmon and its journalctl."""
    for process in bubble.children(recursive=True):
        with contextlib.suppress(psutil.NoSuchProcess):
            if "labctl_watcher" in " ".join(process.cmdline()):
                yield from (process, *process.parents()[:1])
                yield from (one for one in process.children() if one.name() == "journalctl")


def _cpu_seconds(processes: Sequence[psutil.Process]) -> float:
    return sum(sum(one.cpu_times()[:4]) for one in processes)  # with the children that have ended


def table(rounds: Sequence[Mapping[str, Any]]) -> str:
    def pooled(key: str, factor: float = 1.0) -> list[float]:
        return [value * factor for one in rounds for value in one[key]]

    def idle(tabs: int, key: str) -> list[float]:
        return [one[f"idle {tabs}"][key] for one in rounds]

    echo, ssh, spread = median(pooled("echo", 1000)), median(pooled("ssh", 1000)), bench_table.spread
    more_tabs = median(idle(5, "cores")) / median(idle(1, "cores"))
    rows = [
        ["a resource's start or stop arrives after, seconds", spread(pooled("change")), "≤ 1"],
        ["key echo, ms", f"{echo:.2f}", ""],
        ["key echo of `labctl ssh`, ms", f"{ssh:.2f}", ""],
        ["key echo, times ssh", f"{echo / ssh:.2f}", "≤ 2"],
        ["one idle tab, cores", spread(idle(1, "cores"), digits=3), "≤ 0.05"],
        ["one idle tab, MiB", spread(idle(1, "MiB"), digits=0), "≤ 100"],
        ["of which the server, MiB", spread(idle(1, "server MiB"), digits=0), ""],
        ["five idle tabs, times the CPU time of one", f"{more_tabs:.2f}", "≤ 1.2"],
    ]
    return bench_table.table(["", "measured", "goal"], rows)
