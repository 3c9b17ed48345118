title:
  en: Leave a node after a failure, or without a network
  ko: 실패하거나 네트워크가 끊기면 노드 떠나기
intro:
  en: >-
    The resource `worker` prefers node3. It uses the agent Dummy: it counts as running while the file
    `/run/Dummy-worker.state` exists. Dummy names the file after the resource, unless its option `state` gives another
    path.
  ko: >-
    `worker` 리소스는 node3을 선호합니다. Dummy 에이전트를 쓰므로 `/run/Dummy-worker.state` 파일이 있는 동안 실행 중인
    것으로 봅니다. `state` 옵션으로 다른 경로를 정하지 않으면 Dummy는 리소스 이름을 따서 파일 이름을 정합니다.
nodes: [node3]
start: cluster
prepare:
  - on: node3
    run: |
      pcs resource create worker ocf:pacemaker:Dummy op monitor interval=3s
      pcs constraint location worker prefers {node3.hostname}=100
    settle: true
steps:
  - on: node3
    run: pcs resource meta worker migration-threshold=1 failure-timeout=1h
    settle: true
    why:
      en: >-
        Meta attributes tell the cluster how to treat one resource. This one leaves a node at its first failure there,
        and the failure is forgotten after an hour. Times are written as `90s`, `15min` or `1h`.
      ko: >-
        메타 속성은 리소스 하나를 어떻게 다룰지 클러스터에 알려 줍니다. 이 리소스는 한 번만 실패해도 그 노드를 떠나고,
        실패는 한 시간 뒤에 잊힙니다. 시간은 `90s`, `15min`, `1h`처럼 적습니다.
  - on: node3
    run: rm /run/Dummy-worker.state
    until: crm_resource --resource worker --locate --quiet | grep 'node[124]'
    why:
      en: Make it fail, and wait a few seconds for the next monitor operation.
      ko: 리소스를 실패시키고 다음 monitor 동작까지 몇 초 기다립니다.
  - on: node3
    run: |
      pcs resource failcount show worker
      pcs status resources
      pcs resource cleanup worker
    shows: 'node3.example.com: 1'
    settle: true
    why:
      en: Look at the count and at the resource, and then clear the failure.
      ko: 실패 횟수와 리소스를 확인한 뒤 실패 기록을 지웁니다.
    look:
      en: The count has reached the threshold, so `worker` has moved. After the cleanup, it returns to node3.
      ko: 실패 횟수가 한계에 이르러 `worker`가 옮겨 갔습니다. cleanup 뒤에는 node3으로 돌아옵니다.
  - on: node3
    run: |
      pcs resource create uplink ocf:pacemaker:ping host_list={node1.storage} dampen=2s attempts=1 timeout=1 \
        op monitor interval=4s timeout=60s clone
    until: test "$(cibadmin --query --scope status | grep -c 'name="pingd"')" = 4
    why:
      en: >-
        A clone runs on every node; `pcs resource clone NAME` makes one of an existing resource. This one pings a host
        every 4 seconds. `attempts` and `timeout` limit each test, and `dampen` delays the result, so that all nodes
        report together. The `timeout` after `op monitor` is another one: the cluster's limit for the whole operation.
      ko: >-
        클론은 모든 노드에서 실행됩니다. 기존 리소스는 `pcs resource clone 이름` 명령으로 클론으로 만듭니다. 이 클론은
        4초마다 호스트에 ping을 보냅니다. `attempts`와 `timeout`은 각 시험의 길이를 제한하고, `dampen`은 모든 노드가
        함께 보고하도록 결과 반영을 늦춥니다. `op monitor` 뒤의 `timeout`은 이와 달리 동작 전체에 대한 클러스터의 제한
        시간입니다.
  - on: node3
    run: crm_mon -1 --include=none,attributes
    shows: 'pingd\s+: 1'
    why:
      en: Each node stores the number of hosts that answer in its attribute `pingd`.
      ko: 각 노드는 응답한 호스트의 수를 `pingd` 속성에 저장합니다.
  - on: node3
    run: pcs constraint location worker rule score=-INFINITY not_defined pingd or pingd lt 1
    settle: true
    why:
      en: >-
        The attribute does nothing by itself. This rule forbids every node that has no result, or one less than 1. pcs
        0.12 prefers the condition as one argument, `'not_defined pingd or pingd lt 1'`.
      ko: >-
        속성만으로는 아무 일도 일어나지 않습니다. 이 규칙은 결과가 없거나 1보다 작은 노드를 모두 금지합니다. pcs
        0.12에서는 조건을 `'not_defined pingd or pingd lt 1'`처럼 따옴표로 묶는 것을 권장합니다.
failure:
  - on: node3
    run: pcs resource update uplink host_list=192.168.100.99
    until: test "$(cibadmin --query --scope status | grep -c 'name="pingd" value="0"')" = 4
    settle: true
    why:
      en: Ping an address that does not answer.
      ko: 응답하지 않는 주소로 ping을 보내 봅니다.
  - on: node3
    run: pcs status --full | grep -E 'worker|pingd'
    shows: worker.*Stopped
    why:
      en: The service stops everywhere, without a failed action.
      ko: 실패한 동작이 없는데도 서비스가 모든 노드에서 중지됩니다.
    look:
      en: >-
        `pingd` is 0 on every node, so the rule forbids them all. Test a host with `ping` before you depend on it.
      ko: >-
        모든 노드에서 `pingd`가 0이므로 규칙이 모든 노드를 금지합니다. 호스트를 쓰기 전에 `ping` 명령으로 먼저
        시험하세요.
