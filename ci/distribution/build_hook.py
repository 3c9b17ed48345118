"""Hatchling's build hook: records commit and origin, and adds the web page's JavaScript libraries to a wheel.

Without access to an npm registry the wheel is built without it, and the first `labctl web` downloads it.
The release workflow checks that its wheel has the files.
"""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class AddFiles(BuildHookInterface):  # type: ignore[misc]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self._directory = tempfile.TemporaryDirectory()
        if version == "editable":
            return
        sys.path.insert(0, self.root)
        self._add_stamps(build_data["force_include"])
        if self.target_name == "wheel":
            self._add_libraries(build_data["force_include"])

    def _add_stamps(self, included: dict[str, str]) -> None:
        """An sdist carries them, too, and passes them on to the wheels that are built from it."""
        from labctl.base import revision
        from labctl.image import origin

        for name, value in ((revision.STAMP, revision.commit()), (origin.STAMP, origin.public_url())):
            if value and not (revision.PACKAGE / name).exists():
                stamp = Path(self._directory.name, Path(name).name)
                stamp.write_text(f"{value}\n")
                included[str(stamp)] = f"labctl/{name}"

    def _add_libraries(self, included: dict[str, str]) -> None:
        from labctl.base.errors import HostLacks
        from labctl.web import vendor

        try:
            files = vendor.installed(Path(self._directory.name))
        except HostLacks as error:
            self.app.display_warning(f"The wheel will lack the web page's libraries: {error}")
        else:
            included[str(files)] = f"labctl/web/{vendor.BUNDLED.name}/{files.name}"

    def finalize(self, *_: object) -> None:
        self._directory.cleanup()
