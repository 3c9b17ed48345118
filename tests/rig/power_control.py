"""A lab's power from the outside: its BMCs, its daemon, and what `status` says of a node that is off."""

from __future__ import annotations

from labctl.base import files
from labctl.base.run import RunResult, run
from labctl.base.wait import wait_until
from labctl.bubble.daemon import MODULE
from labctl.lab import resolved
from tests.rig.driver import Driver


def ask_bmc(lab: Driver, node: str, directive: str, *, check: bool = True) -> RunResult:
    """`ipmitool power DIRECTIVE` from the lab's network. The test needs the group "test"."""
    spec = resolved.known(lab.paths).lab
    bmc = ["-H", str(spec.bmc_address), "-p", str(spec.node(node).bmc_port)]
    login = ["-U", spec.fencing.user, "-P", spec.fencing.password]
    argv = [*lab.bubble().enter("--net"), "ipmitool", "-I", "lanplus", *bmc, *login, "power", directive]
    return run(argv, timeout=lab.timeout, check=check)


def fence_off(lab: Driver, node: str) -> None:
    """Like a fence agent, power a node off and poll until its BMC confirms that."""
    ask_bmc(lab, node, "off")
    wait_until(
        f"the BMC of {node} to report off",
        lambda: "is off" in ask_bmc(lab, node, "status").stdout,
        timeout=lab.timeout,
    )


def reset(lab: Driver, node: str) -> None:
    """Have a node reset itself, as Pacemaker's panic does. Nothing happens if it is not running."""
    lab.on(node, "sh", "-c", "test -e /run/sysrq-trigger && echo b >/run/sysrq-trigger", check=False)


def restart_daemon(lab: Driver, signal: str = "KILL") -> None:
    def since() -> object:
        return files.read_object(lab.paths.ready).get("since")

    before = since()
    lab.inside("kill", f"-{signal}", lab.inside("pgrep", "-of", MODULE).stdout.strip())
    wait_until("the next daemon", lambda: since() not in (None, before), timeout=lab.timeout)


def daemon_log(lab: Driver) -> str:
    return (lab.paths.logs / "labd.log").read_text(errors="replace")


def await_boot(lab: Driver, node: str) -> None:
    wait_until(
        f"{node} to boot",
        lambda: lab.engine.is_on(node) and lab.member(node).booted,
        timeout=lab.timeout,
        every=0.3,
    )


def await_reason(lab: Driver, node: str, reason: str) -> None:
    """Wait until `status` gives this reason for a node that is not running."""

    def messages() -> list[str]:
        problems = lab.json("status", check=False)["problems"]
        return [
            check["message"] for check in problems if (check["id"], check["node"]) == ("node.running", node)
        ]

    wait_until(
        f"status to say that {reason}",
        lambda: any(reason in message for message in messages()),
        timeout=lab.timeout,
        every=0.5,
        last_seen=lambda: str(messages()),
    )
