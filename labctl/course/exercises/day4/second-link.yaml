id: day4/second-link
place: 15
title:
  en: A second link for Corosync
  ko: Corosync의 두 번째 링크
minutes: 10
path: 220
stage: exam
aim:
  en: >-
    With one link, a broken cable looks like a failed node, and the cluster fences a healthy machine. Corosync can
    use several networks. If one fails, it continues on another, and no node leaves the cluster.
  ko: >-
    링크가 하나뿐이면 케이블 고장도 노드 장애로 보이므로 클러스터가 멀쩡한 서버를 펜싱합니다. Corosync는 여러
    네트워크를 쓸 수 있습니다. 하나가 끊겨도 다른 네트워크로 통신을 이어 가므로 어느 노드도 클러스터를 떠나지 않습니다.
worked_example: link
tasks:
  - en: >-
      Add link 1 in the storage network, `{subnet.storage}`, with the address that each node has there. Keep link 0 in
      the internal network.
    ko: >-
      storage 네트워크(`{subnet.storage}`)에 있는 각 노드의 주소로 링크 1을 추가하세요. 링크 0은 internal 네트워크에
      그대로 두세요.
  - en: Make sure that every node reaches the other three over both links.
    ko: 모든 노드가 두 링크 모두로 나머지 세 노드와 연결되는지 확인하세요.
hints:
  - en: >-
      `ip -brief address` shows a node's addresses. `pcs cluster link --help` explains how to add a link while the
      cluster is running.
    ko: >-
      노드의 주소는 `ip -brief address` 명령으로 봅니다. 실행 중인 클러스터에 링크를 추가하는 방법은
      `pcs cluster link --help` 명령에 나옵니다.
    tasks: [1]
  - en: >-
      `pcs cluster link add {node1.hostname}={node1.storage} …` needs all four nodes in one command.
      `pcs cluster link delete 1` removes a wrong link.
    ko: >-
      `pcs cluster link add {node1.hostname}={node1.storage} …` 명령 하나에 네 노드를 모두 적어야 합니다. 잘못 만든
      링크는 `pcs cluster link delete 1` 명령으로 지웁니다.
    tasks: [1]
  - en: >-
      `corosync-cfgtool -s` shows which nodes are connected over each link. Link 1 uses UDP port `5406`, which a
      firewall must allow. A new link needs a few seconds to connect.
    ko: >-
      링크마다 연결된 노드는 `corosync-cfgtool -s` 명령으로 봅니다. 링크 1은 UDP 포트 `5406`을 쓰므로 방화벽이 이
      포트를 허용해야 합니다. 새 링크는 연결되는 데 몇 초가 걸립니다.
    tasks: [2]
notes:
  - text:
      en: >-
        `labctl check` interrupts link 0 of node3 as a test. In production, give each link its own network card
        and switch, and prefer a network that disk traffic cannot saturate.
      ko: >-
        `labctl check` 명령은 테스트로 node3의 링크 0을 끊습니다. 운영 환경에서는 링크마다 네트워크 카드와 스위치를 따로
        두고, 가능하면 디스크 트래픽으로 포화되지 않는 네트워크를 쓰세요.
nodes: [node1, node2, node3, node4]
start: cluster
solution:
  - on: node1
    run: |
      pcs cluster link add {node1.hostname}={node1.storage} {node2.hostname}={node2.storage} \
        {node3.hostname}={node3.storage} {node4.hostname}={node4.storage}
    until: >-
      links=$(corosync-cfgtool -s) && [[ $links == *'LINK ID 1'* && $links != *disconnected* ]]
    unless: grep -q ring1_addr /etc/corosync/corosync.conf
    why:
      en: pcs writes the addresses into `corosync.conf` on all nodes, and Corosync reloads the file without a restart.
      ko: pcs가 모든 노드의 `corosync.conf`에 주소를 적고, Corosync는 재시작 없이 이 파일을 다시 읽습니다.
  - on: all
    run: corosync-cfgtool -s
    graded: false
    why:
      en: A new link takes a few seconds; repeat the command until every node is connected. Corosync tests all links continuously, but sends over only one.
      ko: >-
        새 링크는 몇 초 뒤에 연결되므로 모든 노드가 connected가 될 때까지 명령을 다시 실행하세요. Corosync는 모든
        링크를 계속 점검하지만 메시지는 한 링크로만 보냅니다.
checks:
  - id: links
    type: links
    task: 1
    networks: [internal, storage]
    point:
      en: Corosync has link 0 in the internal network and link 1 in the storage network
      ko: Corosync의 링크 0은 internal 네트워크에, 링크 1은 storage 네트워크에 있습니다
    look: &status labctl exec {node} -- corosync-cfgtool -s
  - id: connected
    type: command
    task: 2
    run: |
      status=$(corosync-cfgtool -s); code=$?
      read -r link id < <(awk '/^LINK ID/ { link = $3 } /disconnected/ { gsub(/[^0-9]/, ""); print link, $0 }' <<<"$status") ||
        exit $code
      problem "link $link to the node with the id $id is disconnected" "노드 ID $id 쪽으로 가는 $link번 링크가 끊겨 있습니다"
    requires: [links]
    point:
      en: Both links connect the node to all others
      ko: 두 링크 모두 다른 모든 노드와 연결되어 있습니다
    look: *status
  - id: members
    type: cluster
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online
      ko: 네 노드가 모두 online입니다
    look: labctl exec node1 -- pcs status
  - id: survives
    type: again
    task: 2
    on: node3
    run: |
      nft -f - <<END
      table ip labctl_proof {
        chain in { type filter hook input priority -10; ip saddr {subnet.internal} ip protocol udp drop; }
      }
      END
      until corosync-cfgtool -s | grep -q disconnected; do sleep 1; done
      # Corosync would have formed a new membership after the token and consensus timeouts.
      sleep "$(corosync-cmapctl runtime.config.totem. | awk '/totem.(token|consensus) / { ms += $NF } END { print ms / 1000 }')"
    undo: |
      nft delete table ip labctl_proof
      while corosync-cfgtool -s | grep -q disconnected; do sleep 1; done
    checks: [members]
    requires: [connected]
    point:
      en: node3 stays in the cluster while its link 0 is interrupted
      ko: 링크 0이 끊긴 동안에도 node3이 클러스터에 남아 있습니다
    look: labctl exec node3 -- journalctl --unit corosync --lines 20
  - type: intact
at_start: [links]
also_right:
  - why:
      en: The address lines of `corosync.conf` are indented by hand, and the file is reloaded.
      ko: "`corosync.conf`의 주소 줄을 직접 들여 쓰고 파일을 다시 읽게 했습니다."
    after: solution
    steps:
      - {on: all, run: "sed -i -E 's/^ +ring/\\tring/' /etc/corosync/corosync.conf"}
      - {on: node1, run: corosync-cfgtool -R}
near_miss:
  - why:
      en: A packet filter on node2 allows only the port of link 0. Nothing fails until that link does.
      ko: node2의 패킷 필터가 링크 0의 포트만 허용합니다. 링크 0이 끊기기 전에는 아무 문제도 드러나지 않습니다.
    after: solution
    steps:
      - on: node2
        run: |
          nft 'table ip site { chain in { type filter hook input priority 0; udp dport 5406 drop; }; }'
          until corosync-cfgtool -s | grep disconnected; do sleep 1; done
    fails: connected
    says: is disconnected
debrief:
  remember:
    en: A second link makes a split rare. It replaces neither quorum nor fencing, and its failure is silent.
    ko: 두 번째 링크는 네트워크 분리를 드물게 할 뿐 쿼럼이나 펜싱을 대신하지 못합니다. 고장 나도 겉으로 드러나지 않습니다.
  question:
    en: Clients use the internal network. Its cable fails on the node that runs their service. Does the service move?
    ko: 클라이언트는 internal 네트워크를 씁니다. 서비스를 실행하는 노드에서 이 케이블이 끊기면 서비스가 옮겨 갈까요?
  answer:
    en: >-
      No. The node stays a member over link 1, so the cluster sees no failure. A ping resource with a location rule
      covers this case (`day4/thresholds`).
    ko: >-
      옮겨 가지 않습니다. 노드가 링크 1로 구성원 자격을 유지하므로 클러스터는 장애를 알지 못합니다. 이런 경우에는 ping
      리소스와 위치 규칙을 씁니다(`day4/thresholds`).
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://manpages.debian.org/bookworm/corosync/corosync.conf.5.en.html
  - https://manpages.debian.org/bookworm/pcs/pcs.8.en.html
