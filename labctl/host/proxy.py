"""The HTTP proxy that the host uses. Its URLs may contain a password, so they are never printed or logged."""

from __future__ import annotations

import configparser
import contextlib
import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.run import run

APT_DIRECTORY = Path("/etc/apt")
DNF_CONF = Path("/etc/dnf/dnf.conf")


@dataclass(frozen=True)
class HostProxy:
    """http, https: the proxy for URLs of that scheme, or empty.  bypass: as no_proxy.

    only_packages: apt alone uses it. It may be a package cache, which refuses other requests.
    """

    http: str = field(default="", repr=False)
    https: str = field(default="", repr=False)
    bypass: str = ""
    only_packages: bool = False

    def environment(self) -> dict[str, str]:
        values = {"http_proxy": self.http, "https_proxy": self.https, "no_proxy": self.bypass}
        return {name: value for name, value in values.items() if value}


def host_proxy(environment: Mapping[str, str] = os.environ) -> HostProxy | None:
    """The proxy of the environment, or else of the package manager: sudo drops the variables."""
    return _of_environment(environment) or _of_dnf() or apt_proxy()


def _of_environment(environment: Mapping[str, str]) -> HostProxy | None:
    def variable(name: str) -> str:
        return environment.get(name) or environment.get(name.upper(), "")

    http, https = (_url(variable(name) or variable("all_proxy")) for name in ("http_proxy", "https_proxy"))
    return HostProxy(http, https, variable("no_proxy")) if http or https else None


def _of_dnf() -> HostProxy | None:
    """dnf.conf(5): proxy, proxy_username and proxy_password."""
    parser = configparser.ConfigParser(interpolation=None, strict=False)
    with contextlib.suppress(configparser.Error):
        parser.read_string(files.read(DNF_CONF))
    main: Mapping[str, str] = parser["main"] if parser.has_section("main") else {}
    url = _url(main.get("proxy", ""))
    if url and (user := main.get("proxy_username")):
        login = f"{quote(user, safe='')}:{quote(main.get('proxy_password', ''), safe='')}"
        url = url.replace("://", f"://{login}@", 1)
    return HostProxy(url, url) if url else None


def apt_proxy() -> HostProxy | None:
    """apt-transport-http(1): Acquire::http::Proxy, and its exceptions Acquire::http::Proxy::HOST."""
    named = Path(os.environ.get("APT_CONFIG", os.devnull))
    configuration = (named, APT_DIRECTORY / "apt.conf", *APT_DIRECTORY.glob("apt.conf.d/*"))
    if not any("proxy" in files.read(path).lower() for path in configuration):
        return None  # saves every `up` the start of apt-config
    try:
        dump = run(["apt-config", "dump", "--format", "%f %v%n", "Acquire"], timeout=30).stdout
    except LabError:
        return None
    settings = {key.lower(): value for key, _, value in (line.partition(" ") for line in dump.splitlines())}
    http, https = (_url(settings.get(f"acquire::{scheme}::proxy", "")) for scheme in ("http", "https"))
    direct = [
        key.rpartition("::")[2] for key, value in settings.items() if "::proxy::" in key and value == "DIRECT"
    ]
    return HostProxy(http, https, ",".join(direct), only_packages=not https) if http or https else None


def _url(value: str) -> str:
    """An HTTP proxy's URL; empty for a SOCKS proxy, and for the package managers' words for "none"."""
    value = value.strip()
    if value.lower() in ("", "direct", "false", "_none_") or '"' in value or "\n" in value:
        return ""
    url = value if "://" in value else f"http://{value}"
    return url if url.startswith(("http://", "https://")) else ""
