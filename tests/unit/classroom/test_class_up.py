"""What `class up` makes of the stored class, its file and its options. No lab or gateway is started."""

import json
import time
from collections import namedtuple

import psutil
import pytest

from labctl.base import events
from labctl.base.context import Context
from labctl.base.errors import FAILED, OK, USAGE
from labctl.classroom import capacity, grades, lifecycle, process
from labctl.classroom.incus.place import OnIncus
from labctl.classroom.local import ThisHost
from labctl.classroom.place import PlacedLab
from labctl.classroom.record import GatewaySettings, Store
from labctl.cli.main import run
from labctl.host import packages
from tests.rig.classroom import certificate_for, steps
from tests.rig.errors import raises_code, refuses


@pytest.fixture
def warnings():
    return []


@pytest.fixture
def up(paths, tmp_path, monkeypatch, warnings):
    """Runs `class up` with a class file of these keys, and returns the students' links."""
    monkeypatch.setattr(process, "start", lambda *_: None)
    monkeypatch.setattr(ThisHost, "start", lambda *_: [])
    monkeypatch.setattr(packages, "install_missing", lambda *_: None)
    (tmp_path / "roster.csv").write_text("name\nKim\nLee\n")
    context = Context(on_event=lambda event: isinstance(event, events.Warned) and warnings.append(event))

    def with_file(options=None, **keys):
        (file := tmp_path / "class.yaml").write_text(json.dumps({"roster": "roster.csv", **keys}))
        started = lifecycle.up(context, file, gateway=options, overcommit=True)
        return [student.url for student in started.links.students]

    return with_file


def test_the_file_changes_only_the_keys_that_it_has(up, tmp_path, warnings):
    certificate, key = certificate_for("localhost", tmp_path)
    tls = {"listen": "127.0.0.1", "host": "localhost", "certificate": certificate, "key": key}
    links = up(tls, gateway={"port": 8443}, lab={"nodes": 2, "storage": "none"})
    assert links[0].startswith("https://localhost:8443/")
    assert up(gateway={"port": 8443}, lab={"family": "debian"}) == up(gateway={}) == up() == links
    lab = Store("class").load().lab
    assert (lab.nodes, lab.storage, lab.family, warnings) == (2, "none", "debian", [])


def test_null_removes_a_setting(up):
    up({"host": "localhost"}, lab={"nodes": 2})
    assert up(gateway={"host": None}, lab={"nodes": None})[0].startswith("http://127.0.0.1:")
    assert Store("class").load().lab.nodes is None


def test_changed_links_come_with_a_warning(up, warnings, capsys):
    up({"port": 9000}, gateway={"port": 8443})
    assert warnings == []
    up(gateway={"port": 8443})
    [warning] = warnings
    assert all(port in warning.message for port in (":9000", ":8443"))
    for command in ("up", "serve"):
        assert run(["class", command, "--port", "9001", "--dry-run"]) == OK
        assert ":8443" in capsys.readouterr().err


def test_without_a_file_the_class_continues_as_it_is(up, tmp_path, capsys):
    links = up(name="ha", gateway={"port": 8443})
    lifecycle.down(Context(), "ha", ["Lee"])
    (tmp_path / "roster.csv").unlink()
    assert run(["class", "up", "--class", "ha", "--overcommit", "--json"]) == OK
    started = json.loads(capsys.readouterr().out)
    assert steps(started) == [("start", None)]
    assert [student["url"] for student in started["links"]["students"]] == links[:1]


def test_without_a_file_there_must_be_a_class_with_students(up, tmp_path, capsys):
    refuses(capsys, ["class", "up"], USAGE, "class.not_found")
    assert not (tmp_path / "classes").exists()
    up()
    lifecycle.down(Context(), "class")
    refuses(capsys, ["class", "up"], USAGE, "class.roster_required")


def test_the_status_has_what_the_host_has_left(up, monkeypatch):
    up()
    monkeypatch.setattr(psutil, "virtual_memory", lambda: namedtuple("Memory", "available")(1000))
    monkeypatch.setattr(capacity, "HOST_DISK", 0)
    free = grades.status(Context(), "class").free
    assert (free.memory, free.low) == (1000, ["memory"])
    assert free.disk > 0


@pytest.fixture
def public(tmp_path):
    certificate, key = certificate_for("lab.example.test", tmp_path)
    return {"listen": "192.0.2.1", "certificate": certificate, "key": key}


@pytest.mark.parametrize(
    "names", [{}, {"listen": "::", "host": "localhost"}, {"listen": None, "host": "proxy.example.test"}]
)
def test_other_computers_are_served_only_if_the_students_are_trusted(up, public, names):
    with raises_code("class.trust_required"):
        up(public | names)
    assert Store("class").find() is None
    assert up(public | names, trusted=True) == up()
    with raises_code("class.trust_required"):
        up(trusted=False)


@pytest.mark.parametrize("command", ["up", "serve"])
def test_a_local_class_needs_the_option_to_serve_other_computers(up, public, capsys, command):
    up()
    line = ["class", command, "--dry-run", *(f"--{name}={value}" for name, value in public.items())]
    refuses(capsys, line, USAGE, "class.trust_required")
    assert run([*line, "--trusted"]) == OK


def test_a_stored_class_that_serves_other_computers_continues(up, public):
    up()
    Store("class").change(lambda now: now.model_copy(update={"gateway": GatewaySettings(**public)}))
    assert run(["class", "up", "--overcommit"]) == run(["class", "serve", "--dry-run"]) == OK


@pytest.mark.parametrize("options", ["--replace-lost", "--trusted --incus school", "--key key.pem"])
def test_an_option_that_does_not_apply_is_refused(up, capsys, options):
    up()
    refuses(capsys, ["class", "up", *options.split()], USAGE, "class.invalid_option")


@pytest.mark.parametrize("copied", [None, time.time()], ids=["without a copy", "with a copy"])
def test_a_lost_lab_is_replaced_only_on_request(up, public, monkeypatch, capsys, copied):
    started = []
    labs = {"01": PlacedLab("lost", "m1", copied), "02": PlacedLab("stopped", "m2")}
    monkeypatch.setattr(OnIncus, "pending", lambda *_: dict(labs))
    monkeypatch.setattr(OnIncus, "check", lambda *_, **__: None)
    monkeypatch.setattr(OnIncus, "start", lambda _, pending: started.append(list(pending)) or [])
    up(public, incus={"remote": "school"})
    assert run(["class", "up", "--dry-run"]) == FAILED
    assert "--replace-lost" in capsys.readouterr().err
    assert run(["class", "up", "--json"]) == FAILED
    assert steps(json.loads(capsys.readouterr().out)) == [("none", "class.host_lost"), ("start", None)]
    assert run(["class", "up", "--json", "--replace-lost"]) == OK
    assert steps(json.loads(capsys.readouterr().out)) == [("recover", None), ("start", None)]
    assert started == [["02"], ["02"], ["01", "02"]]
