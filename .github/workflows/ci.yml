name: ci

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 4 * * 1" # base images and packages change without us
  workflow_dispatch:

permissions:
  contents: read

concurrency: # by event, too: a push to main must not end the weekly run
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  LABCTL_IMAGE_REPOSITORY: none # these jobs test the build, so they take no published image

# A job is required only if its combination has passed somewhere (docs/reference/support.md). The others have
# continue-on-error, and report their result.
jobs:
  # The family that `auto` tries first, which changes at its end of life.
  auto:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      family: ${{ steps.first.outputs.family }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: ./lab --version
      - id: first
        run: |
          family=$(.venv/bin/python -c 'from labctl.labfile.family import auto_families; print(auto_families()[0])')
          echo "family=$family" >> "$GITHUB_OUTPUT"

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.11"
      - run: python -m pip install --constraint constraints.txt --editable '.[dev]'
      - run: zizmor --offline .github action.yml report/action.yml
      - run: ci/testing/shellcheck.sh
      - run: labctl exercise lint
      - run: ruff check .
      - run: ruff format --check .
      - run: mypy --strict
      - name: the wheel needs no clone
        run: |
          python -m pip wheel --no-deps --wheel-dir dist .
          python -m venv /tmp/wheel
          /tmp/wheel/bin/pip install dist/labctl-*.whl
          cd /
          /tmp/wheel/bin/labctl --version
          /tmp/wheel/bin/labctl schema > /dev/null
          /tmp/wheel/bin/labctl class handout day1 --family debian > /dev/null
          sudo /tmp/wheel/bin/labctl doctor --fix
          sudo /tmp/wheel/bin/labctl up --dry-run --lab wheel

  page: # the runner has Node.js and Chrome
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: npm ci
      - run: npm run lint
      - run: ./lab test tests/lab/web/test_page_load.py

  unit:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.12", "3.13", "3.14", "3.15"]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: ${{ matrix.python }}
      - run: python -m pip install --constraint constraints.txt --editable '.[dev]'
      - run: pytest tests/unit

  conda:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          LABCTL_FAMILY: debian
        run: ./lab test tests/hosts/test_conda_python.py

  # From a fresh clone to a lab and back, on GitHub's own machines. Here and below, ci/hosts prints what failed.
  hosts:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    continue-on-error: ${{ matrix.family != 'debian' }}
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-26.04, ubuntu-24.04-arm]
        family: [auto]
        include:
          - {runner: ubuntu-24.04, family: debian}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          FAMILY: ${{ matrix.family }}
        run: ci/hosts --expect-driver userspace here -- --family "$FAMILY"

  # The families that have never been built. In the job "hosts", `auto` may fall back to Debian.
  # release.yml requires the default one.
  families:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        family: [centos, alma9, rocky9, centos10]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          FAMILY: ${{ matrix.family }}
        run: ci/hosts --expect-family "$FAMILY" --expect-driver userspace here -- --family "$FAMILY"

  action:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./ # zizmor: ignore[self-repository] actionlint does not know the form $/
        with:
          family: debian
          nodes: 2
      - run: labctl validate
      - uses: ./report # zizmor: ignore[self-repository]
        if: always() # also after a pass, to test it

  # The job "hosts" in other distributions, with the command that docs/how-to/install.md gives to those whose host is too old.
  # All of them use Ubuntu's kernel, so none tests SELinux.
  containers:
    runs-on: ubuntu-24.04
    continue-on-error: ${{ matrix.image != 'debian:13' }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - {image: "debian:13"}
          - {image: "ubuntu:24.04"}
          - {image: "fedora:latest", install: dnf -y install}
          - {image: "almalinux:9", install: dnf -y install}
          - {image: "almalinux:10", install: dnf -y install}
          - {image: "opensuse/leap:16.0", install: zypper --non-interactive install}
          - {image: "opensuse/tumbleweed", install: zypper --non-interactive install}
          - {image: "archlinux:latest"}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          IMAGE: ${{ matrix.image }}
          # Every installed system has find; some of these images lack it.
          PREPARE: ${{ matrix.install && format('{0} findutils', matrix.install) || 'true' }}
        run: |
          docker run --rm --privileged --volume /var/lib/labctl --volume "$PWD:/labctl" --workdir /labctl \
            --env LABCTL_IMAGE_REPOSITORY "$IMAGE" \
            sh -c "$PREPARE && ci/hosts --expect-family debian --expect-driver userspace here -- --family debian"

  quick:
    needs: auto
    strategy:
      fail-fast: false
      matrix:
        family: [debian, debian13, "${{ needs.auto.outputs.family }}"]
    uses: ./.github/workflows/tier.yml # zizmor: ignore[self-repository] actionlint does not know the form $/
    with:
      name: quick
      family: ${{ matrix.family }}
      minutes: 45
      required: ${{ matrix.family == 'debian' }}

  # In a private repository, the next two jobs would use more than a free plan's monthly minutes each week.
  areas:
    needs: auto
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event_name == 'schedule' && (!github.event.repository.private || vars.WEEKLY_RUNS == 'true'))
    strategy:
      fail-fast: false
      matrix:
        family: [debian, debian13, "${{ needs.auto.outputs.family }}"]
    uses: ./.github/workflows/areas.yml # zizmor: ignore[self-repository]
    with:
      family: ${{ matrix.family }}
      required: ${{ matrix.family == 'debian' }}

  weekly:
    needs: auto
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event_name == 'schedule' && (!github.event.repository.private || vars.WEEKLY_RUNS == 'true'))
    strategy:
      fail-fast: false
      matrix:
        family: [debian, debian13, "${{ needs.auto.outputs.family }}"]
        directory: [machines, hosts]
    uses: ./.github/workflows/tier.yml # zizmor: ignore[self-repository]
    with:
      name: weekly-${{ matrix.directory }}
      family: ${{ matrix.family }}
      selection: tests/${{ matrix.directory }}
      option: --all # also the near misses of unchanged exercises
      minutes: 350
      required: false

  coverage:
    if: github.event_name == 'workflow_dispatch' || github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          LABCTL_FAMILY: debian
        run: ./lab test storage tests/unit tests/quick -n 2 --cov --cov-report=markdown:coverage.md
      - run: cat coverage.md >> "$GITHUB_STEP_SUMMARY"

  lio:
    needs: auto
    runs-on: ubuntu-24.04
    continue-on-error: ${{ matrix.family != 'debian' }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        family: [debian, "${{ needs.auto.outputs.family }}"]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: the kernel's own target and initiator
        id: kernel
        # Ubuntu drops a kernel's extra modules when it has a newer kernel, and runners have older ones for days:
        # github.com/actions/runner-images/issues/7587. That is no fault of ours.
        run: |
          sudo apt-get update
          sudo apt-get install --yes open-iscsi
          sudo apt-get install --yes "linux-modules-extra-$(uname -r)" || true
          if sudo modprobe --all iscsi_target_mod target_core_mod iscsi_tcp; then
            echo "lio=yes" >> "$GITHUB_OUTPUT"
          else
            echo "::warning::LIO was not tested: $(uname -r) has no modules for it here"
          fi
      - if: steps.kernel.outputs.lio
        env:
          FAMILY: ${{ matrix.family }}
        run: ci/hosts --expect-family "$FAMILY" --expect-driver lio here -- --family "$FAMILY" --storage lio

  vm: # the runner has KVM; four machines of each family
    needs: auto
    runs-on: ubuntu-24.04
    continue-on-error: true # KVM on hardware
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        family: [debian, debian13, "${{ needs.auto.outputs.family }}"]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          FAMILY: ${{ matrix.family }}
        run: ci/hosts --expect-family "$FAMILY" here -- --mode vm --family "$FAMILY"
