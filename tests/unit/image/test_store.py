"""The image store after a reboot of the host, and when podman fails."""

from __future__ import annotations

import pytest

from labctl.base.errors import HostLacks
from labctl.host import boot
from labctl.image.store import ImageStore
from labctl.image.transaction import Transaction
from labctl.lab import stored_state
from tests.rig.errors import raises_code
from tests.rig.markers import needs_root
from tests.rig.tiny_images import empty_state


@pytest.fixture
def boot_as(tmp_path, monkeypatch):
    monkeypatch.setattr(boot, "BOOT_ID", tmp_path / "kernel")
    return lambda name: boot.BOOT_ID.write_text(f"{name}\n")


@pytest.fixture
def store(tmp_path):
    return ImageStore(tmp_path / "images")


def use(store, alive):
    """Leave what podman leaves; returns one of its files. alive: empty before podman 5.1."""
    (store.run_root / "tmp").mkdir(parents=True, exist_ok=True)
    (store.run_root / "tmp/alive").write_text(alive)
    mounts = store.run_root / "overlay-layers/mountpoints.json"
    mounts.parent.mkdir(exist_ok=True)
    mounts.touch()
    return mounts


@pytest.mark.parametrize("alive", ["", "monday\n"])
def test_a_reboot_empties_the_run_root_except_for_the_journal(store, boot_as, alive):
    boot_as("monday")
    store.prepare()
    mounts, journal = use(store, alive), Transaction(store).journal
    journal.touch()
    store.prepare()
    assert mounts.exists()
    boot_as("tuesday")
    store.prepare()
    assert list(store.run_root.iterdir()) == [journal]


@pytest.mark.parametrize(("alive", "is_kept"), [("monday\n", False), ("tuesday\n", True), ("", True)])
def test_a_store_of_an_earlier_release_is_judged_by_podmans_own_record(store, boot_as, alive, is_kept):
    boot_as("tuesday")
    mounts = use(store, alive)
    store.prepare()
    assert mounts.exists() == is_kept


def test_podman_may_see_another_boot_id_than_a_container_has(store, boot_as):
    boot_as("of the container")
    store.prepare()
    mounts = use(store, "of the kernel\n")
    store.prepare()
    assert mounts.exists()


@needs_root
@pytest.mark.needs("up")
def test_only_podmans_answer_makes_an_image_absent(monkeypatch):
    with empty_state() as state:
        store, image = state.store, state.put("image")
        monkeypatch.setenv("LABCTL_STATE", str(state.root))
        assert stored_state.findings()[0].ok
        assert store.inspect("0" * 64) is None
        assert store.inspect("localhost/labctl/node:other") is None
        (store.graph_root / "overlay-layers/layers.json").write_text("{")
        for read in (lambda: store.inspect(image), store.layer_chains):
            with raises_code("image.store_unreadable", HostLacks):
                read()
        assert [finding.id for finding in stored_state.findings() if finding.blocks] == ["image-store"]
