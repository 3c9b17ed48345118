id: day3/nfs
place: 30
title:
  en: An NFS server that survives the loss of its node
  ko: 노드에 장애가 나도 이어지는 NFS 서버
minutes: 40
aim:
  en: >-
    A client mounts an address, not a node. When the node fails, the disk, the server, its exports and the address
    move together. Clients can keep their files open: they wait and repeat the requests that were not answered.
    This requires the server to keep its client state on the shared disk.
  ko: >-
    클라이언트는 노드가 아니라 주소를 마운트합니다. 노드에 장애가 나면 디스크, 서버, export, 주소가 함께 옮겨
    갑니다. 클라이언트는 열어 둔 파일을 계속 쓸 수 있습니다. 기다렸다가 응답받지 못한 요청을 다시 보내기
    때문입니다. 그러려면 서버가 클라이언트에 대한 정보를 함께 옮겨 가는 디스크에 저장해야 합니다.
worked_example: nfs-export
tasks:
  - en: >-
      On all nodes, make LVM use the name of the node as its system ID. On `{disk.sdc}`, create a volume group
      `vg_nfs` with one volume `lv_nfs` that uses all of its space, and an XFS file system on it.
    ko: >-
      모든 노드에서 LVM이 노드 이름을 시스템 ID로 쓰게 하세요. `{disk.sdc}`에 볼륨 그룹 `vg_nfs`와 전체 공간을 쓰는
      볼륨 `lv_nfs`를 만들고, 그 위에 XFS 파일 시스템을 만드세요.
  - en: >-
      Create a resource group `nfs_iscsi_group` that mounts the file system at `/nfs-share` and runs the NFS server,
      with its state in `/nfs-share/nfs_iscsi`. Make the group export `/nfs-share/nfs_root` (fsid 0) and
      `/nfs-share/nfs_root/nfs_share02` (fsid 1) to `{subnet.internal}`. Make sure that no node activates the volume,
      mounts it or starts the server at boot, without the cluster.
    ko: >-
      리소스 그룹 `nfs_iscsi_group`을 만드세요. 파일 시스템을 `/nfs-share`에 마운트하고, 상태를
      `/nfs-share/nfs_iscsi`에 저장하는 NFS 서버를 실행해야 합니다. `/nfs-share/nfs_root`(fsid 0)와
      `/nfs-share/nfs_root/nfs_share02`(fsid 1)를 `{subnet.internal}`에 export하게 하세요. 부팅할 때 노드가 클러스터
      없이 볼륨을 활성화하거나 마운트하거나 서버를 시작하면 안 됩니다.
    builds_on: [1]
  - en: Make all nodes resolve the name `nfs` to `{vip.nfs}`.
    ko: 모든 노드에서 `nfs`라는 이름이 `{vip.nfs}`로 해석되게 하세요.
  - en: >-
      Add the address `{vip.nfs}` and `nfsnotify`, which needs the name `nfs`, as the last two resources of the group.
      Never let the group run on node4.
    ko: >-
      그룹의 마지막 두 리소스로 `{vip.nfs}` 주소와 `nfsnotify`를 추가하세요. `nfsnotify`에는 `nfs`라는 이름이
      필요합니다. 그룹이 node4에서는 실행되지 않게 하세요.
    builds_on: [1, 2, 3]
  - en: "node4 is the client: mount `{vip.nfs}:/nfs_share02` there at `/mnt/test_nfs`."
    ko: node4 노드는 클라이언트입니다. node4에서 `{vip.nfs}:/nfs_share02`를 `/mnt/test_nfs`에 마운트하세요.
hints:
  - en: >-
      The order in the group is: `LVM-activate`, `Filesystem`, `nfsserver`, `exportfs` (`nfs_root` first), `IPaddr2`,
      `nfsnotify`. If the address came before the exports, clients would get errors during a failover instead of a
      pause.
    ko: >-
      그룹의 순서는 `LVM-activate`, `Filesystem`, `nfsserver`, `exportfs`(`nfs_root` 먼저), `IPaddr2`,
      `nfsnotify`입니다. 주소가 export보다 먼저 시작되면, 페일오버할 때 클라이언트가 잠시 멈추는 대신 오류를 받습니다.
    tasks: [2, 4]
  - en: >-
      The exported directories must be on the shared disk; otherwise they are empty after a failover. `nfsserver`
      needs `nfs_shared_infodir=` and `nfs_no_notify=true`. `vgchange --setautoactivation n` keeps LVM from activating
      the volume at boot.
    ko: >-
      export하는 디렉터리는 공유 디스크에 있어야 합니다. 그러지 않으면 페일오버 후에 비어 있습니다. `nfsserver`에는
      `nfs_shared_infodir=`와 `nfs_no_notify=true`를 지정하세요. 부팅할 때 LVM이 볼륨을 활성화하는 것은 `vgchange
      --setautoactivation n` 명령으로 막습니다.
    tasks: [2]
  - en: >-
      For some time after its start (the grace time, 90 seconds by default), the server only lets clients reclaim
      files that they had open. New writes have to wait. `grace-time` and `lease-time` in the section `[nfsd]` of a
      file in `/etc/nfs.conf.d` shorten this period.
    ko: >-
      서버는 시작한 뒤 일정 시간(유예 시간, 기본 90초) 동안 클라이언트가 열어 두었던 파일만 되찾게 합니다. 새로 쓰려면
      기다려야 합니다. `/etc/nfs.conf.d`에 있는 파일의 `[nfsd]` 구역에서 `grace-time`과 `lease-time`으로 이 시간을
      줄일 수 있습니다.
    tasks: [2, 5]
  - en: >-
      If a resource does not start, `pcs status` shows the failed action. Fix the cause, then run `pcs resource
      cleanup`. Until then, the cluster does not start the resource on that node.
    ko: >-
      시작되지 않는 리소스가 있으면 `pcs status` 명령으로 실패한 동작을 확인하세요. 원인을 고친 뒤 `pcs resource
      cleanup` 명령을 실행해야 그 노드에서 다시 시작됩니다.
    tasks: [2, 4]
  - en: >-
      If a node does not find the volume group, check LVM's devices file, which Enterprise Linux 9 uses by default. It
      must list the disk on every node: `lvm lvmdevices --adddev {disk.sdc}`.
    ko: >-
      볼륨 그룹을 찾지 못하는 노드가 있으면 LVM의 장치 파일(devices file)을 확인하세요. Enterprise Linux 9는
      기본적으로 이 파일을 씁니다. 모든 노드에서 `lvm lvmdevices --adddev {disk.sdc}` 명령으로 디스크를 추가해야
      합니다.
    tasks: [1, 2, 5]
needs: [block, lvm, nfs]
nodes: [node1, node2, node3, node4]
fewer_nodes: {node4: node3}
memory: 1GiB
start: fresh
solution:
  - on: all
    run: |
      {include:scripts/enable-system-id.sh}
      {include:scripts/enable-devices-file.sh}
      lvm lvmdevices --adddev {disk.sdc}
    why:
      en: Only one node at a time owns the volume group. Every node needs the shared disk in its devices file.
      ko: 볼륨 그룹은 한 번에 한 노드에만 속합니다. 모든 노드의 장치 파일에 공유 디스크가 있어야 합니다.
  - on: all
    run: |
      mkdir -p /etc/nfs.conf.d
      cat >/etc/nfs.conf.d/grace.conf <<'END'
      [nfsd]
      grace-time={pace.grace}
      lease-time={pace.grace}
      END
      if [ -e /etc/init.d/nfs-kernel-server ]; then chmod -x /etc/init.d/nfs-kernel-server; fi
    why:
      en: >-
        Clients wait only a short grace time after a failover. On Debian, the agent would use an old init script if it
        is executable. This script would leave `nfsdcld` running on the disk that has to move.
      ko: >-
        페일오버 후 클라이언트가 기다리는 유예 시간을 짧게 합니다. Debian의 옛 init 스크립트가 실행 가능하면
        에이전트가 그것을 쓰는데, 그러면 옮겨 가야 할 디스크에서 `nfsdcld`가 계속 실행됩니다.
  - on: all
    run: echo {vip.nfs} nfs >>/etc/hosts
    unless: grep -qwF {vip.nfs} /etc/hosts
    why:
      en: >-
        `nfsnotify` calls `sm-notify`, which accepts an address only if it has a name. The lab has no DNS server, so
        the name is added to `/etc/hosts`.
      ko: >-
        `nfsnotify`가 호출하는 `sm-notify`는 이름이 있는 주소만 받습니다. 랩에는 DNS 서버가 없으므로 `/etc/hosts`에
        이름을 추가합니다.
  - on: node2
    run: vgcreate --setautoactivation n vg_nfs {disk.sdc}
    unless: vgs --foreign vg_nfs
    timeout: 180
    why:
      en: Creates the volume group without activation at boot, because only the cluster may activate it.
      ko: 클러스터만 활성화해야 하므로, 부팅할 때 활성화되지 않는 볼륨 그룹을 만듭니다.
  - on: node2
    run: lvcreate --yes --extents 100%FREE --name lv_nfs vg_nfs
    unless: lvs --foreign vg_nfs/lv_nfs
    timeout: 180
    why:
      en: Creates a volume that uses the whole disk.
      ko: 디스크 전체를 쓰는 볼륨을 만듭니다.
  - on: node2
    run: mkfs.xfs /dev/vg_nfs/lv_nfs
    unless: crm_resource --resource nfs_lvm --query-xml || blkid /dev/vg_nfs/lv_nfs
    timeout: 180
    why:
      en: Creates the file system while the volume is active on node2.
      ko: node2에서 볼륨이 활성화되어 있는 동안 파일 시스템을 만듭니다.
  - on: node2
    run: |
      mount /dev/vg_nfs/lv_nfs /mnt
      mkdir -p /mnt/nfs_root/nfs_share02
      umount /mnt
      vgchange -an vg_nfs
    unless: crm_resource --resource nfs_lvm --query-xml
    timeout: 120
    why:
      en: Creates the directories for the exports, then deactivates the volume group for the cluster.
      ko: export할 디렉터리를 만든 다음, 클러스터가 쓸 수 있도록 볼륨 그룹을 비활성화합니다.
  - on: node2
    run: |
      pcs resource create nfs_lvm ocf:heartbeat:LVM-activate vgname=vg_nfs vg_access_mode=system_id --disabled
      pcs resource create nfs_share_iscsi ocf:heartbeat:Filesystem device=/dev/vg_nfs/lv_nfs \
        directory=/nfs-share fstype=xfs --disabled
    unless: crm_resource --resource nfs_share_iscsi --query-xml
    timeout: 180
    why:
      en: The volume, and the file system on it. All resources stay disabled until they are in the group.
      ko: 볼륨과 그 위의 파일 시스템입니다. 모든 리소스는 그룹에 들어갈 때까지 disabled로 둡니다.
  - on: node2
    run: |
      pcs resource create nfs_daemon ocf:heartbeat:nfsserver nfs_shared_infodir=/nfs-share/nfs_iscsi \
        nfs_no_notify=true --disabled
    unless: crm_resource --resource nfs_daemon --query-xml
    timeout: 180
    why:
      en: >-
        The server, with its state (`/var/lib/nfs`) on the shared disk. `nfsnotify` notifies the clients instead of
        the server, because it uses the service's address.
      ko: >-
        상태(`/var/lib/nfs`)를 공유 디스크에 둔 서버입니다. 클라이언트에 알리는 일은 서비스 주소를 쓰는 `nfsnotify`가
        대신합니다.
  - on: node2
    run: |
      pcs resource create nfs_root ocf:heartbeat:exportfs clientspec={subnet.internal} \
        options=rw,sync,no_root_squash directory=/nfs-share/nfs_root fsid=0 --disabled
      pcs resource create nfs_share02 ocf:heartbeat:exportfs clientspec={subnet.internal} \
        options=rw,sync,no_root_squash directory=/nfs-share/nfs_root/nfs_share02 fsid=1 --disabled
    unless: crm_resource --resource nfs_share02 --query-xml
    timeout: 180
    why:
      en: >-
        The export with fsid 0 is the root directory of NFS version 4; clients mount the other one. They identify
        it by its fsid, which is the same on every node.
      ko: >-
        fsid가 0인 export는 NFS 버전 4의 루트 디렉터리이고, 클라이언트는 다른 하나를 마운트합니다. 클라이언트는 모든
        노드에서 같은 fsid로 이것을 식별합니다.
  - on: node2
    run: |
      pcs resource create nfs_vip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} --disabled
      pcs resource create nfs_notify ocf:heartbeat:nfsnotify source_host={vip.nfs} --disabled
    unless: crm_resource --resource nfs_notify --query-xml
    timeout: 180
    why:
      en: The address of the service. `nfsnotify` tells clients of NFS version 3 to request their locks again.
      ko: 서비스의 주소입니다. `nfsnotify`는 버전 3 클라이언트에게 잠금을 다시 얻으라고 알립니다.
  - on: node2
    run: |
      pcs resource group add nfs_iscsi_group \
        nfs_lvm nfs_share_iscsi nfs_daemon nfs_root nfs_share02 nfs_vip nfs_notify
    unless: crm_resource --resource nfs_iscsi_group --query-xml
    why:
      en: The resources start in this order, so the address starts only after everything that clients need.
      ko: 리소스는 이 순서로 시작되므로, 클라이언트에 필요한 것이 모두 준비된 다음에 주소가 시작됩니다.
  - on: node2
    run: pcs constraint location nfs_iscsi_group avoids {node4.hostname}
    why:
      en: >-
        node4 is the client. If it ran the server, too, it would mount its own export and could block itself
        forever.
      ko: node4 노드는 클라이언트입니다. 서버까지 실행하면 자신의 export를 마운트하게 되어 영원히 멈출 수 있습니다.
  - on: node2
    run: pcs resource enable nfs_lvm nfs_share_iscsi nfs_daemon nfs_root nfs_share02 nfs_vip nfs_notify
    settle: true
    timeout: 600
    why:
      en: Starts the group. Wait until `pcs status` shows all its resources as started.
      ko: 그룹을 시작합니다. `pcs status` 명령에 모든 리소스가 시작된 것으로 나올 때까지 기다리세요.
  - on: node4
    run: |
      mkdir -p /mnt/test_nfs
      mount -t nfs4 {vip.nfs}:/nfs_share02 /mnt/test_nfs
    unless: mountpoint -q /mnt/test_nfs
    timeout: 180
    why:
      en: >-
        Mounts the export through the service's address. In NFS version 4, the path begins at the export with fsid
        0.
      ko: 서비스 주소로 마운트합니다. NFS 버전 4의 경로는 fsid가 0인 export에서 시작합니다.
checks:
  - id: system-id
    type: command
    task: 1
    run: lvm systemid; uname -n
    matches: '^ *system ID: (\S+)\s+\1$'
    timeout: 30
    point:
      en: LVM's system ID is the name of the node
      ko: LVM의 시스템 ID가 노드 이름입니다
    look: "labctl exec {node} -- lvm systemid"
  - id: order
    type: cib
    task: 4
    effective: true
    xpath: >-
      //group[@id='nfs_iscsi_group'][primitive[@type='LVM-activate']/following-sibling::primitive[@type='Filesystem']/following-sibling::primitive[@type='nfsserver']/following-sibling::primitive[@type='exportfs']/following-sibling::primitive[starts-with(@type, 'IPaddr')]/following-sibling::primitive[@type='nfsnotify']]
      [starts-with(primitive[last() - 1]/@type, 'IPaddr')]
    count: 1
    found:
      en: there is no group nfs_iscsi_group with these resources in this order
      ko: 이 리소스들이 이 순서로 들어 있는 nfs_iscsi_group 그룹이 없습니다
    point:
      en: "The order of the group is: volume, file system, server, exports, address, nfsnotify"
      ko: 그룹에 볼륨, 파일 시스템, 서버, export, 주소, nfsnotify가 이 순서로 있습니다
    look: "labctl exec node2 -- pcs resource config nfs_iscsi_group"
  - id: volume
    type: command
    task: 1
    any: true
    requires: [order]
    script: scripts/lvm-check-volume.sh vg_nfs lv_nfs {disk.sdc} all /nfs-share
    timeout: 30
    point:
      en: lv_nfs fills the disk sdc, and its XFS file system is mounted at /nfs-share
      ko: lv_nfs가 sdc 디스크 전체를 쓰고, 그 XFS 파일 시스템이 /nfs-share에 마운트되어 있습니다
    look: "labctl exec {node} -- lsblk --fs {disk.sdc}"
  - id: state
    type: cib
    task: 2
    effective: true
    xpath: //primitive[@type='nfsserver']/instance_attributes/nvpair[@name='nfs_shared_infodir'][@value='/nfs-share/nfs_iscsi' or @value='/nfs-share/nfs_iscsi/']
    count: 1
    point:
      en: The server stores its state on the disk that moves
      ko: 서버가 함께 옮겨 가는 디스크에 상태를 저장합니다
    look: "labctl exec node2 -- pcs resource config nfs_iscsi_group"
  - id: export-options
    type: cib
    task: 2
    effective: true
    requires: [order]
    xpath: >-
      //group[@id='nfs_iscsi_group']
      [primitive/instance_attributes[nvpair[@name='fsid'][@value='0' or @value='root']]
      [nvpair[@name='directory'][@value='/nfs-share/nfs_root' or @value='/nfs-share/nfs_root/']]
      [contains(nvpair[@name='clientspec']/@value, concat(substring-before('{subnet.internal}', '/'), '/'))]]
      [primitive/instance_attributes[nvpair[@name='fsid']/@value='1']
      [nvpair[@name='directory'][@value='/nfs-share/nfs_root/nfs_share02' or @value='/nfs-share/nfs_root/nfs_share02/']]
      [contains(nvpair[@name='clientspec']/@value, concat(substring-before('{subnet.internal}', '/'), '/'))]]
    found:
      en: the group does not have both exports with this directory, fsid and clientspec
      ko: 그룹에 directory, fsid, clientspec이 모두 맞는 export 두 개가 갖춰져 있지 않습니다
    point:
      en: nfs_root (fsid 0) and nfs_share02 (fsid 1) are exported to {subnet.internal}
      ko: nfs_root(fsid 0)와 nfs_share02(fsid 1)를 {subnet.internal}에 export합니다
    look: "labctl exec node4 -- pcs resource config"
  - id: name
    type: command
    task: 3
    run: getent hosts nfs | cut -d' ' -f1
    equals: "{vip.nfs}"
    point:
      en: Every node resolves the name nfs to {vip.nfs}
      ko: 모든 노드에서 nfs라는 이름이 {vip.nfs}로 해석됩니다
    look: labctl exec {node} -- getent hosts nfs
  - id: client-only
    type: scheduler
    task: 4
    never: {nfs_iscsi_group: node4}
    point:
      en: The group never runs on node4
      ko: 그룹이 node4에서 실행되지 않습니다
    look: "labctl exec node2 -- pcs constraint config"
  - id: notify
    type: command
    task: 4
    on: node2
    run: crm_mon --output-as=xml --include=none,resources
    matches: 'resource_agent="ocf:heartbeat:nfsnotify" role="Started"'
    requires: [order]
    found:
      en: nfsnotify is not started
      ko: nfsnotify가 시작되지 않았습니다
    point:
      en: nfsnotify is running
      ko: nfsnotify가 실행 중입니다
    look: "labctl exec node2 -- pcs status --full"
  - id: exports
    type: command
    task: 2
    on: node4
    run: showmount --no-headers --exports {vip.nfs}
    matches: '/nfs-share/nfs_root/nfs_share02 '
    timeout: 60
    requires: [order]
    point:
      en: The server exports nfs_share02 at the service's address
      ko: 서버가 서비스 주소에서 nfs_share02를 export합니다
    look: "labctl exec node4 -- pcs status"
  - id: client
    type: command
    task: 5
    on: node4
    run: |
      read -r source options < <(findmnt --raw --noheadings --output SOURCE,OPTIONS /mnt/test_nfs) ||
        problem "nothing is mounted at /mnt/test_nfs" "/mnt/test_nfs에 마운트된 것이 없습니다"
      # The server may be given by its name, and NFS version 3 needs the whole path.
      [[ ${source%/} = */nfs_share02 && ,$options, = *,addr={vip.nfs},* ]] ||
        problem "/mnt/test_nfs has $source" "/mnt/test_nfs에 마운트된 것: $source"
    timeout: 30
    requires: [exports]
    point:
      en: node4 has mounted it through the service's address
      ko: node4에서 서비스 주소로 마운트했습니다
    look: "labctl exec node4 -- findmnt /mnt/test_nfs"
  - id: autoactivation
    type: command
    task: 2
    requires: [order]
    script: scripts/lvm-check-boot.sh vg_nfs
    timeout: 60
    point:
      en: Only the cluster activates the shared storage
      ko: 공유 스토리지는 클러스터만 활성화합니다
    look: labctl exec {node} -- vgs --foreign -o+systemid,autoactivation
  - id: fstab
    type: command
    task: 2
    script: scripts/check-fstab.sh /dev/vg_nfs/lv_nfs /nfs-share
    timeout: 30
    point:
      en: Only the cluster mounts the file system
      ko: 파일 시스템은 클러스터만 마운트합니다
    look: labctl exec {node} -- findmnt --fstab
  - id: boot
    type: unit
    task: 2
    units: [nfs_server]
    enabled: false
    point:
      en: systemd does not start the NFS server at boot
      ko: 부팅할 때 systemd가 NFS 서버를 시작하지 않습니다
    look: labctl exec {node} -- systemctl status {unit.nfs_server}
  - type: intact
    id: fencing  # a stable id
  - id: failover
    type: again
    task: 5
    on: node4
    timeout: 180
    service: &share
      address: "{vip.nfs}"
      write: |
        file=/mnt/test_nfs/.labctl
        while read -r number; do echo "$number" >>$file && sync $file && echo "$number"; done
      # Creating a file waits for the end of the grace time; direct I/O bypasses the client's cache.
      read: |
        cd /mnt/test_nfs && rm "$(mktemp .labctl.XXXXXX)" || exit
        [ ! -e .labctl ] || dd if=.labctl iflag=direct bs=1M status=none
      remove: rm -f /mnt/test_nfs/.labctl*
    failover: fencing
    checks: [client, notify]
    requires: [system-id, volume, state, export-options, name, client-only, autoactivation, fstab, boot, fencing]
    point:
      en: A client can keep writing to its file when the server's node is fenced, and no confirmed line is lost
      ko: 서버의 노드가 펜싱되어도 클라이언트가 파일에 계속 쓸 수 있고, 기록이 확인된 줄은 사라지지 않습니다
    look: "labctl exec node4 -- pcs status"
  - id: everywhere
    type: again
    task: 2
    on: node4
    timeout: 180
    service: *share
    checks: [client, notify, exports]
    requires: [failover]
    point:
      en: The server can run on every node except node4
      ko: node4 노드를 제외한 모든 노드에서 서버가 실행될 수 있습니다
    look: "labctl exec node4 -- pcs status --full"
at_start: [system-id, order, state, name, client-only]
also_right:
  - why:
      en: A rule keeps the group away from node4.
      ko: 규칙으로 그룹이 node4에서 실행되지 않게 했습니다.
    after: solution
    steps:
      - on: node2
        run: |
          cibadmin --delete --xpath "//rsc_location[@rsc='nfs_iscsi_group']"
          pcs constraint location nfs_iscsi_group rule score=-INFINITY '#uname' eq {node4.hostname}
        timeout: 180
  - why:
      en: The client mounts the export by the name of the service.
      ko: 클라이언트가 서비스의 이름으로 export를 마운트했습니다.
    after: solution
    steps:
      - on: node4
        run: umount /mnt/test_nfs && mount -t nfs4 nfs:/nfs_share02/ /mnt/test_nfs
        timeout: 180
near_miss:
  - why:
      en: The NFS server is enabled on node1, so it starts at boot, without its disk.
      ko: node1에서 NFS 서버를 enable해서 부팅할 때 디스크 없이 시작됩니다.
    after: solution
    steps:
      - on: node1
        run: systemctl enable {unit.nfs_server}
        timeout: 180
    fails: boot
    says: enabled
  - why:
      en: The address comes before the exports, as on the slides.
      ko: 슬라이드처럼 주소가 export보다 먼저 올라옵니다.
    after: solution
    steps:
      - on: node2
        run: pcs resource group add nfs_iscsi_group nfs_vip --after nfs_daemon --wait
        timeout: 600
    fails: order
    says: with these resources in this order
cleanup:
  - on: node4
    run: umount -f -l /mnt/test_nfs
    unless: '! mountpoint -q /mnt/test_nfs'
debrief:
  remember:
    en: The address starts last and stops first. So clients reach the server only when it is ready.
    ko: 주소는 마지막에 시작되고 가장 먼저 중지됩니다. 그래야 클라이언트가 준비를 마친 서버에만 접속합니다.
  question:
    en: A client is copying a large file when the server's node fails. What does the client notice?
    ko: 클라이언트가 큰 파일을 복사하는 중에 서버의 노드에 장애가 났습니다. 클라이언트에서는 어떻게 보일까요?
  answer:
    en: >-
      The copy pauses. The client repeats the requests that were not answered. When the server is running on
      another node, the copy continues.
    ko: >-
      복사가 멈춥니다. 클라이언트는 응답받지 못한 요청을 반복하다가, 다른 노드에서 서버가 다시 시작되면 복사를
      이어 갑니다.
slide: NFS, nfsserver, exportfs, nfsnotify (서비스 구성)
links:
  - https://docs.redhat.com/en/documentation/red_hat_enterprise_linux/9/html/configuring_and_managing_high_availability_clusters/index
  - https://man7.org/linux/man-pages/man5/nfs.conf.5.html
