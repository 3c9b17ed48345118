aim:
  en: Somebody has reorganised the addresses. The cluster reports no problem, but customers get no answer.
  ko: 주소를 정리했습니다. 클러스터는 정상으로 보이지만 고객이 응답을 받지 못합니다.
hints:
  - en: "Does the service have the address that the customers use? Compare the task with `pcs resource config vip`."
    ko: "서비스의 주소가 고객이 쓰는 주소와 같은가요? 과제에 적힌 주소를 `pcs resource config vip` 명령의 출력과 비교하세요."
prepare:
  - on: node1
    run: crm_resource --resource vip --set-parameter ip --parameter-value {vip.mariadb}
    settle: true
solution:
  - on: node1
    run: pcs resource update vip ip={vip.web}
    settle: true
    why:
      en: The agent only checks that the configured address is present, not that it is the right one.
      ko: 에이전트는 설정된 주소가 있는지만 확인하므로 어떤 주소든 정상으로 봅니다.
at_start: [answers]
