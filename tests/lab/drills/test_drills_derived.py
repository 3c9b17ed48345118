"""A drill finds out by itself how to ask a web server or a database."""

import pytest

pytestmark = [pytest.mark.minutes(4), pytest.mark.usefixtures("image")]
pytestmark.append(pytest.mark.lab(nodes=3, storage="none", family="debian"))

GROUP = """
pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.168.90.210 --group service --disabled
pcs resource create server "$@" --group service
pcs constraint location service prefers node1.example.com=50
pcs resource enable vip --wait
"""
SETTINGS = {
    # The server would soon block a client that does not finish its handshakes.
    "systemd:mariadb": """
        printf '[mysqld]\\nbind_address=0.0.0.0\\nmax_connect_errors=5\\n' >/etc/mysql/my.cnf
        systemctl start mariadb; mariadb -e 'CREATE USER app'; systemctl stop mariadb""",
    "systemd:postgresql@15-main": """[ -d /etc/postgresql/15/main ] || pg_createcluster 15 main
        pg_conftool set listen_addresses '*'""",
}


def messages(result, status):
    return {check.id: check.message for check in result.checks if check.status == status}


def test_a_standby_that_redirects_to_an_error_fails(lab, tmp_path):
    broken = "RedirectMatch 302 ^/$ /broken\nRedirectMatch 500 ^/broken$\n"
    for name in ("node2", "node3"):
        lab.node(name).run("tee", "/etc/apache2/conf-enabled/broken.conf", stdin=broken)
    lab.node("node1").run("sh", "-ec", GROUP, "sh", "systemd:apache2")
    result = lab.drill("failover", resource="service", evidence=tmp_path)
    assert "HTTP 500" in messages(result, "failed")["drill.takeover"]
    assert "--max-outage" not in messages(result, "failed")["drill.takeover"]


@pytest.mark.parametrize("agent", SETTINGS)
def test_a_database_is_asked_without_harm(lab, agent, tmp_path):
    for node in lab.nodes:
        node.run("sh", "-ec", SETTINGS[agent])
    lab.node("node1").run("sh", "-ec", GROUP, "sh", agent)
    result = lab.drill("failover", resource="server", evidence=tmp_path)
    assert messages(result, "failed") == {}
    assert "://192.168.90.210:" in messages(result, "passed")["drill.answers"]
