id: day4/two-node
place: 20
title:
  en: "Two nodes: which one continues alone?"
  ko: "두 노드 클러스터: 어느 쪽이 혼자 계속 동작하는가"
minutes: 25
aim:
  en: >-
    One of two votes is not a majority. So if one of two nodes fails, the other one stops, too. corosync has two
    solutions. With `two_node`, each node can continue alone, and fencing decides which one survives. With
    `auto_tie_breaker`, you define in advance which node continues. In both cases a node that starts alone must wait.
    Otherwise it would take over services that are still running on the other node.
  ko: >-
    두 표 가운데 한 표는 과반수가 아닙니다. 그래서 두 노드 중 하나에 장애가 나면 나머지도 멈춥니다. corosync에는 두
    가지 해결 방법이 있습니다. `two_node`를 쓰면 두 노드가 각각 혼자 계속 동작할 수 있고, 누가 살아남을지는 펜싱으로
    결정됩니다. `auto_tie_breaker`를 쓰면 어느 노드가 계속 동작할지 미리 정해집니다. 어느 방법이든 혼자 시작한 노드는
    기다려야 합니다. 그러지 않으면 다른 노드에서 아직 실행 중인 서비스를 넘겨받으려고 합니다.
tasks:
  - en: >-
      Create and start two clusters: the first from node1 and node2, the second from node3 and node4, by their full
      names. The password of `hacluster` is `{password.hacluster}`, and pcsd is already running.
    ko: >-
      클러스터 두 개를 만들어 시작하세요. 첫째는 node1과 node2, 둘째는 node3과 node4로 만들고, 노드는 전체 이름으로
      지정하세요. `hacluster` 암호는 `{password.hacluster}`이고 pcsd는 이미 실행 중입니다.
  - en: In the first cluster, let either node continue when the other one fails (`two_node`).
    ko: 첫째 클러스터에서는 한 노드에 장애가 나면, 어느 쪽이든 남은 노드가 계속 동작하게 하세요(`two_node`).
  - en: >-
      In the second cluster, let only node3 continue when the nodes lose the connection to each other; node4 must not
      (`auto_tie_breaker`).
    ko: >-
      둘째 클러스터에서는 두 노드의 연결이 끊기면 node3만 계속 동작하고 node4는 계속 동작하지 않게
      하세요(`auto_tie_breaker`).
    also_checks: [proof]
  - en: >-
      In both clusters, make a node that starts alone wait without quorum until it has seen the other node
      (`wait_for_all`).
    ko: 두 클러스터 모두, 혼자 시작한 노드는 다른 노드를 볼 때까지 쿼럼을 갖지 않게 하세요(`wait_for_all`).
hints:
  - en: On one node of each pair, run `pcs host auth`, then `pcs cluster setup NAME NODE NODE --start`.
    ko: >-
      각 쌍의 한 노드에서 `pcs host auth` 명령을 실행한 다음 `pcs cluster setup 이름 노드 노드 --start` 명령을
      실행합니다.
    tasks: [1]
  - en: >-
      For a cluster of two nodes, pcs sets `two_node` automatically, and `two_node` also enables `wait_for_all`.
      `corosync-quorumtool` shows the options in use, in the line `Flags`.
    ko: >-
      노드가 두 개이면 pcs가 `two_node`를 자동으로 설정하며, `two_node`를 쓰면 `wait_for_all`도 켜집니다. 적용된
      옵션은 `corosync-quorumtool` 명령의 `Flags` 줄에서 볼 수 있습니다.
    tasks: [2, 4]
  - en: >-
      Add the quorum options at the end of `pcs cluster setup`: `quorum auto_tie_breaker=1 wait_for_all=1`. In an
      existing cluster, change them with `pcs quorum update` while it is stopped.
    ko: >-
      쿼럼 옵션은 `pcs cluster setup` 명령 끝에 `quorum auto_tie_breaker=1 wait_for_all=1`처럼 추가합니다. 이미 있는
      클러스터에서는 클러스터를 멈춘 상태에서 `pcs quorum update` 명령으로 바꿉니다.
    tasks: [3, 4]
notes:
  - text:
      en: >-
        These clusters have no fence devices and no resources. A real cluster with `two_node` is not safe without
        fencing.
      ko: >-
        이 클러스터들에는 펜스 장치도 리소스도 없습니다. `two_node`를 쓰는 실제 클러스터는 펜싱이 없으면 안전하지
        않습니다.
  - text:
      en: >-
        As a test, `labctl check` stops both clusters, starts one node of each alone, and interrupts the connection
        between the nodes for a few seconds.
      ko: >-
        `labctl check` 명령은 테스트로 두 클러스터를 멈추고, 각각 한 노드만 먼저 시작하고, 두 노드 사이의 연결을
        몇 초 동안 끊습니다.
nodes: [node1, node2, node3, node4]
start: nodes
prepare:
  - on: all
    run: systemctl start {unit.pcsd}  # the first task relies on it
    volatile: true
solution:
  - on: node1
    run: |
      pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname}
      pcs cluster setup first {node1.hostname} {node2.hostname} --start --wait={pace.start}
    unless: grep -q 'cluster_name:.*first' /etc/corosync/corosync.conf
    timeout: 240
    why:
      en: For two nodes, pcs writes `two_node` into `corosync.conf`. This also enables `wait_for_all`.
      ko: 노드가 두 개이면 pcs가 `corosync.conf`에 `two_node`를 쓰며, 그러면 `wait_for_all`도 켜집니다.
  - on: node3
    run: |
      pcs host auth -u hacluster -p {password.hacluster} {node3.hostname} {node4.hostname}
      pcs cluster setup second {node3.hostname} {node4.hostname} quorum auto_tie_breaker=1 wait_for_all=1 \
        --start --wait={pace.start}
    unless: grep -q 'cluster_name:.*second' /etc/corosync/corosync.conf
    timeout: 240
    why:
      en: >-
        In a tie, the side with the lowest node ID continues: here node3. `two_node` and `auto_tie_breaker` cannot be
        combined, so pcs does not set `two_node`.
      ko: >-
        표가 같으면 노드 ID가 가장 낮은 쪽, 여기에서는 node3이 계속 동작합니다. `two_node`와 `auto_tie_breaker`는 함께
        쓸 수 없으므로 pcs는 `two_node`를 설정하지 않습니다.
  - on: [node1, node3]
    run: corosync-quorumtool -s
    why:
      en: >-
        The line `Flags` shows the options in use: `2Node` and `WaitForAll` in the first cluster, `AutoTieBreaker` and
        `WaitForAll` in the second.
      ko: >-
        `Flags` 줄에 적용된 옵션이 나옵니다. 첫째 클러스터는 `2Node`와 `WaitForAll`, 둘째 클러스터는
        `AutoTieBreaker`와 `WaitForAll`입니다.
checks:
  - id: first
    type: cluster
    task: 1
    members: [node1, node2]
    point:
      en: node1 and node2 are online in one cluster
      ko: node1과 node2가 한 클러스터에서 online입니다
    look: labctl exec node1 -- pcs status
  - id: second
    type: cluster
    task: 1
    members: [node3, node4]
    point:
      en: node3 and node4 are online in one cluster
      ko: node3과 node4가 한 클러스터에서 online입니다
    look: labctl exec node3 -- pcs status
  - id: either
    type: command
    task: 2
    on: [node1, node2]
    requires: [first]
    run: corosync-quorumtool -s
    rc: null
    matches: '(?m)^Flags:.*\b2Node\b'
    found:
      en: "two_node is not enabled: 2Node is missing in Flags"
      ko: two_node가 켜져 있지 않습니다. Flags에 2Node가 없습니다
    quote: '^Flags:.*'
    point:
      en: In the first cluster, either node can continue alone
      ko: 첫째 클러스터에서는 어느 노드든 혼자 계속 동작할 수 있습니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: tie
    type: command
    task: 3
    on: [node3, node4]
    requires: [second]
    run: corosync-quorumtool -s
    rc: null
    matches: '(?m)^Flags:.*\bAutoTieBreaker\b'
    found:
      en: "auto_tie_breaker is not enabled: AutoTieBreaker is missing in Flags"
      ko: auto_tie_breaker가 켜져 있지 않습니다. Flags에 AutoTieBreaker가 없습니다
    quote: '^Flags:.*'
    point:
      en: In the second cluster, auto_tie_breaker decides a tie
      ko: 둘째 클러스터에서는 표가 같을 때 auto_tie_breaker가 결정합니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: wait
    type: command
    task: 4
    requires: [first, second]
    run: corosync-quorumtool -s
    rc: null
    matches: '(?m)^Flags:.*\bWaitForAll\b'
    found:
      en: "wait_for_all is not enabled: WaitForAll is missing in Flags"
      ko: wait_for_all이 켜져 있지 않습니다. Flags에 WaitForAll이 없습니다
    quote: '^Flags:.*'
    point:
      en: wait_for_all is enabled in both clusters
      ko: 두 클러스터 모두 wait_for_all이 켜져 있습니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: first-policy
    type: fencing
    allow_disabled: true
    on: [node1, node2]
    requires: [first]
    point:
      en: The first cluster does not ignore a loss of quorum
      ko: 첫 번째 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec {node} -- pcs property
  - id: second-policy
    type: fencing
    allow_disabled: true
    on: [node3, node4]
    requires: [second]
    point:
      en: The second cluster does not ignore a loss of quorum
      ko: 두 번째 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec {node} -- pcs property
  - id: proof
    type: again
    task: 4
    on: [node1, node3]
    together: true
    timeout: 240
    script: scripts/two-node-proof.sh
    undo: |
      nft delete table inet labctl_proof
      case $(uname -n) in {node1.hostname}) other={node2.hostname} ;; *) other={node4.hostname} ;; esac
      systemctl start corosync pacemaker &
      sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} "root@$other" systemctl start corosync pacemaker
      wait
    checks: [either, tie, wait]
    requires: [either, tie, wait]
    point:
      en: >-
        A node that starts alone waits. When the connection is interrupted, both nodes of the first cluster
        continue, but only node3 of the second
      ko: 혼자 시작한 노드가 기다리고, 연결이 끊기면 첫째 클러스터는 두 노드 모두, 둘째 클러스터는 node3만 계속 동작합니다
    look: labctl exec node3 -- corosync-quorumtool
  - type: intact
    requires: [first-policy, second-policy]
    strict: true
at_start: [first, second]
also_right:
  - why:
      en: >-
        Both clusters are set up in the same way, with a second link over the storage network. Then the file of the
        second one is edited as on the slides, but without `two_node`.
      ko: >-
        둘 다 storage 네트워크에 두 번째 링크를 두어 같은 방법으로 만든 뒤, 둘째 클러스터의 설정 파일을 슬라이드처럼
        직접 고쳤습니다. `two_node`만 뺐습니다.
    proofs: true
    steps:
      - on: [node2, node4]
        timeout: 240
        run: |
          case $(uname -n) in {node2.hostname}) name=east other={node1.hostname} ;; *) name=west other={node3.hostname} ;; esac
          pcs host auth -u hacluster -p {password.hacluster} "$(uname -n)" $other
          # The lowest node id is that of the node which is named first.
          case $name in
            east) pcs cluster setup east $other addr={node1.internal} addr={node1.storage} "$(uname -n)" addr={node2.internal} addr={node2.storage} ;;
            west) pcs cluster setup west $other addr={node3.internal} addr={node3.storage} "$(uname -n)" addr={node4.internal} addr={node4.storage} ;;
          esac
          if [ $name = west ]; then
            sed -i 's/two_node: 1/auto_tie_breaker: 1\n    wait_for_all: 1\n    last_man_standing: 1/' /etc/corosync/corosync.conf
            pcs cluster sync
          fi
          pcs cluster start --all --wait={pace.start}
near_miss:
  - why:
      en: The second cluster has the options from the slides, but `wait_for_all` is missing.
      ko: 둘째 클러스터에 슬라이드의 옵션을 썼지만 `wait_for_all`이 빠졌습니다.
    after: solution
    steps:
      - on: node3
        timeout: 240
        run: |
          pcs cluster stop --all
          pcs quorum update wait_for_all=0
          pcs cluster start --all --wait={pace.start}
    fails: wait
    says: wait_for_all is not enabled
  - why:
      en: The second cluster is set up like the first one.
      ko: 둘째 클러스터도 첫째와 같은 방법으로 만들었습니다.
    after: solution
    steps:
      - on: node3
        timeout: 240
        run: |
          pcs cluster stop --all
          pcs quorum update auto_tie_breaker=0 wait_for_all=
          pcs cluster start --all --wait={pace.start}
    fails: tie
    says: auto_tie_breaker is not enabled
  - why:
      en: "`no-quorum-policy` was set to ignore, as old guides for two nodes suggest."
      ko: 오래된 2노드용 안내서가 권하는 것처럼 `no-quorum-policy`를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node3, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: second-policy
    says: no-quorum-policy is ignore
debrief:
  remember:
    en: With two nodes, a majority cannot decide. Something else must, and a node that starts alone must wait.
    ko: 노드가 두 개이면 과반수로 결정할 수 없으므로 다른 기준이 필요하고, 혼자 시작한 노드는 기다려야 합니다.
  question:
    en: In the second cluster, node3 fails and does not come back. What happens to the services on node4?
    ko: 둘째 클러스터에서 node3에 장애가 나고 복구되지 않습니다. node4의 서비스는 어떻게 될까요?
  answer:
    en: >-
      They stop. node4 cannot know whether node3 failed or only the connection, and `auto_tie_breaker` decides for
      node3 in both cases. With `two_node`, node4 would fence node3 and continue.
    ko: >-
      멈춥니다. node4는 node3에 장애가 났는지 연결만 끊겼는지 알 수 없고, `auto_tie_breaker`는 어느 경우든 node3을
      선택하기 때문입니다. `two_node`였다면 node4가 node3을 펜싱하고 계속 동작합니다.
slide: Two nodes, corosync-quorumtool, pcs quorum update (노드 두 대, TWO NODE)
links:
  - https://manpages.debian.org/bookworm/corosync/votequorum.5.en.html
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/options.html
