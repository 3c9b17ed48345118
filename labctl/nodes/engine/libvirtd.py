"""The libvirtd of a lab's own bubble: its configuration and its command."""

from __future__ import annotations

from labctl.base.errors import HostLacks
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.host.packages import find_program

# libvirtd and virtqemud name their socket after themselves (labctl.bubble.start); unix_sock_dir moves it.
LIBVIRTD_CONF = """\
unix_sock_dir = "{folder}"
unix_sock_rw_perms = "0600"
unix_sock_ro_perms = "0600"
auth_unix_ro = "none"
auth_unix_rw = "none"
log_level = 3
log_outputs = "3:stderr"
"""
# The bubble confines the VMs: it has no host files but the lab's, and no host devices.
QEMU_CONF = """\
user = "root"
group = "root"
dynamic_ownership = 0
remember_owner = 0
security_driver = "none"
security_default_confined = 0
namespaces = []
cgroup_controllers = []
stdio_handler = "file"
"""


def command(paths: LabPaths) -> list[str]:
    """Write the configuration of the lab's private libvirtd, and return its argv. Raises HostLacks."""
    program = find_program("libvirtd") or find_program("virtqemud")
    if program is None:
        raise HostLacks(
            Text("libvirtd is not installed on this host."),
            fix="labctl doctor --fix",
            code="host.program_missing",
        )
    daemon = paths.conf / "libvirtd.conf"
    daemon.write_text(LIBVIRTD_CONF.format(folder=paths.root))
    # The lab's PID 1 mounts this directory at /etc/libvirt.
    qemu = paths.libvirt / "etc-libvirt" / "qemu.conf"
    qemu.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    qemu.write_text(QEMU_CONF)
    return [str(program), "--config", str(daemon)]
