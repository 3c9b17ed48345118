id: day1/install
place: 65
title:
  en: Install the cluster software
  ko: 클러스터 소프트웨어 설치하기
minutes: 10
path: 35
aim:
  en: >-
    A new server has no cluster software. Every node needs three packages: corosync knows which nodes are alive,
    pacemaker decides where services run, and pcs configures both. pcs reaches the nodes through its daemon pcsd, and
    signs in there as the user `hacluster`.
  ko: >-
    새 서버에는 클러스터 소프트웨어가 없습니다. 모든 노드에 패키지 세 개가 필요합니다. corosync는 어느 노드가 살아
    있는지 파악하고, pacemaker는 서비스를 어디에서 실행할지 정하며, pcs는 이 둘을 설정합니다. pcs는 pcsd 데몬을 통해
    각 노드에 접속하고, `hacluster` 사용자로 인증합니다.
worked_example: packages
tasks:
  - en: >-
      On node1, node2 and node3, install the packages `pacemaker`, `corosync` and `pcs` with
      `{value.package_manager}`. On CentOS and its relatives, enable the repository `highavailability` for this. On
      Debian, fetch the package lists first.
    ko: >-
      node1, node2, node3에 `{value.package_manager}` 명령으로 `pacemaker`, `corosync`, `pcs` 패키지를 설치하세요.
      CentOS 계열에서는 `highavailability` 저장소를 활성화해야 합니다. Debian에서는 먼저 패키지 목록을 받으세요.
  - en: On the three nodes, set the password of the user `hacluster` to `{password.hacluster}`.
    ko: 세 노드에서 `hacluster` 사용자의 암호를 `{password.hacluster}`로 설정하세요.
  - en: On the three nodes, make sure that the service `pcsd` is running, and that it starts at boot.
    ko: 세 노드에서 `pcsd` 서비스가 실행 중이고 부팅할 때도 시작되게 하세요.
  - en: >-
      Leave the nodes without a cluster, so that you can create your own. Debian's packages start an example cluster
      on each node: remove it, with its configuration. Those of CentOS start none.
    ko: >-
      나중에 직접 클러스터를 만들 수 있도록 노드에 클러스터가 없는 상태로 두세요. Debian의 패키지는 노드마다 예제
      클러스터를 시작하므로, 설정과 함께 제거하세요. CentOS의 패키지는 클러스터를 시작하지 않습니다.
hints:
  - en: >-
      The order on each node is: repository or package lists, installation, password, pcsd. If a package is "not found",
      the first step is missing.
    ko: >-
      각 노드에서 저장소 또는 패키지 목록, 설치, 암호, pcsd 순서로 합니다. 패키지를 찾을 수 없다고 나오면 첫 단계를
      빠뜨린 것입니다.
  - en: >-
      On CentOS, `dnf repolist --all` lists the repositories. `dnf config-manager --set-enabled highavailability`
      enables one permanently, and the option `--enablerepo=highavailability` for one command. On Debian, run `apt-get
      update`.
    ko: >-
      CentOS에서는 `dnf repolist --all` 명령으로 저장소를 봅니다. `dnf config-manager --set-enabled highavailability`
      명령은 저장소를 계속 활성화하고, `--enablerepo=highavailability` 옵션은 그 명령에서만 활성화합니다. Debian에서는
      `apt-get update` 명령을 실행하세요.
    tasks: [1]
  - en: "On each node: `{value.package_manager} install -y {value.cluster_install_option} pacemaker corosync pcs`."
    ko: >-
      각 노드에서 `{value.package_manager} install -y {value.cluster_install_option} pacemaker corosync pcs` 명령을
      실행합니다.
    tasks: [1]
  - en: "On each node: `passwd hacluster`, then `systemctl enable --now {unit.pcsd}`."
    ko: 각 노드에서 `passwd hacluster` 명령과 `systemctl enable --now {unit.pcsd}` 명령을 실행합니다.
    tasks: [2, 3]
  - en: >-
      `pcs cluster destroy` stops the cluster on this node, and deletes its configuration. Run it on each node, and
      answer `yes` if it asks.
    ko: >-
      `pcs cluster destroy` 명령은 이 노드의 클러스터를 중지하고 설정을 지웁니다. 각 노드에서 실행하고, 확인을 물으면
      `yes`를 입력하세요.
    tasks: [4]
notes:
  - text:
      en: >-
        The packages come from the distribution's mirror. Their libraries, the resource and fence agents, and the user
        `hacluster` are still on the nodes, so the download is small. On a new server, also install the fence agents.
        On Debian 13, add `fence-agents-` to the packages. The minus keeps apt from installing this recommended
        package, which needs the large libraries of several clouds.
      ko: >-
        패키지는 배포판의 미러에서 받습니다. 라이브러리, 리소스 에이전트와 펜스 에이전트, `hacluster` 사용자는 노드에
        남아 있으므로 받을 양이 적습니다. 새 서버에서는 펜스 에이전트도 설치하세요. Debian 13에서는
        패키지 이름 뒤에 `fence-agents-` 인수도 적으세요. 끝에 빼기 기호를 붙이면 apt가 이 추천 패키지를 설치하지
        않습니다. 이 패키지에는 여러 클라우드의 큰 라이브러리가 필요합니다.
needs: [mirror]
nodes: [node1, node2, node3]
start: nodes
prepare:
  - on: all
    script: scripts/unprepare-pcsd.sh
  - on: all
    script: scripts/install-remove-packages.sh
solution:
  - on: all
    run: |
      {value.package_manager} {value.package_refresh}
      {value.package_manager} install -y {value.cluster_install_option} pacemaker corosync pcs
    timeout: 600
    why:
      en: >-
        Fetches the package lists, and installs the packages. CentOS has them in a repository that is disabled by
        default. On Debian, tools such as `crm_mon` come as a recommended package.
      ko: >-
        패키지 목록을 받고 패키지를 설치합니다. CentOS에서는 이 패키지가 기본적으로 비활성화된 저장소에 있습니다.
        Debian에서는 `crm_mon` 같은 도구가 추천 패키지로 함께 설치됩니다.
  - on: all
    run: echo hacluster:{password.hacluster} | chpasswd
    why:
      en: The packages create `hacluster` without a password, so pcs could not sign in.
      ko: 패키지는 `hacluster` 사용자를 암호 없이 만들기 때문에, 그대로는 pcs가 인증할 수 없습니다.
  - on: all
    run: systemctl enable --now {unit.pcsd}
    graded: false  # Debian's package has done it
    why:
      en: Starts pcsd now and at every boot. Debian does that during the installation; CentOS does not.
      ko: pcsd를 지금 시작하고 부팅할 때마다 시작되게 합니다. Debian은 설치할 때 이렇게 해 주지만 CentOS는 하지 않습니다.
  - on: all
    run: pcs cluster destroy
    graded: false  # only Debian's packages start a cluster
    why:
      en: >-
        Removes Debian's example cluster, because `pcs cluster setup` refuses a node that has one. On CentOS, there is
        nothing to remove. Never run this on a node whose cluster you still need.
      ko: >-
        클러스터가 있는 노드는 `pcs cluster setup` 명령이 거부하므로 Debian의 예제 클러스터를 제거합니다. CentOS에서는
        제거할 것이 없습니다. 아직 필요한 클러스터의 노드에서는 절대 실행하지 마세요.
checks:
  - id: packages
    type: command
    task: 1
    run: |
      is_installed() {
        if command -v dnf; then rpm -q "$1"; else dpkg-query -W -f '${Status}' "$1" | grep 'ok installed'; fi
      } >/dev/null 2>&1
      missing=
      for package in pacemaker corosync pcs; do
        is_installed $package || missing="${missing:+$missing, }$package"
      done
      [ -z "$missing" ] || problem "not installed: $missing" "설치되지 않음: $missing"
      command -v crm_mon >/dev/null ||
        problem "crm_mon is missing (package {value.pacemaker_tools})" "crm_mon이 없습니다({value.pacemaker_tools} 패키지)"
    point:
      en: pacemaker with its tools, corosync and pcs are installed
      ko: pacemaker와 그 도구, corosync, pcs가 설치되어 있습니다
    look: labctl exec {node} -- which pacemakerd crm_mon corosync pcs
  - id: password
    type: password
    task: 2
    user: hacluster
    password: "{password.hacluster}"
    point:
      en: hacluster has the password given in the task
      ko: hacluster의 암호가 과제에 적힌 것과 같습니다
    look: labctl exec {node} -- passwd -S hacluster
  - id: pcsd
    type: unit
    task: 3
    units: [pcsd]
    active: true
    enabled: true
    requires: [packages]
    point:
      en: pcsd is running and starts at boot
      ko: pcsd가 실행 중이고 부팅 시 시작됩니다
    look: labctl exec {node} -- systemctl status pcsd
  - id: unused
    type: command
    task: 4
    requires: [packages]
    # `pcs cluster setup` refuses a node with any of these.
    run: |
      for unit in {unit.corosync} {unit.pacemaker}; do
        ! systemctl is-active --quiet $unit || problem "$unit is running" "$unit 서비스가 실행 중입니다"
      done
      for file in /etc/corosync/corosync.conf /var/lib/pacemaker/cib/cib.xml; do
        [ ! -e $file ] || problem "$file exists" "$file 파일이 있습니다"
      done
    point:
      en: The node runs no cluster, and has no cluster configuration
      ko: 노드에 실행 중인 클러스터도, 클러스터 설정도 없습니다
    look: labctl exec {node} -- pcs cluster status
  - type: intact
at_start: [packages, password]
also_right:
  - why:
      en: >-
        The password comes first, the repository is enabled permanently, corosync comes as a dependency, and the example
        cluster is removed by hand.
      ko: 암호를 먼저 정하고, 저장소를 계속 활성화했으며, corosync는 의존성으로 설치하고, 예제 클러스터는 직접 지웠습니다.
    steps:
      - on: all
        run: |
          printf '%s\n' {password.hacluster} {password.hacluster} | passwd hacluster
          if command -v dnf; then
            dnf config-manager --set-enabled highavailability
            dnf install -y pcs pacemaker {value.pacemaker_tools}
          else
            apt-get update
            apt-get install -y --no-install-recommends pcs pacemaker {value.pacemaker_tools}
          fi
          systemctl enable {unit.pcsd}
          systemctl start {unit.pcsd}
          systemctl disable --now {unit.pacemaker} {unit.corosync}
          rm -f /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*
        timeout: 600
near_miss:
  - why:
      en: A cluster was stopped, but its configuration is still there.
      ko: 클러스터를 중지했지만 설정은 그대로 남아 있습니다.
    after: solution
    steps:
      - on: node1
        run: "printf 'totem {\\n  version: 2\\n  cluster_name: debian\\n}\\n' >/etc/corosync/corosync.conf"
    fails: unused
    says: /etc/corosync/corosync.conf exists
  - why:
      en: pcsd was started, but not enabled.
      ko: pcsd를 시작했지만 enable하지 않았습니다.
    after: solution
    steps:
      - {on: node2, run: "systemctl disable {unit.pcsd}"}
    fails: pcsd
    says: pcsd is disabled at boot
  - why:
      en: The password was forgotten on one node.
      ko: 한 노드에서 암호 설정을 빠뜨렸습니다.
    after: solution
    steps:
      - {on: node3, run: "usermod -p '!' hacluster"}
    fails: password
    says: has a different password, or none
  - why:
      en: One node has Pacemaker, but not pcs.
      ko: 한 노드에 Pacemaker만 있고 pcs는 없습니다.
    after: solution
    steps:
      - on: node3
        run: if command -v dnf; then rpm --erase --nodeps pcs; else dpkg --remove pcs; fi
    fails: packages
    says: "not installed: pcs"
debrief:
  remember:
    en: >-
      Every node needs the same packages, a password for `hacluster`, and a running pcsd. From then on, you can do
      everything with pcs on one node.
    ko: >-
      모든 노드에 같은 패키지, `hacluster`의 암호, 실행 중인 pcsd가 필요합니다. 그다음부터는 한 노드에서 pcs로 모든 일을
      할 수 있습니다.
  question:
    en: You have started pcsd, but neither corosync nor pacemaker. Why not?
    ko: pcsd는 시작했지만 corosync와 pacemaker는 시작하지 않았습니다. 왜일까요?
  answer:
    en: >-
      They need a configuration that names all nodes, and a shared key. `pcs cluster setup` creates both and sends them
      to each node through pcsd, so pcsd must run first.
    ko: >-
      이 둘에는 모든 노드가 적힌 설정과 공유 키가 필요합니다. `pcs cluster setup` 명령이 이를 만들어 pcsd를 통해 각
      노드에 보내므로, pcsd가 먼저 실행되고 있어야 합니다.
slide: Installing the packages (INSTALL PACEMAKER)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Clusters_from_Scratch/html/cluster-setup.html
  - https://github.com/ClusterLabs/pcs
