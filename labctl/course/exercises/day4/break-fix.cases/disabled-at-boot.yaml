aim:
  en: node3 was rebooted for a new kernel. The shop runs, but the cluster is one node short.
  ko: 새 커널을 쓰려고 node3을 재부팅했습니다. 쇼핑몰은 실행되지만 클러스터에 노드가 하나 줄었습니다.
hints:
  - en: >-
      On node3, `systemctl status corosync pacemaker` shows that both are inactive. The second line shows why they did
      not start at boot.
    ko: "node3에서 `systemctl status corosync pacemaker` 명령을 실행하면 inactive이고, 둘째 줄에 스스로 시작하지 않은 이유가 보입니다."
prepare:
  - on: node3
    run: |
      systemctl stop pacemaker corosync
      systemctl disable pacemaker corosync 2>&1
    volatile: false
solution:
  - on: node3
    run: |
      pcs cluster start --wait={pace.start}
      pcs cluster enable
    timeout: 240
    why:
      en: "`start` takes effect now, and `enable` at the next boot. node3 needs both."
      ko: "`start`는 지금, `enable`은 다음 부팅을 위한 것입니다. node3에는 둘 다 필요합니다."
at_start: [members]
near_miss:
  - why:
      en: The cluster was started on node3, and the next reboot brings the same fault.
      ko: node3에서 클러스터를 시작했지만 다음에 재부팅하면 같은 문제가 생깁니다.
    steps:
      - {on: node3, run: "pcs cluster start --wait={pace.start}", timeout: 240}
      - {on: node1, run: "echo {case.name} >/root/cause"}
    fails: boots
    says: corosync is disabled at boot, not enabled
