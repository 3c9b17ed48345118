id: day2/qdevice
place: 180
title:
  en: A quorum device outside the cluster
  ko: 클러스터 밖의 쿼럼 장치(qdevice)
minutes: 30
aim:
  en: >-
    If four nodes split into two pairs, neither half has a majority, and both stop their services. A host outside the
    cluster can break the tie: the daemon `corosync-qnetd` runs there and gives its vote to one half only. On each
    node, `corosync-qdevice` asks for this vote. With the algorithm `lms`, the device has enough votes for even a
    single remaining node to keep quorum.
  ko: >-
    네 노드가 둘씩 나뉘면 어느 쪽도 과반수가 아니므로 양쪽 모두 서비스를 멈춥니다. 이때 클러스터 밖의 호스트가 결정할
    수 있습니다. 그 호스트에서 실행되는 `corosync-qnetd` 데몬이 한쪽에만 표를 줍니다. 각 노드에서는
    `corosync-qdevice`가 이 표를 요청합니다. `lms` 알고리즘에서는 장치의 표가 많아서 노드 하나만 남아도 쿼럼을
    유지합니다.
tasks:
  - en: On the host `qdevice`, set up and start `corosync-qnetd`, and make it start at boot.
    ko: "`qdevice` 호스트에서 `corosync-qnetd`를 설정해 시작하고, 부팅할 때도 시작되게 하세요."
  - en: >-
      Make the cluster use this host as its quorum device. When the nodes split into two pairs, exactly one half must
      keep quorum.
    ko: >-
      클러스터가 이 호스트를 쿼럼 장치로 쓰게 하세요. 노드가 둘씩 나뉘면 정확히 한쪽만 쿼럼을 유지해야 합니다.
  - en: Choose the algorithm of the device so that a single node also keeps quorum when the other three are down.
    ko: 나머지 세 노드가 멈춰도 남은 한 노드가 쿼럼을 유지하도록 장치의 알고리즘을 정하세요.
hints:
  - en: >-
      `pcs qdevice` manages the daemon on the host qdevice. `pcs quorum device` manages the settings in the
      cluster.
    ko: qdevice 호스트의 데몬은 `pcs qdevice` 명령으로, 클러스터 쪽 설정은 `pcs quorum device` 명령으로 관리합니다.
    tasks: [1, 2]
  - en: >-
      On qdevice: `pcs qdevice setup model net --enable --start`. On a node: `pcs host auth qdevice`, then `pcs quorum
      device add model net host=qdevice algorithm=ffsplit`. `ffsplit` gives the device one vote, which is enough for a
      split into halves.
    ko: >-
      qdevice에서 `pcs qdevice setup model net --enable --start` 명령을 실행합니다. 그다음 노드 하나에서 `pcs host
      auth qdevice` 명령과 `pcs quorum device add model net host=qdevice algorithm=ffsplit` 명령을 실행합니다.
      `ffsplit`은 장치에 한 표를 주며, 절반씩 나뉘는 경우에는 이것으로 충분합니다.
    tasks: [1, 2]
  - en: >-
      You can change the algorithm only while the cluster is stopped: `pcs cluster stop --all`, `pcs quorum device
      update model algorithm=lms`, `pcs cluster start --all`.
    ko: >-
      알고리즘은 클러스터가 멈춘 상태에서만 바꿀 수 있습니다. `pcs cluster stop --all`, `pcs quorum device
      update model algorithm=lms`, `pcs cluster start --all` 명령을 차례로 실행하세요.
    tasks: [3]
  - en: >-
      `pcs quorum status` shows the votes. `pcs quorum device status` shows the device as a node sees it. `pcs
      qdevice status net --full`, on qdevice, shows the connected nodes.
    ko: >-
      `pcs quorum status` 명령은 투표수를, `pcs quorum device status` 명령은 노드에서 본 장치의 상태를 보여
      줍니다. qdevice에서 `pcs qdevice status net --full` 명령을 실행하면 연결된 노드를 볼 수 있습니다.
    tasks: [2, 3]
notes:
  - text:
      en: >-
        The command `pcs cluster auth` of the slides is called `pcs host auth` since pcs 0.10. For maintenance of the
        host, `pcs qdevice` has the commands `stop`, `start`, `disable`, `enable` and `kill`. `pcs quorum device
        remove` removes the device from the cluster; after that, `pcs qdevice destroy net` also deletes the
        certificates of the daemon.
      ko: >-
        슬라이드의 `pcs cluster auth`는 pcs 0.10부터 `pcs host auth` 명령으로 바뀌었습니다. 호스트를 점검할 때는 `pcs
        qdevice` 명령의 `stop`, `start`, `disable`, `enable`, `kill`을 씁니다. `pcs quorum device remove` 명령은
        클러스터에서 장치를 제거하고, 그 뒤 `pcs qdevice destroy net` 명령은 데몬의 인증서까지 삭제합니다.
needs: [qdevice]
nodes: [node1, node2, node3, node4, qdevice]
start: cluster
prepare:
  - on: qdevice
    run: pcs qdevice destroy net
    unless: test ! -e /etc/corosync/qnetd/nssdb
  - on: node1
    # The lab's own is made for nodes that boot together. After `pcs cluster start --all` a node may take longer, and
    # would be fenced.
    run: crm_attribute --name dc-deadtime --update 20s
  - on: [node1, node2, node3, node4]
    # What `pcs host deauth` does, without the seconds that pcsd needs to start.
    script: scripts/forget_pcsd_hosts.py {qdevice.hostname}
solution:
  - on: qdevice
    run: pcs qdevice setup model net
    unless: test -e /etc/corosync/qnetd/nssdb
    why:
      en: Creates the certificates with which the nodes and the device authenticate each other.
      ko: 노드와 장치가 서로를 인증할 때 쓰는 인증서를 만듭니다.
  - on: qdevice
    run: |
      pcs qdevice enable net
      pcs qdevice start net
    why:
      en: Starts `corosync-qnetd` now, and at every boot. The options `--enable` and `--start` of `setup` do the same.
      ko: >-
        `corosync-qnetd`를 지금 시작하고, 부팅할 때도 시작되게 합니다. `setup`의 `--enable`, `--start` 옵션으로도
        됩니다.
  - on: node4
    run: pcs host auth qdevice -u hacluster -p {password.hacluster}
    why:
      en: pcs gets the certificate of the device from pcsd on qdevice, and needs a token for that.
      ko: pcs는 qdevice의 pcsd에서 장치의 인증서를 받으며, 그러려면 토큰이 필요합니다.
  - on: node4
    run: |
      pcs quorum config
      pcs quorum device add model net host=qdevice algorithm=ffsplit
      pcs quorum config
      pcs quorum status
      pcs quorum device status
    unless: grep -q 'model. net' /etc/corosync/corosync.conf
    timeout: 300
    why:
      en: >-
        The cluster now expects five votes, and quorum requires three: two nodes and the device. `ffsplit` gives the
        vote of the device to one half only.
      ko: >-
        이제 예상 투표수는 5표이고 쿼럼은 3표입니다. 노드 두 대와 장치의 표를 합치면 됩니다. `ffsplit`은 장치의 표를
        한쪽에만 줍니다.
  - on: qdevice
    run: pcs qdevice status net --full
    why:
      en: Shows the nodes that are connected to the device, and the vote that each one has received.
      ko: 장치에 연결된 노드와 각 노드가 받은 표를 보여 줍니다.
  - on: node4
    run: |
      pcs cluster stop --all
      pcs quorum device update model algorithm=lms
      pcs cluster start --all
    until: "pcs quorum status | grep -q 'Total votes: *7'"
    unless: grep -q 'algorithm. lms' /etc/corosync/corosync.conf
    timeout: 300
    settle: true
    why:
      en: >-
        With `lms` (last man standing) the device has three votes, one less than all nodes together. The cluster
        expects seven votes, and one node with the device has four of them. Wait until `pcs quorum status` shows all
        seven.
      ko: >-
        `lms`(last man standing)에서는 장치가 전체 노드보다 하나 적은 3표를 가집니다. 예상 투표수는 7표이고, 노드
        하나와 장치를 합치면 4표입니다. `pcs quorum status` 명령에 7표가 모두 나올 때까지 기다리세요.
checks:
  - id: qnetd
    type: unit
    task: 1
    on: qdevice
    units: [qnetd]
    active: true
    enabled: true
    point:
      en: corosync-qnetd is running on qdevice and starts at boot
      ko: qdevice에서 corosync-qnetd가 실행 중이고 부팅할 때 시작됩니다
    look: labctl exec qdevice -- systemctl status corosync-qnetd
  - id: device
    type: command
    task: 2
    on: [node1, node2, node3, node4]
    requires: [qnetd]
    run: corosync-quorumtool -s
    rc: null
    matches: 'Flags:[^\n]*Qdevice.*A,V[^\n]*\(local\)'
    found:
      en: this node does not get the vote of the device
      ko: 이 노드가 장치의 표를 받지 못합니다
    quote: '^Flags:.*|.*\(local\)'
    point:
      en: Every node gets the vote of the device
      ko: 모든 노드가 장치의 표를 받습니다
    look: labctl exec {node} -- pcs quorum device status
  - id: votes
    type: command
    task: 3
    on: [node1, node2, node3, node4]
    requires: [device]
    run: |
      votes=$(corosync-quorumtool -s | awk '/^Expected votes:/ { print $3 }')
      [ "$votes" ] || problem "corosync is not responding" "corosync가 응답하지 않습니다"
      [ "$votes" = 7 ] ||
        problem "the nodes and the device have $votes votes in total" "노드와 장치의 표를 합하면 $votes표입니다"
    point:
      en: A single node and the device have a majority
      ko: 노드 하나와 장치만으로 과반수가 됩니다
    look: labctl exec {node} -- pcs quorum status
  - id: one-side
    type: quorum
    task: 2
    on: [node1, node2, node3, node4]
    point:
      en: Exactly one part of the cluster has quorum
      ko: 클러스터의 정확히 한쪽만 쿼럼이 있습니다
    look: labctl exec {node} -- corosync-quorumtool -s
  - id: split
    type: again
    task: 2
    on: [node1, node2]
    together: true
    requires: [device]
    run: |
      nft -f - <<'RULES'
      table inet split {
        set others { type ipv4_addr; elements = { {node3.internal}, {node4.internal}, {node3.storage}, {node4.storage} } }
        chain in { type filter hook input priority -10; ip saddr @others drop; }
        chain out { type filter hook output priority -10; ip daddr @others drop; }
      }
      RULES
      for second in {1..40}; do
        corosync-quorumtool -s | grep -q node3 || exit 0
        sleep 1
      done
      problem "corosync still lists node3 after the connection was cut" "연결이 끊겼는데 corosync에 node3이 아직 보입니다"
    # Pacemaker 2.1 waits two minutes for a fencing that a healed split has cut short.
    undo: |
      while crm_mon -1 | grep -q UNCLEAN; do sleep 0.5; done
      nft delete table inet split
    timeout: 180
    checks: [one-side]
    point:
      en: When node1 and node2 lose the connection to node3 and node4, one half keeps quorum
      ko: node1, node2와 node3, node4 사이의 연결이 끊기면 한쪽이 쿼럼을 유지합니다
    look: labctl exec node1 -- pcs quorum device status
  - id: last
    type: again
    task: 3
    on: [node2, node3, node4]
    requires: [votes]
    run: pcs cluster stop --force
    undo: pcs cluster start
    checks: [one-side]
    point:
      en: node1 keeps quorum when it is the only node left
      ko: node1이 혼자 남아도 쿼럼을 유지합니다
    look: labctl exec node1 -- pcs quorum status
  - type: intact
    id: policy  # a stable id
at_start: [qnetd]
also_right:
  - why:
      en: >-
        The device is added with lms from the beginning, by its full name. In a tie it chooses the half with the
        highest node number.
      ko: >-
        처음부터 lms 알고리즘으로 장치를 전체 이름으로 추가했고, 표가 같으면 번호가 가장 높은 노드 쪽을 선택하게
        했습니다.
    steps:
      - on: qdevice
        run: |
          pcs qdevice setup model net
          pcs qdevice enable net
          pcs qdevice start net
      - on: node1
        run: |
          pcs host auth {qdevice.hostname} -u hacluster -p {password.hacluster}
          pcs quorum device add model net host={qdevice.hostname} algorithm=lms tie_breaker=highest
    proofs: true
near_miss:
  - why:
      en: no-quorum-policy was set to ignore, as old guides for two nodes suggest.
      ko: 오래된 2노드용 안내서가 권하는 것처럼 no-quorum-policy를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: policy
    says: no-quorum-policy is ignore
  - why:
      en: The device still uses ffsplit, so a single node and the device have only two of five votes.
      ko: 장치가 아직 ffsplit 알고리즘이어서 노드 하나와 장치를 합쳐도 다섯 표 중 두 표뿐입니다.
    steps:
      - on: qdevice
        run: pcs qdevice setup model net --enable --start
      - on: node4
        run: |
          pcs host auth qdevice -u hacluster -p {password.hacluster}
          pcs quorum device add model net host=qdevice algorithm=ffsplit
    fails: votes
    says: have 5 votes in total
  - why:
      en: The daemon is started, but not enabled.
      ko: 데몬을 시작했지만 부팅할 때 시작되게 하지 않았습니다.
    steps:
      - on: qdevice
        run: pcs qdevice setup model net --start
    fails: qnetd
    says: at boot, not enabled
debrief:
  remember:
    en: >-
      A quorum device breaks the tie when the cluster splits into equal halves. It is not a node and runs no
      resources, and one host can serve many clusters.
    ko: >-
      쿼럼 장치는 클러스터가 똑같이 둘로 나뉘었을 때 결정합니다. 노드가 아니므로 리소스를 실행하지 않으며, 호스트
      하나가 여러 클러스터를 맡을 수 있습니다.
  question:
    en: With `lms` the device has three of seven votes. What happens to the four nodes when the device fails?
    ko: "`lms`에서는 장치가 7표 중 3표를 가집니다. 장치에 장애가 나면 네 노드는 어떻게 될까요?"
  answer:
    en: They keep quorum with four of seven votes. But no node may fail until the device is back.
    ko: 7표 중 4표가 있으므로 쿼럼을 유지합니다. 그러나 장치가 돌아올 때까지 한 노드도 잃으면 안 됩니다.
slide: Quorum device (쿼럼 장치, QDEVICE, QDEVICE COMMAND, LMS/ffsplit Algorithm, QUORUM COMMAND)
links:
  - https://manpages.debian.org/bookworm/corosync-qdevice/corosync-qdevice.8.en.html
  - https://manpages.debian.org/bookworm/pcs/pcs.8.en.html
