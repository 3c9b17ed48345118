title:
  en: Connect a disk over iSCSI
  ko: iSCSI로 디스크 연결하기
intro:
  en: >-
    node4 offers one disk under the target name `iqn.2024-01.org.example:archive`. Its ACL admits only the initiator
    `iqn.2024-01.org.example:backup`, which node2 will be.
  ko: >-
    node4가 `iqn.2024-01.org.example:archive`라는 타깃 이름으로 디스크 하나를 제공합니다. ACL은
    `iqn.2024-01.org.example:backup` 이니시에이터만 허용하며, node2가 그 역할을 맡습니다.
nodes: [node2, node4]
start: nodes
prepare:
  - on: node4
    run: |
      systemctl enable --now target 2>/dev/null || systemctl enable --now {unit.target}
      mkdir -p /var/lib/iscsi_disks
      targetcli backstores/fileio create tape /var/lib/iscsi_disks/tape.img 1G
      targetcli iscsi/ create iqn.2024-01.org.example:archive
      targetcli iscsi/iqn.2024-01.org.example:archive/tpg1/luns/ create /backstores/fileio/tape
      targetcli iscsi/iqn.2024-01.org.example:archive/tpg1/acls/ create iqn.2024-01.org.example:backup
steps:
  - on: node2
    run: |
      echo InitiatorName=iqn.2024-01.org.example:backup >{path.initiatorname}
      systemctl restart {unit.iscsi_initiator}
    why:
      en: Set the node's initiator name. The daemon reads this file only when it starts.
      ko: 노드의 이니시에이터 이름을 정합니다. 데몬은 시작할 때만 이 파일을 읽습니다.
  - on: node2
    run: iscsiadm -m discovery -t sendtargets -p {node4.internal}
    shows: example:archive
    why:
      en: Ask the server which targets it has. The node stores a record of each.
      ko: 서버에 어떤 타깃이 있는지 묻습니다. 노드는 타깃마다 레코드를 저장합니다.
    look:
      en: The line has the portal, and then the target's name.
      ko: 포털 다음에 타깃 이름이 나옵니다.
  - on: node2
    run: iscsiadm -m node -T iqn.2024-01.org.example:archive -p {node4.internal} --login
    shows: successful
    why:
      en: Log in. `-T` and `-p` select the record.
      ko: 로그인합니다. `-T`와 `-p`로 레코드를 고릅니다.
  - on: node2
    run: iscsiadm -m session -P 3 | grep -E 'Target:|Attached scsi disk'
    shows: Attached scsi disk
    why:
      en: See which disks the session has brought.
      ko: 이 세션으로 어떤 디스크가 생겼는지 봅니다.
    look:
      en: Such a name can change at a reboot; the links in `/dev/disk/by-id` do not. `lsblk` shows the disks' sizes.
      ko: >-
        이런 이름은 재부팅하면 바뀔 수 있지만 `/dev/disk/by-id`의 링크는 바뀌지 않습니다. 디스크 크기는 `lsblk` 명령으로
        볼 수 있습니다.
  - on: node2
    run: |
      iscsiadm -m node -T iqn.2024-01.org.example:archive -p {node4.internal} -o update -n node.startup -v automatic
      systemctl enable {unit.iscsi_login}
    why:
      en: >-
        A login at boot needs two things: the record must be `automatic`, and the service that logs in must be enabled.
      ko: >-
        부팅할 때 로그인하려면 두 가지가 필요합니다. 레코드가 `automatic`이어야 하고, 로그인을 맡는 서비스가 활성화되어
        있어야 합니다.
failure:
  - on: node2
    run: |
      iscsiadm -m node -T iqn.2024-01.org.example:archive -p {node4.internal} --logout
      echo InitiatorName=iqn.2024-01.org.example:bakcup >{path.initiatorname}
      systemctl restart {unit.iscsi_initiator}
    printed: false
    why:
      en: Misspell the initiator's name.
      ko: 이니시에이터 이름을 틀리게 적습니다.
  - on: node2
    run: iscsiadm -m node -T iqn.2024-01.org.example:archive -p {node4.internal} --login
    fails: true
    shows: Could not log
    why:
      en: After somebody has edited the node, the login is refused.
      ko: 누군가 노드의 설정을 고친 뒤로 로그인이 거부됩니다.
  - on: node2
    run: cat {path.initiatorname}
    shows: bakcup
    why:
      en: The target checks the initiator's name, so compare that with its ACL.
      ko: 타깃은 이니시에이터 이름을 확인하므로 이 이름을 ACL과 비교합니다.
  - on: node4
    run: targetcli ls iscsi/iqn.2024-01.org.example:archive/tpg1/acls
    shows: example:backup
    why:
      en: List the ACL on the server.
      ko: 서버에서 ACL을 확인합니다.
    look:
      en: The node has `bakcup`, the ACL `backup`.
      ko: 노드에는 `bakcup`, ACL에는 `backup`이라고 적혀 있습니다.
