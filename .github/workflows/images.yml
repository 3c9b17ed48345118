# Publishes the node images where a plain `up` looks for them (labctl/image/origin.py). release.yml calls this, too.
name: images

on:
  push:
    branches: [main]
    paths: # what an image's tag is computed from
      - Containerfile.node
      - images/**
      - "!images/**.md"
      - "!images/vm/**"
      - labctl/image/inputs.py
      - labctl/image/identity.py
      - .github/workflows/images.yml
  workflow_dispatch: # the same inputs with the distributions' newest packages
  workflow_call:

permissions: {}

jobs:
  # Each image is built from scratch, and published only if it passes the acceptance test.
  image:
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
