"""When a watch of a lab counts as connecting."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from labctl.api.common.handle import LabHandle
from labctl.api.watching import live
from labctl.base.context import Context
from labctl.base.errors import Cancelled
from labctl.lab.watch.observer import WatchedLab
from labctl.nodes.engine.base import ObservedMachine, State

MACHINES = {
    name: ObservedMachine(name, state)
    for name, state in {"a": State.ON, "b": State.ON, "c": State.OFF}.items()
}


@pytest.mark.parametrize(
    ("seconds", "expected"), [(600, [True, True, False, False]), (0, [False, False, False, False])]
)
def test_it_connects_until_every_running_node_has_answered_once(tmp_path, monkeypatch, seconds, expected):
    observations = iter(
        WatchedLab(machines=MACHINES, reports=dict.fromkeys(names)) for names in ("", "a", "ab", "b")
    )
    changed = SimpleNamespace(set=lambda: None, wait=lambda _: None)
    observer = SimpleNamespace(observe=observations.__next__, changed=changed, close=lambda: None)
    monkeypatch.setattr(live, "Observer", lambda _: observer)
    monkeypatch.setattr(live, "FIRST_ANSWER_SECONDS", seconds)
    lab, connecting = LabHandle("x", Context(state_dir=tmp_path)), []

    def receive(update):
        connecting.append(update.state.connecting)
        if len(connecting) == len(expected):
            lab.context.cancel.cancel()

    with pytest.raises(Cancelled):
        live.watch(lab, receive)
    assert connecting == expected
