name: cluster

on: [push, pull_request]

permissions:
  contents: read

jobs:
  failover:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: OWNER/labctl@COMMIT
        with: {family: debian, nodes: 3}
      - name: Deploy the service
        run: ansible-playbook -i examples/ansible/inventory examples/ansible/site.yaml
      - name: Test a failover
        run: |
          first=$(labctl wait resource web --json | jq -r '.nodes[0]')
          labctl fault inject power-off "$first"
          second=$(labctl wait resource web --not-on "$first" --json | jq -r '.nodes[0]')
          page=$(labctl exec "$second" -- curl -fsS --retry 5 --retry-all-errors http://192.168.90.210:8080/)
          test "$page" = "$second"
      - name: Keep the logs
        if: failure() || cancelled()
        uses: OWNER/labctl/report@COMMIT
      - name: Remove the lab
        if: always()
        run: labctl down
