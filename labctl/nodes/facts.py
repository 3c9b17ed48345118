"""The facts of a node, parsed from the JSON document of labctl.guest.scripts.probe, and of the shared disks.

A missing tool or an unresponsive daemon raises no exception. Its facts stay empty or None, and
`NodeFacts.tool_errors` has the reason.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Any, TypeAlias

from labctl.base.text import Text
from labctl.nodes.engine.base import PCSD_TIMER
from labctl.nodes.listeners import ListeningSocket, parse_listeners
from labctl.pacemaker.cib.clones import Clone, parse_clones
from labctl.pacemaker.cib.policy import ClusterPolicy, FenceSetup, parse_cib, parse_configuration
from labctl.pacemaker.cib.service_addresses import ManagedAddress, parse_addresses
from labctl.pacemaker.corosync_status import Corosync, parse_corosync
from labctl.pacemaker.idle import controller_state, is_busy_state
from labctl.pacemaker.membership import Membership, RemoteConnection, parse_connections, parse_hosts
from labctl.pacemaker.scheduler.simulation import Scores, parse_scores
from labctl.pacemaker.status import ClusterView, parse_crm_mon

FORMAT = 1
TIMED_OUT = "no answer within"  # how the probe says that a tool or a BMC was too slow
# A non-zero exit code of these is not an error: it is part of the answer (boot), or the tool is optional
# (filter, listeners).
MAY_FAIL = frozenset({"boot", "filter", "listeners"})
# pcsd's units, and the units that wait for them at boot.
LATE_UNITS = frozenset(
    {"pcsd.service", "pcsd-ruby.service", "multi-user.target", "systemd-update-utmp-runlevel.service"}
)
_TRACKING_FIELDS = 14  # in the CSV output of `chronyc tracking`


@dataclass(frozen=True)
class Unit:
    """The state of a systemd unit.

    active: its ActiveState.
    enabled: its UnitFileState, e.g. "enabled", "disabled", "static" or "".
    age: the seconds since it became active.
    sub: its SubState, e.g. "auto-restart" for a unit that keeps failing.
    """

    name: str
    active: str
    enabled: str
    age: float = 0.0
    sub: str = ""


@dataclass(frozen=True)
class NicFacts:
    """A network interface. addresses: IPv4, such as "192.0.2.1/24". carrier: whether its link is up."""

    name: str
    up: bool
    addresses: tuple[str, ...]
    carrier: bool = True


@dataclass(frozen=True)
class TimeSource:
    """A line of `chronyc sources`: state "*" is the selected one; reach is the octal register as a number."""

    address: str
    state: str
    reach: int


@dataclass(frozen=True)
class DiskFacts:
    """A shared disk as a node sees it.

    name: e.g. sdb. size: in bytes. wwn: its world-wide name in /dev/disk/by-id.
    trouble: the error from reading its first block; empty if that succeeded.
    """

    name: str
    size: int
    wwn: str
    trouble: str = ""


@dataclass(frozen=True)
class TargetFacts:
    """The state that the lab's iSCSI target reports.

    trouble: why the target could not be queried; empty if it answered.
    luns: the size of each disk in bytes, by name.
    acls: the initiator names that may log in.
    sessions: the initiator name and address of each session.
    """

    trouble: str = ""
    luns: Mapping[str, int] | None = None
    acls: tuple[str, ...] = ()
    chap: bool = False
    sessions: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True)
class DataTestFacts:
    """The result of the test of the shared disks (labctl.nodes.storage.trial).

    untried: why the test did not run; empty if it ran.
    writer, reader: the node that wrote a block, and the node that read it back.
    written, read: the error of that step; empty on success.
    stranger: a message if an initiator without an ACL could log in; otherwise empty.
    """

    untried: str = ""
    writer: str = ""
    reader: str = ""
    written: str = ""
    read: str = ""
    stranger: str = ""


@dataclass(frozen=True)
class StorageFacts:
    """The state of the shared disks outside the nodes. reason: why the lab has this driver."""

    driver: str
    reason: str = ""
    target: TargetFacts = TargetFacts()
    trial: DataTestFacts = DataTestFacts(untried=Text("this test was not requested"))


@dataclass(frozen=True)
class MissingGuards:
    """The paths at which a container node lacks a guard for the host.

    programs: links to the script that refuses.  diversions: packages' files that are not diverted.
    mounts: mount points.  of_boot: paths whose absence shows that the boot skips guards.
    """

    programs: tuple[str, ...] = ()
    diversions: tuple[str, ...] = ()
    mounts: tuple[str, ...] = ()
    of_boot: tuple[str, ...] = ()


@dataclass(frozen=True)
class ProbeFailure:
    """Why a node could not be probed. state: of its machine ("off", "missing", "frozen", "on"), or ""."""

    node: str
    state: str
    reason: str


@dataclass(frozen=True)
class NodeFacts:
    """The facts that the probe found in one node. A fact that was not requested keeps its default."""

    hostname: str = ""
    uptime: float = 0.0
    failure: str = ""  # why the node did not answer; only from labctl.nodes.cluster.state.ask
    clock: tuple[float, float] = (0.0, 0.0)  # bounds of the seconds by which it is ahead of the host
    units: Mapping[str, Unit] = field(default_factory=dict)  # only those that are loaded
    failed_units: tuple[str, ...] = ()
    jobs: tuple[str, ...] = ()  # units that systemd is still starting or stopping
    pcsd_timer_waits: bool = False  # whether a slow node's timer has yet to start pcsd
    nics: Mapping[str, NicFacts] = field(default_factory=dict)
    gateway: str = ""
    names: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # name → its IPv4 addresses
    reach: Mapping[str, bool] = field(default_factory=dict)  # whether each address answered a ping
    outside: bool | None = None  # whether a name server outside answered
    disk_free: int = 0  # free bytes in the root file system
    is_root_read_only: bool = False
    full: tuple[str, ...] = ()  # mount points of other file systems that are full
    blocks: Mapping[str, int] = field(default_factory=dict)  # the block devices' sizes in bytes
    mounts: Mapping[str, tuple[str, str]] = field(default_factory=dict)  # mount point → (type, source)
    stratum: int | None = None  # chronyd's own; None if it does not answer
    sources: tuple[TimeSource, ...] = ()
    has_corosync_conf: bool = False
    corosync: Corosync | None = None
    cluster: ClusterView | None = None
    controller: str = ""  # the state of pacemaker-controld; "S_IDLE" only on a DC with nothing to do
    fencing: FenceSetup | None = None
    cib: str = ""  # a digest of the configuration, without the status
    configuration_xml: str = ""  # the CIB's configuration section
    whole_cib: str = ""  # the XML with the status; only from a probe of the resources
    pcs_hosts: tuple[str, ...] | None = None  # None if there is no such file
    disks: Mapping[str, DiskFacts] = field(default_factory=dict)
    power: Mapping[str, str] = field(default_factory=dict)  # by its BMC: "on", "off" or "no answer: REASON"
    tool_errors: Mapping[str, str] = field(default_factory=dict)  # tool → why it failed
    configuration: ClusterPolicy | None = None
    clones: tuple[Clone, ...] = ()
    addresses: tuple[ManagedAddress, ...] = ()  # those of the cluster's resources
    listeners: tuple[ListeningSocket, ...] = ()  # only if one of these addresses is started
    pcsd: Mapping[str, str] = field(default_factory=dict)  # by host; see pcsd() in the probe
    qnetd: Mapping[str, str] = field(default_factory=dict)  # by address: "" if it answered, else the reason
    at_boot: frozenset[str] = frozenset()  # the units that systemd starts by itself
    has_firewall_rules: bool = False
    conf: str = ""  # corosync.conf
    empty_files: tuple[str, ...] = ()  # of corosync.conf and both authkeys
    empty_pcs_files: tuple[str, ...] = ()  # pcs's known-hosts, if it is empty
    boot: str = ""  # the output of `systemctl is-system-running`
    answers: tuple[str, ...] = ()  # the output of the request's question
    scores: Scores = field(default_factory=dict)
    journal: tuple[str, ...] = ()  # lines about events
    hosts: Mapping[str, str] = field(default_factory=dict)  # lowercase name → address, from /etc/hosts
    connections: tuple[RemoteConnection, ...] = ()  # the CIB's remote and guest nodes
    disk_mounts: Mapping[str, list[str]] = field(default_factory=dict)  # by /dev/disk/by-id; from a stream
    missing_guards: MissingGuards | None = MissingGuards()  # None if its image has no guards

    @property
    def membership(self) -> Membership:
        addresses: list[str] = []
        for nic in self.nics.values():
            addresses += [address.partition("/")[0] for address in nic.addresses]
        not_loopback = tuple(address for address in addresses if not address.startswith("127."))
        return Membership(self.conf, self.hosts, not_loopback, self.corosync, self.cluster, self.connections)

    @property
    def booted(self) -> bool:
        """Whether all units have started, except perhaps pcsd, which has its own wait."""
        is_nearly_up = self.boot == "starting" and bool(self.jobs) and LATE_UNITS.issuperset(self.jobs)
        return is_nearly_up or self.boot in ("running", "degraded")

    @property
    def has_pcsd(self) -> bool:
        """Whether pcsd is running or starting. Its timer does not count, so `up` starts pcsd at once."""
        return self.runs("pcsd", "activating") or "pcsd.service" in self.jobs

    def runs(self, unit: str, *other_states: str) -> bool:
        return unit in self.units and self.units[unit].active in ("active", *other_states)

    def unit(self, *names: str) -> Unit | None:
        """Return the first of these units that the node has. Families name some units differently."""
        return next((self.units[name] for name in names if name in self.units), None)

    def is_starting(self, unit: str) -> bool:
        """Whether the unit is starting, or waits for a job or pcsd's timer, but not for an auto-restart."""
        known = self.units.get(unit)
        if known is None or known.active == "active":
            return False
        has_job = f"{unit}.service" in self.jobs
        is_activating = known.active == "activating" and known.sub != "auto-restart"
        return has_job or is_activating or self.is_delayed(known)

    def is_delayed(self, unit: Unit) -> bool:
        """Whether the unit is an enabled pcsd that labctl's timer has yet to start."""
        is_due = unit.enabled == "enabled" and unit.active == "inactive"
        return unit.name == "pcsd" and is_due and self.pcsd_timer_waits


Facts: TypeAlias = Mapping[str, NodeFacts | ProbeFailure]


def parse_node(document: Mapping[str, Any], *, clock: tuple[float, float] = (0.0, 0.0)) -> NodeFacts:
    """Parse the JSON document of the probe, the script that collects a node's state.

    Its "commands" has the exit code ("rc"), output ("out") and error output ("err") of each program it ran.
    clock: the lower and upper bound of the seconds by which the node's clock is ahead of the host's.
    Raises ValueError if the document has another format version, and KeyError or TypeError if it is not from
    the probe. labctl.nodes.probe_client converts these into a ProbeFailure.
    """
    if document["format"] != FORMAT:
        raise ValueError(f"the probe's format is {document['format']}, not {FORMAT}")
    commands: Mapping[str, Mapping[str, Any]] = document["commands"]
    # The output of each program, by its name; "" if the condition is not met. "ok" means exit code 0.
    output_if_exited: dict[str, str] = {}
    output_if_ok: dict[str, str] = {}
    for name, result in commands.items():
        output_if_exited[name] = str(result["out"]) if result["rc"] is not None else ""
        output_if_ok[name] = output_if_exited[name] if result["rc"] == 0 else ""

    cib, whole_cib = output_if_ok.get("cib", ""), ""
    if cib.startswith("<cib"):  # the probe has read the status too
        cib, whole_cib = _configuration_section(cib), cib
    fencing, policy, clones = _current_configuration(cib)
    # If the CIB was not requested, the probe attaches it to a crm_mon result that needs it.
    attached_cib = commands.get("crm_mon", {}).get("cib", "")

    controller = controller_state(output_if_ok.get("controller", ""))
    cluster = _view(output_if_ok.get("crm_mon", ""))
    if cluster is not None:
        cluster = replace(cluster, busy=is_busy_state(controller, of_dc=False))
    corosync = parse_corosync(
        output_if_ok.get("links", ""), output_if_exited.get("quorum", ""), output_if_ok.get("cmap", "")
    )
    is_quorum_unanswered = "quorum" in commands and commands["quorum"]["rc"] is None  # it has no exit code
    if is_quorum_unanswered:
        corosync = None  # the other tools' answers alone would read as a cluster without members or votes
    units = _units(output_if_exited.get("units", ""), float(document["monotonic"]))
    pcsd_timer = units.pop(PCSD_TIMER, None)
    return NodeFacts(
        hostname=str(document["hostname"]),
        uptime=float(document["uptime"]),
        clock=clock,
        units=units,
        failed_units=parse_failed_units(output_if_exited.get("failed", "")),
        jobs=_units_with_jobs(output_if_exited.get("jobs", "")),
        pcsd_timer_waits=pcsd_timer is not None and pcsd_timer.sub == "waiting",
        nics={nic.name: nic for nic in map(_nic, _json_objects(output_if_ok, "addresses"))},
        gateway=_default_gateway(_json_objects(output_if_ok, "routes")),
        names={name: tuple(addresses) for name, addresses in document["names"].items()},
        reach=dict(document["reach"]),
        outside=document["outside"],
        disk_free=int(document["root"]["free"]),
        is_root_read_only=bool(document["root"].get("read_only")),
        full=tuple(document.get("full", ())),
        blocks={str(disk["name"]): int(disk["size"] or 0) for disk in _json_objects(output_if_ok, "blocks")},
        mounts={point: (kind, source) for point, kind, source in document["mounts"]},
        stratum=_stratum(output_if_ok.get("tracking", "")),
        sources=_sources(output_if_ok.get("sources", "")),
        has_corosync_conf=bool(document["corosync_conf"]),
        corosync=corosync,
        cluster=cluster,
        controller=controller,
        fencing=fencing,
        cib=hashlib.sha256(cib.encode()).hexdigest()[:16] if cib else "",
        pcs_hosts=None if document["pcs_hosts"] is None else tuple(document["pcs_hosts"]),
        disks={str(disk["name"]): _disk(disk, commands) for disk in document.get("disks", ())},
        power=_power_states(commands),
        tool_errors=_failures(commands),
        configuration_xml=cib,
        whole_cib=whole_cib,
        configuration=policy,
        pcsd=dict(document.get("pcsd", {})),
        qnetd=dict(document.get("qnetd", {})),
        at_boot=frozenset(str(unit).removesuffix(".service") for unit in document.get("at_boot", ())),
        has_firewall_rules=any("drop" in line or "reject" in line for line in _rows(output_if_ok, "filter")),
        conf=str(document.get("conf", "")),
        empty_files=tuple(document.get("empty_files", ())),
        empty_pcs_files=tuple(document.get("empty_pcs_files", ())),
        boot=output_if_exited.get("boot", "").strip(),
        answers=tuple(_rows(output_if_exited, "question")),
        scores=parse_scores(output_if_ok.get("scores", "")),
        journal=tuple(_rows(output_if_ok, "journal")),
        clones=parse_clones(attached_cib) if attached_cib else clones,
        addresses=parse_addresses(cib or attached_cib),
        listeners=parse_listeners(output_if_ok.get("listeners", "")),
        hosts=parse_hosts(str(document.get("hosts", ""))),
        connections=parse_connections(cib or attached_cib),
        disk_mounts=dict(document.get("disk_mounts", {})),
        missing_guards=_missing_guards(document.get("missing_guards", {})),
    )


def _missing_guards(paths_by_kind: Mapping[str, list[str]] | None) -> MissingGuards | None:
    if paths_by_kind is None:
        return None
    return MissingGuards(**{kind: tuple(paths) for kind, paths in paths_by_kind.items()})


# The nodes of a cluster usually report the same texts.
_view = lru_cache(maxsize=4)(parse_crm_mon)


@lru_cache(maxsize=4)
def _configuration(cib: str) -> tuple[FenceSetup | None, ClusterPolicy | None, tuple[Clone, ...]]:
    return parse_cib(cib), parse_configuration(cib), parse_clones(cib)


def _current_configuration(cib: str) -> tuple[FenceSetup | None, ClusterPolicy | None, tuple[Clone, ...]]:
    """Parse a CIB's configuration. The result is cached, unless its rules depend on the current time."""
    if "<date_expression" in cib:
        return _configuration.__wrapped__(cib)  # this bypasses the cache
    return _configuration(cib)


def _configuration_section(cib: str) -> str:
    content, end_tag, _ = cib[cib.find("<configuration") :].partition("</configuration>")
    return content + end_tag


def parse_failed_units(listing: str) -> tuple[str, ...]:
    """Return the units in the output of `systemctl list-units --failed`.

    Scopes are omitted, because a login session that ends early leaves a failed one.
    """
    units = [line.split()[0] for line in listing.splitlines() if line.strip()]
    return tuple(unit for unit in units if not unit.endswith(".scope"))


def _units_with_jobs(listing: str) -> tuple[str, ...]:
    """Return the units in the output of `systemctl list-jobs`, whose columns are job, unit, type, state."""
    rows = [line.split() for line in listing.splitlines()]
    return tuple(row[1] for row in rows if len(row) > 2)


def _default_gateway(routes: list[Mapping[str, Any]]) -> str:
    for route in routes:
        if route.get("dst") == "default":
            return str(route.get("gateway", ""))
    return ""


def _failures(commands: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the reason for each program of the probe that has failed, by its name."""
    failures = {}
    for name, result in commands.items():
        if result["rc"] != 0 and name not in MAY_FAIL:
            failures[name] = _reason(result)
    return failures


def _rows(outputs: Mapping[str, str], name: str) -> list[str]:
    return [line for line in outputs.get(name, "").splitlines() if line.strip()]


def _units(text: str, now: float) -> dict[str, Unit]:
    """Parse the output of `systemctl show`. An alias such as sshd appears under the unit's real name.

    now: the node's monotonic clock, in seconds. systemd's timestamps are in microseconds, and 0 means never.
    """
    units = {}
    for block in text.split("\n\n"):
        values = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        if values.get("LoadState") not in {"loaded", "masked"}:
            continue
        active_since = int(values.get("ActiveEnterTimestampMonotonic") or 0) / 1e6
        name = values["Id"].removesuffix(".service")
        enabled = values.get("UnitFileState", "")
        age = max(0.0, now - active_since) if active_since else 0.0
        units[name] = Unit(name, values.get("ActiveState", ""), enabled, age, values.get("SubState", ""))
    return units


def _nic(item: Mapping[str, Any]) -> NicFacts:
    """Parse one interface from the output of `ip -json address`."""
    addresses = [
        f"{address['local']}/{address['prefixlen']}"
        for address in item.get("addr_info", ())
        if address.get("family") == "inet"
    ]
    flags = item.get("flags", ())
    return NicFacts(str(item.get("ifname", "")), "UP" in flags, tuple(addresses), "LOWER_UP" in flags)


def _stratum(text: str) -> int | None:
    """Return the stratum from the CSV output of `chronyc tracking`: reference, its name, stratum, …"""
    values = text.strip().split(",")
    return int(values[2]) if len(values) >= _TRACKING_FIELDS and values[2].isdecimal() else None


def _sources(text: str) -> tuple[TimeSource, ...]:
    """Parse the CSV output of `chronyc sources`: mode, state, address, stratum, poll, reach (octal), …"""
    sources = []
    for line in text.splitlines():
        row = line.split(",")
        if len(row) < 6:
            continue
        _, state, address, stratum, _, reach = row[:6]
        if stratum.isdecimal() and reach.isdecimal():
            sources.append(TimeSource(address, state, int(reach, 8)))
    return tuple(sources)


def _power_states(commands: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the power state that each queried BMC has reported, from the commands named bmc:NAME."""
    queries = [name for name in commands if name.startswith("bmc:")]
    return {name.removeprefix("bmc:"): _power(commands[name]) for name in queries}


def _power(result: Mapping[str, Any]) -> str:
    """Parse the result of ipmitool's power status into "on", "off" or "no answer: REASON"."""
    answer = str(result["out"]).strip().lower()
    if result["rc"] == 0 and answer.startswith("chassis power is "):
        return answer.rpartition(" ")[2]
    return f"no answer: {_reason(result).splitlines()[-1]}"


def _disk(disk: Mapping[str, Any], commands: Mapping[str, Mapping[str, Any]]) -> DiskFacts:
    """Combine the description of a shared disk with the result of the probe's test read, if it ran one."""
    read = commands.get(f"read:{disk['name']}", {"rc": 0})
    trouble = "" if read["rc"] == 0 else _reason(read).splitlines()[0]
    return DiskFacts(str(disk["name"]), int(disk["size"]), str(disk["wwn"]), trouble)


def _reason(answer: Mapping[str, Any]) -> str:
    return str(answer["err"]).strip() or f"exit code {answer['rc']}"


def _json_objects(outputs: Mapping[str, str], name: str) -> list[Mapping[str, Any]]:
    """Return the objects in the JSON that the ip(8) or lsblk(8) command `name` printed; [] if invalid."""
    try:
        parsed = json.loads(outputs.get(name, ""))
        items = parsed["blockdevices"] if isinstance(parsed, dict) else parsed
        return [item for item in items if isinstance(item, dict)]
    except (ValueError, KeyError, TypeError):
        return []
