"""The files with which an appliance's virtual machine boots.

It runs its program, the guest agent and the journal. It needs neither udev nor D-Bus nor NetworkManager,
which take most of an emulated boot, so its units have no default dependencies (systemd.unit(5)).
"""

from __future__ import annotations

import shlex

from labctl.nodes.engine.base import UNITS, Appliance, File
from labctl.nodes.engine.domain import APPLIANCE_TARGET

TARGET_UNIT = """\
[Unit]
Description=The one program of this machine
Requires=labctl-appliance.service
Wants=labctl-agent.service systemd-journald.service systemd-journal-flush.service
AllowIsolate=yes
"""
# The VM has one virtio port, whose number depends on its other devices. $$ is systemd's way to write $.
# The other settings are those of qemu-guest-agent.service in images/vm.
AGENT_UNIT = """\
[Unit]
Description=QEMU guest agent
DefaultDependencies=no
After=systemd-journald.socket
StartLimitIntervalSec=0
[Service]
ExecStart=/bin/sh -c 'modprobe virtio_console; exec qemu-ga --path "$$(echo /dev/vport*p1)"'
Restart=always
RestartSec=1
LogLevelMax=notice
TimeoutStopSec=20s
"""
PROGRAM_UNIT = """\
[Unit]
Description={name}
DefaultDependencies=no
Wants=sys-kernel-config.mount
After=sys-kernel-config.mount systemd-journald.socket
[Service]
ExecStartPre=/bin/sh -ec 'modprobe virtio_net; ip address replace {address} dev eth0; ip link set eth0 up'
ExecStart={program}
Restart=on-failure
RestartSec=1
StandardOutput=journal+console
StandardError=journal+console
"""
# A link to /dev/null disables the generator of its name (systemd.generator(7)).
GENERATORS = "/etc/systemd/system-generators"
UNUSED_GENERATORS = (
    "booth-generator", "nfs-server-generator", "postfix-instance-generator", "postgresql-generator",
    "rpc-pipefs-generator", "systemd-gpt-auto-generator", "systemd-sysv-generator",
)  # fmt: skip


def appliance_files(appliance: Appliance) -> list[File]:
    """Return the appliance's /etc/hostname, and the units that set its address and run its program.

    The appliance is a VM that runs a single program, such as the iSCSI target.
    """
    program_unit = PROGRAM_UNIT.format(
        name=appliance.name,
        address=f"{appliance.address}/{appliance.prefix}",
        program=shlex.join(appliance.argv),
    )
    return [
        File("/etc/hostname", f"{appliance.hostname}\n".encode()),
        File(f"{UNITS}/{APPLIANCE_TARGET}", TARGET_UNIT.encode()),
        File(f"{UNITS}/labctl-agent.service", AGENT_UNIT.encode()),
        File(f"{UNITS}/labctl-appliance.service", program_unit.encode()),
        # A link to /dev/null disables a systemd generator, which shortens the boot.
        *(File(f"{GENERATORS}/{name}", b"", link_to="/dev/null") for name in UNUSED_GENERATORS),
    ]
