title:
  en: A web site as a group of three resources
  ko: 리소스 세 개의 그룹으로 만든 웹 사이트
intro:
  en: >-
    This example publishes a timetable from the disk `sdc` at the address `{vip.nfs}`. node3 is the client. You prepare
    the disk by hand once; from then on, only the cluster mounts it.
  ko: >-
    이 예제는 `sdc` 디스크에 있는 시간표를 `{vip.nfs}` 주소로 제공합니다. 클라이언트는 node3입니다. 디스크는 처음 한 번만
    직접 준비하고, 그 뒤로는 클러스터만 마운트합니다.
nodes: [node1, node2, node3, node4]
start: fresh
steps:
  - on: node2
    run: |
      mkfs.xfs -q {disk.sdc}
      mount {disk.sdc} /mnt
      echo 'Next train: 9:15' >/mnt/index.html
      umount /mnt
    why:
      en: >-
        Before you create any resource, make the file system and the page, on one node only. Do not forget to unmount it,
        and keep it out of `/etc/fstab`, which would mount it at boot.
      ko: >-
        리소스를 만들기 전에 한 노드에서만 파일 시스템과 페이지를 만듭니다. 끝나면 반드시 마운트를 해제하세요.
        `/etc/fstab`에 적으면 부팅할 때 마운트되므로 적지 마세요.
  - on: all
    run: |
      cat >{path.web_dropins}/status-page.conf <<'END'
      <Location /server-status>
          SetHandler server-status
          Require local
      </Location>
      END
      systemctl is-enabled {unit.web}
    fails: true
    shows: disabled
    why:
      en: >-
        The agent monitors the server through a status page. The configuration is not on the shared disk, so every node
        that may run the server needs this file. Debian has the page by default, and a second definition does no harm.
      ko: >-
        에이전트는 상태 페이지로 서버를 감시합니다. 설정은 공유 디스크에 없으므로 서버가 실행될 수 있는 모든 노드에 이
        파일이 필요합니다. Debian에는 이 페이지가 기본으로 있지만 한 번 더 정의해도 문제없습니다.
    look:
      en: "`disabled` is right: the cluster starts the server. If it is enabled, run `systemctl disable --now {unit.web}`."
      ko: >-
        서버는 클러스터가 시작하므로 `disabled`가 맞습니다. enabled라면 `systemctl disable --now {unit.web}` 명령을
        실행하세요.
  - on: node2
    run: |
      pcs resource create trains_fs ocf:heartbeat:Filesystem device={disk.sdc} \
        directory={path.web_root} fstype=xfs --disabled
      pcs resource create trains_ip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} --disabled
      pcs resource create trains_www ocf:heartbeat:apache configfile={path.web_conf} \
        statusurl={value.web_status_url} --disabled
    why:
      en: >-
        Create the three resources. `--disabled` keeps each from starting on some node before it is in the group. Without
        `op monitor`, pcs adds the monitor operation that the agent recommends.
      ko: >-
        리소스 세 개를 만듭니다. `--disabled`는 그룹에 들어가기 전에 아무 노드에서나 시작되는 것을 막습니다. `op monitor`를
        적지 않으면 pcs가 에이전트의 권장 monitor 동작을 추가합니다.
  - on: node2
    run: |
      pcs resource group add trains trains_fs trains_ip trains_www
      pcs resource enable trains_fs trains_ip trains_www
    settle: true
    why:
      en: "Put them into the group `trains`, in the order in which they must start: storage, address, server."
      ko: 스토리지, 주소, 서버의 시작 순서대로 `trains` 그룹에 넣습니다.
  - on: node2
    run: pcs resource status
    shows: trains_www.*Started
    why:
      en: Wait a few seconds, and list the resources.
      ko: 몇 초 기다린 뒤 리소스를 확인합니다.
    look:
      en: All three are `Started` on the same node.
      ko: 셋 모두 같은 노드에서 `Started` 상태입니다.
  - on: node3
    run: curl -sS http://{vip.nfs}/
    shows: Next train
    why:
      en: Request the page as a client does. To test a failover, use `pcs resource move trains`, and request it again.
      ko: 클라이언트처럼 페이지를 요청합니다. 페일오버를 시험하려면 `pcs resource move trains` 명령 뒤에 다시 요청하세요.
failure:
  - on: node2
    run: pcs resource update trains_www configfile=/etc/www/httpd.conf
    settle: true
    why:
      en: Guides for other distributions name other paths. Here, the server gets a configuration file that does not exist.
      ko: 다른 배포판의 안내서는 경로가 다릅니다. 여기서는 존재하지 않는 설정 파일을 서버에 지정해 봅니다.
  - on: node2
    run: pcs status | grep -E 'trains|Failed'
    shows: Failed Resource Actions
    why:
      en: The page is gone. `pcs status` lists the failures below the resources.
      ko: 페이지가 나오지 않습니다. `pcs status` 명령은 리소스 아래에 실패 내역을 보여 줍니다.
    look:
      en: The start of `trains_www` has failed on every node. The reason given is vague, but it names the nodes to look at.
      ko: 모든 노드에서 `trains_www`의 시작이 실패했습니다. 이유는 모호하지만 어느 노드를 봐야 하는지는 알 수 있습니다.
  - on: node2
    run: journalctl --no-pager -o cat -g 'not found' -t 'apache(trains_www)' -n 1
    shows: /etc/www/httpd.conf
    why:
      en: An agent writes its messages to the journal of the node on which it ran, under its type and the resource's name.
      ko: 에이전트는 자신이 실행된 노드의 저널에 에이전트 종류와 리소스 이름으로 메시지를 남깁니다.
    look:
      en: This is the cause.
      ko: 이것이 원인입니다.
  - on: node2
    run: |
      pcs resource update trains_www configfile={path.web_conf}
      pcs resource cleanup trains_www
    settle: true
    until: curl -fs --max-time 2 http://{vip.nfs}/
    why:
      en: Correct the option, and clear the failures. Until then, the cluster does not try these nodes again.
      ko: 옵션을 고치고 실패 기록을 지웁니다. 지우기 전에는 클러스터가 그 노드에서 다시 시도하지 않습니다.
