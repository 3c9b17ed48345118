"""Which custom images stay in the store."""

from __future__ import annotations

from types import SimpleNamespace

from labctl.image import custom
from labctl.image.build import node_tag
from labctl.image.custom import CustomImageSpec, custom_image, remove_unused
from tests.rig.tiny_images import empty_state

TAG = node_tag("debian")


def test_an_image_stays_while_another_is_derived_from_it_and_goes_with_its_steps(tmp_path, monkeypatch):
    steps = "WORKDIR /curl\nCOPY Containerfile .\n"  # the tiny base image has no shell for a RUN
    monkeypatch.setattr(custom, "_packages_containerfile", lambda parent, *_: f"FROM {parent}\n{steps}")
    file = tmp_path / "Containerfile"
    file.write_text(f"FROM {TAG}\nCOPY Containerfile /first\nCOPY Containerfile /second\n")
    wanted = CustomImageSpec(build=str(file), context=str(tmp_path), packages=("curl",))
    with empty_state() as state:
        store, base = state.store, SimpleNamespace(id=state.put("base"), family="debian", tag=TAG)
        only_base = state.contents()["images"]
        image = custom_image(wanted, base, store, print, for_lab=True)
        built = state.contents()["images"]
        remove_unused(store, {base.id, image})
        assert state.contents()["images"] == built
        remove_unused(store, {base.id})
        assert state.contents()["images"] == only_base


def test_an_image_goes_with_all_its_tags(tmp_path):
    """A file that the build does not use changes the tag, but not the image."""
    file = tmp_path / "Containerfile"
    file.write_text(f"FROM {TAG}\nCOPY Containerfile /first\n")
    wanted = CustomImageSpec(build=str(file), context=str(tmp_path))
    with empty_state() as state:
        store, base = state.store, SimpleNamespace(id=state.put("base"), family="debian", tag=TAG)
        only_base = state.contents()["images"]
        image = custom_image(wanted, base, store, print, for_lab=True)
        (tmp_path / "README").write_text("unused\n")
        assert custom_image(wanted, base, store, print, for_lab=True) == image
        remove_unused(store, {base.id})
        assert state.contents()["images"] == only_base
