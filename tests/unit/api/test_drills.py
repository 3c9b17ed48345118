"""Lab.drill(): its options, its sequence of faults, and interruptions. The testbed is a stand-in."""

import json
import re
from types import SimpleNamespace

import pytest

from labctl import Cancellation, Context, Lab
from labctl.api import evidence, provenance
from labctl.api.trials.drill_record import MAX_JOURNALS
from labctl.base.context import cancellation
from labctl.base.errors import INTERRUPTED, OK, USAGE, ActionFailed, Cancelled
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.cli.main import run
from labctl.trials.drills import cleanup, drill, journal_excerpts, plan, preflight
from labctl.trials.drills.instances import PromotionExcess
from labctl.trials.drills.rounds import ClusterEvents, RoundRecovery
from tests.fakes import recorded
from tests.fakes.drill import FakeObserver, actions_on, prepared_with
from tests.rig.cibs import cib, primitive
from tests.rig.errors import raises_code, refuses


@pytest.fixture
def cleaned(running_lab, monkeypatch):
    """A cluster that survives every step at once. Returns a list with an entry per cleanup."""

    def prepared(members, paths, *_, **__):
        return prepared_with(actions_on(members, paths))

    calls = []
    running_lab.script(recorded.PROBE, recorded.answer())  # no corosync.conf: the lab file's cluster
    running_lab.script(["cibadmin", "--query"], RunResult((), 0, cib(primitive("db", pw="of-the-cib")), ""))
    for script in (provenance.LIST_WITH_IMAGE, journal_excerpts.READ):
        running_lab.script(["sh", "-c", script], RunResult((), 0, "", ""))
    monkeypatch.setattr(preflight, "claim", lambda *_: {})
    monkeypatch.setattr(drill, "prepared", prepared)
    monkeypatch.setattr(cleanup, "clear", lambda *_: calls.append("clear"))
    monkeypatch.setattr(drill, "run_step", lambda *_: None)
    return calls


def sequence(result):
    return [(fault.number, fault.test, fault.where) for fault in result.faults]


def test_cts_runs_every_test_once_and_resumes_with_its_seed(cleaned):
    result = Lab("x").drill("cts")
    assert result.ok
    assert sorted(fault.test for fault in result.faults) == sorted(plan.CTS)
    resumed = Lab("x").drill("cts", seed=result.seed, first=5, faults=3)
    assert sequence(resumed) == sequence(result)[4:7]


def test_the_command_continues_with_the_same_faults(cleaned, capsys):
    def faults(*options):
        assert run(["drill", "cts", "--seed", "3", "--json", *options]) == OK
        report = json.loads(capsys.readouterr().out)
        return [(fault["number"], fault["test"], fault["where"]) for fault in report["faults"]]

    _, second = faults("--faults", "2")
    assert faults("--faults", "1", "--from", "2") == [second]


def test_failover_has_one_fault_and_no_seed(cleaned, tmp_path):
    result = Lab("x").drill("failover", junit=str(tmp_path / "drill.xml"))
    assert (sequence(result), result.seed) == ([(1, "failover", "node1")], None)
    assert "drill.faults" in (tmp_path / "drill.xml").read_text()


def test_ctrl_c_stops_a_python_caller_and_gives_the_command_a_result(cleaned, monkeypatch, capsys):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(drill, "run_step", interrupt)
    with pytest.raises(KeyboardInterrupt):
        Lab("x").drill("failover")
    assert run(["drill", "failover", "--json"]) == INTERRUPTED
    assert '"interrupted": true' in capsys.readouterr().out
    assert len(cleaned) == 2


def test_an_interrupted_drill_reports_its_fault(cleaned, monkeypatch, capsys):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(FakeObserver, "await_recovery", interrupt)
    assert run(["drill", "failover", "--json"]) == INTERRUPTED
    report = json.loads(capsys.readouterr().out)
    assert [(fault["where"], fault["whole"]) for fault in report["faults"]] == [("node1", None)]
    statuses = {check["id"]: check["status"] for check in report["checks"]}
    assert {statuses[f"drill.{name}"] for name in ("faults", "members", "resources")} == {"skipped"}


def test_only_a_failed_drill_saves_evidence_and_does_so_before_the_cleanup(cleaned, monkeypatch, tmp_path):
    def save(_, parent, **__):
        cleaned.append("evidence")
        return SimpleNamespace(directory=parent)

    monkeypatch.setattr(evidence, "save_evidence", save)
    assert Lab("x").drill("failover", evidence=tmp_path).evidence is None
    monkeypatch.setattr(FakeObserver, "await_recovery", lambda *_: RoundRecovery())
    assert Lab("x").drill("failover", evidence=tmp_path).evidence == str(tmp_path)
    assert cleaned == ["clear", "evidence", "clear"]
    assert json.loads((tmp_path / "drill.json").read_text())["failed"] == 1


def test_a_late_fault_that_promotes_too_often_has_its_journal(cleaned, running_lab, monkeypatch, tmp_path):
    def prepared(members, paths, *_, **__):
        return prepared_with(actions_on(members, paths), promotable=True)

    excess = PromotionExcess(clone="db-clone", nodes=["node1", "node2"], allowed=1, seconds=3)
    events = iter([*[ClusterEvents()] * (MAX_JOURNALS + 1), ClusterEvents(excesses=(excess,))])
    line = {"MESSAGE": "promoted", "__REALTIME_TIMESTAMP": str(2 * 10**15)}
    running_lab.script(["sh", "-c", journal_excerpts.READ], RunResult((), 0, json.dumps(line), ""))
    monkeypatch.setattr(drill, "prepared", prepared)
    monkeypatch.setattr(FakeObserver, "events", lambda *_, **__: next(events))
    monkeypatch.setattr(evidence, "save_evidence", lambda *_, **__: SimpleNamespace(directory=tmp_path))
    faults = Lab("x").drill("cts", faults=MAX_JOURNALS + 2).faults
    assert [bool(fault.journal) for fault in faults[-3:]] == [True, False, True]


def test_the_url_of_a_probe_is_not_split_like_a_command(cleaned):
    url = "http://node1/?name=O'Neil"
    for probe in (url, f"{url}\n", [url]):
        assert Lab("x").drill("failover", resource="db", probe=probe).setup.workload["probe"] == url
    with raises_code("service.outside_lab"):
        Lab("x").drill("failover", resource="db", probe="http://no-such-node/")


def test_no_file_of_a_drill_has_a_password(cleaned, monkeypatch, tmp_path):
    def fail(*_):
        raise ActionFailed(Text("{error}", error="refused: of-the-cib Tulip4711 password=hunter2"))

    monkeypatch.setattr(evidence, "save_evidence", lambda _, parent, **__: SimpleNamespace(directory=parent))
    monkeypatch.setattr(drill, "run_step", fail)
    files = {"evidence": tmp_path, "junit": tmp_path / "junit.xml", "html": tmp_path / "page.html"}
    Lab("x").drill("failover", probe="PGPASSWORD=Tulip4711 psql", resource="db", **files)
    for name in ("drill.json", "drill.html", "junit.xml", "page.html"):
        text = (tmp_path / name).read_text()
        assert "refused: REMOVED REMOVED password=REMOVED" in text
        assert not re.search("of-the-cib|Tulip4711|hunter2", text)


def test_a_cancelled_drill_cleans_up(cleaned, monkeypatch):
    cancel = Cancellation()

    def cancelled(*_):
        cancel.cancel()
        cancellation().check()

    monkeypatch.setattr(drill, "run_step", cancelled)
    with pytest.raises(Cancelled):
        Lab("x", Context(cancel=cancel)).drill("failover")
    assert len(cleaned) == 1


@pytest.mark.parametrize(
    ("words", "named"),
    [
        (["failover", "--probe", "true", "--resource", ""], "--resource"),
        (["failover", "--probe", "true"], "--resource"),
        (["failover", "--resource", ""], "--resource"),
        (["failover", "--resource", " "], "--resource"),
        (["failover", "--probe", "", "--resource", "web"], "--probe"),
        (["failover", "--probe", "'", "--resource", "web"], "quotation"),
        (["failover", "--probe", "no-such-program", "--resource", "web"], "no-such-program"),
        (["failover", "--resource", "web", "--write", "true"], "--read"),
        (["failover", "--resource", "web", "--read", "true"], "--write"),
        (["failover", "--write", "true", "--read", "true"], "--resource"),
        (["failover", "--resource", "web", "--write", " ", "--read", "true"], "--write"),
        (
            ["failover", "--resource", "web", "--write", "true", "--read", "true", "--probe", "true"],
            "--probe",
        ),
        (["failover", "--resource", "web", "--leader", "true"], "--leader"),
        (["failover", "--leader", "true"], "Pacemaker"),
        (["failover", "--rejoin", "true"], "--resource"),
        (["failover", "--client", "node1"], "--write"),
    ],
)
def test_an_invalid_option_is_refused(cleaned, capsys, words, named):
    assert named in refuses(capsys, ["drill", *words], USAGE, "drill.invalid_option")


@pytest.mark.parametrize(("name", "option"), [("cts", "--faults"), ("random", "--minutes")])
def test_a_drill_without_faults_is_refused(cleaned, capsys, name, option):
    assert run(["drill", name, option, "0"]) == USAGE
    assert option in capsys.readouterr().err


def test_invalid_arguments_of_python_callers(cleaned):
    with raises_code("drill.unknown"):
        Lab("x").drill("failovre")
    with raises_code("drill.invalid_option"):
        Lab("x").drill("random", minutes=0)
    with pytest.raises(TypeError):
        Lab("x").drill("failover", seed=1)
