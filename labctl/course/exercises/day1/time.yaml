id: day1/time
place: 40
title:
  en: One clock for all nodes
  ko: 모든 노드의 시간 맞추기
minutes: 10
aim:
  en: >-
    You can compare the logs of several nodes only if their clocks agree. Certificates and tokens also expire by the
    clock. A closed network needs a time server inside it; in this lab that is `{node4.hostname}`, which is already
    set up.
  ko: >-
    여러 노드의 로그를 비교하려면 시계가 맞아야 합니다. 인증서와 토큰도 시계에 따라 만료됩니다. 폐쇄망에는 내부 시간
    서버가 필요하며, 이 랩에서는 이미 설정된 `{node4.hostname}`이 그 역할을 합니다.
tasks:
  - en: >-
      Configure chrony on node1, node2 and node3 to get the time from `{node4.hostname}` only. Remove every other
      `server` and `pool` from the configuration.
    ko: >-
      node1, node2, node3이 chrony로 `{node4.hostname}`에서만 시간을 받게 하세요. 다른 `server`나 `pool`은 설정에서
      모두 지우세요.
  - en: >-
      On these nodes, run chronyd with the new configuration, make it start at boot, and wait until it is synchronised
      to `{node4.hostname}`.
    ko: >-
      세 노드에서 chronyd를 새 설정으로 실행하고 부팅할 때도 시작되게 하세요. 그런 다음 `{node4.hostname}`에 동기화될
      때까지 기다리세요.
    builds_on: [1]
hints:
  - en: >-
      The configuration file is `{path.chrony_conf}`. Remove the pool in it: its servers are on the internet, which a
      closed network cannot reach.
    ko: >-
      설정 파일은 `{path.chrony_conf}`입니다. 거기에 있는 pool은 지우세요. 폐쇄망에서 접속할 수 없는 인터넷
      서버입니다.
    tasks: [1]
  - en: "One line is enough: `server {node4.hostname} iburst`. Then restart the service `{unit.chrony}`."
    ko: "`server {node4.hostname} iburst` 한 줄이면 충분합니다. 그런 다음 `{unit.chrony}` 서비스를 다시 시작하세요."
    tasks: [1, 2]
  - en: "`chronyc sources` marks the source in use with `^*`. This takes a few seconds."
    ko: "`chronyc sources` 명령의 출력에서 사용 중인 소스에 `^*`가 표시됩니다. 표시될 때까지 몇 초 걸립니다."
    tasks: [2]
notes:
  - mode: container
    text:
      en: >-
        Containers share the clock of the host, so chronyd only measures the time here and never sets it (`chronyd
        -x`). Sources and synchronisation work as on a real machine.
      ko: >-
        컨테이너는 호스트의 시계를 함께 쓰므로 여기서 chronyd는 측정만 하고 시계를 바꾸지 않습니다(`chronyd -x`).
        소스와 동기화 상태는 실제와 같습니다.
nodes: [node1, node2, node3, node4]
start: nodes
prepare:
  - on: node4
    run: |
      # A lab's file may name another node as its time server.
      grep -q ^allow {path.chrony_conf} || {
        printf 'local stratum 8\nallow {subnet.internal}\n' >>{path.chrony_conf}
        systemctl restart {unit.chrony}
      }
  - on: [node1, node2, node3]
    run: |
      printf '%s\n' 'pool 2.pool.ntp.org iburst' 'driftfile /var/lib/chrony/drift' 'makestep 1.0 3' \
        "confdir "{path.chrony_dropins} >{path.chrony_conf}
      # Debian's own file reads this folder, too, and the README in it says so. CentOS has none like it.
      [ ! -d /etc/chrony/sources.d ] || echo sourcedir /etc/chrony/sources.d >>{path.chrony_conf}
      systemctl restart {unit.chrony}
solution:
  - on: [node1, node2, node3]
    run: |
      cat <<EOF >{path.chrony_conf}
      server {node4.hostname} iburst minpoll 2 maxpoll 6
      driftfile /var/lib/chrony/drift
      makestep 1.0 3
      EOF
    why:
      en: >-
        Replaces the pool with the lab's own server. `iburst` sends the first four requests quickly, so chronyd
        synchronises faster.
      ko: pool 대신 랩의 서버를 지정합니다. `iburst`는 처음 요청 네 번을 연달아 보내므로 더 빨리 동기화됩니다.
  - on: [node1, node2, node3]
    run: systemctl enable {unit.chrony} && systemctl restart {unit.chrony}
    why:
      en: chronyd reads its configuration only when it starts. `enable` makes it start at boot, too.
      ko: chronyd는 시작할 때만 설정을 읽습니다. enable하면 부팅할 때도 시작됩니다.
checks:
  - id: configured
    type: command
    task: 1
    on: [node1, node2, node3]
    script: scripts/time-check-configuration.sh
    point:
      en: The configuration of chrony has node4 as its only source
      ko: chrony 설정의 소스가 node4뿐입니다
    look: "labctl exec {node} -- cat {path.chrony_conf}"
  - id: daemon
    type: unit
    task: 2
    units: [chrony]
    active: true
    enabled: true
    point:
      en: chronyd is running and starts at boot
      ko: chronyd가 실행 중이고 부팅 시 시작됩니다
    look: "labctl exec {node} -- systemctl status {unit.chrony}"
  - id: source
    type: time
    task: 2
    server: node4
    on: [node1, node2, node3]
    point:
      en: chronyd is synchronised to node4
      ko: chronyd가 node4에 동기화되어 있습니다
    look: "labctl exec {node} -- chronyc sources"
  - id: alone
    type: command
    task: 2
    on: [node1, node2, node3]
    script: scripts/time-check-sources.sh
    requires: [source]
    point:
      en: chronyd has no other source
      ko: chronyd에 다른 소스가 없습니다
    look: "labctl exec {node} -- chronyc -N sources -a"
  - id: restart
    type: again
    task: 2
    on: [node1, node2, node3]
    run: systemctl restart {unit.chrony}
    # Without iburst chronyd needs minutes for its first samples, so only its sources are judged.
    checks: [daemon, alone]
    undo: chronyc burst 4/4
    point:
      en: The time source is still the same after a restart of chronyd
      ko: chronyd를 재시작해도 시간 소스가 그대로입니다
    look: "labctl exec {node} -- cat {path.chrony_conf}"
  - type: intact
    requires: [daemon]
    look: labctl validate
at_start: [configured, source]
also_right:
  - why:
      en: Only the pool line was removed, and the server is given by its address in a separate file.
      ko: pool 줄만 지우고, 서버는 별도의 파일에 주소로 적었습니다.
    steps:
      - on: [node1, node2, node3]
        run: |
          sed -i '/^pool/d' {path.chrony_conf}
          echo 'server {node4.internal} iburst minpoll 2' >{path.chrony_dropins}/lab.conf
          systemctl restart {unit.chrony}
  - why:
      en: There is no `iburst`. chronyd was asked once by hand to send its first requests quickly.
      ko: "`iburst`를 쓰지 않고, 처음 요청을 빨리 보내라고 chronyd에 한 번 직접 지시했습니다."
    proofs: true
    steps:
      - on: [node1, node2, node3]
        run: |
          printf '%s\n' 'server {node4.hostname}' 'makestep 1.0 3' >{path.chrony_conf}
          systemctl restart {unit.chrony}
          until [ "$(chronyc -c activity | cut -d, -f5)" = 0 ] && chronyc burst 4/4; do sleep 0.5; done
  - why:
      en: Only the name in the pool line was changed, so the pool consists of node4.
      ko: pool 줄에서 이름만 바꿔서 pool에 node4만 들어 있습니다.
    proofs: true
    steps:
      - on: [node1, node2, node3]
        run: |
          sed -i s/2.pool.ntp.org/{node4.hostname}/ {path.chrony_conf}
          systemctl restart {unit.chrony}
near_miss:
  - why:
      en: The server name was copied from the slides, but no machine in this lab has that name.
      ko: 슬라이드의 서버 이름을 그대로 썼지만, 이 랩에는 그런 이름의 서버가 없습니다.
    after: solution
    steps:
      - on: [node1, node2, node3]
        run: |
          sed -i 's/^server .*/server ntp.internal.example.com iburst/' {path.chrony_conf}
          systemctl restart {unit.chrony}
    fails: source
    says: chronyd has no source node4.example.com
  - why:
      en: The running chronyd uses the right source, but the configuration file still has the pool.
      ko: 실행 중인 chronyd에는 맞는 소스가 있지만, 설정 파일에는 아직 pool이 있습니다.
    after: solution
    steps:
      - on: [node1, node2, node3]
        run: |
          printf 'server {node4.hostname} iburst\nmakestep 1.0 3\n' >{path.chrony_conf}
          systemctl restart {unit.chrony}
          printf 'pool 2.pool.ntp.org iburst\nmakestep 1.0 3\n' >{path.chrony_conf}
    fails: configured
    says: pool 2.pool.ntp.org iburst
debrief:
  remember:
    en: >-
      `chronyc sources` marks the source in use with `^*`. A server can be configured and still not answer.
    ko: >-
      `chronyc sources` 명령의 출력에서 `^*` 표시가 있는 줄이 실제로 사용하는 소스입니다. 설정에 있는 서버가
      응답한다는 보장은 없습니다.
  question:
    en: The clocks of all nodes agree, but are ten minutes fast. Does it matter?
    ko: 모든 노드의 시계가 똑같이 10분 빠르다면 문제가 될까요?
  answer:
    en: >-
      Not much for the cluster itself. But it matters for everything that is compared with the outside world:
      certificates, logs of other machines, rules with dates.
    ko: >-
      클러스터 자체에는 거의 문제가 없습니다. 하지만 인증서, 다른 서버의 로그, 날짜가 들어간 규칙처럼 외부와
      비교하는 것에는 문제가 됩니다.
slide: PACEMAKER + NTP (페이스메이커 + NTP)
links:
  - https://chrony-project.org/doc/4.3/chrony.conf.html
