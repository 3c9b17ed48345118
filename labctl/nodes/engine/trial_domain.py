"""Runs the test VM (labctl.host.trial_guest) in a libvirtd outside the lab.

Only such a test shows whether that libvirtd's QEMU account can open /dev/kvm and read the lab's files.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import secrets
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from labctl.base.errors import LabError, TimedOut
from labctl.base.paths import vm_images
from labctl.base.text import Text
from labctl.host.libvirt_binding import binding
from labctl.host.trial_guest import (
    CMDLINE,
    MACHINE_TYPE,
    MEMORY_MIB,
    BootFiles,
    Kind,
    Trial,
    boots,
    timed_out,
)
from labctl.nodes.engine.libvirt_host import QemuAccount, confine, forget_log
from labctl.nodes.engine.ssh import FOLDER, SshConnection

UPLOAD_SECONDS = 600.0
SERIAL_BYTES = 65536
# Removes the files that a killed labctl has left on a remote host.
SWEEP = 'find "$1" -maxdepth 1 -name "labctl-trial-*" -user "$(id -u)" -mmin +60 -exec rm -rf {} +'


@dataclass(frozen=True)
class GuestFiles:
    """The files of a test VM, as paths for a QEMU that runs as `account`.

    read_serial: returns the VM's serial output.
    """

    kernel: str
    initramfs: str
    serial: str
    account: QemuAccount
    read_serial: Callable[[], str]


PrepareGuest = Callable[[BootFiles, QemuAccount], AbstractContextManager[GuestFiles]]


@contextlib.contextmanager
def here(image: BootFiles, account: QemuAccount) -> Iterator[GuestFiles]:
    """Yield the test VM's boot files and a temporary serial log, accessible to this host's QEMU account."""
    for folder in image.kernel.parents:  # root's umask may have denied QEMU's account access to them
        if folder.is_relative_to(vm_images()):
            folder.chmod(0o755)
    with tempfile.TemporaryDirectory(prefix=".trial-", dir=vm_images(), ignore_cleanup_errors=True) as made:
        serial = Path(made, "serial")
        serial.touch(mode=0o600)
        # QEMU's account may enter the directory and write the log, but cannot create files next to it.
        os.chown(made, 0, account.gid)
        Path(made).chmod(0o710)
        os.chown(serial, account.uid, account.gid)
        read_serial = partial(serial.read_text, errors="replace")
        yield GuestFiles(str(image.kernel), str(image.initramfs), str(serial), account, read_serial)


@contextlib.contextmanager
def there(ssh: SshConnection, image: BootFiles, account: QemuAccount) -> Iterator[GuestFiles]:
    """Upload the test VM's files to a temporary directory on a remote host, and yield their paths."""
    folder = str(FOLDER / f"labctl-trial-{secrets.token_hex(4)}")
    try:
        gid = ssh.make_folder(folder, account.gid)
        # Remove the directories of tests that were killed over an hour ago.
        ssh.shell(SWEEP, str(FOLDER), check=False)
        ssh.send([image.kernel, image.initramfs], folder, timeout=UPLOAD_SECONDS)
        ssh.shell('cd -- "$1" && : >serial && chmod 660 -- *', folder)
        kernel, initramfs, serial = (
            f"{folder}/{name}" for name in (image.kernel.name, image.initramfs.name, "serial")
        )
        read_serial = partial(ssh.read, serial, SERIAL_BYTES)
        yield GuestFiles(kernel, initramfs, serial, replace(account, gid=gid), read_serial)
    finally:
        with contextlib.suppress(LabError):
            ssh.remove_folder(folder)


def cache_file(uri: str) -> Path:
    """The cache file of test results for this libvirt URI."""
    name = hashlib.sha256(uri.encode()).hexdigest()[:8]
    return vm_images() / f"acceleration-{name}.json"


class LibvirtRunner:
    """A labctl.host.acceleration.TrialVmRunner that starts the test VM through libvirt."""

    unusable = ""  # only the test VM can show whether KVM is unusable

    def __init__(self, connection: Any, account: QemuAccount, prepare_guest: PrepareGuest) -> None:
        self._name = f"labctl-trial-{secrets.token_hex(4)}"
        self._connection = connection
        self._account = account
        self._prepare_guest = prepare_guest

    @property
    def version(self) -> str:
        """The part of the cache key that identifies the hypervisor."""
        return f"{self._connection.getVersion()} {self._connection.getLibVersion()} {self._account.uid}"

    def attempt(self, kind: Kind, image: BootFiles, limit: float) -> Trial:
        """Boot the test VM with this accelerator, and wait at most `limit` seconds for it to come up."""
        with self._prepare_guest(image, self._account) as guest_files:
            return self._attempt(kind, guest_files, limit)

    def _attempt(self, kind: Kind, guest_files: GuestFiles, limit: float) -> Trial:
        """Run the test VM as a transient domain. Returns its boot time, or the reason for a failure."""
        api = binding()
        guest: Any = None
        start = time.monotonic()

        def is_running() -> bool:
            try:
                return bool(guest.isActive())
            except api.libvirtError as error:
                if error.get_error_code() != api.VIR_ERR_NO_DOMAIN:
                    raise
                return False  # a transient domain disappears when it stops

        try:
            # It is destroyed when the connection closes, so a killed labctl leaves none.
            guest = self._connection.createXML(
                self._document(kind, guest_files), api.VIR_DOMAIN_START_AUTODESTROY
            )
            if boots(guest_files.read_serial, is_running, limit):  # waits for a marker on the serial console
                elapsed_seconds = time.monotonic() - start
                cpu_seconds = guest.info()[4] / 1e9  # virDomainInfo.cpuTime, in nanoseconds
                # On a busy host, the CPU time is the smaller one, and does not count the wait for a CPU.
                return Trial(min(elapsed_seconds, cpu_seconds))
        except api.libvirtError as error:
            first_line = str(error).partition("\n")[0]
            return Trial(None, Text("libvirt reported: {said}", said=first_line))
        except TimedOut:
            return timed_out(guest_files.read_serial(), limit)
        finally:
            if guest is not None:
                with contextlib.suppress(api.libvirtError):  # it has stopped by itself
                    guest.destroy()
            forget_log(self._name)
        return Trial(None, Text("the test VM exited unexpectedly"))

    def _document(self, kind: Kind, guest_files: GuestFiles) -> str:
        """Return the domain XML of the test VM."""
        domain = ET.Element("domain", type="kvm" if kind == "kvm" else "qemu")
        ET.SubElement(domain, "name").text = self._name
        ET.SubElement(domain, "memory", unit="MiB").text = str(MEMORY_MIB)
        system = ET.SubElement(domain, "os")
        ET.SubElement(system, "type", arch="x86_64", machine=MACHINE_TYPE).text = "hvm"
        for tag, value in (
            ("kernel", guest_files.kernel),
            ("initrd", guest_files.initramfs),
            ("cmdline", CMDLINE),
        ):
            ET.SubElement(system, tag).text = value
        ET.SubElement(domain, "cpu", mode="host-passthrough" if kind == "kvm" else "maximum")
        for event in ("on_poweroff", "on_reboot", "on_crash"):
            ET.SubElement(domain, event).text = "destroy"
        devices = ET.SubElement(domain, "devices")
        port = ET.SubElement(devices, "serial", type="file")
        # Without append, libvirt creates a new file that only it can read.
        ET.SubElement(port, "source", path=guest_files.serial, append="on")
        ET.SubElement(devices, "controller", type="usb", model="none")
        ET.SubElement(devices, "memballoon", model="none")
        confine(domain, guest_files.account)
        return ET.tostring(domain, encoding="unicode")
