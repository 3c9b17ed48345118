title:
  en: Location, colocation and order
  ko: 위치, colocation, 순서
intro:
  en: >-
    The cluster has the resources `store` and `app`. `store` should run on node3 if possible, and `app` needs it on the
    same node.
  ko: >-
    클러스터에 `store`와 `app` 리소스가 있습니다. `store`는 가능하면 node3에서 실행되어야 하고, `app`은 같은 노드에
    `store`가 있어야 합니다.
nodes: [node3]
start: cluster
prepare:
  - on: node3
    run: |
      pcs resource create store ocf:pacemaker:Dummy
      pcs resource create app ocf:pacemaker:Dummy
    settle: true
steps:
  - on: node3
    run: pcs constraint location store prefers {node3.hostname}=200 {node1.hostname}=20
    why:
      en: >-
        A location constraint gives nodes a score, and the available node with the highest one wins. So node1 is the
        second choice. `avoids` instead of `prefers` keeps a resource off a node. To win, a score must exceed those that
        `pcs constraint config` already lists, and the resource's stickiness; repeat the command to change it.
      ko: >-
        위치 제약 조건은 노드에 점수를 주며, 사용 가능한 노드 중 점수가 가장 높은 노드가 선택됩니다. 따라서 node1은 두
        번째 후보입니다. `prefers` 대신 `avoids`를 쓰면 그 노드에서는 실행되지 않습니다. 선택되려면 `pcs constraint
        config`에 이미 있는 점수와 리소스의 stickiness보다 높아야 합니다. 점수를 바꾸려면 명령을 다시 실행하세요.
  - on: node3
    run: |
      pcs constraint colocation add app with store
      pcs constraint order store then app
    settle: true
    shows: Mandatory
    why:
      en: >-
        The colocation says where: `app` follows `store`. The order says when: `store` starts first and stops last.
        Neither implies the other.
      ko: >-
        colocation은 장소를 정합니다. `app`이 `store`를 따라갑니다. 순서 제약 조건은 시점을 정합니다. `store`가 먼저
        시작되고 나중에 중지됩니다. 둘은 서로 별개입니다.
  - on: node3
    run: pcs resource status
    shows: app.*Started node3
    why:
      en: Check the result.
      ko: 결과를 확인합니다.
    look:
      en: Both run on node3.
      ko: 둘 다 node3에서 실행됩니다.
  - on: node3
    run: |
      pcs resource restart store
      journalctl -u pacemaker -o cat | grep -E 'Result of (start|stop)' | tail -n 4
    shows: stop operation for app
    why:
      en: Restart `store`, and read the log on its node.
      ko: >-
        `store`를 재시작하고 그 노드의 로그를 읽습니다.
    look:
      en: Because of the order, `app` stops before `store` and starts after it.
      ko: 순서 제약 조건 때문에 `app`은 `store`보다 먼저 중지되고 나중에 시작됩니다.
failure:
  - on: node3
    run: pcs resource ban store {node3.hostname}
    printed: false
    settle: true
    why:
      en: Somebody bans the resource for a repair, and forgets it.
      ko: 누군가 수리를 위해 리소스를 ban한 뒤 잊어버립니다.
  - on: node3
    run: pcs resource status
    shows: store.*Started node1
    why:
      en: Weeks later, both run on node1, although node3 is online.
      ko: 몇 주 뒤, node3이 온라인인데도 둘 다 node1에서 실행되고 있습니다.
  - on: node3
    run: pcs constraint config --full | grep store
    shows: cli-ban-store
    why:
      en: List the constraints with their ids. `grep` keeps the lines about `store`.
      ko: 제약 조건을 id와 함께 나열합니다. `grep`은 `store`에 관한 줄만 남깁니다.
    look:
      en: >-
        A score of `-INFINITY` forbids a node, whatever else is configured. An id that begins with `cli-ban` was left by
        `pcs resource ban`.
      ko: >-
        `-INFINITY` 점수는 다른 설정과 상관없이 그 노드를 금지합니다. `cli-ban`으로 시작하는 id는 `pcs resource ban`
        명령이 남긴 것입니다.
  - on: node3
    run: pcs constraint delete cli-ban-store-on-{node3.hostname}
    why:
      en: Delete that constraint by its id. Both resources then return to node3.
      ko: 그 제약 조건을 id로 삭제합니다. 그러면 두 리소스 모두 node3으로 돌아옵니다.
