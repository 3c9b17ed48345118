id: day1/names
place: 30
title:
  en: Host names and /etc/hosts
  ko: 호스트 이름과 /etc/hosts
minutes: 15
path: 20
aim:
  en: >-
    A cluster identifies its members by name. If one node resolves a name to a different address, corosync uses the
    wrong network or does not start at all. The lab has no DNS server, so every node needs the same table of names in
    `/etc/hosts`.
  ko: >-
    클러스터는 구성원을 이름으로 구분합니다. 한 노드만 이름을 다른 주소로 해석해도 corosync가 엉뚱한 네트워크를 쓰거나
    아예 시작하지 못합니다. 랩에는 DNS 서버가 없으므로 모든 노드의 `/etc/hosts`에 같은 이름과 주소 목록이 있어야
    합니다.
worked_example: names
tasks:
  - en: >-
      Set the host name of each node to its full name, `node1.example.com` to `node4.example.com`, so that it persists
      across reboots.
    ko: >-
      각 노드의 호스트 이름을 `node1.example.com`부터 `node4.example.com`까지 전체 이름으로, 재부팅 후에도 남도록
      설정하세요.
  - en: >-
      Make every node resolve the full and the short names of all nodes to their addresses in the internal network:
      `{node1.internal}`, `{node2.internal}`, `{node3.internal}` and `{node4.internal}`. Give node4 the additional
      names `storage` and `cli`. No name may resolve to any other address, such as `127.0.0.1`. Keep the entry for
      `localhost`.
    ko: >-
      모든 노드에서 모든 노드의 전체 이름과 짧은 이름이 internal 네트워크의 주소로 해석되게 하세요. 주소는 차례로
      `{node1.internal}`, `{node2.internal}`, `{node3.internal}`, `{node4.internal}`입니다. node4에는 `storage`와
      `cli`라는 이름도 붙이세요. 어떤 이름도 `127.0.0.1` 같은 다른 주소로 해석되면 안 됩니다. `localhost` 항목은
      그대로 두세요.
hints:
  - en: "`hostnamectl` sets a host name that persists across reboots. The table of names is in `/etc/hosts`."
    ko: >-
      재부팅 후에도 남는 호스트 이름은 `hostnamectl` 명령으로 설정합니다. 이름과 주소 목록은 `/etc/hosts`에 있습니다.
    tasks: [1, 2]
  - en: >-
      If the nodes lack `man hosts`, read it at this exercise's link. A line of `/etc/hosts` has the address, the full
      name and the short names, for example: `{node1.internal} {node1.hostname} node1`
    ko: >-
      노드에 `man hosts` 문서가 없으면 이 실습의 링크에서 읽으세요. `/etc/hosts`의 한 줄은 주소, 전체 이름, 짧은 이름
      순서입니다. 예: `{node1.internal} {node1.hostname} node1`
    tasks: [2]
  - en: Write the table on node4 and copy it to the other nodes with `scp`. The root password is `{password.root}`.
    ko: node4에서 표를 만들고 `scp` 명령으로 다른 노드에 복사하세요. root 암호는 `{password.root}`입니다.
    tasks: [2]
  - en: >-
      Keep the line `127.0.0.1 localhost`, which many services need. Do not put the name of a node into an IPv6 line,
      because corosync prefers IPv6 addresses.
    ko: >-
      `127.0.0.1 localhost` 줄은 많은 서비스에 필요하므로 그대로 두세요. corosync는 IPv6 주소를 먼저 쓰므로 IPv6
      줄에는 노드 이름을 적지 마세요.
    checks: [localhost, other]
nodes: [node1, node2, node3, node4]
start: nodes
prepare:
  - on: all
    run: |
      # A container engine mounts its own file here, and hostnamectl cannot replace a mount.
      ! mountpoint -q /etc/hostname || { umount /etc/hostname; systemctl stop systemd-hostnamed; }
      hostnamectl set-hostname localhost.localdomain
      printf '127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n' >/etc/hosts
      # Every name is now asked of a name server, which may not answer: then not for long.
      grep -q ^options /etc/resolv.conf || echo 'options timeout:1 attempts:1' >>/etc/resolv.conf
    volatile: false
solution:
  - on: node1
    run: hostnamectl set-hostname {node1.hostname}
    why: &name
      en: Sets the full name, so that the cluster and the node use the same name.
      ko: 클러스터와 노드가 같은 이름을 쓰도록 전체 이름을 설정합니다.
  - {on: node2, run: "hostnamectl set-hostname {node2.hostname}", why: *name}
  - {on: node3, run: "hostnamectl set-hostname {node3.hostname}", why: *name}
  - {on: node4, run: "hostnamectl set-hostname {node4.hostname}", why: *name}
  - on: node4
    run: |
      cat <<EOF >/etc/hosts
      127.0.0.1 localhost
      ::1 localhost ip6-localhost ip6-loopback
      {node1.internal} {node1.hostname} node1
      {node2.internal} {node2.hostname} node2
      {node3.internal} {node3.hostname} node3
      {node4.internal} {node4.hostname} node4 storage cli
      EOF
    why:
      en: Writes the whole table. The file is replaced, so running this again adds no duplicate lines.
      ko: 표 전체를 작성합니다. 파일을 새로 쓰므로 다시 실행해도 줄이 중복되지 않습니다.
  - on: node4
    run: |
      for i in 1 2 3; do
        sshpass -p {password.root} scp -o StrictHostKeyChecking=accept-new /etc/hosts root@node$i:/etc/hosts
      done
    why:
      en: Copies the same table to every node. node4 can already resolve their names.
      ko: 같은 표를 모든 노드에 복사합니다. node4에서는 이미 이름을 해석할 수 있습니다.
checks:
  - id: hostname
    type: hostname
    task: 1
    point:
      en: The node has its full name as its host name
      ko: 노드의 호스트 이름이 전체 이름입니다
    look: "labctl exec {node} -- hostnamectl"
  - id: table
    type: resolve
    task: 2
    point:
      en: The node resolves all names of all nodes and can reach them
      ko: 노드에서 모든 노드의 모든 이름이 해석되고 통신됩니다
    look: "labctl exec {node} -- cat /etc/hosts"
  - id: lasting
    type: command
    task: 1
    # hostname(5): comments and empty lines are ignored.
    run: |
      stored=$(awk 'NF && $1 !~ /^#/ { print $1; exit }' /etc/hostname)
      [ "$stored" = "$(hostname)" ] ||
        problem "/etc/hostname has ${stored:-no name}" "/etc/hostname에 저장된 이름: ${stored:-없음}"
    requires: [hostname]
    point:
      en: The host name is stored for the next boot
      ko: 호스트 이름이 다음 부팅을 위해 저장되어 있습니다
    look: "labctl exec {node} -- cat /etc/hostname"
  - id: other
    type: command
    task: 2
    run: |
      line=$(grep -m 1 -iE '^\s*[^#[:space:]]*:[^#]*\s(node[1-4](\.example\.com)?|storage|cli)(\s|#|$)' /etc/hosts)
      [ -z "$line" ] ||
        problem "an IPv6 line of /etc/hosts names a node: $line" "/etc/hosts의 IPv6 줄에 노드 이름이 있습니다: $line"
    requires: [table]
    point:
      en: No node name resolves to an IPv6 address
      ko: IPv6 주소로 해석되는 노드 이름이 없습니다
    look: "labctl exec {node} -- cat /etc/hosts"
  - id: localhost
    type: command
    task: 2
    # Only the file: whether a name server or nss-myhostname would answer differs between labs.
    run: |
      entry=$(getent --service=files hosts localhost) ||
        problem "/etc/hosts has no entry for localhost" "/etc/hosts에 localhost 항목이 없습니다"
      grep -qE '^(127\.|::1\s)' <<<"$entry" ||
        problem "/etc/hosts gives localhost the address ${entry%% *}" "/etc/hosts에 있는 localhost의 주소: ${entry%% *}"
    requires: [table]
    point:
      en: localhost still resolves to the loopback address
      ko: localhost가 여전히 루프백 주소로 해석됩니다
    look: labctl exec {node} -- cat /etc/hosts
  - type: intact
    look: labctl validate
at_start: [hostname, table]
also_right:
  - why:
      en: One line for each name, with tabs and comments. The host name is read from that table.
      ko: 이름마다 한 줄씩 탭과 주석을 넣어 적고, 호스트 이름은 그 표에서 읽어 설정했습니다.
    steps:
      - on: all
        run: |
          printf '%s\n' '127.0.0.1 localhost # this node' >/etc/hosts
          for line in {node1.internal}=node1 {node2.internal}=node2 {node3.internal}=node3 {node4.internal}=node4; do
            printf '%s\t%s\n' ${line%=*} ${line#*=}.example.com ${line%=*} ${line#*=} >>/etc/hosts
          done
          printf '%s\t%s\n' {node4.internal} 'storage cli' >>/etc/hosts
          mine=$(ip -4 -o address show {interface.internal} | awk '{ sub("/.*", "", $4); print $4; exit }')
          hostnamectl set-hostname "$(awk -v mine=$mine '$1 == mine { print $2; exit }' /etc/hosts)"
          printf '%s\n' '# set by hand' "$(hostname)" >/etc/hostname
near_miss:
  - why:
      en: The table also has an IPv6 address for a node.
      ko: 표에 노드의 IPv6 주소도 있습니다.
    after: solution
    steps:
      - {on: node1, run: "echo 'fd00::120 node2.example.com node2' >>/etc/hosts"}
    fails: other
    says: an IPv6 line of /etc/hosts names a node
  - why:
      en: The table has replaced the whole file, including the lines for `localhost`.
      ko: "`localhost` 줄까지 포함해 파일 전체를 새 목록으로 덮어썼습니다."
    after: solution
    steps:
      - {on: node4, run: 'table=$(grep -v localhost /etc/hosts) && echo "$table" >/etc/hosts'}
    fails: localhost
    says: has no entry for localhost
  - why:
      en: The table is written on node4 only and not copied to the other nodes.
      ko: 표를 node4에만 쓰고 복사하지 않았습니다.
    after: solution
    steps:
      - on: [node1, node2, node3]
        run: printf '127.0.0.1 localhost\n' >/etc/hosts
    fails: table
    says: node2.example.com does not resolve
debrief:
  remember:
    en: >-
      All nodes must resolve every name to the same address. `getent ahostsv4 NAME` shows the address that
      programs get.
    ko: >-
      모든 노드가 모든 이름을 같은 주소로 해석해야 합니다. 프로그램이 실제로 받는 주소는 `getent ahostsv4 이름`
      명령으로 확인합니다.
  question:
    en: Some installers write the line `127.0.1.1 node1` to `/etc/hosts` on node1. Why does that harm a cluster?
    ko: 어떤 설치 프로그램은 node1의 `/etc/hosts`에 `127.0.1.1 node1`이라는 줄을 씁니다. 왜 클러스터에 문제가 될까요?
  answer:
    en: >-
      On node1 the name then resolves to the loopback interface. corosync uses that address, and no other node can
      reach it.
    ko: node1에서 그 이름이 루프백 주소로 해석됩니다. corosync가 그 주소를 사용하므로 다른 노드가 접속할 수 없습니다.
slide: PACEMAKER, host names and /etc/hosts (호스트 이름, A Record 대신 /etc/hosts)
links:
  - https://www.freedesktop.org/software/systemd/man/latest/hostnamectl.html
  - https://man7.org/linux/man-pages/man5/hosts.5.html
