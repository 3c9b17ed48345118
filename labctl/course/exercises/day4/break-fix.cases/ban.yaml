aim:
  en: Last week, memory was added to node1. Since then the shop has been running on another node, which is slower.
  ko: 지난주에 node1의 메모리를 늘렸습니다. 그 뒤로 쇼핑몰이 더 느린 다른 노드에서 실행됩니다.
hints:
  - en: >-
      `pcs constraint config --full` shows every constraint. Which one was not created by hand? Its id begins with
      `cli-`.
    ko: >-
      `pcs constraint config --full` 명령으로 모든 제약 조건을 보세요. 아무도 직접 만들지 않은 것은 무엇일까요? ID가
      `cli-`로 시작합니다.
prepare:
  - on: node1
    run: crm_resource --resource vip --ban --node {node1.hostname}
    settle: true
solution:
  - on: node1
    run: pcs resource clear vip
    settle: true
    unless: "! cibadmin --query --xpath '//rsc_location[starts-with(@id, \"cli-\")]'"
    why:
      en: Someone emptied node1 with a ban, and a ban stays until it is cleared.
      ko: 누군가 ban으로 node1을 비웠고, ban은 지울 때까지 남습니다.
at_start: [home]
