id: day2/resource-classes
place: 250
title:
  en: Resource classes, and your own resource agent
  ko: "리소스 클래스와 직접 만드는 에이전트"
minutes: 35
aim:
  en: >-
    A resource agent knows how to control one kind of service. Pacemaker only calls its actions `start`, `stop` and
    `monitor`. systemd units can also be used as agents, but then only the cluster may start them. For a service
    without an agent you can write one in about thirty lines, and `ocf-tester` checks whether it follows the rules.
  ko: >-
    리소스 에이전트는 한 종류의 서비스를 제어하는 방법을 압니다. Pacemaker는 에이전트의 `start`, `stop`, `monitor`
    동작을 호출할 뿐입니다. systemd 유닛도 에이전트로 쓸 수 있지만, 그때는 클러스터만 유닛을 시작해야 합니다.
    에이전트가 없는 서비스는 서른 줄 정도로 직접 만들 수 있고, `ocf-tester`로 규칙을 지키는지 검사할 수 있습니다.
tasks:
  - en: >-
      The web server (`{value.web_server}`) and the mail server (`postfix`) are running on every node and start at
      boot. Hand them over to the cluster: they must not start at boot on any node, and each of them must run on one
      node only.
    ko: >-
      웹 서버(`{value.web_server}`)와 메일 서버(`postfix`)가 모든 노드에서 실행 중이고 부팅할 때 시작됩니다. 이제
      클러스터가 제어하게 하세요. 어느 노드에서도 부팅할 때 시작되면 안 되고, 각각 한 노드에서만 실행되어야 합니다.
  - en: >-
      Create the resource `web` with the class `systemd` (unit `{value.web_server}`), and the resource `mail` with the
      class `service` (unit `{value.mail_server}`).
    ko: >-
      `web` 리소스를 `systemd` 클래스(`{value.web_server}` 유닛)로, `mail` 리소스를 `service`
      클래스(`{value.mail_server}` 유닛)로 만드세요.
  - en: >-
      Write an OCF agent `ocf:course:greeter` and install it on every node. While a resource of this agent is running,
      a file must contain the name of the node. Give the agent a parameter `file` that sets the path of this file,
      with the default `/run/greeter`. The agent must pass `ocf-tester`.
    ko: >-
      OCF 에이전트 `ocf:course:greeter`를 만들어 모든 노드에 설치하세요. 이 에이전트의 리소스가 실행 중이면 파일에
      노드 이름이 들어 있어야 합니다. 파일의 경로는 매개변수 `file`로 지정하며 기본값은 `/run/greeter`입니다.
      에이전트는 `ocf-tester`를 통과해야 합니다.
  - en: Create a resource `greeter` with this agent, and make sure that it starts.
    ko: 이 에이전트로 `greeter` 리소스를 만들고, 시작되는지 확인하세요.
    builds_on: [3]
hints:
  - en: Run `systemctl disable --now` for both units on every node, before you create the resources.
    ko: 리소스를 만들기 전에 모든 노드에서 두 유닛에 `systemctl disable --now` 명령을 실행하세요.
    tasks: [1]
  - en: >-
      `pcs resource create web systemd:{value.web_server}` and `pcs resource create mail service:{value.mail_server}`.
      The resource must use the unit to which the processes belong (see `systemctl status`). On Debian 12,
      `postfix.service` only starts `postfix@-`, and is always shown as active. To change the agent of an existing
      resource, first remove it with `pcs resource delete NAME`.
    ko: >-
      `pcs resource create web systemd:{value.web_server}` 명령과 `pcs resource create mail
      service:{value.mail_server}` 명령을 실행합니다. 리소스에는 프로세스가 속한 유닛을 써야 합니다(`systemctl status`
      명령으로 확인). Debian 12의 `postfix.service`는 `postfix@-`를 시작할 뿐이며 항상 active로 보입니다.
      이미 있는 리소스의 에이전트를 바꾸려면 먼저 `pcs resource delete 이름` 명령으로 지우세요.
    tasks: [2]
  - en: >-
      The agent is the file `/usr/lib/ocf/resource.d/course/greeter`, with mode 755. Use
      `/usr/lib/ocf/resource.d/pacemaker/Dummy` as an example.
    ko: >-
      에이전트는 `/usr/lib/ocf/resource.d/course/greeter` 파일이고 권한은 755입니다.
      `/usr/lib/ocf/resource.d/pacemaker/Dummy`를 예제로 참고하세요.
    tasks: [3]
  - en: >-
      The exit codes: 0 means success, or running; 7 means not running; 3 means an unknown action. Stopping a
      resource that is already stopped is a success.
    ko: >-
      종료 코드는 0이 성공 또는 실행 중, 7이 실행 중 아님, 3이 모르는 동작입니다. 이미 중지된 리소스를 중지하는
      것도 성공입니다.
    tasks: [3]
  - en: >-
      `ocf-tester -n test -o file=/run/test /usr/lib/ocf/resource.d/course/greeter` shows which rules the agent
      breaks.
    ko: >-
      `ocf-tester -n test -o file=/run/test /usr/lib/ocf/resource.d/course/greeter` 명령은 에이전트가 어긴 규칙을
      알려 줍니다.
    tasks: [3, 4]
  - en: >-
      If a resource does not start, `pcs status` shows the failed action. Fix the cause, then run `pcs resource
      cleanup`.
    ko: >-
      리소스가 시작되지 않으면 `pcs status` 명령에서 실패한 동작을 확인하세요. 원인을 고친 뒤 `pcs resource cleanup`
      명령을 실행합니다.
    checks: [greeter, web, mail]
  - en: A clone runs on several nodes. `pcs resource unclone NAME` makes it an ordinary resource again.
    ko: 클론은 여러 노드에서 실행됩니다. `pcs resource unclone 이름` 명령으로 일반 리소스로 되돌립니다.
    checks: [once]
nodes: [node1, node2, node3, node4]
start: cluster
keep: true
prepare:
  - on: all
    run: |
      systemctl enable --now {unit.web} {unit.postfix}
      # ocf-tester calls xmllint, which not every node image has.
      command -v xmllint || {
        cat >/usr/local/bin/xmllint <<'EOF'
      #!/usr/bin/python3
      {include:scripts/xmllint.py}
      EOF
        chmod 755 /usr/local/bin/xmllint
      }
solution:
  - on: all
    run: systemctl disable --now {unit.web} {unit.postfix}
    unless: '! systemctl --quiet is-enabled {unit.web} {unit.postfix}'
    why:
      en: A unit that starts at boot would run on every node, in addition to the one that the cluster starts.
      ko: 부팅할 때 시작되는 유닛은 클러스터가 시작한 것과 별개로 모든 노드에서 실행됩니다.
  - on: all
    script: scripts/resource-classes-write-agent.sh
    why:
      en: >-
        The directory is the provider, the file name is the type. A node without the agent cannot run the resource, so
        every node gets the file.
      ko: 디렉터리가 provider, 파일이 type입니다. 에이전트가 없는 노드는 리소스를 실행할 수 없으므로 모든 노드에 둡니다.
  - on: node1
    run: ocf-tester -n test -o file=/run/test /usr/lib/ocf/resource.d/course/greeter
    graded: false
    why:
      en: >-
        `ocf-tester` calls the agent's actions in different orders. The option `file` gives it a separate file for the
        test.
      ko: "`ocf-tester`는 에이전트의 동작을 여러 순서로 호출합니다. `file` 옵션으로 테스트용 파일을 따로 지정했습니다."
  - on: node1
    run: pcs resource create greeter ocf:course:greeter op monitor interval=10s
    unless: cibadmin --query --xpath '//primitive[@id="greeter"]'
    why:
      en: An OCF agent is named by its class, provider and type.
      ko: OCF 에이전트는 클래스, provider, type으로 지정합니다.
  - on: node1
    run: pcs resource create web systemd:{value.web_server}
    unless: cibadmin --query --xpath '//primitive[@id="web"]'
    why:
      en: The name consists of the class `systemd` and the unit.
      ko: "`systemd` 클래스와 유닛 이름입니다."
  - on: node1
    run: pcs resource create mail service:{value.mail_server}
    settle: true
    unless: cibadmin --query --xpath '//primitive[@id="mail"]'
    why:
      en: The class `service` uses an init script if there is one, otherwise the systemd unit.
      ko: "`service` 클래스는 init 스크립트가 있으면 그것을, 없으면 systemd 유닛을 씁니다."
checks:
  - id: disabled
    type: unit
    task: 1
    units: [web, postfix]
    enabled: false
    point:
      en: The units of the web and the mail server do not start at boot
      ko: 웹 서버와 메일 서버의 유닛이 부팅 시 시작되지 않습니다
    look: labctl exec {node} -- systemctl list-unit-files --state=enabled
  - id: agent
    type: command
    task: 3
    script: scripts/resource-classes-check-agent.sh
    point:
      en: The agent ocf:course:greeter exists and describes its parameter
      ko: ocf:course:greeter 에이전트가 있고 메타데이터에 매개변수가 있습니다
    look: labctl exec {node} -- crm_resource --show-metadata ocf:course:greeter
  - id: greeter
    type: command
    task: 4
    on: node1
    script: scripts/resource-classes-check-resource.sh greeter ocf:course:greeter
    matches: '<resource id="greeter" resource_agent="ocf:course:greeter" role="Started"'
    found:
      en: greeter is not started
      ko: greeter 리소스가 시작되지 않았습니다
    point:
      en: The resource greeter is running with your agent
      ko: 직접 만든 에이전트로 greeter 리소스가 실행 중입니다
    look: labctl exec node1 -- pcs status
  - id: web
    type: command
    task: 2
    on: node1
    script: scripts/resource-classes-check-resource.sh web systemd:{value.web_server}
    matches: '<resource id="web" resource_agent="systemd:{value.web_server}(\.service)?" role="Started"'
    found:
      en: web is not started
      ko: web 리소스가 시작되지 않았습니다
    point:
      en: The resource web is running, with the class systemd
      ko: systemd 클래스의 web 리소스가 실행 중입니다
    look: labctl exec node1 -- pcs status
  - id: mail
    type: command
    task: 2
    on: node1
    script: scripts/resource-classes-check-resource.sh mail service:{value.mail_server}
    matches: '<resource id="mail" resource_agent="service:{value.mail_server}(\.service)?" role="Started"'
    found:
      en: mail is not started
      ko: mail 리소스가 시작되지 않았습니다
    point:
      en: The resource mail is running, with the class service
      ko: service 클래스의 mail 리소스가 실행 중입니다
    look: labctl exec node1 -- pcs status
  - id: once
    type: command
    task: 1
    requires: [web, mail, greeter]
    script: scripts/resource-classes-check-once.sh
    point:
      en: Each service runs only on the node that the cluster has chosen
      ko: 각 서비스가 클러스터가 정한 노드에서만 실행됩니다
    look: labctl exec {node} -- systemctl list-units --type=service --state=active
  - id: tester
    type: again
    task: 3
    on: [node1, node2, node3, node4]
    together: true
    run: ocf-tester -n proof -o file=/run/greeter-proof /usr/lib/ocf/resource.d/course/greeter >&2
    undo: rm -f /run/greeter-proof
    checks: [agent, greeter]
    found:
      en: ocf-tester has found errors in the agent
      ko: ocf-tester가 에이전트에서 오류를 찾았습니다
    point:
      en: The agent passes ocf-tester
      ko: 에이전트가 ocf-tester를 통과합니다
    look: labctl exec node1 -- ocf-tester -n test -o file=/run/test /usr/lib/ocf/resource.d/course/greeter
  - id: parameter
    type: again
    task: 3
    on: [node1, node2, node3, node4]
    together: true
    script: scripts/resource-classes-proof-file.sh
    undo: rm -f /run/greeter-proof
    checks: [greeter]
    requires: [agent, once]
    point:
      en: The agent writes the node's name to the file given by its parameter, or else to /run/greeter
      ko: 에이전트가 매개변수로 지정한 파일에, 지정하지 않으면 /run/greeter에 노드 이름을 씁니다
    look: labctl exec node1 -- cat /usr/lib/ocf/resource.d/course/greeter
  - type: intact
    strict: true
at_start: [disabled, agent, greeter, web, mail]
also_right:
  - why:
      en: The parameter's name in the metadata is in single quotes, after other attributes.
      ko: 메타데이터에서 매개변수 이름을 다른 속성 뒤에 작은따옴표로 적었습니다.
    after: solution
    steps:
      - on: all
        run: |
          sed -i "s/<parameter name=\"file\"/<parameter unique='1' name = 'file'/" /usr/lib/ocf/resource.d/course/greeter
  - why:
      en: >-
        The agent is written in Python and writes the short name of the node, the resource has a file of its own, and
        the units are given by their full names.
      ko: >-
        에이전트를 Python으로 작성해 노드의 짧은 이름을 쓰게 했고, 리소스에 다른 파일을 지정했으며, 유닛은 전체
        이름으로 지정했습니다.
    proofs: true
    steps:
      - on: all
        run: |
          systemctl disable --now {unit.web} {unit.postfix}
          mkdir -p /usr/lib/ocf/resource.d/course
          cat >/usr/lib/ocf/resource.d/course/greeter <<'END'
          #!/usr/bin/python3
          {include:scripts/greeter_agent.py}
          END
          chmod 755 /usr/lib/ocf/resource.d/course/greeter
      - on: node2
        run: |
          pcs resource create greeter ocf:course:greeter file=/run/welcome
          pcs resource create mail service:{value.mail_server}
          pcs resource create web systemd:{value.web_server}.service --wait={pace.operation}
near_miss:
  - why:
      en: On the nodes where greeter is not running, an older agent ignores the parameter file.
      ko: greeter가 실행되지 않는 노드에는 file 매개변수를 무시하는 예전 에이전트가 있습니다.
    after: solution
    steps:
      - on: all
        run: test -e /run/greeter || sed -i 's,^file=.*,file=/run/greeter,' /usr/lib/ocf/resource.d/course/greeter
    fails: parameter
    says: /run/greeter-proof does not contain the name of the node
  - why:
      en: For a stopped resource, the monitor action of the agent returns 1 (error) instead of 7 (not running).
      ko: 에이전트의 monitor가 중지된 리소스에 대해 7(실행 중 아님)이 아니라 1(오류)을 반환합니다.
    after: solution
    steps:
      - {on: all, run: "sed -i 's/OCF_NOT_RUNNING/OCF_ERR_GENERIC/' /usr/lib/ocf/resource.d/course/greeter"}
    fails: tester
    says: should return 7
  - why:
      en: web is cloned, so it runs on every node.
      ko: web을 클론으로 만들어서 모든 노드에서 실행됩니다.
    after: solution
    steps:
      - {on: node1, run: pcs resource clone web, settle: true}
    fails: once
    says: web is cloned
  - why:
      en: The metadata describes another parameter, and has file only in a comment.
      ko: 메타데이터에는 다른 매개변수가 있고, file은 주석에만 있습니다.
    after: solution
    steps:
      - on: node3
        run: |
          sed -i 's/<parameter .*/<!-- <parameter name="file"> --><parameter name="path">/' \
            /usr/lib/ocf/resource.d/course/greeter
    fails: agent
    says: "only these parameters: path"
debrief:
  remember:
    en: systemd must not start a service that the cluster runs. Disable the unit on every node.
    ko: 클러스터가 실행하는 서비스는 systemd가 시작하면 안 됩니다. 모든 노드에서 유닛을 disable하세요.
  question:
    en: Why must the `monitor` action of an agent return 7 for a stopped service, and not 1?
    ko: 중지된 서비스에 대해 에이전트의 `monitor`는 왜 1이 아니라 7을 반환해야 할까요?
  answer:
    en: >-
      7 means "not running", so the cluster may start the service there. 1 means "failed". The cluster checks
      every node before it starts a resource, and with 1 it would find a failure on each of them.
    ko: >-
      7은 "실행 중 아님"이므로 그 노드에서 서비스를 시작해도 된다는 뜻입니다. 1은 "실패"입니다. 클러스터는
      리소스를 시작하기 전에 모든 노드에서 확인하므로, 1을 반환하면 모든 노드에서 실패로 판단합니다.
slide: Resource classes, OCF, systemd, LSB, service (리소스 클래스, RESOURCE)
links:
  - https://github.com/ClusterLabs/OCF-spec
  - https://github.com/ClusterLabs/resource-agents/blob/main/doc/dev-guides/ra-dev-guide.asc
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/resources.html
