id: day4/thresholds
place: 7
title:
  en: Leaving a node after repeated failures, or without a network
  ko: 실패가 반복되거나 네트워크가 끊긴 노드 떠나기
minutes: 25
path: 250
stage: exam
aim:
  en: >-
    By default, the cluster restarts a failed service on the same node, again and again. It also leaves a service on
    a node that clients can no longer reach, as long as the cluster's own network works. A failure threshold and a
    connectivity rule make the service move in both cases.
  ko: >-
    기본 설정에서 클러스터는 실패한 서비스를 같은 노드에서 몇 번이고 다시 시작합니다. 또 클러스터의 네트워크만
    정상이면, 클라이언트가 접속할 수 없는 노드에도 서비스를 그대로 둡니다. 실패 임계값과 연결 규칙을 설정하면 두 경우
    모두 서비스가 옮겨 갑니다.
worked_example: thresholds
tasks:
  - en: >-
      Make the cluster restart `web` in place after its first failure on a node, and move it away after the second.
      Make it forget these failures after 10 minutes without another one. Do not change how it treats `db`.
    ko: >-
      `web`이 한 노드에서 처음 실패하면 그 자리에서 재시작하고, 두 번째로 실패하면 다른 노드로 옮기게 하세요. 10분
      동안 더 실패하지 않으면 이 실패를 잊게 하세요. `db`의 동작은 바꾸지 마세요.
  - en: >-
      Try it: make `web` fail on node2 until it moves. Then clear its failures, so that it returns to node2, which it
      prefers.
    ko: >-
      테스트해 보세요. `web`이 옮겨 갈 때까지 node2에서 실패하게 만드세요. 그다음 실패 기록을 지워서 `web`이 선호하는
      node2로 돌아오게 하세요.
    builds_on: [1]
  - en: >-
      Make every node test every 5 seconds whether it reaches the router `{bmc.address}`, with the agent
      `ocf:pacemaker:ping`.
    ko: 모든 노드가 `ocf:pacemaker:ping` 에이전트로 5초마다 라우터 `{bmc.address}`에 연결되는지 확인하게 하세요.
  - en: >-
      Add a location rule that keeps `web` off every node that does not reach the router, or has no result of this
      test. `web` must return to node2 when its connection is back.
    ko: >-
      라우터에 연결되지 않거나 확인 결과가 없는 노드에서는 `web`이 실행되지 않도록 위치 규칙을 추가하세요. node2의
      연결이 복구되면 `web`이 돌아와야 합니다.
hints:
  - en: >-
      The meta attributes `migration-threshold` and `failure-timeout` belong to a resource: `pcs resource meta web …`.
      As resource defaults, they would also apply to `db` and to the fence devices.
    ko: >-
      `migration-threshold`와 `failure-timeout`은 리소스의 메타 속성입니다(`pcs resource meta web …`). 리소스
      기본값으로 설정하면 `db`와 펜스 장치에도 적용됩니다.
    tasks: [1]
  - en: >-
      `web` fails when you delete `/run/Dummy-web.state` on its node. `pcs resource failcount show web` counts the
      failures, and `pcs resource cleanup web` clears them.
    ko: >-
      `web`이 실행 중인 노드에서 `/run/Dummy-web.state`를 지우면 `web`이 실패합니다. 실패 횟수는 `pcs resource
      failcount show web` 명령으로 보고, `pcs resource cleanup web` 명령으로 지웁니다.
    tasks: [2]
  - en: >-
      Create the ping resource with `host_list={bmc.address}` and `op monitor interval=5s`, and clone it. It sets the
      node attribute `pingd` to the number of hosts that answer, and moves nothing by itself. `crm_mon
      --show-node-attributes -1` shows the attribute.
    ko: >-
      ping 리소스를 `host_list={bmc.address}`와 `op monitor interval=5s`로 만들고 클론으로 만드세요. 이 리소스는
      응답한 호스트의 수를 노드 속성 `pingd`에 적을 뿐, 스스로 무엇을 옮기지는 않습니다. 속성은 `crm_mon
      --show-node-attributes -1` 명령으로 볼 수 있습니다.
    tasks: [3]
  - en: >-
      `pcs constraint location web rule score=-INFINITY not_defined pingd or pingd lt 1`. pcs 0.12 accepts this with a
      warning, because it prefers the condition in quotes.
    ko: >-
      `pcs constraint location web rule score=-INFINITY not_defined pingd or pingd lt 1` 명령을 실행하세요. pcs 0.12는
      조건을 따옴표로 묶으라고 경고하지만 그대로 실행합니다.
    tasks: [4]
notes:
  - text:
      en: >-
        `web` and `db` use the agent `Dummy`; `web` counts as running while `/run/Dummy-web.state` exists. As a test,
        `labctl check` drops the pings from node2 to the router for a while.
      ko: >-
        `web`과 `db`는 `Dummy` 에이전트를 쓰며, `web`은 `/run/Dummy-web.state` 파일이 있는 동안 실행 중인 것으로
        봅니다. `labctl check` 명령은 테스트로 node2에서 라우터로 가는 ping을 잠시 차단합니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node1
    run: |
      dummy() {
        echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'>"
        echo "<operations><op id='$1-monitor' name='monitor' interval='3s' timeout='{pace.operation}'/></operations></primitive>"
      }
      {
        echo "<configuration><resources>"
        dummy web; dummy db
        echo "</resources><constraints>"
        echo "<rsc_location id='web-prefers-node2' rsc='web' node='{node2.hostname}' score='100'/>"
        echo "<rsc_location id='db-prefers-node3' rsc='db' node='{node3.hostname}' score='100'/>"
        echo "</constraints></configuration>"
      } | cibadmin --modify --allow-create --xml-pipe
    settle: true
solution:
  - on: node1
    run: pcs resource meta web migration-threshold=2 failure-timeout=10min
    why:
      en: >-
        The cluster counts failures for each node. At the threshold, `web` may no longer run on that node, until the
        count expires or is cleared.
      ko: >-
        클러스터는 실패를 노드별로 셉니다. 임계값에 이르면 횟수가 만료되거나 지워질 때까지 `web`은 그 노드에서 실행될
        수 없습니다.
  - on: node2
    run: |
      pcs resource cleanup web
      crm_resource --wait
      rm /run/Dummy-web.state
      sleep {pace.grace}
      crm_resource --wait
      pcs resource failcount show web
      rm /run/Dummy-web.state
      sleep {pace.grace}
      crm_resource --wait
      pcs status resources
      pcs resource cleanup web
    settle: true
    timeout: 300
    why:
      en: >-
        The first cleanup resets the count. Without its state file, `web` fails at the next monitor operation, so give
        the cluster a few seconds. `web` restarts on node2 the first time, and moves the second time. After the last
        cleanup it returns.
      ko: >-
        처음의 cleanup은 실패 횟수를 0으로 만듭니다. 상태 파일이 없으면 `web`은 다음 monitor 때 실패하므로 몇 초
        기다립니다. 처음에는 node2에서 재시작되고 두 번째에는 옮겨 갑니다. 마지막 cleanup을 하면 돌아옵니다.
  - on: node1
    run: |
      pcs resource create router ocf:pacemaker:ping host_list={bmc.address} dampen=3s attempts=2 timeout=2 \
        op monitor interval=5s timeout={pace.operation}s clone
    until: >-
      [ "$(cibadmin --query --xpath "//status//nvpair[@name='pingd']" | grep -c '<nvpair')" = 4 ]
    unless: crm_resource --resource router-clone --query-xml
    settle: true
    why:
      en: >-
        The clone sets `pingd` on every node. `dampen` delays a change, so that all nodes have measured before the
        cluster reacts to a router that has failed for all of them. Wait until `crm_mon --show-node-attributes` shows
        `pingd` on all four nodes.
      ko: >-
        클론이 모든 노드에 `pingd`를 설정합니다. `dampen`은 값의 변경을 늦춥니다. 라우터 자체가 고장 났을 때 모든
        노드의 측정이 끝난 뒤에 클러스터가 반응하게 하기 위해서입니다. `crm_mon --show-node-attributes` 명령에서 네
        노드 모두 `pingd`가 보일 때까지 기다리세요.
  - on: node1
    run: pcs constraint location web rule score=-INFINITY not_defined pingd or pingd lt 1
    unless: cibadmin --query --xpath "//rsc_location[@rsc='web']//expression[@operation='not_defined']"
    settle: true
    why:
      en: >-
        The rule comes last, because it would stop `web` while no node has the attribute. `not_defined` covers a node
        on which the clone does not run. pcs 0.11 needs the condition as separate words; pcs 0.12 accepts them with a
        warning, and prefers one quoted string.
      ko: >-
        어느 노드에도 속성이 없을 때 규칙을 넣으면 `web`이 중지되므로 규칙은 마지막에 추가합니다. `not_defined`는
        클론이 실행되지 않는 노드를 위한 조건입니다. pcs 0.11에서는 조건을 따옴표 없이 적어야 합니다. pcs 0.12는
        따옴표로 묶으라고 경고하지만 그대로 실행합니다.
checks:
  - id: threshold
    type: command
    task: 1
    on: node1
    script: scripts/thresholds_check.py failures {node2.hostname} {node3.hostname}
    timeout: 30
    point:
      en: web leaves a node at its second failure there, for 10 minutes, and db does not
      ko: web은 한 노드에서 두 번째로 실패하면 10분 동안 그 노드를 떠나고, db는 떠나지 않습니다
    look: labctl exec node1 -- sh -c 'pcs resource config web db; pcs resource defaults'
  - id: restarts
    type: scheduler
    task: 1
    restarts: [web]
    point:
      en: The cluster monitors web, and restarts it after a failure
      ko: 클러스터가 web을 감시하고, 실패하면 재시작합니다
    look: labctl exec node1 -- pcs resource config web
  - id: moved
    type: events
    task: 2
    happened:
      - {event: failed, resource: web, node: node2}
      - {event: started, resource: web, node: [node1, node3, node4]}
    found:
      en: web has not yet left node2 after a failure
      ko: web이 실패한 뒤 node2를 떠난 적이 아직 없습니다
    point:
      en: web has failed on node2 and moved to another node
      ko: web이 node2에서 실패한 뒤 다른 노드로 옮겨 갔습니다
    look: labctl why web
  - id: back
    type: command
    task: 2
    on: node1
    run: crm_resource --resource web --locate --quiet
    equals: "{node2.hostname}"
    found:
      en: web is not running on node2
      ko: web이 node2에서 실행되고 있지 않습니다
    quote: '.+'
    point:
      en: web is running on node2
      ko: web이 node2에서 실행 중입니다
    look: labctl why web
  - id: measured
    type: command
    task: 3
    on: node1
    script: scripts/thresholds_check.py measured {bmc.address} {node1.hostname} {node2.hostname} {node3.hostname}
      {node4.hostname}
    point:
      en: Every node tests its connection to the router every 5 seconds
      ko: 모든 노드가 5초마다 라우터와의 연결을 확인합니다
    look: labctl exec node1 -- sh -c 'pcs resource config; crm_mon --show-node-attributes -1'
  - id: rule
    type: command
    task: 4
    on: node1
    script: scripts/thresholds_check.py rule {node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname}
    timeout: 60
    requires: [measured]
    point:
      en: web runs only on a node that reaches the router
      ko: web은 라우터에 연결되는 노드에서만 실행됩니다
    look: labctl exec node1 -- pcs constraint --full
  - id: cut
    type: again
    task: 4
    on: node2
    timeout: 300
    script: scripts/thresholds-proof-cut.sh
    undo: nft delete table ip labctl_proof
    checks: [back, measured]
    requires: [rule]
    point:
      en: web leaves node2 while node2 does not reach the router, and returns afterwards
      ko: node2가 라우터에 연결되지 않는 동안 web이 node2를 떠나고, 그 뒤에 돌아옵니다
    look: labctl exec node1 -- crm_mon --show-node-attributes -1
  - type: intact
    strict: true
at_start: [threshold, moved, measured]
also_right:
  - why:
      en: >-
        The limits are resource defaults from which `db` is exempt, the time is in seconds, and the attribute has
        another name and a `multiplier`.
      ko: 한도를 리소스 기본값으로 정하고 `db`는 예외로 두었습니다. 시간은 초로 적었고, 속성의 이름과 배수도 다릅니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs cluster cib /root/x.xml
          CIB_file=/root/x.xml cibadmin --delete --xpath "//rsc_location[rule][@rsc='web']"
          pcs -f /root/x.xml resource meta web migration-threshold= failure-timeout=
          pcs -f /root/x.xml resource defaults update migration-threshold=2 failure-timeout=600
          pcs -f /root/x.xml resource meta db migration-threshold=INFINITY failure-timeout=0
          pcs -f /root/x.xml resource update router name=uplink multiplier=1000
          pcs -f /root/x.xml constraint location web rule score=-INFINITY uplink lte 0 or not_defined uplink
          pcs cluster cib-push /root/x.xml --config
          until [ "$(cibadmin --query --xpath "//status//nvpair[@name='uplink']" 2>/dev/null | grep -c '<nvpair')" = 4 ]
          do sleep 1; done
        settle: true
near_miss:
  - why:
      en: The threshold is a resource default, so `db` also leaves its node.
      ko: 임계값을 리소스 기본값으로 정해서 `db`도 노드를 떠납니다.
    after: solution
    steps:
      - on: node1
        run: pcs resource defaults update migration-threshold=2 && pcs resource meta db migration-threshold=
        settle: true
    fails: threshold
    says: db would also leave
  - why:
      en: A `failure-timeout` without a unit is in seconds, so `web` returns to a broken node at once.
      ko: "`failure-timeout`에 단위가 없으면 초로 해석되어 `web`이 고장 난 노드로 곧바로 돌아옵니다."
    after: solution
    steps:
      - {on: node1, run: pcs resource meta web failure-timeout=10, settle: true}
    fails: threshold
    says: in less than 10 minutes
  - why:
      en: The rule lacks `not_defined`, so `web` may run on a node that does not measure.
      ko: 규칙에 `not_defined`가 없어서 측정하지 않는 노드에서도 `web`이 실행될 수 있습니다.
    after: solution
    steps:
      - on: node1
        run: |
          cibadmin --delete --xpath "//rsc_location[@rsc='web']//expression[@operation='not_defined']"
        settle: true
    fails: rule
    says: has no result
  - why:
      en: The list also has another node, which still answers when the router does not.
      ko: 목록에 다른 노드도 들어 있어서, 라우터가 응답하지 않아도 그 노드는 응답합니다.
    after: solution
    steps:
      - {on: node1, run: "pcs resource update router host_list={bmc.address}' '{node4.internal}", settle: true}
    fails: measured
    says: not only the router
  - why:
      en: >-
        Only `web` has the threshold, but `failure-timeout` is a resource default, so the failures of `db` expire,
        too.
      ko: 임계값은 `web`에만 있지만 `failure-timeout`을 리소스 기본값으로 정해서 `db`의 실패 기록도 만료됩니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs resource defaults update migration-threshold= failure-timeout=10min
          pcs resource meta web migration-threshold=2 failure-timeout=
          pcs resource meta db failure-timeout=
        settle: true
    fails: threshold
    says: failure-timeout also applies to db
debrief:
  remember:
    en: >-
      A node that has reached a threshold stays barred until the failures expire or are cleared. The ping agent only
      measures; moving a service requires a rule.
    ko: >-
      임계값에 이른 노드는 실패 기록이 만료되거나 지워질 때까지 쓸 수 없습니다. ping 에이전트는 측정만 하며, 서비스를
      옮기려면 규칙이 필요합니다.
  question:
    en: The router is restarted, and answers no node for two minutes. What happens to `web`?
    ko: 라우터가 재시작되어 2분 동안 어느 노드에도 응답하지 않습니다. `web`은 어떻게 될까요?
  answer:
    en: >-
      It stops, because the rule bars every node. To avoid this, list several hosts, or use a rule with
      `score-attribute=pingd` and a `multiplier`: it prefers the best connected node, but bars none.
    ko: >-
      규칙이 모든 노드를 막으므로 중지됩니다. 이를 피하려면 호스트를 여러 개 적거나, `multiplier`와 함께
      `score-attribute=pingd` 규칙을 쓰세요. 이 규칙은 연결이 가장 좋은 노드를 선호할 뿐 어느 노드도 막지 않습니다.
slide: none, this is an additional topic (없음, 추가 주제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/operations.html
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/rules.html
