name: Bug report
description: A command failed, or gave a wrong answer.
body:
  - type: input
    id: version
    attributes:
      label: Version and commit
      description: The output of `labctl --version`.
    validations:
      required: true
  - type: textarea
    id: problem
    attributes:
      label: Problem
      description: The command, its output, and the result that you expected.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Attach the file that `labctl doctor --report report.json` writes. Secrets are redacted, but paths and
        host names remain, so read it first.
