"""Node images of the user's own: built when something has changed, and only from labctl's."""

from __future__ import annotations

import json
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from labctl.base.errors import ActionFailed, BadFile
from labctl.image.custom import CustomImageSpec, custom_image, remove_unused
from tests.rig.errors import raises_code

BASE = SimpleNamespace(id="base", family="debian", tag="localhost/labctl/node:debian")


class Store:
    """Images by their tags; a build makes one with the labels of its base."""

    def __init__(self, folder, family="debian"):
        self.root = self.graph_root = self.run_root = folder
        self.images, self.built, self.family, self.ok = {}, [], family, True

    def inspect(self, reference):
        return next((one for tag, one in self.images.items() if reference in (tag, one["Id"])), None)

    def locked(self, _):
        return nullcontext()

    def build(self, tag, text, *_, **__):
        self.built.append(text)
        self.images[tag] = {"Id": f"id{len(self.built)}", "Labels": {"labctl.family": self.family}}
        return SimpleNamespace(ok=self.ok, describe=lambda: "no such package")


@pytest.fixture
def store(tmp_path):
    return Store(tmp_path)


def test_packages_are_installed_once(store) -> None:
    wanted = CustomImageSpec(packages=("curl", "haproxy"))
    assert custom_image(wanted, BASE, store, print, make=False) == ""
    assert custom_image(wanted, BASE, store, print) == custom_image(wanted, BASE, store, print) == "id1"
    assert "install_packages curl haproxy" in store.built[0]
    assert len(store.built) == 1


def test_a_changed_folder_is_another_image(store, tmp_path) -> None:
    folder = tmp_path / "image"
    folder.mkdir()
    (folder / "Containerfile").write_text("FROM localhost/labctl/node:debian\n")
    wanted = CustomImageSpec(build=str(folder / "Containerfile"), context=str(folder), packages=("curl",))
    first = custom_image(wanted, BASE, store, print)
    assert "FROM id1" in store.built[1], "packages go on top"
    (folder / "agent").write_text("x")
    assert custom_image(wanted, BASE, store, print) != first


def test_another_programs_image_has_no_effect(store, tmp_path) -> None:
    folder = tmp_path / "overlay-images"
    folder.mkdir()
    names = ["docker.io/library/nginx:latest", "localhost/mine:1"]
    (folder / "images.json").write_text(json.dumps([{"id": "n", "names": names}]))
    store.images = {
        "nginx": {"Id": "n", "Labels": None},
        "mine:1": {"Id": "m", "Labels": {"labctl.family": "debian"}},
    }
    found = [
        custom_image(CustomImageSpec(image=name), BASE, store, print)
        for name in ("nginx", "mine:1", "nowhere/x:1")
    ]
    assert found == ["", "m", ""]


def test_one_of_another_family_and_a_failed_build_name_the_fix(tmp_path) -> None:
    with pytest.raises(BadFile) as caught:
        custom_image(CustomImageSpec(packages=("curl",)), BASE, Store(tmp_path, "centos"), print)
    assert BASE.tag in caught.value.fix
    store = Store(tmp_path)
    store.ok = False
    with raises_code("image.build_failed", ActionFailed, naming="no such package"):
        custom_image(CustomImageSpec(packages=("crul",)), BASE, store, print)


def test_what_no_lab_needs_is_removed_with_its_steps(store, tmp_path) -> None:
    own = "localhost/labctl/own:"
    listed = {"base": None, "step": None, "gone": [f"{own}1"], "kept": [f"{own}2"], "node": [BASE.tag]}
    (tmp_path / "overlay-images").mkdir()
    (tmp_path / "overlay-images/images.json").write_text(
        json.dumps([{"id": name, "names": names} for name, names in listed.items()])
    )
    parents = {"gone": "step", "step": "base", "kept": "step", "base": "older"}
    store.images = {
        name: {"Id": name, "Parent": parents.get(name, ""), "Labels": names and {"labctl.own.base": "base"}}
        for name, names in listed.items()
    }
    removed = []
    store.podman = lambda *words, **_: removed.append(words[-1])
    remove_unused(store, ['{"image": "kept"}'])
    assert removed == ["gone", "step"]
