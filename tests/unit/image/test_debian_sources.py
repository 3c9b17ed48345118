"""The repositories of a base image, with the real apt and a mirror on 127.0.0.1."""

import hashlib
import shutil

import pytest

from labctl.base.run import run
from labctl.host.mirror import VARIABLE
from labctl.image import debian_sources
from labctl.image.debian_sources import base_sources
from tests.rig.enterprise_linux import PackageServer

pytestmark = pytest.mark.skipif(not shutil.which("apt-get"), reason="needs apt")

SUITE = "bookworm"
OF_DEBIAN = [SUITE, f"{SUITE}-updates", f"{SUITE}-backports", f"{SUITE}-proposed-updates"]
PACKAGES = b"Package: one\nVersion: 1\nArchitecture: all\nFilename: one.deb\nSize: 1\n"


def publish(directory, release):
    index = directory / "dists" / release / "main/binary-all/Packages"
    index.parent.mkdir(parents=True)
    index.write_bytes(PACKAGES)
    (index.parents[2] / "InRelease").write_text(
        f"Origin: Debian\nCodename: {release}\nComponents: main\nArchitectures: all\n"
        f"Date: Sat, 01 Jan 2022 00:00:00 UTC\n"
        f"SHA256:\n {hashlib.sha256(PACKAGES).hexdigest()} {len(PACKAGES)} main/binary-all/Packages\n"
    )
    shutil.copy(index.parents[2] / "InRelease", index.parents[2] / "Release")


@pytest.fixture
def mirror(tmp_path, monkeypatch):
    for release in OF_DEBIAN:
        publish(tmp_path / "debian", release)
    for directory in ("security", "own-security"):
        publish(tmp_path / directory, f"{SUITE}-security")
    with PackageServer(tmp_path).running() as server:
        monkeypatch.setattr(debian_sources, "SECURITY_MIRROR", f"{server.url}/security")
        yield server


@pytest.fixture
def host_uses(mirror, tmp_path, monkeypatch):
    """Makes this a host of SUITE, whose apt has fetched the lists of these sources."""
    monkeypatch.setattr("platform.freedesktop_os_release", lambda: {"VERSION_CODENAME": SUITE})
    monkeypatch.delenv(VARIABLE, raising=False)
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    for directory in ("etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}";\nAPT::Sandbox::User "root";\n')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))

    def configure(*sources):
        lines = [f"deb [trusted=yes arch=all] {source} main\n" for source in sources]
        (tmp_path / "etc/apt/sources.list").write_text("".join(lines))
        run(["apt-get", "update", "-o", "Acquire::Languages=none"], timeout=120)

    return configure


@pytest.mark.parametrize("releases", [[SUITE], OF_DEBIAN])
def test_a_base_has_the_release_with_its_updates_and_security_updates(host_uses, mirror, releases):
    host_uses(*(f"{mirror.url}/debian {release}" for release in releases))
    assert base_sources(SUITE, pytest.fail) == [
        f"deb {mirror.url}/debian {SUITE} main",
        f"deb {mirror.url}/debian {SUITE}-updates main",
        f"deb {mirror.url}/security {SUITE}-security main",
    ]


def test_the_hosts_own_security_mirror_is_kept(host_uses, mirror):
    host_uses(f"{mirror.url}/debian {SUITE}", f"{mirror.url}/own-security {SUITE}-security")
    assert f"deb {mirror.url}/own-security {SUITE}-security main" in base_sources(SUITE, pytest.fail)


def test_a_repository_that_is_not_reachable_is_named_and_left_out(host_uses, mirror):
    host_uses(f"{mirror.url}/debian {SUITE}")
    mirror.missing.append("/security/")
    said = []
    assert [line.split()[2] for line in base_sources(SUITE, said.append)] == [SUITE, f"{SUITE}-updates"]
    assert [f"{SUITE}-security" in message for message in said] == [True]


def test_mmdebstrap_chooses_if_the_host_has_no_mirror_that_a_node_can_use(host_uses, mirror, tmp_path):
    host_uses(f"{mirror.url}/debian {SUITE}")
    assert base_sources("trixie", pytest.fail) == []
    host_uses(f"file:{tmp_path}/debian {SUITE}", f"{mirror.url}/security {SUITE}-security")
    assert base_sources(SUITE, pytest.fail) == []


def test_the_mirror_that_the_user_names_replaces_all_others(host_uses, mirror, monkeypatch):
    host_uses(f"{mirror.url}/debian {SUITE}")
    monkeypatch.setenv(VARIABLE, "http://m.test/debian")
    assert base_sources(SUITE, pytest.fail) == [f"deb http://m.test/debian {SUITE} main"]
