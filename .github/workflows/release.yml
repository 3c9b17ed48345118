name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch: # the same inputs with the distributions' newest packages

permissions: {}

concurrency:
  group: release

jobs:
  quick:
    permissions:
      contents: read
    uses: ./.github/workflows/tier.yml # zizmor: ignore[self-repository] actionlint does not know the form $/
    with:
      name: quick
      family: debian
      minutes: 45
      required: true

  areas:
    permissions:
      contents: read
    uses: ./.github/workflows/areas.yml # zizmor: ignore[self-repository]
    with:
      family: debian
      required: true

  # What a plain `up` tries first. A new user must not wait for a build that fails.
  default-family:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ./lab --version
      - name: build and acceptance test
        run: |
          family=$(.venv/bin/python -c 'from labctl.labfile.family import auto_families; print(auto_families()[0])')
          ./lab build --family "$family"
          ./lab doctor --accept --family "$family" --storage userspace
      - if: failure()
        run: ./lab doctor --report report.json
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: report-default-family
          path: report.json

  images:
    needs: [quick, areas, default-family]
    permissions:
      contents: read
      packages: write # to push to ghcr.io
      id-token: write # to sign the attestations
      attestations: write # to store them
    uses: ./.github/workflows/images.yml # zizmor: ignore[self-repository]

  wheel:
    needs: [quick, areas, default-family]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: python3 -m pip wheel --no-deps --wheel-dir dist .
      - name: check that it carries the web page's libraries
        run: python3 -m zipfile --list dist/labctl-*.whl | grep 'labctl/web/bundled/.*/xterm.js'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: wheel
          path: dist/labctl-*.whl
