"""has_password.py USER: compare the password on standard input with /etc/shadow.

Prints "match", "mismatch" or "no-user". Python 3.13 has neither `crypt` nor `spwd` (PEP 594), so this calls
crypt(3) itself. PAM is not used: it delays and counts failed attempts, and a check must change nothing.
"""

from __future__ import annotations

import ctypes
import ctypes.util
import os
import sys
from pathlib import Path


def compare(shadow: bytes, user: bytes, password: bytes) -> str:
    """shadow: the contents of shadow(5)."""
    entries = (line.split(b":") for line in shadow.splitlines())
    hashed = next((fields[1] for fields in entries if fields[0] == user and len(fields) > 1), None)
    if hashed is None:
        return "no-user"
    crypt = ctypes.CDLL(ctypes.util.find_library("crypt")).crypt  # libcrypt.so.1 on Debian, .so.2 on EL
    crypt.restype = ctypes.c_char_p
    # For a locked or empty hash, crypt returns NULL or a string that differs from it.
    return "match" if crypt(password, hashed) == hashed else "mismatch"


if __name__ == "__main__":
    verdict = compare(Path("/etc/shadow").read_bytes(), os.fsencode(sys.argv[1]), sys.stdin.buffer.read())
    sys.stdout.write(verdict)
