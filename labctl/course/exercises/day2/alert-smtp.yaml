id: day2/alert-smtp
place: 160
title:
  en: "Practice: send alerts by mail"
  ko: "연습: 메일로 알림 받기"
minutes: 15
aim:
  en: >-
    Nobody reads a log file at night. Another sample agent sends each event by mail. In this exercise the mail stays
    on the node: the node's own mail server delivers it to the mailbox of root.
  ko: >-
    밤에는 아무도 로그 파일을 보지 않습니다. 다른 예제 에이전트는 이벤트마다 메일을 보냅니다. 이 연습에서는 메일이
    노드 밖으로 나가지 않고, 노드의 메일 서버가 root의 메일함에 배달합니다.
tasks:
  - en: >-
      On all four nodes, start the mail server `postfix` and make it start at boot. Mail to `root@localhost` must
      arrive in `/var/mail/root`.
    ko: >-
      네 노드 모두에서 메일 서버 `postfix`를 시작하고, 부팅할 때도 시작되게 하세요. `root@localhost`로 보낸 메일은
      `/var/mail/root`에 도착해야 합니다.
    also_checks: [mail]
  - en: >-
      On all four nodes, install the sample agent `alert_smtp.sh` as `/var/lib/pacemaker/alert_smtp.sh`. Make it
      executable for `hacluster` and writable only for root.
    ko: >-
      네 노드 모두에 예제 에이전트 `alert_smtp.sh`를 `/var/lib/pacemaker/alert_smtp.sh`로 설치하세요. `hacluster`가
      실행할 수 있고 root만 쓸 수 있게 하세요.
  - en: Create an alert in the cluster that sends every event to `root@localhost`.
    ko: 모든 이벤트를 `root@localhost`로 보내는 클러스터 알림을 만드세요.
hints:
  - en: This works like the exercise `alert-file`, with another agent and another recipient.
    ko: "`alert-file` 실습과 같고, 에이전트와 recipient만 다릅니다."
    tasks: [2, 3]
  - en: >-
      Test the mail server first: `printf 'Subject: test\n\n' | sendmail root@localhost`. Then look at
      `/var/mail/root`, and run `mailq` to see undelivered mail.
    ko: >-
      메일 서버부터 테스트하세요. `printf 'Subject: test\n\n' | sendmail root@localhost` 명령을 실행한 뒤
      `/var/mail/root`를 확인합니다. 배달되지 않은 메일은 `mailq` 명령으로 볼 수 있습니다.
    tasks: [1]
  - en: >-
      The recipient must be `root@localhost`, not `root`. Without an `@` the agent adds the full name of the node, and
      mail to `root@{node1.hostname}` may leave the node.
    ko: >-
      recipient는 `root`가 아니라 `root@localhost`여야 합니다. `@`가 없으면 에이전트가 노드의 전체 이름을 붙이는데,
      `root@{node1.hostname}`으로 보낸 메일은 노드 밖으로 나갈 수 있습니다.
    tasks: [3]
nodes: [node1, node2, node3, node4]
start: cluster
solution:
  - on: all
    run: |
      newaliases
      systemctl enable --now {unit.postfix}
    why:
      en: >-
        `newaliases` builds the table of local mail names that `postfix` needs. Then `postfix` starts, now and at
        every boot.
      ko: >-
        `newaliases`는 `postfix`에 필요한 로컬 메일 이름의 표를 만듭니다. 그다음 `postfix`를 지금 시작하고, 부팅할
        때도 시작되게 합니다.
  - on: all
    run: install --owner=root --group=root --mode=0755 /usr/share/pacemaker/alerts/alert_smtp.sh.sample /var/lib/pacemaker/alert_smtp.sh
    why:
      en: Every user can run the agent, but only root can change it.
      ko: 누구나 에이전트를 실행할 수 있지만 root만 바꿀 수 있습니다.
  - on: node4
    run: |
      pcs alert create id=alert_smtp description="Mail events to root." path=/var/lib/pacemaker/alert_smtp.sh
      pcs alert recipient add alert_smtp id=my-alert_mail value=root@localhost
    unless: cibadmin --query --xpath "//alert[@id='alert_smtp']"
    why:
      en: The recipient of this agent is a mail address.
      ko: 이 에이전트에서 recipient는 메일 주소입니다.
checks:
  - id: server
    type: unit
    task: 1
    units: [postfix]
    active: true
    enabled: true
    point:
      en: postfix is running and starts at boot
      ko: postfix가 실행 중이고 부팅 시 시작됩니다
    look: labctl exec {node} -- systemctl status {unit.postfix}
  - id: agent
    type: command
    task: 2
    run: |
      {include:scripts/alert-sample.sh}
      file=/var/lib/pacemaker/alert_smtp.sh
      test -e $file || problem "$file does not exist" "$file 파일이 없습니다"
      state=$(stat -L -c '%A %U:%G' $file)
      runuser -u hacluster -- test -x $file ||
        problem "hacluster cannot run $file ($state)" "hacluster가 $file 파일을 실행할 수 없습니다($state)"
      ! runuser -u hacluster -- test -w $file ||
        problem "hacluster can write to $file ($state)" "hacluster가 $file 파일에 쓸 수 있습니다($state)"
      stat -L -c '%U %G %A' $file | grep -qE '^root (root .{8}|\S+ .{5}-..)-' ||
        problem "a user other than root can change $file ($state)" "root가 아닌 사용자가 $file 파일을 바꿀 수 있습니다($state)"
      require_sample $file
    point:
      en: hacluster can run the agent, and only root can write to it
      ko: hacluster가 에이전트를 실행할 수 있고, root만 쓸 수 있습니다
    look: labctl exec {node} -- ls -l /var/lib/pacemaker
  - id: alert
    type: cib
    task: 3
    xpath: "//alerts/alert[@path='/var/lib/pacemaker/alert_smtp.sh']/recipient[@value='root@localhost']"
    found:
      en: no alert has this agent and exactly this recipient
      ko: 이 에이전트를 쓰고 recipient가 정확히 이 주소인 알림이 없습니다
    point:
      en: The cluster has an alert with this agent and the recipient root@localhost
      ko: 클러스터에 이 에이전트를 쓰고 recipient가 root@localhost인 알림이 있습니다
    look: labctl exec node1 -- pcs alert
  - id: unfiltered
    type: cib
    task: 3
    xpath: >-
      //alerts/alert[@path='/var/lib/pacemaker/alert_smtp.sh'][recipient[@value='root@localhost']]
      [not(select) or select[select_nodes and select_fencing and select_resources]]
    requires: [alert]
    found:
      en: the select element of the alert leaves out a kind of event
      ko: 알림의 select 요소에서 빠진 이벤트 종류가 있습니다
    point:
      en: The alert reports events of nodes, of fencing and of resources
      ko: 알림이 노드, 펜싱, 리소스의 이벤트를 모두 알립니다
    look: labctl exec node1 -- cibadmin --query --scope alerts
  - id: once
    type: cib
    task: 3
    xpath: "//alerts/alert[@path='/var/lib/pacemaker/alert_smtp.sh']/recipient[@value='root@localhost']"
    count: 1
    requires: [alert]
    found:
      en: this address is a recipient of the agent more than once
      ko: 이 주소가 에이전트의 recipient로 두 번 이상 등록되어 있습니다
    point:
      en: Each event is reported only once
      ko: 각 이벤트를 한 번만 알립니다
    look: labctl exec node1 -- pcs alert
  - id: mail
    type: again
    task: 3
    on: [node1, node2, node3, node4]
    timeout: 120
    run: |
      proof=$(cibadmin --query --xpath '//clone[@id="labctl-proof-clone"]/primitive' 2>/dev/null | sed -n 's/.*<primitive id="\([^"]*\)".*/\1/p')
      if test -z "$proof"; then
        proof=labctl-event-$(date +%s)
        cibadmin --create --scope resources --xml-text "<clone id='labctl-proof-clone'><primitive id='$proof' class='ocf' provider='pacemaker' type='Dummy'/></clone>"
        crm_resource --wait --timeout {pace.operation}
      fi
      for try in $(seq $((6 * {pace.grace}))); do
        grep -q "^Subject:.*'start' for '$proof.*$(uname -n)" /var/mail/root 2>/dev/null && exit 0
        sleep 0.25
      done
      problem "a resource was started on $(uname -n), and no mail about it arrived in its /var/mail/root" \
        "$(uname -n)에서 리소스가 시작되었지만 그 노드의 /var/mail/root에 메일이 오지 않았습니다"
    undo: |
      cibadmin --delete --xpath "//clone[@id='labctl-proof-clone']" && crm_resource --wait --timeout {pace.operation}
      for try in $(seq $((2 * {pace.grace}))); do
        grep -q "^Subject:.*'stop' for 'labctl-event-" /var/mail/root 2>/dev/null && break
        sleep 0.25
      done
      test -s /var/mail/root || exit 0
      python3 - <<'END'
      {include:scripts/alert_smtp_remove_mails.py}
      END
    checks: [server, alert]
    requires: [agent]
    point:
      en: A resource started on every node causes a mail to root on every node
      ko: 모든 노드에서 리소스를 시작하면 모든 노드에서 root에게 메일이 옵니다
    look: labctl exec node1 -- tail /var/mail/root
  - type: intact
at_start: [server, agent, alert]
also_right:
  - why:
      en: The alert has another name, a second recipient in addition to root, and its own sender address.
      ko: 알림의 이름이 다르고, root 외의 수신처와 보내는 주소도 지정했습니다.
    proofs: true
    steps:
      - on: all
        run: |
          newaliases
          systemctl enable --now {unit.postfix}
          cp /usr/share/pacemaker/alerts/alert_smtp.sh.sample /var/lib/pacemaker/alert_smtp.sh
          chmod 755 /var/lib/pacemaker/alert_smtp.sh
      - on: node1
        run: |
          pcs alert create path=/var/lib/pacemaker/alert_smtp.sh id=post options email_sender=cluster@localhost
          pcs alert recipient add post value=daemon@localhost
          pcs alert recipient add post value=root@localhost
near_miss:
  - why:
      en: The recipient is root without a host, so the mail goes to the full name of the node.
      ko: recipient를 호스트 없이 root로 적어서 메일이 노드의 전체 이름으로 갑니다.
    after: solution
    steps:
      - {on: node4, run: pcs alert recipient update my-alert_mail value=root}
    fails: alert
    says: exactly this recipient
  - why:
      en: On node3 the agent is read-only, but belongs to hacluster, which can make it writable.
      ko: node3의 에이전트가 읽기 전용이지만 hacluster 소유여서, hacluster가 쓰기 권한을 줄 수 있습니다.
    after: solution
    steps:
      - {on: node3, run: chown hacluster /var/lib/pacemaker/alert_smtp.sh && chmod 555 /var/lib/pacemaker/alert_smtp.sh}
    fails: agent
    says: a user other than root can change
  - why:
      en: The alert was created a second time under another id, so each event is reported twice.
      ko: 다른 id로 알림을 한 번 더 만들어서 이벤트마다 두 번씩 알립니다.
    after: solution
    steps:
      - on: node1
        run: |
          cibadmin --modify --scope alerts --xml-text '<recipient id="my-alert_mail" value="root@localhost"/>'
          cibadmin --create --scope alerts --xml-text \
            '<alert id="again" path="/var/lib/pacemaker/alert_smtp.sh"><recipient id="again-to" value="root@localhost"/></alert>'
    fails: once
    says: a recipient of the agent more than once
debrief:
  remember:
    en: Do not rely on an alert that you have never tested. Cause an event and check the mailbox.
    ko: 테스트해 보지 않은 알림은 믿을 수 없습니다. 이벤트를 일으키고 메일함을 확인하세요.
  question:
    en: The network fails, and mail is sent over the same network. How do you find out?
    ko: 네트워크가 끊겼는데 메일도 같은 네트워크로 나갑니다. 누가 알려 줄까요?
  answer:
    en: >-
      Not from the cluster: the messages wait in the nodes' mail queues. So a system outside the cluster must check
      regularly that the service answers.
    ko: >-
      클러스터 안에서는 알릴 방법이 없고 메일은 각 노드의 대기열에 쌓입니다. 그래서 외부에서 서비스가 응답하는지
      주기적으로 확인해야 합니다.
slide: ALERT, the practice with alert_smtp (ALERT 연습)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/alerts.html
  - https://www.postfix.org/BASIC_CONFIGURATION_README.html
