# How .ci/run chooses, runs and times its steps. scripts/ci/reports.ts reads what they leave.
reports=$PWD/test-reports
node=node_modules/.bin/node
# The steps of a partial run, and for each the files to run. No files means the whole step.
chosen=()
declare -A files_of=()

is_partial() { ((${#chosen[@]} > 0)); }
is_chosen() { ! is_partial || [[ " ${chosen[*]} " == *" $1 "* ]]; }

refuse() {
  echo "$1" >&2
  exit 2
}

# choose_steps ARGUMENT…: reads the command line. A partial run keeps the other steps' reports.
choose_steps() {
  local name
  if (($# == 0)); then
    rm -rf "$reports"
  elif [[ $* == --failed ]]; then
    choose_failed
  else
    for name; do
      [[ $name != *" "* && " ${test_steps[*]} " == *" $name "* ]] ||
        refuse "There is no step '$name'. Give only --failed, or some of: ${test_steps[*]}"
      [[ -v files_of[$name] ]] || chosen+=("$name")
      files_of[$name]=
    done
  fi
  mkdir -p "$reports"
  rm -f "$reports"/{packages,system-packages}.end
}

choose_failed() {
  local failed name files
  [[ -d $reports && -x $node ]] || refuse "There is no run to resume. Run .ci/run first."
  failed=$("$node" scripts/ci/list-failed.ts "$reports") || exit 1
  if [[ -z $failed ]]; then
    echo "Nothing to run: every step with tests passed when it last ran."
    exit 0
  fi
  while read -r name files; do
    chosen+=("$name")
    files_of[$name]=$files
  done <<<"$failed"
}

# Each step has its own process group, which Ctrl-C does not reach.
end_steps_on_signal() { trap 'kill $(jobs -p) 2>/dev/null; wait; exit 130' INT TERM HUP; }

# How long the average core has been idle or waiting for a disk. /proc/stat counts hundredths.
idle_seconds() {
  awk '/^cpu[0-9]/ { idle += $5 + $6; cores++ } END { printf "%d", idle / cores / 100 }' /proc/stat
}

# step NAME SECONDS COMMAND…: runs the command in its own process group, with a timeout. Output goes
# through a file, so that a leaked process cannot keep this script's stdout open.
step() {
  local name=$1 limit=$2 log=$reports/$1.log code=0 began=$SECONDS idle child seconds
  shift 2
  end_steps_on_signal
  echo "=== $name: $*"
  rm -f "$reports/$name".{json,end}
  : >"$log"
  idle=$(idle_seconds)
  timeout --kill-after=20 "$limit" "$@" >"$log" 2>&1 &
  child=$!
  tail -n +1 -f --sleep-interval=0.1 --pid="$child" "$log" &
  wait "$child" || code=$?
  wait $! 2>/dev/null
  seconds=$((SECONDS - began))
  idle=$(($(idle_seconds) - idle))
  printf '{"code":%d,"seconds":%d,"idleSeconds":%d,"files":"%s"}\n' \
    "$code" "$seconds" "$idle" "${files_of[$name]:-}" >"$reports/$name.end"
  echo "=== $name: took $seconds s, of which the machine was idle for $idle s"
  if ((code == 124 || code == 137)); then echo "=== $name: stopped after $limit s"; fi
  if ((code != 0)); then echo "=== $name: failed with $code"; fi
  return "$code"
}

# vitest_step NAME SECONDS FOLDERS COMMAND…
vitest_step() {
  local paths
  is_chosen "$1" || return 0
  read -ra paths <<<"${files_of[$1]:-$3}"
  step "$1" "$2" "${@:4}" "${paths[@]}" --reporter=./test/support/summary-reporter.ts \
    --reporter=json --outputFile.json="$reports/$1.json"
}

# pytest_step NAME SECONDS COMMAND…
pytest_step() {
  local paths
  is_chosen "$1" || return 0
  read -ra paths <<<"${files_of[$1]:-}"
  step "$@" "${paths[@]#test/python/}" --report="$reports/$1.json"
}

# `start vitest_step NAME …` runs a step in the background. `finish NAME` waits for it, and prints
# its output.
declare -A started
start() {
  "$@" >"$reports/$2.out" &
  started[$2]=$!
}
finish() {
  wait "${started[$1]}"
  cat "$reports/$1.out"
}

sum_reports() {
  echo "=== all steps took $SECONDS s"
  "$node" scripts/ci/sum-reports.ts "$reports" "${chosen[@]}"
}
