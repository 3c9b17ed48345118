id: concepts/one-owner
place: 50
path: 5
minutes: 4
title:
  en: The same split with fencing
  ko: 펜싱을 켜고 똑같이 나뉘면
aim:
  en: >-
    The cluster still ignores quorum, but fencing is enabled again. It works over a separate network. If both
    sides try to fence each other, node3 and node4 have a head start.
  ko: >-
    클러스터는 여전히 쿼럼을 무시하지만 펜싱은 다시 켰습니다. 펜싱은 별도의 네트워크로 동작합니다. 양쪽이 서로
    펜싱하려 하면 node3과 node4가 먼저 하도록 설정되어 있습니다.
tasks:
  - en: The shop runs on node1, and the network is about to split 2 to 2 once more. What happens?
    ko: 쇼핑몰은 node1에서 실행 중이고, 네트워크가 한 번 더 2 대 2로 나뉩니다. 어떻게 될까요?
prepare:
  - on: node1
    run: |
      crm_attribute --name no-quorum-policy --update ignore
      crm_attribute --name stonith-action --update off
      for device in fence-node3 fence-node4; do
        crm_resource --resource $device --set-parameter pcmk_delay_base --parameter-value {pace.operation}
      done
    settle: true
experiment:
  choices:
    - en: Two shops run for a moment, so a few orders disappear.
      ko: 잠깐 쇼핑몰이 둘 실행되어 주문 몇 건이 사라집니다.
    - en: The shop stops, because no side has a majority.
      ko: 어느 쪽도 과반수가 아니므로 쇼핑몰이 중지됩니다.
    - en: One side is switched off first, and no order disappears.
      ko: 먼저 한쪽의 전원이 꺼지고, 주문은 사라지지 않습니다.
  answer: 3
  fault: {kind: cut, between: "node1,node2/node3,node4", networks: internal}
  outcome: moves
  events:
    - {event: fenced, node: node1}
    - {event: started, resource: shop, node: [node3, node4]}
  explanation:
    - en: >-
        Again each side wanted the shop. But this time, a side had to switch the other off before it could start
        anything. That was done after {measured.fenced} s, and only then did {measured.after} start the shop.
      ko: >-
        이번에도 양쪽 모두 쇼핑몰을 맡으려 했습니다. 하지만 무엇이든 시작하려면 먼저 상대편의 전원을 꺼야
        했습니다. 펜싱은 {measured.fenced}초 뒤에 끝났고, 그다음에야 {measured.after}에서 쇼핑몰이
        시작되었습니다.
    - en: >-
        The disk never had two writers. A customer waited {measured.outage} s, and of {measured.confirmed}
        confirmed orders, {measured.lost} were lost.
      ko: >-
        두 노드가 동시에 디스크에 쓴 적이 없습니다. 고객은 {measured.outage}초를 기다렸고, 접수된 주문
        {measured.confirmed}건 중 사라진 것은 {measured.lost}건입니다.
debrief:
  remember:
    en: Quorum decides which side may continue. Fencing makes sure that the other has stopped. Use both.
    ko: 쿼럼은 어느 쪽이 계속할지 정하고, 펜싱은 다른 쪽이 멈췄음을 보장합니다. 둘 다 사용하세요.
  question:
    en: Fencing alone has saved the data. Why does a cluster still need quorum?
    ko: 펜싱만으로 데이터를 지켰습니다. 그런데 왜 쿼럼도 필요할까요?
  answer:
    en: >-
      Without it, one isolated node could switch off all the healthy ones, and a fenced node would fence the others
      after its reboot. That is why this lesson leaves the fenced nodes off.
    ko: >-
      쿼럼이 없으면 고립된 노드 하나가 정상인 노드를 모두 끌 수 있고, 펜싱된 노드도 재부팅한 뒤 상대를
      펜싱합니다. 그래서 이 수업에서는 펜싱된 노드를 꺼 둡니다.
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html
