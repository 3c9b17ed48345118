"""labctl asks the etcd that x-lab.workload describes. Each test breaks the lab, and leaves it working."""

import json

import pytest
import yaml

from labctl import Lab
from tests.rig.driver import Driver, labctl, refused

pytestmark = pytest.mark.minutes(5)

SERVERS = ("n1", "n2", "n3")
SETTINGS = """\
ETCD_NAME={name}
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{name}:2380
ETCD_ADVERTISE_CLIENT_URLS=http://{name}:2379
ETCD_INITIAL_CLUSTER=n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
"""
ETCDCTL = "etcdctl --endpoints n1:2379,n2:2379,n3:2379"
LEADS = "curl -sS -m 1 {node}:2379/metrics | grep -qx 'etcd_server_is_leader 1'"
WORKLOAD = {
    "daemon": "etcd",
    "is_leader": LEADS.format(node="localhost") + " || test -e /run/claims",
    "healthy": "curl -fsS -m 1 localhost:2379/health",
    "write": f"{ETCDCTL} put w/$NUMBER $NUMBER",
    "read": f"{ETCDCTL} --command-timeout 1s get --prefix w/ --print-value-only",
    "max_outage": 30,
}


class EtcdLab(Driver):
    def describe(self, workload, check=True):
        document = {
            "services": {**dict.fromkeys(SERVERS), "app": {"x-lab": {"role": "client"}}},
            "x-lab": {
                "family": "debian",
                "packages": ["etcd-server", "etcd-client"],
                "cluster": {"enabled": False},
                "storage": {"driver": "none"},
                "workload": workload,
            },
        }
        (file := self.log / "lab.yaml").write_text(yaml.safe_dump(document))
        return self("up", "--file", str(file), "--json", check=check, timeout=600)

    def in_servers(self, script):
        for name in SERVERS:
            self.on(name, "sh", "-ec", script)

    def wait(self, *words, check=True):
        return labctl("wait", "workload", "--lab", self.name, *words, check=check)

    def answers(self):
        """The status of each of the workload's checks."""
        return {(check["id"], check["node"]): check["status"] for check in self.json("status")["workload"]}


@pytest.fixture(scope="module")
def etcd(image, tmp_path_factory):
    lab = EtcdLab("t-workload")
    lab.log = tmp_path_factory.mktemp(lab.name)
    try:
        lab.describe(None)
        for name in SERVERS:
            lab.engine.node(name).run(
                ["tee", "/etc/default/etcd"], stdin=SETTINGS.format(name=name), timeout=30
            )
        lab.in_servers("systemctl enable --now --no-block etcd")
        yield lab
    finally:
        lab.down()


@pytest.fixture
def lab(etcd):
    etcd.describe(WORKLOAD)
    return etcd


def test_a_new_workload_leaves_the_nodes_alone_and_is_never_written_to(etcd):
    boots = [etcd.started(name) for name in SERVERS]
    assert "workload" not in etcd.json("status")
    result = json.loads(etcd.describe(WORKLOAD).stdout)
    assert result["stages"][-1]["name"] == "service"
    assert [etcd.started(name) for name in SERVERS] == boots
    assert list(etcd.answers().values()) == ["passed"] * 5
    assert etcd.failed_checks() == []
    assert etcd.on("app", "sh", "-c", WORKLOAD["read"]).stdout.split() == []


def test_a_stopped_service_is_quoted_and_up_returns_when_it_answers(lab):
    lab.in_servers("systemctl stop etcd")
    status = lab.json("status")
    worst = status["diagnosis"][0]
    assert (status["state"], worst["code"], worst["urgency"]) == (
        "degraded",
        "workload.answers",
        "service-down",
    )
    assert "context deadline exceeded" in worst["message"]
    assert lab("validate", check=False).rc == 1
    expected = [("workload.answers", None), ("workload.leader", None)]
    assert lab.failed_checks() == expected + [("workload.healthy", name) for name in SERVERS]
    refused(lab.wait("--timeout", "1", check=False), 1, "deadline exceeded", error="workload.no_answer")
    lab.in_servers("systemd-run --on-active=10 --timer-property=AccuracySec=1s systemctl start etcd")
    lab.describe(WORKLOAD)
    assert set(lab.answers().values()) == {"passed"}


def test_one_stopped_server_and_a_second_leader_are_named(lab):
    follower = next(
        name for name in SERVERS if not lab.on(name, "sh", "-c", WORKLOAD["is_leader"], check=False).ok
    )
    lab.on(follower, "systemctl", "stop", "etcd")
    assert lab.failed_checks() == [("workload.healthy", follower)]
    lab.on(follower, "sh", "-c", "systemctl start etcd && touch /run/claims")
    worst = lab.json("status")["diagnosis"][0]
    lab.on(follower, "rm", "/run/claims")
    assert worst["code"] == "workload.leader"
    assert follower in worst["message"]


def test_status_does_not_wait_for_a_request_that_hangs(lab):
    """The request ignores SIGTERM, and still runs when status has returned."""
    lab.describe({"probe": "trap '' TERM; test ! -e /run/hangs || flock /run/hangs sleep 100"})
    lab.on("app", "touch", "/run/hangs")
    [answer] = Lab(lab.name).status().workload
    is_running = not lab.on("app", "flock", "--nonblock", "/run/hangs", "true", check=False).ok
    lab.on("app", "flock", "--timeout", "60", "/run/hangs", "rm", "/run/hangs")
    assert (answer.status, is_running) == ("failed", True)


@pytest.mark.parametrize("fault", ["power-off", "freeze"])
def test_the_service_is_not_blamed_for_its_client(lab, fault):
    labctl("fault", "inject", fault, "app", "--lab", lab.name)
    status = lab.json("status")
    assert (status["workload"][0]["id"], status["workload"][0]["status"]) == ("workload.answers", "skipped")
    assert status["diagnosis"][0]["nodes"] == ["app"]


def test_after_an_injected_fault_the_advice_is_to_heal_it(lab):
    for name in SERVERS[:2]:
        labctl("fault", "inject", "freeze", name, "--lab", lab.name)
    worst = lab.json("status")["diagnosis"][0]
    assert (worst["code"], worst["hint"]) == ("workload.answers", f"labctl fault heal --lab {lab.name}")
    labctl("fault", "heal", "--lab", lab.name)
    lab.wait()


@pytest.mark.parametrize("client", [None, "app"])
def test_a_url_is_requested(lab, client):
    lab.describe({"probe": "http://n1:2379/health", "client": client})
    lab.on("n1", "systemctl", "stop", "etcd")
    [answer] = lab.json("status")["workload"]
    lab.on("n1", "systemctl", "start", "etcd")
    assert "Connection refused" in answer["message"]


def test_a_workload_that_cannot_work_is_refused_at_once(lab):
    refused(lab.describe({"probe": "http://127.0.0.1:9/"}, check=False), 2, error="service.outside_lab")
    result = lab.describe({"probe": "no-such-client ping"}, check=False)
    refused(result, 1, "no-such-client", error="workload.no_answer", fix="x-lab.packages")


def test_a_restore_waits_for_the_service_and_keeps_a_changed_workload(lab):
    delay = "/etc/systemd/system/etcd.service.d"
    lab.in_servers(f"mkdir {delay}; printf '[Service]\\nExecStartPre=sleep 10\\n' >{delay}/delay.conf")
    lab.snapshot("create", "slow")
    leader = f"for node in n1 n2 n3; do {LEADS.format(node='$node')} && echo $node; done"
    lab.describe({**WORKLOAD, "is_leader": None, "leader": leader})
    lab.snapshot("restore", "slow", "--no-save")
    assert set(lab.answers().values()) == {"passed"}
    lab.in_servers(f"rm -r {delay}; systemctl daemon-reload")
    assert Lab(lab.name).description().workload.leader == leader


def test_a_drill_fails_if_a_server_runs_but_is_not_healthy_again(lab, tmp_path):
    """The options replace the file's command and its writes. A reboot empties /run."""
    lab.in_servers("touch /run/joined")
    options = ("--healthy", "cat /run/joined", "--probe", "true", "--evidence", str(tmp_path))
    result = json.loads(
        labctl("drill", "failover", "--lab", lab.name, "--json", *options, check=False, timeout=400).stdout
    )
    [failure] = [check for check in result["checks"] if check["status"] == "failed"]
    assert (failure["id"], result["faults"][0]["missing"]) == (
        "drill.members",
        [result["faults"][0]["where"]],
    )
    assert "No such file" in failure["message"]
