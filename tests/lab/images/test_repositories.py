"""The test of a family's repositories, with the real podman and package manager."""

import socket

import pytest

from labctl.base.paths import image_store
from labctl.image import auto_order, base_image
from labctl.image.store import ImageStore
from labctl.labfile.family import load_family
from tests.rig.errors import raises_code

APT = (
    "echo 'deb {url} gone main' >/gone.list && apt-get update -e any -o Acquire::Retries=0"
    " -o Dir::Etc::SourceList=/gone.list -o Dir::Etc::SourceParts=-"
)
DNF = "dnf makecache --repofrompath=gone,{url} --repo=gone --setopt=*.skip_if_unavailable=0"


@pytest.fixture
def require(image):
    store = ImageStore(image_store())

    def call(command):
        family = load_family("centos").model_copy(update={"repository_test": command})
        base_image.require_repositories(store, family, base_image.BaseImage(image, "local"), print)

    with store.locked(print):
        before = store.podman("images", "--all", "--quiet", timeout=60).stdout
        yield call
        assert store.podman("images", "--all", "--quiet", timeout=60).stdout == before


def test_a_repository_that_is_gone_is_found_before_the_build(require):
    with socket.socket() as closed, raises_code(auto_order.WITHDRAWN):
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}/"
        require(f"if [ -x /usr/bin/dnf ]; then {DNF}; else {APT}; fi".format(url=url))


@pytest.mark.parametrize("command", ["true", "no-such-program"])
def test_any_other_result_lets_the_build_start_and_leaves_no_image(require, command):
    assert require(command) is None
