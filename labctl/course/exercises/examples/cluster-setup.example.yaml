title:
  en: A first cluster of two nodes
  ko: 두 노드로 만드는 첫 클러스터
intro:
  en: >-
    node3 and node4 become the cluster `demo`. You type pcs commands on one node only; pcs passes them to the daemon
    pcsd on every node.
  ko: >-
    node3과 node4로 `demo` 클러스터를 만듭니다. pcs 명령은 한 노드에서만 입력하며, pcs가 각 노드의 pcsd 데몬에
    전달합니다.
nodes: [node2, node3, node4]
start: nodes
prepare:
  - on: node2
    run: systemctl stop {unit.pcsd}
steps:
  - on: [node3, node4]
    run: |
      echo hacluster:demo-secret | chpasswd
      systemctl enable --now {unit.pcsd}
    why:
      en: >-
        On both nodes, give the user `hacluster` a password; `passwd hacluster` does the same with a prompt. `enable`
        starts pcsd at every boot, and `--now` also starts it at once.
      ko: >-
        두 노드에서 `hacluster` 사용자의 암호를 정합니다. `passwd hacluster` 명령으로 직접 입력해도 됩니다. `enable`은
        부팅할 때마다 pcsd를 시작하게 하고, `--now`는 지금 바로 시작합니다.
  - on: node3
    run: pcs host auth -u hacluster -p demo-secret {node3.hostname} {node4.hostname}
    shows: Authorized
    why:
      en: Log pcs in to every future node, including this one. Use the same names in all later commands.
      ko: 이 노드를 포함해 클러스터에 들어갈 모든 노드에 pcs를 로그인시킵니다. 이후의 모든 명령에서 같은 이름을 쓰세요.
    look:
      en: Each node must be `Authorized`.
      ko: 모든 노드가 `Authorized`여야 합니다.
  - on: node3
    run: pcs cluster setup demo {node3.hostname} {node4.hostname}
    shows: successfully set up
    why:
      en: >-
        Create the cluster: its name, then its nodes.
      ko: 클러스터 이름과 노드를 차례로 적어 클러스터를 만듭니다.
    look:
      en: pcs has sent two keys and `corosync.conf` to each node. Nothing runs yet.
      ko: pcs가 키 두 개와 `corosync.conf`를 각 노드에 보냈습니다. 아직 실행되는 것은 없습니다.
  - on: node3
    run: |
      pcs cluster start --all --wait={pace.start}
      pcs cluster enable --all
    shows: Cluster Enabled
    settle: true
    why:
      en: >-
        `start` starts the cluster now, and `enable` at every boot. Without `--all`, they apply only to this node. The
        first start takes about half a minute.
      ko: >-
        `start`는 클러스터를 지금 시작하고, `enable`은 부팅할 때마다 시작하게 합니다. `--all`이 없으면 이 노드에만
        적용됩니다. 처음 시작할 때는 30초쯤 걸립니다.
  - on: node3
    run: pcs status
    shows: partition with quorum
    why:
      en: This is the first command to type on any cluster.
      ko: 어떤 클러스터에서든 가장 먼저 입력하는 명령입니다.
    look:
      en: >-
        Look for `partition with quorum`, for both nodes after `Online`, and for `active/enabled` at the end. The
        warning about stonith is expected: there is no fencing yet.
      ko: >-
        `partition with quorum`, `Online` 뒤의 두 노드, 맨 끝의 `active/enabled`를 확인하세요. 아직 펜싱이 없으므로
        stonith 경고는 정상입니다.
failure:
  - on: node3
    run: pcs host auth -u hacluster -p demo-secret {node2.hostname}
    fails: true
    shows: Unable to communicate
    why:
      en: Now try a node that nobody has prepared.
      ko: 이번에는 준비하지 않은 노드로 시도해 봅니다.
    look:
      en: pcs cannot reach pcsd there. A wrong password would give `Username and/or password is incorrect` instead.
      ko: pcs가 그 노드의 pcsd에 연결하지 못합니다. 암호가 틀렸다면 `Username and/or password is incorrect`가 나옵니다.
  - on: node2
    run: systemctl is-active {unit.pcsd}
    fails: true
    shows: inactive
    why:
      en: Check the daemon on that node.
      ko: 그 노드에서 데몬을 확인합니다.
    look:
      en: It does not run. If it does, check the node's name with `getent ahostsv4`, and the firewall.
      ko: 실행되고 있지 않습니다. 실행 중이라면 `getent ahostsv4` 명령으로 노드 이름을 확인하고 방화벽도 살펴보세요.
