"""`labctl agent test` passes agents that are in production use, with their real services."""

from __future__ import annotations

import pytest

from tests.rig.agents import NODES, run_test, small_lab
from tests.rig.driver import FQDN

pytestmark = pytest.mark.minutes(9)

PRIMITIVE_SKIPS = ["clone", "promote", "demote", "recover", "notify"]
NO_PROCESS_SKIPS = ["failure", *PRIMITIVE_SKIPS]
DATA_DIRECTORY = 'rm -rf "$1"; install -d -m 700 -o postgres -g postgres "$1"'
POSTGRES_BIN = "dirname $(ls /usr/lib/postgresql/*/bin/pg_ctl /usr/bin/pg_ctl 2>/dev/null | head -n 1)"


@pytest.fixture(scope="module")
def lab(image):
    with small_lab("t-stock") as made:
        yield made


def everywhere(lab, script, *arguments):
    for node in NODES:
        lab.on(node, "sh", "-ec", script, "sh", *arguments)


def check(lab, tmp_path, name, *words, modes=("primitive",), skipped=PRIMITIVE_SKIPS, **parameters):
    agent = tmp_path / name.partition("/")[2]
    agent.write_bytes(lab.engine.node("node1").get(f"/usr/lib/ocf/resource.d/{name}"))
    agent.chmod(0o755)
    report = run_test(lab, agent, *words, *(f"--option={name}={value}" for name, value in parameters.items()))
    assert (report.having("failed"), report.having("skipped"), report.modes) == ([], skipped, list(modes))
    return report


def test_dummy_with_live_migration(lab, tmp_path):
    check(lab, tmp_path, "pacemaker/Dummy", "--meta", "allow-migrate=true", skipped=NO_PROCESS_SKIPS)


def test_stateful(lab, tmp_path):
    skipped = ["failure", "clone", "recover"]
    check(lab, tmp_path, "pacemaker/Stateful", modes=("primitive", "promotable"), skipped=skipped)


def test_ping(lab, tmp_path):
    parameters = {"host_list": "127.0.0.1", "attempts": 1, "dampen": 0}
    check(
        lab,
        tmp_path,
        "pacemaker/ping",
        "--as",
        "clone",
        modes=("clone",),
        skipped=NO_PROCESS_SKIPS,
        **parameters,
    )


def test_ipaddr2(lab, tmp_path):
    node_address = lab.json("inventory")["_meta"]["hostvars"]["node1"]["labctl_addresses"]["default"]
    address = node_address.rpartition(".")[0] + ".240"
    check(lab, tmp_path, "heartbeat/IPaddr2", skipped=NO_PROCESS_SKIPS, ip=address, cidr_netmask=24)
    assert not any(address in lab.on(node, "ip", "address").stdout for node in NODES)


def test_filesystem(lab, tmp_path):
    everywhere(lab, "mkdir -p /mnt/agent")
    parameters = {"device": "agent", "directory": "/mnt/agent", "fstype": "tmpfs"}
    check(lab, tmp_path, "heartbeat/Filesystem", skipped=NO_PROCESS_SKIPS, **parameters)
    everywhere(lab, "! mountpoint -q /mnt/agent")


def test_symlink(lab, tmp_path):
    """Its state survives a loss of power."""
    check(
        lab,
        tmp_path,
        "heartbeat/symlink",
        skipped=NO_PROCESS_SKIPS,
        link="/srv/agent-link",
        target="/etc/hosts",
    )
    everywhere(lab, "test ! -L /srv/agent-link")


def test_anything(lab, tmp_path):
    check(lab, tmp_path, "heartbeat/anything", binfile="/usr/bin/sleep", cmdline_options=86400)


def test_apache(lab, tmp_path):
    script = """if [ -d /etc/httpd ]; then
        printf '%s\\n' '<Location /server-status>' 'SetHandler server-status' '</Location>' \\
            >/etc/httpd/conf.d/status.conf
    fi"""
    everywhere(lab, script)
    check(lab, tmp_path, "heartbeat/apache", statusurl="http://127.0.0.1/server-status")


def test_mysql(lab, tmp_path):
    everywhere(lab, "install -d -o mysql -g mysql /var/log/mysql")  # for the agent's default log file
    everywhere(lab, "[ -d /var/lib/mysql/mysql ] || mysql_install_db --user=mysql")
    config = lab.on("node1", "sh", "-c", "ls /etc/my.cnf /etc/mysql/my.cnf 2>/dev/null | head -n 1").stdout
    check(lab, tmp_path, "heartbeat/mysql", "--as", "primitive", config=config.strip())


def test_pgsql_without_replication(lab, tmp_path):
    """It declares promote, and refuses it with these parameters."""
    programs, data = lab.on("node1", "sh", "-c", POSTGRES_BIN).stdout.strip(), "/srv/pgsql"
    everywhere(lab, DATA_DIRECTORY, data)
    everywhere(lab, 'runuser -u postgres -- "$1/initdb" --no-sync -D "$2"', programs, data)
    check(lab, tmp_path, "heartbeat/pgsql", pgctl=f"{programs}/pg_ctl", pgdata=data)


PRIMARY = """
as() { runuser -u postgres -- "$@"; }
as "$1/initdb" --no-sync -D "$2"
echo "listen_addresses = '*'" >>"$2/postgresql.conf"
echo "wal_keep_size = 256MB" >>"$2/postgresql.conf"
echo "host replication postgres samenet trust" >>"$2/pg_hba.conf"
as "$1/pg_ctl" -D "$2" -l "$2/log" -w start
"""
STANDBY = 'runuser -u postgres -- "$1/pg_basebackup" --no-sync --checkpoint=fast -h node1 -D "$2"'
# Each standby streams from whichever peer is the primary, so no virtual address is needed.
FOLLOW = """echo "primary_conninfo = 'host=$3 target_session_attrs=primary application_name=$4'" \
>>"$2/postgresql.conf"
echo "wal_retrieve_retry_interval = 1s" >>"$2/postgresql.conf"
"""


def test_paf_with_streaming_replication(lab, tmp_path):
    if not lab.on("node1", "sh", "-c", "command -v apt-get", check=False).ok:
        pytest.skip("only Debian packages PAF")
    everywhere(lab, "apt-get -q update; apt-get -qy --no-install-recommends install resource-agents-paf")
    everywhere(
        lab,
        "! systemctl -q is-active firewalld || firewall-cmd --add-port=5432/tcp",
    )
    programs, data = lab.on("node1", "sh", "-c", POSTGRES_BIN).stdout.strip(), "/srv/paf"
    everywhere(lab, DATA_DIRECTORY, data)
    lab.on("node1", "sh", "-ec", PRIMARY, "sh", programs, data)
    for node in NODES[1:]:
        lab.on(node, "sh", "-ec", STANDBY, "sh", programs, data)
    lab.on("node1", "runuser", "-u", "postgres", "--", f"{programs}/pg_ctl", "-D", data, "-w", "stop")
    for node in NODES:
        peers = ",".join(peer for peer in NODES if peer != node)
        lab.on(node, "sh", "-ec", FOLLOW, "sh", programs, data, peers, node + FQDN)

    parameters = {"bindir": programs, "pgdata": data, "pghost": "/var/run/postgresql"}
    report = check(lab, tmp_path, "heartbeat/pgsqlms", modes=("promotable",), skipped=["clone"], **parameters)

    assert "postgres" in report.message("recover")
    # Every promotion begins a timeline. A standby learns of the last one only through replication.
    histories = {
        node: set(lab.on(node, "sh", "-c", f"cd {data}/pg_wal; ls *.history").stdout.split())
        for node in NODES
    }
    newest = max(set().union(*histories.values()))
    assert int(newest.partition(".")[0], 16) >= 5
    assert sum(newest in history for history in histories.values()) == 2
    everywhere(lab, "! pgrep -x postgres")
