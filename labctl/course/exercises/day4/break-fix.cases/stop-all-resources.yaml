aim:
  en: The shop was closed for the holidays. It should be open again, but nothing runs.
  ko: 연휴 동안 쇼핑몰을 닫았습니다. 다시 열어야 하는데 아무것도 실행되지 않습니다.
hints:
  - en: >-
      The fence devices are stopped as well as the shop. Settings that affect all resources are cluster properties:
      `pcs property`.
    ko: "쇼핑몰뿐만 아니라 펜스 장치도 중지되어 있습니다. 전체에 적용되는 설정은 속성입니다. `pcs property` 명령을 보세요."
prepare:
  - on: node1
    run: crm_attribute --name stop-all-resources --update true
    settle: true
solution:
  - on: node1
    run: pcs property set stop-all-resources=false
    settle: true
    why:
      en: >-
        The cluster did what the property said, and stopped every resource. With the default value, it starts them
        again.
      ko: 클러스터가 속성대로 모든 리소스를 중지했습니다. 기본값으로 되돌리면 모두 시작합니다.
at_start: [answers, home, watched]
