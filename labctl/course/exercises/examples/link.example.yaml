title:
  en: A second link for Corosync
  ko: Corosync의 두 번째 링크
intro:
  en: >-
    With one link, a single broken cable splits the cluster. This example adds a link in the network `{subnet.default}`,
    while the cluster keeps running.
  ko: >-
    링크가 하나뿐이면 케이블 하나만 끊어져도 클러스터가 갈라집니다. 이 예제는 클러스터를 실행한 채로 `{subnet.default}`
    네트워크에 링크를 추가합니다.
nodes: [node2, node4]
start: cluster
steps:
  - on: node2
    run: ip -brief -4 address
    shows: '192.168'
    why:
      en: Find the address that each node has in that network.
      ko: 각 노드가 그 네트워크에서 쓰는 주소를 확인합니다.
    look:
      en: The last number of a node's address is the same in all of the lab's networks.
      ko: 랩에서는 노드 주소의 마지막 숫자가 모든 네트워크에서 같습니다.
  - on: node2
    run: |
      pcs cluster link add {node1.hostname}={node1.default} {node2.hostname}={node2.default} \
        {node3.hostname}={node3.default} {node4.hostname}={node4.default}
    until: test "$(corosync-cfgtool -s | grep -cw connected)" = 6
    why:
      en: Name every node with its address, in one command.
      ko: 명령 하나에 모든 노드와 그 주소를 적습니다.
    look:
      en: pcs sends the new `corosync.conf` to all nodes, and Corosync reloads it.
      ko: pcs가 새 `corosync.conf`를 모든 노드에 보내고, Corosync가 이를 다시 읽습니다.
  - on: node2
    run: corosync-cfgtool -s
    shows: LINK ID 1
    why:
      en: Check both links after a few seconds, on every node.
      ko: 몇 초 뒤에 모든 노드에서 두 링크를 확인합니다.
    look:
      en: Each other node must be `connected` twice.
      ko: 다른 노드가 모두 두 링크에서 `connected`여야 합니다.
failure:
  - on: node4
    run: ip link set {interface.default} down
    why:
      en: One node loses its connection to that network. `pcs status` still looks healthy, because link 0 works.
      ko: 한 노드가 그 네트워크와의 연결을 잃습니다. 링크 0이 동작하므로 `pcs status`는 여전히 정상으로 보입니다.
  - on: node2
    run: |
      true
    printed: false
    until: corosync-cfgtool -s | grep disconnected
    why:
      en: Wait until Corosync has noticed.
      ko: Corosync가 알아챌 때까지 기다립니다.
  - on: node2
    run: corosync-cfgtool -s
    shows: 4:\s+disconnected
    why:
      en: Only Corosync shows that the spare link is gone, so check it regularly.
      ko: 예비 링크가 끊긴 것은 Corosync에서만 보이므로 주기적으로 확인하세요.
    look:
      en: >-
        Node 4 is `disconnected` on link 1. On that node, compare `ip -brief address` with `pcs cluster config`: the
        interface is down, or its address is wrong.
      ko: >-
        링크 1에서 4번 노드가 `disconnected`입니다. 그 노드에서 `ip -brief address`와 `pcs cluster config`를 비교하세요.
        인터페이스가 내려갔거나 주소가 틀린 것입니다.
