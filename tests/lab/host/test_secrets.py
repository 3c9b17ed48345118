"""No password is in a log, or in a process's arguments, which every user of the host can read.

strace records the arguments of every program, however briefly it runs, also in builds and in the nodes.
"""

import base64
import hashlib
import re
import shlex
import sys

import pytest

from labctl.base.paths import image_store, lab_paths
from labctl.base.run import run
from labctl.host.mirror import VARIABLE as MIRROR
from labctl.labfile.family import load_family
from tests.rig.driver import Driver
from tests.rig.laptop import NAME, PASSWORD, PROXY, SECRETS, Laptop, files_with_password
from tests.rig.registry import LOGIN, serving, write_login
from tests.rig.tiny_images import empty_state

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("strace")]

LAB = "t-secrets"
REGISTRY_LOGIN = (":".join(LOGIN), base64.b64encode(":".join(LOGIN).encode()).decode())
# tgtadm takes a password only as an argument, and the nodes' fence_ipmilan passes one to ipmitool with -P
# (docs/explanation/isolation.md).
UNAVOIDABLE = re.compile(r'\["tgtadm", .*"--password"|\["/usr/bin/ipmitool", .*"-P"')
LAB_FILE = """
services:
  node1: {build: ./image, x-lab: {packages: [sample]}, environment: {API_KEY: "${SECRET}"}}
  node2: {}
x-lab:
  credentials: {root_password: "${SECRET}", hacluster_password: "${SECRET}"}
  fencing: {password: "${SECRET}"}
  storage:
    driver: userspace
    disks: [{name: sdb, size: 64MiB}]
    chap: {userid: kim, password: "${SECRET}"}
"""
CONTAINERFILE = f"""
FROM {{image}}
RUN rm -rf /etc/apt/sources.list.d/* && echo 'deb [trusted=yes] https://{NAME}/ ./' >/etc/apt/sources.list
"""
CONTROL = "Package: sample\nVersion: 1\nArchitecture: all\nMaintainer: tests\nDescription: nothing\n"
# The mirror is empty, so the first build ends after a download. strace waits for all of the lab's processes.
SESSION = """
labctl() {{ {python} -m labctl "$@"; }}
trap 'labctl down --lab {lab}' EXIT
LABCTL_STATE={publisher} labctl image push {repository} --family debian
LABCTL_STATE={newcomer} labctl image pull {repository} --family debian
LABCTL_STATE={newcomer} {mirror}=https://{name}/debian labctl build --family debian --force || true
labctl --debug up --lab {lab} --file {directory}/lab.yaml --no-snapshot
labctl exec --lab {lab} node1 -- sh -c 'apt-get update && apt-get install --yes --reinstall sample'
labctl validate --lab {lab}
cp -r {logs} {directory}/lab-logs
"""


@pytest.fixture
def laptop(tmp_path):
    driver, laptop = Driver(LAB), Laptop(tmp_path)
    laptop.join("198.51.100")
    laptop.serve("127.0.0.1")
    laptop.sh(f"cp {tmp_path}/company.crt /usr/local/share/ca-certificates/")
    laptop.sh(f"cat {tmp_path}/company.crt >>/etc/ssl/certs/ca-certificates.crt")
    yield laptop
    driver.down()
    laptop.close()


def write_repository(directory):
    """A flat repository of apt with the package `sample`, among the files that the proxy serves."""
    (directory / "sample/DEBIAN").mkdir(parents=True)
    (directory / "sample/DEBIAN/control").write_text(CONTROL)
    run(["dpkg-deb", "--build", "sample"], cwd=directory, timeout=60)
    package = (directory / "sample.deb").read_bytes()
    entry = f"Filename: sample.deb\nSize: {len(package)}\nSHA256: {hashlib.sha256(package).hexdigest()}\n"
    (directory / "Packages").write_text(CONTROL + entry)


def test_a_pull_a_build_a_package_installation_and_up_reveal_no_password(laptop, image, tmp_path):
    if not load_family(image.rpartition(":")[2]).suite:
        pytest.skip("the test's repository is one of apt")
    write_repository(tmp_path / "www")
    (tmp_path / "lab.yaml").write_text(LAB_FILE)
    (tmp_path / "image").mkdir()
    (tmp_path / "image/Containerfile").write_text(CONTAINERFILE.format(image=image))
    trace = tmp_path / "trace"
    strace = ["strace", "--follow-forks", "--seccomp-bpf", "--trace=execve,execveat", "--signal=none"]
    with (
        empty_state() as publisher,
        empty_state() as newcomer,
        serving(tmp_path / "registry", login=True, prefix=laptop.enter) as registry,
    ):
        publisher.put("tiny")
        session = SESSION.format(
            python=shlex.quote(sys.executable),
            lab=LAB,
            publisher=publisher.root,
            newcomer=newcomer.root,
            repository=f"{registry.address}/lab/node",
            mirror=MIRROR,
            name=NAME,
            directory=tmp_path,
            logs=lab_paths(LAB).logs,
        )
        login = write_login(tmp_path / "auth.json", registry.address)
        laptop.variables = {
            **registry.env,
            "REGISTRY_AUTH_FILE": str(login),
            "SECRET": f"{PASSWORD}-of-the-lab",
        }
        laptop.variables |= {"http_proxy": PROXY, "https_proxy": PROXY}
        traced = [*strace, "--string-limit=200000", f"--output={trace}", "sh", "-ec", session]
        result = laptop.run(*traced, timeout=1500)
        logs = [publisher.root, newcomer.root, image_store() / "logs", tmp_path / "lab-logs"]
        assert files_with_password(*logs) == []

    assert f"https://{NAME}:443/debian/dists/bookworm/InRelease" in laptop.proxied()
    assert laptop.proxied().count(f"https://{NAME}:443/sample.deb") == 2
    programs = trace.read_text(errors="replace").splitlines()
    for name in ("podman", "mmdebstrap", "dpkg", "corosync", "fence_ipmilan", "qemu-io"):
        assert any(re.search(rf'execve\("[^"]*/{name}"', line) for line in programs), name
    lines = [*programs, *result.stdout.splitlines(), *result.stderr.splitlines()]
    revealing = [line for line in lines if any(secret in line for secret in (*SECRETS, *REGISTRY_LOGIN))]
    assert [line[:2000] for line in revealing if not UNAVOIDABLE.search(line)] == []
