id: day3/gfs2
place: 100
title:
  en: One file system, mounted on all nodes (GFS2)
  ko: 모든 노드에 마운트하는 파일 시스템 (GFS2)
minutes: 45
aim:
  en: >-
    If two nodes mount the same XFS or ext4 at the same time, the data is lost. GFS2 is made for this. It asks the
    distributed lock manager (DLM) before it changes a block, and it has a journal for each node. When a node
    fails, the others wait until it is fenced, replay its journal, and continue.
  ko: >-
    XFS나 ext4를 두 노드에서 동시에 마운트하면 데이터를 잃습니다. GFS2는 동시에 마운트할 수 있는 파일
    시스템입니다. 블록을 바꾸기 전에 분산 잠금 관리자(DLM)에 묻고, 노드마다 저널을 하나씩 둡니다. 한 노드에 장애가
    나면 나머지 노드는 그 노드가 펜싱될 때까지 기다렸다가 저널을 재생하고 계속합니다.
tasks:
  - en: >-
      Run DLM and lvmlockd on all nodes, as a cloned group named locking; do not let systemd start them. Configure
      the cluster to keep its running resources and start no new ones without quorum (freeze).
    ko: >-
      모든 노드에서 DLM과 lvmlockd가 실행되게 하세요. locking 그룹의 클론으로 만들고, systemd가 시작하게 하지는
      마세요. 쿼럼이 없으면 클러스터가 실행 중인 리소스를 유지하고 새로 시작하지 않도록(freeze) 설정하세요.
  - en: Create a shared volume group vg_gfs2 on the disk {disk.sdd}, with a volume lv_gfs2 of 1 GiB.
    ko: "{disk.sdd} 디스크에 공유 볼륨 그룹 vg_gfs2를 만들고, 그 안에 1GiB 볼륨 lv_gfs2를 만드세요."
  - en: Create a GFS2 file system on this volume, with a journal for every node and the lock table {cluster.name}:gfs2disk.
    ko: 이 볼륨에 GFS2 파일 시스템을 만드세요. 저널은 노드마다 하나씩 있어야 하고, 잠금 테이블은 {cluster.name}:gfs2disk입니다.
  - en: >-
      Make the cluster mount the file system at /gfs2-share on all nodes, with a cloned group named shared_vg. From
      every node, create a file there: use the full host name of the node as its name and as its content.
    ko: >-
      클러스터가 shared_vg 그룹의 클론으로 모든 노드의 /gfs2-share에 파일 시스템을 마운트하게 하세요. 노드마다
      거기에 파일을 하나씩 만드세요. 파일의 이름과 내용은 그 노드의 전체 호스트 이름입니다.
hints:
  - en: >-
      First the locks: create ocf:pacemaker:controld and ocf:heartbeat:lvmlockd in one group, and clone the group.
      Then ocf:heartbeat:LVM-activate in shared mode (vg_access_mode=lvmlockd activation_mode=shared), in a second
      cloned group.
    ko: >-
      먼저 잠금입니다. ocf:pacemaker:controld와 ocf:heartbeat:lvmlockd를 한 그룹에 만들고 그룹을 클론으로
      만듭니다. 그다음 두 번째 클론 그룹에 ocf:heartbeat:LVM-activate를 공유
      모드(vg_access_mode=lvmlockd activation_mode=shared)로 만듭니다.
    tasks: [1, 4]
  - en: >-
      `mkfs.gfs2 -j 4 -p lock_dlm -t CLUSTER:NAME DEVICE`. The part before the colon must be the name of the
      cluster; otherwise no node can mount the file system.
    ko: >-
      `mkfs.gfs2 -j 4 -p lock_dlm -t 클러스터:이름 장치` 명령으로 만듭니다. 콜론 앞은 클러스터 이름이어야 하며,
      다르면 어느 노드에서도 마운트할 수 없습니다.
    tasks: [3]
  - en: >-
      lvcreate leaves the volume active on one node only. After mkfs.gfs2, run `lvchange -an vg_gfs2/lv_gfs2`,
      before the cluster activates the volume everywhere. If the cluster has already tried and failed, run it
      anyway, and then `pcs resource cleanup`.
    ko: >-
      lvcreate는 볼륨을 한 노드에서만 활성화해 둡니다. mkfs.gfs2를 실행한 뒤, 클러스터가 모든 노드에서 활성화하기 전에
      `lvchange -an vg_gfs2/lv_gfs2` 명령을 실행하세요. 클러스터가 이미 시도했다가 실패했다면 이 명령을 실행한 다음
      `pcs resource cleanup` 명령을 실행하세요.
    tasks: [3, 4]
  - en: >-
      Then add ocf:heartbeat:Filesystem with fstype=gfs2 options=noatime to the group of LVM-activate. Give its
      monitor operation on-fail=fence.
    ko: >-
      그다음 LVM-activate가 있는 그룹에 ocf:heartbeat:Filesystem을 fstype=gfs2
      options=noatime으로 추가합니다. monitor 동작에는 on-fail=fence를 지정하세요.
    tasks: [4]
notes:
  - mode: vm
    text:
      en: >-
        Without KVM the virtual machines are emulated and slow. Before you create resources, run `pcs resource op
        defaults update timeout={pace.operation}s`, and create them with `--no-default-ops`. Otherwise the shorter
        timeouts of the agents apply.
      ko: >-
        KVM이 없으면 가상 머신을 에뮬레이션하므로 느립니다. 리소스를 만들기 전에 `pcs resource op defaults update
        timeout={pace.operation}s` 명령을 실행하고, 리소스는 `--no-default-ops` 옵션으로 만드세요. 그러지
        않으면 에이전트의 더 짧은 제한 시간이 적용됩니다.
needs: [block, lvm, dlm]
nodes: [node1, node2, node3, node4]
memory: 1536MiB
start: fresh
solution:
  - on: all
    script: scripts/enable-lvmlockd.sh
    why:
      en: Makes LVM request its locks from lvmlockd. Without a devices file, every node sees the shared disk.
      ko: LVM이 lvmlockd에서 잠금을 얻게 합니다. 장치 파일을 쓰지 않으면 모든 노드가 공유 디스크를 바로 볼 수 있습니다.
  - on: node4
    run: cibadmin --query | tee /root/gfs2-before.xml >/root/gfs2.xml
    why:
      en: >-
        Saves the cluster's configuration to a file, and a second copy of it for comparison; `pcs cluster cib
        FILE` does the same. The changes are prepared in the file and applied together.
      ko: >-
        클러스터 설정을 파일로 저장하고, 비교할 사본도 하나 만듭니다. `pcs cluster cib 파일` 명령과 같습니다.
        변경은 파일에서 준비해 한 번에 적용합니다.
  - on: node4
    run: CIB_file=/root/gfs2.xml crm_attribute --name no-quorum-policy --update freeze
    why:
      en: >-
        Without quorum, a GFS2 can be neither written nor unmounted, so the cluster must not try to stop it. The
        same as `pcs property set no-quorum-policy=freeze`, but faster, because pcs first asks every daemon for
        its properties.
      ko: >-
        쿼럼이 없으면 GFS2에 쓸 수도, 마운트를 해제할 수도 없으므로 클러스터가 중지하려고 하면 안 됩니다. `pcs
        property set no-quorum-policy=freeze` 명령과 같지만, 데몬마다 속성을 묻지 않으므로 더 빠릅니다.
  - on: node4
    run: CIB_file=/root/gfs2.xml crm_attribute --type op_defaults --name timeout --update {pace.operation}s
    why:
      en: >-
        Allows as much time for an operation as the machines of this lab may need; the same as `pcs resource op
        defaults update timeout=…`.
      ko: >-
        이 랩의 서버가 동작 하나에 쓸 수 있는 시간을 충분히 줍니다. `pcs resource op defaults update timeout=…`
        명령과 같습니다.
  - on: node4
    run: |
      pcs -f /root/gfs2.xml resource create dlm ocf:pacemaker:controld op monitor interval=30s on-fail=fence \
        --no-default-ops
      pcs -f /root/gfs2.xml resource group add locking dlm
    unless: grep -q '<primitive .*id="dlm"' /root/gfs2.xml
    timeout: 180
    why:
      en: >-
        Runs dlm_controld, the daemon of DLM. If it fails on a node, the locks of this node are no longer
        reliable, so the node is fenced.
      ko: DLM의 데몬인 dlm_controld를 실행합니다. 이 데몬이 실패한 노드의 잠금은 믿을 수 없으므로 그 노드는 펜싱됩니다.
  - on: node4
    run: |
      pcs -f /root/gfs2.xml resource create lvmlockd ocf:heartbeat:lvmlockd op monitor interval=30s \
        on-fail=fence --no-default-ops
      pcs -f /root/gfs2.xml resource group add locking lvmlockd
    unless: grep -q '<primitive .*id="lvmlockd"' /root/gfs2.xml
    timeout: 180
    why:
      en: >-
        Runs lvmlockd, which requests the locks for LVM. It is in the same group, so it starts after DLM, on the
        same node.
      ko: LVM의 잠금을 요청하는 lvmlockd를 실행합니다. 같은 그룹이므로 DLM 다음에 같은 노드에서 시작합니다.
  - on: node4
    run: pcs -f /root/gfs2.xml resource clone locking meta interleave=true
    unless: grep -q '<clone .*id="locking-clone"' /root/gfs2.xml
    timeout: 180
    why:
      en: >-
        Runs the group on every node. With interleave, a node does not wait for all the others. The clone is named
        after the group: locking-clone.
      ko: >-
        그룹을 모든 노드에서 실행합니다. interleave를 쓰면 노드가 다른 노드를 모두 기다리지 않습니다. 클론의
        이름은 그룹 이름을 따라 locking-clone입니다.
  - on: node4
    run: crm_diff --original /root/gfs2-before.xml --new /root/gfs2.xml --no-version >/root/gfs2-patch.xml || cibadmin --patch --xml-file /root/gfs2-patch.xml
    why:
      en: >-
        Applies only the changes to the cluster, like `pcs cluster cib-push FILE diff-against=ORIGINAL`. (crm_diff
        returns 1 if there are differences.)
      ko: >-
        바뀐 부분만 클러스터에 적용합니다. `pcs cluster cib-push 파일 diff-against=원본` 명령과 같습니다(차이가
        있으면 crm_diff는 1을 반환합니다).
  - on: node4
    run: until lvmlockctl --info >/dev/null 2>&1; do sleep 1; done
    timeout: 600
    why:
      en: >-
        The next commands need locks on this node. lvmlockd answers as soon as they are available. The other nodes
        may take longer.
      ko: >-
        다음 명령에는 이 노드의 잠금이 필요합니다. 잠금을 쓸 수 있게 되면 lvmlockd가 응답합니다. 다른 노드는 더
        오래 걸려도 됩니다.
  - on: node4
    run: vgcreate --shared vg_gfs2 {disk.sdd}
    unless: vgs vg_gfs2
    timeout: 300
    why:
      en: Creates a volume group with the lock type dlm. Run this on one node.
      ko: 잠금 유형이 dlm인 볼륨 그룹을 한 노드에서 만듭니다.
  - on: node4
    run: lvcreate --yes --activate n --zero n --wipesignatures n --size 1G --name lv_gfs2 vg_gfs2
    unless: lvs vg_gfs2/lv_gfs2
    timeout: 300
    why:
      en: >-
        Creates the volume without activating it. Otherwise it would be active on this node only, and the other
        nodes could not use it. It takes half of the disk; the rest is for growth.
      ko: >-
        활성화하지 않고 볼륨을 만듭니다. 활성화하면 이 노드에서만 쓸 수 있게 됩니다. 디스크의 절반만 쓰고 나머지는
        나중에 늘릴 때 씁니다.
  - on: node4
    run: >-
      lvchange --activate sy vg_gfs2/lv_gfs2 &&
      mkfs.gfs2 -O -K -j 4 -J 32 -p lock_dlm -t {cluster.name}:gfs2disk /dev/vg_gfs2/lv_gfs2
    unless: blkid /dev/vg_gfs2/lv_gfs2
    timeout: 300
    why:
      en: >-
        Activates the volume with a shared lock, so that other nodes can use it, too. Creates a journal for each
        of the four nodes, with only 32 MiB because the disk is small. The lock table begins with the name of the
        cluster.
      ko: >-
        다른 노드도 쓸 수 있도록 공유 잠금으로 볼륨을 활성화합니다. 네 노드의 저널을 하나씩 만들며, 디스크가
        작으므로 크기는 32MiB입니다. 잠금 테이블은 클러스터 이름으로 시작합니다.
  - on: node4
    run: cibadmin --query | tee /root/gfs2-before.xml >/root/gfs2.xml
    why:
      en: Saves the current configuration again, for the next changes.
      ko: 다음 변경을 위해 현재 설정을 다시 저장합니다.
  - on: node4
    run: |
      pcs -f /root/gfs2.xml resource create shared_lv ocf:heartbeat:LVM-activate vgname=vg_gfs2 lvname=lv_gfs2 \
        vg_access_mode=lvmlockd activation_mode=shared op monitor interval=30s --no-default-ops
      pcs -f /root/gfs2.xml resource group add shared_vg shared_lv
    unless: grep -q '<primitive .*id="shared_lv"' /root/gfs2.xml
    timeout: 180
    why:
      en: Activates the volume with a shared lock. This also starts the locking of the volume group on each node.
      ko: 공유 잠금으로 볼륨을 활성화합니다. 각 노드에서 볼륨 그룹의 잠금도 시작합니다.
  - on: node4
    run: |
      pcs -f /root/gfs2.xml resource create shared_fs ocf:heartbeat:Filesystem device=/dev/vg_gfs2/lv_gfs2 \
        directory=/gfs2-share fstype=gfs2 options=noatime op monitor interval=30s on-fail=fence --no-default-ops
      pcs -f /root/gfs2.xml resource group add shared_vg shared_fs
    unless: grep -q '<primitive .*id="shared_fs"' /root/gfs2.xml
    timeout: 180
    why:
      en: >-
        Mounts the file system after that. A node that loses the mount is fenced, so that the others can replay
        its journal.
      ko: >-
        그다음 파일 시스템을 마운트합니다. 마운트를 잃은 노드는 펜싱되며, 그래야 다른 노드가 그 저널을 재생할 수
        있습니다.
  - on: node4
    run: pcs -f /root/gfs2.xml resource clone shared_vg meta interleave=true
    unless: grep -q '<clone .*id="shared_vg-clone"' /root/gfs2.xml
    timeout: 180
    why:
      en: Runs this group on every node, too. The clone is named shared_vg-clone.
      ko: 이 그룹도 모든 노드에서 실행합니다. 클론의 이름은 shared_vg-clone입니다.
  - on: node4
    run: >-
      CIB_file=/root/gfs2.xml cibadmin --create --scope constraints --xml-text
      '<rsc_order id="locks-first" first="locking-clone" then="shared_vg-clone"/>'
    unless: grep -q '<rsc_order .*id="locks-first"' /root/gfs2.xml
    why:
      en: >-
        The locks start first, then the volume. The same as `pcs constraint order start locking-clone then
        shared_vg-clone`, but without the ten seconds that pcs needs.
      ko: >-
        잠금이 먼저 시작되고 볼륨이 다음에 시작됩니다. `pcs constraint order start locking-clone then
        shared_vg-clone` 명령과 같지만, pcs가 쓰는 10초가 걸리지 않습니다.
  - on: node4
    run: >-
      CIB_file=/root/gfs2.xml cibadmin --create --scope constraints --xml-text
      '<rsc_colocation id="locks-here" rsc="shared_vg-clone" with-rsc="locking-clone" score="INFINITY"/>'
    unless: grep -q '<rsc_colocation .*id="locks-here"' /root/gfs2.xml
    why:
      en: >-
        The volume runs only on nodes with the locks. The same as `pcs constraint colocation add shared_vg-clone
        with locking-clone`.
      ko: >-
        잠금이 있는 노드에서만 실행합니다. `pcs constraint colocation add shared_vg-clone with locking-clone`
        명령과 같습니다.
  - on: node4
    run: crm_diff --original /root/gfs2-before.xml --new /root/gfs2.xml --no-version >/root/gfs2-patch.xml || cibadmin --patch --xml-file /root/gfs2-patch.xml
    why:
      en: Applies all changes together.
      ko: 모두 한 번에 적용합니다.
  - on: all
    run: until mountpoint -q /gfs2-share; do sleep 1; done
    timeout: 600
    why:
      en: Waits on each node until the file system is mounted.
      ko: 노드마다 파일 시스템이 마운트될 때까지 기다립니다.
  - on: all
    run: hostname >/gfs2-share/"$(hostname)"
    timeout: 120
    why:
      en: All nodes write to the same directory at the same time.
      ko: 모든 노드가 같은 디렉터리에 동시에 씁니다.
checks:
  - id: policy
    type: cib
    task: 1
    xpath: //cluster_property_set/nvpair[@name='no-quorum-policy'][@value='freeze']
    count: 1
    point:
      en: Without quorum, the cluster keeps its running resources (no-quorum-policy=freeze)
      ko: 쿼럼이 없으면 클러스터가 실행 중인 리소스를 유지합니다(no-quorum-policy=freeze)
    look: "labctl exec node4 -- pcs property"
  - id: daemons
    type: cib
    task: 1
    xpath: >-
      //clone/group[@id='locking'][primitive[@type='controld']][primitive[@type='lvmlockd']]
    found:
      en: there is no cloned group locking with both resources
      ko: 두 리소스가 들어 있는 locking 그룹의 클론이 없습니다
    point:
      en: DLM and lvmlockd are in the cloned group locking
      ko: DLM과 lvmlockd가 locking 그룹의 클론에 있습니다
    look: "labctl exec node4 -- pcs resource config"
  - id: active
    type: command
    task: 2
    run: '[ -b /dev/vg_gfs2/lv_gfs2 ]'
    found:
      en: the volume is not active on this node
      ko: 이 노드에서 볼륨이 활성화되지 않았습니다
    point:
      en: The volume is active on every node
      ko: 볼륨이 모든 노드에서 활성화되어 있습니다
    look: "labctl exec {node} -- pcs status"
  - id: volume
    type: command
    task: 2
    on: node4
    requires: [active]
    script: scripts/lvm-check-volume.sh vg_gfs2 lv_gfs2 {disk.sdd} 1024
    timeout: 30
    point:
      en: lv_gfs2 has 1 GiB and is on the disk sdd
      ko: lv_gfs2의 크기가 1GiB이고 sdd 디스크에 있습니다
    look: "labctl exec {node} -- lsblk --fs {disk.sdd}"
  - id: lock-table
    type: command
    task: 3
    on: node4
    run: blkid --probe --match-tag LABEL --output value /dev/vg_gfs2/lv_gfs2
    equals: "{cluster.name}:gfs2disk"
    timeout: 30
    requires: [active]
    point:
      en: The lock table of the file system begins with the name of the cluster
      ko: 파일 시스템의 잠금 테이블이 클러스터 이름으로 시작합니다
    look: "labctl exec node4 -- tunegfs2 -l /dev/vg_gfs2/lv_gfs2"
  - id: mounted
    type: command
    task: 4
    run: findmnt --noheadings --output FSTYPE /gfs2-share
    equals: gfs2
    timeout: 30
    point:
      en: The file system is mounted at /gfs2-share on every node
      ko: 모든 노드의 /gfs2-share에 파일 시스템이 마운트되어 있습니다
    look: "labctl exec {node} -- pcs status"
  - id: group
    type: cib
    task: 4
    requires: [mounted]
    xpath: >-
      //clone/group[@id='shared_vg']/primitive[@type='Filesystem']
    found:
      en: there is no cloned group shared_vg with a Filesystem resource
      ko: Filesystem 리소스가 들어 있는 shared_vg 그룹의 클론이 없습니다
    point:
      en: The cloned group shared_vg mounts the file system
      ko: shared_vg 그룹의 클론이 파일 시스템을 마운트합니다
    look: "labctl exec node4 -- pcs resource config"
  - id: files
    type: command
    task: 4
    run: |
      cd /gfs2-share && cat {node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname} | xargs echo
    equals: "{node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname}"
    timeout: 60
    requires: [mounted]
    point:
      en: Every node can read the files of all nodes
      ko: 모든 노드에서 모든 노드의 파일을 읽을 수 있습니다
    look: "labctl exec {node} -- ls -l /gfs2-share"
  - id: bound
    type: scheduler
    task: 4
    stopped: controld
    where: {LVM-activate: nowhere}
    found:
      en: without the locks, the cluster would still activate the volume
      ko: 잠금이 없어도 클러스터가 볼륨을 활성화합니다
    point:
      en: The volume and the file system start only with the locks
      ko: 볼륨과 파일 시스템이 잠금이 있을 때만 시작됩니다
    look: "labctl exec node4 -- pcs constraint"
  - id: ordered
    type: cib
    task: 4
    requires: [bound, daemons]
    xpath: >-
      (//rsc_order[@first = //clone[group/@id='locking']/@id]/@then
      | //rsc_order//resource_ref[@id = //clone[group/@id='locking']/@id]/following-sibling::resource_ref/@id
      | //rsc_order/resource_set[resource_ref/@id = //clone[group/@id='locking']/@id]/following-sibling::*/resource_ref/@id)
      [. = //clone[.//primitive/@type='LVM-activate']/@id]/..
      | //group[@id='locking']/primitive[@type='LVM-activate']
    found:
      en: no order constraint makes the volume wait for the clone of locking
      ko: 볼륨이 locking 클론을 기다리게 하는 순서 제약 조건이 없습니다
    point:
      en: The volume is activated after the locks have started
      ko: 잠금이 시작된 다음에 볼륨이 활성화됩니다
    look: "labctl exec node4 -- pcs constraint"
  - id: fstab
    type: command
    task: 4
    script: scripts/check-fstab.sh /dev/vg_gfs2/lv_gfs2 /gfs2-share
    timeout: 30
    point:
      en: Only the cluster mounts the file system
      ko: 파일 시스템은 클러스터만 마운트합니다
    look: labctl exec {node} -- findmnt --fstab
  - id: boot
    type: unit
    task: 1
    units: [dlm, lvmlockd]
    enabled: false
    point:
      en: systemd does not start DLM and lvmlockd at boot
      ko: 부팅할 때 systemd가 DLM과 lvmlockd를 시작하지 않습니다
    look: labctl exec {node} -- systemctl status {unit.dlm} {unit.lvmlockd}
  - id: fencing
    type: fencing
    point:
      en: Fencing is enabled, and the cluster does not ignore a loss of quorum
      ko: 펜싱이 켜져 있고, 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec node1 -- pcs property
  - id: fenced
    type: again
    task: 4
    on: node4
    run: |
      log=/gfs2-share/.labctl
      on3() { sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@{node3.internal} "$@"; }
      loop="while sleep 1; do date >>$log.\$(hostname); sync -f $log.\$(hostname); done"
      on3 "setsid sh -c '$loop' >/dev/null 2>&1 &"
      sh -c "$loop" & writer=$!
      trap 'kill $writer; rm -f $log.*' EXIT
      until [ -s $log.{node3.hostname} ]; do sleep 1; done
      pcs stonith fence {node3.hostname}
      lines=$(wc -l <$log.{node4.hostname})
      until [ $(wc -l <$log.{node4.hostname}) -ge $((lines + 3)) ]; do sleep 1; done
      until on3 mountpoint -q /gfs2-share 2>/dev/null; do sleep 2; done
    checks: [mounted, files]
    requires: [bound, lock-table, fstab, boot, fencing]
    point:
      en: When a writing node is fenced, the others continue to write, and the node comes back
      ko: 쓰고 있던 노드가 펜싱되어도 나머지 노드는 계속 쓰고, 그 노드도 다시 돌아옵니다
    look: "labctl exec node4 -- pcs stonith history show"
  - type: intact
    requires: [fencing]
at_start: [policy, daemons, active, mounted, bound]
also_right:
  - why:
      en: The order constraint is a resource set.
      ko: 순서를 리소스 집합(set)으로 지정했습니다.
    after: solution
    steps:
      - on: node4
        script: scripts/order-locking-by-set.sh
        timeout: 300
near_miss:
  - why:
      en: The file system is also in /etc/fstab, so a node mounts it at boot, without the cluster.
      ko: 파일 시스템을 /etc/fstab에도 적어서 노드가 부팅할 때 클러스터와 별도로 마운트합니다.
    after: solution
    steps:
      - on: node2
        run: echo LABEL={cluster.name}:gfs2disk /srv gfs2 defaults 0 0 >>/etc/fstab
        timeout: 180
    fails: fstab
    says: /etc/fstab mounts
  - why:
      en: The lock table from the slides begins with ha_cluster, which is not the name of this cluster.
      ko: 슬라이드의 잠금 테이블을 썼습니다. ha_cluster로 시작하는데, 이 클러스터의 이름이 아닙니다.
    after: solution
    steps:
      - on: node4
        run: pcs resource disable shared_fs --wait
        timeout: 600
      - on: node4
        run: tunegfs2 -o locktable=ha_cluster:gfs2disk /dev/vg_gfs2/lv_gfs2
        timeout: 120
    fails: lock-table
    says: ha_cluster:gfs2disk
debrief:
  remember:
    en: >-
      When a node fails, every access to GFS2 may wait until that node is fenced. Without fencing, the file system
      cannot be used.
    ko: >-
      노드에 장애가 나면 그 노드를 펜싱할 때까지 GFS2 접근이 모두 멈출 수 있습니다. 펜싱이 없으면 파일 시스템도 쓸
      수 없습니다.
  question:
    en: Fencing fails, and every access to the file system hangs on all nodes. Is this a malfunction?
    ko: 펜싱이 실패하고 모든 노드에서 파일 시스템 접근이 멈췄습니다. 오작동일까요?
  answer:
    en: >-
      No, it protects the data, because the lost node might still be writing. Make sure that this node is really
      off, then tell the cluster with `pcs stonith confirm NODE`.
    ko: >-
      아닙니다. 응답하지 않는 노드가 아직 쓰고 있을 수 있으므로 데이터를 보호하는 것입니다. 그 노드가 정말
      꺼졌는지 직접 확인한 뒤 `pcs stonith confirm 노드` 명령으로 클러스터에 알려 주세요.
slide: GFS2, mkfs.gfs2, dlm, lvmlockd, shared_fs (서비스 구성)
links:
  - https://docs.redhat.com/en/documentation/red_hat_enterprise_linux/9/html/configuring_gfs2_file_systems/index
  - https://manpages.debian.org/bookworm/gfs2-utils/mkfs.gfs2.8.en.html
