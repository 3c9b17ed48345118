"""The errors of a server, from real processes and log files."""

import shutil
import subprocess
import time
from xml.etree import ElementTree as ET

import pytest

from labctl.base.run import run
from labctl.diagnose.server_logs import MAX_ERRORS, errors_in, most_telling, read_server_log
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.status import ActionFailure, Resource

NOON = 1_800_014_400  # of 15 January 2027, in UTC
SEOUL = 9 * 3600
SECRET = "Tr0ub4dor"  # noqa: S105 - made up
APACHE = """\
[Fri Jan 15 20:59:00.000001 2027] [core:error] [pid 7:tid 8] AH00037: Symbolic link not allowed: /old
[Fri Jan 15 21:00:00.100000 2027] [mpm_event:notice] [pid 7:tid 8] AH00489: Apache configured -- resuming normal operations
[Fri Jan 15 21:00:01.200000 2027] [authz_core:error] [pid 7:tid 9] [client 10.0.0.4:50] AH01630: client denied by server configuration: /srv
[Fri Jan 15 21:00:02.200000 2027] [authz_core:error] [pid 7:tid 9] [client 10.0.0.4:51] AH01630: client denied by server configuration: /srv
"""  # noqa: E501
MARIADB = """\
2027-01-15 21:00:01 0 [Warning] mariadbd: io_uring_queue_init() failed with errno 1
2027-01-15 21:00:01 0 [Note] InnoDB: Completed initialization of buffer pool
2027-01-15 21:00:02 0 [ERROR] mariadbd: unknown variable 'bind-adress=x'
2027-01-15 21:00:02 0 [ERROR] Aborting
"""
POSTGRESQL = """\
2027-01-15 11:59:00.000 UTC [5] FATAL:  data directory "/srv" has invalid permissions
2027-01-15 12:00:01.000 UTC [6] LOG:  listening on IPv4 address "127.0.0.1", port 5432
2027-01-15 12:00:01.001 UTC [6] LOG:  invalid authentication method "md6"
2027-01-15 12:00:01.002 UTC [6] FATAL:  could not load pg_hba.conf
"""
ACCESS = '10.0.0.4 - - [15/Jan/2027:21:00:01 +0900] "GET /error.html HTTP/1.1" 403 400\n'
UNTIMED = "postgres: could not access the server configuration file: No such file or directory\n"


def server(agent):
    return Resource("db", agent, "Started", ("node1",), True, True, False, False, False, "")


def quoted_from(log, journal=()):
    files = [{"path": "/var/log/x", "modified": NOON + 5, "lines": log.splitlines()}]
    answer = {"since": NOON, "zone": SEOUL, "files": files, "journal": journal}
    return most_telling(list(errors_in(answer, server("ocf:heartbeat:pgsql"), None)))


@pytest.mark.parametrize(
    ("log", "errors"),
    [
        (APACHE, ["AH01630: client denied by server configuration: /srv"]),
        (MARIADB, ["mariadbd: unknown variable 'bind-adress=x'"]),
        (POSTGRESQL, ['LOG:  invalid authentication method "md6"', "FATAL:  could not load pg_hba.conf"]),
        (ACCESS, []),
        (POSTGRESQL.splitlines(keepends=True)[0] + UNTIMED, [UNTIMED.strip()]),
    ],
    ids=["apache", "mariadb", "postgresql", "access log", "no time"],
)
def test_only_the_new_errors_are_quoted_and_each_once(log, errors):
    assert [error.words for error in quoted_from(log)] == errors


def test_the_journal_counts_for_the_resources_own_agent_and_server():
    journal = [
        f"{NOON + 1}.0 node1 pgsql(db)[7]: ERROR: psql: No such file or directory",
        f"{NOON + 2}.0 node1 pgsql(other)[8]: ERROR: cannot do anything",
        f"{NOON + 3}.0 node1 postgres[9]: FATAL:  the role does not exist",
        f"{NOON + 4}.0 node1 sshd[10]: error: connection refused",
    ]
    assert [error.argv[:3] for error in quoted_from("", journal)] == [
        ("journalctl", "-t", "pgsql(db)"),
        ("journalctl", "-t", "postgres"),
    ]


def test_the_failed_requests_of_a_waiting_agent_do_not_displace_the_servers_errors():
    remarks = ("psql: error: No such file or directory", "Connection error", "cannot ask the server")
    journal = [f"{NOON + 3}.0 node1 pgsql(db)[7]: ERROR: {remark}" for remark in remarks]
    errors = quoted_from(POSTGRESQL, journal)
    assert [error.words for error in errors] == [
        'LOG:  invalid authentication method "md6"',
        "FATAL:  could not load pg_hba.conf",
        remarks[0],
    ]
    assert max(errors, key=lambda error: error.rank).source == "/var/log/x"


def test_of_many_errors_a_few_are_quoted():
    log = "".join(
        f"2027-01-15 12:00:01 UTC [6] ERROR:  table {'x' * size} is wrong\n" for size in range(1, 50)
    )
    assert len(quoted_from(log)) == MAX_ERRORS


class Here:
    def run(self, argv, *, timeout, stdin):
        return run(argv, timeout=timeout * 10, stdin=stdin)


def configuration(**parameters):
    pairs = "".join(f'<nvpair id="{name}" name="{name}" value="{parameters[name]}"/>' for name in parameters)
    primitive = f'<primitive id="db"><instance_attributes id="a">{pairs}</instance_attributes></primitive>'
    return CibConfiguration(
        ET.fromstring(f"<configuration><resources>{primitive}</resources></configuration>")
    )


def test_the_log_of_a_running_server_is_found_from_its_process_and_has_no_password(tmp_path):
    log, began = tmp_path / "unusual name", time.time() - 1
    with log.open("a") as file:
        argv = [shutil.which("sleep"), "600"]
        process = subprocess.Popen(
            argv, stdout=file, stderr=subprocess.DEVNULL, env={"OCF_RESOURCE_INSTANCE": "db"}
        )
        file.write(f"{'x' * 100_000}\nERROR: cannot log in with {SECRET}\n")
    try:
        found = read_server_log(Here(), "node1", configuration(passwd=SECRET), server("lsb:own"), began)
    finally:
        process.kill()
        process.wait()
    assert [(error.source, error.words) for error in found.errors] == [
        (str(log), "ERROR: cannot log in with REMOVED")
    ]


@pytest.mark.parametrize("is_discarded", [False, True])
def test_the_log_of_a_server_that_has_exited_is_found_from_its_options(tmp_path, is_discarded):
    log = tmp_path / "mine"
    log.write_text(UNTIMED)
    options = configuration(logfile="/dev/null" if is_discarded else log, catalog_dir=tmp_path)
    failure = ActionFailure("db", "start", "node1", "error", "", at=time.time() - 60)
    found = read_server_log(Here(), "node1", options, server("lsb:own"), failure)
    assert (len(found.errors), found.discarded_by) == ((0, "logfile") if is_discarded else (1, ""))
