id: day4/logging
place: 35
title:
  en: Reading and configuring the cluster's logs
  ko: 클러스터 로그 읽고 설정하기
minutes: 25
aim:
  en: >-
    After a cleanup, only the logs show what has failed. Corosync and Pacemaker each write to two places: important
    messages go to the system's journal, and details to a file of their own. They are configured separately, and
    on each node.
  ko: >-
    cleanup을 하고 나면 무엇이 실패했는지는 로그에만 남습니다. Corosync와 Pacemaker는 각각 두 곳에 기록합니다. 중요한
    메시지는 시스템 저널에, 자세한 내용은 전용 파일에 씁니다. 둘의 설정은 서로 별개이며 노드마다 해야 합니다.
tasks:
  - en: >-
      One resource has failed, and a colleague has cleared the failure. Find it in the logs. Write its name and the
      node on which it failed into the file `/root/failure` on node1.
    ko: >-
      리소스 하나가 실패했는데 동료가 실패 기록을 지웠습니다. 로그에서 찾아, 그 리소스의 이름과 실패한 노드를 node1의
      `/root/failure` 파일에 적으세요.
  - en: Make Corosync on every node write its log to `/var/log/ha/corosync.log`.
    ko: 모든 노드에서 Corosync가 로그를 `/var/log/ha/corosync.log`에 쓰게 하세요.
  - en: Make all of Pacemaker's daemons on every node write their detail log to `/var/log/ha/pacemaker.log`.
    ko: 모든 노드에서 Pacemaker의 모든 데몬이 상세 로그를 `/var/log/ha/pacemaker.log`에 쓰게 하세요.
  - en: >-
      On every node, turn on the debug messages of the scheduler, `pacemaker-schedulerd`. Leave them off for Corosync
      and for Pacemaker's other daemons.
    ko: >-
      모든 노드에서 스케줄러(`pacemaker-schedulerd`)의 디버그 메시지를 켜세요. Corosync와 Pacemaker의 다른 데몬에서는
      꺼 두세요.
    builds_on: [3]
  - en: >-
      Keep the usual messages of both programs in the journal. Put the settings into effect, and make them persist
      across a restart of the cluster.
    ko: 두 프로그램의 일반 메시지는 저널에 계속 남게 하세요. 설정을 적용하고, 클러스터를 재시작해도 유지되게 하세요.
hints:
  - en: >-
      `journalctl --unit pacemaker` shows one node's messages. The node that ran an operation logs its result, and
      the DC logs the decisions. Every node logs the change of a fail-count.
    ko: >-
      `journalctl --unit pacemaker` 명령은 그 노드의 메시지를 보여 줍니다. 동작의 결과는 그것을 실행한 노드가, 결정은
      DC가 기록합니다. fail-count의 변화는 모든 노드가 기록합니다.
    tasks: [1]
  - en: >-
      Corosync's settings are in the section `logging` of `/etc/corosync/corosync.conf`; see `man corosync.conf`. `pcs
      cluster sync` copies the file to the other nodes.
    ko: >-
      Corosync의 설정은 `/etc/corosync/corosync.conf`의 `logging` 섹션에 있습니다(`man corosync.conf`). `pcs cluster
      sync` 명령으로 이 파일을 다른 노드에 복사합니다.
    tasks: [2]
  - en: >-
      Pacemaker's settings are in `{path.sysconfig}/pacemaker`, which pcs does not copy. Its comments explain
      `PCMK_logfile` and `PCMK_debug`. The latter also takes the name of a daemon.
    ko: >-
      Pacemaker의 설정은 `{path.sysconfig}/pacemaker`에 있으며, pcs는 이 파일을 복사하지 않습니다. 파일의 주석에
      `PCMK_logfile`과 `PCMK_debug`의 설명이 있습니다. `PCMK_debug`에는 데몬의 이름도 쓸 수 있습니다.
    tasks: [3, 4]
  - en: >-
      Create `/var/log/ha` on every node first: Corosync does not start if it cannot open its log. Most of Pacemaker's
      daemons run as `hacluster`, so this user must be able to enter the directory.
    ko: >-
      먼저 모든 노드에 `/var/log/ha`를 만드세요. Corosync는 로그 파일을 열지 못하면 시작되지 않습니다. Pacemaker의
      데몬은 대부분 `hacluster` 사용자로 실행되므로 이 사용자가 디렉터리에 들어갈 수 있어야 합니다.
    tasks: [2, 3]
  - en: >-
      Pacemaker reads its settings only when it starts: `pcs cluster stop --all`, then `pcs cluster start --all`. If
      the cluster does not start again, check that every node can open its log files.
    ko: >-
      Pacemaker는 시작할 때만 설정을 읽습니다. `pcs cluster stop --all` 명령과 `pcs cluster start --all` 명령을 차례로
      실행하세요. 클러스터가 다시 시작되지 않으면 모든 노드가 로그 파일을 열 수 있는지 확인하세요.
    tasks: [3, 4, 5]
notes:
  - text:
      en: >-
        `labctl check` restarts the whole cluster as a test. In production, restart one node after another, so that
        the services keep running.
      ko: >-
        `labctl check` 명령은 테스트로 클러스터 전체를 재시작합니다. 운영 환경에서는 서비스가 계속 실행되도록 노드를
        하나씩 재시작하세요.
nodes: [node1, node2, node3, node4]
start: cluster
conceal: true
prepare:
  - on: node1
    script: scripts/logging-prepare.sh
    settle: true
    volatile: false
solution:
  - on: node1
    run: |
      journalctl --identifier pacemaker-attrd | grep 'Setting fail-count'
      journalctl --identifier pacemaker-attrd | sed -nE 's/.*Setting fail-count-([a-z]+)#.*\[(.*)\].*/\1 \2/p' |
        sed -n 1p >/root/failure
    why:
      en: >-
        `pacemaker-attrd` logs each change of a fail-count on every node. The attribute's name contains the resource,
        and the node follows in brackets. Both differ from one attempt to the next, so the second command copies them
        from the first line; you can simply type them.
      ko: >-
        `pacemaker-attrd`는 fail-count가 바뀔 때마다 모든 노드에 기록합니다. 속성 이름에 리소스가 들어 있고, 노드는 그
        뒤의 대괄호 안에 나옵니다. 둘 다 시도할 때마다 달라지므로 둘째 명령이 첫 줄에서 옮겨 적습니다. 직접 입력해도
        됩니다.
  - on: all
    run: install -d -m 770 -o hacluster -g haclient /var/log/ha
    why:
      en: Neither program creates the directory. Logs can contain passwords, so other users get no access.
      ko: 두 프로그램 모두 디렉터리를 만들지 않습니다. 로그에 암호가 들어갈 수 있으므로 다른 사용자의 접근은 막습니다.
  - on: node1
    run: |
      sed -i -E 's|^(\s*logfile:).*|\1 /var/log/ha/corosync.log|' /etc/corosync/corosync.conf
      pcs cluster sync
    why:
      en: Changes Corosync's file on one node and copies it to the others. `to_logfile` and `to_syslog` stay on.
      ko: 한 노드에서 Corosync의 파일을 고쳐 다른 노드에 복사합니다. `to_logfile`과 `to_syslog`는 켜 둡니다.
  - on: all
    run: |
      cat >>{path.sysconfig}/pacemaker <<END
      PCMK_logfile=/var/log/ha/pacemaker.log
      PCMK_debug=pacemaker-schedulerd
      END
    why:
      en: Only the DC's scheduler is active, but any node can become the DC. So every node needs the setting.
      ko: 스케줄러는 DC에서만 일하지만 어느 노드든 DC가 될 수 있습니다. 그래서 모든 노드에 설정합니다.
  - on: node1
    run: |
      pcs cluster stop --all
      pcs cluster start --all --wait={pace.start}
    settle: true
    timeout: 300
    why:
      en: Both programs read their new settings at the start.
      ko: 두 프로그램이 시작하면서 새 설정을 읽습니다.
checks:
  - id: failure
    type: command
    task: 1
    on: node1
    run: |
      [ -s /root/failure ] || problem "there is no answer in /root/failure" "/root/failure에 답이 없습니다"
      # In the C locale, a Korean particle is no part of the name before it.
      named() { sed -E 's/노드 ?([0-9])/ node\1/g' /root/failure | LC_ALL=C grep -aoiwE "$1" | tr '[:upper:]' '[:lower:]' | sort -u; }
      echo "$(named 'cache|db|mail|web') $(named 'node[0-9]+')" | sha256sum --status --check /var/lib/course-failure ||
        problem "/root/failure does not name exactly the resource that failed and its node; it has: $(head -c 200 /root/failure)" \
          "/root/failure에 실패한 리소스와 그 노드만 정확히 적혀 있지 않습니다. 파일의 내용: $(head -c 200 /root/failure)"
    point:
      en: /root/failure names the resource that failed, and its node
      ko: /root/failure에 실패한 리소스와 그 노드가 적혀 있습니다
    look: labctl exec node1 -- journalctl --unit pacemaker --grep fail-count
  - id: members
    type: cluster
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online
      ko: 네 노드가 모두 online입니다
    look: labctl exec node1 -- pcs status
  - id: corosync
    type: command
    task: 2
    requires: [members]
    run: |
      {include:scripts/logging-functions.sh}
      if ! has_open corosync /var/log/ha/corosync.log; then
        used=$(open_logs corosync)
        lines=$(grep -E '^\s*(to_)?logfile\s*:' /etc/corosync/corosync.conf)
        problem "the running corosync writes to ${used:-no file}; corosync.conf has: ${lines:-no logfile}" \
          "실행 중인 corosync가 쓰는 파일: ${used:-없음}. corosync.conf의 설정: ${lines:-없음}"
      fi
      [[ $(setting to_logfile) =~ ^(yes|on)$ ]] || problem "to_logfile is off" "to_logfile이 꺼져 있습니다"
      [ -s /var/log/ha/corosync.log ] || problem "the file is empty" "파일이 비어 있습니다"
    point:
      en: Corosync writes to /var/log/ha/corosync.log
      ko: Corosync가 /var/log/ha/corosync.log에 기록합니다
    look: labctl exec {node} -- corosync-cmapctl logging
  - id: pacemaker
    type: command
    task: 3
    requires: [members]
    run: |
      {include:scripts/logging-functions.sh}
      has_open pacemakerd /var/log/ha/pacemaker.log ||
        pacemaker_problem PCMK_logfile "the running Pacemaker does not use this file" "실행 중인 Pacemaker가 이 파일을 쓰지 않습니다"
      modes=$(stat -L -c '%n: %A %U:%G' /var/log/ha /var/log/ha/pacemaker.log)
      has_open pacemaker-contr /var/log/ha/pacemaker.log ||
        problem "pacemaker-controld, which runs as hacluster, has not opened the file ($modes)" \
          "hacluster 사용자로 실행되는 pacemaker-controld가 파일을 열지 않았습니다($modes)"
    point:
      en: Pacemaker's daemons write to /var/log/ha/pacemaker.log
      ko: Pacemaker의 데몬이 /var/log/ha/pacemaker.log에 기록합니다
    look: labctl exec {node} -- sh -c 'ls -la /var/log/ha; grep ^PCMK {path.sysconfig}/pacemaker'
  - id: debug
    type: command
    task: 4
    requires: [members]
    run: |
      {include:scripts/logging-functions.sh}
      {include:scripts/logging-check-debug.sh}
    point:
      en: Only the scheduler writes debug messages
      ko: 스케줄러만 디버그 메시지를 기록합니다
    look: labctl exec {node} -- sh -c 'corosync-cmapctl logging; grep ^PCMK {path.sysconfig}/pacemaker'
  - id: journal
    type: command
    task: 5
    requires: [members]
    run: |
      {include:scripts/logging-functions.sh}
      in_journal() { journalctl --quiet --lines=1 --priority=notice..notice "_PID=$(pid_of "$1")" | grep -q .; }
      [[ ! $(setting to_syslog) =~ ^(no|off)$ ]] && in_journal corosync ||
        problem "Corosync's messages do not reach the journal" "Corosync의 메시지가 저널에 남지 않습니다"
      in_journal pacemaker-contr ||
        problem "Pacemaker's notices do not reach the journal" "Pacemaker의 notice 메시지가 저널에 남지 않습니다"
    point:
      en: Corosync and Pacemaker also write to the journal
      ko: Corosync와 Pacemaker가 저널에도 기록합니다
    look: labctl exec {node} -- journalctl --unit corosync --unit pacemaker --lines 20
  - id: restart
    type: again
    task: 5
    on: node1
    timeout: 300
    run: |
      progress "stopping the cluster" "클러스터 중지 중"
      pcs cluster stop --all || exit
      progress "starting the cluster" "클러스터 시작 중"
      pcs cluster start --all --wait={pace.start} && crm_resource --wait --timeout={pace.operation}
    checks: [members, corosync, pacemaker, debug, journal]
    found:
      en: the restart of the cluster failed
      ko: 클러스터를 재시작하지 못했습니다
    point:
      en: The settings are the same after a restart of the cluster
      ko: 클러스터를 재시작해도 설정이 그대로입니다
    look: labctl exec node1 -- pcs status
  - type: intact
at_start: [failure, corosync, pacemaker, debug]
also_right:
  - why:
      en: >-
        The answer is a sentence, the directory belongs to root, and Pacemaker's settings are in a drop-in file of
        its systemd unit.
      ko: 답을 문장으로 적었고, 디렉터리의 소유자는 root이며, Pacemaker의 설정을 systemd 유닛의 drop-in 파일에 두었습니다.
    after: solution
    steps:
      - on: node1
        run: |
          read -r resource node </root/failure
          echo "On ${node%%.*}, the resource $resource failed." >/root/failure
      - on: all
        run: |
          install -d -m 755 -o root -g root /var/log/ha
          sed -i -E '/^PCMK_(logfile|debug)=/d' {path.sysconfig}/pacemaker
          mkdir -p /etc/systemd/system/pacemaker.service.d
          printf '[Service]\nEnvironment=PCMK_logfile=/var/log/ha/pacemaker.log PCMK_debug=pacemaker-schedulerd\n' \
            >/etc/systemd/system/pacemaker.service.d/logs.conf
          systemctl daemon-reload
      - {on: node2, run: systemctl restart pacemaker}
      - {on: node1, run: "true", settle: true}
  - why:
      en: The answer is a Korean sentence, in which particles follow the names.
      ko: 답을 이름 뒤에 조사가 붙은 한국어 문장으로 적었습니다.
    after: solution
    steps:
      - on: node1
        run: sed -i -E 's/On (.*), the resource (.*) failed/\1에서 \2만 실패했습니다/' /root/failure
near_miss:
  - why:
      en: The answer lists several resources.
      ko: 답에 리소스를 여러 개 적었습니다.
    after: solution
    steps:
      - {on: node1, run: echo cache db mail web >>/root/failure}
    fails: failure
    says: does not name exactly
  - why:
      en: Corosync writes to the file instead of the journal.
      ko: Corosync가 저널 대신 파일에만 기록합니다.
    after: solution
    steps:
      - on: all
        run: |
          sed -i 's/to_syslog:.*/to_syslog: no/' /etc/corosync/corosync.conf
      - {on: node1, run: corosync-cfgtool -R}
    fails: journal
    says: Corosync's messages do not reach the journal
  - why:
      en: PCMK_debug=yes turns on the debug messages of all daemons, which soon fill the disk.
      ko: PCMK_debug=yes는 모든 데몬의 디버그 메시지를 켜므로 디스크가 금방 찹니다.
    after: solution
    steps:
      - on: node3
        run: echo PCMK_debug=yes >>{path.sysconfig}/pacemaker && systemctl restart pacemaker
      - {on: node1, run: "true", settle: true}
    fails: debug
    says: was started with PCMK_debug=yes
  - why:
      en: Only root can enter the directory on node4, so most of Pacemaker's daemons write no detail log there.
      ko: node4에서는 root만 디렉터리에 들어갈 수 있어서 Pacemaker의 데몬 대부분이 상세 로그를 쓰지 못합니다.
    after: solution
    steps:
      - on: node4
        run: install -d -m 700 -o root -g root /var/log/ha && systemctl restart pacemaker
      - {on: node1, run: "true", settle: true}
    fails: pacemaker
    says: has not opened the file
debrief:
  remember:
    en: >-
      No node has the whole story: results are logged where an operation ran, and decisions on the DC of that
      moment. Compare the logs of all nodes, and keep their clocks synchronized.
    ko: >-
      한 노드의 로그만으로는 전체를 알 수 없습니다. 결과는 동작이 실행된 노드에, 결정은 그때의 DC에 기록됩니다. 모든
      노드의 로그를 비교하고, 시계를 맞춰 두세요.
  question:
    en: Months later, `/var` is full on one node. What was overlooked?
    ko: 몇 달 뒤 한 노드의 `/var`가 가득 찼습니다. 무엇을 빠뜨렸을까요?
  answer:
    en: >-
      The packages' rules in `/etc/logrotate.d` cover only the default files. Add the new ones, and turn the debug
      messages off when you no longer need them.
    ko: >-
      패키지가 `/etc/logrotate.d`에 넣어 둔 규칙은 기본 경로의 파일만 다룹니다. 새 파일을 추가하고, 필요 없어진 디버그
      메시지는 끄세요.
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/local-options.html
  - https://manpages.debian.org/bookworm/corosync/corosync.conf.5.en.html
