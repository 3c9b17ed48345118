aim:
  en: The security team has made some changes. The cluster reports no problem, but customers get no answer.
  ko: 보안 팀이 다녀갔습니다. 클러스터는 정상으로 보이지만 고객이 응답을 받지 못합니다.
hints:
  - en: Send a request to the shop from node1 itself, then from node4. What lies between the two?
    ko: node1에서 직접 쇼핑몰에 접속해 보고, node4에서도 접속해 보세요. 둘 사이에 무엇이 있을까요?
  - en: "`nft list ruleset` on node1 shows what the kernel drops."
    ko: "node1에서 `nft list ruleset` 명령을 실행하면 커널이 버리는 패킷의 규칙이 보입니다."
prepare:
  - on: node1
    run: |
      nft -f - <<'END'
      table inet hardening {
        chain input { type filter hook input priority 0; tcp dport 8000 drop; }
      }
      END
    unless: nft list chain inet hardening input | grep "dport 8000 drop"
    volatile: true
    breaks: answers
solution:
  - on: node1
    run: nft delete table inet hardening
    unless: "! nft list table inet hardening"
    why:
      en: >-
        The cluster monitors the process, not the network path to it. The rule dropped all packets to the port of
        `shop`.
      ko: >-
        클러스터는 프로세스를 감시할 뿐 거기까지 가는 길은 보지 않습니다. 이 규칙이 `shop`의 포트로 오는 패킷을
        버렸습니다.
at_start: [answers]
also_right:
  - why:
      en: The rule stays, and an exception comes before it.
      ko: 규칙은 그대로 두고 그 앞에 예외를 넣었습니다.
    steps:
      - on: node1
        run: |
          nft insert rule inet hardening input tcp dport 8000 accept
          echo firewall >/root/cause
near_miss:
  - why:
      en: The service was moved to another node, where there is no such rule.
      ko: 그런 규칙이 없는 다른 노드로 서비스를 옮겼습니다.
    steps:
      - on: node1
        run: crm_resource --resource vip --ban --node {node1.hostname}
        settle: true
    fails: home
    says: and not on node1
