"""A class on three Incus members on this machine: a start, the cost of a student, and the gateway."""

from __future__ import annotations

import asyncio
import contextlib
import json
import multiprocessing
import multiprocessing.synchronize
import os
import re
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

import bench_plain
import bench_table
import bench_web
import psutil
from websockets.asyncio.client import connect

from labctl.classroom import process
from labctl.classroom.record import Store
from labctl.errors import LabError
from labctl.run import run
from labctl.wait import wait_until
from tests.rig import classroom, incus

NAME, PLAIN = "bench", "bench-class"
STARTS, BROWSERS = 3, (1, 30, 300)
SECONDS, SETTLE_SECONDS, IDLE_SECONDS = 3000.0, 10.0, 30.0
MIB = 1 << 20


def measure(nodes: int, family: str) -> dict[str, Any]:
    with (
        tempfile.TemporaryDirectory(dir="/var/tmp") as scratch,
        incus.Cluster(Path(scratch, "incus")) as cluster,
    ):
        settings = {"remote": incus.MEMBERS, "trusted": True, "base": incus.BASE, "copy_minutes": 0}
        file = classroom.write_class(
            Path(scratch), b"", lab={"nodes": nodes, "family": family}, incus=settings
        )
        try:
            return Bench(cluster, file, nodes).measure()
        finally:
            process.stop(Store(NAME))
            classroom.forget(NAME)
            bench_plain.clear(PLAIN)


class Bench:
    def __init__(self, cluster: Any, file: Path, nodes: int) -> None:
        self._cluster, self._file, self._nodes = cluster, file, nodes

    def measure(self) -> dict[str, Any]:
        figures = {"first start": self._add_student(1)}
        self._spread_image()
        return figures | self._student() | self._starts() | self._gateway()

    def _labctl(self, *words: str) -> Any:
        argv = [sys.executable, "-m", "labctl", *words, "--json"]
        return json.loads(run(argv, timeout=SECONDS, env=self._cluster.env).stdout)

    def _class(self, *words: str) -> Any:
        return self._labctl("class", *words, "--class", NAME)

    def _add_student(self, count: int) -> float:
        """The seconds of the whole command."""
        self._file.with_name("roster.csv").write_text("name\n" + "Kim\n" * count)
        began = time.monotonic()
        self._class("up", str(self._file))
        return time.monotonic() - began

    def _spread_image(self) -> None:
        """Each member unpacks the image once per class."""
        listed = json.loads(self._cluster.incus("query", "/1.0/images?recursion=1"))
        [image] = [one["fingerprint"] for one in listed if not one["aliases"]]
        for member in incus.MEMBERS:
            self._cluster.incus("create", image, "unpack", "--target", member)
            self._cluster.incus("delete", "unpack")

    def _starts(self) -> dict[str, Any]:
        """They alternate. Each of the two has as many labs running beside it."""
        family, plain, inside = Store(NAME).load().family or "auto", [], []
        for count in range(2, 2 + STARTS):
            began = time.monotonic()
            self._labctl("up", "--lab", PLAIN, "--nodes", str(self._nodes), "--family", family)
            plain.append(time.monotonic() - began)
            bench_plain.clear(PLAIN)
            time.sleep(SETTLE_SECONDS)
            inside.append(self._add_student(count))
            time.sleep(SETTLE_SECONDS)
        return {"plain": plain, "instance": inside}

    def _pages(self) -> list[Any]:
        labs = [one["lab"] for one in self._class("status")["students"]]
        links = [one["url"] for one in self._class("links")["students"]]
        return [classroom.PageClient(url, lab) for url, lab in zip(links, labs, strict=True)]

    def _student(self) -> dict[str, Any]:
        """The only student, with an open page, at the start of an exercise."""
        self._class("exercise", "day2/first-resource" if self._nodes == 4 else classroom.EXERCISE)
        [page], [(name, (_, member))] = self._pages(), self._cluster.instances().items()
        with page.events() as events, page.terminal("node1") as terminal:
            events.until("course", lambda course: course["marks"])
            terminal.until_state("connected")
            time.sleep(3 * SETTLE_SECONDS)
            tops = list(_of_instances(self._cluster.init(member)))
            before = _cpu_seconds(tops)
            time.sleep(IDLE_SECONDS)
            figures = {
                "cores": (_cpu_seconds(tops) - before) / IDLE_SECONDS,
                "memory": _mib(tops),
                "connection": sum(one.memory_full_info().uss for one in _gateway().children()) / MIB,
            }
        volume = f"/var/lib/incus/storage-pools/default/containers/{name}"
        usage = self._cluster.on(member, "btrfs", "filesystem", "du", "--summarize", "--raw", volume)
        figures["disk"] = int(usage.splitlines()[1].split()[0]) / MIB
        for key in ("first copy", "next copy"):
            began = time.monotonic()
            self._class("copy")
            figures[key] = time.monotonic() - began
        return figures

    def _gateway(self) -> dict[str, Any]:
        """One browser measures on node1. The others are spread over the labs, and watch node2."""
        pages, found = self._pages(), {}
        with contextlib.ExitStack() as stack:
            for page in pages:  # so that every count includes the same labs' observers
                stack.enter_context(page.events()).until("state")
            for count in BROWSERS:
                with _browsers(pages, count - 1):
                    time.sleep(SETTLE_SECONDS)
                    with bench_web.keyboard(pages[-1]) as keys:
                        echo = bench_web.echoes({"page": keys})
                    pages[-1].request("DELETE", "terminals/node1")  # its replay would hold the earlier keys
                    memory = _gateway().memory_full_info().uss / MIB
                    found[f"browsers {count}"] = {"echo": median(echo["page"]) * 1000, "memory": memory}
        return found


def _gateway() -> psutil.Process:
    if (running := process.find(Store(NAME))) is None:
        raise LabError("The gateway has ended.")
    return psutil.Process(running.pid)


def _of_instances(member: psutil.Process) -> Iterator[psutil.Process]:
    """The parents of the instances' first processes, and of those that `incus exec` has started."""
    for one in member.children(recursive=True):
        with contextlib.suppress(psutil.NoSuchProcess):
            if re.search(r"\[lxc monitor\]|forkexec", " ".join(one.cmdline())):
                yield one


def _tree(tops: Sequence[psutil.Process]) -> set[psutil.Process]:
    return {one for top in tops for one in (top, *top.children(recursive=True))}


def _cpu_seconds(tops: Sequence[psutil.Process]) -> float:
    total = 0.0
    for one in _tree(tops):
        with contextlib.suppress(psutil.NoSuchProcess):
            total += sum(one.cpu_times()[:4])
    return total


def _mib(tops: Sequence[psutil.Process]) -> float:
    total = 0
    for one in _tree(tops):
        with contextlib.suppress(psutil.NoSuchProcess):
            total += one.memory_full_info().pss
    return total / MIB


@contextlib.contextmanager
def _browsers(pages: Sequence[Any], count: int) -> Iterator[None]:
    """They run in another process, which cannot delay the measuring one's interpreter."""
    context = multiprocessing.get_context("spawn")
    ready = context.Event()
    child = context.Process(target=_run_browsers, args=(pages, count, ready))
    child.start()
    try:
        wait_until("the browsers", lambda: ready.is_set() or not child.is_alive(), timeout=600)
        yield
        if not child.is_alive():
            raise LabError("A simulated browser lost its connection.")
    finally:
        child.kill()
        child.join()


def _run_browsers(pages: Sequence[Any], count: int, ready: multiprocessing.synchronize.Event) -> None:
    """Each has the event socket and a terminal, in which it receives the echo of one key per second."""

    async def drain(socket: Any) -> None:
        while True:
            await socket.recv()

    async def type_keys(socket: Any) -> None:
        while True:
            await socket.send(b"y")
            await asyncio.sleep(1)

    async def browse() -> None:
        async with asyncio.TaskGroup() as group:
            for number in range(count):
                page = pages[number % len(pages)]
                for path in ("events", "terminals/node2"):
                    protocols: Any = ["labctl", f"token.{page.token}"]
                    socket = await connect(
                        page.address(path, "ws"), subprotocols=protocols, proxy=None, open_timeout=120
                    )
                    group.create_task(drain(socket))
                if number < len(pages):
                    group.create_task(type_keys(socket))
            ready.set()
            await asyncio.sleep(SECONDS)

    os.nice(10)  # real browsers run on other computers
    asyncio.run(browse())


def table(rounds: Sequence[Mapping[str, Any]]) -> str:
    def spread(key: str, digits: int = 0) -> str:
        return bench_table.spread([one[key] for one in rounds], digits=digits)

    def gateway(count: int, key: str) -> float:
        return float(median(one[f"browsers {count}"][key] for one in rounds))

    plain, inside = ([value for one in rounds for value in one[key]] for key in ("plain", "instance"))
    rows = [
        ["first `class up`, with the image, seconds", spread("first start"), ""],
        ["`labctl up`, seconds", bench_table.spread(plain, digits=1), ""],
        ["`class up` for one more student, seconds", bench_table.spread(inside, digits=1), ""],
        ["times `labctl up`", f"{median(inside) / median(plain):.2f}", "≤ 1.5"],
        ["a student's instance with an open page, MiB", spread("memory"), ""],
        ["its idle CPU use, cores", spread("cores", 3), ""],
        ["its files with the image's, as in a copy, MiB", spread("disk"), ""],
        ["first copy, seconds", spread("first copy", 1), ""],
        ["next copy, seconds", spread("next copy", 1), ""],
        ["its connection on the gateway's host, MiB", spread("connection"), ""],
    ]
    for count in BROWSERS:
        echo, ratio = gateway(count, "echo"), gateway(count, "echo") / gateway(1, "echo")
        rows.append([f"browsers: {count}; gateway, MiB", f"{gateway(count, 'memory'):.0f}", "linear"])
        rows.append([f"browsers: {count}; key echo, ms (times one)", f"{echo:.2f} ({ratio:.2f})", "(≤ 2)"])
    return bench_table.table(["", "measured", "goal"], rows)
