aim:
  en: Somebody has tidied up the constraints. All resources are started, but customers get no answer.
  ko: 누군가 제약 조건을 정리했습니다. 모든 리소스가 Started인데 고객이 응답을 받지 못합니다.
hints:
  - en: >-
      Which node runs `vip`, and which one runs `shop`? `pcs constraint colocation config` shows why, if you read
      every character.
    ko: >-
      `vip`와 `shop`은 각각 어느 노드에 있나요? `pcs constraint colocation config` 명령의 출력을 한 글자씩 읽어 보면
      이유가 보입니다.
prepare:
  - on: node1
    run: cibadmin --modify --scope constraints --xml-text "<rsc_colocation id='shop-with-vip' rsc='shop' with-rsc='vip' score='-INFINITY'/>"
    settle: true
solution:
  - on: node1
    run: |
      pcs constraint delete shop-with-vip
      pcs constraint colocation add shop with vip
    settle: true
    unless: cibadmin --query --xpath '//rsc_colocation[@rsc="shop" and @with-rsc="vip" and @score="INFINITY"]'
    why:
      en: With `-INFINITY` the two may never share a node. The minus sign was the mistake.
      ko: "`-INFINITY`이면 둘은 같은 노드에 있을 수 없습니다. 한 글자가 더 들어갔습니다."
at_start: [answers]
also_right:
  - why:
      en: The constraints were replaced by a group.
      ko: 제약 조건 대신 그룹을 만들었습니다.
    steps:
      - on: node1
        run: |
          pcs constraint delete shop-with-vip
          pcs constraint delete vip-then-shop
          pcs resource group add site vip shop
          echo colocation >/root/cause
        settle: true
