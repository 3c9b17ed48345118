"""A build step ends when it stalls, and only then. The steps here are real processes, with a short limit."""

import sys
from contextlib import nullcontext
from itertools import count

import pytest

from labctl.base import run
from labctl.base.errors import FAILED
from labctl.base.wait import wait_until
from labctl.host import processes
from labctl.image import watchdog
from labctl.image.watchdog import IDLE_BYTES, BuildStalled, ProcessUsage, usage
from tests.rig.errors import raises_code

WORK = """
import os, time
open(os.devnull, "wb").write(bytes(1 << 24))
while time.process_time() < 0.2: pass
"""


@pytest.fixture(autouse=True)
def short_limit(monkeypatch):
    monkeypatch.setattr(watchdog, "IDLE_SECONDS", 0.2)
    monkeypatch.setattr(watchdog, "SAMPLES", 4)


def test_a_stalled_step_is_killed_with_its_children_and_the_error_has_its_last_line(monkeypatch):
    lines = []
    monkeypatch.setattr(watchdog, "usage", lambda pid: usage(pid) if lines else ProcessUsage(in_io=True))
    with raises_code("image.build_stalled", BuildStalled) as caught:
        watchdog.stream(["sh", "-c", "sleep 600 & echo $!; wait"], timeout=120, on_line=lines.append, env={})
    assert (caught.value.details, caught.value.exit_code) == (lines[0], FAILED)
    assert caught.value.fix
    wait_until("the child to exit", lambda: processes.has_exited(int(lines[0])), timeout=60)


def test_a_step_whose_output_is_not_shown_is_watched_too(monkeypatch):
    with raises_code("image.build_stalled", BuildStalled):
        watchdog.capture(["sleep", "600"], timeout=120, env={})
    monkeypatch.setattr(watchdog, "IDLE_SECONDS", 300)
    result = watchdog.capture(["sh", "-c", "echo id; echo warning >&2; exit 3"], timeout=120, env={})
    assert (result.rc, result.stdout, result.stderr) == (3, "id", "warning")


@pytest.mark.parametrize(
    ("sample", "stalls"),
    [
        pytest.param(
            lambda number, _: ProcessUsage(transferred=number * IDLE_BYTES // 2), False, id="slow download"
        ),
        pytest.param(lambda number, _: ProcessUsage(cpu_seconds=number), False, id="computing"),
        pytest.param(lambda *_: ProcessUsage(in_io=True), False, id="slow disk"),
        pytest.param(lambda _, dog: dog.line("output") or ProcessUsage(), False, id="printing"),
        pytest.param(
            lambda number, _: ProcessUsage(number * 100, number * 1e-4), True, id="waking up on a timer"
        ),
    ],
)
def test_any_real_progress_keeps_a_step_running(monkeypatch, sample, stalls):
    numbers, started = count(1), []

    def next_sample(_):
        if (number := next(numbers)) > 3 * watchdog.SAMPLES:
            dog.finished.set()
            run.kill_group(started[0])
        return sample(number, dog)

    def start(process):
        started.append(process)
        dog.watch(process)

    monkeypatch.setattr(watchdog, "usage", next_sample)
    with pytest.raises(BuildStalled) if stalls else nullcontext(), watchdog.watching() as dog:
        run.stream(["sleep", "600"], timeout=120, on_line=print, on_start=start)


@pytest.mark.parametrize("script", ['"$@"; echo; sleep 600', '"$@" wait; :'], ids=["exited", "running"])
def test_the_work_of_a_child_counts(script):
    work = f"{WORK}import sys\nif sys.argv[1:]: print(flush=True); time.sleep(600)"
    started, measured = [], []

    def measure(_):
        measured.append(usage(started[0].pid))
        run.kill_group(started[0])

    argv = ["sh", "-c", script, "sh", sys.executable, "-I", "-S", "-c", work]
    run.stream(argv, timeout=120, on_line=measure, on_start=started.append)
    assert measured[0].transferred >= 1 << 24
    assert measured[0].cpu_seconds > 0.1
