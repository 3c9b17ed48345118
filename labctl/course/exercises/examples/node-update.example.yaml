title:
  en: Update and reboot one node
  ko: 노드 하나를 업데이트하고 재부팅하기
intro:
  en: The resource `queue` runs on node4, which has an update for its package `queue`.
  ko: "`queue` 리소스가 node4에서 실행 중이고, 이 노드에는 `queue` 패키지의 업데이트가 있습니다."
nodes: [node3, node4]
start: cluster
prepare:
  - on: node4
    script: ../day4/scripts/offer_update.py queue
  - on: node4
    run: |
      pcs resource create queue ocf:pacemaker:Dummy meta resource-stickiness=100
      crm_resource --wait
      crm_resource --resource queue --locate | grep -F {node4.hostname} || pcs resource move queue {node4.hostname}
    settle: true
steps:
  - on: node4
    run: |
      pcs resource status
      pcs node standby --wait
      pcs resource status
    shows: Started node[123]
    why:
      en: Empty the node first. Without a name, `pcs node standby` applies to this node.
      ko: 먼저 노드를 비웁니다. 이름을 적지 않으면 `pcs node standby` 명령은 이 노드에 적용됩니다.
    look:
      en: The resource has moved to another node.
      ko: 리소스가 다른 노드로 옮겨 갔습니다.
  - on: node4
    run: |
      {value.package_manager} {value.package_refresh} >update.log
      {value.package_manager} upgrade -y >>update.log
      grep . /usr/share/queue/version /run/queue/version
    shows: share/queue/version:1\.1
    why:
      en: Fetch the package lists, and install all updates. Leave out the redirections to watch.
      ko: 패키지 목록을 받고 모든 업데이트를 설치합니다. 과정을 보려면 리다이렉션을 빼세요.
    look:
      en: Version 1.1 is installed, but the node uses 1.0 until it boots again.
      ko: 1.1 버전이 설치되었지만, 다시 부팅할 때까지 노드는 1.0을 씁니다.
  - on: node4
    run: reboot
    why:
      en: The node leaves the cluster in an orderly way, so it is not fenced. Your login ends.
      ko: 노드가 클러스터에서 정상적으로 빠지므로 펜싱되지 않습니다. 로그인 세션은 끊깁니다.
  - on: node3
    run: "true"
    until: |
      {include:../day4/scripts/rolling-update-functions.sh}
      is_back node4 queue
    settle: true
    timeout: 300
    printed: false
    why:
      en: Wait for the node.
      ko: 노드를 기다립니다.
  - on: node3
    run: pcs status nodes | sed -n 1,6p
    shows: "Standby: node4"
    why:
      en: Watch from another node, and repeat the command until node4 is back.
      ko: 다른 노드에서 지켜보면서 node4가 돌아올 때까지 명령을 반복합니다.
    look:
      en: It is under `Offline` while it boots, and then under `Standby` again.
      ko: 부팅하는 동안에는 `Offline`에 나오고, 그 뒤에 다시 `Standby`에 나옵니다.
  - on: node4
    run: |
      cat /run/queue/version
      pcs node unstandby --wait
      pcs status nodes | sed -n 1,2p
    shows: "Online: .*node4"
    why:
      en: Log in again, check the version, and end the standby.
      ko: 다시 로그인해서 버전을 확인하고 standby를 끝냅니다.
    look:
      en: All nodes are `Online`. Only now is it the next node's turn.
      ko: 모든 노드가 `Online`입니다. 이제야 다음 노드로 넘어갈 수 있습니다.
failure:
  - on: node3
    run: pcs cluster stop {node1.hostname} {node2.hostname}
    fails: true
    shows: loss of the quorum
    why:
      en: "`pcs cluster stop` also empties a node. Try to save time by stopping two at once."
      ko: "`pcs cluster stop` 명령으로도 노드를 비울 수 있습니다. 시간을 아끼려고 두 노드를 한꺼번에 중지해 봅니다."
    look:
      en: >-
        pcs refuses, because two of four votes are no majority, and all resources would stop. Do not force it. `reboot`
        gives no such warning.
      ko: >-
        4표 중 2표는 과반이 아니어서 모든 리소스가 중지되므로 pcs가 거부합니다. 강제로 실행하지 마세요. `reboot` 명령은
        이런 경고를 하지 않습니다.
