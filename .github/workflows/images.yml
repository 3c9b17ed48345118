# Publishes the node images where a plain `up` looks for them (labctl/image/origin.py). release.yml calls this, too.
name: images

on:
  push:
    branches: [main]
    paths: # what an image's tag is computed from
      - Containerfile.node
      - images/**
      - "!images/**.md"
      - labctl/image/inputs.py
      - labctl/image/identity.py
      - labctl/image/vm.py
      - .github/workflows/images.yml
  schedule: # the same inputs with the distributions' newest packages
    - cron: "41 3 * * 3"
  workflow_dispatch:
  workflow_call:

permissions: {}

jobs:
  # Each image is built from scratch, and published only if it passes its tests.
  image:
    # A private repository pays for its minutes.
    if: github.event_name != 'schedule' || !github.event.repository.private || vars.WEEKLY_RUNS == 'true'
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 350
    # Only Debian on x86_64 has passed: see docs/reference/support.md.
    continue-on-error: ${{ matrix.runner == 'ubuntu-24.04-arm' || !startsWith(matrix.family, 'debian') }}
    permissions:
      contents: read
      packages: write # to push to ghcr.io
      id-token: write # to sign the attestations
      attestations: write # to store them
    strategy:
      fail-fast: false
      matrix:
        family: [centos, debian, debian13, alma9, rocky9, centos10]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    env:
      FAMILY: ${{ matrix.family }}
      # The default family and its successor. Debian's course is an area of the tests.
      TEST_COURSE: ${{ matrix.family == 'centos' || matrix.family == 'alma9' }}
      # GitHub's documentation, "Using artifact attestations": a private repository needs Enterprise Cloud.
      CAN_ATTEST: ${{ !github.event.repository.private || github.event.enterprise != null }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ./lab build --family "$FAMILY"
      - run: ./lab doctor --accept --family "$FAMILY" --storage userspace
      - name: the container exercises and the exam
        if: env.TEST_COURSE == 'true'
        run: |
          status=0
          ./lab exercise test --family "$FAMILY" --mode container --storage userspace --json > exercises.json || status=$?
          ./lab exam test --family "$FAMILY" --seed 1 --json > exam.json || status=$?
          python3 ci/distribution/course_summary.py "$FAMILY" exercises.json exam.json >> "$GITHUB_STEP_SUMMARY"
          exit "$status"
      # Without a kernel that boots, the node image is published alone.
      - name: the image for virtual machines
        id: vm
        if: runner.arch == 'X64'
        continue-on-error: true # KVM on hardware
        run: |
          ./lab build --family "$FAMILY" --mode vm
          ./lab doctor --accept --family "$FAMILY" --mode vm
      - name: publish
        id: publish
        env:
          TOKEN: ${{ github.token }}
          REGISTRY_AUTH_FILE: ${{ runner.temp }}/auth.json
          MODE: ${{ steps.vm.outcome == 'success' && 'vm' || 'container' }}
        run: |
          trap 'rm -f "$REGISTRY_AUTH_FILE"' EXIT
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          repository=ghcr.io/${GITHUB_REPOSITORY,,}/node
          push() { ./lab image push "$repository" --family "$FAMILY" --mode "$1" --json > pushed.json; }
          # The node image is pushed before its kernel, and needs its attestation even if that has failed.
          status=0
          push "$MODE" || { status=$?; push container; }
          echo "repository=$repository" >> "$GITHUB_OUTPUT"
          for key in reference vm_reference; do
            name=$(jq --raw-output ".$key // empty" pushed.json)
            [ -n "$name" ] || continue
            digest=$(skopeo inspect --no-tags --format '{{.Digest}}' "docker://$name")
            echo "$key=$digest" >> "$GITHUB_OUTPUT"
            echo "- $name@$digest" >> "$GITHUB_STEP_SUMMARY"
          done
          exit "$status"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !cancelled() && env.CAN_ATTEST == 'true' && steps.publish.outputs.reference }}
        with:
          subject-name: ${{ steps.publish.outputs.repository }}
          subject-digest: ${{ steps.publish.outputs.reference }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !cancelled() && env.CAN_ATTEST == 'true' && steps.publish.outputs.vm_reference }}
        with:
          subject-name: ${{ steps.publish.outputs.repository }}
          subject-digest: ${{ steps.publish.outputs.vm_reference }}
      - if: failure() || steps.vm.outcome == 'failure'
        run: ./lab doctor --report report.json
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure() || steps.vm.outcome == 'failure'
        with:
          name: report-${{ matrix.family }}-${{ matrix.runner }}
          path: report.json
