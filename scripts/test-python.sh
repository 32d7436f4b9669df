#!/bin/sh
# Usage: test-python.sh [PYTEST-ARGUMENT...]
# Checks all Python code, and tests the wheel of clients/python against the nodes in dist/.
set -eu
cd "$(dirname "$0")/.."
sh scripts/test-tools.sh pytest sshd
node test/support/fresh-build.ts
tools=$PWD/node_modules/.test-tools/pytest
work=$(mktemp -d)
# The trees of data sets are read-only.
trap 'rm -rf "$work" 2>/dev/null || { chmod -R u+w "$work"; rm -rf "$work"; }' EXIT
trap 'exit 130' INT TERM
# The libraries are compiled when they are first used.
unset PYTHONDONTWRITEBYTECODE PYTHONPATH

"$tools/bin/ruff" check --no-cache
"$tools/bin/ruff" format --no-cache --check clients/python test/python
"$tools/bin/python" -m mypy --config-file clients/python/pyproject.toml --cache-dir "$tools/mypy" \
  clients/python/src

pip() { "$tools/bin/python" -m pip --quiet --disable-pip-version-check "$@"; }
pip wheel --no-build-isolation --no-deps --no-index --wheel-dir "$work" ./clients/python
wheel=$(echo "$work"/*.whl)
python=$work/venv/bin/python
"$tools/bin/python" -m venv --without-pip "$work/venv"
"$tools/bin/uv" pip install --quiet --no-cache --python "$python" --no-index \
  --find-links "$tools/wheels" "$wheel"
"$python" -c 'import blanket_client'

# The pinned libraries must satisfy the extras. Only now does the environment get to see them.
pip install --dry-run --no-index "${wheel}[joblib,snakemake,dask]"
echo "$tools"/lib/*/site-packages >"$(echo "$work"/venv/lib/*/site-packages)/tools.pth"
cd test/python
"$python" -m pytest --basetemp "$work/t" "$@"
