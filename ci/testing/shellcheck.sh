#!/usr/bin/env bash
# Runs ShellCheck (from the dev extra, or the host's) on every shell script of the project.
# The exercises' commands contain variables, so `labctl exercise lint` checks those.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
PATH=$PWD/.venv/bin:$PATH

# Scripts with a shebang in their first line.
find lab .ci ci examples images labctl/guest labctl/classroom tests -type f ! -name '*.py[co]' -print0 |
    xargs -0 awk 'FNR == 1 && /^#!.*[\/ ](ba)?sh$/ { print FILENAME } { nextfile }' |
    xargs -d '\n' shellcheck --external-sources
shellcheck --external-sources --check-sourced ci/hosts
# Scripts that are sourced, or passed to `sh -c`.
grep -LE '^#(!| shellcheck shell=)' labctl/guest/scripts/*.sh | xargs -r -d '\n' shellcheck --shell=sh
grep -l '^# shellcheck shell=' labctl/guest/scripts/*.sh | xargs -r -d '\n' shellcheck
find images tests/families \( -name family.sh -o -name finish.sh -o -name prepare.sh \) -exec shellcheck --shell=sh {} +
