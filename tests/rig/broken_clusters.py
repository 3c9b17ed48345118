"""Ways to break a lab of three nodes that runs `app`. ci/generate/broken_clusters.py records them."""

from __future__ import annotations

from typing import NamedTuple

from tests.rig.broken_states import SERVERS, Step

APP = "pcs resource create app ocf:pacemaker:Dummy state=/run/app.state op monitor interval=3s --wait"
KILL_APP = Step(SERVERS, "rm -f /run/app.state")
WARMUP = "pcs resource create warmup ocf:heartbeat:Delay startdelay=400 mondelay=0 op start timeout=500s"
STOCK = r'printf "[Service]\nType=forking\nExecStart=/bin/false\n" >/etc/systemd/system/stock.service'
RETIRED = r"    node {\n        ring0_addr: 192.168.90.140\n        name: retired\n        nodeid: 4\n    }"
CONF = "/etc/corosync/corosync.conf"


class BrokenCluster(NamedTuple):
    """faults: injected after the steps.  reached: shell code for node1 that succeeds once the state is there.

    subject: the node or resource that `why` is also asked about.
    """

    steps: list[Step]
    reached: str = ":"
    subject: str = "node3"
    faults: tuple[tuple[str, str], ...] = ()


def on(node: str, *commands: str) -> Step:
    return Step((node,), "; ".join(commands))


def restarted(change: str, *, until: str = "") -> list[Step]:
    """Restart the cluster on node3 with a change. until: a pattern that its journal then shows."""
    wait = f"for _ in $(seq 60); do journalctl -b | grep -q '{until}' && break; sleep 1; done"
    return [on("node3", "systemctl stop pacemaker corosync", change, "systemctl start pacemaker || :", wait)]


def status_has(pattern: str) -> str:
    return f"crm_mon -1 --inactive | grep -Eq '{pattern}'"


STATES = {
    "healthy": BrokenCluster([], subject="app"),
    "cib-of-root": BrokenCluster(restarted("chown -R root:root /var/lib/pacemaker", until="respawn count")),
    "other-key": BrokenCluster(
        restarted("head -c 256 /dev/urandom >/etc/corosync/authkey", until="lack of quorum")
    ),
    "no-key": BrokenCluster(restarted("rm /etc/corosync/authkey")),
    "unclosed-brace": BrokenCluster(restarted(f"echo 'totem {{' >>{CONF}")),
    "repaired-and-stopped": BrokenCluster(
        [
            *restarted("mv /etc/corosync/authkey /root"),
            *restarted("mv /root/authkey /etc/corosync", until="S_NOT_DC"),
            on("node3", "systemctl stop pacemaker corosync"),
        ]
    ),
    "chrony-typo": BrokenCluster(
        [on("node3", "echo 'sevrer time' >>/etc/chrony/chrony.conf", "systemctl restart chrony || :")]
    ),
    "old-failure": BrokenCluster(
        [KILL_APP], f"{status_has('Failed Resource')} && {status_has('app.*Started')} && sleep 2", "app"
    ),
    "long-start": BrokenCluster([on("node1", WARMUP)], status_has("warmup.*Starting"), "warmup"),
    "recovery-waits": BrokenCluster(
        [on("node1", WARMUP, f"until {status_has('warmup.*Starting')}; do sleep 1; done"), KILL_APP],
        status_has("app.*FAILED"),
        "app",
    ),
    "failed-start-after-restore": BrokenCluster(
        [
            Step(SERVERS, f"{STOCK}; systemctl daemon-reload"),
            on(
                "node1",
                "pcs cluster cib /tmp/new",
                "pcs -f /tmp/new resource create stock systemd:stock --group data",
                "pcs -f /tmp/new resource create address ocf:pacemaker:Dummy --group data",
                "pcs cluster cib-push /tmp/new",
            ),
        ],
        f"[ $(crm_mon -1 | grep -c 'stock.start') = 3 ] && {status_has('stock.*Stopped')}",
        "stock",
    ),
    "stale-node": BrokenCluster(
        [
            Step(SERVERS, rf"sed -i 's/^nodelist {{/&\n{RETIRED}/' {CONF}"),
            on(
                "node1",
                "pcs property set startup-fencing=false --force",
                "corosync-cfgtool -R",
                "sleep 5",
                "crm_node -R retired --force || :",
            ),
            on("node3", "pcs cluster stop --force"),
        ],
        f"{status_has('WITHOUT quorum')} && {status_has('app.*Stopped')}",
        "app",
    ),
    "fencing-fails": BrokenCluster(
        [on("node1", "crm_resource --resource fence-node3 --set-parameter password --parameter-value wrong")],
        status_has("Failed Fencing"),
        faults=(("freeze", "node3"),),
    ),
}
