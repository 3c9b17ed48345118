"""The syntax of corosync.conf. The expected readings are those of corosync's exec/coroparse.c."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.labfile.load import load_lab
from labctl.labfile.twin import corosync as twin
from labctl.labfile.twin.report import TwinReport
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.pacemaker.corosync_conf import NodelistEntry, parse_corosync_conf, section
from labctl.pacemaker.membership import Membership

WORDS = st.text("ab0_", min_size=1, max_size=4)
VALUES = st.dictionaries(WORDS, st.text("a1:#}./ ", max_size=6).map(str.strip), max_size=3)


@pytest.mark.parametrize(
    "text",
    [
        "totem {\ncluster_name: a\n}",
        "totem{\r\n\tcluster_name:a \r\n}\r\n",
        "totem: {\ncluster_name : a\n}",
        "totem {\ncluster_name: b\ncluster_name: a\n}",
        "totem {\ncluster_name: b\n}\ntotem {\ncluster_name: a\n}",
        "totem {\ncluster_name: a\n}\ntotem {\nversion: 2\n}",
        "totem {\ncluster_name: a\n  # cluster_name: b {\n}",
        "totem {\ncluster_name: a\n# a page\fcluster_name: b\n}",
        "totem {\ncluster_name: a\ninterface {\ncluster_name: b\n}\n}",
        "compatibility: whitetank\nstray text\ntotem {\ncluster_name: a\n} # totem",
    ],
)
def test_a_lab_and_a_twin_read_the_same_name(text):
    assert Membership(conf=text).cluster_name == twin.read(text, TwinReport()).name == "a"


@pytest.mark.parametrize("text", ["a {\n", "a {\n}\n}", "}\na {", "a {\nexec_x: awk '{print}'\n}", "a { }"])
def test_braces_that_do_not_match(text):
    assert not parse_corosync_conf(text).is_complete


def test_the_nodelist_of_an_incomplete_file_is_still_known():
    node = "node {\nring1_addr: fd00::1\nring0_addr: a\nringx_addr: b\nnodeid: 4294967296\nquorum_votes: 0\n}"
    assert Membership(conf=f"nodelist {{\n{node}").nodelist == (NodelistEntry("", 0, ("a", "fd00::1"), 0),)


def test_a_section_in_a_comment_does_not_exist():
    assert not parse_corosync_conf("quorum {\n# device {\n# }\n}").has("quorum.device")
    assert parse_corosync_conf("quorum {\ndevice{\n}\n}").has("quorum.device")


@settings(max_examples=30)
@given(VALUES, st.lists(st.tuples(WORDS, VALUES), max_size=3))
def test_what_is_written_is_read(values, children):
    conf = parse_corosync_conf(section("top", values.items(), [section(n, v.items()) for n, v in children]))
    assert conf.is_complete
    assert conf.sections == (*((f"top.{name}", content) for name, content in children), ("top", values))


def test_the_layout_is_that_of_running_labs():
    """`up` does not change a file that differs from the one it would have written."""
    lab = load_lab("x", nodes=2, environment={})
    text = corosync_conf(lab, cluster_uuid="u", logfile="/l", legacy=True)
    current = text.replace("cluster_uuid: u\n", "cluster_uuid: u\n    seqno_unchanged_const: 3\n")
    assert corosync_conf(lab, cluster_uuid="u", logfile="/l") == current
    assert "    cluster_uuid: u\n\n    interface {\n        linknumber: 0\n" in text
    assert "    }\n}\n\nnodelist {\n    node {\n        ring0_addr: " in text
    assert "        nodeid: 1\n    }\n\n    node {\n" in text
    assert text.endswith("    timestamp: on\n}\n")
