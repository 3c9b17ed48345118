"""A stand-in for a host that reboots: a mount namespace with a /run, a temporary directory and a boot id.

It has a state directory with the images of the real one. It does not lose unsynced writes.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import uuid
from dataclasses import replace
from pathlib import Path

from labctl import Context, Lab
from labctl.base.deadline import Deadline
from labctl.base.paths import image_store, labs_root, state_root
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from labctl.host import processes
from labctl.image.store import ImageStore
from tests.rig import namespaces
from tests.rig.driver import LABCTL, ROOT, daemon_logs
from tests.rig.linked_store import link_store
from tests.rig.terminal import on_terminal

SECONDS = 600
STUDENT = "tester"
BOOT = """
mount -t tmpfs run /run && mkdir /run/tmp
echo "$0" >/run/boot_id && mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
echo ready; exec cat
"""


class RebootableHost:
    """source: the directory with the labctl that it runs."""

    def __init__(self, state, source=ROOT):
        self.context = Context(state_dir=state, student=STUDENT)
        self._source = source
        self._variables = {
            "LABCTL_STATE": str(state),
            "LABCTL_STUDENT": STUDENT,
            "LABCTL_ACCEPTANCE": "skip",
            "TMPDIR": "/run/tmp",
            "PYTHONPATH": str(source),
        }
        self._boot = contextlib.ExitStack()
        self._pid = 0

    def log_in_as(self, student):
        self.context = replace(self.context, student=student)
        self._variables["LABCTL_STUDENT"] = student

    def lab(self, name):
        """For looking at a lab. Changes go through labctl()."""
        return Lab(name, self.context)

    def _argv(self, words):
        enter = ["nsenter", f"--target={self._pid}", "--mount", f"--wd={self._source}"]
        return [*enter, *LABCTL, *map(str, words)]

    def labctl(self, *words, check=True):
        result = run(self._argv(words), timeout=SECONDS, check=check, env=self._variables)
        assert "Traceback" not in result.stderr, result.describe()
        return result

    def kill_labctl(self, *words, after):
        """kill -9 after so many seconds, unless it has ended. What it has started lives on."""
        environment = os.environ | self._variables
        quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        with subprocess.Popen(self._argv(words), env=environment, **quiet) as process:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(after)
            process.kill()

    def on_terminal(self, *words):
        return on_terminal(self._argv(words), env=self._variables)

    def boot(self):
        argv = ["unshare", "--mount", "--propagation=private", "sh", "-ec", BOOT, str(uuid.uuid4())]
        self._pid = self._boot.enter_context(namespaces.started(*argv))

    def crash(self):
        """End every process that was started on this host, and remove what the kernel would forget."""
        variable = f"LABCTL_STATE={self.context.state_dir}".encode()

        def killed_all():
            found = [pid for pid, _ in processes.owned() if variable in _environment(pid)]
            for pid in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not found

        wait_until("the host's processes to end", killed_all, timeout=Deadline.fixed(60), every=0.05)
        with self.context.active():
            for directory in labs_root().glob("[!.]*"):
                bubble.stop(self.lab(directory.name).paths)
        self._boot.close()
        # podman 5.1 and later store the boot id. They get a new /proc, which has the kernel's.
        for alive in self.context.state_dir.glob("images/run/*/alive"):
            if alive.read_text():
                alive.write_text(f"{uuid.uuid4()}\n")

    def reboot(self):
        self.crash()
        self.boot()

    @contextlib.contextmanager
    def booted(self):
        """Afterwards, it has neither labs nor processes."""
        try:
            self.boot()
            yield self
        except Exception as error:
            for title, text in daemon_logs(self.context.state_dir):
                error.add_note(f"--- {title} ---\n{text}")
            raise
        finally:
            self.reboot()
            self.labctl("down", "--all", "--yes", "--wait", "60")
            self.crash()


def _environment(pid):
    try:
        return Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
    except OSError:
        return []


@contextlib.contextmanager
def rebootable_host(source=ROOT):
    images = ImageStore(image_store())
    state = Path(tempfile.mkdtemp(prefix="t-host-", dir=state_root()))
    host = RebootableHost(state, source)
    try:
        with host.context.active():
            link_store(images)
        with host.booted():
            yield host
    finally:
        shutil.rmtree(state)
