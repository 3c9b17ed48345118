aim:
  en: The night shift has installed updates. Since then the shop has been running on another node, which is slower.
  ko: 야간 근무자가 업데이트를 설치했습니다. 그 뒤로 쇼핑몰이 더 느린 다른 노드에서 실행됩니다.
hints:
  - en: "`pcs status nodes` sorts the nodes by their state."
    ko: "`pcs status nodes` 명령은 노드를 상태별로 보여 줍니다."
prepare:
  - on: node1
    run: crm_standby --node {node1.hostname} --update on
    settle: true
solution:
  - on: node1
    run: pcs node unstandby {node1.hostname}
    settle: true
    why:
      en: A node in standby is a member, but runs no resources. Standby persists across reboots.
      ko: standby 노드는 구성원이지만 아무것도 실행하지 않으며, 재부팅해도 그대로입니다.
at_start: [home, members]
near_miss:
  - why:
      en: The preference was made stronger, and node1 is still in standby.
      ko: 선호 점수를 높였지만 node1은 아직 standby입니다.
    steps:
      - {on: node1, run: "pcs constraint location vip prefers {node1.hostname}=INFINITY", settle: true}
    fails: members
    says: cannot use all four nodes
