id: day2/multipath
place: 55
title:
  en: Two paths to one disk (multipath)
  ko: 디스크 하나에 경로 두 개 (multipath)
minutes: 25
aim:
  en: >-
    With one path to a shared disk, a single cable or switch can stop a service. With two, the node sees the disk
    twice. Multipath joins both paths into one device, and repeats a request on the other path if one fails.
  ko: >-
    공유 디스크로 가는 경로가 하나뿐이면 케이블이나 스위치 하나의 고장으로 서비스가 멈춥니다. 경로가 둘이면 노드에 같은
    디스크가 두 번 보입니다. multipath는 두 경로를 장치 하나로 묶고, 한 경로가 고장 나면 요청을 다른 경로로 다시 보냅니다.
tasks:
  - en: >-
      Log node1 in to the target `{target.name}` on node2 through two networks: at `{node2.storage}` and at
      `{node2.internal}`.
    ko: >-
      node1에서 node2의 `{target.name}` 타깃에 두 네트워크로 로그인하세요. 주소는 `{node2.storage}`와
      `{node2.internal}`입니다.
  - en: Join both paths into the device `/dev/mapper/shared`. It must keep working when either path fails.
    ko: 두 경로를 `/dev/mapper/shared` 장치로 묶으세요. 어느 경로가 고장 나도 장치가 계속 동작해야 합니다.
  - en: >-
      Make requests to this device fail when no path is left, instead of being queued. A cluster can only react to an
      error that is reported.
    ko: >-
      남은 경로가 없으면 이 장치에 대한 요청이 대기하지 않고 실패하게 하세요. 클러스터는 오류를 받아야 대응할 수
      있습니다.
  - en: Make sure that node1 has the device with both paths again after a reboot.
    ko: node1을 재부팅해도 장치와 두 경로가 다시 생기게 하세요.
hints:
  - en: >-
      Run the discovery for each address: `iscsiadm -m discovery -t sendtargets -p ADDRESS`. Set `node.startup` to
      `automatic` in both records, and log in. `lsblk --scsi` then shows two disks.
    ko: >-
      주소마다 `iscsiadm -m discovery -t sendtargets -p 주소` 명령을 실행하세요. 두 레코드의 `node.startup`을
      `automatic`으로 바꾸고 로그인하면 `lsblk --scsi` 명령에 디스크 두 개가 나옵니다.
    tasks: [1, 4]
  - en: >-
      Multipath recognizes the paths of a disk by its WWID, which `/usr/lib/udev/scsi_id -g -u DISK` prints. It is
      the same for both.
    ko: >-
      multipath는 WWID로 같은 디스크의 경로를 알아봅니다. WWID는 `/usr/lib/udev/scsi_id -g -u 디스크` 명령으로 볼 수
      있으며 두 디스크의 값이 같습니다.
    tasks: [2]
  - en: >-
      Create `/etc/multipath.conf` with a section `multipaths`, and in it a section `multipath` with `wwid`, `alias`
      and `no_path_retry`; see `man multipath.conf`. In the section `defaults`, `no_path_retry` would be overridden by
      the built-in settings for this kind of disk.
    ko: >-
      `/etc/multipath.conf`에 `multipaths` 섹션을 만들고, 그 안의 `multipath` 섹션에 `wwid`, `alias`,
      `no_path_retry`를 적으세요(`man multipath.conf`). `no_path_retry`를 `defaults` 섹션에 적으면 이 종류의 디스크에
      대한 내장 설정이 우선합니다.
    tasks: [2, 3]
  - en: >-
      `multipath -a DISK` adds the disk to those that multipath manages. Enable and restart `{unit.multipath}`, and
      look at `multipath -ll`. The features must not include `queue_if_no_path`.
    ko: >-
      `multipath -a 디스크` 명령으로 multipath가 관리할 디스크에 추가합니다. `{unit.multipath}` 서비스를 enable하고
      재시작한 뒤 `multipath -ll` 명령으로 확인하세요. features에 `queue_if_no_path`가 없어야 합니다.
    tasks: [2, 4]
notes:
  - text:
      en: >-
        node2 is the storage server, and is already set up. The second path uses the cluster's network only because
        the lab has no second storage network. As a test, `labctl check` cuts each path in turn, and reboots node1.
      ko: >-
        node2는 스토리지 서버이며 이미 설정되어 있습니다. 두 번째 경로가 클러스터 네트워크를 쓰는 것은 랩에 스토리지
        네트워크가 하나뿐이기 때문입니다. `labctl check` 명령은 테스트로 경로를 하나씩 끊고 node1을 재부팅합니다.
needs: [block, vm]
nodes: [node1, node2]
memory: 1GiB
start: nodes
prepare:
  - on: node2
    timeout: 300
    run: |
      systemctl enable --now target 2>/dev/null || systemctl enable --now {unit.target}
      mkdir -p /var/lib/iscsi_disks
      targetcli <<'END'
      /backstores/fileio create shared /var/lib/iscsi_disks/shared.img 1G
      /iscsi/ create {target.name}
      /iscsi/{target.name}/tpg1/luns/ create /backstores/fileio/shared
      /iscsi/{target.name}/tpg1/acls/ create {node1.initiator}
      saveconfig
      END
  - on: node1
    run: |
      echo InitiatorName={node1.initiator} >{path.initiatorname}
      systemctl restart {unit.iscsi_initiator}
      systemctl disable --now {unit.multipath}
solution:
  - on: node1
    run: |
      for portal in {node2.storage} {node2.internal}; do
        iscsiadm -m discovery -t sendtargets -p "$portal"
        iscsiadm -m node -T {target.name} -p "$portal" -o update -n node.startup -v automatic
        iscsiadm -m session | grep -F " $portal:" || iscsiadm -m node -T {target.name} -p "$portal" --login
      done
      systemctl enable {unit.iscsi_login}
    until: test -e /dev/disk/by-path/ip-{node2.storage}:3260-iscsi-{target.name}-lun-0
    why:
      en: Each address gets its own record and session, and each session its own disk. The login is skipped if the session exists. Both sessions are opened at boot.
      ko: 주소마다 레코드와 세션이 따로 생기고, 세션마다 디스크가 하나씩 나타납니다. 세션이 이미 있으면 로그인은 건너뜁니다. 두 세션 모두 부팅할 때 열립니다.
  - on: node1
    run: |
      disk=/dev/disk/by-path/ip-{node2.storage}:3260-iscsi-{target.name}-lun-0
      cat >/etc/multipath.conf <<END
      multipaths {
          multipath {
              wwid $(/usr/lib/udev/scsi_id -g -u "$disk")
              alias shared
              no_path_retry fail
          }
      }
      END
      modprobe dm-multipath
      multipath -a "$(readlink -f "$disk")"
    why:
      en: >-
        The WWID identifies the disk on any path and any node. The section `multipaths` takes precedence over the
        built-in settings.
      ko: WWID는 어느 경로, 어느 노드에서나 같은 디스크를 가리킵니다. `multipaths` 섹션은 내장 설정보다 우선합니다.
  - on: node1
    run: |
      systemctl enable {unit.multipath}
      systemctl restart {unit.multipath}
    until: >-
      [ "$(dmsetup status shared | grep -oE '[0-9]+:[0-9]+ A' | wc -l)" = 2 ]
    why:
      en: multipathd creates the device, tests its paths, and uses a path again when it has recovered.
      ko: multipathd가 장치를 만들고 경로를 검사하며, 복구된 경로를 다시 사용합니다.
checks:
  - id: sessions
    type: command
    task: 1
    on: node1
    timeout: 30
    run: |
      for portal in {node2.storage} {node2.internal}; do
        iscsiadm -m session | grep -F " $portal:" | grep -qwF {target.name} ||
          problem "there is no session at $portal" "$portal 주소의 세션이 없습니다"
      done
    point:
      en: node1 is logged in to the target at both addresses
      ko: node1이 두 주소로 타깃에 로그인되어 있습니다
    look: labctl exec node1 -- iscsiadm -m session
  - id: paths
    type: command
    task: 2
    on: node1
    timeout: 120
    requires: [sessions]
    run: |
      {include:scripts/report.sh}
      {include:scripts/multipath-functions.sh}
      # multipathd may add a path after the boot has finished.
      if systemctl --quiet is-active {unit.multipath} && [ "$(cut -d. -f1 /proc/uptime)" -lt {pace.start} ]; then
        within {pace.grace} both_active
      fi
      dmsetup table shared 2>/dev/null | grep -qw multipath ||
        report "the multipath devices are" "multipath 장치" "$(dmsetup table | sed -n 's/: .* multipath .*//p')"
      for portal in {node2.storage} {node2.internal}; do
        path_is A "$portal" || problem "it has no working path through $portal" "$portal 주소를 지나는 정상 경로가 없습니다"
      done
    point:
      en: /dev/mapper/shared has a working path through each network
      ko: /dev/mapper/shared에 네트워크마다 정상 경로가 하나씩 있습니다
    look: labctl exec node1 -- multipath -ll
  - id: queue
    type: command
    task: 3
    on: node1
    timeout: 30
    requires: [paths]
    run: dmsetup table shared
    lacks: queue_if_no_path
    found:
      en: the device queues requests when it has no path (queue_if_no_path)
      ko: 경로가 없으면 장치가 요청을 대기시킵니다(queue_if_no_path)
    point:
      en: Without a path, requests to the device fail
      ko: 경로가 없으면 장치에 대한 요청이 실패합니다
    look: labctl exec node1 -- multipath -ll
  - id: daemon
    type: unit
    task: 4
    on: node1
    units: [multipath]
    active: true
    enabled: true
    point:
      en: multipathd is running, and starts at boot
      ko: multipathd가 실행 중이고 부팅할 때 시작됩니다
    look: labctl exec node1 -- systemctl status {unit.multipath}
  - id: startup
    type: command
    task: 4
    on: node1
    timeout: 30
    requires: [sessions]
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      for portal in {node2.storage} {node2.internal}; do require_automatic $portal; done
    point:
      en: node1 logs in at both addresses at boot
      ko: 부팅할 때 node1이 두 주소로 로그인합니다
    look: labctl exec node1 -- iscsiadm -m node -o show
  - id: cut
    type: again
    task: 2
    on: node1
    timeout: 600
    run: |
      {include:scripts/multipath-functions.sh}
      {include:scripts/multipath-proof-cut.sh}
    undo: nft delete table ip labctl_proof
    checks: [paths]
    requires: [daemon]
    point:
      en: The device can be read and written while either path is cut, and the path comes back
      ko: 어느 경로가 끊겨도 장치를 읽고 쓸 수 있고, 끊긴 경로가 다시 돌아옵니다
    look: labctl exec node1 -- multipath -ll
  - id: reboot
    type: again
    task: 4
    on: node1
    reboot: true
    checks: [sessions, paths, queue]
    requires: [daemon, startup]
    point:
      en: After a reboot, node1 has the device with both paths
      ko: 재부팅한 뒤에도 node1에 장치와 두 경로가 있습니다
    look: labctl exec node1 -- multipath -ll
  - type: intact
    look: labctl validate
at_start: [sessions, daemon]
also_right:
  - why:
      en: Both paths are used at once, and no_path_retry is set for all disks in the section overrides.
      ko: 두 경로를 동시에 쓰고, no_path_retry는 overrides 섹션에서 모든 디스크에 설정했습니다.
    after: solution
    steps:
      - on: node1
        run: |
          sed -i 's/no_path_retry fail/path_grouping_policy multibus/' /etc/multipath.conf
          printf 'overrides {\n    no_path_retry fail\n}\n' >>/etc/multipath.conf
          systemctl restart {unit.multipath}
          multipath -ll
near_miss:
  - why:
      en: Requests are queued for ever, so a service hangs instead of failing, and cannot even be stopped.
      ko: 요청이 끝없이 대기하므로 서비스가 실패하지 않고 멈춰 버리며, 중지할 수도 없습니다.
    after: solution
    steps:
      - on: node1
        run: |
          sed -i 's/no_path_retry fail/no_path_retry queue/' /etc/multipath.conf
          systemctl restart {unit.multipath}
          until dmsetup table shared | grep queue_if_no_path; do sleep 1; done
    fails: queue
    says: queues requests
  - why:
      en: Only one path is connected at boot. The device works, so nobody notices until that path fails.
      ko: 부팅할 때 경로 하나만 연결됩니다. 장치는 동작하므로 그 경로가 고장 날 때까지 아무도 알아차리지 못합니다.
    after: solution
    steps:
      - {on: node1, run: "iscsiadm -m node -T {target.name} -p {node2.internal} -o update -n node.startup -v manual"}
    fails: startup
    says: node.startup = manual
  - why:
      en: multipathd was started, but not enabled.
      ko: multipathd를 시작만 하고 enable하지 않았습니다.
    after: solution
    steps:
      - {on: node1, run: "systemctl disable {unit.multipath}"}
    fails: daemon
    says: multipathd
debrief:
  remember:
    en: >-
      Put file systems and LVM on the multipath device, never on one of its paths. Give it the same name on every node
      with an alias; names such as `mpatha` can differ between nodes.
    ko: >-
      파일 시스템과 LVM은 개별 경로가 아니라 multipath 장치 위에 만드세요. `mpatha` 같은 이름은 노드마다 다를 수
      있으므로 alias로 모든 노드에서 같은 이름을 쓰세요.
  question:
    en: A node of a cluster has `no_path_retry queue`, and loses both paths. What happens to its `Filesystem` resource?
    ko: >-
      `no_path_retry queue`로 설정한 클러스터 노드가 두 경로를 모두 잃었습니다. 그 노드의 `Filesystem` 리소스는 어떻게
      될까요?
  answer:
    en: >-
      Every request waits. A monitor operation that only looks at the mount still succeeds, so the service hangs
      unnoticed. One that reads the disk (`OCF_CHECK_LEVEL=10`) times out; then the stop hangs too, and the node is
      fenced.
    ko: >-
      모든 요청이 대기합니다. 마운트 여부만 보는 monitor는 계속 성공하므로 서비스가 멈춰도 클러스터가 모릅니다.
      디스크를 읽는 monitor(`OCF_CHECK_LEVEL=10`)는 시간 초과로 실패하고, 이어서 stop도 멈추므로 노드가 펜싱됩니다.
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://manpages.debian.org/bookworm/multipath-tools/multipath.conf.5.en.html
  - https://github.com/opensvc/multipath-tools
