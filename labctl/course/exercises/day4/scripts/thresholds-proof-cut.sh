# Only pings are dropped, because the fence devices need the same address.
limit=$((2 * {pace.operation}))
place() { crm_resource --resource web --locate --quiet; }
away() { [[ $(place) =~ . && $(place) != {node2.hostname} ]]; }
back() { [ "$(place)" = {node2.hostname} ]; }
within() { local end=$((SECONDS + limit)); until "$1"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
progress "cutting node2 off from the router" "node2와 라우터의 연결 끊는 중"
nft -f - <<END || exit
table ip labctl_proof {
  chain output {
    type filter hook output priority 0;
    ip daddr {bmc.address} ip protocol icmp drop
  }
}
END
within away ||
  problem "web did not move within $limit s after node2 had lost the router" \
    "node2와 라우터의 연결이 끊긴 뒤 $limit초 안에 web이 옮겨 가지 않았습니다"
progress "restoring the connection, and waiting for web to return" "연결을 복구하고 web이 돌아오기를 기다리는 중"
nft delete table ip labctl_proof
within back ||
  problem "web did not return within $limit s after the connection was back" \
    "연결이 복구된 뒤 $limit초 안에 web이 돌아오지 않았습니다"
crm_resource --wait --timeout={pace.operation}
