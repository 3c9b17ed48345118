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

  # Each image is built from scratch, and published only if it passes the acceptance test.
  image:
    needs: [quick, areas]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    # Only Debian on x86_64 has passed: see docs/reference/support.md.
    continue-on-error: ${{ matrix.runner == 'ubuntu-24.04-arm' || !startsWith(matrix.family, 'debian') }}
    permissions:
      contents: read
      packages: write # to push to ghcr.io
    strategy:
      fail-fast: false
      matrix:
        family: [centos, debian, debian13, alma9, rocky9, centos10]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    env:
      FAMILY: ${{ matrix.family }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ./lab build --family "$FAMILY"
      - run: ./lab doctor --accept --family "$FAMILY" --storage userspace
      - name: publish
        env:
          TOKEN: ${{ github.token }}
          REGISTRY_AUTH_FILE: ${{ runner.temp }}/auth.json
        run: |
          trap 'rm -f "$REGISTRY_AUTH_FILE"' EXIT
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          ./lab image push "ghcr.io/${GITHUB_REPOSITORY,,}/node" --family "$FAMILY" >> "$GITHUB_STEP_SUMMARY"
      - if: failure()
        run: ./lab doctor --report report.json
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: report-${{ matrix.family }}-${{ matrix.runner }}
          path: report.json

  wheel:
    needs: [quick, areas]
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
