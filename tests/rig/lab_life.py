"""Runs the steps of tests/lab/up/test_lab_life.py in a real lab, and compares that with lab_model.py."""

# ruff: noqa: T201 (the output of a failure is the sequence of steps)
import json
import os
import signal
import time
from dataclasses import replace
from functools import partial

from labctl.api.course import students
from labctl.base.errors import BUG
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from labctl.course.records import progress
from labctl.host import processes
from tests.rig import lab_model as model
from tests.rig.classroom import free_port
from tests.rig.small_course import EXERCISE, IS_BLOCKED, write_course
from tests.rig.terminal import CTRL_C

CLASS, SECOND = "t-life", "t-life-second"
LOSING_EXERCISE = "extra/other"  # a power loss discards unsynced writes in it
EXERCISES = (EXERCISE, LOSING_EXERCISE)
LAB_FILE = """\
services:
  node1: &node {{build: ./image, environment: {{EDITION: '{edition}'}}}}
  node2: *node
"""
LOOK = f"""
echo "$(tr '\\0' '\\n' </proc/1/environ | sed -n 's/^EDITION=//p')"; cat /opt/edition
echo "$(cat /root/work)"; echo "$(cat /tmp/work)"
dd if=/dev/sdb bs=4096 count=1 iflag=direct status=none | tr -d '\\0'; echo
{IS_BLOCKED} >/dev/null && echo fault || echo sound
echo "$(cat /opt/setting)"; echo "$(cksum </root/data)"
"""
WITHOUT_LOCK = ("check", "fault", "power", "wait")  # these commands have no --wait
OF_COURSE = {"fresh", "before-course"}
RESCUE, KEPT_RESCUES = "before-up-", 3


def is_modelled(name):
    """Which of its saves a restore deletes depends on the time between restores, which the model lacks."""
    return name not in OF_COURSE and not name.startswith("before-restore-")


def rescue_number(name):
    return int(name.removeprefix(RESCUE)) if name.startswith(RESCUE) else 0


class Life:
    """The lab of a class's only student, and the states that it may be in."""

    def __init__(self, host, directory, image):
        self.host, self.image = host, image
        self.directory = directory
        self.course = directory / "course"
        for name in EXERCISES:
            write_course(
                self.course,
                exercise=name,
                start="fresh",
                loses_writes=name == LOSING_EXERCISE,
                unless=IS_BLOCKED,
                volatile=True,
                breaks="open",
            )
        self.steps, self.seconds = 0, {}
        self.edition, self.created, self.ignored = (0, 0), {}, set()
        self.write_files()
        family = image.rpartition(":")[2]
        self.options = ("--file", directory / "lab.yaml", "--family", family)
        settings = {"name": CLASS, "roster": "roster.csv", "courses": ["course"]}
        settings |= {"lab": {"file": "lab.yaml", "family": family}, "gateway": {"port": free_port()}}
        (directory / "class.yaml").write_text(json.dumps(settings))
        (directory / "roster.csv").write_text("name\nAda\n")
        self.create_class()
        self.states = {model.State()}

    def create_class(self):
        started = json.loads(self.host.labctl("class", "up", self.directory / "class.yaml", "--json").stdout)
        self.links, name = started["links"], started["students"][0]["lab"]
        self.host.log_in_as(name)
        self.lab = self.host.lab(name)

    def end_class(self, interrupt):
        """interrupt: as `kill` of command(), for a first try."""
        words = ("class", "down", "--yes")
        if interrupt:
            print(f"  labctl class down (kill: {interrupt})")
            seconds = self.seconds.get((None, *words[:2]), 5)
            self.interrupt(*self.with_subject(words, None), after=seconds * interrupt[0] / 100)
        self.command(model.unchanged, *words)
        assert not self.lab.exists

    def ask_class(self, command):
        return json.loads(self.host.labctl("class", command, "--class", CLASS, "--json").stdout)

    @property
    def state(self):
        """After compare(), the states differ only in what cannot be seen."""
        return next(iter(self.states))

    def write_files(self):
        build = self.directory / "image"
        build.mkdir(exist_ok=True)
        (self.directory / "lab.yaml").write_text(LAB_FILE.format(edition=self.edition[0]))
        (build / "Containerfile").write_text(f"FROM {self.image}\nCOPY edition setting /opt/\n")
        (build / "setting").write_text(f"{model.Content().setting}\n")
        (build / "edition").write_text(f"{self.edition[1]}\n")

    def apply(self, stages):
        self.states = {list(stages(state))[-1] for state in self.states}

    def with_subject(self, words, lab):
        """The command with the options that name its class or its lab."""
        if words[0] == "class":
            return (*words, "--class", CLASS)
        if words[0] == "image":
            return words
        wait = () if words[0] in WITHOUT_LOCK else ("--wait", "60")
        return (*words, "--lab", lab or self.lab.name, *wait)

    def command(self, stages, *words, kill=None, lab=None, exit_code=0):
        """Run labctl, or kill it and recover as the user would. lab: by default the student's."""
        kind = (lab, *words[: 2 if words[0] in ("snapshot", "class") else 1])
        words = self.with_subject(words, lab)
        print(f"  labctl {' '.join(map(str, words))}", f"(kill: {kill})" if kill else "")
        if kill is None:
            began = time.monotonic()
            result = self.host.labctl(*words, check=False)
            assert result.rc == exit_code, result.describe()
            self.seconds[kind] = time.monotonic() - began
            self.apply(stages)
            return
        percent, how = kill
        stop = self.interrupt if how == "Ctrl-C" else self.host.kill_labctl
        stop(*words, after=self.seconds.get(kind, 5) * percent / 100)
        self.states |= {stage for state in self.states for stage in stages(state)}
        if how == "kill and reboot":
            self.reboot()
        if lab == SECOND:
            self.command(model.unchanged, "down", lab=SECOND)
        self.up()

    def interrupt(self, *words, after):
        with self.host.on_terminal(*words) as terminal:
            terminal.read(after)
            terminal.type(CTRL_C)
            assert terminal.end() != BUG, terminal.output

    def up(self, kill=None):
        self.command(partial(model.up, edition=self.edition), "up", kill=kill)

    def ensure_running(self):
        if not self.state.running:
            self.up()
            self.compare()

    def reboot(self):
        print("  reboot of the host")
        self.host.reboot()
        self.apply(model.crash)

    def end_init(self, signal_number):
        """End the lab as kill -9 does, or the host's shutdown, which must not have to wait."""
        print(f"  {signal_number.name} to the lab's PID 1")
        with self.host.context.active():
            init = bubble.find(self.lab.paths).init
        os.kill(init, signal_number)
        wait_until("the lab to stop", lambda: not self.lab.running, timeout=120)
        if signal_number != signal.SIGKILL:
            wait_until("its processes to exit", lambda: processes.has_exited(init), timeout=120)
        self.apply(model.crash)

    def await_node(self, node):
        """Wait until a node that may have been fenced is back in the cluster, with its disk."""
        self.command(model.unchanged, "wait", "node", node, "--timeout", "300")
        self.on(node, "until test -b /dev/sdb; do sleep 0.5; done")

    def on(self, node, script, *arguments):
        return self.lab.node(node).run("sh", "-c", script, *arguments, timeout=120).stdout

    def compare(self):
        """Keep the states that agree with the lab. There must be one."""
        self.adopt_rescue(self.follow_snapshots())
        self.drop_displaced_rescues()
        seen = self.observe()
        matching = {state for state in self.states if self.expected(state) == seen}
        assert matching, f"found    {seen}" + "".join(f"\nexpected {self.expected(s)}" for s in self.states)
        self.states = matching

    def follow_snapshots(self):
        """Returns the new automatic ones, oldest first. `up` uses the name of a deleted one again."""
        listing = self.lab.list_snapshots()
        assert listing.damaged == []
        earlier, self.created = self.created, {entry.name: entry.created for entry in listing.snapshots}
        new = {name for name, created in self.created.items() if earlier.get(name) != created}
        self.ignored -= new
        return sorted(filter(rescue_number, new), key=rescue_number)

    def adopt_rescue(self, new):
        """Add the snapshot that `up` made before it recreated nodes. After a kill, it may make a second."""
        rescuing = {state for state in self.states if state.rescued}
        assert rescuing or not new, f"unexpected snapshots: {new}"
        self.states -= rescuing
        if new:
            self.states = {replace(s.with_snapshot(new[0], s.rescued), rescued=None) for s in rescuing}
            self.ignored.update(new[1:])
        assert self.states, "the nodes were recreated, and no snapshot has their old state"

    def drop_displaced_rescues(self):
        """`up` may delete its snapshot if it has made three newer ones."""
        numbers = sorted(filter(None, map(rescue_number, self.created)))
        if len(numbers) >= KEPT_RESCUES:
            for number in range(1, numbers[0]):
                self.apply(partial(model.delete_snapshot, name=f"{RESCUE}{number}"))

    def observe(self):
        with self.host.context.active():
            record = progress.load(self.lab.paths, self.host.context.student)
            recorded = students.record(self.host.context, self.lab.name).exercises
        seen = {
            "running": self.lab.running,
            "snapshots": sorted(filter(is_modelled, self.created.keys() - self.ignored)),
            "open": record.active,
            "passed": {name for name in EXERCISES if record.of(name).passed},
            "teacher's passes": {name for name, entry in recorded.items() if entry.passed},
        }
        if seen["running"]:
            seen |= {node: self.on(node, LOOK).splitlines() for node in ("node1", "node2")}
        return seen

    @staticmethod
    def expected(state):
        seen = {
            "running": state.running,
            "snapshots": sorted(name for name, _ in state.snapshots),
            "open": state.attempt.exercise if state.attempt else "",
            "passed": state.passed,
            "teacher's passes": state.passed,
        }
        if state.running:
            content = state.content
            common = [*map(str, content.edition), content.file]
            seen["node1"] = [*common, content.temporary, content.disk, "fault" if content.fault else "sound"]
            seen["node1"] += [model.Content().setting, ""]
            seen["node2"] = [*common, "", content.disk, "sound", content.setting, content.data]
        return seen
