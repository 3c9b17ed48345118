id: day3/gfs2-grow
place: 110
title:
  en: Enlarge a GFS2 file system and add a node
  ko: GFS2를 늘리고 노드 추가하기
minutes: 20
aim:
  en: >-
    Sooner or later a cluster file system fills up, or another node has to mount it. You can enlarge it and add nodes
    while the other nodes are writing. Extending the volume does not enlarge the file system; that is a separate step.
    Each node that mounts it needs its own journal.
  ko: >-
    클러스터 파일 시스템은 언젠가 가득 차고, 마운트할 노드도 늘어납니다. 두 작업 모두 다른 노드가 쓰는 동안 할 수
    있습니다. 볼륨을 늘려도 파일 시스템은 그대로이므로 따로 늘려야 합니다. 또한 마운트하는 노드마다 저널이 하나씩
    필요합니다.
worked_example: gfs2
tasks:
  - en: >-
      All nodes except node4 have mounted the GFS2 file system on `vg_gfs2/lv_gfs2` at `/gfs2-share`. On each of them,
      the service `lab-writer` is writing to it. Do not interrupt this service in the following steps.
    ko: >-
      node4 노드를 제외한 모든 노드가 `vg_gfs2/lv_gfs2`의 GFS2를 `/gfs2-share`에 마운트했고, 각 노드에서 `lab-writer`
      서비스가 여기에 쓰고 있습니다. 아래 작업을 하는 동안 이 서비스를 중단하지 마세요.
  - en: Enlarge the volume `lv_gfs2` from 1 GiB to at least 1.5 GiB. All nodes that use it must see the new size.
    ko: "`lv_gfs2` 볼륨을 1GiB에서 1.5GiB 이상으로 늘리세요. 볼륨을 쓰는 모든 노드에서 새 크기가 보여야 합니다."
  - en: Enlarge the file system to the size of the volume.
    ko: 파일 시스템도 볼륨 크기만큼 늘리세요.
  - en: >-
      Let the cluster mount the file system on node4, too. It has no journal for node4 yet, and the constraint
      `not-yet` keeps it off node4.
    ko: >-
      클러스터가 node4에도 파일 시스템을 마운트하게 하세요. 지금은 node4의 저널이 없고, `not-yet` 제약 조건이
      node4에서 실행되는 것을 막고 있습니다.
hints:
  - en: >-
      Work from the lowest layer upwards. First extend the volume with `lvextend`. Then run `lvchange --refresh` on
      each node, so that it sees the new size. Finally, run `gfs2_grow` with the mount point, on one node.
    ko: >-
      아래 계층부터 차례로 합니다. 먼저 `lvextend` 명령으로 볼륨을 늘립니다. 다음으로 각 노드에서 `lvchange --refresh`
      명령을 실행해 새 크기를 알게 합니다. 마지막으로 한 노드에서, 마운트한 디렉터리에 `gfs2_grow` 명령을 실행합니다.
    tasks: [2, 3]
  - en: "`gfs2_jadd`, on one node, adds a journal to the mounted file system. Remove the constraint after that."
    ko: 한 노드에서 `gfs2_jadd` 명령으로 마운트된 파일 시스템에 저널을 추가하세요. 그다음에 제약 조건을 지웁니다.
    tasks: [4]
  - en: >-
      `lvextend --size 1536M vg_gfs2/lv_gfs2`, then `lvchange --refresh vg_gfs2/lv_gfs2` on each node, `gfs2_grow
      /gfs2-share`, `gfs2_jadd -j 1 -J 32 /gfs2-share` and `pcs constraint delete not-yet`.
    ko: >-
      `lvextend --size 1536M vg_gfs2/lv_gfs2` 명령을 실행한 뒤 노드마다 `lvchange --refresh
      vg_gfs2/lv_gfs2` 명령을 실행합니다. 그다음 `gfs2_grow /gfs2-share`, `gfs2_jadd -j 1 -J 32
      /gfs2-share`, `pcs constraint delete not-yet` 명령을 차례로 실행합니다.
    tasks: [2, 3, 4]
needs: [block, lvm, dlm]
nodes: [node1, node2, node3, node4]
fewer_nodes: {node3: node2, node4: node3}
memory: 1GiB
start: fresh
keep: true
prepare:
  - on: all
    run: |
      {include:scripts/enable-devices-file.sh}
      lvm lvmdevices --adddev {disk.sdd}
      {include:scripts/enable-lvmlockd.sh}
  - on: node4
    run: |
      pcs property set no-quorum-policy=freeze
      {include:scripts/create-locking-group.sh}
      pcs resource enable dlm lvmlockd
    settle: true
    timeout: 600
  - on: node4
    run: |
      vgcreate --shared vg_gfs2 {disk.sdd}
      lvcreate --yes --size 1G --name lv_gfs2 vg_gfs2
      mkfs.gfs2 -O -K -j $(({cluster.size} - 1)) -J 32 -p lock_dlm -t {cluster.name}:gfs2disk /dev/vg_gfs2/lv_gfs2
      lvchange -an vg_gfs2/lv_gfs2
    timeout: 300
  - on: node4
    run: |
      {include:scripts/create-gfs2-group.sh}
      pcs constraint order start locking-clone then shared_vg-clone id=locks-first
      pcs constraint colocation add shared_vg-clone with locking-clone id=locks-here
      cibadmin --create --scope constraints --xml-text \
        "<rsc_location id='not-yet' rsc='shared_vg-clone' node='{node4.hostname}' score='-INFINITY'/>"
      pcs resource enable shared_lv shared_fs
    settle: true
    timeout: 600
  - on: [node1, node2, node3]
    run: |
      systemd-run --quiet --unit=lab-writer sh -c '
        until mountpoint --quiet /gfs2-share; do sleep 1; done
        exec >>/gfs2-share/log.$(hostname); while date; do sleep 1; done'
    unless: systemctl --quiet is-active lab-writer
    volatile: true
solution:
  - on: node1
    run: lvextend --size 1536M vg_gfs2/lv_gfs2
    unless: '[ "$(blockdev --getsize64 /dev/vg_gfs2/lv_gfs2)" -ge 1610612736 ]'
    timeout: 300
    why:
      en: Enlarges the volume on one node, while it is active on all of them. lvmlockd allows this.
      ko: 모든 노드에서 활성화된 채로 한 노드에서 볼륨을 늘립니다. lvmlockd가 이를 허용합니다.
  - on: [node1, node2, node3]
    run: lvchange --refresh vg_gfs2/lv_gfs2
    timeout: 300
    why:
      en: Makes the kernel of each node use the new size.
      ko: 각 노드의 커널이 새 크기를 알게 합니다.
  - on: node1
    run: gfs2_grow /gfs2-share
    unless: "[ $(($(stat -f -c '%b * %S' /gfs2-share))) -ge 1449551462 ]"
    timeout: 300
    why:
      en: >-
        Enlarges the file system. Run this on one node, with the mount point; the other nodes see
        the result within 30 seconds.
      ko: 파일 시스템을 늘립니다. 한 노드에서 마운트한 디렉터리에 실행하면 30초 안에 다른 노드에도 반영됩니다.
  - on: node1
    run: gfs2_jadd -j 1 -J 32 /gfs2-share
    unless: "! cibadmin --query --xpath \"//rsc_location[@id='not-yet']\""
    timeout: 300
    why:
      en: Adds a journal, with the same size as the others.
      ko: 다른 저널과 같은 크기로 저널을 하나 추가합니다.
  - on: node4
    run: pcs constraint delete not-yet
    unless: "! cibadmin --query --xpath \"//rsc_location[@id='not-yet']\""
    why:
      en: node4 has a journal now, so the cluster can activate the volume and mount the file system there.
      ko: 이제 node4의 저널이 있으므로 클러스터가 거기에서 볼륨을 활성화하고 파일 시스템을 마운트할 수 있습니다.
  - on: node4
    run: crm_resource --wait
    timeout: 600
    why:
      en: Waits until the file system is mounted on node4.
      ko: node4에 마운트될 때까지 기다립니다.
checks:
  - id: volume
    type: command
    task: 2
    on: [node1, node2, node3]
    run: |
      size=$(blockdev --getsize64 /dev/vg_gfs2/lv_gfs2) ||
        problem "the volume is not active on this node" "이 노드에서 볼륨이 활성화되지 않았습니다"
      [ "$size" -ge 1610612736 ] ||
        problem "on this node, the volume has $((size / 1048576)) MiB" "이 노드가 보는 볼륨의 크기: $((size / 1048576)) MiB"
    point:
      en: The volume has 1.5 GiB on all nodes that use it
      ko: 볼륨을 쓰는 모든 노드에서 볼륨 크기가 1.5GiB로 보입니다
    look: "labctl exec {node} -- lsblk /dev/vg_gfs2/lv_gfs2"
  - id: room
    type: command
    task: 3
    on: [node1, node2, node3]
    run: |
      # By itself, a node updates the size only every 30 s (statfs_quantum in gfs2(5)).
      echo 1 | tee /sys/fs/gfs2/*/statfs_sync >/dev/null
      echo "$(($(stat -f -c '%b * %S' /gfs2-share) / 2 ** 20)) MiB / $(($(blockdev --getsize64 /dev/vg_gfs2/lv_gfs2) / 2 ** 20)) MiB"
      [ $(($(stat -f -c '%b * %S' /gfs2-share))) -ge $(($(blockdev --getsize64 /dev/vg_gfs2/lv_gfs2) * 9 / 10)) ]
    timeout: 30
    requires: [volume]
    found:
      en: the file system is smaller than its volume
      ko: 파일 시스템이 볼륨보다 작습니다
    quote: '.+ MiB'
    point:
      en: The file system is as large as the volume
      ko: 파일 시스템이 볼륨만큼 큽니다
    look: "labctl exec {node} -- df -h /gfs2-share"
  - id: mounted
    type: command
    task: 4
    on: node4
    run: findmnt --noheadings --output FSTYPE /gfs2-share
    equals: gfs2
    timeout: 30
    point:
      en: The file system is mounted on node4
      ko: node4에 파일 시스템이 마운트되어 있습니다
    look: "labctl exec {node} -- pcs status"
  - id: managed
    type: command
    task: 4
    on: node4
    requires: [mounted]
    run: crm_resource --resource shared_vg-clone --locate --quiet | grep -xF {node4.hostname}
    timeout: 30
    found:
      en: shared_vg-clone is not running on node4
      ko: shared_vg-clone이 node4에서 실행 중이 아닙니다
    point:
      en: The cluster has mounted it
      ko: 클러스터가 마운트했습니다
    look: "labctl exec {node} -- pcs constraint"
  - id: shared
    type: command
    task: 4
    on: node4
    run: cd /gfs2-share && cat log.{node1.hostname} log.{node2.hostname} log.{node3.hostname} >/dev/null
    timeout: 30
    requires: [mounted]
    found:
      en: the files that the other nodes write are missing on node4
      ko: 다른 노드가 쓰는 파일이 node4에 없습니다
    point:
      en: node4 can read what the other nodes write
      ko: node4에서 다른 노드가 쓴 내용을 읽을 수 있습니다
    look: "labctl exec {node} -- ls -l /gfs2-share"
  - id: uninterrupted
    type: command
    task: 1
    on: [node1, node2, node3]
    run: systemctl is-active lab-writer
    equals: active
    found:
      en: >-
        lab-writer has stopped on this node and does not start again. Start the exercise again: `labctl exercise
        day3/gfs2-grow --reset`
      ko: >-
        이 노드의 lab-writer가 멈췄고 다시 시작되지 않습니다. 실습을 처음부터 다시 하세요: `labctl exercise
        day3/gfs2-grow --reset`
    point:
      en: The service lab-writer was not interrupted
      ko: lab-writer 서비스가 중단되지 않았습니다
    look: "labctl exec {node} -- systemctl status lab-writer"
  - id: not-restarted
    type: events
    task: 1
    on: [node1, node2, node3]
    requires: [uninterrupted]
    final: true
    never:
      - {event: logged, program: systemd, matches: '^lab-writer\.service: (Deactivated|Main process exited)'}
    found:
      en: "lab-writer was restarted. Start the exercise again: `labctl exercise day3/gfs2-grow --reset`"
      ko: "lab-writer가 다시 시작되었습니다. 실습을 처음부터 다시 하세요: `labctl exercise day3/gfs2-grow --reset`"
    point:
      en: The service lab-writer was not restarted
      ko: lab-writer 서비스가 다시 시작된 적이 없습니다
    look: "labctl exec {node} -- journalctl -u lab-writer"
  - type: intact
at_start: [volume, mounted]
also_right:
  - why:
      en: First node4 is added, with a larger journal; then the file system is enlarged, from another node.
      ko: 더 큰 저널로 node4 노드를 먼저 추가하고, 그다음 다른 노드에서 크기를 늘렸습니다.
    steps:
      - on: node1
        run: gfs2_jadd -J 64 /gfs2-share && pcs constraint delete not-yet && crm_resource --wait
        timeout: 600
      - on: node3
        run: lvextend --extents +128 vg_gfs2/lv_gfs2
        timeout: 300
      - on: all
        run: lvchange --refresh vg_gfs2/lv_gfs2
        timeout: 300
      - on: node2
        run: gfs2_grow /gfs2-share
        timeout: 300
near_miss:
  - why:
      en: The service was stopped on node2.
      ko: node2에서 서비스를 멈췄습니다.
    after: solution
    steps:
      - on: node2
        run: systemctl stop lab-writer
    fails: uninterrupted
    says: lab-writer has stopped on this node
  - why:
      en: Only the volume is enlarged, not the file system.
      ko: 볼륨만 늘리고 파일 시스템은 늘리지 않았습니다.
    steps:
      - on: node1
        run: lvextend --size 1536M vg_gfs2/lv_gfs2
        timeout: 300
      - on: [node1, node2, node3]
        run: lvchange --refresh vg_gfs2/lv_gfs2
        timeout: 300
    fails: room
    says: the file system is smaller than its volume
debrief:
  remember:
    en: >-
      Enlarge from the lowest layer upwards: first the volume, then the file system. Each node that mounts it
      needs its own journal.
    ko: 아래 계층부터 늘립니다. 볼륨이 먼저이고 파일 시스템이 나중입니다. 마운트하는 노드마다 저널이 하나씩 필요합니다.
  question:
    en: You have made the file system too large. Can you make it smaller again?
    ko: 파일 시스템을 너무 크게 늘렸습니다. 다시 줄일 수 있을까요?
  answer:
    en: >-
      No, GFS2 can only grow. You would have to copy the data to a new, smaller file system. So enlarge it in
      small steps.
    ko: >-
      줄일 수 없습니다. GFS2는 늘리기만 할 수 있으므로 더 작은 파일 시스템을 만들어 데이터를 복사해야 합니다.
      조금씩 늘리세요.
slide: GFS2, gfs2_grow, gfs2_jadd (서비스 구성)
links:
  - https://docs.redhat.com/en/documentation/red_hat_enterprise_linux/9/html/configuring_gfs2_file_systems/index
  - https://manpages.debian.org/bookworm/gfs2-utils/gfs2_grow.8.en.html
  - https://manpages.debian.org/bookworm/gfs2-utils/gfs2_jadd.8.en.html
