"""The table of options has everything that the metadata and schemas of Pacemaker 2.1.5 and 3.0 declare."""

from xml.etree import ElementTree as ET

import pytest

from labctl import Context
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.pacemaker.options.table import OPTIONS, find_option
from tests.rig.newer_pcs import pcs_0_12

pytestmark = [pytest.mark.minutes(1), pytest.mark.needs("debian")]

DAEMON = "/usr/lib/pacemaker/pacemaker-{} metadata"
LIST = "{} --list-options={} --all --output-as=xml"
# 2.1.5 has no metadata for meta-attributes, and 3.0 none for those of clones.
METADATA = {
    "2.1": {
        "property": [DAEMON.format(name) for name in ("schedulerd", "controld", "based")],
        "fencing": [DAEMON.format("fenced")],
    },
    "3.0": {
        "property": [LIST.format("crm_attribute", "cluster")],
        "fencing": [LIST.format("crm_resource", "fencing")],
        "meta": [LIST.format("crm_resource", "primitive")],
    },
}
NEWEST_SCHEMA = "cat $(ls -v /usr/share/pacemaker/resources-[0-9]*.rng | tail -n 1)"
RELAX_NG = "{http://relaxng.org/ns/structure/1.0}"
UNMODELLED_CHOICES = {("multiple-active", "block"), ("multiple-active", "stop_only")}
# The options that neither version declares in its metadata or schema, by their source.
UNDECLARED = {
    "options.h": "clone-max clone-min clone-node-max globally-unique interleave notify ordered promotable"
    " promoted-max promoted-node-max",
    "the scheduler": "collocated container master-max master-node-max restart-type role_after_failure",
    "the controller": "crmd-finalization-timeout crmd-integration-timeout crmd-transition-delay",
    "the fencer": "action provides stonith-timeout",
    "other versions": "expected-quorum-votes fence-remote-without-quorum",
    "tools and agents": "*_REPL_INFO OCF_CHECK_LEVEL comment depth description hana_* labctl-*"
    " last-lrm-refresh trace_dir trace_file trace_ra",
}


def declared_options(sandbox, version):
    """Yield the section, name, default and choices of each option."""

    def output(command):
        return ET.fromstring(sandbox.run(["sh", "-c", command], timeout=120).stdout)

    assert f"Pacemaker {version}." in sandbox.run(["crm_simulate", "--version"], timeout=120).stdout
    for section, commands in METADATA[version].items():
        for parameter in (found for command in commands for found in output(command).iter("parameter")):
            choices = [option.get("value") for option in parameter.iter("option")]
            yield section, parameter.get("name"), parameter.find("content").get("default", ""), choices
    operation = output(NEWEST_SCHEMA).find(f".//{RELAX_NG}element[@name='op']")
    for attribute in operation.iter(f"{RELAX_NG}attribute"):
        choices = [value.text for value in attribute.iter(f"{RELAX_NG}value")]
        yield "operation", attribute.get("name"), "", choices


@pytest.fixture(scope="module")
def declared():
    sandboxes = {"2.1": pacemaker_sandbox(Context(), "debian"), "3.0": pcs_0_12()}
    return [row for version, sandbox in sandboxes.items() for row in declared_options(sandbox, version)]


def test_every_declared_option_is_classed(declared):
    assert [(section, name) for section, name, _, _ in declared if not find_option(section, name)] == []


def test_every_other_option_has_a_known_source(declared):
    known = {(section, name) for section, name, _, _ in declared}
    others = {option.name for option in OPTIONS if (option.section, option.name) not in known}
    assert others == set(" ".join(UNDECLARED.values()).split())


def test_the_defaults_are_pacemakers_and_are_understood(declared):
    for section, name, default, _ in declared:
        option = find_option(section, name)
        if default:
            assert option.is_understood(default), (name, default)
            assert not option.default or option.is_default(default), (name, default)


def test_every_choice_is_understood_or_left_out_on_purpose(declared):
    rejected = {
        (name, choice)
        for section, name, _, choices in declared
        for choice in choices
        if not find_option(section, name).is_understood(choice)
    }
    assert rejected == UNMODELLED_CHOICES
