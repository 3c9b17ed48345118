"""Commands, shared disks and GFS2 in a lab of virtual machines."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from labctl import Lab
from labctl.base.run import RunResult
from tests.rig.driver import FQDN, Driver

UP_SECONDS = 900.0  # emulated, on a machine with other work
# `up` first tests a new kind of lab in a temporary one, with a fencing and a restore.
FIRST_UP_SECONDS = 3 * UP_SECONDS
WITHOUT_ACCEPTANCE = {"LABCTL_ACCEPTANCE": "skip"}
BOOT_ID = ("cat", "/proc/sys/kernel/random/boot_id")
MACHINES = ("--mode", "vm", "--storage", "lio")  # whatever the environment says
BLOCK = "if=/dev/urandom bs=64k count=16 conv=fsync oflag=direct status=none"
SHARE = "/gfs2-share"
MOUNTED = ("timeout", "600", "sh", "-c", f"until mountpoint -q {SHARE}; do sleep 1; done")
SHARED = """
<configuration><resources>
 <clone id="locks"><meta_attributes id="locks-meta">
   <nvpair id="locks-interleave" name="interleave" value="true"/></meta_attributes>
  <primitive id="dlm" class="ocf" provider="pacemaker" type="controld">
   <operations><op id="dlm-monitor" name="monitor" interval="60s" on-fail="fence"/></operations>
  </primitive></clone>
 <clone id="shares"><meta_attributes id="shares-meta">
   <nvpair id="shares-interleave" name="interleave" value="true"/></meta_attributes>
  <primitive id="share" class="ocf" provider="heartbeat" type="Filesystem">
   <instance_attributes id="share-what">
    <nvpair id="share-device" name="device" value="DEVICE"/>
    <nvpair id="share-directory" name="directory" value="/gfs2-share"/>
    <nvpair id="share-fstype" name="fstype" value="gfs2"/></instance_attributes>
   <operations><op id="share-monitor" name="monitor" interval="60s" on-fail="fence"/></operations>
  </primitive></clone>
</resources>
<constraints>
 <rsc_order id="locks-first" first="locks" then="shares" kind="Mandatory"/>
 <rsc_colocation id="locks-here" rsc="shares" with-rsc="locks" score="INFINITY"/>
</constraints></configuration>"""


def node_names(vm: Driver) -> list[str]:
    return [node.name for node in Lab(vm.name).description().nodes]


def assert_whole(vm: Driver) -> None:
    """Every node is on, is a member, and has its session with the target."""
    status, nodes = vm.json("status"), node_names(vm)
    assert {node["name"]: node["state"] for node in status["nodes"]} == dict.fromkeys(nodes, "on")
    assert sorted(status["cluster"]["online"]) == [node + FQDN for node in nodes]
    assert [session["logged_in"] for session in status["storage"]["sessions"]] == [True] * len(nodes)


def assert_hung_process_is_killed(vm: Driver, unit: str, *, by: str) -> None:
    """The command ends a process in node1's unit that ignores SIGTERM, before systemd's default timeout.

    Otherwise such a process delays a reboot.
    """
    script = f"""
        trap '' TERM
        sleep infinity </dev/null >/dev/null 2>&1 &
        echo $! >/sys/fs/cgroup/system.slice/{unit}.service/cgroup.procs &&
        timeout 200 {by}
    """
    vm.on("node1", "sh", "-c", script)
    assert vm.on("node1", "pgrep", "-xf", "sleep infinity", check=False).rc == 1


def assert_valid(vm: Driver) -> None:
    """No check of `validate` fails, and it has examined the network, the cluster, the BMCs and the disks."""
    checks = vm.json("validate", check=False)["checks"]
    assert [check for check in checks if check["status"] == "failed"] == []
    passed = {check["id"] for check in checks if check["status"] == "passed"}
    assert passed >= {"network.reachable", "corosync.members", "nodes.online", "bmc.answers", "storage.data"}


def everywhere(vm: Driver, *argv: str, nodes: Sequence[str] = ()) -> dict[str, RunResult]:
    """Run a command on these nodes, by default all, at once. It may fail."""
    engine, nodes = vm.engine, nodes or node_names(vm)
    with ThreadPoolExecutor(len(nodes)) as pool:
        ran = pool.map(lambda node: engine.node(node).run(argv, timeout=UP_SECONDS, check=False), nodes)
        return dict(zip(nodes, ran, strict=True))


def outputs(vm: Driver, *argv: str, nodes: Sequence[str] = ()) -> dict[str, str]:
    """The output of a command on each node. It must succeed on all."""
    ran = everywhere(vm, *argv, nodes=nodes)
    assert [result.describe() for result in ran.values() if not result.ok] == []
    return {node: result.stdout for node, result in ran.items()}


def disk(vm: Driver, node: str, name: str = "sdb") -> str:
    """The disk's persistent path, from `status`."""
    [wwn] = [disk["wwn"] for disk in vm.json("status")["storage"]["disks"] if disk["name"] == name]
    path = f"/dev/disk/by-id/{wwn}"
    assert vm.on(node, "test", "-b", path, check=False).ok
    return path


def writing(vm: Driver, path: str) -> list[str]:
    """The nodes that can write to a disk."""
    ran = everywhere(vm, "sh", "-c", f"dd of={path} {BLOCK}")
    return [node for node, result in ran.items() if result.ok]


def registered(vm: Driver, path: str) -> list[str]:
    """The reservation keys of all initiators that may write."""
    keys = vm.on("node1", "sg_persist", "--in", "--read-keys", path).stdout
    return sorted(line.strip() for line in keys.splitlines() if line.strip().startswith("0x"))


def mount_gfs2(vm: Driver, path: str) -> None:
    """Create a GFS2 on a disk, and let the cluster mount it on every node at SHARE."""
    vm.on("node1", "mkfs.gfs2", "-O", "-K", "-j", str(len(node_names(vm))), "-J", "16", "-p", "lock_dlm",
          "-t", "ha_cluster_lab:share", path, timeout=UP_SECONDS)  # fmt: skip
    vm.on("node1", "cibadmin", "--modify", "--xml-text", SHARED.replace("DEVICE", path))
    outputs(vm, *MOUNTED)
    kinds = outputs(vm, "findmnt", "--noheadings", "--output", "FSTYPE", SHARE)
    assert {kind.strip() for kind in kinds.values()} == {"gfs2"}
