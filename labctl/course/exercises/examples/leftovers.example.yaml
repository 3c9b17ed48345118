title:
  en: Find out why a resource does not run
  ko: 리소스가 실행되지 않는 이유 찾기
intro:
  en: >-
    The resource `queue` should run on node4, but is stopped. A colleague has left several settings behind. Each round
    is the same: look, name the cause, and change only that.
  ko: >-
    `queue` 리소스는 node4에서 실행되어야 하지만 중지되어 있습니다. 동료가 여러 설정을 그대로 남겨 두었습니다. 매번 방법은
    같습니다. 살펴보고, 원인을 밝히고, 그것만 고칩니다.
nodes: [node4]
start: cluster
prepare:
  - on: node4
    run: |
      pcs property set maintenance-mode=true stop-all-resources=true
      pcs resource create queue ocf:pacemaker:Dummy meta is-managed=false resource-stickiness=0
      pcs constraint location queue prefers {node4.hostname}=100
      crm_resource --resource queue --ban --node {node4.hostname}
    settle: true
steps:
  - on: node4
    run: |
      pcs resource status
      pcs property config
    shows: "maintenance-mode(: |=)true"
    why:
      en: Begin with the resource, and with the settings of the whole cluster.
      ko: 리소스와 클러스터 전체의 설정부터 봅니다.
    look:
      en: With `maintenance-mode`, the cluster does nothing at all. `stop-all-resources` keeps everything stopped.
      ko: "`maintenance-mode`가 켜져 있으면 클러스터는 아무 일도 하지 않습니다. `stop-all-resources`는 모든 리소스를 중지해 둡니다."
  - on: node4
    run: |
      pcs property set maintenance-mode=false stop-all-resources=false
      crm_resource --wait
      pcs resource status
    shows: unmanaged
    why:
      en: Switch both off, and look again.
      ko: 둘 다 끄고 다시 봅니다.
    look:
      en: It is still `unmanaged`, so that is also set on the resource itself.
      ko: 여전히 `unmanaged`이므로 리소스 자체에도 그렇게 설정되어 있는 것입니다.
  - on: node4
    run: |
      pcs resource manage queue
      crm_resource --wait
      pcs resource status
      pcs constraint config --full
    shows: cli-ban-queue
    why:
      en: Give the resource back to the cluster. If it then runs on the wrong node, read the constraints.
      ko: 리소스를 클러스터가 다시 관리하게 합니다. 그런 뒤 엉뚱한 노드에서 실행되면 제약 조건을 읽어 보세요.
    look:
      en: An id that begins with `cli-` is left over from a move or a ban.
      ko: "`cli-`로 시작하는 id는 move나 ban이 남긴 것입니다."
  - on: node4
    run: |
      pcs resource clear queue
      crm_resource --wait
      pcs resource status
    shows: Started node4
    why:
      en: "`clear` removes only such constraints."
      ko: "`clear`는 이런 제약 조건만 지웁니다."
  - on: node4
    run: |
      pcs cluster sync
      pcs cluster reload corosync
    shows: reloaded
    why:
      en: >-
        If a cause is in `corosync.conf`, correct the file on one node. These commands then copy it to all nodes, and
        make Corosync read it.
      ko: >-
        원인이 `corosync.conf`에 있다면 한 노드에서 파일을 고칩니다. 그런 다음 이 두 명령으로 모든 노드에 복사하고
        Corosync가 다시 읽게 합니다.
failure:
  - on: node4
    run: pcs resource disable queue
    settle: true
    printed: false
    why:
      en: Someone has disabled the resource.
      ko: 누군가 리소스를 비활성화했습니다.
  - on: node4
    run: |
      pcs resource cleanup queue >/dev/null
      pcs resource status
    shows: disabled
    why:
      en: Later, the resource is stopped again. Try a cleanup without looking first.
      ko: 나중에 리소스가 또 중지되었습니다. 살펴보지 않고 cleanup부터 해 봅니다.
    look:
      en: >-
        It does not help: a cleanup only erases failures, and with them the evidence. The status names the cause,
        `disabled`.
      ko: 소용이 없습니다. cleanup은 실패 기록을 지울 뿐이고, 단서도 함께 사라집니다. 원인은 상태에 나온 `disabled`입니다.
