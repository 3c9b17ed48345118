title:
  en: A volume group that moves between nodes
  ko: 노드 사이를 옮겨 가는 볼륨 그룹
intro:
  en: >-
    The volume group `vg_photos` on the disk `sdd` belongs to one node at a time: the node whose name it stores as its
    system ID. The cluster changes the owner when it moves the group.
  ko: >-
    `sdd` 디스크의 `vg_photos` 볼륨 그룹은 한 번에 한 노드, 즉 시스템 ID로 이름이 저장된 노드의 소유입니다. 클러스터는
    그룹을 옮길 때 소유자를 바꿉니다.
nodes: [node1, node2]
start: fresh
prepare:
  - on: node1
    script: scripts/only-two-nodes.sh
steps:
  - on: all
    run: |
      sed -i -e 's/^[#[:space:]]*system_id_source *=.*/system_id_source = "uname"/' \
        -e 's/^[#[:space:]]*use_devicesfile *=.*/use_devicesfile = 1/' /etc/lvm/lvm.conf
      lvm systemid
    shows: 'system ID: node'
    why:
      en: >-
        On every node, make two settings in `/etc/lvm/lvm.conf`, with `sed` or an editor: use the node's name as its
        system ID, and use the devices file, as Enterprise Linux 9 does by default.
      ko: >-
        모든 노드의 `/etc/lvm/lvm.conf`에서 `sed`나 편집기로 두 가지를 설정합니다. 노드 이름을 시스템 ID로 쓰고,
        Enterprise Linux 9의 기본값처럼 장치 파일을 쓰게 합니다.
    look:
      en: Each node must print its name in the cluster.
      ko: 각 노드가 클러스터에서 쓰는 자기 이름을 출력해야 합니다.
  - on: all
    run: lvm lvmdevices --adddev {disk.sdd}
    why:
      en: >-
        LVM sees only the disks in a node's devices file. `vgcreate` adds a disk on its own node only, so add it
        everywhere.
      ko: >-
        LVM은 그 노드의 장치 파일에 있는 디스크만 봅니다. `vgcreate`는 자기 노드에만 디스크를 추가하므로 모든 노드에서
        추가하세요.
  - on: node1
    run: |
      vgcreate --setautoactivation n vg_photos {disk.sdd}
      lvcreate --yes --extents 50%FREE --name lv_photos vg_photos
      mkfs.xfs -q /dev/vg_photos/lv_photos
      vgchange -an vg_photos
      vgs -o vg_name,systemid
    shows: vg_photos +node1
    why:
      en: >-
        On one node, create the group, a volume with half of its space, and a file system. `--setautoactivation n` keeps
        the group inactive at boot, and `vgchange -an` deactivates it now.
      ko: >-
        한 노드에서 볼륨 그룹, 공간의 절반을 쓰는 볼륨, 파일 시스템을 만듭니다. `--setautoactivation n`은 부팅할 때
        활성화되지 않게 하고, `vgchange -an`은 지금 비활성화합니다.
    look:
      en: node1 is the owner.
      ko: 소유자는 node1입니다.
  - on: node1
    run: |
      pcs resource create photos_vg ocf:heartbeat:LVM-activate vgname=vg_photos vg_access_mode=system_id --disabled
      pcs resource create photos_fs ocf:heartbeat:Filesystem device=/dev/vg_photos/lv_photos \
        directory=/srv/photos fstype=xfs --disabled
      pcs resource group add photos photos_vg photos_fs
      pcs constraint location photos prefers {node2.hostname}=50
      pcs resource enable photos_vg photos_fs
    settle: true
    timeout: 300
    why:
      en: The cluster activates the volume group first, and then mounts the file system. Here it prefers node2.
      ko: 클러스터는 볼륨 그룹을 먼저 활성화한 다음 파일 시스템을 마운트합니다. 여기서는 node2를 선호하게 합니다.
  - on: node2
    run: |
      vgs -o vg_name,systemid
      findmnt /srv/photos
    shows: vg_photos +node2
    why:
      en: Look on node2.
      ko: node2에서 확인합니다.
    look:
      en: The owner has changed, and the file system is mounted.
      ko: 소유자가 바뀌었고 파일 시스템이 마운트되어 있습니다.
failure:
  - on: node1
    run: lvm lvmdevices --deldev {disk.sdd}
    printed: false
    why:
      en: Take the disk out of this node's devices file.
      ko: 이 노드의 장치 파일에서 디스크를 뺍니다.
  - on: node1
    run: vgs --foreign vg_photos
    fails: true
    shows: not found
    why:
      en: >-
        Suppose that node1 was left out when the disk was added. `--foreign` also shows groups that other nodes own, but
        this one is missing. A failover to node1 would fail.
      ko: >-
        디스크를 추가할 때 node1을 빠뜨렸다고 해 봅시다. `--foreign`은 다른 노드가 소유한 그룹도 보여 주는데, 이 그룹은
        나오지 않습니다. node1으로 페일오버하면 실패할 것입니다.
  - on: node1
    run: |
      lvm lvmdevices
      lvm lvmdevices --adddev {disk.sdd}
      vgs --foreign vg_photos
    shows: vg_photos
    why:
      en: List the devices file, add the disk, and look again.
      ko: 장치 파일을 확인하고, 디스크를 추가한 뒤, 다시 봅니다.
    look:
      en: The list was empty. Now node1 sees the group.
      ko: 목록이 비어 있었습니다. 이제 node1에서도 그룹이 보입니다.
