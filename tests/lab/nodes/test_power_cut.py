"""A power-off stops all processes of a node at the same instant."""

import pytest

from labctl.base.wait import wait_until

pytestmark = [
    pytest.mark.minutes(1),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, storage="none", until="nodes", overrides=["power_cut.yaml"]),
]

ROUNDS = 6  # a witness sees nothing if another process has its CPU at that moment
# The kernel signals the processes of the oldest cgroup first, in the order of their creation. The crowd's
# threads prolong the time between the first process and the witnesses. systemd moves to the end, because its
# exit would occupy the witnesses' CPU.
WITNESSES = r"""
import os, pathlib, signal, subprocess, threading, time
os.mkdir("/sys/fs/cgroup/last")
pathlib.Path("/sys/fs/cgroup/init.scope/cgroup.procs").write_text("0")
pathlib.Path("/sys/fs/cgroup/last/cgroup.procs").write_text("1")
first = subprocess.Popen(["sleep", "infinity"])
status = os.open(f"/proc/{first.pid}/status", os.O_RDONLY)
for _ in range(10):
    ready, done = os.pipe()
    if os.fork() == 0:
        for _ in range(100):
            thread = threading.Thread(target=signal.pause)
            thread.start()
            os.sched_setscheduler(thread.native_id, os.SCHED_IDLE, os.sched_param(0))
        os.write(done, b".")
        signal.pause()
    os.read(ready, 1)
os.nice(-20)
for cpu in sorted(os.sched_getaffinity(0))[:2]:
    if os.fork() == 0:
        os.sched_setaffinity(0, [cpu])
        os.makedirs("/run/witness-ready", exist_ok=True)
        text = os.pread(status, 4096, 0)
        while b"SigPnd:\t0000000000000000" in text and b"zombie" not in text:
            time.sleep(0.0002)
            text = os.pread(status, 4096, 0)
        os.mkdir("/root/saw-an-end")
signal.pause()
"""


def test_no_process_runs_once_another_has_been_killed(lab):
    node = lab.node("node2")
    for _ in range(ROUNDS):
        lab.wait_for_node("node2", state="booted")
        node.run("systemd-run", "--property=KillMode=process", "python3", "-c", WITNESSES)
        wait_until("a witness", lambda: node.run("ls", "/run/witness-ready", check=False).ok, timeout=120)
        with lab.engine() as engine:
            engine.power_off("node2")
            engine.start("node2")
        assert "saw-an-end" not in node.run("ls", "/root").stdout
