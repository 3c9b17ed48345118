"""Hosts on which users of kind, minikube and podman have reported failures. Each test names its report.

A host is a set of private namespaces (tests/rig/laptop.py), with a state directory that no other test uses.
"""

import contextlib
import json
import sys

import pytest

from tests.rig import without_ipv6
from tests.rig.driver import FAMILY, refused
from tests.rig.laptop import NAME, Laptop
from tests.rig.tiny_images import empty_state, state_with_image

pytestmark = pytest.mark.minutes(4)

TWO_NODES = ("--family", FAMILY, "--nodes", "2")
SMALL = (*TWO_NODES, "--storage", "none", "--until", "nodes", "--no-snapshot")
LAB_NETWORK = "192.168.122"
VPN_SERVER = f"{LAB_NETWORK}.1"
AS_NOBODY = "setpriv --reuid=nobody --clear-groups"


@pytest.fixture(scope="module")
def state(image):
    with state_with_image(image) as state:
        yield state


@contextlib.contextmanager
def new_host(directory, state):
    host = Laptop(directory)
    host.variables = {**state.env, "LABCTL_LAB": "t-reported", "LABCTL_ACCEPTANCE": "skip"}
    try:
        yield host
    finally:
        host.labctl("down", check=False)
        host.close()


@pytest.fixture
def host(tmp_path, state):
    with new_host(tmp_path, state) as host:
        yield host


def on(host, script):
    return host.labctl("exec", "node1", "--", "sh", "-c", script).stdout.strip()


def remount(host, directory, options):
    host.sh(f"mount --bind {directory} {directory}; mount -o remount,bind,{options} {directory}")


class TestCompanyLaptop:
    """These conditions share one cluster."""

    @pytest.fixture(scope="class")
    @staticmethod
    def host(tmp_path_factory, state):
        with new_host(tmp_path_factory.mktemp("company"), state) as host:
            host.prefix = ["sh", "-c", 'umask 077; exec "$@"', "sh", sys.executable, without_ipv6.__file__]
            remount(host, state.root, "nosuid,nodev")
            host.join(LAB_NETWORK)
            host.sh("ip route add 192.168.0.0/16 dev wifi; ip route add 10.0.0.0/8 dev wifi")
            host.sh("echo search corp.test >>/etc/resolv.conf")
            host.sh("echo 127.0.1.1 node1 node2 node1.example.com node2.example.com >>/etc/hosts")
            host.routes = host.sh("ip route").stdout
            host.labctl("up", *TWO_NODES, "--storage", "userspace")
            yield host

    def test_a_kernel_without_ipv6(self, host):
        """https://github.com/kubernetes-sigs/kind/issues/3016"""
        assert "Errno 97" in on(host, "python3 -c 'import socket as s; s.socket(s.AF_INET6)' 2>&1 || true")
        host.labctl("validate")

    def test_a_strict_umask(self, host):
        """https://github.com/podman-container-tools/podman/issues/26069"""
        assert on(host, "umask; systemd-run --pipe --quiet sh -c umask").split() == ["0022", "0022"]
        on(host, f"{AS_NOBODY} cat /etc/hosts /etc/resolv.conf /etc/hostname /proc/sys/kernel/random/boot_id")
        on(host, f"{AS_NOBODY} sh -c 'ls / /dev /dev/net /run /sys/fs/cgroup && echo >/dev/null'")

    def test_a_state_directory_without_setuid(self, host):
        """https://github.com/kubernetes/minikube/issues/15664"""
        on(host, "echo 'nobody ALL=NOPASSWD: ALL' >/etc/sudoers.d/nobody")
        assert on(host, f"{AS_NOBODY} sudo id -u") == "0"

    def test_a_vpn_with_the_addresses_of_the_lab(self, host):
        """https://github.com/kubernetes/minikube/issues/4302"""
        assert host.labctl("ssh", "node2", "--", "hostname").stdout.strip() == "node2.example.com"
        assert on(host, f"getent ahostsv4 {NAME}").split()[0] == VPN_SERVER
        assert host.sh("ip route").stdout == host.routes

    def test_names_of_nodes_in_the_hosts_file(self, host):
        """https://github.com/podman-container-tools/podman/issues/17167"""
        interfaces = host.labctl("exec", "node2", "--", "hostname", "--all-ip-addresses").stdout.split()
        for name in ("node2", "node2.example.com"):
            [address] = {line.split()[0] for line in on(host, f"getent ahostsv4 {name}").splitlines()}
            assert address in interfaces

    def test_a_search_domain(self, host):
        """https://github.com/podman-container-tools/podman/issues/26333"""
        assert host.sh("getent ahostsv4 wiki").stdout.split()[0] == VPN_SERVER
        assert on(host, "getent ahostsv4 wiki").split()[0] == VPN_SERVER


def test_a_temporary_directory_that_is_missing(host):
    """https://github.com/podman-container-tools/podman/issues/25810"""
    host.variables["TMPDIR"] = str(host.directory / "missing")
    host.labctl("up", *SMALL)
    assert on(host, "echo up") == "up"


def test_a_podman_with_another_storage_driver(host):
    """https://github.com/podman-container-tools/podman/issues/9162"""
    settings = f'[storage]\ndriver = "vfs"\ngraphroot = "{host.directory}/g"\nrunroot = "{host.directory}/r"'
    host.sh(f"mkdir -p /etc/containers; echo '{settings}' >/etc/containers/storage.conf")
    host.variables["STORAGE_DRIVER"] = "vfs"
    host.labctl("up", *SMALL)
    assert "node1" in host.labctl("podman", "ps").stdout


def test_a_remote_podman(host):
    """https://github.com/podman-container-tools/podman/issues/8070"""
    host.variables["CONTAINER_HOST"] = f"unix://{host.directory}/missing.sock"
    host.labctl("up", *SMALL)
    assert "node1" in host.labctl("podman", "ps").stdout


def test_lower_limits_than_at_the_creation_of_the_nodes(host):
    """https://github.com/podman-container-tools/podman/issues/18555"""

    def up(limit, *options):
        host.prefix = ["setpriv", "--bounding-set=-sys_resource", "prlimit", f"--nproc={limit}"]
        return host.labctl("up", *options, check=False)

    up(8000, *SMALL).required()
    on(host, "touch /root/kept")
    host.labctl("down", "--keep")
    refused(up(4000, "--until", "nodes"), 1, "RLIMIT_NPROC", fix="limits.conf")
    host.labctl("down", "--keep")
    up(7998, "--until", "nodes").required()  # as after a reboot
    on(host, "test -e /root/kept")


def test_a_state_directory_that_was_moved_behind_a_symlink(host, state):
    """https://github.com/podman-container-tools/podman/issues/5932"""
    host.labctl("up", *SMALL)
    on(host, "touch /root/kept")
    host.labctl("down", "--keep")
    moved = state.root.rename(f"{state.root}-moved")
    state.root.symlink_to(moved)
    try:
        host.labctl("up", "--until", "nodes")
        on(host, "test -e /root/kept")
        host.labctl("down")
        host.labctl("up", *SMALL)
    finally:
        host.labctl("down")
        state.root.unlink()
        moved.rename(state.root)


def test_a_state_directory_without_execution(host, state):
    """https://github.com/kubernetes/minikube/issues/8327

    With an image, only an old netavark runs a program from there.
    """
    remount(host, state.root, "noexec")
    if not (result := host.labctl("up", *SMALL, check=False)).ok:
        refused(result, 69, "noexec", error="host.state_unsupported")
    findings = json.loads(host.labctl("doctor", "--json", check=False).stdout)["findings"]
    assert "state-exec" in [finding["id"] for finding in findings if finding["status"] == "failed"]


def test_a_state_directory_on_overlayfs(tmp_path):
    """https://github.com/podman-container-tools/podman/issues/11724"""
    with empty_state() as state, new_host(tmp_path, state) as host:
        layers = "lowerdir=lower,upperdir=upper,workdir=work"
        host.sh(f"cd {state.root}; mkdir lower upper work; mount -t overlay -o {layers} root {state.root}")
        refused(host.labctl("up", *SMALL, check=False), 69, error="host.state_unsupported")
