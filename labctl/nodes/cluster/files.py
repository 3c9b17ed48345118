"""The files that make a machine a node of the lab, and a node a member of the cluster.

They are installed before the node boots, or before its daemons start. They have the same effect as `pcs host
auth` and `pcs cluster setup`, so pcs afterwards finds the files that it would have written.
"""

from __future__ import annotations

import json
import time
from collections.abc import Container, Mapping
from dataclasses import replace
from typing import Any

from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.cluster import passwords, pcs, remote
from labctl.nodes.cluster.cib import first_cib
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.nodes.cluster.secrets import Secrets
from labctl.nodes.cluster.stubs import agent_files
from labctl.nodes.engine.base import UNITS, File, at_boot
from labctl.nodes.engine.guest_files import pcsd_not_at_boot
from labctl.pacemaker.corosync_conf import COROSYNC_CONF

# Both families' images give hacluster:haclient these ids (RHEL's own, images/*/family.sh).
HACLUSTER = 189
HACLIENT = 189
CLUSTER_UNITS = ("corosync.service", "pacemaker.service")
PCSD_DIRECTORY = "/var/lib/pcsd"
KNOWN_HOSTS, PCS_USERS = PCS_FILES = ("/var/lib/pcsd/known-hosts", "/var/lib/pcsd/pcs_users.conf")
SHARED = (COROSYNC_CONF, "/etc/corosync/authkey", "/etc/pacemaker/authkey")  # identical on all members
QNETD = "corosync-qnetd.service"
# The image has no certificate authority, so the first start creates one. Later starts do not, because after
# `pcs qdevice destroy` the setup is left to the user.
QNETD_FIRST_START = """[Service]
ExecStartPre=+/bin/sh -c '[ -e /var/lib/labctl-qnetd ] || [ -e /etc/corosync/qnetd/nssdb ] \\
    || corosync-qnetd-certutil -i && touch /var/lib/labctl-qnetd'
"""
# Debian 12's Booth asks the kernel for its IPv6 addresses first. Since Linux 6.9 the end of the list comes in
# the same message as the addresses, and Booth waits for it forever (ClusterLabs/booth, commit 7d93365).
# Without any address it works. tmpfiles.d(5): "w" writes only if the file exists.
NO_IPV6 = "w /proc/sys/net/ipv6/conf/all/disable_ipv6 - - - - 1\n"


def base_files(lab: LabSpec, node: NodeSpec, secrets: Secrets, paths: Mapping[str, str]) -> list[File]:
    """Return a node's host names and SSH key, and the settings of its services.

    paths: the file locations of the node's family, of which chrony_conf is used.
    """
    files = [
        _text("/etc/hosts", lab.hosts_table()),
        _text("/etc/hostname", node.hostname + "\n"),
        File("/root/.ssh", b"", mode=0o700, directory=True),
        _text("/root/.ssh/authorized_keys", secrets.ssh_public, mode=0o600),
        *passwords.first_boot_files(lab, node),
        *_settings(node),
        # Placeholder agents, for a lab that has its own CIB.
        *agent_files(lab),
        # Disable IPv6, because Debian 12's Booth can hang while it lists IPv6 addresses.
        *([_text("/etc/tmpfiles.d/booth.conf", NO_IPV6)] if lab.has_arbitrator else []),
    ]
    if Service.TIME in node.services:
        files.append(_text(paths["chrony_conf"], chrony_conf(lab, node)))
    if Service.ISCSI in node.services:
        files.append(_text("/etc/iscsi/initiatorname.iscsi", f"InitiatorName={node.initiator}\n", mode=0o600))
    if Service.PCSD in node.services:
        files += [
            _text(f"{PCSD_DIRECTORY}/pcsd.crt", secrets.pcsd_certificate, mode=0o600),
            _text(f"{PCSD_DIRECTORY}/pcsd.key", secrets.pcsd_key, mode=0o600),
            *(pcs.unit_files() if lab.cluster.enabled else pcsd_not_at_boot()),
        ]
    return files


def _settings(node: NodeSpec) -> list[File]:
    """Return the files for the environment variables and sysctls that the lab file gives a node.

    Services, including resource agents, get their variables only from systemd (systemd-system.conf(5)).
    """
    files = []
    if variables := node.extras.environment:
        escapes = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n", "%": "%%"})
        assignments = " ".join(f'"{name}={value.translate(escapes)}"' for name, value in variables.items())
        files.append(
            _text("/etc/systemd/system.conf.d/lab.conf", f"[Manager]\nDefaultEnvironment={assignments}\n")
        )
        lines = [f"{name}={value}\n" for name, value in variables.items() if "\n" not in value]
        files.append(_text("/etc/environment", "".join(lines)))  # for login sessions: pam_env(8)
    if node.extras.sysctls:  # podman sets them too, but the distribution's defaults apply after that
        lines = [f"{name} = {value}\n" for name, value in node.extras.sysctls.items()]
        files.append(_text("/etc/sysctl.d/90-lab.conf", "".join(lines)))
    return files


def hosts_with(lab: LabSpec, present: str) -> File:
    """Return /etc/hosts with the lab's entries restored, keeping the names that a user has added.

    present: the file's current content.
    """
    lab_names = set(lab.hosts_table().lower().split())
    user_lines = []
    for line in filter(str.strip, present.splitlines()):
        fields = line.partition("#")[0].split()
        address, *names = fields or [""]  # a comment line has no fields
        user_names = [name for name in names if name.lower() not in lab_names]
        if user_names == names:  # a comment, or an entry without any of the lab's names
            user_lines.append(line)
        elif user_names:  # the user has added aliases to one of the lab's entries; a cluster may need them
            user_lines.append(" ".join([address, *user_names]))
    return _text("/etc/hosts", lab.hosts_table() + "".join(f"{line}\n" for line in user_lines))


def chrony_conf(lab: LabSpec, node: NodeSpec) -> str:
    """Return a node's chrony.conf(5).

    The time server serves its own clock, and the other nodes follow it over the first cluster link. The clock
    itself belongs to the kernel, so chronyd runs with -x.
    """
    network = lab.network(lab.cluster.links[0])
    if node.name == lab.time.server:
        role = f"# This node serves time to the lab.\nlocal stratum 8\nallow {network.subnet}\n"
    else:
        server = lab.node(lab.time.server)
        role = f"server {server.hostname} iburst minpoll 2 maxpoll 6\n"
    return f"{role}driftfile /var/lib/chrony/drift\nmakestep 1.0 3\n"


def pcs_token_files(
    lab: LabSpec, secrets: Secrets, names: Mapping[str, NodeSpec] = {}, present: Mapping[str, bytes] = {}
) -> list[File]:
    """Return the files that `pcs host auth` writes: the token to send to each node, and the one to accept.

    names: additional names for the lab's machines.
    present: the current content of these two files on the node, by path. Their other entries are kept.
    """
    old_known_hosts = _json(present.get(KNOWN_HOSTS), dict)
    old_hosts = old_known_hosts.get("known_hosts")
    hosts = dict(old_hosts) if isinstance(old_hosts, dict) else {}
    nodes_by_name = {**_nodes_by_pcs_name(lab, hosts), **names}
    for name, node in nodes_by_name.items():
        hosts[name] = {
            "dest_list": [{"addr": node.hostname, "port": pcs.PCSD_PORT}],
            "token": secrets.pcs_token,
        }
    new_known_hosts = {
        "format_version": 1,
        "data_version": old_known_hosts.get("data_version", 1),
        "known_hosts": hosts,
    }
    created = time.strftime("%Y-%m-%d %H:%M:%S +0000", time.gmtime())
    # PCS_USERS lists the tokens that the node accepts. Replace any entry that has the lab's token.
    old_users = _json(present.get(PCS_USERS), list)
    users = [user for user in old_users if secrets.pcs_token not in str(user)]
    users.append({"creation_date": created, "token": secrets.pcs_token, "username": "hacluster"})
    return [
        _text(KNOWN_HOSTS, json.dumps(new_known_hosts, indent=2), mode=0o600),
        _text(PCS_USERS, json.dumps(users, indent=2), mode=0o600),
    ]


def _nodes_by_pcs_name(lab: LabSpec, known_names: Container[str]) -> dict[str, NodeSpec]:
    """Return each node by its host name, its name in the cluster, and any alias that pcs already knows."""
    nodes = {}
    for node in lab.nodes:
        nodes[node.hostname] = node
        nodes[node.member_name] = node
    for node in lab.nodes:
        for name in lab.host_names(node):
            if name in known_names:
                nodes[name] = node
    return nodes


def pcs_files(lab: LabSpec, secrets: Secrets, cluster: LabSpec | None = None) -> list[File]:
    """Return pcsd's token files, and its list of clusters and permissions.

    cluster: the lab limited to the node's cluster; None for a machine that belongs to no cluster.
    """
    clusters = []
    if cluster:
        clusters.append({"name": cluster.cluster.name, "nodes": [node.member_name for node in cluster.nodes]})
    settings = {
        "format_version": 2,
        "data_version": 1,
        "clusters": clusters,
        "permissions": {
            "local_cluster": [{"type": "group", "name": "haclient", "allow": ["grant", "read", "write"]}]
        },
    }
    return [
        *pcs_token_files(lab, secrets),
        _text("/var/lib/pcsd/pcs_settings.conf", json.dumps(settings, indent=2), mode=0o644),
    ]


def other_files(lab: LabSpec, node: NodeSpec, secrets: Secrets) -> list[File]:
    """Return the files of a node that is not a cluster member.

    A qnetd node gets a rule that sets the owner of /etc/corosync/qnetd. Certificates get the owner of that
    directory (corosync-qnetd-certutil), which is root in older Debian images, so corosync-qnetd could not
    read those that `pcs qdevice setup` creates.
    """
    files = pcs_files(lab, secrets)
    if node.is_remote:  # a Pacemaker Remote node shares a key with the members of its cluster
        files += [*pacemaker_key_files(secrets.of_cluster(node.cluster).pacemaker_key), at_boot(remote.UNIT)]
    if node.role == "qnetd":
        files += [at_boot(QNETD), _text(f"{UNITS}/{QNETD}.d/labctl.conf", QNETD_FIRST_START)]
        rule = "z /etc/corosync/qnetd 0770 coroqnetd coroqnetd\n"  # tmpfiles.d(5)
        files.append(_text("/etc/tmpfiles.d/qnetd.conf", rule))
    return files


def pacemaker_key_files(key: bytes) -> list[File]:
    """The key that a cluster's members share with its remote nodes."""
    return [
        File("/etc/pacemaker", b"", mode=0o750, uid=HACLUSTER, gid=HACLIENT, directory=True),
        File(remote.KEY, key, mode=0o400, uid=HACLUSTER, gid=HACLIENT),
    ]


def cluster_files(
    lab: LabSpec,
    secrets: Secrets,
    *,
    empty_cib: str,
    corosync_log: str,
    first: bool,
    living: Mapping[str, bytes] = {},
    whole: LabSpec | None = None,
) -> list[File]:
    """Return the files that make a node a cluster member and start the cluster at boot.

    lab: the lab limited to the node's cluster.
    first: the cluster is new, so the node gets the first CIB. A node that joins a running cluster gets the
    CIB from the other members.
    living: the corosync.conf and keys of the running cluster that the node joins, by path. They replace the
    generated contents.
    whole: the entire lab, so that pcs knows all of its machines.
    """
    conf = corosync_conf(lab, cluster_uuid=secrets.cluster_uuid, logfile=corosync_log)
    files = [
        _text(COROSYNC_CONF, conf),
        File("/etc/corosync/authkey", secrets.corosync_key, mode=0o400),
        *pacemaker_key_files(secrets.pacemaker_key),
        *map(at_boot, CLUSTER_UNITS),
        *pcs_files(whole or lab, secrets, lab),
    ]
    if first:
        cib = first_cib(lab, empty_cib).encode()
        files.append(File("/var/lib/pacemaker/cib/cib.xml", cib, mode=0o600, uid=HACLUSTER, gid=HACLIENT))
    return [replace(file, content=living.get(file.path, file.content)) for file in files]


def _json(content: bytes | None, kind: type[Any]) -> Any:
    """Parse a JSON document of this type. Returns an empty value of the type for any other content."""
    try:
        found = json.loads(content or b"")
    except ValueError:
        return kind()
    return found if isinstance(found, kind) else kind()


def _text(path: str, text: str, *, mode: int = 0o644) -> File:
    return File(path, text.encode(), mode=mode)
