id: concepts/majority
place: 20
path: 2
minutes: 4
title:
  en: The network splits 3 to 1
  ko: 네트워크가 3 대 1로 나뉘면
aim:
  en: >-
    The shop runs on node1 again. This time no machine fails, only a cable. Each side will see the same thing:
    the other side has gone silent.
  ko: >-
    쇼핑몰은 다시 node1에서 실행 중입니다. 이번에는 서버가 아니라 케이블이 고장 납니다. 양쪽 모두 상대편의 응답이
    끊겼다는 것만 알 수 있습니다.
tasks:
  - en: node1 is about to be cut off from the other three, but still reaches the disk. Who runs the shop then?
    ko: 이제 node1이 나머지 세 노드와 끊깁니다. 디스크에는 여전히 접근할 수 있습니다. 누가 쇼핑몰을 실행할까요?
experiment:
  choices:
    - en: node1, because it is healthy and was there first.
      ko: node1입니다. 정상이고 먼저 실행하고 있었기 때문입니다.
    - en: Both sides, each for its own customers.
      ko: 양쪽이 각자의 고객을 위해 실행합니다.
    - en: One of the other three, after they have fenced node1.
      ko: 나머지 셋이 node1을 펜싱한 뒤 그중 하나가 실행합니다.
  answer: 3
  fault: {kind: cut, between: "node1/node2,node3,node4", networks: internal}
  outcome: moves
  events:
    - {event: fenced, node: node1}
    - {event: started, resource: shop}
  explanation:
    - en: >-
        The sides cannot talk, so each counts its votes, one per node. Only a side with more than half of all
        votes may act: it has quorum. Three of four are enough, and one is not.
      ko: >-
        양쪽은 서로 통신할 수 없으므로 각자 표를 셉니다. 노드마다 한 표입니다. 전체 표의 절반을 넘는 쪽만 동작할
        수 있으며, 이를 쿼럼이 있다고 합니다. 네 표 중 세 표는 충분하고 한 표는 모자랍니다.
    - en: >-
        For the three, this looked just like a power failure. They fenced node1 after {measured.fenced} s, and
        started the shop on {measured.after}. Customers waited {measured.outage} s, and {measured.lost} orders
        were lost.
      ko: >-
        세 노드에게는 전원 장애와 똑같아 보였습니다. {measured.fenced}초 뒤에 node1을 펜싱하고
        {measured.after}에서 쇼핑몰을 시작했습니다. 고객은 {measured.outage}초를 기다렸고, 사라진 주문은
        {measured.lost}건입니다.
debrief:
  remember:
    en: There is at most one majority, so at most one side continues.
    ko: 과반수는 둘일 수 없으므로 많아야 한쪽만 계속 동작합니다.
  question:
    en: A node without quorum stops its services by itself. Why is it still fenced?
    ko: 쿼럼을 잃은 노드는 스스로 서비스를 중지합니다. 그런데 왜 펜싱까지 할까요?
  answer:
    en: The others cannot see whether it has done so. A hung node cannot stop anything, and may write again later.
    ko: >-
      정말 중지했는지 다른 노드들은 알 수 없습니다. 멈춘 노드는 아무것도 중지하지 못하고, 나중에 다시 디스크에 쓸
      수 있습니다.
links:
  - https://manpages.debian.org/bookworm/corosync/votequorum.5.en.html
