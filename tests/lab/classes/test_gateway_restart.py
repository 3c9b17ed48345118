"""When `class up` replaces or ends the process of a gateway. No lab is started."""

from __future__ import annotations

import signal
import socket

import pytest
import requests

from labctl.base.context import Context
from labctl.base.errors import TimedOut
from labctl.classroom import lifecycle, process
from labctl.classroom.record import GatewaySettings, Store
from tests.rig.classroom import certificate_for, free_port
from tests.rig.gateway import NAME, running_class


@pytest.fixture
def context(tmp_path_factory):
    with running_class(tmp_path_factory.mktemp("c")) as made:
        yield made


def test_only_a_gateway_of_another_version_is_restarted(context):
    with context.active():
        store = Store(NAME)
        running = process.find(store)
        process.start(store, store.load(), context.say)
        assert process.find(store) == running
        (store.directory / "gateway.lock").write_text(running.model_dump_json(exclude={"version"}))
        process.start(store, store.load(), context.say)
        assert process.find(store).pid != running.pid


def test_other_settings_restart_the_gateway_with_tls(context, tmp_path):
    certificate, key = certificate_for("localhost", tmp_path)
    tls = GatewaySettings(
        listen="127.0.0.1", port=free_port(), host="localhost", certificate=certificate, key=key
    )
    with context.active():
        store = Store(NAME)
        before = store.load().gateway.port
        process.start(store, store.change(lambda now: now.model_copy(update={"gateway": tls})), context.say)
    url, _, token = lifecycle.links(context, NAME).teacher.partition("#token=")
    with requests.Session() as session:
        session.trust_env = False
        headers = {"Authorization": f"Bearer {token}"}
        answer = session.get(f"{url}api/status", headers=headers, verify=certificate, timeout=60)
    assert answer.json()["gateway"] == f"https://localhost:{tls.port}"
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", before), 10)


def test_a_gateway_that_starts_too_late_is_ended(tmp_path, monkeypatch):
    children, spawn = [], process.run.spawn

    def remember(argv, **options):
        children.append(spawn(argv, **options))
        return children[-1]

    monkeypatch.setattr(process.run, "spawn", remember)
    monkeypatch.setattr(process, "START_SECONDS", 0)
    monkeypatch.setattr(process, "find", lambda _: None)
    with Context(state_dir=tmp_path).active():
        store, settings = Store(NAME), {"gateway": GatewaySettings(port=free_port())}
        record = store.change(lambda new: new.model_copy(update=settings))
        with pytest.raises(TimedOut):
            process.start(store, record, lambda _: None)
    assert children[0].wait(timeout=60) == -signal.SIGKILL
