"""Fails unless rouser has a token that the local pcsd has issued to rouser."""

import json
import os
import sys

UNREADABLE = (OSError, ValueError, LookupError, TypeError)


def problem(english, korean):
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


try:
    with open(os.path.expanduser("~rouser/.pcs/known-hosts")) as file:
        token = json.load(file)["known_hosts"]["localhost"]["token"]
except UNREADABLE:
    problem("rouser has no token for the local pcsd", "rouser에게 로컬 pcsd의 토큰이 없습니다")
try:
    with open("/var/lib/pcsd/pcs_users.conf") as file:
        owners = ", ".join(entry["username"] for entry in json.load(file) if entry["token"] == token)
except UNREADABLE:
    owners = ""
if not owners:
    problem("pcsd does not know the token of rouser", "rouser가 가진 토큰이 pcsd에 등록되어 있지 않습니다")
if owners != "rouser":
    problem(f"the token of rouser belongs to {owners}", f"rouser가 가진 토큰은 {owners} 사용자의 것입니다")
