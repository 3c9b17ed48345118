title:
  en: A replicated disk with one primary
  ko: primary가 하나인 복제 디스크
intro:
  en: >-
    The DRBD resource `mirror` copies the disk `sdd` of node1 and the disk `sdb` of node2 to each other. The cluster
    decides which copy is primary, and mounts it there.
  ko: >-
    `mirror`라는 DRBD 리소스가 node1의 `sdd` 디스크와 node2의 `sdb` 디스크를 서로 복제합니다. 어느 쪽을 primary로 할지는
    클러스터가 정하고, 그 노드에 마운트합니다.
nodes: [node1, node2]
start: fresh
prepare:
  - on: node1
    script: scripts/only-two-nodes.sh
steps:
  - on: all
    run: |
      cat >/etc/drbd.d/mirror.res <<'END'
      resource mirror {
        device /dev/drbd1; meta-disk internal;
        net { protocol C; }
        disk { fencing resource-and-stonith; }
        handlers {
          fence-peer "/usr/lib/drbd/crm-fence-peer.sh";
          after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh";
        }
        on {node1.hostname} { address {node1.storage}:7801; disk {disk.sdd}; }
        on {node2.hostname} { address {node2.storage}:7801; disk {disk.sdb}; }
      }
      END
    why:
      en: >-
        Both nodes get the same file. If they lose their connection, `fencing` and the handlers make the cluster forbid
        the outdated copy.
      ko: >-
        두 노드에 같은 파일을 둡니다. 연결이 끊기면 `fencing`과 핸들러가 클러스터에 요청해 뒤처진 복사본을 쓰지 못하게
        합니다.
  - on: all
    run: |
      drbdadm create-md --force mirror
      drbdadm up mirror
    shows: successfully created
    why:
      en: Write DRBD's metadata at the end of each disk, and connect.
      ko: 각 디스크의 끝에 DRBD 메타데이터를 쓰고 연결합니다.
  - on: node1
    run: |
      drbdadm wait-connect mirror
      drbdadm new-current-uuid --clear-bitmap mirror/0
      drbdadm primary mirror
      mkfs.xfs -q -K /dev/drbd1
      drbdadm secondary mirror
      drbdadm dstate mirror
    shows: UpToDate/UpToDate
    why:
      en: >-
        Both disks are empty, so declare them equal instead of copying one. Only a primary can be written to: promote it
        for `mkfs`, and demote it again.
      ko: >-
        두 디스크 모두 비어 있으므로 복사하는 대신 같다고 선언합니다. primary에만 쓸 수 있으므로 `mkfs`를 위해
        승격했다가 다시 강등합니다.
    look:
      en: Both copies are up to date.
      ko: 두 복사본 모두 최신 상태입니다.
  - on: node1
    run: |
      pcs cluster cib mirror.xml
      pcs -f mirror.xml resource create mirror ocf:linbit:drbd drbd_resource=mirror \
        op monitor interval=20s role=Promoted monitor interval=30s role=Unpromoted
      pcs -f mirror.xml resource promotable mirror \
        meta promoted-max=1 promoted-node-max=1 clone-max=2 clone-node-max=1 notify=true
      pcs -f mirror.xml resource create mirror_fs ocf:heartbeat:Filesystem device=/dev/drbd1 directory=/srv/mirror fstype=xfs
      pcs -f mirror.xml constraint colocation add mirror_fs with Promoted mirror-clone
      pcs -f mirror.xml constraint order promote mirror-clone then start mirror_fs
      pcs cluster cib-push mirror.xml --config
    settle: true
    timeout: 400
    why:
      en: >-
        Prepare everything in a file, and push it. The promotable clone has two copies, one of them promoted; each role
        needs its own monitor interval. The file system follows the promoted copy, and waits for the promotion. In a
        larger cluster, keep the clone off the other nodes with `avoids`.
      ko: >-
        모든 것을 파일에 준비한 뒤 push합니다. promotable 클론에는 복사본이 둘 있고 그중 하나가 승격됩니다. monitor
        간격은 역할마다 달라야 합니다. 파일 시스템은 승격된 복사본을 따라가며 승격이 끝나기를 기다립니다. 노드가 더 많은
        클러스터에서는 `avoids`로 클론이 다른 노드에서 실행되지 않게 하세요.
  - on: node1
    run: pcs resource status
    shows: mirror_fs.*Started
    why:
      en: Check the roles.
      ko: 역할을 확인합니다.
    look:
      en: The file system is on the node after `Promoted`.
      ko: 파일 시스템은 `Promoted` 뒤에 나오는 노드에 있습니다.
failure:
  - on: node1
    run: crm_resource --ban --resource mirror_fs --node {node1.hostname}
    printed: false
    settle: true
    until: drbdadm role mirror | grep ^Secondary && ! crm_resource --resource mirror_fs --locate --quiet | grep node1
    why:
      en: Make sure that node1 has the secondary copy.
      ko: node1이 secondary가 되게 합니다.
  - on: node1
    run: mount /dev/drbd1 /mnt
    fails: true
    shows: '^mount:'
    why:
      en: Later, node2 has the primary copy. You try to look at the data on node1.
      ko: 나중에 node2가 primary가 되었습니다. node1에서 데이터를 보려고 합니다.
  - on: node1
    run: drbdadm role mirror
    shows: ^Secondary
    why:
      en: Ask for the role.
      ko: 역할을 확인합니다.
    look:
      en: >-
        A secondary cannot even be read. Do not promote it by hand: use the node on which the cluster has mounted it.
      ko: secondary는 읽을 수조차 없습니다. 직접 승격하지 말고 클러스터가 마운트한 노드를 쓰세요.
