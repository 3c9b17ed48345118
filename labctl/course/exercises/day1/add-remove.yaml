id: day1/add-remove
place: 90
title:
  en: Add and remove nodes
  ko: 노드 추가와 제거
minutes: 15
path: 110
aim:
  en: >-
    Machines are replaced while a cluster is running. After each change, all members must have the same list of
    nodes; otherwise votes are counted wrongly. pcs changes the list on all nodes together. Run it on a member of
    the cluster.
  ko: >-
    클러스터를 멈추지 않고 서버를 교체할 때가 있습니다. 노드를 추가하거나 제거한 뒤에는 모든 구성원의 노드 목록이
    같아야 하며, 그렇지 않으면 투표수를 잘못 계산합니다. pcs는 모든 노드의 목록을 한꺼번에 바꿉니다. 클러스터의
    구성원인 노드에서 실행하세요.
worked_example: members
tasks:
  - en: >-
      The cluster `{cluster.name}` is running on node1, node2 and node3. First add node4 by its full name, and start
      the cluster there. The password of `hacluster` is `{password.hacluster}`, and pcsd is already running.
    ko: >-
      node1, node2, node3에서 `{cluster.name}` 클러스터가 실행 중입니다. 먼저 node4를 전체 이름으로 추가하고
      node4에서도 클러스터를 시작하세요. `hacluster` 암호는 `{password.hacluster}`이고, pcsd는 이미 실행 중입니다.
  - en: When all four nodes are online, remove node3 from the cluster.
    ko: 네 노드가 모두 online이 되면 클러스터에서 node3을 제거하세요.
  - en: Add node3 again. Bring all four nodes online, and make the cluster start at boot on each of them.
    ko: node3을 다시 추가하세요. 네 노드를 모두 online으로 만들고, 각 노드가 부팅할 때 클러스터가 시작되게 하세요.
    builds_on: [1, 2]
hints:
  - en: pcs must know a node before it can add it. Run `pcs host auth` on node1.
    ko: 노드를 추가하기 전에 pcs가 그 노드를 알아야 합니다. node1에서 `pcs host auth` 명령을 실행하세요.
    tasks: [1]
  - en: >-
      On node1: `pcs cluster node add {node4.hostname} --start --enable`. To remove a node: `pcs cluster node
      remove {node3.hostname}`. `pcs cluster status` lists the members.
    ko: >-
      node1에서 `pcs cluster node add {node4.hostname} --start --enable` 명령으로 추가하고,
      `pcs cluster node remove {node3.hostname}` 명령으로 제거합니다. 구성원 목록은 `pcs cluster status` 명령으로
      볼 수 있습니다.
    tasks: [1, 2, 3]
  - en: Removing a node deletes the cluster's configuration on it. A node that is only stopped is still a member.
    ko: 노드를 제거하면 그 노드의 클러스터 설정이 지워집니다. 멈추기만(stop) 한 노드는 여전히 구성원입니다.
    tasks: [2, 3]
notes:
  - text:
      en: "The cluster of this exercise elects its DC faster than usual: `dc-deadtime` is 2 s instead of 20 s."
      ko: 이 실습의 클러스터는 평소보다 DC를 빨리 선출합니다. `dc-deadtime`이 20초가 아니라 2초입니다.
  - mode: slow
    text:
      en: "Without KVM the virtual machines are emulated and slow: adding or removing a node takes a minute or more."
      ko: KVM이 없으면 가상 머신을 에뮬레이션하므로 느립니다. 노드를 추가하거나 제거하는 데 1분 이상 걸립니다.
nodes: [node1, node2, node3, node4]
start: nodes
keep: true
prepare:
  - on: node1
    run: |
      pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname} {node3.hostname}
      pcs cluster setup {cluster.name} {node1.hostname} {node2.hostname} {node3.hostname}
      pcs cluster start --all --wait={pace.start}
      pcs cluster enable --all
      pcs property set dc-deadtime=2s
    timeout: 240
solution:
  - on: node1
    run: pcs host auth -u hacluster -p {password.hacluster} {node4.hostname}
    why:
      en: pcs signs in to node4, and all members receive the token.
      ko: pcs가 새 노드에 인증하고, 모든 구성원이 토큰을 공유합니다.
  - on: node1
    run: pcs cluster node add {node4.hostname} --start --enable --wait={pace.start}
    unless: grep -q {node4.hostname} /etc/corosync/corosync.conf
    why:
      en: Adds node4 to the list on every node, and copies the keys and the configuration to node4.
      ko: 모든 노드의 목록에 node4를 추가하고, 키와 설정을 node4에 복사합니다.
    timeout: 180
  - on: node1
    run: pcs cluster node remove {node3.hostname}
    unless: test ! -e /etc/corosync/corosync.conf || ! grep -q {node3.hostname} /etc/corosync/corosync.conf
    why:
      en: >-
        Stops node3, deletes its configuration, and removes it from the list on every other node. `pcs cluster
        node delete` does the same.
      ko: >-
        node3을 멈추고 설정을 지우며, 다른 모든 노드의 목록에서 node3을 뺍니다. `pcs cluster node delete`
        명령으로도 됩니다.
    timeout: 180
  - on: node1
    run: pcs cluster status
    why:
      en: Shows the three members that are left.
      ko: 남은 세 구성원을 확인합니다.
  - on: node1
    run: pcs cluster node add {node3.hostname} --start --enable --wait={pace.start}
    unless: grep -q {node3.hostname} /etc/corosync/corosync.conf
    why:
      en: node3 joins again, like a new machine.
      ko: node3이 새 서버처럼 다시 클러스터에 들어옵니다.
    timeout: 180
checks:
  - id: members
    type: cluster
    task: 3
    name: "{cluster.name}"
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online in one cluster with quorum
      ko: 네 노드가 모두 한 클러스터에서 online이고 쿼럼이 있습니다
    look: labctl exec node1 -- pcs status
  - id: order
    type: command
    task: 1
    on: node1
    # pcs gives a new member the lowest free id, so node4 gets node3's where that went first.
    # Pacemaker 2.1.5 may then take one for the other, and elect a DC without end.
    final: true
    run: |
      {include:scripts/nodelist.sh}
      nodes=$(nodelist)
      ! grep -q {node1.hostname} <<<"$nodes" || grep -q -e {node3.hostname} -e {node4.hostname} <<<"$nodes" || exit 1
      ! grep -qx {node4.hostname}' 3' <<<"$nodes"
    found:
      en: >-
        node3 was removed before node4 was added, so the steps can no longer be checked. Start again with `labctl
        exercise day1/add-remove --reset`
      ko: >-
        node4를 추가하기 전에 node3을 제거해서 이후 단계를 확인할 수 없습니다. 처음부터 다시 하세요: `labctl
        exercise day1/add-remove --reset`
    point:
      en: node3 stays a member until node4 has joined
      ko: node4가 들어올 때까지 node3이 구성원으로 남아 있습니다
    look: &look labctl exec node1 -- journalctl -o cat -t corosync -g 'Members|Config reload'
  - id: joined
    type: command
    task: 1
    on: node1
    run: |
      {include:scripts/nodelist.sh}
      require_full_name {node4.hostname}
      journalctl --no-pager -o cat -t corosync
    matches: 'Members\[4\]: 1 2 3 4$'
    found:
      en: the cluster has not had four members yet
      ko: 아직 구성원이 네 노드였던 적이 없습니다
    quote: 'Members\[\d+\]:.*'
    requires: [order]
    point:
      en: "Step 1: node4 is added, and the cluster has four members"
      ko: "1단계: node4가 추가되어 구성원이 네 노드입니다"
    look: *look
  - id: left
    type: command
    task: 2
    on: node1
    # pcs appends a new node to the list, so node3 precedes node4 only if it was never removed.
    run: |
      {include:scripts/nodelist.sh}
      ! nodelist | sed '/^'{node4.hostname}' /q' | grep -q {node3.hostname} && journalctl --no-pager -o cat -t corosync
    matches: 'Members\[4\]: 1 2 3 4$.*Members\[3\]: 1 2 4$'
    found:
      en: node3 has not been removed from the four members yet
      ko: 네 구성원에서 아직 node3을 제거하지 않았습니다
    quote: 'Members\[\d+\]:.*'
    requires: [joined]
    point:
      en: "Step 2: node3 is removed from the cluster"
      ko: "2단계: node3이 클러스터에서 제거되었습니다"
    look: *look
  - id: back
    type: command
    task: 3
    on: node1
    run: |
      {include:scripts/nodelist.sh}
      require_full_name {node3.hostname}
      journalctl --no-pager -o cat -t corosync
    matches: 'Members\[4\]: 1 2 3 4$.*Members\[3\]: 1 2 4$.*Members\[4\]: 1 2 3 4$'
    found:
      en: the cluster has not had the four members again since node3 was removed
      ko: node3을 제거한 뒤 구성원이 다시 네 노드가 된 적이 없습니다
    quote: 'Members\[\d+\]:.*'
    requires: [left]
    point:
      en: "Step 3: node3 is added again, and the cluster has four members"
      ko: "3단계: node3이 다시 추가되어 구성원이 네 노드입니다"
    look: *look
  - id: leftovers
    type: cib
    task: 3
    on: [node1, node2]
    xpath: /cib/configuration/nodes/node
    count: 4
    found:
      en: the number of nodes in the configuration is not four
      ko: 설정의 노드 목록이 네 개가 아닙니다
    point:
      en: The configuration lists each of the four nodes once
      ko: 설정의 노드 목록에 네 노드가 한 번씩 있습니다
    look: labctl exec node1 -- crm_node --list
  - id: view
    type: command
    task: 3
    on: node4
    run: pcs cluster status
    timeout: 30
    contains: "{node3.hostname}: Online"
    requires: [members]
    point:
      en: node4 shows the status of the whole cluster
      ko: node4에서 클러스터 전체의 상태가 조회됩니다
    look: labctl exec node4 -- pcs cluster status
  - id: boot
    type: unit
    task: 3
    units: [corosync, pacemaker]
    enabled: true
    point:
      en: The cluster starts at boot on every node
      ko: 모든 노드에서 부팅 시 클러스터가 시작됩니다
    look: labctl exec {node} -- systemctl is-enabled corosync pacemaker
  - type: intact
    requires: [members]
    strict: true
at_start: [members, joined, leftovers, boot]
also_right:
  - why:
      en: From another member, with delete instead of remove, and with separate commands to start and enable.
      ko: 다른 구성원에서 remove 대신 delete를 쓰고, start와 enable을 따로 실행했습니다.
    steps:
      - on: node2
        run: |
          pcs host auth {node4.hostname} -u hacluster -p {password.hacluster}
          pcs cluster node add {node4.hostname}
          pcs cluster start {node4.hostname} --wait={pace.start}
        timeout: 300
      - on: node2
        run: |
          pcs cluster node delete {node3.hostname}
          pcs cluster node add {node3.hostname}
          pcs cluster start {node3.hostname} --wait={pace.start}
          pcs cluster enable --all
        timeout: 400
near_miss:
  - why:
      en: node3 is removed and not added again.
      ko: node3을 제거한 뒤 다시 추가하지 않았습니다.
    after: solution
    steps:
      - {on: node1, run: "pcs cluster node remove {node3.hostname}", timeout: 180}
    fails: members
    says: node3.example.com is not in the cluster
  - why:
      en: node3 is only stopped and started again, not removed.
      ko: node3을 제거하지 않고 멈췄다가 다시 시작하기만 했습니다.
    steps:
      - on: node1
        run: |
          pcs host auth -u hacluster -p {password.hacluster} {node4.hostname}
          pcs cluster node add {node4.hostname} --start --enable --wait={pace.start}
          pcs cluster stop {node3.hostname}
          pcs cluster reload corosync
          pcs cluster start {node3.hostname} --wait={pace.start}
        timeout: 300
    fails: left
    says: has not been removed from the four members
  - why:
      en: node3 is removed before node4 is added, so node4 gets the node ID of node3.
      ko: node4를 추가하기 전에 node3을 제거해서 node4가 node3의 노드 ID를 받았습니다.
    steps:
      - on: node1
        run: |
          pcs host auth -u hacluster -p {password.hacluster} {node4.hostname}
          pcs cluster node remove {node3.hostname}
          pcs cluster node add {node4.hostname} --start --enable
        timeout: 300
    fails: order
    says: labctl exercise day1/add-remove --reset
  - why:
      en: node4 was added by its short name.
      ko: node4를 짧은 이름으로 추가했습니다.
    steps:
      - on: node1
        run: |
          pcs host auth -u hacluster -p {password.hacluster} node4
          pcs cluster node add node4 --start --enable
    fails: joined
    says: "does not list node4.example.com; its nodes are: node1.example.com node2.example.com node3.example.com node4"
debrief:
  remember:
    en: >-
      A node that is only switched off still counts in the total number of votes. `pcs cluster node remove` takes
      it out.
    ko: 노드를 끄기만 하면 전체 투표수에는 그대로 포함됩니다. `pcs cluster node remove` 명령으로 제거해야 빠집니다.
  question:
    en: In a cluster of five nodes, two have failed for good, and nobody has removed them. How many more may fail?
    ko: 다섯 노드 중 두 노드가 완전히 고장 났지만 아무도 클러스터에서 제거하지 않았습니다. 몇 대를 더 잃어도 될까요?
  answer:
    en: >-
      None. The cluster still expects five votes, so quorum requires three, and only three nodes are left. Once the
      two are removed, one more may fail.
    ko: >-
      한 대도 안 됩니다. 전체 투표수가 여전히 5표라서 쿼럼에 3표가 필요한데, 남은 노드가 세 대뿐입니다. 고장 난 두
      노드를 제거하면 한 대를 더 잃어도 됩니다.
slide: Adding and removing nodes, and the practice after it (노드 추가하기, 노드 제거하기, 연습문제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/configuring.html
  - https://github.com/ClusterLabs/pcs
