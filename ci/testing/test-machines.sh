#!/usr/bin/env bash
# Runs tests/machines, and writes a JUnit report.  ci/testing/test-machines.sh [PYTEST OPTION …]
# Each file declares its duration under emulation on two CPUs.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
mkdir -p reports

exec ./lab test tests/machines --junitxml=reports/machines.xml "$@"
