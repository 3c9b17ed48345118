"""Each way to install labctl, with the versions that pip then takes, gives a working labctl."""

import re
import shutil

import pytest

from tests.rig import wheel as installation
from tests.rig.driver import FQDN, ROOT
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(9)


def assert_complete(user):
    assert re.search("[가-힣]", user("LABCTL_LANG=ko labctl up --help"))
    assert "_LABCTL_COMPLETE" in user("labctl completion bash")
    assert "<article>" in user("labctl class handout day1 --family debian")
    assert user.json("labctl doctor")["ready"]


def test_the_wheel_is_complete(user):
    """The journeys use this installation for labs, drills, the course and the pytest plugin."""
    assert_complete(user)


@pytest.mark.parametrize("way", ["git", "lowest"])
def test_the_installation_works(new_user, tmp_path, way):
    programs = installation.install(tmp_path, from_git=way == "git", lowest=way == "lowest")
    with new_user("installed", programs) as user:
        assert_complete(user)
        user("./lab up")
        assert failed(user.json("labctl validate")) == set()

        started = user.lab.started("node3")
        user(f"labctl exec node1 pcs stonith fence node3{FQDN}")
        user.lab.await_restart("node3", started)

        user("labctl exercise day3")
        assert user.json("labctl check --quick", code=1).keys().isdisjoint(["not_judged"])
        user("labctl down")

        shutil.copytree(ROOT / "examples" / "postgresql", user.home / "postgresql")
        user("labctl up --file postgresql/lab.yaml")
        assert user.json("labctl drill failover --html drill.html")["writes_checked"]
        assert 'data-verdict="good"' in (user.home / "drill.html").read_text()
        user("labctl down")

        [example] = re.findall(r"```python\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
        user.write("test_readme.py", example)
        user.write("pytest.ini", f"[pytest]\nlab_prefix = {user.lab.name}\n")
        assert "1 passed" in user(f"pytest test_readme.py --lab-family {user.family}")
