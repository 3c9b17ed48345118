services:
  node1: {networks: [default, jumbo], x-lab: {groups: [web, front]}}
  node2: {networks: [default, jumbo], x-lab: {groups: [web]}}
networks:
  default:
  jumbo: {driver_opts: {com.docker.network.driver.mtu: "9000"}}
x-lab:
  cluster: {enabled: false}
  storage: {driver: none}
