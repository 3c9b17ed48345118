"""The evidence of a failure. The node's script runs on this host, on files in a temporary directory."""

import base64
import bz2
import gzip
import hashlib
import json
import lzma
import os
import zlib
from pathlib import Path

import pytest

from labctl import Context, Lab, __version__
from labctl.api import evidence, provenance
from labctl.api.evidence_masking import MAX_UNPACKED_BYTES
from labctl.api.why_report import why_report
from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.guest.scripts import collect_files
from labctl.lab import resolved
from labctl.labfile.workload import Workload
from labctl.nodes import fault_history
from labctl.nodes.cluster import secrets
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.report import open_report
from tests.rig import cluster_logs as logs
from tests.rig.cibs import cib, pairs, primitive
from tests.rig.cluster_logs import answer_lines
from tests.rig.errors import raises_code

CIB = b"""<cib validate-with="pacemaker-3.0" epoch="1"><configuration>
<nodes><node id="1" uname="node1"/></nodes>
<resources><primitive id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="a">
<nvpair id="p" name="password" value="hunter2"/><nvpair id="i" name="ip" value="10.0.0.1"/>
</instance_attributes></primitive></resources></configuration><status/></cib>"""
FILES = {
    "/etc/hostname": b"node1\n",
    "/var/log/journal.log": b"2026-03-03T12:00:00.000000+0000 node1 corosync[7]: started\n",
    "/etc/corosync/corosync.conf": b"totem {\n}\n",
    collect_files.CIB: CIB,
    f"{collect_files.INPUTS}/pe-input-1.bz2": bz2.compress(CIB),
}


def output(files):
    return "".join(
        json.dumps({"path": path, "data": base64.b64encode(zlib.compress(data)).decode(), "cut": False})
        + "\n"
        for path, data in files.items()
    )


@pytest.fixture
def running_lab(running_lab):
    running_lab.script(["sh", "-c", provenance.LIST_INSTALLED], RunResult((), 0, "", ""))
    return running_lab


@pytest.fixture
def lab(running_lab):
    running_lab.script(["python3", "-IS", "-c"], RunResult((), 0, output(FILES), ""))
    return Lab("x")


def test_it_is_private_and_is_read_as_a_report(lab, tmp_path):
    directory = Path(evidence.save_evidence(lab, tmp_path / "new", name="test_a[../b c]").directory)
    assert directory.parent == tmp_path / "new"
    assert [path for path in (directory, *directory.rglob("*")) if path.stat().st_mode & 0o077] == []
    with open_report([directory]) as report:
        [node] = report.nodes  # the fake's nodes all call themselves node1
        assert node.name == "node1"
        assert all((node.logs, node.cib, node.corosync_conf, node.scheduler_inputs))
    assert evidence.save_evidence(lab, tmp_path / "new", name="test_a[../b c]").directory != str(directory)


def test_it_has_the_versions_and_the_lab_file(lab, running_lab, tmp_path):
    running_lab.script(["sh", "-c", provenance.LIST_INSTALLED], RunResult((), 0, "etcd 3.4\n", ""))
    directory = Path(evidence.save_evidence(lab, tmp_path).directory)
    assert (directory / "node1/packages.txt").read_text() == "etcd 3.4\n"
    assert __version__ in (directory / "labctl/version.txt").read_text()
    assert "services:" in (directory / "lab-files/1-compose.yaml").read_text()


@pytest.mark.parametrize("has_pacemaker", [True, False])
def test_why_begins_with_the_last_injected_fault(lab, running_lab, tmp_path, has_pacemaker):
    noon = 1772539200.0
    boot = b"2026-03-03T12:00:09.000000+0000 node1 dbus-daemon[7]: Failed to set fd limit to 65536\n"
    if not has_pacemaker:
        running_lab.script(
            ["python3", "-IS", "-c"], RunResult((), 0, output({f"/{evidence.JOURNAL}": boot}), "")
        )
    for event in (
        LogEvent(noon - 60, "fault", "freeze-1", task="freeze node2"),
        LogEvent(noon + 1, "fault", "power-off-1", task="power-off node1"),
        LogEvent(noon + 8, "healed", "power-off-1"),
        LogEvent(1e300, "fault", "damaged"),
        LogEvent("noon", "fault", "damaged"),
    ):
        fault_history.append(lab.paths, event)
    overview = why_report(Context(), [evidence.save_evidence(lab, tmp_path).directory])
    first, *others = answer_lines(overview)
    assert overview.injected.held == 7
    assert "12:00:01 +0000 power-off node1" in first
    assert "dbus" not in " ".join(others)
    assert has_pacemaker or "crm_report" not in " ".join(others)


def test_why_ranks_the_incident_of_the_injected_fault_above_an_older_and_worse_one(tmp_path):
    entries = [(0, "node2", logs.lost("node1"), logs.to_fence("node1")), (900, "node2", logs.lost("node3"))]
    (tmp_path / "messages").write_text(logs.log_text(*logs.running("node1", "node2", "node3"), *entries))
    assert [incident.rank for incident in why_report(Context(), [tmp_path]).incidents] == [1, 2]
    fault = LogEvent(logs.START + 895, "fault", "power-off-1", task="power-off node3")
    (tmp_path / "faults.jsonl").write_text(fault_history.line_of(fault))
    assert [incident.rank for incident in why_report(Context(), [tmp_path]).incidents] == [2, 1]


def saved_files(running_lab, tmp_path, files, **options):
    """The files of node1 in the evidence by their paths in the node, and the notes on that node."""
    running_lab.script(["python3", "-IS", "-c"], RunResult((), 0, output(files), ""))
    saved = evidence.save_evidence(Lab("x"), tmp_path / "saved", **options)
    node = Path(saved.directory, "node1")
    contents = {f"/{file.relative_to(node)}": file.read_bytes() for file in node.rglob("*") if file.is_file()}
    return contents, [note for note in saved.incomplete if note.startswith("node1: ")]


def test_the_passwords_of_the_whole_cib_are_masked_in_every_file(running_lab, tmp_path):
    def attributes(**values):
        return pairs("instance_attributes", next(iter(values)), **values)

    history = '<lrm><lrm_rsc_op id="o" exit-reason="hunter2 was refused"/></lrm>'
    transient = attributes(
        **{"vault_token": "Aster0815", "master-token": "1000", "fail-count-secret#stop_0": "1"}
    )
    whole = cib(
        primitive("bmc", pw="hunter2", ip="10.0.0.1", dsn="pg://app:Poppy77@db"),
        f'<node id="1" uname="node1">{attributes(bmc_pw="Lilac1234")}</node>',
        properties={"api_key": "Peony5555"},
        status=f"<node_state><transient_attributes>{transient}</transient_attributes>{history}</node_state>",
    )
    words = "hunter2 Lilac1234 Peony5555 Aster0815 Poppy77 formerly of-the-caller"
    older = f"{collect_files.INPUTS}/pe-input-1.bz2"
    files = {
        collect_files.CIB: whole.encode(),
        older: bz2.compress(whole.replace("Peony5555", "formerly").encode()),
        "/var/log/journal.log": f"shop: tried {words}\n".encode(),
    }
    contents, notes = saved_files(running_lab, tmp_path, files, passwords=["of-the-caller"])
    assert (contents["/var/log/journal.log"], notes) == (b"shop: tried" + b" REMOVED" * 7 + b"\n", [])
    for text in (contents[collect_files.CIB], bz2.decompress(contents[older])):
        assert [secret for secret in words.split() if secret.encode() in text] == []
        values = {pair.get("value") for pair in parse_xml(text.decode()).iter("nvpair")}
        assert values == {"REMOVED", "10.0.0.1", "pg://REMOVED@db", "1000", "1"}


def test_the_labs_own_passwords_and_keys_are_masked(running_lab, tmp_path):
    paths = Lab("x").paths
    record = resolved.load(paths)
    fencing = record.lab.fencing.model_copy(update={"password": "bmc-word"})
    workload = Workload(healthy="PGPASSWORD=db-word psql -c 'select 1'")
    described = record.lab.model_copy(update={"fencing": fencing, "workload": workload})
    resolved.save(paths, record.model_copy(update={"lab": described}))
    token = secrets.load_or_make(paths.secrets, "x").pcs_token
    line = f"centos got bmc-word, db-word and {token}\n"
    paths.logs.mkdir(exist_ok=True)
    (paths.logs / "labd.log").write_text(line)
    contents, _ = saved_files(running_lab, tmp_path, {"/a.log": line.encode()})
    [own_log] = tmp_path.glob("saved/*/labctl/labd.log")
    assert contents["/a.log"] == own_log.read_bytes() == b"centos got REMOVED, REMOVED and REMOVED\n"


@pytest.mark.parametrize(
    ("pack", "unpack"),
    [
        (lambda text: text.encode("euc_kr"), lambda data: data.decode("euc_kr")),
        (lambda text: text.encode("utf_16"), lambda data: data.decode("utf_16")),
        *(
            (
                lambda text, m=module: m.compress(text.encode()),
                lambda data, m=module: m.decompress(data).decode(),
            )
            for module in (gzip, bz2, lzma)
        ),
    ],
)
def test_a_collected_file_keeps_its_encoding_and_compression(running_lab, tmp_path, pack, unpack):
    contents, _ = saved_files(
        running_lab, tmp_path, {"/a.log.1": pack("접속 실패: password=hunter2 port=1\n")}
    )
    assert unpack(contents["/a.log.1"]) == "접속 실패: password=REMOVED port=1\n"


def test_a_binary_file_keeps_its_layout(running_lab, tmp_path):
    noise = hashlib.shake_256().digest(5000)
    files = {"/core": noise + b"\0PGPASSWORD=hunter2\0" + noise}
    assert saved_files(running_lab, tmp_path, files)[0] == {
        "/core": noise + b"\0PGPASSWORD=*******\0" + noise
    }


def test_a_file_that_cannot_be_masked_or_is_outside_is_left_out_and_named(running_lab, tmp_path):
    left_out = {
        "/a/../../b": b"",
        f"{collect_files.INPUTS}/pe-input-2.bz2": b"\0\0",
        "/cut.gz": gzip.compress(b"password=hunter2")[:-4],
        "/bomb.gz": gzip.compress(bytes(MAX_UNPACKED_BYTES + 1), 1),
        "/logs.zip": b"PK\x03\x04",
        "/etc/corosync/authkey": b"random",
    }
    contents, notes = saved_files(running_lab, tmp_path, left_out | {"/good": b"x"})
    assert contents == {"/good": b"x"}
    assert [path for path in left_out if not any(path in note for note in notes)] == []


def test_a_collected_cib_file_does_not_replace_the_running_cib():
    contents, _ = evidence.unpack_files(output(FILES) + output({collect_files.CIB: b"<cib/>"}))
    assert contents[collect_files.CIB[1:]] == CIB


def test_named_files_share_their_limit(tmp_path, capsys):
    (tmp_path / "small.log").write_bytes(b"s" * 100)
    (tmp_path / "large.log").write_bytes(b"password=" + b"l" * 5000 + b"\nend")
    os.mkfifo(tmp_path / "pipe")
    collect_files.send_named_files([str(tmp_path), f"{tmp_path}/*.log", "/no/such/file"], 1000)
    contents, notes = evidence.unpack_files(capsys.readouterr().out)
    assert {Path(path).name: content for path, content in contents.items()} == {
        "small.log": b"s" * 100,
        "large.log": b"end",  # without the line that lost its beginning
    }
    assert [note.partition(":")[0] for note in notes] == ["/no/such/file", f"{tmp_path}/large.log"]


def test_a_node_that_is_off_is_named(lab, running_lab, tmp_path):
    running_lab.power_off("node2")
    saved = evidence.save_evidence(lab, tmp_path)
    assert [note.partition(":")[0] for note in saved.incomplete] == ["node2"]
    assert "node2" in Path(saved.directory, "incomplete.txt").read_text()


def test_bad_paths_are_errors(lab, tmp_path):
    with raises_code("evidence.relative_path"):
        evidence.save_evidence(lab, tmp_path, collect=["postgresql.log"])
    (tmp_path / "file").touch()
    with pytest.raises(LabError, match="Cannot write"):
        evidence.save_evidence(lab, tmp_path / "file" / "below")
