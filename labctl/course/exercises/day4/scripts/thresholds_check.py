"""Asks the scheduler where a resource would run, on copies of the CIB with other node attributes.

Arguments: the name of a function below, and its arguments.
"""

import copy
import socket
import subprocess
import sys
import time
from xml.etree import ElementTree as Tree

EXPIRY = 600
MARGIN = 20
INFINITY = 1_000_000
DECADE = 10 * 365 * 24 * 3600


def problem(english, korean):
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def output(*argv, stdin=None):
    return subprocess.run(argv, input=stdin, capture_output=True, check=False).stdout


def short(node):
    return node.partition(".")[0]


def place(resource, attributes):
    """Where the resource would start if it had never failed. attributes: by node; None removes one."""
    cib = copy.deepcopy(CIB)
    for parent in list(cib.find("status").iter()):
        for child in list(parent):
            is_history = child.tag == "lrm_resource" and child.get("id") == resource
            if is_history or child.get("name", "").startswith(("fail-count-", "last-failure-")):
                parent.remove(child)
    for state in cib.iter("node_state"):
        for number, (name, value) in enumerate(attributes.get(state.get("uname"), {}).items()):
            for block in state.iterfind("transient_attributes/instance_attributes"):
                block[:] = [pair for pair in block if pair.get("name") != name]
            if value is not None:
                prefix = f"try-{state.get('id')}-{number}"
                if state.find("transient_attributes") is None:
                    Tree.SubElement(state, "transient_attributes", id=state.get("id"))
                block = Tree.SubElement(state.find("transient_attributes"), "instance_attributes", id=prefix)
                Tree.SubElement(block, "nvpair", id=f"{prefix}-value", name=name, value=str(value))
    xml = output("crm_simulate", "--xml-pipe", "--simulate", "--output-as=xml", stdin=Tree.tostring(cib))
    node = Tree.fromstring(xml).find(f"revised_cluster_status//resource[@id='{resource}']/node")
    return None if node is None else node.get("name")


def stays(resource, node, count, age=0):
    operation = f"{resource}#monitor_3000"
    failed = {f"fail-count-{operation}": count, f"last-failure-{operation}": int(time.time()) - age}
    return place(resource, {node: failed}) == node


def reset_locations(resource, node):
    """Replace the resource's location constraints in CIB by its preference from the start."""
    constraints = CIB.find("configuration/constraints")
    for location in constraints.findall(f"rsc_location[@rsc='{resource}']"):
        constraints.remove(location)
    Tree.SubElement(constraints, "rsc_location", id="try-home", rsc=resource, node=node, score="100")


def require_start(resource, node):
    """A resource that avoids a node anyway shows nothing about its failure limits there."""
    if not stays(resource, node, 0):
        problem(
            f"this cannot be tested: {resource} would not start on {short(node)} even without failures",
            f"실패가 없어도 {resource} 리소스가 {short(node)}에서 시작되지 않아 확인할 수 없습니다",
        )


def failures(web, db):
    # A wrong rule may keep web away. The check `back` fails then, and the limits are judged without the rule.
    if STATUS.find(f"resources//resource[@id='web']/node[@name='{web}']") is None:
        reset_locations("web", web)
    if not stays("web", web, 1):
        require_start("web", web)
        problem("web would leave after its first failure", "web이 첫 번째 실패 후에 노드를 떠납니다")
    if stays("web", web, 2):
        problem("web would stay after its second failure", "web이 두 번째 실패 후에도 노드에 남습니다")
    if stays("web", web, 2, EXPIRY - MARGIN):
        problem("the failures would be forgotten in less than 10 minutes", "10분이 되기 전에 실패를 잊습니다")
    if not stays("web", web, 2, EXPIRY + MARGIN):
        problem("the failures would still count after 10 minutes", "10분이 지나도 실패가 남아 있습니다")
    if not stays("db", db, INFINITY - 1):
        require_start("db", db)
        if CIB.find("configuration/rsc_defaults//nvpair[@name='migration-threshold']") is not None:
            problem(
                "migration-threshold is a resource default, so db would also leave its node after failures",
                "migration-threshold가 리소스 기본값이어서 db도 실패하면 노드를 떠납니다",
            )
        problem("db would also leave its node after failures", "db도 실패하면 노드를 떠납니다")
    # A failed start counts as INFINITY, and bars the node until it expires.
    if stays("db", db, INFINITY, DECADE):
        problem(
            "failure-timeout also applies to db, so its failures would be forgotten, too",
            "failure-timeout이 db에도 적용되어 db의 실패도 잊게 됩니다",
        )


def ping():
    """The resource's id, and a function for its parameters."""
    resource = STATUS.find("resources//resource[@resource_agent='ocf:pacemaker:ping']")
    if resource is None:
        problem(
            "no resource uses the agent ocf:pacemaker:ping", "ocf:pacemaker:ping 에이전트의 리소스가 없습니다"
        )
    name = resource.get("id")
    return (
        name,
        lambda key: output("crm_resource", "--resource", name, "--get-parameter", key).decode().strip(),
    )


def address_of(host):
    try:
        return socket.gethostbyname(host)
    except OSError:
        return host


def check_interval(resource, state):
    operations = state.iterfind(f".//lrm_resource[@id='{resource}']/lrm_rsc_op")
    intervals = {int(operation.get("interval", 0)) / 1000 for operation in operations} - {0}
    if not intervals:
        problem(f"{resource} has no monitor operation", f"{resource} 리소스에 monitor 동작이 없습니다")
    if 5 not in intervals:
        problem(
            f"{resource} is monitored every {min(intervals):g} s",
            f"{resource} 리소스의 monitor 간격이 {min(intervals):g}초입니다",
        )


def measured(router, *nodes):
    name, parameter = ping()
    hosts = parameter("host_list")
    if set(map(address_of, hosts.split())) != {router}:
        problem(
            f"{name} tests '{hosts}', not only the router",
            f"{name} 리소스의 대상이 라우터만이 아닙니다: {hosts}",
        )
    if STATUS.find(f"resources/clone//resource[@id='{name}']") is None:
        problem(
            f"{name} is not a clone, so only one node has a result of the test",
            f"{name} 리소스가 클론이 아니어서 확인 결과가 한 노드에만 있습니다",
        )
    attribute = parameter("name") or "pingd"
    for node in nodes:
        state, on = CIB.find(f"status/node_state[@uname='{node}']"), short(node)
        if STATUS.find(f"resources//resource[@id='{name}'][@active='true']/node[@name='{node}']") is None:
            problem(f"{name} is not running on {on}", f"{name} 리소스가 {on}에서 실행되고 있지 않습니다")
        check_interval(name, state)
        pair = state.find(f"transient_attributes//nvpair[@name='{attribute}']")
        if pair is None:
            problem(f"{on} has no attribute {attribute}", f"{on}에 {attribute} 속성이 없습니다")
        if pair.get("value") == "0":
            problem(f"{on} does not reach the router", f"{on}에서 라우터에 연결되지 않습니다")


def rule(*nodes):
    attribute = ping()[1]("name") or "pingd"
    if place("web", {node: {attribute: 0} for node in nodes}):
        problem(
            "web would run on a node that does not reach the router",
            "라우터에 연결되지 않는 노드에서도 web이 실행됩니다",
        )
    if place("web", {node: {attribute: None} for node in nodes}):
        problem(
            "web would run on a node that has no result of the test",
            "확인 결과가 없는 노드에서도 web이 실행됩니다",
        )
    for node in nodes:
        if place("web", {other: {attribute: 0} for other in nodes if other != node}) != node:
            problem(
                f"web would not run on {short(node)} if only this node reached the router",
                f"{short(node)}만 라우터에 연결될 때 web이 그 노드에서 실행되지 않습니다",
            )


CIB = Tree.fromstring(output("cibadmin", "--query"))
STATUS = Tree.fromstring(output("crm_mon", "--output-as=xml", "--inactive"))
{"failures": failures, "measured": measured, "rule": rule}[sys.argv[1]](*sys.argv[2:])
