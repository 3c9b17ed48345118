"""The name of an image in a registry, and the calling user's login for it."""

from __future__ import annotations

import json
import os
import re
from dataclasses import dataclass
from pathlib import Path

from labctl.base.callers import caller_account
from labctl.base.errors import UsageError
from labctl.base.text import Text

DOCKER_HUB = "docker.io"
# Names and tags as in the OCI distribution specification. The host is required: podman would guess one.
_REFERENCE = re.compile(
    r"(?P<host>[\w-]+(?:\.[\w-]+)+(?::\d+)?|[\w-]+:\d+)"
    r"(?P<path>(?:/[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*)+)"
    r"(?P<tag>:\w[\w.-]{0,127})?(?P<digest>@sha256:[0-9a-f]{64})?",
    re.ASCII,
)


@dataclass(frozen=True)
class Reference:
    """A parsed image reference. repository: includes the host.  version: ":TAG", "@DIGEST" or ""."""

    host: str
    repository: str
    version: str

    def name(self, default_tag: str) -> str:
        return self.repository + (self.version or f":{default_tag}")


def parse(text: str) -> Reference:
    """Parse a reference, and normalise it as podman does. Raises UsageError."""
    found = _REFERENCE.fullmatch(text.removeprefix("docker://"))
    if not found or found["host"].startswith("-"):
        raise UsageError(
            Text("{reference!r} is not a full image reference.", reference=text),
            fix=Text("use HOST[:PORT]/NAME[:TAG] with a lower-case NAME, e.g. registry.example.com/lab/node"),
            code="registry.invalid_reference",
        )
    host, path = _canonical(found["host"]), found["path"]
    # Docker Hub keeps its official images, such as debian, below library/.
    if host == DOCKER_HUB and path.count("/") == 1:
        path = f"/library{path}"
    return Reference(host, host + path, found["digest"] or found["tag"] or "")


def login_environment(reference: Reference) -> dict[str, str]:
    """Return the environment that makes root's podman use the sudo caller's login for this image, if any.

    The files and their order are those of containers-auth.json(5). Without one, root's own logins apply.
    """
    user = caller_account()
    if user is None or os.environ.get("REGISTRY_AUTH_FILE"):
        return {}
    for path in (
        Path(f"/run/user/{user.pw_uid}/containers/auth.json"),
        Path(f"/run/containers/{user.pw_uid}/auth.json"),
        Path(user.pw_dir, ".config/containers/auth.json"),
        Path(os.environ.get("DOCKER_CONFIG") or f"{user.pw_dir}/.docker", "config.json"),
    ):
        # A login is for a whole registry, or for a namespace in it.
        if any(f"{reference.repository}/".startswith(f"{scope}/") for scope in _scopes(path)):
            return {"REGISTRY_AUTH_FILE": str(path)}
    return {}


def _scopes(path: Path) -> list[str]:
    """Return the registries and namespaces for which a login file has credentials; [] if it is unreadable."""
    try:
        keys = [key for key, entry in json.loads(path.read_text())["auths"].items() if entry]
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return []
    scopes = []
    for key in keys:
        is_url = "://" in key  # Docker's form, such as https://index.docker.io/v1/; only its host counts
        scopes.append(_canonical(key.split("/")[2] if is_url else key))
    return scopes


def _canonical(host: str) -> str:
    return DOCKER_HUB if host == f"index.{DOCKER_HUB}" else host
