id: day2/first-resource
place: 105
title:
  en: A first resource, and the failure of its node
  ko: 첫 리소스 만들기, 그리고 노드 장애
minutes: 20
path: 60
aim:
  en: >-
    A resource is something that the cluster starts, monitors and moves between nodes. The simplest resource that
    clients notice is an IP address: they know the address, not the node. Everything that follows, from fencing to
    databases, builds on resources like this one.
  ko: >-
    리소스는 클러스터가 시작하고 감시하고 노드 사이에서 옮기는 대상입니다. 클라이언트가 느낄 수 있는 가장 간단한
    리소스는 IP 주소입니다. 클라이언트는 노드가 아니라 주소를 알기 때문입니다. 펜싱부터 데이터베이스까지, 앞으로
    배울 내용은 모두 이런 리소스를 바탕으로 합니다.
worked_example: resource
tasks:
  - en: >-
      Create a resource named `vip` for the address `{vip.nfs}`. The address must answer a ping, and the cluster must
      monitor it.
    ko: 주소 `{vip.nfs}`에 대한 리소스 `vip`를 만드세요. 주소가 ping에 응답하고, 클러스터가 주소를 감시해야 합니다.
  - en: >-
      Move `vip` to node3, which the cluster knows as `{node3.hostname}`. After the move, it must still be able to run
      on any of the four nodes.
    ko: >-
      `vip`를 node3(클러스터에서의 이름은 `{node3.hostname}`)으로 옮기세요. 옮긴 뒤에도 네 노드 어디에서나 실행될 수
      있어야 합니다.
    builds_on: [1]
  - en: >-
      While `vip` is running on node3, make node3 fail: reset it immediately, without a shutdown. Watch the cluster
      fence node3 and start `vip` on another node, and leave `vip` there. Wait until all four nodes are online again.
    ko: >-
      `vip`가 node3에서 실행 중일 때 node3에 장애를 일으키세요. 정상 종료하지 말고 즉시 리셋하세요. 클러스터가 node3을
      펜싱하고 `vip`를 다른 노드에서 시작하는 것을 지켜보세요. `vip`는 그 노드에 그대로 두고, 네 노드가 모두 다시
      online이 될 때까지 기다리세요.
    builds_on: [1, 2]
hints:
  - en: "`pcs resource describe ocf:heartbeat:IPaddr2` lists the options. Only `ip` is required."
    ko: "`pcs resource describe ocf:heartbeat:IPaddr2` 명령으로 옵션을 볼 수 있습니다. `ip`만 반드시 필요합니다."
    tasks: [1]
  - en: >-
      `pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal}` creates the
      resource. `pcs resource` shows where it is running. If it exists already,
      `pcs resource update vip OPTION=VALUE` corrects an option.
    ko: >-
      `pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs}
      cidr_netmask={prefix.internal}` 명령으로 리소스를 만듭니다. 실행 중인 노드는 `pcs resource` 명령으로
      볼 수 있습니다. 리소스가 이미 있으면 `pcs resource update vip 옵션=값` 명령으로 옵션을 고치세요.
    tasks: [1]
  - en: >-
      `pcs resource move vip {node3.hostname}` moves it. `pcs constraint config --full` shows whether a constraint
      was left behind; `pcs resource clear vip` removes it.
    ko: >-
      `pcs resource move vip {node3.hostname}` 명령으로 옮깁니다. 남은 제약 조건이 있는지 `pcs
      constraint config --full` 명령으로 확인하고, 있으면 `pcs resource clear vip` 명령으로 지웁니다.
    tasks: [2]
  - en: >-
      To reset node3, run `systemctl reboot --force --force` on it, or `labctl power cycle node3` outside the
      nodes. Watch the failover with `crm_mon` on node1; Ctrl-C ends it. A node that shuts down normally is not
      fenced. If `vip` was not on node3, or has moved back there, repeat the failure.
    ko: >-
      node3에서 `systemctl reboot --force --force` 명령을 실행하거나, 노드 밖에서 `labctl power
      cycle node3` 명령을 실행하면 리셋됩니다. node1에서 `crm_mon` 명령으로 페일오버를 지켜보세요. Ctrl-C로
      끝냅니다. 정상적으로 종료된 노드는 펜싱되지 않습니다. `vip`가 node3에 없었거나 다시 node3으로 돌아갔다면 장애를
      다시 일으키세요.
    tasks: [3]
notes:
  - text:
      en: In this exercise, fencing is already set up. You will do it yourself in one of the next exercises.
      ko: 이 실습에서는 펜싱이 이미 구성되어 있습니다. 이어지는 실습에서 직접 구성합니다.
  - text:
      en: >-
        The cluster has a default `resource-stickiness` of 100, so a resource stays where it is running. Without it,
        the cluster may move a resource at any time to spread the load.
      ko: >-
        이 클러스터는 `resource-stickiness`의 기본값이 100이어서 리소스가 실행 중인 노드에 머무릅니다. 이 값이 없으면
        클러스터가 부하를 나누려고 언제든지 리소스를 옮길 수 있습니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node1
    run: crm_attribute --type rsc_defaults --name resource-stickiness --update 100
    settle: true
solution:
  - on: node1
    run: |
      pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} \
        op monitor interval=10s
    unless: crm_resource --resource vip --query-xml
    settle: true
    why:
      en: >-
        The agent `IPaddr2` adds the address to the interface of its network. The monitor operation checks every 10
        seconds that the address is still there.
      ko: >-
        `IPaddr2` 에이전트는 해당 네트워크의 인터페이스에 주소를 추가합니다. monitor 동작이 있으면 클러스터가 10초마다
        주소가 아직 있는지 확인합니다.
  - on: node1
    run: pcs resource move vip {node3.hostname}
    unless: stonith_admin --history {node3.hostname} | grep successful
    why:
      en: >-
        pcs adds a location constraint and removes it after the move. The resource stays on node3, because no node is
        preferred, and this cluster's `resource-stickiness` of 100 counts for the node where it is running.
      ko: >-
        pcs는 위치 제약 조건을 추가했다가 리소스가 옮겨지면 지웁니다. 특별히 선호하는 노드가 없고 이 클러스터의
        `resource-stickiness` 100이 실행 중인 노드의 점수에 더해지므로 리소스는 node3에 그대로 머무릅니다.
  - on: node3
    run: systemd-run --quiet --on-active=1 systemctl reboot --force --force
    # A node that has just joined again does not have the fencing history yet.
    unless: >-
      stonith_admin --history {node3.hostname} | grep successful ||
      ! crm_resource --resource vip --locate | grep {node3.hostname}
    why:
      en: Resets node3 without a shutdown, like a power failure. The timer only lets this command finish first.
      ko: 전원이 끊긴 것처럼 정상 종료 없이 node3을 리셋합니다. 타이머는 이 명령이 먼저 끝나게 할 뿐입니다.
  - on: node1
    run: pcs status
    until: >-
      stonith_admin --history {node3.hostname} | grep successful &&
      crm_mon -1 --include=none,nodes | grep 'Online:.*'{node3.hostname}
    settle: true
    timeout: 300
    why:
      en: >-
        The other nodes no longer hear from node3, so the cluster switches it off and on. Only then does it start
        the address on another node: before that, node3 might still have it. Repeat the command until node3 has
        left and is online again.
      ko: >-
        다른 노드들은 node3이 응답하지 않으면 전원을 껐다 켭니다. 그다음에야 다른 노드에서 주소를 시작합니다. 그
        전에는 node3이 아직 주소를 가지고 있을 수 있기 때문입니다. node3이 빠졌다가 다시 online이 될 때까지 명령을 반복하세요.
  - on: node1
    run: pcs status
    why:
      en: All four nodes are online again, and `vip` has stayed on its new node.
      ko: 네 노드가 모두 다시 online이고, `vip`는 옮겨 간 노드에 그대로 있습니다.
checks:
  - id: address
    type: cib
    effective: true
    task: 1
    xpath: //primitive[@id='vip'][starts-with(@type, 'IPaddr')]/instance_attributes/nvpair[@name='ip'][@value='{vip.nfs}']
    found:
      en: the cluster has no resource vip for this address
      ko: 클러스터에 이 주소의 vip 리소스가 없습니다
    point:
      en: The address {vip.nfs} belongs to the resource vip
      ko: "{vip.nfs} 주소가 vip 리소스로 설정되어 있습니다"
    look: labctl exec node1 -- pcs resource config
  - id: watched
    type: scheduler
    task: 1
    requires: [address]
    watched: vip
    point:
      en: The cluster monitors vip
      ko: 클러스터가 vip를 감시합니다
    look: labctl exec node1 -- pcs resource config vip
  - id: answers
    type: command
    task: 1
    on: node4
    requires: [address]
    run: ping -c 1 -W {pace.watchdog} {vip.nfs}
    found:
      en: "{vip.nfs} does not answer a ping"
      ko: "{vip.nfs} 주소가 ping에 응답하지 않습니다"
    point:
      en: The address answers a ping
      ko: 주소가 ping에 응답합니다
    look: labctl exec node1 -- pcs status resources
  - id: moved
    type: events
    task: 2
    requires: [address]
    happened:
      - {event: started, resource: vip, node: node3}
    point:
      en: vip was started on node3
      ko: vip가 node3에서 시작된 적이 있습니다
    look: labctl exec node1 -- pcs status resources
  - id: free
    type: scheduler
    task: 2
    requires: [address]
    may: {vip: [node1, node2, node3, node4]}
    point:
      en: vip can run on any of the four nodes
      ko: vip가 네 노드 어디에서나 실행될 수 있습니다
    look: labctl exec node1 -- pcs constraint config --full
  - id: fenced
    type: events
    task: 3
    requires: [address]
    happened:
      - {event: fenced, node: node3}
    point:
      en: node3 failed and was fenced
      ko: node3에 장애가 나서 펜싱되었습니다
    look: labctl status --events
  - id: elsewhere
    type: events
    task: 3
    requires: [fenced]
    happened:
      - {event: fenced, node: node3, running: vip}
      - {event: started, resource: vip, node: [node1, node2, node4]}
    never:
      - {event: started, resource: vip, node: node3}
    point:
      en: After the fencing, the cluster started vip on another node, and it has stayed there
      ko: 펜싱 후에 클러스터가 vip를 다른 노드에서 시작했고, 거기에 머물러 있습니다
    look: labctl why vip
  - id: cluster
    type: cluster
    task: 3
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online
      ko: 네 노드가 모두 online입니다
    look: labctl exec node1 -- pcs status nodes
  - id: everywhere
    type: again
    task: 2
    on: node4
    moves: vip
    checks: [answers]
    requires: [answers, free, cluster]
    point:
      en: The address answers from every node
      ko: 어느 노드에 있든 주소가 응답합니다
    look: labctl exec node1 -- pcs status --full
  - type: intact
    id: fencing  # a stable id
    requires: [cluster]
    strict: true
at_start: [address]
also_right:
  - why:
      en: A refresh afterwards replaces the start in the operation history by a probe.
      ko: 그 뒤에 refresh를 실행해서 동작 기록의 start가 probe로 바뀌었습니다.
    after: solution
    steps:
      - {on: node1, run: pcs resource refresh vip, settle: true}
  - why:
      en: Pacemaker's own tools instead of pcs, no netmask, and node3 fenced by hand instead of reset.
      ko: pcs 대신 Pacemaker의 도구를 쓰고, 넷마스크를 생략했으며, node3을 리셋하지 않고 직접 펜싱했습니다.
    steps:
      - on: node2
        run: |
          cibadmin --create --scope resources --xml-pipe <<'END'
          <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <instance_attributes id="vip-options"><nvpair id="vip-ip" name="ip" value="{vip.nfs}"/></instance_attributes>
            <operations><op id="vip-watch" name="monitor" interval="20s" timeout="{pace.operation}s"/></operations>
          </primitive>
          END
          crm_resource --resource vip --move --node {node3.hostname}
          crm_resource --wait --timeout={pace.operation}
          crm_resource --resource vip --clear
          stonith_admin --reboot {node3.hostname} --timeout {pace.operation}
          until crm_mon -1 --include=none,nodes | grep 'Online:.*'{node3.hostname}; do sleep 1; done
        settle: true
        timeout: 300
near_miss:
  - why:
      en: A preference for node3 brings vip back there.
      ko: node3을 선호하는 제약 조건 때문에 vip가 node3으로 돌아갑니다.
    after: solution
    steps:
      - {on: node1, run: "pcs constraint location vip prefers {node3.hostname}", settle: true}
    fails: elsewhere
    says: vip started on node3
  - why:
      en: Fencing was disabled, as many guides suggest for a test.
      ko: 많은 안내서가 테스트용으로 권하는 것처럼 펜싱을 껐습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name stonith-enabled --update false, settle: true}
    fails: fencing
    says: fencing is disabled
  - why:
      en: vip is banned from node1 instead of moved, and the ban is not removed.
      ko: vip를 옮기지 않고 node1에서 금지(ban)했으며, 금지를 지우지 않았습니다.
    steps:
      - on: node1
        run: |
          pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} --wait={pace.operation}
          pcs resource ban vip {node1.hostname} --wait={pace.operation}
        settle: true
    fails: free
    says: vip cannot run on node1
  - why:
      en: node3 is put into standby instead of reset, so it does not fail.
      ko: node3을 리셋하지 않고 standby로 바꿔서 장애가 나지 않았습니다.
    steps:
      - on: node1
        run: |
          pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} --wait={pace.operation}
          pcs resource move vip {node3.hostname}
          crm_standby --node {node3.hostname} --update on
          crm_resource --wait --timeout={pace.operation}
          crm_standby --node {node3.hostname} --delete
        settle: true
    fails: fenced
    says: no fencing of node3
debrief:
  remember:
    en: >-
      The cluster first makes sure that a lost node is off. Only then does it start the resources on another node.
      Most of a failover is waiting for this.
    ko: >-
      클러스터는 응답하지 않는 노드가 꺼졌는지 먼저 확인한 다음에야 다른 노드에서 리소스를 시작합니다. 페일오버
      시간의 대부분은 이 확인을 기다리는 시간입니다.
  question:
    en: >-
      Suppose that node3 was only slow, and the cluster started the address on another node immediately, without
      fencing. What would happen?
    ko: 클러스터가 펜싱하지 않고 바로 다른 노드에서 주소를 시작했는데, 사실 node3이 잠시 느렸을 뿐이라면 어떻게 될까요?
  answer:
    en: >-
      Two nodes would have the same address, and clients would reach either of them unpredictably. If it were a disk
      instead of an address, both nodes would write to it.
    ko: >-
      두 노드가 같은 주소를 가지게 되어, 클라이언트가 어떤 때는 이 노드에, 어떤 때는 저 노드에 연결됩니다. 주소가
      아니라 디스크였다면 두 노드가 함께 쓰게 됩니다.
slide: Resources and their state, stonith_admin --reboot (리소스와 상태, RESOURCE, STATUS COMMAND, STONITH COMMAND)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/resources.html
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Clusters_from_Scratch/html/active-passive.html
