self-hosted-runner:
  labels: [ubuntu-26.04] # GitHub's own, but newer than actionlint's list
