"""labctl image push and pull, and the repository that `up` asks: a real registry, tiny images."""

from __future__ import annotations

import contextlib
import os
import pwd
import select
import signal
import socket
import socketserver
import threading
import time

import pytest

from labctl.base.errors import BAD_FILE, FAILED, HOST_LACKS, INTERRUPTED, NOT_PERMITTED, USAGE
from labctl.base.text import Measured
from labctl.image import origin, reference, vm, vm_registry
from labctl.image.build import find_image, node_tag
from labctl.image.identity import published_tag
from labctl.image.registry import FIND_SECONDS, pull, pull_matching, push
from labctl.lab.progress import UpProgress
from labctl.lab.up.node_images import node_image
from tests.rig.driver import TIMEOUT, refused
from tests.rig.registry import LOGIN, plain_http, serving
from tests.rig.tiny_images import empty_state, small_state

pytestmark = pytest.mark.minutes(3)

MIB = 1024**2


class Link(socketserver.ThreadingTCPServer):
    """A TCP relay to the registry. It hangs after `budget` bytes, and pauses `delay` seconds per 64 KiB."""

    daemon_threads = True

    def __init__(self, registry):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = ("127.0.0.1", int(registry.address.partition(":")[2]))
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.budget, self.delay = 1024 * MIB, 0
        self.hangs, self.closed = threading.Event(), threading.Event()

    def finish_request(self, request, _):
        with contextlib.suppress(OSError), socket.create_connection(self.target) as upstream:
            while self.budget > 0:
                source = select.select([request, upstream], [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                self.budget -= len(data)
                time.sleep(self.delay * len(data) / (1 << 16))
                (upstream if source is request else request).sendall(data)
            self.hangs.set()
            self.closed.wait()


@pytest.fixture
def link(tmp_path, monkeypatch):
    with serving(tmp_path / "registry") as registry, Link(registry) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
        monkeypatch.setenv(*plain_http(tmp_path, relay.address).popitem())
        yield relay
        relay.closed.set()
        relay.shutdown()


@pytest.fixture
def repository(link):
    return f"{link.address}/lab/node"


@pytest.fixture
def host():
    with empty_state() as state:
        state.put("previous")
        yield state


def publish(repository, *layers, **options):
    """Put any image under the tag of the matching Debian image, with podman alone; returns its id."""
    with empty_state() as builder:
        image = builder.put("published", *layers, **options)
        builder.store.podman("push", image, f"{repository}:{published_tag('debian')}", timeout=TIMEOUT)
    return image


@pytest.mark.parametrize("tag", ["", ":v1"])
def test_an_image_moves_through_a_registry(host, repository, tag):
    before = host.contents()
    pushed = host.json("push", repository + tag)
    assert pushed["reference"] == repository + (tag or ":" + host.json("ls")["tags"]["debian"])
    assert host.contents() == before
    with empty_state() as other:
        pulled = other.json("pull", LABCTL_IMAGE_REPOSITORY=repository + tag)
        assert (pulled["id"], pulled["reference"]) == (host.current(), pushed["reference"])
        assert other.contents()["images"] == before["images"]


def test_the_listed_digest_pins_a_pulled_image(host, repository):
    host.json("push", repository)
    with empty_state() as first, empty_state() as second:
        first.json("pull", repository)
        [listed] = first.json("ls")["images"]
        assert second.json("pull", f"{repository}@{listed['digest']}")["id"] == host.current()


@pytest.mark.parametrize("published", [True, False])
def test_the_kernel_layer_comes_from_the_repository_if_it_is_there(host, repository, monkeypatch, published):
    image = find_image("debian", store=host.store)
    with host.store.locked(print):
        text = f"FROM {image.id}\nLABEL {vm.LAYER_LABEL}={vm.layer_inputs(image)}\n"
        host.store.build(vm.vm_tag("debian"), text, timeout=TIMEOUT, on_line=print).required()
    pushed = host.json("push", repository, "--mode", "vm" if published else "container")
    assert bool(pushed["vm_reference"]) == published
    monkeypatch.setenv("LABCTL_IMAGE_REPOSITORY", repository)
    with empty_state() as other:
        other.json("pull", repository)
        vm_registry.pull_layer(image, other.store, print)
        assert vm.has_layer(image, other.store) == published
        assert not [
            name for listed in other.json("ls")["images"] for name in listed["names"] if ":debian-" in name
        ]


def test_an_image_in_the_format_of_a_build_can_be_saved_after_a_pull(host, repository, tmp_path):
    """The action does that. It rules out zstd in the registry: podman 4.3 cannot save such an image."""
    layout = f"oci:{tmp_path / 'layout'}"
    host.store.podman("push", host.current(), layout, timeout=TIMEOUT)
    with empty_state() as builder, empty_state() as other:
        image = builder.store.copy_in(layout, timeout=TIMEOUT)
        builder.store.podman("tag", image, node_tag("debian"), timeout=TIMEOUT)
        builder.json("push", repository)
        assert other.json("pull", repository)["id"] == image
        other.json("save", tmp_path / "node.tar.zst")
    assert host.json("load", tmp_path / "node.tar.zst")["family"] == "debian"


def test_an_image_can_be_pinned_by_digest(host, repository, tmp_path):
    file = tmp_path / "digest"
    host.store.podman("push", f"--digestfile={file}", host.current(), f"{repository}:v1", timeout=TIMEOUT)
    pinned = f"{repository}@{file.read_text()}"
    with empty_state() as other:
        refused(other.image("pull", pinned, "--family", "centos"), BAD_FILE, "debian", "centos")
        assert not other.contents()["layers"]
        assert other.json("pull", pinned)["id"] == other.current() == host.current()
    refused(host.image("push", pinned), USAGE)


def test_up_takes_the_published_image_and_asks_only_once(link, repository, monkeypatch):
    image = publish(repository)
    monkeypatch.setenv("LABCTL_IMAGE_REPOSITORY", repository)
    with empty_state() as new:
        assert node_image("debian", new.store, UpProgress(print)).id == image
        budget = link.budget
        assert node_image("debian", new.store, UpProgress(print)).id == image
        assert link.budget == budget


@pytest.mark.parametrize("fault", ["not published", "other inputs", "hangs"])
def test_up_is_told_to_build_if_the_repository_does_not_help(link, repository, monkeypatch, fault):
    monkeypatch.setenv("LABCTL_IMAGE_REPOSITORY", repository)
    if fault == "other inputs":
        publish(repository, labels={"inputs": "older"})
    if fault == "hangs":
        monkeypatch.setenv("LABCTL_IMAGE_TIMEOUT", "2")
        link.budget = 0
    said = []
    with empty_state() as new:
        assert pull_matching("debian", new.store, said.append) is None
        assert not new.contents()["layers"]
    [reason] = [line for line in said if not isinstance(line, Measured)]
    assert link.address in reason


@pytest.mark.parametrize(
    "options", [{"machine": "s390x"}, {"labels": {"inputs": "older"}}, {"labels": {"family": None}}]
)
def test_an_unusable_image_is_removed_again(host, repository, options):
    publish(repository, **options)
    before = host.contents()
    refused(host.image("pull", repository), BAD_FILE, repository, fix="build")
    assert host.contents() == before


def test_a_refused_image_stays_if_the_store_had_it(host, repository):
    """An older lab may run on it."""
    assert publish(repository, labels={"inputs": "old"}) == host.put("published", labels={"inputs": "old"})
    host.put("newer")
    before = host.contents()
    refused(host.image("pull", repository), BAD_FILE)
    assert host.contents() == before


def test_a_missing_image_and_a_closed_port(host, repository):
    refused(host.image("pull", repository), FAILED, repository, fix="build")
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        closed = f"127.0.0.1:{unused.getsockname()[1]}/node"
        refused(host.image("pull", closed), FAILED, "connection refused", fix="address")


@pytest.mark.parametrize("budget", [0, MIB], ids=["at once", "half-way"])
@pytest.mark.parametrize("verb", ["pull", "push"])
def test_a_registry_that_hangs(host, link, repository, verb, budget):
    publish(repository, {"data": os.urandom(2 * MIB)})
    host.put("local", {"data": os.urandom(2 * MIB)})
    before, link.budget = host.contents(), budget
    result = host.image(verb, repository, LABCTL_IMAGE_TIMEOUT="3")
    refused(result, FAILED, link.address, fix="LABCTL_IMAGE_TIMEOUT")
    assert host.contents() == before


def test_a_slow_pull_outlasts_the_timeout_and_reports_bytes(host, link, repository, monkeypatch):
    image, said = publish(repository, {"data": os.urandom(4 * MIB)}), []
    monkeypatch.setenv("LABCTL_IMAGE_TIMEOUT", "5")
    link.delay = 0.125  # 8 s in all
    assert pull("debian", repository, host.store, said.append)[0].id == image
    assert any(MIB < step.done < step.total == pytest.approx(4 * MIB, rel=0.05) for step in said)


def test_a_download_from_the_origin_may_take_longer_than_the_search_for_it(link, repository, monkeypatch):
    image = publish(repository, {"data": os.urandom(4 * MIB)})
    monkeypatch.delenv("LABCTL_IMAGE_REPOSITORY")
    monkeypatch.setattr(origin, "image_repository", lambda: repository)
    link.delay = (FIND_SECONDS + 3) / 64
    with empty_state() as new:
        assert pull_matching("debian", new.store, print).id == image


@pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, INTERRUPTED), (signal.SIGKILL, -9)])
@pytest.mark.parametrize("verb", ["pull", "push"])
def test_an_interrupted_transfer_leaves_nothing(host, link, verb, number, code):
    repository = f"{link.address}/node"
    publish(repository, {"data": os.urandom(2 * MIB)})
    host.put("local", {"data": os.urandom(2 * MIB)})
    before, link.budget = host.contents(), MIB
    call = host.begin(verb, repository)
    assert link.hangs.wait(TIMEOUT), call.said
    call.signal(number)
    assert call.end() == code
    host.await_contents(before)


def test_a_full_disk_during_pull(repository):
    publish(repository, {"data": b"x" * 16 * MIB})
    with small_state(8) as small:
        small.put("previous")
        before = small.contents()
        refused(small.image("pull", repository), HOST_LACKS, str(small.root), fix="image prune")
        assert small.contents() == before


@pytest.mark.parametrize("file", [".config/containers/auth.json", ".docker/config.json"])
def test_a_registry_that_wants_a_login_takes_that_of_sudos_caller(host, tmp_path, monkeypatch, file):
    for name in ("REGISTRY_AUTH_FILE", "DOCKER_CONFIG"):
        monkeypatch.delenv(name, raising=False)
    with serving(tmp_path / "registry", login=True) as registry, empty_state() as other:
        monkeypatch.setenv(*registry.env.popitem())
        repository, before = f"{registry.address}/node", host.contents()
        for verb in ("push", "pull"):
            refused(host.image(verb, repository), NOT_PERMITTED, fix=f"podman login {registry.address}")
        assert host.contents() == before

        login = ("login", f"--authfile={tmp_path / file}", "--username", LOGIN[0], "--password", LOGIN[1])
        host.store.podman(*login, "--tls-verify=false", registry.address, timeout=TIMEOUT)
        user = pwd.struct_passwd(("kim", "x", 61234, 61234, "", str(tmp_path), "/bin/sh"))
        monkeypatch.setattr(reference, "caller_account", lambda: user)
        push("debian", repository, host.store, print)
        assert pull("debian", repository, other.store, print)[0].id == host.current()
