name: labctl report
description: Show the state of the labs in the job's log and summary, and upload it with the nodes' logs as an artifact.

inputs:
  lab:
    description: Name of the lab. The default is every lab on the runner.
  evidence:
    description: Directory in which failed drills and tests have saved their evidence. It is added to the artifact.
    default: labctl-evidence

runs:
  using: composite
  steps:
    - id: collect
      shell: bash
      run: python3 "$GITHUB_ACTION_PATH/../ci/distribution/report.py"
      env:
        INPUT_LAB: ${{ inputs.lab }}
        INPUT_EVIDENCE: ${{ inputs.evidence }}
    # The latest version that also works with act's artifact server (nektos/act#6021, #6022).
    - if: ${{ always() && steps.collect.outputs.directory }}
      uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4 # v5.0.0
      with:
        name: ${{ steps.collect.outputs.name }}
        path: ${{ steps.collect.outputs.directory }}
