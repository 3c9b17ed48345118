"""The features that need a kernel per node, and so work only in virtual machines.

The nodes' prompt, `validate`, `why` and the course all take them from this list.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from labctl.base.text import Text
from labctl.labfile.family import AUTO
from labctl.labfile.model import LabSpec
from labctl.labfile.other_lab import family_with, second_lab_name


@dataclass(frozen=True)
class KernelFeature:
    """A feature that needs a kernel per node, and the signs by which its use is recognized.

    need: its name in an exercise's `needs`.
    facility: the part of the kernel that it uses.
    agents: the types of its resource and fence agents.
    units: its systemd services.
    commands, devices: regular expressions for the commands that fail without it, and for the paths of its
    block devices. Both Python and bash must understand them.
    """

    name: str
    need: str
    facility: str
    agents: tuple[str, ...] = ()
    units: tuple[str, ...] = ()
    file_systems: tuple[str, ...] = ()
    commands: tuple[str, ...] = ()
    devices: str = ""

    @property
    def limit(self) -> Text:
        return Text(
            "{feature} works only in virtual machines, because container nodes lack {facility}",
            feature=self.name,
            facility=self.facility,
        )

    def command(self, lab: LabSpec) -> str:
        return vm_command(lab.name, lab.family, [self.need])


# The first match counts, so a feature precedes those that it builds on.
FEATURES = (
    KernelFeature(
        "fence_scsi",
        "pr",
        Text("SCSI persistent reservations"),
        agents=("fence_scsi", "sg_persist"),
        commands=("fence_scsi", "sg_persist"),
    ),
    KernelFeature(
        "SBD",
        "vm",
        Text("a watchdog"),
        agents=("fence_sbd", "external/sbd", "fence_watchdog"),
        units=("sbd", "watchdog"),
        commands=(
            "stonith +sbd +(enable|watchdog)",
            "sbd .*(watch|-watchdog)",
            "wdctl",
            "softdog",
            "lsmod.*dog",
        ),
        devices="/dev/watchdog[0-9]*",
    ),
    KernelFeature(
        "GFS2",
        "dlm",
        Text("the kernel's lock manager"),
        file_systems=("gfs2",),
        commands=("gfs2_(grow|jadd)",),
    ),
    KernelFeature(
        "DLM",
        "dlm",
        Text("the kernel's lock manager"),
        agents=("controld", "lvmlockd", "clvm"),
        units=("dlm", "lvmlockd", "lvmlocks"),
        file_systems=("ocfs2",),
        commands=("dlm_(tool|controld)", "lvmlockctl", "vg(create|change) .*--(shared|lock-?(start|type))"),
        devices="/dev/misc(/[^ ]*)?",
    ),
    KernelFeature(
        "DRBD",
        "drbd",
        Text("the kernel's DRBD driver"),
        agents=("drbd",),
        units=("drbd",),
        commands=("drbd(adm|setup|mon)", "/proc/drbd"),
        devices="/dev/drbd[^ ]*",
    ),
    KernelFeature(
        "NFS",
        "nfs",
        Text("the kernel's NFS server and client"),
        agents=("nfsserver", "exportfs"),
        units=("nfs-server", "nfs-kernel-server", "nfs"),
        file_systems=("nfs", "nfs4"),
        commands=("exportfs", "showmount", r"rpc\.nfsd", "modprobe +nfsd", "mount .*:/[^ ]*"),
    ),
    KernelFeature(
        "multipath",
        "vm",
        "device-mapper",
        agents=("fence_mpath", "mpathpersist"),
        units=("multipathd", "multipath-tools"),
        commands=("multipath", "mpath(conf|persist)", "dm[-_]multipath"),
        devices="/dev/mapper/mpath[^ ]*",
    ),
    KernelFeature(
        "LVM",
        "lvm",
        "device-mapper",
        agents=("LVM-activate", "LVM"),
        commands=(
            "lv(create|change|extend|resize|convert)",
            "(vgchange|pvscan) .*(-a|--activate) *[aes]?y",
            "dmsetup",
        ),
        # A volume group is recognized only by its name.
        devices="/dev/(mapper|[^/ ]*(vg|VG)[^/ ]*)/[^ ]+",
    ),
)
NEED_VM = frozenset(feature.need for feature in FEATURES)


def why_containers_do_not_suffice() -> Text:
    return Text(
        "These features need a kernel per node, which only virtual machines have: {features}.",
        features=", ".join(sorted((feature.name for feature in FEATURES), key=str.lower)),
    )


def vm_command(lab: str, family: str = AUTO, needs: Iterable[str] = ()) -> str:
    """The command that creates a lab of virtual machines next to this one."""
    if family != AUTO:
        family = family_with(needs, family)
    option = "" if family == AUTO else f" --family {family}"
    return f"labctl up --lab {second_lab_name(lab, 'vm')} --mode vm{option}"


def feature_of(agent: str, mount: Mapping[str, str]) -> KernelFeature | None:
    """Return the feature that a resource uses and that works only in virtual machines, if any.

    agent: as crm_mon shows it, e.g. ocf:heartbeat:Filesystem or systemd:dlm.
    mount: the parameters of a Filesystem resource.
    """
    standard = agent.partition(":")[0]
    name = agent.rpartition(":")[2].removesuffix(".service")
    for feature in FEATURES:
        # In the other standards, such as systemd, the agent's name is that of a service.
        names = feature.agents if standard in ("ocf", "stonith") else feature.units
        uses_file_system = mount.get("fstype") in feature.file_systems
        uses_device = feature.devices and re.fullmatch(feature.devices, mount.get("device", ""))
        if name in names or uses_file_system or uses_device:
            return feature
    return None
