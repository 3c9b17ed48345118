"""Access to a lab and from it, nodes that reboot and power off, and commands that it refuses."""

from __future__ import annotations

import json
import socket
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from labctl import Lab
from labctl.api.terminal import transport_of
from labctl.base.errors import FAILED, USAGE
from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from labctl.lab.channel import open_channel
from labctl.nodes.engine.base import State
from tests.rig.driver import ALL, LABCTL, ROOT, TIMEOUT, Driver, refused
from tests.rig.engine_contract import TROUBLE, checksum, large_text

pytestmark = pytest.mark.minutes(2)


def test_ssh_hands_the_exit_code_on(calm: Driver) -> None:
    assert calm("ssh", "node2", "--", "exit", "7", check=False).rc == 7


def test_exec_hands_words_streams_and_the_exit_code_on(calm: Driver) -> None:
    script = 'cat; hostname; printf "%s|" "$@"; echo trouble >&2; exit 7'
    words = ["sh", "-c", script, "sh", "a  b", "--help", ""]
    command = [*LABCTL, "exec", "node2", "--lab", calm.name, "--", *words]
    done = run(command, timeout=60, check=False, stdin="given\n", cwd=ROOT)
    assert (done.rc, done.stdout) == (7, "given\nnode2.example.com\na  b|--help||")
    assert "trouble" in done.stderr
    assert calm("exec", "node2", "--", "no-such-program", check=False).rc == 127


@pytest.fixture(scope="module")
def text():
    """Without carriage returns, which the host's text streams translate."""
    return large_text().replace("\r", "r")


def test_large_text_through_the_python_api(calm, text):
    assert checksum(Lab(calm.name).node("node1").run("cat", stdin=text).stdout) == checksum(text)


def test_the_python_api_with_a_command_that_does_not_read_its_input(calm, text):
    result = Lab(calm.name).node("node1").run(*TROUBLE, stdin=text, check=False)
    assert (result.rc, result.stdout, result.stderr) == (3, "out\n", "err\n")


@pytest.mark.parametrize("verb", ["exec", "ssh"])
def test_large_text_through_the_command_line(calm, text, verb):
    argv = [*LABCTL, verb, "--lab", calm.name, "node1", "--", "cat"]
    assert checksum(run(argv, stdin=text, timeout=TIMEOUT, cwd=ROOT).stdout) == checksum(text)


def test_exec_of_a_command_that_does_not_read_its_input(calm, text):
    argv = [*LABCTL, "exec", "--lab", calm.name, "node1", "--", *TROUBLE]
    result = run(argv, stdin=text, timeout=TIMEOUT, cwd=ROOT, check=False)
    assert (result.rc, result.stdout, result.stderr) == (3, "out\n", "err\n")


def test_large_text_through_a_channel(calm, text):
    lab = Lab(calm.name)
    channel = open_channel(transport_of(lab), lab.description().node("node1"), ["cat"])
    try:
        with socket.fromfd(channel.fileno(), socket.AF_UNIX, socket.SOCK_STREAM) as connection:
            connection.settimeout(TIMEOUT)

            def send():
                connection.sendall(text.encode())
                connection.shutdown(socket.SHUT_WR)

            with ThreadPoolExecutor(1) as pool, connection.makefile("rb") as reader:
                pool.submit(send)
                output = reader.read()
    finally:
        code = channel.close()
    assert (code, checksum(output)) == (0, checksum(text))


def test_ssh_with_the_password_between_nodes(calm: Driver) -> None:
    options = ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"]
    said = calm.on("node1", "sshpass", "-p", "centos", "ssh", *options, "root@node3", "hostname").stdout
    assert said.strip() == "node3.example.com"
    refused = calm.on("node1", "sshpass", "-p", "wrong", "ssh", *options, "root@node3", "true", check=False)
    assert refused.rc == 5  # sshpass(1): a wrong password


def test_pcsd_answers_on_the_host_over_tls(calm: Driver) -> None:
    [(port, _, _, inside)] = bubble.forwards(calm.paths)
    assert inside == 2224
    url = f"https://127.0.0.1:{port}"

    def ask(*words: str) -> str:
        return run(["curl", "--silent", "--insecure", "--max-time", "20", *words], timeout=30).stdout

    code = ["--output", "/dev/null", "--write-out", "%{http_code}"]
    assert ask(*code, f"{url}/") in {"200", "301", "302"}  # Debian's has no pages behind it
    assert ask(*code, f"{url}/remote/check_auth") == "401"
    token = ask("--data", "username=hacluster&password=centos", f"{url}/remote/auth")
    assert len(token) == 36, "pcsd did not give a token to hacluster"
    cookie = f"token={token}"
    assert ask(*code, "--cookie", cookie, f"{url}/remote/check_auth") == "200"
    assert ask("--data", "username=hacluster&password=wrong", f"{url}/remote/auth") == ""


def test_nothing_listens_beyond_loopback(calm: Driver) -> None:
    [(port, _, _, _)] = bubble.forwards(calm.paths)
    lines = run(["ss", "-H", "-l", "-t", "-n"], timeout=10).stdout.splitlines()
    assert {line.split()[3] for line in lines if line.split()[3].endswith(f":{port}")} == {
        f"127.0.0.1:{port}"
    }


@pytest.fixture
def outside_host(tmp_path: Path) -> Iterator[tuple[str, int]]:
    """Address and PID of a test host outside the lab: a network namespace, one veth away from this one."""
    holder = spawn(["unshare", "--net", "sleep", "300"], log_file=tmp_path / "holder.log")
    inside = ["nsenter", "--net", "--target", str(holder.pid), "--"]
    host_namespace = Path("/proc/self/ns/net").readlink()
    wait_until(
        "the test host's namespace",
        lambda: Path(f"/proc/{holder.pid}/ns/net").readlink() != host_namespace,
        timeout=10,
    )
    try:
        for words in (
            [
                *["ip", "link", "add", "t-out0", "type", "veth", "peer", "name", "t-out1", "netns"],
                str(holder.pid),
            ],
            ["ip", "address", "add", "198.51.100.1/30", "dev", "t-out0"],
            ["ip", "link", "set", "t-out0", "up"],
            [*inside, *["ip", "address", "add", "198.51.100.2/30", "dev", "t-out1"]],
            [*inside, *["ip", "link", "set", "t-out1", "up"]],
        ):
            run(words, timeout=10)
        yield "198.51.100.2", holder.pid
    finally:
        run(["ip", "link", "delete", "t-out0"], timeout=10, check=False)
        holder.kill()
        holder.wait(timeout=10)


def test_nodes_reach_the_outside(calm: Driver, outside_host: tuple[str, int], tmp_path: Path) -> None:
    serve = (
        "import socket; s = socket.create_server(('', 4711)); print('ready', flush=True);"
        "c, _ = s.accept(); c.sendall(b'outside\\n'); c.close()"
    )
    log = tmp_path / "server.log"
    address, pid = outside_host
    server = spawn(
        ["nsenter", "--net", "--target", str(pid), "--", sys.executable, "-c", serve], log_file=log
    )
    try:
        wait_until("the test host's server", lambda: "ready" in log.read_text(), timeout=10)
        answer = calm.on("node1", "timeout", "10", "bash", "-c", f"cat </dev/tcp/{address}/4711")
        assert answer.stdout == "outside\n"
    finally:
        server.kill()
        server.wait(timeout=10)


def test_the_labs_own_addresses_are_not_looked_for_outside(calm: Driver) -> None:
    """An address of the lab that no node has: nobody on the host's network may answer."""
    asked = calm.inside("ip", "-json", "route", "get", "192.168.90.77")
    assert json.loads(asked.stdout)[0].get("dev", "") != "tap0"


def test_a_reboot_from_inside_comes_back_and_keeps_the_journal(main: Driver) -> None:
    before = main.started("node3")
    main.on("node3", "logger", "-t", "before-the-reboot", "remember me")
    main.on("node3", "systemctl", "--no-block", "reboot", check=False)
    main.await_restart("node3", before)
    main.await_online(*ALL)
    kept = main.on("node3", "journalctl", "--no-pager", "-t", "before-the-reboot", "-o", "cat").stdout
    assert kept.splitlines() == ["remember me"]


def test_a_poweroff_stays_off_until_up(main: Driver) -> None:
    main.on("node4", "systemctl", "--no-block", "poweroff", check=False)
    main.await_state("node4", State.OFF)
    main.await_online("node1", "node2", "node3")
    # The reset line tells a power-off from a reboot; a whole reboot of another node later it is still off.
    assert main.state("node4") is State.OFF
    said = main.up_json()
    assert [(action["do"], action["node"]) for action in said["actions"]] == [("start-node", "node4")]
    main.await_online(*ALL)


def test_another_family_than_the_labs(calm: Driver) -> None:
    other = "centos" if calm.json("status")["family"] == "debian" else "debian"
    refused(calm("up", "--family", other, check=False), USAGE, fix=f"labctl down --lab {calm.name}")


def test_a_broken_pipe_is_no_error(calm: Driver) -> None:
    script = '"$@" | head -n1 >/dev/null; echo "${PIPESTATUS[0]}"'
    words = ["bash", "-c", script, "bash", *LABCTL, "status", "--json", "--lab", calm.name]
    said = run(words, timeout=60, cwd=ROOT)
    assert said.stdout.strip() == "0"
    assert "Traceback" not in said.stderr


def test_bmcs_that_do_not_answer_are_reported(main: Driver) -> None:
    """A packet filter in the lab's own network drops IPMI; `validate` fails and names the nodes.

    The cluster's own monitor of a fence device may fall into that time: then the device failed, too,
    and says so until it is cleaned up.
    """
    table = "add table inet t_drop; add chain inet t_drop in { type filter hook input priority 0; };"
    main.inside("nft", table + " add rule inet t_drop in udp dport 7751-7754 drop")
    try:
        result = main("validate", "--json", check=False)
        assert result.rc == FAILED, result.describe()
        failed = [check for check in json.loads(result.stdout)["checks"] if check["status"] == "failed"]
        assert {check["node"] for check in failed if check["id"].startswith("bmc")} >= {"node1"}, failed
        assert all(check["hint"] for check in failed), failed
        for check in failed:
            of_a_fence_device = check["id"] == "resources.failed" and " of fence-node" in check["message"]
            assert check["id"].startswith(("bmc", "fencing")) or of_a_fence_device, check
    finally:
        main.inside("nft", "delete table inet t_drop")
    main.on("node1", "pcs", "stonith", "cleanup")
    wait_until("validate to pass again", lambda: main("validate", check=False).ok, timeout=TIMEOUT, every=1)
