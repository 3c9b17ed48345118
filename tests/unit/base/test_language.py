"""What commands show is in the learner's language; JSON stays as it is."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from labctl.api.status import StorageStatus
from labctl.base.errors import HOST_LACKS, HostLacks, TimedOut
from labctl.base.paths import LabPaths, image_store, lab_paths
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.cli.main import run
from labctl.cli.outcome import how_to_go_on
from labctl.cli.output import console, status_text
from labctl.cli.parsing.language import select_language
from labctl.course.files.bilingual import HANGUL
from labctl.course.records import progress
from labctl.image import build
from labctl.lab.progress import UpProgress
from labctl.lab.snapshots import capture
from labctl.lab.snapshots import snapshot as snapshots


@pytest.fixture(autouse=True)
def nowhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """No lab, and the language of a learner in Korea; English again at the end."""
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path / "state"))
    for name in ("LABCTL_LANG", "LABCTL_LAB", "LC_ALL", "LC_MESSAGES", "LABCTL_INVOKED_AS"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("LANG", "ko_KR.UTF-8")
    yield
    monkeypatch.setenv("LANG", "C.UTF-8")
    select_language()


@pytest.mark.parametrize("words", [["--help"], ["up", "-h"], ["snapshot", "--help"], ["snapshot"]])
def test_help_is_korean(
    words: list[str], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    run(words)
    told = "".join(capsys.readouterr())
    for word in ("사용법: labctl", "옵션", "도움말"):
        assert word in told
    assert not re.search(r"Usage|Options|Commands|default:|env var", told)
    monkeypatch.setenv("LANG", "C.UTF-8")
    run(words)
    told = "".join(capsys.readouterr())
    assert "Usage: labctl" in told
    assert not HANGUL.search(told)


# -- as a learner sees it --------------------------------------------------------------------------


@pytest.mark.parametrize(
    "words",
    [
        ["status"],
        ["status", "--lab", "none"],
        ["snapshot", "list"],
        ["snapshot", "restore", "x"],
        ["exec", "node1", "--", "true"],
        ["up", "--mode", "cloud"],
        ["upp"],
        ["up", "--nods", "3"],
        ["ssh"],
        ["forward"],
        ["up", "--lab", "Not a name"],
        ["up", "--nodes", "x"],
        ["up", "--nodes"],
        ["up", "--until", "x"],
        ["logs", "--lines", "0"],
        ["down", "too", "many"],
    ],
)
def test_an_error_is_korean_with_its_labels(words: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert run(words) != 0
    told = capsys.readouterr().err
    assert told.startswith("오류: ")
    assert HANGUL.search(told.splitlines()[0].removeprefix("오류: ")), told
    assert "\n해결: " in told
    assert not re.search(r"error:|fix:", told)


def test_down_without_a_lab(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["down"]) == 0
    assert capsys.readouterr().out == "default 랩이 없어 할 일이 없습니다.\n"
    assert run(["down", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["removed"] == []


def test_a_lab_that_cannot_be_ended_bars_no_others_way(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    ended = []

    def take_down(name: str, **_: object) -> bool:
        if name != "b":
            raise HostLacks(f"The lab {name} is far away.")
        ended.append(name)
        return True

    monkeypatch.setattr("labctl.lab.down.labs", lambda: ["a", "b", "c"])
    monkeypatch.setattr("labctl.lab.down.take_down", take_down)
    assert run(["down", "--all"]) == HOST_LACKS
    assert ended == ["b"]
    told = capsys.readouterr().err
    assert "lab a is far away" in told
    assert "lab c is far away" in told


def known_lab() -> LabPaths:
    paths = lab_paths("default")
    paths.logs.mkdir(parents=True)
    return paths


def test_status_of_a_lab_that_is_off(capsys: pytest.CaptureFixture[str]) -> None:
    known_lab()
    assert run(["status"]) == 0
    told = capsys.readouterr().out
    assert told.startswith("default 랩(")
    for word in ("노드", "서버", "클러스터", "주소", "꺼짐", "오프라인"):
        assert word in told
    assert not re.search(r"\b(off|offline|machine|addresses|stopped)\b", told)
    assert run(["status", "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert document["state"] == "stopped"
    assert {node["state"] for node in document["nodes"]} == {"off"}


def test_the_language_that_was_asked_for_in_the_lab_goes_before_the_locales(
    capsys: pytest.CaptureFixture[str],
) -> None:
    paths = known_lab()
    progress.change(paths, lambda now: now.model_copy(update={"lang": "en"}))
    assert run(["status"]) == 0
    assert capsys.readouterr().out.startswith("Lab default (")


def test_labctl_lang_goes_before_all(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    known_lab()
    monkeypatch.setenv("LABCTL_LANG", "en")
    assert run(["status"]) == 0
    assert capsys.readouterr().out.startswith("Lab default (")
    assert run(["status", "--lab", "none"]) != 0
    assert capsys.readouterr().err.startswith("error: There is no lab")


def test_snapshots_are_listed_in_korean(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    paths = known_lab()
    assert run(["snapshot", "list"]) == 0
    assert "labctl snapshot create" in capsys.readouterr().out
    snapshot = snapshots.Snapshot(
        name="fresh", lab="default", created="2020-01-01T00:00:00+00:00", family="debian", image="i",
        images=(), nodes={"node1": "", "node2": ""}, until="all", storage="none", quorate=True, names=(),
        size=2**20, bytes=1, entries=1, note=capture.BY_UP,
    )  # fmt: skip
    monkeypatch.setattr(snapshots, "names", lambda _: ["fresh"])
    monkeypatch.setattr(snapshots, "load", lambda *_: snapshot)
    assert run(["snapshot", "list"]) == 0
    told = capsys.readouterr().out
    for word in ("스냅샷", "경과", "크기", "노드 2개, 쿼럼 있음", "labctl up이 만듦"):
        assert word in told
    assert run(["snapshot", "list", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["snapshots"][0]["note"] == "made by labctl up"
    assert paths.root.is_dir()


def test_storage_is_told_in_korean() -> None:
    select_language()
    storage: dict[str, Any] = {
        "driver": "userspace",
        "reason": Text(
            "the userspace driver is not available: {lack}",
            lack=Text("{program} is not installed on the host", program="iscsiadm"),
        ),
        "target": {"iqn": "iqn.x", "portal": "192.0.2.1:3260", "answers": True},
        "sessions": [
            {"node": "node1", "initiator": "iqn.y", "logged_in": True},
            {"node": "node2", "initiator": "iqn.y", "logged_in": False},
        ],
        "disks": [{"name": "data", "size": 2**30, "served": True, "wwn": "", "nodes": []}],
    }
    lines = [console.translate(line) for line in status_text.storage_lines(StorageStatus(**storage))]
    assert all(HANGUL.search(line) for line in lines), lines
    assert "호스트에 iscsiadm 없음" in lines[1]


def test_what_the_lab_says_is_korean_with_its_stage(capsys: pytest.CaptureFixture[str]) -> None:
    select_language()
    steps = console.ProgressDisplay("labctl up")
    going = UpProgress(steps.say, steps.stage)
    with going.during(Text("nodes")):
        going.say(
            Text(
                "{node}: {doing} ({reason})",
                node="node1",
                doing=Text("creating the node"),
                reason=Text("the node does not exist"),
            )
        )
        going.say("STEP 1/9: FROM scratch")  # what a program says stays
    told = capsys.readouterr().err.splitlines()
    assert told[0].endswith("노드: node1: 만드는 중입니다 (아직 없음)")
    assert told[1].endswith("STEP 1/9: FROM scratch")
    assert list(going.times) == ["nodes"], "what JSON tells of a stage is its name"


def test_what_interrupts_is_told_in_korean() -> None:
    select_language()
    assert (
        console.translate(how_to_go_on(["up"]))
        == "중단되었습니다. 계속하려면 `labctl up`, 랩을 삭제하려면 `labctl down`을 실행하십시오."
    )
    assert console.translate(how_to_go_on(["status"])) == "중단했습니다."


def test_an_error_of_a_wait_is_told_in_korean(capsys: pytest.CaptureFixture[str]) -> None:
    select_language()
    with pytest.raises(TimedOut) as caught:
        wait_until(
            Text("the cluster to form"), lambda: False, timeout=0, last_seen=lambda: Text("no node responds")
        )
    console.error(caught.value)
    told = capsys.readouterr().err
    assert "0초" in told
    assert "클러스터 구성" in told
    assert "응답하는 노드가 없음" in told


@pytest.mark.parametrize("rebuilt", [True, False])
def test_build_speaks_korean_and_what_podman_says_stays(
    rebuilt: bool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def built(*_: object, on_line: Callable[[str], None], **__: object) -> build.BuiltImage:
        on_line(Text("Pulling {base}.", base="localhost/base"))
        on_line("STEP 1/9: FROM base")
        return build.BuiltImage(
            tag="node:debian", id="1", family="debian", inputs="", base="pulled", packages={"pcs": "0.11"},
            empty_cib="", size=10**9, seconds=61.4, rebuilt=rebuilt,
        )  # fmt: skip

    monkeypatch.setattr(build, "build", built)
    assert run(["build"]) == 0
    told = capsys.readouterr()
    assert "localhost/base를 받는 중입니다" in told.err
    [log] = image_store().glob("logs/build-*.log")
    assert "STEP 1/9: FROM base" in log.read_text()
    assert "빌드 단계를 실행하는 중입니다" in told.err
    state = "61초 만에 만들었습니다" if rebuilt else "최신 상태입니다"
    assert told.out == f"node:debian: {state}. 1.00 GB, 패키지 1개\n  pcs 0.11\n"
    monkeypatch.setenv("LABCTL_LANG", "en")
    assert run(["build"]) == 0
    state = "built in 61 s" if rebuilt else "up to date"
    assert capsys.readouterr().out == f"node:debian: {state}, 1.00 GB, 1 packages\n  pcs 0.11\n"
