"""The steps of the proof that set the host up like Ubuntu or Fedora, and test what that could break.

A set-up lasts until the host VM stops. Both have a firewall, systemd-resolved, and a neighbour: a network
namespace that stands for the rest of the host's network.
"""

from __future__ import annotations

import re
from collections import Counter
from functools import partial
from pathlib import Path

from lab_and_host_state import LAB, node, show
from root_filesystem import LATER_PROFILES

from labctl.base.paths import lab_paths
from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.bubble import apparmor
from labctl.bubble.outside import SELINUX_ENFORCE

SECONDS = 600.0
NEIGHBOUR = "neighbour"  # the namespace, and the host's interface to it
IN_NEIGHBOUR = ("ip", "netns", "exec", NEIGHBOUR)
HOST_ADDRESS, NEIGHBOUR_ADDRESS, PORT = "198.51.100.1", "198.51.100.2", 8080
NAME = "server.proof.test"
# Two name servers of the neighbour, and the address that each has for NAME.
ANSWERS = {NEIGHBOUR_ADDRESS: "203.0.113.2", "198.51.100.3": "203.0.113.3"}
# Debian labels only crun and runc; Ubuntu has this profile too.
PODMAN_PROFILE = "abi <abi/4.0>,\nprofile podman /usr/bin/podman flags=(unconfined) { userns, }"
DENIAL = re.compile(r'avc: +denied +\{ (.*?) \}.* comm="(.*?)".* scontext=(\w+):\w+:(\w+).* permissive=0')
CONNECT = "import socket, sys; socket.create_connection(sys.argv[1:], timeout=10)"


def step_like_ubuntu() -> str:
    """AppArmor labels podman and confines chronyd and tcpdump; ufw and Docker filter packets."""
    run(["apparmor_parser", "--replace"], stdin=PODMAN_PROFILE, timeout=SECONDS)
    for name in LATER_PROFILES:
        Path("/etc/apparmor.d/disable", name).unlink()
        run(["apparmor_parser", "--replace", f"/etc/apparmor.d/{name}"], timeout=SECONDS)
    run(["ufw", "allow", "ssh"], timeout=SECONDS)
    run(["ufw", "--force", "enable"], timeout=SECONDS)
    run(["systemctl", "start", "docker"], timeout=SECONDS)
    rules = run(["iptables", "--list-rules", "FORWARD"], timeout=60).stdout
    show("-P FORWARD DROP" in rules and "DOCKER" in rules and "ufw" in rules, rules)
    show(Path("/sys/module/br_netfilter").exists(), "Docker has not loaded br_netfilter")
    _add_neighbour()
    return "profiles for podman, chronyd and tcpdump; ufw and Docker drop forwarded packets; slirp4netns"


def step_like_fedora() -> str:
    """SELinux enforces Debian's policy with nodes.cil, firewalld runs, and pasta replaces slirp4netns."""
    context = run(["id", "--context"], timeout=30).stdout.strip()
    show(":unconfined_t:" in context, f"a login has the context {context}")
    Path("/usr/bin/slirp4netns").unlink()
    run(["systemctl", "start", "auditd", "firewalld"], timeout=SECONDS)
    run(["firewall-cmd", "--state"], timeout=SECONDS)
    _add_neighbour()
    run(["setenforce", "1"], timeout=60)
    return f"enforcing, and logins are {context}; firewalld; pasta"


def _add_neighbour() -> None:
    """Start the neighbour's servers and a web server of the host, and resolve names through the neighbour."""
    run(["ip", "netns", "add", NEIGHBOUR], timeout=60)
    run(
        ["ip", "link", "add", NEIGHBOUR, "up", "type", "veth", "peer", "eth0", "netns", NEIGHBOUR], timeout=60
    )
    run(["ip", "address", "add", f"{HOST_ADDRESS}/24", "dev", NEIGHBOUR], timeout=60)
    run([*IN_NEIGHBOUR, "ip", "link", "set", "eth0", "up"], timeout=60)
    for server, answer in ANSWERS.items():
        run([*IN_NEIGHBOUR, "ip", "address", "add", f"{server}/24", "dev", "eth0"], timeout=60)
        options = ("--no-resolv", "--bind-interfaces", "--pid-file", "--local=/#/")
        records = (f"--listen-address={server}", f"--host-record={NAME},{answer}")
        run([*IN_NEIGHBOUR, "dnsmasq", *options, *records], timeout=60)
    run(["systemctl", "start", "systemd-resolved"], timeout=SECONDS)
    Path("/etc/resolv.conf").unlink()
    Path("/etc/resolv.conf").symlink_to("../run/systemd/resolve/stub-resolv.conf")
    run(["resolvectl", "dns", NEIGHBOUR, NEIGHBOUR_ADDRESS], timeout=60)
    for prefix, address in (((), HOST_ADDRESS), (IN_NEIGHBOUR, NEIGHBOUR_ADDRESS)):
        folder = Path("/run/labctl-proof-pages", address)
        folder.mkdir(parents=True)
        (folder / "index.html").write_text(address)
        serve = ["python3", "-m", "http.server", "--directory", str(folder), "--bind", address, str(PORT)]
        spawn([*prefix, *serve], log_file=folder / "log")
    for address in (HOST_ADDRESS, NEIGHBOUR_ADDRESS):
        wait_until(f"the server on {address}", partial(_connects, address), timeout=120, every=2)


def _connects(address: str, *prefix: str) -> bool:
    return run([*prefix, "python3", "-c", CONNECT, address, str(PORT)], timeout=60, check=False).ok


def step_outside() -> str:
    """A node reaches a server of the host that the firewall closes to others, and one beyond the host."""
    show(not _connects(HOST_ADDRESS, *IN_NEIGHBOUR), "the firewall lets the neighbour in")
    for address in (HOST_ADDRESS, NEIGHBOUR_ADDRESS):
        page = node("node1", f"curl -sS --max-time 60 http://{address}:{PORT}/").stdout
        show(page == address, f"{address} answers {page!r}")
    return "node1 read a page of the host and one of its neighbour; the neighbour cannot reach the host's"


def step_resolver() -> str:
    """A node resolves names through systemd-resolved, also after its upstream server has changed."""
    show("nameserver 127.0.0.53" in Path("/etc/resolv.conf").read_text(), "the host does not use the stub")
    for server, answer in ANSWERS.items():
        run(["resolvectl", "dns", NEIGHBOUR, server], timeout=60)
        found = node("node1", f"getent ahostsv4 {NAME}", check=False).stdout
        show(answer in found.split(), f"with the upstream server {server}, node1 gets {found!r}")
    return "node1 got the answer of each upstream server in turn"


def step_signals() -> str:
    """A node can signal its chronyd and tcpdump, although podman cannot signal the host's."""
    capture = spawn(["tcpdump", "-i", NEIGHBOUR, "-w", "/dev/null"], log_file=Path("/dev/null"))
    try:
        label = Path(f"/proc/{capture.pid}/attr/apparmor/current")
        wait_until("tcpdump's profile", lambda: "tcpdump (enforce)" in label.read_text(), timeout=60)
        killed = run(["aa-exec", "-p", "podman", "--", "kill", str(capture.pid)], timeout=60, check=False)
        show(not killed.ok, "the host's tcpdump accepts signals from podman")
    finally:
        capture.kill()
        capture.wait(60)
    # timeout(1) would wait for ever for a tcpdump that it cannot signal.
    node("node1", "tcpdump -i lo -w /dev/null >/dev/null 2>&1 & sleep 10; kill $! && wait $!")
    node("node1", "kill $(pgrep -o -x chronyd) && systemctl restart chrony && chronyc tracking")
    show(not apparmor.confines_nodes(lab_paths(LAB)), "labctl reports that the host's profiles apply")
    labels = node("node1", "cat /proc/1/attr/current /proc/$(pgrep -o -x chronyd)/attr/current").stdout
    return f"SIGTERM ended tcpdump and chronyd; systemd and chronyd are {' and '.join(labels.splitlines())}"


def step_denials() -> str:
    """SELinux has denied nothing to the processes of a login, which include labctl and its lab."""
    show(SELINUX_ENFORCE.read_text() == "1", "SELinux does not enforce")
    of_logins: Counter[str] = Counter()
    of_services: Counter[str] = Counter()
    log = Path("/var/log/audit/audit.log").read_text(errors="replace")
    show("type=MAC_STATUS" in log, "auditd has not even recorded setenforce")
    for permissions, program, user, domain in DENIAL.findall(log):
        if user == "system_u":
            of_services[domain] += 1
        else:
            of_logins[f"{program} in {domain}: {permissions}"] += 1
    show(not of_logins, f"denied: {dict(of_logins)}")
    return f"none to labctl or its lab; to the host's services: {dict(of_services) or 'none'}"
