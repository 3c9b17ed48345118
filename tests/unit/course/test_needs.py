"""An exercise is refused for a capability that the lab lacks, with a command for a lab that has it."""

from __future__ import annotations

import shlex
import shutil

import pytest

from labctl.api.common.exercise_env import described_variables
from labctl.api.common.handle import LabHandle, valid_lab_name
from labctl.api.course.other_labs import candidates
from labctl.base.errors import UsageError
from labctl.base.language import load
from labctl.base.paths import lab_paths
from labctl.base.text import translate
from labctl.course import catalog, needs
from labctl.course.files import sizes
from labctl.course.files.variables import used
from labctl.lab import resolved
from labctl.lab.up.options import LabOptions
from labctl.labfile.family import families

COURSE = catalog.load()
APACHE, DRBD, LVM = (COURSE.find(name) for name in ("apache", "drbd", "ha-lvm"))


def lab_with(lab="first", **options):
    return LabOptions(**options).describe(lab)


def advised(exercise, lab, existing=needs.NO_LABS, course=()):
    """The options of the `up` that the refusal names."""
    with pytest.raises(UsageError) as refusal:
        needs.require(exercise, lab, needs.other_lab(exercise, lab, existing, course=course))
    up, begin = (shlex.split(command) for command in refusal.value.fix.split(" && "))
    pairs = zip(up[2::2], up[3::2], strict=True)
    options = {key[2:].replace("-", "_"): int(value) if value.isdigit() else value for key, value in pairs}
    assert up[:2] == ["labctl", "up"]
    assert begin == ["labctl", "exercise", exercise.id, "--lab", options["lab"]]
    assert options["lab"] != lab.name, "that lab holds the learner's work"
    return options


@pytest.mark.parametrize("family", ["auto", *families()])
@pytest.mark.parametrize("mode", ["container", "vm"])
def test_the_advised_lab_offers_the_exercise(family, mode):
    poor = lab_with(family=family, mode=mode, storage="none", nodes=2)
    distinct = {
        (exercise.needs, exercise.nodes): exercise
        for exercise in COURSE.exercises
        if needs.unmet_needs(exercise, poor)
    }
    assert DRBD in distinct.values()
    for exercise in distinct.values():
        options = advised(exercise, poor)
        assert options["family"] != "auto"
        assert not needs.unmet_needs(exercise, lab_with(**options)), options


def test_the_family_changes_only_for_a_capability_that_it_lacks():
    assert advised(LVM, lab_with(family="centos"))["family"] == "centos"
    assert advised(DRBD, lab_with(family="centos", mode="vm"))["family"] == "debian"


@pytest.mark.parametrize(
    ("day", "exercise", "first", "is_auto", "second"),
    [
        ("2027-01-01", LVM, "centos", True, "auto"),
        ("2027-01-01", LVM, "debian", True, "debian"),
        ("2027-01-01", DRBD, "centos", True, "debian"),
        ("2027-06-01", LVM, "centos", False, "auto"),
        ("2027-06-01", APACHE, "centos", False, "centos"),
    ],
)
def test_a_second_lab_may_fall_back_unless_its_family_was_named_and_can_be_built(
    *, set_today, day, exercise, first, is_auto, second
):
    set_today(day)
    plan = needs.other_lab(exercise, lab_with(family=first, storage="none"), is_auto=is_auto)
    assert plan.options["family"] == second


def test_a_failed_preparation_leads_to_a_proven_family():
    assert needs.fallback_lab(APACHE, lab_with(family="debian")) is None
    for exercise in (APACHE, LVM):
        plan = needs.fallback_lab(exercise, lab_with(family="centos"))
        assert plan.options["family"] == "debian"
        assert not needs.unmet_needs(exercise, lab_with(**plan.options))


def test_the_command_for_a_teachers_exercise_names_its_directory(tmp_path):
    """One has a variant with fewer nodes, and the other has cases."""
    directory = shutil.copytree(catalog.BUILT_IN_DIRECTORY, tmp_path / "my course")
    course = catalog.load([directory])
    for exercise in (course.find("ha-lvm"), course.find("break-fix").variants()[0]):
        command = needs.OtherLab("second", {}).command(sizes.smallest(exercise))
        assert shlex.split(command)[-2:] == ["--course", str(directory)]


def test_disks_are_not_left_to_the_choice_that_gave_none():
    assert advised(APACHE, lab_with(storage="none"))["storage"] == "userspace"
    assert advised(APACHE, lab_with(storage="none", mode="vm"))["storage"] == "auto"


def test_an_existing_lab_is_used_only_if_it_fits():
    first = lab_with("default", family="debian")
    existing = {"vm": lab_with("vm", family="centos", mode="vm"), "vm-2": None}
    assert advised(LVM, first, existing) == {"lab": "vm"}
    assert advised(DRBD, first, existing)["lab"] == "vm-3"


@pytest.mark.parametrize("name", ["multipath", "ha-lvm"])
def test_the_exercises_of_a_day_share_one_lab_of_small_machines(name):
    first = COURSE.find(name)
    lab = lab_with(**advised(first, lab_with(family="debian"), course=COURSE.exercises))
    sharing = filter(needs.needs_vms, COURSE.of_day(first.day))
    assert [exercise.id for exercise in sharing if needs.unmet_needs(exercise, lab)] == []
    assert {node.memory_mib for node in lab.nodes} == {1024}
    assert [node.memory_mib for node in lab_with(mode="vm").nodes] == [4096] * 4


def test_machines_are_sized_for_the_largest_exercise_of_the_day():
    def size(*others):
        small = COURSE.find("multipath")
        options = advised(small, lab_with(), course=[small.model_copy(update=other) for other in others])
        return options["nodes"], options.get("vm_memory")

    assert size() == size({"id": "day9/x", "nodes": ("node4",)}) == (2, 1024)
    assert size({"nodes": ("node3",)}, {"memory": 2048}) == (3, 2048)
    assert size({"memory": None}) == (2, None)


def test_students_on_one_host_are_never_offered_the_same_lab():
    homes = ["default", "kim", "lee", "a" * 30 + "x", "a" * 30 + "y"]
    names = [valid_lab_name(advised(LVM, lab_with(home))["lab"]) for home in homes]
    assert names[:2] == ["vm", "kim-vm"]
    assert len(set(names)) == len(homes)


def test_a_damaged_lab_keeps_its_name(monkeypatch, tmp_path):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    assert candidates(LabHandle(), "kim") == {}
    good, damaged = lab_paths("good"), lab_paths("damaged")
    for paths in (good, damaged):
        paths.root.mkdir(parents=True)
    record = resolved.known(good)
    resolved.save(good, record)
    damaged.record.write_text("{")
    assert candidates(LabHandle(), "kim") == {"good": record.lab, "damaged": None}


def test_the_highest_node_decides_the_size():
    exercise = APACHE.model_copy(update={"nodes": ("node1", "node5")})
    assert needs.unmet_needs(exercise, lab_with()) == "node5"
    assert advised(exercise, lab_with())["nodes"] == 5


@pytest.mark.parametrize("options", [{"nodes": 2}, {"nodes": 3}, {"scenario": "dr"}])
def test_an_exercise_that_a_lab_can_run_has_no_variable_without_a_value(options):
    lab = lab_with(family="debian", **options)
    known = {*described_variables(lab), "case.name", "case.names"}
    for exercise in COURSE.exercises:
        assert needs.unmet_needs(exercise, lab) or set(used(exercise.model_dump_json())) <= known, exercise.id


def test_the_built_in_lab_can_run_everything_that_needs_only_containers():
    lab = lab_with(family="debian", storage="userspace")
    assert [
        exercise.id
        for exercise in COURSE.exercises
        if set(exercise.needs) <= {"block"} and needs.unmet_needs(exercise, lab)
    ] == []


@pytest.mark.parametrize(
    ("name", "options"),
    [("stonith-file", {"nodes": 2}), ("first-resource", {"nodes": 5}), ("constraints", {"scenario": "dr"})],
)
def test_a_lab_with_another_cluster_is_refused(name, options):
    assert advised(COURSE.find(name), lab_with(**options))["nodes"] == 4


def test_an_exercise_that_counts_four_keys_refuses_a_fifth_member():
    exercise = COURSE.find("fence-scsi")
    assert needs.unmet_needs(exercise, lab_with(mode="vm", nodes=5))
    assert not needs.unmet_needs(exercise, lab_with(mode="vm"))


def test_a_lab_without_an_address_of_the_exercise_is_refused():
    exercise, lab = COURSE.find("first-resource"), lab_with().model_copy(update={"vips": ()})
    assert not needs.unmet_needs(exercise, lab_with(**advised(exercise, lab)))


@pytest.mark.parametrize("scenario", needs.NEED_SCENARIO)
def test_a_scenario_is_named(scenario):
    assert advised(COURSE.find(scenario), lab_with())["scenario"] == scenario


def test_the_refusal_is_translated():
    with pytest.raises(UsageError) as refusal:
        needs.require(COURSE.find("fence-sbd"), lab_with())
    assert "가상 머신이 필요합니다" in translate(refusal.value.message, load("ko"))
