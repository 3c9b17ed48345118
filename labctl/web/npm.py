"""Downloads a pinned package from the user's npm registry. npm need not be installed.

Settings are those of npmrc(5): the registry (also per scope), its token, the proxy and the CA file. Only the
standard library is used, because the wheel's build hook runs this too.
"""

from __future__ import annotations

import base64
import hashlib
import http.client
import os
import re
import urllib.error
import urllib.request
from collections.abc import Iterable, Mapping
from pathlib import Path

from labctl.base import tls
from labctl.base.errors import HostLacks
from labctl.base.text import Text

DEFAULT_REGISTRY = "https://registry.npmjs.org/"
GLOBAL_FILES = tuple(Path(prefix, "etc/npmrc") for prefix in ("/", "/usr", "/usr/local"))
TIMEOUT_SECONDS = 20.0
MAX_BYTES = 20_000_000


def settings(homes: Iterable[Path], environment: Mapping[str, str] = os.environ) -> dict[str, str]:
    """npm's configuration: the global files, then .npmrc in each home, then npm_config_* variables."""
    variables = {
        name.lower().removeprefix("npm_config_").replace("_", "-"): value
        for name, value in environment.items()
        if name.lower().startswith("npm_config_") and value
    }
    user_files = (
        [Path(variables["userconfig"])] if "userconfig" in variables else [home / ".npmrc" for home in homes]
    )
    found = {}
    for path in (*GLOBAL_FILES, *user_files):
        try:
            lines = path.read_text(encoding="utf-8", errors="replace").splitlines()
        except OSError:
            continue
        for key, equals, value in (line.strip().partition("=") for line in lines):
            if equals and not key.startswith(("#", ";")):
                plain = value.strip().strip("\"'")
                found[key.strip()] = re.sub(r"\${(\w+)}", lambda name: environment.get(name[1], ""), plain)
    return found | variables


def download(name: str, version: str, integrity: str, config: Mapping[str, str]) -> bytes:
    """A package's tarball. integrity: "sha512-…", as in a lock file. Raises HostLacks."""
    scope, _, short = name.rpartition("/")
    registry = config.get(f"{scope}:registry") or config.get("registry") or DEFAULT_REGISTRY
    url = f"{registry.rstrip('/')}/{name}/-/{short}-{version}.tgz"
    package = f"{name}@{version}"
    try:
        data = _get(url, config)
    except (OSError, ValueError, http.client.HTTPException) as error:
        if isinstance(error, urllib.error.HTTPError):
            error.close()
        raise HostLacks(
            Text("Cannot download {package}, which the web page needs.", package=package),
            details=f"{re.sub(r'//[^/]*@', '//', url)}: {error}",
            fix=Text("set NPM_CONFIG_REGISTRY to an npm mirror, or HTTPS_PROXY to a proxy"),
            code="web.download_failed",
        ) from None
    if f"sha512-{base64.b64encode(hashlib.sha512(data).digest()).decode()}" != integrity:
        raise HostLacks(
            Text("The download of {package} does not match its pinned checksum.", package=package),
            fix=Text("set NPM_CONFIG_REGISTRY to an npm mirror, or HTTPS_PROXY to a proxy"),
            code="web.checksum_mismatch",
        )
    return data


def _get(url: str, config: Mapping[str, str]) -> bytes:
    if not url.startswith(("https://", "http://")):
        raise ValueError("not an HTTP URL")
    proxies = urllib.request.getproxies()
    if (proxy := config.get("https-proxy") or config.get("proxy")) not in (None, "", "false", "null"):
        proxies |= {"http": str(proxy), "https": str(proxy)}
    context = tls.client_context()
    if config.get("cafile"):
        context.load_verify_locations(config["cafile"])
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler(proxies), urllib.request.HTTPSHandler(context=context)
    )
    request = urllib.request.Request(url)  # noqa: S310 - the scheme is checked above
    for key, value in sorted(config.items(), key=lambda item: len(item[0])):
        prefix, _, kind = key.rpartition(":")
        scheme = {"_authToken": "Bearer", "_auth": "Basic"}.get(kind)
        if scheme and prefix and url.partition(":")[2].startswith(f"{prefix.rstrip('/')}/"):
            request.add_unredirected_header("Authorization", f"{scheme} {value}")
    with opener.open(request, timeout=TIMEOUT_SECONDS) as response:
        data: bytes = response.read(MAX_BYTES)
    return data
