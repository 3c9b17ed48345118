aim:
  en: The shop runs. But on node2 every pcs command that concerns another node fails.
  ko: 쇼핑몰은 실행됩니다. 그런데 node2에서는 다른 노드에 관한 pcs 명령이 모두 실패합니다.
hints:
  - en: Compare `pcs status pcsd` on node2 and on node1. The difference is in `/var/lib/pcsd`.
    ko: node2와 node1에서 각각 `pcs status pcsd` 명령을 실행해 비교하세요. 차이는 `/var/lib/pcsd`에 있습니다.
  - en: "`pcs host auth` gets new tokens. `hacluster` has the password `{password.hacluster}`."
    ko: "`pcs host auth` 명령으로 토큰을 새로 받습니다. `hacluster`의 암호는 `{password.hacluster}`입니다."
prepare:
  - {on: node2, run: rm -f /var/lib/pcsd/known-hosts}
solution:
  - on: node2
    run: pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname} {node3.hostname} {node4.hostname}
    timeout: 180
    why:
      en: pcsd accepts only requests with a token. node2 had lost its tokens, and authenticates again.
      ko: pcsd는 토큰이 있어야 요청을 받습니다. node2는 토큰을 잃었으므로 다시 인증합니다.
at_start: [trust]
