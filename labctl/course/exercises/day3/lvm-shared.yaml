id: day3/lvm-shared
place: 20
title:
  en: A volume that is active on all nodes (lvmlockd)
  ko: 모든 노드에서 활성화되는 볼륨 (lvmlockd)
minutes: 30
aim:
  en: >-
    If two nodes change the same volume group at the same time, they destroy it. With lvmlockd, LVM asks for a
    lock before each change, and the distributed lock manager (DLM) coordinates the locks between the nodes. So a
    volume can be active on all nodes at once, which a cluster file system needs.
  ko: >-
    두 노드가 같은 볼륨 그룹을 동시에 바꾸면 손상됩니다. lvmlockd를 쓰면 LVM이 바꾸기 전에 잠금을 얻고, 분산 잠금
    관리자(DLM)가 노드 사이의 잠금을 조정합니다. 그래서 한 볼륨을 모든 노드에서 동시에 활성화할 수 있으며, 이는
    클러스터 파일 시스템에 필요한 조건입니다.
worked_example: gfs2
tasks:
  - en: Make LVM use lvmlockd on all nodes.
    ko: 모든 노드에서 LVM이 lvmlockd를 쓰게 하세요.
  - en: >-
      Make the cluster run DLM and lvmlockd on all nodes, as a cloned group named `locking`; do not let systemd start
      them. Configure the cluster to keep its running resources and start no new ones without quorum (`freeze`).
    ko: >-
      클러스터가 모든 노드에서 DLM과 lvmlockd를 실행하게 하세요. `locking` 그룹의 클론으로 만들고, systemd가 시작하게
      하지는 마세요. 쿼럼이 없으면 실행 중인 리소스를 유지하고 새로 시작하지 않도록(`freeze`) 설정하세요.
    also_checks: [locked]
  - en: Create a shared volume group `vg_shared` on the disk `{disk.sdb}`, with a volume `lv_shared` of 1 GiB.
    ko: "`{disk.sdb}` 디스크에 공유 볼륨 그룹 `vg_shared`를 만들고, 그 안에 1GiB 볼륨 `lv_shared`를 만드세요."
    builds_on: [1, 2]
  - en: Make the cluster activate `lv_shared` on all nodes in shared mode, after the group `locking` has started.
    ko: "`locking` 그룹이 시작된 다음에 클러스터가 `lv_shared`를 모든 노드에서 공유 모드로 활성화하게 하세요."
    builds_on: [1, 2, 3]
hints:
  - en: >-
      In `/etc/lvm/lvm.conf`, set `use_lvmlockd = 1`. Run the daemons as resources: first `ocf:pacemaker:controld`,
      then `ocf:heartbeat:lvmlockd`.
    ko: >-
      `/etc/lvm/lvm.conf`에서 `use_lvmlockd = 1`로 바꿉니다. 데몬은 리소스로 실행합니다. `ocf:pacemaker:controld`가
      먼저이고 `ocf:heartbeat:lvmlockd`가 다음입니다.
    tasks: [1, 2]
  - en: >-
      `lvcreate` leaves a new volume active on one node only. Deactivate it there with `lvchange -an
      vg_shared/lv_shared`, before the cluster activates it everywhere.
    ko: >-
      `lvcreate`는 새 볼륨을 한 노드에서만 활성화해 둡니다. 클러스터가 모든 노드에서 활성화하기 전에 `lvchange -an
      vg_shared/lv_shared` 명령으로 비활성화하세요.
    tasks: [3, 4]
  - en: >-
      Create `ocf:heartbeat:LVM-activate` with `vg_access_mode=lvmlockd activation_mode=shared` in a second group, and
      clone this group. Then add an order and a colocation between its clone and `locking-clone`.
    ko: >-
      두 번째 그룹에 `ocf:heartbeat:LVM-activate`를 `vg_access_mode=lvmlockd activation_mode=shared`로 만들고 그룹을
      클론으로 만듭니다. 그다음 이 클론과 `locking-clone` 사이에 순서와 공동 배치(colocation) 제약 조건을 추가하세요.
    tasks: [4]
  - en: >-
      If a resource does not start, `pcs status` shows the failed action. Fix the cause, then run `pcs resource
      cleanup`. Until then, the cluster does not start the resource on that node.
    ko: >-
      시작되지 않는 리소스가 있으면 `pcs status` 명령으로 실패한 동작을 확인하세요. 원인을 고친 뒤 `pcs resource
      cleanup` 명령을 실행해야 그 노드에서 다시 시작됩니다.
    tasks: [2, 4]
  - en: >-
      If a node does not find the volume group, check LVM's devices file, which Enterprise Linux 9 uses by default. It
      must list the disk on every node: `lvm lvmdevices --adddev {disk.sdb}`.
    ko: >-
      볼륨 그룹을 찾지 못하는 노드가 있으면 LVM의 장치 파일(devices file)을 확인하세요. Enterprise Linux 9는
      기본적으로 이 파일을 씁니다. 모든 노드에서 `lvm lvmdevices --adddev {disk.sdb}` 명령으로 디스크를 추가해야
      합니다.
    tasks: [3, 4]
needs: [block, lvm, dlm]
nodes: [node1, node2, node3, node4]
fewer_nodes: {node4: node3}
memory: 1GiB
start: fresh
solution:
  - on: all
    run: |
      {include:scripts/enable-devices-file.sh}
      lvm lvmdevices --adddev {disk.sdb}
      {include:scripts/enable-lvmlockd.sh}
    why:
      en: Adds the shared disk to the devices file of every node, and makes LVM request its locks from lvmlockd.
      ko: 모든 노드의 장치 파일에 공유 디스크를 추가하고, LVM이 lvmlockd에서 잠금을 얻게 합니다.
  - on: node4
    run: pcs property set no-quorum-policy=freeze
    why:
      en: Without quorum there are no locks, so no volume could be deactivated. The cluster must not try to stop it.
      ko: 쿼럼이 없으면 잠금도 얻을 수 없어 볼륨을 비활성화할 수 없습니다. 그래서 클러스터가 중지하려고 하면 안 됩니다.
  - on: node4
    script: scripts/create-locking-group.sh
    unless: crm_resource --resource locking-clone --query-xml
    timeout: 180
    why:
      en: >-
        DLM starts first, then lvmlockd, which requests the locks for LVM. If one of them fails, the node's locks are
        no longer reliable, so it is fenced. The clone, `locking-clone`, runs the group on every node; with
        `interleave`, a node does not wait for the others.
      ko: >-
        DLM이 먼저 시작되고, LVM의 잠금을 요청하는 lvmlockd가 다음에 시작됩니다. 둘 중 하나가 실패한 노드의 잠금은
        믿을 수 없으므로 그 노드는 펜싱됩니다. 클론 `locking-clone`은 그룹을 모든 노드에서 실행하며, `interleave`를
        쓰면 노드가 다른 노드를 기다리지 않습니다.
  - on: node4
    run: pcs resource enable dlm lvmlockd
    settle: true
    timeout: 300
    why:
      en: Starts DLM and lvmlockd. The next commands need them, so wait until `pcs status` shows them as started.
      ko: DLM과 lvmlockd를 시작합니다. 다음 명령에 필요하므로 `pcs status` 명령에 시작된 것으로 나올 때까지 기다리세요.
  - on: node4
    run: vgcreate --shared vg_shared {disk.sdb}
    unless: vgs vg_shared
    timeout: 300
    why:
      en: Creates a volume group with the lock type dlm. Run this on one node.
      ko: 잠금 유형이 dlm인 볼륨 그룹을 한 노드에서 만듭니다.
  - on: node4
    run: |
      lvcreate --yes --size 1G --name lv_shared vg_shared
      lvchange -an vg_shared/lv_shared
    unless: lvs vg_shared/lv_shared
    timeout: 300
    why:
      en: A new volume is active on its node only. Once it is deactivated, the cluster can activate it on all nodes.
      ko: 새 볼륨은 만든 노드에서만 활성화됩니다. 비활성화해야 클러스터가 모든 노드에서 활성화할 수 있습니다.
  - on: node4
    run: |
      pcs resource create shared_lv ocf:heartbeat:LVM-activate vgname=vg_shared lvname=lv_shared \
        vg_access_mode=lvmlockd activation_mode=shared --disabled
      pcs resource group add shared_vg shared_lv
      pcs resource clone shared_vg meta interleave=true
    unless: crm_resource --resource shared_vg-clone --query-xml
    timeout: 180
    why:
      en: >-
        On every node, `shared_vg-clone` starts the lockspace of the volume group and activates the volume. It stays
        disabled until it has its constraints.
      ko: >-
        `shared_vg-clone`은 모든 노드에서 볼륨 그룹의 잠금을 시작하고 볼륨을 활성화합니다. 제약 조건을 추가할 때까지
        disabled로 둡니다.
  - on: node4
    run: |
      pcs constraint order start locking-clone then shared_vg-clone id=locks-first
      pcs constraint colocation add shared_vg-clone with locking-clone id=locks-here
    unless: cibadmin --query --xpath "//rsc_colocation[@id='locks-here']"
    why:
      en: The volume is activated after the lock services, and only on nodes that run them.
      ko: 볼륨은 잠금 다음에, 잠금이 있는 노드에서만 시작됩니다.
  - on: node4
    run: pcs resource enable shared_lv
    settle: true
    timeout: 300
    why:
      en: The constraints are in place, so this starts the resource on all nodes.
      ko: 제약 조건이 모두 있으므로 모든 노드에서 리소스를 시작합니다.
checks:
  - id: lvmlockd
    type: command
    task: 1
    run: lvmconfig --typeconfig full global/use_lvmlockd
    equals: use_lvmlockd=1
    timeout: 30
    point:
      en: LVM uses lvmlockd
      ko: LVM이 lvmlockd를 씁니다
    look: "labctl exec {node} -- grep use_lvmlockd /etc/lvm/lvm.conf"
  - id: policy
    type: cib
    task: 2
    effective: true
    xpath: //cluster_property_set/nvpair[@name='no-quorum-policy'][@value='freeze']
    count: 1
    point:
      en: Without quorum, the cluster keeps its running resources (no-quorum-policy=freeze)
      ko: 쿼럼이 없으면 클러스터가 실행 중인 리소스를 유지합니다(no-quorum-policy=freeze)
    look: "labctl exec node4 -- pcs property"
  - id: daemons
    type: cib
    task: 2
    effective: true
    xpath: //clone/group[@id='locking'][primitive[@type='controld']][primitive[@type='lvmlockd']]
    count: 1
    point:
      en: DLM and lvmlockd are in the cloned group locking
      ko: DLM과 lvmlockd가 locking 그룹의 클론에 있습니다
    look: "labctl exec node4 -- pcs resource config"
  - id: lock-type
    type: command
    task: 3
    on: node4
    run: vgs --noheadings -o lock_type vg_shared
    equals: dlm
    timeout: 60
    point:
      en: vg_shared is a shared volume group
      ko: vg_shared가 공유 볼륨 그룹입니다
    look: "labctl exec node4 -- vgs -o +locktype"
  - id: active
    type: command
    task: 4
    run: '[ -b /dev/vg_shared/lv_shared ]'
    found:
      en: the volume is not active on this node
      ko: 이 노드에서 볼륨이 활성화되지 않았습니다
    requires: [lock-type]
    point:
      en: The volume is active on every node
      ko: 볼륨이 모든 노드에서 활성화되어 있습니다
    look: "labctl exec {node} -- pcs status"
  - id: volume
    type: command
    task: 3
    on: node4
    requires: [active]
    script: scripts/lvm-check-volume.sh vg_shared lv_shared {disk.sdb} 1024
    timeout: 30
    point:
      en: lv_shared has 1 GiB and is on the disk sdb
      ko: lv_shared의 크기가 1GiB이고 sdb 디스크에 있습니다
    look: "labctl exec {node} -- lsblk --fs {disk.sdb}"
  - id: locked
    type: command
    task: 4
    run: lvmlockctl --info
    matches: '^LK LV sh '
    timeout: 60
    found:
      en: this node has no shared lock on a volume
      ko: 이 노드에 볼륨의 공유 잠금이 없습니다
    quote: '^LK LV .*'
    requires: [active]
    point:
      en: Every node has a shared lock on the volume
      ko: 모든 노드에 그 볼륨의 공유 잠금이 있습니다
    look: "labctl exec {node} -- lvmlockctl --info"
  - id: bound
    type: scheduler
    task: 4
    stopped: controld
    where: {LVM-activate: nowhere}
    point:
      en: The volume starts only with the locks
      ko: 볼륨이 잠금이 있을 때만 시작됩니다
    look: "labctl exec node4 -- pcs constraint"
  - id: ordered
    type: cib
    task: 4
    requires: [bound, daemons]
    effective: true
    xpath: >-
      //rsc_order[@first = //clone[group/@id='locking']/@id][@then = //clone[.//primitive/@type='LVM-activate']/@id]
      | //group[@id='locking']/primitive[@type='LVM-activate']
    found:
      en: no order constraint makes the volume wait for the clone of locking
      ko: 볼륨이 locking 클론을 기다리게 하는 순서 제약 조건이 없습니다
    point:
      en: The volume is activated after the locks have started
      ko: 잠금이 시작된 다음에 볼륨이 활성화됩니다
    look: "labctl exec node4 -- pcs constraint"
  - id: boot
    type: unit
    task: 2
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
  - type: intact
    requires: [fencing]
  - id: reboot
    type: again
    task: 4
    on: node2
    reboot: true
    checks: [active, locked]
    requires: [lvmlockd, policy, volume, ordered, boot, intact]
    point:
      en: After a reboot the volume is active on node2 again
      ko: 재부팅 후 node2에서 볼륨이 다시 활성화됩니다
    look: "labctl exec node2 -- pcs status"
at_start: [lvmlockd, policy, daemons, lock-type, bound]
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
      en: lvmlockd is enabled on node3, so it starts at boot, without DLM.
      ko: node3에서 lvmlockd를 enable해서 부팅할 때 DLM 없이 시작됩니다.
    after: solution
    steps:
      - on: node3
        run: systemctl enable {unit.lvmlockd}
        timeout: 180
    fails: boot
    says: enabled
  - why:
      en: The resource set has the volume before the locks.
      ko: 리소스 집합(set)에서 볼륨이 잠금보다 앞에 있습니다.
    after: solution
    steps:
      - on: node4
        run: cibadmin --delete-all --force --xpath //rsc_order && pcs constraint order set shared_vg-clone locking-clone setoptions kind=Optional
        timeout: 180
    fails: ordered
    says: no order constraint makes the volume wait
  - why:
      en: The volume group is created without `--shared`, so it has no locks.
      ko: "`--shared` 없이 만든 볼륨 그룹에는 잠금이 없습니다."
    steps:
      - on: node4
        run: vgcreate vg_shared {disk.sdb}
        timeout: 300
    fails: lock-type
    says: vgs --noheadings -o lock_type vg_shared
debrief:
  remember:
    en: lvmlockd requests the locks, and DLM manages them on all nodes. Without quorum or fencing, both stop working.
    ko: lvmlockd는 잠금을 요청하고 DLM은 모든 노드에서 잠금을 관리합니다. 쿼럼이나 펜싱이 없으면 둘 다 동작하지 않습니다.
  question:
    en: The volume is active on all nodes. Is it safe to create an XFS file system on it and mount it on all of them?
    ko: 볼륨이 모든 노드에서 활성화되어 있습니다. XFS를 만들어 모두 마운트해도 될까요?
  answer:
    en: >-
      No. The locks protect the metadata of the volumes, not the data on them. To mount a file system on several
      nodes, you need a cluster file system such as GFS2.
    ko: >-
      안 됩니다. 잠금은 볼륨의 메타데이터를 보호할 뿐 볼륨에 쓰는 내용은 보호하지 않습니다. 여러 노드에서
      마운트하려면 GFS2 같은 클러스터 파일 시스템이 필요합니다.
slide: LVM, vgcreate --shared, lvmlockd, dlm (서비스 구성)
links:
  - https://man7.org/linux/man-pages/man8/lvmlockd.8.html
  - https://docs.redhat.com/en/documentation/red_hat_enterprise_linux/9/html/configuring_and_managing_high_availability_clusters/index
