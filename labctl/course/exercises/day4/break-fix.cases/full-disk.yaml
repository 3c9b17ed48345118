aim:
  en: The developers have switched on debugging. An hour later the shop moved to another node, which is slower.
  ko: 개발자들이 디버깅을 켰습니다. 한 시간 뒤 쇼핑몰이 더 느린 다른 노드로 옮겨 갔습니다.
hints:
  - en: "`pcs status` shows a failed start on node1. `journalctl -u shop` there has the reason."
    ko: "`pcs status` 명령에서 node1의 시작 실패가 보입니다. 이유는 node1에서 `journalctl -u shop` 명령으로 볼 수 있습니다."
  - en: >-
      Run `df -h /var/lib/shop` and `ls -l /var/lib/shop` on node1. Delete the log, not the orders. The other nodes
      have a copy of the orders.
    ko: >-
      node1에서 `df -h /var/lib/shop`, `ls -l /var/lib/shop` 명령을 실행하세요. 로그보다 주문이 중요합니다. 주문은
      다른 노드에도 남아 있습니다.
prepare:
  - on: node1
    run: |
      orders=$(cat /var/lib/shop/orders)
      mount -t tmpfs -o size=8m,mode=755 shop /var/lib/shop
      echo "$orders" >/var/lib/shop/orders
      cat /dev/zero >/var/lib/shop/debug.log 2>/dev/null || true
      crm_resource --fail --resource shop --node {node1.hostname}
      until crm_resource --resource shop --locate --quiet | grep -v {node1.hostname}; do sleep 0.5; done
    settle: true
    unless: mountpoint --quiet /var/lib/shop
    volatile: true
    breaks: home
solution:
  - on: node1
    run: |
      df -h /var/lib/shop
      rm -f /var/lib/shop/debug.log
    why:
      en: The log has filled the disk, so `shop` could not write when it started.
      ko: 로그가 디스크를 가득 채워서 `shop`이 시작할 때 파일을 쓸 수 없었습니다.
  - on: node1
    run: pcs resource cleanup shop
    settle: true
    why:
      en: After a failed start the cluster avoids the node until the failure is cleared.
      ko: 시작에 실패하면 실패 기록을 지울 때까지 클러스터가 그 노드를 피합니다.
at_start: [home]
also_right:
  - why:
      en: The log was moved to a larger disk instead, and the failure cleared by Pacemaker's own tool.
      ko: 로그를 지우지 않고 더 큰 디스크로 옮겼으며, 실패 기록은 Pacemaker의 도구로 지웠습니다.
    steps:
      - on: node1
        run: |
          mv /var/lib/shop/debug.log /var/tmp
          crm_resource --resource shop --cleanup
          echo full-disk >/root/cause
        settle: true
near_miss:
  - why:
      en: Everything was deleted to make room, the orders as well.
      ko: 공간을 만들려고 주문까지 모두 지웠습니다.
    steps:
      - {on: node1, run: rm -f /var/lib/shop/*}
    fails: kept
    says: does not have the original 500 orders
