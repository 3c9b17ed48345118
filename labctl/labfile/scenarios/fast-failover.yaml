# A lost node is replaced in about 6 s: corosync notices after 2.2 s, with any number of nodes (corosync.conf(5):
# consensus is 1.2 times the token). The price: a node that stands still for as long is fenced (docs/explanation/failover.md).
x-lab:
  cluster:
    token_ms: 1000
    token_coefficient_ms: 0
