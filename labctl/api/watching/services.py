"""A client of the web services in a lab, which also finds out which node answers."""

from __future__ import annotations

import base64
import contextlib
import errno
import http.client
import socket
import threading
from dataclasses import dataclass
from ipaddress import IPv4Address
from typing import Literal
from urllib.parse import quote, urlsplit, urlunsplit

from pydantic import Field

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Result
from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.bubble import forward
from labctl.bubble.start import Bubble
from labctl.diagnose.checks.roster import rosters
from labctl.host import processes
from labctl.lab.examine import examine_resources
from labctl.lab.resolved import ResolvedLab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.container import mac
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.configuration import CibConfiguration, read_configuration
from labctl.trials.drills.evidence import ADDRESSES

CONNECT_SECONDS = 2.0  # short, because it limits how precisely an outage is measured
ANSWER_SECONDS = 15.0  # Tomcat compiles a page at its first request
FIND_SECONDS = 10.0
MAX_BODY_BYTES = 2 * 1024 * 1024
MAX_COOKIES = 30
TOMCAT_PORT = 8080
URL_CHARACTERS = "%/?:@!$&'()*+,;=[]"  # RFC 3986, besides those that quote() always keeps

ServiceFailure = Literal["refused", "unreachable", "timeout", "closed", "not-http"]


class ServiceAddress(Result):
    """resource: the group or clone with the IP address, or else that resource itself."""

    url: str
    resource: str


class ServiceAddresses(Result):
    services: list[ServiceAddress]


class ServiceAnswer(Result):
    """The response to one request; a redirect is not followed."""

    failure: ServiceFailure | None = None
    node: str | None = Field(default=None, description="The node that accepted the connection, if known.")
    status: int | None = None
    content_type: str = ""
    location: str = ""
    cookies: list[str] = Field(default_factory=list, description="The values of the Set-Cookie headers.")
    body: str | None = Field(default=None, description="In Base64; null if it is too large.")


@operation
def addresses(lab: LabHandle) -> ServiceAddresses:
    """The likely URL of each IP address that a cluster manages."""
    lab.require_running()
    known = lab.resolved()
    with lab.engine() as engine:
        facts = examine_resources(engine, known, since=0).facts
    services = []
    for roster in rosters(known.lab, facts):
        answer = facts.get(roster.reference or "")
        if isinstance(answer, NodeFacts) and (configuration := read_configuration(answer.whole_cib)):
            services += addresses_in(configuration, known.lab)
    return ServiceAddresses(services=services)


def addresses_in(configuration: CibConfiguration, lab: LabSpec) -> list[ServiceAddress]:
    """Guess a URL for each IP address resource in the lab's networks.

    The port is Tomcat's if Tomcat runs without a web server in front of it. An address outside a group, or
    alone in one, may belong to any server of the cluster, e.g. through a colocation.
    """
    services = []
    for primitive in configuration.primitives():
        address = configuration.parameters(primitive).get("ip", "")
        if configuration.agent(primitive).type in ADDRESSES and address_in_lab(address, lab):
            top = configuration.lineage(primitive)[-1]
            members = list(top.iter("primitive"))
            candidates = members if len(members) > 1 else configuration.primitives()
            agents = " ".join(configuration.agent(primitive).type for primitive in candidates)
            has_proxy = any(name in agents for name in ("apache", "httpd", "nginx", "haproxy"))
            port = f":{TOMCAT_PORT}" if "tomcat" in agents and not has_proxy else ""
            services.append(ServiceAddress(url=f"http://{address}{port}/", resource=top.get("id", "")))
    return services


def address_in_lab(host: str, lab: LabSpec) -> IPv4Address | None:
    """Parse `host` as an IPv4 address in one of the lab's networks. Returns None for anything else."""
    with contextlib.suppress(ValueError):
        address = IPv4Address(host)
        if any(address in network.subnet for network in lab.networks):
            return address
    return None


@dataclass(frozen=True)
class _Destination:
    address: str
    port: int
    host: str
    target: str


def _destination(url: str, lab: LabSpec) -> _Destination:
    """Resolve an http:// URL that names a node or an address of the lab. Raises UsageError for any other."""
    with contextlib.suppress(ValueError, UsageError):
        parts = urlsplit(url)
        name = parts.hostname or ""
        if parts.scheme == "http" and parts.username is None and parts.netloc.isascii():
            address = address_in_lab(name, lab) or lab.node(name).address(lab.cluster.links[0])
            target = quote(urlunsplit(("", "", parts.path or "/", parts.query, "")), URL_CHARACTERS)
            return _Destination(str(address), parts.port or 80, parts.netloc, target)
    raise UsageError(
        Text("{url} is not an address in this lab.", url=url),
        fix=Text(
            "use http:// with the name of a node, or with an address in one of these networks: {subnets}",
            subnets=", ".join(str(network.subnet) for network in lab.networks),
        ),
        code="service.outside_lab",
    )


class ServiceClient:
    """Requests pages from the lab's own network namespace. Threads can share it."""

    def __init__(self, lab: LabHandle) -> None:
        self.context, self._lab = lab.context, lab
        self._running: tuple[Bubble, ResolvedLab, Deadline] | None = None

    @operation
    def request(self, url: str, form: str | None = None, cookie: str = "") -> ServiceAnswer:
        """GET the URL, or POST a URL-encoded form to it. Raises UsageError, ActionFailed."""
        bubble, known = self._running_lab()
        destination = _destination(url, known.lab)
        with forward.lab_socket(bubble) as connection:
            try:
                connection.settimeout(scaled(CONNECT_SECONDS, known))
                connection.connect((destination.address, destination.port))
            except OSError as error:
                return ServiceAnswer(
                    failure="refused" if error.errno == errno.ECONNREFUSED else "unreachable"
                )
            node = _node_with(forward.neighbour(bubble, destination.address), known.lab)
            answer = _exchange(connection, destination, form, cookie, Deadline(ANSWER_SECONDS, known))
        return answer.model_copy(update={"node": node})

    def _running_lab(self) -> tuple[Bubble, ResolvedLab]:
        """Return the lab's bubble and its record, which are cached for FIND_SECONDS.

        Finding the bubble reads all of the host's processes, which is too slow for every request.
        """
        if cached := self._running:
            bubble, known, valid = cached
            if not valid.expired and not processes.has_exited(bubble.init):
                return bubble, known
        self._running = None
        bubble, known = self._lab.require_running(), self._lab.resolved()
        self._running = bubble, known, Deadline.fixed(FIND_SECONDS)
        return bubble, known


def _node_with(hardware_address: str | None, lab: LabSpec) -> str | None:
    owners = {mac(node.name, nic.name): node.name for node in lab.nodes for nic in node.interfaces}
    return owners.get(hardware_address or "")


def _exchange(
    connection: socket.socket, destination: _Destination, form: str | None, cookie: str, deadline: Deadline
) -> ServiceAnswer:
    """Send one HTTP request over an open connection, and return the response or the kind of failure."""
    headers = {"Host": destination.host, "User-Agent": "labctl", "Accept": "*/*"}
    if cookie:
        headers["Cookie"] = cookie
    if form is not None:
        headers["Content-Type"] = "application/x-www-form-urlencoded"

    def interrupt() -> None:
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)

    # A socket's timeout applies to each read, so it would not end a response that trickles.
    connection.settimeout(None)
    timer = threading.Timer(deadline.remaining, interrupt)
    client = http.client.HTTPConnection(destination.address, destination.port)
    client.auto_open, client.sock = 0, connection.dup()  # it must never connect from the host's network
    timer.start()
    try:
        with cancellation().on_cancel(interrupt), contextlib.closing(client):
            body = None if form is None else form.encode()
            client.request("GET" if form is None else "POST", destination.target, body, headers)
            with client.getresponse() as response:
                answer = _answer(response)
    except (http.client.IncompleteRead, OSError):
        answer = ServiceAnswer(failure="closed")
    except (http.client.HTTPException, ValueError):
        answer = ServiceAnswer(failure="not-http")
    finally:
        timer.cancel()
    return ServiceAnswer(failure="timeout") if deadline.expired else answer


def _answer(response: http.client.HTTPResponse) -> ServiceAnswer:
    """Read a response. Raises IncompleteRead if the connection ends before the announced length."""
    body = response.read(MAX_BODY_BYTES + 1)
    fits = len(body) <= MAX_BODY_BYTES
    if fits and response.length:
        raise http.client.IncompleteRead(body, response.length)
    return ServiceAnswer(
        status=response.status,
        content_type=response.getheader("Content-Type", ""),
        location=response.getheader("Location", ""),
        cookies=response.headers.get_all("Set-Cookie", [])[:MAX_COOKIES],
        body=base64.b64encode(body).decode() if fits else None,
    )
