"""The parts of image transfers that need no podman: references, settings, and the choice of prune."""

from __future__ import annotations

import pytest

from labctl.base.errors import UsageError
from labctl.image.inventory import ImageInfo, removable
from labctl.image.reference import parse
from labctl.image.registry import REPOSITORY, TIMEOUT, pull_matching
from labctl.image.store import ImageStore

DIGEST = "@sha256:" + "a" * 64


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("localhost:5000/node", "localhost:5000/node:default"),
        ("docker://r.example/a/b-c:V1.0", "r.example/a/b-c:V1.0"),
        ("index.docker.io/node", "docker.io/library/node:default"),
        (f"r.example/node:v1{DIGEST}", f"r.example/node{DIGEST}"),
    ],
)
def test_a_reference_is_normalised(text, name):
    assert parse(text).name("default") == name


@pytest.mark.parametrize(
    "text",
    ["", "node", "kim/node", "r.example", "r.example/Node", "https://r.example/a", "dir:/a", "-q.x/a",
     "r.example/a b", "r.example/a:", "localhost/labctl/node:debian"],
)  # fmt: skip
def test_anything_else_is_refused(text):
    with pytest.raises(UsageError):
        parse(text)


@pytest.mark.parametrize(("variable", "value"), [(REPOSITORY, "node"), (TIMEOUT, "0"), (TIMEOUT, "1m")])
def test_an_invalid_setting_is_named(tmp_path, monkeypatch, variable, value):
    monkeypatch.setenv(REPOSITORY, "127.0.0.1:1/node")
    monkeypatch.setenv(variable, value)
    with pytest.raises(UsageError, match=variable):
        pull_matching("debian", ImageStore(tmp_path), pytest.fail)


def test_prune_keeps_ancestors_and_kernels_of_kept_images_and_removes_children_first():
    kinds = {"a": "base", "ab": "cache", "abc": "current", "abck": "vm", "abcx": "custom",
             "ad": "cache", "ade": "outdated", "adek": "vm", "z": "base"}  # fmt: skip
    images = [
        ImageInfo(
            id=image_id,
            names=[],
            family="debian",
            kind=kind,
            size=0,
            created="",
            used_by=[],
            layers=tuple(image_id),
        )
        for image_id, kind in kinds.items()
    ]
    assert [image.id for image in removable(images, everything=False)] == ["abcx", "adek", "ade", "ad", "z"]
