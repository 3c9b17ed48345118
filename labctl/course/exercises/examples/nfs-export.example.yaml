title:
  en: An NFS export as a group
  ko: 그룹으로 만든 NFS export
intro:
  en: >-
    The directory `music` on the disk `sdb` is exported at the address `{vip.web}`. To keep this short, there is no
    volume group, and node2 is the client.
  ko: >-
    `sdb` 디스크의 `music` 디렉터리를 `{vip.web}` 주소로 내보냅니다. 예제를 짧게 하기 위해 볼륨 그룹은 쓰지 않으며,
    클라이언트는 node2입니다.
nodes: [node1, node2]
start: fresh
prepare:
  - on: node1
    script: scripts/only-two-nodes.sh
steps:
  - on: all
    run: |
      echo {vip.web} media >>/etc/hosts
      rm -f /etc/init.d/nfs-kernel-server
    why:
      en: >-
        `nfsnotify` needs a name for the address, on every node. Debian has an old init script, which the agent would
        use instead of systemd; it leaves a daemon running on the disk that has to move.
      ko: >-
        `nfsnotify`를 쓰려면 모든 노드에서 이 주소에 이름이 있어야 합니다. Debian에는 옛 init 스크립트가 있어 에이전트가
        systemd 대신 이를 쓰는데, 그러면 옮겨 가야 할 디스크에서 데몬이 계속 실행됩니다.
  - on: node1
    run: |
      mkfs.xfs -q {disk.sdb}
      mount {disk.sdb} /mnt
      mkdir -p /mnt/exports/music
      umount /mnt
    why:
      en: Create the file system and the directories to export.
      ko: 파일 시스템과 내보낼 디렉터리를 만듭니다.
  - on: node1
    run: |
      pcs resource create media_fs ocf:heartbeat:Filesystem device={disk.sdb} directory=/media/disk fstype=xfs --disabled
      pcs resource create media_nfs ocf:heartbeat:nfsserver nfs_shared_infodir=/media/disk/state \
        nfs_no_notify=true --disabled
      pcs resource create media_root ocf:heartbeat:exportfs directory=/media/disk/exports fsid=0 \
        clientspec={subnet.internal} options=ro --disabled
      pcs resource create media_music ocf:heartbeat:exportfs directory=/media/disk/exports/music fsid=7 \
        clientspec={subnet.internal} options=rw,sync,no_root_squash --disabled
    timeout: 400
    why:
      en: >-
        The server keeps its list of clients on the shared disk. Each export has a fixed `fsid`, so that clients
        recognize it on any node; `fsid=0` is the root directory of NFSv4.
      ko: >-
        서버는 클라이언트 목록을 공유 디스크에 보관합니다. export마다 고정된 `fsid`가 있어 어느 노드에서든 클라이언트가
        알아볼 수 있습니다. `fsid=0`은 NFSv4의 루트 디렉터리입니다.
  - on: node1
    run: |
      pcs resource create media_ip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} --disabled
      pcs resource create media_notify ocf:heartbeat:nfsnotify source_host={vip.web} --disabled
      pcs resource group add media media_fs media_nfs media_root media_music media_ip media_notify
      pcs constraint location media avoids {node2.hostname}
      pcs resource enable media_fs media_nfs media_root media_music media_ip media_notify
    settle: true
    timeout: 400
    why:
      en: >-
        The address comes after the exports, so that clients never reach a server that lacks them. A node should not
        mount its own export, so keep the group off the client.
      ko: >-
        export가 없는 서버에 클라이언트가 접속하지 않도록 주소는 export 뒤에 둡니다. 노드가 자기가 내보낸 것을
        마운트하면 안 되므로 클라이언트에서는 그룹이 실행되지 않게 합니다.
  - on: node2
    run: |
      mkdir -p /mnt/music
      mount -t nfs4 {vip.web}:/music /mnt/music
      findmnt -o SOURCE,FSTYPE /mnt/music
    shows: nfs4
    why:
      en: Mount it by the service's address, never by that of a node.
      ko: 노드의 주소가 아니라 반드시 서비스 주소로 마운트하세요.
failure:
  - on: node2
    run: mount -t nfs4 {vip.web}:/media/disk/exports/music /mnt
    fails: true
    shows: No such file
    why:
      en: With the server's full path, the mount fails.
      ko: 서버의 전체 경로로 마운트하면 실패합니다.
  - on: node1
    run: exportfs -s
    shows: fsid=0
    why:
      en: List the exports on the server.
      ko: 서버에서 export 목록을 봅니다.
    look:
      en: The directory with `fsid=0` is `/` for an NFSv4 client, so the path is `/music`.
      ko: >-
        `fsid=0`인 디렉터리가 NFSv4 클라이언트에게는 `/`이므로 경로는 `/music`입니다.
