# The built-in exam. docs/reference/exam-file.md describes the keys.
id: final
title:
  en: Final exam
  ko: 최종 시험
intro:
  en: >-
    Build one cluster from node1, node2 and node3. node4 is the storage server and the client; do not change it. Keep
    root's password and its ssh login as they are. Grading reboots all nodes first, so make everything survive a
    reboot. Each part of a task is scored separately. You can use the manual pages and the help of pcs.
  ko: >-
    node1, node2, node3으로 클러스터 하나를 구성하세요. node4는 스토리지 서버이자 클라이언트이므로 바꾸지 마세요.
    root의 암호와 ssh 로그인도 그대로 두세요. 채점할 때 모든 노드를 먼저 재부팅하므로 모든 설정이 재부팅 후에도
    유지되어야 합니다. 과제마다 부분 점수가 있습니다. 매뉴얼 페이지와 pcs 도움말은 볼 수 있습니다.
minutes: 180
pass_percent: 70
needs: [block]
nodes: [node1, node2, node3]
servers: [node4]
start: nodes

values:
  cluster.name: {one_of: [orion, lyra, vega, draco, cygnus, aquila, pavo, carina, hydra, lupus]}
  password.hacluster: {one_of: [maple47, cedar82, birch19, aspen63, larch58, rowan34]}
  vip.web: {network: internal, first: 151, last: 199}
  exam.address: {network: internal, first: 151, last: 199}
  exam.token: {one_of: [2500, 3500, 4000, 4500, 5000]}
  exam.lun: {first: 1, last: 2}  # the kernel's target has the LUNs 0 to 2, and tgtd 1 to 3
  exam.disk: {one_of: ["/dev/disk/by-path/ip-{node4.storage}:3260-iscsi-{target.name}-lun-{exam.lun}"]}
  exam.label: {one_of: [webdata, content, pages, htdocs, public]}
  exam.site: {one_of: [shop, news, wiki, forum, portal, library, museum]}
  exam.extra: {one_of: [backup-ip, admin-ip, report-ip, mirror-ip]}
  exam.failures: {first: 2, last: 7}
  exam.home: {one_of: [node1, node2, node3]}
  exam.spare: {one_of: [node1, node2, node3]}
  exam.log: {one_of: [ha-events, cluster-alerts, pcmk-notify, ha-audit]}
  exam.user: {one_of: [auditor, watcher, helpdesk, support, trainee]}
  exam.role: {one_of: [viewer, observer, inspect, readers]}

actual:
  actual.node1: {expected: "{node1.hostname}", xpath: "//nodes/node[starts-with(@uname, 'node1')]", attribute: uname}
  actual.node2: {expected: "{node2.hostname}", xpath: "//nodes/node[starts-with(@uname, 'node2')]", attribute: uname}
  actual.node3: {expected: "{node3.hostname}", xpath: "//nodes/node[starts-with(@uname, 'node3')]", attribute: uname}
  actual.victim:
    expected: node3
    run: &fenceable-node |
      option() { crm_resource --resource "$device" --get-parameter "$1" 2>/dev/null; }
      reboots() {
        devices=$(stonith_admin --list "$1" --output-as=xml | sed -n 's/.*name="device">\([^<]*\).*/\1/p')
        for device in $devices; do
          [[ $(option ipport) = "$2" && $(option pcmk_reboot_action) =~ ^(reboot)?$ ]] &&
            stonith_admin --query "$device" >/dev/null || return
        done
        test -n "$devices" && echo "${1%%.*}"
      }
      systemctl --quiet is-active pacemaker || exit
      reboots {actual.node3} {node3.bmc_port} || reboots {actual.node2} {node2.bmc_port}
  actual.disk:
    expected: "{exam.disk}"
    run: for disk in /dev/disk/by-path/ip-{node4.storage}:*; do blkid --probe "$disk" | grep -q ' TYPE=' && echo "$disk"; done
  actual.group: {expected: "{exam.site}", xpath: //group}
  actual.fs: {expected: "{exam.site}-fs", xpath: "//primitive[@type='Filesystem']", effective: true}
  actual.server:
    expected: "{exam.site}-web"
    xpath: //primitive[starts-with(@type, 'apache') or @type='httpd']
    effective: true
  actual.ip:
    expected: "{exam.site}-ip"
    xpath: //primitive[starts-with(@type, 'IPaddr')][@id!='{exam.extra}'][parent::group or .//@value='{vip.web}']
    effective: true
  actual.extra:
    expected: "{exam.extra}"
    xpath: //primitive[starts-with(@type, 'IPaddr')][@id!='{actual.ip}']
    effective: true
  actual.agent: {expected: /var/lib/pacemaker/alert_file.sh, xpath: //alert, attribute: path}
  actual.log:
    expected: /var/log/{exam.log}.log
    run: ls -d /var/log/{exam.log}.log $(cibadmin --query --scope alerts | sed -n 's/.*<recipient.* value="\([^"]*\).*/\1/p')
  actual.user:
    expected: "{exam.user}"
    run: getent passwd {exam.user} $(getent group haclient | cut -d':' -f4 | tr , ' ') | cut -d':' -f1 | grep -vx -e hacluster -e root
  actual.role: {expected: "{exam.role}", xpath: //acl_role}

objectives:
  cluster: {en: Cluster and network, ko: 클러스터와 네트워크}
  fencing: {en: Fencing, ko: 펜싱}
  storage: {en: Shared storage, ko: 공유 스토리지}
  services: {en: Resources and constraints, ko: 리소스와 제약 조건}
  operations: {en: Monitoring and access, ko: 모니터링과 접근 제어}

prepare:
  - use: day1/cluster
  - use: day2/iscsi-initiator

# The changes are permanent before the nodes see each other: two of them may then fence the third, and the test
# of fencing reboots node3.
recover:
  - on: all
    run: firewall-cmd --permanent --add-service=high-availability --add-service=http --add-service=ssh
    unless: &no-firewall "! systemctl --quiet is-active {unit.firewalld}"
  - on: all
    run: |
      iscsiadm -m node -T {target.name} -p {node4.storage} -o update -n node.startup -v automatic
      systemctl enable {unit.iscsi_login}
      if ! iscsiadm -m session | grep -F {node4.storage}; then
        iscsiadm -m node -T {target.name} -p {node4.storage} --login
        ! systemctl --quiet is-active pacemaker || timeout {pace.grace} crm_resource --cleanup
      fi
    unless: "! iscsiadm -m node -T {target.name} -p {node4.storage}"
  - on: all
    run: systemctl unmask corosync pacemaker && systemctl enable corosync pacemaker
    unless: &no-cluster test ! -e /etc/corosync/authkey || test ! -e /etc/corosync/corosync.conf
  - on: all
    run: firewall-cmd --add-service=high-availability --add-service=http --add-service=ssh
    unless: *no-firewall
  - on: all
    run: systemctl start corosync pacemaker
    unless: *no-cluster
  - on: node1
    run: |
      for try in $(seq {pace.operation}); do
        status=$(crm_mon -1 --output-as=xml) && [[ $status = *'with_quorum="true"'* ]] &&
          [[ $status != *' online="false"'* && $status != *' pending="true"'* ]] && break
        sleep 1
      done
      crm_resource --wait --timeout={pace.operation}
    unless: *no-cluster
    timeout: 240

# A check that others require only keeps an untouched lab from earning their points, so it asks for as little as
# possible. A name or value is compared in one check; the others use an `actual` value, or follow a repair.
tasks:
  - id: firewall
    objective: cluster
    text:
      en: >-
        Run `firewalld` on the three nodes. In its default zone, allow the services `high-availability` and `http`,
        and keep `ssh` allowed. Keep TCP port `8404` closed.
      ko: >-
        세 노드에서 `firewalld`를 실행하고, 기본 zone에서 `high-availability` 서비스와 `http` 서비스를 허용하세요.
        `ssh`는 허용된 채로 두고, TCP 포트 `8404`는 닫아 두세요.
    repeat: [day1/firewall]
    replace: {--add-service=high-availability: --add-service=high-availability --add-service=http}
    solution:
      - use: day1/firewall
    checks:
      - id: firewall-begun
        type: command
        any: true
        run: systemctl --quiet is-active {unit.firewalld} || firewall-offline-cmd --query-service=high-availability
        timeout: 60
        found:
          en: firewalld is neither running nor configured
          ko: firewalld가 실행 중이 아니고 설정되지도 않았습니다
        point:
          en: The nodes have a firewall
          ko: 노드에 방화벽이 있습니다
        look: labctl exec node1 -- systemctl status firewalld
      - {use: "day1/firewall:daemon", id: firewalld, requires: [firewall-begun]}
      - {use: "day1/firewall:others", id: closed, requires: [firewalld]}
      - use: day1/firewall:permanent
        id: cluster-ports
        timeout: 60
        requires: [firewall-begun]
      - id: http-port
        type: port
        source: node4
        port: 80
        requires: [firewall-begun]
        point:
          en: The firewall allows http
          ko: 방화벽이 http를 허용합니다
        look: labctl exec {node} -- firewall-cmd --list-all
      - id: ssh-port
        type: port
        source: node4
        port: 22
        requires: [firewall-begun]
        point:
          en: The firewall allows ssh
          ko: 방화벽이 ssh를 허용합니다
        look: labctl exec {node} -- firewall-cmd --list-all
    points: {closed: 5, cluster-ports: 10, http-port: 5}
    counts_for: {ssh-port: http-port}
    at_boot: [firewall-begun, firewalld, closed, cluster-ports, http-port, ssh-port]

  - id: cluster
    objective: cluster
    text:
      en: >-
        Create a cluster named `{cluster.name}` from `{node1.hostname}`, `{node2.hostname}` and `{node3.hostname}`, by
        these full names. Set the password of `hacluster` to `{password.hacluster}`. Make `pcsd` and the cluster start
        at boot on all three nodes.
      ko: >-
        `{node1.hostname}`, `{node2.hostname}`, `{node3.hostname}` 세 노드를 이 전체 이름으로 지정해 클러스터를
        만드세요. 클러스터 이름은 `{cluster.name}`입니다. `hacluster`의 암호는 `{password.hacluster}`입니다. 세 노드
        모두에서 `pcsd`와 클러스터가 부팅할 때 시작되게 하세요.
    repeat: [day1/cluster]
    solution:
      - use: day1/cluster
    checks:
      - use: day1/cluster:password
      - use: day1/cluster:pcsd
      - use: day1/cluster:cluster
      - {use: "day1/cluster:boot", active: true}
      - id: cluster-active
        type: command
        on: node1
        script: scripts/holds.sh report '//crm_config | //nodes/node | //rsc_defaults'
        point:
          en: The cluster can run resources on all its nodes
          ko: 클러스터가 모든 노드에서 리소스를 실행할 수 있습니다
        look: labctl exec node1 -- pcs status
      - {id: nodes-intact, type: intact, strict: true, only: [addresses, hostname, names, authkey, ssh, chrony]}
    points: {password: 5, pcsd: 5, cluster: 15, boot: 15}
    counts_for: {cluster-active: cluster, nodes-intact: cluster}
    at_boot: [pcsd, boot]
    repairs:
      - check: cluster-active
        steps:
          - {on: node1, script: "scripts/holds.sh remove '//crm_config | //nodes/node | //rsc_defaults'", settle: true}
      - check: nodes-intact
        steps:
          - {on: all, run: "systemctl unmask {unit.ssh} && systemctl enable --now {unit.ssh}"}

  - id: second-link
    objective: cluster
    text:
      en: >-
        Give Corosync two links: link 0 in the network `{subnet.internal}`, and link 1 in the network
        `{subnet.storage}`.
      ko: >-
        Corosync가 링크 두 개를 쓰게 하세요. 링크 0은 `{subnet.internal}` 네트워크, 링크 1은 `{subnet.storage}`
        네트워크입니다.
    repeat: [day4/second-link]
    solution:
      - on: node1
        run: >-
          pcs cluster link add {node1.hostname}={node1.storage} {node2.hostname}={node2.storage}
          {node3.hostname}={node3.storage}
    checks:
      - id: links
        type: links
        networks: [internal, storage]
        point:
          en: Corosync has link 0 in the internal network and link 1 in the storage network
          ko: Corosync의 링크 0은 internal 네트워크에, 링크 1은 storage 네트워크에 있습니다
        look: labctl exec {node} -- corosync-cfgtool -s
      - &corosync-intact
        id: corosync-intact
        type: intact
        strict: true
        only: [configuration, links]
        point:
          en: Corosync's links are connected, and its configuration is valid on all nodes
          ko: Corosync의 링크가 연결되어 있고, 모든 노드에서 설정이 올바릅니다
    points: {links: 20}
    counts_for: {corosync-intact: links}

  - id: token
    instead_of: second-link
    objective: cluster
    text:
      en: Set the token timeout in Corosync's configuration to {exam.token} ms, on all three nodes.
      ko: 세 노드 모두에서 Corosync 설정의 토큰 제한 시간을 {exam.token}ms로 지정하세요.
    repeat: [day4/nines]
    solution:
      - on: node1
        run: pcs cluster config update totem token={exam.token}
    checks:
      - id: token
        type: command
        run: corosync-cmapctl -g totem.token
        matches: "= {exam.token}$"
        point:
          en: Corosync's token timeout is {exam.token} ms
          ko: Corosync의 토큰 제한 시간이 {exam.token}ms입니다
        look: labctl exec {node} -- cat /etc/corosync/corosync.conf
      - *corosync-intact
    points: {token: 20}
    counts_for: {corosync-intact: token}

  - id: fencing
    objective: fencing
    text:
      en: >-
        Enable fencing, with one `fence_ipmilan` device for each node. Make each device reboot its node and no other,
        and never let it run on that node. Do not let the cluster ignore a loss of quorum. The BMCs use IPMI 2.0 at
        `{bmc.address}`, with the user `{bmc.user}` and the password `{bmc.password}`. Their ports are
        `{node1.bmc_port}` for node1, `{node2.bmc_port}` for node2 and `{node3.bmc_port}` for node3.
      ko: >-
        노드마다 `fence_ipmilan` 장치를 하나씩 만들고 펜싱을 켜세요. 각 장치는 자신이 맡은 노드만 재부팅해야 하고, 그
        노드에서는 실행되면 안 됩니다. 클러스터가 쿼럼 상실을 무시하게 하지 마세요. BMC는 IPMI 2.0을 쓰며, 주소는
        `{bmc.address}`, 사용자는 `{bmc.user}`, 암호는 `{bmc.password}`입니다. 포트는 node1이 `{node1.bmc_port}`,
        node2가 `{node2.bmc_port}`, node3이 `{node3.bmc_port}`입니다.
    repeat: [day2/fence-ipmi]
    replace:
      ? |-
        pcs stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} \
          username={bmc.user} password={bmc.password} lanplus=1 power_wait=0 pcmk_host_list={node4.hostname}
        pcs constraint location fence-node4 avoids {node4.hostname}
      : ""
      "@id='fence-node4'": "@id='fence-node3'"
      " {node4.hostname}/{node4.bmc_port}": ""
    solution:
      - use: day2/fence-ipmi
    checks:
      - use: day2/fence-ipmi:devices
        replace: &member-names
          "{node1.hostname}": "{actual.node1}"
          "{node2.hostname}": "{actual.node2}"
          "{node3.hostname}": "{actual.node3}"
          "${pair%%.*}": "${pair%%[./]*}"
          uname -n: crm_node --name
      - id: fencing-begun
        type: cib
        effective: true
        xpath: //primitive[@type='fence_ipmilan']
        point:
          en: The cluster has fence_ipmilan devices
          ko: 클러스터에 fence_ipmilan 장치가 있습니다
        look: labctl exec node1 -- pcs stonith config
      - {use: "day2/fence-ipmi:apart", replace: *member-names, requires: [fencing-begun]}
      - {use: "day2/fence-ipmi:started", requires: [fencing-begun]}
      - {use: "day2/fence-ipmi:enabled", requires: [fencing-begun]}
      - id: protections
        type: intact
        strict: true
        only: [startup, protected]
        point:
          en: The cluster recovers a lost node's resources only after it has fenced that node
          ko: 클러스터가 응답 없는 노드를 펜싱한 뒤에만 그 노드의 리소스를 복구합니다
      - id: fenceable
        type: intact
        strict: true
        only: [fenceable]
        requires: [enabled]
        point:
          en: The cluster can fence each node
          ko: 클러스터가 모든 노드를 펜싱할 수 있습니다
      - id: fence-agents
        type: intact
        strict: true
        only: [fence_ipmilan, ipmitool]
        point:
          en: Each node can run the fence agent
          ko: 모든 노드에서 펜스 에이전트를 실행할 수 있습니다
      - id: reboots
        type: command
        on: node1
        run: crm_attribute -n stonith-action -G -q -d reboot
        equals: reboot
        requires: [fencing-begun]
        point:
          en: Fencing reboots a node
          ko: 펜싱이 노드를 재부팅합니다
        look: labctl exec node1 -- pcs property
      # Without these two, the test would reboot another node, or leave one frozen for the tasks that follow.
      - id: victim-fenceable
        type: intact
        strict: true
        only: [fencing, "fenceable {actual.victim}"]
        requires: [fencing-begun]
        point: &testable
          en: Fencing can be tested on {actual.victim}
          ko: "{actual.victim}에서 펜싱을 테스트할 수 있습니다"
      - id: fencing-testable
        type: command
        on: node1
        run: *fenceable-node
        timeout: 60
        requires: [fencing-begun]
        found:
          en: neither node2 nor node3 has a device that can reboot it
          ko: node2와 node3 모두 재부팅할 수 있는 펜스 장치가 없습니다
        point: *testable
        look: labctl exec node1 -- pcs stonith config
      - use: day2/fence-ipmi:proof
        id: fences
        replace: {"{node3.hostname}": "{actual.{actual.victim}}"}
        checks: [fencing-begun]
        requires: [victim-fenceable, fencing-testable]
        point:
          en: The cluster reboots a frozen {actual.victim}, and only then starts its resource on another node
          ko: 클러스터가 멈춘 {actual.victim} 노드를 재부팅하고, 그 뒤에야 그 리소스를 다른 노드에서 시작합니다
    points: {devices: 15, apart: 5, started: 5, enabled: 5, fences: 10}
    counts_for: {protections: enabled, fenceable: devices, reboots: devices, fence-agents: started}
    repairs:
      - check: reboots
        steps:
          - {on: node1, run: crm_attribute --name stonith-action --update reboot}

  - id: iscsi
    objective: storage
    text:
      en: >-
        Connect the three nodes to the iSCSI target `{target.name}` at `{node4.storage}`. It accepts the initiator
        names `{node1.initiator}`, `{node2.initiator}` and `{node3.initiator}`, each for its own node.
      ko: >-
        세 노드를 `{node4.storage}` 주소의 iSCSI 타깃 `{target.name}`에 연결하세요. 타깃이 허용하는 이니시에이터
        이름은 노드 순서대로 `{node1.initiator}`, `{node2.initiator}`, `{node3.initiator}`입니다.
    repeat: [day2/iscsi-initiator]
    solution:
      - use: day2/iscsi-initiator
    checks:
      - use: day2/iscsi-initiator:names
      - use: day2/iscsi-initiator:session
      - use: day2/iscsi-initiator:disks
    points: {names: 10, session: 10, disks: 10}
    at_boot: [session]
    repairs:
      - check: names
        steps:
          - on: all
            run: |
              name={node1.initiator}
              echo "InitiatorName=${name/node1/$(hostname -s)}" >{path.initiatorname}
              systemctl restart {unit.iscsi_initiator}
              iscsiadm -m session || iscsiadm -m node -T {target.name} -p {node4.storage} --login
            unless: iscsiadm -m session || ! iscsiadm -m node -T {target.name} -p {node4.storage}
          - &refresh {on: node1, run: crm_resource --refresh, settle: true}

  - id: file-system
    objective: storage
    text:
      en: >-
        On LUN {exam.lun} of this target (`{exam.disk}`), create an XFS file system with the label `{exam.label}`. Do
        not let the nodes mount it at boot.
      ko: >-
        이 타깃의 LUN {exam.lun}(`{exam.disk}`)에 XFS 파일 시스템을 만드세요. 레이블은 `{exam.label}`입니다. 노드가
        부팅할 때 이 파일 시스템을 마운트하면 안 됩니다.
    repeat: [day3/apache]
    replace:
      "{disk.sdb}": "{exam.disk}"
      sdb: LUN {exam.lun}
      mkfs.xfs -q: mkfs.xfs -q -L {exam.label}
      Hello Pacemaker World: Welcome to {exam.site}
    solution:
      - use: day3/apache:1
    checks:
      - {use: "day3/apache:xfs", on: all, any: true}
      - id: formatted
        type: command
        any: true
        run: blkid --probe {actual.disk}
        found:
          en: LUN {exam.lun} is empty, or not connected
          ko: LUN {exam.lun} 디스크가 비어 있거나 연결되지 않았습니다
        point:
          en: LUN {exam.lun} has a file system
          ko: LUN {exam.lun}에 파일 시스템이 있습니다
        look: labctl exec node1 -- blkid --probe {exam.disk}
      - id: label
        type: command
        any: true
        run: blkid --probe --output value --match-tag LABEL {actual.disk}
        equals: "{exam.label}"
        requires: [formatted]
        point:
          en: The file system has the label {exam.label}
          ko: 파일 시스템의 레이블이 {exam.label}입니다
        look: labctl exec node1 -- blkid --probe {exam.disk}
      - {use: "day3/apache:fstab", replace: &actual-disk {"{disk.sdb}": "{actual.disk}"}, requires: [formatted]}
    points: {xfs: 10, label: 5, fstab: 5}
    repairs:
      - check: fstab
        steps:
          - on: all
            run: |
              for target in $(findmnt -rno MAJ:MIN,TARGET | sed -n "s/^$(mountpoint -x {actual.disk}) //p"); do
                ! findmnt --fstab "$target" || umount "$target" || true
              done
              names=$(blkid --probe --output value --match-tag UUID --match-tag LABEL {actual.disk})
              for name in $names {actual.disk} $(realpath {actual.disk}); do sed -i "\|$name|s/^/#/" /etc/fstab; done
              systemctl daemon-reload
          - *refresh

  - id: web
    objective: services
    text:
      en: >-
        Create a resource group `{exam.site}` with these resources, in this order: `{exam.site}-fs` mounts that file
        system at `{path.web_root}`, `{exam.site}-ip` has the address `{vip.web}`, and `{exam.site}-web` is Apache
        (`ocf:heartbeat:apache`). Whichever of the three nodes runs the group, `http://{vip.web}/` must show the text
        `Welcome to {exam.site}`, from a file on the shared disk. Mount that disk nowhere else. Let only the cluster
        start Apache, and make it monitor the server through the status page `{value.web_status_url}`.
      ko: >-
        `{exam.site}` 리소스 그룹을 만드세요. 리소스는 순서대로 앞의 파일 시스템을 `{path.web_root}`에 마운트하는
        `{exam.site}-fs`, `{vip.web}` 주소를 가진 `{exam.site}-ip`, Apache(`ocf:heartbeat:apache`)인
        `{exam.site}-web`입니다. 그룹이 세 노드 중 어디에서 실행되든 `http://{vip.web}/` 페이지에 공유 디스크의 파일에
        적힌 `Welcome to {exam.site}` 문구가 나와야 합니다. 이 디스크를 다른 곳에는 마운트하지 마세요. Apache는
        클러스터만 시작하고, 클러스터가 상태 페이지 `{value.web_status_url}`로 감시하게 하세요.
    repeat: [day3/apache]
    replace:
      "{disk.sdb}": "{exam.disk}"
      sdb: LUN-{exam.lun}
      Hello Pacemaker World: Welcome to {exam.site}
      ha_httpd: "{exam.site}"
      httpd_fs: "{exam.site}-fs"
      httpd_vip: "{exam.site}-ip"
      website: "{exam.site}-web"
    solution:
      - use: day3/apache:2
      - use: day3/apache:3
      - use: day3/apache:4
      - use: day3/apache:5
      - use: day3/apache:6
    checks:
      - {use: "day3/apache:agent", xpath: "//primitive[@id='{actual.server}']"}
      - id: group
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          named {actual.group} {exam.site}
          named {actual.fs} {exam.site}-fs
          named {actual.ip} {exam.site}-ip
          named {actual.server} {exam.site}-web
        requires: [agent]
        point: &group
          en: The group {exam.site} has {exam.site}-fs, {exam.site}-ip and {exam.site}-web, in this order
          ko: "{exam.site} 그룹에 {exam.site}-fs, {exam.site}-ip, {exam.site}-web 리소스가 이 순서대로 있습니다"
        look: &resources labctl exec node1 -- pcs resource config
      - id: members
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          members="//group[@id='{actual.group}']/primitive[@id!='{actual.extra}']"
          ids=$(attribute id "$members" | xargs)
          agents=$(for id in $ids; do agent_of "$id"; done | xargs)
          [ "$ids" ] || problem "the cluster has no group" "클러스터에 그룹이 없습니다"
          [[ "$agents " =~ ^Filesystem\ IPaddr2?\ apache\  ]] ||
            problem "its members are $ids (agents: $agents)" "그룹의 리소스: $ids (에이전트: $agents)"
        requires: [agent]
        point: *group
        look: *resources
      - id: web-active
        type: command
        on: node1
        script: scripts/holds.sh report "//group[@id='{actual.group}']/descendant-or-self::*"
        requires: [agent]
        point:
          en: The cluster starts and manages the group
          ko: 클러스터가 그룹을 시작하고 관리합니다
        look: *resources
      - id: web-address
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          parameter {actual.ip} ip {vip.web}
        requires: [agent]
        point:
          en: The service has the address {vip.web}
          ko: 서비스 주소가 {vip.web}입니다
        look: *resources
      - id: mount-point
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          parameter {actual.fs} directory {path.web_root}
        requires: [agent]
        point:
          en: The file system is mounted at {path.web_root}
          ko: 파일 시스템이 {path.web_root}에 마운트됩니다
        look: *resources
      - {use: "day3/apache:page", requires: [agent]}
      - id: serves
        type: command
        on: node4
        run: curl -sS --max-time {pace.watchdog} http://{vip.web}/
        requires: [agent]
        point:
          en: A web server answers at the service's address
          ko: 서비스 주소에서 웹 서버가 응답합니다
        look: labctl exec node1 -- pcs status
      - {use: "day3/apache:together", replace: *actual-disk, requires: [serves]}
      - id: watched
        type: cib
        effective: true
        xpath: //primitive[@id='{actual.server}']//op[@name='monitor'][@interval > 0]
        requires: [agent]
        found:
          en: "{actual.server} has no monitor operation"
          ko: "{actual.server} 리소스에 monitor 작업이 없습니다"
        point: &watched
          en: The cluster monitors the web service, and recovers it after a failure
          ko: 클러스터가 웹 서비스를 감시하고, 실패하면 복구합니다
        look: *resources
      # Without the parameter, the agent takes the page from Apache's configuration: ocf_heartbeat_apache(7).
      - id: status-page
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          url=$(crm_resource --resource {actual.server} --get-parameter statusurl 2>/dev/null)
          [[ -z $url || $url = */server-status* ]] || parameter {actual.server} statusurl {value.web_status_url}
        requires: [agent]
        point: *watched
        look: *resources
      - id: web-recovers
        type: intact
        strict: true
        only: ["{actual.fs}", "{actual.ip}", "{actual.server}"]
        ignore: &judged-elsewhere [protected, movable, ordered, together]
        requires: [agent]
        point: *watched
      - {id: group-intact, type: intact, strict: true, only: [ordered, together], point: *group}
      - {use: "day3/apache:boot", id: web-at-boot, requires: [agent]}
      - id: anywhere
        type: scheduler
        may: {"{actual.server}": [node1, node2, node3]}
        requires: [agent]
        point:
          en: The web server can run on all three nodes
          ko: 웹 서버가 세 노드 모두에서 실행될 수 있습니다
        look: labctl exec node1 -- pcs constraint config --full
      - {use: "day3/apache:everywhere", checks: [serves, together], requires: [anywhere]}
    points: {group: 10, page: 10, together: 10, watched: 5, web-at-boot: 5, everywhere: 10}
    counts_for:
      members: group
      group-intact: group
      web-active: page
      web-address: page
      mount-point: together
      status-page: watched
      web-recovers: watched
    repairs:
      - check: web-at-boot
        steps:
          - {on: all, run: "systemctl disable --now {unit.web}", unless: "! systemctl --quiet is-enabled {unit.web}"}
          - *refresh
      - check: members
        steps:
          - on: node1
            run: |
              pcs resource group add {actual.group} {actual.fs} || true  # it may be a member already
              pcs resource group add {actual.group} {actual.ip} --after {actual.fs}
              pcs resource group add {actual.group} {actual.server} --after {actual.ip}
          - *refresh
      - check: group-intact
        steps:
          - on: node1
            run: cibadmin --delete-all --force --xpath "//nvpair[@name='ordered' or @name='collocated']"
            settle: true
      - check: web-active
        steps:
          - on: node1
            script: scripts/holds.sh remove "//group[@id='{actual.group}']/descendant-or-self::*"
            settle: true
      - check: web-address
        steps:
          - {on: node1, run: "crm_resource -r {actual.ip} -p ip -v {vip.web}", settle: true}
          - &cleanup {on: node1, run: crm_resource --cleanup, settle: true}
      - check: mount-point
        steps:
          - {on: node1, run: "crm_resource -r {actual.fs} -p directory -v {path.web_root}", settle: true}
          - *cleanup
      - check: status-page
        steps:
          - {on: node1, run: "crm_resource -r {actual.server} -p statusurl -v {value.web_status_url}", settle: true}
          - *cleanup
      - check: watched
        steps:
          - on: node1
            run: pcs resource op add {actual.server} monitor interval=10s timeout=20s
            settle: true
      - check: web-recovers
        steps:
          - on: node1
            run: |
              cibadmin --delete-all --force --xpath "//op_defaults | //group[@id='{actual.group}']//operations"
              pcs resource op add {actual.server} monitor interval=10s timeout=20s
            settle: true

  - id: address
    objective: services
    text:
      en: >-
        Create a resource `{exam.extra}` (`ocf:heartbeat:IPaddr2`) for the address `{exam.address}`, outside the
        group. Monitor it every 20 seconds, and make it leave a node after {exam.failures} failures there.
      ko: >-
        그룹 밖에 `{exam.address}` 주소를 위한 `{exam.extra}` 리소스(`ocf:heartbeat:IPaddr2`)를 만드세요. 20초마다
        감시하고, 한 노드에서 {exam.failures}번 실패하면 그 노드를 떠나게 하세요.
    repeat: [day2/first-resource, day4/thresholds]
    replace: {"{vip.nfs}": "{exam.address}", vip: "{exam.extra}"}
    solution:
      - on: node1
        run: |
          pcs resource create {exam.extra} ocf:heartbeat:IPaddr2 ip={exam.address} cidr_netmask={prefix.internal} \
            op monitor interval=20s meta migration-threshold={exam.failures}
    checks:
      - id: address-begun
        type: cib
        xpath: //primitive[@id='{actual.extra}']
        point:
          en: The cluster has a resource {actual.extra}
          ko: 클러스터에 {actual.extra} 리소스가 있습니다
        look: labctl exec node1 -- pcs resource config
      - id: address
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          named {actual.extra} {exam.extra}
          parameter {actual.extra} ip {exam.address}
          agent=$(agent_of {actual.extra})
          [ "$agent" = IPaddr2 ] || problem "its agent is $agent" "에이전트: $agent"
          parent=$(attribute id "//primitive[@id='{actual.extra}']/..")
          [ -z "$parent" ] || problem "it is a member of $parent" "$parent 안에 있습니다"
        requires: [address-begun]
        point:
          en: "{exam.extra} is an IPaddr2 resource for {exam.address}, outside the group"
          ko: "{exam.extra} 리소스가 그룹 밖에 있고, {exam.address} 주소를 위한 IPaddr2입니다"
        look: *resources
      - id: address-active
        type: command
        on: node1
        script: scripts/holds.sh report "//primitive[@id='{actual.extra}']"
        requires: [address-begun]
        point:
          en: The cluster starts and manages {actual.extra}
          ko: 클러스터가 {actual.extra} 리소스를 시작하고 관리합니다
        look: *resources
      - {use: "day2/first-resource:answers", requires: [address-begun]}
      - id: address-recovers
        type: intact
        strict: true
        only: ["{actual.extra}"]
        ignore: *judged-elsewhere
        point:
          en: The cluster monitors {actual.extra}, and recovers it after a failure
          ko: 클러스터가 {actual.extra} 리소스를 감시하고, 실패하면 복구합니다
      - id: interval
        type: scheduler
        every: {"{actual.extra}": 20}
        requires: [address-begun]
        point:
          en: The cluster monitors {actual.extra} every 20 seconds
          ko: 클러스터가 {actual.extra} 리소스를 20초마다 감시합니다
        look: labctl exec node1 -- pcs resource config {actual.extra}
      - id: threshold
        type: command
        any: true
        run: |
          given=$(crm_resource --resource {actual.extra} --meta --get-parameter migration-threshold --quiet)
          test "$given" = {exam.failures} ||
            problem "its migration-threshold is ${given:-not set}" "migration-threshold 값: ${given:-없음}"
        requires: [address-begun]
        point:
          en: "{actual.extra} leaves a node after {exam.failures} failures"
          ko: "{actual.extra} 리소스가 {exam.failures}번 실패하면 노드를 떠납니다"
        look: labctl exec node1 -- pcs resource config {actual.extra}
    points: {answers: 10, interval: 10, threshold: 10}
    counts_for: {address: answers, address-active: answers, address-recovers: interval}
    repairs:
      - check: address
        steps:
          - on: node1
            run: |
              crm_resource -r {actual.extra} -p ip -v {exam.address}
              ! cibadmin --query --xpath "//group/primitive[@id='{actual.extra}']" ||
                pcs resource group remove {actual.group} {actual.extra}
            settle: true
          - *refresh
      - check: address-active
        steps:
          - on: node1
            script: scripts/holds.sh remove "//primitive[@id='{actual.extra}']"
            settle: true

  - id: location
    objective: services
    text:
      en: >-
        Make `{exam.extra}` prefer {exam.home}, and {exam.spare} while {exam.home} is not available. It must still be
        able to run on all three nodes.
      ko: >-
        `{exam.extra}` 리소스가 {exam.home} 노드를 가장 선호하고, 그 노드를 쓸 수 없을 때는 {exam.spare} 노드를
        선호하게 하세요. 세 노드 어디에서나 실행될 수 있어야 합니다.
    repeat: [day2/constraints, day2/scores]
    solution:
      - on: node1
        run: |
          pcs constraint location {exam.extra} prefers {{exam.home}.hostname}=200 {{exam.spare}.hostname}=100
    checks:
      - id: preferred
        type: scheduler
        prefers: {"{actual.extra}": "{exam.home}"}
        forget: resource-stickiness
        point:
          en: "{actual.extra} prefers {exam.home}"
          ko: "{actual.extra} 리소스가 {exam.home} 노드를 선호합니다"
        look: &constraints labctl exec node1 -- pcs constraint config --full
      - id: location-begun
        type: cib
        effective: true
        xpath: //rsc_location[@rsc='{actual.extra}']
        point:
          en: "{actual.extra} has a location constraint"
          ko: "{actual.extra} 리소스에 위치 제약 조건이 있습니다"
        look: *constraints
      - id: fallback
        type: scheduler
        down: "{exam.home}"
        prefers: {"{actual.extra}": "{exam.spare}"}
        forget: resource-stickiness
        requires: [location-begun]
        point:
          en: Without {exam.home}, {actual.extra} prefers {exam.spare}
          ko: "{exam.home} 노드가 없으면 {actual.extra} 리소스가 {exam.spare} 노드를 선호합니다"
        look: *constraints
      - id: unbanned
        type: scheduler
        may: {"{actual.extra}": [node1, node2, node3]}
        requires: [location-begun]
        point:
          en: "{actual.extra} can run on all three nodes"
          ko: "{actual.extra} 리소스가 세 노드 모두에서 실행될 수 있습니다"
        look: *constraints
    points: {preferred: 10, fallback: 10, unbanned: 5}

  - id: dependency
    instead_of: location
    objective: services
    text:
      en: >-
        With constraints, make `{exam.extra}` run on the same node as the group `{exam.site}`, and start after the
        whole group. The group must keep running when `{exam.extra}` is stopped.
      ko: >-
        제약 조건으로 `{exam.extra}` 리소스가 `{exam.site}` 그룹과 같은 노드에서 실행되고, 그룹 전체가 시작된 뒤에
        시작되게 하세요. `{exam.extra}` 리소스가 중지되어도 그룹은 계속 실행되어야 합니다.
    repeat: [day2/constraints]
    solution:
      - on: node1
        run: |
          pcs constraint colocation add {exam.extra} with {exam.site}
          pcs constraint order {exam.site} then {exam.extra}
    checks:
      - id: dependency-begun
        type: cib
        xpath: //constraints/*[self::rsc_colocation or self::rsc_order][.//@*='{actual.extra}' or //obj_ref]
        point:
          en: "{actual.extra} has a colocation or an order constraint"
          ko: "{actual.extra} 리소스에 공동 배치 또는 순서 제약 조건이 있습니다"
        look: *constraints
      - id: group-starts
        type: scheduler
        where: {"{actual.server}": somewhere}
        requires: [dependency-begun, agent]
        point:
          en: The group starts; otherwise this task is graded with Dummy resources in it
          ko: 그룹이 시작됩니다. 시작되지 않으면 이 과제는 Dummy 리소스로 바꾸어 채점합니다
        look: labctl exec node1 -- pcs status
      - id: follows
        type: scheduler
        moved: "{actual.ip}"
        where: {"{actual.extra}": "{actual.ip}"}
        point:
          en: "{actual.extra} always runs on the same node as the group"
          ko: "{actual.extra} 리소스가 항상 그룹과 같은 노드에서 실행됩니다"
        look: *constraints
      - id: leads
        type: scheduler
        stopped: "{actual.extra}"
        where: {"{actual.server}": somewhere}
        requires: [dependency-begun]
        point:
          en: The group keeps running without {actual.extra}
          ko: "{actual.extra} 리소스가 없어도 그룹은 계속 실행됩니다"
        look: *constraints
      - id: order
        type: scheduler
        failed: "{actual.server}"
        steps: ["{actual.extra} stop", "{actual.server} stop", "{actual.server} start", "{actual.extra} start"]
        requires: [dependency-begun]
        point:
          en: "{actual.extra} starts after the group, and stops before it"
          ko: "{actual.extra} 리소스가 그룹보다 나중에 시작되고 먼저 중지됩니다"
        look: *constraints
    points: {follows: 10, leads: 5, order: 10}
    repairs:
      - check: group-starts
        steps:
          - on: node1
            run: |
              for id in {actual.fs} {actual.ip} {actual.server}; do
                [ "$(crm_resource --resource $id --locate --quiet 2>/dev/null)" ] ||
                  cibadmin --modify --xml-text "<primitive id='$id' class='ocf' provider='heartbeat' type='Dummy'/>"
              done
            settle: true
          - *refresh

  - id: alert
    objective: operations
    text:
      en: >-
        Make each node record all events of nodes, fencing and resources in its file `/var/log/{exam.log}.log`, which
        `hacluster` can write and other users can neither read nor write. Use Pacemaker's sample alert agent
        `alert_file.sh`, installed as `/var/lib/pacemaker/alert_file.sh`.
      ko: >-
        각 노드가 노드, 펜싱, 리소스 이벤트를 모두 자신의 `/var/log/{exam.log}.log` 파일에 기록하게 하세요. 이 파일은
        `hacluster`가 쓸 수 있고 다른 사용자는 읽을 수도 쓸 수도 없어야 합니다. Pacemaker의 예제 알림 에이전트
        `alert_file.sh`를 `/var/lib/pacemaker/alert_file.sh`로 설치해 사용하세요.
    repeat: [day2/alert-file]
    replace: {pcmkn_alert_file: "{exam.log}", node4: node1}
    solution:
      - use: day2/alert-file
    checks:
      - {use: "day2/alert-file:agent", id: alert-agent}
      - use: day2/alert-file:log
        replace: &actual-paths
          /var/lib/pacemaker/alert_file.sh: "{actual.agent}"
          /var/log/pcmkn_alert_file.log: "{actual.log}"
          uname -n: crm_node --name
          $file" ": $file ($(stat -c '%U, mode %a' $file))" "
      - {use: "day2/alert-file:alert", replace: {/var/lib/pacemaker/alert_file.sh: "{actual.agent}"}}
      - id: agent-path
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          named {actual.agent} /var/lib/pacemaker/alert_file.sh
        point:
          en: The alert's agent is /var/lib/pacemaker/alert_file.sh
          ko: 알림 에이전트가 /var/lib/pacemaker/alert_file.sh입니다
        look: labctl exec node1 -- pcs alert
      - {use: "day2/alert-file:alert", id: alert-begun, replace: *actual-paths}
      - {use: "day2/alert-file:unfiltered", replace: *actual-paths, requires: [alert-begun]}
      - {use: "day2/alert-file:event", replace: *actual-paths, on: all, checks: [alert-begun]}
    points: {alert-agent: 5, log: 5, alert: 5, event: 10}
    counts_for: {agent-path: alert-agent, unfiltered: event}

  - id: acl
    instead_of: alert
    objective: operations
    text:
      en: >-
        On node1, create a user `{exam.user}` in the group `haclient`, without a login shell. Through an ACL role
        named `{exam.role}`, let this user read the whole configuration of the cluster, but change nothing.
      ko: >-
        node1에 로그인 셸이 없고 `haclient` 그룹에 속한 `{exam.user}` 사용자를 만드세요. `{exam.role}` ACL 역할을 통해
        이 사용자가 클러스터 설정 전체를 읽을 수 있지만 아무것도 바꿀 수 없게 하세요.
    repeat: [day2/acl]
    replace: {rouser cluster-monitor: "{exam.user}", rouser: "{exam.user}", read-only: "{exam.role}", node4: node1}
    solution:
      - use: day2/acl:1
      - use: day2/acl:2
      - use: day2/acl:3
    checks:
      - id: shell
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          named {actual.user} {exam.user}
          entry=$(getent passwd {exam.user}) || problem "there is no such user" "이 사용자가 없습니다"
          [[ $entry =~ /(nologin|false)$ ]] || problem "the shell is ${entry##*:}" "셸: ${entry##*:}"
          groups=$(id --groups --name {exam.user})
          [[ " $groups " = *" haclient "* ]] || problem "the user's groups are: $groups" "사용자의 그룹: $groups"
        point:
          en: "{exam.user} has no login shell and is in the group haclient"
          ko: "{exam.user} 사용자는 로그인 셸이 없고 haclient 그룹에 속합니다"
        look: labctl exec node1 -- id {exam.user}
      - {use: "day2/acl:role", replace: &actual-user {rouser: "{actual.user}", read-only: "{actual.role}"}}
      - id: role-name
        type: command
        on: node1
        run: |
          {include:scripts/cib.sh}
          named {actual.role} {exam.role}
        point:
          en: The role is named {exam.role}
          ko: 역할 이름이 {exam.role}입니다
        look: labctl exec node1 -- pcs acl
      - id: acl-begun
        type: cib
        xpath: //acl_role
        point:
          en: The cluster has an ACL role
          ko: 클러스터에 ACL 역할이 있습니다
        look: labctl exec node1 -- pcs acl
      - {use: "day2/acl:enabled", id: acls, requires: [acl-begun]}
      - {use: "day2/acl:read", replace: *actual-user, requires: [acl-begun]}
      - use: day2/acl:write
        replace: {rouser cluster-monitor: "{actual.user}"}
        checks: [acl-begun]
        found:
          en: "{actual.user} was able to change the configuration"
          ko: "{actual.user} 사용자가 설정을 바꿀 수 있었습니다"
        point:
          en: "{actual.user} cannot change anything"
          ko: "{actual.user} 사용자는 아무것도 바꿀 수 없습니다"
    points: {shell: 5, role: 5, read: 5, write: 10}
    counts_for: {role-name: role, acls: write}
    repairs:
      - check: shell
        steps:
          - on: node1
            run: id {actual.user} || useradd {actual.user}; usermod --append --groups haclient {actual.user}
            unless: "! cibadmin --query --xpath //acl_role"
      - check: acls
        steps:
          - {on: node1, run: crm_attribute --name enable-acl --update true}
