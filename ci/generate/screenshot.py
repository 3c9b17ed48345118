"""Take the READMEs' screenshots: a student's page after a real failover, in English and Korean.

.venv/bin/python -m ci.generate.screenshot        (as root; makes the lab `demo`, and removes it again)
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from playwright.sync_api import expect

from labctl import Lab
from labctl.api.common.exercise_env import environment_of
from labctl.api.course import students
from tests.rig.page import HANGUL, Tab, chromium, new_tab
from tests.rig.web import serving

ROOT = Path(__file__).resolve().parents[2]
LAB = "demo"
EXERCISE = "day2/first-resource"
STUDENT = f"screenshot-{os.getpid()}"


def labctl(*words: str) -> None:
    subprocess.run([sys.executable, "-m", "labctl", *words, "--lab", LAB], check=True, timeout=1800)


def work(tab: Tab, address: str) -> None:
    """Do the exercise's tasks."""
    tab.terminal("node1")
    tab.type(f"pcs resource create vip ocf:heartbeat:IPaddr2 ip={address}")
    tab.see(task=1, state="done")
    tab.type("pcs resource move vip node3.example.com")
    tab.see(resource="vip", on="node3", state="started")
    tab.terminal("node1")
    labctl("fault", "inject", "power-off", "node3")
    tab.node_of("vip", not_on="node3")
    tab.type("pcs status resources; pcs stonith history")
    labctl("fault", "heal")


def photograph(tab: Tab) -> None:
    tab.see(task=3, state="done")
    tab.see(summary="healthy")
    tab.terminal("node1")
    tab.page.screenshot(path=ROOT / "docs/img/web.png")
    tab.press("language")
    for part in (tab.find(task=1), tab.find(event=True).first):
        expect(part).to_contain_text(HANGUL)
    tab.page.mouse.move(0, 0)
    tab.page.screenshot(path=ROOT / "docs/img/web.ko.png")


def main() -> None:
    if not subprocess.run(["fc-list", ":lang=ko"], capture_output=True, check=True, timeout=60).stdout:
        raise SystemExit("screenshot: no Korean font is installed; install one, e.g. fonts-noto-cjk")
    os.environ["LABCTL_STUDENT"] = STUDENT
    lab = Lab(LAB)
    if lab.exists:
        raise SystemExit(f"screenshot: the lab {LAB} exists; remove it first")
    try:
        labctl("up", "--until", "cluster")
        labctl("exercise", EXERCISE)
        with serving(LAB) as server, chromium() as browser, new_tab(browser) as tab:
            tab.open(server.url)
            work(tab, environment_of(lab).fill("{vip.nfs}"))
            photograph(tab)
    finally:
        labctl("down")
        students.delete(lab.context, STUDENT)


if __name__ == "__main__":
    main()
