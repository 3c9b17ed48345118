"""A day with the default lab. The journeys share it, and each leaves it healthy."""

from __future__ import annotations

import json
import re
import shutil
import signal
import socket
import sys
from pathlib import Path

import pytest
from junitparser import JUnitXml

from labctl.base.errors import FAILED, HOST_LACKS, INTERRUPTED, USAGE
from labctl.base.wait import wait_until
from tests.rig.classroom import free_port
from tests.rig.docs import page
from tests.rig.driver import ALL, FQDN, ROOT, TIMEOUT, refused
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(8)

DUMMY = "ocf:pacemaker:Dummy"
# What Ansible knows of a node, a module that changes files, a command of the cluster, and systemd.
PLAYBOOK = """
- hosts: nodes
  tasks:
    - ansible.builtin.copy:
        dest: /srv/from-ansible
        content: "{{ inventory_hostname }} is {{ ansible_facts.fqdn }}"
    - ansible.builtin.command: pcs resource create from-ansible ocf:pacemaker:Dummy
      run_once: true
    - ansible.builtin.systemd_service: {name: pacemaker, state: started, enabled: true}
"""
SITE_TESTS = """
def test_the_cluster_runs(host):
    assert host.service("pacemaker").is_running
    assert host.file("/srv/from-ansible").content_string.split()[0] in host.check_output("hostname")
    assert "from-ansible" in host.check_output("pcs resource")
"""


@pytest.fixture(scope="module")
def owner(new_user):
    with new_user("default") as user:
        user("./lab up")
        yield user


@pytest.fixture
def user(owner):
    """`up` repairs what a failed journey has left, so that the next one has its own result."""
    yield owner
    owner("./lab up")


def pcs(user, *commands):
    for command in commands:
        user(f"./lab exec node1 -- pcs {command}")


def junit_names(file):
    return [case.name for suite in JUnitXml.fromfile(str(file)) for case in suite]


def test_nodes_and_access(user):
    text = page("reference/default-lab.md")
    documented = {row[0]: row[1:4] for row in text.section("Nodes").rows() if row[0].endswith(".example.com")}
    status = user.json("./lab status")
    networks = ("default", "internal", "storage")
    assert documented == {
        node["hostname"]: [node["addresses"][name] for name in networks] for node in status["nodes"]
    }
    assert (status["state"], status["cluster"]["found"]) == ("up", "ha_cluster_lab")
    assert [resource["id"] for resource in status["cluster"]["resources"]] == [
        f"fence-{node}" for node in ALL
    ]
    assert user("echo hostname | ./lab ssh node3").endswith("node3.example.com")

    user.write("FILE", "there and back")
    user(text.command("./lab cp"), "./lab cp node3:/root/FILE node2:/root/", "./lab cp node2:/root/FILE back")
    assert (user.home / "back").read_text() == "there and back"

    port = free_port()
    forward = user.begin(f"./lab forward {port}:192.168.90.120:22")
    try:
        forward.await_words(str(port))
        with socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT) as connection:
            assert connection.recv(4) == b"SSH-"
    finally:
        forward.signal(signal.SIGINT)
    assert forward.end() in {0, INTERRUPTED}


def test_shared_disks(user):
    write, read, show, kill = page("explanation/storage.md").section("Shared disks").commands()
    user(write)
    assert user(read) == "hello"
    assert "iqn.2023-02.com.example:blocks" in user(show)
    user(kill)
    assert user(read) == "hello"
    user("./lab exec node2 -- wipefs --all /dev/sdb")


def test_results_for_scripts(user):
    text = page("how-to/scripts.md")
    assert user.json("./lab up")["changed"] is False
    report = user.json("./lab validate --junit validate.xml")
    assert (report["failed"], failed(report)) == (0, set())
    assert sorted(junit_names(user.home / "validate.xml")) == sorted(
        check["id"] for check in report["checks"]
    )
    assert set(json.loads(user("./lab schema validate"))["required"]) <= report.keys()

    assert "Online" in user(text.command("crm_mon -1"))
    lines = user(text.command("exec --all")).splitlines()
    assert sorted(re.findall(r"node\d", line) for line in lines) == [[node, node] for node in ALL]
    user.write("agent.sh", "exit 7\n")
    user(text.command("cp --all"))
    user.write("script.sh", "sh /usr/local/bin/agent.sh\n")
    user(text.command("< script.sh"), code=7)
    user(*text.section("When a wait fails").commands(), code=FAILED)


def test_ssh_ansible_and_testinfra(user):
    *ssh, inventory, playbook, testinfra = page("how-to/scripts.md").section("ssh, scp, Ansible").commands()
    (user.home / ".ssh").mkdir()
    user.write("build.rpm", "a package")
    assert "ha_cluster_lab" in user(*ssh)
    assert user.lab.on("node2", "cat", "/root/build.rpm").stdout == "a package"

    user.write("site.yaml", PLAYBOOK)
    ansible = Path(sys.executable).parent  # one of the development tools
    recap = user(inventory, f"ANSIBLE_NOCOLOR=1 {ansible}/{playbook}")
    assert re.findall(r"^(\w+) .*changed=[1-9]", recap, re.MULTILINE) == list(ALL)
    user.write("test_site.py", SITE_TESTS)
    assert "2 passed" in user(testinfra)
    pcs(user, "resource delete from-ansible")


def test_waiting_for_a_failover(user):
    pcs(user, f"resource create app {DUMMY} --wait")
    user("./lab exec --all -- journalctl --sync")  # a power loss discards a journal's last seconds
    lines = user(*page("how-to/scripts.md").section("Waiting").commands(), 'echo "$first"').splitlines()
    second, first = [line for line in lines if line in ALL]
    assert second != first

    events = user.json(page("explanation/failover.md").command("status --events"))["events"]
    kinds = [(event["kind"], event["about"].partition(".")[0]) for event in events]
    assert {("left", first), ("fenced", first)} <= set(kinds)
    starts = [event["node"] for event in events if (event["kind"], event["about"]) == ("started", "app")]
    assert starts[:2] == [first + FQDN, second + FQDN]

    for command in page("how-to/evidence.md").commands():
        user(command)
    pcs(user, "resource delete app")


def test_the_drill_of_the_readme(user):
    printed = user(page("../README.md").command("drill failover"))
    for name in ("../README.ko.md", "how-to/ci.md"):
        page(name).command("drill failover").assert_shows(printed)


def test_why(user):
    text = page("how-to/why.md")
    pcs(
        user,
        f"resource create disk {DUMMY} --disabled",
        f"resource create addr {DUMMY}",
        f"resource create app {DUMMY}",
        "constraint colocation add addr with disk",
        "constraint colocation add app with addr",
    )
    user("./lab wait resource app --state stopped", "./lab wait idle")
    user(text.command("labctl why app"))
    [cause] = user.json("labctl why app")["causes"]
    assert (cause["code"], cause["through"]) == ("disabled", ["addr", "disk"])

    user("./lab exec node1 -- pcs cluster cib >cib.xml")
    [saved] = user.json(text.command("why --cib cib.xml"))["causes"]
    assert (saved["code"], saved["through"]) == (cause["code"], cause["through"])

    user(cause["hint"], "./lab wait resource app")
    assert user.json("labctl why app")["causes"] == []
    pcs(user, *(f"resource delete {name} --force" for name in ("app", "addr", "disk")))


def test_faults(user):
    cut, split, heal, unsupported = page("how-to/faults.md").section("Faults").commands()
    kinds = page("how-to/faults.md").command("fault list")
    user(unsupported, code=HOST_LACKS)
    documented = [row[0].strip("`") for row in page("how-to/faults.md").section("Kinds").rows()[1:]]
    assert sorted(kind["kind"] for kind in user.json(kinds)["kinds"]) == sorted(documented)

    boot = user.lab.started("node3")
    assert "node3" in user(cut)
    user.lab.await_restart("node3", boot)  # the side without quorum is fenced
    wait_until("the fault to expire", lambda: not user.json(kinds)["active"], timeout=TIMEOUT, every=2)
    user("./lab wait node node3", "./lab wait idle")

    fault = user.json(split)["fault"]["id"]
    assert [fault["id"] for fault in user.json("./lab status")["faults"]] == [fault]
    refused(user.run("./lab snapshot create", code=FAILED), FAILED, error="snapshot.faults_active")
    for node in ("node1", "node3"):
        wait_until(
            f"{node} to lose quorum",
            lambda node=node: user.lab.on(node, "crm_node", "--quorum", check=False).stdout.strip() == "0",
            timeout=TIMEOUT,
            every=1,
        )
    assert fault in user(heal)
    user("./lab wait quorum")
    user.lab.await_online(*ALL)


def test_snapshots(user):
    create, restore_fresh, delete, restore = page("how-to/snapshots.md").commands()
    write = "./lab exec node1 -- sh -c 'echo {} | tee /root/note | dd of=/dev/sdc conv=fsync'"
    user(write.format("saved"), create)
    snapshots = user.json(page("how-to/snapshots.md").command("snapshot list"))["snapshots"]
    assert {snapshot["name"] for snapshot in snapshots} == {"fresh", "before-change"}

    user(write.format("later"))
    pcs(user, f"resource create later {DUMMY}")
    assert user.json(restore)["quorate"]
    assert user("./lab exec node1 -- cat /root/note") == "saved"
    assert user("./lab exec node2 -- head -c 5 /dev/sdc") == "saved"
    assert "later" not in [resource["id"] for resource in user.json("./lab status")["cluster"]["resources"]]

    saved = re.search(r"before-restore-\d+", user.run(restore_fresh).stderr)[0]
    user(f"./lab snapshot restore {saved}")
    assert user("./lab exec node1 -- cat /root/note") == "saved"

    user(delete)
    refused(user.run(restore, code=USAGE), USAGE, error="snapshot.not_found")


def test_agent(user):
    shutil.copy(ROOT / "tests/lab/agents/ocf/sleeper", user.home / "my-agent")
    (user.home / "my-agent").chmod(0o755)
    text = page("how-to/agents.md")
    report = user.json(text.command("--junit agent.xml") + " -o seconds=3600")
    steps = [row[0].strip("`") for row in page("reference/agent-test.md").section("Steps").rows()[1:]]
    reported = [check["id"] for check in report["checks"]]
    assert (sorted(reported), junit_names(user.home / "agent.xml")) == (sorted(steps), reported)
    skipped = [check["id"] for check in report["checks"] if check["status"] != "passed"]
    assert skipped == [f"agent.{step}" for step in ("clone", "promote", "demote", "recover", "notify")]
    assert (report["modes"], failed(report)) == (["primitive"], set())
    assert "labctl-agent-test" not in user("./lab exec node1 -- pcs resource config")


def test_a_defective_agent(user):
    user("labctl cp node1:/usr/lib/ocf/resource.d/heartbeat/Dummy .")
    agent = (user.home / "Dummy").read_text().replace("return $OCF_NOT_RUNNING", "return $OCF_ERR_GENERIC")
    user.write("bad-agent", agent).chmod(0o755)
    user(*page("how-to/agents.md").section("When a step fails").commands(), code=FAILED)
