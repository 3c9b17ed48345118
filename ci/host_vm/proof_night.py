"""The steps of a student who stops in the middle of day3/apache, and continues after a reboot of the host."""

from __future__ import annotations

import json
import re
import shlex
import time
from pathlib import Path

from lab_and_host_state import LAB, NotShown, labctl, machines, node, show, up

from labctl.base.run import run
from labctl.host.boot import boot_id

FIRST_BOOT = Path("/var/tmp/labctl-proof-boot")  # noqa: S108 (it must survive the reboot)
SLEEP_SECONDS = 300  # longer than the lab's token and operation timeouts
FIRST_HALF = """\
set -e
mkfs.xfs -q /dev/sdb && mount /dev/sdb /mnt && echo 'Hello Pacemaker World' >/mnt/index.html && umount /mnt
disk=$(find -L /dev/disk/by-id -name 'wwn-*' -samefile /dev/sdb)
pcs resource create page Filesystem device="$disk" directory=/var/www/html fstype=xfs --group web --wait=600
"""
SECOND_HALF = """\
set -e
pcs resource create address IPaddr2 ip=%(address)s cidr_netmask=24 --group web
pcs resource create server apache configfile=/etc/apache2/apache2.conf statusurl=%(status)s --group web
"""
COMMAND = re.compile(r"/lab ([a-z][\w /-]*)")


def step_first_day() -> str:
    """A student does half of day3/apache, and leaves the shared disk mounted."""
    up("--family", "debian")
    labctl("exercise", "day3/apache", "--lab", LAB)
    node("node1", FIRST_HALF, timeout=120)
    FIRST_BOOT.write_text(boot_id())
    return "the file system has its page, and the cluster has mounted it"


def step_suspend() -> str:
    """The host is suspended to RAM, and no node is fenced."""
    before, began = _start_times(), time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic()
    run(["rtcwake", "--mode", "mem", "--seconds", str(SLEEP_SECONDS)], timeout=2 * SLEEP_SECONDS)
    slept = time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic() - began
    show(slept > SLEEP_SECONDS / 2, f"the host slept for only {slept:.0f} s")
    time.sleep(60)  # a fencing would have begun by now
    status = json.loads(labctl("status", "--lab", LAB, "--json").stdout)
    show(status["state"] == "up" and _start_times() == before, str(status))
    history = node("node1", "stonith_admin --history '*' --output-as=xml").stdout
    show("<fence_event" not in history, history)
    return f"the host slept for {slept:.0f} s; all nodes are online, and none was fenced"


def _start_times() -> dict[str, str]:
    with machines() as engine:
        return {name: machine.started for name, machine in engine.observe().items()}


def step_next_morning() -> str:
    """After the reboot, the student finishes the exercise with the commands that labctl prints."""
    show(FIRST_BOOT.read_text() != boot_id(), "the host has not rebooted")
    advice = {_commands(_output(verb, "--lab", LAB))[-1] for verb in ("status", "check", "exercise")}
    show(len(advice) == 1, f"the commands advise {advice}")
    tasks_command, check_command, *_ = _commands(_output(*advice.pop()))
    tasks = _output(*tasks_command)
    show(not labctl(*check_command, "--quick", check=False).ok, "the reboot has solved the exercise")
    pages = [node(f"node{n}", "cat /var/www/html/index.html", check=False).stdout for n in (1, 2, 3)]
    show("Hello Pacemaker World\n" in pages, "no node has mounted the page of the first day")
    address, status = re.search(r"http://([\d.]+)/\W", tasks), re.search(r"http://\S+/server-status", tasks)
    if not (address and status):
        raise NotShown(tasks)
    node("node1", SECOND_HALF % {"address": address[1], "status": status[0]}, timeout=120)
    graded = labctl(*check_command, check=False)
    show(graded.ok, graded.describe())
    return "`up` has continued the exercise with the first day's work, and its second half has passed"


def _output(*words: str) -> str:
    result = labctl(*words, check=False)
    print(f"$ ./lab {shlex.join(words)}\n{result.stdout}{result.stderr}", flush=True)
    return result.stdout + result.stderr


def _commands(output: str) -> list[tuple[str, ...]]:
    return [tuple(words.split()) for words in COMMAND.findall(output)]
