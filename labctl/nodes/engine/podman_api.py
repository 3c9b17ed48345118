"""The client of a bubble's podman service: libpod's HTTP API, through podman-py's APIClient.

podman-py's container model sorts a container's networks, and has no timeout for most calls, so requests
use libpod's JSON documents directly (https://docs.podman.io/en/latest/_static/api.html).
"""

from __future__ import annotations

import json
import socket
import threading
import traceback
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast
from urllib.parse import quote

from labctl.base import internal_failures
from labctl.base.deadline import scaled
from labctl.base.errors import FREE_DISK_SPACE, ActionFailed, TimedOut, reported_full_disk
from labctl.base.text import Text

if TYPE_CHECKING:
    from podman.api import APIClient

CALL_TIMEOUT = 60.0


class Api:
    """One lab's podman service. Safe to use from several threads: each has its own connection."""

    def __init__(self, lab: str, socket_path: Path, timeout_factor: float = 1.0) -> None:
        """timeout_factor: multiplies the timeout of every call."""
        self._timeout_factor = timeout_factor
        self._lab = lab
        self._socket = socket_path
        self._local = threading.local()

    def _client(self) -> APIClient:
        """Return this thread's API client, which is created on first use."""
        client = getattr(self._local, "client", None)
        if client is None:
            from podman.api import APIClient

            client = APIClient(base_url=f"http+unix://{quote(str(self._socket), safe='')}", version="4.0.0")
            self._local.client = client
        return cast("APIClient", client)

    def call(
        self,
        method: str,
        path: str,
        *,
        params: Mapping[str, Any] | None = None,
        document: Mapping[str, Any] | None = None,
        data: bytes | None = None,
        timeout: float = CALL_TIMEOUT,
        accept: Sequence[int] = (),
    ) -> Any:
        """Send a request and return the response. Raises TimedOut, ActionFailed.

        accept: the HTTP error statuses that are returned instead of raised.
        """
        import requests

        timeout = scaled(timeout, self._timeout_factor)
        body = json.dumps(document).encode() if document is not None else data
        headers = {"Content-Type": "application/json"} if document is not None else {}
        send = getattr(self._client(), method.lower())
        payload = {} if body is None else {"data": body}
        try:
            answer = send(path, params=params, headers=headers, timeout=timeout, **payload)
        except requests.exceptions.RequestException as error:
            self.close()
            causes = _causes(error)
            is_timeout = any(isinstance(cause, TimeoutError) for cause in causes)
            if not is_timeout:
                _close_unconnected_socket(causes[-1])
                raise self.unreachable(repr(causes[-1]), f"{method} {path}") from None
            # noted() records this as labctl's own failure, even if a caller catches the error.
            raise internal_failures.noted(_timed_out(method, path, timeout)) from None
        status = answer.status_code
        if status >= 400 and status not in accept:
            raise self.refused(method, path, reason_of(answer))
        return answer

    def refused(self, method: str, path: str, reason: str) -> ActionFailed:
        """Return the error for a request that podman has answered with an error status."""
        message = Text("podman refused the API request {method} {path}.", method=method, path=path)
        fix: str = f"labctl down --keep --lab {self._lab} && labctl up --lab {self._lab}"
        if reported_full_disk(reason):
            message = Text("podman cannot write to the lab's directory: no space left on device.")
            fix = FREE_DISK_SPACE
        return ActionFailed(message, details=reason, code="podman.refused", fix=fix)

    def unreachable(self, reason: str, details: str = "") -> ActionFailed:
        """The error for a service that has ended."""
        message = Text("The lab's podman service does not answer ({error}).", error=reason)
        fix = f"labctl up --lab {self._lab}"
        error = ActionFailed(message, details=details, fix=fix, code="podman.unreachable")
        return internal_failures.noted(error)

    def close(self) -> None:
        """Close this thread's connection."""
        client = getattr(self._local, "client", None)
        if client is not None:
            client.close()
            self._local.client = None


def _timed_out(method: str, path: str, seconds: float) -> TimedOut:
    return TimedOut(
        Text(
            "podman did not answer the API request {method} {path} within {seconds:.0f} s.",
            method=method,
            path=path,
            seconds=seconds,
        ),
        code="podman.timeout",
    )


def _causes(error: BaseException) -> list[BaseException]:
    """Return the error and the chain of its causes.

    podman-py wraps every OSError in APIError, and requests wraps a timeout in the body in ConnectionError.
    """
    cause = error.__cause__ or error.__context__
    return [error, *(_causes(cause) if cause else ())]


def _close_unconnected_socket(error: BaseException) -> None:
    """Close the socket whose connect() has raised this error. podman-py's UDSConnection does not."""
    for frame, _ in traceback.walk_tb(error.__traceback__):
        if isinstance(owner := frame.f_locals.get("self"), socket.socket):
            owner.close()


def reason_of(answer: Any) -> str:
    """Return podman's error message from a response."""
    try:
        return str(answer.json().get("message") or answer.json().get("cause"))
    except ValueError:
        return str(answer.text)[:2000]
