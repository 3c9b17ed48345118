"""The Unicode encodings are told apart, also in the texts that charset-normalizer alone gets wrong."""

import pytest

from labctl.base.text_encoding import HEAD_BYTES, unicode_encoding

LOG = "Jan  5 10:00:00 node1 pacemaker-controld[7]: notice: State transition S_IDLE -> S_POLICY_ENGINE\n" * 9
TEXTS = {
    "log": LOG,
    "short": "a: 1",
    "Korean and commands": "# `stop`, `start`, `kill`을 씁니다. chronyd를 재시작해도 그대로입니다.\na: 1\n",
    "colours": "\x1b[01;32mroot@a\x1b[0m:\x1b[01;34m~\x1b[0m# ls\n" * 20,
    "emoji at the end of the head": LOG[: HEAD_BYTES // 2 - 2] + "😀 😀" + LOG,
    "another encoding declared": '<?xml version="1.0" encoding="UTF-8"?>\n<cib/>\n',
}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("name", TEXTS)
def test_a_text_is_read_as_it_was_written(name, encoding):
    data = TEXTS[name].encode(encoding)
    assert data.decode(unicode_encoding(data)) == TEXTS[name]


def test_an_empty_file_may_have_a_byte_order_mark():
    data = "".encode("utf-16")
    assert data.decode(unicode_encoding(data)) == ""


def test_a_file_may_end_within_a_character():
    data = LOG[:50].encode("utf-16")[:-1]
    assert data.decode(unicode_encoding(data), errors="ignore") == LOG[:49]


@pytest.mark.parametrize("zeros", [1, 2, 7, 100, 4096])
@pytest.mark.parametrize("position", [0, 31, 98])
def test_the_zeros_of_a_crash_leave_a_log_utf_8(zeros, position):
    log = LOG.encode()
    assert unicode_encoding(log[:position] + bytes(zeros) + log[position:]) == "utf_8"


def test_invalid_bytes_leave_a_log_utf_8():
    assert unicode_encoding("홈$ cat log\n".encode("cp949") + LOG.encode()) == "utf_8"
