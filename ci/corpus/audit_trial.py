"""Drills changed designs in a real lab, and records the evidence for ci/corpus/audit_real.py."""

from __future__ import annotations

import contextlib
import tempfile
from collections.abc import Iterator
from typing import Any, Literal

from pydantic import BaseModel

from ci.corpus.audit_changes import DESIGNS, MEMBERS, SCRIPTS, Change
from labctl import Lab
from labctl.api.watching import live
from labctl.api.watching.live_result import Update
from labctl.base.errors import ActionFailed, TimedOut, UsageError
from labctl.base.events import Event
from labctl.base.threads import in_parallel
from labctl.pacemaker.corosync_conf import COROSYNC_CONF

SNAPSHOT = "prepared"
READY_SECONDS, SETTLE_SECONDS = 45.0, 45.0
BEFORE_HEALING = "waiting for the fault to be healed"
START = "cibadmin --replace --scope configuration --xml-file /root/{design}.xml"
CONFIGURE = """DESIGN=/root/whole.xml; cibadmin --query >$DESIGN; configure
CIB_file=$DESIGN cibadmin --query --scope configuration >/root/{design}.xml"""
# PAF's guide asks for this, so that a former primary is rewound before it returns.
DISABLE_AT_BOOT = "systemctl --quiet disable corosync pacemaker"

Moment = Literal["before the fault", "during the fault", "after the drill"]
Document = dict[str, Any]


class Views(BaseModel):
    """What labctl said between two failed probes: the JSON of three commands, and the page's headline."""

    moment: Moment
    status: Document
    validation: Document
    why: Document
    headline: dict[str, str]


class TrialRecord(BaseModel):
    """cib: with its status, after the change.  drill: its JSON; None if it did not start.

    refusal: why it did not.  views: only of the moments at which the service was down.
    """

    version: Literal[1] = 1
    change: Change
    cib: str
    corosync_conf: str
    drill: Document | None
    refusal: str
    views: list[Views]


@contextlib.contextmanager
def prepared_lab(name: str) -> Iterator[Lab]:
    """A lab whose snapshot has the data and the configuration of each design, but runs none."""
    with Lab.up(name, file=SCRIPTS / "lab.yaml", snapshot=False) as lab:
        for design in DESIGNS.values():
            for node in MEMBERS:
                lab.node(node).run(*design.command("prepare"))
            lab.node("node1").run(*design.command(CONFIGURE.format(design=design.name)))
        lab.create_snapshot(SNAPSHOT)
        yield lab


class _EnoughStates(Exception):
    """Ends live.watch(). A cancellation would also end the drill, in whose callback it runs."""


class Trial:
    """One change in a prepared lab that has not been used since its snapshot."""

    def __init__(self, lab: Lab, change: Change) -> None:
        self._lab, self._change, self._design = lab, change, DESIGNS[change.design]
        self._first = lab.node("node1")
        self._views: list[Views] = []

    def run(self) -> TrialRecord:
        self._set_up()
        cib = self._first.run("cibadmin", "--query").stdout
        corosync_conf = self._first.read_bytes(COROSYNC_CONF).decode()
        drill, refusal = None, "the service is down"
        self._look("before the fault")
        if not self._views:
            try:
                drill, refusal = self._drill(), ""
            except (ActionFailed, UsageError) as error:
                refusal = error.text
            self._look("after the drill")
        return TrialRecord(
            change=self._change,
            cib=cib,
            corosync_conf=corosync_conf,
            drill=drill,
            refusal=refusal,
            views=self._views,
        )

    def _set_up(self) -> None:
        """Files are changed before the service starts, and the CIB while it runs."""
        change, design = self._change, self._design

        def edit_files(node: str) -> None:
            edit = change.command if node in change.nodes else ":"
            boot = DISABLE_AT_BOOT if design.name == "paf" else ":"
            self._lab.node(node).run(*design.command(f"{edit}; {boot}; sync"))

        in_parallel(edit_files, MEMBERS)
        self._first.run("sh", "-ec", START.format(design=design.name))
        try:
            self._first.wait_for_command(*design.command("is_ready"), timeout=READY_SECONDS)
        except TimedOut:
            if change.kind != "file":  # the sound design must work
                raise
        if change.kind != "file":
            self._settle()
            self._first.run(*design.command(change.command))
        self._settle()

    def _settle(self) -> None:
        with contextlib.suppress(TimedOut):  # a change may keep the cluster busy for good
            self._lab.wait_for_idle(timeout=SETTLE_SECONDS)

    def _drill(self) -> Document:
        def on_event(event: Event) -> None:
            if event.message == BEFORE_HEALING:  # the fault lasts until this returns
                self._look("during the fault")

        with tempfile.TemporaryDirectory() as evidence:
            result = self._lab.with_context(on_event=on_event).drill(
                self._change.drill,
                resource=self._design.service,
                client="app",
                probe=self._design.command("probe"),
                rejoin=self._design.command("rejoin"),
                evidence=evidence,
            )
        return result.document()

    def _answers(self) -> bool:
        return self._lab.node("app").run("timeout", "3", *self._design.command("probe"), check=False).ok

    def _look(self, moment: Moment) -> None:
        """Record the views if the service is down."""
        if self._answers():
            return
        views = Views(
            moment=moment,
            status=self._lab.status().document(),
            validation=self._lab.validate().document(),
            why=self._lab.overview().document(),
            headline=self._headline(),
        )
        if not self._answers():
            self._views.append(views)

    def _headline(self) -> dict[str, str]:
        """The first one of a page that has connected."""
        from tests.rig.headlines import headline_function  # scoring needs no Playwright

        states = []

        def receive(update: Update) -> None:
            if not update.state.connecting:
                states.append(update.state.document())
                raise _EnoughStates

        with contextlib.suppress(_EnoughStates):
            live.watch(self._lab, receive)
        with headline_function() as headlines:
            return dict(headlines(states)[0])
