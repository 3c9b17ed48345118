"""Beginners' mistakes in the course's exercises, each with its cause. The causes are model-labelled."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import NamedTuple

import yaml

ALL = ("status", "validate", "why", "check", "page")
PLACEMENT = ("status", "validate", "why", "check")  # the page shows `why` for a stopped resource
CHECK = ("check",)
SERVERS = ("node1", "node2", "node3")


class Step(NamedTuple):
    """run: shell code for each of the nodes, which may use the exercise's variables."""

    nodes: tuple[str, ...]
    run: str


class BrokenState(NamedTuple):
    """cause: a pattern that each of `front_ends` must show.  shown_by: a program that they suggest.

    resource: the one that `why` is asked about.  hint: a part of the hint that fits.
    undo: makes the steps begin with the exercise's solution, while no resource runs, instead of its start.
    The CIB needs no undoing.  settles: false if the cluster keeps trying for minutes.
    """

    exercise: str
    steps: list[Step]
    cause: str
    resource: str = ""
    shown_by: str = ""
    front_ends: tuple[str, ...] = CHECK
    undo: Step | None = None
    settles: bool = True
    hint: str = ""


def spoiled(exercise, resource, make, cause, shown_by="", *, undo=":", nodes=("node1",), front_ends=ALL):
    return BrokenState(
        exercise, [Step(nodes, make)], cause, resource, shown_by, front_ends, Step(nodes, undo)
    )


apache = partial(spoiled, "day3/apache", "website")
mariadb = partial(spoiled, "day3/mariadb", "mariadb_server")


def attempts() -> dict[str, BrokenState]:
    states = {}
    for name, keys in yaml.safe_load(Path(__file__).with_name("broken_attempts.yaml").read_text()).items():
        fields = {key: value for key, value in keys.items() if key not in ("mistake", "source")}
        states[name] = BrokenState(**fields | {"steps": [Step(**step) for step in keys["steps"]]})
    return states


def parameter(resource: str, name: str, value: str) -> str:
    return f"crm_resource --resource {resource} --set-parameter {name} --parameter-value {value}"


def disable(resource: str) -> str:
    return f"{parameter(resource, 'target-role', 'Stopped')} --meta"


def ban(resource: str, *nodes: str) -> str:
    return "; ".join(f"crm_resource --resource {resource} --ban --node {{{node}.hostname}}" for node in nodes)


def cluster_property(name: str, value: str) -> str:
    return f"crm_attribute --name {name} --update {value}"


def on_disk(command: str) -> str:
    return f"mount {{disk.sdb}} /mnt; {command}; umount /mnt"


def dropin(path: str, *lines: str) -> dict:
    """The keys of a state in which the servers have one more configuration file."""
    quoted = " ".join(f"'{line}'" for line in lines)
    return {"make": f"printf '%s\\n' {quoted} >{path}", "undo": f"rm {path}", "nodes": SERVERS}


WEB_DROPIN, DATABASE_DROPIN = "{path.web_dropins}/zz.conf", "{path.mariadb_dropins}/zz.cnf"

STATES = {
    "apache-hand-mount": apache(
        "mount {disk.sdb} /mnt", "node4 .*/mnt", "findmnt", undo="umount /mnt", nodes=("node4",)
    ),
    "apache-configfile": apache(
        parameter("website", "configfile", "/etc/httpd/conf/httpd.conf"),
        "/etc/httpd/conf/httpd.conf not found",
        "journalctl",
    ),
    "apache-syntax": apache(
        cause="Invalid command 'Requir'", shown_by="journalctl", **dropin(WEB_DROPIN, "Requir local")
    ),
    "apache-fstype": apache(parameter("httpd_fs", "fstype", "ext4"), "xfs.*fstype=ext4", "blkid"),
    "apache-empty-disk": apache(parameter("httpd_fs", "device", "{disk.sdc}"), "has no file system", "blkid"),
    "apache-no-device": apache(parameter("httpd_fs", "device", "/dev/sdx"), "/dev/sdx", "journalctl"),
    "apache-foreign-address": apache(
        parameter("httpd_vip", "ip", "203.0.113.10"), "findif|nic or netmask", "journalctl"
    ),
    "apache-banned-everywhere": apache(ban("ha_httpd", *SERVERS), "ban", "pcs", front_ends=PLACEMENT),
    "apache-left-over-bans": apache(
        ban("ha_httpd", "node1", "node2"),
        "ha_httpd is banned from node1, node2",
        "pcs",
        front_ends=("status", "validate", "check"),
    ),
    "apache-disabled-disk": apache(disable("httpd_fs"), "httpd_fs is disabled", front_ends=PLACEMENT),
    "apache-opt-in": apache(
        cluster_property("symmetric-cluster", "false"), "symmetric-cluster", front_ends=PLACEMENT
    ),
    "apache-only-on-client": apache(
        "pcs constraint location ha_httpd rule constraint-id=only-node4 score=-INFINITY '#uname' ne"
        " {node4.hostname}",
        "only-node4",
        front_ends=PLACEMENT,
    ),
    "apache-no-index": apache(
        on_disk("mv /mnt/index.html /mnt/index.htlm"),
        "no index.html",
        undo=on_disk("mv /mnt/index.htlm /mnt/index.html"),
        front_ends=CHECK,
    ),
    "apache-wrong-directory": apache(
        parameter("httpd_fs", "directory", "/srv"), "mounted at /srv", front_ends=CHECK
    ),
    "mariadb-owner": mariadb(
        on_disk("chown -R root: /mnt"),
        "Permission denied|must be writable|access rights",
        "journalctl",
        undo=on_disk("chown -R {value.mariadb_user}: /mnt"),
    ),
    "mariadb-unknown-option": mariadb(
        cause="unknown variable 'bind-adress",
        shown_by="journalctl",
        **dropin(DATABASE_DROPIN, "[mysqld]", "bind-adress=0.0.0.0"),
    ),
    "mariadb-foreign-address": mariadb(
        cause="listens on 203.0.113.10",
        front_ends=CHECK,
        **dropin(DATABASE_DROPIN, "[mysqld]", "bind-address=203.0.113.10"),
    ),
    "mariadb-loopback": mariadb(
        cause="127.0.0.1:3306",
        front_ends=CHECK,
        **dropin(DATABASE_DROPIN, "[mysqld]", "bind-address=127.0.0.1"),
    ),
    "mariadb-hand-mount": mariadb(
        "mount {disk.sdb} /mnt",
        "node2.*/mnt",
        front_ends=CHECK,
        undo="! mountpoint -q /mnt || umount /mnt",
        nodes=("node2",),
    ),
    "mariadb-disabled": mariadb(
        disable("mariadb_server"), "mariadb_server is disabled", front_ends=("why", "check")
    ),
    "mariadb-no-unit": mariadb(
        "cibadmin --modify --xml-text \"<primitive id='mariadb_server' type='mariadb-server'/>\"",
        "not found|not installed",
    ),
    **attempts(),
}
