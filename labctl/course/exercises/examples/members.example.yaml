title:
  en: Take a node out of a cluster, and add it again
  ko: 노드를 클러스터에서 빼고 다시 넣기
intro:
  en: >-
    The cluster runs on four nodes. node2 leaves it and joins again, while the others keep running. Type the commands on
    a node that stays in the cluster.
  ko: >-
    클러스터가 네 노드에서 실행 중입니다. 나머지 노드가 계속 실행되는 동안 node2를 뺐다가 다시 넣습니다. 명령은
    클러스터에 남는 노드에서 입력하세요.
nodes: [node2, node4]
start: cluster
steps:
  - on: node4
    run: pcs cluster node remove {node2.hostname}
    shows: Successfully destroyed
    settle: true
    why:
      en: Remove the node. pcs stops the cluster there, deletes its configuration, and updates the other nodes.
      ko: 노드를 제거합니다. pcs가 그 노드의 클러스터를 중지하고 설정을 지운 뒤 나머지 노드의 설정을 고칩니다.
    look:
      en: >-
        `destroyed` refers only to the cluster's files on node2.
      ko: >-
        `destroyed`는 node2에 있던 클러스터 파일만 가리킵니다.
  - on: node4
    run: pcs cluster status
    shows: 3 nodes configured
    why:
      en: Check the members.
      ko: 구성원을 확인합니다.
    look:
      en: Three nodes are configured. A node that was only stopped would still be listed, as `OFFLINE`.
      ko: 노드가 세 개로 설정되어 있습니다. 중지만 한 노드라면 `OFFLINE`으로 목록에 남습니다.
  - on: node4
    run: pcs host auth -u hacluster -p {password.hacluster} {node2.hostname}
    shows: Authorized
    why:
      en: Before a machine can join, it needs a running pcsd, and pcs must be logged in to it.
      ko: 서버를 추가하려면 그 서버에서 pcsd가 실행 중이어야 하고, pcs가 거기에 로그인되어 있어야 합니다.
  - on: node4
    run: pcs cluster node add {node2.hostname} --start --enable --wait={pace.start}
    settle: true
    shows: Sending updated corosync.conf
    why:
      en: >-
        Add it. `--start` starts the cluster there now, `--enable` at every boot, and `--wait` returns when the node is
        online.
      ko: >-
        노드를 추가합니다. `--start`는 그 노드에서 클러스터를 지금 시작하고, `--enable`은 부팅할 때마다 시작하게 하며,
        `--wait`는 노드가 온라인이 될 때까지 기다립니다.
    look:
      en: The node gets the keys first, and then all nodes get the new `corosync.conf`.
      ko: 새 노드가 먼저 키를 받고, 그다음 모든 노드가 새 `corosync.conf`를 받습니다.
failure:
  - on: node4
    run: pcs cluster node remove node2
    fails: true
    shows: does not appear to exist
    why:
      en: ssh accepts the short name of a node, but pcs does not.
      ko: ssh에서는 노드의 짧은 이름이 통하지만 pcs에서는 그렇지 않습니다.
  - on: node4
    run: pcs status nodes corosync
    shows: node2.example.com
    why:
      en: Ask for the names that the cluster uses.
      ko: 클러스터가 쓰는 이름을 확인합니다.
    look:
      en: A node has exactly the name with which it was added.
      ko: 노드의 이름은 추가할 때 쓴 이름 그대로입니다.
