aim:
  en: >-
    All is well now. But last night a node was switched off, although nobody had touched it and nothing was wrong
    with it.
  ko: 지금은 모두 정상입니다. 그런데 어젯밤 아무도 건드리지 않았고 문제도 없던 노드의 전원이 꺼졌습니다.
hints:
  - en: >-
      `pcs stonith history` shows which node was fenced, and when. To see why, read `journalctl -u pacemaker` on the
      DC before that time.
    ko: "`pcs stonith history` 명령으로 어느 노드가 언제 펜싱되었는지 볼 수 있습니다. 왜 그랬을까요? DC에서 `journalctl -u pacemaker` 명령으로 그 직전의 로그를 보세요."
  - en: >-
      If a resource cannot be stopped, the cluster must fence its node. How long may `shop` take to stop? See `pcs
      resource config shop`.
    ko: >-
      중지할 수 없는 리소스가 있으면 펜싱밖에 방법이 없습니다. `shop`은 중지하는 데 얼마나 걸려도 될까요? `pcs
      resource config shop` 명령을 보세요.
prepare:
  - on: node1
    # Away and back: on the way back shop has to stop, and may not take the time that it needs.
    run: |
      crm_standby --node {node1.hostname} --update on
      crm_resource --wait --timeout={pace.operation}
      there=$(crm_resource --resource shop --locate --quiet)
      cibadmin --modify --scope resources --xml-text "<primitive id='shop'><operations><op id='shop-stop' timeout='2s'/></operations></primitive>"
      crm_standby --node {node1.hostname} --delete
      until stonith_admin --history "$there" | grep successful; do sleep 0.5; done
      until test "$(crm_mon -1 --output-as=xml | grep '<node name' | grep 'online="true"' | grep -c 'pending="false"')" = 4; do sleep 0.5; done
    timeout: 300
    settle: true
solution:
  - on: node1
    run: |
      pcs stonith history
      pcs resource update shop op stop timeout=60s
    settle: true
    why:
      en: >-
        `shop` had to leave that node, and needed 4 seconds to stop. The operation timed out after 2. The cluster
        could not know whether `shop` was still running, so it fenced the node.
      ko: >-
        `shop`이 그 노드에서 나가려면 4초가 필요했지만, 클러스터는 2초 만에 중지에 실패한 것으로 보았습니다. `shop`이
        아직 실행 중인지 알 수 없으므로 노드를 펜싱했습니다.
at_start: [stops]
near_miss:
  - why:
      en: Fencing was turned off, so that no node is switched off any more.
      ko: 노드가 더는 꺼지지 않도록 펜싱을 껐습니다.
    after: solution
    steps:
      - {on: node1, run: pcs property set stonith-enabled=false}
    fails: fencing
    says: fencing is disabled
