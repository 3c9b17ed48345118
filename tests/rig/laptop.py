"""A laptop in network and mount namespaces of its own, whose networks have only the servers of this file.

As a program: laptop.py ADDRESS DIRECTORY serves one network. The servers forward nothing.
"""

import base64
import contextlib
import http.server
import socket
import ssl
import sys
import threading
from pathlib import Path

from labctl.base.run import kill_group, run, spawn
from labctl.base.wait import wait_until

ROOT = Path(__file__).parents[2]
NAME = "wiki.corp.test"
LOGIN, PASSWORD = "kim:s3cret%40word", "s3cret"
SECRETS = (PASSWORD, base64.b64encode(LOGIN.encode()).decode()[:12])
PROXY_PORT = 3128
PROXY = f"http://{LOGIN}@127.0.0.1:{PROXY_PORT}"
SETUP = """set -e
mkdir "$0/layer"; mount -t tmpfs laptop "$0/layer"; mkdir "$0/layer/etc" "$0/layer/work"
mount -t overlay -o "lowerdir=/etc,upperdir=$0/layer/etc,workdir=$0/layer/work" laptop /etc
mkdir -p /usr/local/share/ca-certificates; mount -t tmpfs laptop /usr/local/share/ca-certificates
rm -f /etc/resolv.conf; echo '# offline' >/etc/resolv.conf
ip link set lo up; ip link add wifi type veth peer name air; ip link set wifi up; ip link set air up
touch "$0/ready"; exec sleep 1800
"""


def files_with_password(*paths):
    patterns = [f"--regexp={secret}" for secret in SECRETS]
    found = run(["grep", "-rlF", "--devices=skip", *patterns, *paths], timeout=300, check=False)
    assert found.rc in (0, 1), found.stderr
    return found.stdout.split()


class Laptop:
    def __init__(self, directory):
        self.directory = directory
        self.prefix, self.variables = [], {}  # for run() and labctl()
        self._processes = []
        certificate = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]
        names = ["-subj", "/CN=company", "-addext", f"subjectAltName=DNS:{NAME}"]
        run([*certificate, *names, "-keyout", "key.pem", "-out", "company.crt"], cwd=directory, timeout=60)
        holder = self._spawn("unshare", "--mount", "--net", "sh", "-c", SETUP, directory)
        wait_until("the laptop", (directory / "ready").exists, timeout=30, every=0.05)
        self.enter = ["nsenter", f"--target={holder.pid}", "--mount", "--net", f"--wd={ROOT}", "--"]

    def _spawn(self, *argv):
        process = spawn(argv, log_file=self.directory / "laptop.log", env={"PYTHONPATH": str(ROOT)})
        self._processes.append(process)
        return process

    def close(self):
        for process in self._processes:
            kill_group(process)
            process.wait(10)

    def sh(self, script):
        return run([*self.enter, "sh", "-ec", script], timeout=60, cwd=self.directory)

    def labctl(self, *words, check=True, **variables):
        return self.run(sys.executable, "-m", "labctl", *words, check=check, **variables)

    def run(self, *words, check=True, timeout=400, **variables):
        proxies = ("http_proxy", "https_proxy", "all_proxy", "no_proxy")
        unset = dict.fromkeys((*proxies, *map(str.upper, proxies), "SSL_CERT_FILE"), "")
        argv = [*self.enter, *self.prefix, *words]
        environment = {**unset, "LABCTL_NO_SERVER": "1", **self.variables, **variables}
        return run(argv, timeout=timeout, check=check, env=environment)

    def serve(self, address):
        self._spawn(*self.enter, sys.executable, "-m", "tests.rig.laptop", address, self.directory)
        wait_until("the servers", (self.directory / address).exists, timeout=30, every=0.05)

    def join(self, network, resolver=""):
        """Leave the network for A.B.C.0/24. The resolver's file is replaced, as NetworkManager does it."""
        self.sh(f"ip address flush wifi; ip address add {network}.1/24 dev wifi")
        self.sh(f"ip route replace default via {network}.254")
        self.serve(f"{network}.1")
        self.sh(f"echo nameserver {resolver or f'{network}.1'} >/etc/new; mv /etc/new /etc/resolv.conf")

    def proxied(self):
        """The targets of all requests that a proxy has received."""
        log = self.directory / "proxy.log"
        return log.read_text().split() if log.exists() else []


class Site(http.server.BaseHTTPRequestHandler):
    def answer(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        self.answer(200, "direct")


class Proxy(Site):
    """It requires the login, and its error pages quote the request. Tunnels end here, at the files of www."""

    def record(self, target):
        with (self.server.directory / "proxy.log").open("a") as log:
            print(target, file=log)

    def admits(self):
        self.record(self.path)
        login = base64.b64encode(LOGIN.replace("%40", "@").encode()).decode()
        status = 404 if self.headers["Proxy-Authorization"] == f"Basic {login}" else 407
        if status == 407 or not self.path.endswith(("/", "/Packages", ":443")):
            self.answer(status, str(self.headers))
            return False
        return True

    def do_GET(self):
        package = "Package: sample\nVersion: 1\nArchitecture: all\nFilename: sample.deb\nSize: 1\n"
        if self.admits():
            self.answer(200, package if self.path.endswith("Packages") else "proxied")

    def do_CONNECT(self):
        if self.admits():
            self.send_response(200)
            self.end_headers()
            with self.server.tls.wrap_socket(self.connection, server_side=True) as tunnel:
                path = tunnel.recv(65536).decode().split()[1]
                self.record(f"https://{self.path}{path}")
                file = self.server.directory / "www" / path.rpartition("/")[2]
                body = file.read_bytes() if file.is_file() else b"tunnelled"
                status = "200 OK" if file.is_file() or path == "/" else "404 Not Found"
                head = f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n"
                tunnel.sendall(head.encode() + body)


def main(address, directory):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(directory / "company.crt", directory / "key.pem")
    for port, handler in ((80, Site), (443, Site), (PROXY_PORT, Proxy)):
        server = http.server.ThreadingHTTPServer((address, port), handler)
        server.directory, server.tls = directory, tls
        if port == 443:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    names = socket.socket(type=socket.SOCK_DGRAM)
    names.bind((address, 53))
    (directory / address).touch()
    while True:  # every name in corp.test has this server's address (RFC 1035, 4.1)
        query, peer = names.recvfrom(1024)
        end = query.index(0, 12)
        is_known = end == 12 or query[12:end].endswith(b"\4corp\4test")
        count = int(is_known and query[end + 1 : end + 3] == b"\0\1")
        head = query[:2] + bytes([0x81, 0x80 if is_known else 0x83, 0, 1, 0, count, 0, 0, 0, 0])
        record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(address)
        with contextlib.suppress(OSError):  # the laptop has left this network
            names.sendto(head + query[12 : end + 5] + record * count, peer)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
