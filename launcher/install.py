"""The creation and the update of the virtual environment.

./lab holds the lock meanwhile. Programs inherit it (close_fds=False), so that a pip which outlives a killed
launcher still excludes the next one. They have no timeout, because a download may take any time.
"""

import contextlib
import os
import shutil
import subprocess
import sys
from enum import Enum, auto
from pathlib import Path

import place
from backup import SAVED, Backup, remove
from console import UNAVAILABLE, USAGE, Console
from state import FAILED, MADE, MAKING, ROOT, VirtualEnvironment

sys.path.insert(1, ROOT)  # labctl is not installed yet
from labctl.host.pip_settings import pip_files, pip_variables

# An existing environment stays if its Python passes this part of the function `fits` of ./lab.
PYTHON_FITS = "import sys; assert sys.version_info >= (3, 11); import venv, ensurepip"
LABCTL_IS_INSTALLED = "import importlib.metadata; importlib.metadata.version('labctl')"
SHOWN_LOG_LINES = 15
# No command of labctl imports these large packages of the extra `dev`.
DEV_TOOLS = "/site-packages/(asyncssh|babel|backrefs|hypothesis|material|mypyc?|pymdownx|virtualenv)/"


class Outcome(Enum):
    """The environment is in one of these states after an attempt to update it."""

    CURRENT = auto()
    ROLLED_BACK = auto()
    UNUSABLE = auto()


def succeeds(*argv: str, env: dict[str, str] | None = None) -> bool:
    """Run a program without input and output, and return whether it exits with 0."""
    null = subprocess.DEVNULL
    try:
        subprocess.run(argv, env=env, stdin=null, stdout=null, stderr=null, close_fds=False, check=True)
    except (OSError, subprocess.CalledProcessError):
        return False
    return True


class Installer:
    """This class installs labctl into an environment, which it creates with `python` if necessary."""

    def __init__(self, venv: VirtualEnvironment, python: str, console: Console) -> None:
        self._venv = venv
        self._directory = Path(venv.directory)
        self._backup = Backup(self._directory)
        # pip runs in another directory. A bare name stays: PATH may lead into the environment being replaced.
        self._python = str(Path(python).absolute()) if "/" in python else python
        self._console = console

    def update(self, required_extra: str) -> Outcome:
        """Bring the environment up to date. If that fails, one that worked before is restored."""
        self._refuse_unrelated_directory()
        if obstacle := place.find_obstacle(self._directory):
            place.explain(obstacle, self._directory, self._console)
            if obstacle is place.Obstacle.NOT_WRITABLE and self._is_working():
                return Outcome.ROLLED_BACK
            raise SystemExit(UNAVAILABLE)
        self._undo_interrupted_update()
        # Another process may have done the work while this one waited for the lock.
        if self._is_current(required_extra):
            return Outcome.CURRENT
        extra = self._venv.extra_to_install(required_extra)
        if not self._is_working():
            return Outcome.CURRENT if self._install(extra) else Outcome.UNUSABLE
        if self._save() and self._install(extra):
            self._backup.discard()
            return Outcome.CURRENT
        self._roll_back()
        return Outcome.ROLLED_BACK

    def _is_current(self, extra: str) -> bool:
        return self._venv.matches_recipe(extra) and succeeds(self._venv.python, "-I", "-c", "import labctl")

    def _is_working(self) -> bool:
        return self._venv.is_complete() and succeeds(self._venv.python, "-I", "-c", LABCTL_IS_INSTALLED)

    def _has(self, name: str) -> bool:
        return (self._directory / name).exists()

    def _refuse_unrelated_directory(self) -> None:
        """Exit if the directory has a user's files, which the creation of an environment would remove."""
        if not self._directory.exists() or self._has("pyvenv.cfg") or self._has(MAKING):
            return
        if self._directory.is_dir() and not any(self._directory.iterdir()):
            return
        self._console.say(
            f"{self._directory} is not empty and is not a Python virtual environment.",
            f"가상 환경이 아니고 비어 있지도 않습니다: {self._directory}",
        )
        self._console.fix("set LABCTL_VENV to another directory", "LABCTL_VENV를 다른 폴더로 지정하세요")
        raise SystemExit(USAGE)

    def _undo_interrupted_update(self) -> None:
        if self._backup.exists() and self._has(MAKING):
            self._backup.restore()
        self._backup.discard()

    def _save(self) -> bool:
        if self._backup.save():
            return True
        self._console.say(
            f"cannot copy {self._directory} before the update. Is the disk full?",
            f"업데이트 전에 복사하지 못했습니다. 디스크가 가득 찼는지 확인하세요: {self._directory}",
        )
        return False

    def _roll_back(self) -> None:
        if self._backup.exists():
            self._backup.restore()
        self._backup.discard()
        with contextlib.suppress(OSError):  # without this file, the next command only tries again
            (self._directory / FAILED).write_bytes(os.fsencode(self._venv.recipe()))

    def _install(self, extra: str) -> bool:
        """Install labctl with this extra, and return whether that has succeeded."""
        try:
            if not self._is_reusable() and not self._create():
                return False
            (self._directory / MAKING).touch()
            remove(self._directory / MADE)
            remove(self._directory / FAILED)
            self._compile_in_background(f"{ROOT}/labctl", f"{ROOT}/launcher")  # pip uses only one CPU
            if not self._pip_install(extra):
                self._explain_pip_failure()
                return False
            self._escape_path_of_clone()
            self._compile_in_background(f"{self._directory}/lib")
            (self._directory / MADE).write_bytes(os.fsencode(f"{self._venv.recipe()}{extra}\n"))
            remove(self._directory / MAKING)
        except OSError as error:
            self._console.error(error)
            return False
        return True

    def _is_reusable(self) -> bool:
        if self._has(MAKING) or not succeeds(self._venv.python, "-I", "-c", PYTHON_FITS):
            return False
        return succeeds(*self._pip(), "--version", env=self._pip_variables())

    def _create(self) -> bool:
        """Replace the directory's content by an empty environment, and return whether that has succeeded."""
        if self._has("pyvenv.cfg"):
            self._console.say(
                f"the virtual environment {self._directory} is incomplete or broken; recreating it.",
                f"가상 환경이 덜 만들어졌거나 손상되어 새로 만듭니다: {self._directory}",
            )
        version = subprocess.run([self._python, "-V"], stdout=subprocess.PIPE, text=True, check=False).stdout
        self._console.say(
            f"creating the virtual environment {self._directory} with {version.strip()}",
            f"{version.strip()} 가상 환경을 만드는 중입니다: {self._directory}",
        )
        place.make_directory(self._directory)
        (self._directory / MAKING).touch()
        self._empty_directory()
        argv = [self._python, "-I", "-m", "venv"]
        # pip 22.3 can install into other environments. Installing a pip takes a third as long as the rest.
        target = shutil.which(self._python) or self._python
        pip = [self._python, "-I", "-m", "pip", "--python", target]
        if succeeds(*pip, "--version", env=self._pip_variables()):
            argv.append("--without-pip")
        if subprocess.call([*argv, "--", self._venv.directory], stdout=2, close_fds=False) == 0:
            return True
        self._console.say(
            f"Python could not create the virtual environment {self._directory}; see the error above.",
            f"Python이 가상 환경을 만들지 못했습니다(이유는 위에 있습니다): {self._directory}",
        )
        return False

    def _empty_directory(self) -> None:
        if self._directory.is_symlink():  # its target may belong to another clone
            return
        for path in self._directory.iterdir():
            if path.name not in (MAKING, SAVED):
                remove(path)

    def _pip(self) -> list[str]:
        """Return the command for the environment's own pip, or else for that of the Python outside it."""
        if self._has("bin/pip"):
            return [self._venv.python, "-I", "-m", "pip"]
        return [self._python, "-I", "-m", "pip", "--python", self._venv.python]

    def _pip_variables(self) -> dict[str, str]:
        """Return pip's environment: the user's index, proxy and certificates, and the pinned versions."""
        variables = {**os.environ, **pip_variables(os.environ, self._directory)}
        # Only variables reach the pip that installs the build backend, and pip splits them at spaces.
        pins = Path(self._venv.constraints).as_uri()
        for name in ("PIP_CONSTRAINT", "PIP_BUILD_CONSTRAINT"):
            variables[name] = pins
        if self._backup.exists() and not variables.get("PIP_RETRIES"):
            variables["PIP_RETRIES"] = "1"  # the command can run without the update
        return variables

    def _pip_install(self, extra: str) -> bool:
        """Run pip with its output in pip.log, and return whether it has succeeded."""
        extras = "" if extra == "base" else f"[{extra}]"
        self._console.say(
            f"installing labctl{extras} into {self._directory} with pip (may download packages)",
            f"pip으로 labctl{extras} 패키지를 설치하는 중입니다(없는 것은 내려받습니다): {self._directory}",
        )
        options = ["--disable-pip-version-check", "--no-input", "--no-compile"]
        argv = [*self._pip(), "install", *options, "--editable", f".{extras}"]
        log = self._directory / "pip.log"
        try:
            with log.open("ab") as file:
                file.write(os.fsencode(f"$ {' '.join(argv)}\n"))
        except OSError:
            return self._run_pip(argv, output=2)
        with log.open("ab") as file:
            if self._run_pip(argv, output=file.fileno()):
                return True
        last_lines = log.read_bytes().splitlines(keepends=True)[-SHOWN_LOG_LINES:]
        self._console.write(b"".join(last_lines))
        self._console.say(f"Full log: {log}", f"전체 로그: {log}")
        return False

    def _run_pip(self, argv: list[str], output: int) -> bool:
        code = subprocess.call(
            argv,
            cwd=ROOT,
            env=self._pip_variables(),
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            close_fds=False,
        )
        return code == 0

    def _explain_pip_failure(self) -> None:
        self._console.say(
            "pip could not install labctl and its dependencies; see the output above.",
            "pip이 labctl에 필요한 것을 설치하지 못했습니다(이유는 위에 있습니다).",
        )
        if files := ", ".join(pip_files(os.environ, self._directory)):
            self._console.say(
                f"pip's settings were read from {files}. PIP_CONFIG_FILE=/dev/null ignores every pip.conf.",
                f"pip 설정을 읽은 파일: {files}. "
                "PIP_CONFIG_FILE=/dev/null을 설정하면 pip.conf를 모두 무시합니다.",
            )
        self._console.say(
            "Without internet access, set PIP_INDEX_URL to a mirror or PIP_FIND_LINKS to a directory of "
            "wheels. Behind a proxy, set HTTPS_PROXY.",
            "네트워크가 없으면 PIP_INDEX_URL이나 PIP_FIND_LINKS를 미러나 wheel 폴더로 지정하고, "
            "프록시를 쓰면 HTTPS_PROXY를 설정하세요.",
        )
        self._console.say(
            "If a pinned version is not available, set LABCTL_CONSTRAINTS=/dev/null.",
            "고정된 버전을 구할 수 없으면 LABCTL_CONSTRAINTS=/dev/null을 설정하세요.",
        )

    def _escape_path_of_clone(self) -> None:
        """Write a path such as ~/문서/labctl in ASCII in the .pth file through which Python finds the clone.

        Before 3.12.4, Python decodes that file by the locale (addpackage() in Lib/site.py). With LC_ALL=C,
        or a locale that is not installed, it would not start.
        """
        for file in self._directory.glob("lib/python*/site-packages/*labctl*.pth"):
            path = file.read_bytes().removesuffix(b"\n")
            if not path.isascii():
                file.write_text(f"import os, sys; sys.path.append(os.fsdecode({path!r}))\n", encoding="ascii")

    def _compile_in_background(self, *directories: str) -> None:
        """Write the bytecode, which a user without write access would have to compile on each call."""
        argv = [self._venv.python, "-I", "-m", "compileall", "-q", "-x", DEV_TOOLS, *directories]
        # A shell's background job survives Ctrl-C. This one does not inherit the lock.
        subprocess.call(["sh", "-c", '"$@" </dev/null >/dev/null 2>&1 &', "sh", *argv], close_fds=True)
