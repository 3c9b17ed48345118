"""Test processes that share a host. Two Share objects exclude each other as two processes do (flock(2))."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from labctl.base.errors import TimedOut
from labctl.base.run import run
from tests.rig.sharing import Share

KILLED_RUN = """
import os, pathlib, sys
from tests.rig.sharing import Share
share = Share(pathlib.Path(sys.argv[1]), print)
share.begin_turn(alone=False)
share.claim("t-dead")
os.makedirs(sys.argv[1] + "/labs/t-dead")
os.kill(os.getpid(), 9)
"""


@pytest.fixture
def labs(tmp_path):
    (tmp_path / "labs").mkdir()
    return tmp_path / "labs"


@pytest.fixture
def shares(labs):
    pair = [Share(labs.parent, lambda name: (labs / name).rmdir(), timeout=0) for _ in range(2)]
    yield pair
    for share in pair:
        share.close()


def names(labs):
    return sorted(path.name for path in labs.iterdir())


def test_a_process_removes_only_its_own_labs_and_the_last_removes_the_rest(labs, shares):
    for share, name in zip(shares, ("t-a", "t-b"), strict=True):
        share.begin_turn(alone=False)
        share.claim(name)
        (labs / name).mkdir()
    for name in ("t-unclaimed", "users"):
        (labs / name).mkdir()
    shares[0].close()
    assert names(labs) == ["t-b", "t-unclaimed", "users"]
    shares[1].close()
    assert names(labs) == ["users"]


@pytest.mark.parametrize("how", ["claim", "start"])
def test_the_lab_of_a_killed_run_is_removed_while_another_run_goes_on(labs, shares, how):
    shares[0].begin_turn(alone=False)
    run(
        [sys.executable, "-c", KILLED_RUN, labs.parent],
        timeout=120,
        check=False,
        cwd=Path(__file__).parents[3],
    )
    assert names(labs) == ["t-dead"]
    if how == "claim":
        shares[0].claim("t-dead")
    else:
        shares[1].begin_turn(alone=False)
    assert names(labs) == []


def test_a_name_has_one_owner_until_its_lab_is_down(labs, shares):
    for share in shares:
        share.begin_turn(alone=False)
    shares[0].claim("t-a")
    (labs / "t-a").mkdir()
    shares[0].release_unused_names()
    with pytest.raises(TimedOut):
        shares[1].claim("t-a")
    (labs / "t-a").rmdir()
    shares[0].release_unused_names()
    shares[1].claim("t-a")


@pytest.mark.parametrize(("first", "second"), [(True, False), (False, True), (True, True)])
def test_a_process_that_needs_the_host_has_it_alone(shares, first, second):
    announced = []
    shares[1].on_long_wait = announced.append
    shares[0].begin_turn(alone=first)
    with pytest.raises(TimedOut):
        shares[1].begin_turn(alone=second)
    shares[0].close()
    shares[1].begin_turn(alone=second)
    assert len(announced) == 1
