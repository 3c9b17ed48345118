"""Large input and output on the paths that bypass the engine: the API, `exec`, ssh, and a channel."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from labctl import Lab
from labctl.api.terminal import transport_of
from labctl.base.run import run
from labctl.lab.channel import open_channel
from tests.rig.driver import LABCTL, ROOT, TIMEOUT, Driver
from tests.rig.engine_contract import TROUBLE, checksum, large_text

pytestmark = pytest.mark.minutes(1)


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-transport")
    try:
        driver.up("--nodes", "2", "--until", "nodes", "--storage", "none", "--no-snapshot")
        yield Lab(driver.name)
    finally:
        driver.down()


@pytest.fixture(scope="module")
def text():
    """Without carriage returns, which the host's text streams translate."""
    return large_text().replace("\r", "r")


def test_the_python_api(lab, text):
    assert checksum(lab.node("node1").run("cat", stdin=text).stdout) == checksum(text)


def test_the_python_api_with_a_command_that_does_not_read_its_input(lab, text):
    result = lab.node("node1").run(*TROUBLE, stdin=text, check=False)
    assert (result.rc, result.stdout, result.stderr) == (3, "out\n", "err\n")


@pytest.mark.parametrize("verb", ["exec", "ssh"])
def test_the_command_line(lab, text, verb):
    argv = [*LABCTL, verb, "--lab", lab.name, "node1", "--", "cat"]
    assert checksum(run(argv, stdin=text, timeout=TIMEOUT, cwd=ROOT).stdout) == checksum(text)


def test_exec_of_a_command_that_does_not_read_its_input(lab, text):
    argv = [*LABCTL, "exec", "--lab", lab.name, "node1", "--", *TROUBLE]
    result = run(argv, stdin=text, timeout=TIMEOUT, cwd=ROOT, check=False)
    assert (result.rc, result.stdout, result.stderr) == (3, "out\n", "err\n")


def test_a_channel(lab, text):
    channel = open_channel(transport_of(lab), lab.description().node("node1"), ["cat"])
    try:
        with socket.fromfd(channel.fileno(), socket.AF_UNIX, socket.SOCK_STREAM) as connection:
            connection.settimeout(TIMEOUT)

            def send():
                connection.sendall(text.encode())
                connection.shutdown(socket.SHUT_WR)

            with ThreadPoolExecutor(1) as pool, connection.makefile("rb") as reader:
                pool.submit(send)
                output = reader.read()
    finally:
        code = channel.close()
    assert (code, checksum(output)) == (0, checksum(text))
