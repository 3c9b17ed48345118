id: day4/break-fix
place: 40
title:
  en: Something is broken
  ko: 고장 난 클러스터 고치기
minutes: 30
path: 290
stage: exam
aim:
  en: >-
    In real life nobody tells you what is broken, and a restart hides the cause. Look first, name the cause, and
    change only that. A small shop runs on this cluster, and something is wrong.
  ko: >-
    실제로는 무엇이 고장 났는지 아무도 알려 주지 않으며, 다시 시작하면 원인이 가려집니다. 먼저 살펴보고, 원인을 밝힌
    다음, 그것만 고치세요. 이 클러스터에서는 작은 쇼핑몰을 운영하는데, 문제가 생겼습니다.
worked_example: leftovers
tasks:
  - en: >-
      Investigate the problem, and find its cause. Then choose the word that fits it best, and write it into
      `/root/cause` on node1: {case.names}.
    ko: >-
      문제를 조사해 원인을 찾으세요. 그런 다음 원인에 가장 잘 맞는 단어를 다음 중에서 골라 node1의 `/root/cause`에
      쓰세요: {case.names}
  - en: >-
      Repair it. Customers must reach `http://{vip.web}:8000/orders`, the service must run on node1, and the cluster
      must start, monitor and stop it correctly. All four nodes must be members, also after a reboot, and reach
      each other with pcs. Fencing must be enabled.
    ko: >-
      고치세요. 고객이 `http://{vip.web}:8000/orders` 주소로 접속할 수 있고, 서비스는 node1에서 실행되며, 클러스터가
      제대로 시작하고 감시하고 중지해야 합니다. 네 노드가 재부팅 후에도 모두 구성원이고, 각 노드의 pcs가 모든 노드와
      통신하며, 펜싱이 켜져 있어야 합니다.
  - en: Lose nothing. Keep all 500 orders in `/var/lib/shop/orders` on every node.
    ko: 아무것도 잃지 마세요. 모든 노드의 `/var/lib/shop/orders`에 주문 500건이 그대로 있어야 합니다.
hints:
  - en: >-
      Begin with an overview. `pcs status --full` shows missing nodes and failed actions, and `pcs stonith history`
      shows which nodes were fenced.
    ko: "먼저 전체를 보세요. `pcs status --full` 명령은 없는 노드와 실패한 동작을, `pcs stonith history` 명령은 펜싱 기록을 보여 줍니다."
  - en: "On the host, `labctl why shop` says why the shop runs where it does, or why not, and `labctl validate` examines the whole lab."
    ko: >-
      호스트에서 `labctl why shop` 명령은 `shop`이 왜 거기에서 실행되는지, 왜 실행되지 않는지 알려 주고, `labctl
      validate` 명령은 랩 전체를 검사합니다.
notes:
  - text:
      en: >-
        The shop has two resources. `vip` is the address `{vip.web}`, and `shop` is a web server on the same node,
        which needs 4 seconds to stop because it finishes open orders. `vip` prefers node1.
      ko: >-
        쇼핑몰의 리소스는 두 개입니다. `vip`는 `{vip.web}` 주소이고, `shop`은 같은 노드에서 실행되는 웹 서버입니다.
        `shop`은 진행 중인 주문을 끝내느라 중지하는 데 4초가 걸립니다. `vip`는 node1을 선호합니다.
  - text:
      en: >-
        The problem has a single cause. To practise with another fault, run `labctl finish` and then `labctl
        exercise day4/break-fix`. With a number, as in `labctl exercise day4/break-fix/7`, you always get the same
        one.
      ko: >-
        문제의 원인은 하나뿐입니다. 다른 고장으로 연습하려면 `labctl finish` 명령 뒤에 `labctl exercise
        day4/break-fix` 명령을 실행하세요. `labctl exercise day4/break-fix/7`처럼 번호를 붙이면 항상 같은 고장이
        나옵니다.
nodes: [node1, node2, node3, node4]
start: cluster
conceal: true
prepare:
  - on: all
    run: |
      mkdir -p /var/lib/shop
      seq -f 'order %g' 500 >/var/lib/shop/orders
      cat >/etc/systemd/system/shop.service <<'END'
      [Unit]
      Description=A small shop
      [Service]
      ExecStartPre=/bin/sh -c 'date >/var/lib/shop/started'
      ExecStart=/usr/bin/python3 -m http.server 8000 --bind 0.0.0.0 --directory /var/lib/shop
      ExecStop=/bin/sleep 4
      END
      systemctl daemon-reload
  - on: node1
    run: |
      rm -f /root/cause
      {
        echo "<configuration><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'>"
        echo "<instance_attributes id='vip-ia'><nvpair id='vip-ip' name='ip' value='"{vip.web}"'/>"
        echo "<nvpair id='vip-mask' name='cidr_netmask' value='"{prefix.internal}"'/></instance_attributes>"
        echo "<operations><op id='vip-monitor' name='monitor' interval='10s' timeout='{pace.operation}'/></operations>"
        echo "</primitive><primitive id='shop' class='systemd' type='shop'><operations>"
        echo "<op id='shop-monitor' name='monitor' interval='10s' timeout='{pace.operation}'/>"
        echo "<op id='shop-stop' name='stop' interval='0s' timeout='{pace.operation}'/></operations></primitive>"
        echo "</resources><constraints>"
        echo "<rsc_location id='vip-prefers-node1' rsc='vip' node='"{node1.hostname}"' score='100'/>"
        echo "<rsc_colocation id='shop-with-vip' rsc='shop' with-rsc='vip' score='INFINITY'/>"
        echo "<rsc_order id='vip-then-shop' first='vip' then='shop'/></constraints></configuration>"
      } | cibadmin --modify --allow-create --xml-pipe
    settle: true
solution:
  - on: node1
    run: |
      pcs status --full
      pcs constraint config --full
    why:
      en: Look before you touch anything.
      ko: 손대기 전에 먼저 살펴봅니다.
  - on: node1
    run: echo {case.name} >/root/cause
    why:
      en: Records the cause. The next steps repair it.
      ko: 원인을 한 단어로 씁니다. 이제 고칩니다.
checks:
  - id: cause
    type: command
    task: 1
    on: node1
    run: |
      # Only the letters count, so that "Maintenance mode" is the same as maintenance-mode.
      letters() { LC_ALL=C tr -cd 'a-zA-Z' | tr '[:upper:]' '[:lower:]'; }
      answer=$(letters </root/cause)
      given=$(head -c 80 </root/cause)
      echo "$given"
      [ "$answer" ] || problem "/root/cause contains none of the listed words" "/root/cause에 목록의 단어가 없습니다"
      echo '{case.names}' | tr -d ' -' | tr , '\n' | grep -qxF "$answer" ||
        problem "the answer in /root/cause is not one of the listed words: $given" "/root/cause에 적힌 답은 목록에 있는 단어가 아닙니다: $given"
      [ "$answer" = "$(echo '{case.name}' | letters)" ]
    found:
      en: the word in /root/cause is not the cause
      ko: /root/cause에 적힌 단어는 원인이 아닙니다
    quote: '.+'
    point:
      en: /root/cause names the cause
      ko: /root/cause에 원인이 있습니다
    look: labctl exec node1 -- cat /root/cause
  - id: answers
    type: command
    task: 2
    on: node4
    run: curl --silent --connect-timeout 2 --max-time 5 --retry 2 --retry-connrefused http://{vip.web}:8000/orders | tail -n 1
    equals: order 500
    timeout: 30
    found:
      en: a customer on node4 does not get the list of orders up to order 500
      ko: node4의 고객이 order 500까지의 주문 목록을 받지 못합니다
    quote: '.+'
    point:
      en: Customers reach http://{vip.web}:8000/orders
      ko: 고객이 http://{vip.web}:8000/orders 주소로 접속할 수 있습니다
    look: labctl exec node4 -- curl --max-time 5 http://{vip.web}:8000/orders
  - id: home
    type: scheduler
    task: 2
    where: {vip: node1}
    point:
      en: The service runs on node1
      ko: 서비스가 node1에서 실행됩니다
    look: labctl why vip
  - id: watched
    type: scheduler
    task: 2
    watched: [vip, shop]
    found:
      en: the cluster would not run and monitor both vip and shop
      ko: vip와 shop 중 클러스터가 실행하며 감시하지 않는 리소스가 있습니다
    point:
      en: The cluster runs and watches vip and shop
      ko: 클러스터가 vip와 shop을 실행하고 감시합니다
    look: labctl exec node1 -- pcs resource
  - id: stops
    type: command
    task: 2
    on: node1
    run: |
      # How long may shop take to stop? Asked with a copy of the configuration.
      copy=$(mktemp -d); trap 'rm -r "$copy"' EXIT
      cibadmin --query >"$copy/cib"
      CIB_file="$copy/cib" crm_attribute --name stop-all-resources --update true
      crm_simulate --xml-file "$copy/cib" --simulate --save-graph "$copy/plan" >/dev/null
      too_short="//action_set/rsc_op[@operation_key='shop_stop_0']/attributes[@CRM_meta_timeout < 5000]"
      ! xmllint --xpath "$too_short" "$copy/plan" >/dev/null 2>&1
    found:
      en: a stop of shop would fail
      ko: shop을 중지하면 실패합니다
    point:
      en: The cluster can stop shop
      ko: 클러스터가 shop을 중지할 수 있습니다
    look: labctl exec node1 -- pcs resource config shop
  - id: members
    type: cluster
    task: 2
    members: [node1, node2, node3, node4]
    found:
      en: the cluster cannot use all four nodes
      ko: 클러스터가 네 노드를 모두 사용할 수는 없는 상태입니다
    point:
      en: All four nodes are online in a cluster with quorum
      ko: 네 노드가 모두 online이고 클러스터에 쿼럼이 있습니다
    look: labctl exec node1 -- pcs status
  # A check whose finding would name the fault waits until the student has named it.
  - id: boots
    type: unit
    task: 2
    requires: [cause]
    units: [corosync, pacemaker]
    enabled: true
    point:
      en: The cluster starts at boot
      ko: 부팅할 때 클러스터가 시작됩니다
    look: labctl exec {node} -- systemctl is-enabled corosync pacemaker
  - id: quorum-at-start
    type: command
    task: 2
    requires: [cause]
    # What was said to the running corosync is gone when it starts again.
    run: |
      awk -F : '/^[ \t]*expected_votes[ \t]*:/ { votes = $2 + 0 } /^[ \t]*nodeid[ \t]*:/ { nodes++ } END { exit (votes > nodes) }' /etc/corosync/corosync.conf
    found:
      en: /etc/corosync/corosync.conf expects more votes than there are nodes
      ko: /etc/corosync/corosync.conf의 예상 투표수가 노드 수보다 많습니다
    point:
      en: The cluster has quorum after its next start, too
      ko: 클러스터를 다시 시작해도 쿼럼이 있습니다
    look: labctl exec {node} -- cat /etc/corosync/corosync.conf
  - id: trust
    type: pcs_hosts
    task: 2
    hosts: [node1, node2, node3, node4]
    found:
      en: pcs cannot use the other nodes from here
      ko: 여기서는 pcs가 다른 노드를 사용할 수 없습니다
    point:
      en: pcs can speak to all nodes
      ko: pcs가 모든 노드와 통신할 수 있습니다
    look: labctl exec {node} -- pcs status pcsd
  - id: fencing
    type: fencing
    task: 2
    point:
      en: Fencing is enabled, and the cluster does not ignore a loss of quorum
      ko: 펜싱이 켜져 있고, 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec node1 -- pcs property
  - id: kept
    type: command
    task: 3
    run: seq -f 'order %g' 500 | diff - /var/lib/shop/orders
    found:
      en: /var/lib/shop/orders does not have the original 500 orders
      ko: /var/lib/shop/orders에 원래의 주문 500개가 그대로 있지 않습니다
    quote: '^([<>]|diff:) .*'
    point:
      en: All 500 orders are there
      ko: 주문 500건이 모두 있습니다
    look: labctl exec {node} -- ls -l /var/lib/shop
  - id: everywhere
    type: again
    task: 2
    on: node4
    moves: vip
    checks: [answers]
    requires: [home, watched, stops, members, boots, quorum-at-start, trust, fencing, kept]
    point:
      en: Customers get an answer from whichever node runs the service
      ko: 서비스가 어느 노드에 있든 고객이 응답을 받습니다
    look: labctl exec node1 -- pcs status --full
  - type: intact
    # Its findings would give the cause away.
    requires: [cause, answers, members, fencing]
    strict: true
    ignore: [address, apart]
at_start: [cause]
also_right:
  - why:
      en: The cause is written with a capital letter, with spaces instead of hyphens, and in quotes.
      ko: 원인을 대문자로 시작하고, 하이픈 대신 띄어 쓰고, 따옴표로 묶었습니다.
    after: solution
    steps:
      - on: node1
        run: sed -i 's/-/ /g; s/.*/"\u&"/' /root/cause
near_miss:
  - why:
      en: Everything is repaired, but the named cause is a symptom.
      ko: 모두 고쳤지만 원인이 아니라 증상을 적었습니다.
    after: solution
    steps:
      - {on: node1, run: echo shop is down >/root/cause}
    fails: cause
    says: is not one of the listed words
  - why:
      en: The named cause is another word of the list.
      ko: 목록에 있는 다른 단어를 원인으로 적었습니다.
    after: solution
    steps:
      - on: node1
        run: echo '{case.names}' | tr -s ', ' '\n' | grep -vxF '{case.name}' | sed -n 1p >/root/cause
    fails: cause
    says: is not the cause
  - why:
      en: The last orders on node2 were deleted.
      ko: node2에서 마지막 주문들을 지웠습니다.
    after: solution
    steps:
      - on: node2
        run: sed -i '499,$d' /var/lib/shop/orders
    fails: kept
    says: order 499
debrief:
  remember:
    en: Write down what you see before you change anything. Then remove the cause, not only the symptom.
    ko: 무엇이든 바꾸기 전에 본 것을 적어 두세요. 그리고 결과만이 아니라 원인을 없애세요.
  question:
    en: You restart the whole cluster, and the fault is gone. Why is that not a repair?
    ko: 클러스터 전체를 다시 시작했더니 문제가 사라졌습니다. 왜 고친 것이 아닐까요?
  answer:
    en: >-
      You do not know the cause, so you cannot tell when it will recur. The restart has also erased the failed
      actions, the fail counts and other evidence.
    ko: 원인을 모르므로 언제 다시 생길지 알 수 없습니다. 게다가 실패 기록과 카운터 같은 단서도 대부분 사라졌습니다.
slide: Looking at the state of the cluster (STATUS COMMAND, 노드 상태 확인하기)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/troubleshooting.html
