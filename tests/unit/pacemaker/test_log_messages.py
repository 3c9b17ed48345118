"""The messages of all versions and programs, as events."""

from __future__ import annotations

import io
from dataclasses import astuple

import pytest

from labctl.pacemaker.logs.events import Logged
from labctl.pacemaker.logs.records import LogSource, read_log
from labctl.pacemaker.logs.scan import EDGE_LINES
from tests.rig.cluster_logs import START

# A program and its message, then the event's type and first values; "-" for no event.
MESSAGES = r"""
crmd: Operation db_start_0: unknown error (node=a, call=9, rc=1, cib-update=3, confirmed=true)
    OperationFailed db a start unknown error
crmd: Operation db_monitor_0: not running (node=a, call=9, rc=7, cib-update=3, confirmed=true)
    -
crmd: Result of start operation for db on a: 0 (ok)
    OperationSucceeded db a start
crmd: Result of monitor operation for db on a: 8 (master)
    OperationSucceeded db a monitor True
crmd: Result of stop operation for db on a: Timed Out
    OperationFailed db a stop Timed Out
pacemaker-controld: Result of monitor operation for db on a: Not running (no pid)
    OperationFailed db a monitor Not running no pid node
pacemaker-controld: Result of probe operation for db on a: Not installed
    Symptom cluster-notice
crmd: Action 9 (my_db_migrate_to_0) on b failed (target: 0 vs. rc: 1): Error
    OperationFailed my_db b migrate_to transition
crmd: Action 9 (db_monitor_0) on b failed (target: 7 vs. rc: 0): Error
    -
pacemaker-controld: Transition 4 action 19 (db_stop_0 on b): expected 'ok' but got 'error'
    OperationFailed db b stop error transition
crmd: Peer b was terminated (reboot) by a for a: OK (ref=1-2) by client crmd.7
    FenceResult b a reboot crmd.7
crmd: Peer b was not terminated (off) by <anyone> on behalf of crmd.7: No such device
    FenceResult b <anyone> off crmd.7 No such device
pacemaker-controld: Peer b was not terminated (off) by the cluster on behalf of x.7@a: Error
    FenceResult b the cluster off x.7 Error
stonith-ng: Operation reboot of b by <no-one> for crmd.7@a.1f2e3d4c: No route to host
    FenceResult b <no-one> reboot crmd.7 No route
crmd: notice: crm_update_peer_state: pcmk_quorum_notification: Node b[2] - state is now lost (was member)
    PeerLost b
crmd: Unfencing of b by a failed: Timer expired (-62)
    UnfencingFailed b Timer expired
crmd: Too many failures to fence b (11), giving up
    FenceAbandoned b
pengine: warning: pe_fence_node: Node b will be fenced because of resource failure(s)
    FenceDecided b resource failure(s)
pengine: notice: LogActions: Move    db#011(Started b -> a)
    ActionPlanned Move db b a
pengine: notice: LogActions:Recover db:1(Started b)
    ActionPlanned Recover db:1 b b
pengine: notice:  * Demote     db:0     ( Master -> Slave b )   due to no quorum
    ActionPlanned Demote db:0 b b True no quorum
pengine: Calculated Transition 28: /pengine/pe-input-1.bz2
    TransitionSaved 28 /pengine/pe-input-1.bz2
pengine: Processing failed op monitor for db on b: not running (7)
    OperationFailed db b monitor not running scheduler
stonith-ng: Client stonith_admin.5.28ac590f wants to fence (reboot) 'b' with device '(any)'
    FenceRequested b reboot stonith_admin.5
stonith-ng: Operation 'off' [5] (call 2 from crmd.7) for host 'b' with device 'f' returned: -201 (Error)
    FenceDeviceFailed b off f
stonith-ng: Delaying reboot on f for 5000ms (timeout=60s)
    FenceDelayed 5
pacemaker-fenced: Operation 'off' [5] targeting b using f returned 1
    FenceDeviceFailed b off f
pacemaker-fenced: Operation 'off' [5] targeting b using f returned 0
    FenceDeviceActed b f
pacemakerd: Child process crmd terminated with signal 6 (pid=7, core=1)
    DaemonFailed crmd
pacemakerd: The attrd process (7) terminated with signal 6 (core=1)
    DaemonFailed attrd
pacemakerd: pacemaker-based[7] exited with status 0 (OK)
    -
pacemakerd: Subdaemon pacemaker-based[7] is unresponsive to IPC after 5 attempts and will now be killed
    DaemonFailed pacemaker-based
pacemakerd: pacemaker-based[7] is unresponsive to ipc after 1 tries
    -
sshd: Result of start operation for db on a: error
    -
lrmd: db_start_0:44:stderr [ ocf-exit-reason:no disk ]
    Symptom agent-error no disk db
pacemaker-execd: db_start_0[44] error output [ ocf-exit-reason:no disk ]
    Symptom agent-error no disk db
pacemaker-execd: db_start_0[44] timed out after 20000ms
    Symptom operation-timeout
Filesystem(data:1): ERROR: no disk
    Symptom agent-error no disk data
Filesystem(data): INFO: mounting
    -
pacemaker-fenced: warning: fence_x[5] stderr: [ 2026-03-03 12:00:00,398 ERROR: Connection timed out ]
    Symptom fence-agent-error Connection timed out fence_x
pacemaker-fenced: fence_x_monitor_1[5] error output [ Failed: denied ]
    Symptom fence-agent-error Failed: denied fence_x
pacemaker-fenced: fence_x[5] stderr: [ 2026-03-03 12:00:00,398 ERROR: Please use '-h' for usage ]
    -
pacemaker-fenced: fence_x[5] stderr: [ /usr/sbin/fence_x:5: DeprecationWarning: 'pipes' is deprecated ]
    -
pengine: Forcing db away from b after 3 failures (max=3)
    Symptom migration-threshold
pengine: Preventing db from re-starting on b: operation start failed 'not installed' (5)
    Symptom hard-failure operation start
pacemaker-schedulerd: Preventing db from restarting anywhere because of fatal failure (not configured)
    Symptom fatal-failure
pacemaker-controld: error: Lost connection to Pacemaker Remote node edge
    Symptom remote-connection Lost connection to Pacemaker Remote node edge edge
pacemaker-attrd: Setting pingd[a]: (unset) -> 0
    -
sbd: /dev/sdb:   notice: servant_md: Received command reset from b on disk /dev/sdb
    Symptom sbd-message
sbd:       pcmk:  warning: set_servant_health: Quorum lost: Stop ALL resources
    Symptom sbd-unhealthy
corosync: [KNET  ] link: host: 2 link: 1 is down
    Symptom link-down
corosync-qdevice: Can't connect to qnetd host. (-5986): Network address not available (in use?)
    Symptom quorum-device
dlm_controld: 812 daemon node 2 kill due to stateful merge
    Symptom dlm daemon node 2
dlm_controld: 812 fence result 2 pid 90 result 0 exit status
    -
kernel: [  81.5] blk_update_request: I/O error, dev sdb, sector 8
    Symptom io-error
kernel: I/O error, dev fd0, sector 0
    -
kernel: EXT4-fs (sdb): mounted filesystem with ordered data mode. Opts: errors=remount-ro
    -
kernel: XFS (dm-3): Log I/O Error Detected. Shutting down filesystem
    Symptom filesystem-error
kernel:  session1: session recovery timed out after 120 secs
    Symptom storage-connection
kernel: watchdog: BUG: soft lockup - CPU#1 stuck for 23s! [x:5]
    Symptom stall
kernel: block drbd0: Split-Brain detected but unresolved, dropping connection!
    Symptom drbd-split-brain
kernel: Kernel panic - not syncing: Fatal exception
    SelfReset kernel Fatal exception
multipathd: vol: sdb - tur checker reports path is down
    Symptom path-failed
sbd: warning: inquisitor_child: /dev/sdb requested a reset
    Symptom sbd-message
sbd: WARN: Latency: No liveness for 4 s exceeds threshold of 3 s
    Symptom watchdog
pengine: WARN: common_apply_stickiness: Forcing db away from b after 3 failures (max=3)
    Symptom migration-threshold
corosync: [KNET  ] rx: Packet rejected from 192.0.2.7:5405
    Symptom corosync-error
watchdog: test-binary /etc/watchdog.d/disk exceeded time limit 60
    Symptom watchdog
multipathd: vol: sdb - tur checker timed out
    Symptom path-failed
iscsid: connection1:0 cannot make a connection to 192.0.2.7:3260 (-1,101)
    Symptom storage-connection
kernel: Out of memory (oom_kill_allocating_task): Killed process 7 (db) total-vm:9kB
    Symptom out-of-memory Killed process 7 (db) db
kernel: EXT4-fs (sdb): initial error at time 1700000000: ext4_lookup:17
    -
kernel: Buffer I/O error on dev sr0, logical block 0
    -
kernel: igb 0000:01:00.0 eth1: NETDEV WATCHDOG: CPU: 1: transmit queue 0 timed out 5000 ms
    Symptom interface-down
kernel: mlx5_core 0000:01:00.0 eth1: Link down
    Symptom interface-down
kernel: ata2: SATA link down (SStatus 0 SControl 300)
    -
kernel: dlm: connect from non cluster IPv4 node 192.0.2.7
    Symptom dlm
NetworkManager: <debug> [17.1] device (eth1): carrier: link disconnected
    Symptom interface-down
systemd: db.service: State 'stop-sigterm' timed out. Killing.
    Symptom service-failed
systemd: db.service: Main process exited, code=killed, status=15/TERM (success)
    -
crmd: info: process_lrm_event: LRM operation db_start_0 (call=5, rc=5, confirmed=true) not installed
    OperationFailed db start not installed
crmd: ERROR: process_lrm_event: LRM operation db_stop_0 (25) Timed Out (timeout=9000ms)
    OperationFailed db stop Timed Out node
crmd: info: LRM operation db_monitor_9000 (call=5, status=1, cib-update=0, confirmed=true) Cancelled
    -
crmd: WARN: update_failcount: Updating failcount for db on b after failed monitor: rc=7 (update=value++)
    OperationFailed db b monitor rc=7 transition
crmd: info: Peer b was terminated (reboot) by a for a (ref=1-2): OK
    FenceResult b a reboot
crmd: info: ais_status_callback: status: b is now lost (was member)
    PeerLost b
crmd: notice: Executing reboot fencing operation (6) on b (timeout=60000)
    FenceRequested b reboot
crmd: info: Creating shutdown request for b (state=S_IDLE)
    ShutdownRequested b
stonith-ng: Operation reboot of b by a for crmd.7 at a.1f: OK
    FenceResult b a reboot crmd.7
pengine: WARN: unpack_rsc_op: Processing failed op my_db_start_0 on b: unknown error (1)
    OperationFailed my_db b start unknown error
pengine: notice: LogActions: Move resource db (Started a -> b)
    ActionPlanned Move db a b
pengine: notice: Hard error - db_start_0 failed with rc=5: Preventing db from re-starting on b
    Symptom hard-failure
lrmd: info: RA output: (db:0:start:stderr) no ledger
    Symptom agent-output no ledger db
lrmd: WARN: db:stop process (PID 5) timed out (try 1).  Killing with signal SIGTERM (15).
    Symptom operation-timeout
corosync: [TOTEM ] totemsrp.c:1600 A processor failed, forming new configuration.
    TokenLost
corosync: message repeated 9 times: [  [TOTEM ] Retransmit List: 3a]
    Symptom packet-loss
corosync: corosync: ring.c:12: agree: Assertion `n > 0' failed.
    Symptom process-crashed
postgres: LOG:  server process (PID 5) was terminated by signal 9: Killed
    Symptom process-crashed
kernel: BUG: kernel NULL pointer dereference, address: 0000000000000008
    Symptom kernel-crash
kernel: RIP: 0010:ledger_sync+0x5a/0x520 [ledger]
    Symptom kernel-trace ledger_sync
kernel: mce: [Hardware Error]: Machine check events logged
    Symptom hardware-error
kernel: qla2xxx [0000:01:00.0]-500b:1: LOOP DOWN detected (2 7 0 0).
    Symptom storage-connection
kernel: block nvme3n1: no available path - failing I/O
    Symptom paths-lost
watchdog-mux: client (PID 5) watchdog expired - disable watchdog updates
    Symptom watchdog
lrmd: notice: db_start_0:5:stderr [ the ledger is
    Symptom agent-output the ledger is db
anything: cannot write: No space left on device
    Symptom disk-full
""".strip().splitlines()


@pytest.mark.parametrize(("line", "expected"), list(zip(MESSAGES[::2], MESSAGES[1::2], strict=True)))
def test_a_message_gives_its_event(line, expected):
    filler = "Mar  3 12:00:00 a cron[1]: a job has run\n" * EDGE_LINES  # so that the search must find it
    content = f"{filler}Mar  3 12:00:00 a {line.replace(': ', '[7]: ', 1)}\n{filler}".encode()
    records = read_log(LogSource("log", "a", START, lambda: io.BytesIO(content))).records
    events = [record.event for record in records if record.event != Logged()]
    values = [str(value) for event in events for value in (type(event).__name__, *astuple(event)) if value]
    assert (" ".join(values) or "-").startswith(expected.strip())
