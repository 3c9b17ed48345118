title:
  en: Save the lab, change it, and go back
  ko: 랩을 저장하고, 바꾸고, 되돌리기
intro:
  en: >-
    A snapshot saves all nodes at once. Commands with the prompt `host#` are typed on your own machine, outside the
    nodes. For the others, open a shell on the named node first, e.g. with `labctl ssh node2`; `exit` leaves it.
  ko: >-
    스냅샷은 모든 노드를 한꺼번에 저장합니다. 프롬프트가 `host#`인 명령은 노드 밖, 즉 자신의 컴퓨터에서 입력합니다.
    나머지 명령은 `labctl ssh node2` 같은 명령으로 해당 노드의 셸을 연 뒤 입력하고, `exit`로 나옵니다.
nodes: [node2]
start: nodes
prepare:
  - on: host
    run: labctl snapshot delete hosts-ok
steps:
  - on: host
    run: labctl snapshot create hosts-ok
    shows: hosts-ok
    why:
      en: Save the lab under a name of your choice. The nodes keep running.
      ko: 원하는 이름으로 랩을 저장합니다. 노드는 계속 실행됩니다.
  - on: node2
    run: |
      rm /etc/hosts
      cat /etc/hosts
    fails: true
    shows: No such file
    why:
      en: >-
        Now break something on a node: delete a file, and try to read it.
      ko: 이제 노드에서 무언가를 망가뜨려 봅니다. 파일을 지우고 읽어 보세요.
  - on: host
    run: labctl snapshot restore hosts-ok
    shows: hosts-ok
    why:
      en: Return to the snapshot. All nodes restart, and every later change is discarded.
      ko: 스냅샷으로 돌아갑니다. 모든 노드가 다시 시작되고, 그 뒤의 변경은 모두 버려집니다.
  - on: node2
    run: grep node2 /etc/hosts
    shows: node2
    why:
      en: The restart has closed your shell. Log in again, and read the file.
      ko: 재시작으로 셸이 닫혔습니다. 다시 로그인해 파일을 읽어 보세요.
    look:
      en: The file is back.
      ko: 파일이 돌아왔습니다.
failure:
  - on: host
    run: labctl snapshot restore host-ok
    fails: true
    shows: hosts-ok
    why:
      en: A name must be spelled exactly.
      ko: 이름은 정확히 적어야 합니다.
    look:
      en: >-
        Nothing was changed. Read an error to its end: labctl suggests what to do next.
      ko: 아무것도 바뀌지 않았습니다. 오류는 끝까지 읽으세요. labctl이 다음에 할 일을 알려 줍니다.
  - on: host
    run: labctl snapshot list
    shows: hosts-ok
    why:
      en: List the names.
      ko: 이름 목록을 확인합니다.
    look:
      en: labctl takes the other snapshots itself, as starting points of the exercises.
      ko: 나머지 스냅샷은 labctl이 실습의 시작점으로 직접 만든 것입니다.
  - on: host
    run: labctl snapshot delete hosts-ok
    why:
      en: Delete a snapshot when you no longer need it.
      ko: 필요 없어진 스냅샷은 삭제하세요.
