"""The distribution's libvirt bindings work in labctl's virtual environment."""

import pytest

from labctl.host import libvirt_binding

pytestmark = pytest.mark.needs("vm")


def test_the_installed_bindings_load() -> None:
    module = libvirt_binding.binding()
    assert issubclass(module.libvirtError, Exception)
    assert callable(libvirt_binding.agent_binding().qemuAgentCommand)
