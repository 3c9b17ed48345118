"""CIB files as people send them."""

import bz2
import gzip
import lzma

import pytest
import zstandard
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.base.errors import BadFile
from labctl.pacemaker import cibfile
from labctl.pacemaker.cib.elements import milliseconds
from labctl.pacemaker.cibfile import document
from tests.rig.archives import tar, zipped
from tests.rig.errors import raises_code

CONFIGURATION = """<configuration>
  <crm_config/>
  <nodes><node id="1" uname="a" description="서울 &amp; 부산"/></nodes>
  <resources/><constraints/>
</configuration>"""
CIB = f'<cib validate-with="pacemaker-3.7" epoch="7">\n{CONFIGURATION}\n<status/>\n</cib>\n'
PLAIN = CIB.encode()


@pytest.fixture(scope="module")
def read(tmp_path_factory):
    path = tmp_path_factory.mktemp("cib") / "input"

    def read(data):
        path.write_bytes(data)
        return cibfile.read(path)

    return read


FORMS = {
    "plain": PLAIN,
    "bom": CIB.encode("utf-8-sig"),
    "crlf": CIB.replace("\n", "\r\n").encode(),
    "utf-16": CIB.encode("utf-16"),
    "utf-16 without a mark": CIB.encode("utf-16-le"),
    "utf-16 big-endian": CIB.encode("utf-16-be"),
    "utf-32": CIB.encode("utf-32"),
    "converted by an editor": f'<?xml version="1.0" encoding="UTF-8"?>\n{CIB}'.encode("utf-16"),
    "declared encoding": f'<?xml version="1.0" encoding="EUC-KR"?>\n{CIB}'.encode("euc-kr"),
    "bz2": bz2.compress(PLAIN),
    "gz": gzip.compress(PLAIN),
    "xz": lzma.compress(PLAIN),
    "zstd": zstandard.compress(PLAIN),
    "compressed twice": gzip.compress(bz2.compress(CIB.encode("utf-16"))),
    "prompts": b"[root@a ~]# pcs cluster cib\n" + PLAIN + b"[root@a ~]# exit\n",
    "coloured prompt": b"\x1b]0;root@a\x07\x1b[01;32mroot@a\x1b[0m# cibadmin -Q\r\n\x1b[?2004l\r" + PLAIN,
    "prompt in another encoding": "홈$ cat <cib file>\n".encode("cp949") + PLAIN + "홈$".encode("cp949"),
    "comment": b'<!-- was <cib epoch="1"> -->' + PLAIN,
    "tar": tar({"version.txt": b"1", "cib.xml": PLAIN}),
    "zip": zipped({"saved/cib.xml": PLAIN}),
}


@pytest.mark.parametrize("form", FORMS)
def test_every_form_gives_the_same_cib(read, form):
    found = read(FORMS[form])
    assert found.xml == read(PLAIN).xml
    assert found.root.find(".//node").get("description") == "서울 & 부산"
    assert (found.root.get("epoch"), found.root.get("validate-with")) == ("7", "pacemaker-3.7")


def test_a_configuration_section_becomes_a_cib(read):
    found = read(CONFIGURATION.encode())
    assert [child.tag for child in found.root] == ["configuration", "status"]
    assert found.root.get("validate-with") == cibfile.ASSUMED_SCHEMA


def test_a_backup_brings_its_corosync_conf(read):
    found = read(tar({"cib.xml": PLAIN, "corosync.conf": b"totem {\r\n}\r\n", "corosync_authkey": b"k"}))
    assert found.corosync_conf == "totem {\n}\n"


REFUSED = {
    "empty": (b"", "cib.not_a_cib"),
    "binary": (bytes(range(256)), "cib.not_a_cib"),
    "rich text": (rb"{\rtf1 " + PLAIN, "cib.not_a_cib"),
    "crm_mon": (b"<pacemaker-result><nodes/></pacemaker-result>", "cib.not_a_cib"),
    "no configuration": (b"<cib><status/></cib>", "cib.not_a_cib"),
    "cut": (PLAIN[:-20], "cib.truncated"),
    "cut archive": (bz2.compress(PLAIN)[:-20], "cib.damaged"),
    "pager": (PLAIN.replace(b"<resources/>", b"<resou--More-- /rces/>"), "cib.malformed"),
    "undeclared encoding": (CIB.encode("cp949"), "cib.encoding"),
    "doctype": (b'<!DOCTYPE cib [<!ENTITY a "b">]>' + PLAIN, "cib.entities"),
    "doctype in utf-16": (f'<!DOCTYPE cib SYSTEM "x.dtd">{CIB}'.encode("utf-16"), "cib.entities"),
    "entity": (PLAIN.replace(b"&amp;", b"&secret;"), "cib.entities"),
    "two": (PLAIN + PLAIN, "cib.several"),
    "two clusters": (tar({"a/cib.xml": PLAIN, "b/cib.xml": PLAIN.replace(b'"a"', b'"b"')}), "cib.several"),
    "cut backup": (tar({"cib.xml": PLAIN, "corosync.conf": bytes(2000)}, "w")[:2000], "cib.damaged"),
    "cut zstd": (zstandard.compress(PLAIN)[:-3], "cib.damaged"),
    "crmsh's text without a converter": (b"primitive a Dummy\n", "cib.not_a_cib"),
    "none in an archive": (tar({"cib.xml": "other"}), "cib.not_in_archive"),
    "parent": (tar({"cib.xml": PLAIN, "a/../../x": b""}), "cib.unsafe_archive"),
    "absolute": (tar({"/x": b"", "cib.xml": PLAIN}), "cib.unsafe_archive"),
    "link": (tar({"cib.xml": PLAIN, "a/x": "../../x"}), "cib.unsafe_archive"),
    "parent in a zip": (zipped({"cib.xml": PLAIN, "..\\x": b""}), "cib.unsafe_archive"),
    "deep": (b"<cib>" + b"<a>" * document.MAX_DEPTH, "cib.too_deep"),
    "many elements": (b"<cib>" + b"<a/>" * document.MAX_ELEMENTS, "cib.too_large"),
    "expands": (gzip.compress(b" " * 2**20) * 33, "cib.too_large"),
}


@pytest.mark.parametrize("case", REFUSED)
def test_bad_input_is_refused_with_its_cause(read, case):
    data, code = REFUSED[case]
    with raises_code(code, BadFile) as caught:
        read(data)
    assert caught.value.fix


def test_an_error_has_the_line_number_of_the_file(read):
    with raises_code("cib.malformed") as caught:
        read(b"$ one\n$ two\n" + PLAIN.replace(b"<crm_config/>", b"<crm_config a/>"))
    assert caught.value.message.values["line"] == 5


@pytest.mark.parametrize(("name", "code"), [("missing", "cib.unreadable"), (".", "cib.not_in_archive")])
def test_a_path_that_is_no_file(tmp_path, name, code):
    with raises_code(code):
        cibfile.read(tmp_path / name)


def version(epoch, status="", *, node="a"):
    text = CIB.replace('epoch="7"', f'epoch="{epoch}"').replace('uname="a"', f'uname="{node}"')
    return text.replace("<status/>", f"<status>{status}</status>").encode()


def test_equal_cibs_of_a_report_are_one(read):
    members = {"r/a/cib.xml": PLAIN, "r/b/cib.xml": PLAIN, "r/corosync.conf": b"totem {}", "r/a/x": "/etc/x"}
    cib = read(tar({**members, "r/a/corosync.conf": "../corosync.conf"}))
    assert (cib.xml, cib.corosync_conf, cib.notes) == (read(PLAIN).xml, "totem {}", ())


def test_the_newest_cib_with_a_status_is_chosen_and_a_difference_is_noted(read):
    old = version(9, '<node_state id="old"/>').replace(
        b"<resources/>", b'<resources><group id="g"/></resources>'
    )
    members = {
        "a/cib.xml.live": old,
        "b/cib.xml": version(10),
        "b/cib.xml.live": version(10, "<node_state/>"),
    }
    cib = read(tar({**members, "a/corosync.conf": b"a", "b/corosync.conf": b"b", "c/cib.xml": b""}))
    assert (cib.root.get("epoch"), len(cib.root.find("status")), cib.corosync_conf) == ("10", 1, "b")
    assert ["a/cib.xml.live" in cib.notes[0], "c/cib.xml" in cib.notes[1]] == [True, True]


def test_without_a_cib_the_newest_scheduler_input_serves(read):
    cib = read(tar({f"a/pengine/pe-input-{number}.bz2": bz2.compress(version(number)) for number in (10, 9)}))
    assert (cib.root.get("epoch"), len(cib.notes)) == ("10", 1)


def test_a_truncated_report_gives_what_it_has_and_says_so(read):
    cib = read(tar({"r/a/cib.xml": PLAIN, "r/a/messages": bytes(9000)}, "w")[:5000])
    assert (cib.root.get("epoch"), len(cib.notes)) == ("7", 1)


def test_a_path_continues_inside_archives(tmp_path):
    inner = {"n/pe-input-1.bz2": bz2.compress(version(1)), "n/cib.xml": PLAIN, "corosync.conf": b"conf"}
    inner["n/corosync.conf"] = "../corosync.conf"
    (tmp_path / "all.zip").write_bytes(zipped({"n.tar.xz": tar(inner, "w:xz")}))
    cib = cibfile.read(tmp_path / "all.zip/n.tar.xz/n/pe-input-1.bz2")
    assert (cib.root.get("epoch"), cib.corosync_conf) == ("1", "conf")
    assert cibfile.read_text(tmp_path / "all.zip/n.tar.xz/n/corosync.conf") == "conf"
    with raises_code("cib.not_in_archive"):
        cibfile.read(tmp_path / "all.zip/n.tar.xz/n/pe-input-2.bz2")


@settings(max_examples=150)
@given(
    st.sampled_from([*FORMS.values(), tar({"cib.xml": PLAIN}, "w")]),
    st.integers(0, 700),
    st.integers(0, 8),
    st.binary(max_size=8),
)
def test_a_damaged_file_is_read_or_refused(read, data, position, length, inserted):
    position %= len(data)
    try:
        found = read(data[:position] + inserted + data[position + length :])
    except BadFile as error:
        assert error.code.startswith("cib.")  # noqa: PT017
    else:
        assert found.xml.encode()


def test_durations_are_read_as_pacemaker_reads_them():
    assert set(map(milliseconds, ["7200", " 7200 sec", "120min", "2hr", "7200000MS", "PT1H60M"])) == {
        7_200_000
    }
    assert set(map(milliseconds, ["", "soon", "-1", "1d", "P1Y"])) == {None}
