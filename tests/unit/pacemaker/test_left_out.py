"""A reader of pcs or crmsh text applies, refuses or names everything that may shape the cluster."""

import pytest

from labctl.base.errors import BadFile
from labctl.pacemaker.cib.policy import fence_targets
from labctl.pacemaker.cibfile.crm_text import CrmSession
from labctl.pacemaker.cibfile.pcs_text import PcsScript
from tests.rig.errors import raises_code
from tests.rig.misspellings import CRMSH_LISTING, PCS_SESSION, misspellings

PCS = "pcs resource create web Dummy\n"
CRM = "crm configure primitive web Dummy\n"
FILE = "cat >a.crm <<END\nlocation pin web inf: oak\nEND\n"
QUORUM = "cat >/etc/corosync/corosync.conf <<END\nquorum {\n  provider: corosync_votequorum\n}\nEND\n"
LISTING = "$ pcs resource config\n Resource: {} (class=ocf provider=heartbeat type=Dummy)\n"


@pytest.mark.parametrize(
    ("reader", "text", "lines"),
    [
        (PcsScript, PCS + "./more.sh", [2]),
        (PcsScript, PCS + "psc -f cib stonith level add 1 oak pdu", [2]),
        (PcsScript, f"# {PCS}# pcs nod standby oak", [2]),
        (PcsScript, f"# {PCS}# pcs constraint location web avoids oak\npcs status", [1, 2]),
        (PcsScript, f"pcs cluster setup shop oak elm\n{PCS}{QUORUM}", [4]),
        (PcsScript, f"$ {PCS}{LISTING.format('db')}", [3]),
        (CrmSession, CRM + FILE, [2]),
        (CrmSession, CRM + FILE + FILE + "crm configure load update a.crm", [2]),
        (CrmSession, CRM + "cat >later <<END\ncrm resource stop web\nEND", [2]),
        (CrmSession, CRM + QUORUM, [3]),
        # These are understood, or cannot change the cluster.
        (PcsScript, f"{PCS}# pcs constraint location web avoids oak\nrm -f cib\nps aux\npvs -a", []),
        (PcsScript, f"$ pcs cluster setup shop oak elm\n$ {PCS}$ cat corosync.conf\nquorum {{\n}}", []),
        (PcsScript, f"$ {PCS}{LISTING.format('web')}", []),
        (CrmSession, CRM + FILE + "crm configure load update a.crm", []),
        (CrmSession, CRM + "cat >index.html <<END\nHello\nEND", []),
    ],
)
def test_what_may_change_the_cluster_and_is_not_applied_is_left_out(reader, text, lines):
    assert sorted(reader(text, "input").report.left_out) == lines


@pytest.mark.parametrize(("reader", "text"), [(PcsScript, PCS), (CrmSession, CRM)])
def test_a_given_corosync_conf_stands_for_the_one_in_the_text(reader, text):
    assert reader(text + QUORUM, "input", "quorum {\n}\n").report.left_out == {}


def test_a_refusal_also_names_what_was_left_out():
    with raises_code("cib.not_applied", BadFile) as caught:
        PcsScript(f"# cps resource create db Dummy\n# {PCS}# pcs resource delete $UNSET", "input")
    assert [entry.values["line"] for entry in caught.value.details.parts] == [3, 1]


def test_a_script_that_only_writes_a_configuration_gives_that_one():
    assert [step.action for step in CrmSession(FILE, "input").steps] == [
        {"load": ["location pin web inf: oak"]}
    ]
    with raises_code("cib.not_applied", BadFile):
        CrmSession(FILE + FILE.replace("a.crm", "b.crm"), "input")


@pytest.mark.parametrize(
    ("reader", "text"),
    [
        (PcsScript, PCS_SESSION),
        (PcsScript, PCS_SESSION.replace("# ", "")),
        (PcsScript, PCS_SESSION.replace("# ", "$ ")),
        (CrmSession, CRMSH_LISTING),
    ],
)
def test_a_misspelt_word_reaches_the_tool_or_is_named_or_changes_nothing(reader, text):
    def actions(script):
        return [step.action for step in script.steps]

    expected = actions(reader(text, "input"))
    for wrong in misspellings(text):
        try:
            script = reader(wrong.text, "input")
        except BadFile as error:
            is_accounted_for = wrong.line in [entry.values["line"] for entry in error.details.parts]
        else:
            is_passed_on = wrong.word in f"{script.report.omissions()} {actions(script)}"
            is_accounted_for = is_passed_on or actions(script) == expected
        assert is_accounted_for, wrong


@pytest.mark.parametrize(
    ("parameters", "targets"),
    [
        ({"hostlist": "old-1,old-2"}, ["old-1", "old-2"]),
        ({"hostlist": "oak:vm-1 ash:vm-3"}, ["oak", "ash"]),
        ({"HOSTLIST": "oak=VM1;elm=VM2"}, ["oak", "elm"]),
        ({"hostlist": "AUTO"}, ["oak", "elm"]),
        ({"hostname": "OAK"}, ["oak"]),
        ({"hostlist": "vm-1", "pcmk_host_map": "elm:vm-1"}, ["elm"]),
    ],
)
def test_a_fence_device_covers_only_the_hosts_that_it_lists(parameters, targets):
    assert fence_targets(parameters, ["oak", "elm"]) == targets
