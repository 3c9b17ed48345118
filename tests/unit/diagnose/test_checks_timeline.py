"""The scheduler's reasons for a fencing, as `labctl why` shows them."""

import pytest

from labctl.base.text import Text
from labctl.diagnose.checks.timeline import why_fenced


@pytest.mark.parametrize("logged", ["web failed there", "web is thought to be active there"])
def test_a_reason_that_names_a_resource_becomes_a_translatable_text(logged):
    reason = why_fenced(logged)
    assert isinstance(reason, Text)
    assert reason.values == {"resource": "web"}


def test_an_unknown_reason_is_shown_as_logged():
    assert why_fenced("the moon is full") == "the moon is full"
