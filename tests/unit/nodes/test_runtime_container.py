"""Finding a container by its monitor, in a directory that stands in for the bubble's root."""

import json

import pytest

from labctl.nodes.engine.runtime_container import RuntimeContainer
from tests.rig.errors import raises_code

RUN = "/run/containers/storage/overlay-containers/abc/userdata"
CONMON = [
    "conmon",
    "-c",
    "abc",
    "-r",
    "/usr/bin/crun",
    "-b",
    "/bundle",
    "-p",
    f"{RUN}/pidfile",
    "-n",
    "node1",
]
FILES = {
    f"{RUN}/conmon.pid": "7",
    f"{RUN}/pidfile": "8",
    "/proc/7/cmdline": "\0".join(CONMON) + "\0",
    "/proc/8/stat": "8 (a) b) S 7 8 8 0 -1 4194560 0",
    "/bundle/config.json": json.dumps({"process": {"env": ["A=1", "B=x=y"], "selinuxLabel": "label"}}),
}


def find(root, changes):
    for path, content in (FILES | changes).items():
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / path[1:]).write_text(content)
    return RuntimeContainer.find(root, "node1")


@pytest.mark.parametrize(
    ("label", "namespace"),
    [("unconfined", ""), ("crun (unconfined)", ""), (":labctl-1f-x:unconfined", "labctl-1f-x")],
)
def test_the_apparmor_namespace_is_the_monitors(tmp_path, label, namespace):
    assert find(tmp_path, {"/proc/7/attr/apparmor/current": f"{label}\n"}).policy_namespace == namespace


def test_a_process_has_the_containers_label_and_variables(tmp_path):
    process = find(tmp_path, {}).process(["true"], "/", {"A": "2"})
    assert (process["selinuxLabel"], process["env"]) == ("label", ["A=2", "B=x=y"])


@pytest.mark.parametrize(
    "changes",
    [
        {f"{RUN}/conmon.pid": "9"},
        {f"{RUN}/conmon.pid": ""},
        {"/proc/7/cmdline": "sort\0-n\0node1\0"},
        {f"{RUN}/pidfile": ""},
        {"/proc/8/stat": "8 (3) S 7 8 8 0 -1 4194624 0"},
        {"/bundle/config.json": ""},
    ],
    ids=["ended", "monitor starts", "PID reused", "runtime starts", "not started", "being removed"],
)
def test_a_container_that_does_not_run(tmp_path, changes):
    with raises_code("exec.not_started"):
        find(tmp_path, changes)
