# On top of lab.yaml, for labs with both virtual machines and containers.
services:
  node2:
    x-lab: {mode: vm}
