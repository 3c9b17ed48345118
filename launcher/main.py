"""main.py STATE PYTHON LANGUAGE INVOKED_AS VENV CONSTRAINTS COMMAND [ARGUMENT …]: the second half of ./lab.

It updates the virtual environment if STATE, the output of check.py, is "outdated". Then it replaces itself by
labctl, or by the script of `./lab test` or `./lab messages`. The launcher uses only the standard library.
"""

import os
import shlex
import signal
import sys
from dataclasses import dataclass
from typing import NoReturn

from console import UNAVAILABLE, Console
from install import Installer, Outcome
from state import ROOT, SCRIPTS, VirtualEnvironment, required_extra

LAB = ("" if os.access(f"{ROOT}/lab", os.X_OK) else "sh ") + shlex.quote(f"{ROOT}/lab")
LOCK_DESCRIPTOR = 9  # ./lab opens it if the state is "outdated"


@dataclass(frozen=True)
class Invocation:
    """The user's call of ./lab. `arguments` is the whole command line, including the command."""

    invoked_as: str
    command: str
    arguments: list[str]


def restore_default_signals() -> None:
    """Let Ctrl-C and a closed pipe end this process at once. The next call undoes an interrupted update."""
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:  # otherwise the caller ignores it
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)


def announce_quick_tests(venv: VirtualEnvironment, console: Console) -> None:
    """Say how long `./lab test` takes, and what it installs."""
    console.say(
        "the quick tests take 5 to 11 minutes on two CPUs, and a few more if the node image must be "
        "built first.",
        "빠른 테스트는 CPU 2개에서 5~11분 걸리며, 노드 이미지를 먼저 빌드해야 하면 몇 분 더 걸립니다.",
    )
    console.say(
        f"if they are missing, it installs pytest, linters and mkdocs into {venv.directory}, and on the host "
        "the packages of `up`, git, ipmitool, fence-agents, passt and tmux.",
        "없는 것은 설치합니다. 호스트에는 `up`에 필요한 패키지와 git, ipmitool, fence-agents, passt, tmux를, "
        f"다음 가상 환경에는 pytest, 린터, mkdocs를 설치합니다: {venv.directory}",
    )


def update_and_unlock(installer: Installer, call: Invocation) -> Outcome:
    """Update the environment for this call, and release the lock."""
    umask = os.umask(0o022)  # other users read the environment, too
    outcome = installer.update(required_extra(call.command, call.arguments))
    os.umask(umask)
    os.close(LOCK_DESCRIPTOR)
    return outcome


def execute(argv: list[str], **variables: str) -> NoReturn:
    """Replace this process by a program, which gets these additional environment variables."""
    os.execve(argv[0], argv, {**os.environ, **variables})  # noqa: S606 (needs no shell)


def run_command(venv: VirtualEnvironment, call: Invocation) -> NoReturn:
    """Run the command in an environment that is up to date."""
    if call.command not in SCRIPTS:
        execute([venv.labctl, *call.arguments], LABCTL_INVOKED_AS=call.invoked_as)
    arguments = call.arguments[1:] if call.command == "test" else []
    execute([venv.python, f"{ROOT}/{SCRIPTS[call.command]}", *arguments])


def run_with_previous_packages(venv: VirtualEnvironment, call: Invocation, console: Console) -> NoReturn:
    """Run labctl in an environment whose update has failed."""
    console.say(
        f"continuing with the packages from before the update. To retry it, run: {LAB} doctor",
        f"업데이트 이전의 패키지로 계속합니다. 다시 시도하려면 실행하세요: {LAB} doctor",
    )
    # After a move, bin/labctl and the editable installation name the clone's former path.
    argv = [venv.python, "-P", "-m", "labctl", *call.arguments]
    execute(argv, LABCTL_INVOKED_AS=call.invoked_as, PYTHONPATH=ROOT)


def launch(state: str, python: str, venv: VirtualEnvironment, call: Invocation, console: Console) -> NoReturn:
    """Update the environment if necessary, and run the command if the result allows it."""
    if call.arguments == ["test"]:
        announce_quick_tests(venv, console)
    if state == "outdated":
        outcome = update_and_unlock(Installer(venv, python, console), call)
    else:
        outcome = Outcome.ROLLED_BACK if state == "postponed" else Outcome.CURRENT
    if outcome is Outcome.CURRENT:
        run_command(venv, call)
    if outcome is Outcome.ROLLED_BACK and call.command not in SCRIPTS:
        run_with_previous_packages(venv, call, console)
    retry = f"{LAB} {call.command}"
    console.fix(retry, retry)
    sys.exit(UNAVAILABLE)


def main() -> NoReturn:
    """Read the arguments that ./lab passes, and launch the command."""
    restore_default_signals()
    state, python, language, invoked_as, directory, constraints, command, *arguments = sys.argv[1:]
    console = Console(language)
    call = Invocation(invoked_as, command, arguments)
    try:
        launch(state, python, VirtualEnvironment(directory, constraints), call, console)
    except OSError as error:
        console.error(error)
        sys.exit(1)


if __name__ == "__main__":
    main()
