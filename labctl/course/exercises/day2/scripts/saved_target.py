"""Print what the target's service will restore of the target named by the argument, one sorted line each.

The file is the JSON document of rtslib-fb (root.py, dump()); Debian keeps it in a directory of its own.
"""

import json
import os
import sys

FILES = ("/etc/target/saveconfig.json", "/etc/rtslib-fb-target/saveconfig.json")


def lines(saved, name):
    stores = {
        f"/backstores/{backstore['plugin']}/{backstore['name']}": backstore
        for backstore in saved["storage_objects"]
    }
    for group in (group for target in saved["targets"] if target["wwn"] == name for group in target["tpgs"]):
        for key in ("authentication", "generate_node_acls"):
            yield f"attribute {key}={group.get('attributes', {}).get(key, 0)}"
        for lun in group.get("luns", ()):
            store = stores[lun["storage_object"].rstrip("/")]
            yield f"lun {store['name']} {os.path.normpath(store.get('dev', ''))}"
        for acl in group.get("node_acls", ()):
            chap = f"{acl.get('chap_userid', '')}:{acl.get('chap_password', '')}"
            yield f"acl {acl['node_wwn']} luns={len(acl.get('mapped_luns', ()))} chap={chap}"


path = next(filter(os.path.exists, FILES), None)
if path is None:
    sys.exit("the configuration of the target has not been saved")
with open(path) as file:
    print(*sorted(lines(json.load(file), sys.argv[1])), sep="\n")
