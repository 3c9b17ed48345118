"""Containerfile.node and compose.yaml with podman and podman-compose, as docs/explanation/images.md says."""

from __future__ import annotations

import shlex
import shutil
import sys

import pytest

from labctl.base.paths import image_store, state_root
from labctl.base.run import run
from labctl.image.store import ImageStore
from labctl.labfile.family import load_family
from tests.rig.broken_families import keep, up
from tests.rig.driver import ROOT, Driver
from tests.rig.registry import serving_base

SECONDS = 3600
COMPOSE_IMAGE = "localhost/labctl/node:latest"
OVERRIDE = "services: {node1: {image: my-node}, node2: {image: my-node}}"


def documented_command():
    lines = (ROOT / "docs/explanation/images.md").read_text().splitlines()
    [line] = [line for line in lines if "podman build" in line and "FAMILY=debian" in line]
    return shlex.split(line)


def plain_podman(store, directory):
    """The environment in which podman without options uses this store, and the host's network."""
    conf = directory / "storage.conf"
    conf.write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{store.graph_root}"\nrunroot = "{store.run_root}"\n'
    )
    return {**store.environment, "CONTAINERS_STORAGE_CONF": str(conf), "BUILDAH_ISOLATION": "chroot"}


def podman_compose(venv):
    """Debian 12 has 1.0.3, which cannot read a service's addresses."""
    run([sys.executable, "-m", "venv", venv], timeout=SECONDS)
    run([venv / "bin/pip", "install", "podman-compose==1.5.0"], timeout=SECONDS)
    return str(venv / "bin/podman-compose")


@pytest.fixture
def store(debian, family, tmp_path):
    """A store in which both tools have built the Debian node from a bare base."""
    keep(debian)
    clone, store, command = tmp_path / "clone", ImageStore(image_store()), documented_command()
    shutil.copytree(ROOT / "images", clone / "images")
    for name in ("Containerfile.node", "compose.yaml"):
        shutil.copy(ROOT / name, clone)
    build_arguments = command[command.index("--build-arg") : command.index("--tag")]
    compose = [podman_compose(tmp_path / "venv"), "build", *build_arguments, "node1"]
    with serving_base(load_family("debian"), state_root() / "base") as mirror:  # podman needs a short path
        env = plain_podman(store, tmp_path) | mirror
        for argv in (command, compose):
            run(store.isolated(*argv), cwd=clone, env=env, timeout=SECONDS)
    return store


def test_podman_and_compose_build_a_node_that_works(store, tmp_path):
    by_hand = store.inspect("my-node")
    assert store.inspect(COMPOSE_IMAGE)["RootFS"] == by_hand["RootFS"], "the same steps, so the same layers"

    (tmp_path / "override.yaml").write_text(OVERRIDE)
    up(
        "t-by-hand",
        "--family",
        "debian",
        "--storage",
        "userspace",
        "--override",
        str(tmp_path / "override.yaml"),
    )
    lab = Driver("t-by-hand")
    for node in ("node1", "node2"):
        assert lab.engine.observe()[node].image == by_hand["Id"]
    checks = lab.json("validate")["checks"]
    assert {"storage.data", "login.password"} <= {
        check["id"] for check in checks if check["status"] == "passed"
    }
