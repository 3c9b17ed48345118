#!/usr/bin/env python3
"""Records a day of ordinary operation in a real lab, in which `why --report` must find no fault.

    ci/corpus/ordinary_day.py DIRECTORY [--family NAME] [--lab NAME]

It needs root and the node image (docs/development/measuring.md#uneventful-days).
"""

from __future__ import annotations

import argparse
import json
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus.incident_lab import LOG_FILES, SECONDS, run_until, save_reports
from labctl import Lab, Node
from labctl.base.files import write
from labctl.base.wait import wait_until
from labctl.nodes.cluster.cib import fence_device, fence_options
from labctl.pacemaker.idle import idle_test

PCS_SECONDS = 300.0
REBOOT_SECONDS = 420.0  # systemd waits up to five minutes for pcsd to stop
# $0: a free address in the nodes' network.
SERVICES = """
pcs cluster cib /root/cib.xml
pcs -f /root/cib.xml resource create vip ocf:heartbeat:IPaddr2 "ip=$0" cidr_netmask=24
pcs -f /root/cib.xml resource create web ocf:heartbeat:apache
pcs -f /root/cib.xml resource group add shop vip web
pcs -f /root/cib.xml resource create db ocf:pacemaker:Stateful promotable
pcs cluster cib-push /root/cib.xml --config
"""


class OrdinaryDay:
    """What an administrator does to a healthy cluster of two nodes. Its methods raise LabError."""

    def __init__(self, lab: Lab) -> None:
        self._lab, self._nodes = lab, lab.nodes

    def steps(self) -> dict[str, Callable[[], None]]:
        """Return the day's steps by name, in their order."""
        return {
            "first-start": self._set_up,
            "stop-dc": lambda: self._stop_and_start(self._dc()),
            "stop-other": lambda: self._stop_and_start(self._peer_of(self._dc())),
            "reboot-dc": lambda: self._reboot(self._dc()),
            "reboot-other": lambda: self._reboot(self._peer_of(self._dc())),
            "standby": self._standby,
            "maintenance": self._maintenance,
            "move": self._move,
            "rolling-update": self._rolling_update,
            "stop-all": self._stop_and_start_all,
        }

    def _set_up(self) -> None:
        """Create the cluster with pcs, which starts it without a CIB and without a fence device."""
        spec, first = self._lab.description(), self._nodes[0]
        names = [node.hostname for node in self._nodes]
        self._pcs(first, "host", "auth", *names, "-u", "hacluster", "-p", spec.credentials.hacluster_password)
        self._pcs(first, "cluster", "setup", "shop", *names, "--start", "--enable", "--wait", "--force")
        run_until(first, idle_test(0))
        for node in spec.nodes:
            options = [f"{key}={value}" for key, value in fence_options(spec, node).items()]
            self._pcs(first, "stonith", "create", fence_device(node), "fence_ipmilan", *options)
        network = first.addresses["default"].rpartition(".")[0]
        first.run("sh", "-ec", SERVICES, f"{network}.200", timeout=PCS_SECONDS)
        self._lab.wait_for_resource("web")
        self._lab.wait_for_resource("db", state="promoted")
        self._settle()

    def _stop_and_start(self, node: Node) -> None:
        self._pcs(node, "cluster", "stop")
        run_until(self._peer_of(node), idle_test(0))
        self._pcs(node, "cluster", "start")
        self._settle()

    def _reboot(self, node: Node) -> None:
        with self._lab.engine() as engine:
            started = engine.observe()[node.name].started
            node.run("systemd-run", "--on-active=1", "--timer-property=AccuracySec=1", "systemctl", "reboot")

            def has_rebooted() -> bool:
                return engine.observe()[node.name].started != started

            wait_until("the reboot", has_rebooted, timeout=REBOOT_SECONDS, every=1)
        self._lab.wait_for_node(node.name, state="booted")

    def _standby(self) -> None:
        node = self._host_of("web")
        for command in ("standby", "unstandby"):
            self._pcs(node, "node", command)
            run_until(node, idle_test(0))

    def _maintenance(self) -> None:
        """Restart a node's cluster software while its resources keep running."""
        node = self._host_of("web")
        self._pcs(node, "property", "set", "maintenance-mode=true")
        run_until(node, idle_test(0))
        self._stop_and_start(node)
        self._pcs(node, "property", "set", "maintenance-mode=false")
        self._settle()

    def _move(self) -> None:
        node = self._host_of("web")
        self._pcs(node, "resource", "move", "shop", self._peer_of(node).hostname)
        self._settle()

    def _rolling_update(self) -> None:
        """Take each node out, reboot it and bring it back, as around an update of its packages."""
        for node in self._nodes:
            peer = self._peer_of(node)
            self._pcs(node, "node", "standby")
            run_until(node, idle_test(0))
            self._pcs(node, "cluster", "stop")
            self._reboot(node)
            self._lab.wait_for_node(node.name, state="standby")
            self._pcs(peer, "node", "unstandby", node.hostname)
            self._settle()

    def _stop_and_start_all(self) -> None:
        for command in ("stop", "start"):
            self._pcs(self._nodes[0], "cluster", command, "--all")
        self._settle()

    def _settle(self) -> None:
        for node in self._nodes:
            self._lab.wait_for_node(node.name, timeout=SECONDS)
        run_until(self._nodes[0], idle_test(0))

    def _dc(self) -> Node:
        self._settle()
        return self._named(self._nodes[0].run("crmadmin", "--quiet", "--dc_lookup").stdout)

    def _host_of(self, resource: str) -> Node:
        self._settle()
        return self._named(self._nodes[0].run("crm_resource", "--locate", "--quiet", "-r", resource).stdout)

    def _named(self, hostname: str) -> Node:
        return next(node for node in self._nodes if node.hostname == hostname.strip())

    def _peer_of(self, node: Node) -> Node:
        return next(other for other in self._nodes if other.name != node.name)

    @staticmethod
    def _pcs(node: Node, *words: str) -> None:
        node.run("pcs", *words, timeout=PCS_SECONDS)


def record_day(name: str, family: str, directory: Path) -> None:
    """Save each node's crm_report, and the times of the steps as steps.json. Raises LabError."""
    directory.mkdir(parents=True, exist_ok=True)
    if (leftover := Lab(name)).exists:
        leftover.down()
    began = {}
    with Lab.up(name, nodes=2, family=family, storage="none", until="nodes", snapshot=False) as lab:
        for step, perform in OrdinaryDay(lab).steps().items():
            print(time.strftime("%T"), step, flush=True)
            began[step] = time.time()
            perform()
        save_reports(lab.nodes, directory, LOG_FILES)
    write(directory / "steps.json", json.dumps(began, indent=1))


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("directory", type=Path)
    parser.add_argument("--family", default="debian")
    parser.add_argument("--lab", default="ordinary-day", help="name of the lab; an existing one is removed")
    arguments = parser.parse_args()
    record_day(arguments.lab, arguments.family, arguments.directory)


if __name__ == "__main__":
    main()
