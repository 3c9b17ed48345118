"""Each key of the lab file carries its stored format, and what its change does to an existing lab."""

from __future__ import annotations

import json
from typing import Annotated

import pytest

from labctl.lab import record, resolved
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.changes import RULES, file_key
from labctl.lab.up.options import LabOptions
from labctl.labfile.key_rules import NEW_LAB, RECORD_ONLY, declared_rules
from labctl.labfile.parser.form import NodeForm
from labctl.labfile.sections import Frozen

# The keys that each format of lab.json has added. Never add to a released format: the releases that know it
# would take a lab with the new key for damaged.
ADDED_KEYS = {
    2: """name source cib_text family packages isolated cluster credentials fencing vips storage time vm scale
        nodes networks
        cluster: name links properties dc_deadtime token_ms token_coefficient_ms op_timeout quorum
            quorum_device totem cib
        cluster.quorum_device: algorithm tie_breaker
        credentials: root_password hacluster_password
        fencing: enabled network user password first_port monitor
        vips: nfs web mariadb web_exercise
        storage: driver target network address disks initiator chap
        storage.disks.*: name size
        storage.chap: userid password mutual_userid mutual_password
        time: server
        vm: memory cpus
        scale: address_step max
        nodes.*: name hostname index mode interfaces aliases ports initiator bmc_port memory_mib cpus extras
            role cluster node_name node_id votes
        nodes.*.interfaces.*: network name address
        nodes.*.ports.*: host_ip host_ports port
        nodes.*.extras: volumes environment sysctls packages image build context
        nodes.*.extras.volumes.*: type source target read_only
        networks.*: name subnet gateway internal""",
    3: "cluster: enabled",
    4: "networks.*: mtu nodes.*: groups",
    5: "nodes.*: disk_mib memory_limit_mib",
    6: "nodes.*: family base_image suite",
}


def test_every_key_names_the_format_that_added_it():
    expected = {}
    for number, words in ADDED_KEYS.items():
        section = ()
        for word in words.split():
            if word.endswith(":"):
                section = tuple(word[:-1].split("."))
            else:
                expected[*section, word] = number
    assert {path: rules.format for path, rules in RULES.items()} == expected
    assert max(ADDED_KEYS) == record.NEWEST_FORMAT


@pytest.mark.parametrize(
    ("override", "number", "key"),
    [
        ("x-lab: {cluster: {token_ms: 5000}}", 2, "token_ms"),
        ("x-lab: {cluster: {enabled: false}}", 3, "enabled"),
        ("networks: {internal: {driver_opts: {mtu: 1400}}}", 4, "mtu"),
        ("services: {node2: {x-lab: {groups: [web]}}}", 4, "groups"),
        ("services: {node2: {x-lab: {disk: 2GiB, groups: [web]}}}", 5, "disk_mib"),
        ("x-lab: {disk: host}", 5, "disk_mib"),
        ("services: {node2: {x-lab: {memory: 1GiB}}}", 5, "memory_limit_mib"),
        ("services: {node2: {x-lab: {family: debian13, memory: 1GiB}}}", 6, "family"),
    ],
)
@pytest.mark.parametrize("field", ["described", "lab"])
def test_a_lab_is_stored_in_the_oldest_format_that_holds_it(paths, tmp_path, *, override, number, key, field):
    file = tmp_path / "override.yaml"
    file.write_text(override)
    default = LabOptions().describe("x")
    labs = {"described": default, "lab": default, field: LabOptions(overrides=(file,)).describe("x")}
    resolved.save(paths, ResolvedLab(options=LabOptions(), **labs))
    stored = json.loads(paths.record.read_text())
    assert stored["format"] == number
    assert f'"{key}"' in json.dumps(stored[field])
    assert getattr(resolved.load(paths), field) == labs[field]


def test_a_lab_without_later_keys_stores_none_of_them():
    lab = LabOptions().describe("x").model_dump()
    stored = {"cluster": lab["cluster"], "nodes": lab["nodes"][0], "networks": lab["networks"][0]}
    later = [path for path, rules in RULES.items() if rules.format > 2]
    assert [path for path in later if path[-1] in stored.get(path[0], lab)] == []


def test_a_change_of_each_key_of_a_node_is_reported_by_its_name_in_the_file():
    node_keys = [".".join(path).replace("*", "db") for path in RULES if path[0] == "nodes" and len(path) > 1]
    reported = set(map(file_key, node_keys))
    assert {f"services.db.x-lab.{key}" for key in NodeForm.model_fields} <= reported


class Part(Frozen):
    ruled: Annotated[int, NEW_LAB]
    unruled: int


def test_a_key_without_a_rule_for_its_change_is_rejected():
    class Whole(Frozen):
        part: Part

    with pytest.raises(TypeError, match=r"Part\.unruled"):
        declared_rules(Whole)


def test_a_key_inherits_the_rule_of_its_section_unless_it_has_its_own():
    class Whole(Frozen):
        parts: Annotated[tuple[Part, ...], RECORD_ONLY]

    rules = declared_rules(Whole)
    assert rules["parts", "*", "unruled"].on_change == RECORD_ONLY
    assert rules["parts", "*", "ruled"].on_change == NEW_LAB
