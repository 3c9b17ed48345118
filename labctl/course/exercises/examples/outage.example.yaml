title:
  en: Measure how long a failover takes
  ko: 페일오버 시간 재기
intro:
  en: The resource `shop_ip` has the address `{vip.nfs}`, and runs on node2. node3 is the client.
  ko: >-
    `shop_ip` 리소스는 `{vip.nfs}` 주소이며 node2에서 실행 중입니다. 클라이언트는 node3입니다.
nodes: [node2, node3]
start: cluster
prepare:
  - on: node3
    run: |
      pcs resource create shop_ip ocf:heartbeat:IPaddr2 ip={vip.nfs} cidr_netmask={prefix.internal} meta resource-stickiness=100
      pcs constraint location shop_ip avoids {node3.hostname} {node4.hostname}
      crm_resource --wait
      pcs resource move shop_ip {node2.hostname}
    settle: true
steps:
  - on: node3
    run: systemd-run --quiet --property=StandardOutput=file:/root/ping.log ping -n -D -O -i 0.5 {vip.nfs}
    until: grep 'bytes from' /root/ping.log
    why:
      en: >-
        Ping the address twice a second, in the background. `-D` starts each line with the time in seconds, and `-O`
        also logs missing answers.
      ko: >-
        백그라운드에서 1초에 두 번 ping을 보냅니다. `-D`는 줄마다 초 단위 시각을 붙이고, `-O`는 응답이 없을 때도
        기록합니다.
  - on: node3
    run: |
      pcs resource status shop_ip
      fence_ipmilan -P -a {bmc.address} -u {node2.bmc_port} -l {bmc.user} -p {bmc.password} -o off
    shows: Powered OFF
    settle: true
    until: grep 'no answer' /root/ping.log && tail -n 1 /root/ping.log | grep 'bytes from' && test "$(pcs status pcsd | grep -c Online)" = 4 && crm_mon -1 --include=none,nodes | grep 'Online.*node2'
    why:
      en: >-
        Find the resource's node, and switch it off through its BMC; the ports are `{node1.bmc_port}` for node1 to
        `{node4.bmc_port}` for node4. The cluster fences the node, which switches it on again. Wait until `pcs status`
        shows it online.
      ko: >-
        리소스가 있는 노드를 확인하고 BMC로 전원을 끕니다. 포트는 node1의 `{node1.bmc_port}`부터 node4의
        `{node4.bmc_port}`까지입니다. 클러스터가 그 노드를 펜싱하면서 전원을 다시 켭니다. `pcs status`에 온라인으로 나올
        때까지 기다리세요.
  - on: node3
    run: grep -C 1 'no answer' /root/ping.log | grep 'bytes from'
    shows: bytes from
    why:
      en: Print the last answer before the gap and the first one after it. Each outage in the log gives such a pair.
      ko: 끊기기 직전의 응답과 그 뒤의 첫 응답을 출력합니다. 로그에 있는 중단마다 이런 두 줄이 나옵니다.
    look:
      en: >-
        Subtract the two times: that is the outage. Multiply it by the failures per year; 99.99 % allows 3153 s a year,
        and 99.999 % allows 315 s.
      ko: >-
        두 시각의 차가 중단 시간입니다. 여기에 연간 장애 횟수를 곱하세요. 99.99 %는 1년에 3153초, 99.999 %는 315초를
        허용합니다.
  - on: node3
    run: corosync-cmapctl runtime.config.totem. | grep -E 'totem.(token|consensus) '
    shows: token .* = \d+
    why:
      en: Much of it is the time in which Corosync waits for the lost node.
      ko: 중단 시간의 상당 부분은 Corosync가 사라진 노드를 기다리는 시간입니다.
    look:
      en: >-
        It is the sum of these two, in milliseconds. The token timeout in effect is the configured one, plus 650 for
        each node beyond two.
      ko: >-
        이 두 값의 합이며 단위는 밀리초입니다. 실제 적용되는 토큰 제한 시간은 설정값에, 두 개를 넘는 노드마다 650을 더한
        값입니다.
  - on: node3
    run: pcs cluster config update totem token=2000
    shows: reloaded
    why:
      en: Shorten it on all nodes; the consensus timeout follows. Then measure again.
      ko: 모든 노드에서 이 값을 줄입니다. consensus 제한 시간도 따라서 줄어듭니다. 그런 다음 다시 재 보세요.
failure:
  - on: node2
    run: systemctl stop {unit.pcsd}
    printed: false
    why:
      en: The node's pcsd has not started yet.
      ko: 노드의 pcsd가 아직 시작되지 않았습니다.
  - on: node3
    run: pcs cluster config update totem token=1500
    fails: true
    shows: Unable to connect to node2
    why:
      en: The same change fails if you make it too soon after the power loss.
      ko: 전원이 나간 직후에 같은 변경을 하면 실패합니다.
  - on: node3
    run: pcs status pcsd
    fails: true
    shows: 'node2.example.com: Offline'
    why:
      en: pcs must send the file to pcsd on every node.
      ko: pcs는 모든 노드의 pcsd에 파일을 보내야 합니다.
    look:
      en: Wait until all are `Online`, and repeat the command. Otherwise the nodes may keep different files.
      ko: 모두 `Online`이 될 때까지 기다렸다가 명령을 다시 실행하세요. 그러지 않으면 노드마다 파일이 달라질 수 있습니다.
