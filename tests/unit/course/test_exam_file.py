"""Exam files: the built-in one, drawing papers, borrowing from exercises, and errors with their place."""

from __future__ import annotations

import re

import pytest

from labctl.api.common.exercise_env import printed_variables, variable_names
from labctl.base.errors import BadFile
from labctl.base.run import run
from labctl.course import needs
from labctl.course.exam import draw, reading
from labctl.course.exam.follow_through import closest
from labctl.course.exam.model import Exam
from labctl.course.files.variables import fill, used
from labctl.labfile.load import load_lab
from tests.rig.errors import raises_code
from tests.rig.exam import command_check, documented_exam, repair_of, small_exam, write_exam

VARIABLES = variable_names()
LAB = load_lab("default")


@pytest.fixture(scope="module")
def final():
    return reading.read(reading.BUILT_IN, variables=VARIABLES)


def read(tmp_path, exam):
    return reading.read(write_exam(tmp_path, exam), variables=VARIABLES)


def with_task(**changes):
    first, second = small_exam()["tasks"]
    return small_exam(tasks=[first, second | changes])


def test_every_paper_has_ten_tasks_for_containers_and_the_same_total(final):
    for paper in (draw.draw(final, seed, LAB) for seed in range(8)):
        assert (len(paper.tasks), paper.total, paper.pass_mark, paper.minutes) == (10, 300, 210, 180)
        assert needs.unmet_needs(paper.as_exercise(), LAB) == ""
        assert all(task.repeat and task.solution and task.text.ko for task in paper.tasks)


def test_a_seed_always_gives_the_same_paper_and_neighbours_get_different_ones(final):
    papers = [draw.draw(final, seed, LAB) for seed in range(30)]
    assert draw.draw(final, 7, LAB) == papers[7]
    assert len({tuple(task.text.en for task in paper.tasks) for paper in papers}) == 30
    assert {task.id for paper in papers for task in paper.tasks} == {task.id for task in final.tasks}


@pytest.mark.parametrize("family", ["debian", "centos"])
def test_the_built_in_commands_are_complete_and_valid_shell(final, family):
    variables = printed_variables(family, None)
    for paper in draw.samples(final):
        assert used(fill(paper.with_actual().model_dump_json(), variables, shell=False)) == []
    commands = {
        fill(part.run, variables)
        for paper in map(Exam.with_actual, list(draw.samples(final))[:2])
        for parts in (
            (*paper.prepare, *paper.recover, *paper.solution, *paper.as_exercise().checks),
            paper.actual.values(),
            *(repair.steps for repair in paper.repairs),
        )
        for part in parts
        if getattr(part, "run", None)
    }
    run(["bash", "-n"], stdin="\n".join(f"{{\n{command}\n}}" for command in commands), timeout=60)


@pytest.mark.parametrize(
    ("candidates", "chosen"),
    [
        (["shop-ip2", "shop-ip"], "shop-ip"),
        (["test", "shop_ip"], "shop_ip"),
        (["a b", "it's", "-x"], "shop-ip"),
    ],
)
def test_an_actual_value_is_the_most_similar_plain_word(candidates, chosen):
    assert closest("shop-ip", candidates) == chosen


def test_the_solution_leaves_the_server_alone(final):
    for paper in draw.samples(final):
        assert not any("node4" in step.on or "node4.bmc_port" in step.run for step in paper.solution)


def test_values_with_one_definition_differ_and_addresses_are_free(tmp_path):
    address = {"network": "internal", "first": 109, "last": 111}  # .110 is node1
    exam = small_exam(intro={"en": "{exam.a} {exam.b}"})
    exam["values"] |= {"exam.a": address, "exam.b": address}
    exam = read(tmp_path, exam)
    for seed in range(10):
        assert sorted(draw.draw(exam, seed, LAB).intro.en.split()) == ["192.168.90.109", "192.168.90.111"]
    crowded = exam.model_copy(update={"values": {**exam.values, "exam.c": exam.values["exam.a"]}})
    with raises_code("exam.needs_unmet"):
        draw.draw(crowded, 1, LAB)


def test_borrowed_parts_take_replacements_values_and_other_keys(tmp_path):
    exam = with_task(
        replace={"pcs cluster enable": "pcs {exam.name} enable"},
        solution=[{"use": "day1/cluster:6"}],
        checks=[{"use": "day1/cluster:cluster", "id": "added", "members": ["node1", "node2"]}],
    )
    exam["values"] = {"exam.name": {"one_of": ["ant"]}, "cluster.name": {"one_of": ["of-{exam.name}"]}}
    task = draw.draw(read(tmp_path, exam), 1, LAB).tasks[1]
    assert [step.run for step in task.solution] == ["pcs ant enable --all"]
    [check] = task.checks
    assert (check.id, check.name, check.members, check.task) == ("added", "of-ant", ("node1", "node2"), None)


@pytest.mark.parametrize(
    ("exam", "key"),
    [
        (with_task(checks=[{"use": "day1/clustre:boot"}]), "tasks[1].checks[0].use"),
        (with_task(checks=[{"use": "day1/cluster"}]), "tasks[1].checks[0].use"),
        (with_task(solution=[{"use": "day1/cluster:99"}]), "tasks[1].solution[0].use"),
        (with_task(points={"adedd": 3}), "tasks[1].points"),
        (with_task(at_boot=["runs"]), "tasks[1].at_boot"),
        (with_task(objective="other"), "tasks[1].objective"),
        (with_task(id="service"), "tasks[1].id"),
        (with_task(instead_of="service"), "tasks[1].points"),
        (with_task(instead_of="extra"), "tasks[1].instead_of"),
        (with_task(repeat=["day9/none"]), "tasks[1].repeat"),
        (with_task(text={"en": "{exam.nmae}"}), "tasks[1].text"),
        (with_task(checks=[command_check("added", on="node3")]), "tasks[1].checks[0].on"),
        (with_task(checks=[command_check("added", requires=["booted"])]), "tasks[1].checks[0]"),
        (with_task(checks=[command_check("runs")], points={"runs": 1}), "tasks[1].checks[0].id"),
        (with_task(solution=[{"on": "host", "run": "true"}]), "tasks[1].solution[0].run"),
        (small_exam(recover=[{"on": "all", "run": "{no.such}"}]), "recover[0].run"),
        (small_exam(values={"exam.name": {"one_of": ["two words"]}}), "values.exam.name.one_of[0]"),
        (small_exam(values={"exam.name": {"first": 5, "last": 4}}), "values.exam.name"),
        (small_exam(values={"my.name": {"one_of": ["a"]}}), "values.my.name"),
        (small_exam(values={name: {"one_of": ["a"]} for name in ("exam.a", "exam.b")}), "values.exam.b"),
        (with_task(counts_for={"added": "added"}), "tasks[1].counts_for"),
        (with_task(counts_for={"runs": "added"}), "tasks[1].counts_for"),
        (with_task(repairs=[repair_of("runs")]), "tasks[1].repairs"),
        (with_task(repairs=[repair_of("added", "{no.such}")]), "tasks[1].repairs[0].steps[0].run"),
        (with_task(repairs=[repair_of("added")], at_boot=["added"]), "tasks[1].checks[0]"),
        (small_exam(actual={"actual.a": {"expected": "a"}}), "actual.actual.a"),
        (small_exam(actual={"actual.a": {"expected": "a", "run": "{actual.a}"}}), "actual.actual.a"),
        (small_exam(tasks="none"), "tasks"),
    ],
)
def test_an_error_names_its_line_and_key(tmp_path, exam, key):
    with raises_code("exam.invalid_file", BadFile) as caught:
        read(tmp_path, exam)
    assert re.search(rf"exam\.yaml:\d+: {re.escape(key)}: ", caught.value.details), caught.value.details


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-8-sig", "\r\n")])
def test_the_documented_example_is_valid(tmp_path, encoding, newline):
    (tmp_path / "midterm.yaml").write_text(documented_exam(), encoding=encoding, newline=newline)
    assert reading.read(tmp_path / "midterm.yaml", variables=VARIABLES).total == 40
