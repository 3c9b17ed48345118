aim:
  en: The old server node5 was taken out of the cluster. Since then `shop` has not started.
  ko: 오래된 서버 node5를 클러스터에서 제거했습니다. 그 뒤로 `shop`이 시작되지 않습니다.
hints:
  - en: "`pcs constraint config --full` shows where `shop` may run. Does that node still exist?"
    ko: "`pcs constraint config --full` 명령으로 `shop`이 어디에서 실행될 수 있는지 보세요. 그 노드가 아직 있나요?"
prepare:
  - on: node1
    run: |
      cibadmin --create --scope constraints --xml-pipe <<'END'
      <rsc_location id="shop-only-on-node5" rsc="shop"><rule id="shop-only-on-node5-rule" score="-INFINITY">
        <expression id="shop-only-on-node5-name" attribute="#uname" operation="ne" value="node5.example.com"/>
      </rule></rsc_location>
      END
    settle: true
solution:
  - on: node1
    run: pcs constraint delete shop-only-on-node5
    settle: true
    unless: "! cibadmin --query --xpath '//*[@id=\"shop-only-on-node5\"]'"
    why:
      en: Removing a node leaves the constraints that name it. This one forbids every node but node5, which is gone.
      ko: 노드를 제거해도 그 이름이 들어간 제약 조건은 남습니다. 이 규칙은 node5 외의 모든 노드를 금지하는데 node5는 이제 없습니다.
at_start: [answers, watched]
