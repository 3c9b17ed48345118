title:
  en: A fence device for one node
  ko: 노드 하나의 펜스 장치
intro:
  en: >-
    A fence device is a resource that tells the cluster how to switch a node off. This example creates `bmc2` for node2.
    A real cluster needs one for every node.
  ko: >-
    펜스 장치는 노드의 전원을 끄는 방법을 클러스터에 알려 주는 리소스입니다. 이 예제에서는 node2용 `bmc2`를 만듭니다.
    실제 클러스터에는 노드마다 하나씩 필요합니다.
nodes: [node4]
start: cluster
prepare:
  - on: node4
    run: |
      cibadmin --replace --scope fencing-topology --xml-text '<fencing-topology/>'
      cibadmin --replace --scope constraints --xml-text '<constraints/>'
      cibadmin --replace --scope resources --xml-text '<resources/>'
      crm_attribute --name stonith-enabled --update false
    settle: true
steps:
  - on: node4
    run: fence_ipmilan -P -a {bmc.address} -u {node2.bmc_port} -l {bmc.user} -p {bmc.password} -o status
    shows: 'Status: ON'
    why:
      en: >-
        Try the agent by hand first. `-P` selects IPMI 2.0; then come the BMC's address, port, user and password. `-o
        status` changes nothing.
      ko: >-
        먼저 에이전트를 직접 실행해 봅니다. `-P`는 IPMI 2.0을 뜻하고, 그 뒤는 BMC의 주소, 포트, 사용자, 암호입니다. `-o
        status`는 아무것도 바꾸지 않습니다.
    look:
      en: The BMC answers, so the values are right. Python's warning about the agent is harmless.
      ko: BMC가 응답하므로 값이 맞습니다. 에이전트에 대한 Python의 경고는 무시해도 됩니다.
  - on: node4
    run: |
      pcs stonith create bmc2 fence_ipmilan ip={bmc.address} ipport={node2.bmc_port} lanplus=1 \
        username={bmc.user} password={bmc.password} power_wait=0 pcmk_host_list={node2.hostname}
    why:
      en: >-
        Create the device with the same values. `pcmk_host_list` is the full name of the node that it switches, and
        `power_wait=0` saves a pause that the lab's BMCs do not need. `pcs stonith describe fence_ipmilan` explains all
        options.
      ko: >-
        같은 값으로 장치를 만듭니다. `pcmk_host_list`는 이 장치가 끄는 노드의 전체 이름이고, `power_wait=0`은 랩의
        BMC에는 필요 없는 대기 시간을 없앱니다. 모든 옵션의 설명은 `pcs stonith describe fence_ipmilan` 명령으로 볼 수
        있습니다.
  - on: node4
    run: |
      pcs constraint location bmc2 avoids {node2.hostname}
      pcs property set stonith-enabled=true
    settle: true
    why:
      en: >-
        The node that runs a device tests it regularly. That should not be the node that it fences, so keep it off
        node2. Then enable fencing.
      ko: >-
        장치를 실행하는 노드가 그 장치를 주기적으로 시험합니다. 펜싱 대상 노드가 이 일을 맡으면 안 되므로 node2에서는
        실행되지 않게 합니다. 그다음 펜싱을 켭니다.
  - on: node4
    run: pcs stonith status
    shows: bmc2.*Started
    why:
      en: Check the device.
      ko: 장치를 확인합니다.
    look:
      en: >-
        `Started` means that the BMC answers. Only a real test proves that it switches the right node: `pcs stonith
        fence {node2.hostname}`.
      ko: >-
        `Started`는 BMC가 응답한다는 뜻입니다. 맞는 노드를 끄는지는 `pcs stonith fence {node2.hostname}` 명령으로 실제로
        시험해야만 알 수 있습니다.
failure:
  - on: node4
    run: pcs stonith update bmc2 password=secret
    settle: true
    timeout: 240
    why:
      en: Give the device a wrong password.
      ko: 장치에 틀린 암호를 지정해 봅니다.
  - on: node4
    run: pcs status | grep -E 'bmc2|Failed'
    shows: bmc2.*Stopped
    why:
      en: The device stops, and the cluster can no longer fence node2.
      ko: 장치가 중지되고, 클러스터는 더 이상 node2를 펜싱할 수 없습니다.
  - on: node4
    run: pcs stonith config bmc2
    shows: password=secret
    why:
      en: Compare its options with those that worked by hand.
      ko: 장치의 옵션을 직접 실행했을 때 성공한 값과 비교합니다.
  - on: node4
    run: |
      pcs stonith update bmc2 password={bmc.password}
      pcs stonith cleanup bmc2
    settle: true
    why:
      en: Correct the option, and clear the failures, so that the cluster tries again.
      ko: 옵션을 고치고, 클러스터가 다시 시도하도록 실패 기록을 지웁니다.
