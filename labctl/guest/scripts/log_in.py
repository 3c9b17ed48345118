"""Logs in to this node's sshd and pcsd by password, which exercises PAM.

Input: JSON with "timeout" (seconds), "key" (the lab's public key), and "passwords" by service (ssh, pcsd).
Output: JSON with "errors" by service ("" on success), and "key_listed".
"""

from __future__ import annotations

import fcntl
import http.client
import json
import os
import ssl
import subprocess
import sys
import urllib.parse
from pathlib import Path

REJECTED = "rejected"
WRONG_PASSWORD = 5  # sshpass(1), return values
TOKENS = Path("/var/lib/pcsd/pcs_users.conf")
KEYS = Path("/root/.ssh/authorized_keys")
SSH_OPTIONS = (
    "PreferredAuthentications=password,keyboard-interactive",
    "StrictHostKeyChecking=no",
    "UserKnownHostsFile=/dev/null",
    "LogLevel=ERROR",
)


def ssh(password: str, timeout: float) -> str:
    options = [f"-o{option}" for option in SSH_OPTIONS]
    done = subprocess.run(
        ["sshpass", "-e", "ssh", "-nF", "none", *options, "root@127.0.0.1", "true"],
        env={**os.environ, "SSHPASS": password},
        capture_output=True,
        text=True,
        timeout=timeout,
        check=False,
    )
    if done.returncode == WRONG_PASSWORD:
        return REJECTED
    if done.returncode:
        return done.stderr.strip().rpartition("\n")[2] or f"exit code {done.returncode}"
    return ""


def pcsd(password: str, timeout: float) -> str:
    """The request of `pcs host auth`; pcsd answers a rejected login with an empty body."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # self-signed
    connection = http.client.HTTPSConnection("127.0.0.1", 2224, timeout=timeout, context=context)
    form = urllib.parse.urlencode({"username": "hacluster", "password": password})
    connection.request("POST", "/remote/auth", form, {"Content-Type": "application/x-www-form-urlencoded"})
    response = connection.getresponse()
    token = response.read().decode().strip()
    if response.status != http.client.OK:
        return f"HTTP {response.status}"
    if not token:
        return REJECTED
    revoke(token)
    return ""


def revoke(token: str) -> None:
    """pcsd keeps every token forever. It locks the file in the same way (pcs, pcs/common/file.py)."""
    with TOKENS.open("r+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        others = [entry for entry in json.load(file) if entry.get("token") != token]
        file.seek(0)
        json.dump(others, file, indent=2)
        file.truncate()


def main() -> None:
    request = json.load(sys.stdin)
    errors = {}
    for service, password in request["passwords"].items():
        try:
            errors[service] = {"ssh": ssh, "pcsd": pcsd}[service](password, request["timeout"])
        except subprocess.TimeoutExpired:
            errors[service] = "timed out"
        except (OSError, ValueError, http.client.HTTPException) as error:
            errors[service] = str(error) or type(error).__name__
    listed = KEYS.is_file() and request["key"].split()[1].encode() in KEYS.read_bytes()
    json.dump({"errors": errors, "key_listed": listed}, sys.stdout)


if __name__ == "__main__":
    main()
