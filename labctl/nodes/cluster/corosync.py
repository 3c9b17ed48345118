"""corosync.conf, written as `pcs cluster setup` would write it (corosync.conf(5))."""

from __future__ import annotations

from labctl.labfile.model import LabSpec
from labctl.pacemaker.corosync_conf import section

TOKEN_MS = 3000  # corosync's default token timeout
# A link counts as up after two pongs. At the default ping interval, a quarter of the token timeout, that adds
# over three seconds to every start. The timeout after which a link is dead keeps its default. The interval
# grows with the token timeout, because encrypting pings is expensive for an emulated VM.
PINGS_PER_TOKEN = 15
# libknet checks its links every 200 ms (KNET_THREADS_TIMERES) and refuses shorter timers; corosync 3.1.8 and
# later then exits. The default ping timeout is half the token timeout, to which each node after the second
# adds token_coefficient (corosync.conf(5)).
SHORTEST_TIMER_MS = 200
TOKEN_COEFFICIENT_MS = 650
# By default a token is retransmitted four times before it counts as lost. corosync exits if that leaves less
# than 30 ms between retransmissions.
SHORTEST_TOKEN_MS = 126
# By default the token circulates 30 times at full speed after each message before it is held. It is encrypted
# at every hop, which takes about half of corosync's CPU time during a start.
ROUNDS_BEFORE_REST = 3
# Containers share the host's scheduler. While a large ring forms, a few corosyncs at real-time priority keep
# every CPU busy, and starve the nodes and clients that they are waiting for.
NOT_REAL_TIME = (("sched_rr", "no"), ("priority", -5))


def corosync_conf(lab: LabSpec, *, cluster_uuid: str, logfile: str, legacy: bool = False) -> str:
    """Return the content of corosync.conf.

    Ring N is lab.cluster.links[N]. Nodes are listed by address, so that no name can be resolved wrongly. The
    layout must not change: labctl.lab.up.amend assumes that a node's file was edited if it differs.
    legacy: return the file of a lab that an older labctl created.
    """
    totem = _totem(lab, cluster_uuid, legacy=legacy)
    timers = _link_timers(lab)
    interfaces = [section("interface", [("linknumber", n), *timers]) for n in range(len(lab.cluster.links))]
    nodes = []
    for node in lab.nodes:
        links = [(f"ring{n}_addr", node.address(link)) for n, link in enumerate(lab.cluster.links)]
        identity = [("name", node.member_name), ("nodeid", node.corosync_id)]
        votes = [] if node.votes == 1 else [("quorum_votes", node.votes)]
        nodes.append(section("node", [*links, *identity, *votes]))
    logging = [("to_logfile", "yes"), ("logfile", logfile), ("to_syslog", "yes"), ("timestamp", "on")]
    sections = [
        section("totem", totem, interfaces),
        section("nodelist", children=nodes),
        section("quorum", _quorum(lab)),
        section("logging", logging),
    ]
    if lab.is_large and lab.has_containers:
        # Containers share the host's CPUs, which many corosyncs at real-time priority would keep busy.
        sections.append(section("system", NOT_REAL_TIME))
    return "\n".join(sections)


def _totem(lab: LabSpec, cluster_uuid: str, *, legacy: bool) -> list[tuple[str, object]]:
    """Return the options of the totem section. Those of the lab file take precedence.

    legacy: reproduce an older labctl, which set seqno_unchanged_const only for large labs and long tokens.
    """
    options: dict[str, object] = {
        "version": 2,
        "cluster_name": lab.cluster.name,
        "transport": "knet",
        "crypto_cipher": "aes256",
        "crypto_hash": "sha256",
        "cluster_uuid": cluster_uuid,
    }
    if lab.cluster.token_ms:
        options["token"] = lab.cluster.token_ms
    has_long_token = (lab.cluster.token_ms or 0) > TOKEN_MS
    if not legacy or lab.is_large or has_long_token:
        # Hold an idle token after fewer rotations, to save the CPU time of encrypting it.
        options["seqno_unchanged_const"] = ROUNDS_BEFORE_REST
    if lab.cluster.token_coefficient_ms is not None:
        options["token_coefficient"] = lab.cluster.token_coefficient_ms
    if _effective_token_ms(lab) < SHORTEST_TOKEN_MS:
        # With the default of 4, the retransmissions would be so close together that corosync exits.
        options["token_retransmits_before_loss_const"] = 2
    options.update(lab.cluster.totem.items())
    return list(options.items())


def _link_timers(lab: LabSpec) -> list[tuple[str, object]]:
    """Return the knet timers of each link: the ping interval, and a timeout if the default is too short."""
    ping_ms = max(lab.cluster.token_ms or 0, TOKEN_MS) // PINGS_PER_TOKEN
    timers: list[tuple[str, object]] = [("knet_ping_interval", ping_ms)]
    default_ping_timeout_ms = _effective_token_ms(lab) // 2
    if default_ping_timeout_ms < SHORTEST_TIMER_MS:
        timers.append(("knet_ping_timeout", SHORTEST_TIMER_MS))
    return timers


def _effective_token_ms(lab: LabSpec) -> int:
    """Return the token timeout that corosync uses: each node after the second adds token_coefficient."""
    coefficient_ms = lab.cluster.token_coefficient_ms
    if coefficient_ms is None:
        coefficient_ms = TOKEN_COEFFICIENT_MS
    return (lab.cluster.token_ms or TOKEN_MS) + coefficient_ms * max(0, len(lab.nodes) - 2)


def _quorum(lab: LabSpec) -> list[tuple[str, object]]:
    """Return the options of the quorum section. Those of the lab file take precedence."""
    options: dict[str, object] = {"provider": "corosync_votequorum"}
    if len(lab.nodes) == 2:
        options["two_node"] = 1
    if lab.has_vms and lab.has_containers:
        # Containers boot in seconds and would fence a VM that boots for a minute (votequorum(5)).
        options["wait_for_all"] = 1
    options.update(lab.cluster.quorum.items())
    return list(options.items())
