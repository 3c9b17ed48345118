"""A clone from GitHub takes the image that its origin has published: tiny images, TLS and tokens."""

from __future__ import annotations

import pwd
import socket

import pytest

from labctl.base import revision
from labctl.base.text import Measured
from labctl.image import reference
from labctl.image.registry import REPOSITORY, TIMEOUT, pull_matching
from labctl.lab.progress import UpProgress
from labctl.lab.up.node_images import node_image
from tests.rig.registry import clone_of, instead_of_github, serving_as_github, write_login
from tests.rig.tiny_images import empty_state

pytestmark = pytest.mark.minutes(1)

NAME = "kim/labctl/node"
PUBLISHED = f"ghcr.io/{NAME}"


@pytest.fixture(scope="module")
def github(tmp_path_factory):
    """The registry, its token server, and the id of the Debian image that was pushed to it."""
    directory = tmp_path_factory.mktemp("github")
    with serving_as_github(directory) as (registry, tokens), empty_state() as runner:
        image = runner.put("published")
        login = write_login(directory / "auth.json", registry.address)
        runner.json("push", f"{registry.address}/{NAME}", REGISTRY_AUTH_FILE=str(login), **registry.env)
        yield registry, tokens, image


@pytest.fixture
def laptop(github, tmp_path, monkeypatch):
    """An empty state directory, and a clone of kim's repository, whose package is public."""
    registry, tokens, _ = github
    tokens.public = {NAME}
    for name in (REPOSITORY, "REGISTRY_AUTH_FILE", "DOCKER_CONFIG"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv(TIMEOUT, "300")  # for a busy machine
    for name, value in registry.env.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setattr(revision, "PACKAGE", clone_of("git@github.com:Kim/labctl.git", tmp_path) / "labctl")
    with empty_state() as state:
        yield state


def falls_back(laptop, family="debian"):
    """Asserts that the image is left to the build; returns the reason."""
    said = []
    assert pull_matching(family, laptop.store, said.append, pytest.fail) is None
    assert not laptop.contents()["layers"]
    announcement, reason = [line for line in said if not isinstance(line, Measured)]
    assert PUBLISHED in announcement
    return reason


@pytest.mark.parametrize("family", ["debian", "auto"])
def test_up_takes_the_published_image_and_says_so(laptop, github, family):
    said = []
    progress = UpProgress(said.append)
    assert node_image(family, laptop.store, progress).id == github[2] == laptop.current()
    [note] = progress.notes
    for line in (said[0], note):
        assert PUBLISHED in line
        assert f"{REPOSITORY}=none" in line

    requests, again = github[0].log.read_text().count("/manifests/"), UpProgress(pytest.fail)
    node_image(family, laptop.store, again)
    assert (github[0].log.read_text().count("/manifests/"), again.notes) == (requests, [])


@pytest.mark.parametrize("value", ["none", "None", ""])
def test_the_opt_out(laptop, monkeypatch, value):
    monkeypatch.setenv(REPOSITORY, value)
    assert pull_matching("debian", laptop.store, pytest.fail) is None
    assert not laptop.store.root.exists()


def test_a_configured_repository_is_the_only_one(laptop, github, monkeypatch):
    monkeypatch.setenv(REPOSITORY, f"{github[0].address}/lee/node")
    assert pull_matching("debian", laptop.store, print) is None


def test_an_image_that_is_not_published(laptop):
    assert f"{PUBLISHED}:alma9-" in falls_back(laptop, "alma9")


def test_a_private_package(laptop, github):
    github[1].public.clear()
    assert "login" in falls_back(laptop)


def test_a_certificate_that_the_host_does_not_trust(laptop, monkeypatch):
    monkeypatch.delenv("SSL_CERT_FILE")
    assert "certificate" in falls_back(laptop)


def test_a_network_that_drops_the_request_does_not_get_the_usual_timeout(laptop, tmp_path, monkeypatch):
    monkeypatch.delenv(TIMEOUT)
    monkeypatch.setattr("labctl.image.registry.IDLE_SECONDS", 86400)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        monkeypatch.setenv(*instead_of_github(tmp_path, f"127.0.0.1:{silent.getsockname()[1]}").popitem())
        assert "not responding" in falls_back(laptop)


@pytest.mark.parametrize(("is_public", "login"), [(False, {}), (True, {"password": "expired"})])
def test_the_callers_login_opens_a_private_package_and_blocks_no_public_one(
    laptop, github, tmp_path, monkeypatch, *, is_public, login
):
    registry, tokens, image = github
    tokens.public = {NAME} if is_public else set()
    write_login(tmp_path / ".docker/config.json", "ghcr.io", registry.address, **login)
    user = pwd.struct_passwd(("kim", "x", 61234, 61234, "", str(tmp_path), "/bin/sh"))
    monkeypatch.setattr(reference, "caller_account", lambda: user)
    assert pull_matching("debian", laptop.store, print).id == image
