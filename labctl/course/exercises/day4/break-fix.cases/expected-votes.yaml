aim:
  en: >-
    Somebody copied a setting from a larger cluster. Since then nothing has been running, although all four nodes are
    up.
  ko: 누군가 더 큰 클러스터의 설정을 복사했습니다. 그 뒤로 네 노드가 모두 켜져 있는데도 아무것도 실행되지 않습니다.
hints:
  - en: "The cluster has no quorum. `corosync-quorumtool` shows how many votes there are, and how many it expects."
    ko: "클러스터에 쿼럼이 없습니다. `corosync-quorumtool` 명령으로 실제 투표수와 예상 투표수를 볼 수 있습니다."
  - en: >-
      The expected number is in `/etc/corosync/corosync.conf`. `pcs cluster sync` copies the file to all nodes, and
      `pcs cluster reload corosync` makes them read it.
    ko: >-
      예상 투표수는 `/etc/corosync/corosync.conf`에 있습니다. `pcs cluster sync` 명령은 파일을 모든 노드에 보내고,
      `pcs cluster reload corosync` 명령은 다시 읽게 합니다.
prepare:
  - on: all
    run: "sed -i 's/provider: corosync_votequorum/&\\n    expected_votes: 9/' /etc/corosync/corosync.conf"
  - on: node1
    run: |
      corosync-cfgtool -R
      until crm_mon --output-as=xml --include=none,dc | grep 'with_quorum="false"'; do sleep 0.5; done
    settle: true
solution:
  - on: node1
    run: |
      grep expected_votes /etc/corosync/corosync.conf
      sed -i '/expected_votes/d' /etc/corosync/corosync.conf
      pcs cluster sync
      pcs cluster reload corosync
    until: crm_mon --output-as=xml --include=none,dc | grep 'with_quorum="true"'
    settle: true
    unless: "! grep expected_votes /etc/corosync/corosync.conf"
    why:
      en: Four votes of nine are not a majority. Without the line corosync counts the nodes in its node list.
      ko: 9표 중 4표는 과반수가 아닙니다. 이 줄이 없으면 corosync가 자기 목록의 노드 수를 셉니다.
at_start: [answers, home, watched, members]
near_miss:
  - why:
      en: The cluster was configured to continue without quorum. In a split, every part of it would now do so.
      ko: 쿼럼이 없어도 계속하게 했습니다. 연결이 끊기면 이제 모든 부분이 각자 계속합니다.
    steps:
      - {on: node1, run: pcs property set no-quorum-policy=ignore, settle: true}
    fails: members
    says: cannot use all four nodes
  - why:
      en: The number was corrected in the running cluster only. After its next start, nothing runs again.
      ko: 실행 중인 클러스터에서만 예상 투표수를 고쳤습니다. 다시 시작하면 또 아무것도 실행되지 않습니다.
    steps:
      - {on: all, run: "sed -i -E 's/^ +/\\t/' /etc/corosync/corosync.conf"}
      - {on: node1, run: pcs quorum expected-votes 4, settle: true}
      - {on: node1, run: "echo {case.name} >/root/cause"}
    fails: quorum-at-start
    says: expects more votes than there are nodes
