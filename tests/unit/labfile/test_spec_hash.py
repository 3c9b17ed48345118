"""A node's hash changes with each key that recreates the node, and never with an update of labctl."""

import json
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from pydantic import ValidationError

from labctl.lab import resolved
from labctl.lab.up import node_images
from labctl.lab.up.changes import RULES, differences
from labctl.lab.up.options import settled
from labctl.labfile.key_rules import RECREATES_NODE
from labctl.labfile.model import LabSpec

# Labs in the formats 2 to 6 as 0.7.0 has stored them, each with its lab file and the hashes of its nodes.
RECORDED = Path(__file__).parents[1] / "recorded/0.7.0/labs.jsonl"
RELEASED = {lab["name"]: lab for lab in map(json.loads, RECORDED.read_text().splitlines())}
SECTIONS = {path[:length] for path in RULES for length in range(len(path))}
KEYS = [path for path, rules in RULES.items() if rules.on_change == RECREATES_NODE and path not in SECTIONS]
# A key gets the first of these that it accepts and does not have yet.
VALUES = (
    "storage", "default", "tmpfs", "bind", "10.9.9.8", "10.9.9.9", 2048, 4096, True, False,
    ["one"], ["two"], {"one": "1"}, {"two": "2"},
)  # fmt: skip


def hashes(lab):
    return {node.name: node.spec_hash(lab) for node in lab.nodes}


def with_other_value(lab, path):
    """The lab with another value of this key; in a list, that of the first entry."""
    for value in VALUES:
        document = section = lab.model_dump(mode="json")
        for key in path[:-1]:
            section = section[0 if key == "*" else key]
        section[path[-1]] = value
        try:
            changed = LabSpec.model_validate(document)
        except ValidationError:
            continue
        if changed != lab:
            return changed
    raise AssertionError(f"add a value for {path} to VALUES")


@pytest.fixture
def with_images(monkeypatch):
    """Gives plain nodes their images, as `up` does before it compares hashes. Each name has its own id."""

    def plain_image(name, *_):
        return SimpleNamespace(id=f"id of {name}", family="debian", suite="")

    monkeypatch.setattr(node_images, "plain_image", plain_image)
    images = node_images.NodeImages({}, Mock(), Mock())
    return lambda lab: images.assigned(lab, Mock(family=lab.family)) if lab.nodes[0].is_plain else lab


@pytest.mark.parametrize("path", KEYS, ids=".".join)
def test_each_key_that_recreates_a_node_changes_its_hash(path, with_images):
    lab = LabSpec.model_validate(RELEASED["extras"]["lab.json"]["lab"])
    storage = lab.networks[0].model_copy(update={"name": "storage"})
    lab = lab.model_copy(update={"networks": (*lab.networks, storage)})
    first = with_other_value(lab, path)
    second = with_other_value(first, path)  # a key must also count once it is set
    for before, after in ((lab, first), (first, second)):
        assert hashes(with_images(before))["node1"] != hashes(with_images(after))["node1"]


def holds(new, old):
    """Whether a JSON value has all the content of an older one."""
    if isinstance(old, dict):
        return all(key in new and holds(new[key], value) for key, value in old.items())
    if isinstance(old, list):
        return len(new) == len(old) and all(map(holds, new, old))
    return new == old


@pytest.mark.parametrize("released", RELEASED.values(), ids=RELEASED)
def test_a_released_lab_opens_whole_and_keeps_its_nodes(paths, tmp_path, released):
    paths.record.write_text(json.dumps(released["lab.json"]))
    stored = resolved.load(paths)
    resolved.save(paths, stored)
    assert holds(json.loads(paths.record.read_text()) | {"format": stored.format}, released["lab.json"])
    assert hashes(resolved.load(paths).lab) == released["hashes"]

    # The next `up` reads the unchanged lab file again.
    (tmp_path / "lab.yaml").write_text(released["file"])
    described = stored.options.model_copy(update={"file": tmp_path / "lab.yaml"}).describe("x")
    assert differences(stored.described, described) == {}
    assert hashes(settled(described, "debian", "userspace")) == released["hashes"]
