"""A class whose gateway is running, without their labs."""

from __future__ import annotations

import contextlib

from labctl.base.context import Context
from labctl.classroom import lifecycle, process
from labctl.classroom.record import GatewaySettings, LabSettings, Store
from labctl.classroom.roster import RosterEntry
from tests.rig.classroom import free_port

NAME = "ha"
THREE = (RosterEntry("=Kim"), RosterEntry("이수민"), RosterEntry("Oh"))


@contextlib.contextmanager
def running_class(state_dir, entries=THREE, **settings):
    made = Context(state_dir=state_dir)
    with made.active():
        store = Store(NAME)
        gateway = GatewaySettings(port=free_port())
        settings = {"gateway": gateway, "lab": LabSettings(nodes=2), "family": "debian"} | settings
        record = store.change(lambda new: new.with_roster(entries)[0].model_copy(update=settings))
        process.start(store, record, made.say)
    try:
        yield made
    finally:
        lifecycle.stop_gateway(made, NAME)
