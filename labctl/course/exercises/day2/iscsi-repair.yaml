id: day2/iscsi-repair
place: 40
title:
  en: "Troubleshooting: the target closes the connection"
  ko: "문제 해결: 타깃이 연결을 끊을 때"
minutes: 20
aim:
  en: >-
    The message `error (1020 - ISCSI_ERR_TCP_CONN_CLOSE)` in the journal means that the target closed the connection.
    If you stop iscsid, only the message goes away. The cause is almost always a name, a password or an address that
    differs between the two sides. So look at both sides before you change anything.
  ko: >-
    저널의 `error (1020 - ISCSI_ERR_TCP_CONN_CLOSE)`는 타깃이 연결을 끊었다는 뜻입니다. iscsid를 중지하면 메시지만
    사라집니다. 원인은 거의 언제나 양쪽의 이름, 암호, 주소가 서로 다른 것입니다. 그러니 무엇을 바꾸기 전에 양쪽을 모두
    확인하세요.
tasks:
  - en: >-
      node1 and node2 should each have three disks from node4 (`{node4.storage}`), but the target rejects both nodes,
      each for a different reason. Fix both causes, so that the nodes are logged in with their correct initiator
      names, `{node1.initiator}` and `{node2.initiator}`.
    ko: >-
      node1과 node2는 node4(`{node4.storage}`)의 디스크를 세 개씩 써야 하는데, 타깃이 서로 다른 이유로 두 노드를
      거부합니다. 두 원인을 모두 고쳐서, 두 노드가 올바른 이니시에이터 이름인 `{node1.initiator}`과
      `{node2.initiator}`으로 로그인해 있게 하세요.
    also_checks: [guarded]
  - en: Make sure that both nodes can read and write their three disks.
    ko: 두 노드가 디스크 세 개를 모두 읽고 쓸 수 있는지 확인하세요.
  - en: >-
      Keep the target restricted to the initiators in its list (its ACLs), and make the corrected list survive a
      restart of the target's service.
    ko: 타깃이 계속 목록(ACL)에 있는 이니시에이터만 받아들이게 하고, 고친 목록이 타깃 서비스를 재시작해도 남게 하세요.
    builds_on: [1]
hints:
  - en: >-
      See the rejection yourself: run `iscsiadm -m node --login` on both nodes. Then compare the name that each
      node uses with the names that the target expects.
    ko: >-
      두 노드에서 `iscsiadm -m node --login` 명령을 실행해 거부되는 것을 직접 확인하세요. 그다음 각 노드가 쓰는
      이름과 타깃이 기다리는 이름을 비교하세요.
    tasks: [1]
  - en: >-
      The name of a node is in its file `{path.initiatorname}`. The names that the target expects: `targetcli ls
      iscsi/{target.name}/tpg1/acls` on node4.
    ko: >-
      노드의 이름은 그 노드의 `{path.initiatorname}` 파일에 있습니다. 타깃이 기다리는 이름은 node4에서 `targetcli ls
      iscsi/{target.name}/tpg1/acls` 명령으로 볼 수 있습니다.
    tasks: [1]
  - en: Compare the names letter by letter. One node has a typo in its own name, the other in its ACL on the target.
    ko: 이름을 한 글자씩 비교하세요. 한 노드는 자신의 이름에, 다른 노드는 타깃의 ACL에 오타가 있습니다.
    tasks: [1]
  - en: >-
      After you have corrected the file, run `systemctl restart {unit.iscsi_initiator}` and log in again. To correct
      the ACL, delete the wrong one and create the right one in `targetcli` (`acls/ delete OLD`, `acls/ create NEW`),
      then run `targetcli saveconfig`.
    ko: >-
      파일을 고친 뒤에는 `systemctl restart {unit.iscsi_initiator}` 명령을 실행하고 다시 로그인하세요. ACL은
      `targetcli`에서 잘못된 것을 지우고 올바른 것을 만든 다음(`acls/ delete 이전이름`, `acls/ create 새이름`)
      `targetcli saveconfig` 명령으로 저장합니다.
    tasks: [1, 2, 3]
notes:
  - mode: container
    text:
      en: >-
        If the host's kernel has no iSCSI, iscsiadm reports the rejection as error 19 or 24. Only a kernel prints
        the line with 1020.
      ko: >-
        호스트 커널에 iSCSI가 없으면 iscsiadm이 거부를 오류 19 또는 24로 알려 줍니다. 1020이 있는 줄은 커널만
        출력합니다.
needs: [block]
nodes: [node1, node2, node4]
start: nodes
prepare:
  - on: node4
    script: scripts/iscsi-repair-prepare.sh
  - on: node1
    run: |
      name={node1.initiator}
      echo "InitiatorName=${name%it}ti" >{path.initiatorname}
      systemctl try-restart {unit.iscsi_initiator}
  - on: [node1, node2]
    run: |
      iscsiadm -m node -T {target.name} -p {node4.storage}:3260,1 -o new
      iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v automatic
      ! iscsiadm -m node -T {target.name} -p {node4.storage} --login
solution:
  - on: node1
    run: |
      echo InitiatorName={node1.initiator} >{path.initiatorname}
      systemctl restart {unit.iscsi_initiator}
    why:
      en: The name of node1 had a typo, so it was not in the target's list.
      ko: node1의 이름에 오타가 있어서 타깃의 목록에 없는 이름이었습니다.
  - on: node4
    run: |
      targetcli ls iscsi/{target.name}/tpg1/acls
      wrong=$(targetcli ls iscsi/{target.name}/tpg1/acls | grep -o 'iqn[^ ]*' | grep -v node1)
      targetcli iscsi/{target.name}/tpg1/acls/ delete $wrong
      targetcli iscsi/{target.name}/tpg1/acls/ create {node2.initiator}
    unless: targetcli ls iscsi/{target.name}/tpg1/acls | grep -q {node2.initiator}
    why:
      en: The name of node2 was right, but the target's ACL for it lacked the last letter. The second line only copies the wrong name from the list.
      ko: node2의 이름은 맞았지만, 타깃의 ACL에는 마지막 글자가 빠져 있었습니다. 둘째 줄은 목록에서 잘못된 이름을 옮겨 적을 뿐입니다.
  - on: node4
    run: targetcli saveconfig
    why:
      en: Saves the configuration for the next start.
      ko: 다음에 시작할 때를 위해 저장합니다.
  - on: [node1, node2]
    run: iscsiadm -m node -T {target.name} -p {node4.storage} --login
    unless: iscsiadm -m session | grep -q {node4.storage}
    why:
      en: Now both sides match, and the target accepts the login.
      ko: 이제 양쪽이 일치하므로 타깃이 로그인을 받아들입니다.
checks:
  - id: session
    type: command
    task: 1
    on: [node1, node2]
    run: |
      case $(hostname -s) in node1) name={node1.initiator};; *) name={node2.initiator};; esac
      sessions=$(iscsiadm -m session -P 1)
      grep -E 'Current Portal:|Initiatorname:|Session State:' <<<"$sessions" >&2
      grep -A 20 -F 'Current Portal: '{node4.storage}: <<<"$sessions" | grep -A 9 -F "Initiatorname: $name" | grep -c LOGGED_IN
    rc: null
    equals: "1"
    found:
      en: there is no session with node4 that uses this node's initiator name
      ko: 이 노드의 이니시에이터 이름으로 연결된 node4와의 세션이 없습니다
    quote: '(Portal|Initiatorname|iSCSI Session State): .*|No active sessions'
    point:
      en: The node is logged in to node4 with its own initiator name
      ko: 노드가 자신의 이니시에이터 이름으로 node4에 로그인되어 있습니다
    look: labctl exec {node} -- iscsiadm -m node --login
  - id: io
    type: command
    task: 2
    on: [node1, node2]
    run: |
      set -e -o pipefail
      disks=$(iscsiadm -m session -P 3 | sed -n 's/.*Attached scsi disk \([a-z]*\).*/\1/p')
      count=$(wc -w <<<"$disks")
      [ "$count" -eq 3 ] || problem "the number of the node's disks is $count" "노드의 디스크는 ${count}개입니다"
      for disk in $disks; do
        last=$(( $(blockdev --getsize64 /dev/$disk) / 4096 - 1 ))
        dd if=/dev/$disk of=/run/last-block bs=4096 skip=$last count=1 iflag=direct status=none ||
          problem "/dev/$disk cannot be read" "/dev/$disk 디스크를 읽을 수 없습니다"
        dd if=/run/last-block of=/dev/$disk bs=4096 seek=$last count=1 oflag=direct conv=notrunc,fsync status=none ||
          problem "/dev/$disk cannot be written" "/dev/$disk 디스크에 쓸 수 없습니다"
      done
    timeout: 20
    requires: [session]
    point:
      en: The node has three disks and can read and write them
      ko: 노드에 디스크 세 개가 있고 읽고 쓸 수 있습니다
    look: labctl exec {node} -- iscsiadm -m session -P 3
  - id: guarded
    type: command
    task: 3
    on: node4
    run: |
      given=$(targetcli iscsi/{target.name}/tpg1 get attribute generate_node_acls) || exit
      [[ $given = *generate_node_acls=0* ]] ||
        problem "the target accepts every initiator (generate_node_acls is not 0)" \
          "타깃이 모든 이니시에이터를 받아들입니다(generate_node_acls가 0이 아닙니다)"
    point:
      en: The target accepts only initiators in its list
      ko: 목록에 있는 이니시에이터만 타깃에 로그인할 수 있습니다
    look: labctl exec node4 -- targetcli ls iscsi
  - id: saved
    type: command
    task: 3
    on: node4
    script: scripts/saved_target.py {target.name} --acls {node1.initiator} {node2.initiator} --conceal
      --attribute generate_node_acls=0
    point:
      en: The corrected list is saved
      ko: 고친 목록이 저장되어 있습니다
    look: labctl exec node4 -- sh -c 'grep node_wwn /etc/*target/saveconfig.json'
  - type: intact
    requires: [session]
    strict: true
    look: labctl validate
at_start: [session, saved]
also_right:
  - why:
      en: >-
        The right name is added to the list next to the wrong one, in a targetcli session, which saves
        automatically.
      ko: 자동으로 저장되는 targetcli 세션에서, 잘못된 이름 옆에 올바른 이름을 추가했습니다.
    steps:
      - on: node1
        run: sed -i s/ti$/it/ {path.initiatorname} && systemctl restart {unit.iscsi_initiator}
      - on: node4
        run: printf '%s\n' 'cd /iscsi/{target.name}/tpg1/acls' 'create {node2.initiator}' exit | targetcli
      - on: [node1, node2]
        run: iscsiadm -m node --login
near_miss:
  - why:
      en: Instead of fixing the cause, the target is opened to every initiator.
      ko: 원인을 고치지 않고, 모든 이니시에이터를 받아들이도록 타깃을 열었습니다.
    after: solution
    steps:
      - on: node4
        run: targetcli iscsi/{target.name}/tpg1 set attribute generate_node_acls=1 demo_mode_write_protect=0
    fails: guarded
    says: the target accepts every initiator
  - why:
      en: The list on the target is corrected, but not saved.
      ko: 타깃의 목록을 고쳤지만 저장하지 않았습니다.
    steps:
      - on: node4
        run: targetcli iscsi/{target.name}/tpg1/acls/ create {node2.initiator}
    fails: saved
    says: the saved list does not give each node its disks
debrief:
  remember:
    en: >-
      Look at both sides before you change one. The initiator knows only that it was rejected. The target's list
      shows which initiators are accepted.
    ko: >-
      한쪽을 고치기 전에 양쪽을 모두 확인하세요. 이니시에이터는 거부당했다는 것만 압니다. 누구를 받아들이는지는
      타깃의 목록에 있습니다.
  question:
    en: With `generate_node_acls=1` both nodes could log in. Why is that not a solution?
    ko: "`generate_node_acls=1`로 설정하면 두 노드 모두 로그인됩니다. 왜 이것은 해결이 아닐까요?"
  answer:
    en: >-
      The target would then accept every machine that can reach it. The wrong names would still be there, and your
      data would no longer be protected.
    ko: 타깃에 접속할 수 있는 모든 서버를 받아들이게 됩니다. 잘못된 이름은 그대로이고, 데이터는 더 이상 보호되지 않습니다.
slide: The error of iscsid, 1020 (ISCSID 오류)
links:
  - https://github.com/open-iscsi/open-iscsi/blob/master/README
  - https://github.com/open-iscsi/targetcli-fb/blob/master/targetcli.8
