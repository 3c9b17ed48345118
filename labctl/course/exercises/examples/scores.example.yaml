title:
  en: Calculate where a resource runs
  ko: 리소스가 실행될 노드 계산하기
intro:
  en: >-
    For each resource, the cluster adds up the scores of every node, and chooses the highest sum. The resources here are
    `front` and `back`.
  ko: >-
    클러스터는 리소스마다 각 노드의 점수를 더해 합이 가장 높은 노드를 고릅니다. 여기서 리소스는 `front`와 `back`입니다.
nodes: [node3]
start: cluster
prepare:
  - on: node3
    run: |
      pcs resource create front ocf:pacemaker:Dummy
      pcs resource create back ocf:pacemaker:Dummy
      pcs resource defaults update resource-stickiness=0
    settle: true
steps:
  - on: node3
    run: |
      pcs constraint location front prefers {node3.hostname}=200 {node4.hostname}=50
      pcs constraint location back prefers {node4.hostname}=300
    settle: true
    why:
      en: Give each resource its scores.
      ko: 각 리소스에 점수를 줍니다.
  - on: node3
    run: crm_simulate --live-check --show-scores | grep -E '(front|back) allocation score on node[34]'
    shows: 'front allocation score on node3.example.com: 200'
    why:
      en: Ask the cluster for its sums. `crm_simulate` changes nothing.
      ko: 클러스터에 합계를 물어봅니다. `crm_simulate`는 아무것도 바꾸지 않습니다.
    look:
      en: >-
        `front` runs on node3, and `back` on node4.
      ko: >-
        `front`는 node3에서, `back`은 node4에서 실행됩니다.
  - on: node3
    run: pcs constraint colocation add back with front
    settle: true
    why:
      en: Now `back` must run with `front`. Without `score=`, a colocation has the score `INFINITY`.
      ko: 이제 `back`이 `front`와 함께 실행되어야 합니다. `score=`를 적지 않은 colocation의 점수는 `INFINITY`입니다.
  - on: node3
    run: crm_simulate --live-check --show-scores | grep -E '(front|back) allocation score on node[34]'
    shows: 'front allocation score on node4.example.com: 350'
    why:
      en: >-
        `front` is placed first, but the scores of `back` count for it, too.
      ko: >-
        `front`가 먼저 배치되지만 `back`의 점수도 함께 계산됩니다.
    look:
      en: >-
        node4 wins with 50 + 300. With `score=10000`, a hundredth of `INFINITY`, only 3 of the 300 would count: `front`
        would stay on node3, and `back` would get 10000 there.
      ko: >-
        node4가 50 + 300으로 이깁니다. `INFINITY`의 100분의 1인 `score=10000`이었다면 300 중 3만 더해집니다. 그러면
        `front`는 node3에 남고, `back`은 그 노드에서 10000점을 받습니다.
  - on: node3
    run: pcs resource defaults update resource-stickiness=100
    why:
      en: Stickiness is a score for the node on which a resource already runs. This sets it for all resources.
      ko: stickiness는 리소스가 이미 실행 중인 노드에 주는 점수입니다. 이 명령은 모든 리소스에 적용됩니다.
failure:
  - on: node3
    run: |
      pcs node standby {node4.hostname}
      crm_resource --wait
      pcs node unstandby {node4.hostname}
      crm_resource --wait
      pcs resource status
    shows: front.*Started node3
    why:
      en: >-
        node4 is serviced, and returns; `crm_resource --wait` waits until the cluster has nothing left to do. You expect
        the resources to return, too, but they do not.
      ko: >-
        node4를 정비하고 다시 투입합니다. `crm_resource --wait`는 클러스터가 할 일을 모두 마칠 때까지 기다립니다.
        리소스도 돌아올 것 같지만 그렇지 않습니다.
  - on: node3
    run: crm_simulate --live-check --show-scores | grep 'front allocation score on node[34]'
    shows: 'node3.example.com: 400'
    why:
      en: The sums explain it.
      ko: 합계를 보면 이유를 알 수 있습니다.
    look:
      en: >-
        node3 has 200, plus the stickiness of both resources: 400 against 350. This is often wanted, because every move
        interrupts the service.
      ko: >-
        node3은 200에 두 리소스의 stickiness가 더해져 400이고, node4는 350입니다. 옮길 때마다 서비스가 끊기므로 일부러
        이렇게 설정하는 경우가 많습니다.
