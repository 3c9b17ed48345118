"""Cached verdicts, what counts as transient, and the secrets that a bug report must not contain."""

import json

import pytest

from labctl.base.errors import ActionFailed, HostLacks, TimedOut
from labctl.base.paths import lab_paths
from labctl.lab import resolved, verdicts
from labctl.lab.up.options import LabOptions
from labctl.lab.verdicts import AcceptanceVerdict, Combination
from labctl.nodes.cluster import secrets
from labctl.trials.acceptance.report import LOG_BYTES, bug_report
from labctl.trials.acceptance.selection import is_transient

TESTED = Combination(family="debian", image="abc", driver="userspace", mode="container")
LAB_FILE = """
services: {node1: {environment: {API: from-the-file}}}
x-lab:
  credentials: {root_password: 'r00t"x', hacluster_password: "${HIDDEN}"}
  fencing: {password: bmc-word}
  storage: {chap: {userid: someone, password: chap-word-1234}}
"""


@pytest.fixture(autouse=True)
def state(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))


@pytest.mark.parametrize("key", Combination.model_fields)
def test_a_verdict_holds_for_its_combination_alone(key):
    verdicts.save(AcceptanceVerdict(combination=TESTED, passed=True))
    assert verdicts.load(TESTED).passed
    assert (
        verdicts.load(TESTED.model_copy(update={key: ("other",) if key == "libraries" else "other"})) is None
    )


@pytest.mark.parametrize("passed", [True, False])
def test_changed_checks_discard_a_failure_but_not_a_pass(passed):
    verdicts.save(AcceptanceVerdict(combination=TESTED, passed=passed))
    assert verdicts.load(TESTED).passed is passed
    verdicts.save(AcceptanceVerdict(combination=TESTED, passed=passed, judge="of other checks"))
    assert (verdicts.load(TESTED) is not None) is passed


def test_only_the_code_that_judges_a_lab_is_in_the_digest(tmp_path):
    digests = [verdicts.judge_digest(tmp_path)]
    for name in ("cli", "diagnose/checks", "trials/acceptance"):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / "changed.py").write_text("pass")
        digests.append(verdicts.judge_digest(tmp_path))
    assert digests[0] == digests[1] != digests[2] != digests[3]
    assert verdicts.judge_digest() != digests[0]


@pytest.mark.parametrize("damage", [lambda text: text[:40], lambda text: text.replace('": 1', '": 2')])
def test_a_damaged_or_newer_verdict_is_ignored(damage):
    verdicts.save(AcceptanceVerdict(combination=TESTED, passed=True))
    TESTED.file.write_text(damage(TESTED.file.read_text()))
    assert verdicts.load(TESTED) is None
    assert verdicts.load_all() == []


@pytest.mark.parametrize(
    ("check", "error", "load", "transient"),
    [
        ("boot", TimedOut, 0.5, False),
        ("boot", TimedOut, 9, True),
        ("boot", HostLacks, 0, True),
        ("login.key", ActionFailed, 0.5, False),
        ("fencing.real", ActionFailed, 9, True),
        ("image.contents", ActionFailed, 9, False),
        ("image.contents", TimedOut, 9, True),
    ],
)
def test_only_a_lasting_failure_is_a_verdict(check, error, load, transient):
    assert is_transient(check, error("x"), load) is transient


@pytest.fixture
def paths(tmp_path, monkeypatch):
    (tmp_path / "lab.yaml").write_text(LAB_FILE)
    monkeypatch.setenv("HIDDEN", "from-the-shell")
    options, lab = LabOptions(overrides=(tmp_path / "lab.yaml",), family="centos").described("x", print)
    paths = lab_paths("x")
    paths.logs.mkdir(parents=True)
    resolved.save(paths, resolved.ResolvedLab(options=options, described=lab, lab=lab))
    return paths


def test_a_report_has_the_logs_without_their_secrets(paths, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "http://kim:proxy-word@proxy.example")
    keys = secrets.load_or_make(paths.secrets, "x")
    known = ["from-the-file", "from-the-shell", "bmc-word", "chap-word-1234", keys.pcs_token]
    known.append(keys.ssh_private.splitlines()[2])
    others = [
        'r00t"x',
        json.dumps('r00t"x'),
        "https://kim:url@word@mirror.example/",
        "Password: old-word",
    ]
    lines = ["x" * LOG_BYTES, *known, *others, "node2 of centos is off"]
    (paths.logs / "labd.log").write_text("\n".join(lines))
    report = bug_report([])
    assert report["labs"]["x"]["logs"]["labd.log"][-1] == "node2 of centos is off"
    assert "HTTPS_PROXY" in report["variables"]
    text = json.dumps(report, ensure_ascii=False)
    assert [word for word in (*known, "r00t", "kim", "word@", "old-word", "xxxx") if word in text] == []


def test_a_lab_whose_secrets_are_unknown_contributes_no_logs(paths):
    (paths.logs / "labd.log").write_text("bmc-word")
    paths.record.write_text('{"format": 2, "lab": "bmc-word"}')
    report = bug_report([])
    assert "x" in report["labs"]
    assert "bmc-word" not in json.dumps(report)
