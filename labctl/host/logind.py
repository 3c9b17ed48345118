"""Learns from logind when the host goes to sleep, and delays that sleep (org.freedesktop.login1(5))."""

from __future__ import annotations

import contextlib
import os
from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from jeepney import DBusAddress, DBusErrorResponse, MatchRule, Message, Properties, new_method_call
from jeepney.auth import AuthenticationError
from jeepney.bus_messages import message_bus
from jeepney.io.blocking import open_dbus_connection
from jeepney.wrappers import unwrap_msg

MANAGER = DBusAddress("/org/freedesktop/login1", "org.freedesktop.login1", "org.freedesktop.login1.Manager")
ANNOUNCEMENT = MatchRule(
    type="signal", path=MANAGER.object_path, interface=MANAGER.interface, member="PrepareForSleep"
)
CALL_SECONDS = 10.0


class Logind:
    """A connection to logind; see connect(). Its methods raise OSError."""

    def __init__(self, connection: Any, announcements: deque[Message]) -> None:
        self._connection, self._announcements = connection, announcements
        self._inhibitor: int | None = None
        self._call(message_bus.AddMatch(ANNOUNCEMENT))

    def is_going_to_sleep(self) -> bool:
        """True from the announcement of a sleep until the host has woken, or has failed to sleep."""
        _signature, value = self._call(Properties(MANAGER).get("PreparingForSleep"))[0]
        return bool(value)

    def await_announcement(self, timeout: float) -> None:
        """Return when logind announces a sleep or its end, or else after the timeout."""
        with contextlib.suppress(TimeoutError):
            self._connection.recv_until_filtered(self._announcements, timeout=timeout)

    def delay_sleep(self, who: str, why: str) -> None:
        """Make the next sleep wait for allow_sleep() or this process's end, at most InhibitDelayMaxSec."""
        if self._inhibitor is None:
            [lock] = self._call(new_method_call(MANAGER, "Inhibit", "ssss", ("sleep", who, why, "delay")))
            self._inhibitor = lock.to_raw_fd()
            os.set_inheritable(self._inhibitor, False)

    def allow_sleep(self) -> None:
        if self._inhibitor is not None:
            os.close(self._inhibitor)
            self._inhibitor = None

    def _call(self, message: Message) -> Any:
        try:
            return unwrap_msg(self._connection.send_and_get_reply(message, timeout=CALL_SECONDS))
        except DBusErrorResponse as error:
            raise OSError(str(error)) from None


@contextlib.contextmanager
def connect(bus: Path) -> Iterator[Logind]:
    """Connect through this socket of the system bus. Raises OSError."""
    try:
        connection = open_dbus_connection(f"unix:path={bus}", enable_fds=True, auth_timeout=CALL_SECONDS)
    except (AuthenticationError, DBusErrorResponse) as error:
        raise OSError(str(error)) from None
    with connection, connection.filter(ANNOUNCEMENT) as announcements:
        logind = Logind(connection, announcements)
        try:
            yield logind
        finally:
            logind.allow_sleep()
