title:
  en: Prepare several changes in a file
  ko: 여러 변경을 파일에서 준비하기
intro:
  en: >-
    The group `intranet` runs a web server. This example adds a second server, `wiki`, at `{vip.mariadb}`. Both use port
    80, so they must never share a node. All changes go into a file first, and take effect together.
  ko: >-
    `intranet` 그룹이 웹 서버를 실행하고 있습니다. 이 예제는 `{vip.mariadb}` 주소에 두 번째 서버 `wiki`를 추가합니다. 둘
    다 80번 포트를 쓰므로 같은 노드에서 실행되면 안 됩니다. 모든 변경을 먼저 파일에 모았다가 한꺼번에 적용합니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: all
    run: |
      printf '<Location /server-status>\nSetHandler server-status\nRequire local\n</Location>\n' >{path.web_dropins}/status-page.conf
  - on: node2
    run: |
      pcs resource create intranet_www ocf:heartbeat:apache configfile={path.web_conf} statusurl={value.web_status_url} --disabled
      pcs resource group add intranet intranet_www
      pcs resource enable intranet_www
    settle: true
steps:
  - on: all
    run: |
      mkdir -p /srv/wiki
      echo 'The wiki' >/srv/wiki/index.html
      cat >/etc/wiki.conf <<'END'
      PidFile /run/wiki.pid
      Include {path.web_conf}
      PidFile /run/wiki.pid
      <VirtualHost {vip.mariadb}:80>
          DocumentRoot /srv/wiki
      </VirtualHost>
      <Directory /srv/wiki>
          Require all granted
      </Directory>
      END
    why:
      en: >-
        The second server needs its own directory, configuration and PID file on every node. The PID file is named
        twice, so that it wins over the included file both for the agent and for Apache. With a shared one, the cluster
        would mistake one server for the other.
      ko: >-
        두 번째 서버에는 모든 노드에 별도의 디렉터리, 설정, PID 파일이 필요합니다. PID 파일을 두 번 적는 것은 에이전트와
        Apache 모두에서 포함된 파일의 값보다 우선하게 하기 위해서입니다. PID 파일을 같이 쓰면 클러스터가 두 서버를
        혼동합니다.
  - on: node2
    run: |
      pcs cluster cib wiki.xml
      cp wiki.xml before.xml
      pcs -f wiki.xml resource create wiki_ip ocf:heartbeat:IPaddr2 ip={vip.mariadb} cidr_netmask={prefix.internal}
      pcs -f wiki.xml resource create wiki_www ocf:heartbeat:apache configfile=/etc/wiki.conf \
        statusurl={value.web_status_url}
      pcs -f wiki.xml resource group add wiki wiki_ip wiki_www
      pcs -f wiki.xml constraint colocation add wiki with intranet score=-INFINITY
    why:
      en: >-
        Save the configuration, and keep a copy. With `-f`, pcs changes only the file. The negative colocation keeps the
        groups apart. `intranet` is placed first, so `wiki` stops if only one node is left.
      ko: >-
        설정을 파일로 저장하고 사본을 남깁니다. `-f`를 쓰면 pcs는 파일만 바꿉니다. 음수 colocation은 두 그룹을 떼어
        놓습니다. `intranet`이 먼저 배치되므로 노드가 하나만 남으면 `wiki`가 중지됩니다.
  - on: node2
    run: crm_simulate --xml-file wiki.xml --run | grep -A 5 'Transition Summary'
    shows: Start +wiki_www
    why:
      en: Ask what the cluster would do with this file.
      ko: 클러스터가 이 파일로 무엇을 할지 미리 봅니다.
    look:
      en: It would start the new resources, and leave `intranet_www` alone.
      ko: 새 리소스를 시작하고 `intranet_www`는 건드리지 않습니다.
  - on: node2
    run: pcs cluster cib-push wiki.xml diff-against=before.xml
    settle: true
    shows: CIB updated
    why:
      en: Apply the differences between the two files. Changes that others have made meanwhile are kept.
      ko: 두 파일의 차이를 적용합니다. 그사이 다른 사람이 바꾼 설정은 유지됩니다.
  - on: node2
    run: |
      pcs resource status
      curl -sS http://{vip.mariadb}/
    shows: The wiki
    why:
      en: Check the result.
      ko: 결과를 확인합니다.
    look:
      en: The groups run on different nodes, and the new address has its own page.
      ko: 두 그룹이 서로 다른 노드에서 실행되고, 새 주소에서는 그 주소의 페이지가 나옵니다.
failure:
  - on: node2
    run: |
      pcs -f wiki.xml resource disable wiki
      pcs resource status wiki
    shows: Started
    why:
      en: >-
        Later you stop the wiki with a command from the shell's history. It reports no error, but the wiki keeps
        running.
      ko: 나중에 셸 기록에 있던 명령을 고쳐 wiki를 중지합니다. 오류는 없지만 wiki는 계속 실행됩니다.
  - on: node2
    run: pcs -f wiki.xml resource config wiki | grep target-role
    shows: target-role=Stopped
    why:
      en: Look for the change in the file.
      ko: 파일에서 변경 내용을 찾아봅니다.
    look:
      en: It is there, and only there. Leave `-f` out, or save, change and push a new file.
      ko: 변경은 파일에만 있습니다. `-f`를 빼고 실행하거나, 새 파일을 저장하고 고친 뒤 push하세요.
