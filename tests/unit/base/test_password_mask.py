"""What the mask removes from a text, and what it leaves."""

import json
from pathlib import Path

import pytest

from labctl.base.password_mask import PasswordMask
from labctl.base.text import Text

KEY_LINE = "MC4CAQAwBQYDK2VwBCIEIGhunter2hunter2hunter2hunter2hunter2hunter2"


@pytest.mark.parametrize(
    "form",
    [
        "connecting with user=shop password=@", "username=a,password=@,uid=1", "host=db password='@' port=1",
        "error (no ledger, password=@) at noon", "PGPASSWORD=@ psql -h db", '{"token": "@", "a": 1}',
        r'{"body": "{\"secret\": \"@\"}"}', ":password => '@'", "node.session.auth.password = @",
        "--user app --db-password @ -v", "['app', '--password', '@']", "curl -u app:@ http://h/",
        "-uroot -p@", "mysql -h db -p@", "ipmitool -H h -p 623 -P @ power status", "fence_x -a h -p @",
        "pcs host auth -u hacluster -p @ node2", "redis-cli -h h -a @ ping", "sqlplus sys/@",
        "IDENTIFIED BY '@'", "WITH PASSWORD '@';", '<nvpair name="passwd" value="@"/>',
        "<password>@</password>",
        "nvpair[#id='bmc-password']:  value=@", "Authorization: Basic @", "https://h/?sig=@&a=1",
        "Setting bmc_password[node1]: @", "crm_attribute --name bmc_password --update @", "    auth_pass @",
        "info: * api_token[node1]=@", "Setting api_token[node1] in instance_attributes: @ | from node1",
        "requirepass @", "machine h login kim password @", "db:5432:*:shop:@", "echo root:@ | chpasswd",
        "login with password @ failed", "비밀번호: @", "aws_secret_access_key=@", 'password="@',
    ],
)  # fmt: skip
def test_only_the_password_of_a_line_is_replaced(form):
    text = f"first\n{form}\nlast\n"
    masked = PasswordMask().in_file(text.replace("@", "hunter2"))
    assert masked == text.replace("@", "REMOVED") == PasswordMask().in_file(masked)


@pytest.mark.parametrize(
    "text",
    [
        "password=a,hunter2;hunter2&hunter2", "  password: a hunter2", r'"password": "a\"hunter2"',
        """password='a'"'"'hunter2'""", "https://hunter2@host/", "redis://:a@hunter2@host", "token=12hunter2",
        "kim:$6$salt$hunter2hunter2hunter2hunter2:19000:",
        f"-----BEGIN PRIVATE KEY-----\nnode1 app: {KEY_LINE}\n-----END PRIVATE KEY-----",
        f"{KEY_LINE}\n-----END OPENSSH PRIVATE KEY-----",
    ],
)  # fmt: skip
def test_no_part_of_an_awkward_secret_stays(text):
    assert "hunter2" not in PasswordMask().in_file(text)


@pytest.mark.parametrize(
    "text",
    [
        "totem {\n    token: 3000\n    token_retransmits_before_loss_const: 10\n}",
        "Password:\n12:00 next line",
        "/etc/corosync/authkey: Permission denied", "Failed password for root from 10.0.0.1", "bypass=1",
        "Setting master-token[node1]: 5 -> 10", "http://a:80/b@c", "mkdir -p /srv", "ssh -p 22 node1",
        "[TOTEM ] Token has not been received in 2250 ms", "transition-key=1:2:0:abc",
        "pam_unix(chpasswd:chauthtok): password changed for root",
    ],
)  # fmt: skip
def test_other_text_stays(text):
    assert PasswordMask().in_file(text) == text


def test_a_known_password_is_found_in_every_spelling():
    known = 'Tu lip"&/47'
    text = f"x{known}x {json.dumps(known)} Tu%20lip%22%26%2F47 Tu lip&quot;&amp;/47"
    assert PasswordMask([known]).in_file(text) == 'xREMOVEDx "REMOVED" REMOVED REMOVED'


def test_a_weak_password_leaves_names_and_numbers_alone():
    mask = PasswordMask(["postgres", "shop", "1234", "error", "password"], names=["shop"])
    assert mask("postgresql[1234]: error in shop: postgres") == "postgresql[1234]: error in shop: REMOVED"
    assert mask("password=shop") == "REMOVED=REMOVED"


def test_a_message_can_still_be_translated():
    masked = PasswordMask()(Text("{path} has {count:d} lines.", path=Path("/password=hunter2"), count=2))
    assert (masked, masked.template) == ("/password=REMOVED has 2 lines.", "{path} has {count:d} lines.")


@pytest.mark.parametrize(
    "unit",
    [
        "password", "password=", "password='", 'pw="a"', "pw=,", 'pw=\\"', "://a:", "mariadb-", "mysql -",
        "echo passwd ", "Setting pw[", "-----BEGIN PRIVATE KEY-----", "$6$", "?a", " ", "pw ", "abcd", "<pw>",
    ],
)  # fmt: skip
def test_a_hostile_line_is_masked_before_the_timeout(unit):
    """A pattern that scans the rest of the line from each position would take minutes."""
    mask = PasswordMask(f"abcd{number}" for number in range(5000))
    assert mask.in_file(f"pw=hunter2 {unit * (150_000 // len(unit))} pw -p").startswith("pw=REMOVED ")
