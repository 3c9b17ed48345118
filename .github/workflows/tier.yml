# One call of ./lab test, with its report. The other workflows call this for the quick tests and for each area.
name: tier

on:
  workflow_call:
    inputs:
      name: {type: string, required: true}
      family: {type: string, required: true}
      minutes: {type: number, required: true}
      required: {type: boolean, required: true} # a job that calls a workflow cannot have continue-on-error
      selection: {type: string, default: ""} # an area or a path; by default the quick tests
      option: {type: string, default: ""} # of pytest

permissions:
  contents: read

jobs:
  test:
    name: ${{ inputs.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    continue-on-error: ${{ !inputs.required }}
    env:
      LABCTL_FAMILY: ${{ inputs.family }}
      SELECTION: ${{ inputs.selection }}
      OPTION: ${{ inputs.option }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade test runs the released commits
      - id: guest
        uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.9" # of Enterprise Linux 9's nodes
          update-environment: false
      # A runner guarantees 14 GB. The area classes needs 25 GiB, and tests/hosts has four userlands with an image each.
      - name: free about 17 GB of disk space
        if: inputs.selection != '' && runner.environment == 'github-hosted'
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup
      - run: mkdir -p reports
      - env:
          LABCTL_TEST_GUEST_PYTHON: ${{ steps.guest.outputs.python-path }}
        run: ./lab test ${SELECTION:+"$SELECTION"} ${OPTION:+"$OPTION"} --junitxml=reports/junit.xml
      - name: reports belong to root
        if: always()
        run: sudo chown -R "$(id -u)" reports
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: reports-${{ inputs.name }}-${{ inputs.family }}
          path: reports/
          if-no-files-found: ignore
