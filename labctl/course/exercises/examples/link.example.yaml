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
nodes: [node2]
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
  - on: node2
    run: pcs cluster link update 1 {node4.hostname}=192.168.122.141
    until: test "$(corosync-cfgtool -s | grep -cw connected)" = 5
    why:
      en: A mistyped address causes no error here, and `pcs status` looks healthy, because link 0 still works.
      ko: 주소를 잘못 적어도 여기서는 오류가 나지 않습니다. 링크 0이 동작하므로 `pcs status`도 정상으로 보입니다.
  - on: node2
    run: corosync-cfgtool -s
    shows: disconnected
    why:
      en: Only Corosync shows it.
      ko: Corosync에서만 문제가 보입니다.
    look:
      en: Node 4 is `disconnected` on link 1. Compare `pcs cluster config` with `ip address` on that node.
      ko: 링크 1에서 4번 노드가 `disconnected`입니다. `pcs cluster config`의 주소를 그 노드의 `ip address`와 비교하세요.
