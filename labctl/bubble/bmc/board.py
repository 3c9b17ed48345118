"""The BMC of one node: handles IPMI commands and maps power control to the engine.

Engine calls run in threads, at most two per BMC (one reads the power state, one changes it), so a slow
power-off delays no other response. Everything else runs in the server's event loop, to which the threads post
their results. Numbers in comments refer to tables of the IPMI 2.0 specification, revision 1.1.
"""

from __future__ import annotations

import socket
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Protocol

# pyghmi.ipmi.bmc is not used: it imports the whole client with its vendor modules, which costs 9 MB and 0.2
# s, and its chassis control blocks.
from pyghmi.ipmi.private import serversession

from labctl.base.errors import LabError
from labctl.bubble.bmc.ipmi_session import OK, RAKP1, RAKP3, UNSPECIFIED, Address, IpmiSession, Reply
from labctl.bubble.bmc.spec import BmcSpec

# Completion codes: NO_SUCH_PARAMETER is from table 28-14, the others are from table 5-2.
UNKNOWN_COMMAND, NO_SUCH_PARAMETER, BAD_FIELD = 0xC1, 0x80, 0xCC
IPMI_MESSAGE, OPEN_SESSION = 0x00, 0x10  # payload types, table 13-16
RMCP_VERSION, RMCP_PLUS = 6, 6  # the first byte of a datagram, and the authentication type of IPMI 2.0
HEADER_BYTES = 16  # the RMCP header and the session header, which precede the payload
BOOT_FLAGS = 5  # a boot option, table 28-14
DIRECTIVES = {0: "off", 1: "on", 2: "cycle", 3: "reset", 5: "soft"}  # table 28-4

ANSWER_AFTER = 4.0  # s; a longer action is answered "accepted" before the client gives up
SESSION_IDLE = 60.0  # s, section 6.12.15
SESSION_LIMIT = 256  # per BMC; the least recently used session is dropped


class PowerPort(Protocol):
    """The part of engine.base.Engine that a BMC needs.

    It is called from several threads, but for each node at most one power change and one is_on() run at a
    time. Powering off a node that is off, or powering on one that is on, must be harmless.
    """

    def is_on(self, name: str) -> bool: ...

    def power_off(self, name: str) -> None: ...

    def power_on(self, name: str) -> None: ...


@dataclass
class _Action:
    """A queued or running chassis control command, and the requests that wait for its result."""

    name: str
    replies: list[Reply] = field(default_factory=list)
    asked: float = field(default_factory=time.monotonic)


class BmcBoard(serversession.IpmiServer):  # type: ignore[misc]
    """One node's BMC. All methods except _query_engine() and _run_action() run in the server's event loop."""

    def __init__(
        self,
        spec: BmcSpec,
        sock: socket.socket,
        power: PowerPort,
        post: Callable[[Callable[[], None]], None],
        on_event: Callable[[str], None],
    ) -> None:
        """Create the BMC of one node on a bound UDP socket.

        post: schedules a callback in the server's event loop. on_event: receives lines for the log.
        """
        # Not super().__init__(): it would bind a socket in pyghmi's global table.
        # pyghmi reads the public attributes by these names.
        self.serversocket, self.port, self.authdata = sock, spec.port, {spec.user: spec.password}
        self.uuid = uuid.uuid5(uuid.NAMESPACE_DNS, spec.node)
        self.deviceid = self.revision = self.firmwareminor = self.additionaldevices = 0
        self.firmwaremajor, self.ipmiversion, self.mfgid, self.prodid = 1, 2, 0, 0
        # Authentication capabilities (IPMI table 22-15): channel 1, IPMI 2.0 only, user names are needed.
        self.authcap = bytes([0, 1, 0x80, 0x04, 0x02, 0, 0, 0, 0])
        self.sessions: dict[bytes, IpmiSession] = {}
        # pyghmi requires this table, and removes a session from it when the session has logged in.
        self.pending_sessions: dict[Address, IpmiSession] = {}
        self._node, self._power, self._post, self._on_event = spec.node, power, post, on_event
        self._boot_options: dict[int, bytes] = {BOOT_FLAGS: bytes(5)}
        self._power_actions: deque[_Action] = deque()  # a queue; the first one is running
        self._completed_actions = 0
        self._state_requests: list[Reply] = []  # chassis status requests that await the power state
        self._is_querying = False

    def say(self, text: str) -> None:
        self._on_event(f"BMC of {self._node}: {text}.")

    def receive(self, data: bytes, sender: Address) -> None:
        """Pass an IPMI datagram to its session, open a new session for it, or answer it without a session.

        Anything else is ignored. The offsets are those of table 13-8 of the IPMI 2.0 specification.
        """
        # An RMCP header has the version, a reserved byte, the sequence number 0xFF, and the class 7 for IPMI.
        is_ipmi_over_rmcp = len(data) >= HEADER_BYTES and data[0] == RMCP_VERSION and data[2:4] == b"\xff\x07"
        if not is_ipmi_over_rmcp:
            return
        is_ipmi_2 = data[4] == RMCP_PLUS
        payload_type = data[5] & 0x3F  # without the flags for encryption and authentication
        session_id, payload = data[6:10], data[HEADER_BYTES:]
        is_outside_session = payload_type == IPMI_MESSAGE and session_id == bytes(4)
        if not is_ipmi_2 or is_outside_session:
            self.sessionless_data(data, sender)
        elif payload_type == OPEN_SESSION and len(payload) >= 8:  # long enough for the client's session id
            self._open(payload, sender)
        elif payload_type in (IPMI_MESSAGE, RAKP1, RAKP3):
            # In the login handshake (RAKP), the session's id is in the payload instead of the header.
            session = self.sessions.get(session_id if payload_type == IPMI_MESSAGE else payload[4:8])
            if session is not None and session.sockaddr == sender:
                session.receive(data)

    def _open(self, request: bytes, sender: Address) -> None:
        """Open a session, and drop the sessions that are idle or exceed SESSION_LIMIT."""
        session = IpmiSession(self, sender, request)
        self.sessions[session.key] = session
        # `used` is the time of a session's last datagram, so the new session's is the current time.
        oldest_first = sorted(self.sessions.values(), key=lambda other: other.used)
        for index, other in enumerate(oldest_first):
            is_idle = session.used - other.used > SESSION_IDLE
            exceeds_limit = len(oldest_first) - index > SESSION_LIMIT
            if is_idle or exceeds_limit:
                del self.sessions[other.key]

    def handle(self, netfn: int, command: int, data: bytes, reply: Reply) -> None:
        """Execute an IPMI request, and call reply now or later. Raises IndexError if the data is too short.

        netfn: the command's group, e.g. 0x06 for the BMC itself and 0x00 for the chassis.
        """
        match netfn, command:
            case 0x06, 0x01:  # get device id, table 20-2
                reply(data=bytes([0, 0, 1, 0, 2, 0, 0, 0, 0, 0, 0]))
            case 0x06, 0x37:  # get system GUID, least significant byte first (20.8)
                reply(data=self.uuid.bytes[::-1])
            case 0x00, 0x01:  # get chassis status
                self._read_power_state(reply)
            case 0x00, 0x02:  # chassis control; the low four bits select the power action
                self._control(data[0] & 0x0F, reply)
            case 0x00, 0x04:  # identify: there is no light to blink
                self.say("identify")
                reply()
            case 0x00, 0x08:  # set boot options: they are only stored, by the number in the low seven bits
                self._boot_options[data[0] & 0x7F] = data[1:]
                reply()
            case 0x00, 0x09:  # get boot options
                parameter = data[0] & 0x7F
                value = self._boot_options.get(parameter)
                if value is None:
                    reply(NO_SUCH_PARAMETER)
                else:
                    reply(data=bytes([1, parameter]) + value)
            case _:
                reply(UNKNOWN_COMMAND)

    def _read_power_state(self, reply: Reply) -> None:
        self._state_requests.append(reply)
        if self._is_powering_off():
            self._report_power_state(True)
        elif not self._is_querying:
            self._start_query()

    def _is_powering_off(self) -> bool:
        """Whether a power-off is in progress. The node is reported as on until the engine confirms it."""
        return bool(self._power_actions) and self._power_actions[0].name != "on"

    def _start_query(self) -> None:
        self._is_querying = True
        _in_thread(self._query_engine, self._completed_actions)

    def _query_engine(self, completed_before: int) -> None:
        """Read the power state. Runs in a worker thread.

        completed_before: the number of finished power changes at the start, which reveals a stale result.
        """
        on, failure = False, None
        try:
            on = self._power.is_on(self._node)
        except Exception as error:  # noqa: BLE001 - it goes to on_event and the client
            failure = error
        self._post(lambda: self._on_state_read(on, failure, completed_before))

    def _on_state_read(self, on: bool, failure: Exception | None, completed_before: int) -> None:
        """Answer the waiting chassis status requests with the power state that a worker thread has read.

        completed_before: the number of finished power changes when it began to read.
        """
        self._is_querying = False
        if not self._state_requests:  # a power change has begun meanwhile, and answered them
            return
        if failure is not None:
            self.say(f"cannot read the power state: {_single_line(failure)}")
            self._report_power_state(None)
            _raise_if_unexpected(failure)
        elif completed_before != self._completed_actions:
            self._start_query()  # the state was read before the last power change, so it is stale
        else:
            self._report_power_state(on)

    def _report_power_state(self, on: bool | None) -> None:
        """Answer all waiting chassis status requests. on: None if the state could not be read."""
        readers, self._state_requests = self._state_requests, []
        for reply in readers:
            if on is None:
                reply(UNSPECIFIED)
            else:
                reply(data=bytes([on, 0, 0]))  # table 28-3

    def _control(self, directive: int, reply: Reply) -> None:
        """Queue a power action (IPMI chassis control), and call reply when it has finished.

        directive: IPMI's number for the action, e.g. 0 for "off".
        """
        name = DIRECTIVES.get(directive)
        if name is None:
            reply(BAD_FIELD)
            return
        last = self._power_actions[-1] if self._power_actions else None
        # A request joins the same action if that is still queued. It may also join a running "off", because
        # the node is off when that ends. It must not join a running reset, which may have cut the power
        # before this request arrived.
        last_is_queued = len(self._power_actions) > 1
        if last is not None and last.name == name and (last_is_queued or name == "off"):
            last.replies.append(reply)
        else:
            self._power_actions.append(_Action(name, [reply]))
            if len(self._power_actions) == 1:
                self._start_action()

    def _start_action(self) -> None:
        if self._is_powering_off():
            self._report_power_state(True)
        _in_thread(self._run_action, self._power_actions[0].name)

    def _run_action(self, name: str) -> None:
        """Change the power state. Runs in a worker thread. Cycle and reset also start a node that was off."""
        failure = None
        try:
            # The other actions (off, soft, cycle, reset) all begin with a power-off.
            if name != "on":
                self._power.power_off(self._node)
            if name in ("on", "cycle", "reset"):
                self._power.power_on(self._node)
        except Exception as error:  # noqa: BLE001 - it goes to on_event and the client
            failure = error
        self._post(lambda: self._on_action_done(failure))

    def _on_action_done(self, failure: Exception | None) -> None:
        """Answer the requests that waited for the finished action, and start the next one."""
        action = self._power_actions.popleft()
        self._completed_actions += 1
        self.say(f"power {action.name} " + (f"failed: {_single_line(failure)}" if failure else "done"))
        for reply in action.replies:
            reply(UNSPECIFIED if failure else OK)
        if self._power_actions:
            self._start_action()
        _raise_if_unexpected(failure)

    def tick(self) -> None:
        """Acknowledge slow commands before the client times out. Called periodically."""
        for action in self._power_actions:
            if time.monotonic() - action.asked > ANSWER_AFTER:
                for reply in action.replies:
                    reply()


def _in_thread(target: Callable[..., None], *args: object) -> None:
    # A daemon thread, so that a hanging engine does not keep the process from exiting.
    threading.Thread(target=target, args=args, daemon=True).start()


def _raise_if_unexpected(failure: Exception | None) -> None:
    """Raise the failure unless it is a LabError. That is an expected refusal, which the BMC has reported."""
    if failure is not None and not isinstance(failure, LabError):
        raise failure


def _single_line(error: Exception) -> str:
    """Format an error as a single line, for on_event."""
    return " ".join(str(error).split()) or repr(error)
