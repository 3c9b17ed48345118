"""An IPMI session: pyghmi's server side, made idempotent for retransmitted requests.

Numbers in comments: tables of the IPMI 2.0 specification, revision 1.1.
"""

from __future__ import annotations

import contextlib
import socket
import time
import uuid
from typing import Any, Protocol

from pyghmi.ipmi.private import constants, serversession
from pyghmi.ipmi.private.session import Session as GlobalSessions

Address = tuple[Any, ...]

# Completion codes, table 5-2.
OK, BAD_LENGTH, UNSPECIFIED = 0x00, 0xC7, 0xFF
# RMCP+ status codes, table 13-15.
UNAUTHORISED_NAME, BAD_INTEGRITY_CHECK = 0x0D, 0x0F
RAKP1, RAKP3 = 0x12, 0x14
RAKP1_BYTES = 28  # without the user name, table 13-11
APPLICATION = 0x06  # network function, table 5-1
SET_PRIVILEGE, CLOSE_SESSION = 0x3B, 0x3C  # commands that pyghmi handles itself
MAX_HANDSHAKE_ANSWERS = 8  # remembered per session
# The attributes of pyghmi's session that address a response.
ROUTE = ("clientaddr", "clientnetfn", "clientcommand", "seqlun", "rqlun")


class Controller(Protocol):
    """What a session needs of its BMC."""

    serversocket: socket.socket
    authdata: dict[str, str]
    uuid: uuid.UUID
    sessions: dict[bytes, IpmiSession]

    def handle(self, netfn: int, command: int, data: bytes, reply: Reply) -> None: ...


class Reply:
    """Sends the response to one request, at most once. It stays valid while the session serves others."""

    def __init__(self, session: IpmiSession, data: bytes) -> None:
        self._session = session
        self._route = tuple(getattr(session, name) for name in ROUTE)
        self.key = (*self._route, data)
        self.sent: tuple[int, bytes] | None = None

    def __call__(self, code: int = OK, data: bytes = b"") -> None:
        if self.sent is None:
            self.sent = code, data
            self.resend()

    def resend(self) -> None:
        if self.sent is not None:
            for name, value in zip(ROUTE, self._route, strict=True):
                setattr(self._session, name, value)
            self._session.send_ipmi_response(code=self.sent[0], data=self.sent[1])


class IpmiSession(serversession.ServerSession):  # type: ignore[misc]
    """pyghmi's server session, without its global table, and idempotent for retransmitted requests."""

    localsid = None  # pyghmi reads these before it has set them
    clientpriv = 4

    def __new__(cls, *_: object) -> IpmiSession:
        return object.__new__(cls)  # pyghmi's takes seven arguments here

    def __init__(self, bmc: Controller, sender: Address, request: bytes) -> None:
        self._last_reply: Reply | None = None
        self._handshake_answers: dict[bytes, bytes] = {}
        super().__init__(bmc.authdata, None, sender, bmc.serversocket, request, bmc.uuid, bmc)
        GlobalSessions.bmc_handlers.pop(sender, None)
        self.key = bytes(self.managedsessionid)
        self.used = time.monotonic()

    def receive(self, data: bytes) -> None:
        """Handle one datagram.

        A retransmitted step of the handshake gets the same answer again, because a new random number would
        contradict the one that the client already has.
        """
        self.used = time.monotonic()
        if data in self._handshake_answers:
            with contextlib.suppress(OSError):  # a fault may block the answer
                self.socket.sendto(self._handshake_answers[data], self.sockaddr)
            return
        previous_packet = self.netpacket  # pyghmi keeps the last packet that it has sent here
        self._handle_ipmi2_packet(bytearray(data))
        is_handshake = data[5] in (RAKP1, RAKP3)  # this byte is the payload type
        was_answered = self.netpacket is not previous_packet
        if is_handshake and was_answered and len(self._handshake_answers) < MAX_HANDSHAKE_ANSWERS:
            self._handshake_answers[data] = bytes(self.netpacket)

    def _got_rakp1(self, data: bytearray) -> None:
        """Handle the handshake message with the user name, and refuse an unknown user."""
        if len(data) < RAKP1_BYTES:
            return
        name_length = data[RAKP1_BYTES - 1]
        name = bytes(data[RAKP1_BYTES : RAKP1_BYTES + name_length]).decode("utf-8", "replace")
        if self.authdata.get(name) is None:
            # data[0] is the message tag, which the answer (RAKP message 2) must repeat.
            self._refuse(data[0], UNAUTHORISED_NAME, "rakp2")
        else:
            super()._got_rakp1(data)

    def _got_rakp3(self, data: bytearray) -> None:
        """Handle the handshake message that proves the password, and refuse a wrong one."""
        super()._got_rakp3(data)
        is_logged_in = self.localsid is not None
        if not is_logged_in:  # pyghmi drops a wrong proof silently; the client would wait
            # Discard the integrity key of the failed handshake.
            self.k1 = None
            client_has_aborted = data[1] != 0  # the message's status code
            if not client_has_aborted:
                self._refuse(data[0], BAD_INTEGRITY_CHECK, "rakp4")

    def _refuse(self, tag: int, status: int, step: str) -> None:
        payload = bytearray([tag, status, 0, 0]) + self.clientsessionid
        self.send_payload(payload, constants.payload_types[step], retry=False)

    def handle_client_request(self, request: dict[str, Any]) -> None:
        """Pass a request to the BMC, or repeat the last response if the request is a retransmission."""
        reply = Reply(self, bytes(request["data"]))
        # A reply's key consists of its request's command, sequence number and data.
        if self._last_reply is not None and self._last_reply.key == reply.key:
            self._last_reply.resend()  # a retransmitted request must not be executed twice
            return
        self._last_reply = reply
        try:
            if request["netfn"] == APPLICATION and request["command"] in (SET_PRIVILEGE, CLOSE_SESSION):
                # pyghmi answers these itself, so `reply` will hold no response to repeat.
                self._last_reply = None
                super().handle_client_request(request)
            else:
                self.bmc.handle(request["netfn"], request["command"], bytes(request["data"]), reply)
        except IndexError:  # the request's data is too short
            reply(BAD_LENGTH)
        except Exception:
            reply(UNSPECIFIED)
            raise

    def close_server_session(self) -> None:
        self.bmc.sessions.pop(self.key, None)
