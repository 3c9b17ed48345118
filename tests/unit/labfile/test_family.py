"""Families as data: inheritance, the user's own families, and mistakes in them."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

from labctl.base.errors import BadFile, UsageError
from labctl.base.run import run
from labctl.image.base_image import packages_tag
from labctl.image.inputs import family_files, inputs_hash, stage
from labctl.image.vm import image_id
from labctl.labfile.family import PATH_VARIABLE, auto_families, families, load_family, sources
from labctl.labfile.image_contents import Contents, promised, question
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from tests.rig.errors import raises_code


@pytest.fixture
def define(tmp_path, monkeypatch):
    monkeypatch.setenv(PATH_VARIABLE, str(tmp_path))

    def write(name, text="extends: debian", files=None):
        texts = {"family.yaml": f"name: {name}\n{text}\n", **(files or {})}
        stage({path: content.encode() for path, content in texts.items()}, tmp_path / name)

    return write


def test_mappings_merge_by_key_and_everything_else_is_replaced(define):
    define("mine", "extends: debian13\nrelease: 14\ncapabilities: [zfs]\nunits: {web: nginx.service}")
    mine, parent = load_family("mine"), load_family("debian13")
    assert (mine.title, mine.base) == ("Debian 14", "docker.io/library/debian:14")
    assert mine.units == {**parent.units, "web": "nginx.service"}
    assert (mine.paths, mine.cpu_model) == (parent.paths, parent.cpu_model)
    assert mine.capabilities == {"zfs"}


def test_neither_the_place_in_auto_nor_the_proof_is_inherited(define):
    define("child")
    define("first", "extends: debian\nauto: 0")
    assert auto_families() == ["first", "centos", "debian"]
    assert not load_family("child").proven


def test_scripts_and_lists_are_appended_and_other_files_replaced(define):
    define("a", files={"finish.sh": "echo a", "packages/learner.txt": "-nano # no\nmc\n-jq"})
    define(
        "b",
        "extends: a",
        {"finish.sh": "echo b", "packages/learner.txt": "jq", "root/etc/default/chrony": "b"},
    )
    child, parent = (family_files(sources(), load_family(name), ".") for name in ("b", "debian"))
    assert child["finish.sh"] == parent["finish.sh"] + b"echo a\necho b\n"
    before, after = (set(files["packages/learner.txt"].splitlines()) for files in (parent, child))
    assert (before - after, after - before) == ({b"nano"}, {b"mc"})
    assert child["root/etc/default/chrony"] == b"b"


def test_removing_a_package_that_the_list_lacks_is_a_mistake(define):
    define("mine", files={"packages/base.txt": "-nano"})
    with raises_code("family.unknown_package", BadFile, naming=r"base\.txt.*nano"):
        inputs_hash(sources(), load_family("mine"))


def test_a_change_of_the_parent_changes_the_childs_images(define):
    define("a")
    define("b", "extends: a")
    node, disk = inputs_hash(sources(), load_family("b")), image_id("f00", sources(), "b")
    define("a", files={"finish.sh": "true", "vm/packages.txt": "mc"})
    assert inputs_hash(sources(), load_family("b")) != node
    assert image_id("f00", sources(), "b") != disk


def test_only_a_family_with_the_same_packages_shares_its_parents_base(define):
    define("same", files={"finish.sh": "true"})
    define("more", files={"packages/own.txt": "mc"})
    define("newer", "extends: debian\nbase_from_packages: {suite: sid}")
    tags = [packages_tag(load_family(name)) for name in ("debian", "same", "more", "newer")]
    assert tags[0] == tags[1]
    assert len(set(tags)) == 3


@pytest.mark.parametrize(
    ("text", "named"),
    [
        ("extends: mine", "mine"),
        ("extends: child", "mine"),
        ("extends: gentoo", "gentoo"),
        ("title: Alone", "paths.iscsi_records"),
        ("extend: debian", "extends"),
        ("extends: debian\nunits: {web: 'a; reboot'}", "units.web"),
        ("extends: debian\npaths: {iscsi_records: etc}", "paths.iscsi_records"),
        ("extends: debian\nbase: --help", "base"),
        ("extends: debian\nrelease: 24.10", "release"),
        ("extends: debian\ncapabilities: dlm", "capabilities"),
        ("extends: debian\noptional: [units.wbe]", "units.wbe"),
    ],
)
def test_a_mistake_names_the_file_and_the_key(define, tmp_path, text, named):
    define("mine", text)
    define("child", "extends: mine")
    with pytest.raises(BadFile) as caught:
        load_family("mine")
    assert str(tmp_path) in str(caught.value)
    assert named in str(caught.value).replace(str(tmp_path), "")
    assert load_family("debian").name == "debian"


@pytest.mark.parametrize("name", ["debian", "auto", "My Family"])
def test_a_name_must_be_free_and_well_formed(define, name):
    define(name)
    with pytest.raises(BadFile, match=name):
        families()


@pytest.mark.parametrize("below", ["absent", "mine"])
def test_the_path_must_name_directories_of_families(define, tmp_path, monkeypatch, below):
    define("mine")
    monkeypatch.setenv(PATH_VARIABLE, f"{tmp_path}::{tmp_path / below}")
    with raises_code("env.invalid_value", UsageError, naming=PATH_VARIABLE):
        families()


def test_a_lab_file_needs_a_known_family_but_a_stored_lab_does_not(define, tmp_path, monkeypatch):
    define("mine")
    override = tmp_path / "override.yaml"
    override.write_text("x-lab: {family: Mine}")
    stored = load_lab("a", overrides=[override]).model_dump_json()
    monkeypatch.delenv(PATH_VARIABLE)
    assert LabSpec.model_validate_json(stored).family == "mine"
    with pytest.raises(BadFile, match="debian13"):
        load_lab("a", overrides=[override])


def test_no_module_knows_a_family_by_name():
    """Except as the course's user and password, as the distribution of a host, an image or the slides."""
    other_meanings = {
        "labfile/sections.py",
        "nodes/cluster/passwords.py",
        "host/packages.py",
        "image/base_image.py",
        "image/plain.py",
        "lab/prompt/prompt_advice.py",
    }
    package, names = sources() / "labctl", families()
    naming = {
        str(path.relative_to(package))
        for path in package.rglob("*.py")
        if any(name in path.read_text() for name in names)
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Constant) and node.value in names
    }
    assert naming <= other_meanings


def test_what_is_optional_is_not_demanded_even_by_an_exercise():
    centos = load_family("centos")
    wanted = promised(centos, Contents(units=frozenset({"dlm.service", "own.service"})))
    assert {"httpd.service", "own.service"} <= wanted.units
    assert not {"dlm.service", "tgtd.service"} & wanted.units
    assert centos.paths["corosync_log"] not in wanted.paths


def test_a_name_stays_text_in_the_question(tmp_path: Path):
    odd = "/absent/$(touch made) 'x"
    script = question(Contents(paths=frozenset({odd, "/"}), programs=frozenset({"sh", "kill", "test"})))
    assert run(["sh", "-c", script], cwd=tmp_path, timeout=20).stdout == f"path {odd}\n"
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("family", "machine", "resilient"),
    [
        ("centos", "x86_64", True),
        ("centos", "aarch64", False),
        ("alma9", "x86_64", True),
        ("centos10", "x86_64", False),
    ],
)
def test_resilient_storage_is_enabled_only_where_it_exists(family, machine, resilient):
    files = family_files(sources(), load_family(family), ".")
    script = f"uname() {{ echo {machine}; }}\n{files['family.sh'].decode()}echo $repositories"
    enabled = run(["sh", "-euc", script], timeout=20).stdout.split()
    assert "highavailability" in enabled
    assert ("resilientstorage" in enabled) == resilient
    assert not {b"dlm", b"gfs2-utils"} & set(files["packages/storage.txt"].split())
