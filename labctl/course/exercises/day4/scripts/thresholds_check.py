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
    """Exit with this finding, which the grader shows in the student's language."""
    sys.exit(f"\x1e{english}\x1f{korean}\x1e")


def output(*argv, stdin=None):
    return subprocess.run(argv, input=stdin, capture_output=True, check=False).stdout


def short(node):
    return node.partition(".")[0]


def forget_history(cib, resource):
    """Remove a resource's operations, and all fail counts, from the status of a CIB."""
    for parent in list(cib.find("status").iter()):
        for child in list(parent):
            is_history = child.tag == "lrm_resource" and child.get("id") == resource
            if is_history or child.get("name", "").startswith(("fail-count-", "last-failure-")):
                parent.remove(child)


def set_attributes(node_state, values):
    """Replace transient attributes in a node's status element. values: by name; None only removes one."""
    for number, (name, value) in enumerate(values.items()):
        for attribute_set in node_state.iterfind("transient_attributes/instance_attributes"):
            attribute_set[:] = [pair for pair in attribute_set if pair.get("name") != name]
        if value is None:
            continue
        if node_state.find("transient_attributes") is None:
            Tree.SubElement(node_state, "transient_attributes", id=node_state.get("id"))
        set_id = f"try-{node_state.get('id')}-{number}"
        new_set = Tree.SubElement(node_state.find("transient_attributes"), "instance_attributes", id=set_id)
        Tree.SubElement(new_set, "nvpair", id=f"{set_id}-value", name=name, value=str(value))


def place(resource, attributes):
    """Return the node on which a resource would start if it had never failed, or None if there is none.

    attributes: for some nodes, the transient attributes to assume, as for set_attributes().
    """
    cib = copy.deepcopy(CIB)
    forget_history(cib, resource)
    for node_state in cib.iter("node_state"):
        set_attributes(node_state, attributes.get(node_state.get("uname"), {}))
    xml = output("crm_simulate", "--xml-pipe", "--simulate", "--output-as=xml", stdin=Tree.tostring(cib))
    node = Tree.fromstring(xml).find(f"revised_cluster_status//resource[@id='{resource}']/node")
    return None if node is None else node.get("name")


def stays(resource, node, fail_count, age=0):
    """Whether a resource would run on a node after this many failures there, the last `age` seconds ago."""
    operation = f"{resource}#monitor_3000"
    failed = {f"fail-count-{operation}": fail_count, f"last-failure-{operation}": int(time.time()) - age}
    return place(resource, {node: failed}) == node


def reset_locations(resource, node):
    """Leave the resource only one location constraint in CIB: the exercise's preference for this node."""
    constraints = CIB.find("configuration/constraints")
    for location in constraints.findall(f"rsc_location[@rsc='{resource}']"):
        constraints.remove(location)
    Tree.SubElement(constraints, "rsc_location", id="try-home", rsc=resource, node=node, score="100")


def require_start(resource, node):
    """A resource that avoids a node anyway shows nothing about its failure limits there."""
    if not stays(resource, node, fail_count=0):
        problem(
            f"this cannot be tested: {resource} would not start on {short(node)} even without failures",
            f"실패가 없어도 {resource} 리소스가 {short(node)}에서 시작되지 않아 확인할 수 없습니다",
        )


def web_problem(option, english, korean):
    """Exit with this finding about web, followed by the value of the meta attribute that decides it."""
    value = output("crm_resource", "--resource", "web", "--meta", "--get-parameter", option).decode().strip()
    if value:
        problem(f"{english} ({option}={value})", f"{korean}({option}={value})")
    problem(
        f"{english} (web has no meta attribute {option})", f"{korean}(web에 {option} 메타 속성이 없습니다)"
    )


def failures(web_node, db_node):
    """Fail unless web leaves its node after two failures within 10 minutes, while db has no such limits."""
    # A wrong location rule may keep web away. Another check reports that, so it is left out here.
    if STATUS.find(f"resources//resource[@id='web']/node[@name='{web_node}']") is None:
        reset_locations("web", web_node)
    if not stays("web", web_node, fail_count=1):
        require_start("web", web_node)
        web_problem(
            "migration-threshold",
            "web would leave after its first failure",
            "web이 첫 번째 실패 후에 노드를 떠납니다",
        )
    if stays("web", web_node, fail_count=2):
        web_problem(
            "migration-threshold",
            "web would stay after its second failure",
            "web이 두 번째 실패 후에도 노드에 남습니다",
        )
    if stays("web", web_node, fail_count=2, age=EXPIRY - MARGIN):
        web_problem(
            "failure-timeout",
            "the failures would be forgotten in less than 10 minutes",
            "10분이 되기 전에 실패를 잊습니다",
        )
    if not stays("web", web_node, fail_count=2, age=EXPIRY + MARGIN):
        web_problem(
            "failure-timeout",
            "the failures would still count after 10 minutes",
            "10분이 지나도 실패가 남아 있습니다",
        )
    if not stays("db", db_node, fail_count=INFINITY - 1):
        require_start("db", db_node)
        if CIB.find("configuration/rsc_defaults//nvpair[@name='migration-threshold']") is not None:
            problem(
                "migration-threshold is a resource default, so db would also leave its node after failures",
                "migration-threshold가 리소스 기본값이어서 db도 실패하면 노드를 떠납니다",
            )
        problem("db would also leave its node after failures", "db도 실패하면 노드를 떠납니다")
    # A failed start counts as INFINITY, and bars the node until it expires.
    if stays("db", db_node, fail_count=INFINITY, age=DECADE):
        problem(
            "failure-timeout also applies to db, so its failures would be forgotten, too",
            "failure-timeout이 db에도 적용되어 db의 실패도 잊게 됩니다",
        )


def parameter(resource, name):
    return output("crm_resource", "--resource", resource, "--get-parameter", name).decode().strip()


def ping_resource():
    """Return the id of the student's ping resource, or fail if there is none."""
    resource = STATUS.find("resources//resource[@resource_agent='ocf:pacemaker:ping']")
    if resource is None:
        problem(
            "no resource uses the agent ocf:pacemaker:ping", "ocf:pacemaker:ping 에이전트의 리소스가 없습니다"
        )
    return resource.get("id")


def address_of(host):
    try:
        return socket.gethostbyname(host)
    except OSError:
        return host


def check_interval(resource, node_state):
    """Fail unless a node's status shows that the resource is monitored every 5 s, as the task asks."""
    operations = node_state.iterfind(f".//lrm_resource[@id='{resource}']/lrm_rsc_op")
    # The CIB has milliseconds. An operation that does not recur, such as a start, has the interval 0.
    intervals = {int(operation.get("interval", 0)) / 1000 for operation in operations} - {0}
    if not intervals:
        problem(f"{resource} has no monitor operation", f"{resource} 리소스에 monitor 동작이 없습니다")
    if 5 not in intervals:
        problem(
            f"{resource} is monitored every {min(intervals):g} s",
            f"{resource} 리소스의 monitor 간격이 {min(intervals):g}초입니다",
        )


def measured(router, *nodes):
    """Fail unless a ping clone tests only the router, and each of these nodes has a positive result."""
    name = ping_resource()
    hosts = parameter(name, "host_list")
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
    attribute = parameter(name, "name") or "pingd"  # the node attribute that holds the result
    for node in nodes:
        state = CIB.find(f"status/node_state[@uname='{node}']")
        host = short(node)
        if STATUS.find(f"resources//resource[@id='{name}'][@active='true']/node[@name='{node}']") is None:
            problem(f"{name} is not running on {host}", f"{name} 리소스가 {host}에서 실행되고 있지 않습니다")
        check_interval(name, state)
        pair = state.find(f"transient_attributes//nvpair[@name='{attribute}']")
        if pair is None:
            problem(f"{host} has no attribute {attribute}", f"{host}에 {attribute} 속성이 없습니다")
        if pair.get("value") == "0":
            problem(f"{host} does not reach the router", f"{host}에서 라우터에 연결되지 않습니다")


def rule(*nodes):
    """Fail unless web would run only on a node whose ping attribute says that it reaches the router."""
    attribute = parameter(ping_resource(), "name") or "pingd"
    if place("web", {node: {attribute: 0} for node in nodes}) is not None:
        problem(
            "web would run on a node that does not reach the router",
            "라우터에 연결되지 않는 노드에서도 web이 실행됩니다",
        )
    if place("web", {node: {attribute: None} for node in nodes}) is not None:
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
