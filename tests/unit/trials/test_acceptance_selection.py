"""What `auto` tells about its candidates, and which failed units it tolerates. No lab is started."""

import contextlib
import os

import pytest

from labctl.api import doctor
from labctl.base.errors import ActionFailed, HostLacks
from labctl.image import auto_order, build
from labctl.image.build import BuiltImage
from labctl.image.store import ImageStore
from labctl.lab import storage, verdicts
from labctl.lab.progress import UpProgress
from labctl.lab.up import node_images, vms
from labctl.lab.up.options import LabOptions
from labctl.lab.up.request import UpRequest
from labctl.lab.verdicts import AcceptanceVerdict, Combination
from labctl.labfile.family import families, load_family
from labctl.trials.acceptance import selection, steps, units


@pytest.fixture
def failures():
    """The error code of each family whose build fails."""
    return {"centos": "image.base_unavailable"}


@pytest.fixture
def attempts():
    return []


@pytest.fixture(autouse=True)
def stored(tmp_path, monkeypatch, failures, attempts):
    """The images in the store."""
    images = {}

    def steps(family, *_, **__):
        attempts.append(family.name)
        if family.name in failures:
            raise HostLacks("no mirror", code=failures[family.name])
        images[family.name] = BuiltImage("tag", "id", family.name, "", "", {}, "", 0, 0.0, True)
        return images[family.name]

    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    monkeypatch.setenv("LABCTL_ACCEPTANCE", "skip")
    monkeypatch.setenv("LABCTL_IMAGE_REPOSITORY", "none")
    monkeypatch.setattr(build, "_run_steps", steps)
    monkeypatch.setattr(build, "_find", lambda family, _: images.get(family.name))
    monkeypatch.setattr(ImageStore, "require_free_space", lambda _: None)
    monkeypatch.setattr(storage, "candidates", lambda _: ["userspace"])
    monkeypatch.setattr(selection, "store_for", lambda _: ImageStore(tmp_path / "images"))
    return images


def select(family="auto", **options):
    said = []
    progress = UpProgress(said.append)
    lab = selection.select(LabOptions(family=family, **options).describe("a"), UpRequest("a"), progress)
    return lab.family, said, progress.notes


def test_auto_says_first_how_to_skip_its_attempt_and_later_how_to_repeat_it():
    family, said, (reason,) = select()
    assert "Debian 12" in reason
    assert [line for line in (*said, reason) if "no mirror" in line] == [reason]
    assert family == "debian"
    assert "--family debian" in said[0]
    family, said, (note,) = select()
    assert (family, said) == ("debian", [])
    assert "--family centos" in note


@pytest.mark.parametrize("command", ["up", "build"])
@pytest.mark.parametrize(
    ("day", "codes", "expected"),
    [
        ("2027-05-31", {}, ["centos"]),
        ("2027-05-31", {"centos": "image.base_unavailable"}, ["centos", "debian"]),
        ("2027-05-31", {"centos": "image.build_failed"}, ["centos", "debian"]),
        ("2027-05-31", {"centos": auto_order.WITHDRAWN}, ["centos", "alma9"]),
        (
            "2027-05-31",
            {"centos": auto_order.WITHDRAWN, "alma9": "image.build_failed"},
            ["centos", "alma9", "debian"],
        ),
        ("2027-06-01", {}, ["alma9"]),
        ("2027-06-01", {"alma9": "image.base_unavailable"}, ["alma9", "debian"]),
        ("2028-07-01", {"alma9": "image.base_unavailable"}, ["alma9", "debian13"]),
    ],
)
def test_the_order_of_auto(*, tmp_path, set_today, failures, attempts, command, day, codes, expected):
    set_today(day)
    failures.clear()
    failures.update(codes)
    for _ in range(2):  # the second call finds the image
        store = ImageStore(tmp_path / "images")
        family = select()[0] if command == "up" else build.build("auto", store=store, on_line=str).family
        assert (family, attempts) == (expected[-1], expected)


def test_the_stored_image_of_an_ended_family_is_the_last_resort(set_today, failures, attempts):
    failures.clear()
    select()
    set_today("2027-06-01")
    failures.update(alma9="image.base_unavailable", debian="image.base_unavailable")
    family, _, notes = select()
    assert (family, attempts) == ("centos", ["centos", "alma9", "debian"])
    assert "2027-05-31" in notes[-1]


def test_a_new_default_family_is_announced(set_today, failures):
    failures.clear()
    set_today("2027-06-01")
    assert ["2027-05-31" in note for note in select()[2]] == [True]
    assert select()[2] == []
    select("centos")
    family, _, (note,) = select()
    assert (family, "--family centos" in note) == ("alma9", True)
    assert select("debian")[2] == []


def test_no_kernel_is_built_for_an_ended_family(set_today, failures):
    failures.clear()
    select()
    set_today("2027-06-01")
    lab = LabOptions(mode="vm").describe("a")
    candidates = selection.Selection(lab, UpRequest("a"), UpProgress(str)).candidates()
    assert [candidate.family for candidate in candidates] == ["alma9", "debian"]


def test_a_containerfile_decides_the_family(tmp_path, failures):
    failures.clear()
    (tmp_path / "Containerfile").write_text(
        "\ufefffrom localhost/labctl/node:debian13 AS node\r\nRUN true\r\n"
    )
    (tmp_path / "more.yaml").write_text(f"services: {{node1: {{build: {{context: {tmp_path}}}}}}}")
    assert select(overrides=(tmp_path / "more.yaml",))[0] == "debian13"


def test_a_pass_holds_only_for_the_libraries_that_it_ran_with():
    tested = Combination(family="debian", image="id", driver="userspace", mode="container")
    assert {"pyghmi", "urllib3", "python"} <= {entry.partition("==")[0] for entry in tested.libraries}
    verdicts.save(AcceptanceVerdict(combination=tested, passed=True))
    assert verdicts.load(tested).passed
    assert verdicts.load(tested.model_copy(update={"libraries": tested.libraries[1:]})) is None


@pytest.mark.parametrize(
    ("passed", "options", "has_test_lab"),
    [
        ({"container": True}, {"family": "debian"}, False),
        ({}, {"family": "debian"}, True),
        ({"container": False}, {"family": "debian"}, True),
        ({"container": True, "vm": False}, {"family": "debian"}, True),
        ({"container": True}, {"family": "auto"}, True),
    ],
)
def test_machines_need_a_test_lab_unless_their_image_passed_and_nothing_else_is_left(
    monkeypatch, failures, passed, options, has_test_lab
):
    tested = []
    failures.clear()
    monkeypatch.delenv("LABCTL_ACCEPTANCE")
    monkeypatch.setattr(selection.temporary_lab, "reserved", lambda _: contextlib.nullcontext())
    monkeypatch.setattr(selection.Selection, "_test", lambda _, found: tested.append(found) or found)
    for mode, result in passed.items():
        combination = Combination(family="debian", image="id", driver="userspace", mode=mode)
        verdicts.save(AcceptanceVerdict(combination=combination, passed=result))
    select(mode="vm", **options)
    assert bool(tested) == has_test_lab


@pytest.mark.parametrize("uses_kvm", [True, False])
def test_a_failure_under_kvm_is_not_remembered_and_names_emulation(monkeypatch, uses_kvm):
    monkeypatch.delenv("LABCTL_ACCEPTANCE")
    monkeypatch.setattr(os, "getloadavg", lambda: (0, 0, 0))
    monkeypatch.setattr(selection.temporary_lab, "reserved", lambda _: contextlib.nullcontext())
    monkeypatch.setattr(vms, "uses_kvm", lambda _: uses_kvm)
    failure = steps.AcceptanceFailure("snapshot.create", ActionFailed("It fails."))
    monkeypatch.setattr(steps.AcceptanceTest, "run", lambda _: failure)
    with pytest.raises(ActionFailed) as caught:
        select("debian", mode="vm")
    assert caught.value.code == "acceptance.failed"
    assert ("LABCTL_NO_KVM=1" in caught.value.details) is uses_kvm
    assert bool(verdicts.load_all()) is not uses_kvm


def test_a_family_that_was_never_tried_is_not_mentioned():
    assert not any("--family" in line for line in select("debian")[1])
    assert select() == ("debian", [], [])


def test_the_build_command_says_both_too(tmp_path):
    said, store = [], ImageStore(tmp_path)
    build.build("auto", store=store, on_line=said.append)
    assert "--family debian" in said[0]
    assert [auto_order.has_failed_build(name, store) for name in ("centos", "debian")] == [True, False]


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


@pytest.mark.parametrize(
    ("family", "published", "chosen", "built"),
    [
        ("auto", ["centos", "debian"], "centos", []),
        ("auto", ["debian"], "debian", []),
        ("auto", [], "centos", ["centos"]),
        ("centos", ["debian"], "centos", ["centos"]),
    ],
)
def test_auto_prefers_a_published_family_to_a_build(
    monkeypatch, stored, failures, attempts, *, family, published, chosen, built
):
    requests = []

    def pull(wanted, store, *_):
        requests.append(wanted)
        for name in auto_order.candidates(wanted, store):
            if name in published:
                stored[name] = BuiltImage("tag", "id", name, "", "", {}, "", 0, 0.0, True)
                return stored[name]
        return None

    failures.clear()
    monkeypatch.setattr(node_images, "pull_matching", pull)
    progress = UpProgress(str)
    lab = selection.select(LabOptions(family=family).describe("a"), UpRequest("a"), progress)
    assert (lab.family, attempts, requests) == (chosen, built, [family])
    assert any(load_family("debian").title in note for note in progress.notes) == (chosen == "debian")
