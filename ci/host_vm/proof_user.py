"""The steps of the proof that do what a learner does, on a host with systemd, AppArmor and its own target."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

from lab_and_host_state import LAB, before, cgroup_options, kernel_state, labctl, node, show, up

from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.bubble import apparmor
from labctl.nodes.storage import lio_kernel

HOST_TARGET = "iqn.2003-01.org.example.host:own"
LEARNER_TARGET = "iqn.2023-02.com.example:learner"
FILE_SYSTEM = """\
<primitive id="data" class="ocf" provider="heartbeat" type="Filesystem">
<instance_attributes id="data-options">
<nvpair id="data-device" name="device" value="/dev/sdc"/>
<nvpair id="data-directory" name="directory" value="/mnt/data"/>
<nvpair id="data-fstype" name="fstype" value="xfs"/>
</instance_attributes></primitive>"""
# Like AppArmor 5's, it allows the entries of /sys/block only where sysfs itself has them.
LSBLK_PROFILE = """profile lsblk /usr/bin/lsblk {
  /usr/** mr, /{etc,proc,sys/devices}/** r, /sys/{,class/,dev/}block/ r,
}"""
# Ubuntu 26.04 sets it: a process without CAP_MAC_OVERRIDE cannot leave its policy namespace.
RESTRICTED = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_unconfined")
SETTLE = "crm_resource --wait --timeout 280s"


def step_cgroups() -> str:
    """The host's cgroup options are unchanged while a lab runs, and commands can enter the lab."""
    listed = labctl("podman", "--lab", LAB, "--", "exec", "target", "labctl-target", "sessions").stdout
    show("node1.init" in listed and "node2.init" in listed, f"sessions: {listed}")
    labctl("exec", "node1", "--lab", LAB, "--", "systemd-run", "--wait", "true")
    labctl("doctor", check=False)  # it mounts cgroup2, too
    show(cgroup_options() == before()["state"]["cgroup options"], f"the options are {cgroup_options()}")
    return f"{cgroup_options()}; exec and podman exec work"


@contextlib.contextmanager
def _host_targets_unchanged() -> Iterator[None]:
    """Give the host a target of its own, and compare the kernel's targets and backstores afterwards."""
    had_fabric, host_target = lio_kernel.has_fabric(), lio_kernel.target_folder(HOST_TARGET)
    host_target.mkdir(parents=True)
    try:
        first = kernel_state()
        yield
        last = kernel_state()
        for key in ("targets", "backstores"):
            show(first[key] == last[key], f"the kernel's {key} were {first[key]}, and are {last[key]}")
    finally:
        lio_kernel.remove_target(HOST_TARGET)
        if not had_fabric:
            lio_kernel.remove_fabric()


def step_targetcli() -> str:
    """No targetcli of the lab sees or changes the targets of the host's kernel."""
    commands = (
        f"/usr/bin/targetcli /iscsi create {LEARNER_TARGET}",
        "/usr/bin/targetcli ls",
        "/usr/bin/targetcli clearconfig confirm=True",
        "/usr/bin/targetctl clear",
        # What both of them do, whatever an image has under their names.
        "python3 -c 'import rtslib_fb; rtslib_fb.RTSRoot().clear_existing(confirm=True)'",
    )
    with _host_targets_unchanged():
        said = node("node1", f"targetcli /iscsi create {LEARNER_TARGET} && targetcli ls").stdout
        show(LEARNER_TARGET in said, said)
        for machine in ("node1", "target"):
            # Whatever guards an image has, the container's own must be in place.
            node(machine, "mountpoint /sys/kernel/config && [ ! -e /sys/kernel/config/target ]")
            said += node(machine, "; ".join([*commands, "true"])).stdout
        node("node1", "targetcli clearconfig confirm=True")
        show(HOST_TARGET not in said, said)
    return "create, ls and clearconfig, by name, by path and through rtslib, left the kernel's targets alone"


def step_snapshot() -> str:
    """A snapshot brings back a node's file, and a file system that Pacemaker mounts from a shared disk."""
    node("node1", f"mkfs.xfs -qf /dev/sdc && cibadmin -C -o resources -X '{FILE_SYSTEM}' && {SETTLE}")
    owner = _owner()
    node(owner, "echo kept | tee /root/mark > /mnt/data/mark")
    labctl("snapshot", "create", "proof", "--lab", LAB)
    node(owner, "echo later | tee /root/mark > /mnt/data/mark && sync -f /mnt/data/mark")
    labctl("snapshot", "restore", "proof", "--lab", LAB)
    status = node("node1", f"{SETTLE} && crm_mon --output-as xml").stdout
    show("<failure " not in status, status)
    found = node(owner, "cat /root/mark").stdout + node(_owner(), "cat /mnt/data/mark").stdout
    show(found.split() == ["kept", "kept"], found)
    node("node1", f"crm_resource --delete -r data -t primitive && {SETTLE}")
    labctl("snapshot", "delete", "proof", "--lab", LAB)
    return "both files are as they were; Pacemaker mounted the file system without a failed action"


def _owner() -> str:
    host = node("node1", "crm_resource --locate --quiet -r data").stdout
    show(host.strip(), "the file system is mounted nowhere")
    return host.partition(".")[0]


def step_logins() -> str:
    """Logins work with the image's mode of /etc/shadow, also after it was rewritten, and fail with EL's."""
    mode = node(
        "node1", "useradd proof && echo proof:secret | chpasswd && stat -c %a /etc/shadow"
    ).stdout.strip()
    show(not (failed := _failed_logins()), f"with mode {mode} these fail: {failed}")
    node("node1", "chmod 0 /etc/shadow")
    try:
        failed = _failed_logins()
    finally:
        node("node1", f"chmod {mode} /etc/shadow && userdel proof")
    show(failed, "logins work with mode 0000: this host is not like Ubuntu 24.04")
    return f"all work with mode {mode}; with 0000 these fail: {', '.join(failed)}"


def _failed_logins() -> list[str]:
    checks = json.loads(labctl("validate", "--lab", LAB, "--json", check=False).stdout)["checks"]
    logins = [check for check in checks if "login" in check["id"] and check["status"] != "skipped"]
    show(logins, "validate did not log in")
    return sorted({check["id"] for check in logins if check["status"] == "failed"})


def step_profiles() -> str:
    """A host profile for lsblk breaks it in a running node, but not in a lab that starts with the profile."""
    listed = "lsblk --noheadings --output NAME,SIZE | grep '^sdb *2G'"
    node("node1", listed)
    restricted = RESTRICTED.read_text()
    run(["apparmor_parser", "--replace"], stdin=LSBLK_PROFILE, timeout=120)
    try:
        RESTRICTED.write_text("1")
        show(not node("node1", listed, check=False).ok, "the profile has no effect in a node")
        show(apparmor.confines_nodes(lab_paths(LAB)), "labctl does not notice that the profile applies")
        labctl("down", "--keep", "--lab", LAB)
        up()
        node("node1", listed)
        show(not apparmor.confines_nodes(lab_paths(LAB)), "labctl reports that the profile still applies")
    finally:
        RESTRICTED.write_text(restricted)
        run(["apparmor_parser", "--remove"], stdin=LSBLK_PROFILE, timeout=120)
    return "lsblk lost the shared disks under the profile, and lists them after the lab's restart"


def step_nodes(driver: str) -> str:
    """The lab that the iSCSI exercises start from."""
    up("--family", "debian", "--storage", driver, "--until", "nodes")
    return "four nodes"


def step_iscsi_exercise(name: str) -> str:
    """An exercise of day 2 works without changing the kernel's targets."""
    with _host_targets_unchanged():
        _work_through(f"day2/{name}")
    return "started, failed, solved, passed; the kernel's targets are unchanged"


def step_apache() -> str:
    """day3/apache works on the disks of the kernel's target."""
    checks = _work_through("day3/apache")
    sessions = lio_kernel.sessions()
    show(len(sessions) == 4, f"the kernel's sessions are {sessions}")
    return f"started, failed, solved, passed {', '.join(checks)}; four sessions of the kernel"


def _work_through(exercise: str) -> list[str]:
    """Start an exercise, which must fail before its solution and pass after it. Returns the passed checks."""
    labctl("exercise", exercise, "--lab", LAB)
    unsolved = labctl("check", "--lab", LAB, check=False)
    show(unsolved.rc == 1, unsolved.describe())
    labctl("solve", "--lab", LAB)
    solved = labctl("check", "--lab", LAB, "--json", check=False)
    show(solved.ok, solved.stdout + solved.stderr)
    return [check["id"] for check in json.loads(solved.stdout)["checks"] if check["status"] == "passed"]
