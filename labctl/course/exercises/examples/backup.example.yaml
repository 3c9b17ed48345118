title:
  en: Undo a change, and restore a backup
  ko: 변경 되돌리기와 백업 복원
intro:
  en: >-
    Pacemaker keeps earlier versions of its configuration, called checkpoints. A backup also has Corosync's
    configuration and the keys. The cluster here has the resource `cache`.
  ko: >-
    Pacemaker는 이전 설정을 checkpoint로 보관합니다. 백업에는 Corosync 설정과 키도 들어 있습니다. 이 클러스터에는
    `cache` 리소스가 있습니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node2
    run: |
      pcs property set dc-deadtime=3s
      pcs resource create cache ocf:pacemaker:Dummy
    settle: true
  - on: node2
    run: |
      until grep -q 'id="cache"' /var/lib/pacemaker/cib/cib.xml; do sleep 0.2; done
      rm /var/lib/pacemaker/cib/cib-*.raw* /var/lib/pacemaker/cib/cib.last  # the numbers begin at 0 again
steps:
  - on: all
    run: |
      pcs config backup /root/monday
      ls /root/monday*
    shows: monday.tar.bz2
    why:
      en: Save everything on each node. pcs adds the suffix, and does not overwrite a file.
      ko: 각 노드에서 모든 설정을 저장합니다. 확장자는 pcs가 붙이며, 이미 있는 파일은 덮어쓰지 않습니다.
  - on: node2
    run: pcs resource delete cache
    until: test -e /var/lib/pacemaker/cib/cib-0.raw
    why:
      en: Delete the resource by mistake.
      ko: 실수로 리소스를 지웁니다.
  - on: node2
    run: pcs config checkpoint
    shows: checkpoint 0
    why:
      en: List this node's checkpoints. A change takes one or more of them, so a real cluster has many.
      ko: 이 노드의 checkpoint를 나열합니다. 변경할 때마다 하나 이상 생기므로 실제 클러스터에는 아주 많습니다.
  - on: node2
    run: |
      pcs config checkpoint view 0 | grep -E 'Resource: cache|target-role'
    shows: 'Resource: cache'
    why:
      en: >-
        Look into them, from the newest back, and take the first in which the resource is complete and not stopped; an
        older one would also undo other changes. Without `grep`, you see its options, the constraints and the resource
        defaults, too.
      ko: >-
        최근 것부터 거슬러 올라가며 내용을 보고, 리소스가 온전하고 중지되지 않은 첫 checkpoint를 고르세요. 더 오래된
        것을 고르면 다른 변경까지 되돌아갑니다. `grep`을 빼면 옵션, 제약 조건, 리소스 기본값도 보입니다.
    look:
      en: >-
        Checkpoint 0 has the resource. pcs stops a resource before it deletes it, so the next one has it with
        `target-role=Stopped`. Skip such a checkpoint.
      ko: >-
        checkpoint 0에 리소스가 있습니다. pcs는 리소스를 중지한 뒤에 지우므로, 그다음 checkpoint에는
        `target-role=Stopped` 상태로 들어 있습니다. 그런 checkpoint는 건너뛰세요.
  - on: node2
    run: |
      pcs config checkpoint restore 0
      pcs resource config | grep Resource:
    shows: cache
    settle: true
    why:
      en: >-
        Restore it. The cluster keeps running. Check what else matters to you: `pcs resource defaults` lists the
        defaults, and `pcs resource defaults update NAME=VALUE` sets one again.
      ko: >-
        checkpoint를 복원합니다. 클러스터는 계속 실행됩니다. 다른 중요한 설정도 확인하세요. 기본값은 `pcs resource
        defaults` 명령으로 보고, `pcs resource defaults update 이름=값` 명령으로 다시 설정합니다.
failure:
  - on: node2
    run: pcs config restore --local /root/monday.tar.bz2
    fails: true
    shows: running
    why:
      en: Now restore the backup. `--local` writes the files of this node only. Without it, pcs sends them to all nodes.
      ko: >-
        이번에는 백업을 복원합니다. `--local`은 이 노드의 파일만 복원합니다. 이 옵션이 없으면 pcs가 모든 노드에 파일을
        보냅니다.
    look:
      en: pcs refuses, and says why. `pcs cluster status` confirms that the cluster is running.
      ko: >-
        pcs가 거부하면서 이유를 알려 줍니다. 클러스터가 실행 중인지는 `pcs cluster status` 명령으로 확인할 수 있습니다.
  - on: node2
    run: pcs cluster stop --all
    why:
      en: Stop it on all nodes. One node that kept running would spread its newer configuration again.
      ko: 모든 노드에서 클러스터를 중지합니다. 한 노드라도 계속 실행되면 그 노드의 더 새로운 설정이 다시 퍼집니다.
  - on: all
    run: pcs config restore --local /root/monday.tar.bz2
    why:
      en: Restore the files on every node.
      ko: 모든 노드에서 파일을 복원합니다.
  - on: node2
    run: pcs cluster start --all
    why:
      en: Only then start the cluster again.
      ko: 그런 다음에 클러스터를 다시 시작합니다.
