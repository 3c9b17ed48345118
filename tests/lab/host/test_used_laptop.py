"""A lab takes from the host only what it needs: its disks, its podman's settings and its environment.

A host is a set of private namespaces (tests/rig/laptop.py). The row used-laptop of ci/hosts has more states.
"""

import json
import shlex

import pytest

from labctl.host.containers_conf import candidates
from tests.lab.host.test_reported_hosts import AS_NOBODY, SMALL, host, new_host, on, state  # noqa: F401
from tests.rig.driver import refused
from tests.rig.tiny_images import empty_state

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("acl")]
# ruff: noqa: F811 (the imported fixtures)

HOST_LACKS = 69
HOOK = {"version": "1.0.0", "hook": {"path": "/bin/false"}, "when": {"always": True}, "stages": ["prestart"]}


def mount_point(host, name):
    """Create the mount point of a disk with this label as udisks does, and return it."""
    directory = f"/run/media/kim/{name}"
    host.sh(f"[ -d /run/media/kim ] || mount -t tmpfs run /run; mkdir -p {shlex.quote(directory)}")
    return directory


def plug_in(host, name):
    directory, image = mount_point(host, name), host.directory / f"{name}.img"
    host.sh(f"truncate -s 32M {image}; mke2fs -q -t ext4 {image}; mount -o loop {image} {directory}")
    return directory, image


def test_the_state_can_move_to_a_disk_with_any_label(host, state):
    host.labctl("up", *SMALL)
    on(host, "touch /root/kept")
    host.labctl("down", "--keep")
    disk = mount_point(host, "김's SSD #2 50%")
    host.sh(f"mount --bind {state.root} {shlex.quote(disk)}; mount -t tmpfs gone {state.root}")
    host.variables["LABCTL_STATE"] = disk
    host.labctl("up", "--until", "nodes")
    host.labctl("power", "cycle", "node1")
    host.labctl("wait", "node", "node1", "--state", "booted")
    assert host.labctl("ssh", "node1", "--", "ls", "/root/kept").stdout.strip() == "/root/kept"


def test_a_default_acl_does_not_reach_the_nodes(host, state):
    host.sh(f"mkdir -p {state.root}/labs; mount -t tmpfs labs {state.root}/labs")
    host.sh(f"chmod 2770 {state.root}/labs; setfacl -d -m g:1000:rwx,o::- {state.root}/labs")
    host.labctl("up", *SMALL)
    assert on(host, f"{AS_NOBODY} ls /etc/hosts") == "/etc/hosts"


def test_the_hosts_podman_settings_do_not_apply(host):
    host.sh("mkdir -p /etc/containers/oci/hooks.d /etc/subscription; echo secret >/etc/subscription/key")
    host.sh(f"cd /etc/containers; echo {shlex.quote(json.dumps(HOOK))} >oci/hooks.d/gpu.json")
    host.sh("cd /etc/containers; echo /etc/subscription:/run/secrets >mounts.conf")
    host.sh("cd /etc/containers; echo '[engine' >containers.conf; echo '[storage' >storage.conf")
    host.variables |= {"NOTIFY_SOCKET": "/run/systemd/notify", "LISTEN_PID": "1", "LISTEN_FDS": "1"}
    host.labctl("up", *SMALL)
    assert on(host, "find /run/secrets -name key || true") == ""
    assert "node1" in host.labctl("podman", "ps").stdout
    host.labctl("doctor")


def test_a_disk_is_released_unless_a_node_uses_it(host):
    (stick, stick_image), (data, _) = plug_in(host, "stick"), plug_in(host, "data")
    lab_file = host.directory / "lab.yaml"
    lab_file.write_text("services: {node1: {}, node2: {}}")
    host.labctl("up", *SMALL[:2], *SMALL[4:], "--file", lab_file)
    host.sh(f"umount {stick}")
    assert host.sh(f"losetup --associated {stick_image}").stdout == ""

    # A volume that is added to the running lab, and then replaced on the host.
    host.sh(f"mkdir {data}/site; echo first >{data}/site/page")
    lab_file.write_text(f"services: {{node1: {{volumes: ['{data}/site:/srv/site']}}, node2: {{}}}}")
    host.labctl("up", "--until", "nodes", "--file", lab_file)
    assert on(host, "cat /srv/site/page") == "first"
    assert "busy" in host.sh(f"umount {data} 2>&1 || true").stdout
    host.sh(f"rm -r {data}/site; mkdir {data}/site; echo second >{data}/site/page")
    host.labctl("power", "cycle", "node1")
    host.labctl("wait", "node", "node1", "--state", "booted")
    assert on(host, "cat /srv/site/page") == "second"

    host.labctl("podman", "--", "cp", "node1:/etc/hostname", host.directory / "copied")
    assert (host.directory / "copied").read_text().startswith("node1")
    host.labctl("down", "--keep")
    host.sh(f"umount {data}")


@pytest.mark.parametrize("label", ["Data, Backup", "12:30"])
def test_a_path_that_podman_cannot_use_is_refused(host, label):
    host.variables["LABCTL_STATE"] = mount_point(host, label)
    refused(host.labctl("up", *SMALL, check=False), HOST_LACKS, label, error="host.state_unsupported")
    findings = json.loads(host.labctl("doctor", "--json", check=False).stdout)["findings"]
    assert [finding["id"] for finding in findings if finding["status"] == "failed"] == ["overlay"]


@pytest.mark.parametrize("options", [SMALL, ("--file", "plain.yaml")], ids=["cluster", "plain"])
def test_a_host_that_cannot_run_a_node_builds_no_image(tmp_path, options):
    plain = "services: {a: &node {x-lab: {base_image: 'debian:13'}}, b: *node}"
    (tmp_path / "plain.yaml").write_text(plain)
    options = [tmp_path / word if word == "plain.yaml" else word for word in options]
    with empty_state() as state, new_host(tmp_path, state) as host:
        for path in candidates("netavark"):
            host.sh(f"mount --bind /usr/bin/false {path.resolve()}")
        result = host.labctl("up", *options, check=False)
        refused(result, HOST_LACKS, "netavark", error="host.container_start_failed")
        assert state.store.records("images") == []
