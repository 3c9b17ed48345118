"""`import` and `why --cib` on reports and crmsh's text: with a node image, and without root on the host."""

import base64
import json
import os
import re
import shutil
import sys
import sysconfig
import tempfile
from pathlib import Path

import pytest

from labctl import Context
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.errors import BAD_FILE, NOT_PERMITTED
from labctl.base.run import run, succeeds
from labctl.host.jail import NOBODY
from labctl.image.sandbox import host_sandbox
from labctl.pacemaker import cibfile
from labctl.pacemaker.report import open_report
from tests.rig.archives import tar
from tests.rig.cibs import cib, primitive
from tests.rig.driver import ROOT, labctl, refused

pytestmark = pytest.mark.minutes(2)

CIB = cib(primitive("app"), properties={"stonith-enabled": "false"})
CONF = b"totem {\n version: 2\n cluster_name: depot\n token: 7000\n}\n"
REPORT = tar({"r/a/cib.xml": CIB.encode(), "r/b/cib.xml": CIB.encode(), "r/corosync.conf": CONF})
CRM_TEXT = """east:~ # crm configure show
node 1: east
node 2: west
primitive app systemd:depot op monitor interval=20s
primitive db ocf:linbit:drbd \\
    params password=hidden \\
    op monitor interval=29s role=Master
ms ms-db db
location near-west app 50: west
property cib-bootstrap-options: stonith-enabled=false expected-quorum-votes=2
"""
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups")
# A user namespace that may have no others, as in a container or with Ubuntu's AppArmor policy.
WITHOUT_NAMESPACES = (
    *("unshare", "--user", "--map-current-user", "--keep-caps", "sh", "-ec"),
    'echo 0 >/proc/sys/user/max_user_namespaces; exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
    "sh",
)


@pytest.fixture(scope="module")
def home():
    """Unlike pytest's directories, every user can enter it."""
    with tempfile.TemporaryDirectory(prefix="labctl-test-", dir="/var/tmp") as name:
        Path(name).chmod(0o755)
        yield Path(name)


@pytest.fixture(scope="module")
def tools(home):
    """The variables with which Debian's packages of Pacemaker and crmsh run, unpacked but not installed."""
    if not shutil.which("apt-get"):
        pytest.skip("needs a host with apt")
    wanted = ["pacemaker-cli-utils", "pacemaker-common", "crmsh"]
    plan = run(["apt-get", "install", "--simulate", "--no-install-recommends", *wanted], timeout=300).stdout
    run(
        ["apt-get", "download", *wanted, *re.findall(r"Inst ((?:lib|python3-)\S+)", plan)],
        timeout=600,
        cwd=home,
    )
    for package in home.glob("*.deb"):
        run(["dpkg", "--extract", package, home / "root"], timeout=300)
    usr = home / "root/usr"
    libraries = {str(path.parent) for path in (home / "root").glob("**/lib*.so.*")}
    return {
        "PATH": f"{usr}/sbin:/usr/bin:/bin",
        "LD_LIBRARY_PATH": ":".join(sorted(libraries)),
        "PYTHONPATH": f"{usr}/lib/python3/dist-packages",
    }


@pytest.fixture(scope="module")
def python():
    """A Python that nobody can run with labctl's libraries, and the PYTHONPATH for that."""
    path = f"{ROOT}:{sysconfig.get_path('purelib')}"
    for program in (sys.executable, "/usr/bin/python3"):
        check = [*AS_NOBODY, "env", f"PYTHONPATH={path}", program, "-c", "import labctl, pydantic_core"]
        if succeeds(check, timeout=120):
            return program, path
    return pytest.skip("other users cannot read the checkout or its Python")


@pytest.fixture
def work(home):
    directory = Path(tempfile.mkdtemp(dir=home))
    os.chown(directory, NOBODY, NOBODY)
    return directory


@pytest.fixture
def as_user(tools, python, work):
    def start(*words, prefix=(), **variables):
        environment = tools | {"PYTHONPATH": f"{python[1]}:{tools['PYTHONPATH']}"} | variables
        environment |= {"HOME": str(work), "TMPDIR": str(work), "LABCTL_STATE": str(work / "state")}
        argv = [*AS_NOBODY, *prefix, python[0], "-m", "labctl", *words, "--json"]
        return run(argv, timeout=600, check=False, env=environment, cwd=work)

    return start


@pytest.fixture(params=["image", "host"])
def command(request, work):
    if request.param == "host":
        return request.getfixturevalue("as_user")
    family = request.getfixturevalue("image").rpartition(":")[2]
    return lambda *words: labctl(*map(str, words), "--family", family, "--json", check=False, timeout=1800)


def answer(result):
    assert result.ok, result.describe()
    return json.loads(result.stdout)


def test_a_report_gives_its_cib_and_corosync_conf(command, work):
    (work / "report.tar.bz2").write_bytes(REPORT)
    twin = answer(command("import", work / "report.tar.bz2", "--output", work / "twin"))
    assert "7000" in Path(twin["lab_file"]).read_text()
    assert answer(command("why", "--cib", work / "report.tar.bz2/r/b/cib.xml", "app"))["scheduled"][
        "runs"
    ] == ["a"]


def test_crmshs_text_is_converted(command, work):
    (work / "saved").write_text(CRM_TEXT, encoding="utf-16", newline="\r\n")
    twin = answer(command("import", work / "saved", "--output", work / "twin"))
    assert (twin["nodes"], twin["resources"]) == (["east", "west"], 2)
    assert "hidden" not in Path(twin["cib"]).read_text()
    assert answer(command("why", "--cib", work / "saved", "app"))["scheduled"]["runs"] == ["west"]


@pytest.mark.parametrize("line", ["primitve typo Dummy", "group g app typo"])
def test_crmshs_errors_are_shown(command, work, line):
    (work / "saved").write_text(f"{CRM_TEXT}{line}\n")
    refused(command("why", "--cib", work / "saved", "app"), BAD_FILE, "typo", error="cib.crm_syntax")


def test_crmsh_runs_no_agent(as_user, tools, work):
    """crmsh would ask `stonith` for a device's metadata. Without namespaces, that could leave a file."""
    (work / "stonith").write_text(f"#!/bin/sh\ntouch {work}/called\n")
    (work / "stonith").chmod(0o755)
    (work / "saved").write_text(f"{CRM_TEXT}primitive fence stonith:external/sbd\n")
    path = f"{work}:{tools['PATH']}"
    answer(as_user("why", "--cib", "saved", "app", prefix=WITHOUT_NAMESPACES, PATH=path))
    assert not (work / "called").exists()


@pytest.mark.parametrize("prefix", [(), WITHOUT_NAMESPACES], ids=["namespaces", "no namespaces"])
def test_a_user_needs_no_image_and_leaves_nothing(as_user, work, prefix):
    (work / "cib.xml").write_text(CIB)
    assert answer(as_user("why", "--cib", "cib.xml", "app", prefix=prefix))["cib"]["family"] == "host"
    assert [path.name for path in work.iterdir()] == ["cib.xml"]


def test_an_old_schema_is_upgraded_and_an_invalid_cib_refused_on_the_host(as_user, work):
    (work / "old.xml").write_text(cib(primitive("app"), schema="1.2"))
    twin = cibfile.read(work / answer(as_user("import", "old.xml", "-o", "twin"))["cib"])
    assert twin.root.get("validate-with") > "pacemaker-3"
    (work / "odd.xml").write_text(cib('<primitive id="odd" class="ocf"/>'))
    refused(as_user("import", "odd.xml", "-o", "odd"), BAD_FILE, "primitive", error="cib.invalid")


def test_without_tools_a_user_is_told_to_become_root(as_user, work):
    if shutil.which("crm_simulate", path="/usr/sbin:/usr/bin"):
        pytest.skip("Pacemaker is installed on this host")
    (work / "cib.xml").write_text(CIB)
    result = as_user("why", "--cib", "cib.xml", "app", PATH="/usr/bin:/bin")
    refused(result, NOT_PERMITTED, "Pacemaker", error="host.root_required")


def test_the_hosts_tools_cannot_write_and_have_no_network(tools, work, monkeypatch):
    for name, value in tools.items():
        monkeypatch.setenv(name, value)
    sandbox = host_sandbox()
    script = 'id -u; touch "$1/file"; touch own; ls; tail -n +3 /proc/net/dev | grep -c eth; ls /run'
    result = sandbox.run(["sh", "-c", script, "sh", str(work)], timeout=60)
    assert (result.stdout.split(), list(work.iterdir())) == ([str(NOBODY), "own", "0"], [])


def test_an_archive_of_the_real_crm_report(image, tmp_path):
    sandbox = pacemaker_sandbox(Context(), image.rpartition(":")[2])
    script = """
    for age in 5 4 3 2 1; do
        date -d "$age minutes ago" '+%b %e %T a pacemaker-controld[1]: notice: State transition'
    done >own.log
    crm_report --single-node --nodes "$(uname -n)" --no-search --logfile "$PWD/own.log" --cluster corosync \
        --from "$(date -d '1 hour ago' '+%F %T')" --to "$(date -d '1 hour' '+%F %T')" --dest "$PWD/r" >&2
    uname -n; base64 r.tar.*
    """
    host, _, data = sandbox.run(["sh", "-ec", script], timeout=600).stdout.partition("\n")
    (tmp_path / "report").write_bytes(base64.b64decode(data))
    with open_report([tmp_path / "report"]) as report, report.node(host).logs[0].open() as log:
        assert b"State transition" in log.read()
