"""Loads a lab's own CIB into its cluster, after the cluster has formed (docs/adr/0031-twins.md)."""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.base.errors import TimedOut
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.lab.snapshots import before_up
from labctl.lab.up.apply import UpContext, together
from labctl.lab.up.heal import member
from labctl.labfile.model import NodeSpec
from labctl.nodes.cluster import lab_file_cib
from labctl.nodes.cluster.cib import AWAITING
from labctl.nodes.cluster.pcs import await_pcsd
from labctl.nodes.cluster.stubs import agent_files
from labctl.nodes.engine.base import NodeAccess
from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.cib.status import granted_tickets
from labctl.pacemaker.commands import REPLACE_CONFIGURATION
from labctl.pacemaker.corosync_conf import COROSYNC_CONF, parse_corosync_conf
from labctl.pacemaker.idle import dc_stays_idle, transition_delay

MAX_DELAY_SECONDS = 30.0  # of a transition-delay that `up` waits for
SECONDS = 120.0
# This script marks resources as running, so that the stub agent's first probe finds them active
# (guest/scripts/stub_agent.sh).
MARK_RUNNING = """mkdir -p /run/labctl-stub && cd /run/labctl-stub &&
while read -r role name; do
  case $name in */*) ;; *) [ -e "./$name" ] || echo "$role" >"./$name" ;; esac
done"""


def is_pending(context: UpContext) -> bool:
    """Whether the CIB that the lab file names (cib_text) has yet to be loaded into the cluster.

    This is the case if the live CIB still has the marker AWAITING, or has lost its resources with its nodes.
    """
    if not context.lab.cib_text:
        return False
    argv = ["cibadmin", "--query", "--scope=configuration"]
    live = member(context.clusters[0]).run(argv, timeout=SECONDS, check=False)
    is_new = f'id="{AWAITING}"' in live.stdout
    has_lost_resources = "<primitive " in context.lab.cib_text and "<primitive " not in live.stdout
    return live.ok and (is_new or has_lost_resources)


def settle(context: UpContext) -> None:
    """Load the CIB that the lab file names, unless the cluster has it, and wait until the cluster is idle.

    It is loaded in stages, so that the resources run where its status section shows them. An interrupted load
    is repeated.
    """
    if not context.lab.cib_text:
        return
    node = member(context.clusters[0])
    if is_pending(context):
        context.say(Text("loading {path}", path=context.lab.cluster.cib))
        cib = _parse_file(context)
        configuration = _configuration(context, node, cib)
        _add_quorum_device(context, node)
        _restore_state(context, node, cib)
        for stage in lab_file_cib.stages(configuration, cib):
            _replace(node, stage)
            _await_idle(context, node)
    else:
        _await_idle(context, node)


def reload(context: UpContext) -> None:
    """Replace the cluster's configuration with the lab's changed CIB file. Resources keep running.

    A snapshot is taken first, and the nodes get the placeholder agents that the new file names.
    """
    node = member(context.clusters[0])
    configuration = _configuration(context, node, _parse_file(context))
    before_up.save(context.paths, Text("the cluster's configuration will be replaced"), context.say)
    files = agent_files(context.lab)
    together(context.lab.nodes, lambda machine: context.engine.node(machine.name).put(files))
    _replace(node, configuration)
    _await_idle(context, node)


def _parse_file(context: UpContext) -> ET.Element:
    return parse_xml(context.lab.cib_text)


def _configuration(context: UpContext, node: NodeAccess, cib: ET.Element) -> ET.Element:
    """Return the CIB file's configuration, adapted to the lab and its Pacemaker's schema. Raises BadFile."""
    file_name = context.lab.cluster.cib
    element = next(cib.iter("configuration"))
    # Find a schema that the configuration satisfies, and upgrade from it to the node's newest schema.
    accepted_schema = schema.accepted(node, element, cib.get("validate-with", ""), file_name)
    element, _ = schema.upgraded(node, element, accepted_schema, file_name)
    # The properties that Pacemaker sets itself are taken from the running cluster.
    live_xml = node.run(["cibadmin", "--query", "--scope=configuration"], timeout=SECONDS).stdout
    live_properties = CibConfiguration(parse_xml(live_xml)).properties()
    return lab_file_cib.for_lab(element, context.lab, live_properties)


def _add_quorum_device(context: UpContext, node: NodeAccess) -> None:
    """Add the lab file's quorum device to the cluster, unless the cluster already has one."""
    device = context.lab.cluster.quorum_device
    if device is None:
        return
    if parse_corosync_conf(node.get(COROSYNC_CONF).decode(errors="replace")).has("quorum.device"):
        return
    for machine in context.lab.nodes:  # pcs sets the device up through each node's pcsd
        await_pcsd(context.engine.node(machine.name))
    qnetd_hostname = next(machine.hostname for machine in context.lab.others if machine.role == "qnetd")
    options = [f"{name}={value}" for name, value in device]
    node.run(
        ["pcs", "quorum", "device", "add", "model", "net", f"host={qnetd_hostname}", *options],
        timeout=SECONDS,
    )


def _restore_state(context: UpContext, node: NodeAccess, cib: ET.Element) -> None:
    """Recreate the state that the CIB records: running resources, node attributes and granted tickets.

    Only resources with a stub agent, a placeholder that keeps its state in a file, are marked as running.
    """
    states = lab_file_cib.initial_state(cib)

    def restore(machine: NodeSpec) -> None:
        """Mark the machine's placeholder resources as running, and set its transient node attributes."""
        state = states.get(machine.member_name.lower(), lab_file_cib.NodeState({}, {}))
        # MARK_RUNNING reads "ROLE RESOURCE" lines, and creates the state file that the stub agent checks.
        if lines := "".join(f"{role} {name}\n" for name, role in state.roles.items()):
            context.engine.node(machine.name).run(["sh", "-c", MARK_RUNNING], stdin=lines, timeout=SECONDS)
        if not machine.is_member:
            return
        for name, value in state.attributes.items():
            argv = ["attrd_updater", f"--name={name}", f"--update={value}"]
            context.engine.node(machine.name).run(argv, timeout=SECONDS)

    together(context.lab.nodes, restore)
    for ticket in granted_tickets(cib):
        node.run(["crm_ticket", f"--ticket={ticket}", "--grant", "--force"], timeout=SECONDS)


def _replace(node: NodeAccess, configuration: ET.Element) -> None:
    text = ET.tostring(configuration, encoding="unicode")
    node.run(REPLACE_CONFIGURATION, stdin=text, timeout=SECONDS)


def _await_idle(context: UpContext, node: NodeAccess) -> None:
    """Wait until the cluster is idle. A timeout is only reported.

    This does not use is_idle(), which simulates each action and is too slow for the start of a large CIB.
    """
    # With the property transition-delay, the DC also seems idle for that long before it acts.
    delay = min(transition_delay(CibConfiguration(_parse_file(context)).properties()), MAX_DELAY_SECONDS)
    resource_count = context.lab.cib_text.count("<primitive ")
    try:
        wait_until(
            Text("the cluster to become idle"),
            lambda: dc_stays_idle(node, delay, timeout=SECONDS),
            timeout=context.deadline(SECONDS + resource_count),  # one more second for each resource
        )
    except TimedOut:
        context.say(Text("the cluster is still starting or stopping resources"))
