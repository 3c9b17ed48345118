"""The AppArmor namespace, with files in place of the kernel; ci/host_vm has a real one."""

import os
import socket
import threading
from pathlib import Path

import pytest

from labctl.base import syscalls
from labctl.base.paths import LabPaths
from labctl.base.run import run
from labctl.bubble import apparmor
from labctl.host import processes
from tests.rig.markers import needs_root


@pytest.fixture
def paths(tmp_path, monkeypatch):
    (tmp_path / "policy/namespaces").mkdir(parents=True)
    (tmp_path / "profiles").write_text("lsblk (enforce)\n")
    monkeypatch.setattr(apparmor, "APPARMOR", tmp_path)
    monkeypatch.setattr(apparmor, "ON_EXEC", tmp_path / "exec")
    monkeypatch.setattr(processes, "PROC", tmp_path / "proc")
    return LabPaths("a", tmp_path / "a")


def test_the_change_is_requested_before_the_start_by_a_thread_that_starts_nothing_else(paths):
    name = apparmor.create_namespace(paths)
    apparmor.ON_EXEC.unlink()
    request, thread = apparmor.start_in(
        name, lambda: (apparmor.ON_EXEC.read_text(), threading.current_thread())
    )
    assert request == f"exec :{name}:unconfined"
    assert not thread.is_alive()


def test_a_kernel_that_refuses_the_change_leaves_the_lab_without_a_namespace(paths, monkeypatch):
    monkeypatch.setattr(apparmor, "ON_EXEC", Path("/proc/self/no-such-file"))
    assert apparmor.create_namespace(paths) == ""
    assert apparmor.start_in("", lambda: "started") == "started"


@pytest.mark.parametrize(
    ("label", "confined"),
    [
        (":{}:unconfined", False),
        (":{}://unconfined", False),
        ("unconfined//&:{}:unconfined (mixed)", True),
        ("unconfined", True),
    ],
)
def test_the_label_of_the_podman_service_tells_whether_host_profiles_apply(paths, label, confined):
    file = processes.PROC / f"{os.getpid()}/attr/apparmor/current"
    file.parent.mkdir(parents=True)
    file.write_text(label.format(apparmor.create_namespace(paths)))
    paths.socket.parent.mkdir(parents=True)
    with socket.create_server(str(paths.socket), family=socket.AF_UNIX):
        assert apparmor.confines_nodes(paths) is confined
        (apparmor.APPARMOR / "profiles").write_text("lsblk (complain)\n")
        assert not apparmor.confines_nodes(paths)


@pytest.mark.parametrize(
    ("profiles", "needed"),
    [
        ("crun (unconfined)\n/usr/sbin/chronyd (enforce)", True),
        ("podman (unconfined)\nrsyslogd (enforce)", True),
        ("/usr/sbin/chronyd (enforce)\ntcpdump (enforce)", False),
        ("runc (unconfined)\ntcpdump (complain)\nMongoDB Compass (unconfined)", False),
    ],
)
def test_a_labelled_runtime_could_not_signal_confined_programs(paths, profiles, needed):
    (apparmor.APPARMOR / "profiles").write_text(profiles)
    assert bool(apparmor.create_namespace(paths)) is needed


@needs_root
@pytest.mark.skipif("securityfs" not in Path("/proc/filesystems").read_text(), reason="needs securityfs")
def test_profiles_are_found_in_a_container_that_has_not_mounted_securityfs(paths, tmp_path, monkeypatch):
    """The kernel's securityfs is mounted, and then covered by one that has AppArmor's files."""
    securityfs, real_mount, mounted = tmp_path / "kernel", syscalls.mount, []
    (securityfs / "apparmor/policy/namespaces").mkdir(parents=True)
    (securityfs / "apparmor/profiles").write_text("crun (unconfined)\nchronyd (enforce)\n")
    (tmp_path / "enabled").write_text("Y\n")

    def mount(target, **options):
        real_mount(target, **options)
        if options.get("file_system"):
            mounted.append(run(["stat", "--file-system", "--format=%T", target], timeout=60).stdout)
            run(["mount", "--bind", securityfs, target], timeout=60)

    monkeypatch.setattr(syscalls, "mount", mount)
    monkeypatch.setattr(apparmor, "ENABLED", tmp_path / "enabled")
    monkeypatch.setattr(apparmor, "APPARMOR", Path("/sys/kernel/security/apparmor"))
    if apparmor.APPARMOR.exists():
        pytest.skip("this host has mounted securityfs")
    mounts = Path("/proc/self/mountinfo").read_text()

    name = apparmor.create_namespace(paths)
    assert [path.name for path in securityfs.glob("apparmor/policy/namespaces/*")] == [name]
    apparmor.remove_namespace(paths)
    assert not list(securityfs.glob("apparmor/policy/namespaces/*"))
    assert set(mounted) == {"securityfs\n"}
    assert Path("/proc/self/mountinfo").read_text().count("security") == mounts.count("security")
