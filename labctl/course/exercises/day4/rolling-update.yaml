id: day4/rolling-update
place: 37
title:
  en: Update every node while the service runs
  ko: 서비스를 유지하면서 모든 노드 업데이트하기
minutes: 20
path: 140
aim:
  en: >-
    Servers need updates, and many updates need a reboot. In a cluster, customers hardly notice that: you empty one
    node, update and reboot it, and let it return before you touch the next. This is called a rolling update.
  ko: >-
    서버에는 업데이트가 필요하고, 많은 업데이트에는 재부팅이 필요합니다. 클러스터에서는 고객이 이를 거의 느끼지 못하게 할
    수 있습니다. 노드 하나를 비우고, 업데이트하고 재부팅한 다음, 그 노드가 돌아온 뒤에 다음 노드로 넘어갑니다. 이것을
    롤링 업데이트라고 합니다.
worked_example: node-update
tasks:
  - en: >-
      The group `web` runs a shop on node1, node2 or node3. On these three nodes, update the package `shop` from 1.0 to
      1.1 with `{value.package_manager}`.
    ko: >-
      `web` 그룹은 node1, node2, node3 중 하나에서 쇼핑몰을 실행합니다. 이 세 노드에서 `{value.package_manager}` 명령으로
      `shop` 패키지를 1.0에서 1.1로 업데이트하세요.
  - en: Reboot each of the three nodes after its update. Like a new kernel, this version takes effect only at boot.
    ko: 업데이트한 노드를 각각 재부팅하세요. 새 커널처럼 이 버전도 부팅할 때에만 적용됩니다.
  - en: >-
      Keep the shop available throughout, by working on one node at a time. No node may be fenced, the cluster must keep
      quorum, and no outage may last longer than {pace.grace} seconds. node4 is the client: it asks
      `http://{vip.web}:8000/version` all the time, and logs the results in `/var/log/client.log`. Leave node4 running.
    ko: >-
      한 번에 한 노드씩 작업해서 쇼핑몰을 계속 이용할 수 있게 하세요. 어느 노드도 펜싱되면 안 되고, 클러스터는 쿼럼을
      유지해야 하며, 한 번의 중단이 {pace.grace}초를 넘으면 안 됩니다. node4는 클라이언트로서
      `http://{vip.web}:8000/version` 주소에 계속 요청을 보내고 결과를 `/var/log/client.log`에 기록합니다. node4는 켜 둔
      채로 두세요.
  - en: Return every node to the cluster. At the end, all must be online and able to run the shop.
    ko: 모든 노드를 클러스터에 복귀시키세요. 마지막에는 모두 online이고 쇼핑몰을 실행할 수 있어야 합니다.
    also_checks: [rebooted]
hints:
  - en: >-
      Do the same for each node in turn: move its resources away, update it, reboot it, wait until it is back, and let
      it run resources again. `tail -f /var/log/client.log` on node4 shows what the client sees.
    ko: >-
      노드마다 차례로 같은 일을 합니다. 리소스를 다른 노드로 옮기고, 업데이트하고, 재부팅하고, 돌아올 때까지 기다린 다음,
      다시 리소스를 실행할 수 있게 합니다. node4에서 `tail -f /var/log/client.log` 명령으로 클라이언트가 받는 응답을 볼 수
      있습니다.
  - en: >-
      On the node: `pcs node standby --wait`, `{value.package_manager} {value.package_refresh}`,
      `{value.package_manager} upgrade -y`, and then `reboot`.
    ko: >-
      그 노드에서 `pcs node standby --wait`, `{value.package_manager} {value.package_refresh}`,
      `{value.package_manager} upgrade -y`, `reboot` 명령을 차례로 실행합니다.
    tasks: [1, 2]
  - en: >-
      Standby outlasts the reboot. When `pcs status` no longer shows the node as `OFFLINE`, run `pcs node unstandby` on
      it. After `pcs cluster stop`, use `pcs cluster start` instead.
    ko: >-
      standby는 재부팅 후에도 유지됩니다. `pcs status`에 그 노드가 더 이상 `OFFLINE`으로 나오지 않으면 그 노드에서 `pcs
      node unstandby` 명령을 실행하세요. `pcs cluster stop` 명령을 썼다면 `pcs cluster start` 명령을 실행합니다.
    tasks: [4]
  - en: >-
      An outage or a fencing cannot be undone, so begin again with `labctl exercise day4/rolling-update --reset`. Reboot
      with `reboot`, because the cluster fences a node that loses power. Do not use maintenance mode, which leaves the
      shop on the node.
    ko: >-
      이미 일어난 중단이나 펜싱은 되돌릴 수 없으므로 `labctl exercise day4/rolling-update --reset` 명령으로 다시
      시작하세요. 전원이 끊긴 노드는 클러스터가 펜싱하므로 `reboot` 명령으로 재부팅하세요. maintenance 모드는 쇼핑몰을 그
      노드에 남겨 두므로 쓰지 마세요.
    tasks: [3]
notes:
  - text:
      en: >-
        The update comes from a repository on each node, and the distribution's repositories are switched off, so you
        need no network. node4 is a member and has a vote, but never runs the shop, and has no update.
      ko: >-
        업데이트는 각 노드 안의 저장소에서 받고 배포판의 저장소는 꺼 두었으므로 네트워크가 필요 없습니다. node4는 투표권이
        있는 구성원이지만 쇼핑몰을 실행하지 않으며, 업데이트할 것도 없습니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: &servers [node1, node2, node3]
    script: scripts/offer_update.py shop
    volatile: false
  - on: *servers
    run: |
      cat /proc/sys/kernel/random/boot_id >/var/lib/first-boot-id
      cat >/etc/systemd/system/shop.service <<'END'
      [Unit]
      Description=A small shop
      [Service]
      ExecStart=/usr/bin/python3 -m http.server 8000 --bind 0.0.0.0 --directory /run/shop
      StandardError=null
      END
      systemctl daemon-reload
    volatile: false
  - on: node1
    script: scripts/rolling-update-resources.sh
    settle: true
  - on: node4
    run: |
      cat >/usr/local/lib/client.py <<'END'
      {include:scripts/rolling_update_client.py}
      END
      cat >/etc/systemd/system/client.service <<'END'
      [Unit]
      Description=The shop's client
      [Service]
      ExecStart=/usr/bin/python3 /usr/local/lib/client.py http://{vip.web}:8000/version
      StandardOutput=append:/var/log/client.log
      [Install]
      WantedBy=multi-user.target
      END
      systemctl enable --now client.service
    until: grep ' ok ' /var/log/client.log
solution:
  - on: node1
    run: &update |
      pcs node standby --wait
      {value.package_manager} {value.package_refresh}
      {value.package_manager} upgrade -y
      reboot
    unless: &updated grep -qx 1.1 /run/shop/version
    why:
      en: >-
        Standby moves the shop to another node in an orderly way, so the client waits only for its stop and start.
        Then the empty node is updated and rebooted.
      ko: >-
        standby는 쇼핑몰을 다른 노드로 정상적으로 옮기므로, 클라이언트는 중지하고 시작하는 동안만 기다립니다. 그런 다음 비워진
        노드를 업데이트하고 재부팅합니다.
  - on: node4
    run: pcs status nodes
    until: |
      {include:scripts/rolling-update-functions.sh}
      is_back node1 shop
    timeout: 300
    graded: false
    why:
      en: >-
        Repeat this until node1 is listed under `Standby` again, after it was `Offline`. With a second node down, the
        cluster would lose quorum.
      ko: >-
        node1이 `Offline`이 되었다가 다시 `Standby`에 나올 때까지 반복합니다. 노드가 하나 더 내려가면 클러스터가
        쿼럼을 잃습니다.
  - on: node1
    run: pcs node unstandby
    settle: true
    why:
      en: node1 may run resources again. The shop stays where it is, because of its stickiness.
      ko: node1이 다시 리소스를 실행할 수 있습니다. stickiness 때문에 쇼핑몰은 지금 있는 노드에 그대로 있습니다.
  - on: node2
    run: *update
    unless: *updated
    why:
      en: The same for node2.
      ko: node2에서도 똑같이 합니다.
  - on: node4
    run: pcs status nodes
    until: |
      {include:scripts/rolling-update-functions.sh}
      is_back node2 shop
    timeout: 300
    graded: false
    why:
      en: Wait until node2 is back.
      ko: node2가 돌아올 때까지 기다립니다.
  - on: node2
    run: pcs node unstandby
    settle: true
    why:
      en: End the standby of node2.
      ko: node2의 standby를 끝냅니다.
  - on: node3
    run: *update
    unless: *updated
    why:
      en: The same for node3.
      ko: node3에서도 똑같이 합니다.
  - on: node4
    run: pcs status nodes
    until: |
      {include:scripts/rolling-update-functions.sh}
      is_back node3 shop
    timeout: 300
    graded: false
    why:
      en: Wait until node3 is back.
      ko: node3이 돌아올 때까지 기다립니다.
  - on: node3
    run: pcs node unstandby
    settle: true
    why:
      en: End the standby of node3.
      ko: node3의 standby를 끝냅니다.
checks:
  - id: updated
    type: command
    task: 1
    on: *servers
    run: |
      if command -v dnf >/dev/null; then
        version=$(rpm -q --queryformat '%{VERSION}' shop) || version=
      else
        version=$(dpkg-query -W -f '${Version}' shop)
      fi
      [ "$version" ] || problem "the package shop is not installed" "shop 패키지가 설치되어 있지 않습니다"
      [ "$version" = 1.1 ] || problem "shop $version is installed" "shop $version 버전이 설치되어 있습니다"
    point:
      en: shop 1.1 is installed
      ko: shop 1.1이 설치되어 있습니다
    look: labctl exec {node} -- cat /usr/share/shop/version
  - id: rebooted
    type: command
    task: 2
    on: *servers
    requires: [updated]
    run: |
      ! grep -qxFf /var/lib/first-boot-id /proc/sys/kernel/random/boot_id ||
        problem "the node has not been rebooted since the exercise started" "실습을 시작한 뒤로 노드를 재부팅한 적이 없습니다"
      version=$(cat /run/shop/version) || problem "/run/shop/version does not exist" "/run/shop/version 파일이 없습니다"
      [ "$version" = 1.1 ] ||
        problem "the node last booted with shop $version" "노드가 마지막으로 부팅할 때 shop 버전은 ${version}이었습니다"
    point:
      en: The node has been rebooted after its update
      ko: 업데이트한 뒤에 노드를 재부팅했습니다
    look: labctl exec {node} -- cat /run/shop/version
  - id: unfenced
    type: events
    task: 3
    on: node4  # every member logs a fencing, and this one is never down
    never:
      - {event: fenced}
    final: true
    point:
      en: No node has been fenced
      ko: 펜싱된 노드가 없습니다
    look: labctl exec node4 -- pcs stonith history
  - id: quorum
    type: events
    task: 3
    on: node4
    requires: [unfenced]
    never:
      - {event: quorum-lost, node: node4}
    final: true
    point:
      en: The cluster has kept quorum all the time
      ko: 클러스터가 계속 쿼럼을 유지했습니다
    look: labctl logs node4 --unit corosync
  - id: outage
    type: command
    task: 3
    on: node4
    requires: [unfenced, quorum]
    script: scripts/rolling-update-check-outage.sh {pace.grace}
    final: true
    point:
      en: No outage of the shop has lasted longer than {pace.grace} s
      ko: 쇼핑몰의 중단이 {pace.grace}초를 넘은 적이 없습니다
    look: labctl exec node4 -- uniq --count --skip-fields=2 /var/log/client.log
  - id: members
    type: cluster
    task: 4
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online
      ko: 네 노드가 모두 online입니다
    look: labctl exec node4 -- pcs status
  - id: usable
    type: scheduler
    task: 4
    requires: [members, outage]
    may: {shop: *servers}
    point:
      en: The shop may run on node1, node2 and node3
      ko: 쇼핑몰이 node1, node2, node3에서 실행될 수 있습니다
    look: labctl exec node4 -- pcs constraint config --full
  - type: intact
    task: 4
    requires: [members, usable]
at_start: [updated]
also_right:
  - why:
      en: The nodes are updated in reverse order, from node4, and with `pcs cluster stop` instead of standby.
      ko: node4에서 노드를 역순으로 업데이트했고, standby 대신 `pcs cluster stop` 명령을 썼습니다.
    steps:
      - on: node4
        run: |
          {include:scripts/rolling-update-functions.sh}
          for node in node3 node2 node1; do
            on $node pcs cluster stop
            on $node {value.package_manager} {value.package_refresh}
            on $node {value.package_manager} upgrade -y shop
            on $node reboot || true  # the connection may end first
            until is_back $node shop; do sleep 1; done
          done
        settle: true
        timeout: 600
near_miss:
  - why:
      en: A ban that emptied a node was never cleared.
      ko: 노드를 비우려고 만든 ban을 지우지 않았습니다.
    after: solution
    steps:
      - {on: node4, run: "crm_resource --resource web --ban --node {node2.hostname}", settle: true}
    fails: usable
    says: node2
  - why:
      en: The last node was left in standby.
      ko: 마지막 노드를 standby 상태로 두었습니다.
    after: solution
    steps:
      - {on: node3, run: pcs node standby, settle: true}
    fails: members
    says: standby
  - why:
      en: The shop was stopped for the whole work, although it could have moved.
      ko: 쇼핑몰을 옮길 수 있는데도 작업하는 내내 중지했습니다.
    after: solution
    steps:
      - on: node4
        run: |
          pcs resource disable web
          crm_resource --wait
          sleep $(({pace.grace} + 1))
          pcs resource enable web
        settle: true
        timeout: 200
    fails: outage
    says: the client got no answer for
  - why:
      en: A node was reset by force while it was a member.
      ko: 클러스터의 구성원인 노드를 강제로 재시작했습니다.
    after: solution
    steps:
      - on: node2
        run: systemd-run --quiet --on-active=1 systemctl reboot --force --force
      - on: node4
        run: pcs stonith history
        until: pcs stonith history | grep successful
    fails: unfenced
    says: node2
  - why:
      en: The update was installed everywhere, but no node was rebooted.
      ko: 모든 노드에 업데이트를 설치했지만 재부팅하지 않았습니다.
    after: start
    steps:
      - on: *servers
        run: |
          {value.package_manager} {value.package_refresh}
          {value.package_manager} upgrade -y
    fails: rebooted
    says: has not been rebooted
  - why:
      en: Two nodes were taken out of the cluster at the same time.
      ko: 두 노드를 동시에 클러스터에서 뺐습니다.
    after: start
    steps:
      - on: [node2, node3]
        run: systemctl stop {unit.pacemaker} {unit.corosync}
      - on: node4
        run: corosync-quorumtool -s || true
        until: "corosync-quorumtool -s | grep 'Quorate: *No'"
      - on: [node2, node3]
        run: systemctl start {unit.pacemaker}
    fails: quorum
    says: node4 lost quorum
debrief:
  remember:
    en: >-
      One node at a time: empty it, update it, reboot it, and see it return before you take the next. The client then
      waits only while the service moves.
    ko: >-
      한 번에 한 노드씩 비우고, 업데이트하고, 재부팅하고, 돌아온 것을 확인한 뒤에 다음 노드로 넘어가세요. 그러면
      클라이언트는 서비스가 옮겨 가는 동안만 기다립니다.
  question:
    en: In which order do you update the nodes so that the shop moves only once?
    ko: 쇼핑몰이 한 번만 옮겨 가게 하려면 노드를 어떤 순서로 업데이트해야 할까요?
  answer:
    en: >-
      First the nodes that do not run it, and its own node last. It then moves once, to a node that has already shown
      that it boots with the update.
    ko: >-
      쇼핑몰을 실행하지 않는 노드를 먼저 하고, 실행 중인 노드를 마지막에 합니다. 그러면 업데이트 후에도 부팅되는 것이 이미
      확인된 노드로 한 번만 옮겨 갑니다.
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/upgrading.html
