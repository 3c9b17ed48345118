title:
  en: An address that survives its node
  ko: 노드가 죽어도 살아남는 주소
intro:
  en: The cluster gets one resource, the address `{vip.web}`. You move it, and then let its node crash.
  ko: 클러스터에 `{vip.web}` 주소를 리소스로 만듭니다. 이 주소를 옮겨 본 다음 그 노드를 죽여 봅니다.
nodes: [node1, node2, node4]
start: cluster
prepare:
  - on: node4
    run: crm_attribute --type rsc_defaults --name resource-stickiness --update 100
steps:
  - on: node4
    run: |
      pcs resource create mail_ip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} \
        op monitor interval=20s
    settle: true
    why:
      en: >-
        The words after `create` are a name of your choice, the agent, and the agent's options. `op monitor` checks the
        address every 20 seconds. A backslash continues a command on the next line.
      ko: >-
        `create` 뒤에는 원하는 이름, 에이전트, 에이전트의 옵션을 적습니다. `op monitor`는 20초마다 주소를 확인합니다.
        역슬래시는 명령을 다음 줄로 이어 줍니다.
  - on: node4
    run: |
      pcs resource status
      ping -q -c 1 {vip.web}
    shows: Started node1
    why:
      en: See where it runs, and test it.
      ko: 어디에서 실행되는지 보고 시험해 봅니다.
    look:
      en: The cluster has chosen a node, and the ping was `received`.
      ko: 클러스터가 노드를 골랐고, ping 응답도 받았습니다(`received`).
  - on: node4
    run: pcs resource move mail_ip {node2.hostname}
    shows: is running on node 'node2
    why:
      en: Move it, with the full name of the node.
      ko: 노드의 전체 이름을 적어 리소스를 옮깁니다.
    look:
      en: pcs creates a constraint for the move and removes it again, so the resource may still run anywhere.
      ko: pcs는 옮기기 위한 제약 조건을 만들었다가 다시 지우므로, 리소스는 여전히 어느 노드에서나 실행될 수 있습니다.
  - on: node2
    run: systemd-run --quiet --on-active=1 systemctl reboot --force --force
    why:
      en: >-
        Crash that node: `--force` twice resets it without a shutdown. `systemd-run` delays this by a second, so that
        your prompt returns first.
      ko: >-
        그 노드를 죽입니다. `--force`를 두 번 쓰면 종료 절차 없이 리셋됩니다. `systemd-run`은 프롬프트가 먼저 돌아오도록
        이를 1초 늦춥니다.
  - on: node4
    run: |
      true
    printed: false
    settle: true
    until: stonith_admin --history {node2.hostname} | grep successful && crm_mon -1 --include=none,nodes | grep 'Online.*node2'
    why:
      en: Wait for the fencing, and for the node's return.
      ko: 펜싱이 끝나고 노드가 돌아오기를 기다립니다.
  - on: node4
    run: |
      pcs stonith history
      pcs resource status
    shows: reboot of node2.* successful
    why:
      en: Half a minute later, look from another node. `pcs status` shows when node2 is online again.
      ko: 30초쯤 뒤에 다른 노드에서 확인합니다. node2가 다시 온라인이 되었는지는 `pcs status` 명령으로 볼 수 있습니다.
    look:
      en: The cluster has fenced node2, and only then started the address on another node.
      ko: 클러스터는 node2를 펜싱한 다음에야 다른 노드에서 주소를 시작했습니다.
failure:
  - on: node4
    run: pcs resource create typo_ip ocf:heartbeat:IPaddr2 ip=192.168.9.99 cidr_netmask=24
    settle: true
    why:
      en: pcs accepts this address, although a digit is missing.
      ko: 숫자 하나가 빠진 주소인데도 pcs는 받아들입니다.
  - on: node4
    run: pcs status | grep -E 'typo_ip|Failed'
    shows: findif
    why:
      en: Always check after a change.
      ko: 설정을 바꾼 뒤에는 항상 확인하세요.
    look:
      en: >-
        The resource is `Stopped`, and its start has failed on every node. `findif` is the agent's search for a network
        interface that fits the address. `pcs resource update typo_ip ip=ADDRESS` corrects it, and `pcs resource delete
        typo_ip` removes it.
      ko: >-
        리소스가 `Stopped` 상태이고, 모든 노드에서 시작이 실패했습니다. `findif`는 에이전트가 주소에 맞는 네트워크
        인터페이스를 찾는 과정입니다. `pcs resource update typo_ip ip=주소` 명령으로 고치거나 `pcs resource delete
        typo_ip` 명령으로 지웁니다.
