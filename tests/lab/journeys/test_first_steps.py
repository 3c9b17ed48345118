"""What a newcomer does first. Each journey creates its own lab, as its page does."""

from __future__ import annotations

import json

import pytest

from labctl.base import revision
from tests.rig.docs import page
from tests.rig.driver import ROOT
from tests.rig.tiny_images import empty_state
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(8)

VIP = "192.168.90.210"


def holders(user):
    """The running nodes that have the address."""
    running = [node["name"] for node in user.json("./lab status")["nodes"] if node["state"] == "on"]
    return [name for name in running if VIP in user.lab.on(name, "ip", "address").stdout]


def test_tutorial(user):
    moves, output = [], {}
    for command in page("tutorials/first-failover.md").commands():
        words = command.split()
        output[" ".join(words[1:3])] = user(command)
        if words[1] == "wait":
            moves.append(holders(user))
    assert moves in ([["node2"], [other], ["node2"]] for other in ("node1", "node3"))
    assert VIP in output["exec node2"]
    assert moves[1][0] in output["why vip"]
    assert "location-vip-node2" in output["why vip"]
    assert "fenced" in output["why node2"]
    assert not user.lab.paths.root.exists()


def test_python_api(user):
    example = page("reference/api.md").blocks("python")[0].replace('"demo"', f'"{user.lab.name}"')
    user.write("failover.py", example.replace("nodes=3", f'nodes=3, family="{user.family}"'))
    assert user("python failover.py") == "node1.example.com"
    assert not user.lab.paths.root.exists()


def test_pytest_plugin(user):
    example = page("tutorials/first-test.md").blocks("python")[0]
    assert example == (ROOT / "examples" / "pytest" / "test_failover.py").read_text()
    user.write("test_failover.py", example)
    user.write("pytest.ini", f"[pytest]\nlab_prefix = {user.lab.name}\nfilterwarnings = error\n")
    assert "1 passed" in user(f"pytest test_failover.py --strict-markers --lab-family {user.family}")

    [command] = page("tutorials/first-test.md").section("4. Make it fail").commands()
    user.write("test_failover.py", example.replace("lab.node(second)", "lab.node(first)"))
    printed = user(f"{command.removeprefix('sudo .venv/bin/')} --lab-family {user.family}", code=1)
    command.assert_shows(printed)
    assert [lab for lab in user.json("./lab ls")["labs"] if lab["lab"].startswith(user.lab.name)] == []


def test_a_saved_image_on_another_host(user):
    """An empty state directory stands for the other host."""
    build, save, load, up = page("how-to/portable-images.md").section("As a file").commands()
    built = user.json(build)
    assert not built["rebuilt"], "the wheel has other image inputs than the checkout"
    assert user.json(save)["file_size"] == (user.home / "node.tar.zst").stat().st_size

    with empty_state() as other:
        user.env["LABCTL_STATE"] = str(other.root)
        try:
            assert user.json(load)["id"] == built["id"]
            (user.home / "node.tar.zst").unlink()
            accept = page("explanation/images.md").command("doctor --accept")
            assert user.json(f"{accept} --family debian")["ready"]
            [verdict] = (other.root / "acceptance").glob("*.json")
            tested = verdict.stat().st_mtime_ns

            user(f"{up} --nodes 2")
            assert verdict.stat().st_mtime_ns == tested, "the acceptance test ran again"
            assert failed(user.json("./lab validate")) == set()
            user(page("how-to/portable-images.md").command("image prune --dry-run"))
            [image] = user.json("./lab image ls")["images"]
            assert (image["id"], image["kind"]) == (built["id"], "current")
            assert user.lab.name in image["used_by"]

            user(page("how-to/troubleshooting.md").command("doctor --report"))
            text = (user.home / "report.json").read_text()
            report = json.loads(text)
            assert [verdict["passed"] for verdict in report["verdicts"]] == [True]
            assert (list(report["labs"]), report["build_logs"]) == ([user.lab.name], {})
            assert "PRIVATE KEY" not in text
        finally:
            user("./lab down --all")  # of this state directory


def test_the_wheel_names_the_commit_of_the_clone(user):
    assert "labctl --version" in page("how-to/troubleshooting.md").markdown
    assert user("./lab --version").strip() == revision.version_line()
