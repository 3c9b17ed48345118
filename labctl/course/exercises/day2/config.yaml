id: day2/config
place: 210
title:
  en: Save the configuration, break it, restore it
  ko: 설정을 저장하고, 망가뜨리고, 되돌리기
minutes: 20
path: 120
aim:
  en: >-
    Pacemaker keeps old versions of its configuration on each node. pcs calls them checkpoints and can restore one
    within a second. But they are lost together with the cluster. A backup is a file that you can store elsewhere.
    It also contains the configuration and the keys of corosync, so it can restore a whole cluster.
  ko: >-
    Pacemaker는 이전 설정을 노드마다 보관합니다. pcs는 이를 checkpoint라고 부르며 1초 안에 되돌릴 수 있습니다.
    하지만 클러스터가 없어지면 checkpoint도 없어집니다. 백업은 다른 곳에 보관할 수 있는 파일입니다. corosync
    설정과 인증 키도 들어 있어 클러스터 전체를 되살릴 수 있습니다.
worked_example: backup
tasks:
  - en: >-
      Somebody has deleted the resource `db`. Bring it back as it was, with its parameter and its constraint; the
      checkpoints on node1 still contain it. The `resource-stickiness` of 100 was set after `db` was created; it must
      still be set afterwards.
    ko: >-
      누군가 `db` 리소스를 삭제했습니다. 매개변수와 제약 조건까지 원래대로 되살리세요. node1의 checkpoint에 아직 남아
      있습니다. `resource-stickiness` 100은 `db`를 만든 뒤에 설정한 것이며, 되살린 뒤에도 남아 있어야 합니다.
  - en: Save the configuration to `/root/cluster.tar.bz2` on each of the four nodes, because any of them may fail.
    ko: 네 노드 모두에서 설정을 `/root/cluster.tar.bz2`에 저장하세요. 어느 노드가 고장 날지 모르기 때문입니다.
    builds_on: [1]
  - en: >-
      Now break the configuration: delete the resource `web`. Then stop the cluster on all nodes and restore the whole
      configuration from the files. At the end, the cluster must run with the same configuration as before.
    ko: >-
      이제 설정을 망가뜨려 보세요. `web` 리소스를 삭제하세요. 그다음 모든 노드에서 클러스터를 멈추고 파일로 전체
      설정을 되돌리세요. 마지막에는 클러스터가 이전과 같은 설정으로 실행 중이어야 합니다.
hints:
  - en: >-
      `pcs config checkpoint` lists the checkpoints, `pcs config checkpoint view NUMBER` shows one of them. Look for
      the newest one that contains `db`, and restore it with `pcs config checkpoint restore NUMBER`.
    ko: >-
      `pcs config checkpoint` 명령으로 목록을, `pcs config checkpoint view 번호` 명령으로 내용을 볼 수 있습니다.
      `db`가 들어 있는 가장 최근 것을 찾아 `pcs config checkpoint restore 번호` 명령으로 되돌리세요.
    tasks: [1]
  - en: >-
      The checkpoints are the files `/var/lib/pacemaker/cib/cib-NUMBER.raw`. `grep -l` finds those with `db`, `ls -t`
      sorts them by time, newest first.
    ko: >-
      checkpoint는 `/var/lib/pacemaker/cib/cib-번호.raw` 파일입니다. `grep -l` 명령으로 `db`가 있는 파일을 찾고, `ls
      -t` 명령으로 최근 순서대로 볼 수 있습니다.
    tasks: [1]
  - en: >-
      `pcs config backup /root/cluster` adds `.tar.bz2` to the name. Without a name, pcs prints the archive itself to
      the terminal. Make the backup after `db` is back, and before you delete `web`.
    ko: >-
      `pcs config backup /root/cluster` 명령은 이름에 `.tar.bz2`를 붙입니다. 이름이 없으면 압축 파일 내용이 터미널에
      출력됩니다. 백업은 `db`를 되살린 뒤, `web`을 삭제하기 전에 만드세요.
    tasks: [2]
  - en: >-
      `pcs cluster stop --all`, then `pcs config restore /root/cluster.tar.bz2` on one node, or the same with
      `--local` on each node. Finally `pcs cluster start --all`.
    ko: >-
      `pcs cluster stop --all` 명령으로 멈춘 뒤, 한 노드에서 `pcs config restore
      /root/cluster.tar.bz2` 명령을 실행하거나 노드마다 `--local` 옵션을 붙여 실행합니다. 마지막으로 `pcs
      cluster start --all` 명령을 실행합니다.
    tasks: [3]
notes:
  - text:
      en: "The cluster of this exercise elects its DC faster than usual: `dc-deadtime` is 3 s instead of 20 s."
      ko: 이 실습의 클러스터는 평소보다 DC를 빨리 선출합니다. `dc-deadtime`이 20초가 아니라 3초입니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: all
    run: date +%s >/var/lib/exercise-started
  - on: node1
    script: scripts/config-prepare.sh
    settle: true
  - on: node1
    run: |
      # Resource and constraint at once, so that no version in between holds only one of them.
      cibadmin --query --scope configuration | python3 -c "$(cat <<'END'
      {include:scripts/config_remove_db.py}
      END
      )" | cibadmin --replace --scope configuration --xml-pipe
    settle: true
  - on: node1
    run: |
      for i in $(seq $((10 * {pace.grace}))); do grep -q 'id="db"' /var/lib/pacemaker/cib/cib.xml || break; sleep 0.1; done
solution:
  - on: node1
    run: |
      pcs config checkpoint
      cd /var/lib/pacemaker/cib
      number=$(ls -tr cib-*.raw | xargs grep -l 'id="db"' | tail -n 1 | tr -dc 0-9)
      pcs config checkpoint restore $number
    unless: cibadmin --query --xpath '//primitive[@id="db"]'
    settle: true
    why:
      en: >-
        The newest checkpoint with `db` contains every change made before the deletion, including the stickiness. Its
        number varies, so the third line looks it up; `pcs config checkpoint view NUMBER` also lets you find it.
      ko: >-
        `db`가 있는 가장 최근 checkpoint에는 stickiness를 포함하여 삭제 전의 변경이 모두 들어 있습니다. 번호는
        그때마다 다르므로 셋째 줄에서 찾습니다. `pcs config checkpoint view 번호` 명령으로 직접 찾아도 됩니다.
  - on: all
    run: |
      rm -f /root/cluster.tar.bz2
      pcs config backup /root/cluster
    unless: >-
      python3 -c 'import tarfile; read = tarfile.open("/root/cluster.tar.bz2").extractfile;
      assert b"\"db\"" in read("cib.xml").read()'
    why:
      en: >-
        pcs does not overwrite an older archive. The archive contains the CIB, `corosync.conf` and the keys. Keep it
        where nobody else can read it.
      ko: >-
        pcs는 이미 있는 파일을 덮어쓰지 않습니다. 파일에는 CIB, `corosync.conf`, 인증 키가 들어 있습니다. 다른 사람이
        볼 수 없게 보관하세요.
  - on: node1
    run: pcs resource delete web
    unless: "! crm_resource --resource web --query-xml"
    why:
      en: This is the change that the backup will undo.
      ko: 백업으로 되돌릴 변경입니다.
  - on: node1
    run: pcs cluster stop --all
    why:
      en: >-
        `pcs config restore` replaces files that a running cluster uses, so pcs asks you to stop the cluster
        first.
      ko: >-
        `pcs config restore` 명령은 실행 중인 클러스터가 쓰는 파일을 바꾸므로, pcs는 먼저 클러스터를 멈추라고
        요구합니다.
    timeout: 180
  - on: all
    run: pcs config restore --local /root/cluster.tar.bz2
    why:
      en: Restores each node from its own file. Without `--local`, one node sends its file to all nodes, which takes longer.
      ko: 노드마다 자기 파일로 되돌립니다. `--local`이 없으면 한 노드가 모든 노드에 파일을 보내며 더 오래 걸립니다.
  - on: node1
    run: pcs cluster start --all --wait={pace.start}
    why:
      en: Restoring does not start the cluster.
      ko: 설정을 되돌려도 클러스터는 시작되지 않습니다.
    timeout: 180
checks:
  - id: db
    type: cib
    effective: true
    task: 1
    on: node1
    xpath: >-
      /cib/configuration[resources/primitive[@id="db"]/instance_attributes/nvpair[@name="fake" and @value="db-data"] and
      constraints/rsc_location[@rsc="db" and @node="{node2.hostname}" and @score="200"]]
    count: 1
    point:
      en: db is back, with its parameter and its preference for node2
      ko: db가 매개변수, node2 선호 설정과 함께 돌아왔습니다
    look: labctl exec node1 -- pcs config
  - id: newest
    type: cib
    effective: true
    task: 1
    on: node1
    xpath: /cib/configuration/rsc_defaults//nvpair[@name="resource-stickiness" and @value="100"]
    count: 1
    point:
      en: The resource-stickiness of 100 is still set
      ko: resource-stickiness 100이 그대로 설정되어 있습니다
    look: labctl exec node1 -- pcs resource defaults
  - id: backup
    type: command
    task: 2
    run: |
      file=/root/cluster.tar.bz2
      test -e $file || problem "$file does not exist" "$file 파일이 없습니다"
      cib=$(python3 -c 'import sys, tarfile; print(tarfile.open(sys.argv[1]).extractfile("cib.xml").read().decode())' $file) ||
        problem "$file is not an archive with a cib.xml" "$file 파일이 cib.xml이 들어 있는 아카이브가 아닙니다"
      for id in db web; do
        grep -qz "<primitive [^>]*id=\"$id\"" <<<"$cib" || problem "the backup has no resource $id" "백업에 $id 리소스가 없습니다"
      done
    point:
      en: /root/cluster.tar.bz2 is a backup that contains db and web
      ko: /root/cluster.tar.bz2가 db와 web이 들어 있는 백업입니다
    look: labctl exec {node} -- tar -tvf /root/cluster.tar.bz2
  - id: deleted
    type: command
    task: 3
    any: true
    requires: [backup]
    script: scripts/cib_once_had.py "//resources[.//primitive[@id='db'] and not(.//primitive[@id='web'])]"
    timeout: 30
    found:
      en: web has not been deleted since db came back
      ko: db를 되살린 뒤로 web을 삭제한 적이 없습니다
    point:
      en: web was deleted from the configuration
      ko: 설정에서 web을 삭제한 적이 있습니다
    look: labctl exec node1 -- pcs resource
  - id: restored
    type: command
    task: 3
    requires: [backup]
    # pcs deletes cib.xml.sig when it restores cib.xml, and Pacemaker reports that at its next start.
    run: journalctl --since "@$(cat /var/lib/exercise-started)" --identifier pacemaker-based --output cat
    contains: No on-disk digest present
    found:
      en: Pacemaker on this node has not started from a restored configuration
      ko: 이 노드의 Pacemaker가 백업에서 되돌린 설정으로 시작된 적이 없습니다
    point:
      en: The node's files were restored from the backup, and the cluster was started with them
      ko: 노드의 파일을 백업에서 되돌리고 그 파일로 클러스터를 시작했습니다
    look: labctl logs {node} --unit pacemaker
  - id: same
    type: command
    task: 3
    on: node1
    requires: [backup]
    script: scripts/same_configuration.py /root/cluster.tar.bz2
    found:
      en: the live configuration differs from the backup
      ko: 현재 설정이 백업과 다릅니다
    point:
      en: The live configuration is the same as in the backup
      ko: 현재 설정이 백업과 같습니다
    look: labctl exec node1 -- pcs config
  - id: cluster
    type: cluster
    task: 3
    name: "{cluster.name}"
    members: [node1, node2, node3, node4]
    point:
      en: All four nodes are online in one cluster with quorum
      ko: 네 노드가 모두 한 클러스터에서 online이고 쿼럼이 있습니다
    look: labctl exec node1 -- pcs status
  - type: intact
    requires: [cluster]
    strict: true
at_start: [db, backup]
also_right:
  - why:
      en: db is created again by hand instead of restored, and one node sends its backup to all nodes.
      ko: checkpoint로 되돌리지 않고 db를 직접 다시 만들었으며, 한 노드의 백업으로 모든 노드를 되돌렸습니다.
    steps:
      - on: node1
        run: |
          pcs resource create db ocf:pacemaker:Dummy fake=db-data op monitor interval=10s
          pcs constraint location db prefers {node2.hostname}=200
          crm_resource --wait
      - {on: all, run: pcs config backup /root/cluster}
      - on: node2
        run: |
          sleep 1
          pcs resource delete web
          pcs cluster stop --all
          pcs config restore /root/cluster.tar.bz2
          pcs cluster start --all --wait={pace.start}
        timeout: 300
near_miss:
  - why:
      en: "The restored checkpoint is too old: it is from before the stickiness was set."
      ko: stickiness를 설정하기 전의 오래된 checkpoint로 되돌렸습니다.
    after: solution
    steps:
      - {on: node1, run: crm_attribute --type rsc_defaults --name resource-stickiness --delete}
    fails: newest
    says: The resource-stickiness of 100 is still set
debrief:
  remember:
    en: >-
      A backup that exists only on the nodes of the cluster is lost together with them. It also contains the keys,
      so protect it like a password.
    ko: 클러스터의 노드에만 있는 백업은 노드와 함께 사라집니다. 키도 들어 있으니 암호처럼 보호하세요.
  question:
    en: Why must you stop the cluster to restore a backup, but not to restore a checkpoint?
    ko: 백업으로 되돌릴 때는 클러스터를 멈춰야 하는데, checkpoint로 되돌릴 때는 왜 그렇지 않을까요?
  answer:
    en: >-
      A backup replaces files that corosync and Pacemaker read only when they start. A checkpoint is applied to
      the running cluster, like any other change of the configuration.
    ko: >-
      백업은 corosync와 Pacemaker가 시작할 때 읽는 파일을 바꿉니다. checkpoint는 다른 설정 변경과 똑같이 실행 중에
      적용됩니다.
slide: Config, checkpoint, backup, restore (설정의 백업과 복원, CONFIG/COMMAND)
links:
  - https://github.com/ClusterLabs/pcs
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/configuring.html
