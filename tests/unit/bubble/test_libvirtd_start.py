"""The start of a lab's own libvirtd: the mounts that it sees, and the error if it fails."""

from __future__ import annotations

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.base.errors import ActionFailed
from labctl.base.paths import LabPaths
from labctl.base.run import run
from labctl.bubble.settings import BubbleSettings
from labctl.host.namespaces import PRIVATE, unshare
from labctl.nodes.engine import hypervisor
from tests.rig.errors import raises_code
from tests.rig.markers import needs_root

# Mounts hugetlbfs as a host with systemd does, then sets up the bubble's mounts and prints them.
BUBBLE = """
import sys
from pathlib import Path
from labctl.bubble import init
from labctl.base.run import run
settings = init.BubbleSettings.load(Path(sys.argv[1]))
init.private_dev(init.DEVICES)
for directory in ("/dev/hugepages", f"{settings.root}/gigantic"):
    Path(directory).mkdir()
    run(["mount", "-t", "hugetlbfs", "hugetlbfs", directory], timeout=30)
init.enter_mount_namespace()
init.private_run_and_dev(settings)
print(Path("/proc/mounts").read_text())
"""


@needs_root
@pytest.mark.skipif("hugetlbfs" not in Path("/proc/filesystems").read_text(), reason="no hugetlbfs")
def test_libvirtd_sees_no_hugetlbfs_of_the_host(tmp_path: Path) -> None:
    (tmp_path / "conf").mkdir()
    settings = BubbleSettings(
        "x", str(tmp_path), "", [], {}, [], [], [], {}, "none", [], libvirtd=["libvirtd"]
    )
    settings.save(tmp_path / "settings.json")
    mounts = run([*unshare(*PRIVATE), sys.executable, "-c", BUBBLE, tmp_path / "settings.json"], timeout=60)
    types = {line.split()[2] for line in mounts.stdout.splitlines() if line}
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
