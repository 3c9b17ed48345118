title:
  en: Open a service in the firewall
  ko: 방화벽에서 서비스 허용하기
intro:
  en: >-
    node2 will accept web requests. firewalld keeps two configurations: the running one, and the permanent one, which it
    loads at boot and on a reload.
  ko: >-
    node2가 웹 요청을 받을 수 있게 합니다. firewalld에는 설정이 두 가지 있습니다. 실행 중인 설정과, 부팅하거나 다시
    불러올 때 읽는 영구 설정입니다.
nodes: [node2]
start: nodes
steps:
  - on: node2
    run: |
      systemctl enable --now {unit.firewalld}
      firewall-cmd --get-default-zone
    shows: ^public$
    why:
      en: >-
        Start the firewall, now and at every boot. It blocks nearly everything at first, so in production, allow a
        running cluster's service before the start, with `firewall-offline-cmd --add-service=NAME`.
      ko: >-
        방화벽을 지금 시작하고, 부팅할 때마다 시작되게 합니다. 처음에는 거의 모든 것을 차단하므로, 운영 중인
        클러스터에서는 시작하기 전에 `firewall-offline-cmd --add-service=이름` 명령으로 서비스를 먼저 허용하세요.
    look:
      en: >-
        A zone is a set of rules. Commands without `--zone` change the default zone. Every interface is in that zone
        unless you move it.
      ko: >-
        영역(zone)은 규칙의 묶음입니다. `--zone`이 없는 명령은 기본 영역을 바꿉니다. 따로 옮기지 않는 한 모든
        인터페이스는 이 영역에 속합니다.
  - on: node2
    run: firewall-cmd --info-service=http
    shows: 80/tcp
    why:
      en: A service is a name for a list of ports. `firewall-cmd --get-services` lists all names.
      ko: 서비스는 포트 목록에 붙인 이름입니다. 모든 이름은 `firewall-cmd --get-services` 명령으로 볼 수 있습니다.
    look:
      en: This one has a single port; the service of a cluster has about ten.
      ko: 이 서비스는 포트가 하나지만 클러스터용 서비스는 열 개쯤 됩니다.
  - on: node2
    run: |
      firewall-cmd --permanent --add-service=http
      firewall-cmd --reload
      firewall-cmd --list-services
    shows: http ssh
    why:
      en: Add the service to the permanent configuration, load that, and list what is allowed now.
      ko: 서비스를 영구 설정에 추가하고, 설정을 다시 불러온 뒤, 지금 허용된 서비스를 확인합니다.
    look:
      en: >-
        `http` is in the list, and `ssh` still is. Other ports stay closed. `firewall-cmd --list-all` also shows the
        zone's interfaces and any single ports, which `--remove-port=8080/tcp` would close.
      ko: >-
        목록에 `http`가 있고 `ssh`도 그대로입니다. 다른 포트는 닫혀 있습니다. `firewall-cmd --list-all` 명령은 영역의
        인터페이스와 개별 포트도 보여 줍니다. 개별 포트는 `--remove-port=8080/tcp`로 닫습니다.
failure:
  - on: node2
    run: |
      firewall-cmd --add-service=https
      firewall-cmd --list-services
    shows: https
    why:
      en: Without `--permanent`, a change works at once, and seems complete.
      ko: >-
        `--permanent` 없이 바꾸면 바로 적용되어 다 된 것처럼 보입니다.
  - on: node2
    run: firewall-cmd --permanent --list-services
    shows: http ssh
    why:
      en: Compare with the permanent configuration.
      ko: 영구 설정과 비교해 봅니다.
    look:
      en: >-
        `https` is missing, so the next reboot would close it. `firewall-cmd --runtime-to-permanent` saves the running
        configuration.
      ko: >-
        `https`가 없으므로 다음 재부팅 때 닫힙니다. `firewall-cmd --runtime-to-permanent` 명령은 실행 중인 설정을
        저장합니다.
