"""Collects what explains a drill's result afterwards, and adds it to that result."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Mapping, Sequence

from labctl.api import evidence
from labctl.api.common.handle import LabHandle
from labctl.api.passwords import current_cibs, lab_mask, masked_result
from labctl.api.trials.drill_options import SEQUENCE_OPTIONS, DrillOptions
from labctl.api.trials.drill_result import DrillResult
from labctl.api.trials.drill_setup import option_words, read_setup
from labctl.base.errors import LabError
from labctl.base.password_forms import passwords_in
from labctl.base.text import Text
from labctl.base.workload_options import WORKLOAD_OPTIONS
from labctl.pacemaker.log_events import LogEvent
from labctl.trials.drills.journal_excerpts import JournalLine, read_excerpts
from labctl.trials.drills.members import Members
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.settings import DrillSettings

MAX_JOURNALS = 10  # of the failed rounds, and as many of the others
# Those for the output do not change the test, and the arguments of `drill fault` include its own.
NOT_IN_COMMAND = {"junit", "html", "against", "evidence", "lock_timeout", *SEQUENCE_OPTIONS["fault"]}


class DrillRecord:
    """Create it before the first fault.

    arguments: those of `labctl drill`, beginning with the drill's name.
    given: the caller's options.  options: the same with the lab file's workload.
    """

    def __init__(
        self,
        lab: LabHandle,
        arguments: Sequence[str],
        given: Mapping[str, object],
        options: DrillOptions,
        settings: DrillSettings,
    ) -> None:
        self._lab, self._name, self._options = lab, arguments[0], options
        self._workload = {key: value for key, value in given.items() if key in (*WORKLOAD_OPTIONS, "collect")}
        self._passwords = _passwords_in_commands(options)
        self.mask = lab_mask(lab, current_cibs(lab), self._passwords)
        self._journals: dict[int, list[JournalLine]] = {}
        self._verdicts: Counter[bool] = Counter()
        self._last_round: Round | None = None
        derived = {"probe": settings.url} if settings.url else {}
        with lab.engine() as engine:
            resolved = lab.resolved()
            servers = Members(engine, resolved.lab, settings.client).machines
            setup = read_setup(engine, resolved, servers, {**options, **derived})
        command = self._command(arguments, {key: given[key] for key in given if key not in NOT_IN_COMMAND})
        self._setup = masked_result(setup, self.mask).model_copy(update={"command": command})

    def add(self, measured: Round, members: Members, *, is_failed: bool) -> None:
        """Call it after each round, before the lab changes again."""
        self._verdicts[is_failed] += 1
        if self._verdicts[is_failed] <= MAX_JOURNALS:
            lines = read_excerpts(members, measured.began)
            self._journals[measured.step.number] = [masked_result(line, self.mask) for line in lines]
        self._last_round = measured

    def save_evidence(self) -> str:
        """Return the directory. If it cannot be written, warn and return "": the verdict is still wanted."""
        context, last = self._lab.context, self._last_round
        context.say(Text("saving the evidence"))
        # The lab's history has only the faults of `fault inject`, and no test of CTS.
        test = (
            LogEvent(last.began, "fault", "", task=last.step.title) if last and not last.step.kind else None
        )
        try:
            saved = evidence.save_evidence(
                self._lab,
                self._options.get("evidence") or evidence.DEFAULT_DIRECTORY,
                name=f"{self._lab.name}-{self._name}",
                collect=self._options.get("collect") or (),
                passwords=self._passwords,
                fault=test,
            )
        except LabError as error:
            context.warn(Text("The evidence could not be saved: {error}", error=error.message))
            return ""
        return str(saved.directory)

    def command_of(self, arguments: Sequence[str]) -> str:
        """Return the command of another drill with the same workload."""
        # Only its time limit lets `random` reach a late fault again.
        limit = {"minutes": self._options.get("minutes")} if arguments[0] == "random" else {}
        return self._command(arguments, self._workload | limit)

    def _command(self, arguments: Sequence[str], options: Mapping[str, object]) -> str:
        """Each word is masked before it is quoted, so that the command stays valid."""
        words = ["labctl", "drill", *arguments, *option_words(options, besides=arguments)]
        return shlex.join(map(self.mask.in_file, words)) + self._lab.flag

    def added_to(self, result: DrillResult) -> DrillResult:
        faults = [
            fault.model_copy(
                update={
                    "journal": self._journals.get(fault.number, []),
                    "lost_writes": [masked_result(writes, self.mask) for writes in fault.lost_writes],
                }
            )
            for fault in result.faults
        ]
        return result.model_copy(update={"setup": self._setup, "faults": faults})


def _passwords_in_commands(options: Mapping[str, object]) -> set[str]:
    """Return the passwords in the user's commands. Their output may repeat one without its name."""
    values = (value if isinstance(value, list | tuple) else [value] for value in options.values())
    commands = ([text for text in words if isinstance(text, str)] for words in values)
    texts = (text for words in commands for text in (*words, shlex.join(words) if len(words) > 1 else ""))
    return {password for text in texts for password in passwords_in(text)}
