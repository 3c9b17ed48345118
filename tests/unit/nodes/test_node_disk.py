"""The image file of a container's disk; tests/lab/nodes/test_node_disks.py mounts real ones."""

import pytest

from labctl.base import files
from labctl.base.errors import TimedOut
from labctl.nodes.engine import node_disk


def test_a_disk_that_stays_in_use_is_an_error_with_a_fix(tmp_path, monkeypatch):
    monkeypatch.setattr(node_disk, "SECONDS", 0)
    image = node_disk.image_of(tmp_path, "node2")
    image.parent.mkdir()
    with files.locked(image, "the test", timeout=0), pytest.raises(TimedOut, match="node2") as raised:
        node_disk.await_release(tmp_path)
    assert raised.value.fix
    node_disk.await_release(tmp_path)
