"""Derives a bubble's settings and its podman configuration from the lab model."""

from __future__ import annotations

import json
import os
from pathlib import Path

import labctl
from labctl.base import files
from labctl.base.callers import callers
from labctl.base.paths import LabPaths, state_root, vm_images
from labctl.base.resolver import RESOLVER
from labctl.bubble import outside
from labctl.bubble.bmc.spec import BmcSpec
from labctl.bubble.settings import Bridge, BubbleSettings
from labctl.host import own_root, packages
from labctl.host.containers_conf import (
    LAB_TMP_DIR,
    NETAVARK_WITH_NFTABLES,
    NETAVARK_WITHOUT_FIREWALL,
    Programs,
    containers_conf,
    environment,
    programs,
    storage_conf,
)
from labctl.lab import host_ports
from labctl.lab.up import vms
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.container import bridge_name, mac, network_name, of_network
from labctl.nodes.engine.domain import Hardware
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.engine.runtime_container import RUN_ROOT
from labctl.nodes.storage.base import LIO
from labctl.nodes.storage.lio_session import RECORD_ROOTS

# podman's database records the path of its storage, so it gets paths that stay the same if the state moves.
FIXED_STORAGE, FIXED_IMAGES = Path("/labctl/storage"), Path("/labctl/images")
AT_FIXED_PATH = "labctl-fixed-path-1"  # a file in a storage whose database has FIXED_STORAGE
# A node's disk and its image are different file systems. Without xino, the overlay's files would have other
# device numbers than its directories, and `du -x` would skip them (Linux's filesystems/overlayfs.rst).
STORAGE_OPTIONS = f"""\
[storage.options]
additionalimagestores = ["{FIXED_IMAGES}"]
[storage.options.overlay]
mountopt = "xino=on"
"""
# This is appended to the text from labctl.host.containers_conf.
CONTAINERS = """\
[containers]
# Hosts without the pids controller refuse any limit but none.
pids_limit = 0
log_driver = "k8s-file"
# Otherwise podman reads /etc/resolv.conf, which is the host's again once the host has replaced that file.
dns_servers = ["{resolver}"]
dns_searches = ["."]
# The variables may contain a password. Nodes use the lab's relay instead.
http_proxy = false
"""
# netavark before 1.6 requires iptables and ip6tables, so it gets stubs that do nothing. One ruleset
# (labctl.bubble.network) handles the outbound traffic of all nodes, while netavark would make 21 calls per
# container. The option -C asks whether a rule exists.
NO_IPTABLES = """\
#!/bin/sh
case " $* " in
    *" --version "*) echo "iptables v1.8.0 (none)" ;;
    *" -C "*) exit 1 ;;
esac
"""


def prepare(
    lab: LabSpec, paths: LabPaths, images: Path, hardware: Hardware | None = None, timeout_factor: float = 1.0
) -> BubbleSettings:
    """Write the configuration of the lab's podman before its bubble starts, and return settings_for() it."""
    host_programs = programs()
    _write_podman_configuration(lab, paths, host_programs)
    return settings_for(lab, paths, images, hardware, timeout_factor, host_programs=host_programs)


def settings_for(
    lab: LabSpec,
    paths: LabPaths,
    images: Path,
    hardware: Hardware | None,
    timeout_factor: float,
    *,
    host_programs: Programs,
) -> BubbleSettings:
    """Return the settings of the bubble, the set of Linux namespaces in which the lab runs.

    images: the graph root of the shared image store.  hardware: that of the lab's VMs; None without VMs.
    timeout_factor: multiplies timeouts on a slow host. A lab with VMs runs with `hardware.pace` instead.
    Raises HostLacks if VMs are needed and libvirtd is not installed.
    """
    memory_limits = {node.name: node.memory_limit_mib for node in lab.nodes if node.memory_limit_mib}
    return BubbleSettings(
        lab=lab.name,
        root=str(paths.root),
        socket=str(paths.socket),
        podman=["env", f"PATH={podman_environment(paths)['PATH']}", "podman"],
        environment={
            **environment(paths.conf),
            # The bubble's Python processes must import this copy of labctl, wherever it was started from.
            "PYTHONPATH": str(Path(labctl.__file__).resolve().parent.parent),
        },
        host_paths=_host_paths(lab, images, host_programs),
        fixed_paths={str(FIXED_STORAGE): str(paths.storage), str(FIXED_IMAGES): str(images)},
        callers=callers(),  # the UIDs of the host users who may connect to the bubble's ports
        # The command that connects the bubble to external networks.
        outside=[] if lab.isolated else outside.command(),
        forwards=host_ports.published(lab),
        ssh=host_ports.for_ssh(lab, paths),
        bmcs=_bmcs(lab),
        addresses={node.name: [str(nic.address) for nic in node.interfaces] for node in lab.nodes},
        storage=lab.storage.driver,
        subnets=[str(network.subnet) for network in lab.networks],
        machines=sorted(vms.names(lab)),
        bridges=_bridges(lab),
        memory_limits=memory_limits or None,
        pace=hardware.pace if hardware else timeout_factor,
        # The additional services that VMs need, such as libvirtd.
        **(hypervisor_of(paths).services() if hardware else {}),
    )


def _host_paths(lab: LabSpec, images: Path, chosen: Programs) -> list[str]:
    """The state and programs that the bubble needs. The engine adds a node's volumes when it starts."""
    state = [state_root(), images, vm_images()]  # the last two may be links to other disks
    groups = ["up", *(["vm"] if lab.has_vms else []), *(["iscsi"] if lab.storage.driver == LIO else [])]
    names = [name for need in packages.table() if need.group in groups for name in need.programs]
    podman_parts = [str(path) for path in (chosen.runtime, chosen.conmon, chosen.netavark) if path]
    iscsi_records = RECORD_ROOTS if "iscsi" in groups else ()
    needed = [*state, *iscsi_records, *own_root.installations([*names, *podman_parts])]
    return list(dict.fromkeys(map(str, needed)))


def _write_podman_configuration(lab: LabSpec, paths: LabPaths, host_programs: Programs) -> None:
    """Create the lab's directories, and write its storage.conf, containers.conf and podman networks."""
    files.make_plain_directory(paths.root, mode=0o700)
    for folder in (paths.conf, paths.logs, paths.storage, paths.networks):
        folder.mkdir(mode=0o700, exist_ok=True)
    storage, containers = paths.conf / "storage.conf", paths.conf / "containers.conf"
    storage.write_text(storage_conf(_graph_root(paths), RUN_ROOT) + STORAGE_OPTIONS)
    containers.write_text(_containers_conf(paths, host_programs, isolated=lab.isolated))
    if lab.has_containers:
        _write_networks(lab, paths)


def _graph_root(paths: LabPaths) -> Path:
    """The path of the lab's storage for its podman. A storage from 0.7.1 or earlier keeps the host's."""
    marker = paths.storage / AT_FIXED_PATH
    if not any(paths.storage.iterdir()):
        marker.touch()
    return FIXED_STORAGE if marker.exists() else paths.storage


def _bmcs(lab: LabSpec) -> list[BmcSpec]:
    """Describe each node's emulated BMC. They share an address and credentials, and differ in their port."""
    return [
        BmcSpec(node.name, str(lab.bmc_address), node.bmc_port, lab.fencing.user, lab.fencing.password)
        for node in lab.nodes
    ]


def _containers_conf(paths: LabPaths, host_programs: Programs, *, isolated: bool) -> str:
    """Return the containers.conf of the lab's podman, and keep netavark from changing the firewall.

    A recent netavark has a setting for that. For an older one, this writes stubs for iptables.
    """
    netavark_version = host_programs.netavark_version()
    can_disable_firewall = netavark_version is not None and netavark_version >= NETAVARK_WITHOUT_FIREWALL
    _stub_directory(paths).mkdir(mode=0o700, exist_ok=True)
    for name in ("iptables", "ip6tables"):
        path = _stub_directory(paths) / name
        if can_disable_firewall:
            path.unlink(missing_ok=True)
        else:
            path.write_text(NO_IPTABLES)
            path.chmod(0o700)
    text = containers_conf(
        host_programs,
        networks=paths.networks,
        tmp=LAB_TMP_DIR,
        events="file",
        env={"NETAVARK_FW": "none"} if can_disable_firewall else {},
    )
    # RESOLVER forwards to the name server of the host, which an isolated lab cannot reach.
    return text + CONTAINERS.format(resolver="127.0.0.1" if isolated else RESOLVER)


def _stub_directory(paths: LabPaths) -> Path:
    """The directory of stub programs that comes first on the PATH of the lab's podman."""
    return paths.conf / "bin"


def _write_networks(lab: LabSpec, paths: LabPaths) -> None:
    """Define podman's networks on the bubble's bridges, which VMs use too.

    They are written as files, because podman's API refuses a subnet that a bridge already has.
    """
    for network in lab.networks:
        path = paths.networks / f"{network_name(network.name)}.json"
        if not path.exists():
            # Write atomically, because podman ignores a file that an interrupted labctl left incomplete.
            files.write(path, json.dumps(of_network(network), indent=1) + "\n")


def _bridges(lab: LabSpec) -> list[Bridge]:
    """Describe the Linux bridge of each of the lab's networks."""
    return [
        Bridge(
            bridge_name(network.name),
            mac("bridge", network.name),
            f"{network.bridge}/{network.subnet.prefixlen}",
            outside=not network.internal,  # gets outbound NAT
            shared=lab.has_containers,  # podman connects containers to it
            mtu=network.mtu,
        )
        for network in lab.networks
    ]


def publishing_environment(paths: LabPaths) -> dict[str, str]:
    """Like podman_environment(), but with netavark's firewall enabled, which published ports require.

    A variable in the environment takes precedence over the one in podman's configuration.
    """
    netavark_version = programs().netavark_version()
    firewall = "nftables" if netavark_version and netavark_version >= NETAVARK_WITH_NFTABLES else "iptables"
    return {**podman_environment(paths), "PATH": _search_path(), "NETAVARK_FW": firewall}


def podman_environment(paths: LabPaths) -> dict[str, str]:
    """The environment that makes the podman command use the lab's storage and networks."""
    return {
        **environment(paths.conf),
        "TMPDIR": str(paths.logs),  # the bubble's /var/tmp is too small for an image that is being pulled
        "PATH": os.pathsep.join([str(_stub_directory(paths)), _search_path()]),
    }


def _search_path() -> str:
    return os.environ.get("PATH", os.defpath) + ":/usr/sbin:/sbin"
