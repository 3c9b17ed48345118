id: day2/iscsi-grow
place: 50
title:
  en: Add a disk without interrupting services
  ko: 운영 중에 디스크 추가하기
minutes: 10
aim:
  en: >-
    Services are using the existing disks while you add another one. If a node logs out and in again to see the
    new disk, it loses the other disks for a moment, and the services on them fail. A rescan finds new disks in
    the open session and disturbs nothing.
  ko: >-
    서비스가 기존 디스크를 쓰고 있는 동안 디스크를 추가합니다. 새 디스크를 보려고 로그아웃했다가 다시 로그인하면
    그동안 기존 디스크가 사라지고, 그 디스크를 쓰던 서비스가 멈춥니다. rescan은 열린 세션에서 새 디스크를 찾으며
    아무것도 방해하지 않습니다.
tasks:
  - en: >-
      On node4, add a fourth disk named `sde` to the target `{target.name}`: 2 GiB, in the file
      `/var/lib/iscsi_disks/sde_disk.img`. Save the configuration of the target.
    ko: >-
      node4의 `{target.name}` 타깃에 네 번째 디스크 `sde`를 추가하세요. 크기는 2GiB, 파일은
      `/var/lib/iscsi_disks/sde_disk.img`입니다. 타깃의 설정도 저장하세요.
  - en: Make node1 and node2 see the new disk in their current sessions, without logging in again.
    ko: node1과 node2가 다시 로그인하지 않고 지금의 세션에서 새 디스크를 볼 수 있게 하세요.
    builds_on: [1]
hints:
  - en: >-
      On node4, do the same as for the first three disks: create a backstore, then a LUN. All ACLs get it
      automatically.
    ko: node4에서는 처음 세 디스크와 똑같이 합니다. 백스토어를 만들고 LUN을 만드세요. 모든 ACL에 자동으로 연결됩니다.
    tasks: [1]
  - en: >-
      `targetcli backstores/fileio create sde /var/lib/iscsi_disks/sde_disk.img 2G`, then `targetcli
      iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sde`, then `targetcli saveconfig`.
    ko: >-
      `targetcli backstores/fileio create sde /var/lib/iscsi_disks/sde_disk.img 2G`,
      `targetcli iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sde`,
      `targetcli saveconfig` 명령을 차례로 실행합니다.
    tasks: [1]
  - en: The nodes do not look for new disks by themselves. Run `iscsiadm -m session --rescan` on node1 and node2.
    ko: 노드는 새 디스크를 스스로 찾지 않습니다. node1과 node2에서 `iscsiadm -m session --rescan` 명령을 실행하세요.
    tasks: [2]
  - en: >-
      If you gave the LUN a wrong file or size, a real target lets you delete it at any time (the LUN, the backstore,
      then the file). If the target runs in user space, this works only while no node is logged in, and here the nodes
      must stay logged in. Then start again: `labctl exercise day2/iscsi-grow --reset`.
    ko: >-
      LUN의 파일이나 크기를 잘못 지정했다면, 실제 타깃에서는 언제든지 LUN, 백스토어, 파일 순서로 지울 수 있습니다.
      타깃이 사용자 공간에서 실행될 때는 로그인한 노드가 없어야 지울 수 있는데, 이 실습에서는 로그아웃하면 안
      됩니다. 그때는 `labctl exercise day2/iscsi-grow --reset` 명령으로 처음부터 다시 하세요.
    tasks: [1]
notes:
  - mode: container
    text:
      en: If the host's kernel has no iSCSI, the target and the sessions run in user space. The commands are the same.
      ko: 호스트 커널에 iSCSI가 없으면 타깃과 세션이 사용자 공간에서 실행됩니다. 명령은 같습니다.
needs: [block]
nodes: [node1, node2, node4]
start: nodes
prepare:
  - on: node4
    script: scripts/iscsi-prepare-target.sh
  - on: [node1, node2]
    run: |
      iscsiadm -m discovery -t sendtargets -p {node4.storage}
      iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v automatic
      iscsiadm -m node -T {target.name} -p {node4.storage} --login
      iscsiadm -m session | cut -d' ' -f2 >/var/lib/session-at-start
solution:
  - on: node4
    run: targetcli backstores/fileio create sde /var/lib/iscsi_disks/sde_disk.img 2G
    unless: targetcli ls backstores/fileio | grep -q sde_disk.img
    why:
      en: Creates the file that stores the data of the disk.
      ko: 디스크의 데이터를 저장할 파일을 만듭니다.
  - on: node4
    run: targetcli iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/sde
    unless: targetcli ls iscsi/{target.name}/tpg1/luns | grep -q sde_disk.img
    why:
      en: Creates a LUN for it. The running target offers it immediately to every ACL.
      ko: LUN을 만들면 실행 중인 타깃이 모든 ACL에 바로 제공합니다.
  - on: node4
    run: targetcli saveconfig
    why:
      en: Saves the configuration for the next start.
      ko: 다음에 시작할 때를 위해 저장합니다.
  - on: [node1, node2]
    run: iscsiadm -m session --rescan
    why:
      en: The node queries the target for its disks in the open session. The other three disks stay in use.
      ko: 노드가 열린 세션에서 어떤 디스크가 있는지 다시 확인합니다. 다른 세 디스크는 계속 쓸 수 있습니다.
checks:
  - id: served
    type: command
    task: 1
    on: node4
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-backstores.sh}
      stores=$(targetcli ls backstores/fileio 1)
      grep -qE 'o- sde .*\[/+var/+lib/+iscsi_disks/+sde_disk.img ' <<<"$stores" || report_backstores "$stores"
      file=/var/lib/iscsi_disks/sde_disk.img
      size=$(stat -c %s $file) || problem "$file is missing" "$file 파일이 없습니다"
      [ "$size" = 2147483648 ] || problem "$file has $size bytes" "$file 파일의 크기는 ${size}바이트입니다"
    point:
      en: The target has the disk sde of 2 GiB
      ko: 타깃에 2GiB 디스크 sde가 있습니다
    look: labctl exec node4 -- targetcli ls
  - id: saved
    type: command
    task: 1
    on: node4
    script: scripts/saved_target.py {target.name} --lun sde --acls {node1.initiator} {node2.initiator} --mapped 4
    point:
      en: The LUN is in the saved configuration
      ko: 저장된 설정에 LUN이 있습니다
    look: labctl exec node4 -- sh -c 'grep storage_object /etc/*target/saveconfig.json'
  - id: seen
    type: command
    task: 2
    on: [node1, node2]
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      sizes=$(disk_sizes)
      [ "$(grep -c -x 2147483648 <<<"$sizes")" = 4 ] || report_sizes "$sizes"
    point:
      en: The node sees four disks
      ko: 노드에 디스크 네 개가 보입니다
    look: labctl exec {node} -- iscsiadm -m session -P 3
  - id: same
    type: command
    task: 2
    on: [node1, node2]
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      iscsiadm -m session | cut -d' ' -f2 | diff - /var/lib/session-at-start && exit
      # The original session is still open, beside another one.
      iscsiadm -m session | grep -qFf /var/lib/session-at-start && report_sessions
      exit 1
    found:
      en: >-
        the original session has ended, and cannot be restored. Start again: `labctl exercise day2/iscsi-grow
        --reset`
      ko: >-
        처음의 세션이 끝났습니다. 이 세션은 되돌릴 수 없으므로 처음부터 다시 하세요: `labctl exercise day2/iscsi-grow
        --reset`
    point:
      en: The node still uses its original session
      ko: 노드가 처음의 세션을 그대로 쓰고 있습니다
    look: labctl exec {node} -- iscsiadm -m session
  - type: intact
    look: labctl validate
at_start: [served, saved, seen]
also_right:
  - why:
      en: >-
        Created in an interactive session of targetcli, which saves automatically; the nodes rescan each session
        by its number.
      ko: 자동으로 저장하는 대화형 targetcli에서 만들고, 노드에서는 세션 번호마다 rescan했습니다.
    steps:
      - on: node4
        run: |
          targetcli <<'END'
          /backstores/fileio create file_or_dev=/var/lib/iscsi_disks/sde_disk.img name=sde size=2G
          /iscsi/{target.name}/tpg1/luns create storage_object=/backstores/fileio/sde
          exit
          END
      - on: [node1, node2]
        run: iscsiadm -m session -r "$(iscsiadm -m session | sed -n 's/.*\[\([0-9]*\)\].*/\1/p' | head -n 1)" --rescan
near_miss:
  - why:
      en: node2 logs out and in again, so it has no disks for a moment.
      ko: node2가 로그아웃한 뒤 다시 로그인했습니다. 그동안 디스크가 사라집니다.
    after: solution
    steps:
      - {on: node2, run: "iscsiadm -m node -u; iscsiadm -m node -l"}
    fails: same
    says: the original session has ended
debrief:
  remember:
    en: A rescan shows new disks in an open session. Services on the other disks are not affected.
    ko: rescan을 하면 열려 있는 세션에서 새 디스크를 볼 수 있고, 다른 디스크를 쓰는 서비스에는 영향이 없습니다.
  question:
    en: >-
      A disk with an XFS file system was enlarged on the target. What do you still have to do on the node to use
      the new space?
    ko: 타깃에서 XFS가 있는 디스크의 크기를 늘렸습니다. 노드에서 공간을 더 쓰려면 무엇을 더 해야 할까요?
  answer:
    en: >-
      First a rescan, so that the kernel learns the new size. Then enlarge every layer, from the disk upwards; the
      last one is the file system, with `xfs_growfs`.
    ko: >-
      먼저 rescan으로 커널에 새 크기를 알립니다. 그다음 디스크에서 가까운 계층부터 차례로 늘리고, 마지막에
      `xfs_growfs` 명령으로 파일 시스템을 늘립니다.
slide: Adding a disk to the target (GFS2, 디스크가 부족한 경우)
links:
  - https://github.com/open-iscsi/open-iscsi/blob/master/doc/iscsiadm.8.template
  - https://github.com/open-iscsi/targetcli-fb/blob/master/targetcli.8
