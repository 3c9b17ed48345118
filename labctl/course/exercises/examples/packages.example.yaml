title:
  en: Prepare a new server for a cluster
  ko: 새 서버를 클러스터용으로 준비하기
intro:
  en: node4 has no cluster software yet. CentOS installs packages with `dnf`, and Debian with `apt-get`.
  ko: node4에는 아직 클러스터 소프트웨어가 없습니다. CentOS는 `dnf`로, Debian은 `apt-get`으로 패키지를 설치합니다.
nodes: [node4]
start: nodes
prepare:
  - on: node4
    script: ../day1/scripts/unprepare-pcsd.sh
  - on: node4
    script: ../day1/scripts/install-remove-packages.sh
steps:
  - on: node4
    run: "{value.package_manager} {value.package_refresh}"
    timeout: 600
    why:
      en: Fetch the lists of the packages that the distribution's mirror offers.
      ko: 배포판의 미러가 제공하는 패키지의 목록을 받습니다.
  - on: node4
    run: |
      {value.package_manager} install -y {value.cluster_install_option} pacemaker pcs >install.log 2>&1
      pacemakerd --version
      pcs --version
    shows: Pacemaker \d
    timeout: 600
    why:
      en: >-
        Install Pacemaker and pcs; corosync comes with them. `-y` answers the questions. On CentOS, the next argument
        enables the repository with the cluster's packages; on Debian, it selects the recommended packages. Leave out
        `>install.log 2>&1` to watch the installation.
      ko: >-
        Pacemaker와 pcs를 설치합니다. corosync도 함께 설치됩니다. `-y`는 질문에 자동으로 답합니다. 그다음 인수는
        CentOS에서는 클러스터 패키지가 있는 저장소를 활성화하고, Debian에서는 함께 설치할 추천 패키지를 정합니다. 설치 과정을
        보려면 `>install.log 2>&1` 부분을 빼세요.
    look:
      en: Both programs print their version. All nodes of a cluster should have the same.
      ko: 두 프로그램이 버전을 출력합니다. 한 클러스터의 노드는 모두 버전이 같아야 합니다.
  - on: node4
    run: |
      echo hacluster:demo-secret | chpasswd
      passwd -S hacluster
    shows: hacluster P
    why:
      en: Give the user `hacluster` a password. `passwd hacluster` does the same with a prompt.
      ko: "`hacluster` 사용자의 암호를 정합니다. `passwd hacluster` 명령으로 직접 입력해도 됩니다."
    look:
      en: "`P` or `PS` means that it has a password; `L` or `LK` would mean locked."
      ko: "`P`나 `PS`는 암호가 있다는 뜻이고, `L`이나 `LK`는 잠겨 있다는 뜻입니다."
  - on: node4
    run: |
      systemctl enable --now {unit.pcsd}
      systemctl is-active {unit.pcsd}
    shows: ^active
    why:
      en: "`enable` starts pcsd at every boot, and `--now` also starts it at once."
      ko: "`enable`은 부팅할 때마다 pcsd를 시작하게 하고, `--now`는 지금 바로 시작합니다."
  - on: node4
    run: pcs cluster destroy
    why:
      en: >-
        Debian's packages have started an example cluster of this one node. Remove it, or the node cannot join yours.
        CentOS does not need this step.
      ko: >-
        Debian의 패키지는 이 노드 하나로 된 예제 클러스터를 시작해 두었습니다. 제거하지 않으면 이 노드를 다른 클러스터에
        넣을 수 없습니다. CentOS에서는 이 단계가 필요 없습니다.
failure:
  - on: node4
    run: "{value.package_manager} install -y pcsd"
    fails: true
    shows: Unable to (locate package|find a match:) pcsd
    timeout: 600
    why:
      en: Now ask for a package that the package manager does not know.
      ko: 이번에는 패키지 관리자가 모르는 패키지를 요청해 봅니다.
    look:
      en: >-
        Here the name is wrong: pcsd is part of the package `pcs`. A right name gives the same error if its repository
        is disabled, or if the package lists were never fetched.
      ko: >-
        여기서는 이름이 틀렸습니다. pcsd는 `pcs` 패키지에 들어 있습니다. 이름이 맞아도 저장소가 비활성화되어 있거나 패키지
        목록을 받은 적이 없으면 같은 오류가 납니다.
