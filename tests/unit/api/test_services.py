"""The addresses that the service view offers."""

from __future__ import annotations

import pytest

from labctl.api.watching.services import addresses_in
from labctl.labfile.load import load_lab
from labctl.pacemaker.cib.configuration import read_configuration

APACHE = '<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>'
TOMCAT = '<primitive id="app" class="systemd" type="tomcat10"/>'


def address(name, ip):
    pair = f'<instance_attributes><nvpair name="ip" value="{ip}"/></instance_attributes>'
    return f'<primitive id="{name}" class="ocf" provider="heartbeat" type="IPaddr2">{pair}</primitive>'


FIRST, SECOND = address("first", "192.168.90.210"), address("second", "192.168.90.211")


@pytest.mark.parametrize(
    ("resources", "expected"),
    [
        (
            f'<group id="a">{FIRST}{APACHE}</group><group id="b">{SECOND}{TOMCAT}</group>',
            {"a": "http://192.168.90.210/", "b": "http://192.168.90.211:8080/"},
        ),
        (f'{FIRST}<clone id="c">{TOMCAT}</clone>', {"first": "http://192.168.90.210:8080/"}),
        (f'<group id="a">{FIRST}{TOMCAT}{APACHE}</group>', {"a": "http://192.168.90.210/"}),
        (address("outside", "203.0.113.1") + address("wrong", "web") + APACHE, {}),
    ],
)
def test_each_address_in_the_lab_is_offered_with_its_servers_port(resources, expected):
    offered = addresses_in(read_configuration(f"<resources>{resources}</resources>"), load_lab("x"))
    assert {service.resource: service.url for service in offered} == expected
