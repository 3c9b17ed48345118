"""A cluster node's answers to the questions of labctl.nodes.cluster.boot_gate."""

from __future__ import annotations

from labctl.base.run import RunResult
from labctl.nodes.cluster.boot_gate import TIMEOUTS_IF_HEAD_START
from labctl.pacemaker.idle import DC_STATE
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine


class Peer:
    """is_member: it counts the owner of the address in.

    is_fencing: a fence action against `target` is pending.  conf: its corosync.conf.
    token_ms: its token timeout, if it is an emulated VM whose corosync waits for the head start.
    """

    def __init__(self, engine: FakeEngine, name: str, address: str) -> None:
        self.is_member = self.is_fencing = False
        self.target, self.conf = "node1", ""
        self.dc_state = "S_IDLE"
        self.token_ms: int | None = None
        self._address = address
        engine.script(["sh", "-c", TIMEOUTS_IF_HEAD_START], lambda argv, _: self._timeouts(argv), node=name)
        engine.script(
            ["corosync-cmapctl"], lambda argv, _: RunResult(argv, 0, self._members(), ""), node=name
        )
        engine.script(
            ["sh", "-c", DC_STATE], lambda argv, _: RunResult(argv, 0, self.dc_state, ""), node=name
        )
        engine.script(
            recorded.PROBE, lambda *_: recorded.answer(crm_mon=self._status(), conf=self.conf), node=name
        )

    def _timeouts(self, argv: tuple[str, ...]) -> RunResult:
        if self.token_ms is None:
            return RunResult(argv, 1, "", "")
        keys = (
            f"runtime.config.totem.consensus (u32) = {self.token_ms * 6 // 5}\n"
            f"runtime.config.totem.token (u32) = {self.token_ms}\n"
            "runtime.config.totem.token_retransmit (u32) = 714\n"
        )
        return RunResult(argv, 0, keys, "")

    def _members(self) -> str:
        return (
            f"runtime.members.1.ip (str) = r(0) ip({self._address})\n"
            f"runtime.members.1.status (str) = {'joined' if self.is_member else 'left'}\n"
        )

    def _status(self) -> str:
        pending = f'<fence_event action="reboot" target="{self.target}" status="pending"/>'
        event = pending if self.is_fencing else ""
        return (
            '<pacemaker-result><summary><current_dc present="true" name="node2"/></summary>'
            f"<nodes/><resources/><fence_history>{event}</fence_history></pacemaker-result>\n"
        )
