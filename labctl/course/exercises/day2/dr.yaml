id: day2/dr
place: 185
title:
  en: A second cluster as recovery site
  ko: 재해 복구(DR) 사이트로 쓸 두 번째 클러스터
minutes: 25
aim:
  en: >-
    When a whole site is lost, only a second cluster elsewhere helps. `pcs dr` connects the two, so that every node
    knows both sites. Pacemaker starts nothing on the other site by itself; an administrator decides when to switch.
    So the service is prepared there and disabled.
  ko: >-
    사이트 전체를 잃는 재해에는 다른 곳에 있는 두 번째 클러스터만 도움이 됩니다. `pcs dr`로 두 클러스터를 연결하면
    모든 노드가 양쪽 사이트를 알게 됩니다. Pacemaker는 다른 사이트의 서비스를 스스로 시작하지 않으며, 전환은 사람이
    결정합니다. 그래서 그곳에 서비스를 미리 준비하고 비활성(disabled) 상태로 둡니다.
tasks:
  - en: >-
      node1 and node2 are the primary site, node3 and node4 are the cluster `DRsite`. Make `DRsite` the recovery site.
      Every node must know both sites, and each site must be able to reach the other's nodes with pcs.
    ko: >-
      node1과 node2가 주 사이트이고, node3과 node4는 `DRsite` 클러스터입니다. `DRsite`를 복구 사이트로 지정하세요.
      모든 노드가 양쪽 사이트를 알고, 각 사이트의 pcs가 상대 사이트의 노드와 통신할 수 있어야 합니다.
  - en: >-
      The primary site serves the address `{vip.web}` with the resource `vip`. Prepare a resource for the same address
      on the recovery site, but disabled: the address must never be on both sites.
    ko: >-
      주 사이트는 리소스 `vip`로 주소 `{vip.web}`를 서비스합니다. 복구 사이트에도 같은 주소의 리소스를 준비하되
      비활성(disabled) 상태로 두세요. 이 주소가 양쪽에 동시에 있으면 안 됩니다.
  - en: >-
      Make sure that the recovery site can take over. The check stops the primary site and enables what you
      prepared; the address must then answer again.
    ko: >-
      복구 사이트가 서비스를 이어받을 수 있게 하세요. 채점할 때 주 사이트를 멈추고 준비해 둔 리소스를 활성화하면
      주소가 다시 응답해야 합니다.
hints:
  - en: >-
      The sites are not yet authenticated to each other. On one node of each site, run `pcs host auth` for both nodes
      of the other site.
    ko: "두 사이트는 아직 서로를 모릅니다. 사이트마다 한 노드에서, 다른 사이트의 두 노드를 지정해 `pcs host auth` 명령을 실행하세요."
    tasks: [1]
  - en: "On node1: `pcs dr set-recovery-site {node3.hostname}`, then `pcs dr config`. `pcs pcsd status NODE` shows whether pcs can reach a node."
    ko: "node1에서 `pcs dr set-recovery-site {node3.hostname}` 명령을 실행한 다음 `pcs dr config` 명령으로 확인하세요. pcs가 노드와 통신하는지는 `pcs pcsd status 노드` 명령으로 볼 수 있습니다."
    tasks: [1]
  - en: "`pcs resource config vip` on node1 shows the resource. On node3, create the same one with `pcs resource create … --disabled`. `pcs resource update NAME OPTION=VALUE` corrects an existing one."
    ko: "node1에서 `pcs resource config vip` 명령으로 리소스 설정을 확인하고, node3에서 `pcs resource create … --disabled` 명령으로 똑같이 만드세요. 이미 있는 리소스는 `pcs resource update 이름 옵션=값` 명령으로 고칩니다."
    tasks: [2, 3]
notes:
  - text:
      en: >-
        Both clusters exist already. The slides run `set-recovery-site` inside `DRsite`, which pcs refuses: the
        command must run on the primary site. `pcs dr destroy` removes the connection on all nodes of both. `pcs dr
        status` should show both clusters together, but before pcs 0.12 it can end with "Unknown command"; then run
        `pcs status` on a node of each site.
      ko: >-
        이 랩에는 두 클러스터가 이미 있습니다. 슬라이드는 `DRsite` 안에서 `set-recovery-site`를 실행하지만 pcs가
        거부합니다. 주 사이트에서 실행해야 합니다. `pcs dr destroy` 명령은 두 사이트의 모든 노드에서 연결 설정을
        지웁니다. `pcs dr status` 명령은 두 클러스터를 한 번에 보여 주지만, 0.12 이전의 pcs에서는 "Unknown command"
        오류로 끝날 수 있습니다. 그럴 때는 사이트마다 한 노드에서 `pcs status` 명령을 실행하세요.
needs: [dr]
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: [node1, node2]
    # What `pcs host deauth` does, without the seconds that pcsd needs to start.
    script: scripts/forget_pcsd_hosts.py {node3.hostname} {node4.hostname}
  - on: [node3, node4]
    script: scripts/forget_pcsd_hosts.py {node1.hostname} {node2.hostname}
  - on: node1
    # The lab's own dc-deadtime is made for nodes that boot together. After `pcs cluster start --all` a node may take
    # longer, and would be fenced.
    run: |
      crm_attribute --name dc-deadtime --update 20s
      pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s
    settle: true
solution:
  - on: node1
    run: pcs host auth {node3.hostname} {node4.hostname} -u hacluster -p {password.hacluster}
    why:
      en: pcs contacts pcsd on the other site's nodes, so it needs a token for each. The nodes of a cluster share them.
      ko: pcs는 다른 사이트의 pcsd에 물어보므로 토큰이 필요합니다. 같은 클러스터의 노드들은 토큰을 공유합니다.
  - on: node3
    run: pcs host auth {node1.hostname} {node2.hostname} -u hacluster -p {password.hacluster}
    why:
      en: Authenticates in the other direction, so that you can check the primary site from here after a disaster.
      ko: 반대 방향도 필요합니다. 주 사이트를 잃으면 여기에서 상태를 확인하기 때문입니다.
  - on: node1
    run: |
      pcs dr set-recovery-site {node3.hostname}
      pcs dr config
    unless: pcs dr config
    why:
      en: The cluster in which this runs is the primary site. One node is enough to name the whole recovery site.
      ko: 이 명령을 실행한 클러스터가 주 사이트가 됩니다. 노드 하나만 지정하면 그 클러스터 전체가 복구 사이트가 됩니다.
  - on: node3
    run: >-
      pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} op monitor interval=10s --disabled
    unless: pcs resource config vip
    why:
      en: The resource is ready. Its `target-role` is `Stopped` until somebody enables it.
      ko: 리소스가 준비되었습니다. 누군가 활성화할 때까지 `target-role`은 `Stopped`입니다.
  - on: node3
    run: |
      pcs dr config
      pcs pcsd status {node1.hostname} {node2.hostname}
    why:
      en: The recovery site knows both sites, too, and can reach the primary one.
      ko: 복구 사이트도 양쪽을 모두 알고, 상대 사이트에 물어볼 수 있습니다.
checks:
  - id: sites
    type: command
    task: 1
    run: |
      case $(uname -n) in
        {node1.hostname} | {node2.hostname}) others='{node3.hostname} {node4.hostname}' ;;
        *) others='{node1.hostname} {node2.hostname}' ;;
      esac
      one_line() { tr -s '[:space:]' ' ' <<<"$1" | sed 's/^ //; s/ $//'; }
      sites=$(pcs dr config 2>&1) && [[ $sites = *'Remote site:'* ]] ||
        problem "pcs dr config prints: $(one_line "$sites")" "pcs dr config 명령의 출력: $(one_line "$sites")"
      status=$(pcs pcsd status $others 2>&1) && [[ $status = *': Online'*': Online'* ]] ||
        problem "pcs does not reach the other site: $(one_line "$status")" \
          "pcs가 다른 사이트와 통신하지 못합니다: $(one_line "$status")"
    timeout: 60
    point:
      en: Every node knows both sites and reaches the other one
      ko: 모든 노드가 양쪽 사이트를 알고 상대 사이트와 통신할 수 있습니다
    look: labctl exec {node} -- pcs dr config
  - id: primary
    type: command
    task: 1
    on: node1
    requires: [sites]
    run: pcs dr config
    matches: 'Local site:\s+Role: Primary'
    found:
      en: this cluster is the recovery site
      ko: 이 클러스터가 복구 사이트로 되어 있습니다
    timeout: 30
    point:
      en: node1 and node2 are the primary site
      ko: node1과 node2가 주 사이트입니다
    look: labctl exec node1 -- pcs dr config
  - id: prepared
    type: cib
    effective: true
    task: 2
    on: [node3, node4]
    xpath: //primitive[starts-with(@type, "IPaddr")]//nvpair[@name="ip" and @value="{vip.web}"]
    found:
      en: no resource has the address {vip.web}
      ko: 주소 {vip.web}를 가진 리소스가 없습니다
    point:
      en: The recovery site has the resource, too
      ko: 복구 사이트에도 리소스가 있습니다
    look: labctl exec node3 -- pcs resource config
  - id: not-both
    type: command
    task: 2
    on: [node3, node4]
    run: ip -4 -oneline address show
    lacks: " {vip.web}/"
    found:
      en: the address is on this site, too
      ko: 이 사이트에도 주소가 있습니다
    point:
      en: Only the primary site has the address
      ko: 주소는 주 사이트에만 있습니다
    look: labctl exec {node} -- ip address
  - id: disabled
    type: cib
    task: 2
    effective: true
    on: [node3, node4]
    xpath: >-
      //primitive[starts-with(@type, "IPaddr")][.//nvpair[@name="ip" and @value="{vip.web}"]]
      /meta_attributes/nvpair[@name="target-role"][translate(@value, "STOPED", "stoped")="stopped"]
    requires: [prepared, not-both]
    found:
      en: the resource for {vip.web} is not disabled, so the cluster may start it
      ko: "{vip.web} 주소의 리소스가 비활성 상태가 아니어서 클러스터가 시작할 수 있습니다"
    point:
      en: The resource of the recovery site is disabled
      ko: 복구 사이트의 리소스가 비활성 상태입니다
    look: labctl exec node3 -- pcs resource config
  - id: served
    type: command
    task: 3
    on: [node3, node4]
    run: ping -c 1 -W 2 {vip.web}
    found:
      en: the address {vip.web} does not answer
      ko: 주소 {vip.web}가 응답하지 않습니다
    point:
      en: The address answers
      ko: 주소가 응답합니다
    look: labctl exec node1 -- pcs resource
  - id: takeover
    type: again
    task: 3
    on: [node3, node1]
    together: true
    requires: [sites, prepared, not-both]
    script: scripts/dr-proof-takeover.sh
    undo: |
      if [ "$(uname -n)" = {node1.hostname} ]; then
        pcs cluster start --all --wait={pace.start}
        exit
      fi
      [ -e /run/labctl-proof ] || exit 0
      for id in $(</run/labctl-proof); do cibadmin --modify --xml-text "<nvpair id='$id' value='Stopped'/>"; done
      rm /run/labctl-proof
      crm_resource --wait --timeout={pace.operation}
    timeout: 300
    checks: [served]
    point:
      en: When the primary site is lost, the recovery site can take over
      ko: 주 사이트를 잃으면 복구 사이트가 이어받을 수 있습니다
    look: labctl exec node3 -- pcs status
  - type: intact
at_start: [sites, prepared]
also_right:
  - why:
      en: Set up from the other node of each site, and the resource is in a group there.
      ko: 각 사이트의 다른 노드에서 설정했고, 복구 사이트의 리소스는 그룹에 들어 있습니다.
    steps:
      - on: node4
        run: |
          pcs host auth -u hacluster -p {password.hacluster} {node1.hostname} {node2.hostname}
          pcs resource create site-address ocf:heartbeat:IPaddr2 ip={vip.web} --disabled --group site
      - on: node2
        run: |
          pcs host auth -u hacluster -p {password.hacluster} {node3.hostname} {node4.hostname}
          pcs dr set-recovery-site {node4.hostname}
    proofs: true
near_miss:
  - why:
      en: The resource of the recovery site is also banned from its nodes, so enabling it starts nothing.
      ko: 복구 사이트의 리소스를 두 노드에서 금지해 두어서 활성화해도 시작되지 않습니다.
    after: solution
    steps:
      - on: node3
        run: pcs constraint location vip avoids {node3.hostname} {node4.hostname}
    fails: takeover
    says: does not answer
  - why:
      en: The resource was created without --disabled, so both sites have the address.
      ko: --disabled 없이 리소스를 만들어서 양쪽 사이트에 주소가 있습니다.
    steps:
      - on: node3
        run: pcs resource create vip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal}
        settle: true
    fails: not-both
    says: the address is on this site, too
  - why:
      en: The command was run on the wrong site, so the recovery site is the primary one.
      ko: 반대 사이트에서 명령을 실행하여 주 사이트와 복구 사이트가 뒤바뀌었습니다.
    steps:
      - on: node1
        run: pcs host auth {node3.hostname} {node4.hostname} -u hacluster -p {password.hacluster}
      - on: node3
        run: |
          pcs host auth {node1.hostname} {node2.hostname} -u hacluster -p {password.hacluster}
          pcs dr set-recovery-site {node1.hostname}
    fails: primary
    says: this cluster is the recovery site
  - why:
      en: Only the primary site knows the other. node3, which is left after a disaster, cannot ask it.
      ko: 주 사이트만 다른 사이트를 압니다. 재해 후에 남는 node3은 주 사이트에 물어볼 수 없습니다.
    steps:
      - on: node1
        run: |
          pcs host auth {node3.hostname} {node4.hostname} -u hacluster -p {password.hacluster}
          pcs dr set-recovery-site {node3.hostname}
    fails: sites
    says: does not reach the other site
debrief:
  remember:
    en: >-
      `pcs dr` shows both sites and moves nothing. An administrator decides when the recovery site takes over, and
      enables the service there.
    ko: "`pcs dr` 명령은 두 사이트를 보여 줄 뿐 아무것도 옮기지 않습니다. 전환은 사람이 결정하고, 복구 사이트에서 서비스를 활성화합니다."
  question:
    en: The recovery site has taken over, and the primary site is powered on again. What happens to the address?
    ko: "복구 사이트가 서비스를 이어받은 뒤 주 사이트의 전원이 돌아왔습니다. 주소는 어떻게 될까요?"
  answer:
    en: >-
      Both sites have it: the primary cluster knows nothing of the takeover and starts its resource. So keep its cluster
      from starting at boot (`pcs cluster disable --all`), or use Booth, which gives a ticket to one site only.
    ko: >-
      양쪽 모두 주소를 갖게 됩니다. 주 사이트의 클러스터는 전환된 사실을 모르고 리소스를 시작하기 때문입니다. 부팅할 때
      클러스터가 시작되지 않게 하거나(`pcs cluster disable --all`), 한 사이트에만 티켓을 주는 Booth를 사용하세요.
slide: Disaster recovery (재해 복구, D/R, DR COMMAND)
links:
  - https://manpages.debian.org/bookworm/pcs/pcs.8.en.html
  - https://docs.redhat.com/en/documentation/red_hat_enterprise_linux/9/html/configuring_and_managing_high_availability_clusters/assembly_configuring-disaster-recovery-configuring-and-managing-high-availability-clusters
