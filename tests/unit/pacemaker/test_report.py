"""Reports in the layouts of crm_report, `crm report` and sos, and plain logs."""

import bz2
import gzip
import io
import os
import random
import tarfile
import tempfile
from datetime import UTC, datetime, timedelta

import pytest
import zstandard
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.base.errors import BadFile
from labctl.pacemaker import cibfile
from labctl.pacemaker.cibfile import streams, unpack
from labctl.pacemaker.report import open_report
from tests.rig.archives import tar, zipped
from tests.rig.cibs import cib, nodes
from tests.rig.errors import raises_code

CIB = cib(listed=nodes("east", "west")).encode()
LIVE = cib(listed=nodes("east", "west"), status='<node_state id="1"/>').encode()
INPUT = bz2.compress(LIVE)
CONF = b"totem {\n}\n"
SUMMER = datetime(2024, 7, 1, 12)  # noqa: DTZ001


def log(host, text="notice: State transition"):
    return f"Jul  1 12:00:00 {host} pacemaker-controld[7]: {text}\n".encode()


def under(directory, members):
    return {f"{directory}/{name}": content for name, content in members.items()}


def crm_report_node(host):
    return {
        "RUNNING": host.encode(),
        "cib.xml": CIB,
        "cib.xml.live": LIVE,
        "corosync.conf": CONF,
        "pacemaker.log.extract.txt": log(host),
        "cluster-log.txt": "pacemaker.log.extract.txt",
        "journal.log": b"-- No entries --\n",
        "analysis.txt": log(host, "excerpt"),
        "pengine/pe-input-3.bz2": INPUT,
    }


def sos(host):
    members = {
        "etc/corosync/corosync.conf": CONF,
        "etc/localtime": "/usr/share/zoneinfo/Europe/Berlin",
        "etc/logrotate.d/syslog": b"/var/log/messages",
        "proc/1/root": "../../../../..",
        "sos_commands/host/hostname": f"{host}.example.org\n".encode(),
        "sos_commands/logs/journalctl_--no-pager": log(host, "journal") * 2,
        "sos_commands/logs/journalctl_--no-pager_--boot": log(host, "journal"),
        "sos_commands/systemd/systemctl_status_--all": log(host, "excerpt"),
        "sos_strings/logs/var.log.messages.tailed": log(host, "syslog"),
        "var/log/messages": "../../sos_strings/logs/var.log.messages.tailed",
        "var/log/pacemaker/pacemaker.log-20240630.gz": gzip.compress(log(host, "rotated")),
        "var/log/own/ha.txt": log(host, "own"),
        "var/log/cron": b"Jul  1 12:00:00 host cron[1]: job\n",
        **under(f"sos_commands/pacemaker/crm_report/{host}.example.org", crm_report_node(host)),
    }
    return under(f"sosreport-{host}-2024-07-01-abcdefg", members)


CRM_REPORT = {**under("r/east", crm_report_node("east")), **under("r/west", crm_report_node("west"))}


@pytest.fixture
def save(tmp_path):
    def write(data, name="input"):
        (tmp_path / name).parent.mkdir(exist_ok=True, parents=True)
        (tmp_path / name).write_bytes(data)
        return tmp_path / name

    return write


def texts(node):
    contents = []
    for file in node.logs:
        with file.open() as stream:
            contents.append(stream.read())
    return sorted(contents)


def gaps(report):
    return {(gap.code.removeprefix("report."), gap.node) for gap in report.gaps}


@pytest.mark.parametrize("form", ["tar", "zip", "zstd", "directory", "zip of a tar"])
def test_a_crm_report_in_each_form(save, tmp_path, form):
    plain = {name: content for name, content in CRM_REPORT.items() if isinstance(content, bytes)}
    if form == "directory":
        for name, content in plain.items():
            save(content, f"input/{name}")
        (tmp_path / "input/r/east/messages").symlink_to(save(log("this host"), "outside"))
        os.mkfifo(tmp_path / "input/r/east/syslog")
    else:
        forms = {
            "tar": tar(CRM_REPORT),
            "zip": zipped(plain),
            "zstd": zstandard.compress(tar(CRM_REPORT, "w")),
            "zip of a tar": zipped({"r.tar.bz2": tar(CRM_REPORT)}),
        }
        save(forms[form])
    with open_report([tmp_path / "input"]) as report:
        assert ([node.name for node in report.nodes], report.gaps) == (["east", "west"], [])
        for node in report.nodes:
            assert texts(node) == [log(node.name)]
            assert node.cib.read_cib().root.find("status/node_state") is not None
            assert node.corosync_conf.read_text() == CONF.decode()
            saved = node.scheduler_input("/var/lib/pacemaker/pengine/pe-input-3.bz2")
            assert saved.read_cib().xml == cibfile.read(tmp_path / saved.name).xml


def test_crmshs_report_shares_files_at_its_top_and_has_the_local_time(save):
    members = {"r/corosync.conf": CONF, "r/ha-log.txt": log("east"), "r/events.txt": log("east", "excerpt")}
    for host in ("east", "west"):
        files = {
            "cib.xml": LIVE,
            "ha-log.txt": log(host),
            "messages": log(host),
            "corosync.conf": "../corosync.conf",
        }
        members |= under(f"r/{host}", files | {"time.txt": b"Time: Mon Jul  1 21:00:01 2024\n"})
    with open_report([save(tar(members, modified=SUMMER.replace(tzinfo=UTC).timestamp()))]) as report:
        assert [texts(node) for node in report.nodes] == [[log("east")], [log("west")]]
        assert report.node("WEST.example.org").corosync_conf.read_text() == CONF.decode()
        assert report.nodes[0].time_zone.utcoffset(SUMMER) == timedelta(hours=9)
        assert gaps(report) == {("no_scheduler_inputs", "")}


@pytest.mark.parametrize("is_collected", [False, True])
def test_sos_reports_of_two_nodes(save, is_collected):
    archives = {f"{host}.tar.xz": tar(sos(host), "w:xz") for host in ("east", "west")}
    if is_collected:
        archives = {"all.tar.gz": tar(under("sos-collector", archives), "w:gz")}
    with open_report([save(data, name) for name, data in archives.items()]) as report:
        assert [node.name for node in report.nodes] == ["east", "west"]
        west = report.node("west")
        expected = [
            log("west", "journal") * 2,
            log("west"),
            *(log("west", x) for x in ("syslog", "rotated", "own")),
        ]
        assert texts(west) == sorted(expected)
        assert (list(west.scheduler_inputs), bool(west.cib), bool(west.corosync_conf)) == (
            ["pe-input-3"],
            True,
            True,
        )
        assert west.time_zone.utcoffset(SUMMER) == timedelta(hours=2)
        assert gaps(report) == {("log_shortened", "east"), ("log_shortened", "west")}


def test_directories_that_are_named_after_the_nodes(save):
    members = {"cib.xml": CIB, "east/messages": log("east"), "west/var/log/syslog": log("west")}
    with open_report([save(tar(under("home/dev/outage", members)))]) as report:
        assert [texts(report.node(name)) for name in ("east", "west")] == [[log("east")], [log("west")]]


def test_a_missing_node_is_named(save):
    with open_report([save(tar(under("r/east", crm_report_node("east"))))]) as report:
        assert gaps(report) == {("missing_node", "west")}


@pytest.mark.parametrize(
    "data",
    [
        log("a", "서울"),
        gzip.compress(log("a", "서울")),
        zstandard.compress(log("a", "서울")),
        log("a", "서울").decode().encode("utf-16"),
        log("a", "서울").decode().encode("utf-8-sig"),
    ],
    ids=["plain", "gzip", "zstd", "utf-16", "bom"],
)
def test_plain_files_are_recognized_by_their_content(save, data):
    with open_report([save(data, "outage"), save(LIVE, "saved"), save(CONF, "conf")]) as report:
        (node,) = report.nodes
        assert (node.name, texts(node)) == ("", [log("a", "서울")])
        assert (node.cib.name[-5:], node.corosync_conf.name[-4:]) == ("saved", "conf")


def test_a_log_that_begins_with_the_zeros_of_a_crash_is_not_utf_16(save):
    with open_report([save(bytes(4096) + log("a"), "messages")]) as report:
        assert texts(report.nodes[0]) == [bytes(4096) + log("a")]


LONG = b"".join(log("east", random.Random(number).randbytes(20).hex()) for number in range(3000))  # noqa: S311


@pytest.mark.parametrize("mode", ["w", "w:gz", "w:xz"])
def test_a_truncated_archive_gives_its_beginning(save, mode):
    data = tar({"r/east/cib.xml": CIB, "r/east/messages": LONG, "r/west/messages": log("west")}, mode)
    with open_report([save(data[: len(data) // 2])]) as report:
        (text,) = texts(report.node("east"))
        assert LONG.startswith(text)
        assert len(text) > len(LONG) // 3
        assert {("truncated", ""), ("missing_node", "west")} <= gaps(report)


def test_an_archive_that_ends_between_two_members_is_truncated(save):
    with open_report([save(tar({"messages": log("a"), "syslog": log("b")}, "w")[:1024])]) as report:
        assert ("truncated", "") in gaps(report)


@pytest.mark.parametrize("compress", [gzip.compress, zstandard.compress])
def test_a_truncated_log_gives_its_beginning(save, compress):
    with open_report([save(compress(LONG)[:-1000], "pacemaker.log.1")]) as report:
        assert ("truncated", "") not in gaps(report)
        assert texts(report.nodes[0])[0].startswith(LONG[:100_000])
        assert ("truncated", "") in gaps(report)


def nested(depth):
    return tar({"inner.tar": nested(depth - 1)} if depth > 1 else {"messages": log("a")}, "w")


def header_of(size):
    member = tarfile.TarInfo("messages")
    member.size = size
    return gzip.compress(member.tobuf())


REFUSED = {
    "no report": (tar({"notes.txt": b"hello"}), "report.empty"),
    "binary journal": (b"LPKSHHRH" + bytes(500), "report.empty"),
    "cut before any file": (tar({"x.dot": LONG, "messages": log("a")}, "w:gz")[:5000], "cib.damaged"),
    "cut zip": (zipped({"messages": LONG})[:5000], "cib.damaged"),
    "member outside": (tar({"../messages": log("a")}), "cib.unsafe_archive"),
    "nested": (nested(unpack.MAX_NESTING + 1), "cib.too_deep"),
    "huge member": (header_of(streams.FREE_BYTES * 2), "cib.too_large"),
}


@pytest.mark.parametrize("case", REFUSED)
def test_a_refusal_names_its_cause_and_leaves_nothing(save, tmp_path, monkeypatch, case):
    data, code = REFUSED[case]
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    with raises_code(code, BadFile), open_report([save(data)]):
        pass
    assert [path.name for path in tmp_path.iterdir()] == ["input"]


def test_limits_of_members_and_expansion(save, monkeypatch):
    monkeypatch.setattr(unpack, "MAX_MEMBERS", len(CRM_REPORT) - 1)
    with raises_code("cib.too_large"), open_report([save(tar(CRM_REPORT))]):
        pass
    monkeypatch.setattr(streams, "FREE_BYTES", 0)
    with (
        open_report([save(tar({"syslog.bz2": bz2.compress(log("a") * 20_000)}, "w"))]) as report,
        raises_code("cib.too_large"),
    ):
        texts(report.nodes[0])


def test_a_full_disk_is_no_fault_of_the_report(save, monkeypatch):
    path, real = save(tar(CRM_REPORT)), io.open
    monkeypatch.setattr(
        io, "open", lambda file, mode, *rest: real(*(("/dev/full", "wb") if "x" in mode else (file, mode)))
    )
    with raises_code("host.disk_full"), open_report([path]):
        pass


@settings(max_examples=120)
@given(st.sampled_from(["w", "w:gz"]), st.integers(0, 30_000), st.integers(0, 600), st.binary(max_size=8))
def test_a_damaged_report_is_read_or_refused(tmp_path_factory, mode, position, length, inserted):
    data, path = tar(sos("east"), mode), tmp_path_factory.getbasetemp() / "damaged"
    position %= len(data)
    path.write_bytes(data[:position] + inserted + data[position + length :])
    try:
        with open_report([path]) as report:
            assert all(isinstance(text, bytes) for node in report.nodes for text in texts(node))
    except BadFile as error:
        assert error.fix  # noqa: PT017
