title:
  en: Write the cluster's events to a file
  ko: 클러스터 이벤트를 파일에 기록하기
intro:
  en: >-
    An alert agent is a program that Pacemaker runs as the user `hacluster` when something happens. It runs on the node
    of the event, so every node needs the program and its file. The cluster here has the resource `job`.
  ko: >-
    알림 에이전트는 이벤트가 생길 때 Pacemaker가 `hacluster` 사용자로 실행하는 프로그램입니다. 이벤트가 생긴 노드에서
    실행되므로 모든 노드에 프로그램과 파일이 필요합니다. 이 클러스터에는 `job` 리소스가 있습니다.
nodes: [node1, node2, node3, node4]
start: cluster
prepare:
  - on: node2
    run: |
      pcs resource create job ocf:pacemaker:Dummy
      pcs constraint location job prefers {node2.hostname}=100
    settle: true
steps:
  - on: all
    run: |
      install --mode=0755 /usr/share/pacemaker/alerts/alert_file.sh.sample /usr/local/bin/log-event
      install --owner=hacluster --group=haclient --mode=0640 /dev/null /var/log/events.log
    why:
      en: >-
        `install` copies a file and sets its owner and mode. The first command installs Pacemaker's sample agent under a
        new name, executable for everybody (`0755`). The second copies the empty `/dev/null` to a file that its owner
        may write (6), its group may read (4), and nobody else may open (0).
      ko: >-
        `install`은 파일을 복사하면서 소유자와 권한을 정합니다. 첫 명령은 Pacemaker의 예제 에이전트를 누구나 실행할 수
        있게(`0755`) 새 이름으로 설치합니다. 둘째 명령은 비어 있는 `/dev/null`을 복사해, 소유자는 쓸 수 있고(6), 그룹은
        읽을 수 있고(4), 그 밖의 사용자는 열 수 없는(0) 빈 파일을 만듭니다.
  - on: node2
    run: |
      pcs alert create id=events description="Events for the night shift" path=/usr/local/bin/log-event
      pcs alert recipient add events id=events-file value=/var/log/events.log
      pcs alert config
    shows: 'Recipient: events-file'
    why:
      en: >-
        Create the alert once, for the whole cluster. The agent receives the recipient's value; this agent takes it as a
        file name.
      ko: >-
        알림은 클러스터 전체에 한 번만 만듭니다. 수신자의 값은 에이전트에 전달되며, 이 에이전트는 그 값을 파일 이름으로
        씁니다.
  - on: node2
    run: pcs resource restart job
    until: grep start /var/log/events.log
    why:
      en: Cause an event.
      ko: 이벤트를 일으킵니다.
  - on: node2
    run: cat /var/log/events.log
    shows: operation 'start' for 'job'
    why:
      en: Read the file on the node that runs `job`.
      ko: >-
        `job`이 실행 중인 노드에서 파일을 읽습니다.
    look:
      en: Each operation has its line. On the other nodes, the file is still empty.
      ko: 동작마다 한 줄씩 기록됩니다. 다른 노드의 파일은 아직 비어 있습니다.
failure:
  - on: node2
    run: |
      rm /var/log/events.log
      touch /var/log/events.log
      pcs resource restart job
      ls -l /var/log/events.log
    shows: root root 0
    why:
      en: Suppose that root has created the file with `touch`.
      ko: root가 `touch` 명령으로 파일을 만들었다고 해 봅시다.
    look:
      en: Its size stays 0, and neither `pcs status` nor the journal shows an error.
      ko: 파일 크기가 계속 0인데 `pcs status`에도 저널에도 오류가 나오지 않습니다.
  - on: node2
    run: runuser -u hacluster -- touch /var/log/events.log
    fails: true
    shows: Permission denied
    why:
      en: Do what the agent does, as its user. `runuser` runs a command as another user.
      ko: 에이전트가 하는 일을 같은 사용자로 해 봅니다. `runuser`는 명령을 다른 사용자로 실행합니다.
    look:
      en: The file belongs to root. `chown hacluster:haclient /var/log/events.log` repairs it.
      ko: 파일의 소유자가 root입니다. `chown hacluster:haclient /var/log/events.log` 명령으로 고칠 수 있습니다.
