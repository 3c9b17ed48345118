"""A feed whose node sends a report that cannot be parsed."""

from __future__ import annotations

import json
import threading
from types import SimpleNamespace

from labctl.lab.channel import HostPipe
from labctl.lab.watch import feed
from labctl.labfile.load import load_lab
from tests.fakes.engine import FakeEngine


def test_a_report_that_cannot_be_parsed_is_logged_once(monkeypatch, caplog):
    lab = load_lab("feed", nodes=2, environment={}).with_mode("vm")
    script = ["sh", "-c", 'echo; echo "$0"; sleep 60', json.dumps({"time": 0, "state": {}})]
    monkeypatch.setattr(feed, "open_channel", lambda *_: HostPipe(script))
    for _ in range(2):
        ended = threading.Event()
        reader = feed.Feed(SimpleNamespace(lab=lab), lab.node("node1"), FakeEngine(), ended.set)
        assert ended.wait(60)
        reader.close(wait=True)
    [entry] = [entry for entry in caplog.records if entry.levelname == "ERROR"]
    assert "KeyError" in entry.message
