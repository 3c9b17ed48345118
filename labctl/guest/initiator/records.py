"""The text form of open-iscsi's records, and their paths.

Pure functions; on the host, labctl uses record_text() and record_path() to place records before a node's
first boot. Keys, their order and the defaults are those of iscsiadm 2.1.8 with its package's iscsid.conf
(usr/idbm_fields.h, usr/idbm.c of open-iscsi).
"""

from __future__ import annotations

from collections.abc import Mapping

VERSION = "2.1.8"  # iscsiadm writes its own version here
DEFAULT_ROOT = "/etc/iscsi"
ROOT_SETTING = "/usr/local/lib/labctl/iscsi-records"  # holds paths.iscsi_records of the node's family
EMPTY = "<empty>"
SECRETS = frozenset({
    "node.session.auth.password", "node.session.auth.password_in",
    "discovery.sendtargets.auth.password", "discovery.sendtargets.auth.password_in",
})  # fmt: skip

Record = dict[str, str]

_IFACE = """
iface.iscsi_ifacename=default iface.net_ifacename= iface.ipaddress= iface.prefix_len=0 iface.hwaddress=
iface.transport_name=tcp iface.initiatorname= iface.state= iface.vlan_id=0 iface.vlan_priority=0
iface.vlan_state= iface.iface_num=0 iface.mtu=0 iface.port=0 iface.bootproto= iface.subnet_mask=
iface.gateway= iface.dhcp_alt_client_id_state= iface.dhcp_alt_client_id= iface.dhcp_dns=
iface.dhcp_learn_iqn= iface.dhcp_req_vendor_id_state= iface.dhcp_vendor_id_state= iface.dhcp_vendor_id=
iface.dhcp_slp_da= iface.fragmentation= iface.gratuitous_arp= iface.incoming_forwarding= iface.tos_state=
iface.tos=0 iface.ttl=0 iface.delayed_ack= iface.tcp_nagle= iface.tcp_wsf_state= iface.tcp_wsf=0
iface.tcp_timer_scale=0 iface.tcp_timestamp= iface.redirect= iface.def_task_mgmt_timeout=0
iface.header_digest= iface.data_digest= iface.immediate_data= iface.initial_r2t= iface.data_seq_inorder=
iface.data_pdu_inorder= iface.erl=0 iface.max_receive_data_len=0 iface.first_burst_len=0
iface.max_outstanding_r2t=0 iface.max_burst_len=0 iface.chap_auth= iface.bidi_chap=
iface.strict_login_compliance= iface.discovery_auth= iface.discovery_logout=
"""
_NODE_HEAD = "node.name= node.tpgt=1 node.startup=manual node.leading_login=No"
_NODE_TAIL = """
node.discovery_address= node.discovery_port=0 node.discovery_type=static node.session.initial_cmdsn=0
node.session.initial_login_retry_max=8 node.session.xmit_thread_priority=-20 node.session.cmds_max=128
node.session.queue_depth=32 node.session.nr_sessions=1 node.session.auth.authmethod=None
node.session.auth.username= node.session.auth.password= node.session.auth.username_in=
node.session.auth.password_in= node.session.auth.chap_algs=MD5 node.session.timeo.replacement_timeout=120
node.session.err_timeo.abort_timeout=15 node.session.err_timeo.lu_reset_timeout=30
node.session.err_timeo.tgt_reset_timeout=30 node.session.err_timeo.host_reset_timeout=60
node.session.iscsi.FastAbort=Yes node.session.iscsi.InitialR2T=No node.session.iscsi.ImmediateData=Yes
node.session.iscsi.FirstBurstLength=262144 node.session.iscsi.MaxBurstLength=16776192
node.session.iscsi.DefaultTime2Retain=0 node.session.iscsi.DefaultTime2Wait=2
node.session.iscsi.MaxConnections=1 node.session.iscsi.MaxOutstandingR2T=1 node.session.iscsi.ERL=0
node.session.scan=auto node.session.reopen_max=0 node.conn[0].address= node.conn[0].port=3260
node.conn[0].startup=manual node.conn[0].tcp.window_size=524288 node.conn[0].tcp.type_of_service=0
node.conn[0].timeo.logout_timeout=15 node.conn[0].timeo.login_timeout=15
node.conn[0].timeo.auth_timeout=45 node.conn[0].timeo.noop_out_interval=5
node.conn[0].timeo.noop_out_timeout=5 node.conn[0].iscsi.MaxXmitDataSegmentLength=0
node.conn[0].iscsi.MaxRecvDataSegmentLength=262144 node.conn[0].iscsi.HeaderDigest=None
node.conn[0].iscsi.DataDigest=None node.conn[0].iscsi.IFMarker=No node.conn[0].iscsi.OFMarker=No
"""
_DISCOVERY = """
discovery.startup=manual discovery.type=sendtargets discovery.sendtargets.address=
discovery.sendtargets.port=3260 discovery.sendtargets.auth.authmethod=None
discovery.sendtargets.auth.username= discovery.sendtargets.auth.password=
discovery.sendtargets.auth.username_in= discovery.sendtargets.auth.password_in=
node.session.auth.chap_algs=MD5 discovery.sendtargets.timeo.login_timeout=15
discovery.sendtargets.use_discoveryd=No discovery.sendtargets.discoveryd_poll_inval=30
discovery.sendtargets.reopen_max=5 discovery.sendtargets.timeo.auth_timeout=45
discovery.sendtargets.timeo.active_timeout=30 discovery.sendtargets.iscsi.MaxRecvDataSegmentLength=32768
"""
# These make up a record's path, so they cannot be changed.
_FIXED = frozenset({
    "node.name", "node.tpgt", "node.conn[0].address", "node.conn[0].port",
    "node.discovery_address", "node.discovery_port", "node.discovery_type",
    "discovery.type", "discovery.sendtargets.address", "discovery.sendtargets.port",
})  # fmt: skip
# The values allowed for some keys. Keys whose default is a number take numbers.
_CHOICES = {
    "node.startup": ("manual", "automatic", "onboot"),
    "node.conn[0].startup": ("manual", "automatic", "onboot"),
    "node.session.auth.authmethod": ("None", "CHAP"),
    "discovery.sendtargets.auth.authmethod": ("None", "CHAP"),
    "node.session.scan": ("auto", "manual"),
    "iface.transport_name": ("tcp",),
}


def _table(text: str) -> Record:
    return dict(word.split("=", 1) for word in text.split())


IFACE = _table(_IFACE)
NODE = {**_table(_NODE_HEAD), **IFACE, **_table(_NODE_TAIL)}
DISCOVERY = _table(_DISCOVERY)


def parse(text: str) -> Record:
    """The `name = value` lines of a record or of iscsid.conf, without comments."""
    found: Record = {}
    for line in text.splitlines():
        name, equals, value = line.partition("=")
        if equals and not line.lstrip().startswith("#"):
            value = value.strip()
            found[name.strip()] = "" if value == EMPTY else value
    return found


def render(record: Mapping[str, str]) -> str:
    """A record as it is stored: without empty values."""
    lines = [f"{name} = {value}" for name, value in record.items() if value]
    return "\n".join([f"# BEGIN RECORD {VERSION}", *lines, "# END RECORD", ""])


def show(record: Mapping[str, str], *, secrets: bool) -> str:
    """A record as iscsiadm prints it: with all keys, and passwords as stars unless secrets is set (-S)."""
    lines = []
    for name, value in record.items():
        shown = "********" if value and name in SECRETS and not secrets else value or EMPTY
        lines.append(f"{name} = {shown}")
    return "\n".join([f"# BEGIN RECORD {VERSION}", *lines, "# END RECORD", ""])


def complete(kind: Mapping[str, str], *layers: Mapping[str, str]) -> Record:
    """The defaults in kind (NODE, IFACE or DISCOVERY), overridden by the layers; ignores unknown keys."""
    record = dict(kind)
    for layer in layers:
        record.update({name: value for name, value in layer.items() if name in kind})
    return record


def fault(kind: Mapping[str, str], name: str, value: str) -> str:
    """Why a key cannot be set to a value, in iscsiadm's words, one per line; "" if it can."""
    if name not in kind:
        return f"Cannot modify {name}. Invalid param name."
    if name in _FIXED:
        return f"Cannot modify {name}. It is used to look up the record and cannot be changed."
    default = kind[name]
    choices = _CHOICES.get(name) or (("Yes", "No") if default in ("Yes", "No") else ())
    number = default.lstrip("-").isdigit()
    if (choices and value not in choices) or (number and not value.lstrip("-").isdigit()):
        return f"unknown value format '{value}' for parameter name '{name}'\nUnknown parameter {name}."
    return ""


def split_portal(text: str, default_port: int = 3260) -> tuple[str, int, int]:
    """ADDR[:PORT][,TPGT] or [ADDR6][:PORT][,TPGT]: address, port and tpgt (-1 if unknown).

    Raises ValueError.
    """
    where, _, tag = text.partition(",")
    tpgt = int(tag) if tag else -1
    if where.startswith("["):
        address, _, rest = where[1:].partition("]")
        port = rest[1:] if rest.startswith(":") else ""
    else:
        address, _, port = where.partition(":")
    if not address or (port and not port.isdigit()):
        raise ValueError(f"{text!r} is no portal")
    return address, int(port) if port else default_port, tpgt


def portal_text(address: str, port: str | int) -> str:
    """ADDR:PORT, with an IPv6 address in brackets."""
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


def record_text(
    target: str,
    portal: str,
    tpgt: int = 1,
    *,
    startup: str = "automatic",
    chap: tuple[str, str] | None = None,
) -> str:
    """The node record of a target, as open-iscsi stores it.

    portal: ADDR[:PORT]. startup: automatic, manual or onboot. chap: user name and password.
    """
    address, port, _ = split_portal(portal)
    values = {
        "node.name": target,
        "node.tpgt": str(tpgt),
        "node.startup": startup,
        "node.conn[0].address": address,
        "node.conn[0].port": str(port),
    }
    if chap:
        values["node.session.auth.authmethod"] = "CHAP"
        values["node.session.auth.username"], values["node.session.auth.password"] = chap
    return render(complete(NODE, values))


def record_path(
    target: str, portal: str, tpgt: int = 1, *, iface: str = "default", root: str = DEFAULT_ROOT
) -> str:
    """The path for record_text(); its mode must be 0600. root: the family's directory of records."""
    address, port, _ = split_portal(portal)
    return f"{root}/nodes/{target}/{address},{port},{tpgt}/{iface}"


def starts_as(record: Record, mode: str) -> bool:
    """Either of two settings selects a record (match_startup_mode() in usr/iscsiadm.c)."""
    return mode in ("all", record.get("node.startup", "manual"), record.get("node.conn[0].startup"))
