"""What `auto` tells about its candidates, and which failed units it tolerates. No lab is started."""

import os

import pytest

from labctl.api import doctor
from labctl.base.errors import HostLacks
from labctl.image import build
from labctl.image.build import BuiltImage
from labctl.image.store import ImageStore
from labctl.lab import storage, verdicts
from labctl.lab.options import LabOptions
from labctl.lab.progress import UpProgress
from labctl.lab.request import UpRequest
from labctl.lab.verdicts import AcceptanceVerdict, Combination
from labctl.labfile.family import families, load_family
from labctl.trials.acceptance import selection, units


@pytest.fixture(autouse=True)
def stored(tmp_path, monkeypatch):
    """The images in the store. Building CentOS fails."""
    images = {}

    def steps(family, *_, **__):
        if family.name == "centos":
            raise HostLacks("no mirror")
        images[family.name] = BuiltImage("tag", "id", family.name, "", "", {}, "", 0, 0.0, True)
        return images[family.name]

    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    monkeypatch.setenv("LABCTL_ACCEPTANCE", "skip")
    monkeypatch.delenv("LABCTL_IMAGE_REPOSITORY", raising=False)
    monkeypatch.setattr(build, "_run_steps", steps)
    monkeypatch.setattr(build, "_find", lambda family, _: images.get(family.name))
    monkeypatch.setattr(ImageStore, "require_free_space", lambda _: None)
    monkeypatch.setattr(storage, "candidates", lambda _: ["userspace"])
    return images


def select(family="auto"):
    said = []
    progress = UpProgress(said.append)
    lab = selection.select(LabOptions(family=family).describe("a"), UpRequest("a"), progress)
    return lab.family, said, progress.notes


def test_auto_says_first_how_to_skip_its_attempt_and_later_how_to_repeat_it():
    family, said, _ = select()
    assert family == "debian"
    assert "--family debian" in said[0]
    family, said, (note,) = select()
    assert (family, said) == ("debian", [])
    assert "--family centos" in note


def test_a_family_that_was_never_tried_is_not_mentioned():
    assert not any("--family" in line for line in select("debian")[1])
    assert select() == ("debian", [], [])


def test_the_build_command_says_both_too(tmp_path):
    said, store = [], ImageStore(tmp_path)
    build.build("auto", store=store, on_line=said.append)
    assert "--family debian" in said[0]
    assert [build.has_failed_build(name, store) for name in ("centos", "debian")] == [True, False]


@pytest.mark.parametrize("name", families())
def test_the_units_of_the_lab_are_needed_and_others_are_not(name):
    family = load_family(name)
    needed = [
        *family.units.values(),
        "booth@site.service",
        "iscsid.socket",
        "pcsd-ruby.service",
        "labctl-hostkeys.service",
    ]
    others = ["dnf-makecache.service", "sys-kernel-debug.mount", "iscsi-onboot.service", "getty@tty1.service"]
    assert [unit for unit in (*needed, *others) if units.is_needed(unit, family)] == needed


def test_tolerated_units_belong_to_their_image_and_are_shown_until_another_passes():
    tested = Combination(family="debian", image="id", driver="userspace", mode="container")
    verdicts.save(AcceptanceVerdict(combination=tested, passed=True, tolerated_units=("odd.service",)))
    assert (verdicts.tolerated_units("id"), verdicts.tolerated_units("other")) == ({"odd.service"}, set())
    (note,) = select("debian")[2]
    (finding,) = doctor._tolerated_units()
    assert "odd.service" in note
    assert (finding.message, finding.blocks) == (note, False)
    os.utime(tested.file, (0, 0))
    verdicts.save(AcceptanceVerdict(combination=tested.model_copy(update={"image": "other"}), passed=True))
    assert doctor._tolerated_units() == []
