title:
  en: Standby, maintenance and capacity
  ko: standby, maintenance, 용량
intro:
  en: >-
    The resource `queue` prefers node4. It uses the agent Dummy: it counts as running while the file `/run/queue.state`
    exists.
  ko: >-
    `queue` 리소스는 node4를 선호합니다. Dummy 에이전트를 쓰므로 `/run/queue.state` 파일이 있는 동안 실행 중인 것으로
    봅니다.
nodes: [node4]
start: cluster
prepare:
  - on: node4
    run: |
      pcs resource create queue ocf:pacemaker:Dummy state=/run/queue.state op monitor interval=5s
      pcs constraint location queue prefers {node4.hostname}=100
    settle: true
steps:
  - on: node4
    run: |
      pcs node standby {node4.hostname} --wait
      pcs resource status
    shows: Started node[123]
    why:
      en: Standby empties a node, e.g. for a repair. `--wait` returns when the cluster is done.
      ko: standby는 수리 등을 위해 노드를 비웁니다. `--wait`는 클러스터가 일을 마칠 때까지 기다립니다.
    look:
      en: >-
        `queue` has moved to another node.
      ko: >-
        `queue`가 다른 노드로 옮겨 갔습니다.
  - on: node4
    run: |
      pcs node unstandby {node4.hostname} --wait
      pcs resource status
    shows: Started node4
    why:
      en: End the standby.
      ko: standby를 끝냅니다.
    look:
      en: It returns, because it prefers node4. With a stickiness above that score, it would stay.
      ko: node4를 선호하므로 돌아옵니다. stickiness가 이 점수보다 높았다면 그대로 있었을 것입니다.
  - on: node4
    run: |
      pcs node maintenance {node4.hostname} --wait
      rm /run/queue.state
      pcs resource status
    shows: Started node4.*(unmanaged|maintenance)
    why:
      en: >-
        Maintenance leaves the resources on the node, but the cluster stops watching them. Now you can stop one by hand.
      ko: >-
        maintenance에서는 리소스가 노드에 그대로 남지만 클러스터가 감시하지 않습니다. 이제 리소스를 직접 중지할 수
        있습니다.
    look:
      en: The cluster still shows `Started`, and does nothing.
      ko: 클러스터는 여전히 `Started`로 표시하며 아무 일도 하지 않습니다.
  - on: node4
    run: |
      pcs node unmaintenance {node4.hostname} --wait
      ls /run/queue.state
    shows: queue.state
    why:
      en: End the maintenance.
      ko: maintenance를 끝냅니다.
    look:
      en: >-
        The file is back: the cluster has noticed the failure, and restarted the resource.
      ko: 파일이 돌아왔습니다. 클러스터가 실패를 알아채고 리소스를 다시 시작한 것입니다.
  - on: node4
    run: |
      pcs resource utilization queue cpu=8
      pcs node utilization {node4.hostname} cpu=6
      pcs property set placement-strategy=utilization
    settle: true
    why:
      en: >-
        Say what a resource needs and what a node offers; you choose the names and units. The cluster ignores these
        numbers until you set `placement-strategy`.
      ko: >-
        리소스에 필요한 양과 노드가 제공하는 양을 정합니다. 이름과 단위는 자유입니다. `placement-strategy`를 설정하기
        전에는 클러스터가 이 값을 무시합니다.
failure:
  - on: node4
    run: pcs resource status
    shows: Stopped
    why:
      en: After that last step, the resource does not run anywhere, although nothing has failed.
      ko: 마지막 단계 뒤로, 실패한 것이 없는데도 리소스가 어디에서도 실행되지 않습니다.
  - on: node4
    run: crm_simulate --live-check --show-utilization | grep Original
    shows: cpu=6
    why:
      en: >-
        `crm_simulate` shows how the cluster decides.
      ko: >-
        `crm_simulate`는 클러스터가 결정하는 과정을 보여 줍니다.
    look:
      en: >-
        node4 offers too little, and a node without a value offers nothing. Give the nodes their real capacities first.
      ko: node4는 용량이 모자라고, 값이 없는 노드는 용량이 0입니다. 먼저 노드에 실제 용량을 지정하세요.
