id: day2/iscsi-initiator
place: 30
title:
  en: "Initiators: connect four nodes to the shared disks"
  ko: "이니시에이터: 네 노드에 공유 디스크 연결하기"
minutes: 20
path: 230
stage: exam
aim:
  en: >-
    The target identifies nodes by their initiator names, so each node needs its own name. If two nodes have the
    same name, each login of one closes the session of the other. After a reboot, the disks must be connected
    again automatically, before the cluster needs them.
  ko: >-
    타깃은 이니시에이터 이름으로 노드를 구분하므로 노드마다 고유한 이름이 필요합니다. 두 노드의 이름이 같으면
    한쪽이 로그인할 때마다 다른 쪽의 세션이 닫힙니다. 재부팅 후에는 클러스터가 디스크를 쓰기 전에 디스크가
    자동으로 다시 연결되어야 합니다.
worked_example: iscsi-login
tasks:
  - en: "Give each node its own initiator name: `{node1.initiator}` on node1, and so on up to `{node4.initiator}` on node4."
    ko: >-
      각 노드에 고유한 이니시에이터 이름을 지정하세요. node1은 `{node1.initiator}`이고, node4의
      `{node4.initiator}`까지 같은 방식입니다.
  - en: >-
      Log each node in to the target `{target.name}` at `{node4.storage}` (node4 in the storage network), so that it
      has three disks of 2 GiB from it.
    ko: >-
      각 노드에서 `{node4.storage}`(storage 네트워크의 node4)의 `{target.name}` 타깃에 로그인해 2GiB 디스크 세 개를
      연결하세요.
    builds_on: [1]
  - en: Make each node connect its disks again automatically after a reboot.
    ko: 재부팅하면 각 노드에 디스크가 자동으로 다시 연결되게 하세요.
hints:
  - en: The name is in `{path.initiatorname}`. iscsid reads this file only when it starts, so restart it after the change.
    ko: 이름은 `{path.initiatorname}`에 있습니다. iscsid는 시작할 때만 이 파일을 읽으므로 바꾼 뒤에는 재시작하세요.
    tasks: [1]
  - en: >-
      First ask the target what it offers (discovery): `iscsiadm -m discovery -t sendtargets -p {node4.storage}`.
      Then log in: `iscsiadm -m node --login`.
    ko: >-
      먼저 `iscsiadm -m discovery -t sendtargets -p {node4.storage}` 명령으로 타깃이 무엇을
      제공하는지 묻고(discovery), `iscsiadm -m node --login` 명령으로 로그인합니다.
    tasks: [2]
  - en: >-
      `iscsiadm -m node -o show` shows the node's record of the target. With `node.startup = manual`, the default on
      Debian, the node does not log in at boot.
    ko: >-
      `iscsiadm -m node -o show` 명령으로 타깃에 대한 레코드를 볼 수 있습니다. Debian의 기본값인 `node.startup =
      manual`이면 부팅할 때 로그인하지 않습니다.
    tasks: [3]
  - en: >-
      Change the record: `iscsiadm -m node -o update -n node.startup -v automatic`. The service `{unit.iscsi_login}`
      logs in at boot, so it must be enabled.
    ko: >-
      `iscsiadm -m node -o update -n node.startup -v automatic` 명령으로 레코드를 바꾸세요. 부팅할 때
      `{unit.iscsi_login}` 서비스가 로그인하므로 이 서비스가 enable되어 있어야 합니다.
    tasks: [3]
notes:
  - mode: container
    text:
      en: >-
        If the host's kernel has no iSCSI, iscsiadm runs its sessions in user space. Commands, records and exit
        codes are the same.
      ko: 호스트 커널에 iSCSI가 없으면 iscsiadm이 세션을 사용자 공간에서 실행합니다. 명령, 레코드, 종료 코드는 같습니다.
  - text:
      en: >-
        Here node4 also logs in to its own target, so that all four nodes have the same disks. Outside of a lab,
        do not use a target's own disks over iSCSI.
      ko: >-
        네 노드가 모두 같은 디스크를 갖도록, 여기서는 node4도 자신의 타깃에 로그인합니다. 실제 환경에서는 타깃이
        자신의 디스크를 iSCSI로 쓰지 않게 하세요.
needs: [block]
nodes: [node1, node2, node3, node4]
start: nodes
prepare:
  - on: node4
    script: scripts/iscsi-initiator-prepare.sh
  - on: all
    run: echo "InitiatorName=iqn.1994-05.com.redhat:$(od -An -N6 -tx1 /dev/urandom | tr -d ' ')" >{path.initiatorname}
  - on: all
    run: systemctl disable {unit.iscsi_login}
solution:
  - on: all
    run: |
      echo InitiatorName={node1.initiator} | sed "s/node1/$(hostname -s)/" >{path.initiatorname}
      systemctl restart {unit.iscsi_initiator}
    why:
      en: Writes the initiator name into the file; `sed` replaces node1 with the name of this node. iscsid reads the file when it restarts.
      ko: 이니시에이터 이름을 파일에 씁니다. `sed`는 node1을 이 노드의 이름으로 바꿉니다. 그다음 파일을 읽도록 iscsid를 재시작합니다.
  - on: all
    run: |
      iscsiadm -m discovery -t sendtargets -p {node4.storage}
      iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v automatic
    why:
      en: The discovery creates a record of each target that it finds. With `automatic`, the node logs in at boot.
      ko: discovery는 제공되는 타깃마다 레코드를 만듭니다. `automatic`으로 지정하면 부팅할 때 로그인합니다.
  - on: all
    run: iscsiadm -m node -T {target.name} -p {node4.storage} --login
    unless: iscsiadm -m session | grep -q {node4.storage}
    why:
      en: Opens the session. The disks appear with it.
      ko: 세션이 열리면 디스크가 나타납니다.
  - on: all
    run: systemctl enable {unit.iscsi_login}
    why:
      en: Enables the service that logs in at boot.
      ko: 부팅할 때 로그인하는 서비스를 enable합니다.
checks:
  - id: names
    type: command
    task: 1
    run: |
      name={node1.initiator}
      # iscsid takes the first line that is not a comment: open-iscsi, cfg_get_string_param().
      given=$(sed -n 's/^[^#]*InitiatorName[^=]*=\s*\(\S\+\).*/\1/p' {path.initiatorname} | head -n 1)
      right=${name/node1/$(hostname -s)}
      test "${given,,}" = "$right" ||
        problem "the initiator name is ${given:-missing}, not $right" "이니시에이터 이름: ${given:-없음} (필요한 값: $right)"
    point:
      en: Each node has its own initiator name
      ko: 노드마다 고유한 이니시에이터 이름이 있습니다
    look: labctl exec {node} -- cat /etc/iscsi/initiatorname.iscsi
  - id: session
    type: command
    task: 2
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      name={node1.initiator}
      count=$(iscsiadm -m session -P 1 | grep -A 20 -F 'Current Portal: '{node4.storage}: | grep -A 9 -F "Initiatorname: ${name/node1/$(hostname -s)}" | grep -c LOGGED_IN)
      [ "$count" = 1 ] || report_sessions
    point:
      en: The node is logged in with this name at node4's storage address
      ko: 노드가 이 이름으로 node4의 storage 주소에 로그인되어 있습니다
    look: labctl exec {node} -- iscsiadm -m session -P 1
  - id: disks
    type: command
    task: 2
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      sizes=$(iscsiadm -m session -P 3 |
        awk -v portal={node4.storage}: '/Current Portal:/ { mine = index($0, portal) }
          mine && /Attached scsi disk/ { print "/dev/" $4 }' |
        xargs -r -n 1 blockdev --getsize64) || exit
      [ "$(xargs <<<"$sizes")" = "2147483648 2147483648 2147483648" ] || report_sizes "$sizes"
    requires: [session]
    point:
      en: The node has three disks of 2 GiB
      ko: 노드에 2GiB 디스크 세 개가 있습니다
    look: labctl exec {node} -- iscsiadm -m session -P 3
  - id: startup
    type: command
    task: 3
    run: |
      {include:scripts/report.sh}
      {include:scripts/iscsi-node-functions.sh}
      require_automatic {node4.storage}
      unit={unit.iscsi_login}
      state=$(systemctl is-enabled $unit)
      [[ $state =~ ^(enabled|static|indirect|alias|generated) ]] ||
        problem "$unit is ${state:-not installed}" "$unit 서비스의 상태: ${state:-설치되지 않음}"
    requires: [session]
    point:
      en: The node logs in automatically at boot
      ko: 부팅할 때 노드가 자동으로 로그인합니다
    look: labctl exec {node} -- iscsiadm -m node -o show
  - id: reboot
    type: again
    task: 3
    on: [node1, node2, node3]
    reboot: true
    together: true
    checks: [session, disks]
    requires: [names, startup]
    point:
      en: After a reboot, node1, node2 and node3 have their disks again
      ko: node1, node2, node3을 재부팅하면 디스크가 다시 연결됩니다
    look: labctl exec node1 -- iscsiadm -m node -o show
  - type: intact
    look: labctl validate
at_start: [names, session]
also_right:
  - why:
      en: automatic is set as the default before the discovery, and the names are edited in the files.
      ko: discovery 전에 automatic을 기본값으로 정하고, 이름은 파일에서 고쳤습니다.
    proofs: true
    steps:
      - on: all
        run: |
          sed -i "s/=.*/ = iqn.2023-02.com.example:$(hostname -s).init/" {path.initiatorname}
          sed -i '/^node.startup/d' /etc/iscsi/iscsid.conf
          echo 'node.startup = automatic' >>/etc/iscsi/iscsid.conf
          systemctl restart {unit.iscsi_initiator}
          iscsiadm -m discovery -t sendtargets -p {node4.storage}
          iscsiadm -m node --login
          systemctl enable {unit.iscsi_login}
  - why:
      en: automatic is set for the connection, which iscsiadm also honors.
      ko: automatic을 연결(connection)에 설정했습니다. iscsiadm은 이 설정도 따릅니다.
    proofs: true
    steps:
      - on: all
        run: |
          echo "InitiatorName=iqn.2023-02.com.example:$(hostname -s).init" >{path.initiatorname}
          systemctl restart {unit.iscsi_initiator}
          iscsiadm -m discovery -t sendtargets -p {node4.storage}
          iscsiadm -m node -o update -n node.startup -v manual
          iscsiadm -m node -o update -n 'node.conn[0].startup' -v automatic
          iscsiadm -m node --login
          systemctl enable {unit.iscsi_login}
near_miss:
  - why:
      en: The same file was copied to every node, so node2 uses the name of node1.
      ko: 파일 하나를 모든 노드에 복사하여 node2가 node1의 이름을 씁니다.
    after: solution
    steps:
      - {on: node2, run: "echo InitiatorName={node1.initiator} >{path.initiatorname}"}
    fails: names
    says: node1.init, not iqn
  - why:
      en: node3 does not log in at boot.
      ko: node3에서는 부팅 시 로그인하지 않습니다.
    after: solution
    steps:
      - {on: node3, run: "iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v manual"}
    fails: startup
    says: node.startup = manual
debrief:
  remember:
    en: >-
      Each node needs its own initiator name. A cloned machine has the name of the original, so change it before
      the first login.
    ko: 이니시에이터 이름은 노드마다 달라야 합니다. 복제한 서버는 이름까지 복제되므로 처음 로그인하기 전에 바꾸세요.
  question:
    en: Two nodes share an initiator name, and their disks keep disappearing and returning. Why?
    ko: 두 노드의 이니시에이터 이름이 같은데, 디스크가 자꾸 사라졌다가 돌아옵니다. 왜 그럴까요?
  answer:
    en: >-
      For the target, each login looks like the same initiator coming back, so it closes the earlier session. The
      other node then logs in again, and so on.
    ko: >-
      타깃은 같은 이니시에이터가 다시 접속한 것으로 보고 이전 세션을 닫습니다. 그러면 다른 노드가 다시 로그인하고,
      이것이 반복됩니다.
slide: Initiator names, discovery, login and rescan on all nodes (ISCSI, 노드 1번부터 4번까지 iscsi장치 추가)
links:
  - https://github.com/open-iscsi/open-iscsi/blob/master/doc/iscsiadm.8.template
  - https://github.com/open-iscsi/open-iscsi/blob/master/README
