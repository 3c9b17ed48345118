title:
  en: A systemd service as a resource
  ko: systemd 서비스를 리소스로 만들기
intro:
  en: >-
    Any systemd unit can be a resource. Here Tomcat shows the time at `{vip.nfs}`, on node1 or node2. node3 is the
    client.
  ko: >-
    systemd 유닛은 무엇이든 리소스가 될 수 있습니다. 여기서는 Tomcat이 node1이나 node2에서 `{vip.nfs}` 주소로 시각을
    보여 줍니다. 클라이언트는 node3입니다.
nodes: [node1, node2, node3, node4]
start: cluster
steps:
  - on: [node1, node2]
    run: |
      systemctl disable --now {unit.tomcat}
      mkdir -p {path.tomcat_webapps}/clock
      echo '<%= new java.util.Date() %> on <%= java.net.InetAddress.getLocalHost().getHostName() %>' \
        >{path.tomcat_webapps}/clock/index.jsp
    why:
      en: >-
        Only the cluster may start the unit. Each node needs the application: a directory with a page, in which Tomcat
        replaces `<%= … %>` with the value of a Java expression.
      ko: >-
        유닛은 클러스터만 시작해야 합니다. 애플리케이션은 노드마다 필요합니다. 디렉터리에 페이지를 두면 Tomcat이 `<%= …
        %>`를 Java 식의 값으로 바꿔 줍니다.
  - on: node1
    run: |
      pcs resource create clock_ip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} --disabled
      pcs resource create clock_server systemd:{unit.tomcat} op monitor interval=5s --disabled
      pcs resource group add clock clock_ip clock_server
      pcs constraint location clock avoids {node3.hostname} {node4.hostname}
      pcs resource enable clock_ip clock_server
    settle: true
    until: curl -fs --max-time 20 http://{vip.nfs}:8080/clock/
    why:
      en: >-
        The agent is `systemd:` and the unit's name, and has no options. Keep the group off the nodes that lack the
        application.
      ko: >-
        에이전트는 `systemd:` 뒤에 유닛 이름을 붙인 것이며 옵션이 없습니다. 애플리케이션이 없는 노드에서는 그룹이
        실행되지 않게 합니다.
  - on: node3
    run: curl -sS http://{vip.nfs}:8080/clock/
    shows: on node[12]
    why:
      en: Request the page. Tomcat answers only some seconds after the cluster shows it as `Started`.
      ko: 페이지를 요청합니다. Tomcat은 클러스터에 `Started`로 표시된 뒤 몇 초가 지나야 응답합니다.
    look:
      en: The page names the node that has answered.
      ko: 페이지에 응답한 노드의 이름이 나옵니다.
failure:
  - on: [node1, node2]
    run: systemctl stop {unit.tomcat}
    running: clock_server
    settle: true
    until: crm_failcount --query --resource clock_server --quiet | grep -v ^0
    why:
      en: Out of habit, somebody stops the service with systemctl. Seconds later it runs again.
      ko: 누군가 습관대로 systemctl로 서비스를 중지합니다. 몇 초 뒤 서비스가 다시 실행됩니다.
  - on: node1
    run: pcs status | grep -E 'clock_server|Failed'
    shows: "[Nn]ot running"  # Pacemaker 3 has the capital
    why:
      en: Ask the cluster.
      ko: 클러스터를 확인합니다.
    look:
      en: >-
        For the cluster this was a failure: the monitor found the service `not running`, and the cluster restarted it.
        To stop it, use `pcs resource disable clock_server`. `pcs resource cleanup` clears the entry.
      ko: >-
        클러스터가 보기에 이것은 실패입니다. monitor가 서비스를 `not running`으로 발견했고, 클러스터가 다시
        시작했습니다. 중지하려면 `pcs resource disable clock_server` 명령을 쓰세요. 기록은 `pcs resource cleanup`
        명령으로 지웁니다.
