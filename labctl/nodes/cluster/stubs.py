"""The agents of a lab with its own CIB, as files: the ocf:stub agents that it names, and fence_labctl."""

from __future__ import annotations

import functools
import re

from labctl.guest import scripts
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import File
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT, STUB_PROVIDER, parse_xml

PROVIDER = f"/usr/lib/ocf/resource.d/{STUB_PROVIDER}"
BODY = "/usr/lib/labctl/stub-agent.sh"
# Such names need no quoting in a path, a shell or XML. Pacemaker reports another agent as not installed.
PLAIN = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@-]{0,199}")


def agent_files(lab: LabSpec) -> list[File]:
    """Return the agents that a lab with its own CIB needs on each node; nothing for any other lab.

    These are the stubs, placeholder resource agents that only simulate a service, and fence_labctl, which
    fences through the lab's BMCs.
    lab: the whole lab, not limited to one cluster.
    """
    if not lab.cib_text:
        return []
    bmcs = "".join(f"{node.member_name} {lab.bmc_address} {node.bmc_port}\n" for node in lab.nodes)
    login = f"username={lab.fencing.user}\npassword={lab.fencing.password}\nlanplus=1\n"
    return [
        File(f"/usr/sbin/{FENCE_AGENT.type}", scripts.source("fence_labctl.sh").encode(), mode=0o755),
        File("/etc/labctl-bmcs", bmcs.encode()),
        File("/etc/labctl-bmc-login", login.encode(), mode=0o600),
        File("/usr/sbin/labctl-stub", scripts.source("stub_control.sh").encode(), mode=0o755),
        File(BODY, scripts.source("stub_agent.sh").encode()),
        *_stubs(lab.cib_text),
    ]


@functools.lru_cache(maxsize=1)  # every node gets the same
def _stubs(cib_text: str) -> tuple[File, ...]:
    """Return a script for each placeholder agent (ocf:stub:TYPE) that the CIB names.

    Each script declares the parameters that the CIB gives the agent, because pcs refuses undeclared ones, and
    then sources the shared implementation, BODY. Names that would need quoting (not PLAIN) are skipped.
    """
    configuration = CibConfiguration(parse_xml(cib_text))
    parameters: dict[str, set[str]] = {}
    for primitive in configuration.primitives():
        agent = configuration.agent(primitive)
        if agent.provider == STUB_PROVIDER and PLAIN.fullmatch(agent.type):
            names = filter(PLAIN.fullmatch, configuration.declared(primitive, "instance_attributes"))
            parameters.setdefault(agent.type, {"note"}).update(names)  # OCF requires one parameter
    files = []
    for agent_type, declared in parameters.items():
        script = f"#!/bin/sh\nAGENT={agent_type}\nPARAMETERS='{' '.join(sorted(declared))}'\n. {BODY}\n"
        files.append(File(f"{PROVIDER}/{agent_type}", script.encode(), mode=0o755))
    return tuple(files)
