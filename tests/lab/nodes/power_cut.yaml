# On a node's own disk, the power loss would discard what a witness writes.
services:
  node2: {x-lab: {disk: host}}
