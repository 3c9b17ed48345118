"""A class on a host whose proxy requires a password: students use the proxy, and never see the password."""

import json
import sys

import pytest

from labctl.base.paths import lab_paths, state_root, students_root
from labctl.web.server import libraries
from tests.rig.classroom import EXERCISE, forget, write_class
from tests.rig.laptop import PROXY, SECRETS, Laptop, files_with_password

pytestmark = [pytest.mark.minutes(1), pytest.mark.usefixtures("image")]

CLASS = "t-proxy"
# Prints what a student sees. It runs on the laptop, where the gateway listens. Arguments: LINK LAB
STUDENT = r"""
import sys
from labctl.web.routes import QUERIES
from tests.rig.classroom import PageClient
page = PageClient(*sys.argv[1:])
with page.terminal("node1") as terminal:
    terminal.until_state("connected")
    terminal.type("curl -s http://packages.test/; cat /proc/[0-9]*/environ; echo end$((1+1))\n")
    print(terminal.expect("(?s).*end2")[0])
for path in ("/api/session", *QUERIES):
    print(page.request("GET", path).text)
"""


@pytest.fixture
def laptop(tmp_path):
    libraries(print)  # the laptop's proxy forwards nothing
    (tmp_path / "laptop").mkdir()
    laptop = Laptop(tmp_path / "laptop")
    laptop.join("198.51.100")
    laptop.serve("127.0.0.1")
    laptop.variables = {"http_proxy": PROXY, "https_proxy": PROXY}
    yield laptop
    laptop.labctl("class", "down", "--class", CLASS, check=False)
    laptop.close()
    forget(CLASS)


def test_no_page_terminal_record_or_export_has_the_password(laptop, tmp_path):
    exports = tmp_path / "exports"
    exports.mkdir()
    file = write_class(exports, b"name\nKim\n", lab={"nodes": 2, "storage": "none"})
    started = json.loads(laptop.labctl("class", "up", file, "--class", CLASS, "--json").stdout)
    lab, link = started["students"][0]["lab"], started["links"]["students"][0]["url"]
    laptop.labctl("class", "exercise", EXERCISE, "--class", CLASS)

    seen = laptop.run(sys.executable, "-c", STUDENT, link, lab).stdout
    assert "proxied" in seen
    assert not any(secret in seen for secret in SECRETS)

    laptop.labctl("class", "report", "--class", CLASS, "--csv", exports / "grades.csv")
    laptop.labctl("progress", "export", exports / "progress.json", "--student", lab)
    laptop.labctl("doctor", "--report", exports / "report.json", check=False)
    assert "http_proxy" in (exports / "report.json").read_text()
    stored = (state_root() / "classes" / CLASS, students_root(), lab_paths(lab).root)
    assert files_with_password(exports, *stored) == []
