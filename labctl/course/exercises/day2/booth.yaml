id: day2/booth
place: 190
title:
  en: "Booth: a ticket for one of two sites"
  ko: "Booth: 두 사이트 중 한 곳에만 주는 티켓"
minutes: 40
aim:
  en: >-
    Two sites, each with its own cluster, must never run the same service at the same time. But they cannot fence each
    other when the connection between them is lost. Booth gives a ticket to one of them by majority vote, in which an
    arbitrator at a third location takes part. A site that is cut off loses the ticket, and the other one can take
    over automatically.
  ko: >-
    클러스터가 따로 있는 두 사이트는 같은 서비스를 동시에 실행하면 안 되지만, 사이트 사이의 연결이 끊기면 서로를 펜싱할 수
    없습니다. Booth는 과반수 투표로 그중 한 곳에만 티켓을 줍니다. 제3의 장소에 있는 중재자(arbitrator)도 투표합니다. 고립된
    사이트는 티켓을 잃고, 다른 사이트가 사람의 개입 없이 이어받을 수 있습니다.
tasks:
  - en: >-
      Set up and start Booth at both sites and on the arbitrator. Use the Booth address `{vip.nfs}` for siteA (node1,
      node2), `{vip.mariadb}` for siteB (node3, node4), and `{arbitrator.internal}` for the arbitrator. Either node of
      a site must be able to run Booth, and the arbitrator must start it at every boot.
    ko: >-
      두 사이트와 arbitrator에서 Booth를 실행하세요. siteA(node1, node2)의 Booth 주소는 `{vip.nfs}`, siteB(node3,
      node4)의 주소는 `{vip.mariadb}`, arbitrator의 주소는 `{arbitrator.internal}`입니다. 사이트에서는 두 노드 중 어느
      쪽에서나 실행할 수 있어야 하고, arbitrator에서는 부팅할 때마다 시작되어야 합니다.
  - en: >-
      Create a ticket called `web` that expires 30 seconds after its last renewal. Make the other site wait 15 seconds
      more before it takes the ticket, so that the first one has time to stop its service.
    ko: >-
      이름이 `web`인 티켓을 만드세요. 마지막으로 갱신된 뒤 30초가 지나면 만료되어야 합니다. 그다음 다른 사이트는
      15초를 더 기다렸다가 티켓을 가져가야 합니다. 그동안 원래 사이트가 서비스를 멈출 수 있습니다.
    also_checks: [lost]
  - en: >-
      At both sites, create a resource for the address `{vip.web}`, and let it run only where the ticket is. Grant the
      ticket to one of the sites.
    ko: >-
      두 사이트 모두 주소 `{vip.web}`를 리소스로 만들고, 티켓이 있는 곳에서만 실행되게 하세요. 티켓은 두 사이트 중 한
      곳에 주세요.
    builds_on: [2]
    also_checks: [lost, lost-again]
  - en: >-
      Make sure that the ticket and the address move to the other site when either site loses its connection to the
      others. They must never be on both.
    ko: 어느 사이트든 나머지와 끊기면 티켓과 주소가 다른 사이트로 옮겨 가게 하세요. 양쪽에 동시에 있으면 안 됩니다.
hints:
  - en: >-
      On node1: `pcs booth setup sites ADDRESS ADDRESS arbitrators ADDRESS`, then
      `pcs booth ticket add web expire=30 acquire-after=15 timeout=2 retries=3`. `pcs booth sync` then sends the
      configuration to node2.
    ko: >-
      node1에서 `pcs booth setup sites 주소 주소 arbitrators 주소` 명령과
      `pcs booth ticket add web expire=30 acquire-after=15 timeout=2 retries=3` 명령을 차례로 실행합니다. 그다음
      `pcs booth sync` 명령을 실행하면 설정이 node2에도 전달됩니다.
    tasks: [1, 2]
  - en: "node3 and the arbitrator fetch the configuration with `pcs booth pull {node1.hostname}`. `pcs booth sync` on node3 sends it to node4."
    ko: "node3과 arbitrator에서는 `pcs booth pull {node1.hostname}` 명령으로 설정을 가져옵니다. node3에서 `pcs booth sync` 명령을 실행하면 node4에도 전달됩니다."
    tasks: [1]
  - en: "At a site, Booth is a resource of the cluster: `pcs booth create ip ADDRESS`. On the arbitrator it is a service: `pcs booth enable`, `pcs booth start`."
    ko: "사이트에서 Booth는 클러스터의 리소스입니다(`pcs booth create ip 주소`). arbitrator에서는 서비스입니다(`pcs booth enable`, `pcs booth start`)."
    tasks: [1]
  - en: "`pcs constraint ticket add web RESOURCE loss-policy=stop` ties a resource to the ticket. `pcs booth ticket grant web` on node1 gives the ticket to siteA."
    ko: "`pcs constraint ticket add web 리소스 loss-policy=stop` 명령은 리소스를 티켓에 묶습니다. node1에서 `pcs booth ticket grant web` 명령을 실행하면 siteA가 티켓을 받습니다."
    tasks: [3, 4]
  - en: >-
      All five machines need the same `booth.conf` and the same key. Booth reads them only when it starts, so restart
      it after a change.
    ko: 다섯 대 모두 `booth.conf`와 키가 같아야 합니다. Booth는 시작할 때만 설정을 읽으므로, 바꾼 뒤에는 재시작하세요.
    checks: [lease, lost, same-key]
notes:
  - text:
      en: >-
        The nodes of this lab are already authenticated to each other; elsewhere, run `pcs host auth` first. The times
        are short for the exercise: Booth's default is 600 seconds, and `acquire-after` must be longer than stopping
        or fencing takes.
      ko: >-
        이 랩의 사이트들은 이미 서로를 압니다. 실제 환경에서는 먼저 `pcs host auth` 명령을 실행하세요. 시간은 실습을
        위해 짧게 정했습니다. Booth의 기본값은 600초이며, `acquire-after`는 서비스 중지나 펜싱에 걸리는 시간보다
        길어야 합니다.
  - text:
      en: "Do not start Booth with systemd on a site's nodes: its unit conflicts with Pacemaker's and stops it."
      ko: "사이트의 노드에서는 Booth를 systemd로 시작하지 마세요. Booth의 유닛은 Pacemaker의 유닛과 충돌하여 Pacemaker를 멈춥니다."
  - text:
      en: The check cuts off the site that has the ticket for about a minute, and then the other site.
      ko: 채점할 때 티켓이 있는 사이트를 1분쯤 고립시킵니다. 그다음 다른 사이트도 똑같이 고립시킵니다.
needs: [booth]
nodes: [node1, node2, node3, node4, arbitrator]
start: cluster
solution:
  - on: node1
    run: pcs booth setup sites {vip.nfs} {vip.mariadb} arbitrators {arbitrator.internal}
    unless: test -e /etc/booth/booth.conf
    why:
      en: >-
        This writes `/etc/booth/booth.conf` and a key. pcs requires an odd number of members, so that there is always
        a majority.
      ko: "`/etc/booth/booth.conf`와 키를 만듭니다. 항상 과반수가 나오도록 pcs는 구성원 수가 홀수일 것을 요구합니다."
  - on: node1
    run: pcs booth ticket add web expire=30 acquire-after=15 timeout=2 retries=3
    unless: grep -q '^ticket = "web"' /etc/booth/booth.conf
    why:
      en: >-
        The ticket is renewed after half of `expire`. All retries must fit into that time, so `timeout` and `retries`
        are smaller than the defaults, too.
      ko: >-
        티켓은 `expire`의 절반이 지나면 갱신됩니다. 재시도가 모두 그 시간 안에 끝나야 하므로 `timeout`과 `retries`도
        기본값보다 작게 정합니다.
  - on: node1
    run: pcs booth sync
    why:
      en: The other node of siteA needs the files, too, because Booth may run there.
      ko: Booth가 siteA의 다른 노드에서 실행될 수도 있으므로 그 노드에도 파일이 필요합니다.
  - on: [node3, arbitrator]
    run: pcs booth pull {node1.hostname}
    why:
      en: All members must have the same configuration and key.
      ko: 모든 구성원의 설정과 키가 같아야 합니다.
  - on: node3
    run: pcs booth sync
    why:
      en: Sends the files to node4.
      ko: node4에도 전달합니다.
  - on: arbitrator
    run: |
      pcs booth enable
      pcs booth start
    why:
      en: The arbitrator has no cluster, so systemd runs Booth there.
      ko: arbitrator에는 클러스터가 없으므로 systemd가 Booth를 실행합니다.
  - on: node3
    run: pcs booth create ip {vip.mariadb}
    unless: pcs resource config | grep -q booth-site
    settle: true
    why:
      en: At a site Booth is a resource, in a group with its address, so it moves to the other node if its node fails.
      ko: 사이트에서 Booth는 주소와 한 그룹에 있는 리소스이므로, 노드를 잃으면 다른 노드로 옮겨 갑니다.
  - on: node1
    run: pcs booth create ip {vip.nfs}
    unless: pcs resource config | grep -q booth-site
    settle: true
    why:
      en: Creates the same group at siteA.
      ko: siteA에서도 똑같이 합니다.
  - on: [node1, node3]
    run: |
      pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s --disabled
      pcs constraint ticket add web vip loss-policy=stop id=vip-with-web
      pcs resource enable vip
    unless: pcs resource config vip
    why:
      en: >-
        Each cluster has its own configuration. The resource stays disabled until it is tied to the ticket; otherwise both
        sites would start it.
      ko: >-
        클러스터마다 설정이 따로 있습니다. 티켓에 묶기 전까지는 리소스를 비활성 상태로 둡니다. 그러지 않으면 두 사이트가 모두
        시작합니다.
  - on: node1
    run: |
      pcs booth ticket grant web
      pcs booth status
    unless: "booth list | grep -q 'web, leader: [0-9]'"
    until: crm_ticket --ticket web --get-attr granted | grep -qx true
    timeout: 240
    settle: true
    why:
      en: You grant the ticket once; the address starts a few seconds later. From then on, Booth moves the ticket if its site is lost.
      ko: 티켓은 처음 한 번만 직접 주며, 몇 초 뒤에 주소가 시작됩니다. 그다음부터는 티켓이 있는 사이트를 잃으면 Booth가 티켓을 옮깁니다.
checks:
  - id: everywhere
    type: command
    task: 1
    run: |
      {include:scripts/booth-conf.sh}
      key=$(setting authfile)
      test -s "$conf" || problem "/etc/booth has no configuration" "/etc/booth에 설정이 없습니다"
      test -s "${key:-$conf}" || problem "there is no key in $key" "$key 위치에 키가 없습니다"
    point:
      en: Booth's configuration and key are here
      ko: Booth의 설정과 키가 있습니다
    look: labctl exec {node} -- ls -l /etc/booth
  - id: booth
    type: command
    task: 1
    on: arbitrator
    requires: [everywhere]
    run: |
      {include:scripts/booth-conf.sh}
      for site in {vip.nfs} {vip.mariadb} {arbitrator.internal}; do
        booth list -c "$conf" -s $site >/dev/null || problem "Booth does not answer at $site" "$site 주소에서 Booth가 응답하지 않습니다"
      done
    timeout: 40
    point:
      en: Booth answers at both sites and on the arbitrator
      ko: 두 사이트와 arbitrator에서 Booth가 응답합니다
    look: labctl exec arbitrator -- booth peers
  - id: site-a
    type: scheduler
    task: 1
    on: [node1, node2]
    requires: [everywhere]
    may:
      booth-site: [node1, node2]
      "{vip.nfs}": [node1, node2]
    point:
      en: At siteA, the cluster can run Booth and its address {vip.nfs} on either node
      ko: siteA의 클러스터가 두 노드 어디에서나 Booth와 그 주소({vip.nfs})를 실행할 수 있습니다
    look: labctl exec node1 -- pcs config
  - id: site-b
    type: scheduler
    task: 1
    on: [node3, node4]
    requires: [everywhere]
    may:
      booth-site: [node3, node4]
      "{vip.mariadb}": [node3, node4]
    point:
      en: At siteB, the cluster can run Booth and its address {vip.mariadb} on either node
      ko: siteB의 클러스터가 두 노드 어디에서나 Booth와 그 주소({vip.mariadb})를 실행할 수 있습니다
    look: labctl exec node3 -- pcs config
  - id: same-key
    type: command
    task: 1
    on: [node1, node2, node3, node4]
    requires: [booth]
    run: |
      {include:scripts/booth-conf.sh}
      booth list -c "$conf" -s {arbitrator.internal}
    timeout: 40
    found:
      en: the arbitrator does not answer this node
      ko: arbitrator가 이 노드에 응답하지 않습니다
    quote: '.+'
    point:
      en: The configuration and the key of this node fit those of the arbitrator
      ko: 이 노드의 설정과 키가 arbitrator의 것과 맞습니다
    look: labctl exec {node} -- booth list -s {arbitrator.internal}
  - id: at-boot
    type: command
    task: 1
    on: arbitrator
    requires: [everywhere]
    run: |
      {include:scripts/booth-conf.sh}
      for unit in "booth@$(basename "$conf" .conf)" booth-arbitrator; do
        systemctl --quiet is-enabled "$unit" 2>/dev/null && exit 0
      done
      exit 1
    found:
      en: Booth would not start at the next boot
      ko: 다음에 부팅하면 Booth가 시작되지 않습니다
    point:
      en: The arbitrator starts Booth at boot
      ko: arbitrator는 부팅할 때 Booth를 시작합니다
    look: labctl exec arbitrator -- systemctl status booth@booth
  - id: pause
    type: command
    task: 2
    requires: [everywhere]
    run: |
      {include:scripts/booth-conf.sh}
      seconds=$(setting acquire-after)
      [ "$seconds" ] || problem "$conf sets no acquire-after for a ticket web" "$conf 파일에 web 티켓의 acquire-after가 없습니다"
      test "$seconds" = 15 || problem "acquire-after of the ticket web is $seconds" "web 티켓의 acquire-after가 $seconds초입니다"
    point:
      en: After the ticket has expired, the first site has 15 seconds to stop its service
      ko: 티켓이 만료된 뒤 원래 사이트가 서비스를 멈출 시간이 15초 있습니다
    look: labctl exec {node} -- cat /etc/booth/booth.conf
  - id: expiry
    type: command
    task: 2
    requires: [everywhere]
    run: |
      {include:scripts/booth-conf.sh}
      seconds=$(setting expire)
      [ "$seconds" ] || problem "$conf sets no expire for a ticket web" "$conf 파일에 web 티켓의 expire가 없습니다"
      test "$seconds" = 30 || problem "expire of the ticket web is $seconds" "web 티켓의 expire가 $seconds초입니다"
    point:
      en: The ticket web expires 30 seconds after its last renewal
      ko: web 티켓이 마지막으로 갱신된 뒤 30초가 지나면 만료됩니다
    look: labctl exec {node} -- cat /etc/booth/booth.conf
  - id: one-ticket
    type: command
    task: 3
    on: arbitrator
    requires: [booth]
    run: |
      {include:scripts/booth-conf.sh}
      booth list -c "$conf"
    matches: 'ticket: web, leader: ({vip.nfs}|{vip.mariadb}), expires'
    found:
      en: no site has the ticket web
      ko: web 티켓을 가진 사이트가 없습니다
    quote: '.+'
    point:
      en: One site has the ticket
      ko: 한 사이트가 티켓을 가지고 있습니다
    look: labctl exec arbitrator -- booth list
  - id: lease
    type: command
    task: 2
    on: arbitrator
    requires: [one-ticket]
    run: |
      {include:scripts/booth-conf.sh}
      left=$(($(date -d "$(expiry)" +%s) - $(date +%s)))
      # Booth rounds up.
      test $left -le 31 || problem "the ticket is valid for another $left seconds" "티켓의 유효 시간이 $left초 남았습니다"
    point:
      en: The running Booth lets the ticket expire within 30 seconds
      ko: 실행 중인 Booth에서 티켓이 30초 안에 만료됩니다
    look: labctl exec arbitrator -- booth list
  - id: both-sites
    type: command
    task: 3
    on: [node1, node3]
    requires: [everywhere]
    run: |
      cibadmin --query --xpath "//configuration//nvpair[@name='ip'][@value='{vip.web}']" ||
        problem "this site has no resource for {vip.web}" "이 사이트에 {vip.web} 주소의 리소스가 없습니다"
      cibadmin --query --xpath "//rsc_ticket[@ticket='web']" ||
        problem "no resource of this site depends on the ticket web" "이 사이트에 web 티켓에 묶인 리소스가 없습니다"
    point:
      en: The site has a resource for the address, and a constraint with the ticket
      ko: 사이트에 주소 리소스와 티켓 제약 조건이 있습니다
    look: labctl exec {node} -- pcs config
  - id: served
    type: command
    task: 3
    on: arbitrator
    requires: [one-ticket]
    run: ping -c 1 -W 2 {vip.web}
    found:
      en: the address {vip.web} does not answer
      ko: 주소 {vip.web}가 응답하지 않습니다
    point:
      en: The address answers
      ko: 주소가 응답합니다
    look: labctl exec node1 -- pcs status
  - id: only-with-ticket
    type: command
    task: 3
    on: [node1, node2, node3, node4]
    requires: [served]
    run: |
      ip -4 -oneline address show | grep -q ' {vip.web}/' || exit 0
      crm_ticket --ticket web --get-attr granted | grep -qx true
    found:
      en: the address is here, but the ticket is not
      ko: 티켓이 없는데 주소가 여기에 있습니다
    point:
      en: The address is only where the ticket is
      ko: 티켓이 있는 사이트에만 주소가 있습니다
    look: labctl exec {node} -- pcs constraint ticket
  - id: lost
    type: again
    task: 4
    on: [arbitrator, node1, node2, node3, node4]
    together: true
    timeout: 240
    requires: [at-boot, pause, expiry, lease, both-sites, served, only-with-ticket]
    run: |
      {include:scripts/booth-conf.sh}
      [ "$(uname -n)" != {arbitrator.hostname} ] || expires=$(expiry)
      {include:scripts/booth-proof-lost.sh}
      # Booth reads acquire-after only when it starts, and no command shows the value in use. A site waits for that
      # long after the expiry (src/ticket.c, set_ticket_wakeup()), so a slow lab only adds to this time.
      [ -z "$expires" ] || [ $(($(date +%s) - $(date -d "$expires" +%s))) -ge 13 ] ||
        problem "the other site did not wait 15 seconds after the ticket had expired" \
          "다른 사이트가 티켓이 만료된 뒤 15초를 기다리지 않았습니다"
    # With loss-policy=fence a node was fenced; the next proof needs it back.
    undo: &reconnect |
      [ "$(uname -n)" != {arbitrator.hostname} ] || exit 0
      nft delete table ip labctl_proof
      until test "$(crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 2
      do sleep 1; done
    checks: [one-ticket, served, only-with-ticket]
    point:
      en: When the site with the ticket is cut off, ticket and address move to the other one, and never are on both
      ko: 티켓이 있는 사이트가 고립되면 티켓과 주소가 다른 사이트로 옮겨 가며, 양쪽에 동시에 있지 않습니다
    look: labctl exec arbitrator -- booth list
  - id: lost-again
    type: again
    task: 4
    on: [arbitrator, node1, node2, node3, node4]
    together: true
    timeout: 240
    requires: [lost]
    script: scripts/booth-proof-lost.sh
    undo: *reconnect
    checks: [one-ticket, served, only-with-ticket]
    point:
      en: When the other site is cut off, ticket and address move back, and never are on both
      ko: 다른 사이트가 고립되면 티켓과 주소가 되돌아오며, 양쪽에 동시에 있지 않습니다
    look: labctl exec arbitrator -- booth list
  - type: intact
    strict: true
at_start: [everywhere]
also_right:
  - why:
      en: booth.conf is indented with tabs, and gives a time in milliseconds.
      ko: booth.conf를 탭으로 들여쓰고, 시간을 밀리초로 적었습니다.
    after: solution
    steps:
      - on: all
        run: |
          sed -i 's/^  */\t/; s/acquire-after.*/acquire-after="15000ms" # for the stop/' /etc/booth/booth.conf
  - why:
      en: A node that runs the resource is fenced when the ticket is lost, and the arbitrator uses the service booth-arbitrator.
      ko: 티켓을 잃으면 리소스가 실행 중인 노드를 펜싱하고, arbitrator에서는 booth-arbitrator 서비스를 사용합니다.
    after: solution
    steps:
      - on: [node1, node3]
        run: cibadmin --modify --scope constraints --xml-text "<rsc_ticket id='vip-with-web' loss-policy='fence'/>"
      - on: arbitrator
        run: |
          pcs booth stop
          pcs booth disable
          systemctl enable --now booth-arbitrator
    proofs: true
near_miss:
  - why:
      en: siteB has loss-policy=freeze, so its resource keeps running when it loses the ticket.
      ko: siteB가 loss-policy=freeze여서 티켓을 잃어도 리소스가 계속 실행됩니다.
    after: solution
    steps:
      - on: node1
        run: cibadmin --modify --scope constraints --xml-text "<rsc_ticket id='vip-with-web' loss-policy='stop'/>"
      - on: node3
        run: cibadmin --modify --scope constraints --xml-text "<rsc_ticket id='vip-with-web' loss-policy='freeze'/>"
        settle: true
    fails: lost-again
    says: both sites had
  - why:
      en: acquire-after was added to booth.conf while Booth was already running.
      ko: Booth가 이미 실행 중일 때 booth.conf에 acquire-after를 추가했습니다.
    after: solution
    steps:
      - {on: [node1, node2, node3, node4], run: "sed -i '/acquire-after/s/^/#/' /etc/booth/booth.conf"}
      - on: [node1, node3]
        run: |
          cibadmin --modify --scope constraints --xml-text "<rsc_ticket id='vip-with-web' loss-policy='stop'/>"
          crm_ticket --ticket web --get-attr granted | grep -qx true || pcs resource restart booth-booth-service
        settle: true
      - {on: [node1, node2, node3, node4], run: "sed -i '/acquire-after/s/^#//' /etc/booth/booth.conf"}
    fails: lost
    says: did not wait 15 seconds
  - why:
      en: Without acquire-after the other site takes the ticket while the first one may still be stopping its service.
      ko: acquire-after가 없으면 원래 사이트가 아직 서비스를 멈추는 중일 수 있는데도 다른 사이트가 티켓을 가져갑니다.
    steps:
      - on: node1
        run: |
          pcs booth setup sites {vip.nfs} {vip.mariadb} arbitrators {arbitrator.internal}
          pcs booth ticket add web expire=30 timeout=2 retries=3
          pcs booth sync
      - on: [node3, arbitrator]
        run: pcs booth pull {node1.hostname}
      - on: node3
        run: pcs booth sync
    fails: pause
    says: sets no acquire-after
  - why:
      en: node3 has fetched the configuration, but nobody sent it to node4.
      ko: node3은 설정을 가져왔지만 node4에는 전달하지 않았습니다.
    steps:
      - on: node1
        run: |
          pcs booth setup sites {vip.nfs} {vip.mariadb} arbitrators {arbitrator.internal}
          pcs booth ticket add web expire=30 acquire-after=15 timeout=2 retries=3
          pcs booth sync
      - on: [node3, arbitrator]
        run: pcs booth pull {node1.hostname}
    fails: everywhere
    says: /etc/booth has no configuration
debrief:
  remember:
    en: >-
      Fencing does not reach another site, so timeouts replace it: the ticket expires, the old site stops, then the
      new one starts.
    ko: "다른 사이트까지는 펜싱할 수 없으므로 시간이 그 역할을 대신합니다. 티켓이 만료되고, 원래 사이트가 멈춘 다음, 새 사이트가 시작합니다."
  question:
    en: >-
      siteA has the ticket. Then all three locations lose the connection to each other at the same moment. Which site
      serves `{vip.web}`?
    ko: siteA가 티켓을 가지고 있을 때 세 곳이 한꺼번에 서로 끊겼습니다. `{vip.web}`는 누가 서비스할까요?
  answer:
    en: "Neither, once the ticket has expired: each site has only one of three votes, which is not a majority."
    ko: "티켓이 만료되면 아무도 서비스하지 않습니다. 모두 혼자이고, 3표 중 1표는 과반수가 아니기 때문입니다."
slide: Booth (BOOTH, BOOTH 랩)
links:
  - https://github.com/ClusterLabs/booth
  - https://manpages.debian.org/bookworm/booth/boothd.8.en.html
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/multi-site-clusters.html
