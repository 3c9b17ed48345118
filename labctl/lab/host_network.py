"""Gives the nodes the host's proxy, search domains and certificate authorities, and the chosen mirror.

A new node gets them with its other files. Every `up` and restore brings the existing nodes up to date.
Services get neither proxy nor search domains, so the cluster never mistakes a company's server for a node.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from pathlib import Path

from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.bubble import start as bubble
from labctl.host.authorities import HostAuthorities, host_authorities
from labctl.host.mirror import enterprise_linux_mirror, mirror_sources
from labctl.host.proxy import HostProxy, host_proxy
from labctl.host.search_domains import search_domains
from labctl.lab.transport import NETWORK_PROFILE
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, File

PROXY_PORT = 13128
DIGESTS_FILE = StoredFile(lambda document: dict(document["digests"]))
UPDATE_SECONDS = 120
VARIABLES = "http_proxy https_proxy no_proxy HTTP_PROXY HTTPS_PROXY NO_PROXY"
# Not all programs understand a subnet in no_proxy. The relay connects their requests directly.
PROFILE = """\
# labctl: the host's proxy. The names and addresses in /etc/hosts are exempt.
if [ -z "${{http_proxy-}}${{https_proxy-}}" ]; then
    http_proxy={url} https_proxy={url}
    no_proxy=$(awk '{{ sub(/#.*/, ""); for (i = 1; i <= NF; i++) printf "%s,", $i }}' /etc/hosts){subnets}
    HTTP_PROXY=$http_proxy HTTPS_PROXY=$https_proxy NO_PROXY=$no_proxy
    export {variables}
fi
"""
# LOCALDOMAIN (resolv.conf(5)) is set instead of editing resolv.conf, which belongs to the user and to
# NetworkManager.
SEARCH = """\
# labctl: the host's search domains, unless the node has its own.
grep -Eqs '^(search|domain)[[:space:]]+[^.[:space:]]' /etc/resolv.conf || export LOCALDOMAIN='{domains}'
"""
APT_PROXY = """\
// labctl: the host's proxy, which takes one request per connection.
Acquire::http::Proxy "{url}";
Acquire::https::Proxy "{url}";
Acquire::http::Pipeline-Depth "0";
"""
# dnf's repositories are in files of the distribution, so a running node edits them when this file changes.
DNF_MIRROR = "/etc/dnf/labctl-mirror"
SAVE_DNF_MIRROR = f'url=$(cat {DNF_MIRROR}) && . /usr/lib/labctl/family.sh && save_mirror "$url"'


@dataclass(frozen=True)
class TrustStore:
    """A distribution's CA store.

    anchor: the file for added authorities.  update: the program that generates the file `bundle`.
    """

    anchor: str
    bundle: str
    update: str


DEBIAN = TrustStore(
    "/usr/local/share/ca-certificates/labctl-host.crt",
    "/etc/ssl/certs/ca-certificates.crt",
    "update-ca-certificates",
)
RED_HAT = TrustStore(
    "/etc/pki/ca-trust/source/anchors/labctl-host.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "update-ca-trust",
)


class HostNetwork:
    """The host's current settings for one lab. An isolated lab gets none. Raises UsageError."""

    def __init__(self, lab: LabSpec, paths: LabPaths) -> None:
        self._lab, self._paths = lab, paths
        self._proxy: HostProxy | None = None if lab.isolated else host_proxy()
        self._authorities: HostAuthorities | None = None if lab.isolated else host_authorities()
        self._domains = [] if lab.isolated else search_domains()
        self._mirrors = {node.name: {} if lab.isolated else self._mirror_contents(node) for node in lab.nodes}

    def _trust_store(self, node: NodeSpec) -> TrustStore:
        return DEBIAN if self._lab.family_of(node).suite else RED_HAT

    def _mirror_contents(self, node: NodeSpec) -> dict[str, str]:
        """Return the files that make the node use the user's package mirror; none if there is no mirror."""
        # `suite` is the Debian code name, or "". A plain node runs the user's image, whose dnf is left alone.
        suite = node.suite if node.is_plain else self._lab.family_of(node).suite
        if suite and (sources := mirror_sources(suite)):
            return {
                "/etc/apt/sources.list": "\n".join(sources) + "\n",
                "/etc/apt/sources.list.d/debian.sources": "",  # disables the default sources
            }
        if not suite and not node.is_plain and (url := enterprise_linux_mirror()):
            return {DNF_MIRROR: f"{url}\n"}
        return {}

    def for_new_node(self, node: NodeSpec) -> list[File]:
        """Return a new node's proxy, search domain, CA and mirror files, and record them for update().

        They include the host's CA bundle, because generating one would take the node a second.
        """
        wanted = self._contents(node)
        wanted.pop(DNF_MIRROR, None)  # update() installs it, because a running node must apply it
        self._save_digests(node, wanted)
        bundle_path = self._trust_store(node).bundle
        # labctl must not write into a volume that the lab file mounts.
        if self._authorities and not _is_mounted(node, bundle_path):
            wanted[bundle_path] = self._authorities.bundle
        return [_file(path, text) for path, text in wanted.items()]

    def update(self, node: NodeSpec, engine: Engine) -> None:
        """Bring a running node's proxy, search domain, CA and package mirror files up to date.

        Changes are detected by the digests that the host has recorded for the node's files.
        """
        wanted = self._contents(node)
        installed_digests = DIGESTS_FILE.read_unless_damaged(self._digests_file(node)) or {}
        changed = {
            path: text for path, text in wanted.items() if installed_digests.get(path) != _digest(text)
        }
        for path in installed_digests:
            is_mirror = "/sources.list" in path  # a node keeps its mirror, because it has no other sources
            if path not in wanted and not is_mirror:
                changed[path] = ""  # an obsolete file is emptied
        if not changed:
            return
        access = engine.node(node.name)
        access.put([_file(path, text) for path, text in changed.items()])
        if self._trust_store(node).anchor in changed:  # regenerate the CA bundle
            access.run([self._trust_store(node).update], timeout=UPDATE_SECONDS, check=False)
        if changed.get(DNF_MIRROR):  # write the mirror's URL into dnf's repository files
            access.run(["sh", "-c", SAVE_DNF_MIRROR], timeout=UPDATE_SECONDS)
        self._save_digests(node, wanted)

    def configure_relay(self) -> None:
        """Pass the host's proxy settings to the relay, which forwards the nodes' requests to that proxy."""
        # If the relay has a log, the host had a proxy earlier, and the relay must learn that it is gone.
        needs_relay = self._proxy or (self._paths.logs / "proxy.log").exists()
        if not needs_relay:
            return
        namespaces = bubble.find(self._paths)
        if namespaces is None:  # the lab is off
            return
        from labctl.bubble import proxy  # imports asyncio, which most hosts do not need

        # The relay serves only the networks that may have outbound traffic.
        subnets = [str(network.subnet) for network in self._lab.networks]
        clients = [str(network.subnet) for network in self._lab.networks if not network.internal]
        settings = proxy.RelaySettings(self._proxy or HostProxy(), subnets, clients)
        proxy.configure(self._paths, namespaces, settings, PROXY_PORT)

    def _contents(self, node: NodeSpec) -> dict[str, str]:
        """Return the node's proxy, search domain, CA and package mirror files: their contents by path.

        Files inside a volume of the lab file are omitted, because they belong to the user.
        """
        contents = self._proxy_contents(node)
        if self._domains:
            search = SEARCH.format(domains=" ".join(self._domains))
            contents[NETWORK_PROFILE] = contents.get(NETWORK_PROFILE, "") + search
        if self._authorities:
            contents[self._trust_store(node).anchor] = self._authorities.added
        contents |= self._mirrors[node.name]
        return {path: text for path, text in contents.items() if not _is_mounted(node, path)}

    def _proxy_contents(self, node: NodeSpec) -> dict[str, str]:
        """Return the node's proxy files by path; none if it has its own proxy or no outbound network."""
        networks = (self._lab.network(nic.network) for nic in node.interfaces)
        outbound = next((network for network in networks if not network.internal), None)
        sets_proxy_itself = any(
            name.lower() in ("http_proxy", "https_proxy") for name in node.extras.environment
        )
        if self._proxy is None or outbound is None or sets_proxy_itself:
            return {}
        # The nodes use the lab's relay on the bridge's address, which forwards to the host's proxy.
        url = f"http://{outbound.bridge}:{PROXY_PORT}"
        contents = {}
        uses_apt = self._trust_store(node) is DEBIAN
        if uses_apt:
            contents["/etc/apt/apt.conf.d/99zz-labctl-proxy"] = APT_PROXY.format(url=url)
        # Set the variables for shells and sudo too, unless the host uses its proxy only for apt.
        if not self._proxy.only_packages:
            subnets = ",".join(str(network.subnet) for network in self._lab.networks)
            contents[NETWORK_PROFILE] = PROFILE.format(url=url, subnets=subnets, variables=VARIABLES)
            contents["/etc/sudoers.d/labctl-proxy"] = f'Defaults env_keep += "{VARIABLES}"\n'
        return contents

    def _digests_file(self, node: NodeSpec) -> Path:
        """Return the path of the file with the digests of the files that the node was given.

        Snapshots include it, so it matches the node's files after a restore.
        """
        return self._paths.conf / f"host-files-{node.name}.json"

    def _save_digests(self, node: NodeSpec, contents: dict[str, str]) -> None:
        digests = {path: _digest(text) for path, text in contents.items()}
        self._paths.conf.mkdir(mode=0o700, exist_ok=True)  # `up` repairs a running lab that has lost it
        DIGESTS_FILE.write(self._digests_file(node), {"digests": digests})


def _is_mounted(node: NodeSpec, path: str) -> bool:
    """Whether the path is in a volume of the lab file, where labctl must not write."""
    return any(Path(path).is_relative_to(volume.target) for volume in node.extras.volumes)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _file(path: str, text: str) -> File:
    return File(path, text.encode(), mode=0o440 if "/sudoers.d/" in path else 0o644)
