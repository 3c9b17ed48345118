id: day1/cluster
place: 70
title:
  en: A cluster of three nodes
  ko: 세 노드로 클러스터 만들기
minutes: 20
path: 40
aim:
  en: >-
    pcs is the command that sets up and controls a cluster. It talks to the daemon pcsd on each node (TCP port 2224)
    and signs in once, as the user `hacluster`. A cluster of three nodes can lose one: the other two are still the
    majority, so they keep quorum.
  ko: >-
    pcs는 클러스터를 구성하고 관리하는 명령입니다. 각 노드의 pcsd 데몬(TCP 포트 2224)과 통신하며, `hacluster` 사용자로
    한 번 인증합니다. 노드가 세 개면 하나를 잃어도 나머지 둘이 과반수이므로 쿼럼을 유지합니다.
worked_example: cluster-setup
tasks:
  - en: >-
      On node1, node2 and node3, set the password of the existing system user `hacluster` to `{password.hacluster}`;
      the nodes are authenticated with it. On the same nodes, start the service `pcsd` and enable it, so that it also
      starts at boot.
    ko: >-
      node1, node2, node3에서 시스템 사용자 `hacluster`의 암호를 `{password.hacluster}`로 설정하세요. 이 사용자는 이미
      있으며, pcs가 노드를 인증할 때 씁니다. 세 노드에서 `pcsd` 서비스를 시작하고, 부팅할 때도 시작되도록
      활성화하세요.
  - en: >-
      Authenticate the three nodes to each other in pcs, as `hacluster` and by their full names (`{node1.hostname}`
      and so on). Do this on one node only: the cluster setup copies the tokens to the others.
    ko: >-
      pcs에서 세 노드를 서로 인증하세요. 사용자는 `hacluster`이고, 노드는 전체 이름(`{node1.hostname}` 등)으로
      지정하세요. 한 노드에서만 하면 됩니다. 클러스터를 만들 때 다른 노드에도 복사됩니다.
    builds_on: [1]
  - en: >-
      Create a cluster named `{cluster.name}` from node1, node2 and node3, by their full names, and start it on all
      three. It must have quorum.
    ko: >-
      node1, node2, node3으로 `{cluster.name}`이라는 클러스터를 만들고 세 노드에서 모두 시작하세요. 노드는 전체
      이름으로 지정하세요. 쿼럼이 있어야 합니다.
    builds_on: [1]  # not 2, whose check passes only once the setup has copied the tokens
  - en: Make the cluster start automatically on each node after a reboot.
    ko: 노드를 재부팅하면 그 노드에서 클러스터가 자동으로 시작되게 하세요.
    builds_on: [3]
hints:
  - en: >-
      The order is: password, pcsd, `pcs host auth`, `pcs cluster setup`, `pcs cluster start`, `pcs cluster
      enable`.
    ko: >-
      다음 순서로 합니다. 암호, pcsd, `pcs host auth`, `pcs cluster setup`, `pcs cluster start`, `pcs cluster
      enable` 명령입니다.
  - en: >-
      On each of the three nodes: `passwd hacluster`, then `systemctl enable --now {unit.pcsd}`. Without pcsd, pcs
      reports "Unable to communicate".
    ko: >-
      세 노드에서 각각 `passwd hacluster` 명령과 `systemctl enable --now {unit.pcsd}` 명령을 실행하세요. pcsd가 꺼져
      있으면 pcs가 "Unable to communicate" 오류를 냅니다.
    tasks: [1]
  - en: >-
      On one of the three nodes: `pcs host auth -u hacluster -p {password.hacluster}`, followed by the three full
      names.
    ko: >-
      세 노드 중 하나에서 `pcs host auth -u hacluster -p {password.hacluster}` 명령 뒤에 전체 이름 세 개를 적어
      실행합니다.
    tasks: [2]
  - en: >-
      `pcs cluster setup {cluster.name}`, followed by the three names. Then `pcs cluster start --all` and `pcs
      cluster enable --all`.
    ko: >-
      `pcs cluster setup {cluster.name}` 명령 뒤에 세 이름을 적어 실행하고, `pcs cluster start
      --all` 명령과 `pcs cluster enable --all` 명령을 차례로 실행합니다.
    tasks: [3, 4]
  - en: >-
      If you made a mistake in the setup (cluster name, short node names, addresses), run `pcs cluster destroy --all`
      on a member and answer `yes`. The nodes stay authenticated. Then run setup, start and enable again.
    ko: >-
      잘못 만들었다면(클러스터 이름, 짧은 노드 이름, 주소) 구성원 노드에서 `pcs cluster destroy --all` 명령을
      실행하고, 확인을 물으면 `yes`를 입력하세요. 노드 인증은 남아 있으므로 setup, start, enable만 다시 하면 됩니다.
    tasks: [3]
notes:
  - text:
      en: >-
        The cluster has no fencing yet (Day 2), so it does not run resources. The first start takes about half a
        minute, because Pacemaker waits for more nodes to join.
      ko: >-
        아직 펜싱이 없으므로(2일차) 리소스는 실행되지 않습니다. 처음 시작할 때는 Pacemaker가 다른 노드를 기다리기
        때문에 30초쯤 걸립니다.
  - mode: slow
    text:
      en: >-
        Without KVM the virtual machines are emulated and slow: a pcs command takes many seconds, the first start of
        the cluster several minutes, a reboot a minute or more. If members keep leaving and rejoining, corosync's
        timeout is too short for these machines: run `pcs cluster config update totem token=10000` on a member, or add
        `totem token=10000` at the end of `pcs cluster setup`.
      ko: >-
        KVM이 없으면 가상 머신을 에뮬레이션하므로 느립니다. pcs 명령 하나에 몇십 초, 클러스터를 처음 시작할 때 몇 분,
        재부팅에 1분 이상 걸립니다. 구성원이 자꾸 빠졌다가 다시 들어오면 corosync의 제한 시간이 이 환경에 너무 짧은
        것입니다. 구성원 노드에서 `pcs cluster config update totem token=10000` 명령을 실행하거나, `pcs cluster setup`
        명령 끝에 `totem token=10000`을 붙이세요.
nodes: [node1, node2, node3]
start: nodes
prepare:
  - on: all
    script: scripts/unprepare-pcsd.sh
solution:
  - on: all
    run: echo hacluster:{password.hacluster} | chpasswd
    why:
      en: pcs signs in as `hacluster`. `chpasswd` works on every distribution; `passwd --stdin` works only on some.
      ko: pcs는 `hacluster`로 인증합니다. `chpasswd`는 모든 배포판에서 되지만 `passwd --stdin`은 그렇지 않습니다.
  - on: all
    run: systemctl enable --now {unit.pcsd}
    why:
      en: pcsd listens on TCP port 2224 and carries out what pcs asks for.
      ko: pcsd는 각 노드의 TCP 2224에서 기다리며 pcs의 요청을 처리합니다.
  - on: node1
    run: pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname} {node3.hostname}
    why:
      en: Signs in once. From then on the nodes talk to each other with tokens, stored in `/var/lib/pcsd`.
      ko: 한 번만 인증합니다. 그 뒤에는 `/var/lib/pcsd`에 저장된 토큰으로 노드끼리 통신합니다.
  - on: node1
    run: pcs cluster setup {cluster.name} {node1.hostname} {node2.hostname} {node3.hostname}
    unless: grep -q 'cluster_name:.*{cluster.name}' /etc/corosync/corosync.conf
    why:
      en: Creates `corosync.conf` and the keys, and copies them to all three nodes.
      ko: "`corosync.conf`와 키를 만들어 세 노드에 배포합니다."
  - on: node1
    run: pcs cluster start --all --wait={pace.start}
    why:
      en: Starts corosync and pacemaker on all members. `--all` works only on a node that is itself a member.
      ko: 모든 구성원에서 corosync와 pacemaker를 시작합니다. `--all`은 구성원인 노드에서만 동작합니다.
    timeout: 180
  - on: node1
    run: pcs cluster enable --all
    why:
      en: Without this, the cluster does not start at the next boot.
      ko: 이 명령을 실행하지 않으면 다음 부팅 때 클러스터가 시작되지 않습니다.
checks:
  - id: password
    type: password
    task: 1
    user: hacluster
    password: "{password.hacluster}"
    point:
      en: hacluster has the password given in the task
      ko: hacluster의 암호가 과제에 적힌 것과 같습니다
    look: "labctl exec {node} -- passwd -S hacluster"
  - id: pcsd
    type: unit
    task: 1
    units: [pcsd]
    active: true
    enabled: true
    point:
      en: pcsd is running and starts at boot
      ko: pcsd가 실행 중이고 부팅 시 시작됩니다
    look: "labctl exec {node} -- systemctl status pcsd"
  - id: auth
    type: pcs_hosts
    task: 2
    hosts: [node1, node2, node3]
    point:
      en: pcs on each member is authenticated to all members
      ko: 각 구성원의 pcs가 모든 구성원에 인증되어 있습니다
    look: "labctl exec {node} -- pcs pcsd status {node1.hostname} {node2.hostname} {node3.hostname}"
  - id: cluster
    type: cluster
    task: 3
    name: "{cluster.name}"
    members: [node1, node2, node3]
    point:
      en: node1, node2 and node3 form one cluster, all online, with quorum and one DC
      ko: node1, node2, node3이 한 클러스터에서 모두 online이고, 쿼럼이 있으며 DC가 하나입니다
    look: "labctl exec node1 -- pcs status"
  - id: boot
    type: unit
    task: 4
    units: [corosync, pacemaker]
    enabled: true
    point:
      en: The cluster starts at boot
      ko: 부팅 시 클러스터가 시작됩니다
    look: "labctl exec {node} -- systemctl is-enabled corosync pacemaker"
  - id: reboot
    type: again
    task: 4
    on: node3
    reboot: true
    checks: [cluster]
    requires: [boot, pcsd]
    point:
      en: node3 rejoins the cluster after a reboot
      ko: node3이 재부팅 후 다시 클러스터에 들어옵니다
    look: "labctl logs node3 --unit pacemaker"
  - type: intact
    id: policy  # a stable id
    requires: [cluster]
    strict: true
at_start: [password, pcsd, auth, cluster, boot]
also_right:
  - why:
      en: One command sets up, starts and enables the cluster, on another node and with the nodes in another order.
      ko: 다른 노드에서 노드 순서를 바꾸어, 명령 하나로 만들고 시작하고 enable까지 했습니다.
    steps:
      - on: all
        run: echo hacluster:{password.hacluster} | chpasswd && systemctl enable --now {unit.pcsd}
      - on: node3
        run: |
          pcs host auth {node3.hostname} addr={node3.internal} {node1.hostname} {node2.hostname} -u hacluster -p {password.hacluster}
          pcs cluster setup {cluster.name} {node3.hostname} {node1.hostname} {node2.hostname} --start --enable --wait={pace.start}
        timeout: 240
near_miss:
  - why:
      en: The cluster is started but not enabled, so it does not start at the next boot.
      ko: 클러스터를 시작했지만 enable하지 않아서 다음 부팅 때 시작되지 않습니다.
    after: solution
    steps:
      - {on: node1, run: pcs cluster disable --all}
    fails: boot
    says: corosync is disabled at boot, not enabled
  - why:
      en: "`no-quorum-policy` was set to ignore, as old guides for two nodes suggest."
      ko: 오래된 2노드용 안내서가 권하는 것처럼 `no-quorum-policy`를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: policy
    says: no-quorum-policy is ignore
debrief:
  remember:
    en: >-
      Quorum is more than half of all votes. Three nodes can lose one, because two votes of three are enough. Two
      nodes cannot lose any.
    ko: >-
      쿼럼은 전체 투표수의 과반입니다. 세 노드라면 3표 중 2표면 되므로 하나를 잃어도 됩니다. 두 노드라면 하나만
      잃어도 쿼럼을 잃습니다.
  question:
    en: You shut down two of the three nodes, one after the other. What does the last node do with its services?
    ko: 세 노드 중 두 노드를 차례로 종료했습니다. 남은 노드는 서비스를 어떻게 할까요?
  answer:
    en: >-
      It stops them. It has only one vote of three, so it has no quorum, and it cannot be sure that the other
      nodes are really off.
    ko: 서비스를 중지합니다. 3표 중 1표뿐이라 쿼럼이 없고, 다른 노드가 정말 꺼졌는지 알 수 없기 때문입니다.
slide: PACEMAKER, pcs host auth, pcs cluster setup, start, enable (클러스터 구성)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Clusters_from_Scratch/html/cluster-setup.html
  - https://github.com/ClusterLabs/pcs
