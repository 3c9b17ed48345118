"""A class of three students whose gateway is running, without their labs."""

from __future__ import annotations

import contextlib

from labctl.base.context import Context
from labctl.classroom import lifecycle, process
from labctl.classroom.record import GatewaySettings, LabSettings, Store
from labctl.classroom.roster import RosterEntry
from tests.rig.classroom import free_port

NAME = "ha"


@contextlib.contextmanager
def running_class(state_dir):
    made = Context(state_dir=state_dir)
    with made.active():
        store = Store(NAME)
        gateway = GatewaySettings(port=free_port())
        entries = [RosterEntry("=Kim"), RosterEntry("이수민"), RosterEntry("Oh")]
        settings = {"gateway": gateway, "lab": LabSettings(nodes=2), "family": "debian"}
        record = store.change(lambda new: new.with_roster(entries)[0].model_copy(update=settings))
        process.start(store, record, made.say)
    yield made
    lifecycle.stop_gateway(made, NAME)
