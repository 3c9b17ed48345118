"""pcsd starts last: who sets it going, who waits for it, and who need not."""

from __future__ import annotations

import asyncio
import socket
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from labctl.bubble import forward
from labctl.cluster.pcs import asks_pcsd
from labctl.description.load import load_lab
from labctl.engine.base import LET_PCSD_START
from labctl.lab import pcsd
from labctl.lab.options import Options
from labctl.lab.plan import Until
from labctl.paths import LabPaths
from tests.fakes.engine import FakeEngine

ALL = ["node1", "node2", "node3", "node4"]


def going(paths: LabPaths, *, pace: float = 1.0, until: Until = Until.ALL) -> list[Any]:
    """What the nodes are asked from the moment when the cluster has formed."""
    lab, engine = Options(mode="vm" if pace > 1 else None).describe("x"), FakeEngine(on=ALL)
    here: Any = SimpleNamespace(
        engine=engine, lab=lab, pace=pace, pcsd=True, until=until, paths=paths,
        timeout=lambda _: 5.0, say=lambda _: None,
    )  # fmt: skip
    pcsd.when_formed(here)
    pcsd.let_start(here)
    return [call.arguments[0] for call in engine.calls if call.method == "run"]


def test_containers_are_told_that_the_cluster_has_formed(paths: LabPaths) -> None:
    assert [tuple(words) for words in going(paths)] == [LET_PCSD_START] * len(ALL)
    assert paths.pcsd_starts.exists()


def test_emulated_machines_get_it_started_and_nobody_waits(paths: LabPaths) -> None:
    asked = going(paths, pace=9.0)
    assert len(asked) == len(ALL)
    assert all("--no-block" in words for words in asked)
    assert paths.pcsd_starts.exists()


def test_without_a_cluster_it_is_waited_for(paths: LabPaths) -> None:
    asked = going(paths, until=Until.NODES)
    assert len(asked) == len(ALL)
    assert all("until" in words[-1] for words in asked)
    assert not paths.pcsd_starts.exists()


def test_what_needs_it_waits_once(paths: LabPaths) -> None:
    going(paths)
    lab, engine = load_lab("x", environment={}), FakeEngine(on=ALL)
    pcsd.settle(paths, lab, engine)
    assert len([call for call in engine.calls if call.method == "run"]) == len(ALL)
    assert not paths.pcsd_starts.exists()


@pytest.mark.parametrize(
    ("command", "asks"),
    [
        ("pcs cluster status", True),
        ("pcs host auth node1", True),
        ("systemctl status pcsd", True),
        ("pcs status", False),
        ("rm /var/lib/pcsd/known-hosts", False),
        ("pcs resource create web ocf:heartbeat:apache", False),
    ],
)
def test_which_commands_need_it(command: str, asks: bool) -> None:
    assert asks_pcsd(command) is asks


def test_a_forwarded_port_waits_for_what_is_starting(tmp_path: Path) -> None:
    """The first connection comes before the port is open, and gets through."""
    starts = tmp_path / "starts"
    starts.touch()
    with socket.socket() as chosen:
        chosen.bind(("127.0.0.1", 0))
        port = chosen.getsockname()[1]

    async def late() -> bytes:
        connecting = asyncio.create_task(forward.connect("127.0.0.1", port, starts.exists))
        await asyncio.sleep(forward.START_PAUSE)

        async def answer(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(b"here")
            writer.close()

        async with await asyncio.start_server(answer, "127.0.0.1", port):
            reader, writer = await connecting
            said = await reader.read()
            writer.close()
            return said

    assert asyncio.run(late()) == b"here"
    starts.unlink()
    with pytest.raises(ConnectionRefusedError):
        asyncio.run(forward.connect("127.0.0.1", port, starts.exists))
