#!/usr/bin/env bash
# The tests on virtual machines: what every engine promises, asked of libvirt, and the contract of every exercise
# that needs a kernel of its own.  ci/testing/test-machines.sh [PYTEST OPTION …]
# LABCTL_TEST_MACHINES=all adds the exercises that work in containers, too (-k picks from them).
# Emulated, some hours; with KVM perhaps a quarter of an hour, which nobody has measured.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
mkdir -p reports

exec ./lab test tests/machines --junitxml=reports/machines.xml "$@"
