title:
  en: From a failed start to its cause
  ko: 실패한 시작에서 원인까지
intro:
  en: >-
    The web server `news` should run on node2 or node3, but is stopped. Its configuration has two mistakes. The agent's
    output reveals the first, and only the server's log reveals the second.
  ko: >-
    웹 서버 `news`는 node2나 node3에서 실행되어야 하지만 중지되어 있습니다. 설정에 잘못이 두 개 있습니다. 첫 번째는
    에이전트의 출력에서, 두 번째는 서버의 로그에서만 찾을 수 있습니다.
nodes: [node2, node3]
start: fresh
prepare:
  - on: [node2, node3]
    run: |
      cat >{path.web_dropins}/news.conf <<'END'
      ServerName news.example.com
      Include /etc/news-tls.conf
      <Location /server-status>
          SetHandler server-status
          Require valid-user
      </Location>
      END
  - on: node2
    run: |
      pcs cluster cib news.xml
      pcs -f news.xml resource create news ocf:heartbeat:apache configfile={path.web_conf} \
        statusurl={value.web_status_url} testregex=Apache.Status op start timeout=$((2 * {pace.grace}))s
      pcs -f news.xml constraint location news prefers {node2.hostname}=100
      pcs -f news.xml constraint location news avoids {node1.hostname} {node4.hostname}
      pcs cluster cib-push news.xml --config
      rm news.xml
    settle: true
steps:
  - on: node2
    run: pcs status | grep -E 'news|Failed'
    shows: Failed Resource Actions
    why:
      en: Begin with the failed action. `pcs status` lists it below the resources.
      ko: 실패한 동작부터 봅니다. `pcs status` 명령에서 리소스 아래에 나옵니다.
    look:
      en: The start has failed on node2. The result is too vague for a repair, but now you know where to look.
      ko: node2에서 시작에 실패했습니다. 이 결과만으로는 고칠 수 없지만 어느 노드를 봐야 하는지는 알았습니다.
  - on: node2
    run: pcs resource debug-start news
    fails: true
    shows: news-tls.conf
    why:
      en: >-
        On that node, run the agent yourself. `debug-start` uses the resource's options, but bypasses the cluster. If the
        resource needs a disk or an address, use the node that has them.
      ko: >-
        그 노드에서 에이전트를 직접 실행합니다. `debug-start`는 리소스의 옵션을 그대로 쓰되 클러스터를 거치지 않습니다.
        디스크나 주소가 필요한 리소스라면 그것이 있는 노드에서 실행하세요.
    look:
      en: Apache names the file and the line, which includes a file that does not exist.
      ko: Apache가 파일과 줄 번호를 알려 줍니다. 그 줄에서 존재하지 않는 파일을 읽으려 합니다.
  - on: node2
    run: |
      sed -i /^Include/d {path.web_dropins}/news.conf
      pcs resource debug-start news
    fails: true
    shows: Failed to access httpd status page
    why:
      en: Remove that line, and try again.
      ko: 그 줄을 지우고 다시 시도합니다.
    look:
      en: Now the server starts, but the agent does not get the status page. The agent does not know why.
      ko: 이제 서버는 시작되지만 에이전트가 상태 페이지를 받지 못합니다. 이유는 에이전트도 모릅니다.
  - on: node2
    run: grep -v notice {path.web_log}/error?log | tail -n 1
    shows: without authentication
    why:
      en: >-
        Read the server's own log. Apache has files in `{path.web_log}`. For a resource such as `systemd:mariadb`, run
        `journalctl -u mariadb`. PostgreSQL writes into the file that the resource's option `logfile` names.
      ko: >-
        서버 자체의 로그를 읽습니다. Apache의 로그는 `{path.web_log}`에 있습니다. `systemd:mariadb` 같은 리소스라면
        `journalctl -u mariadb` 명령을 실행합니다. PostgreSQL은 리소스의 `logfile` 옵션에 적힌 파일에 기록합니다.
    look:
      en: The status page demands a login, and the agent has none.
      ko: 상태 페이지가 로그인을 요구하는데 에이전트에는 계정이 없습니다.
  - on: node2
    run: |
      sed -i 's/Require valid-user/Require local/' {path.web_dropins}/news.conf
      pcs resource debug-start news
      pcs resource debug-stop news
      pcs resource status
    shows: news.*Stopped
    why:
      en: Correct the rule, and try once more. Stop what `debug-start` has started, because the cluster does not know of it.
      ko: 규칙을 고치고 한 번 더 시도합니다. `debug-start`로 시작한 서버는 클러스터가 모르므로 직접 중지합니다.
    look:
      en: The start succeeds, but the cluster still remembers the failure, and leaves the resource stopped.
      ko: 시작은 성공합니다. 하지만 클러스터는 실패를 기억하고 있어서 리소스를 중지된 채로 둡니다.
  - on: node2
    run: |
      pcs resource cleanup news
      crm_resource --wait
      pcs resource status
    shows: Started node2
    why:
      en: Clear the failure, so that the cluster tries again. Do this last, because it also erases the failed action.
      ko: 실패 기록을 지워 클러스터가 다시 시도하게 합니다. 실패한 동작도 함께 지워지므로 맨 마지막에 하세요.
failure:
  - on: node2
    run: |
      pcs node standby {node2.hostname}
      crm_resource --wait
      pcs status | grep -E 'news|Failed'
    shows: Failed Resource Actions[\s\S]*node3
    why:
      en: Everything looks fine now. Test a failover anyway.
      ko: 이제 모두 정상으로 보입니다. 그래도 페일오버를 시험해 봅니다.
    look:
      en: The start fails on node3, which has its own copy of the configuration, with both mistakes.
      ko: node3에서 시작에 실패합니다. node3에는 두 잘못이 그대로 남은 설정 파일이 따로 있습니다.
  - on: node3
    run: |
      sed -i '/^Include/d; s/Require valid-user/Require local/' {path.web_dropins}/news.conf
      pcs resource cleanup news
      crm_resource --wait
      pcs resource status
      pcs node unstandby {node2.hostname}
    shows: Started node3
    why:
      en: Repair every node that may run the resource, and clear the failure again.
      ko: 리소스가 실행될 수 있는 노드를 모두 고치고, 실패 기록을 다시 지웁니다.
