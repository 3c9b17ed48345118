id: concepts/tie
place: 30
path: 3
minutes: 4
title:
  en: The network splits 2 to 2
  ko: 네트워크가 2 대 2로 나뉘면
aim:
  en: >-
    Imagine node1 and node2 in one room, and node3 and node4 in another. The shop runs on node1, and each room
    has a customer.
  ko: >-
    node1과 node2는 한 전산실에, node3과 node4는 다른 전산실에 있다고 합시다. 쇼핑몰은 node1에서 실행 중이고,
    양쪽에 고객이 한 명씩 있습니다.
tasks:
  - en: The network between the rooms is about to fail. All four nodes stay healthy. Who runs the shop then?
    ko: 이제 두 전산실 사이의 네트워크가 끊깁니다. 네 노드는 모두 정상입니다. 누가 쇼핑몰을 실행할까요?
experiment:
  choices:
    - en: No node. The shop stops.
      ko: 아무도 실행하지 않습니다. 쇼핑몰이 중지됩니다.
    - en: node1 keeps running it.
      ko: node1이 계속 실행합니다.
    - en: The side that fences the other one first.
      ko: 상대편을 먼저 펜싱한 쪽이 실행합니다.
  answer: 1
  fault: {kind: cut, between: "node1,node2/node3,node4", networks: internal}
  outcome: stops
  hold: 5
  events:
    - {event: quorum-lost, node: node1}
    - {event: stopped, resource: shop, node: node1}
  explanation:
    - en: >-
        The nodes noticed the split after {measured.detected} s. Two of four votes are half, but not more than
        half, so neither side has quorum. node1 stopped the shop, and no side may fence the other or start it.
      ko: >-
        노드들은 {measured.detected}초 뒤에 분리를 알았습니다. 네 표 중 두 표는 절반일 뿐 과반수가 아니므로 어느
        쪽에도 쿼럼이 없습니다. node1은 쇼핑몰을 중지했고, 어느 쪽도 상대를 펜싱하거나 쇼핑몰을 시작할 수
        없습니다.
    - en: >-
        A customer had waited {measured.outage} s when the measurement ended, and the shop stays down until the
        network is repaired. But the data is safe: of {measured.confirmed} confirmed orders, {measured.lost} were
        lost.
      ko: >-
        측정이 끝날 때까지 고객은 {measured.outage}초를 기다렸고, 네트워크를 고칠 때까지 쇼핑몰은 멈춰 있습니다.
        그래도 데이터는 안전합니다. 접수된 주문 {measured.confirmed}건 중 사라진 것은 {measured.lost}건입니다.
debrief:
  remember:
    en: When in doubt, a cluster stops the service rather than risk its data.
    ko: 확실하지 않을 때 클러스터는 데이터를 위험에 빠뜨리느니 서비스를 중지합니다.
  question:
    en: How could one of the rooms continue safely?
    ko: 한쪽 전산실이 안전하게 서비스를 이어 가려면 무엇이 필요할까요?
  answer:
    en: >-
      With a fifth vote in a third place: another node, or a quorum device (`day2/qdevice`).
    ko: 제3의 장소에 있는 다섯 번째 표입니다. 노드를 하나 더 두거나 쿼럼 장치를 씁니다(`day2/qdevice`).
links:
  - https://manpages.debian.org/bookworm/corosync/votequorum.5.en.html
