title:
  en: One volume and one file system on all nodes
  ko: 모든 노드가 함께 쓰는 볼륨과 파일 시스템
intro:
  en: >-
    Both nodes will write to `/srv/team` at the same time. This needs locks: the DLM provides them, lvmlockd uses them
    for the volume group, and GFS2 for the files.
  ko: >-
    두 노드가 동시에 `/srv/team`에 쓰게 합니다. 그러려면 잠금이 필요합니다. DLM이 잠금을 제공하고, lvmlockd는 볼륨
    그룹에, GFS2는 파일에 이를 사용합니다.
nodes: [node1, node2]
start: fresh
prepare:
  - on: node1
    script: scripts/only-two-nodes.sh
steps:
  - on: all
    run: |
      sed -i 's/^[#[:space:]]*use_devicesfile *=.*/use_devicesfile = 1/' /etc/lvm/lvm.conf
      lvm lvmdevices --adddev {disk.sdc}
      sed -i 's/^[#[:space:]]*use_lvmlockd *=.*/use_lvmlockd = 1/' /etc/lvm/lvm.conf
    why:
      en: On every node, add the disk to LVM's devices file, and make LVM use lvmlockd.
      ko: 모든 노드에서 LVM의 장치 파일에 디스크를 추가하고, LVM이 lvmlockd를 쓰게 합니다.
  - on: node1
    run: |
      pcs property set no-quorum-policy=freeze
      pcs resource create lock_manager ocf:pacemaker:controld op monitor interval=30s on-fail=fence --disabled
      pcs resource create lvm_locks ocf:heartbeat:lvmlockd op monitor interval=30s on-fail=fence --disabled
      pcs resource group add locks lock_manager lvm_locks
      pcs resource clone locks meta interleave=true
      pcs resource enable lock_manager lvm_locks
    settle: true
    timeout: 400
    why:
      en: >-
        Run both daemons on every node, as a cloned group; the clone is named `locks-clone`. With `interleave`, a node
        waits only for its own copy. Without quorum, GFS2 cannot be unmounted, so the cluster must freeze.
      ko: >-
        두 데몬을 클론 그룹으로 모든 노드에서 실행합니다. 클론의 이름은 `locks-clone`이 됩니다. `interleave`를 쓰면 각
        노드는 자기 복사본만 기다립니다. 쿼럼이 없으면 GFS2를 마운트 해제할 수 없으므로 클러스터는 freeze해야 합니다.
  - on: node1
    run: |
      vgcreate --shared vg_team {disk.sdc}
      lvcreate --yes --size 512M --name lv_team vg_team
      mkfs.gfs2 -O -j 2 -J 16 -p lock_dlm -t {cluster.name}:team /dev/vg_team/lv_team | grep -E 'Journals|Lock'
      lvchange -an vg_team/lv_team
    shows: 'Journals: +2'
    timeout: 300
    why:
      en: >-
        On one node, create a shared volume group and a volume. GFS2 needs a journal for each node (`-j`; `-J` is their
        size in MiB), and a lock table that begins with the cluster's name.
      ko: >-
        한 노드에서 공유 볼륨 그룹과 볼륨을 만듭니다. GFS2에는 노드마다 저널이 하나씩 필요하고(`-j`, 크기는 MiB 단위로
        `-J`), 잠금 테이블 이름은 클러스터 이름으로 시작해야 합니다.
  - on: node1
    run: |
      pcs resource create team_lv ocf:heartbeat:LVM-activate vgname=vg_team lvname=lv_team \
        vg_access_mode=lvmlockd activation_mode=shared --disabled
      pcs resource create team_fs ocf:heartbeat:Filesystem device=/dev/vg_team/lv_team directory=/srv/team \
        fstype=gfs2 options=noatime op monitor interval=10s on-fail=fence --disabled
      pcs resource group add team team_lv team_fs
      pcs resource clone team meta interleave=true
      pcs constraint order start locks-clone then team-clone
      pcs constraint colocation add team-clone with locks-clone
      pcs resource enable team_lv team_fs
    settle: true
    timeout: 400
    why:
      en: >-
        A second cloned group activates the volume in shared mode and mounts it, after the locks and only where they
        run.
      ko: >-
        두 번째 클론 그룹이 볼륨을 공유 모드로 활성화하고 마운트합니다. 잠금이 시작된 뒤, 잠금이 실행되는 노드에서만
        시작됩니다.
  - on: all
    run: findmnt -n -o FSTYPE,SIZE /srv/team
    shows: gfs2
    why:
      en: Check on each node.
      ko: 각 노드에서 확인합니다.
    look:
      en: >-
        Both have mounted it. A further node needs another journal first: `gfs2_jadd -j 1 /srv/team`.
      ko: >-
        두 노드 모두 마운트했습니다. 노드를 더 추가하려면 먼저 `gfs2_jadd -j 1 /srv/team` 명령으로 저널을 추가해야
        합니다.
failure:
  - on: node1
    run: |
      lvextend --size 1G vg_team/lv_team
      findmnt -n -o SIZE /srv/team
    shows: ^ *5\d\d(\.\d)?M
    why:
      en: Enlarge the volume while it is in use. The file system does not get bigger.
      ko: 사용 중인 볼륨을 늘립니다. 그런데 파일 시스템은 커지지 않습니다.
  - on: all
    run: |
      lvchange --refresh vg_team/lv_team
      lsblk -n -o SIZE /dev/vg_team/lv_team
    shows: ^ *1G
    why:
      en: Make every node load the volume's new size, and compare.
      ko: 모든 노드가 볼륨의 새 크기를 읽게 한 뒤 비교합니다.
    look:
      en: The volume has grown, but not the file system in it.
      ko: 볼륨은 커졌지만 그 안의 파일 시스템은 그대로입니다.
  - on: node1
    run: |
      gfs2_grow /srv/team
      gfs2_jadd -j 1 -J 32 /srv/team
    shows: gfs2_grow complete
    why:
      en: Grow it on one node, while it is mounted. There is now room for a third node's journal, too.
      ko: 마운트된 상태에서 한 노드에서 파일 시스템을 늘립니다. 이제 세 번째 노드의 저널을 추가할 공간도 있습니다.
