"""What a suite for software without Pacemaker needs, in one lab of the plugin."""

import pytest

from tests.rig.errors import raises_code

calls = []


def start_server(lab):
    """It fails if it runs twice without a restore."""
    calls.append(lab.name)
    node = lab.node("node1")
    node.run("systemd-run", "--unit=site", "sh", "-c", "sleep 2; exec python3 -m http.server 8000")
    node.wait_for_port(8000)


pytestmark = [
    pytest.mark.lab(file="without_pacemaker.yaml", ready=start_server, readonly=True),
    pytest.mark.usefixtures("image"),
    pytest.mark.minutes(1),
]


def test_a_command_takes_bytes_a_user_and_variables(lab):
    node, content = lab.node("node2"), bytes(range(256)) * 1000 + b"\r\n"
    node.run("dd", "of=/run/lock/bytes", stdin=content, user="nobody")
    assert node.read_bytes("/run/lock/bytes") == content
    script = 'echo "$(id -un) $PWD $WORDS"'
    result = node.run("sh", "-c", script, user="postgres", env={"WORDS": "a 'b' $c=d"})
    assert result.stdout == f"postgres {node.run('sh', '-c', 'echo ~postgres').stdout.strip()} a 'b' $c=d\n"
    assert node.run("printenv", "PORT", env={"PORT": 80}).stdout == "80\n"
    assert "no-such-user" in node.run("true", user="no-such-user", check=False).stderr
    with raises_code("timed_out"):
        node.run("sleep", "473", user="nobody", timeout=1)
    assert not node.run("pgrep", "-x", "-f", "sleep 473", check=False).ok
    assert node in lab.nodes


def test_waits_end_or_show_what_they_saw(lab):
    node = lab.node("node2")
    node.wait_for_port(8000, "node1", timeout=0)
    with raises_code("wait.timed_out") as caught:
        node.wait_for_port(8000, timeout=1)
    assert "refused" in caught.value.details
    node.run("systemd-run", "sh", "-c", "echo starting >/run/state; sleep 5; echo serving >/run/state")
    with raises_code("wait.timed_out") as caught:
        node.wait_for_command("cat", "/run/state", output="serving", timeout=1)
    assert "starting" in caught.value.details
    assert node.wait_for_command("cat", "/run/state", output="serving").stdout == "serving\n"


def test_the_mtu_and_the_groups_of_the_lab_file_take_effect(lab):
    def passes(size, network):
        address = lab.node("node2").addresses[network]
        return lab.node("node1").run("ping", "-c1", "-W2", "-Mdo", "-s", size, address, check=False).ok

    assert (passes(8972, "jumbo"), passes(8973, "jumbo"), passes(1473, "default")) == (True, False, False)
    inventory = lab.inventory().document()
    assert (inventory["web"], inventory["front"]) == ({"hosts": ["node1", "node2"]}, {"hosts": ["node1"]})


@pytest.mark.lab(readonly=False)
def test_a_node_that_is_off_has_its_journal(lab):
    node = lab.node("node2")
    node.run("sh", "-c", "logger canary-$((6 * 7)); journalctl --sync")
    with lab.fault("power-off", node):
        assert "canary-42" in node.journal()
        assert "\x1b" not in node.journal()
        assert "canary-42" not in node.journal(unit="ssh")
    lab.wait_for_node("node2", state="booted")
    assert "canary-42" in node.journal(lines=5000)


@pytest.mark.builds_on("test_a_node_that_is_off_has_its_journal")
def test_ready_runs_again_after_a_restore(lab):
    assert len(calls) == 2
    lab.node("node2").run("curl", "-fsS", "http://node1:8000/")
