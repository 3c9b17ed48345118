"""Random sequences of commands, reboots of the host, kills of labctl and Ctrl-C never lose the user's work.

The commands are a student's and their teacher's. After each step, the lab is compared with
tests/rig/lab_model.py. LABCTL_TEST_LIFE_STEPS makes the run longer.
"""

# ruff: noqa: T201 (the output of a failure is the sequence of steps)
import math
import os
import sys
import time
from functools import partial

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.errors import Flaky
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule, run_state_machine_as_test

from labctl.base.errors import FAILED, INTERRUPTED
from tests.rig import lab_model as model
from tests.rig.lab_life import CLASS, EXERCISES, SECOND, Life
from tests.rig.rebootable_host import rebootable_host
from tests.rig.releases import SEED
from tests.rig.small_course import EXERCISE, UNBLOCK
from tests.rig.terminal import CTRL_C

pytestmark = pytest.mark.minutes(3)
STEPS = int(os.environ.get("LABCTL_TEST_LIFE_STEPS", "24"))
STEPS_PER_EXAMPLE = 8
WRITE_DISK = "printf %s $0 | dd of=/dev/sdb bs=4096 conv=sync,fsync status=none"

# When labctl is stopped, in percent of the command's usual duration, and how.
PERCENTS = st.integers(20, 95)
STOPS = st.tuples(PERCENTS, st.sampled_from(["Ctrl-C", "kill", "Ctrl-C", "kill and reboot"]))
KILLS = st.one_of(st.none(), STOPS)
CHOICES = st.integers(0, 9)


class Commands(RuleBasedStateMachine):
    def __init__(self, life):
        super().__init__()
        self.life = life
        if life.failure:  # Hypothesis replays a failed example, but the lab has changed since its start
            raise life.failure

    def teardown(self):
        if isinstance(error := sys.exception(), Exception):
            self.life.failure = error

    def begin(self, name):
        life = self.life
        life.steps += 1
        print(f"{time.strftime('%T')} step {life.steps}: {name}")
        return life, f"s{life.steps}"

    @invariant()
    def the_lab_agrees_with_the_model(self):
        self.life.compare()

    @rule()
    def change_files_on_the_nodes(self):
        life, value = self.begin("write to the nodes")
        life.ensure_running()
        life.on("node1", "echo $0 | tee /root/work /tmp/work", value)
        life.on("node2", "echo $0 >/root/work", value)
        life.states = {state.with_content(file=value, temporary=value) for state in life.states}

    @rule(node=st.sampled_from(["node1", "node2"]))
    def write_to_a_shared_disk(self, node):
        life, value = self.begin("write to a shared disk")
        life.ensure_running()
        life.on(node, WRITE_DISK, value)
        life.states = {state.with_content(disk=value) for state in life.states}

    @rule(kill=KILLS)
    def create_a_snapshot(self, kill):
        life, name = self.begin("create a snapshot")
        life.command(partial(model.create_snapshot, name=name), "snapshot", "create", name, kill=kill)

    @rule(choice=CHOICES, kill=KILLS)
    def restore_a_snapshot(self, choice, kill):
        self.use_a_snapshot("restore", model.restore_snapshot, choice, kill)

    @rule(choice=CHOICES, kill=KILLS)
    def delete_a_snapshot(self, choice, kill):
        self.use_a_snapshot("delete", model.delete_snapshot, choice, kill)

    def use_a_snapshot(self, verb, stages, choice, kill):
        if not self.life.state.snapshots:
            self.create_a_snapshot(None)
        life, _ = self.begin(f"{verb} a snapshot")
        name, _ = life.state.snapshots[choice % len(life.state.snapshots)]
        life.command(partial(stages, name=name), "snapshot", verb, name, kill=kill)

    @rule(kill=KILLS)
    def power_off(self, kill):
        life, _ = self.begin("power off")
        life.command(model.power_off, "down", "--keep", kill=kill)

    @rule(kill=KILLS)
    def up(self, kill):
        life, _ = self.begin("up")
        life.up(kill)

    @rule()
    def reboot_the_host(self):
        life, _ = self.begin("reboot the host")
        life.reboot()

    @rule(exercise=st.sampled_from(EXERCISES), kill=KILLS)
    def start_an_exercise(self, exercise, kill):
        life, _ = self.begin("start an exercise")
        stages = partial(model.start_exercise, attempt=model.Attempt(exercise, life.steps))
        life.command(stages, "exercise", exercise, "--reset", "--course", life.course, kill=kill)

    def ensure_an_exercise(self):
        if not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
            self.life.compare()

    @rule(kill=KILLS)
    def continue_the_other_exercise(self, kill):
        self.ensure_an_exercise()
        state = self.life.state
        [other] = set(EXERCISES) - {state.attempt.exercise}
        if not (name := state.offer(other)):
            self.start_an_exercise(other, kill)
            return
        life, _ = self.begin("continue the other exercise")
        stages = partial(model.restore_snapshot, name=name)
        life.command(stages, "exercise", other, "--continue", "--course", life.course, kill=kill)

    @rule(kill=KILLS)
    def finish_the_exercise(self, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("finish the exercise")
        life.command(model.finish, "finish", kill=kill)

    @rule(by_teacher=st.booleans(), keys=st.sampled_from([CTRL_C, "\n", "n\n"]))
    def decline_to_remove_the_lab(self, by_teacher, keys):
        if self.life.state.finished or not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
        life, _ = self.begin("decline to remove the lab")
        words = ("class", "down", "--class", CLASS) if by_teacher else ("down", "--lab", life.lab.name)
        print(f"  labctl {' '.join(words)} (answer: {keys!r})")
        with life.host.on_terminal(*words) as terminal:
            terminal.answer(keys)
            assert terminal.end() == (INTERRUPTED if keys == CTRL_C else FAILED), terminal.output

    @rule(repairs=st.booleans(), checks=st.booleans(), kill=KILLS)
    def work_on_the_exercise(self, repairs, checks, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("work on the exercise")
        life.ensure_running()
        if repairs and life.state.content.fault:
            life.on("node1", UNBLOCK)
            life.states = {state.with_content(fault=False) for state in life.states}
        if checks or not repairs:
            life.command(model.check, "check", kill=kill, exit_code=int(life.state.content.fault))

    @rule(resumes=st.booleans(), kill=KILLS)
    def assign_the_other_exercise(self, resumes, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("the teacher assigns the other exercise")
        life.ensure_running()
        [other] = set(EXERCISES) - {life.state.attempt.exercise}
        if resumes and (name := life.state.offer(other)):
            start = partial(model.restore_snapshot, name=name)
        else:
            start = partial(model.start_exercise, attempt=model.Attempt(other, life.steps))
        stages = partial(model.after_check, command=start)
        life.command(stages, "class", "exercise", other, *["--continue"] * resumes, kill=kill)

    @rule(kill=KILLS)
    def reset_the_students_lab(self, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("the teacher resets the lab")
        life.ensure_running()
        start = partial(model.start_exercise, attempt=model.Attempt(life.state.attempt.exercise, life.steps))
        life.command(partial(model.after_check, command=start), "class", "reset", "01", kill=kill)

    @rule(evening=KILLS, morning=KILLS)
    def continue_the_class_after_a_night(self, evening, morning):
        life, _ = self.begin("a night of the class")
        life.command(model.power_off, "class", "down", "--keep", kill=evening)
        life.compare()
        stages = model.unchanged if life.state.running else partial(model.up, edition=life.edition)
        life.command(stages, "class", "up", kill=morning)
        assert life.ask_class("links") == life.links

    @rule(interrupt=st.one_of(st.none(), PERCENTS))
    def end_the_class_and_begin_again(self, interrupt):
        self.ensure_an_exercise()
        life, _ = self.begin("end the class, and begin again")
        life.ensure_running()
        *_, graded = model.check(life.state)
        life.end_class(interrupt)
        life.create_class()
        life.states = {model.State(model.Content(life.edition), passed=graded.passed)}

    @rule(part=st.sampled_from(["the lab file", "the build directory"]))
    def edit(self, part):
        life, _ = self.begin(f"edit {part}")
        of_file, of_build = life.edition
        life.edition = (life.steps, of_build) if part == "the lab file" else (of_file, life.steps)
        life.write_files()

    @rule(kill=KILLS)
    def create_or_remove_a_second_lab(self, kill):
        """The two labs share their images. They do not run together, because a test has one lab at a time."""
        life, _ = self.begin("create or remove a second lab")
        if life.host.lab(SECOND).exists:
            life.command(model.unchanged, "down", lab=SECOND, kill=kill)
            return
        life.command(model.power_off, "down", "--keep")
        options = (*life.options, "--storage", "none", "--until", "nodes")
        life.command(model.unchanged, "up", *options, lab=SECOND, kill=kill)
        life.command(model.unchanged, "down", "--keep", lab=SECOND)

    @rule(everything=st.booleans(), kill=KILLS)
    def remove_unused_images(self, everything, kill):
        life, _ = self.begin("remove unused images")
        life.command(model.unchanged, "image", "prune", *["--all"] * everything, kill=kill)


@pytest.mark.timeout(1800 + 60 * STEPS)
def test_no_sequence_of_commands_loses_work(image, tmp_path):
    without_shrinking = settings(
        max_examples=math.ceil(STEPS / STEPS_PER_EXAMPLE),
        stateful_step_count=STEPS_PER_EXAMPLE,
        phases=[Phase.generate],
        database=None,
        deadline=None,
        suppress_health_check=list(HealthCheck),
    )
    with rebootable_host() as host:
        life = Life(host, tmp_path, image)
        try:
            run_state_machine_as_test(seed(SEED)(partial(Commands, life)), settings=without_shrinking)
        except Flaky as error:
            raise life.failure or error from None
    assert life.steps > STEPS / 2
