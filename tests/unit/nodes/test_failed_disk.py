"""The probe on a node's disk that has failed."""

import os
import sys

from labctl.base.run import run
from labctl.nodes.engine import node_disk
from tests.rig.markers import needs_root


@needs_root
def test_a_root_file_system_that_has_shut_down_refuses_writes(tmp_path):
    """It answers EIO, as ext4 does after an error on Linux 6.12 to 6.14."""
    image = tmp_path / "node.img"
    image.touch()
    os.truncate(image, 64 * 1024**2)
    run(["mke2fs", "-q", "-t", "ext4", image], timeout=60)
    code = f"""import fcntl, os
from labctl.guest.scripts import probe
probe.MACHINE_ID = "machine-id"
open(probe.MACHINE_ID, "w").close()
print(probe._is_root_read_only([]))
fcntl.ioctl(os.open(".", 0), {node_disk.EXT4_IOC_SHUTDOWN}, {node_disk.WITHOUT_LOG_FLUSH!r})
print(probe._is_root_read_only([]))
"""
    on_disk = 'mount -o loop "$0" "${0%/*}" && cd "${0%/*}" && exec "$@"'
    argv = ["unshare", "--mount", "sh", "-c", on_disk, image, sys.executable, "-P", "-c", code]
    assert run(argv, timeout=120).stdout.split() == ["False", "True"]
