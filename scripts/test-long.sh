#!/bin/sh
# Usage: test-long.sh [STAGE...]
# `npm run test:long`. It runs the remaining stages after a failure, and names those that failed.
set -u
cd "$(dirname "$0")/.."
stages="python systems training windows compat soak faults vm properties proof"

projects() { vitest run --config test/vitest.config.ts "$@"; }

stage_python() { sh scripts/test-tools.sh cpython && npm run -s test:python; }
stage_systems() {
  sh scripts/test-tools.sh apptainer docker pbs sshd sssd &&
    PATH=$PATH:$PWD/node_modules/.test-tools/apptainer/env/bin npm run -s test:systems
}
stage_training() { projects --project training; }
stage_windows() { sh scripts/test-tools.sh sshd && npm run -s test:windows; }
stage_compat() { npm run -s test:compat; }
stage_soak() { npm run -s soak -- --minutes 10; }
stage_faults() {
  sh scripts/test-tools.sh sshd && projects --project heavy --project faults --project alone
}
stage_vm() { projects --project vm; }
stage_properties() { projects --project property-long; }
stage_proof() { projects --project proof; }

refuse() {
  echo "$1" >&2
  exit 2
}

[ $# -gt 0 ] || set -- $stages
for stage; do
  command -v "stage_$stage" >/dev/null || refuse "There is no stage '$stage'. Stages: $stages"
done

# Each commit tries new inputs, and a second run of a commit repeats them.
if [ -z "${BLANKET_SEED:-}" ]; then
  commit=$(git rev-parse HEAD) || refuse "There is no commit to take a seed from. Set BLANKET_SEED."
  BLANKET_SEED=$((0x$(printf %.7s "$commit") + 1))
fi
case $BLANKET_SEED in
  *[!0-9]*) refuse "BLANKET_SEED is '$BLANKET_SEED'. Give a whole number." ;;
esac
export BLANKET_SEED BLANKET_SUITES=all
node test/support/fresh-build.ts || exit 1

trap 'exit 130' INT
failed=
for stage; do
  echo "=== $stage, with BLANKET_SEED=$BLANKET_SEED"
  began=$(date +%s)
  "stage_$stage" || failed="$failed $stage"
  echo "=== $stage: took $(($(date +%s) - began)) s"
done
if [ -n "$failed" ]; then
  echo "Failed. To repeat: BLANKET_SEED=$BLANKET_SEED npm run test:long --$failed"
  exit 1
fi
echo "Passed with BLANKET_SEED=$BLANKET_SEED: $*"
