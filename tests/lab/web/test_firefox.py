"""The page in Firefox, in Korean, on a real lab: the parts that depend most on the browser."""

from __future__ import annotations

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from tests.rig.driver import ALL, Driver
from tests.rig.firefox import firefox
from tests.rig.page import HANGUL
from tests.rig.web import serving

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("browser")]  # Firefox uses Chromium's libraries


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-firefox")
    made.log = tmp_path_factory.mktemp(made.name)
    made.up()
    yield made
    made.down()


@pytest.fixture(scope="module")
def window(lab):
    with serving(lab.name) as server, firefox("ko") as opened:
        opened.driver.get(server.url)
        opened.see(connection="open")
        yield opened


def test_the_picture_shows_the_cluster_in_the_browsers_language(window):
    assert HANGUL.search(window.see(summary="healthy").text)
    boxes = [window.see(node=node, state="online").rect for node in ALL]
    assert len({(box["x"], box["y"]) for box in boxes}) == len(ALL)
    page = window.driver.find_element(By.TAG_NAME, "html")
    for size in ("Width", "Height"):
        assert page.get_property(f"scroll{size}") == page.get_property(f"client{size}")


def test_a_terminal_takes_korean_text_a_paste_and_an_interrupt(lab, window):
    window.run("node1", "echo 한글 >/root/typed")
    window.type(f"echo asleep-$?; sleep 4321{Keys.ENTER}")
    window.read("node1", "asleep-0")
    window.control("c")
    window.read("node1", r"\^C\s+.*#")
    window.driver.execute_script("return navigator.clipboard.writeText('echo 붙여 넣기 >>/root/typed')")
    window.control("v")
    window.read("node1", "넣기")
    window.type(Keys.ENTER)
    window.run("node1", "true")
    assert lab.on("node1", "cat", "/root/typed").stdout == "한글\n붙여 넣기\n"


def test_an_exercise_is_solved_in_the_terminal(lab, window):
    window.click(go="course")
    window.click("summary", group="day2")
    window.click('[data-exercise="day2/stonith-file"]', group="day2")
    window.click(do="agree")
    assert HANGUL.search(window.see(task=1, state="failed").text)
    for step in lab.json("solve", "--show")["steps"]:
        window.run("node1", "{ " + step["command"].strip().replace("\n", Keys.ENTER) + "; }")
    window.see(ready=True)
    window.click(do="check")
    window.see(grade="passed")


def test_the_picture_follows_a_failover(window):
    window.run("node1", "pcs resource create app ocf:pacemaker:Dummy meta resource-stickiness=100")
    first = window.see(resource="app", state="started").get_attribute("data-on")
    window.see(node=first).send_keys(Keys.ENTER)
    window.click(do="power-off")
    window.click(do="agree")
    window.see(f'[data-resource="app"][data-state="started"]:not([data-on="{first}"])')
    window.see(phase="fence")
