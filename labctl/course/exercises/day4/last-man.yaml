id: day4/last-man
place: 25
title:
  en: Down to the last node
  ko: 마지막 노드 하나까지
minutes: 25
aim:
  en: >-
    A cluster of four survives the loss of one node: three votes of four are a majority, two are not. But when nodes
    fail one after the other, there is time to count the votes again. `last_man_standing` does that, so the cluster
    continues with three nodes, then with two, and together with `auto_tie_breaker` even with one.
  ko: >-
    노드가 네 대인 클러스터는 한 대를 잃어도 계속 동작합니다. 4표 중 3표는 과반수이지만 2표는 아닙니다. 그러나 노드가
    차례로 고장 나면 그 사이에 표를 다시 셀 시간이 있습니다. `last_man_standing`을 쓰면 표를 다시 세어 세 대, 두 대로
    계속 동작하고, `auto_tie_breaker`까지 쓰면 한 대로도 계속 동작합니다.
tasks:
  - en: >-
      Make the cluster keep its quorum when node4, node3 and node2 leave one after the other and only node1 remains.
      It must count the votes again 5 seconds after each loss.
    ko: >-
      node4, node3, node2가 차례로 나가고 node1만 남아도 클러스터가 쿼럼을 유지하게 하세요. 노드를 잃을 때마다 5초 뒤에 표를
      다시 세어야 합니다.
  - en: >-
      Make the cluster wait after all nodes have been stopped: it must have no quorum until all four have been online
      at the same time.
    ko: 모든 노드를 멈췄다가 시작하면, 네 노드가 동시에 모일 때까지 쿼럼을 갖지 않게 하세요.
  - en: Bring all four nodes online with these options.
    ko: 이 옵션을 적용한 상태에서 네 노드가 모두 online이 되게 하세요.
    also_checks: [recount, tie, wait]
hints:
  - en: "`man 5 votequorum` explains the options, `pcs quorum update --help` lists them. The window is in milliseconds."
    ko: "각 옵션은 `man 5 votequorum` 명령으로, 옵션 목록은 `pcs quorum update --help` 명령으로 볼 수 있습니다. window의 단위는 밀리초입니다."
    tasks: [1, 2]
  - en: "corosync reads them only when it starts: run `pcs cluster stop --all` before the change, and `pcs cluster start --all` after it."
    ko: "corosync는 이 옵션을 시작할 때만 읽습니다. 바꾸기 전에 `pcs cluster stop --all` 명령을, 바꾼 뒤에 `pcs cluster start --all` 명령을 실행하세요."
    tasks: [1, 2, 3]
  - en: "The whole command: `pcs quorum update last_man_standing=1 last_man_standing_window=5000 auto_tie_breaker=1 wait_for_all=1`"
    ko: "전체 명령: `pcs quorum update last_man_standing=1 last_man_standing_window=5000 auto_tie_breaker=1 wait_for_all=1`"
    tasks: [1, 2]
notes:
  - text:
      en: >-
        Before it changes these options, pcs asks every node whether corosync is stopped. It waits 60 seconds for the
        answers. If the host is busy and they come later, repeat the command with `--request-timeout=300`.
      ko: >-
        pcs는 이 옵션을 바꾸기 전에 모든 노드에 corosync가 멈췄는지 묻고 60초 동안 응답을 기다립니다. 호스트가 바빠서
        응답이 늦으면 `--request-timeout=300`을 붙여 다시 실행하세요.
  - text:
      en: The check stops the cluster on node4, node3 and node2 in turn, and starts it again.
      ko: 채점할 때 node4, node3, node2의 클러스터를 차례로 멈췄다가 다시 시작합니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node1
    # The lab's own is made for nodes that boot together. After `pcs cluster start --all` a node may take longer, and
    # would be fenced.
    run: pcs property set dc-deadtime=20s
solution:
  - on: node1
    # pcs 0.11 asks each node for its whole status (CheckCorosyncOffline), for which pcsd starts pcs four times, on all
    # nodes at once.
    run: |
      pcs cluster stop --all
      pcs quorum update last_man_standing=1 last_man_standing_window=5000 auto_tie_breaker=1 wait_for_all=1 \
        --request-timeout=300
      pcs cluster start --all --wait={pace.start}
    timeout: 600
    settle: true
    why:
      en: >-
        `last_man_standing` alone works only down to two nodes, because one of two votes is not a majority.
        `auto_tie_breaker` lets the node with the lowest ID continue, here node1. `wait_for_all` prevents a node that
        starts alone from forming a cluster of its own. `--request-timeout` gives busy nodes more time to confirm that
        corosync is stopped.
      ko: >-
        `last_man_standing`만으로는 노드 두 대까지입니다. 2표 중 1표는 과반수가 아니기 때문입니다.
        `auto_tie_breaker`는 ID가 가장 낮은 노드, 여기에서는 node1이 계속 동작하게 합니다. `wait_for_all`은 혼자
        시작한 노드가 따로 클러스터를 만들지 못하게 합니다. `--request-timeout` 옵션은 바쁜 노드가 corosync가 멈췄다고
        응답할 시간을 늘립니다.
  - on: node1
    run: corosync-quorumtool -s
    why:
      en: "`Expected votes` is 4 while all nodes are online. It falls 5 seconds after each loss, and `Quorum` with it."
      ko: >-
        모든 노드가 있으면 `Expected votes`가 4입니다. 노드를 잃을 때마다 5초 뒤에 줄어들고 `Quorum`도 함께
        줄어듭니다.
checks:
  - id: members
    type: cluster
    task: 3
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online in one cluster
      ko: 네 노드가 모두 한 클러스터에서 online입니다
    look: labctl exec node1 -- pcs status
  - id: recount
    type: command
    task: 1
    requires: [members]
    run: |
      corosync-quorumtool -s | grep -q '^Flags:.*\bLastManStanding\b' ||
        problem "last_man_standing is not in force" "last_man_standing이 적용되지 않았습니다"
      window=$(corosync-cmapctl quorum.last_man_standing_window | sed -n 's/.*last_man_standing_window (u32) = //p')
      [ "$window" = 5000 ] ||
        problem "last_man_standing_window is ${window:-10000} ms" "last_man_standing_window의 값: ${window:-10000} ms"
    point:
      en: The votes are counted again 5 seconds after a loss
      ko: 노드를 잃고 5초가 지나면 표를 다시 셉니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: tie
    type: command
    task: 1
    requires: [members]
    run: corosync-quorumtool -s
    rc: null
    matches: '^Flags:[^\n]*\bAutoTieBreaker\b'
    found:
      en: auto_tie_breaker is not in force
      ko: auto_tie_breaker가 적용되지 않았습니다
    quote: '^Flags:.*'
    point:
      en: One of the last two nodes continues alone
      ko: 마지막 두 노드 중 하나가 혼자 계속 동작합니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: wait
    type: command
    task: 2
    requires: [members]
    run: corosync-quorumtool -s
    rc: null
    matches: '^Flags:[^\n]*\bWaitForAll\b'
    found:
      en: wait_for_all is not in force
      ko: wait_for_all이 적용되지 않았습니다
    quote: '^Flags:.*'
    point:
      en: After a stop of all nodes the cluster waits for all of them
      ko: 모두 멈췄다가 시작하면 모든 노드를 기다립니다
    look: labctl exec {node} -- corosync-quorumtool
  - id: quorate
    type: quorum
    task: 3
    point:
      en: The cluster has quorum
      ko: 클러스터에 쿼럼이 있습니다
    look: labctl exec node1 -- corosync-quorumtool
  - id: last
    type: again
    task: 1
    on: [node4, node3, node2]
    timeout: 200
    requires: [recount, tie, wait]
    script: scripts/last-man-proof-last.sh
    # The last of them waits until all are back.
    undo: |
      systemctl start corosync pacemaker
      [ "$(uname -n)" = {node2.hostname} ] || exit 0
      until test "$(crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 4
      do sleep 1; done
    checks: [quorate]
    point:
      en: node4, node3 and node2 leave one after the other, and node1 keeps the quorum
      ko: node4, node3, node2가 차례로 나가도 node1이 쿼럼을 유지합니다
    look: labctl exec node1 -- corosync-quorumtool
  - type: intact
    id: policy  # a stable id
    requires: [members]
at_start: [recount, tie, wait]
also_right:
  - why:
      en: The options were written into `corosync.conf` by hand, as on the slides, and the node that wins was named.
      ko: 슬라이드처럼 `corosync.conf`에 옵션을 직접 쓰고, 이길 노드도 지정했습니다.
    steps:
      - on: node2
        timeout: 400
        run: |
          pcs cluster stop --all
          sed -i 's/provider: corosync_votequorum/&\n    wait_for_all: 1\n    last_man_standing: 1\n    last_man_standing_window: 5000\n    auto_tie_breaker: 1\n    auto_tie_breaker_node: 1/' /etc/corosync/corosync.conf
          pcs cluster sync
          pcs cluster start --all --wait={pace.start}
near_miss:
  - why:
      en: Without `auto_tie_breaker` the cluster works only down to two nodes.
      ko: "`auto_tie_breaker`가 없으면 클러스터는 노드 두 대까지만 계속 동작합니다."
    after: solution
    steps:
      - on: node1
        timeout: 600
        run: |
          pcs cluster stop --all
          pcs quorum update auto_tie_breaker=0 --request-timeout=300
          pcs cluster start --all --wait={pace.start}
    fails: tie
    says: auto_tie_breaker is not in force
  - why:
      en: "`no-quorum-policy` was set to ignore, as old guides for two nodes suggest."
      ko: 오래된 2노드용 안내서가 권하는 것처럼 `no-quorum-policy`를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: policy
    says: no-quorum-policy is ignore
  - why:
      en: The options are in the file, but corosync was only told to read it again.
      ko: 옵션을 파일에 썼지만 corosync를 다시 시작하지 않고 설정만 다시 읽게 했습니다.
    steps:
      - on: node1
        run: |
          sed -i 's/provider: corosync_votequorum/&\n    wait_for_all: 1\n    last_man_standing: 1\n    last_man_standing_window: 5000\n    auto_tie_breaker: 1/' /etc/corosync/corosync.conf
          pcs cluster sync
          pcs cluster reload corosync
    fails: recount
    says: last_man_standing is not in force
  - why:
      en: The cluster was started with the default window of 10 seconds. The window was added later, and only reloaded.
      ko: 기본 window인 10초로 클러스터를 시작했습니다. window는 나중에 추가하고 설정만 다시 읽게 했습니다.
    steps:
      - on: node1
        timeout: 600
        run: |
          pcs cluster stop --all
          pcs quorum update last_man_standing=1 auto_tie_breaker=1 wait_for_all=1 --request-timeout=300
          pcs cluster start --all --wait={pace.start}
          sed -i 's/last_man_standing: 1/&\n    last_man_standing_window: 5000/' /etc/corosync/corosync.conf
          pcs cluster sync
          pcs cluster reload corosync
        settle: true
    fails: last
    says: had not counted the votes again
debrief:
  remember:
    en: >-
      `last_man_standing` helps when nodes fail one by one. When two of four fail within the window, only
      `auto_tie_breaker` decides.
    ko: >-
      `last_man_standing`은 노드가 하나씩 고장 날 때 도움이 됩니다. 네 대 중 두 대가 window 안에 함께 고장 나면
      `auto_tie_breaker`만이 결정합니다.
  question:
    en: Only node1 is left, and it fails as well. node2 starts again alone. Why does it not take over the services?
    ko: node1만 남았다가 node1까지 고장 났습니다. node2가 혼자 다시 시작되면 왜 서비스를 이어받지 않을까요?
  answer:
    en: >-
      Because of `wait_for_all`, it has no quorum until all four nodes have been online together, since node1 may
      still run the services or have newer data. If node1 never returns, make sure that it is off, then run `pcs
      quorum unblock`.
    ko: >-
      `wait_for_all` 때문입니다. node1이 아직 서비스를 실행 중이거나 더 새로운 데이터를 가지고 있을 수 있으므로, 네
      노드가 모두 모일 때까지 쿼럼이 없습니다. node1이 돌아오지 않는다면 꺼져 있는지 확인한 다음 `pcs quorum unblock`
      명령을 실행하세요.
slide: Two nodes, pcs quorum update, last_man_standing (노드 두 대, TWO NODE, last_man_standing)
links:
  - https://manpages.debian.org/bookworm/corosync/votequorum.5.en.html
  - https://manpages.debian.org/bookworm/pcs/pcs.8.en.html
