"""podman's messages for the answers of a registry."""

import pytest

from labctl.image.registry_answer import MISSING, REFUSED

READING = "Error: initializing source docker://r.test:403/a:401: reading manifest 401 in r.test:403/a: "


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        ("manifest unknown: no such tag", [MISSING]),
        ("unknown: Tag a was deleted or has expired. To pull, revive via time machine", [MISSING]),
        ("StatusCode: 404, nothing here", [MISSING]),
        ("StatusCode: 403, Members only", [REFUSED]),
        ("error parsing HTTP 403 response body: invalid character 'M'", [REFUSED]),
        ("denied: members only", [REFUSED]),
        ("received unexpected HTTP status: 503 Service Unavailable", []),
    ],
)
def test_an_answer_is_read_and_a_tag_or_port_is_not(answer, expected):
    assert [kind for kind in (MISSING, REFUSED) if kind.search(READING + answer)] == expected
