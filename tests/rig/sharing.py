"""How several test processes share one host: who owns a lab, and who has the host to itself.

All locks are flock(2) locks, which the kernel releases however a process ends.
"""

from __future__ import annotations

import fcntl
import os
from contextlib import suppress

from labctl.base.errors import TimedOut
from labctl.base.wait import wait_until

PREFIX = "t-"
WAIT_SECONDS = 12 * 3600  # every other process may have a file of several hours that needs the host alone
SILENT_SECONDS = 10


def try_lock(path, mode):
    """The locked file; None if another process has the lock, or has just removed the file."""
    path.parent.mkdir(parents=True, exist_ok=True)
    file = path.open("a")
    with suppress(BlockingIOError, FileNotFoundError):
        fcntl.flock(file, mode | fcntl.LOCK_NB)
        if os.path.samestat(path.stat(), os.fstat(file.fileno())):
            return file
    file.close()
    return None


class Share:
    """One process's share of the host.

    state: labctl's state directory. down: removes the lab with a given name.
    on_long_wait: is told what the process waits for, once that has taken SILENT_SECONDS.
    """

    def __init__(self, state, down, timeout=WAIT_SECONDS):
        self._state, self._down, self._timeout = state, down, timeout
        self._run_lock = state / ".tests.lock"
        self._claims_folder = state / "tests" / "labs"
        self._running = self._turn = None
        self._alone = False
        self._claims = {}
        self.on_long_wait = lambda what: None

    def _wait_for(self, what, path, mode):
        def wait(seconds):
            return wait_until(what, lambda: try_lock(path, mode), timeout=seconds, every=0.2)

        with suppress(TimedOut):
            return wait(min(self._timeout, SILENT_SECONDS))
        self.on_long_wait(what)
        return wait(self._timeout)

    def _exists(self, name):
        return (self._state / "labs" / name).exists()

    def begin_turn(self, *, alone):
        """Wait until this process may make labs: beside other processes, or alone."""
        if self._running is None:
            self.sweep()
            self._running = self._wait_for("another run to remove its labs", self._run_lock, fcntl.LOCK_SH)
        if self._turn and alone and self._alone:
            return
        self.end_turn()
        folder, mode = self._state / "tests", fcntl.LOCK_EX if alone else fcntl.LOCK_SH
        # The queue keeps processes that share the host from overtaking one that needs it alone.
        with self._wait_for("tests that need the host to themselves", folder / "queue.lock", fcntl.LOCK_EX):
            self._turn = self._wait_for("the labs of other tests to end", folder / "host.lock", mode)
        self._alone = alone

    def end_turn(self):
        if self._turn:
            self._turn.close()
            self._turn = None

    def claim(self, name):
        """Own a lab's name. Waits while another process owns it, and removes what a dead owner has left."""
        if self._running is None or name in self._claims:
            return
        file = self._wait_for(f"other tests to release lab {name}", self._claims_folder / name, fcntl.LOCK_EX)
        self._claims[name] = file
        if file.tell() and self._exists(name):  # an owner that ends in order removes the file
            self._down(name)
        print(os.getpid(), file=file, flush=True)

    def release_unused_names(self):
        for name in [name for name in self._claims if not self._exists(name)]:
            with self._claims.pop(name):
                (self._claims_folder / name).unlink()

    def close(self):
        """Remove this process's labs."""
        if self._running is None:
            return
        for file in (*self._claims.values(), self._running):
            file.close()
        self._claims, self._running = {}, None
        try:
            self.sweep()
        finally:
            self.end_turn()

    def sweep(self):
        """Remove the labs whose owners have ended; without another run, every lab of the tests."""
        for path in self._claims_folder.glob("*"):
            if file := try_lock(path, fcntl.LOCK_EX):
                with file:
                    if self._exists(path.name):
                        self._down(path.name)
                    path.unlink()
        if file := try_lock(self._run_lock, fcntl.LOCK_EX):
            with file:
                for lab in sorted(self._state.glob(f"labs/{PREFIX}*")):
                    self._down(lab.name)
                self._run_lock.unlink()
