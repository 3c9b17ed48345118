id: day2/fence-levels
place: 112
title:
  en: "Fencing levels: when the first device fails"
  ko: "펜싱 레벨: 첫 번째 장치가 실패할 때"
minutes: 20
aim:
  en: >-
    After a kernel crash, a server writes a dump that shows the cause, unless fencing cuts its power first. The agent
    `fence_kdump` waits for a message that such a server sends. After any other failure, no message comes and the
    agent fails, so the cluster needs a second device. Fencing levels define the order in which it tries them.
  ko: >-
    커널이 멈춘 서버는 원인을 알려 주는 덤프를 기록하는데, 펜싱이 먼저 전원을 끊으면 덤프가 남지 않습니다.
    `fence_kdump` 에이전트는 덤프 중인 서버가 보내는 메시지를 기다립니다. 다른 장애에서는 메시지가 오지 않아
    에이전트가 실패하므로 두 번째 장치가 필요합니다. 장치를 시도하는 순서는 펜싱 레벨로 정합니다.
tasks:
  - en: >-
      Create a fence device named `kdump` (agent `fence_kdump`) for all four nodes, which waits 5 seconds for the
      message. Make sure that it is started.
    ko: >-
      네 노드 모두를 대상으로 메시지를 5초 동안 기다리는 펜스 장치 `kdump`(`fence_kdump` 에이전트)를 만드세요. 장치가
      시작되었는지 확인하세요.
  - en: For every node, make the cluster try `kdump` first, and use the node's own BMC device only if `kdump` fails.
    ko: 모든 노드에 대해 클러스터가 `kdump`를 먼저 시도하고, `kdump`가 실패할 때만 그 노드의 BMC 장치를 쓰게 하세요.
    builds_on: [1]
  - en: Have the cluster fence node3, and follow both attempts in the journal. Wait until node3 is online again.
    ko: 클러스터가 node3을 펜싱하게 하고, 두 번의 시도를 저널에서 확인하세요. node3이 다시 online이 될 때까지 기다리세요.
    builds_on: [1, 2]
hints:
  - en: >-
      `pcs stonith describe fence_kdump` lists the options. You need `timeout`, `pcmk_host_list` with the full names
      of the nodes, and the option from the note.
    ko: >-
      옵션은 `pcs stonith describe fence_kdump` 명령으로 볼 수 있습니다. `timeout`, 노드의 전체 이름을 적은
      `pcmk_host_list`, 그리고 참고 사항에 나온 옵션이 필요합니다.
    tasks: [1]
  - en: >-
      The cluster tries the levels of a node in ascending order, until one succeeds. All devices of one level must
      succeed. `pcs stonith level` shows that the BMC devices now have level 1.
    ko: >-
      클러스터는 노드의 레벨을 낮은 번호부터 하나가 성공할 때까지 시도합니다. 한 레벨 안의 장치는 모두 성공해야 합니다.
      `pcs stonith level` 명령을 보면 지금은 BMC 장치가 레벨 1입니다.
    tasks: [2]
  - en: >-
      `pcs stonith level clear`, then for each node `pcs stonith level add 1 {node1.hostname} kdump` and `pcs stonith
      level add 2 {node1.hostname} fence-node1`. Levels for a pattern do not apply to a node that has levels under
      its own name.
    ko: >-
      `pcs stonith level clear` 명령을 실행한 뒤, 노드마다 `pcs stonith level add 1 {node1.hostname} kdump` 명령과 `pcs
      stonith level add 2 {node1.hostname} fence-node1` 명령을 실행하세요. 자기 이름으로 된 레벨이 있는 노드에는 패턴으로
      지정한 레벨이 적용되지 않습니다.
    tasks: [2]
  - en: "On node1: `pcs stonith fence {node3.hostname}`, then `journalctl --identifier pacemaker-fenced`."
    ko: node1에서 `pcs stonith fence {node3.hostname}` 명령과 `journalctl --identifier pacemaker-fenced` 명령을 실행하세요.
    tasks: [3]
notes:
  - text:
      en: >-
        The nodes have no crash kernel, so `kdump` fails at every fencing. The agent's `monitor` action looks for that
        kernel, too: set `pcmk_monitor_action=metadata`, or the device does not start. Real servers need a longer
        wait; the default is 60 seconds.
      ko: >-
        이 랩의 노드에는 크래시 커널이 없어서 `kdump`는 펜싱할 때마다 실패합니다. 에이전트의 `monitor` 동작도 그
        커널을 찾으므로 `pcmk_monitor_action=metadata`를 지정해야 장치가 시작됩니다. 실제 서버에서는 더 오래 기다려야
        하며 기본값은 60초입니다.
  - text:
      en: "`labctl check` freezes corosync on node3 as a test, so the cluster fences this node once more."
      ko: "`labctl check` 명령은 테스트로 node3의 corosync를 멈춥니다. 그러면 클러스터가 node3을 한 번 더 펜싱합니다."
nodes: [node1, node2, node3, node4]
start: cluster
solution:
  - on: node1
    run: |
      pcs stonith create kdump fence_kdump timeout=5 pcmk_monitor_action=metadata pcmk_reboot_action=off \
        pcmk_host_list={node1.hostname},{node2.hostname},{node3.hostname},{node4.hostname}
    unless: crm_resource --resource kdump --query-xml
    settle: true
    why:
      en: One device serves all nodes. The agent cannot reboot a node; its action `off` only waits for the message.
      ko: 장치 하나가 모든 노드를 맡습니다. 이 에이전트는 노드를 재부팅하지 못하며, `off` 동작은 메시지를 기다리기만 합니다.
  - on: node1
    run: |
      pcs stonith level clear
      pcs stonith level add 1 {node1.hostname} kdump
      pcs stonith level add 2 {node1.hostname} fence-node1
      pcs stonith level add 1 {node2.hostname} kdump
      pcs stonith level add 2 {node2.hostname} fence-node2
      pcs stonith level add 1 {node3.hostname} kdump
      pcs stonith level add 2 {node3.hostname} fence-node3
      pcs stonith level add 1 {node4.hostname} kdump
      pcs stonith level add 2 {node4.hostname} fence-node4
      pcs stonith level
    settle: true
    timeout: 180
    why:
      en: A node that has levels is fenced only by their devices. So each BMC device needs a level of its own.
      ko: 레벨이 있는 노드는 그 레벨의 장치로만 펜싱됩니다. 그래서 BMC 장치에도 따로 레벨이 필요합니다.
  - on: node1
    run: |
      pcs stonith fence {node3.hostname}
      journalctl --identifier pacemaker-fenced --lines 20 --output cat
    until: >-
      sleep 2 &&
      crm_mon --output-as=xml | grep 'name="'{node3.hostname}'".* online="true".* pending="false"'
    settle: true
    timeout: 300
    why:
      en: >-
        `kdump` gets no message and fails. The cluster continues with level 2, and the BMC restarts node3. Wait until
        it is online again.
      ko: >-
        `kdump`는 메시지를 받지 못해 실패합니다. 클러스터가 레벨 2로 넘어가고, BMC가 node3을 재시작합니다. 다시
        online이 될 때까지 기다리세요.
checks:
  - id: device
    type: command
    task: 1
    run: |
      {include:scripts/report.sh}
      {include:scripts/resources-of.sh}
      resources_of fence_kdump | grep -qx kdump ||
        report "the devices with the agent fence_kdump are" "fence_kdump 에이전트를 쓰는 장치" "$(resources_of fence_kdump)"
      option() { crm_resource --resource kdump --get-parameter "$1" 2>/dev/null; }
      wait=$(option timeout)
      [[ $wait =~ ^5s?$ ]] || problem "kdump has timeout=${wait:-60}" "kdump의 timeout 값: ${wait:-60}"
      [ "$(crm_resource --resource kdump --locate --quiet 2>/dev/null)" ] || exit 1
      for node in {node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname}; do
        [ "$node" = "$(uname -n)" ] || stonith_admin --list "$node" --output-as=xml | grep -qF '>kdump<' ||
          report "this node cannot use kdump for $node; its pcmk_host_list is" \
            "이 노드는 $node 노드에 kdump를 쓸 수 없습니다. pcmk_host_list" "$(option pcmk_host_list)"
      done
    timeout: 30
    found:
      en: kdump is not started
      ko: kdump가 시작되지 않았습니다
    point:
      en: The device kdump is started, covers every node, and waits 5 seconds
      ko: kdump 장치가 시작되었고, 모든 노드를 대상으로 하며, 5초 동안 기다립니다
    look: labctl exec {node} -- sh -c 'pcs stonith status; pcs stonith config kdump'
  - id: levels
    type: command
    task: 2
    on: node1
    timeout: 30
    script: scripts/fence_devices_check.py kdump_first {node1.hostname}={node1.bmc_port} {node2.hostname}={node2.bmc_port}
      {node3.hostname}={node3.bmc_port} {node4.hostname}={node4.bmc_port}
    point:
      en: For every node, kdump comes first and its own BMC second
      ko: 모든 노드에서 kdump가 첫 번째이고 자기 BMC가 두 번째입니다
    look: labctl exec node1 -- pcs stonith level
  - id: enabled
    type: command
    on: node1
    run: |
      crm_mon --output-as=xml --include=none,options ||
        problem "crm_mon gets no status of the cluster" "crm_mon이 클러스터 상태를 읽지 못합니다"
    contains: stonith-enabled="true"
    found:
      en: fencing is disabled (stonith-enabled is not true)
      ko: 펜싱이 꺼져 있습니다(stonith-enabled가 true가 아닙니다)
    point:
      en: Fencing is enabled
      ko: 펜싱이 켜져 있습니다
    look: labctl exec node1 -- pcs property
  - id: tried
    type: events
    task: 3
    happened:
      - {event: logged, program: pacemaker-fenced, matches: 'targeting node3\S* using kdump\b'}
      - {event: fenced, node: node3}
    found:
      en: node3 has not yet been fenced after an attempt with kdump
      ko: kdump를 시도한 뒤 node3을 펜싱한 적이 아직 없습니다
    point:
      en: The cluster has tried kdump for node3, and then fenced it
      ko: 클러스터가 node3에 kdump를 시도한 뒤 node3을 펜싱했습니다
    look: labctl exec node1 -- journalctl --identifier pacemaker-fenced
  - id: members
    type: cluster
    task: 3
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online
      ko: 네 노드가 모두 online입니다
    look: labctl exec node1 -- pcs status
  - id: proof
    type: again
    task: 2
    on: node1
    timeout: 600
    script: scripts/fence-ipmi-proof.sh
    undo: |
      {include:scripts/fence-ipmi-undo.sh}
    checks: [device, members]
    requires: [levels, enabled]
    point:
      en: Although kdump fails, the cluster restarts a frozen node3, and moves its resource only after that
      ko: kdump가 실패해도 클러스터가 멈춘 node3을 재시작하고, 그 뒤에만 리소스를 옮깁니다
    look: labctl exec node1 -- pcs stonith history
  - type: intact
at_start: [device, levels, tried]
also_right:
  - why:
      en: The levels have the numbers 3 and 7, and a pattern selects each node.
      ko: 레벨 번호로 3과 7을 쓰고, 각 노드를 패턴으로 지정했습니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs stonith level clear
          for node in node1 node2 node3 node4; do
            pcs stonith level add 7 "regexp%^${node}[.]" "fence-$node"
            pcs stonith level add 3 "regexp%^${node}[.]" kdump
          done
        timeout: 180
near_miss:
  - why:
      en: Both devices of node1 are in one level. Both must then succeed, so node1 can never be fenced.
      ko: node1의 두 장치가 한 레벨에 있습니다. 둘 다 성공해야 하므로 node1은 펜싱될 수 없습니다.
    after: solution
    steps:
      - {on: node1, run: "pcs stonith level clear && pcs stonith level add 1 {node1.hostname} kdump fence-node1"}
    fails: levels
    says: in the same level
  - why:
      en: kdump has one level for all nodes, by a pattern. Pacemaker ignores it for nodes with levels of their own.
      ko: kdump의 레벨을 패턴 하나로 모든 노드에 지정했습니다. 자기 레벨이 있는 노드에서는 Pacemaker가 이를 무시합니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs stonith level clear
          pcs stonith level add 1 'regexp%node.*' kdump
          pcs stonith level add 2 {node1.hostname} fence-node1
    fails: levels
    says: levels under its own name
  - why:
      en: Only kdump has a level. The cluster does not fall back to devices without one.
      ko: kdump에만 레벨이 있습니다. 클러스터는 레벨이 없는 장치로 넘어가지 않습니다.
    after: solution
    steps:
      - {on: node1, run: "pcs stonith level clear && pcs stonith level add 1 'regexp%node.*' kdump"}
    fails: levels
    says: no level after kdump
  - why:
      en: The device waits for its default of 60 seconds, which delays every failover.
      ko: 장치가 기본값인 60초 동안 기다려서 페일오버가 매번 늦어집니다.
    after: solution
    steps:
      - {on: node1, run: pcs stonith update kdump timeout=, settle: true}
    fails: device
    says: timeout=60
debrief:
  remember:
    en: >-
      Levels are alternatives, and the devices within a level are all required. Each level that fails adds its
      waiting time to the failover.
    ko: >-
      레벨끼리는 서로 대안이고, 한 레벨 안의 장치는 모두 필요합니다. 실패하는 레벨마다 그 대기 시간만큼 페일오버가
      늦어집니다.
  question:
    en: >-
      A server has two power supplies on two switched power strips, as a fallback for its BMC. Do the strips go into
      one level or into two?
    ko: >-
      서버의 전원 공급 장치 두 개가 각각 다른 원격 전원 분배 장치(PDU)에 연결되어 있고, 이를 BMC의 대안으로 씁니다. 두 PDU는
      한 레벨에 넣어야 할까요, 두 레벨로 나눠야 할까요?
  answer:
    en: >-
      Into one. The cluster then switches both off before it switches either on. With two levels, the first strip
      would report success while the server keeps running on the second.
    ko: >-
      한 레벨에 넣습니다. 그러면 클러스터가 둘 다 끈 뒤에 다시 켭니다. 두 레벨로 나누면 첫 번째 PDU가 성공을 보고해도
      서버는 두 번째 PDU의 전원으로 계속 실행됩니다.
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html
  - https://manpages.debian.org/bookworm/fence-agents/fence_kdump.8.en.html
