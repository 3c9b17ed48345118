aim:
  en: The developers have been debugging `shop` on node1. Now customers get no answer, although the address is there.
  ko: 개발자들이 node1에서 `shop`을 살펴보았습니다. 지금은 주소가 있는데도 고객이 응답을 받지 못합니다.
hints:
  - en: >-
      Compare the two resources in `pcs resource status`, then look at the meta attributes in `pcs resource config
      shop`.
    ko: "`pcs resource status` 명령에서 두 리소스를 비교하고, `pcs resource config shop` 명령에서 메타 속성을 보세요."
prepare:
  - on: node1
    run: crm_resource --resource shop --meta --set-parameter is-managed --parameter-value false
    settle: true
  - {on: node1, run: systemctl stop shop, volatile: false}
solution:
  - on: node1
    run: pcs resource manage shop
    until: systemctl is-active shop
    why:
      en: >-
        The cluster sees that `shop` has died, but does not recover an unmanaged resource. Now it restarts `shop`
        within a few seconds.
      ko: >-
        클러스터는 `shop`이 죽은 것을 알지만 unmanaged 리소스는 건드리지 않습니다. 이제 몇 초 안에 `shop`을 다시
        시작합니다.
at_start: [answers, watched]
