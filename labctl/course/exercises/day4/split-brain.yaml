id: day4/split-brain
place: 30
title:
  en: "Split brain: which half survives?"
  ko: "스플릿 브레인: 어느 쪽이 살아남는가"
minutes: 35
aim:
  en: >-
    Two nodes that lose contact with each other both keep quorum, and each fences the other. If both are equally fast,
    both are switched off, and the service with them. A delay for one of them decides in advance who wins.
  ko: >-
    노드가 두 개인 클러스터에서 서로 연결이 끊기면 양쪽 모두 쿼럼을 유지한 채 상대를 펜싱합니다. 속도가 같으면 둘 다 꺼지고
    서비스도 멈춥니다. 한쪽의 펜싱을 늦추면 누가 이길지 미리 정할 수 있습니다.
tasks:
  - en: >-
      While `db` is stopped, the nodes are equal. Make sure that node1 survives and node2 is fenced if they then lose
      contact with each other.
    ko: >-
      `db`가 중지되어 있으면 두 노드의 중요도는 같습니다. 이때 서로 연결이 끊기면 node1이 살아남고 node2가 펜싱되게
      하세요.
    also_checks: [winner]
  - en: While `db` runs, make the node that runs it survive, whichever of the two it is.
    ko: "`db`가 실행 중이면 두 노드 중 어디에 있든 그 노드가 살아남게 하세요."
  - en: >-
      Try it. `db` runs on node2. Cut the two nodes off from each other until node1 has been fenced, then connect them
      again. `db` must keep running without interruption. At the end, both nodes must be online.
    ko: >-
      직접 확인하세요. `db`는 node2에서 실행 중입니다. node1이 펜싱될 때까지 두 노드의 연결을 끊었다가 다시
      연결하세요. `db`는 중단 없이 계속 실행되고, 두 노드가 모두 online이어야 합니다.
    builds_on: [2]
hints:
  - en: >-
      The delay is an option of the fence device: `pcs stonith describe fence_ipmilan` explains `pcmk_delay_base`. It
      protects the node that the device would switch off.
    ko: >-
      지연 시간은 펜스 장치의 옵션입니다. `pcs stonith describe fence_ipmilan` 명령에서 `pcmk_delay_base`를 보세요. 그
      장치가 끄려는 노드를 보호합니다.
    tasks: [1]
  - en: >-
      `pcs stonith update fence-node1 pcmk_delay_base=10s`: a node that wants to fence node1 waits for 10 seconds, and
      node1 fences it in the meantime.
    ko: "`pcs stonith update fence-node1 pcmk_delay_base=10s` 명령을 실행하면, node1을 펜싱하려는 노드가 10초를 기다리는 동안 node1이 그 노드를 먼저 끕니다."
    tasks: [1]
  - en: >-
      The property `priority-fencing-delay` protects the node whose resources have the higher priority in total. Make
      it at least twice the other delay: `pcs resource meta db priority=10`, then `pcs property set
      priority-fencing-delay=30s`.
    ko: >-
      `priority-fencing-delay` 속성은 리소스의 priority 합계가 더 높은 노드를 보호합니다. 다른 지연 시간의 두 배
      이상으로 정하세요. `pcs resource meta db priority=10` 명령과 `pcs property set priority-fencing-delay=30s`
      명령을 차례로 실행합니다.
    tasks: [2]
  - en: >-
      On the host, `labctl fault inject cut --between node1/node2` cuts the two off from each other, and `labctl fault
      heal` connects them again. Watch `crm_mon` on node2. Fencing is not complete while it shows node1 as UNCLEAN;
      reconnect the nodes only afterwards.
    ko: >-
      호스트에서 `labctl fault inject cut --between node1/node2` 명령은 두 노드의 연결을 끊고, `labctl fault heal`
      명령은 다시 연결합니다. node2에서 `crm_mon`을 보세요. node1이 UNCLEAN이면 아직 펜싱이 끝나지 않은 것이니, 끝난
      다음에 연결하세요.
    tasks: [3]
notes:
  - text:
      en: >-
        The cluster has two nodes, node1 and node2. `db` writes to node3 twice a second; `tail -f /var/log/db.log`
        there shows which node does. The check cuts the two off from each other twice, which takes a few minutes.
      ko: >-
        클러스터의 노드는 node1과 node2입니다. `db`는 1초에 두 번 node3에 기록합니다. node3에서 `tail -f
        /var/log/db.log` 명령을 실행하면 어느 노드가 쓰는지 보입니다. 채점할 때 두 노드의 연결을 두 번 끊으므로 몇
        분이 걸립니다.
nodes: [node1, node2, node3]
start: nodes
keep: true
prepare:
  - on: node3
    run: |
      touch /var/log/db.log
      cat >/etc/systemd/system/db-log.service <<'END'
      [Service]
      ExecStart=/usr/bin/socat -u UDP4-RECV:5140 OPEN:/var/log/db.log,creat,append
      Restart=always
      [Install]
      WantedBy=multi-user.target
      END
      systemctl enable --now db-log.service 2>&1
  - on: [node1, node2]
    run: |
      cat >/etc/systemd/system/db.service <<'END'
      [Unit]
      Description=Writes to node3 twice a second: when, and who
      [Service]
      ExecStart=/bin/bash -c 'while sleep 0.5; do echo "$$EPOCHREALTIME $$HOSTNAME" >/dev/udp/{node3.internal}/5140; done'
      END
      systemctl daemon-reload
  - on: node1
    run: |
      pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname}
      pcs cluster setup pair {node1.hostname} {node2.hostname} --enable --start --wait={pace.start}
      pcs property set dc-deadtime=2s
      # Containers read the load of the whole host, which would hold the cluster's actions up.
      crm_attribute --name load-threshold --update 10000%
      device() {
        pcs stonith create fence-$1 fence_ipmilan ip={bmc.address} ipport=$3 username={bmc.user} \
          password={bmc.password} lanplus=1 power_wait=0 pcmk_host_list=$2
        pcs constraint location fence-$1 avoids $2
      }
      device node1 {node1.hostname} {node1.bmc_port}
      device node2 {node2.hostname} {node2.bmc_port}
      pcs resource create db systemd:db op monitor interval=10s
      pcs constraint location db prefers {node2.hostname}=100
    settle: true
    timeout: 300
solution:
  - on: node1
    run: pcs stonith update fence-node1 pcmk_delay_base=10s
    why:
      en: >-
        node2 uses `fence-node1` to fence node1. It now waits for 10 seconds, while node1 does not wait. A real
        failure of node1 is fenced that much later, too.
      ko: >-
        `fence-node1`은 node2가 node1을 끌 때 쓰는 장치입니다. node2는 10초를 기다리고 node1은 기다리지 않습니다. 대신
        node1에 실제로 장애가 났을 때도 그만큼 늦게 펜싱됩니다.
  - on: node1
    run: |
      pcs resource meta db priority=10
      pcs property set priority-fencing-delay=30s
    why:
      en: >-
        A node that fences the one with `db` waits for 30 seconds. The delay of the device is added to that, so it
        must be much shorter. With `db` on node2, node1 waits for 30 seconds, and node2 for 10.
      ko: >-
        `db`가 있는 노드를 펜싱하려면 30초를 기다려야 합니다. 장치의 지연 시간도 더해지므로 그것은 훨씬 짧아야 합니다.
        `db`가 node2에 있으면 node1은 30초, node2는 10초를 기다립니다.
  - on: node2
    run: &split |
      nft -f - <<'END'
      table ip split {
        chain in { type filter hook input priority -10; ip saddr {node1.internal} drop; }
        chain out { type filter hook output priority -10; ip daddr {node1.internal} drop; }
      }
      END
    until: stonith_admin --history {node1.hostname} | grep successful && ! crm_mon -1 | grep UNCLEAN
    unless: journalctl --no-pager -t pacemaker-controld | grep 'Peer '{node1.hostname}' was terminated'
    timeout: 300
    why:
      en: >-
        These rules drop all packets between the two nodes, as `labctl fault inject cut --between node1/node2` does from the host.
        Watch `crm_mon` on node2, and wait until node1 has changed from UNCLEAN to OFFLINE: then it has been fenced.
      ko: >-
        두 노드 사이의 패킷을 모두 버리는 규칙입니다. 호스트의 `labctl fault inject cut --between node1/node2` 명령과 같습니다.
        node2에서 `crm_mon` 명령을 실행하고, node1이 UNCLEAN에서 OFFLINE으로 바뀔 때까지 기다리세요. 그러면 펜싱이 끝난 것입니다.
  - on: node2
    run: nft delete table ip split
    until: test "$(crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 2
    settle: true
    unless: "! nft list table ip split"
    timeout: 300
    why:
      en: >-
        Reconnects the nodes; wait until both are online. After its boot, the fenced node waits for the other one
        (`wait_for_all`), so it does no harm while the link is down.
      ko: >-
        두 노드를 다시 연결합니다. 둘 다 online이 될 때까지 기다리세요. 펜싱된 노드는 부팅한 뒤 상대를 볼 때까지
        기다리므로(`wait_for_all`) 연결이 끊긴 동안 문제를 일으키지 않습니다.
checks:
  - id: members
    type: cluster
    task: 3
    members: [node1, node2]
    point:
      en: node1 and node2 are online in one cluster
      ko: node1과 node2가 한 클러스터에서 online입니다
    look: labctl exec node1 -- pcs status
  - id: fencing
    type: fencing
    on: [node1, node2]
    point:
      en: Fencing is enabled, and the cluster does not ignore a loss of quorum
      ko: 펜싱이 켜져 있고, 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec node1 -- pcs property
  - id: once
    type: command
    on: node3
    final: true
    run: |
      awk '$2 != last && seen[$2] && $1 - seen[$2] < 1.5 { both = 1 } { seen[$2] = $1; last = $2 } END { exit both }' /var/log/db.log
    found:
      en: both nodes have written at the same time; begin again with `labctl exercise day4/split-brain --reset`
      ko: 두 노드가 동시에 기록했습니다. `labctl exercise day4/split-brain --reset` 명령으로 다시 시작하세요
    point:
      en: db has never run on both nodes at the same time
      ko: db가 두 노드에서 동시에 실행된 적이 없습니다
    look: labctl exec node3 -- tail -n 40 /var/log/db.log
  - id: head-start
    type: cib
    effective: true
    task: 1
    xpath: //primitive[@id!="db"]//nvpair[@name="pcmk_delay_base" or @name="delay" or @name="priority"]
    found:
      en: nothing delays the fencing of node1
      ko: node1의 펜싱을 늦추는 설정이 없습니다
    point:
      en: node1 has an advantage while db is stopped
      ko: db가 중지되어 있을 때 node1이 유리합니다
    look: labctl exec node1 -- pcs stonith config
  - id: counts
    type: command
    task: 2
    on: node1
    run: |
      # What would the other node do if it lost the one that runs db?
      plan=$(mktemp); trap 'rm -f "$plan"' EXIT
      at=$(crm_resource --resource db --locate --quiet) && [ "$at" ] || exit 1
      cibadmin --query | crm_simulate --xml-pipe --simulate --quiet --node-fail "$at" --save-graph "$plan" >/dev/null
      grep 'priority_fencing_delay="[1-9]' "$plan" ||
        problem "the node that runs db would be fenced as fast as any other" "db가 실행 중인 노드도 다른 노드와 똑같이 바로 펜싱됩니다"
    found:
      en: db is not running
      ko: db가 실행되고 있지 않습니다
    point:
      en: The cluster hesitates to fence the node that runs db
      ko: db가 실행 중인 노드는 클러스터가 늦게 펜싱합니다
    look: labctl exec node1 -- sh -c 'pcs property; pcs resource config db'
  - id: seen
    type: events
    task: 3
    on: [node1, node2]
    happened:
      # node1 noticed the loss, so it was cut off and not switched off. Its token times out seconds before the
      # membership changes, whereas fencing without a delay discards its lines about that change.
      - {event: logged, node: node1, program: corosync, matches: 'A processor failed|Failed to receive the leave'}
      - event: logged
        node: node2
        program: pacemaker-controld
        matches: Peer {node1.hostname} was terminated .* on behalf of pacemaker-controld
        running: db
      - {event: logged, node: node2, program: corosync, matches: 'Members\[2\]', running: db}
    found:
      en: the journals show no split in which node1 was fenced and came back while db kept running on node2
      ko: db가 node2에서 계속 실행되는 동안 node1이 연결이 끊겨 펜싱되었다가 돌아온 기록이 저널에 없습니다
    point:
      en: node2 has fenced node1, and db has kept running on node2 without interruption
      ko: node2가 node1을 펜싱했고, db는 node2에서 중단 없이 실행되었습니다
    look: labctl exec node2 -- sh -c 'pcs stonith history; pcs status'
  - id: winner
    type: again
    task: 2
    on: node3
    timeout: 600
    script: scripts/split-brain-proof-winner.sh
    undo: |
      on() { local node=$1; shift; sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} -o ServerAliveInterval=5 "root@$node" "$@"; }
      for node in {node1.hostname} {node2.hostname}; do
        for try in {1..60}; do  # it may be booting
          on $node "nft delete table ip labctl_proof; rm -f /run/labctl-proof; crm_resource --resource db --meta --delete-parameter target-role" && break || sleep 1
        done
      done
      on {node2.hostname} crm_resource --wait --timeout={pace.operation}
    checks: [members, once]
    requires: [fencing, head-start, counts, seen]
    point:
      en: Cut off from each other, node1 survives while db is stopped, and node2 while it runs db
      ko: 연결이 끊겼을 때 db가 중지되어 있으면 node1이, node2에서 db가 실행 중이면 node2가 살아남습니다
    look: labctl exec node2 -- pcs stonith history
  - type: intact
    requires: [members, fencing]
at_start: [head-start, counts, seen]
also_right:
  - why:
      en: >-
        No device has a delay. A resource that only node1 may run makes it a little more important than an idle node2.
      ko: >-
        장치에는 지연 시간이 없습니다. node1에서만 실행되는 리소스를 두어, `db`가 없을 때 node1이 node2보다 조금 더
        중요하게 했습니다.
    proofs: true
    steps:
      - on: node1
        run: |
          pcs resource create heavier ocf:pacemaker:Dummy meta priority=1
          pcs constraint location heavier avoids {node2.hostname}
          pcs resource meta db priority=10
          crm_attribute --name priority-fencing-delay --update 20
          crm_resource --wait --timeout={pace.operation}
      - {on: node2, run: *split}
      - on: node2
        run: |
          until stonith_admin --history {node1.hostname} | grep successful && ! crm_mon -1 | grep UNCLEAN; do sleep 1; done
          nft delete table ip split
        timeout: 300
near_miss:
  - why:
      en: The delay is set on the device for node2, so it protects node2 instead of node1.
      ko: node2를 끄는 장치를 늦춰서 node1이 아니라 node2가 보호됩니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs stonith update fence-node1 pcmk_delay_base=
          pcs stonith update fence-node2 pcmk_delay_base=10s
          crm_resource --wait --timeout={pace.operation}
    fails: winner
    says: with db Stopped, node1.example.com was fenced
  - why:
      en: Fencing was disabled, as many guides suggest for a test.
      ko: 많은 안내서가 테스트용으로 권하는 것처럼 펜싱을 껐습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name stonith-enabled --update false, settle: true}
    fails: fencing
    says: fencing is disabled
  - why:
      en: Fencing was turned off so that nobody is switched off by mistake. Now both nodes run `db`.
      ko: 실수로 꺼지는 노드가 없도록 펜싱을 껐습니다. 그래서 두 노드가 모두 `db`를 실행합니다.
    steps:
      - on: node1
        run: |
          pcs property set stonith-enabled=false
          nft -f - <<'END'
          table ip split {
            chain in { type filter hook input priority -10; ip saddr {node2.internal} drop; }
            chain out { type filter hook output priority -10; ip daddr {node2.internal} drop; }
          }
          END
          until systemctl is-active --quiet db.service; do sleep 0.5; done
          sleep 4 && nft delete table ip split
        timeout: 180
    fails: once
    says: both nodes have written at the same time
  - why:
      en: corosync crashed on node1. The node was fenced, but it never competed with node2.
      ko: node1의 corosync가 비정상 종료되었습니다. node1은 펜싱되었지만 node2와 경쟁한 적은 없습니다.
    steps:
      - {on: node1, run: systemctl kill --signal=KILL corosync}
      - on: node2
        run: |
          until stonith_admin --history {node1.hostname} | grep successful; do sleep 1; done
          until crm_mon -1 | grep "Online:.*"{node1.hostname}; do sleep 1; done
        settle: true
        timeout: 300
    fails: seen
    says: the journals show no split
debrief:
  remember:
    en: A delay belongs to the device, and protects the node that this device would switch off.
    ko: 지연 시간은 펜스 장치에 설정하며, 그 장치가 끄려는 노드를 보호합니다.
  question:
    en: Both devices could simply wait for a random time of up to 10 seconds (`pcmk_delay_max`). What is the drawback?
    ko: 두 장치가 각각 최대 10초까지 무작위로 기다리게 할 수도 있습니다(`pcmk_delay_max`). 단점은 무엇일까요?
  answer:
    en: >-
      Most likely only one node is fenced, but chance decides which. If it is the one that runs `db`, there is an
      unnecessary failover.
    ko: >-
      대개 한 노드만 펜싱되지만 어느 쪽일지는 운에 달려 있습니다. `db`가 실행 중인 노드가 꺼지면 하지 않아도 될
      페일오버가 일어납니다.
slide: Fencing, and split brain with two nodes (차단(FENCING), 스플릿 브레인)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/options.html
