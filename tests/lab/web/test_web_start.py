"""`labctl web` as it is installed and started. It removes the libraries that other servers use."""

from __future__ import annotations

import json
import shutil
import sys
from pathlib import Path

import pytest
from playwright.sync_api import expect

from labctl.base.errors import USAGE
from labctl.base.paths import state_root
from labctl.base.run import run
from labctl.web.app import STATIC
from tests.rig.driver import FAMILY, ROOT, labctl
from tests.rig.page import new_tab
from tests.rig.web import healthy, serving

pytestmark = [pytest.mark.alone, pytest.mark.usefixtures("image"), pytest.mark.minutes(2)]


def test_web_takes_the_options_of_up_and_a_restart_changes_nothing(make_lab, browser):
    lab = make_lab("t-web-options")
    options = ["--family", FAMILY, "--nodes", "2", "--storage", "none", "--until", "nodes", "--no-snapshot"]
    with serving(lab.name, *options) as client, client.events() as events:
        events.until("state", lambda state: len(state["nodes"]) == 2)
        refused = lab("web", "--no-open", "--nodes", "3", check=False)
        assert refused.rc == USAGE
        second = lab("web", "--no-open", "--json", "--until", "all")
        assert json.loads(second.stdout)["port"] == client.port
        events.until("state", healthy)

    lab.on("node1", "pcs", "property", "set", "stonith-enabled=false")
    labctl("fault", "inject", "power-off", "node2", "--lab", lab.name)
    with serving(lab.name, *options) as client, new_tab(browser) as tab:  # a restart changes nothing
        fencing = lab.on("node1", "crm_attribute", "--name=stonith-enabled", "--query", "--quiet")
        assert fencing.stdout.split() == ["false"]
        assert [fault["kind"] for fault in client.get("faults")["active"]] == ["power-off"]
        tab.open(client.url)
        rows = tab.terminal("_labctl")
        tab.type("./lab ssh node2  # it is off")
        expect(rows).to_contain_text("node2 is powered off")
        assert "Error" not in rows.inner_text()
        tab.select_node("node2")
        tab.press("heal-node")
        tab.finished("fault.heal")
        tab.run("node2", "true")


@pytest.mark.lab(nodes=2, readonly=True)
@pytest.mark.parametrize("bundled", [True, False], ids=["wheel", "git URL"])
def test_an_installed_labctl_serves_the_page(lab, browser, tmp_path, bundled):
    """The registry is available either while the package is built, or at the first `web`."""
    no_registry = {"NPM_CONFIG_REGISTRY": "none:"}
    pip = [
        Path(sys.executable).resolve(),
        "-m",
        "pip",
        "install",
        "--no-deps",
        "--no-compile",
        "--target",
        tmp_path,
    ]
    run([*pip, ROOT if bundled else f"git+{ROOT.as_uri()}"], timeout=600, env={} if bundled else no_registry)
    assert (tmp_path / "labctl/web/bundled").exists() == bundled
    shutil.rmtree(state_root() / "web", ignore_errors=True)
    env = {"PYTHONPATH": str(tmp_path), **(no_registry if bundled else {})}
    with serving(lab.name, program=[sys.executable, "-P", "-m", "labctl"], env=env) as client:
        assert (state_root() / "web").exists() != bundled
        assert b"Terminal" in client.request("GET", "/vendor/xterm.js").content
        for file in filter(Path.is_file, STATIC.rglob("*")):
            assert client.request("GET", f"/{file.relative_to(STATIC)}").status_code == 200
        with client.events() as events:
            events.until("state", healthy)
        with new_tab(browser) as tab:
            tab.open(client.url)
            tab.see(node="node1", state="online")
            tab.run("node1", "pcs status >/dev/null")
