#!/usr/bin/env bash
# Regenerates constraints.txt from pyproject.toml. Existing pins stay if they still fit.
#
#   ci/generate/constraints.sh [--upgrade | --upgrade-package NAME]
#
# uv resolves for all Python versions at once, which pip cannot. UV_DEFAULT_INDEX selects a mirror.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."

tools=$(mktemp -d)
trap 'rm -rf -- "$tools"' EXIT
python3 -m venv "$tools"
"$tools/bin/pip" install --quiet --disable-pip-version-check uv
compile=("$tools/bin/uv" pip compile --quiet --no-python-downloads pyproject.toml)

# hatchling and editables build labctl itself.
printf '%s\n' hatchling editables | "${compile[@]}" - --extra dev --extra slow --universal --python-version 3.11 \
    --no-annotate --custom-compile-command ci/generate/constraints.sh --output-file constraints.txt "$@"

# Users have no compiler: each pin that labctl needs to run must have a wheel.
for python in 3.11 3.12 3.13 3.14 3.15; do
    for machine in x86_64 aarch64; do
        "${compile[@]}" --constraints constraints.txt --only-binary :all: \
            --python-version "$python" --python-platform "$machine-manylinux_2_34" >/dev/null
    done
done
