id: day2/pcs-lab
place: 60
title:
  en: "Practice: the cluster pcs-lab and its shared disks"
  ko: "연습: pcs-lab 클러스터와 공유 디스크"
minutes: 30
aim:
  en: >-
    Set up a cluster and its storage from bare nodes, without step-by-step instructions. Give the disks meaningful
    names, so that you find the right one later for a file system, for NFS or for GFS2.
  ko: >-
    아무것도 설정하지 않은 노드에서, 단계별 안내 없이 클러스터와 스토리지를 함께 구성합니다. 디스크에 알아보기
    쉬운 이름을 붙이면 나중에 파일 시스템, NFS, GFS2에 쓸 디스크를 쉽게 찾을 수 있습니다.
tasks:
  - en: >-
      Create a cluster named `pcs-lab` from node1, node3 and node4, by their full names. Start it so that it has
      quorum, and make it start at boot.
    ko: >-
      node1, node3, node4로 `pcs-lab`이라는 클러스터를 만드세요. 노드는 전체 이름으로 지정하세요. 클러스터를 시작해
      쿼럼을 갖추고, 부팅할 때도 시작되게 하세요.
  - en: >-
      On node4, create the target `{target.name}` with three disks of 2 GiB each: `file-block`, `nfs-block` and
      `gfs2-block`. Store them as `file-block.raw`, `nfs-block.raw` and `gfs2-block.raw` in `/var/lib/iscsi_disks`.
      Save the configuration of the target, and make its service start at boot.
    ko: >-
      node4에 `{target.name}` 타깃을 만들고 2GiB 디스크 `file-block`, `nfs-block`, `gfs2-block`을 제공하세요. 파일은
      `/var/lib/iscsi_disks`의 `file-block.raw`, `nfs-block.raw`, `gfs2-block.raw`입니다. 타깃의 설정을 저장하고, 타깃
      서비스가 부팅할 때 시작되게 하세요.
  - en: >-
      Let only the three members of the cluster log in to the target. Log each of them in at `{node4.storage}`, so
      that it has the three disks, and make it log in automatically at boot.
    ko: >-
      클러스터의 세 구성원만 타깃에 로그인할 수 있게 하세요. 각 구성원에서 `{node4.storage}`에 로그인해 디스크 세 개를
      연결하고, 부팅할 때 자동으로 로그인하게 하세요.
    builds_on: [2]
hints:
  - en: >-
      Earlier exercises have shown every step: `cluster` (`host auth`, `setup`, `start`, `enable`), `iscsi-target` and
      `iscsi-initiator`.
    ko: >-
      모든 단계를 앞의 실습에서 해 봤습니다. `cluster`(`host auth`, `setup`, `start`, `enable`), `iscsi-target`,
      `iscsi-initiator`를 참고하세요.
  - en: >-
      `mkdir -p /var/lib/iscsi_disks`, then `targetcli backstores/fileio create file-block
      /var/lib/iscsi_disks/file-block.raw 2G`. Enable the service with `systemctl enable --now target`; in Debian's
      virtual machines it is called `rtslib-fb-targetctl`. The nodes already have the right initiator names.
    ko: >-
      `mkdir -p /var/lib/iscsi_disks`, `targetcli backstores/fileio create file-block
      /var/lib/iscsi_disks/file-block.raw 2G` 명령을 차례로 실행합니다. 서비스는 `systemctl enable --now target`
      명령으로 enable합니다. Debian 가상 머신에서는 서비스 이름이 `rtslib-fb-targetctl`입니다. 노드의 이니시에이터
      이름은 이미 맞게 설정되어 있습니다.
    tasks: [2]
  - en: >-
      `pcs host auth -u hacluster -p {password.hacluster}` and `pcs cluster setup pcs-lab`, both followed by
      `{node1.hostname} {node3.hostname} {node4.hostname}`. Then `pcs cluster start --all` and `pcs cluster enable
      --all`. node2 is not a member. If you made a mistake in the setup, run `pcs cluster destroy --all` on a member
      and set up again.
    ko: >-
      `pcs host auth -u hacluster -p {password.hacluster}` 명령과 `pcs cluster setup pcs-lab` 명령 뒤에 각각
      `{node1.hostname} {node3.hostname} {node4.hostname}`을 적어 실행합니다. 그다음 `pcs cluster start --all` 명령과
      `pcs cluster enable --all` 명령을 실행합니다. node2는 구성원이 아닙니다. 잘못 만들었다면 구성원 노드에서 `pcs
      cluster destroy --all` 명령으로 지우고 다시 만드세요.
    tasks: [1]
notes:
  - mode: container
    text:
      en: If the host's kernel has no iSCSI, the target and the sessions run in user space. The commands are the same.
      ko: 호스트 커널에 iSCSI가 없으면 타깃과 세션이 사용자 공간에서 실행됩니다. 명령은 같습니다.
  - mode: slow
    text:
      en: >-
        Without KVM the virtual machines are emulated and slow: a pcs command takes many seconds, the first start
        of the cluster several minutes. If members keep leaving and rejoining, run `pcs cluster config update
        totem token=10000` on a member.
      ko: >-
        KVM이 없으면 가상 머신을 에뮬레이션하므로 느립니다. pcs 명령 하나에 몇십 초, 클러스터를 처음 시작할 때 몇
        분 걸립니다. 구성원이 자꾸 빠졌다가 다시 들어오면 구성원 노드에서 `pcs cluster config update totem
        token=10000` 명령을 실행하세요.
  - text:
      en: >-
        To save a machine, node4 is both the target and a member of the cluster. In production, the storage must
        keep working when any member fails.
      ko: >-
        서버를 아끼려고 node4가 타깃과 구성원을 겸합니다. 실제 환경에서는 어느 구성원이 멈춰도 스토리지는 계속
        동작해야 합니다.
needs: [block]
nodes: [node1, node3, node4]
start: nodes
prepare:
  - on: node4
    run: |
      if [ "$(systemctl is-enabled {unit.target} 2>/dev/null)" = enabled ]; then systemctl disable --now {unit.target}; fi
solution:
  - on: node4
    run: systemctl enable --now {unit.target}
    why:
      en: Enables the service that restores the saved target at boot.
      ko: 부팅할 때 저장된 타깃을 복원하는 서비스를 enable합니다.
  - on: node4
    run: |
      mkdir -p /var/lib/iscsi_disks
      targetcli iscsi/ create {target.name}
      for disk in file-block nfs-block gfs2-block; do
        targetcli backstores/fileio create $disk /var/lib/iscsi_disks/$disk.raw 2G
        targetcli iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/$disk
      done
      for name in {node1.initiator} {node3.initiator} {node4.initiator}; do
        targetcli iscsi/{target.name}/tpg1/acls/ create $name
      done
    unless: targetcli ls iscsi/{target.name}/tpg1/acls | grep -q {node4.initiator}
    why:
      en: Creates the target with its three disks and an ACL for each member.
      ko: 디스크 세 개와 구성원마다 하나씩의 ACL을 가진 타깃을 만듭니다.
  - on: node4
    run: targetcli saveconfig
    why:
      en: Saves the configuration for the next start.
      ko: 다음에 시작할 때를 위해 저장합니다.
  - on: all
    run: |
      iscsiadm -m discovery -t sendtargets -p {node4.storage}
      iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v automatic
      iscsiadm -m node -T {target.name} -p {node4.storage} --login
    unless: iscsiadm -m session | grep -q {node4.storage}
    why:
      en: Each member discovers the target, logs in, and will log in again at every boot.
      ko: 각 구성원이 타깃을 찾아 로그인하고, 부팅할 때도 로그인하도록 설정합니다.
  - on: node1
    run: |
      pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node3.hostname} {node4.hostname}
      pcs cluster setup pcs-lab {node1.hostname} {node3.hostname} {node4.hostname}
    unless: "grep -q 'cluster_name: pcs-lab' /etc/corosync/corosync.conf"
    why:
      en: Creates the configuration and copies it to the three members.
      ko: 설정을 만들어 세 구성원에 배포합니다.
    timeout: 240
  - on: node1
    run: |
      pcs cluster start --all --wait={pace.start}
      pcs cluster enable --all
    unless: test "$(crm_node -p | wc -w)" = 3 && systemctl is-enabled -q pacemaker
    why:
      en: Starts the cluster now, and at every boot.
      ko: 클러스터를 지금 시작하고, 부팅할 때마다 시작되게 합니다.
    timeout: 180
checks:
  - id: cluster
    type: cluster
    task: 1
    name: pcs-lab
    members: [node1, node3, node4]
    point:
      en: pcs-lab consists of node1, node3 and node4, all online, with quorum and one DC
      ko: pcs-lab 클러스터의 node1, node3, node4가 모두 online이고, 쿼럼이 있으며 DC가 하나입니다
    look: labctl exec node1 -- pcs status
  - id: boot
    type: unit
    task: 1
    units: [corosync, pacemaker]
    enabled: true
    point:
      en: The cluster starts at boot
      ko: 부팅 시 클러스터가 시작됩니다
    look: labctl exec node1 -- pcs status
  - id: target
    type: command
    task: 2
    on: node4
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-backstores.sh}
      {include:scripts/pcs-lab-check-disks.sh}
      luns=$(for disk in file-block nfs-block gfs2-block; do echo $disk=$directory/$disk.raw; done)
      python3 - {target.name} --only-luns $luns <<'END' || exit
      {include:scripts/saved_target.py}
      END
      for unit in target {unit.target}; do systemctl is-enabled $unit 2>/dev/null; done | grep -qx enabled ||
        problem "the service of the target does not start at boot" "부팅 시 타깃 서비스가 시작되지 않습니다"
    point:
      en: The target has the three disks, its configuration is saved, and it starts at boot
      ko: 타깃에 디스크 세 개가 있고, 설정이 저장되어 있으며, 부팅할 때 시작됩니다
    look: labctl exec node4 -- sh -c 'ls -l /var/lib/iscsi_disks; targetcli ls; grep storage_object /etc/*target/saveconfig.json; systemctl list-unit-files target.service {unit.target}'
  - id: guests
    type: command
    task: 3
    on: node4
    run: |
      {include:scripts/report.sh}
      acls=$(targetcli ls iscsi/{target.name}/tpg1/acls 1 | grep -o 'o- iqn[^ ]*' | cut -c 4- | sort)
      [ "$acls" = "$(printf '%s\n' {node1.initiator} {node3.initiator} {node4.initiator})" ] ||
        report "the ACLs of the target are" "타깃의 ACL" "$acls"
      given=$(targetcli iscsi/{target.name}/tpg1 get attribute generate_node_acls)
      [[ $given = *generate_node_acls=0* ]] || report "the target has" "타깃의 속성" "$given"
    requires: [target]
    point:
      en: Only the members can log in to the target
      ko: 구성원만 타깃에 로그인할 수 있습니다
    look: labctl exec node4 -- targetcli ls iscsi
  - id: saved
    type: command
    task: 3
    on: node4
    script: scripts/saved_target.py {target.name} --acls {node1.initiator} {node3.initiator} {node4.initiator}
      --only-acls --attribute generate_node_acls=0
    requires: [guests]
    point:
      en: After the next start of the target, still only the members can log in
      ko: 타깃이 다시 시작된 뒤에도 구성원만 로그인할 수 있습니다
    look: labctl exec node4 -- sh -c 'grep node_wwn /etc/*target/saveconfig.json'
  - id: disks
    type: command
    task: 3
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      [ "$(iscsiadm -m session | grep -o -w -F {node4.storage}:3260)" = {node4.storage}:3260 ] || report_sessions
      sizes=$(disk_sizes)
      [ "$(xargs <<<"$sizes")" = "2147483648 2147483648 2147483648" ] || report_sizes "$sizes"
    point:
      en: The member has the three disks
      ko: 구성원에 디스크 세 개가 있습니다
    look: labctl exec {node} -- iscsiadm -m session -P 3
  - id: login
    type: command
    task: 3
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      require_automatic {node4.storage}
      unit={unit.iscsi_login}
      state=$(systemctl is-enabled $unit) ||
        problem "$unit is ${state:-not installed}" "$unit 서비스의 상태: ${state:-설치되지 않음}"
    point:
      en: The member logs in at boot
      ko: 구성원이 부팅할 때 로그인합니다
    look: labctl exec {node} -- iscsiadm -m node -o show
  - id: reboot
    type: again
    task: 3
    on: [node1, node3]
    reboot: true
    checks: [cluster, disks]
    requires: [boot, guests, login]
    point:
      en: After a reboot, node1 and node3 are in the cluster again and have their disks
      ko: node1과 node3을 재부팅하면 다시 클러스터에 들어오고 디스크가 연결됩니다
    look: labctl exec node1 -- systemctl --failed
  - type: intact
    id: policy  # a stable id
    requires: [cluster]
    strict: true
at_start: [cluster, boot, target, disks, login]
also_right:
  - why:
      en: The cluster is created first, from node4 with one command; the target is created in one targetcli session.
      ko: 클러스터를 먼저 node4에서 한 명령으로 만들고, 타깃은 targetcli 세션 하나에서 만들었습니다.
    steps:
      - on: node4
        script: scripts/pcs-lab-alternative.sh
        timeout: 300
      - on: all
        run: |
          iscsiadm -m discovery -t sendtargets -p {node4.storage}
          iscsiadm -m node -o update -n node.startup -v automatic
          iscsiadm -m node --login
near_miss:
  - why:
      en: Every node of the lab has an ACL, including node2, which is not a member.
      ko: 구성원이 아닌 node2까지 모든 노드에 ACL을 만들었습니다.
    after: solution
    steps:
      - {on: node4, run: "targetcli iscsi/{target.name}/tpg1/acls/ create {node2.initiator}"}
    fails: guests
    says: node2.init
  - why:
      en: The extra ACL was saved, and then deleted only from the running target.
      ko: 불필요한 ACL을 저장한 뒤, 실행 중인 타깃에서만 지웠습니다.
    after: solution
    steps:
      - on: node4
        run: |
          targetcli iscsi/{target.name}/tpg1/acls/ create {node2.initiator} || true
          targetcli saveconfig
          targetcli iscsi/{target.name}/tpg1/acls/ delete {node2.initiator}
    fails: saved
    says: node2.init
  - why:
      en: no-quorum-policy was set to ignore, as old guides for two nodes suggest.
      ko: 오래된 2노드용 안내서가 권하는 것처럼 no-quorum-policy를 ignore로 설정했습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name no-quorum-policy --update ignore}
    fails: policy
    says: no-quorum-policy is ignore
debrief:
  remember:
    en: >-
      A name such as `/dev/sdb` can mean another disk after the next boot. The links in `/dev/disk/by-id` always lead
      to the same disk.
    ko: >-
      `/dev/sdb` 같은 이름은 재부팅하면 다른 디스크를 가리킬 수 있습니다. `/dev/disk/by-id`의 링크는 항상 같은
      디스크를 가리킵니다.
  question:
    en: node2 is not a member of the cluster, but the target accepts it. What can go wrong?
    ko: node2는 클러스터의 구성원이 아닌데 타깃이 받아들입니다. 무슨 문제가 생길 수 있을까요?
  answer:
    en: It can write to a disk that a member has mounted. The cluster does not know about it and cannot fence it.
    ko: 구성원이 마운트한 디스크에 node2가 쓸 수 있습니다. 클러스터는 이를 알지 못하고 node2를 펜싱할 수도 없습니다.
slide: Practice, the cluster pcs-lab (연습문제, pcs-lab)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Clusters_from_Scratch/html/cluster-setup.html
  - https://github.com/open-iscsi/open-iscsi/blob/master/doc/iscsiadm.8.template
