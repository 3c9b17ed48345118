aim:
  en: Yesterday somebody restarted the shop by hand. Today it has stopped, and it does not come back.
  ko: 어제 누군가 쇼핑몰을 직접 다시 시작했습니다. 오늘은 쇼핑몰이 멈췄는데 다시 시작되지 않습니다.
hints:
  - en: "`pcs status` shows all resources as unmanaged. `pcs property` shows why."
    ko: "`pcs status` 명령에서 모든 리소스가 unmanaged입니다. 이유는 `pcs property` 명령으로 볼 수 있습니다."
prepare:
  - on: node1
    run: crm_attribute --name maintenance-mode --update true
    settle: true
  - {on: node1, run: systemctl stop shop, volatile: false}
solution:
  - on: node1
    run: pcs property set maintenance-mode=false
    until: systemctl is-active shop
    why:
      en: >-
        In maintenance mode, the cluster neither monitors nor recovers resources. Now it finds that `shop` has
        stopped, and starts it within a few seconds.
      ko: >-
        maintenance 상태에서는 클러스터가 감시하지도 복구하지도 않습니다. 이제 다시 검사하여 `shop`이 죽은 것을
        발견하고 몇 초 안에 시작합니다.
at_start: [answers, watched]
near_miss:
  - why:
      en: "`shop` was started by hand. The cluster still does not manage it."
      ko: "`shop`을 직접 시작했습니다. 클러스터는 여전히 관리하지 않습니다."
    steps:
      - {on: node1, run: systemctl start shop}
    fails: watched
    says: would not run and monitor both
