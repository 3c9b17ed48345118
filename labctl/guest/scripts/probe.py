"""The probe: collects everything in a node that the checks need.

labctl.nodes.probe passes this file to the node's `python3 -I -S -c`, so its version is always that of labctl.
It changes nothing; labctl.nodes.facts parses its output. monitor.py and stream.py call it repeatedly.

Argument: a JSON document, see labctl.nodes.probe.BASIC_REQUEST. Output: a JSON document.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import select
import socket
import struct
import subprocess
import sys
import threading
import time

TYPE_CHECKING = False  # importing typing would add a tenth to the probe's CPU time
if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping, Sequence
    from typing import Any

FORMAT = 1
COROSYNC_CONF = "/etc/corosync/corosync.conf"
COMMAND_TIMEOUT = 5.0
POLL = 0.002
PING_TIMEOUT = 0.6  # the kernel answers, on a network within one host
MAX_ICMP_PACKETS = 10_000
NAME_SERVER_TIMEOUT = 1.0
PCSD_TIMEOUT = 3.0
QNETD_PORT = 5403  # corosync-qnetd(8), -p
QNETD_TIMEOUT = 2.0
ENVIRONMENT = {"LC_ALL": "C.UTF-8", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
UNIT_PROPERTIES = "Id,LoadState,ActiveState,SubState,UnitFileState,ActiveEnterTimestampMonotonic"
# Where the cluster's daemons write, if that is a file system of its own.
WRITTEN = (
    "/run", "/var", "/var/lib", "/var/lib/corosync", "/var/lib/pacemaker", "/var/lib/pcsd", "/var/log",
)  # fmt: skip
# What a server of labctl 0.2.0 or older omits. If its clone is updated while it runs, it sends this file.
OMITTED = {
    "crm_mon": ("crm_mon", "--output-as=xml", "--inactive"),
    "corosync_tools": {
        "links": ("corosync-cfgtool", "-s"),
        "quorum": ("corosync-quorumtool", "-s"),
        "cmap": ("corosync-cmapctl", "nodelist.", "totem.cluster", "quorum."),
    },
    "journalctl": ("journalctl", "-q", "-o", "short-unix", "-t", "corosync", "-t", "pacemaker-controld"),
    "markers": ("",),
}
CONFIGURATION = ["cibadmin", "--query", "--scope=configuration"]
OF_MEMBERS = ("links", "quorum", "cmap", "crm_mon", "cib", "controller")
OF_RESOURCES = ("cmap", "crm_mon", "cib", "controller")
NETWORK_TESTS = ("names", "pcsd", "qnetd")  # keys of both the request and the document
CLOCKS = re.compile(r"^Date: .*$|<last_update [^>]*>", re.MULTILINE)  # they would make all answers differ


def commands(request: Mapping[str, Any]) -> dict[str, list[str]]:
    """The programs to run: name → argv."""
    pace = request.get("pace", 1.0)
    programs = {
        "units": ["systemctl", "show", f"--property={UNIT_PROPERTIES}", *request["units"]],
        "jobs": ["systemctl", "list-jobs", "--plain", "--no-legend"],
        "failed": ["systemctl", "list-units", "--failed", "--plain", "--no-legend"],
        "boot": ["systemctl", "is-system-running"],
        "filter": ["nft", "list", "ruleset"],
        "addresses": ["ip", "-j", "address"],
        "routes": ["ip", "-j", "-4", "route"],
        "tracking": ["chronyc", "-c", "tracking"],
        "sources": ["chronyc", "-c", "-n", "sources"],
        **request["corosync_tools"],
        "crm_mon": request["crm_mon"],
        "cib": CONFIGURATION,
        "controller": controller(f"--timeout={2 * pace:.0f}s"),
    }
    if request.get("only"):
        programs = {name: programs[name] for name in request["only"]}
    if request.get("resources_only"):
        programs = {name: programs[name] for name in OF_RESOURCES}
        programs["cib"] = ["cibadmin", "--query"]  # with the status section
    if request.get("blocks"):  # with more columns, lsblk would read from every disk
        programs["blocks"] = ["lsblk", "-J", "-b", "-o", "NAME,SIZE"]
    if not (request.get("member", True) or os.path.exists(COROSYNC_CONF)):  # noqa: PTH110
        programs = {name: words for name, words in programs.items() if name not in OF_MEMBERS}
    elif request.get("since"):  # seconds ago: what has happened since, and what the scheduler thinks now
        programs["journal"] = [*request["journalctl"], "--since", f"-{request['since']:.0f}s"]
        programs["scores"] = ["crm_simulate", "-sL", "--output-as=xml"]
    if request.get("question"):
        programs["question"] = ["sh", "-c", request["question"]]
    for disk in request["disks"]:
        if os.path.exists(f"/dev/{disk}"):  # noqa: PTH110 - pathlib is slow to import
            # Bypass all caches: a disk whose target is unreachable must not look healthy.
            programs[f"read:{disk}"] = [
                "dd",
                f"if=/dev/{disk}",
                "of=/dev/null",
                "bs=4096",
                "count=1",
                "iflag=direct",
            ]
    for bmc in request["bmcs"]:
        where = ["-I", "lanplus", "-H", bmc["address"], "-p", str(bmc["port"]), "-U", bmc["user"], "-E"]
        timeout = ["-N", f"{pace:.0f}", "-R", "2"]
        programs[f"bmc:{bmc['node']}"] = ["ipmitool", *where, *timeout, "chassis", "power", "status"]
    return programs


def controller(timeout: str, conf: str = COROSYNC_CONF) -> list[str]:
    """The command for the state of this node's controller, which must be asked by its name in the cluster."""
    host = socket.gethostname()
    if any(line.split() == ["name:", host] for line in _lines(conf)):
        return ["crmadmin", timeout, "-S", host]
    return ["sh", "-c", f'name=$(crm_node --name) && exec crmadmin {timeout} -S "$name"']


def run_all(
    programs: Mapping[str, Sequence[str]], environment: Mapping[str, str], timeout: float, poll: float = POLL
) -> dict[str, dict[str, Any]]:
    """Run all programs together; {"rc", "out", "err"} of each. If rc is None, err says why it did not run.

    Output goes to memory files, so no pipe can fill up and no thread has to read it.
    """
    deadline = time.monotonic() + timeout
    running: list[tuple[str, subprocess.Popen[bytes], int, int]] = []
    results: dict[str, dict[str, Any]] = {}
    for name, words in programs.items():
        out, err = os.memfd_create("out"), os.memfd_create("err")
        try:
            process = subprocess.Popen(
                list(words), stdin=subprocess.DEVNULL, stdout=out, stderr=err, env=dict(environment), cwd="/"
            )
            running.append((name, process, out, err))
        except OSError as error:
            os.close(out)
            os.close(err)
            results[name] = {"rc": None, "out": "", "err": f"{words[0]}: {error.strerror}"}
    for name, process, out, err in running:
        try:
            while process.poll() is None and time.monotonic() < deadline:
                time.sleep(poll)  # wait() would sleep for up to 50 ms
            rc = process.wait(0.01)
            results[name] = {"rc": rc, "out": _read(out), "err": _read(err)[-2000:]}
        except subprocess.TimeoutExpired:
            process.kill()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.2)
            os.close(out)
            os.close(err)
            results[name] = {"rc": None, "out": "", "err": f"no answer within {timeout:.0f} s"}
    return results


def ping(addresses: Sequence[str], timeout: float) -> dict[str, bool]:
    """Which addresses answer an ICMP echo (RFC 792); sends up to two to each, all together.

    One raw socket instead of a ping(8) for each: 16 nodes with 3 networks have 720 pairs.
    """
    waiting, answered = set(addresses), {}
    mark = os.urandom(8)
    try:
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
    except OSError:
        return {}
    with raw:
        deadline = time.monotonic() + timeout
        for until in (deadline - timeout / 2, deadline):
            for address in sorted(waiting):
                try:
                    raw.sendto(_echo(mark), (address, 0))
                except OSError:
                    continue
            # Queued replies count after the deadline too: on a busy host the probe may not have run.
            for _ in range(MAX_ICMP_PACKETS):
                if not waiting or not select.select([raw], [], [], max(0.0, until - time.monotonic()))[0]:
                    break
                packet, (sender, _) = raw.recvfrom(2048)
                header = (packet[0] & 15) * 4
                if packet[header] == 0 and packet[header + 8 :] == mark and sender in waiting:
                    waiting.discard(sender)
                    answered[sender] = True
    return {address: answered.get(address, False) for address in addresses}


def nameserver_answers(timeout: float, path: str = "/etc/resolv.conf", port: int = 53) -> bool | None:
    """Whether a name server of resolv.conf answers for the DNS root; None if it has none."""
    servers = [line.split()[1] for line in _lines(path) if line.split()[:1] == ["nameserver"] and "." in line]
    if not servers:
        return None
    number = os.urandom(2)
    # One question: the root's NS records (RFC 1035, 4.1).
    question = number + struct.pack(">HHHHH", 0x0100, 1, 0, 0, 0) + b"\0" + struct.pack(">HH", 2, 1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        for server in servers[:3]:
            try:
                udp.sendto(question, (server, port))
            except OSError:
                continue
        deadline = time.monotonic() + timeout
        while (left := deadline - time.monotonic()) > 0 and select.select([udp], [], [], left)[0]:
            try:
                answer = udp.recv(4096)
            except OSError:
                continue
            # Answered, and without an error code such as SERVFAIL.
            if answer[:2] == number and len(answer) > 4 and answer[3] & 15 == 0:
                return True
    return False


def resolve(names: Sequence[str]) -> dict[str, list[str]]:
    """The IPv4 addresses of each name, as the node's programs get them; resolves all together."""
    addresses: dict[str, list[str]] = {name: [] for name in names}

    def resolve_name(name: str) -> None:
        with contextlib.suppress(OSError):  # bytes, because a str would load the IDNA codec
            answers = socket.getaddrinfo(name.encode(), None, socket.AF_INET, socket.SOCK_STREAM)
            addresses[name] = sorted({str(answer[4][0]) for answer in answers})

    # An unknown name takes as long as the name server needs.
    threads = [threading.Thread(target=resolve_name, args=(name,)) for name in names]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return addresses


def pcs_hosts(path: str = "/var/lib/pcsd/known-hosts") -> list[str] | None:
    """Names of the hosts that pcs knows; their tokens stay in the node."""
    try:
        return sorted(json.loads(text(path))["known_hosts"])
    except (ValueError, KeyError, TypeError):
        return None


def pcsd(hosts: Sequence[str], timeout: float, path: str = "/var/lib/pcsd/known-hosts") -> dict[str, str]:
    """Whether each host's pcsd lets this node in by the token that pcs has for it, all asked together.

    hosts: names or addresses; those that pcs does not know are left out.
    "" if so, else "token", "address", or the reason.  As `pcs status pcsd` asks (pcs, pcs/utils.py).
    """
    import ssl  # only where it is needed: it takes a third of the time that the probe needs to start

    try:
        known = json.loads(text(path))["known_hosts"]
        asked = {host: entry for host, entry in known.items() if host in hosts or _address(entry) in hosts}
    except (ValueError, KeyError, TypeError, AttributeError):
        return {}
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # each pcsd signs its own certificate
    problems = dict.fromkeys(asked, f"no answer within {timeout:.0f} s")

    def ask(host: str) -> None:
        try:
            peer, cookie = asked[host]["dest_list"][0], f"Cookie: token={asked[host]['token']}"
            words = "\r\n".join(("GET /remote/check_auth HTTP/1.0", f"Host: {host}", cookie, "", ""))
            where = (peer["addr"].encode(), int(peer["port"]))
            with socket.create_connection(where, timeout) as plain, context.wrap_socket(plain) as secure:
                secure.sendall(words.encode())
                status = secure.recv(64).decode("latin-1").split()
            code = status[1] if len(status) > 1 else "missing"
            problems[host] = {"200": "", "401": "token"}.get(code, f"HTTP status {code}")
        except ConnectionRefusedError:
            problems[host] = "address"
        except (OSError, ValueError, KeyError, TypeError, IndexError, AttributeError) as error:
            problems[host] = getattr(error, "strerror", None) or str(error) or type(error).__name__

    threads = [threading.Thread(target=ask, args=(host,), daemon=True) for host in asked]
    for thread in threads:
        thread.start()
    deadline = time.monotonic() + timeout
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
    return dict(problems)


def qnetd(address: str, timeout: float, port: int = QNETD_PORT) -> str:
    """Whether corosync-qnetd answers a member's first message; "" if so, else the reason.

    That is PREINIT, with a sequence number and a cluster's name: it leaves nothing behind there
    (corosync-qdevice, qdevices/msg.h and tlv.h).
    """
    name = b"labctl"
    body = struct.pack(">HHI", 0, 4, 1) + struct.pack(">HH", 1, len(name)) + name
    try:
        with socket.create_connection((address, port), timeout) as link:
            link.settimeout(timeout)
            link.sendall(struct.pack(">HI", 0, len(body)) + body)
            return "" if link.recv(2) == b"\0\1" else "another service listens on that port"
    except ConnectionRefusedError:
        return "connection refused"
    except OSError as error:
        return str(error) or type(error).__name__


def at_boot(folder: str = "/etc/systemd/system") -> list[str]:
    """The units that a target starts by itself, from their links: systemd needs seconds to list them."""
    units = set()
    with contextlib.suppress(OSError):
        for target in os.listdir(folder):  # noqa: PTH208
            if target.endswith(".target.wants"):
                units.update(os.listdir(f"{folder}/{target}"))  # noqa: PTH208
    return sorted(units)


def disks(names: Sequence[str]) -> list[dict[str, Any]]:
    """The existing ones of these disks: name, size in bytes, and the wwn- link in /dev/disk/by-id."""
    links: dict[str, str] = {}
    with contextlib.suppress(OSError):
        for entry in sorted(os.listdir("/dev/disk/by-id")):  # noqa: PTH208
            if entry.startswith("wwn-") and "-part" not in entry:
                leads_to = os.path.realpath(f"/dev/disk/by-id/{entry}")
                links[os.path.basename(leads_to)] = entry  # noqa: PTH119
    existing = []
    for name in names:
        with contextlib.suppress(OSError):
            descriptor = os.open(f"/dev/{name}", os.O_RDONLY | os.O_NONBLOCK)
            try:
                size = os.lseek(descriptor, 0, os.SEEK_END)
            finally:
                os.close(descriptor)
            existing.append({"name": name, "size": size, "wwn": links.get(name, "")})
    return existing


def marked(lines: Sequence[str], markers: Sequence[str]) -> list[str]:
    """The journal lines that contain one of the markers."""
    return [line for line in lines if any(map(line.__contains__, markers))]


def collect(request: Mapping[str, Any], known: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """The whole document. known: results that are still valid, by the name of their program or test."""
    pace, known = request.get("pace", 1.0), known or {}  # tools on a slow machine get more time
    # This comes first: the host compares the node's clock with its own before and after.
    started = time.time()
    side: dict[str, Any] = {"reach": {}, "names": {}, "outside": None, "pcsd": {}, "qnetd": {}}
    side |= {name: known[name] for name in NETWORK_TESTS if name in known}
    tests: dict[str, Callable[[Any], dict[str, Any]]] = {
        "ping": lambda addresses: {"reach": ping(addresses, PING_TIMEOUT * pace)},
        "names": lambda names: {"names": resolve(names)},
        "outside": lambda _: {"outside": nameserver_answers(NAME_SERVER_TIMEOUT * pace)},
        "pcsd": lambda hosts: {"pcsd": pcsd(hosts, PCSD_TIMEOUT * pace)},
        "qnetd": lambda hosts: {"qnetd": {host: qnetd(host, QNETD_TIMEOUT * pace) for host in hosts}},
    }
    threads = [
        threading.Thread(target=lambda name=name: side.update(tests[name](request[name])))
        for name in tests
        if request.get(name) and name not in known
    ]
    for thread in threads:
        thread.start()
    bmc_password = request["bmcs"][0]["password"] if request["bmcs"] else ""
    environment = {**ENVIRONMENT, "IPMI_PASSWORD": bmc_password}
    programs = commands(request)
    due = {name: argv for name, argv in programs.items() if name not in known}
    outputs = run_all(due, environment, COMMAND_TIMEOUT * pace, POLL * pace)
    if "cib" not in programs and 'type="remote"' in outputs.get("crm_mon", {}).get("out", ""):
        # Only the CIB has their addresses. It stays with crm_mon's result, which may be reused.
        cib = run_all({"cib": CONFIGURATION}, environment, COMMAND_TIMEOUT * pace, POLL * pace)["cib"]
        outputs["crm_mon"]["cib"] = cib["out"]
    for name in outputs.keys() & {"crm_mon", "quorum"}:
        outputs[name]["out"] = CLOCKS.sub("", outputs[name]["out"])
    if "journal" in outputs:
        outputs["journal"]["out"] = "\n".join(
            marked(outputs["journal"]["out"].splitlines(), request["markers"])
        )
    outputs |= {name: known[name] for name in programs.keys() - due.keys()}
    mounts = _mounts()
    root = os.statvfs("/")
    document = {
        "format": FORMAT,
        "hostname": socket.gethostname(),
        "uptime": _age_of_pid1(),
        "monotonic": time.clock_gettime(time.CLOCK_MONOTONIC),
        "mounts": mounts,
        "root": {"total": root.f_blocks * root.f_frsize, "free": root.f_bavail * root.f_frsize},
        "full": full({point for point, *_ in mounts}),
        "pcs_hosts": pcs_hosts(),
        "at_boot": at_boot(),
        "disks": disks(request["disks"]),
        "corosync_conf": os.path.exists(COROSYNC_CONF),  # noqa: PTH110
        "conf": "".join(f"{line}\n" for line in _lines(COROSYNC_CONF)),
        "hosts": text("/etc/hosts"),
        "commands": outputs,
    }
    end = time.monotonic() + (PCSD_TIMEOUT + NAME_SERVER_TIMEOUT) * pace
    for thread in threads:
        thread.join(max(0.0, end - time.monotonic()))
    return {**document, **side, "started": started, "ended": time.time()}


def _address(known_host: Any) -> str:
    try:
        return str(known_host["dest_list"][0]["addr"])
    except (LookupError, TypeError):
        return ""


def _age_of_pid1() -> float:
    """Seconds since the node booted. In a container, /proc/uptime is the host's (proc(5), starttime)."""
    fields = text("/proc/1/stat").rpartition(")")[2].split()
    uptime = float(text("/proc/uptime").split()[0])
    return round(uptime - int(fields[19]) / os.sysconf("SC_CLK_TCK"), 2)


def full(mounts: Collection[str]) -> list[str]:
    """Those of WRITTEN with less than a hundredth free."""
    paths = []
    for path in WRITTEN:
        if path in mounts:
            seen = os.statvfs(path)
            if seen.f_bavail * 100 < seen.f_blocks:
                paths.append(path)
    return paths


def _echo(mark: bytes) -> bytes:
    body = struct.pack(">HH", os.getpid() & 0xFFFF, 1) + mark
    words = sum(struct.unpack(f">{len(body) // 2}H", body)) + 0x0800
    words = (words >> 16) + (words & 0xFFFF)
    return struct.pack(">BBH", 8, 0, ~(words + (words >> 16)) & 0xFFFF) + body


def _mounts() -> list[list[str]]:
    """[mount point, type, source] of every mount (proc(5), mountinfo)."""
    halves = [line.split(" - ") for line in _lines("/proc/self/mountinfo") if " - " in line]
    return [[before.split()[4], *after.split()[:2]] for before, after, *_ in halves]


def text(path: str) -> str:
    """A file's content; "" if it cannot be read."""
    try:
        with open(path, "rb", buffering=0) as file:  # noqa: PTH123
            return file.read().decode(errors="replace")
    except OSError:
        return ""


def _lines(path: str) -> list[str]:
    return text(path).splitlines()


def _read(descriptor: int) -> str:
    try:
        return os.pread(descriptor, os.fstat(descriptor).st_size, 0).decode("utf-8", "replace")
    finally:
        os.close(descriptor)


if __name__ == "__main__":
    sys.stdout.write(json.dumps(collect(OMITTED | json.loads(sys.argv[1]))))
    sys.stdout.flush()
    # Do not wait for threads that have no answer yet.
    os._exit(0)
