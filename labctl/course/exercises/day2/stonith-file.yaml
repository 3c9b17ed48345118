id: day2/stonith-file
place: 120
title:
  en: Prepare fencing in a file
  ko: 파일에 펜싱 미리 구성하기
minutes: 20
aim:
  en: >-
    If you set up fencing step by step in a running cluster, it is incomplete for a while and may fence a node
    unexpectedly. Instead, you can copy the configuration (the CIB) to a file, change and test it there, and then
    apply all changes together.
  ko: >-
    실행 중인 클러스터에서 펜싱을 한 단계씩 구성하면 한동안 불완전한 상태가 되어 예기치 않게 노드를 펜싱할 수
    있습니다. 대신 설정(CIB)을 파일로 복사해서 바꾸고 테스트한 다음, 모든 변경을 한 번에 적용할 수 있습니다.
tasks:
  - en: >-
      Fencing is disabled, and only node1, node2 and node3 have fence devices. Prepare the rest on node1 in the file
      `/root/stonith_cfg`. The file must contain the whole configuration of the cluster.
    ko: >-
      펜싱이 꺼져 있고, node1, node2, node3에만 펜스 장치가 있습니다. 나머지를 node1의 `/root/stonith_cfg` 파일에
      준비하세요. 이 파일에는 클러스터의 전체 설정이 있어야 합니다.
  - en: >-
      In this file, add a fence device `fence-node4` for node4, keep it from running on node4, and enable fencing. The
      agent is `fence_ipmilan`, the address of the BMC `{bmc.address}`, the port `{node4.bmc_port}`, the user
      `{bmc.user}`, the password `{bmc.password}`, with `lanplus`.
    ko: >-
      이 파일에 node4용 펜스 장치 `fence-node4`를 추가하고 펜싱을 켜세요. 장치는 node4에서 실행되지 않아야 합니다.
      에이전트는 `fence_ipmilan`, BMC 주소는 `{bmc.address}`, 포트는 `{node4.bmc_port}`, 사용자는 `{bmc.user}`, 암호는
      `{bmc.password}`이고 `lanplus`를 씁니다.
    builds_on: [1]
  - en: Apply the file. At the end, the file and the cluster must have the same configuration.
    ko: 파일을 적용하세요. 마지막에는 파일과 클러스터의 설정이 같아야 합니다.
    builds_on: [1, 2]
hints:
  - en: >-
      Three steps: copy the configuration (`pcs cluster cib FILE`), change the copy (`pcs -f FILE …`), apply it
      (`pcs cluster cib-push FILE`).
    ko: >-
      세 단계입니다. `pcs cluster cib 파일` 명령으로 설정을 복사하고, `pcs -f 파일 …` 명령으로 사본을 바꾸고, `pcs
      cluster cib-push 파일` 명령으로 적용합니다.
  - en: >-
      After `pcs -f /root/stonith_cfg` you can use the usual commands, such as `stonith create`, `constraint location`
      and `property set`.
    ko: >-
      `pcs -f /root/stonith_cfg` 뒤에는 `stonith create`, `constraint location`, `property set` 같은 평소의 명령을
      그대로 쓸 수 있습니다.
    tasks: [2]
  - en: >-
      Test the file before you apply it. `crm_verify -x /root/stonith_cfg -V` finds errors in it, and
      `crm_simulate -S -x /root/stonith_cfg` shows what the cluster would do with it.
    ko: >-
      적용하기 전에 파일을 테스트하세요. `crm_verify -x /root/stonith_cfg -V` 명령은 파일의 오류를 찾고, `crm_simulate -S -x
      /root/stonith_cfg` 명령은 적용했을 때 클러스터가 무엇을 할지 보여 줍니다.
    tasks: [2, 3]
nodes: [node1]
start: cluster
prepare:
  - on: node1
    run: |
      rm -f /root/stonith_cfg
      crm_attribute --name stonith-enabled --update false
      cibadmin --replace --scope fencing-topology --xml-text '<fencing-topology/>'
      cibadmin --delete --xpath "//rsc_location[@rsc='fence-node4']"
      cibadmin --delete --xpath "//primitive[@id='fence-node4']"
    settle: true
solution:
  - on: node1
    run: pcs cluster cib /root/stonith_cfg
    unless: test -s /root/stonith_cfg
    why:
      en: Starts from a copy of the current configuration. An empty file would not be a valid configuration.
      ko: 현재 설정을 복사해서 시작합니다. 빈 파일은 올바른 설정이 아닙니다.
  - on: node1
    run: |
      pcs -f /root/stonith_cfg stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} \
        username={bmc.user} password={bmc.password} lanplus=1 power_wait=0 pcmk_host_list={node4.hostname}
      pcs -f /root/stonith_cfg constraint location fence-node4 avoids {node4.hostname}
      pcs -f /root/stonith_cfg property set stonith-enabled=true
    unless: grep -q 'id="fence-node4"' /root/stonith_cfg
    why:
      en: With `-f`, pcs changes only the file. The cluster does not change yet.
      ko: "`-f`를 쓰면 pcs는 파일만 바꿉니다. 클러스터는 아직 바뀌지 않습니다."
  - on: node1
    run: |
      crm_verify -x /root/stonith_cfg -V
      crm_simulate -S -x /root/stonith_cfg | grep fence-node4
    graded: false
    why:
      en: The file has no errors, and with it the cluster would start `fence-node4`.
      ko: 파일에 오류가 없고, 적용하면 클러스터가 `fence-node4`를 시작합니다.
  - on: node1
    run: pcs cluster cib-push /root/stonith_cfg --config --wait={pace.operation}
    why:
      en: >-
        Applies all changes together. With `--config`, only the configuration is sent, not the state of the resources
        at the time of the copy. Without `--config`, the cluster refuses the file if anything has changed since the
        copy was made.
      ko: >-
        모든 변경을 한 번에 적용합니다. `--config`를 쓰면 복사할 때의 리소스 상태는 빼고 설정만 보냅니다. `--config`가
        없으면 복사한 뒤에 클러스터가 바뀐 경우 거부됩니다.
    timeout: 150
checks:
  - id: copy
    type: command
    task: 1
    on: node1
    run: |
      {include:scripts/report.sh}
      {include:scripts/stonith-file-check-copy.sh}
    point:
      en: /root/stonith_cfg contains the whole configuration of the cluster
      ko: /root/stonith_cfg에 클러스터의 전체 설정이 있습니다
    look: labctl exec node1 -- pcs -f /root/stonith_cfg stonith config
  - id: file
    type: command
    task: 2
    on: node1
    script: scripts/stonith-file-check-file.sh
    point:
      en: The file is a valid configuration with fencing enabled and a device fence-node4 that does not run on node4
      ko: 파일이 올바른 설정이고, 펜싱이 켜져 있으며, node4에서 실행되지 않는 fence-node4 장치가 있습니다
    look: labctl exec node1 -- pcs -f /root/stonith_cfg stonith config
  - id: live
    type: command
    task: 3
    on: node1
    run: |
      {include:scripts/report.sh}
      crm_mon -1 --output-as=xml | grep 'id="fence-node4"' | grep -q 'role="Started"' || exit 1
      stonith_admin --list {node4.hostname} | grep -qx fence-node4 ||
        report "the running cluster cannot use fence-node4 for node4; its pcmk_host_list is" \
          "실행 중인 클러스터가 node4에 fence-node4를 쓸 수 없습니다. pcmk_host_list" \
          "$(crm_resource --resource fence-node4 --get-parameter pcmk_host_list)"
    found:
      en: in the running cluster, fence-node4 is not started
      ko: 실행 중인 클러스터에서 fence-node4가 시작되지 않았습니다
    point:
      en: In the running cluster, fence-node4 is started
      ko: 실행 중인 클러스터에서 fence-node4가 시작되었습니다
    look: labctl exec node1 -- pcs stonith status
  - id: enabled
    type: fencing
    task: 3
    point:
      en: Fencing is enabled, and the cluster does not ignore a loss of quorum
      ko: 펜싱이 켜져 있고, 클러스터가 쿼럼 상실을 무시하지 않습니다
    look: labctl exec node1 -- pcs property
  - id: only
    type: command
    task: 3
    on: node1
    requires: [live]
    timeout: 30
    run: |
      for node in {node1.hostname} {node2.hostname} {node3.hostname}; do
        ! stonith_admin --list $node | grep -x fence-node4 ||
          problem "the cluster may also use fence-node4 for $node, and would switch off node4 instead" \
            "클러스터가 $node 노드에도 fence-node4를 쓸 수 있어서 node4가 대신 꺼지게 됩니다"
      done
    point:
      en: The cluster uses fence-node4 only to fence node4
      ko: 클러스터가 fence-node4를 node4의 펜싱에만 씁니다
    look: labctl exec node1 -- pcs stonith config fence-node4
  - id: same
    type: command
    task: 3
    on: node1
    script: scripts/same_configuration.py /root/stonith_cfg
    point:
      en: The file and the cluster have the same configuration
      ko: 파일과 클러스터의 설정이 같습니다
    look: labctl exec node1 -- bash -c 'cibadmin -Q >/tmp/live; crm_diff -o /tmp/live -n /root/stonith_cfg'
  - type: intact
    requires: [live, enabled]
    strict: true
at_start: [copy, file, live, enabled, same]
also_right:
  - why:
      en: >-
        Fencing is reset to its default, enabled; a rule keeps the device away from node4; only the differences
        are applied.
      ko: 펜싱을 기본값(켜짐)으로 되돌리고, 규칙으로 장치가 node4를 피하게 했으며, 차이만 적용했습니다.
    steps:
      - on: node1
        run: |
          cd /root
          pcs cluster cib before && cp before stonith_cfg
          pcs -f stonith_cfg property set stonith-enabled=
          pcs -f stonith_cfg stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} \
            username={bmc.user} password={bmc.password} lanplus=1 pcmk_host_list={node4.hostname}
          pcs -f stonith_cfg constraint location fence-node4 rule score=-INFINITY '#uname' eq {node4.hostname}
          pcs cluster cib-push stonith_cfg diff-against=before --wait={pace.operation}
        timeout: 240
  - why:
      en: pcmk_host_map names the node, instead of pcmk_host_list.
      ko: pcmk_host_list 대신 pcmk_host_map으로 노드를 지정했습니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs -f /root/stonith_cfg stonith update fence-node4 pcmk_host_list= pcmk_host_map={node4.hostname}:node4
          pcs cluster cib-push /root/stonith_cfg --config
        settle: true
near_miss:
  - why:
      en: The file is changed again after it was applied.
      ko: 적용한 뒤에 파일을 다시 바꿨습니다.
    after: solution
    steps:
      - on: node1
        run: pcs -f /root/stonith_cfg property set stonith-timeout=90s
    fails: same
    says: the configuration in /root/stonith_cfg differs from that of the cluster
  - why:
      en: The device lists all nodes, although its BMC controls only node4.
      ko: BMC는 node4만 제어하는데 장치에 모든 노드를 적었습니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs stonith update fence-node4 pcmk_host_map= \
            pcmk_host_list={node1.hostname},{node2.hostname},{node3.hostname},{node4.hostname}
        settle: true
    fails: only
    says: would switch off node4 instead
  - why:
      en: The file has lost a constraint of the existing devices, and applying it removes that from the cluster.
      ko: 파일에서 기존 장치의 제약 조건이 빠졌고, 파일을 적용하면서 클러스터에서도 사라졌습니다.
    after: solution
    steps:
      - on: node1
        run: |
          pcs -f /root/stonith_cfg constraint delete location-fence-node2-node2
          pcs cluster cib-push /root/stonith_cfg --config
        settle: true
    fails: copy
    says: lacks the constraint that keeps fence-node2 away
  - why:
      en: The device in the file has a wrong password.
      ko: 파일에 있는 장치의 암호가 틀렸습니다.
    steps:
      - on: node1
        run: |
          pcs cluster cib /root/stonith_cfg
          pcs -f /root/stonith_cfg stonith create fence-node4 fence_ipmilan ip={bmc.address} ipport={node4.bmc_port} \
            username={bmc.user} password=mistaken lanplus=1 pcmk_host_list={node4.hostname}
    fails: file
    says: fence-node4 has password=mistaken
debrief:
  remember:
    en: >-
      `pcs -f FILE` changes a copy of the configuration, `crm_simulate` shows what it would do, and `pcs cluster
      cib-push` applies all changes together.
    ko: >-
      `pcs -f 파일` 명령은 설정의 사본을 바꾸고, `crm_simulate` 명령은 그 결과를 미리 보여 주며, `pcs cluster
      cib-push` 명령은 모든 변경을 한 번에 적용합니다.
  question:
    en: >-
      While you edit your copy, a colleague changes the configuration of the cluster. What happens to that change when
      you push your copy with `--config`?
    ko: 사본을 고치는 동안 동료가 클러스터의 설정을 바꿨습니다. `--config`로 push하면 동료의 변경은 어떻게 될까요?
  answer:
    en: >-
      It is lost, because your copy replaces the whole configuration. With `diff-against=ORIGINAL`, only your own
      changes are applied.
    ko: >-
      사본이 설정 전체를 대체하므로 동료의 변경이 사라집니다. `diff-against=원본파일`을 지정하면 직접 바꾼 부분만
      적용됩니다.
slide: A prepared fencing configuration (펜싱 설정 준비, STONITH COMMAND, stonith_cfg)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Administration/html/configuring.html
  - https://github.com/ClusterLabs/pcs
