"""A real container registry (CNCF Distribution) on 127.0.0.1, for the duration of a test."""

from __future__ import annotations

import base64
import contextlib
import json
import re
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.host import packages
from labctl.image.base_image import from_packages
from labctl.image.store import ImageStore
from labctl.labfile.family import Family
from tests.rig.certificate import loopback_certificate
from tests.rig.token_server import TokenServer

PACKAGES = {"dnf": "docker-distribution", "zypper": "distribution-registry"}
LOGIN = ("learner", "secret")
HTPASSWD = "learner:$2b$04$Dry3amayvF2FlrVzTioIFeztOpI3hjarJ30q04ll710x2zj54B8UO\n"  # bcrypt of LOGIN


@dataclass(frozen=True)
class Registry:
    """address: 127.0.0.1:PORT.  env: lets podman reach it.  log: has a line per request."""

    address: str
    env: dict[str, str]
    log: Path


@contextlib.contextmanager
def serving(directory: Path, *, login: bool = False, prefix: Sequence[str] = ()) -> Iterator[Registry]:
    """Run a registry with its data in this directory. login: admit LOGIN only.  prefix: e.g. of nsenter."""
    directory.mkdir(parents=True, exist_ok=True)
    settings = {}
    if login:
        (directory / "htpasswd").write_text(HTPASSWD)
        settings["auth"] = {"htpasswd": {"realm": "tests", "path": str(directory / "htpasswd")}}
    with _running(directory, settings, prefix) as address:
        yield Registry(address, plain_http(directory, address), directory / "log")


@contextlib.contextmanager
def serving_as_github(directory: Path) -> Iterator[tuple[Registry, TokenServer]]:
    """Run a registry with TLS and tokens. In its env, podman trusts it and takes it for ghcr.io."""
    directory.mkdir(parents=True, exist_ok=True)
    certificate, key = loopback_certificate(directory)
    tokens = TokenServer(certificate, key, LOGIN)
    http = {"addr": "127.0.0.1:0", "tls": {"certificate": str(certificate), "key": str(key)}}
    with tokens.running() as token, _running(directory, {"http": http, "auth": {"token": token}}) as address:
        env = {**instead_of_github(directory, address), "SSL_CERT_FILE": str(certificate)}
        yield Registry(address, env, directory / "log"), tokens


def instead_of_github(directory: Path, address: str) -> dict[str, str]:
    """The environment in which podman pulls from this address instead of ghcr.io."""
    conf = directory / "registries.conf"
    conf.write_text(f'[[registry]]\nprefix = "ghcr.io"\nlocation = "{address}"\n')
    return {"CONTAINERS_REGISTRIES_CONF": str(conf)}


def clone_of(url: str, top: Path) -> Path:
    """Make a directory look like a clone of labctl with this origin. Nothing is fetched."""
    (top / "Containerfile.node").touch()
    run(["git", "init", "--quiet", top], timeout=60)
    run(["git", f"--git-dir={top / '.git'}", "remote", "add", "origin", url], timeout=60)
    return top


def write_login(path: Path, *hosts: str, password: str = LOGIN[1]) -> Path:
    """Write a file of containers-auth.json(5)."""
    entry = {"auth": base64.b64encode(f"{LOGIN[0]}:{password}".encode()).decode()}
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"auths": dict.fromkeys(hosts, entry)}))
    return path


@contextlib.contextmanager
def _running(directory: Path, settings: dict[str, Any], prefix: Sequence[str] = ()) -> Iterator[str]:
    """Yields the registry's address."""
    config, log = directory / "config.yml", directory / "log"
    storage = {"filesystem": {"rootdirectory": str(directory / "data")}}
    usual = {"version": "0.1", "storage": storage, "http": {"addr": "127.0.0.1:0"}}
    config.write_text(json.dumps(usual | settings))
    log.write_text("")
    # It reads every REGISTRY_* variable as a setting, podman's REGISTRY_AUTH_FILE too.
    clean = ("env", "--ignore-environment", "OTEL_TRACES_EXPORTER=none")
    argv = [*prefix, "setpriv", "--pdeathsig", "KILL", *clean, _program(), "serve", config]
    process = spawn(argv, log_file=log)
    try:
        yield wait_until(
            "the registry to listen",
            lambda: re.search(r"listening on (127\.0\.0\.1:\d+)", log.read_text()),
            timeout=60,
            every=0.02,
            last_seen=log.read_text,
        )[1]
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
