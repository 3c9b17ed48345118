"""The host VM: build it, boot it, run commands in it, end it.

Everything lies below one folder. It listens on 127.0.0.1 only, and reaches nothing outside (restrict=on).
"""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import signal
import socket
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import incus_base
import root_filesystem
from folder_disk import pack_folder
from root_filesystem import CLONE, INCUS_BASE, ROOT

from labctl.base import run
from labctl.base.errors import ActionFailed, HostLacks, LabError
from labctl.base.paths import image_store
from labctl.base.text import ProgressCallback
from labctl.base.wait import wait_until
from labctl.host import tsc
from labctl.image.build import build
from labctl.image.store import ImageStore
from labctl.image.vm import build_vm_image

FAMILIES = ("debian", "el-pam")
SYSTEM_SPARE_MIB, IMAGES_SPARE_MIB = 16384, 256
BOOT_SECONDS = 900
# norandmaps: QEMU reuses translated code only at the same address.
# tsc=reliable: otherwise the kernel rejects the TSC of several AMD CPUs (unsynchronized_tsc() in tsc.c).
# clearcpuid: with QEMU 7.2, an interrupt right after the slab allocator's CMPXCHG16B can find garbage in
# EFLAGS, and the kernel panics with a double fault.
KERNEL_ARGUMENTS = (
    "root=LABEL=root rw console=ttyS0 net.ifnames=0 quiet panic=1 mitigations=off norandmaps tsc=reliable"
    f" clearcpuid=cx16 systemd.default_device_timeout_sec={BOOT_SECONDS}"
)
# In place of AppArmor. It starts permissive; a step makes it enforce.
SELINUX_ARGUMENTS = "security=selinux enforcing=0 audit=1"
# QEMU emulates AMD's virtualization extensions, not Intel's.
CPU = "EPYC,+svm,+npt"
DISKS = ("disk", "images", "vms")
PROGRAMS = {
    "qemu-img": "qemu-utils", "mke2fs": "e2fsprogs",
    "ssh": "openssh-client", "rsync": "rsync", "mmdebstrap": "mmdebstrap",
}  # fmt: skip


@dataclass(frozen=True)
class HostMachine:
    """A directory that holds the machine: tree, disk.img, images.img, vms.img, key, port, pid.

    kernel: which of root_filesystem.KERNELS it boots.  processors: its number of CPUs.
    slowdown: how many times slower its clock runs than this machine's (ADR 81).
    """

    folder: Path
    say: ProgressCallback
    kernel: str = "debian13"
    processors: int = 2
    slowdown: int = 1

    def make(self, families: Sequence[str] = FAMILIES, *, rebuild: bool = False, incus: bool = False) -> None:
        """Build the disks: the system with this clone, the node images, and the base disk of Debian's VMs.

        Ends a running machine, whose disks these are. rebuild: use nothing of an earlier build.
        incus: add the base image of Incus's instances. Raises LabError.
        """
        for program, package in PROGRAMS.items():
            if shutil.which(program) is None:
                raise HostLacks(f"The program {program} is not installed.", fix=f"apt-get install {package}")
        self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        self.stop()
        tree = root_filesystem.make(self.folder, self.say, rebuild=rebuild)
        instance_base = Path(f"{tree}{INCUS_BASE}")
        if incus and not (instance_base / incus_base.METADATA).exists():
            incus_base.make(instance_base, self.say)
        self.say("packing the system")
        pack_folder(tree, self.folder / "disk.img", spare_mib=SYSTEM_SPARE_MIB, label="root")
        os.environ["LABCTL_FAMILY_PATH"] = str(ROOT / "tests/families")
        store = ImageStore(image_store())
        built = {name: build(name, store=store, on_line=self.say) for name in sorted({"debian", *families})}
        base = build_vm_image(built["debian"], store=store, on_line=self.say)
        images = " ".join([*(image.id for image in built.values()), base.id])
        stamp = self.folder / "images.of"
        if rebuild or not stamp.is_file() or stamp.read_text() != images:
            self.say("packing the node images")
            stamp.unlink(missing_ok=True)
            with store.locked(self.say):
                store.clear_leftovers()
                for label, source in (("images", store.graph_root), ("vms", base.disk.parents[1])):
                    pack_folder(source, self.folder / f"{label}.img", spare_mib=IMAGES_SPARE_MIB, label=label)
            stamp.write_text(images)

    # -- power ------------------------------------------------------------------------

    def reboot(self, *, selinux: bool = False) -> None:
        """Reboot the machine as its user would, with whatever still runs in it."""
        self.ssh(["systemctl", "reboot"], timeout=60, check=False)
        wait_until(
            "the machine to shut down", lambda: not self._pid(), timeout=BOOT_SECONDS, last_seen=self.console
        )
        self.boot(selinux=selinux, keep_writes=True)

    def boot(self, *, selinux: bool = False, memory_mib: int = 6144, keep_writes: bool = False) -> None:
        """Start the machine and wait for its ssh. Its disks stay as they are: all writes go to overlays."""
        if self._pid():
            return
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            port = int(probe.getsockname()[1])
        drives = []
        for name in DISKS:
            overlay = self.folder / f"{name}.qcow2"
            drives += ["-drive", f"file={overlay},if=virtio,cache=unsafe"]
            if keep_writes:
                continue
            overlay.unlink(missing_ok=True)
            # fmt: off
            run.run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b",
                     self.folder / f"{name}.img", overlay], timeout=60)
            # fmt: on
        console = self.folder / "console.log"
        console.unlink(missing_ok=True)
        (self.folder / "port").write_text(str(port))
        kernel, initramfs = root_filesystem.boot_files(self.folder / "tree", self.kernel)
        tsc_rate = tsc.kernel_arguments(self.slowdown)
        self.say(f"booting (ssh on 127.0.0.1:{port})")
        # fmt: off
        run.run(
            [*self._emulator(), "-accel", "tcg,thread=multi", "-cpu", CPU, "-smp", str(self.processors),
             "-m", str(memory_mib), "-display", "none", "-nodefaults", "-no-reboot",
             "-daemonize", "-pidfile", self.folder / "pid", "-serial", f"file:{console}",
             "-monitor", f"unix:{self.folder}/monitor,server,nowait",
             "-kernel", kernel, "-initrd", initramfs,
             "-append", f"{KERNEL_ARGUMENTS} {tsc_rate} {SELINUX_ARGUMENTS if selinux else ''}",
             *drives,
             "-netdev", f"user,id=n,restrict=on,hostfwd=tcp:127.0.0.1:{port}-:22",
             "-device", "virtio-net-pci,netdev=n,romfile=", "-device", "virtio-rng-pci"],
            timeout=60 * self.slowdown, env={"FAKETIME": f"+0 x{1 / self.slowdown}"})
        # fmt: on
        wait_until(
            "the machine's ssh",
            lambda: not self._pid() or self.ssh(["true"], timeout=20, check=False).ok,
            timeout=BOOT_SECONDS,
            every=1.0,
            last_seen=self.console,
        )
        if not self._pid():
            raise ActionFailed("The machine ended while it booted.", details=self.console())

    def _emulator(self) -> list[str | Path]:
        """The QEMU of the machine's own tree, started through that tree's ld.so(8).

        Under Debian 12's QEMU 7.2, the machine's kernel panics while it runs two KVM guests.
        """
        usr = self.folder / "tree/usr"
        libraries = usr / "lib/x86_64-linux-gnu"
        slowed_clock = ["--preload", f"{libraries}/faketime/libfaketimeMT.so.1"] if self.slowdown > 1 else []
        # fmt: off
        return [libraries / "ld-linux-x86-64.so.2", "--library-path", libraries, *slowed_clock,
                usr / "bin/qemu-system-x86_64", "-L", usr / "share/qemu", "-L", usr / "share/seabios"]
        # fmt: on

    def console(self) -> str:
        """The last lines of the serial console."""
        with contextlib.suppress(OSError):
            lines = (self.folder / "console.log").read_text(errors="replace").splitlines()
            return "\n".join(lines[-15:])
        return "nothing"

    def set_paused(self, *, paused: bool) -> None:
        """Stop or continue the machine's CPUs and its clock: a lab in it notices nothing."""
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(30)
            monitor.connect(str(self.folder / "monitor"))
            monitor.sendall(b"%s\ninfo status\n" % (b"stop" if paused else b"cont"))
            with monitor.makefile("rb") as answers:
                self.say(next(line for line in answers if b"VM status" in line).decode().strip())

    def stop(self) -> None:
        """End the machine and its overlays."""
        pid = self._pid()
        if pid:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
            wait_until("qemu to end", lambda: not self._pid(), timeout=20)
        for name in (*(f"{disk}.qcow2" for disk in DISKS), "pid", "port", "monitor"):
            (self.folder / name).unlink(missing_ok=True)

    def _pid(self) -> int:
        """qemu's process id, 0 when it does not run."""
        with contextlib.suppress(OSError, ValueError):
            pid = int((self.folder / "pid").read_text())
            # A zombie has an empty command line.
            if str(self.folder).encode() in Path(f"/proc/{pid}/cmdline").read_bytes():
                return pid
        return 0

    # -- speaking ---------------------------------------------------------------------

    def words(self) -> list[str]:
        """The ssh command up to the remote words."""
        # fmt: off
        return ["ssh", "-F", "none", "-i", str(self.folder / "key"), "-p",
                (self.folder / "port").read_text(), "-o", "BatchMode=yes", "-o", "LogLevel=ERROR",
                "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null",
                "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=20",
                "-o", "ServerAliveCountMax=30",  # longer than the suspend of proof_night.py
                "root@127.0.0.1"]
        # fmt: on

    def ssh(self, argv: Sequence[str], *, timeout: float, check: bool = True) -> run.RunResult:
        """Run words in the machine, quoted for its shell. Raises as labctl.base.run.run."""
        return run.run([*self.words(), shlex.join(argv)], timeout=timeout, check=check)

    def stream(self, argv: Sequence[str], *, timeout: float) -> run.RunResult:
        """Like ssh, with its lines said as they come. Raises TimedOut."""
        return run.stream([*self.words(), shlex.join(argv)], timeout=timeout, on_line=self.say)

    def sync(self) -> None:
        """Bring this clone's files into the machine. Raises CommandFailed."""
        *ssh, login = self.words()
        root_filesystem.copy_clone(f"{login}:{CLONE}", "--rsh", shlex.join(ssh))


__all__ = ["CLONE", "HostMachine", "LabError"]
