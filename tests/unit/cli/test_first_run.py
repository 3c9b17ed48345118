"""What `doctor` lists for a user."""

from labctl.api import doctor
from labctl.cli.main import run


def test_doctor_lists_problems_first_and_nothing_that_only_tests_need(monkeypatch, capsys):
    statuses = {"root": "ok", "lio": "warning", "program-tmux": "warning", "disk": "failed"}
    findings = [
        doctor.HostFinding(id=name, status=status, message="", mend="", fix=None, required=True)
        for name, status in statuses.items()
    ]
    monkeypatch.setattr(
        doctor, "check_host", lambda *_, **__: doctor.HostReport(ready=False, findings=findings)
    )
    assert run(["doctor"]) == 69
    assert [word for word in capsys.readouterr().out.split() if word in statuses] == ["disk", "lio", "root"]
