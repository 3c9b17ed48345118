# Two nodes: node2 takes over what the utility node does.
services:
  node2:
    x-lab:
      aliases: [storage, cli]
  node3: !reset null
  node4: !reset null
x-lab:
  time:
    server: node2
