"""A real container registry (CNCF Distribution) on 127.0.0.1, for the duration of a test."""

from __future__ import annotations

import contextlib
import json
import re
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.host import packages
from labctl.image.base_image import from_packages
from labctl.image.store import ImageStore
from labctl.labfile.family import Family

PACKAGES = {"dnf": "docker-distribution", "zypper": "distribution-registry"}
LOGIN = ("learner", "secret")
HTPASSWD = "learner:$2b$04$Dry3amayvF2FlrVzTioIFeztOpI3hjarJ30q04ll710x2zj54B8UO\n"  # bcrypt of LOGIN


@dataclass(frozen=True)
class Registry:
    """address: 127.0.0.1:PORT.  env: lets podman use plain HTTP for it.  log: has a line per request."""

    address: str
    env: dict[str, str]
    log: Path


@contextlib.contextmanager
def serving(directory: Path, *, login: bool = False) -> Iterator[Registry]:
    """Run a registry that keeps its data in this directory. login: admit LOGIN only."""
    directory.mkdir(parents=True, exist_ok=True)
    config, log = directory / "config.yml", directory / "log"
    settings = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": str(directory / "data")}},
        "http": {"addr": "127.0.0.1:0"},
    }
    if login:
        (directory / "htpasswd").write_text(HTPASSWD)
        settings["auth"] = {"htpasswd": {"realm": "tests", "path": str(directory / "htpasswd")}}
    config.write_text(json.dumps(settings))
    log.write_text("")
    # It reads every REGISTRY_* variable as a setting, podman's REGISTRY_AUTH_FILE too.
    clean = ("env", "--ignore-environment", "OTEL_TRACES_EXPORTER=none")
    process = spawn(["setpriv", "--pdeathsig", "KILL", *clean, _program(), "serve", config], log_file=log)
    try:
        address = wait_until(
            "the registry to listen",
            lambda: re.search(r"listening on (127\.0\.0\.1:\d+)", log.read_text()),
            timeout=60,
            every=0.02,
            last_seen=log.read_text,
        )[1]
        yield Registry(address, plain_http(directory, address), log)
    finally:
        process.kill()
        process.wait(timeout=30)


@contextlib.contextmanager
def serving_base(family: Family, directory: Path) -> Iterator[dict[str, str]]:
    """Serve a bare Debian in place of the family's base. Yields the environment in which podman pulls it."""
    scratch = ImageStore(directory / "store")
    scratch.prepare()
    bare = from_packages(scratch, family, family.base_from_packages.suite, lambda _: None, bare=True)
    host, _, name = family.base.partition("/")
    with serving(directory / "registry") as registry:
        target = f"{registry.address}/{name}"
        scratch.podman("push", "--tls-verify=false", bare.reference, target, timeout=600)
        conf = directory / "registries.conf"
        conf.write_text(
            f'[[registry]]\nprefix = "{host}"\nlocation = "{registry.address}"\ninsecure = true\n'
        )
        yield {"CONTAINERS_REGISTRIES_CONF": str(conf)}


def plain_http(directory: Path, *addresses: str) -> dict[str, str]:
    """The environment in which podman reaches these addresses without TLS (containers-registries.conf(5))."""
    conf = directory / "registries.conf"
    conf.write_text(
        "".join(f'[[registry]]\nlocation = "{address}"\ninsecure = true\n' for address in addresses)
    )
    return {"CONTAINERS_REGISTRIES_CONF": str(conf)}


def _program() -> Path:
    """The registry's binary, fetched if it is missing.

    Installing Debian's package would start a service on port 5000 of every interface, so the binary is
    unpacked into the virtual environment instead. Other distributions start no service on installation.
    """
    if package := PACKAGES.get(packages.manager()):
        if not packages.find_program("registry"):
            packages.install([package], on_line=print)
        return packages.find_program("registry")
    if installed := packages.find_program("docker-registry"):
        return installed
    unpacked = Path(sys.prefix, "bin", "docker-registry")
    if not unpacked.exists():
        if refresh := packages.refresh_command("apt", packages.install_command("apt", ["docker-registry"])):
            run(refresh, timeout=600)
        with tempfile.TemporaryDirectory(dir=sys.prefix) as name:
            run(["apt-get", "download", "docker-registry"], timeout=600, cwd=Path(name))
            run(["dpkg-deb", "--extract", *Path(name).glob("*.deb"), name], timeout=120)
            Path(name, "usr/bin/docker-registry").replace(unpacked)
    return unpacked
