"""Scripts and pasted sessions, up to the steps that pcs or crmsh gets. tests/lab/audit has the tools."""

import contextlib

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.base.errors import BadFile
from labctl.pacemaker.cibfile import parse, pcs_stand_ins, pcs_versions
from labctl.pacemaker.cibfile.crm_text import CrmSession, is_crm_text
from labctl.pacemaker.cibfile.encoding import decode
from labctl.pacemaker.cibfile.pcs_syntax import PcsCall
from labctl.pacemaker.cibfile.pcs_text import PcsScript, is_pcs_text
from tests.rig.errors import raises_code
from tests.rig.spellings import SmallDesign

CONF = "nodelist {\nnode {\nname: oak\nnodeid: 4\n}\nnode {\nring0_addr: elm\n}\n}\n"
CREATE = 'pcs resource create app Dummy fake="a b" --group site'


def calls(text):
    return [step.action.get("old") for step in PcsScript(text, "input", CONF).steps]


def refused_lines(reader, text):
    with raises_code("cib.not_applied", BadFile) as caught:
        reader(text, "input")
    return [entry.values["line"] for entry in caught.value.details.parts]


PROMPTS = (
    "# ",
    "$ sudo ",
    "[root@oak ~]# ",
    "root@oak:/etc# ",
    "oak:~ # ",
    "oak# ",
    "me@oak ~ % sudo -i ",
    " 12  ",
)
SAME = [
    *(f"{prompt}pcs status\nCluster name: x\n{prompt}{CREATE}\nAssumed agent name\n" for prompt in PROMPTS),
    f"#!/bin/sh\nset -e\ndnf install pcs\n# pcs resource delete app\n/usr/sbin/{CREATE} --wait=9 || exit 1\n",
    f"Then it's time for this:\n```sh\n{CREATE} # the service\n```\n",
    f"pcs cluster start --all && {CREATE} >/dev/null 2>&1; echo pcs resource delete app",
    f"if true; then\n  sleep 1\nfi\n{CREATE}",
    f"$ pcs resource delete app\nError: no such resource\n$ {CREATE}",
    '$ pcs resource create app \\  \n> Dummy fake="a b" --group site',
    "pcs\u00a0resource create app Dummy fake=\u201ca b\u201d \u2013group site",
    'PCS="pcs resource"\nexport V="a b"\n$PCS create ${NAME:-app} Dummy fake="$V" group site --future',
    f"\x1b[?2004h[root@oak ~]# {CREATE}xy\b\x1b[K\b \b\r\n\x1b[?2004l\r",
]


@pytest.mark.parametrize("text", SAME)
def test_every_form_gives_the_same_call(text):
    text = decode(text.encode("utf-16"))
    assert (is_pcs_text(text), is_crm_text(text)) == (True, False)
    words = ["resource", "create", "app", "Dummy", "fake=a b"]
    assert calls(text) == [["-f", "cib.xml", "--group=site", "--force", "--", *words]]


@pytest.mark.parametrize("seed", range(30))
def test_equivalent_spellings_give_pcs_the_same_calls(seed):
    design = SmallDesign.generated(seed)
    assert calls(decode(design.session(seed).encode())) == calls(design.script())


def test_loops_over_literal_words_are_unrolled():
    text = 'N="1 2"\nfor a in x y; do\n for b in $N\n do pcs resource enable $a$b; done\ndone\n'
    text += "pcs resource enable z"
    assert [call[-1] for call in calls(text)] == ["x1", "x2", "y1", "y2", "z"]


@pytest.mark.parametrize(
    "line",
    [
        "pcs resource create $UNSET Dummy",
        "pcs resource update app fake=$(hostname -s)",
        'pcs resource update app fake="`hostname`"',
        "pcs resource update app fake='open",
        "pcs resource update app\n   op monitor interval=5",
        "$ pcs resource update app fake=lo\nng",
        "pcs resource config app || pcs resource delete app",
        "test -e x && pcs resource delete app",
        "if test -e x; then pcs resource delete app; fi",
        "if pcs resource delete app; then echo; fi",
        "remove() { pcs resource delete app; }",
        "for n in $(seq 3); do pcs resource delete app; done",
        "test -e x && V=1; pcs resource update app fake=$V",
        "OUT=$(pcs resource delete app)",
        'echo "$(pcs resource delete app)"',
        "(pcs resource delete app)",
        "ssh oak 'pcs resource delete app'",
        "echo app | xargs pcs resource delete",
        "$PCS resource delete app",
        "crm resource stop app",
        "crm_attribute -n stonith-enabled -v false",
        "cibadmin --replace -x other.xml",
        "pcs cluster cib-push other.xml",
        "pcs cluster edit",
        "pcs cluster destroy",
        "pcs resource move app",
        "pcs resource relocate run",
        "pcs config checkpoint restore 3",
        "pcs -f draft resource delete app\npcs resource disable app",
    ],
)
def test_a_change_that_cannot_be_applied_is_named(line):
    assert refused_lines(PcsScript, f"{CREATE}\n\n{line}\n") == [3]


def test_a_refusal_shows_no_value():
    with raises_code("cib.not_applied") as caught:
        calls("pcs stonith create pdu fence_apc password=hidden ip=$UNSET")
    assert "hidden" not in caught.value.details


def test_nodes_come_from_the_setup_or_the_corosync_conf():
    setup = "pcs cluster setup forest ash addr=192.0.2.1 fir totem token=9000\npcs cluster node add yew"
    assert list(PcsScript(setup, "input", CONF).nodes) == ["ash", "fir", "yew"]
    assert PcsScript(CREATE, "input", CONF).nodes == {"oak": "4", "elm": "2"}


def test_nested_loops_are_limited():
    with raises_code("cib.too_large"):
        calls("for a in 1 2 3 4 5 6 7 8 9; do\n" * 7 + "true\n" + "done\n" * 7)


@pytest.mark.parametrize(
    ("option", "expected"),
    [("", "promotable a=1 meta notify=true"), ("--future", "promotable a=1 notify=true")],
)
def test_meta_after_a_clone_is_the_clones_only_with_future(option, expected):
    script = PcsScript(f"pcs resource create db Dummy promotable a=1 meta notify=true {option}", "input")
    assert " ".join(script.steps[0].action["old"]).endswith(f"Dummy {expected}")
    assert bool(script.report.notes()) == (not option)


@pytest.mark.parametrize(("promotable", "roles"), [("true", ["Promoted"]), ("false", [])])
def test_a_missing_agent_gets_a_monitor_of_the_promoted_role_only_if_it_has_that_role(promotable, roles):
    text = f"""<configuration><resources><clone id="db-clone">
      <meta_attributes id="meta"><nvpair id="pair" name="promotable" value="{promotable}"/></meta_attributes>
      <primitive id="db" class="ocf" provider="site" type="db"><operations/></primitive>
    </clone></resources></configuration>"""
    root = parse(text.encode(), "input").root
    call = PcsCall.parse(["resource", "create", "db", "ocf:site:db", "clone", f"promotable={promotable}"])
    pcs_stand_ins.add_promoted_monitors(root, ["ocf:site:db"], [call])
    assert [operation.get("role") for operation in root.iter("op")] == roles


def test_a_colocation_of_pcs_0_9_needs_no_keyword():
    call = PcsCall.parse(["constraint", "colocation", "add", "web", "vip", "INFINITY"])
    assert pcs_versions.arguments(call, is_new=False)[4:] == ["web", "with", "vip", "INFINITY"]


def test_a_resource_may_be_called_master():
    call = PcsCall.parse(["constraint", "colocation", "add", "master", "with", "master", "db", "-5"])
    assert pcs_versions.arguments(call, is_new=True)[4:] == ["master", "with", "Promoted", "db", "score=-5"]


@pytest.mark.parametrize(
    "text",
    [
        "primitive a Dummy \\\n  meta x=1\ngroup g a",
        "# crm configure load update this.crm\nprimitive a Dummy meta x=1\ngroup g a",
        "east:~ # crm configure show\nprimitive a Dummy \\\n  meta x=1\ngroup g a\neast:~ # ",
        "$ sudo crm configure primitive a Dummy \\\n  meta x=1\n[root@a ~]# crm -F conf group g a",
        "configure\ncrm(live/a)configure# primitive a Dummy \\\n  meta x=1\n  group g a\ncommit\nquit",
        "X=1\ncrm configure <<END\nprimitive a Dummy meta x=$X\ngroup g a\ncommit\nEND\nsleep 1",
        "cat >f <<'END'\nprimitive a Dummy meta x=1\ngroup g a\nEND\ncrm configure load update f",
        "sleep 1\ncrm configure primitive a Dummy meta x=1\nfor g in g; do\ncrm configure group $g a\ndone",
        "crm(live)# cib new s\ncrm(s)# configure primitive a Dummy meta x=1\ngroup g a\ncrm(s)# cib commit s",
    ],
)
def test_crmshs_statements_are_found(text):
    assert is_crm_text(text)
    loaded = [
        " ".join(line.split()) for step in CrmSession(text, "input").steps for line in step.action["load"]
    ]
    assert loaded == ["primitive a Dummy meta x=1", "group g a"]


@pytest.mark.parametrize(
    "line",
    [
        "crm(live)configure# edit a",
        "crm(live)configure# refresh",
        "crm(live)configure# filter 'sed s/a/b/'",
        "crm(live)configure# primitve b Dummy",
        "crm(live)configure# primitive b Dummy\n  op monitor interval=5",
        "crm(live)# cib new draft",
        "$ crm configure load update other.crm",
        "# crm configure load update other.crm",
        "$ crm configure < other.crm",
        "$ crm configure delete $UNSET",
        "$ crm node standby",
        "cat >>more.crm <<END\ngroup g a\nEND",
        "ssh oak crm configure <<END\ngroup g a\nEND",
        "stop a",
        "$ pcs resource delete a",
        "if test -e x; then crm configure delete a; fi",
    ],
)
def test_a_crmsh_command_that_cannot_be_applied_is_named(line):
    assert refused_lines(CrmSession, f"$ crm configure primitive a Dummy\n{line}") == [2]


WORDS = (
    "pcs crm configure resource constraint colocation location add rule create cluster setup cib cib-push "
    "node "
    "stonith level master clone op load -f a a=b for in do done if fi ; && ' \" \\ $a <<E E # { } '' > cp cat"
)


@settings(max_examples=200)
@given(st.lists(st.sampled_from([*WORDS.split(), "\n", "\npcs", "\npcs resource", "\ncrm"]), max_size=12))
def test_any_text_is_read_or_refused(words):
    for reader in (PcsScript, CrmSession):
        with contextlib.suppress(BadFile):
            reader(" ".join(words), "input")
