"""Tests the shared disks: one node writes, another reads, and an unauthorised initiator is rejected.

The test writes only to a hidden target (saveconfig.CHECK), never to a disk that may be in use. Each step logs
in with qemu-io(1) from a node, over that node's interface in the storage network.
"""

from __future__ import annotations

import secrets
from collections.abc import Sequence

from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.guest.command import BUNDLE
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.nodes.facts import DataTestFacts, TargetFacts
from labctl.nodes.storage import saveconfig
from labctl.nodes.storage.base import PORT

STEP_SECONDS = 20.0
BLOCK = 64 * 1024  # bytes; one for each node, so that two trials do not disturb each other


def trial(engine: Engine, lab: LabSpec, target: TargetFacts) -> DataTestFacts:
    """Test the shared storage: one node writes a block, another reads it, and the ACLs are enforced.

    It uses the first two running cluster members, and writes only to a hidden target that exists for this
    test. Failures are reported in the result, not raised.
    target: the state of the lab's iSCSI target, as Driver.show() returns it.
    """
    if target.trouble:
        return DataTestFacts(
            untried=Text("the iSCSI target is not responding; see the result of check `storage.target`")
        )
    machines = engine.observe()
    running = [
        node for node in lab.members if node.name in machines and machines[node.name].state is State.ON
    ]
    if len(running) < 2:
        return DataTestFacts(untried=Text("two running nodes are required"))
    writer, reader = running[:2]
    if not _has_qemu_io(engine, writer):
        return DataTestFacts(
            untried=Text("the nodes' distribution has no user-space iSCSI initiator for this test")
        )
    pattern = 1 + secrets.randbelow(255)  # never 0, which an unwritten block would match
    offset = (writer.index - 1) * BLOCK  # each node has its own block, so that two tests can run at once
    block = f"-P {pattern} {offset} {BLOCK}"  # qemu-io writes this byte pattern, and verifies it on reading
    hidden_target = saveconfig.check_target(lab)
    writer_arguments = _image_arguments(lab, hidden_target, saveconfig.check_initiator(writer.initiator))
    reader_arguments = _image_arguments(lab, hidden_target, saveconfig.check_initiator(reader.initiator))
    writer_node, reader_node = engine.node(writer.name), engine.node(reader.name)
    write_error = _run_qemu_io(writer_node, writer_arguments, [f"write {block}", "flush"])
    if write_error:
        read_error = "nothing was written"
    else:
        read_error = _run_qemu_io(reader_node, reader_arguments, [f"read {block}"])

    # An initiator without an ACL must be rejected, even if it knows the CHAP password.
    stranger = f"{writer.initiator}.stranger"
    password = lab.storage.chap.password if lab.storage.chap else None
    stranger_arguments = ["-r", *_image_arguments(lab, lab.storage.target, stranger)]
    refusal = _run_qemu_io(writer_node, stranger_arguments, ["read 0 512"], password)
    acl_error = ""
    if not refusal:
        acl_error = Text(
            "the unauthorised initiator {initiator} could log in and read data", initiator=stranger
        )
    return DataTestFacts(
        writer=writer.name, reader=reader.name, written=write_error, read=read_error, stranger=acl_error
    )


def _has_qemu_io(engine: Engine, node: NodeSpec) -> bool:
    """Whether the node's qemu-io supports iSCSI.

    BUNDLE is the directory of labctl's own iSCSI programs. An older image lacks it, and needs the
    distribution's iSCSI driver for QEMU.
    """
    try:
        question = ["sh", "-c", f"test -d {BUNDLE} || ls /usr/lib/*/qemu/block-iscsi.so"]
        return engine.node(node.name).run(question, timeout=STEP_SECONDS, check=False).ok
    except LabError:
        return False


def _image_arguments(lab: LabSpec, target: str, initiator: str) -> list[str]:
    """Return the arguments with which qemu-io opens the first LUN of an iSCSI target as this initiator."""
    options = {
        "driver": "raw",
        "file.driver": "iscsi",
        "file.transport": "tcp",
        "file.portal": f"{lab.storage.address}:{PORT}",
        "file.target": target,
        "file.lun": "1",
        "file.initiator-name": initiator,
    }
    arguments = []
    # Only the lab's own target uses CHAP; the hidden test target does not.
    if (chap := lab.storage.chap) and target == lab.storage.target:
        arguments = ["--object", "secret,id=chap,file=/dev/stdin"]  # the host's users can read arguments
        options |= {"file.user": chap.userid, "file.password-secret": "chap"}
    return [*arguments, "--image-opts", ",".join(f"{key}={value}" for key, value in options.items())]


def _run_qemu_io(
    node: NodeAccess, image: Sequence[str], commands: Sequence[str], password: str | None = None
) -> str:
    """Run qemu-io commands on an iSCSI disk. Returns the error message; empty on success.

    image: qemu-io's arguments that select the disk. password: for CHAP; it is passed on standard input.
    """
    argv = ["qemu-io"]
    for command in commands:
        argv += ["-c", command]
    argv += image
    try:
        done = node.run(argv, timeout=STEP_SECONDS, check=False, stdin=password)
    except LabError as error:
        return error.message
    output = (done.stdout + done.stderr).strip()
    # qemu-io also exits with 0 if the pattern differs.
    if done.ok and "failed" not in output:
        return ""
    return output.splitlines()[-1] if output else f"exit code {done.rc}"
