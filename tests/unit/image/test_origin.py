"""Which image repository an installation asks without being told: that of its origin on GitHub, or none."""

import json
import os
import shutil

import pytest

import labctl
from labctl.base import revision
from labctl.base.run import run
from labctl.image import origin
from labctl.image.registry import REPOSITORY, pull_matching
from labctl.image.store import ImageStore
from tests.rig.action import STEPS
from tests.rig.driver import ROOT
from tests.rig.markers import needs_root
from tests.rig.registry import clone_of

KIMS = "ghcr.io/kim/labctl/node"


@pytest.fixture(autouse=True)
def top(tmp_path, monkeypatch):
    """The directory that labctl's package is in."""
    for name in [name for name in os.environ if name.startswith("GIT_")]:  # set in a hook of git
        monkeypatch.delenv(name)
    monkeypatch.delenv(origin.VARIABLE, raising=False)
    monkeypatch.setattr(revision, "PACKAGE", tmp_path / "top/labctl")
    (tmp_path / "top/labctl/data").mkdir(parents=True)
    return tmp_path / "top"


@pytest.mark.parametrize(
    "url",
    [
        "https://github.com/kim/labctl",
        "https://GitHub.com/Kim/LabCtl.git/",
        "https://x-access-token:ghp_s3cret@github.com/kim/labctl.git",
        "git@github.com:kim/labctl.git",
        "ssh://git@github.com/kim/labctl.git",
        "ssh://git@ssh.github.com:443/kim/labctl",
    ],
)
def test_a_clone_from_github(top, url):
    clone_of(url, top)
    assert (origin.image_repository(), origin.public_url()) == (KIMS, "https://github.com/kim/labctl")


@pytest.mark.parametrize(
    "url",
    [
        "/srv/github.com/kim/labctl",
        "github.com/kim/labctl",  # a relative path
        "file:///srv/kim/labctl",
        "https://gitlab.example/kim/labctl",
        "https://github.corp.example/kim/labctl",
        "https://github.com.example/kim/labctl",
        "https://mirror.example/https://github.com/kim/labctl",
        "https://mirror.example#@github.com/kim/labctl",
        "http://github.com/kim/labctl",
        "git@github-work:kim/labctl.git",  # an alias in ssh's configuration
        "https://github.com/kim",
        "https://github.com/kim/labctl/../../lee/labctl",
        "https://github.com/kim/.labctl",
    ],
)
def test_a_clone_from_anywhere_else_tries_nothing(top, url, tmp_path, monkeypatch):
    clone_of(url, top)
    monkeypatch.delenv(REPOSITORY)
    monkeypatch.setenv("GITHUB_REPOSITORY", "lee/project")
    assert origin.image_repository() is None
    assert pull_matching("debian", ImageStore(tmp_path / "store"), pytest.fail) is None
    assert not (tmp_path / "store").exists()


def test_only_the_remote_origin_counts(top):
    clone_of("https://github.com/kim/labctl", top)
    run(["git", "remote", "set-url", "--add", "origin", "https://github.com/lee/copy"], cwd=top, timeout=60)
    assert origin.image_repository() == KIMS
    run(["git", "remote", "rename", "origin", "upstream"], cwd=top, timeout=60)
    assert origin.image_repository() is None


def test_the_repository_around_an_installation_is_not_its_origin(tmp_path):
    clone_of("https://github.com/lee/project", tmp_path)
    assert origin.image_repository() is None


@needs_root
def test_root_reads_the_origin_of_a_users_clone(top):
    clone_of("https://github.com/kim/labctl", top)
    run(["chown", "-R", "1234", top], timeout=60)
    assert origin.image_repository() == KIMS


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        ({"url": "https://github.com/lee/fork.git", "vcs_info": {}}, "ghcr.io/lee/fork/node"),
        ({"url": "file:///srv/labctl", "vcs_info": {}}, None),
        ({"url": "file:///labctl.whl", "archive_info": {}}, KIMS),
    ],
)
def test_an_installation_takes_its_git_url_or_else_the_origin_of_its_wheel(top, record, expected):
    (top / "labctl" / origin.STAMP).write_text("https://github.com/kim/labctl\n")
    metadata = top / f"labctl-{labctl.__version__}.dist-info"
    metadata.mkdir()
    (metadata / "direct_url.json").write_text(json.dumps(record))
    assert origin.image_repository() == expected


@pytest.mark.parametrize(
    ("place", "server", "expected"),
    [
        ("_actions/Kim/labctl/release/v1", "https://github.com", KIMS),
        ("_actions/kim/labctl/v1", "https://github.corp.example", None),
        ("project/project/_actions/kim/labctl/v1", "https://github.com", None),
    ],
)
def test_the_action_names_the_repository_that_the_runner_got_it_from(
    place, server, expected, tmp_path, monkeypatch
):
    """Its launcher is replaced by one that fails, so the step prints what the launcher has printed."""
    action = tmp_path / place
    shutil.copytree(ROOT / "ci/distribution", action / "ci/distribution")
    (action / "lab").write_text(f'#!/bin/sh\necho "${origin.VARIABLE}"\nexit 1\n')
    (action / "lab").chmod(0o755)
    runner = {
        "INPUTS": '{"cache": "false"}',
        "GITHUB_ACTION_PATH": str(action),
        "GITHUB_ACTION_REPOSITORY": "lee/outer-action",
        "GITHUB_SERVER_URL": server,
        "RUNNER_TEMP": str(tmp_path / "_temp"),
    }
    step = run(["bash", "-ec", STEPS["up"]], env=runner, timeout=60, check=False)
    assert (step.rc, step.stderr) == (1, "")
    monkeypatch.setenv(origin.VARIABLE, step.stdout)
    assert origin.image_repository() == expected
