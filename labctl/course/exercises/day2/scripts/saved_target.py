"""Judges the configuration of a target that its service will restore.

The file is the JSON document of rtslib-fb (root.py, dump()); Debian keeps it in a directory of its own.
"""

import argparse
import json
import os
import sys

FILES = ("/etc/target/saveconfig.json", "/etc/rtslib-fb-target/saveconfig.json")


def problem(english, korean):
    """Exit with this finding, which the grader shows in the student's language."""
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def fail_with_values(english, korean, values):
    listed = ", ".join(values)
    problem(f"{english}: {listed or 'none'}", f"{korean}: {listed or '없음'}")


def check_luns(saved, groups, wanted):
    """Fail if the LUNs of the target's portal groups differ from the command line's options, `wanted`."""
    stores = {f"/backstores/{store['plugin']}/{store['name']}": store for store in saved["storage_objects"]}
    used = [stores[lun["storage_object"].rstrip("/")] for group in groups for lun in group.get("luns", ())]
    names = [store["name"] for store in used]
    luns = sorted(f"{store['name']}={os.path.normpath(store.get('dev', ''))}" for store in used)
    lacks_required_lun = wanted.lun and wanted.lun not in names
    differs_from_full_list = wanted.only_luns and sorted(wanted.only_luns) != luns
    if lacks_required_lun or differs_from_full_list:
        fail_with_values("the saved LUNs are", "저장된 LUN", luns)


def check_acls(groups, wanted):
    """Fail if the ACLs of the target's portal groups differ from the command line's options, `wanted`."""
    acls = {acl["node_wwn"]: acl for group in groups for acl in group.get("node_acls", ())}
    for name in wanted.acls:
        count = len(acls.get(name, {}).get("mapped_luns", ()))
        if wanted.conceal and count != wanted.mapped:  # the student has to find the wrong ACL
            problem(
                "the saved list does not give each node its disks",
                "저장된 목록으로는 디스크를 모두 받지 못하는 노드가 있습니다",
            )
        if name not in acls or (wanted.only_acls and len(acls) != len(wanted.acls)):
            fail_with_values("the saved ACLs are", "저장된 ACL", acls)
        if count != wanted.mapped:
            fail_with_values(
                f"the number of LUNs in the saved ACL {name} is", f"저장된 ACL {name}의 LUN 수", [str(count)]
            )
        user, password = (acls[name].get(key, "") for key in ("chap_userid", "chap_password"))
        if wanted.chap and wanted.chap != [user, password]:
            fail_with_values(
                f"the saved ACL {name} has", f"저장된 ACL {name}", [f"userid={user}", f"password={password}"]
            )


def check_attribute(groups, setting):
    key = setting.partition("=")[0]
    settings = [f"{key}={group.get('attributes', {}).get(key, 0)}" for group in groups]
    if setting not in settings:
        fail_with_values("the saved configuration has", "저장된 설정", settings)


parser = argparse.ArgumentParser()
parser.add_argument("target")
parser.add_argument("--lun", help="a backstore that must have a LUN")
parser.add_argument("--only-luns", nargs="+", metavar="BACKSTORE=FILE", help="all LUNs")
parser.add_argument("--acls", nargs="+", default=(), help="initiators that must have an ACL")
parser.add_argument("--only-acls", action="store_true", help="allow no other ACL")
parser.add_argument("--mapped", type=int, default=3, help="the number of LUNs of each ACL")
parser.add_argument("--chap", nargs=2, metavar=("USER", "PASSWORD"), help="of each ACL")
parser.add_argument("--conceal", action="store_true", help="do not say which ACL is wrong")
parser.add_argument("--attribute", metavar="KEY=VALUE")
wanted = parser.parse_args()

path = next(filter(os.path.exists, FILES), None)
if path is None:
    problem("the configuration of the target has not been saved", "타깃 설정이 저장되지 않았습니다")
with open(path) as file:
    saved = json.load(file)
targets = {target["wwn"]: target["tpgs"] for target in saved["targets"]}
if wanted.target not in targets:
    fail_with_values("the saved targets are", "저장된 타깃", targets)
groups = targets[wanted.target]
check_luns(saved, groups, wanted)
check_acls(groups, wanted)
if wanted.attribute:
    check_attribute(groups, wanted.attribute)
