id: day1/cluster-lab
place: 80
title:
  en: "Practice: a cluster called cluster-lab"
  ko: "연습: cluster-lab 클러스터 만들기"
minutes: 25
aim:
  en: >-
    Build a cluster from bare nodes once more, this time without step-by-step instructions. Two things are new.
    The cluster must use the internal network and leave the storage network to the disks. And root on node4 must
    reach the members with an SSH key.
  ko: >-
    아무것도 설정하지 않은 노드에서, 단계별 안내 없이 클러스터를 다시 만들어 봅니다. 새로운 점은 두 가지입니다.
    클러스터는 internal 네트워크를 쓰고 storage 네트워크는 디스크용으로 남겨 두어야 합니다. 그리고 node4에서 SSH
    키로 구성원들에 접속할 수 있어야 합니다.
tasks:
  - en: >-
      Create a cluster named `cluster-lab` from node1, node2 and node3, by their full names. Start it so that it has
      quorum, and make it start at boot.
    ko: >-
      node1, node2, node3으로 `cluster-lab`이라는 클러스터를 만드세요. 노드는 전체 이름으로 지정하세요. 클러스터를
      시작해 쿼럼을 갖추고, 부팅할 때도 시작되게 하세요.
  - en: Make corosync use only the internal network (`{subnet.internal}`).
    ko: corosync가 internal 네트워크(`{subnet.internal}`)만 사용하게 하세요.
    builds_on: [1]
  - en: On the three nodes, set the password of `hacluster` to `{password.hacluster}`, and make `pcsd` start at boot.
    ko: 세 노드의 `hacluster` 암호를 `{password.hacluster}`로 설정하고, `pcsd`가 부팅 시 시작되게 하세요.
  - en: >-
      Let root on node4 log in to the three members with an SSH key, by short and by full name. Until the key works,
      use the root password `{password.root}`.
    ko: >-
      node4의 root 사용자가 SSH 키로 세 구성원에 로그인할 수 있게 하세요. 짧은 이름과 전체 이름으로 모두 되어야
      합니다. 키를 설정하기 전에는 root 암호 `{password.root}`를 쓰세요.
hints:
  - en: >-
      The exercises `day1/ssh` and `day1/cluster` show every step: key, password, pcsd, host auth, setup, start,
      enable.
    ko: >-
      모든 단계를 `day1/ssh` 실습과 `day1/cluster` 실습에서 해 봤습니다. 키, 암호, pcsd, host auth, setup, start,
      enable 순서입니다.
  - en: >-
      `pcs cluster setup` also takes an address for each node: `{node1.hostname} addr={node1.internal}
      {node2.hostname} addr={node2.internal}` …
    ko: >-
      `pcs cluster setup` 명령에는 노드마다 주소도 지정할 수 있습니다. 예: `{node1.hostname} addr={node1.internal}
      {node2.hostname} addr={node2.internal}` …
    tasks: [1, 2]
  - en: "`corosync-cfgtool -s` shows the address that corosync uses."
    ko: "`corosync-cfgtool -s` 명령으로 corosync가 사용하는 주소를 확인할 수 있습니다."
    tasks: [2]
  - en: >-
      If you made a mistake in the setup (cluster name, short node names, addresses), run `pcs cluster destroy --all`
      on a member and answer `yes`. The nodes stay authenticated. Then run setup, start and enable again.
    ko: >-
      잘못 만들었다면(클러스터 이름, 짧은 노드 이름, 주소) 구성원 노드에서 `pcs cluster destroy --all` 명령을
      실행하고, 확인을 물으면 `yes`를 입력하세요. 노드 인증은 남아 있으므로 setup, start, enable만 다시 하면 됩니다.
    tasks: [1, 2]
notes:
  - mode: slow
    text:
      en: >-
        Without KVM the virtual machines are emulated and slow: a login or a pcs command takes many seconds, the
        first start of the cluster several minutes. If members keep leaving and rejoining, run `pcs cluster config
        update totem token=10000` on a member.
      ko: >-
        KVM이 없으면 가상 머신을 에뮬레이션하므로 느립니다. 로그인과 pcs 명령에 몇십 초, 클러스터를 처음 시작할 때
        몇 분 걸립니다. 구성원이 자꾸 빠졌다가 다시 들어오면 구성원 노드에서 `pcs cluster config update totem
        token=10000` 명령을 실행하세요.
nodes: [node1, node2, node3, node4]
start: nodes
prepare:
  - on: all
    script: scripts/unprepare-pcsd.sh
  - on: node4
    run: rm -f /root/.ssh/id_* /root/.ssh/known_hosts* /root/.ssh/config
solution:
  - on: node4
    run: ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
    unless: test -s ~/.ssh/id_ed25519
    why:
      en: Creates an SSH key for root on node4.
      ko: node4의 root 사용자에게 키를 만듭니다.
  - on: node4
    run: |
      for node in node1 node2 node3; do
        sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@$node
      done
    why:
      en: Copies the public key to the members.
      ko: 공개 키를 구성원들에 복사합니다.
  - on: node4
    run: |
      for node in node1 node2 node3; do
        echo hacluster:{password.hacluster} | ssh root@$node chpasswd
        ssh root@$node systemctl enable --now {unit.pcsd}
      done
    why:
      en: With the key in place, one loop sets the password and starts pcsd on all members.
      ko: 키가 있으면 반복문 하나로 모든 노드의 암호를 바꾸고 pcsd를 시작할 수 있습니다.
  - on: node1
    run: pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname} {node3.hostname}
    why:
      en: Authenticates the three nodes, so that their pcsd daemons trust each other.
      ko: 세 노드를 인증해서 pcsd끼리 서로 신뢰하게 합니다.
  - on: node1
    run: |
      pcs cluster setup cluster-lab {node1.hostname} addr={node1.internal} \
        {node2.hostname} addr={node2.internal} {node3.hostname} addr={node3.internal}
    unless: "grep -q 'cluster_name: cluster-lab' /etc/corosync/corosync.conf"
    why:
      en: >-
        The addresses decide which network corosync uses. Without them, corosync uses what the names resolve to in
        `/etc/hosts`.
      ko: >-
        주소로 corosync가 쓸 네트워크를 지정합니다. 주소를 주지 않으면 `/etc/hosts`에서 이름이 가리키는 주소를 씁니다.
  - on: node1
    run: pcs cluster start --all --wait={pace.start} && pcs cluster enable --all
    why:
      en: Starts the cluster now, and at every boot.
      ko: 지금 시작하고, 부팅할 때마다 시작되게 합니다.
    timeout: 180
checks:
  - id: login
    type: login
    task: 4
    source: node4
    on: [node1, node2, node3]
    point:
      en: root on node4 can log in to the members with a key
      ko: node4의 root 사용자가 키로 구성원들에 로그인할 수 있습니다
    look: labctl exec node4 -- ssh -v -o BatchMode=yes -o StrictHostKeyChecking=accept-new root@{node} true
  - id: password
    type: password
    task: 3
    on: [node1, node2, node3]
    user: hacluster
    password: "{password.hacluster}"
    point:
      en: hacluster has the password given in the task
      ko: hacluster의 암호가 과제에 적힌 것과 같습니다
    look: labctl exec {node} -- passwd -S hacluster
  - id: cluster
    type: cluster
    task: 1
    name: cluster-lab
    members: [node1, node2, node3]
    point:
      en: cluster-lab consists of node1, node2 and node3, all online, with quorum and one DC
      ko: cluster-lab 클러스터의 node1, node2, node3이 모두 online이고, 쿼럼이 있으며 DC가 하나입니다
    look: labctl exec node1 -- pcs status
  - id: network
    type: links
    task: 2
    on: [node1, node2, node3]
    networks: [internal]
    point:
      en: corosync uses only the internal network
      ko: corosync가 internal 네트워크만 사용합니다
    look: labctl exec {node} -- corosync-cfgtool -s
  - id: boot
    type: unit
    task: 1
    on: [node1, node2, node3]
    units: [corosync, pacemaker]
    enabled: true
    point:
      en: The cluster starts at boot
      ko: 부팅 시 클러스터가 시작됩니다
    look: labctl exec {node} -- systemctl is-enabled corosync pacemaker
  - id: pcsd
    type: unit
    task: 3
    on: [node1, node2, node3]
    units: [pcsd]
    enabled: true
    point:
      en: pcsd starts at boot
      ko: 부팅 시 pcsd가 시작됩니다
    look: labctl exec {node} -- systemctl status pcsd
  - id: reboot
    type: again
    task: 1
    on: node2
    reboot: true
    checks: [cluster, network]
    requires: [boot, pcsd]
    point:
      en: node2 rejoins the cluster after a reboot
      ko: node2가 재부팅 후 다시 클러스터에 들어옵니다
    look: labctl logs node2 --unit pacemaker
  - type: intact
    id: policy  # a stable id
    requires: [cluster]
    strict: true
at_start: [login, password, cluster, network, boot, pcsd]
also_right:
  - why:
      en: "No addresses in the setup: the names in `/etc/hosts` lead to the internal network. The key is of type RSA."
      ko: 주소를 지정하지 않고 internal 네트워크를 가리키는 `/etc/hosts`에 맡겼으며, RSA 키를 사용했습니다.
    steps:
      - on: [node1, node2, node3]
        run: echo hacluster:{password.hacluster} | chpasswd && systemctl enable --now {unit.pcsd}
      - on: node4
        run: |
          ssh-keygen -q -t rsa -N '' -f ~/.ssh/id_rsa
          for i in 1 2 3; do sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@node$i; done
      - on: node2
        run: |
          pcs host auth {node1.hostname} {node2.hostname} {node3.hostname} -u hacluster -p {password.hacluster}
          pcs cluster setup cluster-lab {node1.hostname} {node2.hostname} {node3.hostname} --start --enable --wait={pace.start}
        timeout: 240
near_miss:
  - why:
      en: "`no-quorum-policy` was set to ignore, as old guides for two nodes suggest."
      ko: 오래된 2노드용 안내서가 권하는 것처럼 `no-quorum-policy`를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: policy
    says: no-quorum-policy is ignore
  - why:
      en: The cluster is set up with the addresses of the storage network.
      ko: storage 네트워크의 주소로 클러스터를 만들었습니다.
    after: solution
    steps:
      - {on: node1, run: pcs cluster destroy --all}
      - on: node1
        run: |
          pcs cluster setup cluster-lab {node1.hostname} addr={node1.storage} \
            {node2.hostname} addr={node2.storage} {node3.hostname} addr={node3.storage}
          pcs cluster start --all --wait={pace.start} && pcs cluster enable --all
        timeout: 180
    fails: network
    says: "corosync's link 0 is 192.168.100.110, not 192.168.90.110"
debrief:
  remember:
    en: >-
      `corosync-cfgtool -s` shows the addresses that corosync really uses. The names in the configuration do not
      show them.
    ko: >-
      corosync가 실제로 사용하는 주소는 `corosync-cfgtool -s` 명령으로 확인합니다. 설정에 적힌 이름만으로는 알 수
      없습니다.
  question:
    en: Would it be wrong to give corosync the storage network as a second link?
    ko: storage 네트워크를 corosync의 두 번째 링크로 추가하면 잘못일까요?
  answer:
    en: >-
      No. A second link keeps the cluster together when the first one fails. But use the storage network only as a
      backup: heavy disk traffic delays corosync's messages, and a message that arrives too late counts as lost.
    ko: >-
      아닙니다. 두 번째 링크가 있으면 첫 번째 링크가 끊겨도 클러스터가 유지됩니다. 다만 storage 네트워크는
      예비로만 쓰세요. 디스크 통신이 많으면 corosync 메시지가 늦어지고, 너무 늦은 메시지는 손실된 것으로
      처리됩니다.
slide: Practice after the first cluster, cluster-lab (연습문제, cluster-lab)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Clusters_from_Scratch/html/cluster-setup.html
  - https://github.com/corosync/corosync/blob/main/man/corosync.conf.5
