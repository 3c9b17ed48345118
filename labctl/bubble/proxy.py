"""The nodes' HTTP proxy, which relays their requests to the host's (docs/adr/0080-proxy-relay.md).

It listens in the lab's network, and runs in the host's. Only this process knows the proxy's password.
Run as: python -m labctl.bubble.proxy LAB INIT_PID LISTENER_FD
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import errno
import json
import os
import socket
import sys
from collections.abc import Callable
from dataclasses import asdict, dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from pathlib import Path
from urllib.parse import SplitResult, unquote, urlsplit
from urllib.request import proxy_bypass_environment  # type: ignore[attr-defined]

from labctl.base import files, tls
from labctl.base.paths import LabPaths
from labctl.base.run import python_module, spawn
from labctl.bubble.forward import lab_socket, pump
from labctl.bubble.start import Bubble
from labctl.host.proxy import HostProxy

SETTINGS = "run/labctl-proxy.json"  # on the bubble's tmpfs, so that no snapshot contains the password
TIMEOUT_SECONDS = 30.0
END_OF_HEAD = b"\r\n\r\n"
DEFAULT_PORTS = {"http": 80, "https": 443}
HOP_HEADERS = ("connection:", "keep-alive:", "proxy-connection:", "proxy-authorization:")

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass(frozen=True)
class RelaySettings:
    """The settings of the relay, which it reads for each request.

    subnets: all subnets of the lab.
    clients: the subnets whose nodes may reach the outside.
    """

    proxy: HostProxy
    subnets: list[str]
    clients: list[str]

    @classmethod
    def load(cls, path: Path) -> RelaySettings:
        raw = json.loads(path.read_text())
        return cls(HostProxy(**raw["proxy"]), raw["subnets"], raw["clients"])

    def upstream(self, url: SplitResult) -> SplitResult | None:
        """Return the host's proxy through which this URL is reached, or None for a direct connection."""
        host = url.hostname or ""
        no_proxy = self.proxy.bypass  # names and networks, separated by commas
        is_simple_name = "." not in host
        direct_networks = [*self.subnets, *no_proxy.split(",")]  # the lab's own, and the exempt ones
        if is_simple_name or _is_within(host, direct_networks):
            return None
        if proxy_bypass_environment(url.netloc, {"no": no_proxy}):  # it is exempt by its name
            return None
        chosen = self.proxy.https if url.scheme == "https" else self.proxy.http
        return urlsplit(chosen) if chosen else None


@dataclass(frozen=True)
class RelayNetwork:
    """The network that a relay serves. settings: returns the current ones. new_socket: creates one there."""

    settings: Callable[[], RelaySettings]
    new_socket: Callable[[], socket.socket]

    @classmethod
    def of_lab(cls, bubble: Bubble) -> RelayNetwork:
        return cls(lambda: RelaySettings.load(bubble.root / SETTINGS), lambda: lab_socket(bubble))


def configure(paths: LabPaths, bubble: Bubble, settings: RelaySettings, port: int) -> None:
    """Write the settings of the relay that passes the nodes' HTTP requests to the host's proxy.

    If the host has a proxy, the relay is started on this port of the lab's network, unless it already runs.
    It reads the settings for each request, and ends with the lab. bubble: the lab's running namespaces.
    """
    file = bubble.root / SETTINGS
    has_proxy = settings.proxy != HostProxy()
    # If the file exists, a relay has been started, and must learn that the host no longer has a proxy.
    if not has_proxy and not file.exists():
        return
    files.write(file, json.dumps(asdict(settings)), mode=0o600)
    with lab_socket(bubble) as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            listener.bind(("", port))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:  # the relay is already running
                return
            raise
        listener.listen()
        relay = python_module("labctl.bubble.proxy", paths.lab, str(bubble.init), str(listener.fileno()))
        # With --fork, the lab's PID 1 becomes its parent.
        argv = [*bubble.enter("--pid", "--cgroup"), "setsid", "--fork", *relay]
        spawn(argv, log_file=paths.logs / "proxy.log", pass_fds=[listener.fileno()]).wait(TIMEOUT_SECONDS)


class RequestRefused(Exception):
    """Ends a request with an error response. Its arguments are the HTTP status and the text."""


async def relay(network: RelayNetwork, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Serve one HTTP proxy request or CONNECT tunnel of a node, and answer a failure with an HTTP error."""
    with contextlib.closing(writer), contextlib.ExitStack() as cleanup:
        try:
            await _relay(network, (reader, writer), cleanup)
        except RequestRefused as refusal:
            _send_error(writer, *refusal.args)
        except (ValueError, asyncio.LimitOverrunError):
            _send_error(
                writer, "400 Bad Request", "The request or the address of the host's proxy is invalid."
            )
        except (OSError, EOFError) as error:
            _send_error(writer, "502 Bad Gateway", f"The connection failed: {type(error).__name__}.")


async def _relay(network: RelayNetwork, client: Streams, cleanup: contextlib.ExitStack) -> None:
    """Read one request, and forward it to the host's proxy or directly to its server.

    Raises RequestRefused, and ValueError for a malformed request.
    """
    reader, writer = client
    settings = network.settings()
    head = await asyncio.wait_for(reader.readuntil(END_OF_HEAD), TIMEOUT_SECONDS)
    request, *headers = head.decode("latin-1").strip().splitlines() or [""]
    method, target, version = request.split()
    is_tunnel = method == "CONNECT"
    url = urlsplit(f"https://{target}" if is_tunnel else target)
    if not url.hostname or url.scheme not in DEFAULT_PORTS:
        raise ValueError(target)
    client_address = writer.get_extra_info("peername")[0]
    # `clients` are the lab's subnets that may reach the outside.
    if not _is_within(client_address, settings.clients):
        raise RequestRefused("403 Forbidden", "This network is internal.")
    # A proxy on the host would reach the host's 127.0.0.1, and TRACE would echo the password.
    if _is_loopback(url.hostname) or method.upper() == "TRACE":
        raise RequestRefused("403 Forbidden", "This request is not relayed.")

    headers = [line for line in headers if not line.lower().startswith(HOP_HEADERS)]
    if upstream := settings.upstream(url):  # the host's proxy, unless the URL is reached directly
        far_reader, far_writer = await asyncio.wait_for(_connect_to_proxy(upstream), TIMEOUT_SECONDS)
        headers += _authorization(upstream)
    else:
        far_reader, far_writer = await asyncio.wait_for(_connect_directly(network, url), TIMEOUT_SECONDS)
        # A server expects only the path and the query, not the whole URL.
        target = url._replace(scheme="", netloc="").geturl() or "/"
    cleanup.callback(far_writer.close)
    if not is_tunnel:
        headers.append("Connection: close")  # the next request needs its own route and password
    if is_tunnel and not upstream:
        # No proxy follows that could confirm the tunnel, so the relay does.
        writer.write(b"HTTP/1.1 200 Connection established" + END_OF_HEAD)
    else:
        forwarded_head = "\r\n".join([f"{method} {target} {version}", *headers])
        far_writer.write(forwarded_head.encode("latin-1") + END_OF_HEAD)
    # From here on, the data is copied in both directions.
    sending = asyncio.create_task(pump(reader, far_writer))
    cleanup.callback(sending.cancel)
    # The proxy's error page may quote the password, so an error response is replaced.
    if upstream and upstream.password:
        await _forward_response_head(far_reader, writer)
    await pump(far_reader, writer)


async def _forward_response_head(far_reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Forward a response's head. Raises RequestRefused for an error, whose page may quote the password."""
    while True:
        head = await far_reader.readuntil(END_OF_HEAD)
        status = head.decode("latin-1").splitlines()[0].partition(" ")[2]
        if status.startswith(("4", "5")):
            raise RequestRefused(status, f"The host's proxy or the server answered: {status}")
        writer.write(head)
        if not status.startswith("100"):  # Continue: the final answer follows
            return


def _send_error(writer: asyncio.StreamWriter, status: str, text: str) -> None:
    body = f"labctl: {text}\n"
    head = (
        f"HTTP/1.1 {status}\r\nContent-Type: text/plain\r\nContent-Length: {len(body)}\r\nConnection: close"
    )
    writer.write(f"{head}\r\n\r\n{body}".encode("latin-1"))


async def _connect_to_proxy(proxy: SplitResult) -> Streams:
    port = proxy.port or DEFAULT_PORTS[proxy.scheme]
    context = tls.client_context() if proxy.scheme == "https" else None
    return await asyncio.open_connection(proxy.hostname, port, ssl=context)


async def _connect_directly(network: RelayNetwork, url: SplitResult) -> Streams:
    """Connect to the URL's server from inside the lab's network, which reaches only what the nodes reach."""
    loop = asyncio.get_running_loop()
    port = url.port or DEFAULT_PORTS[url.scheme]
    addresses = await loop.getaddrinfo(url.hostname, port, family=socket.AF_INET, type=socket.SOCK_STREAM)
    socket_address = addresses[0][4]  # the IP address and port of the first result
    with contextlib.ExitStack() as on_failure:
        connection = on_failure.enter_context(network.new_socket())
        connection.setblocking(False)
        await loop.sock_connect(connection, socket_address)
        on_failure.pop_all()  # it is connected, so keep it open
    return await asyncio.open_connection(sock=connection)


def _authorization(proxy: SplitResult) -> list[str]:
    if not proxy.username:
        return []
    login = f"{unquote(proxy.username)}:{unquote(proxy.password or '')}"
    return [f"Proxy-Authorization: Basic {base64.b64encode(login.encode()).decode()}"]


def _address(host: str) -> IPv4Address | IPv6Address | None:
    """Parse an IP address in any notation of inet_aton(3) or inet_pton(3). Returns None for a host name."""
    with contextlib.suppress(OSError):
        return IPv4Address(socket.inet_aton(host))
    with contextlib.suppress(ValueError):
        address = ip_address(host)
        return getattr(address, "ipv4_mapped", None) or address  # ::ffff:192.0.2.1 is 192.0.2.1
    return None


def _is_loopback(host: str) -> bool:
    if address := _address(host):
        return address.is_loopback or address.is_unspecified
    return "localhost" in host.split(".")


def _is_within(host: str, networks: list[str]) -> bool:
    """Whether the host is an address in one of the networks. Entries that are names are skipped."""
    address = _address(host)
    if address is None:
        return False
    for network in networks:
        with contextlib.suppress(ValueError):
            if address in ip_network(network.strip(), strict=False):
                return True
    return False


async def serve(network: RelayNetwork, listener: socket.socket) -> None:
    server = await asyncio.start_server(lambda reader, writer: relay(network, reader, writer), sock=listener)
    await server.serve_forever()


if __name__ == "__main__":
    lab, init, descriptor = sys.argv[1:]
    lab_network = RelayNetwork.of_lab(Bubble(lab, os.getppid(), int(init)))
    asyncio.run(serve(lab_network, socket.socket(fileno=int(descriptor))))
