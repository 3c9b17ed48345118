title:
  en: Read the state of a cluster
  ko: 클러스터의 상태 읽기
intro:
  en: >-
    These commands change nothing, and work on any member. Here they run on node2. They go from the lowest layer,
    Corosync's network links, up to Pacemaker.
  ko: >-
    이 명령들은 아무것도 바꾸지 않으며 어느 구성원에서나 쓸 수 있습니다. 여기서는 node2에서 실행합니다. 가장 아래층인
    Corosync의 네트워크 링크에서 시작해 Pacemaker까지 올라갑니다.
nodes: [node2, node3]
start: cluster
steps:
  - on: node2
    run: corosync-cfgtool -s
    shows: Local node ID 2
    why:
      en: Show the links of this node.
      ko: 이 노드의 링크를 봅니다.
    look:
      en: The first line has this node's number, and `addr` its address on link 0. All other nodes are `connected`.
      ko: 첫 줄에 이 노드의 번호가, `addr`에 링크 0의 주소가 있습니다. 다른 노드는 모두 `connected`입니다.
  - on: node2
    run: corosync-cmapctl | grep -E 'members.1|config.totem.(consensus|token) '
    shows: members.1.ip
    why:
      en: >-
        Corosync keeps its settings and its state in hundreds of keys. `grep -E` selects the lines that match any of
        several patterns. The space at the end leaves out longer names, such as `token_warning`.
      ko: >-
        Corosync는 설정과 상태를 수백 개의 키에 보관합니다. `grep -E`는 여러 패턴 중 하나에 맞는 줄을 고릅니다. 끝의
        공백은 `token_warning` 같은 더 긴 이름을 제외합니다.
    look:
      en: >-
        `runtime.config` has the values in effect, with times in milliseconds. `runtime.members.1` describes the member
        with the number 1; `r(0)` is link 0.
      ko: >-
        `runtime.config`에는 실제 적용된 값이 있고 시간은 밀리초 단위입니다. `runtime.members.1`은 1번 구성원의
        정보이며, `r(0)`은 링크 0입니다.
  - on: node2
    run: corosync-quorumtool -s
    shows: Quorate
    why:
      en: Count the votes.
      ko: 표를 세어 봅니다.
    look:
      en: >-
        `Total votes` are present now, `Expected votes` are those of all members, and `Quorum` is the number that the
        cluster needs.
      ko: >-
        `Total votes`는 지금 있는 표, `Expected votes`는 모든 구성원의 표, `Quorum`은 클러스터에 필요한 표의 수입니다.
  - on: node2
    run: crmadmin --dc_lookup
    shows: Designated Controller
    why:
      en: Ask Pacemaker which node decides. `pcs status` shows it as `Current DC`.
      ko: 어느 노드가 결정을 내리는지 Pacemaker에 묻습니다. `pcs status`에는 `Current DC`로 표시됩니다.
  - on: node2
    run: |
      echo members=4 >>/root/findings.txt
      cat /root/findings.txt
    shows: members=4
    why:
      en: To note a finding, append a line to a file.
      ko: 알아낸 것을 적어 두려면 파일에 한 줄을 덧붙입니다.
failure:
  - on: node3
    run: pcs cluster stop
    printed: false
    why:
      en: One node leaves the cluster.
      ko: 노드 하나가 클러스터를 떠납니다.
  - on: node2
    run: corosync-quorumtool -s | grep votes
    shows: 'Total votes: +3'
    why:
      en: Later, a vote is missing.
      ko: 얼마 뒤 표가 하나 모자랍니다.
  - on: node2
    run: journalctl -t corosync | grep 'Sync left' | tail -n 1
    shows: Sync left.*3
    why:
      en: The log knows which member left, and when, even after that member is back. `tail -n 1` keeps the newest line.
      ko: >-
        로그에는 어느 구성원이 언제 떠났는지가 그 구성원이 돌아온 뒤에도 남아 있습니다. `tail -n 1`은 가장 최근 줄만
        남깁니다.
    look:
      en: >-
        The number in brackets counts the members that left. Their numbers follow the colon: here it is node 3. `pcs
        cluster start` on that node brings it back.
      ko: >-
        대괄호 안의 숫자는 떠난 구성원의 수이고, 콜론 뒤가 그 구성원의 번호입니다. 여기서는 3번 노드입니다. 그 노드에서
        `pcs cluster start` 명령을 실행하면 돌아옵니다.
