id: day3/tomcat
place: 65
title:
  en: Tomcat behind one address
  ko: 하나의 주소로 제공하는 Tomcat
minutes: 25
aim:
  en: >-
    An application server is harder to monitor than a web server. It takes seconds to start, and its process may
    be running while the application does not answer yet. Clients know only one address. So every node that can
    have this address needs the same application, and the cluster must notice when the server fails.
  ko: >-
    애플리케이션 서버는 웹 서버보다 감시하기 어렵습니다. 시작하는 데 몇 초가 걸리고, 프로세스가 있어도
    애플리케이션은 아직 응답하지 않을 수 있습니다. 클라이언트는 하나의 주소만 압니다. 그래서 이 주소를 가질 수
    있는 모든 노드에 같은 애플리케이션이 있어야 하고, 서버에 장애가 나면 클러스터가 알아차려야 합니다.
worked_example: systemd-service
tasks:
  - en: >-
      Make Tomcat serve a page to node4 at `http://{vip.web}:8080/course/` that shows the full host name of the
      answering node. The page must determine this name itself.
    ko: >-
      node4에서 `http://{vip.web}:8080/course/`에 접속하면 Tomcat의 페이지에 응답하는 노드의 전체 이름이 나오게
      하세요. 이름은 페이지가 직접 알아내야 합니다.
  - en: >-
      Make the cluster run the address and the server on node1, node2 or node3, and provide the page on each of
      them. Do not let systemd start Tomcat at boot.
    ko: >-
      클러스터가 주소와 서버를 node1, node2, node3 중 하나에서 실행하게 하고, 어느 노드에서든 페이지가 나오게
      하세요. 부팅할 때 systemd가 Tomcat을 시작하면 안 됩니다.
  - en: >-
      Create the server's resource, named `tomcat`, so that the cluster monitors it and restarts a server that has
      failed.
    ko: >-
      서버의 리소스는 `tomcat`이라는 이름으로 만드세요. 클러스터가 이 리소스를 감시하고, 서버가 실패하면 다시 시작하게
      하세요.
hints:
  - en: >-
      An application is a directory in `{path.tomcat_webapps}`. Its name is the path in the URL. Which
      nodes need it?
    ko: 애플리케이션은 `{path.tomcat_webapps}` 안의 디렉터리이고, 그 이름이 URL의 경로가 됩니다. 어느 노드에 필요할까요?
    checks: [page, everywhere]
  - en: >-
      Tomcat compiles a page named `index.jsp`. In it, `<%= java.net.InetAddress.getLocalHost().getHostName() %>`
      prints the name of the node.
    ko: >-
      페이지 이름을 `index.jsp`로 하면 Tomcat이 컴파일합니다. 페이지 안의 `<%=
      java.net.InetAddress.getLocalHost().getHostName() %>`은 노드의 이름을 출력합니다.
    checks: [dynamic, page]
  - en: >-
      Create two resources in one group: one with the agent `ocf:heartbeat:IPaddr2`, and one for the systemd unit,
      `systemd:{unit.tomcat}`.
    ko: >-
      한 그룹에 리소스 두 개를 만듭니다. 하나는 `ocf:heartbeat:IPaddr2` 에이전트로, 하나는 systemd 유닛
      `systemd:{unit.tomcat}` 형식으로 만듭니다.
    checks: [together, address, server]
  - en: >-
      If a resource does not start, `pcs status` shows the failed action. Fix the cause, then run `pcs resource
      cleanup`. Until then, the cluster does not start the resource on that node.
    ko: >-
      시작되지 않는 리소스가 있으면 `pcs status` 명령으로 실패한 동작을 확인하세요. 원인을 고친 뒤 `pcs resource
      cleanup` 명령을 실행해야 그 노드에서 다시 시작됩니다.
    checks: [watched, free, everywhere]
notes:
  - text:
      en: >-
        node4 is the client in this exercise. It is in standby, so no resource runs there. Tomcat is installed on
        every node.
      ko: >-
        이 실습에서 node4는 클라이언트입니다. standby 상태이므로 리소스가 실행되지 않습니다. Tomcat은 모든 노드에
        설치되어 있습니다.
  - text:
      en: >-
        The lab does not enforce SELinux, but Enterprise Linux does. There, applications need the type
        `tomcat_var_lib_t`. New files in `{path.tomcat_webapps}` inherit it; after moving files there with `mv`, run
        `restorecon -R {path.tomcat_webapps}`.
      ko: >-
        랩에서는 SELinux가 적용되지 않지만 Enterprise Linux에서는 적용됩니다. 그 경우 애플리케이션에
        `tomcat_var_lib_t` 타입이 필요합니다. `{path.tomcat_webapps}`에 새로 만든 파일은 이 타입을 물려받습니다. `mv`
        명령으로 옮겨 왔다면 `restorecon -R {path.tomcat_webapps}` 명령을 실행하세요.
nodes: [node1, node2, node3, node4]
start: cluster
standby: [node4]
prepare:
  - on: node1
    run: crm_standby --node {node4.hostname} --update on
    settle: true
solution:
  - on: [node1, node2, node3]
    run: |
      systemctl disable {unit.tomcat}
      mkdir -p {path.tomcat_webapps}/course
      echo '<%= java.net.InetAddress.getLocalHost().getHostName() %>' >{path.tomcat_webapps}/course/index.jsp
    why:
      en: >-
        Installs the same application on every node that can run it. It rarely changes, so it does not need a
        shared disk. Data that an application stores would need one.
      ko: >-
        실행될 수 있는 모든 노드에 같은 애플리케이션을 설치합니다. 거의 바뀌지 않으므로 공유 디스크가 필요하지
        않습니다. 애플리케이션이 저장하는 데이터라면 필요합니다.
  - on: node1
    run: |
      pcs resource create tomcat_vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} \
        --disabled
      pcs resource create tomcat systemd:{unit.tomcat} op monitor interval=10s --disabled
      pcs resource group add app tomcat_vip tomcat
    unless: crm_resource --resource tomcat --query-xml
    why:
      en: >-
        Runs the address and the server on the same node. systemd reports when the process has ended. The agent
        `ocf:heartbeat:tomcat` also checks a URL, but needs the paths of Java and Tomcat.
      ko: >-
        주소와 서버를 한 노드에서 실행합니다. 프로세스가 끝나면 systemd가 알려 줍니다. `ocf:heartbeat:tomcat`
        에이전트는 URL도 확인하지만 Java와 Tomcat의 경로를 지정해야 합니다.
  - on: node1
    run: pcs resource enable tomcat_vip tomcat
    until: curl -s --max-time 60 http://{vip.web}:8080/course/
    settle: true
    timeout: 240
    why:
      en: >-
        The resources were created disabled, so that none could start on another node before it was in the group. Wait
        until `pcs status` shows them as started.
      ko: >-
        그룹에 들어가기 전에 다른 노드에서 시작되지 않도록 disabled로 만들었던 리소스를 활성화합니다. `pcs status`
        명령에 시작된 것으로 나올 때까지 기다리세요.
  - on: node4
    run: curl -sS --fail http://{vip.web}:8080/course/
    why:
      en: >-
        The process starts immediately, but the page is available some seconds later. If the connection is refused,
        try again. On the first request, Tomcat also has to compile the page.
      ko: 프로세스는 바로 시작되지만 페이지는 몇 초 뒤에 나옵니다. 연결이 거부되면 다시 시도하세요. 첫 요청 때는 페이지를 컴파일하기도 합니다.
checks:
  - id: address
    type: cib
    effective: true
    task: 1
    xpath: //primitive[starts-with(@type, 'IPaddr')]/instance_attributes/nvpair[@name='ip'][@value='{vip.web}']
    found:
      en: the cluster has no resource for this address
      ko: 클러스터에 이 주소의 리소스가 없습니다
    point:
      en: The cluster has a resource for the address {vip.web}
      ko: 클러스터에 {vip.web} 주소의 리소스가 있습니다
    look: labctl exec node1 -- pcs resource config
  - id: together
    type: command
    task: 1
    on: [node1, node2, node3]
    run: |
      ip -o -4 address | grep -qwF {vip.web} || exit 0
      servers=$(crm_resource --resource tomcat --locate --quiet 2>/dev/null | xargs)
      [ -z "$servers" ] || grep -qwF "$(uname -n)" <<<"$servers" ||
        problem "this node has the address, but tomcat runs on $servers" \
          "주소는 이 노드에 있지만 tomcat은 $servers에서 실행됩니다"
    point:
      en: The address is on a node that runs the server
      ko: 주소가 서버가 실행되는 노드에 있습니다
    look: labctl exec node1 -- pcs status resources
  - id: page
    type: command
    task: 1
    on: node4
    requires: [address, together]
    script: scripts/tomcat-check-page.sh
    timeout: 180
    matches: '\b(node\d+\.[\w.-]+\w)\b.*^at: \1$'
    found:
      en: http://{vip.web}:8080/course/ does not answer with the full name of the node that has the address
      ko: http://{vip.web}:8080/course/ 의 응답에 주소가 있는 노드의 전체 이름이 없습니다
    quote: '.+'
    point:
      en: The page shows the name of the node that answers
      ko: 페이지에 응답하는 노드의 이름이 있습니다
    look: labctl exec node4 -- curl -sS http://{vip.web}:8080/course/
  - id: dynamic
    type: command
    task: 1
    on: [node1, node2, node3]
    requires: [page]
    run: |
      file=$(grep -rlF "$(uname -n)" {path.tomcat_webapps}/course/ | head -n 1)
      [ -z "$file" ] || problem "the name is written in $file" "$file 파일에 이름이 직접 적혀 있습니다"
    point:
      en: The page determines the name of the node itself
      ko: 페이지가 노드의 이름을 직접 알아냅니다
    look: labctl exec {node} -- grep -r node {path.tomcat_webapps}/course
  - id: boot
    type: unit
    task: 2
    units: [tomcat]
    enabled: false
    point:
      en: systemd does not start Tomcat at boot
      ko: 부팅할 때 systemd가 Tomcat을 시작하지 않습니다
    look: labctl exec {node} -- systemctl is-enabled {unit.tomcat}
  - id: server
    type: command
    task: 3
    requires: [address]
    on: [node1, node2, node3]
    any: true
    run: |
      type=$(crm_resource --resource tomcat --query-xml | sed -n 's/.*<primitive.* type="\([^"]*\)".*/\1/p' | head -n 1)
      echo "type=$type"
      # A unit of the learner's own may have any name.
      [[ $type = tomcat* ]] || systemctl status --full --lines=0 -- "${type:?}" | grep -qF catalina.startup
    found:
      en: the cluster has no resource named tomcat that runs Tomcat
      ko: 클러스터에 Tomcat을 실행하는 tomcat 리소스가 없습니다
    quote: '^type=.+'
    point:
      en: The resource tomcat runs the server
      ko: tomcat 리소스가 서버를 실행합니다
    look: labctl exec node1 -- pcs resource config
  - id: watched
    type: scheduler
    task: 3
    requires: [server]
    watched: tomcat
    restarts: tomcat
    point:
      en: The cluster monitors the server, and restarts it after a failure
      ko: 클러스터가 서버를 감시하고, 실패하면 다시 시작합니다
    look: labctl exec node1 -- pcs resource config
  - id: free
    type: scheduler
    task: 2
    requires: [address]
    may: {"{vip.web}": [node1, node2, node3]}
    point:
      en: The address can run on node1, node2 and node3
      ko: 주소가 node1, node2, node3 어디에서나 실행될 수 있습니다
    look: labctl exec node1 -- pcs constraint config --full
  - type: intact
    strict: true
  - id: everywhere
    type: again
    task: 2
    on: node4
    timeout: 120
    service:
      address: "{vip.web}"
      parts: tomcat
      read: curl -sS --max-time 25 http://{vip.web}:8080/course/
    checks: [page]
    requires: [dynamic, boot, watched, free, intact]
    point:
      en: The page is available whichever node has the address
      ko: 주소가 어느 노드에 있든 페이지가 나옵니다
    look: labctl exec node1 -- pcs status --full
at_start: [address]
also_right:
  - why:
      en: >-
        Tomcat runs on all three nodes at once, and only the address moves, so clients do not wait for the start
        of Tomcat.
      ko: Tomcat을 세 노드에서 동시에 실행하고 주소만 옮깁니다. 클라이언트가 Tomcat의 시작을 기다리지 않습니다.
    proofs: true
    steps:
      - on: [node1, node2, node3]
        run: |
          mkdir -p {path.tomcat_webapps}/course/WEB-INF
          echo '<p>Served by <b><%= new java.io.BufferedReader(new java.io.FileReader("/etc/hostname")).readLine() %></b></p>' \
            >{path.tomcat_webapps}/course/name.jsp
          echo '<web-app><welcome-file-list><welcome-file>name.jsp</welcome-file></welcome-file-list></web-app>' \
            >{path.tomcat_webapps}/course/WEB-INF/web.xml
      - on: node2
        run: |
          unit={unit.tomcat}
          pcs resource create tomcat systemd:${unit%.service} op monitor interval=15s clone
          pcs resource create ip ocf:heartbeat:IPaddr2 ip={vip.web}
          pcs constraint colocation add ip with tomcat-clone
          pcs constraint order tomcat-clone then ip
        settle: true
near_miss:
  - why:
      en: With `critical=false`, the group stays on a node where the server cannot run.
      ko: "`critical=false`이면 서버가 실행될 수 없는 노드에도 그룹이 그대로 남습니다."
    after: solution
    steps:
      - on: node1
        run: pcs resource meta tomcat critical=false && pcs resource meta tomcat_vip resource-stickiness=100
        settle: true
    fails: everywhere
    says: clients get no service
  - why:
      en: Each node has a page with its name hard-coded.
      ko: 노드마다 자기 이름을 직접 적은 페이지를 두었습니다.
    after: solution
    steps:
      - on: [node1, node2, node3]
        run: uname -n >{path.tomcat_webapps}/course/index.html
    fails: dynamic
    says: the name is written in
  - why:
      en: The application is installed only on the node where Tomcat is running.
      ko: 애플리케이션이 Tomcat이 실행 중인 노드에만 있습니다.
    after: solution
    steps:
      - {on: node1, run: pcs resource meta tomcat critical=true, settle: true}
      - on: [node1, node2, node3]
        run: |
          rm -f {path.tomcat_webapps}/course/index.html
          crm_resource --resource tomcat --locate --quiet | grep -qx "$(uname -n)" || rm -r {path.tomcat_webapps}/course
        # Tomcat remembers the removed file for five seconds (cacheTtl of its Resources), and answers 403.
        until: curl -fs http://{vip.web}:8080/course/
    fails: everywhere
    says: does not answer with the full name of the node
  - why:
      en: With `on-fail=block` the cluster notices a failure, but leaves the server stopped.
      ko: "`on-fail=block`이면 클러스터가 장애를 알아차리기는 하지만 서버를 다시 시작하지 않습니다."
    after: solution
    steps:
      - {on: node1, run: pcs resource update tomcat op monitor interval=10s on-fail=block, settle: true}
    fails: watched
    says: would not restart tomcat
  - why:
      en: The server has no monitor operation, so the cluster does not notice when it fails.
      ko: 서버에 monitor 동작이 없어서 실패해도 클러스터가 알아차리지 못합니다.
    after: solution
    steps:
      - on: node1
        run: pcs resource op delete tomcat monitor && crm_resource --wait --timeout={pace.operation}
    fails: watched
    says: has no monitor operation
  - why:
      en: The group was banned from node1 as a test, and the ban is still there.
      ko: 테스트하려고 그룹을 node1에서 금지(ban)했는데, 금지를 지우지 않았습니다.
    after: solution
    steps:
      - {on: node1, run: "crm_resource --resource app --ban --node {node1.hostname}", settle: true}
    fails: free
    says: cannot run on node1
  - why:
      en: The page has a mistake in its Java code.
      ko: 페이지의 Java 코드에 오류가 있습니다.
    after: solution
    steps:
      - on: [node1, node2, node3]
        run: |
          mkdir -p {path.tomcat_webapps}/course
          echo '<%= hostname %>' >{path.tomcat_webapps}/course/index.jsp
        until: curl -sI http://{vip.web}:8080/course/ | grep -q '^HTTP/1.1 500'
    fails: page
    says: "seen: HTTP 500"
debrief:
  remember:
    en: >-
      A running process does not mean that the application answers. Choose a monitor operation that checks what
      your users need.
    ko: >-
      프로세스가 실행 중이라고 해서 애플리케이션이 응답하는 것은 아닙니다. 사용자에게 필요한 것을 확인하는
      monitor를 고르세요.
  question:
    en: Users are logged in to the application when the node fails. Are they still logged in on the next node?
    ko: 사용자가 로그인해 있을 때 노드에 장애가 났습니다. 다음 노드에서도 로그인 상태일까요?
  answer:
    en: >-
      No. Tomcat keeps the sessions in memory. To preserve them, replicate them between running servers, or store
      them in a database.
    ko: >-
      아닙니다. Tomcat은 세션을 메모리에 보관합니다. 유지하려면 실행 중인 서버끼리 복제하거나 데이터베이스에
      저장해야 합니다.
slide: Services, Tomcat, which the slides leave open (서비스 구성, TOMCAT)
links:
  - https://tomcat.apache.org/tomcat-10.1-doc/deployer-howto.html
  - https://github.com/ClusterLabs/resource-agents/blob/main/heartbeat/tomcat
