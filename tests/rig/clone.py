"""A copy of this labctl that a test can update while its servers run."""

import shutil

from labctl.base.packaged import NAMES
from tests.rig.driver import ROOT


class Clone:
    """With `root` in PYTHONPATH, `python -P -m labctl` runs it."""

    def __init__(self, root):
        self.root = root
        self._copy()

    def _copy(self):
        for name in ("labctl", "pyproject.toml", *NAMES):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            if (ROOT / name).is_dir():
                shutil.copytree(ROOT / name, self.root / name)
            else:
                shutil.copy2(ROOT / name, self.root / name)

    def _remove(self):
        shutil.rmtree(self.root / "labctl")
        shutil.rmtree(self.root / "images")

    def make_incompatible(self):
        """The worst update for a running server: no module and no file of the page works any more."""
        for path in (self.root / "labctl").rglob("*"):
            if path.is_file():
                path.write_text("raise SystemExit('a module of the next version')\n")

    def release(self, version):
        """Make it a working labctl of this version."""
        self._remove()
        self._copy()
        with (self.root / "labctl/__init__.py").open("a") as file:
            file.write(f"__version__ = {version!r}\n")
