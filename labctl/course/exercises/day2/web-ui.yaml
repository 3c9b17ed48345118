id: day2/web-ui
place: 170
title:
  en: Use pcsd over HTTPS
  ko: HTTPS로 pcsd에 접속하기
minutes: 15
aim:
  en: >-
    The pcs command, the web interface and your own programs all use the same daemon: pcsd, at TCP port 2224, over
    HTTPS. A user of the group `haclient` signs in and gets a token. With this token, any member of the cluster
    reports the state of the cluster.
  ko: >-
    pcs 명령, 웹 화면, 직접 만든 프로그램은 모두 같은 데몬인 pcsd(TCP 2224 포트, HTTPS)와 통신합니다. `haclient`
    그룹의 사용자로 로그인하면 토큰을 받고, 그 토큰으로 어느 구성원에서든 클러스터의 상태를 조회할 수 있습니다.
tasks:
  - en: >-
      From node4, sign in to pcsd on node1 as `hacluster` (password `{password.hacluster}`). Send `username` and
      `password` in a POST request to `/remote/auth`; the response is a token. Save it on node4 as `/root/pcsd.token`,
      readable only by root.
    ko: >-
      node4에서 node1의 pcsd에 `hacluster`(암호 `{password.hacluster}`)로 로그인하세요. `/remote/auth`에 `username`과
      `password`를 POST로 보내면 토큰을 돌려줍니다. 토큰을 node4의 `/root/pcsd.token`에 저장하고 root만 읽을 수 있게
      하세요.
  - en: >-
      Request `/remote/status?version=2` from node1, with the token in a cookie named `token`. Save the response
      (JSON) on node4 as `/root/cluster.json`. It must contain the current nodes and resources of the cluster.
    ko: >-
      토큰을 `token`이라는 이름의 쿠키로 보내 node1에서 `/remote/status?version=2`를 요청하세요. 응답(JSON)을 node4의
      `/root/cluster.json`에 저장하세요. 클러스터의 현재 노드와 리소스가 들어 있어야 합니다.
    builds_on: [1]
hints:
  - en: The address is `https://{node1.hostname}:2224/`. `curl --insecure` accepts the self-signed certificate.
    ko: 주소는 `https://{node1.hostname}:2224/` 입니다. `curl --insecure` 명령은 자체 서명 인증서를 허용합니다.
    tasks: [1]
  - en: >-
      `curl --data-urlencode username=hacluster --data-urlencode password=…` sends a POST request. An empty response
      means that pcsd refused the password.
    ko: >-
      `curl --data-urlencode username=hacluster --data-urlencode password=…` 명령은
      POST 요청을 보냅니다. 응답이 비어 있으면 암호가 거부된 것입니다.
    tasks: [1]
  - en: >-
      `curl --cookie token="$(cat /root/pcsd.token)" … --output /root/cluster.json`. After `umask 077`, new files
      are readable only by you.
    ko: >-
      `curl --cookie token="$(cat /root/pcsd.token)" … --output /root/cluster.json`
      명령을 씁니다. 먼저 `umask 077` 명령을 실행하면 새 파일을 자신만 읽을 수 있습니다.
    tasks: [2]
notes:
  - text:
      en: >-
        `labctl status` shows at which port of `127.0.0.1` the same pcsd answers on the machine that runs the lab. You
        can open it there with `https://` in a browser, accept the self-signed certificate and sign in.
      ko: >-
        `labctl status` 명령을 실행하면 랩을 실행하는 컴퓨터에서 같은 pcsd가 `127.0.0.1`의 어느 포트로 응답하는지
        나옵니다. 그 컴퓨터의 브라우저에서 `https://`로 열고 자체 서명 인증서를 허용하면 로그인할 수 있습니다.
  - text:
      en: >-
        Does the pcs package of this lab contain the web interface? {value.pcs_web_ui}. Without it, pcsd answers
        only pcs and other programs.
      ko: 이 랩의 pcs 패키지에 웹 화면이 있나요? {value.pcs_web_ui}. 없으면 pcsd는 pcs와 다른 프로그램에만 응답합니다.
nodes: [node1, node4]
start: cluster
solution:
  - on: node4
    run: |
      umask 077
      curl --silent --show-error --fail --insecure --data-urlencode username=hacluster --data-urlencode password={password.hacluster} \
        --output /root/pcsd.token https://{node1.hostname}:2224/remote/auth
    why:
      en: Sends the password once. From then on the token replaces it, so only root may read the file.
      ko: 암호는 한 번만 보냅니다. 그다음부터는 토큰이 암호를 대신하므로 root만 읽을 수 있게 저장합니다.
  - on: node4
    run: |
      curl --silent --show-error --fail --insecure --cookie token="$(cat /root/pcsd.token)" \
        --output /root/cluster.json "https://{node1.hostname}:2224/remote/status?version=2&skip_auth_check=1"
      python3 -m json.tool /root/cluster.json | grep -A 5 -E '"(cluster_name|username|pacemaker_online)"'
    why:
      en: >-
        The response contains the user who asked, the nodes that are online, and the resources. The web interface uses
        responses like this one. With `skip_auth_check`, node1 does not contact the other members' pcsd first, which
        saves time.
      ko: >-
        요청한 사용자, online인 노드, 리소스 목록이 들어 있습니다. 웹 화면도 이런 응답을 씁니다. `skip_auth_check`를
        쓰면 node1이 다른 구성원의 pcsd를 먼저 확인하지 않으므로 더 빠릅니다.
checks:
  - id: token
    type: command
    task: 1
    on: node4
    run: |
      file=/root/pcsd.token
      test -e $file || problem "$file does not exist" "$file 파일이 없습니다"
      read -r owner mode size < <(stat -L -c '%U %a %s' $file)
      [[ $owner = root && $mode = [4-7]00 ]] ||
        problem "$file has the owner $owner and the mode $mode" "$file 파일의 소유자: $owner, 모드: $mode"
      answer=$(curl --silent --insecure --cookie token="$(cat $file)" https://{node1.hostname}:2224/remote/check_auth) ||
        problem "the request to pcsd on node1 failed (curl exited with $?)" "node1의 pcsd에 보낸 요청이 실패했습니다(curl 종료 코드 $?)"
      start=$(head -c 60 $file)
      [[ $answer = *'"success":true'* ]] ||
        problem "pcsd on node1 does not accept the content of $file ($size bytes)${start:+, which begins with: $start}" \
          "node1의 pcsd가 $file 파일의 내용($size바이트)을 받아들이지 않습니다${start:+. 파일의 앞부분: $start}"
    point:
      en: pcsd on node1 accepts the token, and only root can read it
      ko: node1의 pcsd가 토큰을 받아들이고, root만 토큰을 읽을 수 있습니다
    look: labctl exec node4 -- ls -l /root/pcsd.token
  - id: state
    type: command
    task: 2
    on: node4
    script: scripts/web_ui_check_status.py
    point:
      en: The saved answer shows the current nodes and resources of the cluster
      ko: 저장한 응답에 클러스터의 현재 노드와 리소스가 있습니다
    look: labctl exec node4 -- python3 -m json.tool /root/cluster.json
  - type: intact
at_start: [token, state]
also_right:
  - why:
      en: A program instead of curl, and a status request in which pcsd makes all its checks.
      ko: curl 대신 직접 만든 프로그램을 쓰고, pcsd의 확인을 건너뛰지 않았습니다.
    steps:
      - on: node4
        run: |
          cat >/root/ask.py <<'END'
          {include:scripts/web_ui_fetch_status.py}
          END
          python3 /root/ask.py {node1.hostname} {password.hacluster}
near_miss:
  - why:
      en: The password is wrong. pcsd then answers with status 200 and an empty body, so curl reports no error.
      ko: 암호가 틀렸습니다. pcsd는 이때 200과 빈 응답을 보내므로 curl은 오류를 내지 않습니다.
    after: solution
    steps:
      - on: node4
        run: |
          curl --silent --fail --insecure --data-urlencode username=hacluster --data-urlencode password=wrong \
            https://{node1.hostname}:2224/remote/auth >/root/pcsd.token
    fails: token
    says: does not accept the content of /root/pcsd.token
debrief:
  remember:
    en: >-
      Anyone who can sign in at port 2224 of one member can change the whole cluster. Let only administrators
      reach this port.
    ko: >-
      구성원 하나의 2224 포트에 로그인할 수 있으면 클러스터 전체를 바꿀 수 있습니다. 관리자만 이 포트에 접속할 수
      있게 하세요.
  question:
    en: A script signs in with a wrong password, and `curl --fail` reports no error. Why?
    ko: 스크립트가 틀린 암호로 로그인했는데 `curl --fail` 명령이 오류를 내지 않습니다. 왜 그럴까요?
  answer:
    en: >-
      pcsd answers with status 200 and an empty body, and curl checks only the status. Check that the response
      contains a token.
    ko: pcsd가 상태 코드 200과 빈 본문으로 응답하는데 curl은 상태 코드만 봅니다. 응답에 토큰이 있는지 확인해야 합니다.
slide: The web interface of pcsd (GUI 접근, PCSD)
links:
  - https://github.com/ClusterLabs/pcs
  - https://github.com/ClusterLabs/pcs-web-ui
