"""The steps of the proof that inject faults, or change the shared disks of a running lab."""

from __future__ import annotations

import contextlib
import json
import re
import time
from collections.abc import Iterator
from pathlib import Path

from lab_and_host_state import LAB, NotShown, labctl, node, show, up

from labctl.base import files
from labctl.base.errors import ActionFailed
from labctl.base.wait import wait_until
from labctl.nodes.storage import lio_kernel
from labctl.nodes.storage.base import PORT
from labctl.nodes.storage.lio_session import RECOVERY_SECONDS, ChapCredentials, Initiator, explain

DELAY_MS = 500
LOGIN_REFUSED = 24  # iscsiadm(8): ISCSI_ERR_LOGIN_AUTH_FAILED
OVERRIDE = Path("/run/labctl-proof.yaml")
WRITE = "echo {text} | dd of=/dev/{disk} bs=512 seek=50 conv=sync oflag=direct status=none"
READ = "dd if=/dev/{disk} bs=512 skip=50 count=1 iflag=direct status=none"


@contextlib.contextmanager
def _fault(*words: str) -> Iterator[None]:
    labctl("fault", "inject", *words, "--lab", LAB)
    try:
        yield
    finally:
        labctl("fault", "heal", "--lab", LAB)


def step_delay() -> str:
    """Every packet of a node is late during the fault, and no longer after it."""
    with _fault("delay", "node2", "--amount", f"{DELAY_MS}ms"):
        during = _shortest_round_trip()
    after = _shortest_round_trip()
    show(after < DELAY_MS <= during, f"a round trip takes {during} ms during the fault, {after} ms after it")
    queues = node("node2", "tc qdisc show").stdout
    show("netem" not in queues, queues)
    return f"the shortest round trip takes {during:.0f} ms during the fault, and {after:.0f} ms after it"


def _shortest_round_trip() -> float:
    summary = node("node1", "ping -q -c 5 node2").stdout
    return float(re.findall(r"= ([\d.]+)/", summary)[0])


def step_disk_gone() -> str:
    """During the fault, I/O fails on that disk alone; afterwards the disk is back with its data."""
    node("node1", WRITE.format(text="before", disk="sdb"))
    with _fault("disk-gone", "--disk", "sdb"):
        for name in ("node1", "node2"):
            for command in (READ.format(disk="sdb"), WRITE.format(text="during", disk="sdb")):
                done = node(name, command, check=False)
                show(done.rc == 1, f"on {name}: {done.describe()}")
            node(name, READ.format(disk="sdc"))
    for name in ("node1", "node2"):
        found = node(name, READ.format(disk="sdb")).stdout
        show(found.startswith("before"), f"{name} reads {found[:10]!r}")
    _shared("sdb")
    return "reads and writes of sdb failed on both nodes while sdc worked; then sdb had its data again"


def _shared(disk: str) -> None:
    node("node2", WRITE.format(text="shared", disk=disk))
    found = node("node1", READ.format(disk=disk)).stdout
    show(found.startswith("shared"), f"node1 reads {found[:10]!r} from {disk}")


def step_target_gone() -> str:
    """During the fault a write waits; afterwards it completes, and the mount is still usable."""
    node("node1", "mkfs.xfs -qf /dev/sdd && mkdir -p /mnt/x && mount /dev/sdd /mnt/x && rm -f /run/wrote")
    with _fault("target-gone"):
        write = "dd if=/etc/hosts of=/mnt/x/during conv=fsync; echo $? > /run/wrote"
        node("node1", f"nohup sh -c '{write}' >/dev/null 2>&1 &")
        outage = RECOVERY_SECONDS + 10 if lio_kernel.sessions() else 10
        time.sleep(outage)  # longer than the kernel's initiator waits by default
        show(node("node1", "[ ! -e /run/wrote ]", check=False).ok, "the write ended without a target")
    code = wait_until("the write", lambda: node("node1", "cat /run/wrote", check=False).stdout, timeout=300)
    show(code.strip() == "0", f"the write ended with {code}")
    node(
        "node1",
        "cmp /etc/hosts /mnt/x/during && dd if=/etc/hosts of=/mnt/x/after conv=fsync && umount /mnt/x",
    )
    timeouts = {path.read_text().strip() for path in Path("/sys/class/iscsi_session").glob("*/recovery_tmo")}
    show(timeouts <= {str(RECOVERY_SECONDS)}, f"the sessions' recovery timeouts are {timeouts}")
    return f"a write waited for {outage} s and succeeded; the mount stayed usable"


def step_chap(password: str = "initiator-secret") -> str:  # noqa: S107 (of a test lab)
    """`up` gives a running lab mutual CHAP: its sessions use it, and logins without the password fail."""
    chap = {
        "userid": "node",
        "password": password,
        "mutual_userid": "lab",
        "mutual_password": "target-secret",
    }
    _change_storage(chap=chap)
    sessions = lio_kernel.sessions()
    show(len(sessions) == 2, f"sessions: {sessions}")
    for session in sessions:
        folder = Path(f"/sys/class/iscsi_session/session{session.sid}")
        used = [files.read(folder / name) for name in ("username", "password", "username_in", "password_in")]
        show(used == list(chap.values()), f"{session.initiator} would reconnect with {used}")
    for credentials in (None, ChapCredentials("node", "not-the-secret")):
        try:
            Initiator().log_in("proof", sessions[0].initiator, sessions[0].target, PORT, credentials)
        except ActionFailed as error:
            show(explain(LOGIN_REFUSED) in str(error), str(error))
        else:
            raise NotShown(f"the target accepts {credentials}")
    _shared("sdb")
    return "both sessions use mutual CHAP; no password and a wrong one are refused"


def step_disks() -> str:
    """`up` adds a disk while the nodes are logged in, and removes it again."""
    _change_storage(disks=[{"name": "sde", "size": "512MiB"}])
    _shared("sde")
    _change_storage(disks=[])
    for name in ("node1", "node2"):
        show(node(name, "[ ! -e /dev/sde ]", check=False).ok, f"{name} still has sde")
    _shared("sdd")
    return "both nodes shared sde, then neither had it; sdd still works"


def _change_storage(**settings: object) -> None:
    """Change keys of the lab file's section `storage`, and keep those of earlier steps."""
    earlier = files.read_object(OVERRIDE).get("x-lab", {}).get("storage", {})
    OVERRIDE.write_text(json.dumps({"x-lab": {"storage": earlier | settings}}))
    up("--override", str(OVERRIDE))
