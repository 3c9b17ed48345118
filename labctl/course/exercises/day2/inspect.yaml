id: day2/inspect
place: 100
title:
  en: Examine the state of the cluster
  ko: 클러스터 상태 조사하기
minutes: 15
path: 50
aim:
  en: >-
    When something is wrong, first find out what the cluster itself knows. Use `corosync-cfgtool` for the links,
    `corosync-cmapctl` for all values that corosync holds in memory, `corosync-quorumtool` for the votes, and the
    journal for past events.
  ko: >-
    문제가 생기면 먼저 클러스터가 지금 무엇을 알고 있는지 확인해야 합니다. 링크는 `corosync-cfgtool`, corosync가
    메모리에 가진 값은 `corosync-cmapctl`, 투표는 `corosync-quorumtool`, 지난 이벤트는 저널(journal)로 확인합니다.
worked_example: inspect
tasks:
  - en: >-
      Write your answers to the questions below into `/root/answers.txt` on node4, one `name=value` line for each,
      with the name given in parentheses. They are compared with the state of the cluster at the moment of the check.
    ko: >-
      node4의 `/root/answers.txt` 파일에 질문마다 `이름=값` 형식으로 한 줄씩 답하세요. 이름은 괄호 안에 있는 것을
      씁니다. 채점할 때의 클러스터 상태와 비교합니다.
  - en: Find the ID of node4 in corosync (`node_id`), and the address that node4 uses on link 0 (`ring0`).
    ko: corosync에서 node4의 번호(`node_id`)와 node4가 링크 0에서 쓰는 주소(`ring0`)를 찾으세요.
    builds_on: [1]
  - en: >-
      Find the address of the member with ID 3 on link 0 (`member3`), and the time in milliseconds after which
      corosync treats the token as lost (`token`). The token is a message that circulates among the nodes; if it does
      not arrive in time, corosync assumes that a node has failed.
    ko: >-
      3번 구성원의 링크 0 주소(`member3`)와 corosync가 토큰을 잃었다고 판단하기까지의 밀리초 단위 시간(`token`)을
      찾으세요. 토큰은 노드에서 노드로 도는 메시지이며, 돌아오지 않으면 어느 노드에 장애가 난 것입니다.
    builds_on: [1]
  - en: >-
      Find the number of votes that the cluster expects (`expected`), and the number of votes needed for quorum
      (`quorum`).
    ko: 예상 투표수(`expected`)와 쿼럼에 필요한 투표수(`quorum`)를 찾으세요.
    builds_on: [1]
  - en: Find the full name of the DC, the node on which Pacemaker makes the decisions for the whole cluster (`dc`).
    ko: 클러스터 전체의 결정을 맡은 노드인 DC의 전체 이름(`dc`)을 찾으세요.
    builds_on: [1]
  - en: Find the ID of the member that last left the cluster (`left`). It is already back, so look in the log.
    ko: 마지막으로 클러스터에서 나갔던 구성원의 번호(`left`)를 찾으세요. 이미 돌아왔으므로 로그에만 남아 있습니다.
    builds_on: [1]
hints:
  - en: "`corosync-cfgtool -s`, `corosync-quorumtool -s` and `crmadmin --dc_lookup` answer half of the questions."
    ko: "`corosync-cfgtool -s`, `corosync-quorumtool -s`, `crmadmin --dc_lookup` 명령으로 절반은 답할 수 있습니다."
    tasks: [1, 2, 4, 5]
  - en: >-
      `corosync-cmapctl` prints all keys. Search them for `members` and for `totem.token`. The values in use are under
      `runtime.config`.
    ko: >-
      `corosync-cmapctl` 명령은 모든 키를 출력합니다. `members`와 `totem.token`을 찾으세요. 실제로 적용된 값은
      `runtime.config` 아래에 있습니다.
    tasks: [1, 3]
  - en: "`journalctl -t corosync` shows every membership change: `Sync members`, `Sync joined`, `Sync left`."
    ko: >-
      `journalctl -t corosync` 명령의 출력에는 구성원이 바뀔 때마다 `Sync members`, `Sync joined`, `Sync left`가
      나옵니다.
    tasks: [1, 6]
nodes: [node1, node2, node3, node4]
start: cluster
conceal: true
keep: true
prepare:
  - on: node4
    run: rm -f /root/answers.txt
  - on: [node1, node2]
    run: |
      dc=$(crmadmin --dc_lookup | sed 's/.*: *//')
      case $(uname -n) in
        {node1.hostname}) test "$dc" != {node1.hostname} || exit 0 ;;
        *) test "$dc" = {node1.hostname} || exit 0 ;;
      esac
      systemctl restart corosync
      timeout {pace.start} bash -c 'until crmadmin -q -S "$(uname -n)" | grep -q S_NOT_DC; do sleep 0.2; done' 2>&1
    timeout: 150
solution:
  - on: node4
    run: |
      corosync-cfgtool -s
      echo node_id=4 >/root/answers.txt
      echo ring0={node4.internal} >>/root/answers.txt
    why:
      en: Shows the ID of this node, its links, and whether the other nodes are connected on each link.
      ko: 이 노드의 번호와 링크, 그리고 링크마다 다른 노드와 연결되어 있는지 보여 줍니다.
  - on: node4
    run: |
      corosync-cmapctl -g runtime.members.3.ip
      echo member3={node3.internal} >>/root/answers.txt
      corosync-cmapctl -g runtime.config.totem.token
      echo "token=$(corosync-cmapctl -g runtime.config.totem.token | awk '{print $NF}')" >>/root/answers.txt
    why:
      en: >-
        The keys under `runtime` are the values in use. The token timeout grows with the number of nodes, so the value
        in `corosync.conf` is not enough. `awk` only copies the last word of the output; you can type it instead.
      ko: >-
        `runtime` 아래의 키가 실제로 적용된 값입니다. 토큰 시간은 노드 수에 따라 늘어나므로 `corosync.conf`만 보고는
        알 수 없습니다. `awk`는 출력의 마지막 단어를 옮겨 적을 뿐이므로 값을 직접 입력해도 됩니다.
  - on: node4
    run: |
      corosync-quorumtool -s
      echo expected={cluster.size} >>/root/answers.txt
      echo quorum=$(({cluster.size} / 2 + 1)) >>/root/answers.txt
    why:
      en: "Quorum is more than half of the expected votes: here three of four."
      ko: 쿼럼은 예상 투표수의 과반수입니다. 여기서는 4표 중 3표입니다.
  - on: node4
    run: |
      crmadmin --dc_lookup
      echo "dc=$(crmadmin --dc_lookup | awk '{print $NF}')" >>/root/answers.txt
    why:
      en: The DC (designated controller) decides for the whole cluster. `pcs status` also shows it.
      ko: DC(designated controller)가 클러스터 전체를 위해 결정합니다. `pcs status` 명령으로도 볼 수 있습니다.
  - on: node4
    run: |
      journalctl -t corosync | grep 'Sync left'
      echo "left=$(journalctl -t corosync | grep 'Sync left' | tail -n 1 | awk '{print $NF}')" >>/root/answers.txt
    why:
      en: The current state shows only that all members are present. Past events are in the journal.
      ko: 현재 상태에는 구성원이 모두 있다는 것만 보입니다. 지난 이벤트는 저널에 있습니다.
checks:
  - id: file
    type: command
    task: 1
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      test -e /root/answers.txt || problem "/root/answers.txt is missing" "/root/answers.txt가 없습니다"
      missing=$(for name in node_id ring0 member3 token expected quorum dc left; do
        test -n "$(answer $name)" || printf ' %s' $name
      done)
      test -z "$missing" || problem "there is no answer for:$missing" "답이 없는 항목:$missing"
    point:
      en: /root/answers.txt has an answer to each of the eight questions
      ko: /root/answers.txt에 여덟 질문의 답이 모두 있습니다
    look: labctl exec node4 -- cat /root/answers.txt
  - id: links
    type: command
    task: 2
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      live=$(corosync-cfgtool -s)
      id=$(sed -n 's/^Local node ID \([0-9]*\),.*/\1/p' <<<"$live")
      ring0=$(sed -n 's/^[[:space:]]*addr[[:space:]]*= //p' <<<"$live" | head -n 1)
      test -n "$id" || unknown corosync-cfgtool
      test "$(answer node_id)" = "$id" || wrong node_id corosync-cfgtool
      test "$(answer ring0)" = "$ring0" || wrong ring0 corosync-cfgtool
    point:
      en: The number of node4 and its address on link 0 are right
      ko: node4의 번호와 링크 0의 주소가 맞습니다
    look: labctl exec node4 -- corosync-cfgtool -s
  - id: memory
    type: command
    task: 3
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      ip=$(corosync-cmapctl -g runtime.members.3.ip | sed 's/.* r(0) ip(\([^)]*\)).*/\1/')
      token=$(corosync-cmapctl -g runtime.config.totem.token | sed 's/.* = //')
      test -n "$token" || unknown corosync-cmapctl
      test "$(answer member3)" = "$ip" || wrong member3 corosync-cmapctl
      test "$(answer token | sed 's/ms$//I')" = "$token" || wrong token corosync-cmapctl
    point:
      en: The address of member 3 and the token timeout are right
      ko: 3번 구성원의 주소와 토큰 시간이 맞습니다
    look: labctl exec node4 -- corosync-cmapctl
  - id: votes
    type: command
    task: 4
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      live=$(corosync-quorumtool -s)
      expected=$(sed -n 's/^Expected votes: *//p' <<<"$live")
      quorum=$(sed -n 's/^Quorum: *\([0-9]*\).*/\1/p' <<<"$live")
      test -n "$quorum" || unknown corosync-quorumtool
      test "$(answer expected)" = "$expected" || wrong expected corosync-quorumtool
      test "$(answer quorum)" = "$quorum" || wrong quorum corosync-quorumtool
    point:
      en: The expected votes and the quorum are right
      ko: 예상 투표수와 쿼럼이 맞습니다
    look: labctl exec node4 -- corosync-quorumtool -s
  - id: dc
    type: command
    task: 5
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      dc=$(crmadmin --dc_lookup | sed -n 's/.*: *//p')
      test -n "$dc" || unknown crmadmin
      test "$(answer dc)" = "$dc" || wrong dc crmadmin
    point:
      en: The name of the DC is right
      ko: DC의 이름이 맞습니다
    look: labctl exec node4 -- crmadmin --dc_lookup
  - id: left
    type: command
    task: 6
    on: node4
    run: |
      {include:scripts/inspect-answer.sh}
      left=$(journalctl --no-pager -o cat -t corosync | sed -n 's/.*Sync left\[[0-9]*\]: //p' | tail -n 1)
      test -n "$left" || unknown journalctl
      test "$(answer left)" = "$left" || wrong left journalctl
    point:
      en: The number of the last member to leave is right
      ko: 마지막으로 나간 구성원의 번호가 맞습니다
    look: labctl exec node4 -- journalctl -t corosync
  - type: intact
at_start: [file, links, memory, votes, dc, left]
also_right:
  - why:
      en: Answered by hand, with tabs and in another order; a wrong answer is corrected in a later line.
      ko: 직접 적은 답에 탭이 있고, 순서가 다르며, 틀린 답을 다음 줄에서 고쳤습니다.
    after: solution
    steps:
      - on: node4
        run: |
          { echo 'quorum = 4'; tac /root/answers.txt | sed 's/^/\t/; s/=/\t= /'; } >/root/sorted
          mv /root/sorted /root/answers.txt
  - why:
      en: The token timeout is given with its unit.
      ko: token 시간을 단위와 함께 적었습니다.
    after: solution
    steps:
      - {on: node4, run: "sed -i '/token/s/$/ ms/' /root/answers.txt"}
near_miss:
  - why:
      en: The total number of votes is given as the quorum.
      ko: 전체 투표수를 쿼럼으로 적었습니다.
    after: solution
    steps:
      - on: node4
        run: echo quorum=4 >>/root/answers.txt
    fails: votes
    says: the answer quorum=4 differs
debrief:
  remember:
    en: >-
      corosync knows which nodes are members, Pacemaker knows what runs where, and the journal shows what happened
      before.
    ko: >-
      어떤 노드가 구성원인지는 corosync가, 무엇이 어디에서 실행되는지는 Pacemaker가 알고 있습니다. 전에 일어난
      일은 저널에 있습니다.
  question:
    en: A cluster of three nodes can lose one node. How many can a cluster of four lose?
    ko: 세 노드 클러스터는 한 노드를 잃어도 됩니다. 네 노드 클러스터는 몇 대를 잃어도 될까요?
  answer:
    en: Also one, because quorum requires three of four votes. To survive the loss of two nodes, you need five.
    ko: 역시 한 대입니다. 쿼럼에 4표 중 3표가 필요하기 때문입니다. 두 대를 잃어도 되려면 노드가 다섯 개 있어야 합니다.
slide: Looking at the state of the nodes (노드 상태 확인하기)
links:
  - https://github.com/corosync/corosync/blob/main/man/corosync-cfgtool.8
  - https://github.com/corosync/corosync/blob/main/man/corosync-cmapctl.8
  - https://github.com/corosync/corosync/blob/main/man/corosync-quorumtool.8
