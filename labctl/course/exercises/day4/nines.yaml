id: day4/nines
place: 10
title:
  en: How long a failover takes, and what it means for availability
  ko: 페일오버에 걸리는 시간과 가용성
minutes: 35
path: 260
stage: exam
aim:
  en: >-
    Availability is given in nines, and every failover uses up a few seconds of the downtime that a year allows. Most
    of this time is waiting: corosync must be sure that a node is lost, the cluster fences the node, and only then do
    its resources start elsewhere. So measure before you promise a figure, and know which of these times you can
    shorten.
  ko: >-
    가용성은 9의 개수로 나타내며, 페일오버를 한 번 할 때마다 1년에 허용된 중단 시간에서 몇 초씩 씁니다. 그
    대부분은 기다리는 시간입니다. corosync가 노드를 잃었다고 확신해야 하고, 그 노드를 펜싱한 다음에야 다른
    노드에서 리소스가 시작됩니다. 수치를 약속하기 전에 측정하고, 어떤 시간을 줄일 수 있는지 알아 두세요.
worked_example: outage
tasks:
  - en: >-
      The resource `vip` has the address `{vip.web}`. node4 is the client: it pings this address five times a second
      and logs the answers, with the time, in `/var/log/probe.log`. Power off the node that runs `vip`. When the
      address answers again, write the length of the interruption, in seconds, into `/root/downtime` on node4, for
      example `before=20.5`.
    ko: >-
      `vip` 리소스가 `{vip.web}` 주소를 가지고 있습니다. node4는 클라이언트로서 이 주소에 1초에 다섯 번 ping을 보내고,
      응답을 시각과 함께 `/var/log/probe.log`에 기록합니다. `vip`가 실행 중인 노드의 전원을 끄세요. 주소가 다시
      응답하면 중단된 시간(초)을 node4의 `/root/downtime`에 `before=20.5`처럼 한 줄로 쓰세요.
  - en: >-
      On all nodes, make corosync detect a lost node within 6 seconds (token and consensus timeouts together). For
      this, reduce the token timeout from its default of 3000 ms to 1000 ms.
    ko: >-
      모든 노드에서 corosync가 6초(token 시간과 consensus 시간의 합) 안에 노드를 잃은 것을 감지하게 하세요. 그러려면
      기본값이 3000 ms인 token을 1000 ms로 줄이세요.
  - en: "Power off the node that runs `vip` once more, and add a second line with the new time: `after=…`."
    ko: "`vip`가 실행 중인 노드의 전원을 한 번 더 끄고, 새로 측정한 시간을 둘째 줄에 `after=…` 형식으로 추가하세요."
  - en: >-
      Suppose that a node fails once a week, 52 times a year, and that nothing else causes downtime. What is the
      highest availability class that you reach with the new time: 99, 99.9, 99.99, 99.999 or 99.9999 %? Add it as a
      third line: `class=…`.
    ko: >-
      노드가 매주 한 번, 1년에 52번 고장 나고 다른 중단은 없다고 가정하세요. 새로 측정한 시간으로 99, 99.9, 99.99,
      99.999, 99.9999 % 중 어느 등급까지 지킬 수 있나요? 가장 높은 등급을 셋째 줄에 `class=…` 형식으로 추가하세요.
hints:
  - en: >-
      `labctl why vip` shows which node runs `vip`, and `labctl power off node2` powers off node2. The cluster fences
      this node, which switches it on again.
    ko: >-
      `labctl why vip` 명령으로 `vip`가 실행 중인 노드를 확인하고, 그 노드가 node2라면 `labctl power off node2`
      명령으로 전원을 끕니다. 클러스터가 그 노드를 펜싱하면서 다시 켭니다.
    tasks: [1, 3]
  - en: >-
      In the log, find the last answer (`bytes from`) before the interruption and the first one after it. The times in
      brackets are in seconds.
    ko: >-
      로그에서 중단되기 전의 마지막 응답(`bytes from`)과 그 뒤의 첫 응답을 찾으세요. 대괄호 안의 시각은 초 단위입니다.
    tasks: [1, 3]
  - en: >-
      When the fenced node is back and pcsd is running there, run `pcs cluster config update totem token=1000` on
      one node. `corosync-cmapctl runtime.config.totem` shows the values that corosync uses.
    ko: >-
      펜싱된 노드가 돌아와 pcsd까지 실행되면, 한 노드에서 `pcs cluster config update totem token=1000`
      명령을 실행합니다. corosync가 쓰는 값은 `corosync-cmapctl runtime.config.totem` 명령으로 볼 수
      있습니다.
    tasks: [2]
  - en: >-
      A year has 31,536,000 seconds. 99.99 % allows a downtime of 0.01 % of them, which is 53 minutes. 99.999 %
      allows 5 minutes.
    ko: 1년은 31,536,000초입니다. 99.99 %이면 그중 0.01 %인 53분, 99.999 %이면 5분 동안 중단될 수 있습니다.
    tasks: [4]
  - en: >-
      The first measurement needs the default token timeout. If you have already reduced it, go back to 3000 ms for
      this measurement.
    ko: 첫 번째 측정은 기본 token 시간으로 해야 합니다. 이미 줄였다면 3000 ms로 되돌려서 측정하세요.
    checks: [before]
notes:
  - text:
      en: >-
        A short token timeout has a disadvantage: a node that pauses for this long, for example because the host
        is busy, is fenced although it is healthy.
      ko: token 시간을 줄이면 단점도 있습니다. 호스트가 바빠서 노드가 그 시간만큼 멈추면, 아무 문제가 없어도 펜싱됩니다.
  - mode: vm
    text:
      en: >-
        Emulated virtual machines sometimes pause for more than a second. Do this exercise with containers or with
        KVM.
      ko: 에뮬레이션되는 가상 머신은 가끔 1초 넘게 멈춥니다. 이 실습은 컨테이너나 KVM에서 하세요.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node4
    run: |
      rm -f /root/downtime
      cat >/etc/systemd/system/probe.service <<'END'
      [Unit]
      Description=Asks for the address of the service
      After=network-online.target
      [Service]
      ExecStart=/bin/sh -c 'exec ping -n -D -O -i 0.2 {vip.web} >>/var/log/probe.log 2>&1'
      Restart=always
      [Install]
      WantedBy=multi-user.target
      END
      systemctl daemon-reload
  - on: node1
    run: |
      {
        echo "<configuration><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'>"
        echo "<instance_attributes id='vip-ia'><nvpair id='vip-ip' name='ip' value='"{vip.web}"'/>"
        echo "<nvpair id='vip-mask' name='cidr_netmask' value='"{prefix.internal}"'/></instance_attributes>"
        echo "<operations><op id='vip-monitor' name='monitor' interval='10s' timeout='"{pace.operation}"'/></operations>"
        echo "</primitive></resources><constraints>"
        echo "<rsc_location id='vip-not-on-the-client' rsc='vip' node='"{node4.hostname}"' score='-INFINITY'/>"
        echo "</constraints></configuration>"
      } | cibadmin --modify --allow-create --xml-pipe
    settle: true
  - on: node4
    run: |
      ping -n -c 1 -w {pace.operation} {vip.web} >/dev/null
      rm -f /var/log/probe.log
      systemctl enable --now probe.service 2>&1
solution:
  - on: node4
    run: |
      {include:scripts/nines-fail-node.sh}
      echo before=$seconds >/root/downtime
    until: &rejoined >-
      test "$(crm_mon -1 --show-detail --group-by-node | grep -c 'Node .*: online')" = 4 &&
      test "$(pcs status pcsd | grep -c ': Online')" = 4
    settle: true
    unless: grep -q before= /root/downtime
    timeout: 300
    why:
      en: >-
        Switches off the node that runs `vip` through its BMC, like `labctl power off NODE`, and waits until the
        address answers again. `uniq` shows where the answers stop and resume, and `awk` subtracts the times of the
        two answers around this gap; you can also do that by hand. This is the downtime that a client notices. Before
        you go on, wait until `pcs status` and `pcs status pcsd` show all four nodes online.
      ko: >-
        `labctl power off NODE` 명령처럼 `vip`가 실행 중인 노드의 전원을 BMC로 끄고, 주소가 다시 응답할 때까지
        기다립니다. `uniq` 명령은 응답이 끊긴 곳과 다시 시작된 곳을 보여 주고, `awk` 명령은 그 앞뒤 두 응답의 시각
        차이를 계산합니다. 직접 계산해도 됩니다. 이것이 클라이언트가 겪은 중단 시간입니다. `pcs status` 명령과 `pcs
        status pcsd` 명령에서 네 노드가 모두 online이 된 뒤에 다음 단계로 넘어가세요.
  - on: node4
    run: |
      pcs cluster config update totem token=1000
      corosync-cmapctl runtime.config.totem. | grep -E 'totem.(token|consensus) '
    settle: true
    unless: grep -qE '^\s*token:\s*1000$' /etc/corosync/corosync.conf
    timeout: 300
    why:
      en: >-
        All nodes get the same file, so pcs needs the fenced node back, with pcsd running. corosync adds 650 ms to
        the token timeout for each node after the second; the consensus timeout is 1.2 times the sum. Together
        this is now 5.1 s instead of 9.5 s.
      ko: >-
        모든 노드가 같은 파일을 받아야 하므로, 펜싱된 노드가 돌아와 pcsd가 실행 중이어야 합니다. corosync는 셋째
        노드부터 하나마다 token 시간에 650 ms를 더하고, consensus 시간은 그 합의 1.2배입니다. 둘을 더하면 이제
        9.5초가 아니라 5.1초입니다.
  - on: node4
    run: |
      {include:scripts/nines-fail-node.sh}
      echo after=$seconds >>/root/downtime
    until: *rejoined
    unless: grep -q after= /root/downtime
    timeout: 300
    why:
      en: >-
        Measures again. corosync takes 5 s; the rest is fencing and starting the address.
      ko: 같은 방법으로 다시 측정합니다. corosync의 5초 외에 남는 것은 펜싱과 주소의 시작에 걸리는 시간입니다.
  - on: node4
    run: |
      class=$(awk -F = '/^after=/ {
        year = 52 * $2
        if (year <= 315) print "99.999"; else if (year <= 3153) print "99.99"; else print "99.9"
      }' /root/downtime)
      echo class=$class >>/root/downtime
      cat /root/downtime
    unless: grep -q class= /root/downtime
    examples: ["52"]  # a class covers a factor of ten
    why:
      en: >-
        Multiply the new time by 52. 99.999 % allows 315 seconds a year, and 99.99 % allows 3153. So the limit for
        99.999 % is 6 seconds per failover, and one second more or less can decide the class.
      ko: >-
        새로 측정한 시간에 52를 곱합니다. 99.999 %는 1년에 315초, 99.99 %는 3153초까지 허용합니다. 따라서 99.999 %의
        한계는 페일오버 한 번에 6초이고, 1초가 늘거나 줄면 등급이 달라질 수 있습니다.
checks:
  - id: outage
    type: events
    task: 1
    happened:
      - {event: fenced, running: vip}
      - {event: started, resource: vip}
    point:
      en: vip has moved after a power failure of its node
      ko: 노드의 전원이 꺼진 뒤 vip가 옮겨 갔습니다
    look: labctl exec node4 -- tail /var/log/probe.log
  - id: before
    type: command
    task: 1
    on: node4
    requires: [outage]
    script: scripts/nines-check-time.sh before
    point:
      en: The time of the failover with the default token timeout matches the client's log
      ko: 기본 token 시간으로 측정한 페일오버의 시간이 클라이언트의 로그와 일치합니다
    look: labctl exec node4 -- cat /root/downtime
  - id: token
    type: command
    task: 2
    run: |
      total=$(corosync-cmapctl runtime.config.totem. | awk '/totem.(token|consensus) / { sum += $NF } END { print sum + 0 }')
      [ "$total" -gt 0 ] || problem "corosync is not responding" "corosync가 응답하지 않습니다"
      [ "$total" -le 6000 ] ||
        problem "corosync needs $total ms to detect a lost node" "corosync가 잃은 노드를 감지하는 데 $total ms가 걸립니다"
      token=$(corosync-cmapctl -g totem.token | sed -n 's/.* = //p')
      [ "$token" = 1000 ] || problem "the token timeout is ${token:-3000} ms" "token 시간: ${token:-3000} ms"
    point:
      en: With a token timeout of 1000 ms, corosync detects a lost node within 6 s
      ko: token 시간이 1000 ms이고, corosync가 6초 안에 잃은 노드를 감지합니다
    look: labctl exec {node} -- corosync-cmapctl runtime.config.totem.
  - id: after
    type: command
    task: 3
    on: node4
    requires: [before, token]
    script: scripts/nines-check-time.sh after
    point:
      en: The time of the failover with the new token timeout matches the log
      ko: 새 token 시간으로 측정한 페일오버의 시간이 로그와 일치합니다
    look: labctl exec node4 -- cat /root/downtime
  - id: class
    type: command
    task: 4
    on: node4
    requires: [after]
    run: |
      # 5 minutes a year or 315 seconds, as the class's limit is rounded: near it, both are right.
      awk -F = '
        function best(year, round) {
          return year <= 31.5 * round ? 99.9999 : year <= 315.4 * round ? 99.999 : year <= 3153.6 * round ? 99.99 : year <= 31536 * round ? 99.9 : 99
        }
        { gsub(/[ \t%]/, "") }
        $1 == "after" { year = 52 * $2 }
        $1 == "class" { told = $2 }
        END { exit !(told != "" && (told + 0 == best(year, 1) || told + 0 == best(year, 0.94))) }' /root/downtime && exit
      class=$(tr -d ' \t%' </root/downtime | sed -n 's/^class=//p' | tail -n 1)
      [ "$class" ] || problem "/root/downtime has no line class=…" "/root/downtime에 class=… 줄이 없습니다"
      problem "class=$class, but 52 failovers with the new time result in another class" \
        "class=$class인데, 새 시간으로 52번 페일오버하면 다른 등급이 됩니다"
    point:
      en: The class is right for 52 such failovers a year
      ko: 1년에 52번 페일오버할 때의 등급이 맞습니다
    look: labctl exec node4 -- cat /root/downtime
  - id: members
    type: cluster
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are members again
      ko: 네 노드가 모두 다시 구성원입니다
    look: labctl exec node1 -- pcs status
  - type: intact
    id: fencing  # a stable id
    requires: [members]
at_start: [outage, token]
also_right:
  - why:
      en: >-
        The file is edited by hand, the consensus timeout is shorter, too, and the figures are whole seconds with
        spaces and a percent sign.
      ko: 파일을 직접 고쳤고 consensus도 줄였으며, 숫자는 초 단위로 반올림하고 공백과 % 기호를 넣었습니다.
    steps:
      - on: node4
        script: scripts/nines-alternative.sh
        timeout: 500
near_miss:
  - why:
      en: The time with the new token timeout is given for both failovers.
      ko: 새 token 시간으로 측정한 값을 두 페일오버에 모두 적었습니다.
    after: solution
    steps:
      - on: node4
        run: sed -i "s/^before=.*/before=$(sed -n 's/^after=//p' /root/downtime)/" /root/downtime
    fails: before
    says: was measured with a reduced token timeout
  - why:
      en: The time until the node was back is given as the downtime.
      ko: 노드가 다시 돌아올 때까지의 시간을 중단 시간으로 적었습니다.
    after: solution
    steps:
      - on: node4
        run: sed -i 's/^before=.*/before=48/' /root/downtime
    fails: before
    says: the log has no interruption of that length
  - why:
      en: The class is calculated for only one failover a year.
      ko: 1년에 한 번만 페일오버한다고 계산했습니다.
    after: solution
    steps:
      - on: node4
        run: |
          away=$(awk -F '[][]' '/bytes from/ { if (last && $2 - last > 1 && !away) away = $2 - last; last = $2 } END { printf "%.1f", away }' /var/log/probe.log)
          sed -i "s/^before=.*/before=$away/; s/^class=.*/class=99.9999/" /root/downtime
    fails: class
    says: result in another class
  - why:
      en: Fencing was disabled, so that a failover does not wait for it.
      ko: 페일오버가 펜싱을 기다리지 않도록 펜싱을 껐습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --name stonith-enabled --update false, settle: true}
    fails: fencing
    says: fencing is disabled
  - why:
      en: The new token timeout is only in the file on one node, and corosync has not read it.
      ko: 새 token 시간이 한 노드의 파일에만 있고, corosync가 다시 읽지 않았습니다.
    after: start
    steps:
      - on: node1
        run: "sed -i 's/^totem {/totem {\\n    token: 1000/' /etc/corosync/corosync.conf"
    fails: token
    says: ms to detect a lost node
debrief:
  remember:
    en: Measure a failover from the client. Most of the time passes while the cluster makes sure that the node is off.
    ko: 페일오버는 클라이언트 쪽에서 측정하세요. 그 시간의 대부분은 클러스터가 확신할 수 있을 때까지 기다리는 시간입니다.
  question:
    en: With a token timeout of 100 ms, the failover would be faster still. Why does nobody do that?
    ko: token 시간을 100 ms로 줄이면 페일오버가 더 빨라집니다. 왜 그렇게 하지 않을까요?
  answer:
    en: >-
      A busy host or network delays messages by that much every now and then. Each time, a healthy node would be
      fenced, and the failovers would cost more time than the short timeout saves.
    ko: >-
      호스트나 네트워크가 바쁘면 메시지가 그 정도는 가끔 늦어집니다. 그때마다 정상인 노드가 펜싱되므로, 짧은 시간으로 아낀
      것보다 더 오래 중단됩니다.
slide: The nines and Pacemaker (숫자 9 그리고 페이스메이커)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html
  - https://manpages.debian.org/bookworm/corosync/corosync.conf.5.en.html
