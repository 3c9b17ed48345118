"""The start of a lab's own libvirtd: the mounts that it sees, and the error if it fails."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths
from labctl.nodes.engine import hypervisor
from tests.rig.bubble_root import in_bubble_root
from tests.rig.errors import raises_code
from tests.rig.markers import needs_root


@needs_root
@pytest.mark.skipif("hugetlbfs" not in Path("/proc/filesystems").read_text(), reason="no hugetlbfs")
def test_libvirtd_sees_no_hugetlbfs_of_the_host(tmp_path):
    """It exits if /proc/mounts lists one that it cannot reach (virFileFindHugeTLBFS() in virfile.c)."""
    host = "mount -t tmpfs etc /mnt && mkdir /mnt/huge && mount -t hugetlbfs hugetlbfs /mnt/huge"
    mounts = in_bubble_root(tmp_path, "cat /proc/mounts", host=host)
    types = {line.split()[2] for line in mounts.splitlines()}
    assert "devpts" in types
    assert "hugetlbfs" not in types


def test_the_error_shows_why_libvirtd_failed(paths: LabPaths, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(_uri: str) -> None:
        raise OSError("no socket")

    api = SimpleNamespace(registerErrorHandler=lambda *_: None, open=refuse, libvirtError=OSError)
    monkeypatch.setattr(hypervisor, "binding", lambda: api)
    cause = "58: error : virStateInitialize:672 : Initialization of QEMU state driver failed"
    paths.logs.mkdir(parents=True, exist_ok=True)
    (paths.logs / "libvirtd.log").write_text(f"58: info : hostname: laptop\n{cause}\n")
    with raises_code("libvirt.unreachable", ActionFailed) as caught:
        hypervisor.Hypervisor(paths).connect()
    assert caught.value.details.splitlines() == ["no socket", cause]
