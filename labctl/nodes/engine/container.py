"""Builds podman's descriptions of containers (libpod's SpecGenerator) and of networks, without I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from labctl.nodes.engine.base import Appliance

if TYPE_CHECKING:
    from labctl.labfile.model import LabSpec, Network, NodeSpec, Volume

LABEL_LAB = "labctl.lab"
LABEL_SPEC = "labctl.spec"
LABEL_APPLIANCE = "labctl.appliance"
# Containers inherit the image's labels, and podman writes them to its event log with every event.
_EMPTIED_IMAGE_LABELS = {"labctl.packages": "", "labctl.empty_cib": ""}
JOURNAL = "/var/log/journal"
SIGTERM = 15
SIGRTMIN_3 = 37  # systemd's orderly halt
# The images of labctl 0.2.0 and older have no container-init.
BOOT = "test -e /usr/lib/labctl/container-init && exec /usr/lib/labctl/container-init; exec /sbin/init"
# These replace what a user's image declares (CompleteSpec and getImageVolumes in podman's specgen/generate).
# Its ENTRYPOINT or CMD would skip the guards for the host. A VOLUME would bypass the node's disk, or keep
# /run across boots. A HEALTHCHECK never runs, because podman's timers need the host's systemd.
_INSTEAD_OF_IMAGE_SETTINGS = {
    "entrypoint": ["/bin/sh", "-c"],
    "command": [BOOT],
    "user": "root",
    "work_dir": "/",
    "image_volume_mode": "ignore",
    "stop_signal": SIGRTMIN_3,
}

Limits = Mapping[str, tuple[int, int]]


def of_node(
    name: str, lab: LabSpec, node: NodeSpec, image: str, limits: Limits, *, journal: Path | None = None
) -> dict[str, Any]:
    """Return podman's specification of a node's container. name: the lab's name.

    journal: the directory for the journal, on the node's disk; None if the node has no disk of its own.
    limits: the resource limits, (soft, hard) by name.
    """
    nics = {
        network_name(interface.network): {
            "static_ips": [str(interface.address)],
            "static_mac": mac(node.name, interface.name),
            "interface_name": interface.name,
        }
        for interface in node.interfaces
    }
    extras, common = node.extras, _common(node.name, node.hostname, image, limits)
    volumes = _podman_volumes(extras.volumes)
    journal_directories = []
    if journal:
        journal_directories.append((str(journal), JOURNAL))
    else:
        # In a systemd container podman mounts a tmpfs here unless something else is mounted, but the journal
        # must survive fencing. An anonymous volume is removed with the container.
        volumes.insert(0, {"Dest": JOURNAL})
    return {
        **common,
        **_INSTEAD_OF_IMAGE_SETTINGS,
        "env": {**common["env"], "HOME": "/root", **extras.environment},
        "sysctl": dict(extras.sysctls),
        "networks": nics,
        "mounts": [*_binds(journal_directories), *_mounts(extras.volumes)],
        # podman would log the image's long labels with every event.
        "labels": {**_EMPTIED_IMAGE_LABELS, LABEL_LAB: name, LABEL_SPEC: node.spec_hash(lab)},
        "systemd": "always",
        "volumes": volumes,
    }


def of_appliance(name: str, appliance: Appliance, image: str, limits: Limits) -> dict[str, Any]:
    """Return podman's specification of a container that runs one program, such as the iSCSI target.

    name: the lab's name.
    """
    nic = {
        "static_ips": [appliance.address],
        "static_mac": mac(appliance.name, "eth0"),
        "interface_name": "eth0",
    }
    return {
        **_common(appliance.name, appliance.hostname, image, limits),
        "networks": {network_name(appliance.network): nic},
        "mounts": _binds(appliance.mounts),
        "labels": {
            # podman would log the image's long labels with every event.
            **_EMPTIED_IMAGE_LABELS,
            LABEL_LAB: name,
            LABEL_SPEC: appliance.spec_hash(image),
            LABEL_APPLIANCE: appliance.name,
        },
        "systemd": "false",
        "stop_signal": SIGTERM,
        "command": list(appliance.argv),
    }


def of_network(network: Network) -> dict[str, Any]:
    """Describe a lab's network, in the format of a file in network_config_dir (containers.conf(5))."""
    name = network_name(network.name)
    return {
        "name": name,
        "id": hashlib.sha256(name.encode()).hexdigest(),
        "driver": "bridge",
        "network_interface": bridge_name(network.name),
        # The bridge has an address on internal networks, too: ssh and forwarded ports come from it.
        "subnets": [{"subnet": str(network.subnet), "gateway": str(network.bridge)}],
        "ipv6_enabled": False,
        "internal": network.internal,
        # Names come from the lab's own table; one resolver per network would only cost time.
        "dns_enabled": False,
        "ipam_options": {"driver": "host-local"},
        **({"options": {"mtu": str(network.mtu)}} if network.mtu else {}),
    }


def _common(name: str, hostname: str, image: str, limits: Limits) -> dict[str, Any]:
    """Return the settings that the containers of nodes and appliances share."""
    return {
        "name": name,
        "image": image,
        "hostname": hostname,
        "privileged": True,
        # Hide two paths through which a container could harm the host. configfs has no namespace, so
        # targetcli would edit the host's iSCSI targets; it mounts configfs unless something is mounted there
        # (mount_configfs() in rtslib/utils.py).
        # Pacemaker's panic writes to sysrq-trigger (lib/common/watchdog.c), which would reboot the host.
        "mask": ["/sys/kernel/config", "/proc/sysrq-trigger"],
        "netns": {"nsmode": "bridge"},
        "use_image_hosts": True,
        "shm_size": 256 * 1024 * 1024,
        # Unlimited (-1) is omitted: podman's API mostly refuses it
        # (github.com/containers/podman/issues/24886).
        "r_limits": [
            {"type": kind, "soft": soft, "hard": hard} for kind, (soft, hard) in limits.items() if hard >= 0
        ],
        "env": {"container": "podman"},
        "restart_policy": "no",
    }


def _binds(folders: Sequence[tuple[str, str]]) -> list[dict[str, Any]]:
    """Return the bind mounts of /proc/sys (read-only except for net), and of these host directories.

    folders: pairs of a directory on the host and its path in the container.
    """
    binds = [("/proc/sys", "/proc/sys", "ro"), ("/proc/sys/net", "/proc/sys/net", "rw")]
    binds += [(source, inside, "rw") for source, inside in folders]
    return [
        {"type": "bind", "source": source, "destination": inside, "options": [mode, "bind"]}
        for source, inside, mode in binds
    ]


def _podman_volumes(volumes: Sequence[Volume]) -> list[dict[str, Any]]:
    """Return the node's named and anonymous volumes from the lab file."""
    described = []
    for volume in volumes:
        if volume.type == "volume":
            name = f"lab-{volume.source}" if volume.source else ""
            options = ["ro"] if volume.read_only else []
            described.append({"Name": name, "Dest": volume.target, "Options": options})
    return described


def _mounts(volumes: Sequence[Volume]) -> list[dict[str, Any]]:
    """Return the node's bind and tmpfs mounts from the lab file."""
    mounts = []
    for volume in volumes:
        if volume.type == "volume":
            continue
        options = ["rbind"] if volume.type == "bind" else []
        options.append("ro" if volume.read_only else "rw")
        source = volume.source or "tmpfs"
        mounts.append(
            {"type": volume.type, "source": source, "destination": volume.target, "options": options}
        )
    return mounts


def bridge_name(network: str) -> str:
    """Return the name of a network's bridge, cut to the 15 characters that an interface name may have."""
    return f"br-{network}"[:15]


def mac(machine: str, nic: str) -> str:
    """Return a MAC address for an interface of a container or VM, which is the same at each start.

    Peers cache it for about half a minute (arp(7)), so a new address at each start would drop their packets.
    It consists of QEMU's prefix and three bytes that need to be unique only within a lab.
    """
    digest = hashlib.sha256(f"{machine} {nic}".encode()).digest()
    return "52:54:00:" + ":".join(f"{byte:02x}" for byte in digest[:3])


def network_name(name: str) -> str:
    """Return podman's name for a lab's network. Without a prefix, "default" would mean podman's own."""
    return f"lab-{name}"
