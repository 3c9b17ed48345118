"""A context belongs to one operation: it reaches that operation's threads and programs, and no others."""

import shlex
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from labctl import Cancellation, Context, Lab, LabError
from labctl.api.common import handle
from labctl.base import events, run
from labctl.base.callers import callers
from labctl.base.errors import NOT_PERMITTED, ActionFailed, Cancelled, TimedOut
from labctl.base.paths import state_root
from labctl.base.text import Measured, Text
from labctl.base.threads import ThreadPool
from labctl.base.wait import wait_until
from tests.rig.errors import raises_code, refuses


def forever():
    wait_until("something impossible", lambda: False, timeout=600)


def test_two_threads_each_see_their_own_context(tmp_path):
    both_active = threading.Barrier(2)

    def look(owner):
        with Context(state_dir=tmp_path / str(owner), owner=owner).active(), ThreadPool(1) as workers:
            both_active.wait(60)
            in_program = run.run(["printenv", "LABCTL_STATE"], timeout=60).stdout.strip()
            return workers.submit(state_root).result(), in_program, callers()

    with ThreadPoolExecutor(2) as pool:
        seen = list(pool.map(look, (1001, 1002)))
    assert seen == [(tmp_path / str(uid), str(tmp_path / str(uid)), [0, uid]) for uid in (1001, 1002)]


@pytest.mark.parametrize("in_worker", [False, True])
@pytest.mark.parametrize(
    "block",
    [
        lambda marker: (marker.touch(), forever()),
        lambda marker: run.run(["sh", "-c", f"touch {marker}; sleep 600"], timeout=700, check=False),
        lambda marker: run.stream(["sh", "-c", f"touch {marker}; sleep 600"], timeout=None, on_line=print),
        lambda marker: run.attach(["sh", "-c", f"touch {marker}; exec sleep 600"]),
    ],
    ids=["wait", "run", "stream", "attach"],
)
def test_cancelling_stops_one_operation(tmp_path, block, in_worker):
    cancel, marker, release = Cancellation(), tmp_path / "started", threading.Event()

    def cancelled():
        with Context(cancel=cancel).active(), ThreadPool(1) as workers:
            return workers.submit(block, marker).result() if in_worker else block(marker)

    def other():
        with Context().active():
            return wait_until("the release", release.is_set, timeout=600)

    with ThreadPoolExecutor(2) as pool:
        first, second = pool.submit(cancelled), pool.submit(other)
        wait_until("the operation", marker.exists, timeout=60)
        cancel.cancel()
        error = first.exception(60)
        release.set()
    assert isinstance(error, Cancelled)
    assert second.result()


def test_cleanup_can_run_commands_after_cancellation():
    context, cleaned = Context(), []

    def operation():
        try:
            forever()
        except LabError:
            cleaned.append("swallowed")
        finally:
            with ThreadPool(1) as workers:
                cleaned.append(workers.submit(run.run, ["echo", "cleaned"], timeout=60).result().stdout)

    context.cancel.cancel()
    with raises_code("cancelled"), context.active():
        operation()
    assert cleaned == ["cleaned\n"]


def test_ctrl_c_stops_the_workers_of_a_pool_but_no_later_wait():
    def interrupted():
        with ThreadPool(1) as workers:
            workers.submit(forever)
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupted()
    attempts = iter([False, True])
    assert wait_until("the second attempt", lambda: next(attempts), timeout=60)
    with pytest.raises(TimedOut):
        wait_until("something impossible", lambda: False, timeout=0)


def test_attach_works_outside_the_main_thread():
    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(run.attach, ["sh", "-c", "exit 3"]).result() == 3


def test_events_are_typed_and_translatable():
    received = []
    context = Context(language="ko", on_event=received.append)
    context.stage("nodes")
    context.say(Measured("copying", 1, 4))
    context.note(Text("{node} is off", node="node1"))
    assert received == [
        events.StageStarted("nodes"),
        events.Progress("copying", 1, 4),
        events.Note("node1 is off"),
    ]
    assert "꺼" in context.translate(received[2].message)


@pytest.mark.parametrize("name", ["", "../images", "/etc", "Demo", "a" * 32, "demo\n"])
def test_a_name_that_is_unsafe_in_a_path_is_refused(name):
    with raises_code("lab.invalid_name"):
        Lab(name)


def test_a_lab_is_looked_up_in_the_state_directory_of_its_context(paths, tmp_path):
    assert Lab.open("x").paths == paths
    with raises_code("lab.not_found") as caught:
        Lab.open("x", context=Context(state_dir=tmp_path / "other"))
    assert caught.value.commands == [["labctl", "up", "--lab", "x"]]
    with raises_code("lab.not_running"):
        Lab.open("x").wait_for_quorum()


@pytest.mark.parametrize("call", [Lab.up, Lab.open, Lab().status, Lab().down, lambda: Lab().node("node1")])
def test_a_caller_without_root_gets_the_fix(call, monkeypatch):
    monkeypatch.setattr(handle.os, "geteuid", lambda: 1000)
    monkeypatch.setattr(sys, "orig_argv", ["python", "my test.py"])
    with raises_code("host.root_required") as caught:
        call()
    assert caught.value.commands == [["sudo", sys.executable, "my test.py"]]
    assert f"sudo {shlex.quote(sys.executable)} 'my test.py'" in str(caught.value)


def test_the_command_line_names_itself_as_the_fix_without_root(monkeypatch, capsys):
    monkeypatch.setattr(handle.os, "geteuid", lambda: 1000)
    refuses(capsys, ["status", "-l", "x"], NOT_PERMITTED, "host.root_required", fix="sudo labctl status -l x")


@pytest.mark.parametrize(
    ("fix", "commands"),
    [
        ("", []),
        ("labctl down && labctl up -f 'a b'", [["labctl", "down"], ["labctl", "up", "-f", "a b"]]),
        ("LABCTL_STATE=/x labctl up", [["sh", "-c", "LABCTL_STATE=/x labctl up"]]),
        (Text("wait for it to finish"), []),
    ],
)
def test_a_fix_is_available_as_argv_lists(fix, commands):
    assert ActionFailed("It failed.", fix=fix).commands == commands


def test_a_replaced_fix_replaces_its_commands():
    error = ActionFailed("It failed.", commands=[["labctl", "up"]])
    error.fix = "labctl logs target"
    assert error.commands == [["labctl", "logs", "target"]]


def test_importing_the_package_loads_no_library():
    code = "import sys; from labctl import Lab; print(*sys.modules)"
    loaded = run.run([sys.executable, "-c", code], timeout=60).stdout.split()
    assert not {"pydantic", "typer", "rich", "podman", "yaml"}.intersection(loaded)
