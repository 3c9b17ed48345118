import json
import pathlib
import sys

file = pathlib.Path("/var/lib/pcsd/known-hosts")
tokens = json.loads(file.read_text())
for host in sys.argv[1:]:
    tokens["known_hosts"].pop(host, None)
file.write_text(json.dumps(tokens, indent=2))
