id: concepts/failover
place: 10
path: 1
minutes: 4
title:
  en: A node loses power
  ko: 노드의 전원이 나가면
aim:
  en: >-
    Four machines, the nodes, form a cluster. A web shop runs on node1, and stores its orders on a disk that all nodes
    share. Customers know only its address (`vip`), not its node.
  ko: >-
    노드라고 부르는 서버 네 대가 클러스터를 이룹니다. 쇼핑몰(`shop`)은 node1에서 실행되며, 모든 노드가 공유하는
    디스크에 주문을 저장합니다. 고객은 쇼핑몰의 주소(`vip`)만 알고 어느 노드인지는 모릅니다.
tasks:
  - en: node1 is about to lose power. What will the customers notice?
    ko: 이제 node1의 전원이 나갑니다. 고객은 무엇을 겪을까요?
experiment:
  choices:
    - en: Nothing. Another node answers immediately.
      ko: 아무 일도 없습니다. 다른 노드가 즉시 응답합니다.
    - en: A pause of a few seconds. Then another node answers.
      ko: 잠시 응답이 없다가 다른 노드가 응답합니다.
    - en: The shop is down until someone repairs node1.
      ko: 누군가 node1을 고칠 때까지 쇼핑몰이 멈춥니다.
  answer: 2
  fault: {kind: power-off, nodes: node1}
  outcome: moves
  events:
    - {event: fenced, node: node1}
    - {event: started, resource: shop}
  explanation:
    - en: >-
        A dead node cannot report its failure. The others only noticed its silence, after {measured.detected} s.
        A silent node might still be writing, so they switched it off remotely to be sure. This is called
        fencing.
      ko: >-
        꺼진 노드는 자기 장애를 알릴 수 없습니다. 다른 노드들은 {measured.detected}초 뒤에야 응답이 없다는 것을
        알았습니다. 응답이 없는 노드도 디스크에 쓰고 있을 수 있으므로 원격으로 전원을 확실히 껐습니다. 이것이
        펜싱입니다.
    - en: >-
        Only then did {measured.after} take over the address and the shop: a failover. Customers waited
        {measured.outage} s. Of {measured.confirmed} confirmed orders, {measured.lost} were lost.
      ko: >-
        그런 다음에야 {measured.after} 노드가 주소와 쇼핑몰을 넘겨받았습니다. 이것이 페일오버입니다. 고객은
        {measured.outage}초를 기다렸고, 접수된 주문 {measured.confirmed}건 중 사라진 것은
        {measured.lost}건입니다.
debrief:
  remember:
    en: >-
      High availability does not prevent an outage. It keeps it short: detect, fence, start.
    ko: 고가용성은 중단을 없애는 것이 아니라 짧게 만드는 것입니다. 감지, 펜싱, 시작의 순서입니다.
  question:
    en: Why does the cluster not react after a tenth of a second of silence?
    ko: 클러스터는 왜 0.1초만 응답이 없어도 바로 조치하지 않을까요?
  answer:
    en: A busy node or network is often silent for that long. The cluster would keep switching off healthy nodes.
    ko: 바쁜 노드나 네트워크는 그 정도 응답이 늦는 일이 흔합니다. 멀쩡한 노드를 자꾸 끄게 됩니다.
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/fencing.html
