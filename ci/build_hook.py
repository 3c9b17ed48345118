"""Hatchling's build hook: puts the web page's third-party JavaScript into a wheel.

Without access to an npm registry the wheel is built without it, and the first `labctl web` downloads it.
The release workflow checks that its wheel has the files.
"""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class BundleLibraries(BuildHookInterface):  # type: ignore[misc]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self._directory = tempfile.TemporaryDirectory()
        if version == "editable":
            return
        sys.path.insert(0, self.root)
        from labctl.errors import HostLacks
        from labctl.web import vendor

        try:
            files = vendor.installed(Path(self._directory.name))
        except HostLacks as error:
            self.app.display_warning(f"The wheel will lack the web page's libraries: {error}")
        else:
            build_data["force_include"][str(files)] = f"labctl/web/{vendor.BUNDLED.name}/{files.name}"

    def finalize(self, *_: object) -> None:
        self._directory.cleanup()
