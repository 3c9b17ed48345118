"""labctl trusts the host's authorities, also with a Python whose OpenSSL has a bundle of its own."""

import contextlib
import socket
import ssl
import threading

import pytest

from labctl.base import tls
from tests.rig.certificate import loopback_certificate


@pytest.fixture(scope="module")
def server_files(tmp_path_factory):
    return loopback_certificate(tmp_path_factory.mktemp("tls"))


def shake_hands(client, server_files):
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(*server_files)

    def accept(connection):
        with contextlib.suppress(OSError), server.wrap_socket(connection, server_side=True) as secured:
            secured.recv(1)

    near, far = socket.socketpair()
    thread = threading.Thread(target=accept, args=(far,))
    thread.start()
    try:
        with client.wrap_socket(near, server_hostname="127.0.0.1") as secured:
            return secured.getpeercert()["subjectAltName"]
    finally:
        thread.join()


@pytest.mark.parametrize("bundle", tls.BUNDLES)
def test_an_authority_of_the_hosts_bundle_is_trusted(tmp_path, server_files, bundle):
    (tmp_path / bundle).parent.mkdir(parents=True)
    (tmp_path / bundle).write_text(server_files[0].read_text())
    assert shake_hands(tls.client_context(tmp_path), server_files) == (("IP Address", "127.0.0.1"),)


def test_any_other_authority_is_refused(tmp_path, server_files):
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(tls.client_context(tmp_path), server_files)
