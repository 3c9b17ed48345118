import json
import os
import sys

try:
    with open(os.path.expanduser("~rouser/.pcs/known-hosts")) as file:
        token = json.load(file)["known_hosts"]["localhost"]["token"]
    with open("/var/lib/pcsd/pcs_users.conf") as file:
        whose = [entry["username"] for entry in json.load(file) if entry["token"] == token]
except (OSError, ValueError, LookupError, TypeError):
    whose = []
sys.exit(whose != ["rouser"])
