"""The steps of the proof for a container's memory limit and disk, which need a host with pure cgroup v2."""

from __future__ import annotations

from lab_and_host_state import LAB, ROOT, UP_SECONDS, labctl, node, show, up

from labctl.base.wait import wait_until

NODE = "node1"
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"


def step_limits_up() -> str:
    """`up` starts the node with its limit."""
    up("--file", f"{ROOT}/ci/host_vm/limits.yaml", "--family", "debian", "--no-snapshot")
    _require_limit()
    return "a process with 100 MiB runs, and one with 300 MiB is killed"


def step_limits_crash() -> str:
    """After a power loss the limit still holds, and the disk has lost its unsynced write."""
    boot = node(NODE, BOOT_ID).stdout
    node(NODE, "echo kept >/root/synced; sync -f /")
    labctl("fault", "inject", "stall-disk", NODE, "--lab", LAB)
    node(NODE, "systemd-run sh -c 'echo lost >/root/waiting; sync /root/waiting'")
    labctl("power", "cycle", NODE, "--lab", LAB)

    def has_rebooted() -> bool:
        has_booted = f"systemctl is-active --quiet multi-user.target && {BOOT_ID}"
        return node(NODE, has_booted, check=False).stdout not in ("", boot)

    wait_until(f"{NODE} to boot again", has_rebooted, timeout=UP_SECONDS, every=2)
    found = node(NODE, "cat /root/synced /root/waiting", check=False).stdout
    show(found == "kept\n", f"the disk has {found!r}")
    _require_limit()
    return "the synced file is there, the stalled write is lost, and the limit holds"


def _require_limit() -> None:
    """Each process gets its own unit, because systemd stops the whole unit after an OOM kill."""
    for mib, outcome in ((100, "success"), (300, "oom-kill")):
        allocate = f"systemd-run --wait python3 -c 'b\"x\" * ({mib} << 20)' 2>&1"
        report = node(NODE, allocate, timeout=120, check=False).stdout
        show(f"result: {outcome}" in report, f"allocating {mib} MiB: {report}")
