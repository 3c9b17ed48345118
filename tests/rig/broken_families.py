"""Families that extend the tests' family by one fault each, in a copy of the image store."""

import json
import shutil

import pytest

from labctl.base.paths import image_store, state_root
from labctl.image.build import build
from labctl.image.inputs import stage
from labctl.image.store import ImageStore
from tests.rig.driver import Driver, labctl
from tests.rig.linked_store import link_store

SECONDS = 1200
NO_AGENT = "rm /usr/lib/ocf/resource.d/heartbeat/IPaddr2"


@pytest.fixture
def family(image, tmp_path, monkeypatch):
    """Adds a family, ahead of the built-in ones. The store has their layers, but no node image."""
    source, state = ImageStore(image_store()), state_root() / "t-accept"
    shutil.rmtree(state, ignore_errors=True)
    monkeypatch.setenv("LABCTL_STATE", str(state))
    monkeypatch.setenv("LABCTL_FAMILY_PATH", str(tmp_path), prepend=":")
    monkeypatch.delenv("LABCTL_ACCEPTANCE", raising=False)
    store = link_store(source)
    for tag in store.names("localhost/labctl/node"):
        store.podman("untag", tag, tag, timeout=60)
    ranks = iter(range(-99, 0))

    def add(name, finish="", files=None, **more):
        (tmp_path / name).mkdir()
        stage({path: text.encode() for path, text in (files or {}).items()}, tmp_path / name)
        keys = {"name": name, "extends": image.rpartition(":")[2], "auto": next(ranks), **more}
        (tmp_path / name / "family.yaml").write_text(json.dumps(keys))
        (tmp_path / name / "finish.sh").write_text(finish + "\n")

    yield add
    labctl("down", "--all", "--wait", "60")
    shutil.rmtree(state)


@pytest.fixture
def debian(image):
    """Debian's node image. A test lists this before `family`, which changes the state directory."""
    return build("debian", store=ImageStore(image_store()), on_line=print)


def keep(image):
    """Give an image of the original store its name in the copy."""
    ImageStore(image_store()).podman("tag", image.id, image.tag, timeout=60)


def up(name, *words):
    return json.loads(Driver(name)("up", "--nodes", "2", "--json", *words, timeout=SECONDS).stdout)


def stages(outcome):
    return {stage["name"] for stage in outcome["stages"]}
