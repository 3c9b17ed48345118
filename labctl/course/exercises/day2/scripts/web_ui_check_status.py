"""Compares the status that the learner has saved with the cluster's nodes and resources."""

import json
import subprocess
import sys
import xml.etree.ElementTree as ET

FILE = "/root/cluster.json"


def problem(english, korean):
    """Exit with this finding, which the grader shows in the student's language."""
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def ask(*argv):
    """Run one of Pacemaker's tools, and return its XML output."""
    try:
        return ET.fromstring(subprocess.run(argv, capture_output=True).stdout)
    except ET.ParseError:
        problem(
            f"{argv[0]} gets no answer from the cluster", f"{argv[0]} 명령에 클러스터가 응답하지 않습니다"
        )


def compare(key, saved, live):
    """Fail unless the names that the file has under this key, `saved`, are those of the cluster, `live`."""
    if saved != live:
        in_file, in_cluster = (", ".join(sorted(map(str, names))) for names in (saved, live))
        problem(
            f"{key} in {FILE} has [{in_file}], but the cluster has [{in_cluster}]",
            f"{FILE} 파일의 {key}: [{in_file}], 현재 클러스터: [{in_cluster}]",
        )


try:
    with open(FILE, errors="replace") as file:
        text = file.read()
except OSError as error:
    reason = error.strerror
    problem(f"{FILE} cannot be read: {reason}", f"{FILE} 파일을 읽을 수 없습니다: {reason}")
try:
    status = json.loads(text)
    user, nodes = status["username"], set(status["pacemaker_online"])
    resources = {resource["id"] for resource in status["resource_list"]}
except (ValueError, LookupError, TypeError):
    problem(
        f"{FILE} is not the requested status; it begins with {text[:60]!r}",
        f"{FILE} 파일이 요청한 상태 정보가 아닙니다. 파일의 앞부분: {text[:60]!r}",
    )
if user != "hacluster":
    problem(f"{FILE} was requested as {user}", f"{FILE} 파일을 조회한 사용자: {user}")
online = ask("crm_mon", "-1", "--output-as=xml").findall("./nodes/node[@online='true']")
if not online:
    problem("no node of the cluster is online", "클러스터에 online인 노드가 없습니다")
compare("pacemaker_online", nodes, {node.get("name") for node in online})
compare(
    "resource_list", resources, {element.get("id") for element in ask("cibadmin", "-Q", "-o", "resources")}
)
