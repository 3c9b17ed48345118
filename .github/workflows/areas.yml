# Every area of tests/lab for one family, side by side. ci.yml calls this weekly, and release.yml before it publishes.
name: areas

on:
  workflow_call:
    inputs:
      family: {type: string, required: true}
      required: {type: boolean, required: true}

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      areas: ${{ steps.list.outputs.areas }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        working-directory: tests/lab
        run: echo "areas=$(basename --multiple -- */ | jq --raw-input --null-input --compact-output '[inputs]')" >> "$GITHUB_OUTPUT"

  area:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        area: ${{ fromJSON(needs.list.outputs.areas) }}
    uses: ./.github/workflows/tier.yml # zizmor: ignore[self-repository] actionlint does not know the form $/
    with:
      name: ${{ matrix.area }}
      family: ${{ inputs.family }}
      selection: ${{ matrix.area }}
      minutes: 350
      required: ${{ inputs.required }}
