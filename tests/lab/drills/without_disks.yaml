x-lab:
  disk: host
