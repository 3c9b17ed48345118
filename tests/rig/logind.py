"""A private system bus, and a stand-in for logind that announces a sleep without sleeping.

It has the parts of org.freedesktop.login1(5) that concern delay locks.
"""

import os
import select
import threading

from jeepney import DBusAddress, HeaderFields, MessageType, new_error, new_method_return, new_signal
from jeepney.bus_messages import message_bus
from jeepney.io.blocking import open_dbus_connection

from labctl.base.run import kill_group, spawn
from labctl.base.wait import wait_until

NAME = "org.freedesktop.login1"
MANAGER = DBusAddress("/org/freedesktop/login1", interface=f"{NAME}.Manager")
CONFIGURATION = """<busconfig><listen>unix:path={socket}</listen><auth>EXTERNAL</auth>
<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy>
</busconfig>"""


class PrivateBus:
    def __init__(self, directory):
        self.socket = directory / "system_bus_socket"
        (directory / "bus.conf").write_text(CONFIGURATION.format(socket=self.socket))
        argv = ["dbus-daemon", "--nofork", f"--config-file={directory}/bus.conf"]
        self._daemon = spawn(argv, log_file=directory / "bus.log")
        wait_until("the bus", self.socket.exists, timeout=30, every=0.02)

    def close(self):
        kill_group(self._daemon)
        self._daemon.wait(10)


class StandInLogind:
    """requests: the arguments of each call of Inhibit."""

    def __init__(self, bus):
        self.requests, self._locks, self._is_preparing = [], [], False
        self._connection = open_dbus_connection(f"unix:path={bus.socket}", enable_fds=True, auth_timeout=30)
        self._connection.send_and_get_reply(message_bus.RequestName(NAME), timeout=30)
        self._sending, self._stop = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def close(self):
        if not self._stop.is_set():
            self._stop.set()
            self._thread.join(30)
            self._connection.close()
            for lock in self._locks:
                os.close(lock)

    @property
    def locks(self):
        """How many are held. As with logind, a lock is the writing end of a pipe."""
        return sum(not select.select([lock], [], [], 0)[0] for lock in self._locks)

    def await_lock(self):
        wait_until("a delay lock", lambda: self.locks, timeout=60, every=0.02)

    def sleep(self):
        """Announce a sleep, and return when no lock delays it any more."""
        self.await_lock()
        self._announce(is_preparing=True)
        wait_until("the release of the locks", lambda: not self.locks, timeout=60, every=0.02)

    def wake(self):
        self._announce(is_preparing=False)

    def _announce(self, *, is_preparing):
        with self._sending:
            self._is_preparing = is_preparing
            self._connection.send(new_signal(MANAGER, "PrepareForSleep", "b", (is_preparing,)))

    def _serve(self):
        while not self._stop.is_set():
            try:
                call = self._connection.receive(timeout=0.05)
            except TimeoutError:
                continue
            if call.header.message_type is MessageType.method_call:
                with self._sending:
                    self._answer(call)

    def _answer(self, call):
        member, send = call.header.fields[HeaderFields.member], self._connection.send
        if (member, call.body) == ("Get", (MANAGER.interface, "PreparingForSleep")):
            send(new_method_return(call, "v", (("b", self._is_preparing),)))
        elif member != "Inhibit":
            send(new_error(call, "org.freedesktop.DBus.Error.UnknownMethod"))
        elif self._is_preparing:
            send(new_error(call, f"{NAME}.OperationInProgress"))
        else:
            reading, writing = os.pipe()
            self.requests.append(call.body)
            self._locks.append(reading)
            send(new_method_return(call, "h", (writing,)))
            os.close(writing)
